//! Events about renewals, recognitions and rejections of orders, and about what only edition 7 prevents.

use cairn_proto::v1::{self, CodeStatus, EntryKind, Role};

use super::auditor::{Auditor, Run};
use crate::fake::genesis::{AUTHORITY, FORMER_AUTHORITY, HEALTH, REGION, public};
use crate::fake::{Ledger, Node};
use crate::scene::codes::{DAY, GRANTERS, Order, codes, issue};

const OTHER_LEDGER: [u8; 32] = [7; 32];

/// An authority's appeal, a release before a lapse, and both statements, each with the signatures that the
/// edition asks for.
fn played(edition: u32) -> Ledger {
    let mut ledger = Ledger::in_edition(edition);
    let (now, region) = (ledger.now, || REGION.to_owned());
    issue(&mut ledger, REGION, 1..=3, now + 30 * DAY);
    let mut order = Order::of(CodeStatus::Red, &[(1, 1)]);
    order.body.lapses_at_ms = now + 7 * DAY;
    order.body.set_on_lapse(CodeStatus::Green);
    let order = order.give(&mut ledger);
    let rule = v1::RegionRule {
        region: region(),
        check_ins: 1,
        release_from: vec![CodeStatus::Red.into()],
        release_to: CodeStatus::Yellow.into(),
        stations: vec![public(HEALTH)],
        check_in_delay_ms: DAY,
        appeals_role: Role::Government.into(),
        ..Default::default()
    };
    ledger.submit(EntryKind::RegionRule, &GRANTERS, &[], &rule);
    let appeal = v1::Appeal {
        order_id: order.to_bytes(),
        code: codes([1]),
        statement_commitment: vec![5; 32].into(),
    };
    ledger.submit(EntryKind::Appeal, &[AUTHORITY], &order.0, &appeal);
    let check_in = v1::CheckIn {
        region: region(),
        codes: codes([1]),
        observed_at_ms: ledger.now + 10,
    };
    ledger.submit(EntryKind::CheckIn, &[HEALTH], &[], &check_in);
    let signers = &[AUTHORITY, HEALTH][..=usize::from(edition >= 7)];
    let rejection = v1::OrderRejection {
        region: region(),
        genesis_hash: OTHER_LEDGER.to_vec().into(),
        order_id: vec![9; 32].into(),
        reason: "no ground".to_owned(),
        revoke: false,
    };
    ledger.submit(EntryKind::OrderRejection, signers, &[9; 32], &rejection);
    let recognition = v1::Recognition {
        region: region(),
        genesis_hash: OTHER_LEDGER.to_vec().into(),
        regions: vec!["east".to_owned()],
        statuses: vec![CodeStatus::Green.into()],
        not_after_ms: now + DAY,
    };
    ledger.submit(EntryKind::Recognition, signers, &OTHER_LEDGER, &recognition);
    ledger
}

/// The types of the events after those about the order and the region's rule.
fn later(run: &Run) -> String {
    run.types()[2..].join(" ")
}

#[test]
fn edition_6_reports_what_edition_7_prevents() {
    let ledger = played(6);
    let replayed = Auditor::of(&ledger).once(&[&Node::for_auditors(&ledger).url], &[], 0);
    let expected = "rule-not-enforced appeal-filed rule-not-enforced rule-not-enforced order-not-recognised \
                    rule-not-enforced recognition-changed";
    assert_eq!(later(&replayed), expected);
    let public = Auditor::of(&ledger).once(&[&Node::start(&ledger).url], &["--no-replay"], 0);
    let expected = "rule-not-enforced appeal-filed order-not-recognised recognition-changed";
    assert_eq!(later(&public), expected);
}

#[test]
fn statements_are_reported_and_a_renewal_of_many_entries_is_one_event() {
    let mut ledger = played(7);
    let valid_until_ms = ledger.now + 60 * DAY;
    for n in [2, 3] {
        let renewal = v1::CodeIssue {
            region: REGION.to_owned(),
            codes: codes([n]),
            valid_until_ms,
            renew: true,
            ..Default::default()
        };
        ledger.submit(EntryKind::CodeIssue, &[AUTHORITY], &[], &renewal);
    }
    let run = Auditor::of(&ledger).once(&[&Node::for_auditors(&ledger).url], &[], 0);
    assert_eq!(
        later(&run),
        "appeal-filed order-not-recognised recognition-changed codes-renewed"
    );
    let details = &run.one("order-not-recognised")["details"];
    assert_eq!(details["body"]["reason"], "no ground");
    assert_eq!(details["approvers"][0], hex::encode(public(HEALTH)));
}

#[test]
fn an_authority_that_was_registered_later_and_has_another_key_is_named_by_its_id() {
    let mut ledger = Ledger::current().set_up();
    let until_ms = ledger.now + 30 * DAY;
    issue(&mut ledger, REGION, 1..=3, until_ms);
    Order::of(CodeStatus::Red, &[(1, 1)]).give(&mut ledger);
    for (node, flags) in [
        (Node::for_auditors(&ledger), &[][..]),
        (Node::start(&ledger), &["--no-replay"]),
    ] {
        let auditor = Auditor::of(&ledger);
        let run = auditor.once(&[&node.url], flags, 0);
        let event = run.one("order").to_string();
        assert!(event.contains("Authority ordered 1 code"), "{event}");
        assert!(
            !run.types().contains(&"rules-violated"),
            "{:?}",
            run.types()
        );
        let authorities = auditor.query("SELECT authority FROM orders");
        assert_eq!(authorities, [hex::encode(public(FORMER_AUTHORITY))]);
    }
}
