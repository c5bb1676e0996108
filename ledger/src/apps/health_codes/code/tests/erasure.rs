//! An erased body is gone from the state, and everything else of its entry stays and is proven.
#![allow(clippy::unwrap_used)]

use std::collections::{BTreeMap, BTreeSet};

use cairn_proto::v1::Visibility;
use proptest::prelude::{ProptestConfig, prop_assert, prop_assert_eq, proptest};

use super::*;
use crate::data::records::{self, Bodies};
use crate::data::state::MemoryState;
use crate::data::{checkpoint, keyspace};
use crate::verify::{self, foreign};

fn restricted(ledger: &mut Ledger, mut draft: Draft, by: u8) -> (Hash, Result<u64, RejectReason>) {
    draft.visibility = Visibility::Restricted;
    let entry = ledger.compose(draft, by, &[]);
    (id(&entry), ledger.submit(entry))
}

fn erase(ledger: &mut Ledger, ids: &[Hash]) -> Result<u64, RejectReason> {
    let body = erasure(ids);
    signed(ledger, EntryKind::BodyErasure, &[], &body, &GRANTERS)
}

fn erasure(ids: &[Hash]) -> v1::BodyErasure {
    let mut ids: Vec<[u8; 32]> = ids.iter().map(|id| id.0).collect();
    ids.sort();
    v1::BodyErasure {
        entry_ids: ids.concat().into(),
        legal_basis: "article 47".to_owned(),
        ..Default::default()
    }
}

/// A ledger with one order for the codes 10 to 13 in two restricted chunks, the second one open.
fn half_done() -> (Ledger, Hash, Hash, Changes) {
    let (mut ledger, all) = issued();
    let changes = each(&all[..4], 1);
    let order = order(&mut ledger, AUTHORITY, &changes);
    let draft = chunk_draft(&ledger, &order, 0, &changes[..2]);
    let (chunk, recorded) = restricted(&mut ledger, draft, AUTHORITY);
    recorded.unwrap();
    (ledger, order, chunk, changes)
}

#[test]
fn an_erased_body_is_gone_and_every_proof_stays_valid() {
    let (mut ledger, order, chunk, changes) = half_done();
    super::chunk(&mut ledger, &order, 2, &changes[2..]).unwrap();
    let outcome = records::entry_outcome(&ledger.state, &chunk)
        .unwrap()
        .unwrap();
    let body_of = |ledger: &Ledger| {
        let entry = records::read_entry(&ledger.state, outcome.leaf_index, Bodies::All).unwrap();
        entry.unwrap().entry.unwrap().body
    };
    let body = body_of(&ledger);
    assert!(!body.is_empty());
    let leaf_index = erase(&mut ledger, &[chunk]).unwrap();
    assert!(body_of(&ledger).is_empty());
    let holds = |value: &[u8]| value.windows(body.len()).any(|part| part == body);
    assert!(!ledger.state.pairs().values().any(|value| holds(value)));
    let erased: v1::ErasedState = ledger.map(ERASED_NAMESPACE, chunk.as_bytes()).unwrap();
    assert_eq!(erased, v1::ErasedState { leaf_index });
    assert!(
        is_erased(&ledger.state, &chunk).unwrap() && !is_erased(&ledger.state, &order).unwrap()
    );
    let block = records::read_block(&ledger.state, outcome.height, Bodies::All)
        .unwrap()
        .unwrap();
    assert!(block.proposal.unwrap().entries[0].body.is_empty());

    let checkpoint = ledger.checkpoint(&[0, 2, 3]);
    let receipt = ledger.receipt(outcome.leaf_index, checkpoint);
    let entry = verify::receipt(&ledger.chain, &receipt, Some(&body)).unwrap();
    assert_eq!(entry.id, chunk);
    assert_eq!(
        erase(&mut ledger, &[chunk]),
        Err(RejectReason::ErasureTwice)
    );
}

#[test]
fn accepted_erasures_are_found_again_with_the_keys_of_their_bodies() {
    let (mut ledger, order, chunk, changes) = half_done();
    assert_eq!(
        erase(&mut ledger, &[chunk]),
        Err(RejectReason::ErasureTooEarly)
    );
    super::chunk(&mut ledger, &order, 2, &changes[2..]).unwrap();
    assert_eq!(erasures::since(&ledger.state, 0), Ok(Vec::new()));
    erase(&mut ledger, &[chunk]).unwrap();
    let pairs = ledger.state.pairs().iter();
    let erased = pairs.filter(|(key, value)| erasures::erases(key, value));
    let header = records::tip(&ledger.state).unwrap().unwrap().header;
    let (height, body_keys) = (header.height, erased.map(|(key, _)| key.clone()).collect());
    let expected = vec![erasures::Erasure { header, body_keys }];
    for from in [0, height] {
        assert_eq!(erasures::since(&ledger.state, from), Ok(expected.clone()));
    }
    assert_eq!(erasures::since(&ledger.state, height + 1), Ok(Vec::new()));
}

#[test]
fn a_copied_state_is_taken_without_the_erased_bodies_and_only_without_those() {
    let (mut ledger, order, chunk, changes) = half_done();
    super::chunk(&mut ledger, &order, 2, &changes[2..]).unwrap();
    let before = ledger.state.clone();
    erase(&mut ledger, &[chunk]).unwrap();
    let proto = ledger.checkpoint(&[0, 1, 3]);
    let certified = checkpoint::certify(&ledger.chain.id, &ledger.chain.members, &proto).unwrap();
    let check = |state: &MemoryState| foreign::check(&ledger.chain, state, &certified, &[7; 32]);
    check(&ledger.state).unwrap();

    let changed = ledger.state.pairs().iter().find(|(key, value)| {
        let old = before.pairs().get(*key);
        key[0] == keyspace::BODY && old.is_some_and(|old| old != *value)
    });
    let (key, _) = changed.unwrap();
    let mut kept = ledger.state.clone();
    kept.commit([(key.clone(), before.pairs()[key].clone())].into());
    assert!(check(&kept).is_err(), "a body that should be gone");
    let mut lost = ledger.state.clone();
    let other = before
        .pairs()
        .iter()
        .find(|(at, _)| at[0] == key[0] && *at != key);
    let (other, _) = other.unwrap();
    lost.commit([(other.clone(), Bytes::new())].into());
    assert!(check(&lost).is_err(), "a body that nobody erased");
}

#[test]
fn what_an_order_still_needs_and_what_is_public_cannot_be_erased() {
    let (mut ledger, order, chunk, changes) = half_done();
    assert_eq!(
        erase(&mut ledger, &[chunk]),
        Err(RejectReason::ErasureTooEarly)
    );
    // A chunk that was rejected is needed by nothing.
    let draft = chunk_draft(&ledger, &order, 0, &changes[..2]);
    let (again, rejected) = restricted(&mut ledger, draft, AUTHORITY);
    assert_eq!(rejected, Err(RejectReason::OrderChunkOutOfOrder));
    erase(&mut ledger, &[again]).unwrap();
    let draft = chunk_draft(&ledger, &order, 2, &changes[2..]);
    let (last, recorded) = restricted(&mut ledger, draft, AUTHORITY);
    recorded.unwrap();
    erase(&mut ledger, &[chunk, last]).unwrap();
    assert_eq!(changed(&ledger), 4);

    let public = ledger.evidence(1);
    ledger.submit(public.clone()).unwrap();
    let draft = ledger.draft(
        EntryKind::StatusOrder,
        &[],
        &order_body(FREE_REGION, &changes),
    );
    let (header, recorded) = restricted(&mut ledger, draft, AUTHORITY);
    recorded.unwrap();
    let draft = ledger.evidence_draft(2);
    let (document, recorded) = restricted(&mut ledger, draft, NOTARY);
    recorded.unwrap();
    let mut empty = ledger.evidence_draft(3);
    empty.body = Bytes::new();
    let (empty, recorded) = restricted(&mut ledger, empty, NOTARY);
    assert!(recorded.is_err());
    for (ids, reason) in [
        (&[id(&public)][..], RejectReason::ErasureNotAllowed),
        // Rejected and kept, with no body: an erased one would be a record that no copy may have.
        (&[empty], RejectReason::ErasureNotAllowed),
        // The map holds the order itself.
        (&[header], RejectReason::ErasureNotAllowed),
        (&[Hash([9; 32])], RejectReason::ErasureUnknown),
        (&[document, id(&public)], RejectReason::ErasureNotAllowed),
        (&[document, document], RejectReason::FieldOutOfRange),
        (&[], RejectReason::FieldOutOfRange),
    ] {
        assert_eq!(erase(&mut ledger, ids), Err(reason), "{ids:?}");
    }
    erase(&mut ledger, &[document]).unwrap();
}

#[test]
fn an_erasure_is_ordered_by_granters_on_a_legal_basis() {
    let (mut ledger, ..) = half_done();
    let draft = ledger.evidence_draft(2);
    let (document, recorded) = restricted(&mut ledger, draft, NOTARY);
    recorded.unwrap();
    let body = erasure(&[document]);
    let by = |signers: &[u8]| rule_outcome(&ledger, EntryKind::BodyErasure, &[], &body, signers);
    assert_eq!(by(&[NOTARY]), Err(RejectReason::ApprovalMissing));
    assert_eq!(
        by(&[AUTHORITY, NOTARY]),
        Err(RejectReason::MandateWrongGranter)
    );
    let silent = v1::BodyErasure {
        legal_basis: String::new(),
        ..body.clone()
    };
    let rejected = signed(&mut ledger, EntryKind::BodyErasure, &[], &silent, &GRANTERS);
    assert_eq!(rejected, Err(RejectReason::FieldOutOfRange));
    let about = signed(
        &mut ledger,
        EntryKind::BodyErasure,
        &[1; 32],
        &body,
        &GRANTERS,
    );
    assert_eq!(about, Err(RejectReason::SubjectMismatch));
    // In one block with what it erases it finds nothing: the body has to be on the ledger first.
    let mut draft = ledger.evidence_draft(3);
    draft.visibility = Visibility::Restricted;
    let evidence = ledger.compose(draft, NOTARY, &[]);
    let draft = ledger.draft(EntryKind::BodyErasure, &[], &erasure(&[id(&evidence)]));
    let at_once = ledger.compose(draft, GRANTERS[0], &GRANTERS[1..]);
    let applied = ledger.block(vec![evidence, at_once]);
    assert_eq!(applied.outcomes[1].rejected(), RejectReason::ErasureUnknown);
}

/// An erasure of all blocks so far.
fn of_kind(ledger: &Ledger, kind: EntryKind) -> v1::BodyErasure {
    let header = ledger.tip().header;
    v1::BodyErasure {
        legal_basis: "article 47".to_owned(),
        kind: kind.into(),
        through_height: header.height,
        before_ms: header.timestamp_ms + 1,
        ..Default::default()
    }
}

fn erase_kind(ledger: &mut Ledger, body: &v1::BodyErasure) -> Result<u64, RejectReason> {
    signed(ledger, EntryKind::BodyErasure, &[], body, &GRANTERS)
}

fn restricted_document(ledger: &mut Ledger, number: u64) -> Hash {
    let draft = ledger.evidence_draft(number);
    restricted(ledger, draft, NOTARY).0
}

/// The ids of the entries whose bodies the blocks of `state` lack.
fn lacking(state: &MemoryState) -> BTreeSet<Hash> {
    let heights = 1..=records::tip(state).unwrap().unwrap().header.height;
    let block = |height| records::read_block(state, height, Bodies::All).unwrap();
    let entries = heights.flat_map(|height| block(height).unwrap().proposal.unwrap().entries);
    let lacking = entries.filter(|entry| entry.body.is_empty());
    lacking.map(|entry| id(&entry)).collect()
}

/// What a node does in the background, for at most so many pages.
fn sweep(state: &mut MemoryState, swept: &mut BTreeMap<i32, erasures::Swept>, mut pages: usize) {
    let kinds = erasures::kinds(&erasures::map_of(&*state)).unwrap();
    for erased in kinds {
        let swept = swept.entry(erased.kind).or_default();
        let mut sweep = erasures::Sweep::new(erased, *swept);
        while pages > 0 && !sweep.is_done() {
            let keys = sweep.next_keys(&*state).unwrap();
            state.commit(keys.into_iter().map(|key| (key, Bytes::new())).collect());
            (*swept, pages) = (sweep.swept(), pages - 1);
        }
    }
}

#[test]
fn an_erasure_of_a_kind_needs_edition_7_a_block_before_its_time_and_something_new() {
    use RejectReason::{ErasureNotAllowed, ErasureTooFar, ErasureTwice, FieldOutOfRange};
    let [mut old, mut ledger] = [6, 7].map(in_edition);
    let [_, document] = [&mut old, &mut ledger].map(|it| restricted_document(it, 1));
    let good = of_kind(&ledger, EntryKind::Evidence);
    assert_eq!(
        erase_kind(&mut old, &good),
        Err(RejectReason::BodyMalformed)
    );
    type Edit = fn(&mut v1::BodyErasure);
    let edits: [(Edit, RejectReason); 8] = [
        (|it| it.entry_ids = vec![1; 32].into(), FieldOutOfRange),
        (|it| it.kind = 0, FieldOutOfRange),
        (|it| it.through_height = 0, FieldOutOfRange),
        (|it| it.before_ms = 0, FieldOutOfRange),
        (|it| it.legal_basis.clear(), FieldOutOfRange),
        (|it| it.set_kind(EntryKind::StatusOrder), ErasureNotAllowed),
        (|it| it.before_ms -= 1, ErasureTooFar),
        (
            |it| (it.through_height, it.before_ms) = (99, u64::MAX),
            ErasureTooFar,
        ),
    ];
    for (edit, reason) in edits {
        let mut body = good.clone();
        edit(&mut body);
        assert_eq!(erase_kind(&mut ledger, &body), Err(reason), "{body:?}");
    }
    let alone = rule_outcome(&ledger, EntryKind::BodyErasure, &[], &good, &[NOTARY]);
    assert_eq!(alone, Err(RejectReason::ApprovalMissing));
    assert_eq!(lacking(&ledger.state), BTreeSet::new());

    erase_kind(&mut ledger, &good).unwrap();
    assert_eq!(lacking(&ledger.state), BTreeSet::from([document]));
    assert_eq!(erase_kind(&mut ledger, &good), Err(ErasureTwice));
    assert_eq!(erase(&mut ledger, &[document]), Err(ErasureTwice));
}

#[test]
fn later_erasures_of_kinds_add_no_key_to_the_map() {
    let (mut ledger, mut sizes) = (in_edition(7), BTreeSet::new());
    for number in 1..=5 {
        restricted_document(&mut ledger, number);
    }
    for kind in [EntryKind::Evidence, EntryKind::CheckIn, EntryKind::Evidence] {
        let (before, body) = (map::approximate_len(&ledger.state), of_kind(&ledger, kind));
        erase_kind(&mut ledger, &body).unwrap();
        let after = map::approximate_len(&ledger.state).unwrap();
        // The first one also adds the quota of its author.
        assert!(after <= before.unwrap() + 2);
        sizes.insert(after);
    }
    assert_eq!(sizes.len(), 1);
}

#[test]
fn a_body_that_waits_for_the_sweep_is_verified_too() {
    let mut ledger = in_edition(7);
    restricted_document(&mut ledger, 1);
    let body = of_kind(&ledger, EntryKind::Evidence);
    erase_kind(&mut ledger, &body).unwrap();
    let key = keyspace::key(keyspace::BODY, &[&records::place(1, 0)]);
    let own = ledger.state.pairs()[&key].clone();
    for (value, is_valid) in [(own, true), (Bytes::new(), true), ("other".into(), false)] {
        ledger.state.commit(vec![(key.clone(), value)]);
        let checked = foreign::check_own(&ledger.chain, &ledger.state, &[7; 32]);
        assert_eq!(checked.is_ok(), is_valid);
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(16))]

    /// One node sweeps now and then, and is interrupted. The other never does.
    #[test]
    fn exactly_the_covered_bodies_are_erased_and_sweeping_changes_no_answer(
        steps in proptest::collection::vec((0..9u8, 0..4u64), 10..45),
    ) {
        let mut ledger = in_edition(7);
        issue(&mut ledger, FREE_REGION, &codes(0..100)).unwrap();
        let (mut other, mut swept) = (ledger.clone(), BTreeMap::new());
        // Restricted entries: id, kind, height, and the order that awaits them.
        let mut model: Vec<(Hash, EntryKind, u64, Option<Hash>)> = Vec::new();
        let (mut open, mut erased) = (Vec::<(Hash, Changes)>::new(), BTreeSet::new());
        for (step, (what, amount)) in (0u8..).zip(steps) {
            let before = ledger.tip().header.height;
            match what {
                // Some are rejected as repetitions.
                0 | 1 => {
                    let id = restricted_document(&mut ledger, u64::from(step) / 3);
                    model.push((id, EntryKind::Evidence, before + 1, None));
                }
                2 => drop(ledger.block(vec![ledger.evidence(100 + u64::from(step))])),
                3 => {
                    let changes = each(&codes([2 * step, 2 * step + 1]), 1);
                    let order = order(&mut ledger, AUTHORITY, &changes);
                    for height in [before + 2, before + 3] {
                        let draft = chunk_draft(&ledger, &order, 0, &changes[..1]);
                        let (id, outcome) = restricted(&mut ledger, draft, AUTHORITY);
                        model.push((id, EntryKind::StatusChunk, height, outcome.ok().map(|_| order)));
                    }
                    open.push((order, changes));
                }
                4 if !open.is_empty() => {
                    let (order, changes) = open.remove(0);
                    let draft = chunk_draft(&ledger, &order, 1, &changes[1..]);
                    let (id, outcome) = restricted(&mut ledger, draft, AUTHORITY);
                    prop_assert!(outcome.is_ok());
                    model.push((id, EntryKind::StatusChunk, before + 1, None));
                }
                5..=7 => {
                    let kind = if what == 5 { EntryKind::Evidence } else { EntryKind::StatusChunk };
                    let through_height = before.saturating_sub(amount);
                    let body = v1::BodyErasure { through_height, ..of_kind(&ledger, kind) };
                    if erase_kind(&mut ledger, &body).is_ok() {
                        let is_open = |order: &Option<Hash>| open.iter().any(|it| Some(it.0) == *order);
                        let covered = model.iter().filter(|it| it.1 == kind && it.2 <= through_height && !is_open(&it.3));
                        erased.extend(covered.map(|it| it.0));
                    }
                }
                _ => sweep(&mut other.state, &mut swept, 3 * amount as usize),
            }
            for height in before + 1..=ledger.tip().header.height {
                let block = records::read_block(&ledger.state, height, Bodies::All).unwrap().unwrap();
                other.run(&block.proposal.unwrap());
            }
            prop_assert_eq!(other.tip(), ledger.tip());
            prop_assert_eq!(&lacking(&ledger.state), &erased);
            prop_assert_eq!(&lacking(&other.state), &erased);
        }
        for state in [&ledger.state, &other.state] {
            prop_assert!(foreign::check_own(&ledger.chain, state, &[7; 32]).is_ok());
        }
        sweep(&mut other.state, &mut swept, usize::MAX);
        for (key, value) in ledger.state.pairs() {
            let served = erasures::served(&ledger.state, key, value.clone()).unwrap();
            prop_assert_eq!(&served, &other.state.pairs()[key]);
        }
        let emptied = other.state.pairs().iter().filter(|(key, value)| key[0] == keyspace::BODY && value.is_empty());
        prop_assert_eq!(emptied.count(), erased.len());
    }
}
