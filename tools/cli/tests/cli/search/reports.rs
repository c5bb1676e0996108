//! What `cairn audit report` says about each subject.

use std::fs;

use cairn_client::text::{date, timestamp};
use cairn_ledger::hash;
use cairn_proto::v1::{self, EntryKind};
use serde_json::Value;

use super::{LATE, Story, document, id, list};
use crate::command::{cairn, fails, stdout_of};
use crate::fake::Node;
use crate::fake::genesis::{CREATED_MS, OFFICES};
use crate::scene::codes::{DAY, code};

/// What the command prints, and the report.
fn report(node: &Node, language: &str, flags: &[&str]) -> (Value, String) {
    let folder = tempfile::tempdir().unwrap();
    let out = folder.path().join("report.html");
    let args = [
        "audit",
        "report",
        "-o",
        "json",
        "--language",
        language,
        "--out",
    ];
    let args = [&args[..], &[out.to_str().unwrap()], flags].concat();
    let done = cairn(&node.args(&args))
        .env("TZ", "CST-8")
        .assert()
        .success();
    let written = serde_json::from_str(&stdout_of(&done)).unwrap();
    (written, fs::read_to_string(out).unwrap())
}

#[track_caller]
fn assert_has(page: &str, parts: &[&str]) {
    for part in parts {
        assert!(page.contains(part), "no \"{part}\" in {page}");
    }
}

#[test]
fn an_office_is_reported_with_its_orders_and_attempts_and_an_expert_gets_the_same_list() {
    let mut story = Story::new();
    let (day, node) = (date(CREATED_MS + DAY), story.node());
    let flags = ["--office", "Authority", "--from", &day, "--through", &day];
    let (written, page) = report(&node, "en", &flags);
    assert_eq!(
        (&written["found"], &written["restricted"]),
        (&4.into(), &false.into())
    );
    assert_has(
        &page,
        &[
            "accepted 3 entries that the office wrote or approved, and its rules rejected 1",
            "from 2023-11-15 00:00:00 to before 2023-11-16 00:00:00",
            "Legal basis: Order 12/2022",
            "Approved: Health office",
            "OUTSIDE_MANDATE",
            "it is restricted, or was erased",
            "that recorded statements are true",
        ],
    );
    let (_, chinese) = report(&node, "zh", &flags);
    assert_has(
        &chinese,
        &[
            "有 3 条记入账本，另有 1 条",
            "法律依据：Order 12/2022",
            "没有有效的授权",
        ],
    );

    let (written, page) = report(&node, "en", &["--office", &id(OFFICES[0])]);
    let later = document(&mut story.ledger, "later", OFFICES[0]);
    story.ledger.record(later);
    let (_, command) = page.split_once("<pre>cairn entry list").unwrap();
    let flags: Vec<&str> = command
        .split_once('<')
        .unwrap()
        .0
        .split_whitespace()
        .filter(|word| *word != "\\")
        .collect();
    let again = list(&story.node(), &flags);
    assert_eq!(written["found"], again.len());
    assert!(
        again
            .iter()
            .all(|it| page.contains(it["entry_id"].as_str().unwrap()))
    );
}

#[test]
fn a_long_report_counts_all_entries_and_says_which_it_lists() {
    let node = Story::new().node();
    let (written, page) = report(&node, "en", &["--limit", "2"]);
    assert_eq!(
        (&written["found"], &written["listed"]),
        (&13.into(), &2.into())
    );
    assert_has(&page, &["accepted 11 entries", "Only the first 2 of 13"]);
    let (_, page) = report(&node, "en", &["--office", &id(LATE[1])]);
    assert_has(
        &page,
        &["&lt;script&gt;", &id(LATE[0]), "The letter", "The reply"],
    );
    assert!(!page.contains("<script"));
}

#[test]
fn a_document_is_reported_as_recorded_or_not_and_an_old_answer_as_old() {
    let story = Story::new();
    let [deed, other] = ["deed", "other"].map(|text| hash::plain(text.as_bytes()).to_string());
    let (_, page) = report(&story.node(), "en", &["--hash", &deed]);
    // Its block is of 06:13:20.009.
    let by = "Institution 1 recorded this document. By the members' clocks, it existed in exactly this form by \
              2023-11-17 06:13:21";
    assert_has(&page, &[by, "Title: The deed", "EVIDENCE_EXISTS"]);
    assert!(!page.contains("is unknown"));
    let (_, page) = report(&Node::start(&story.ledger), "en", &["--hash", &other]);
    assert_has(&page, &["has no record of this document", "is unknown"]);
    let since = timestamp(CREATED_MS);
    fails(
        &[
            "audit", "report", "--hash", &deed, "--from", &since, "--out", "x",
        ],
        2,
    );
}

#[test]
fn restricted_data_are_marked() {
    const MARK: &str = "This report contains restricted data";
    let mut story = Story::new();
    let body = v1::Evidence {
        hash: hash::plain(b"complaint").to_bytes(),
        title: "A complaint".to_owned(),
        ..Default::default()
    };
    let mut draft = story.ledger.draft(EntryKind::Evidence, &body.hash, &body);
    draft.visibility = v1::Visibility::Restricted;
    story.ledger.record(story.ledger.sign(draft, &OFFICES[..1]));
    let (auditors, code) = (Node::for_auditors(&story.recent()), code(1).to_string());
    for (node, is_shown) in [(&story.node(), false), (&auditors, true)] {
        let (_, page) = report(node, "en", &[]);
        assert_eq!(
            [page.contains(MARK), page.contains("A complaint")],
            [is_shown; 2]
        );
        assert!(!page.contains(&code));
    }
    let (written, page) = report(&auditors, "en", &["--code", &code]);
    assert_eq!(written["found"], 2);
    let order = story.order.to_string();
    let parts = [
        MARK,
        "has had 1 change",
        ": Expired.",
        "Approved: Health office",
        &order,
    ];
    assert_has(&page, &parts);
}
