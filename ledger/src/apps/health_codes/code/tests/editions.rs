//! From edition 5 on, no value of the map contains a code, and nothing else changes for orders and appeals.
#![allow(clippy::unwrap_used)]

use cairn_proto::v1::Role;

use super::rewrite::LEAVES_PER_BLOCK;
use super::*;
use crate::data::records::{self, Bodies};
use crate::data::state::MemoryState;
use crate::data::{header, keyspace};
use crate::engine::apply::{self, Place};
use crate::hash;
use crate::verify::foreign;

const STATEMENT: [u8; 32] = [77; 32];

/// A block of one entry with the default visibility of its kind. Unlike [`Ledger::submit`], it allows
/// the block to rewrite values beside a rejected entry.
fn record(ledger: &mut Ledger, mut draft: Draft, by: &[u8]) -> Result<Hash, RejectReason> {
    draft.visibility = kinds::default_visibility(draft.kind);
    let entry = ledger.compose(draft, by[0], &by[1..]);
    let entry_id = id(&entry);
    match ledger.block(vec![entry]).outcomes[0].rejected() {
        RejectReason::Unspecified => Ok(entry_id),
        rejected => Err(rejected),
    }
}

/// A ledger with the codes 10 to 29 in a region that hears appeals, and the entry that issued them.
fn in_edition(rules_version: u32) -> (Ledger, Hash) {
    let genesis = v1::Genesis {
        rules_version,
        ..with_offices().genesis
    };
    let mut ledger = Ledger::of(Chain::from_bytes(&canonical::encode(&genesis)).unwrap());
    let body = issue_body(&ledger, FREE_REGION, &codes(10..30));
    let draft = ledger.draft(EntryKind::CodeIssue, &[], &body);
    let issued = record(&mut ledger, draft, &[AUTHORITY]).unwrap();
    let rule = v1::RegionRule {
        region: FREE_REGION.to_owned(),
        appeals_role: Role::Government as i32,
        ..Default::default()
    };
    signed(&mut ledger, EntryKind::RegionRule, &[], &rule, &GRANTERS).unwrap();
    (ledger, issued)
}

/// Members agree on edition 5. It begins after so many more blocks.
fn switch_after(ledger: &mut Ledger, blocks: u64) {
    let change = v1::RulesChange {
        rules_version: 5,
        from_height: ledger.tip().header.height + 2 + blocks,
    };
    signed(ledger, EntryKind::RulesChange, &[], &change, &OFFICES).unwrap();
}

fn send(
    ledger: &mut Ledger,
    order: &Hash,
    first: u32,
    changes: &[([u8; 32], u64)],
) -> Result<Hash, RejectReason> {
    let draft = chunk_draft(ledger, order, first, changes);
    record(ledger, draft, &[AUTHORITY])
}

fn appeal_body(order: &Hash, n: u8) -> v1::Appeal {
    v1::Appeal {
        order_id: order.to_bytes(),
        code: code(n).to_vec().into(),
        statement_commitment: STATEMENT.to_vec().into(),
    }
}

fn appeal(ledger: &mut Ledger, order: &Hash, n: u8) -> Result<Hash, RejectReason> {
    let draft = ledger.draft(EntryKind::Appeal, &order.0, &appeal_body(order, n));
    record(ledger, draft, &[NOTARY])
}

fn decide(ledger: &mut Ledger, appeal: &Hash) -> Result<Hash, RejectReason> {
    let body = v1::Decision {
        appeal_id: appeal.to_bytes(),
        reasons_commitment: vec![6; 32].into(),
        ..Default::default()
    };
    let draft = ledger.draft(EntryKind::Decision, &appeal.0, &body);
    record(ledger, draft, &[GOVERNMENT])
}

fn erase(ledger: &mut Ledger, entry: &Hash) -> Result<Hash, RejectReason> {
    let body = v1::BodyErasure {
        entry_ids: entry.to_bytes(),
        legal_basis: "article 47".to_owned(),
        ..Default::default()
    };
    let draft = ledger.draft(EntryKind::BodyErasure, &[], &body);
    record(ledger, draft, &GRANTERS)
}

/// An order in effect for code `n` alone, and its chunk.
fn in_effect(ledger: &mut Ledger, n: u8) -> (Hash, Hash) {
    let changes = each(&[code(n)], 1);
    let order = order(ledger, AUTHORITY, &changes);
    (order, send(ledger, &order, 0, &changes).unwrap())
}

fn contains_any(bytes: &[u8], secrets: &[[u8; 32]]) -> bool {
    let mut parts = bytes.windows(32);
    parts.any(|part| secrets.iter().any(|secret| secret == part))
}

/// The number of values in the map with a code, a blind or the hash of a statement.
fn disclosing(ledger: &Ledger) -> usize {
    let mut secrets = vec![BLIND, STATEMENT];
    for code in codes(10..30) {
        let key = map::map_key(NAMESPACE, &code);
        secrets.extend([code, key.0, history::blind(&BLIND, &code).0]);
    }
    let pairs = ledger.state.pairs().iter();
    pairs
        .filter(|(key, value)| key[0] == keyspace::MAP_VALUE && contains_any(value, &secrets))
        .count()
}

fn is_pending(ledger: &Ledger, namespace: &str, id: &Hash) -> bool {
    let value = map::get(&ledger.state, &map::map_key(namespace, &id.0)).unwrap();
    let edition = ledger.tip().header.rules_version;
    rewrite::is_pending(edition, namespace, &value.unwrap_or_default())
}

fn wants_blocks(ledger: &Ledger) -> bool {
    apply::wants_blocks(&ledger.state, &ledger.tip().header).unwrap()
}

#[test]
fn states_of_orders_and_appeals_contain_codes_up_to_edition_4_and_none_later() {
    for edition in 1..=5 {
        let (mut ledger, _) = in_edition(edition);
        let (order, _) = in_effect(&mut ledger, 10);
        let appealed = appeal(&mut ledger, &order, 10).unwrap();
        let again = appeal(&mut ledger, &order, 10);
        assert_eq!(again, Err(RejectReason::AppealOpen));
        decide(&mut ledger, &appealed).unwrap();

        let of_order: v1::OrderState = ledger.map(ORDER_NAMESPACE, &order.0).unwrap();
        let of_appeal: v1::AppealState = ledger.map(APPEAL_NAMESPACE, &appealed.0).unwrap();
        if edition < 5 {
            assert_eq!(of_order.last_code, code(10)[..]);
            assert_eq!(of_appeal.appeal, Some(appeal_body(&order, 10)));
        } else {
            assert_eq!(disclosing(&ledger), 0);
            assert_eq!(of_appeal.appeal.unwrap().order_id, order.0[..]);
        }
        assert!(!is_pending(&ledger, ORDER_NAMESPACE, &order));
        assert!(!is_pending(&ledger, APPEAL_NAMESPACE, &appealed));
        assert!(!wants_blocks(&ledger));
        let position = map::get(&ledger.state, &map::map_key(rewrite::NAMESPACE, &[]));
        assert_eq!(position, Ok(None));
    }
}

#[test]
fn codes_ascend_from_chunk_to_chunk_in_every_edition_also_within_a_block() {
    for edition in [4, 5] {
        let (mut ledger, _) = in_edition(edition);
        let changes = each(&codes(10..14), 1);
        let order = order(&mut ledger, AUTHORITY, &changes);
        // The second one repeats the last code of the first.
        let parts = [(0, &changes[..2]), (2, &changes[1..3]), (2, &changes[2..])];
        let entries = parts.map(|(first, part)| {
            ledger.compose(chunk_draft(&ledger, &order, first, part), AUTHORITY, &[])
        });
        let outcomes = ledger.block(entries.into()).outcomes;
        let rejected: Vec<i32> = outcomes.iter().map(|outcome| outcome.rejected).collect();
        assert_eq!(rejected, [0, RejectReason::OrderChunkOutOfOrder as i32, 0]);
        assert_eq!(changed(&ledger), 4);
    }
}

#[test]
fn old_values_are_rewritten_in_batches_while_orders_and_appeals_go_on() {
    let (mut ledger, _) = in_edition(4);
    let (old, _) = in_effect(&mut ledger, 10);
    let [waiting, heard] = [10, 11].map(|n| appeal(&mut ledger, &old, n).unwrap());
    let changes = each(&codes(20..24), 1);
    let unfinished = order(&mut ledger, AUTHORITY, &changes);
    send(&mut ledger, &unfinished, 0, &changes[..2]).unwrap();
    let documents: Vec<u64> = (0..4 * LEAVES_PER_BLOCK).collect();
    for part in documents.chunks(MAX_BLOCK_ENTRIES as usize) {
        let entries = part.iter().map(|n| ledger.evidence(*n)).collect();
        ledger.block(entries);
    }
    let (recent, _) = in_effect(&mut ledger, 12);
    switch_after(&mut ledger, 0);
    assert_eq!(disclosing(&ledger), 5);

    // The first block of edition 5 reads one batch of envelopes, and no body.
    let proposal = ledger.proposal(vec![]);
    let watched = Watched::new(&ledger.state);
    apply::replay(&ledger.chain, &watched, &proposal, PLACE).unwrap();
    let reads = watched.reads.into_inner();
    let count = |record: u8| reads.iter().filter(|read| **read == record).count() as u64;
    assert_eq!(count(keyspace::ENTRY), LEAVES_PER_BLOCK);
    assert_eq!(count(keyspace::BODY), 0);
    ledger.run(&proposal);
    assert_eq!(disclosing(&ledger), 4);
    assert!(!is_pending(&ledger, ORDER_NAMESPACE, &recent));
    assert!(is_pending(&ledger, ORDER_NAMESPACE, &unfinished));
    assert!(is_pending(&ledger, APPEAL_NAMESPACE, &heard));
    assert!(!is_pending(&ledger, ORDER_NAMESPACE, &Hash([9; 32])));

    // Three more batches, beside entries about values that they have not reached.
    let repeated = send(&mut ledger, &unfinished, 2, &changes[1..3]);
    assert_eq!(repeated, Err(RejectReason::OrderChunkOutOfOrder));
    send(&mut ledger, &unfinished, 2, &changes[2..]).unwrap();
    assert_eq!(state(&ledger, 23).unwrap().order_id, unfinished.0[..]);
    decide(&mut ledger, &heard).unwrap();
    assert_eq!(disclosing(&ledger), 2);
    assert!(is_pending(&ledger, ORDER_NAMESPACE, &old) && wants_blocks(&ledger));
    foreign::check_own(&ledger.chain, &ledger.state, &[7; 32]).unwrap();

    ledger.block(vec![]);
    assert_eq!(disclosing(&ledger), 0);
    assert!(!is_pending(&ledger, ORDER_NAMESPACE, &old) && !wants_blocks(&ledger));
    assert_eq!(appeal(&mut ledger, &old, 10), Err(RejectReason::AppealOpen));
    assert_eq!(
        decide(&mut ledger, &heard),
        Err(RejectReason::AppealDecided)
    );
    decide(&mut ledger, &waiting).unwrap();
    foreign::check_own(&ledger.chain, &ledger.state, &[7; 32]).unwrap();

    let mut replayed = MemoryState::default();
    replayed.commit(apply::genesis_block(&ledger.chain).unwrap().writes);
    for height in 1..=ledger.tip().header.height {
        let block = records::read_block(&ledger.state, height, Bodies::All);
        let block = block.unwrap().unwrap();
        let place = Place::of(&header::read(&ledger.chain.id, &block.header).unwrap());
        let again = apply::replay(&ledger.chain, &replayed, &block.proposal.unwrap(), place);
        let again = again.unwrap();
        assert_eq!(again.header_bytes, block.header);
        replayed.commit(again.writes);
    }
    ledger.assert_pinned("8315b3003f1b576bb0de4cedfcc2f5e0ef7db4a4f1189aa914d5562b3c514cc0");
}

#[test]
fn from_edition_5_on_erasure_leaves_nothing_of_a_code_that_was_appealed_for() {
    let (mut ledger, issued) = in_edition(4);
    let (order, chunk) = in_effect(&mut ledger, 10);
    let appealed = appeal(&mut ledger, &order, 10).unwrap();
    for entry in [&issued, &chunk] {
        erase(&mut ledger, entry).unwrap();
    }
    let too_early = erase(&mut ledger, &appealed);
    assert_eq!(too_early, Err(RejectReason::ErasureNotAllowed));

    switch_after(&mut ledger, 0);
    erase(&mut ledger, &appealed).unwrap();
    decide(&mut ledger, &appealed).unwrap();
    for (key, value) in ledger.state.pairs() {
        let record = [&key[..], &value[..]].concat();
        assert!(!contains_any(&record, &[code(10), STATEMENT]), "{key:?}");
    }
    foreign::check_own(&ledger.chain, &ledger.state, &[7; 32]).unwrap();
    ledger.assert_pinned("e0fbf5f331773572f691ea36cd71595eecf34b4c02867ebe2d5119b941ce5edb");
}

/// Random orders, chunks, appeals and decisions, on a ledger that agrees on edition 5 on the way. Returns
/// the ledger and the outcomes.
fn random_history(seed: u8, blocks_until_switch: u64) -> (Ledger, Vec<Result<Hash, RejectReason>>) {
    const STEPS: u8 = 60;
    let (mut ledger, _) = in_edition(4);
    let (first, _) = in_effect(&mut ledger, 10);
    let mut orders = vec![(first, each(&[code(10)], 1))];
    let mut appeals = vec![appeal(&mut ledger, &first, 10).unwrap()];
    let mut outcomes = Vec::new();
    for step in 0..STEPS {
        if step == seed % STEPS {
            switch_after(&mut ledger, blocks_until_switch);
        }
        let [what, a, b, ..] = hash::plain(&[seed, step]).0;
        let (chosen, changes) = orders[usize::from(a) % orders.len()].clone();
        match what % 8 {
            0 => {
                let listed = (10 + a % 16..).take(usize::from(1 + b % 4));
                let present = |n: u8| (code(n), state(&ledger, n).unwrap().sequence);
                let changes: Changes = listed.map(present).collect();
                orders.push((order(&mut ledger, AUTHORITY, &changes), changes));
            }
            1..=4 => {
                let known: v1::OrderState = ledger.map(ORDER_NAMESPACE, &chosen.0).unwrap();
                // Now and then the code before, which is out of order.
                let at = (known.received as usize).saturating_sub(usize::from(b < 50));
                let next = [changes[at.min(changes.len() - 1)]];
                outcomes.push(send(&mut ledger, &chosen, known.received, &next));
            }
            5 | 6 => {
                let outcome = appeal(&mut ledger, &chosen, 10 + b % 3);
                appeals.extend(outcome.ok());
                outcomes.push(outcome);
            }
            _ => outcomes.push(decide(
                &mut ledger,
                &appeals[usize::from(b) % appeals.len()],
            )),
        }
    }
    (ledger, outcomes)
}

#[test]
fn wherever_a_ledger_switches_outcomes_stay_the_same_and_no_value_contains_a_code() {
    for seed in (0..60).step_by(2) {
        let (stayed, expected) = random_history(seed, 1_000);
        let (switched, outcomes) = random_history(seed, 0);
        assert_eq!(outcomes, expected, "seed {seed}");
        for n in 10..30 {
            assert_eq!(state(&switched, n), state(&stayed, n), "seed {seed}");
        }
        assert!(disclosing(&stayed) >= 2, "seed {seed}");
        assert_eq!(disclosing(&switched), 0, "seed {seed}");
    }
}
