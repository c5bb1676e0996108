//! A ledger whose members were lost goes on, and nobody is led back to the branch that was abandoned.
#![allow(clippy::unwrap_used)]

use cairn_proto::v1::EntryKind;
use prost::Message as _;

use super::*;
use crate::data::checkpoint::{self, CertifyError};
use crate::data::records;
use crate::encoding::canonical;
use crate::engine::apply::{self, Place, Proposal};
use crate::governance::members;
use crate::testing::{Ledger, MEMBERS, NOTARY, OFFICES, certificate, key, public, with_offices};
use crate::verify::health_codes::trust::{Trust, UpdateError};
use crate::{entry, verify};

/// The cosigning keys of those who go on.
const NEW: [u8; 4] = [130, 131, 132, 133];

struct Lost {
    ledger: Ledger,
    /// Of the newest block that is still there, which the old members certified.
    base: v1::Checkpoint,
    receipt: v1::Receipt,
}

/// A ledger with an entry under the newest certificate.
fn lost() -> Lost {
    let mut ledger = Ledger::of(with_offices());
    let entry = ledger.evidence(1);
    let leaf = ledger.submit(entry).unwrap();
    let base = ledger.checkpoint(&[0, 1, 2]);
    let receipt = ledger.receipt(leaf, base.clone());
    Lost {
        ledger,
        base,
        receipt,
    }
}

/// The same institutions with other nodes.
fn successors(ledger: &Ledger) -> v1::MemberSet {
    let mut set = members::newest(&ledger.state).unwrap().unwrap();
    set.epoch += 1;
    let next = members::state_of(&ledger.state)
        .unwrap()
        .unwrap()
        .next_raft_id;
    for ((member, key), raft_id) in set.members.iter_mut().zip(NEW).zip(next..) {
        member.raft_id = raft_id;
        member.cosign_key = public(key);
    }
    set
}

fn signed(
    ledger: &Ledger,
    set: &v1::MemberSet,
    base: &v1::Checkpoint,
    by: &[u8],
) -> v1::SignedEntry {
    let header = v1::Header::decode(&base.header[..]).unwrap();
    let body = v1::MembershipRestart {
        base_hash: checkpoint::header_hash(&base.header).to_bytes(),
        next_members: Some(set.clone()),
        restarted_at_ms: ledger.now + 1_000,
        base_height: header.height,
        base_timestamp_ms: header.timestamp_ms,
    };
    let draft = ledger.draft(EntryKind::MembershipRestart, &[], &body);
    ledger.compose(draft, by[0], &by[1..])
}

fn epochs(ledger: &Ledger) -> Epochs {
    let changes = members::changes_after(&ledger.state, 0, 9).unwrap();
    Epochs::follow(&ledger.chain, &changes).unwrap()
}

impl Lost {
    /// The restart with the same members under new numbers, signed by these offices.
    fn agreed(&self, by: &[u8]) -> v1::SignedEntry {
        signed(&self.ledger, &successors(&self.ledger), &self.base, by)
    }
}

fn restarted(lost: &Lost, entry: &v1::SignedEntry) -> Result<Applied, NoRestart> {
    let Ledger { chain, state, .. } = &lost.ledger;
    restart(chain, state, &lost.base, entry)
}

fn certified(ledger: &Ledger, block: &Applied, by: &[u8]) -> v1::Checkpoint {
    let at = ledger.now + 5;
    let header = block.header_bytes.clone();
    certificate(&ledger.chain.id, header, by.iter().map(|n| (*n, at)))
}

/// The same entry, signed by these.
fn with_nonce_of(ledger: &Ledger, entry: &v1::SignedEntry, by: &[u8]) -> v1::SignedEntry {
    let chain_id = &ledger.chain.id;
    let sign = |(at, n): (usize, &u8)| {
        let purpose = match at {
            0 => v1::SignaturePurpose::Author,
            _ => v1::SignaturePurpose::Approval,
        };
        entry::sign(&key(*n), chain_id, purpose, &entry.envelope)
    };
    let mut signatures: Vec<_> = by.iter().enumerate().map(sign).collect();
    signatures.sort_by_key(|s| (s.public_key.clone(), s.purpose));
    v1::SignedEntry {
        signatures,
        ..entry.clone()
    }
}

#[test]
fn others_go_on_from_the_newest_certified_block_and_old_receipts_stay_valid() {
    let mut lost = lost();
    // What the old members still decided is gone, whoever certifies it later.
    let mut abandoned = lost.ledger.clone();
    let late = abandoned.evidence(2);
    let late_leaf = abandoned.submit(late.clone()).unwrap();
    let late_certificate = abandoned.checkpoint(&[0, 1, 2]);
    let late_receipt = abandoned.receipt(late_leaf, late_certificate.clone());

    let set = successors(&lost.ledger);
    let entry = lost.agreed(&[OFFICES[0], OFFICES[1], OFFICES[3]]);
    let block = restarted(&lost, &entry).unwrap();
    // Each new member computes the same, whoever's signatures and certificate it has.
    let offices = [OFFICES[0], OFFICES[1], OFFICES[2], OFFICES[3]];
    let by_all = with_nonce_of(&lost.ledger, &entry, &offices);
    let Ledger { chain, state, .. } = &lost.ledger;
    let renewed = lost
        .ledger
        .certificate(lost.base.header.clone(), &[0, 2, 3]);
    let again = restart(chain, state, &renewed, &by_all).unwrap();
    assert_eq!(again.header_bytes, block.header_bytes);
    let header = &block.header;
    assert_eq!((header.epoch, header.checkpoint), (1, true));
    assert_eq!(header.members_hash, header.next_members_hash);
    let ledger = &mut lost.ledger;
    ledger.commit(block.clone());

    // The entry that was lost is handed in again.
    let leaf = ledger.submit(late).unwrap();
    let mut asks = ledger.proposal(vec![]);
    asks.checkpoint = true;
    let next = ledger.run(&asks);
    let by_new = certified(ledger, &next, &NEW[1..]);
    let receipt = ledger.receipt(leaf, by_new);
    for receipt in [&receipt, &lost.receipt] {
        verify::receipt(&ledger.chain, receipt, None).unwrap();
    }

    let epochs = epochs(ledger);
    assert_eq!(epochs.newest(), &set);
    assert!(epochs.certify(&lost.base).is_ok());
    let height = header.height;
    let refused = epochs.certify(&late_certificate);
    let from = height - 1;
    assert_eq!(
        refused,
        Err(CertifyError::Abandoned {
            height: height + 1,
            from
        })
    );
    // With the seam before it, the abandoned branch proves nothing either.
    let mut with_seam = late_receipt;
    with_seam.epoch_changes = receipt.epoch_changes.clone();
    assert!(verify::receipt(&ledger.chain, &with_seam, None).is_err());

    // The members before certify nothing of the new epoch.
    let by_old = certified(ledger, &next, &MEMBERS[..3]);
    assert!(epochs.certify(&by_old).is_err());
}

#[test]
fn whoever_replays_the_chain_computes_the_same_restart() {
    let mut lost = lost();
    let entry = lost.agreed(&[OFFICES[0], OFFICES[1], OFFICES[2]]);
    let block = restarted(&lost, &entry).unwrap();
    let before = lost.ledger.state.clone();
    lost.ledger.commit(block.clone());
    let height = block.header.height;
    let kept = records::read_block(&lost.ledger.state, height, records::Bodies::All)
        .unwrap()
        .unwrap();
    let place = Place::of(&block.header);
    let replayed = apply::replay(&lost.ledger.chain, &before, &kept.proposal.unwrap(), place);
    assert_eq!(replayed.unwrap(), block);
}

#[test]
fn nobody_restarts_a_ledger_that_runs_nor_alone_nor_with_old_promises() {
    let mut lost = lost();
    let offices = [OFFICES[0], OFFICES[1], OFFICES[3]];
    let set = successors(&lost.ledger);
    let entry = lost.agreed(&offices);
    // A leader that proposes one as if it began an epoch.
    let mut fields = lost.ledger.proposal(vec![entry.clone()]);
    fields.restart = Some(entry.clone());
    fields.certificate = Some(lost.base.clone());
    let payload = canonical::encode(&fields);
    let proposal = Proposal::read(&lost.ledger.chain, &payload, &|_| None);
    let Ledger { chain, state, .. } = &lost.ledger;
    let caches = lost.ledger.caches();
    let block = apply::apply(chain, state, caches, &proposal, Place::default()).unwrap();
    assert_eq!(
        block.outcomes[0].rejected(),
        RejectReason::MembershipNoRestart
    );
    assert_eq!(block.header.epoch, 0);

    let too_few = lost.agreed(&offices[..2]);
    let error = restarted(&lost, &too_few).unwrap_err().to_string();
    assert!(error.contains("2 institutions signed it"), "{error}");
    let stranger = lost.agreed(&[OFFICES[0], OFFICES[1], 99]);
    let error = restarted(&lost, &stranger).unwrap_err().to_string();
    assert!(error.contains("was an author's key"), "{error}");
    let notary = lost.agreed(&[OFFICES[0], OFFICES[1], NOTARY]);
    let error = restarted(&lost, &notary).unwrap_err().to_string();
    assert!(error.contains("not a current governance key"), "{error}");

    let with = |change: &dyn Fn(&mut v1::MemberSet)| {
        let mut set = set.clone();
        change(&mut set);
        let entry = signed(&lost.ledger, &set, &lost.base, &offices);
        restarted(&lost, &entry).unwrap_err().to_string()
    };
    let old_key = with(&|set| set.members[2].cosign_key = public(MEMBERS[2]));
    assert!(old_key.contains("used before"), "{old_key}");
    let old_number = with(&|set| set.members[0].raft_id = u64::from(MEMBERS[0]));
    assert!(old_number.contains("used before"), "{old_number}");
    let gap = with(&|set| set.members[3].raft_id += 1);
    assert!(gap.contains("MEMBERSHIP_RAFT_ID"), "{gap}");
    let alone = with(&|set| set.members.truncate(1));
    assert!(
        alone.contains("policy") || alone.contains("members"),
        "{alone}"
    );
    assert!(with(&|set| set.epoch = 7).contains("epoch 1"));

    lost.ledger.block(vec![]);
    let further = restarted(&lost, &entry).unwrap_err();
    assert!(matches!(further, NoRestart::OtherBlock { .. }), "{further}");
}

/// Nothing signs them, and earlier verifiers could not read a proof that has them.
#[test]
fn a_restart_has_no_values() {
    let lost = lost();
    let mut entry = lost.agreed(&OFFICES[..3]);
    restarted(&lost, &entry).unwrap();
    entry.values.push("unsigned".into());
    assert!(restarted(&lost, &entry).is_err());
}

#[test]
fn no_bit_of_a_restart_can_change() {
    let mut lost = lost();
    let entry = lost.agreed(&[OFFICES[0], OFFICES[1], OFFICES[2]]);
    let block = restarted(&lost, &entry).unwrap();
    lost.ledger.commit(block);
    let change = members::changes_after(&lost.ledger.state, 0, 9)
        .unwrap()
        .remove(0);
    let genesis = Epochs::of_genesis(&lost.ledger.chain);
    genesis.clone().extend(&change).unwrap();
    let bytes = canonical::encode(&change);
    // Each is a signature or two to verify.
    for bit in (0..bytes.len() * 8).step_by(23) {
        let mut flipped = bytes.to_vec();
        flipped[bit / 8] ^= 1 << (bit % 8);
        if let Ok(change) = v1::EpochChange::decode(&flipped[..]) {
            let mut epochs = genesis.clone();
            let accepted = epochs.extend(&change).is_ok();
            // A cosignature's time is its signer's word, and signed.
            assert!(!accepted, "bit {bit}");
        }
    }
}

#[test]
fn a_gate_follows_a_restart_and_is_not_led_back() {
    let mut lost = lost();
    let chain = lost.ledger.chain.clone();
    let trust = |epoch_changes: &[v1::EpochChange], checkpoint: &v1::Checkpoint| {
        let ledger = v1::TrustedLedger {
            genesis: chain.bytes.clone(),
            epoch_changes: epoch_changes.to_vec(),
            checkpoint: Some(checkpoint.clone()),
        };
        Trust::of(v1::TrustFile {
            ledgers: vec![ledger],
            not_after_ms: chain.genesis.created_at_ms + 86_400_000,
            rejections: Vec::new(),
            ..Default::default()
        })
        .unwrap()
    };
    let before = trust(&[], &lost.base);
    let mut abandoned = lost.ledger.clone();
    abandoned.block(vec![]);
    let forked = trust(&[], &abandoned.checkpoint(&[0, 1, 2]));

    let offices = [OFFICES[0], OFFICES[1], OFFICES[3]];
    let entry = lost.agreed(&offices);
    let block = restarted(&lost, &entry).unwrap();
    lost.ledger.commit(block);
    let mut asks = lost.ledger.proposal(vec![]);
    asks.checkpoint = true;
    let newest = lost.ledger.run(&asks);
    let changes = members::changes_after(&lost.ledger.state, 0, 9).unwrap();
    let today = trust(&changes, &certified(&lost.ledger, &newest, &NEW[..3]));
    assert!(before.updated(&today).is_ok());
    let fork = forked.updated(&today).unwrap_err();
    assert!(matches!(fork, UpdateError::Fork { .. }), "{fork}");
    assert!(today.updated(&forked).is_err());
}

#[test]
fn an_office_signs_with_its_key_of_today_and_not_with_one_that_was_replaced() {
    let mut ledger = Ledger::of(with_offices());
    let rekey = v1::AuthorRekey {
        author: public(OFFICES[1]),
        public_key: public(77),
    };
    let draft = ledger.draft(EntryKind::AuthorRekey, &public(OFFICES[1]), &rekey);
    let entry = ledger.compose(draft, OFFICES[0], &[OFFICES[2], OFFICES[3]]);
    ledger.submit(entry).unwrap();
    let base = ledger.checkpoint(&[0, 1, 2]);
    let receipt = v1::Receipt::default();
    let lost = Lost {
        ledger,
        base,
        receipt,
    };
    let by = |second: u8| {
        let offices = [OFFICES[0], second, OFFICES[3]];
        restarted(&lost, &lost.agreed(&offices))
    };
    let replaced = by(OFFICES[1]).unwrap_err().to_string();
    assert!(
        replaced.contains("not a current governance key"),
        "{replaced}"
    );
    let block = by(77).unwrap();
    assert_eq!(block.header.epoch, 1);
}

#[test]
fn rules_that_nobody_knows_end_no_ledger() {
    let mut lost = lost();
    let body = v1::RulesChange {
        rules_version: 2,
        from_height: lost.ledger.tip().header.height + 3,
    };
    let draft = lost.ledger.draft(EntryKind::RulesChange, &[], &body);
    let offices = [OFFICES[0], OFFICES[1], OFFICES[3]];
    let entry = lost.ledger.compose(draft, offices[0], &offices[1..]);
    lost.ledger.submit(entry).unwrap();
    lost.base = lost.ledger.checkpoint(&[0, 1, 2]);
    let block = restarted(&lost, &lost.agreed(&offices)).unwrap();
    lost.ledger.commit(block);
    for _ in 0..3 {
        assert_eq!(lost.ledger.block(vec![]).header.rules_version, 1);
    }
}

#[test]
fn a_certificate_of_the_abandoned_branch_stops_nobody() {
    let mut lost = lost();
    let mut abandoned = lost.ledger.clone();
    let late = abandoned.checkpoint(&[0, 1, 2]);
    let offices = [OFFICES[0], OFFICES[1], OFFICES[3]];
    let entry = lost.agreed(&offices);
    let block = restarted(&lost, &entry).unwrap();
    lost.ledger.commit(block);
    let mut proposal = lost.ledger.proposal(vec![]);
    proposal.certificate = Some(late);
    let next = lost.ledger.run(&proposal);
    assert_eq!(next.header.epoch, 1);
}

#[test]
fn a_restart_names_the_hash_the_height_and_the_time_of_its_block() {
    let mut lost = lost();
    let offices = [OFFICES[0], OFFICES[1], OFFICES[2]];
    let entry = lost.agreed(&offices);
    let (before, genesis) = (lost.ledger.clone(), epochs(&lost.ledger));
    let block = restarted(&lost, &entry).unwrap();
    lost.ledger.commit(block);
    let mut changes = members::changes_after(&lost.ledger.state, 0, 9).unwrap();
    let change = changes.remove(0);

    let edits: [fn(&mut v1::MembershipRestart); 3] = [
        |body| body.base_hash = vec![7; 32].into(),
        |body| body.base_height += 1,
        |body| body.base_timestamp_ms += 1,
    ];
    for edit in edits {
        let mut body = canonical::decode(&entry.body).unwrap();
        edit(&mut body);
        let draft = before.draft(EntryKind::MembershipRestart, &[], &body);
        let other = v1::EpochChange {
            restart: Some(before.compose(draft, offices[0], &offices[1..])),
            ..change.clone()
        };
        let refused = genesis.clone().extend(&other).unwrap_err().to_string();
        assert!(refused.contains("the block shown is not"), "{refused}");
    }
}
