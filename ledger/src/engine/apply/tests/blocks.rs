//! Headers, checkpoints and certificates, and that every node computes the same blocks.

use cairn_proto::v1::Visibility;
use proptest::prelude::*;
use prost::Message as _;

use super::*;

#[test]
fn the_genesis_block_is_a_checkpoint_with_authors_and_mandates() {
    let chain = chain();
    let block = genesis_block(&chain).unwrap();
    assert_eq!(block, genesis_block(&chain).unwrap());
    let header = &block.header;
    assert!(header.checkpoint);
    assert_eq!(
        (header.height, Place::of(header), header.tree_size),
        (0, Place::default(), 0)
    );
    assert_eq!(header.timestamp_ms, START);
    assert_eq!(header.parent_hash, Hash::ZERO.0[..]);
    assert_eq!(header.log_root, TreeHash::Sha256.empty_root().0[..]);
    assert_eq!(header.chain_id, chain.id.0[..]);
    assert_eq!(header.members_hash, header.next_members_hash);
    assert_eq!(
        block.header_hash,
        checkpoint::header_hash(&block.header_bytes)
    );

    let ledger = Ledger::new();
    assert_eq!(ledger.tip().header_hash, block.header_hash);
    let certified = ledger.certificate(block.header_bytes, &[0, 1, 3]);
    for author in &chain.genesis.authors {
        let key = &author.public_key;
        let receipt = ledger.map_receipt(signers::NAMESPACE, key, certified.clone());
        let proven = verify::map_receipt(&chain, &receipt).unwrap();
        assert_eq!(proven.value, Some(canonical::encode(author)));
    }
    for mandate in &chain.genesis.mandates {
        let key = code::mandate_key(&mandate.authority, &mandate.region);
        let state: v1::MandateState = ledger.map(code::MANDATE_NAMESPACE, &key).unwrap();
        assert_eq!(
            (state.mandate.as_ref(), state.revoked),
            (Some(mandate), false)
        );
    }
}

#[test]
fn there_is_no_block_before_genesis_or_after_rules_that_are_unknown() {
    let mut ledger = Ledger::new();
    let nothing = MemoryState::default();
    let proposal = ledger.proposal(vec![]);
    let read = Proposal::of(&ledger.chain, proposal.clone());
    let applied = apply(&ledger.chain, &nothing, ledger.caches(), &read, PLACE);
    assert_eq!(applied, Err(ApplyError::NoGenesis));

    let mut header = ledger.tip().header;
    let version = NEWEST_RULES + 1;
    header.rules_version = version;
    let mut overlay = Overlay::new(&ledger.state);
    records::put_tip(&mut overlay, None, &header, &canonical::encode(&header));
    let writes = overlay.into_writes();
    ledger.state.commit(writes);
    let height = header.height + 1;
    let unknown = ApplyError::RulesVersion { height, version };
    assert_eq!(ledger.apply(&proposal), Err(unknown));
}

#[test]
fn time_never_falls_and_every_header_names_its_parent() {
    let mut ledger = Ledger::new();
    let mut parent = ledger.tip();
    for (at, expected) in [
        (START + 50, START + 50),
        (START, START + 50),
        (0, START + 50),
        (START + 60, START + 60),
        (START + 59, START + 60),
    ] {
        let mut proposal = ledger.proposal(vec![]);
        proposal.timestamp_ms = at;
        let applied = ledger.run(&proposal);
        assert_eq!(applied.header.timestamp_ms, expected);
        assert_eq!(applied.header.parent_hash, parent.header_hash.0[..]);
        assert_eq!(applied.header.height, parent.header.height + 1);
        parent = ledger.tip();
        assert_eq!(parent.header_hash, applied.header_hash);
        assert_eq!(parent.header, applied.header);
        let bytes = header_at(&ledger.state, applied.header.height).unwrap();
        assert_eq!(bytes, Some(applied.header_bytes));
    }
}

#[test]
fn a_checkpoint_is_due_after_so_many_blocks_whatever_the_leader_wants() {
    let mut ledger = Ledger::new();
    let mut heights = Vec::new();
    for _ in 0..30 {
        let mut proposal = ledger.proposal(vec![]);
        proposal.timestamp_ms = ledger.now;
        // The leader flags one by itself, and the count starts again.
        proposal.checkpoint = ledger.tip().header.height == 10;
        let header = ledger.run(&proposal).header;
        if header.checkpoint {
            heights.push(header.height);
        }
        let tip = ledger.tip();
        assert_eq!(tip.last_checkpoint_height, *heights.last().unwrap_or(&0));
    }
    assert_eq!(heights, [8, 11, 19, 27]);
}

#[test]
fn a_checkpoint_is_due_after_so_much_ledger_time_whatever_the_leader_wants() {
    let mut ledger = Ledger::new();
    let steps = [
        (CHECKPOINT_EVERY_MS - 1, false),
        (1, true),
        (CHECKPOINT_EVERY_MS - 1, false),
        (0, false),
        (500, true),
        (CHECKPOINT_EVERY_MS * 9, true),
    ];
    for (step, (after, checkpoint)) in steps.into_iter().enumerate() {
        let mut proposal = ledger.proposal(vec![]);
        proposal.timestamp_ms = ledger.now + after;
        assert_eq!(
            ledger.run(&proposal).header.checkpoint,
            checkpoint,
            "{step}"
        );
    }
}

#[test]
fn a_certificate_is_kept_if_it_is_valid_and_changes_nothing_if_it_is_not() {
    let mut ledger = Ledger::new();
    ledger.block(vec![ledger.evidence(1)]);
    let good = ledger.checkpoint(&[0, 1, 3]);
    let mut unknown = v1::Header::decode(&good.header[..]).unwrap();
    unknown.height += 1;
    let few = ledger.certificate(good.header.clone(), &[0, 1]);
    let future = ledger.certificate(canonical::encode(&unknown), &[0, 1, 3]);
    let mut forged = good.clone();
    forged.cosignatures[0].cosigned_at_ms += 1;

    let without = ledger.apply(&ledger.proposal(vec![])).unwrap();
    for bad in [few, future, forged, v1::Checkpoint::default()] {
        let mut proposal = ledger.proposal(vec![]);
        proposal.certificate = Some(bad);
        assert!(ledger.apply(&proposal).unwrap() == without);
    }
    let mut proposal = ledger.proposal(vec![]);
    proposal.certificate = Some(good.clone());
    let applied = ledger.run(&proposal);
    // No lottery waits for it here: the header is the same, the certificate is beside it.
    assert_eq!(applied.header, without.header);
    let caches = read_block(&ledger.state, applied.header.height, Bodies::All).unwrap();
    assert_eq!(caches.unwrap().proposal.unwrap().certificate, Some(good));
}

#[test]
fn a_valid_certificate_for_another_header_of_ours_stops_the_node() {
    let mut ledger = Ledger::new();
    let ours = ledger.checkpoint(&[0, 1, 3]).header;
    let computed = checkpoint::header_hash(&ours);
    let mut other = v1::Header::decode(&ours[..]).unwrap();
    other.map_root = Hash([1; 32]).to_bytes();
    let other = canonical::encode(&other);
    ledger.block(vec![ledger.evidence(1)]);

    let mut proposal = ledger.proposal(vec![]);
    proposal.certificate = Some(ledger.certificate(other.clone(), &[0, 1, 3]));
    let stopped = Err(ApplyError::CertifiedOtherwise {
        height: 1,
        certified: checkpoint::header_hash(&other),
        computed,
    });
    assert_eq!(ledger.apply(&proposal), stopped);
    // One institution's word is not enough to stop anyone.
    proposal.certificate = Some(ledger.certificate(other, &[0]));
    assert!(ledger.apply(&proposal).is_ok());
}

#[test]
fn a_block_takes_no_more_entries_than_the_genesis_allows() {
    let ledger = Ledger::new();
    let most = u64::from(MAX_BLOCK_ENTRIES);
    let entries: Vec<_> = (0..most + 5).map(|n| ledger.evidence(n)).collect();
    let applied = ledger.apply(&ledger.proposal(entries.clone())).unwrap();
    let allowed = entries[..most as usize].to_vec();
    assert!(applied == ledger.apply(&ledger.proposal(allowed)).unwrap());
    assert_eq!(applied.header.tree_size, most);
}

#[test]
fn a_read_that_fails_stops_the_block_and_decides_nothing() {
    let mut ledger = Ledger::new();
    ledger.block((0..5).map(|n| ledger.evidence(n)).collect());
    let mut proposal = ledger.proposal(vec![ledger.evidence(9), ledger.evidence(0)]);
    let header = header_at(&ledger.state, 0).unwrap().unwrap();
    proposal.certificate = Some(ledger.certificate(header, &[0, 1, 2]));
    let expected = ledger.apply(&proposal).unwrap();
    let mut fewest = None;
    for reads in 0..1_000 {
        let failing = Watched::failing_after(reads, &ledger.state);
        match replay(&ledger.chain, &failing, &proposal, PLACE) {
            Ok(applied) => {
                assert_eq!(applied, expected);
                fewest = Some(reads);
                break;
            }
            Err(error) => assert_eq!(
                error,
                ApplyError::State(StateError::Io("planted".to_owned())),
                "after {reads} reads"
            ),
        }
    }
    assert!(fewest.unwrap() > 10);
}

/// What a random block is made of.
#[derive(Debug, Clone)]
enum Op {
    Evidence(u64),
    EvidenceApproved(u64),
    Again(usize),
    Expired(u64),
    Malformed,
    Stranger,
    BadSignature,
    Issue(u8),
    Restricted(u64),
}

fn op() -> impl Strategy<Value = Op> {
    prop_oneof![
        4 => (0u64..40).prop_map(Op::Evidence),
        1 => (0u64..40).prop_map(Op::EvidenceApproved),
        2 => any::<usize>().prop_map(Op::Again),
        1 => (0u64..40).prop_map(Op::Expired),
        1 => Just(Op::Malformed),
        1 => Just(Op::Stranger),
        1 => Just(Op::BadSignature),
        2 => any::<u8>().prop_map(Op::Issue),
        1 => (0u64..40).prop_map(Op::Restricted),
    ]
}

fn entry_of(ledger: &Ledger, op: &Op, before: &[v1::SignedEntry]) -> v1::SignedEntry {
    match op {
        Op::Evidence(n) => ledger.evidence(*n),
        Op::EvidenceApproved(n) => ledger.compose(ledger.evidence_draft(*n), NOTARY, &[HEALTH]),
        Op::Again(n) if !before.is_empty() => before[n % before.len()].clone(),
        Op::Again(_) | Op::Stranger => ledger.compose(ledger.evidence_draft(1), STRANGER, &[]),
        Op::Expired(n) => {
            let mut draft = ledger.evidence_draft(*n);
            draft.not_after_ms = ledger.now;
            ledger.compose(draft, NOTARY, &[])
        }
        Op::Malformed => {
            let mut draft = ledger.evidence_draft(1);
            draft.body = Bytes::from_static(&[7]);
            ledger.compose(draft, NOTARY, &[])
        }
        Op::BadSignature => {
            let mut entry = ledger.evidence(1);
            entry.signatures[0].signature = vec![1; 64].into();
            entry
        }
        Op::Issue(n) => {
            let body = v1::CodeIssue {
                region: FREE_REGION.to_owned(),
                codes: [[*n; 32], [n.saturating_add(1); 32]].concat().into(),
                valid_until_ms: ledger.now + 1_000_000,
                holders: Bytes::new(),
                ..Default::default()
            };
            ledger.compose(
                ledger.draft(EntryKind::CodeIssue, &[], &body),
                AUTHORITY,
                &[],
            )
        }
        Op::Restricted(n) => {
            let mut draft = ledger.evidence_draft(*n);
            draft.visibility = Visibility::Restricted;
            ledger.compose(draft, INSTITUTE, &[])
        }
    }
}

/// The same pairs held otherwise: half of them in an overlay.
fn split(state: &MemoryState) -> (MemoryState, Writes) {
    let (mut below, mut above) = (MemoryState::default(), Writes::new());
    for (at, (key, value)) in state.pairs().iter().enumerate() {
        if at % 2 == 0 {
            below.commit(Writes::from([(key.clone(), Bytes::from_static(b"old"))]));
            above.push((key.clone(), value.clone()));
        } else {
            below.commit(Writes::from([(key.clone(), value.clone())]));
        }
    }
    (below, above)
}

fn place() -> impl Strategy<Value = Place> {
    (1u64..4, 1u64..99).prop_map(|(term, index)| Place { term, index })
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(48))]

    #[test]
    fn every_node_and_every_replay_computes_the_same_blocks(
        blocks in proptest::collection::vec(
            (proptest::collection::vec(op(), 0..8), 0u64..400, any::<bool>(), place()), 1..6),
    ) {
        let mut ledger = Ledger::new();
        let mut history = Vec::new();
        for (ops, after, flag, place) in &blocks {
            let mut proposal = ledger.proposal(vec![]);
            for op in ops {
                let entry = entry_of(&ledger, op, &history);
                history.push(entry.clone());
                proposal.entries.push(entry);
            }
            proposal.timestamp_ms += after;
            proposal.checkpoint = *flag;
            let tip = ledger.tip();
            if tip.header.checkpoint {
                let header = header_at(&ledger.state, tip.header.height).unwrap().unwrap();
                proposal.certificate = Some(ledger.certificate(header, &[1, 2, 3]));
            }
            let read = Proposal::of(&ledger.chain, proposal.clone());
            let applied = apply(&ledger.chain, &ledger.state, ledger.caches(), &read, *place).unwrap();
            // A node that admitted the good ones before, on a state that is held otherwise.
            let edition = ledger.tip().header.rules_version;
            let good = |signed: &v1::SignedEntry| admission::admit_in(edition, &ledger.chain, signed.clone()).ok();
            let (below, above) = split(&ledger.state);
            let mut elsewhere = Overlay::new(&below);
            elsewhere.extend(above);
            let empty = EmptyCaches::new();
            let read = Proposal::read(&ledger.chain, &canonical::encode(&proposal), &good);
            let there = apply(&ledger.chain, &elsewhere, empty.caches(), &read, *place).unwrap();
            prop_assert!(there == applied);
            ledger.commit(applied);
        }

        let mut replayed = Ledger::new();
        for height in 0..=ledger.tip().header.height {
            let block = read_block(&ledger.state, height, Bodies::All).unwrap().unwrap();
            let header: v1::Header = canonical::decode(&block.header).unwrap();
            if let Some(proposal) = &block.proposal {
                let read = Proposal::of(&replayed.chain, proposal.clone());
                let again = apply(&replayed.chain, &replayed.state, replayed.caches(), &read, Place::of(&header));
                let again = again.unwrap();
                prop_assert_eq!(&again.header_bytes, &block.header);
                prop_assert_eq!(&again.outcomes, &block.outcomes);
                replayed.commit(again);
            }
            prop_assert_eq!(read_block(&replayed.state, height, Bodies::All).unwrap().unwrap(), block);
        }
        prop_assert!(replayed.state.pairs() == ledger.state.pairs());
        prop_assert_eq!(read_block(&ledger.state, blocks.len() as u64 + 1, Bodies::All).unwrap(), None);
    }
}
