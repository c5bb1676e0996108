//! Orders: checked before they are given, saved before they are submitted, and continued unchanged.

use std::fs;

use cairn_ledger::encoding::canonical;
use cairn_ledger::hash::Hash;
use cairn_proto::v1::{self, CodeStatus, EntryState};
use serde_json::Value;

use super::{city, run, write_codes};
use crate::command::json;
use crate::fake::genesis::REGION;
use crate::fake::{Node, error};
use crate::scene::Scene;
use crate::scene::city::{ELSEWHERE, NEVER_ISSUED};
use crate::scene::codes::{HOUR, Order, code as code_of, complete_order};

const LAPSES: [&str; 4] = ["--lapses-days", "7", "--on-lapse", "green"];

/// Gives an order for the codes in a file.
fn order(city: &Scene, node: &Node, from: &str, more: &[&str]) -> (i32, Value, String) {
    let key = city.key("authority");
    let order = [
        ["code", "order"],
        ["--key", &key],
        ["--region", REGION],
        ["--reason", "exposure"],
        ["--basis", "Order 12/2022"],
        ["--from", from],
        ["--contact", "tel. 12345"],
        ["--operator", "desk 7"],
        ["--rule-version", "2022-3"],
        ["-o", "json"],
    ];
    run(&node.args(&[order.as_flattened(), more].concat()))
}

/// Gives an order to a node at which it stays pending, until a short timeout.
fn stalled_order(city: &Scene, node: &Node, from: &str, more: &[&str]) -> (i32, Value, String) {
    node.claim_states(&[EntryState::Pending]);
    order(city, node, from, &[more, &["--timeout", "3"]].concat())
}

#[test]
fn bad_lines_of_a_cohort_stop_an_order_and_are_all_named() {
    let city = city();
    let node = city.node();
    let (one, two) = (code_of(1), code_of(2));
    let bad = format!("code,desk\n{one},a\n{two}\n12,b\n{one},c\n");
    let bad = city.write("bad.csv", &bad);
    let (code, _, stderr) = order(&city, &node, &bad, &["--status", "yellow"]);
    assert_eq!(code, 1, "{stderr}");
    for expected in [
        "2 bad lines, nothing was submitted",
        "line 4: the code is not 64 hex digits",
        "line 5: the same code as in line 2",
    ] {
        assert!(stderr.contains(expected), "{stderr}");
    }
    let foreign = write_codes(&city, "foreign.csv", &[1, NEVER_ISSUED, ELSEWHERE]);
    let (code, _, stderr) = order(&city, &node, &foreign, &["--status", "yellow"]);
    assert_eq!(code, 1, "{stderr}");
    assert!(
        stderr.contains("line 3: this code was never issued"),
        "{stderr}"
    );
    assert!(
        stderr.contains("line 4: this code is of region nanjing"),
        "{stderr}"
    );
}

#[test]
fn a_dry_run_lists_all_that_would_be_rejected_and_submits_nothing() {
    let city = city();
    let node = city.node();
    let good = write_codes(&city, "good.csv", &[3, 4, 2]);
    let health = city.key("health");
    let approved = ["--approver-key", &health, "--status", "yellow", "--dry-run"];
    let fine = [&approved[..], &LAPSES].concat();
    let (code, printed, stderr) = order(&city, &node, &good, &fine);
    assert_eq!(
        (code, &printed["would_be_accepted"]),
        (0, &true.into()),
        "{stderr}"
    );
    assert_eq!(
        (&printed["codes"], &printed["height"]),
        (&3.into(), &city.ledger.header().height.into())
    );

    let mixed = format!(
        "code\n{}\nzz\n{}\n{}\n",
        code_of(1),
        code_of(NEVER_ISSUED),
        code_of(ELSEWHERE)
    );
    let mixed = city.write("mixed.csv", &mixed);
    let outside = ["--status", "red", "--dry-run"];
    let (code, printed, stderr) = order(&city, &node, &mixed, &outside);
    assert_eq!((code, &printed["would_be_accepted"]), (1, &false.into()));
    assert!(stderr.contains("objections: 2, bad lines in"), "{stderr}");
    let lines = printed["problems"].as_array().unwrap().iter();
    let lines: Vec<u64> = lines
        .map(|problem| problem["line"].as_u64().unwrap())
        .collect();
    assert_eq!((lines, &printed["codes"]), (vec![3, 4, 5], &1.into()));
    let objections = printed["objections"].to_string();
    for expected in [
        "OUTSIDE_MANDATE: No mandate in force",
        "APPROVAL_MISSING: An approval that the rule asks for is missing. Here: an author with",
    ] {
        assert!(objections.contains(expected), "{objections}");
    }
    assert!(node.submitted().is_empty(), "a dry run submits nothing");
}

#[test]
fn an_order_is_saved_before_it_is_submitted_and_only_that_order_resumes() {
    let city = city();
    let receipt = city.path("order.json");
    let cohort = write_codes(&city, "cohort.csv", &[3, 1, 2]);
    let health = city.key("health");
    let common = [
        "--approver-key",
        &health,
        "--code-by-code",
        "--ease",
        "--receipt",
        &receipt,
    ];
    let yellow = [&common[..], &["--status", "yellow"], &LAPSES].concat();
    let node = city.node();
    let (code, _, stderr) = stalled_order(&city, &node, &cohort, &yellow);
    assert_eq!(code, 13, "{stderr}");
    assert!(
        stderr.contains("run the same command again to continue"),
        "{stderr}"
    );
    let saved: Value = serde_json::from_slice(&fs::read(&receipt).unwrap()).unwrap();
    assert_eq!(saved["format"], "cairn-order-v1");
    assert_eq!(saved["changes"].as_array().unwrap().len(), 3);

    let green = [&common[..], &["--status", "green"], &LAPSES].concat();
    let (code, _, stderr) = order(&city, &node, &cohort, &green);
    assert_eq!(code, 1, "{stderr}");
    assert!(
        stderr.contains("another order than this one; different: the status."),
        "{stderr}"
    );
    let other = write_codes(&city, "other.csv", &[3, 1]);
    let (code, _, stderr) = order(&city, &node, &other, &yellow);
    assert_eq!(code, 1, "{stderr}");
    assert!(stderr.contains("different: the codes."), "{stderr}");

    let order_id = saved["order_id"].as_str().unwrap();
    let id = Hash::from_slice(&hex::decode(order_id).unwrap()).unwrap();
    // Another approver does not change the order.
    let without = [&common[2..], &["--status", "yellow"], &LAPSES].concat();
    let (code, _, stderr) = stalled_order(&city, &node, &cohort, &without);
    assert_eq!(code, 13, "{stderr}");
    let unapproved: Value = serde_json::from_slice(&fs::read(&receipt).unwrap()).unwrap();
    assert_eq!(unapproved["order_id"], saved["order_id"]);
    assert_ne!(unapproved["entry"], saved["entry"]);

    // In the meantime, the order took effect for all codes except one.
    let entry = hex::decode(saved["entry"].as_str().unwrap()).unwrap();
    let entry: v1::SignedEntry = canonical::decode(&entry).unwrap();
    let mut ledger = city.ledger.clone();
    let leaf_index = ledger.record(entry);
    let height = ledger.header().height;
    Order::of(CodeStatus::Yellow, &[(2, 1)]).give(&mut ledger);
    complete_order(&mut ledger, &id, &[(1, 2), (2, 1), (3, 1)]);
    let node = Node::start(&ledger);
    let (code, printed, stderr) = order(&city, &node, &cohort, &yellow);
    assert_eq!(code, 1, "{stderr}");
    assert!(stderr.contains("rejected the change of 1 code"), "{stderr}");
    assert_eq!(
        (&printed["order_id"], &printed["leaf_index"]),
        (&order_id.into(), &leaf_index.into())
    );
    assert_eq!(
        (&printed["changed"], &printed["rejected"]),
        (&2.into(), &1.into())
    );
    assert_eq!(
        (&printed["entries"], &printed["height"]),
        (&0.into(), &height.into())
    );
    let rejection = &printed["rejections"][0];
    assert_eq!(rejection["code"], code_of(2).to_string());
    assert_eq!(rejection["reason"], "CODE_STALE_SEQUENCE");
    assert_eq!(node.submitted().len(), 0, "nothing was left to submit");
    let saved: Value = serde_json::from_slice(&fs::read(&receipt).unwrap()).unwrap();
    assert_eq!(saved["outcome"]["changed"], 2);
    assert_eq!(saved["outcome"]["rejections"], printed["rejections"]);

    let edited = fs::read_to_string(&receipt)
        .unwrap()
        .replace("\"expected\":1}", "\"expected\":2}");
    fs::write(&receipt, edited).unwrap();
    let (code, _, stderr) = order(&city, &node, &cohort, &yellow);
    assert_eq!(code, 1, "{stderr}");
    assert!(
        stderr.contains("expected sequence numbers, which were edited"),
        "{stderr}"
    );
    fs::write(&receipt, "{}").unwrap();
    let (code, _, stderr) = order(&city, &node, &cohort, &yellow);
    assert_eq!(code, 1, "{stderr}");
    assert!(
        stderr.contains("is not an earlier result of this kind"),
        "{stderr}"
    );
}

#[test]
fn an_order_that_the_rules_reject_leaves_no_receipt() {
    let city = city();
    let node = city.node();
    let receipt = city.path("order.json");
    let cohort = write_codes(&city, "cohort.csv", &[1]);
    let health = city.key("health");
    let red = [
        "--status",
        "red",
        "--receipt",
        &receipt,
        "--approver-key",
        &health,
    ];
    let (code, _, stderr) = order(&city, &node, &cohort, &red);
    assert_eq!(code, 1, "{stderr}");
    assert!(stderr.contains("was rejected by the rules"), "{stderr}");
    assert!(
        fs::metadata(&receipt).is_err(),
        "there is nothing to continue"
    );
}

#[test]
fn an_order_is_not_signed_anew_while_this_machines_clock_is_behind() {
    let city = city();
    let receipt = city.path("order.json");
    let cohort = write_codes(&city, "cohort.csv", &[1]);
    let green = ["--status", "green", "--receipt", &receipt];
    let saved = || -> Value { serde_json::from_slice(&fs::read(&receipt).unwrap()).unwrap() };
    stalled_order(&city, &city.node(), &cohort, &green);
    let first = saved()["order_id"].clone();
    assert!(first.is_string());
    stalled_order(&city, &city.node(), &cohort, &green);
    assert_eq!(saved()["order_id"], first);
    // By the ledger it is an hour later, so the order has expired, and a new one would have, too.
    let later = Node::start(&city.later(1, city.start() + HOUR));
    let (code, _, stderr) = order(&city, &later, &cohort, &green);
    assert_eq!(code, 1, "{stderr}");
    assert!(stderr.contains("clock is"), "{stderr}");
    assert_eq!(saved()["order_id"], first, "the saved order stays");
}

#[test]
fn an_order_waits_in_a_draft_for_an_office_with_its_key_elsewhere() {
    let city = city();
    let cohort = write_codes(&city, "cohort.csv", &[1, 2]);
    let [receipt, draft] = ["order.json", "order.draft"].map(|name| city.path(name));
    let yellow = [
        "--status",
        "yellow",
        "--receipt",
        &receipt,
        "--draft",
        &draft,
    ];
    let yellow = [&yellow[..], &LAPSES].concat();
    let node = city.node();
    let (code, _, stderr) = order(&city, &node, &cohort, &yellow);
    assert_eq!(code, 11, "{stderr}");
    assert!(
        stderr.contains("cairn entry sign") && node.submitted().is_empty(),
        "{stderr}"
    );
    let (id, health) = (city.id(), city.key("health"));
    json(&[
        "entry",
        "sign",
        &draft,
        "--key",
        &health,
        "--chain-id",
        &id,
        "--yes",
    ]);
    let (code, _, stderr) = stalled_order(&city, &node, &cohort, &yellow);
    assert_eq!(code, 13, "{stderr}");
    let saved: Value = serde_json::from_slice(&fs::read(&receipt).unwrap()).unwrap();
    let entry = hex::decode(saved["entry"].as_str().unwrap()).unwrap();
    let entry: v1::SignedEntry = canonical::decode(&entry).unwrap();
    assert_eq!(entry.signatures.len(), 2);
    assert!(!node.submitted().is_empty());
}

#[test]
fn a_refusal_has_no_advice_to_try_again() {
    let city = city();
    let node = city.node();
    node.hook(|_, _: v1::SubmitEntryRequest| {
        Err(error(
            tonic::Code::PermissionDenied,
            "SIGNER_UNKNOWN",
            "replaced",
        ))
    });
    let cohort = write_codes(&city, "cohort.csv", &[3, 1, 2]);
    let (health, receipt) = (city.key("health"), city.path("order.json"));
    let flags = [
        &["--approver-key", &health, "--status", "yellow"][..],
        &LAPSES,
    ]
    .concat();
    let resumable = [&flags[..], &["--receipt", &receipt]].concat();
    let record = [
        "evidence", "record", "--file", &cohort, "--key", &health, "--title", "List",
    ];
    for (code, _, stderr) in [
        order(&city, &node, &cohort, &flags),
        order(&city, &node, &cohort, &resumable),
        run(&node.args(&record)),
    ] {
        assert_eq!(code, 1, "{stderr}");
        let error = stderr.lines().last().unwrap();
        assert!(
            error.contains("SIGNER_UNKNOWN") && !error.contains(" again"),
            "{stderr}"
        );
    }
}

#[test]
fn those_who_sign_a_very_large_order_are_told_how_to_divide_it() {
    let city = city();
    let node = city.node();
    for (count, is_large) in [(130_000, false), (130_001, true)] {
        let mut body = crate::scene::codes::Order::of(CodeStatus::Red, &[]).body;
        body.count = count;
        let draft = crate::inbox::draft(&city, v1::EntryKind::StatusOrder, &body, u64::MAX >> 16);
        let draft = city.write("order.draft", cairn_ledger::entry::write_draft(&draft));
        let show = ["entry", "show", &draft];
        for shown in [json(&show), json(&node.args(&show))] {
            let is_warned = shown
                .to_string()
                .contains("into 2 of at most 130,000 codes");
            assert_eq!(is_warned, is_large, "{shown}");
        }
    }
}
