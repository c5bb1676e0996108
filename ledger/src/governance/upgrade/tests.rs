//! The rules change in one block for all, and a block is replayed by its own.
#![allow(clippy::unwrap_used)]

use cairn_proto::v1::EntryKind;

use super::*;
use crate::chain::NEWEST_RULES;
use crate::data::records::{Bodies, read_block};
use crate::data::state::MemoryState;
use crate::engine::apply::{ApplyError, Place, replay};
use crate::testing::{Ledger, NOTARY, OFFICES, with_offices};

fn agreed(ledger: &Ledger, rules_version: u32, from_height: u64, by: &[u8]) -> v1::SignedEntry {
    let body = v1::RulesChange {
        rules_version,
        from_height,
    };
    let draft = ledger.draft(EntryKind::RulesChange, &[], &body);
    ledger.compose(draft, by[0], &by[1..])
}

/// Evidence whose title turns what follows it around.
fn turned(ledger: &Ledger, n: u8) -> v1::SignedEntry {
    let hash = [n; 32];
    let body = v1::Evidence {
        hash: hash.to_vec().into(),
        title: "\u{202e}gnp.retsor".to_owned(),
        ..Default::default()
    };
    let draft = ledger.draft(EntryKind::Evidence, &hash, &body);
    ledger.compose(draft, NOTARY, &[])
}

#[test]
fn rules_change_at_their_height_and_a_replay_applies_each_block_by_its_own() {
    let mut ledger = Ledger::of(with_offices());
    let enough = [OFFICES[0], OFFICES[1], OFFICES[3]];
    let from = ledger.tip().header.height + 3;
    let entry = agreed(&ledger, 2, from, &enough);
    ledger.submit(entry).unwrap();
    let schedule = RulesSchedule::of(&ledger.state).unwrap();
    assert_eq!(schedule.next.unwrap().from_height, from);
    assert!(!schedule.is_unknown());
    let before = turned(&ledger, 1);
    ledger.submit(before).unwrap();
    assert_eq!(ledger.tip().header.rules_version, 1);
    let behind = turned(&ledger, 2);
    let rejected = ledger.submit(behind).unwrap_err();
    assert_eq!(rejected, RejectReason::FieldOutOfRange);
    let tip = ledger.tip();
    assert_eq!((tip.header.height, tip.header.rules_version), (from, 2));

    let mut state = MemoryState::default();
    state.commit(
        crate::engine::apply::genesis_block(&ledger.chain)
            .unwrap()
            .writes,
    );
    for height in 1..=tip.header.height {
        let block = read_block(&ledger.state, height, Bodies::All)
            .unwrap()
            .unwrap();
        let header = crate::data::header::read(&ledger.chain.id, &block.header).unwrap();
        let proposal = block.proposal.unwrap();
        let again = replay(&ledger.chain, &state, &proposal, Place::of(&header)).unwrap();
        assert_eq!(again.header_bytes, block.header);
        state.commit(again.writes);
    }
}

#[test]
fn members_alone_change_rules_one_after_another_and_ahead_of_time() {
    let mut ledger = Ledger::of(with_offices());
    let enough = [OFFICES[0], OFFICES[1], OFFICES[3]];
    let next = ledger.tip().header.height + 1;
    for (version, from, by, expected) in [
        (3, next + 9, &enough[..], RejectReason::RulesOutOfOrder),
        (1, next + 9, &enough, RejectReason::RulesOutOfOrder),
        (2, 0, &enough, RejectReason::RulesOutOfOrder),
        (2, next + 9, &[NOTARY], RejectReason::MembershipWrongOffice),
    ] {
        let entry = agreed(&ledger, version, from, by);
        assert_eq!(ledger.submit(entry).unwrap_err(), expected, "{version}");
    }
    let alone = agreed(&ledger, 2, next + 99, &enough[..2]);
    assert!(ledger.block(vec![alone]).outcomes.is_empty(), "no trace");
}

#[test]
fn who_does_not_know_the_rules_stops_in_front_of_them_and_until_then_they_may_be_put_off() {
    let mut genesis = crate::testing::with_offices().genesis;
    genesis.rules_version = NEWEST_RULES;
    let chain = crate::chain::Chain::from_bytes(&canonical::encode(&genesis)).unwrap();
    let mut ledger = Ledger::of(chain);
    let enough = [OFFICES[0], OFFICES[1], OFFICES[3]];
    let unknown = NEWEST_RULES + 1;
    let from = ledger.tip().header.height + 3;
    let entry = agreed(&ledger, unknown, from, &enough);
    ledger.submit(entry).unwrap();
    let later = agreed(&ledger, unknown, from + 2, &enough);
    ledger.submit(later).unwrap();
    assert!(RulesSchedule::of(&ledger.state).unwrap().is_unknown());
    ledger.block(vec![]);
    ledger.block(vec![]);
    let stopped = ledger.apply(&ledger.proposal(vec![])).unwrap_err();
    let height = from + 2;
    let version = unknown;
    assert_eq!(stopped, ApplyError::RulesVersion { height, version });
}

/// The header is that which the program computed before it knew the field.
#[test]
fn a_field_of_a_later_edition_is_unknown_to_an_earlier_one() {
    let mut genesis = crate::testing::with_offices().genesis;
    genesis.rules_version = 2;
    let chain = crate::chain::Chain::from_bytes(&canonical::encode(&genesis)).unwrap();
    let mut ledger = Ledger::of(chain);
    let body = v1::LotteryOpen {
        title: "Masks".to_owned(),
        ..Default::default()
    };
    let mut draft = ledger.draft(EntryKind::LotteryOpen, &[], &body);
    // Field 21: `contact`.
    let contact = [&[0xaa, 0x01, 5][..], b"12345"].concat();
    draft.body = [&draft.body[..], &contact].concat().into();
    let open = ledger.compose(draft, crate::testing::ORGANISER, &[NOTARY]);
    let admitted = crate::data::admission::admit(&ledger.chain, open.clone()).unwrap();
    let (chain, state) = (&ledger.chain, &ledger.state);
    let too_early = Some(RejectReason::EditionTooEarly);
    let held_back = crate::engine::apply::drop_reason(chain, state, &admitted, ledger.now);
    assert_eq!(held_back.unwrap(), too_early);
    let result = crate::engine::apply::dry_run(chain, state, &admitted, ledger.now);
    let rejection = result.unwrap().rejection.unwrap();
    assert_eq!(rejection.detail, "the ledger uses edition 2; this needs 3");
    // A node of an earlier version may still propose it.
    let applied = ledger.block(vec![open]);
    let malformed = RejectReason::BodyMalformed as i32;
    assert_eq!(applied.outcomes[0].rejected, malformed);
    assert_eq!(
        applied.header_hash.to_string(),
        "ea5ed0e4c259d6c8afea05c601cec9c1052e2d645fd20e2c295593ec1e8f4945"
    );
}
