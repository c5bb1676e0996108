//! A program of the release `dda5ebe`, which uses each deprecated name by its public path.
#![allow(deprecated, clippy::unwrap_used)]

use cairn_proto::v1::{self, EntryKind, PlaceStatus, RejectReason};

use crate::apply::{self, Caches, Foreseen, LeftOut};
use crate::log::{self, KeptTiles, LogError, TreeId};
use crate::lottery::{OpenRosters, places};
use crate::testing::*;
use crate::upgrade::Outlook;
use crate::{admission, entry};

/// An order that needs the approval of a health department.
fn order(ledger: &Ledger) -> entry::Draft {
    let body = v1::StatusOrder {
        region: REGION.to_owned(),
        reason: "contact".to_owned(),
        legal_basis: "article 12".to_owned(),
        status: v1::CodeStatus::Yellow as i32,
        lapses_at_ms: ledger.now + 1_000,
        on_lapse: v1::CodeStatus::Green as i32,
        evidence_commitment: vec![3; 32].into(),
        appeal_contact: "12345".to_owned(),
        count: 1,
        changes_root: vec![4; 32].into(),
        mode: v1::OrderMode::AllOrNothing as i32,
        operator: "desk 7".to_owned(),
        rule_version: "2022-06".to_owned(),
        ..Default::default()
    };
    ledger.draft(EntryKind::StatusOrder, &[], &body)
}

#[test]
fn foresee_and_left_out_report_rejections_and_missing_approvals() {
    let ledger = Ledger::new();
    let (chain, state) = (&ledger.chain, &ledger.state);
    let check = |author: u8, approvers: &[u8]| {
        let entry = ledger.compose(order(&ledger), author, approvers);
        let entry = admission::admit(chain, entry).unwrap();
        (
            apply::foresee(chain, state, &entry, ledger.now).unwrap(),
            apply::left_out(chain, state, &entry, ledger.now).unwrap(),
        )
    };
    assert_eq!(check(AUTHORITY, &[HEALTH]), (Foreseen::default(), None));
    let unapproved = Foreseen {
        rejection: None,
        awaited: vec!["an author with the role Health".to_owned()],
    };
    let missing = Some(RejectReason::ApprovalMissing);
    assert_eq!(check(AUTHORITY, &[]), (unapproved, missing));
    let (foreseen, left_out) = check(STRANGER, &[]);
    let unknown = Some(RejectReason::SignerUnknown);
    assert_eq!(foreseen.rejection.map(|it| it.reason), unknown);
    assert_eq!(left_out, unknown);
}

#[test]
fn a_block_lists_what_it_left_out() {
    let ledger = Ledger::new();
    let entry = ledger.compose(order(&ledger), AUTHORITY, &[]);
    let entry_id = id(&entry);
    let caches = Caches {
        rosters: &OpenRosters::new(&[7; 32]),
        ..ledger.caches()
    };
    let proposal = apply::Proposal::of(&ledger.chain, ledger.proposal(vec![entry]), &|_| false);
    let applied = apply::apply(&ledger.chain, &ledger.state, caches, &proposal, PLACE).unwrap();
    let left_out: &[LeftOut] = &applied.left_out;
    assert_eq!(left_out.len(), 1);
    assert_eq!(left_out[0].entry_id, entry_id);
}

#[test]
fn proofs_with_kept_tiles_equal_those_without() {
    let mut ledger = Ledger::new();
    let entries = (0..5).map(|n| ledger.evidence(n)).collect();
    ledger.block(entries);
    let (state, kept) = (&ledger.state, KeptTiles::default());
    for index in 0..5 {
        let path = log::inclusion_proof(state, &TreeId::LEDGER, index, 5).unwrap();
        assert_eq!(log::inclusion_proof_with(state, &kept, index, 5), Ok(path));
        let proof = apply::prove_entry(state, index, 5).unwrap();
        let proofs = apply::prove_entries(state, &kept, &[index], 5).unwrap();
        assert_eq!(proofs, [proof]);
    }
    let beyond = log::inclusion_proof_with(state, &kept, 5, 5);
    assert_eq!(beyond, Err(LogError::NoSuchLeaf { index: 5, size: 5 }));
}

#[test]
fn the_outlook_has_the_rules_of_the_newest_block() {
    let ledger = Ledger::new();
    let expected = Outlook {
        rules_version: ledger.chain.genesis.rules_version,
        next: None,
    };
    assert_eq!(Outlook::of(&ledger.state).unwrap(), expected);
}

#[test]
fn an_objection_is_heard_for_the_window_after_the_results() {
    let lottery = v1::LotteryState {
        rules: Some(v1::LotteryOpen {
            objection_window_ms: 100,
            ..Default::default()
        }),
        completed_at_ms: 50,
        ..Default::default()
    };
    let objection = v1::ObjectionState {
        since_ms: 20,
        ..Default::default()
    };
    assert_eq!(places::heard_until(&lottery, objection.since_ms), 150);
    assert!(!places::is_heard(&lottery, &objection, 149));
    assert!(places::is_heard(&lottery, &objection, 150));
}

#[test]
fn a_line_passes_over_struck_rows() {
    let mut line = places::Line::new(3, 1);
    line.ask(7, PlaceStatus::Struck);
    line.ask(8, PlaceStatus::Unspecified);
    assert!(line.is_full());
    assert_eq!((line.passed_over, line.promoted), (vec![7], vec![8]));
}
