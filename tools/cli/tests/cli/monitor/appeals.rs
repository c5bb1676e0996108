//! Events about appeals, expired codes and erased evidence, about what only edition 8 prevents, and about restricted bodies that
//! a public monitor needs.

use cairn_proto::v1::{self, CodeStatus, EntryKind, Role};
use serde_json::json;

use super::auditor::{Auditor, Run};
use crate::codes::court::{Case, appeal, decide, erase};
use crate::fake::genesis::{AUTHORITY, HEALTH, REGION, mandate, public};
use crate::fake::{Ledger, Node};
use crate::scene::codes::{DAY, GRANTERS, Order, codes, issue};

fn replayed(auditor: &Auditor, ledger: &Ledger) -> Run {
    auditor.once(&[&Node::for_auditors(ledger).url], &[], 0)
}

fn unreplayed(auditor: &Auditor, ledger: &Ledger) -> Run {
    auditor.once(&[&Node::start(ledger).url], &["--no-replay"], 0)
}

fn about_appeals(run: &Run) -> String {
    let types = run.types().into_iter();
    Vec::from_iter(types.filter_map(|it| it.strip_prefix("appeal-"))).join(" ")
}

#[test]
fn appeals_are_reported_and_are_overdue_once_for_each_step() {
    for follow in [replayed, unreplayed] {
        let Case {
            mut ledger,
            order,
            appeals,
            ..
        } = Case::in_edition(8);
        let [unconfigured, patient, auditor] = [(); 3].map(|()| Auditor::of(&ledger));
        assert_eq!(
            about_appeals(&follow(&unconfigured, &ledger)),
            "filed decided filed"
        );
        let mut later = ledger.clone();
        later.advance_to(later.now + 15 * DAY);
        assert_eq!(about_appeals(&follow(&unconfigured, &later)), "overdue");
        patient.configure("[appeals]\noverdue_days = 11");
        assert_eq!(
            about_appeals(&follow(&patient, &ledger)),
            "filed decided filed"
        );
        auditor.configure("[appeals]\noverdue_days = 5");
        let run = follow(&auditor, &ledger);
        let details = &run.one("appeal-overdue")["details"];
        assert_eq!(
            json!([details["entry"], details["awaited"]]),
            json!([appeals[1].to_string(), "decision"])
        );

        decide(&mut ledger, &appeals[1], true);
        assert_eq!(about_appeals(&follow(&auditor, &ledger)), "decided");
        let mut corrected = ledger.clone();
        ledger.advance_to(ledger.now + 6 * DAY);
        assert_eq!(
            follow(&auditor, &ledger).one("appeal-overdue")["details"]["awaited"],
            "correction"
        );
        assert_eq!(about_appeals(&follow(&auditor, &ledger)), "");

        let mut correction = Order::of(CodeStatus::Green, &[(1, 2)]);
        correction.body.corrects = order.to_bytes();
        correction.give(&mut corrected);
        corrected.advance_to(corrected.now + 12 * DAY);
        assert_eq!(about_appeals(&follow(&patient, &corrected)), "decided");

        // A copy of an earlier release gets the same table from its entries.
        let table = "SELECT json_array(id, leaf, time, order_id, author, decided_at, granted, is_corrected) FROM appeals ORDER BY leaf";
        let rows = patient.query(table);
        rusqlite::Connection::open(patient.path("copy"))
            .unwrap()
            .execute_batch("DROP TABLE appeals")
            .unwrap();
        follow(&patient, &corrected);
        assert_eq!((patient.query(table), rows.len()), (rows, 2));
    }
}

#[test]
fn each_code_of_a_milder_correction_counts_for_one_granted_appeal() {
    let mut ledger = Ledger::in_edition(8);
    let until_ms = ledger.now + 90 * DAY;
    issue(&mut ledger, REGION, 1..=2, until_ms);
    let rule = v1::RegionRule {
        region: REGION.to_owned(),
        appeals_role: Role::Government.into(),
        ..Default::default()
    };
    ledger.submit(EntryKind::RegionRule, &GRANTERS, &[], &rule);
    let order = Order::of(CodeStatus::Red, &[(1, 1), (2, 1)]).give(&mut ledger);
    for n in [1, 2] {
        let appeal = v1::Appeal {
            order_id: order.to_bytes(),
            code: codes([n]),
            statement_commitment: vec![1; 32].into(),
        };
        let (_, entry) = ledger.submit(EntryKind::Appeal, &[HEALTH], &order.0, &appeal);
        decide(
            &mut ledger,
            &cairn_ledger::hash::plain(&entry.envelope),
            true,
        );
    }
    ledger.restricted = Some(EntryKind::StatusOrder);
    for (status, change, overdue) in [
        (CodeStatus::Red, (1, 2), 2),
        (CodeStatus::Yellow, (1, 3), 1),
        (CodeStatus::Green, (2, 2), 0),
    ] {
        let mut correction = Order::of(status, &[change]);
        correction.body.corrects = order.to_bytes();
        correction.give(&mut ledger);
        ledger.advance_to(ledger.now + 6 * DAY);
        for follow in [replayed, unreplayed] {
            let auditor = Auditor::of(&ledger);
            auditor.configure("[appeals]\noverdue_days = 5");
            assert_eq!(
                follow(&auditor, &ledger).all("appeal-overdue").len(),
                overdue,
                "{status:?}"
            );
            // An earlier release has counted all of them as corrected.
            let copy = rusqlite::Connection::open(auditor.path("copy")).unwrap();
            copy.execute_batch(
                "DROP TABLE cairn_corrections; UPDATE appeals SET is_corrected = TRUE",
            )
            .unwrap();
            follow(&auditor, &ledger);
            assert_eq!(
                auditor
                    .query("SELECT id FROM appeals WHERE NOT is_corrected")
                    .len(),
                overdue
            );
        }
    }
}

#[test]
fn a_user_keeps_the_tables_and_views_whose_names_a_later_release_needs() {
    for (kind, name) in [
        ("TABLE", "appeals"),
        ("VIEW", "Appeals"),
        ("TABLE", "code_ends"),
        ("VIEW", "appeals_by_id"),
    ] {
        let Case {
            mut ledger,
            appeals,
            ..
        } = Case::in_edition(8);
        let auditor = Auditor::of(&ledger);
        auditor.configure("[appeals]\noverdue_days = 11");
        assert!(!replayed(&auditor, &ledger).stderr.contains("cairn_"));
        let earlier_copy = format!(
            "DROP TABLE appeals; DROP TABLE code_ends; CREATE {kind} {name} AS SELECT 'mine' AS id"
        );
        let db = rusqlite::Connection::open(auditor.path("copy"));
        db.unwrap().execute_batch(&earlier_copy).unwrap();

        decide(&mut ledger, &appeals[1], true);
        let is_taken = name.eq_ignore_ascii_case("appeals");
        let table = if is_taken { "cairn_appeals" } else { "appeals" };
        for events in ["decided", ""] {
            let run = replayed(&auditor, &ledger);
            assert_eq!(about_appeals(&run), events);
            assert_eq!(run.stderr.contains("cairn_"), is_taken, "{}", run.stderr);
            assert_eq!(auditor.query(&format!("SELECT id FROM {name}")), ["mine"]);
            let decided =
                auditor.query(&format!("SELECT id FROM {table} WHERE decided_at NOT NULL"));
            assert_eq!(decided.len(), 2);
        }
    }
}

#[test]
fn a_replay_counts_the_green_codes_that_expired_also_if_they_were_renewed_later() {
    let Case { ledger, .. } = Case::in_edition(8);
    let run = replayed(&Auditor::of(&ledger), &ledger);
    assert_eq!(run.one("codes-expired")["details"]["codes"], 1);
}

#[test]
fn an_erasure_is_a_warning_only_if_it_covers_an_open_case() {
    for follow in [replayed, unreplayed] {
        let Case {
            mut ledger,
            order,
            appeals,
            ..
        } = Case::in_edition(8);
        let auditor = Auditor::of(&ledger);
        follow(&auditor, &ledger);
        for (kind, expected) in [
            (EntryKind::CodeIssue, None),
            (
                EntryKind::Appeal,
                Some(json!([[appeals[1].to_string()], []])),
            ),
            (
                EntryKind::StatusChunk,
                Some(json!([[], [order.to_string()]])),
            ),
            (EntryKind::Appeal, None),
        ] {
            erase(&mut ledger, kind);
            let run = follow(&auditor, &ledger);
            let found = run.all("open-case-erased").pop().map(|it| &it["details"]);
            assert_eq!(
                found.map(|it| json!([it["appeals"], it["orders"]])),
                expected,
                "{kind:?}"
            );
        }
    }
}

fn reject(ledger: &mut Ledger, order: u8, revoke: bool) {
    let rejection = v1::OrderRejection {
        region: REGION.to_owned(),
        genesis_hash: vec![7; 32].into(),
        order_id: vec![order; 32].into(),
        reason: "no ground".to_owned(),
        revoke,
    };
    ledger.submit(
        EntryKind::OrderRejection,
        &[AUTHORITY, HEALTH],
        &[order; 32],
        &rejection,
    );
}

fn narrow_mandate(ledger: &mut Ledger) {
    let narrow = v1::Mandate {
        statuses: vec![CodeStatus::Yellow.into()],
        ..mandate(REGION, Role::Health)
    };
    ledger.submit(
        EntryKind::MandateGrant,
        &GRANTERS,
        &public(AUTHORITY),
        &narrow,
    );
}

#[test]
fn edition_7_reports_what_edition_8_prevents() {
    let Case {
        mut ledger,
        order,
        appeals,
        ..
    } = Case::in_edition(7);
    decide(&mut ledger, &appeals[1], true);
    appeal(&mut ledger, &order, AUTHORITY);
    appeal(&mut ledger, &order, HEALTH);
    let check_in = v1::CheckIn {
        region: REGION.to_owned(),
        codes: codes([1]),
        observed_at_ms: ledger.now,
    };
    ledger.submit(EntryKind::CheckIn, &[HEALTH], &[], &check_in);
    reject(&mut ledger, 9, false);
    narrow_mandate(&mut ledger);
    reject(&mut ledger, 9, true);
    let kinds = |run: Run| {
        let events = run.all("rule-not-enforced").into_iter();
        Vec::from_iter(events.map(|it| it["details"]["kind"].as_str().unwrap())).join(" ")
    };
    assert_eq!(
        kinds(replayed(&Auditor::of(&ledger), &ledger)),
        "appeal appeal check-in order-rejection"
    );
    assert_eq!(
        kinds(unreplayed(&Auditor::of(&ledger), &ledger)),
        "appeal order-rejection"
    );
}

#[test]
fn a_restricted_rejection_does_not_stop_the_public_check_and_a_restricted_mandate_says_that_it_does()
 {
    let mut ledger = Ledger::in_edition(8);
    let auditor = Auditor::of(&ledger);
    ledger.restricted = Some(EntryKind::OrderRejection);
    reject(&mut ledger, 9, false);
    ledger.restricted = Some(EntryKind::MandateGrant);
    // The check has not seen the rejection that this ends.
    reject(&mut ledger, 9, true);
    assert_eq!(
        unreplayed(&auditor, &ledger).types(),
        ["order-not-recognised"; 2]
    );
    assert_eq!(
        auditor.query("SELECT next_leaf || '' FROM public_check"),
        ["2"]
    );

    narrow_mandate(&mut ledger);
    assert_eq!(
        unreplayed(&auditor, &ledger).one("check-stopped")["details"]["leaf"],
        2
    );
    assert_eq!(unreplayed(&auditor, &ledger).types(), [""; 0]);
}
