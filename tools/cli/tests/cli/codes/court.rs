//! What a court gets about one code: its past statuses, renewals and appeals. Also what commands say before edition 8,
//! and what granters read before they erase.

use std::fs;

use cairn_client::system::now_ms;
use cairn_client::text::timestamp;
use cairn_ledger::hash::{self, Hash};
use cairn_proto::v1::{self, CodeStatus, EntryKind, Role};
use serde_json::{Value, json};

use super::write_codes;
use crate::command::{cairn, json, stderr_of, stdout_of};
use crate::fake::genesis::{AUTHORITY, HEALTH, OFFICES, REGION, chain, mandate, public};
use crate::fake::{Ledger, Node};
use crate::scene::codes::{DAY, GRANTERS, Order, code, codes, issue};
use crate::scene::live::Live;

/// Ten days ago, the codes 1 to 3 were issued for two days, and 1 was turned yellow for good. Its first appeal was rejected,
/// and its second one is open. 2 was renewed in time, and 3 on the fifth day.
pub struct Case {
    pub ledger: Ledger,
    pub order: Hash,
    pub appeals: [Hash; 2],
    pub end_ms: u64,
}

impl Case {
    pub fn in_edition(edition: u32) -> Case {
        let mut ledger = Ledger::of(chain("court", edition, now_ms() - 10 * DAY));
        let end_ms = ledger.now + 2 * DAY;
        ledger.restricted = Some(EntryKind::CodeIssue);
        issue(&mut ledger, REGION, 1..=3, end_ms);
        let rule = v1::RegionRule {
            region: REGION.to_owned(),
            check_ins: 1,
            release_from: vec![CodeStatus::Yellow.into()],
            release_to: CodeStatus::Green.into(),
            stations: vec![public(HEALTH)],
            check_in_delay_ms: DAY,
            appeals_role: Role::Government.into(),
            ..Default::default()
        };
        ledger.submit(EntryKind::RegionRule, &GRANTERS, &[], &rule);
        ledger.restricted = Some(EntryKind::StatusChunk);
        let order = Order::of(CodeStatus::Yellow, &[(1, 1)]).give(&mut ledger);
        let first = appeal(&mut ledger, &order, OFFICES[0]);
        decide(&mut ledger, &first, false);
        let second = appeal(&mut ledger, &order, OFFICES[0]);
        renew(&mut ledger, &[1, 2], end_ms + 30 * DAY);
        ledger.advance_to(end_ms + 3 * DAY);
        renew(&mut ledger, &[3], end_ms + 30 * DAY);
        ledger.advance_to(now_ms());
        Case {
            ledger,
            order,
            appeals: [first, second],
            end_ms,
        }
    }
}

pub fn appeal(ledger: &mut Ledger, order: &Hash, by: u8) -> Hash {
    let appeal = v1::Appeal {
        order_id: order.to_bytes(),
        code: codes([1]),
        statement_commitment: vec![5; 32].into(),
    };
    ledger.restricted = Some(EntryKind::Appeal);
    hash::plain(
        &ledger
            .submit(EntryKind::Appeal, &[by], &order.0, &appeal)
            .1
            .envelope,
    )
}

pub fn decide(ledger: &mut Ledger, appeal: &Hash, granted: bool) {
    let decision = v1::Decision {
        appeal_id: appeal.to_bytes(),
        granted,
        reasons_commitment: vec![6; 32].into(),
        ..Default::default()
    };
    ledger.submit(EntryKind::Decision, &[OFFICES[1]], &appeal.0, &decision);
}

fn renew(ledger: &mut Ledger, numbers: &[u8], valid_until_ms: u64) {
    let renewal = v1::CodeIssue {
        region: REGION.to_owned(),
        codes: codes(numbers.iter().copied()),
        valid_until_ms,
        renew: true,
        ..Default::default()
    };
    ledger.restricted = Some(EntryKind::CodeIssue);
    ledger.submit(EntryKind::CodeIssue, &[AUTHORITY], &[], &renewal);
}

pub fn erase(ledger: &mut Ledger, kind: EntryKind) {
    let erasure = v1::BodyErasure {
        legal_basis: "article 47".to_owned(),
        kind: kind.into(),
        through_height: ledger.header().height,
        before_ms: ledger.now + 1,
        ..Default::default()
    };
    ledger.submit(EntryKind::BodyErasure, &GRANTERS, &[], &erasure);
}

/// The lines of JSON, and what is said beside them.
fn audit(ledger: &Ledger, n: u8, flags: &[&str]) -> (Vec<Value>, String) {
    let (node, code) = (Node::for_auditors(ledger), code(n).to_string());
    let line = [&["audit", "code", &code, "-o", "json"], flags].concat();
    let done = cairn(&node.args(&line)).assert().success();
    let stdout = stdout_of(&done);
    let lines = stdout
        .lines()
        .map(|line| serde_json::from_str(line).unwrap());
    (lines.collect(), stderr_of(&done))
}

fn report(ledger: &Ledger, n: u8) -> String {
    let (folder, code) = (tempfile::tempdir().unwrap(), code(n).to_string());
    let out = folder.path().join("report.html");
    let line = [
        "audit",
        "report",
        "--language",
        "en",
        "--code",
        &code,
        "--out",
        out.to_str().unwrap(),
    ];
    json(&Node::for_auditors(ledger).args(&line));
    fs::read_to_string(out).unwrap()
}

#[test]
fn a_late_renewal_is_shown_with_the_expired_period_or_is_said_to_be_unknown() {
    let Case {
        mut ledger, end_ms, ..
    } = Case::in_edition(8);
    let expired = |ledger: &Ledger, n: u8| {
        let (states, _) = audit(ledger, n, &[]);
        let renewals = states.last().unwrap()["renewals"].as_array().cloned();
        json!([
            states.len(),
            renewals.map(|all| Vec::from_iter(all.iter().map(|it| it["expired_since_ms"].clone())))
        ])
    };
    let expected = [json!([2, []]), json!([1, [null]]), json!([1, [end_ms]])];
    assert_eq!([1, 2, 3].map(|n| expired(&ledger, n)), expected);
    assert!(report(&ledger, 3).contains("Expired since"));
    let page = report(&ledger, 1);
    assert!(page.contains("never renewed") && page.contains("has been expired since"));

    erase(&mut ledger, EntryKind::CodeIssue);
    assert_eq!(expired(&ledger, 3), json!([1, null]));
    assert!(
        audit(&ledger, 3, &[])
            .1
            .contains("renewals cannot be shown")
    );
    assert!(report(&ledger, 3).contains("renewals cannot be listed"));
}

#[test]
fn a_file_proves_the_past_statuses_and_the_report_lists_the_appeals() {
    let Case {
        mut ledger,
        appeals,
        ..
    } = Case::in_edition(8);
    let live = Live::of(ledger.clone());
    let file = live.path("history.proof");
    audit(&ledger, 1, &["--out", &file]);
    let proven = json(&["proof", "verify", &file, "--chain-id", &live.id()]);
    let states = proven["states"].as_array().unwrap().iter();
    assert_eq!(
        Vec::from_iter(states.map(|it| &it["status"])),
        ["green", "yellow"]
    );

    let [rejected, open] = appeals.map(|id| id.to_string());
    let page = report(&ledger, 1);
    let places =
        [&rejected, "Rejected", &open, "not decided"].map(|part| page.find(part).expect(part));
    assert!(places.is_sorted());
    assert!(report(&ledger, 2).contains("No appeal was filed"));
    erase(&mut ledger, EntryKind::Appeal);
    let page = report(&ledger, 1);
    assert!(page.contains(&open) && page.contains("the bodies of 1 are erased"));
}

#[test]
fn granters_read_of_open_appeals_and_orders_in_force_and_get_an_earlier_date() {
    let case = Case::in_edition(8);
    let live = Live::of(case.ledger);
    let (key, draft) = (live.key("notary"), live.path("erase.draft"));
    let erases = |kind: &str, before: &str, flags: &str| {
        let _ = fs::remove_file(&draft);
        let line = format!(
            "entry erase --kind {kind} --before {before} --legal-basis 47 --key {key} --out {draft} {flags}"
        );
        json(&live.args(&Vec::from_iter(line.split(' '))))["erases"].to_string()
    };
    for (kind, id) in [("appeal", case.appeals[1]), ("status-chunk", case.order)] {
        let said = erases(kind, &timestamp(now_ms() - DAY), "--yes --erase-in-use");
        assert!(
            said.contains(&format!("There are 1, and the oldest are {id}.")),
            "{said}"
        );
        let (_, rest) = said.split_once("An erasure before ").unwrap();
        let said = erases(kind, rest.split(' ').next().unwrap(), "--yes");
        assert!(!said.contains("Warning"), "{said}");
    }
}

#[test]
fn commands_stop_at_what_only_edition_8_prevents() {
    for edition in [7, 8] {
        let mut case = Case::in_edition(edition);
        decide(&mut case.ledger, &case.appeals[1], true);
        let live = Live::of(case.ledger);
        // The exit code, and whether the command has named edition 8.
        let run = |line: String| {
            let done = cairn(&live.args(&Vec::from_iter(line.split(' ')))).assert();
            (
                done.get_output().status.code().unwrap(),
                stderr_of(&done).contains("From edition 8"),
            )
        };
        let [authority, health] = ["authority", "health"].map(|name| live.key(name));
        let plain = (0, false);
        // In edition 7, only the command stands in the way, and a flag overrides it.
        let needs_flag = |line: String, flag: &str| {
            let before = live.kinds();
            assert_eq!(run(line.clone()), (1, edition == 7), "{line}");
            assert_eq!(live.kinds(), before, "{line}");
            let (exit, _) = run(format!("{line} {flag}"));
            assert_eq!(exit == 0, edition == 7, "{line}");
            assert_eq!(live.kinds().len() > before.len(), edition == 7, "{line}");
        };

        let statement = live.write("statement.txt", "I was not there");
        let appeal = format!(
            "code appeal --code {} --statement {statement} --key {authority}",
            code(1)
        );
        needs_flag(appeal, "--displace-appeals");

        let list = write_codes(&live, "codes.csv", &[1]);
        let renew =
            format!("code renew --region {REGION} --valid-days 9 --from {list} --key {authority}");
        let check_in = format!("code check-in --region {REGION} --from {list} --key {health}");
        assert_eq!(run(renew.clone()), (1, edition == 7));
        for line in [&check_in, &renew] {
            let expected = if edition == 7 { (1, true) } else { plain };
            assert_eq!(run(line.clone()), expected, "{line}");
        }
        let status = live.run(&["code", "status", &code(1).to_string()]);
        assert_eq!(
            status["effective_status"],
            if edition == 7 { "expired" } else { "green" }
        );

        let reject = format!(
            "code reject-order --region {REGION} --order {0} --ledger {0} --reason none --key {authority} --approver-key {health}",
            code(9)
        );
        assert_eq!(run(reject.clone()), plain);
        let narrow = v1::Mandate {
            statuses: vec![CodeStatus::Yellow.into()],
            ..mandate(REGION, Role::Health)
        };
        live.node.change(|it| {
            it.submit(
                EntryKind::MandateGrant,
                &GRANTERS,
                &public(AUTHORITY),
                &narrow,
            )
        });
        needs_flag(format!("{reject} --end"), "--exceed-mandate");
    }
}
