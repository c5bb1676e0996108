//! A deletion is shown as a deletion, and never as a value, an empty value or a withheld one.

use std::fs;

use cairn_client::text::timestamp;
use cairn_ledger::apps::kv::{self, Writer};
use cairn_ledger::hash::Hash;
use cairn_proto::v1;
use serde_json::json;

use super::copies::{follow, is_in_files, latest};
use super::entries::write_of;
use super::erasing::{erase, erase_line};
use super::{PUBLIC, RESTRICTED, erase_value, offer, printed, transact, value_id, words};
use crate::command::fails;
use crate::fake::Ledger;
use crate::fake::genesis::{HEALTH, key, public};
use crate::monitor::auditor::Auditor;
use crate::scene::live::Live;
use crate::values::assert_in_order;

/// Leaf 0 creates "a", "c" and the restricted "b".
fn licences() -> Ledger {
    let mut ledger = Ledger::current();
    let writes = [
        ("a", 1, "a-first", PUBLIC),
        ("b", 1, "b-secret", RESTRICTED),
        ("c", 1, "c-first", PUBLIC),
    ];
    transact(&mut ledger, &writes);
    ledger
}

/// Deletes "a" and "b" in one transaction.
fn delete(ledger: &mut Ledger) -> v1::SignedEntry {
    let author = Hash::from_slice(&public(HEALTH)).unwrap();
    let author_key = key(HEALTH);
    let writer = Writer::new(ledger.chain.id, author, &author_key);
    let deletions = [
        ("a", "=expired", PUBLIC),
        ("b", "private reason", RESTRICTED),
    ]
    .map(|(name, reason, is_public)| writer.prepare_deletion(name, reason, is_public, 2).unwrap());
    offer(ledger, kv::transaction(deletions.into()), &[HEALTH])
}

#[test]
fn entries_exports_and_reports_show_a_deletion_and_the_values_that_it_ends() {
    let mut ledger = licences();
    delete(&mut ledger);
    let live = Live::of(ledger);
    let listed = live.run(&words("entry list --with-body"));
    let said = |leaf: usize, name| {
        let write = write_of(&listed[leaf], name);
        json!(["standing", "is_name_deleted", "state", "text", "reason"].map(|key| &write[key]))
    };
    assert_eq!(
        said(0, "a"),
        json!(["replaced", true, "present", "a-first", null])
    );
    assert_eq!(
        said(0, "c"),
        json!(["latest", false, "present", "c-first", null])
    );
    assert_eq!(
        said(1, "a"),
        json!(["deleted", true, "deleted", null, "=expired"])
    );
    assert_eq!(
        said(1, "b"),
        json!(["deleted", true, "deleted", null, null])
    );

    assert!(printed(&live, "entry list").contains("deletes \"a\", 1 not shown"));
    assert_in_order(
        &printed(&live, "entry get 0"),
        &["2 of the names are deleted", "version 2 deleted the name"],
    );
    assert_in_order(
        &printed(&live, "entry get 1"),
        &["\"a\", version 2 (deleted)", "=expired"],
    );
    let csv = printed(
        &live,
        "entry list --kind named-value --with-body --format csv",
    );
    assert!(csv.contains(",a,2,,true,'=expired\n"), "{csv}");

    let out = live.path("report.html");
    let report = |flags: &str| {
        printed(
            &live,
            &format!("audit report --language en --out {out}{flags}"),
        );
        fs::read_to_string(&out).unwrap()
    };
    assert_in_order(
        &report(""),
        &[
            "no longer holds: the name was deleted",
            "Deletion of a name",
            "=expired",
        ],
    );
    let author = hex::encode(public(HEALTH));
    assert_in_order(
        &report(&format!(" --author {author} --name a")),
        &["this name is deleted", "=expired", "a-first"],
    );
}

#[test]
fn a_deleted_name_is_not_in_use_and_its_reason_can_be_erased() {
    let mut ledger = licences();
    delete(&mut ledger);
    ledger.block(Vec::new());
    let before = timestamp(ledger.header().timestamp_ms);
    let live = Live::of(ledger);
    let of_kind = format!("--kind named-value --before {before}");
    printed(&live, &erase_line(&live, &of_kind));
    fs::remove_file(live.path("erase.draft")).unwrap();

    let of_name = format!(
        "--author {} --name b --version 2",
        hex::encode(public(HEALTH))
    );
    assert!(erase(&live, &of_name).contains("the name is deleted"));
    let entry = live.run(&words("entry get 1"));
    let write = write_of(&entry, "b");
    assert_eq!(
        json!([write["state"], write["erased_at_leaf"]]),
        json!(["deleted", 2])
    );
    let again = erase_line(&live, &of_name);
    assert!(fails(&live.args(&words(&again)), 1).contains("erased already"));
}

#[test]
fn a_copy_from_before_deletions_shows_them_and_erases_their_reasons() {
    let mut ledger = licences();
    let auditor = Auditor::of(&ledger);
    follow(&auditor, &ledger, 0);
    let change = |sql: &str| auditor.db().execute_batch(sql).unwrap();
    change(
        "DROP VIEW all_entries; CREATE VIEW all_entries AS SELECT * FROM records;
        CREATE TABLE earlier AS SELECT
            record, entry, position, leaf, name_hash, version, visibility, body_status, body, body_bytes
            FROM cairn_writes;
        DROP TABLE cairn_writes; CREATE TABLE cairn_writes AS SELECT * FROM earlier; DROP TABLE earlier;
        UPDATE cairn_writes SET body = json_remove(body, '$.reason');
        UPDATE records SET body = json_remove(
            body, '$.conditions', '$.writes[0].deleted', '$.writes[1].deleted', '$.writes[2].deleted');
        PRAGMA user_version = 4;",
    );
    let deletion = delete(&mut ledger);
    follow(&auditor, &ledger, 0);
    let expected = ["a|2|deleted|", "b|2|deleted|", "c|1|present|c-first"];
    assert_eq!(latest(&auditor), expected);
    let reasons = "SELECT body ->> 'reason', body ->> 'value' IS NULL FROM entries
        WHERE body_status = 'deleted' ORDER BY 1";
    assert_eq!(auditor.query(reasons), ["=expired|1", "private reason|1"]);
    assert!(is_in_files(&auditor, "private reason"));

    erase_value(&mut ledger, value_id(&deletion, "b"));
    follow(&auditor, &ledger, 0);
    assert!(!is_in_files(&auditor, "private reason"));
    assert_eq!(latest(&auditor), expected);
    change("UPDATE cairn_writes SET deleted = FALSE");
    assert!(follow(&auditor, &ledger, 1).stderr.contains("is damaged"));
}
