//! Malformed transactions leave no trace, and neither do values in an edition or a kind that has none.

use super::scene::*;
use super::*;
use crate::data::admission::{self, AdmissionError};
use crate::data::transaction::{MAX_WRITES, TransactionError, root};
use crate::engine::apply::{self, Proposal};

/// Changes the writes, and makes root and subject fit them.
fn change_writes(draft: &mut Draft, change: impl Fn(&mut Vec<v1::Write>)) {
    let mut body = v1::Transaction::decode(draft.body.clone()).unwrap();
    change(&mut body.writes);
    body.root = root(&body.writes).to_bytes();
    draft.subject = body.root.clone();
    draft.body = canonical::encode(&body);
}

#[test]
fn a_malformed_transaction_is_not_admitted_and_leaves_no_trace() {
    use TransactionError::*;
    type Change = fn(&mut Draft);
    let cases: [(TransactionError, Change); 16] = [
        (Count, |draft| change_writes(draft, Vec::clear)),
        (Count, |draft| draft.body.clear()),
        (NotCanonical, |draft| {
            draft.body = [&draft.body[..], &[0x18, 1]].concat().into()
        }),
        (Write(1), |draft| {
            change_writes(draft, |writes| writes[1].version = 0)
        }),
        (Write(2), |draft| {
            change_writes(draft, |writes| writes[2].name_hash.truncate(31))
        }),
        (Write(0), |draft| {
            change_writes(draft, |writes| writes[0].commitment.clear())
        }),
        (Order, |draft| {
            change_writes(draft, |writes| writes.swap(0, 1))
        }),
        (Order, |draft| {
            change_writes(draft, |writes| writes[1] = writes[0].clone())
        }),
        (Root, |draft| draft.subject = Hash::ZERO.to_bytes()),
        (Root, |draft| {
            let mut body = v1::Transaction::decode(draft.body.clone()).unwrap();
            body.writes[0].version += 1;
            draft.body = canonical::encode(&body);
        }),
        (Visibility, |draft| {
            draft.visibility = v1::Visibility::Restricted
        }),
        (Visibility, |draft| {
            change_writes(draft, |writes| writes[0].restricted = true)
        }),
        (ValueCount, |draft| draft.values.truncate(2)),
        (ValueCount, |draft| draft.values.push(Bytes::new())),
        (Value(1), |draft| draft.values.swap(1, 2)),
        (Value(2), |draft| draft.values[2].clear()),
    ];
    let mut ledger = edition_10();
    let good = transaction_draft(&ledger, HEALTH, &numbered_rows(3));
    for (case, (expected, change)) in cases.into_iter().enumerate() {
        let mut draft = good.clone();
        change(&mut draft);
        let entry = signed(&ledger, draft, HEALTH, &[]);
        let error = admission::admit(&ledger.chain, entry.clone()).err();
        assert_eq!(error, Some(expected.into()), "case {case}");
        assert!(ledger.block(vec![entry]).outcomes.is_empty(), "case {case}");
    }
    ledger.submit(signed(&ledger, good, HEALTH, &[])).unwrap();
}

#[test]
fn a_copy_without_its_restricted_value_does_not_use_up_the_id() {
    let mut ledger = edition_10();
    let complete = transaction_of(&ledger, &[restricted_row("a", 1, "secret")]);
    let mut stripped = complete.clone();
    stripped.values[0].clear();
    assert_eq!(ledger.block(vec![stripped, complete]).outcomes.len(), 1);
    assert_eq!(history(&mut ledger, "a"), "secret");
}

#[test]
fn more_than_a_thousand_writes_or_values_are_refused_before_they_are_decoded() {
    let ledger = edition_10();
    let too_many = Some(AdmissionError::from(TransactionError::Count));
    let largest = transaction_of(&ledger, &numbered_rows(MAX_WRITES));
    assert!(admission::decode(&canonical::encode(&largest)).is_ok());
    let entry = transaction_of(&ledger, &numbered_rows(MAX_WRITES + 1));
    assert_eq!(
        admission::decode(&canonical::encode(&entry)).err(),
        too_many
    );
    assert_eq!(admission::admit(&ledger.chain, entry).err(), too_many);
}

#[test]
fn another_kind_with_values_leaves_no_trace() {
    let mut ledger = edition_10();
    let named_value = named_value_of(&ledger, &public_row("a", 1, "valid"));
    for entry in [ledger.evidence(1), named_value] {
        let with_values = v1::SignedEntry {
            values: vec![Bytes::new()],
            ..entry.clone()
        };
        let error = admission::admit(&ledger.chain, with_values.clone()).err();
        assert_eq!(error, Some(TransactionError::ValueCount.into()));
        assert!(ledger.block(vec![with_values]).outcomes.is_empty());
        ledger.submit(entry).unwrap();
    }
}

fn apply_payload(ledger: &Ledger, payload: Bytes) -> apply::Applied {
    let proposal = Proposal::read(&ledger.chain, &payload, &|_| None);
    apply::apply(
        &ledger.chain,
        &ledger.state,
        ledger.caches(),
        &proposal,
        PLACE,
    )
    .unwrap()
}

/// Programs that know only earlier editions cannot decode such a proposal.
#[test]
fn before_edition_10_a_proposal_with_values_is_an_empty_one() {
    let ledger = in_edition(9);
    let undecodable = apply_payload(&ledger, Bytes::from_static(&[0x78, 1]));
    assert_eq!(undecodable.header.timestamp_ms, ledger.now);
    let ordinary = v1::Proposal {
        checkpoint: true,
        ..ledger.proposal(vec![ledger.evidence(1)])
    };
    assert_eq!(
        apply_payload(&ledger, canonical::encode(&ordinary))
            .outcomes
            .len(),
        1
    );

    let transaction = transaction_of(&ledger, &numbered_rows(2));
    let empty_value = v1::SignedEntry {
        values: vec![Bytes::new()],
        ..Default::default()
    };
    let mut proposals = [(); 4].map(|()| ordinary.clone());
    proposals[0].entries.push(transaction.clone());
    proposals[1].entries.push(empty_value.clone());
    proposals[2].restart = Some(empty_value);
    // This one does not even fit into the block.
    let beyond = (2..=MAX_BLOCK_ENTRIES).map(|n| ledger.evidence(n.into()));
    proposals[3].entries.extend(beyond.chain([transaction]));
    for (case, proposal) in proposals.iter().enumerate() {
        let applied = apply_payload(&ledger, canonical::encode(proposal));
        assert_eq!(
            applied.header_bytes, undecodable.header_bytes,
            "case {case}"
        );
        assert_eq!(applied.writes, undecodable.writes, "case {case}");
    }
}

#[test]
fn before_edition_10_a_transaction_without_values_is_only_left_out() {
    let mut ledger = in_edition(9);
    let mut transaction = transaction_of(&ledger, &numbered_rows(2));
    let admitted = admission::admit(&ledger.chain, transaction.clone()).unwrap();
    let reason = apply::drop_reason(&ledger.chain, &ledger.state, &admitted, ledger.now);
    assert_eq!(reason.unwrap(), Some(RejectReason::EditionTooEarly));
    transaction.values.clear();
    let applied = ledger.block(vec![transaction, ledger.evidence(1)]);
    assert!(applied.outcomes.len() == 1 && has_document(&ledger, 1));
}

#[test]
fn the_first_block_of_edition_10_accepts_a_transaction() {
    let mut ledger = in_edition(9);
    ledger
        .submit(named_value_of(&ledger, &public_row("a", 1, "old")))
        .unwrap();
    let change = v1::RulesChange {
        rules_version: 10,
        from_height: ledger.tip().header.height + 3,
    };
    ledger
        .submit(by_members(&ledger, EntryKind::RulesChange, &[], &change))
        .unwrap();
    let entry = transaction_of(&ledger, &[public_row("a", 2, "new")]);
    assert!(ledger.block(vec![entry.clone()]).outcomes.is_empty());
    ledger.submit(entry).unwrap();
    assert_eq!(ledger.tip().header.height, change.from_height);
    assert_eq!(history(&mut ledger, "a"), "old new");
}

#[test]
fn the_writes_that_fit_leave_room_for_an_approval() {
    for limit in [4_096, 5_000, 70_000, 1 << 20] {
        let mut genesis = genesis_with(10, author(LAB, public(NOTARY)));
        genesis.limits.as_mut().unwrap().max_entry_bytes = limit;
        let ledger = Ledger::of(Chain::from_bytes(&canonical::encode(&genesis)).unwrap());
        for length in [1, 60, 127, 3_000] {
            let text = "v".repeat(length);
            let row = |n: usize| public_row(&format!("name {n}"), u64::MAX, &text);
            let mut writes = prepared(&ledger, LAB, &Vec::from_iter((0..=MAX_WRITES).map(row)));
            let count = fitting(&ledger.chain, &writes, 0);
            let next_len = writes[count].encoded_len();
            writes.truncate(count);
            let draft = Draft {
                not_after_ms: u64::MAX,
                ..transaction(writes)
            };
            let entry = ledger.compose(draft, LAB, &[NOTARY]);
            let unused = limit as usize - entry.encoded_len();
            assert!(
                count == MAX_WRITES || unused < next_len + 128,
                "{limit}, {length}"
            );
            admission::admit(&ledger.chain, entry).unwrap();
        }
    }
}
