//! Orders: checked before they are given, saved before they are submitted, and continued unchanged.

use std::fs;

use cairn_ledger::canonical;
use cairn_ledger::code::{self, ORDER_NAMESPACE, Rejected, rejected_root};
use cairn_ledger::hash::Hash;
use cairn_proto::v1::{self, EntryState, RejectReason};
use serde_json::Value;

use super::{Office, run};
use crate::node::{Answers, Node};
use crate::scene::city::{HOUR, code_of};

const LAPSES: [&str; 4] = ["--lapses-days", "7", "--on-lapse", "green"];

impl Office {
    /// An order that the mandate allows, for the codes in a file.
    fn order(&self, node: &Node, from: &str, more: &[&str]) -> Vec<String> {
        let id = self.city.id();
        let order = [
            ["--key", &self.authority],
            ["--region", "suzhou"],
            ["--reason", "exposure"],
            ["--basis", "Order 12/2022"],
            ["--from", from],
            ["--contact", "tel. 12345"],
            ["--operator", "desk 7"],
            ["--rule-version", "2022-3"],
            ["--chain-id", &id],
            ["--node", &node.url],
            ["--timeout", "1"],
            ["-o", "json"],
        ];
        let order = ["code", "order"]
            .into_iter()
            .chain(order.into_iter().flatten());
        let order = order.chain(more.iter().copied());
        order.map(str::to_owned).collect()
    }
}

#[test]
fn bad_lines_of_a_cohort_stop_an_order_and_are_all_named() {
    let office = Office::new();
    let node = office.node(&[EntryState::Certified]);
    let (one, two) = (code_of(1), code_of(2));
    let bad = format!("code,desk\n{one},a\n{two}\n12,b\n{one},c\n");
    let bad = office.file("bad.csv", &bad);
    let (code, _, said) = run(&office.order(&node, &bad, &["--status", "yellow"]));
    assert_eq!(code, 1, "{said}");
    for expected in [
        "3 bad lines, nothing was submitted",
        "line 3: 1 field, the header has 2",
        "line 4: the code is not 64 hex digits",
        "line 5: the same code as in line 2",
    ] {
        assert!(said.contains(expected), "{said}");
    }
    let foreign = office.codes("foreign.csv", &[1, 4_000, 200]);
    let (code, _, said) = run(&office.order(&node, &foreign, &["--status", "yellow"]));
    assert_eq!(code, 1, "{said}");
    assert!(
        said.contains("line 3: this code was never issued"),
        "{said}"
    );
    assert!(
        said.contains("line 4: this code is of region nanjing"),
        "{said}"
    );
}

#[test]
fn a_dry_run_says_all_that_would_be_rejected_and_submits_nothing() {
    let office = Office::new();
    let node = office.node(&[EntryState::Certified]);
    let good = office.codes("good.csv", &[3, 1, 2]);
    let approved = [
        "--approver-key",
        &office.health,
        "--status",
        "yellow",
        "--dry-run",
    ];
    let fine = [&approved[..], &LAPSES].concat();
    let (code, printed, said) = run(&office.order(&node, &good, &fine));
    assert_eq!(
        (code, &printed["would_be_accepted"]),
        (0, &true.into()),
        "{said}"
    );
    assert_eq!(
        (&printed["codes"], &printed["height"]),
        (&3.into(), &2.into())
    );

    let mixed = format!(
        "code\n{}\nzz\n{}\n{}\n",
        code_of(1),
        code_of(4_000),
        code_of(200)
    );
    let mixed = office.file("mixed.csv", &mixed);
    let rejecting = Node::start(Answers {
        rejects: RejectReason::OutsideMandate,
        awaited: vec!["an author with the role Health".to_owned()],
        ..office
            .city
            .answers(&office.keys, 1, &[EntryState::Certified])
    });
    let outside = ["--status", "red", "--dry-run"];
    let (code, printed, said) = run(&office.order(&rejecting, &mixed, &outside));
    assert_eq!((code, &printed["would_be_accepted"]), (1, &false.into()));
    assert!(said.contains("objections: 2, bad lines in"), "{said}");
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
    let submitted = node.submitted() + rejecting.submitted();
    assert!(submitted == 0, "a dry run submits nothing");
}

#[test]
fn an_order_is_on_the_disk_before_it_leaves_and_only_that_order_is_gone_on_with() {
    let mut office = Office::new();
    let receipt = office.city.ledger.path("order.json");
    let cohort = office.codes("cohort.csv", &[3, 1, 2]);
    let common = [
        "--approver-key",
        &office.health.clone(),
        "--code-by-code",
        "--receipt",
        &receipt,
    ];
    let yellow = [&common[..], &["--status", "yellow"], &LAPSES].concat();
    let node = office.node(&[EntryState::Pending]);
    let (code, _, said) = run(&office.order(&node, &cohort, &yellow));
    assert_eq!(code, 3, "{said}");
    assert!(
        said.contains("run the same command again to continue"),
        "{said}"
    );
    let kept: Value = serde_json::from_slice(&fs::read(&receipt).unwrap()).unwrap();
    assert_eq!(kept["format"], "cairn-order-v1");
    assert_eq!(kept["changes"].as_array().unwrap().len(), 3);

    let green = [&common[..], &["--status", "green"], &LAPSES].concat();
    let (code, _, said) = run(&office.order(&node, &cohort, &green));
    assert_eq!(code, 1, "{said}");
    assert!(
        said.contains("another order than this one; different: the status."),
        "{said}"
    );
    let other = office.codes("other.csv", &[3, 1]);
    let (code, _, said) = run(&office.order(&node, &other, &yellow));
    assert_eq!(code, 1, "{said}");
    assert!(said.contains("different: the codes."), "{said}");

    let order_id = kept["order_id"].as_str().unwrap();
    let id = Hash::from_slice(&hex::decode(order_id).unwrap()).unwrap();
    office.keys.push((ORDER_NAMESPACE, id.0.to_vec()));
    let node = office.node(&[EntryState::Pending]);
    // Another approver does not change the order.
    let without = [&common[2..], &["--status", "yellow"], &LAPSES].concat();
    let (code, _, said) = run(&office.order(&node, &cohort, &without));
    assert_eq!(code, 3, "{said}");
    let unapproved: Value = serde_json::from_slice(&fs::read(&receipt).unwrap()).unwrap();
    assert_eq!(unapproved["order_id"], kept["order_id"]);
    assert_ne!(unapproved["entry"], kept["entry"]);

    // In the meantime, the order took effect for all codes except one.
    let entry = hex::decode(kept["entry"].as_str().unwrap()).unwrap();
    let entry: v1::SignedEntry = canonical::decode(&entry).unwrap();
    let mut codes: Vec<Hash> = [1, 2, 3].map(code_of).to_vec();
    codes.sort();
    for (at, code) in codes.iter().enumerate() {
        let changed = v1::CodeState {
            sequence: 2,
            region: "suzhou".to_owned(),
            order_id: if at == 1 {
                vec![9; 32].into()
            } else {
                id.to_bytes()
            },
            ..Default::default()
        };
        office
            .city
            .put(code::NAMESPACE, &code.0, canonical::encode(&changed));
    }
    let rejected = Rejected {
        code: codes[1].0,
        expected: 1,
        found: Some(2),
        reason: RejectReason::CodeStaleSequence,
    };
    let state = v1::OrderState {
        order: Some(canonical::decode(&entry.body).unwrap()),
        received: 3,
        applied: true,
        leaf_index: 40,
        effect: Some(v1::OrderEffect {
            changed: 2,
            rejected: 1,
            rejected_root: rejected_root(&[rejected]).to_bytes(),
            timestamp_ms: 5,
        }),
        ..Default::default()
    };
    office
        .city
        .put(ORDER_NAMESPACE, &id.0, canonical::encode(&state));
    let node = office.node(&[EntryState::Certified]);
    let (code, printed, said) = run(&office.order(&node, &cohort, &yellow));
    assert_eq!(code, 0, "{said}");
    assert_eq!(
        (&printed["order_id"], &printed["leaf_index"]),
        (&order_id.into(), &40.into())
    );
    assert_eq!(
        (&printed["changed"], &printed["rejected"]),
        (&2.into(), &1.into())
    );
    assert_eq!(
        (&printed["entries"], &printed["height"]),
        (&0.into(), &1.into())
    );
    let rejection = &printed["rejections"][0];
    assert_eq!(rejection["code"], codes[1].to_string());
    assert_eq!(rejection["reason"], "CODE_STALE_SEQUENCE");
    assert_eq!(node.submitted(), 0, "nothing was left to hand in");
    let kept: Value = serde_json::from_slice(&fs::read(&receipt).unwrap()).unwrap();
    assert_eq!(kept["outcome"]["changed"], 2);
    assert_eq!(kept["outcome"]["rejections"], printed["rejections"]);

    let edited = fs::read_to_string(&receipt)
        .unwrap()
        .replace("\"expected\":1}", "\"expected\":2}");
    fs::write(&receipt, edited).unwrap();
    let (code, _, said) = run(&office.order(&node, &cohort, &yellow));
    assert_eq!(code, 1, "{said}");
    assert!(
        said.contains("expected sequence numbers, which were edited"),
        "{said}"
    );
    fs::write(&receipt, "{}").unwrap();
    let (code, _, said) = run(&office.order(&node, &cohort, &yellow));
    assert_eq!(code, 1, "{said}");
    assert!(
        said.contains("is not the resume file of an order"),
        "{said}"
    );
}

#[test]
fn an_order_that_the_rules_reject_leaves_no_receipt() {
    let office = Office::new();
    let node = office.node(&[EntryState::Rejected]);
    let receipt = office.city.ledger.path("order.json");
    let cohort = office.codes("cohort.csv", &[1]);
    let order = ["--status", "red", "--receipt", &receipt];
    let (code, _, said) = run(&office.order(&node, &cohort, &order));
    assert_eq!(code, 1, "{said}");
    assert!(said.contains("was rejected by the rules"), "{said}");
    assert!(
        fs::metadata(&receipt).is_err(),
        "there is nothing to continue"
    );
}

#[test]
fn an_order_is_not_signed_anew_while_this_machines_clock_is_behind() {
    let mut office = Office::new();
    let receipt = office.city.ledger.path("order.json");
    let cohort = office.codes("cohort.csv", &[1]);
    let order = ["--status", "green", "--receipt", &receipt];
    let kept = || -> Value { serde_json::from_slice(&fs::read(&receipt).unwrap()).unwrap() };
    let states = [EntryState::Pending];
    run(&office.order(&office.node(&states), &cohort, &order));
    let first = kept()["order_id"].clone();
    let id = hex::decode(first.as_str().unwrap()).unwrap();
    office.keys.push((ORDER_NAMESPACE, id));
    run(&office.order(&office.node(&states), &cohort, &order));
    assert_eq!(kept()["order_id"], first);
    // By the ledger it is an hour later, so the order has expired, and a new one would have, too.
    let later = office.city.node_of_all(&office.keys, HOUR, &states);
    let (code, _, said) = run(&office.order(&later, &cohort, &order));
    assert_eq!(code, 1, "{said}");
    assert!(said.contains("clock is"), "{said}");
    assert_eq!(kept()["order_id"], first, "the kept order stays");
}

#[test]
fn an_order_waits_in_a_draft_for_an_office_with_its_key_elsewhere() {
    let office = Office::new();
    let cohort = office.codes("cohort.csv", &[1, 2]);
    let [receipt, draft] = ["order.json", "order.draft"].map(|name| office.city.ledger.path(name));
    let yellow = [
        "--status",
        "yellow",
        "--receipt",
        &receipt,
        "--draft",
        &draft,
    ];
    let yellow = [&yellow[..], &LAPSES].concat();
    let waiting = Node::start(Answers {
        awaited: vec!["an author with the role Health".to_owned()],
        ..office.city.answers(&office.keys, 1, &[EntryState::Pending])
    });
    let (code, _, said) = run(&office.order(&waiting, &cohort, &yellow));
    assert_eq!(code, 11, "{said}");
    assert!(
        said.contains("cairn entry sign") && waiting.submitted() == 0,
        "{said}"
    );
    let id = office.city.id();
    let sign = [
        "entry",
        "sign",
        &draft,
        "--key",
        &office.health,
        "--chain-id",
        &id,
        "--yes",
    ];
    crate::ledger::json(&sign);
    let kept: Value = serde_json::from_slice(&fs::read(&receipt).unwrap()).unwrap();
    let order = hex::decode(kept["order_id"].as_str().unwrap()).unwrap();
    let keys = [&office.keys[..], &[(ORDER_NAMESPACE, order)]].concat();
    let node = office.city.node_of_all(&keys, 1, &[EntryState::Pending]);
    let (code, _, said) = run(&office.order(&node, &cohort, &yellow));
    assert_eq!(code, 3, "{said}");
    let kept: Value = serde_json::from_slice(&fs::read(&receipt).unwrap()).unwrap();
    let entry = hex::decode(kept["entry"].as_str().unwrap()).unwrap();
    let entry: v1::SignedEntry = canonical::decode(&entry).unwrap();
    assert_eq!(entry.signatures.len(), 2);
    assert!(node.submitted() > 0);
}
