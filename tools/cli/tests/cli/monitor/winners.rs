//! Events about who wins a lottery, and about rejected lists of codes.

use cairn_ledger::chain::NEWEST_RULES;
use cairn_ledger::hash;
use cairn_proto::v1::{self, CodeStatus, EntryKind, Role};
use serde_json::json;

use super::auditor::{Auditor, Run};
use super::stories::{order, signed_order};
use crate::command::{cairn, stderr_of, stdout_of};
use crate::fake::genesis::{AUTHORITY, REGION, mandate, public};
use crate::fake::{Ledger, Node};
use crate::scene::Scene;
use crate::scene::codes::{GRANTERS, Order, codes, issue};
use crate::scene::lottery::Lottery;
use crate::scene::lottery::housing::{FIRST, REMOVED};
use crate::scene::lottery::office::receipts;

/// The events with a replay, which must be the same without one.
fn events_of(ledger: &Ledger) -> Run {
    let replayed = Auditor::of(ledger).once(&[&Node::for_auditors(ledger).url], &[], 0);
    let public = Auditor::of(ledger).once(&[&Node::start(ledger).url], &["--no-replay"], 0);
    assert_eq!(public.events, replayed.events);
    replayed
}

#[test]
fn a_list_of_codes_outside_the_mandate_is_a_rejected_order() {
    let mut ledger = Ledger::in_edition(NEWEST_RULES);
    issue(&mut ledger, REGION, 1..=1, u64::MAX);
    order(&mut ledger, CodeStatus::Red, [1]);
    let yellow = v1::Mandate {
        statuses: vec![CodeStatus::Yellow.into()],
        ..mandate(REGION, Role::Health)
    };
    ledger.submit(
        EntryKind::MandateGrant,
        &GRANTERS,
        &public(AUTHORITY),
        &yellow,
    );
    let easing = signed_order(&mut ledger, &Order::of(CodeStatus::Yellow, &[(1, 2)]).body);
    let id = hash::plain(&easing.envelope);
    ledger.record(easing);
    let chunk = v1::StatusChunk {
        order_id: id.to_bytes(),
        first_change: 0,
        codes: codes([1]),
        expected_sequences: vec![2],
        blind: vec![17; 32].into(),
    };
    ledger.restricted = Some(EntryKind::StatusChunk);
    let draft = ledger.draft(EntryKind::StatusChunk, &id.0, &chunk);
    let entry = ledger.sign(draft, &[AUTHORITY]);
    ledger.block(vec![entry]);
    let run = events_of(&ledger);
    let details = &run.one("order-rejected")["details"];
    assert_eq!(details["rejected"], "OUTSIDE_MANDATE");
    assert_eq!(details["subject"], id.to_string());
}

#[test]
fn removed_applicants_struck_prizes_and_renunciations_are_reported() {
    // A copy that a release has made lacks them, and a new one must have the same events.
    assert!(events_of(&Lottery::housed_in(5).ledger).types().is_empty());
    let housed = Lottery::housed_in(NEWEST_RULES);
    let run = events_of(&housed.ledger);
    let types = ["applicants-removed", "objection-upheld", "prize-renounced"];
    assert_eq!(run.types(), types);
    let [removed, upheld, renounced] = types.map(|it| &run.one(it)["details"]);
    assert_eq!(removed["serials"], json!(REMOVED));
    assert_eq!(removed["numbers"], json!(REMOVED.map(|it| it + 1)));
    assert_eq!(upheld["serials"], json!([housed.ranks(FIRST)[0]]));
    assert_eq!(renounced["serials"].as_array().unwrap().len(), 1);
}

#[test]
fn a_second_lottery_is_reported_unless_the_first_is_certified_or_a_test() {
    let frozen = |ledger: Ledger| {
        let mut lottery = Lottery::open(ledger);
        lottery.fill();
        lottery.freeze();
        lottery
    };
    let first = frozen(Lottery::test_draw_in(NEWEST_RULES).ledger);
    let second = frozen(first.ledger);
    let run = events_of(&second.ledger);
    let expected = json!({ "lottery": second.id.to_string(), "others": [first.id.to_string()] });
    assert_eq!(run.one("second-lottery")["details"], expected);

    let after_certified = frozen(Lottery::housing_in(NEWEST_RULES).ledger);
    assert!(
        events_of(&after_certified.ledger)
            .all("second-lottery")
            .is_empty()
    );
}

#[test]
fn commands_the_report_and_the_monitor_name_a_voided_lottery_at_its_repetition_in_all_editions() {
    for edition in [5, 6, NEWEST_RULES] {
        let mut first = Lottery::opened(Ledger::in_edition(edition), |rules| {
            rules.seed_profile = v1::SeedProfile::Closed.into();
            rules.max_attempts = 1;
        });
        first.fill();
        first.freeze();
        first.void();
        let mut second = Lottery::open(first.ledger);
        second.fill();
        second.freeze();
        let (voided, id) = (first.id.to_string(), second.id.to_string());
        let run = events_of(&second.ledger);
        assert_eq!(
            run.one("second-lottery")["details"]["others"],
            json!([voided])
        );

        let scene = Scene::of(second.ledger);
        let (node, report) = (scene.node(), scene.path("report.html"));
        let receipts = receipts(&id, &second.people, &[]);
        let receipts = scene.write("receipts.csv", receipts);
        for command in [
            &["lottery", "show", &id][..],
            &[
                "lottery",
                "check",
                &id,
                "--receipts",
                &receipts,
                "--serial",
                "0",
            ],
            &["lottery", "report", &id, "--out", &report],
        ] {
            let done = cairn(&node.args(command)).assert().success();
            let said = stdout_of(&done) + &stderr_of(&done);
            assert!(said.contains(&voided), "{edition} {command:?}: {said}");
        }
        assert!(std::fs::read_to_string(report).unwrap().contains(&voided));
    }
}
