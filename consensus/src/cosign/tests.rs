//! Tests of signing checkpoints, of certificates, and of contradicting cosignatures.

use std::sync::atomic::{AtomicU64, Ordering};

use cairn_ledger::encoding::canonical;
use cairn_ledger::engine::apply::{self, Applied, Place};
use cairn_sim::fixture;
use cairn_storage::{LogStore, SimDisk};

use super::*;
use crate::network::{Clock, SystemClock};
use crate::peers::message_checks::clocks::MAX_AHEAD_MS;

/// Member 1 of 3, and its first block, which is a checkpoint.
struct Case {
    ledger: fixture::Ledger,
    /// Those of the Raft log and of the state.
    disks: [Arc<SimDisk>; 2],
    log: Arc<LogStore>,
    store: Arc<StateStore>,
    cosigner: Cosigner,
    block: Applied,
}

impl Case {
    fn new() -> Case {
        Self::by(Arc::new(SystemClock))
    }

    fn by(clock: Arc<dyn Clock>) -> Case {
        let ledger = fixture::Ledger::new(3, None);
        let chain = ledger.chain.clone();
        let disks = [Arc::new(SimDisk::new()), Arc::new(SimDisk::new())];
        let log = Arc::new(LogStore::open(disks[0].clone()).unwrap());
        let store = Arc::new(StateStore::open(disks[1].clone(), &chain.id).unwrap());
        crate::apply::applier::ensure_genesis(&chain, &store).unwrap();
        let ledger_state = Arc::new(LedgerState::of(store.clone(), 1 << 20));
        let cosigner = Cosigner::open(
            1,
            chain.clone(),
            ledger.cosign_key(1),
            Arc::new(MembersClock::new(clock)),
            SignGuard::open(log.clone()).unwrap(),
            ledger_state.clone(),
        )
        .unwrap();
        cosigner.begin().unwrap();
        let proposal = v1::Proposal {
            timestamp_ms: fixture::EPOCH_MS + 1,
            checkpoint: true,
            ..Default::default()
        };
        let place = Place { term: 1, index: 3 };
        let block = apply::replay(&chain, &*store, &proposal, place).unwrap();
        let (header, bytes, hash) = (&block.header, &block.header_bytes, &block.header_hash);
        cosigner.block_computed(header, bytes, hash).unwrap();
        Case {
            ledger,
            disks,
            log,
            store,
            cosigner,
            block,
        }
    }

    fn written(&self) {
        self.store.commit_block(&self.block.writes, b"").unwrap();
        self.cosigner
            .certifier
            .block_applied(&self.block.header, 0)
            .unwrap();
    }

    /// The cosignature of `member` for a header.
    fn cosigned(&self, member: u64, header: &v1::Header) -> v1::CosignatureNotice {
        self.cosigned_at(member, header, SystemClock.now_ms())
    }

    fn cosigned_at(&self, member: u64, header: &v1::Header, at: u64) -> v1::CosignatureNotice {
        let bytes = canonical::encode(header);
        let hash = checkpoint::header_hash(&bytes);
        let (key, chain) = (self.ledger.cosign_key(member), &self.ledger.chain);
        v1::CosignatureNotice {
            height: header.height,
            header_hash: hash.to_bytes(),
            cosignature: Some(checkpoint::cosign(&key, &chain.id, &hash, at)),
            header: bytes,
        }
    }

    fn receive(&self, member: u64, header: &v1::Header) {
        let notice = self.cosigned(member, header);
        self.cosigner.certifier.receive(member, &notice).unwrap();
    }

    /// The block's header with another time.
    fn another(&self) -> v1::Header {
        v1::Header {
            timestamp_ms: self.block.header.timestamp_ms + 1,
            ..self.block.header.clone()
        }
    }
}

#[test]
fn a_checkpoint_is_signed_before_it_is_written_and_certified_after() {
    let case = Case::new();
    let cosigner = &case.cosigner;
    // The cosignature is being sent, and the guard still has the header after a crash.
    let notice = cosigner.notice().borrow().clone().unwrap();
    assert_eq!(notice.height, 1);
    assert_eq!(
        records::tip(&*case.store).unwrap().unwrap().header.height,
        0
    );
    let guarded = SignGuard::open(case.log.clone()).unwrap().held().unwrap();
    assert_eq!((guarded.height, guarded.hash), (1, case.block.header_hash));

    // Enough others have signed, too, but the block must not be certified before it is written.
    for member in [2, 3] {
        case.receive(member, &case.block.header);
    }
    assert_eq!(cosigner.certifier.certified_height(), None);
    assert!(cosigner.certifier.ledger.view().is_none());
    assert_eq!(cosigner.certifier.progress().tip, 0);

    case.written();
    assert_eq!(cosigner.certifier.certified_height(), Some(1));
    assert_eq!(cosigner.certifier.ledger.view().unwrap().height(), 1);
}

#[test]
fn view_and_certified_height_agree_after_either_disk_was_full() {
    for disk in 0..2 {
        let case = Case::new();
        case.written();
        case.receive(2, &case.block.header);
        case.disks[disk].set_full(true);
        let last = case.cosigned(3, &case.block.header);
        assert!(
            case.cosigner.certifier.receive(3, &last).is_err(),
            "disk {disk}"
        );
        let served = case
            .cosigner
            .certifier
            .ledger
            .view()
            .map(|view| view.height());
        assert_eq!(
            served,
            case.cosigner.certifier.certified_height(),
            "disk {disk}"
        );
    }
}

#[test]
fn a_reader_sees_no_view_above_the_certified_height() {
    let case = Case::new();
    case.written();
    case.receive(2, &case.block.header);
    let certified = case.cosigner.certifier.certified();
    std::thread::scope(|scope| {
        // While this is held, the other thread cannot replace the certificate.
        let _reading = certified.borrow();
        let adopting = scope.spawn(|| case.receive(3, &case.block.header));
        while case.store.checkpoint_at(1).unwrap().is_none() && !adopting.is_finished() {
            std::thread::yield_now();
        }
        std::thread::sleep(Duration::from_millis(50));
        assert!(case.cosigner.certifier.ledger.view().is_none());
    });
    assert_eq!(case.cosigner.certifier.ledger.view().unwrap().height(), 1);
}

#[test]
fn a_padded_header_is_neither_counted_nor_kept() {
    let case = Case::new();
    let padded = v1::Header {
        parent_hash: vec![7; 240 << 10].into(),
        ..case.block.header.clone()
    };
    case.receive(2, &padded);
    assert_eq!(case.cosigner.certifier.conflicts(), 0);
    assert!(case.cosigner.certifier.observed(2).is_none());

    // Nor a cosignature that cannot be verified yet, because its epoch is unknown.
    let later = v1::Header {
        epoch: 7,
        height: 9,
        ..case.block.header.clone()
    };
    let mut notice = case.cosigned(2, &later);
    let kept = || {
        locked(&case.cosigner.certifier.inner)
            .early
            .contains_key(&2)
    };
    notice.cosignature.as_mut().unwrap().signature = vec![7; 240 << 10].into();
    case.cosigner.certifier.receive(2, &notice).unwrap();
    assert!(!kept());
    case.receive(2, &later);
    assert!(kept(), "an honest one");
}

#[test]
fn whoever_signs_both_headers_in_either_order_is_proven_guilty_once() {
    let case = Case::new();
    let kept = || case.store.list_equivocations().unwrap().len();
    case.receive(2, &case.another());
    assert_eq!(
        (case.cosigner.certifier.conflicts(), kept()),
        (1, 0),
        "an alarm"
    );
    let reported = (
        case.cosigner.certifier.proofs(),
        case.cosigner.certifier.disagrees_at(2),
    );
    assert_eq!(reported, (0, Some(case.block.header.height)));
    case.receive(2, &case.block.header);
    assert_eq!(kept(), 1);
    case.receive(3, &case.block.header);
    case.receive(3, &case.another());
    assert_eq!(kept(), 2);
    let third = v1::Header {
        timestamp_ms: 5,
        ..case.another()
    };
    case.receive(3, &third);
    assert_eq!((case.cosigner.certifier.conflicts(), kept()), (3, 2));
    assert_eq!(case.cosigner.certifier.proofs(), 2);
}

#[test]
fn who_shows_the_true_header_to_the_leader_alone_is_found_out() {
    let case = Case::new();
    case.written();
    case.receive(2, &case.another());
    assert!(case.store.list_equivocations().unwrap().is_empty());
    // The cosignature that the leader received is in the certificate that the chain contains.
    let all = [1, 2, 3].map(|member| case.cosigned(member, &case.block.header));
    let mut cosignatures: Vec<_> = all.into_iter().filter_map(|n| n.cosignature).collect();
    cosignatures.sort_by(|a, b| a.public_key.cmp(&b.public_key));
    let certificate = v1::Checkpoint {
        header: case.block.header_bytes.clone(),
        cosignatures,
    };
    case.cosigner.certifier.adopt(&certificate).unwrap();
    let kept = case.store.list_equivocations().unwrap();
    let guilty: Vec<u64> = kept.iter().map(|(of, _)| of.raft_id).collect();
    assert_eq!(guilty, [2]);
}

#[test]
fn a_certificate_of_a_time_that_is_to_come_gives_way_once_clocks_are_corrected() {
    const NOW: u64 = fixture::EPOCH_MS + 60_000;
    const AHEAD: u64 = NOW + 8 * 3_600_000;
    struct Set(AtomicU64);
    impl Clock for Set {
        fn now_ms(&self) -> u64 {
            self.0.load(Ordering::Relaxed)
        }
    }
    let clock = Arc::new(Set(AtomicU64::new(AHEAD)));
    let case = Case::by(clock.clone());
    case.written();
    let all_sign = |at: u64| {
        clock.0.store(at, Ordering::Relaxed);
        case.cosigner.renew(Duration::from_secs(3)).unwrap();
        for member in [2, 3] {
            let notice = case.cosigned_at(member, &case.block.header, at);
            case.cosigner.certifier.receive(member, &notice).unwrap();
        }
        let certified = case.cosigner.certifier.certified().borrow().clone();
        certified.unwrap().latest_as_of_ms()
    };
    assert_eq!(all_sign(AHEAD), AHEAD);
    assert_eq!(all_sign(NOW), NOW);
    assert_eq!(all_sign(NOW + 3_000), NOW + 3_000);
    // An older cosignature that arrives late changes nothing.
    let late = case.cosigned_at(2, &case.block.header, NOW);
    case.cosigner.certifier.receive(2, &late).unwrap();
    let certified = case.cosigner.certifier.certified().borrow().clone();
    assert_eq!(certified.unwrap().latest_as_of_ms(), NOW + 3_000);

    // A timestamp in the future was right if this member's clock showed that time, or if ledger
    // time has reached it.
    let most = case.cosigner.certifier.latest_timestamp_ms(0);
    assert_eq!(most, AHEAD + MAX_AHEAD_MS);
    assert_eq!(
        case.cosigner.certifier.latest_timestamp_ms(2 * AHEAD),
        2 * AHEAD + MAX_AHEAD_MS
    );
}

#[test]
fn what_another_member_passes_on_counts_if_it_verifies() {
    let case = Case::new();
    let cosigner = &case.cosigner;
    case.written();
    case.receive(2, &case.block.header);
    let wanted = cosigner
        .certifier
        .missing_cosignatures(Duration::ZERO)
        .unwrap();
    let third = case.cosigned(3, &case.block.header).cosignature.unwrap();
    let altered = v1::Cosignature {
        cosigned_at_ms: third.cosigned_at_ms + 1,
        ..third.clone()
    };
    // The rest of the answer is ignored after the first invalid cosignature.
    let relayed = vec![altered, third.clone()];
    cosigner.certifier.add_relayed(2, &wanted, relayed).unwrap();
    assert_eq!(cosigner.certifier.certified_height(), None);
    cosigner
        .certifier
        .add_relayed(2, &wanted, vec![third])
        .unwrap();
    assert_eq!(cosigner.certifier.certified_height(), Some(1));
    assert!(
        cosigner
            .certifier
            .missing_cosignatures(Duration::ZERO)
            .is_none()
    );
}
