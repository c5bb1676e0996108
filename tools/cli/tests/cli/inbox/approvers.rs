//! An author with an approver: its registration, and the review and approval of its drafts.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;

use bytes::Bytes;
use cairn_client::submit::entry_id;
use cairn_client::system::now_ms;
use cairn_client::{drafts, sign};
use cairn_ledger::apps::kv::{self, Prepared, Put, Writer};
use cairn_ledger::entry::{self, Draft};
use cairn_ledger::hash::Hash;
use cairn_proto::v1::{self, EntryKind, Role};
use serde_json::{Value, json};

use super::{key_file, store_unchecked};
use crate::command::{cairn, fails, json, stdout_of};
use crate::fake::Ledger;
use crate::fake::genesis::{HEALTH, OFFICES, SHOP, chain, key, public};
use crate::scene::live::Live;
use crate::values::assert_in_order;

/// The author whose approver is the health office.
pub const LABORATORY: u8 = 70;
const HOUR_MS: u64 = 3_600_000;

/// A name, its value, its version, and whether it is public.
pub type Row = (&'static str, &'static [u8], u64, bool);

/// Replaces both versions of [`with_laboratory`], and adds a binary value.
pub const BATCH: [Row; 3] = [
    ("batch/1", b"failed\nname  <b>\x1b[2K", 2, true),
    ("batch/2", b"positive", 2, false),
    ("batch/3", b"\xff\x00", 1, false),
];

/// A ledger on which the laboratory has a public and a restricted value.
pub fn with_laboratory() -> Ledger {
    let mut ledger = Ledger::current();
    let author = v1::Author {
        public_key: public(LABORATORY),
        name: "Laboratory".to_owned(),
        role: Role::Institute.into(),
        approver: public(HEALTH),
        ..Default::default()
    };
    ledger.submit(
        EntryKind::AuthorRegister,
        &OFFICES,
        &author.public_key,
        &author,
    );
    record(
        &mut ledger,
        &[
            ("batch/1", b"passed", 1, true),
            ("batch/2", b"negative", 1, false),
        ],
    );
    ledger
}

fn put(&(name, value, _, is_public): &Row) -> Put {
    Put {
        name: name.to_owned(),
        value: Bytes::from_static(value),
        is_public,
        if_version: None,
    }
}

fn prepare(ledger: &Ledger, rows: &[Row]) -> Vec<Prepared> {
    let key = key(LABORATORY);
    let writer = Writer::new(ledger.chain.id, Hash(key.verifying_key().to_bytes()), &key);
    Vec::from_iter(
        rows.iter()
            .map(|row| writer.prepare(&put(row), row.2).unwrap()),
    )
}

fn signed(ledger: &Ledger, draft: Draft, signers: &[u8]) -> v1::SignedEntry {
    let not_after_ms = now_ms() + HOUR_MS;
    ledger.sign(
        Draft {
            not_after_ms,
            ..draft
        },
        signers,
    )
}

/// The laboratory's draft of a transaction.
pub fn transaction(ledger: &Ledger, rows: &[Row]) -> v1::SignedEntry {
    signed(
        ledger,
        kv::transaction(prepare(ledger, rows)),
        &[LABORATORY],
    )
}

/// The laboratory's draft that deletes "batch/1", if "batch/2" has version 1 and "batch/3" was never written.
pub fn deletion(ledger: &Ledger) -> v1::SignedEntry {
    let key = key(LABORATORY);
    let writer = Writer::new(ledger.chain.id, Hash(key.verifying_key().to_bytes()), &key);
    let write = writer
        .prepare_deletion("batch/1", "<b>mixed up", true, 2)
        .unwrap();
    let conditions = [("batch/2", 1), ("batch/3", 0)].map(|(name, version)| v1::Condition {
        name_hash: kv::name_hash(&public(LABORATORY), name).to_bytes(),
        version,
    });
    let draft = kv::transaction_with(vec![write], conditions.into());
    signed(ledger, draft, &[LABORATORY])
}

/// The laboratory's draft of a `NAMED_VALUE`.
pub fn named_value(ledger: &Ledger, row: Row) -> v1::SignedEntry {
    let draft = put(&row).draft(
        &ledger.chain.id,
        &public(LABORATORY),
        &key(LABORATORY),
        row.2,
    );
    signed(ledger, draft.unwrap(), &[LABORATORY])
}

fn record(ledger: &mut Ledger, rows: &[Row]) {
    let entry = signed(
        ledger,
        kv::transaction(prepare(ledger, rows)),
        &[LABORATORY, HEALTH],
    );
    ledger.record(entry);
}

fn live() -> Live {
    let live = Live::of(with_laboratory());
    live.node.renews();
    live
}

fn inbox(live: &Live, by: u8, args: &[&str]) -> Value {
    live.run(&[&["inbox"], args, &["--key", &key_file(live, by)]].concat())
}

fn printed(args: &[&str]) -> String {
    stdout_of(&cairn(args).assert().success())
}

fn file(live: &Live, entry: &v1::SignedEntry) -> String {
    live.write("a.draft", entry::write_draft(entry))
}

fn mode(path: &str) -> u32 {
    fs::metadata(path).unwrap().permissions().mode() & 0o777
}

/// The latest version and its text, as the laboratory reads them.
fn latest(live: &Live, name: &str) -> Value {
    let author = hex::encode(public(LABORATORY));
    let key = key_file(live, LABORATORY);
    let facts = live.run(&[
        "kv",
        "get",
        name,
        "--author",
        &author,
        "--read-own",
        "--key",
        &key,
    ]);
    json!([facts["version"], facts["text"]])
}

fn registration(live: &Live) -> String {
    let form = format!(
        "entry = 'author-register'\npublic_key = '{}'\nname = 'Laboratory'\nrole = 'institute'\napprover = '{}'",
        hex::encode(public(LABORATORY)),
        hex::encode(public(HEALTH))
    );
    live.write("form.toml", form)
}

#[test]
fn the_members_read_the_approvers_name_before_they_register_an_author() {
    let live = Live::start();
    let form = registration(&live);
    let draft = live.path("a.draft");
    let keys = OFFICES.map(|office| key_file(&live, office));
    live.run(&[
        "entry", "draft", &form, "--key", &keys[0], "--out", &draft, "--yes",
    ]);
    assert_in_order(
        &printed(&live.args(&["entry", "show", &draft])),
        &[
            "Health office must approve every write",
            "can never be changed",
        ],
    );
    for key in &keys[1..3] {
        live.run(&["entry", "sign", &draft, "--key", key, "--yes"]);
    }
    live.run(&["entry", "submit", &draft]);
    let authors = live.run(&["author", "list"]);
    let mut with_approver = authors.as_array().unwrap().clone();
    with_approver.retain(|author| author["approver"].is_string());
    let [laboratory] = &with_approver[..] else {
        panic!("{authors}");
    };
    assert_eq!(laboratory["name"], "Laboratory");
    assert_eq!(laboratory["approver"], hex::encode(public(HEALTH)));
    let table = printed(&live.args(&["author", "list"]));
    let row = table.lines().find(|line| line.starts_with("Laboratory"));
    assert!(row.unwrap().contains("Health office"), "{table}");
}

#[test]
fn an_approver_needs_edition_10() {
    let live = Live::of(Ledger::of(chain("edition 9", 9, now_ms())));
    let form = registration(&live);
    let draft = live.path("a.draft");
    let key = key_file(&live, OFFICES[0]);
    let args = [
        "entry", "draft", &form, "--key", &key, "--out", &draft, "--yes",
    ];
    let error = fails(&live.args(&args), 1);
    assert!(error.contains("an approver needs edition 10"), "{error}");
    assert!(!fs::exists(draft).unwrap());
}

#[test]
fn the_approver_reads_every_write_in_the_inbox_and_its_signature_records_them() {
    let live = live();
    let entry = transaction(&live.ledger, &BATCH);
    let id = entry_id(&entry).to_string();
    inbox(&live, LABORATORY, &["send", &file(&live, &entry)]);
    assert_eq!(inbox(&live, SHOP, &["list"]), json!([]));
    assert_eq!(inbox(&live, HEALTH, &["list"])[0]["state"], "awaits-you");

    let key = key_file(&live, HEALTH);
    let shown = printed(&live.args(&["inbox", "show", &id, "--key", &key]));
    let expected = [
        "batch/1",
        "version 2, PUBLIC for ever",
        "| failed\n",
        "| name  <b>[U+001B][2K\n",
        "| passed\n",
        "batch/2",
        "version 2, restricted",
        "| positive\n",
        "| negative\n",
        "batch/3",
        "| ff00\n",
        "the name is new",
        "1 of 3 writes, with name and value, FOR EVER",
    ];
    assert_in_order(&shown, &expected);

    let saved = live.path("saved.draft");
    inbox(&live, HEALTH, &["get", &id, "--out", &saved]);
    assert_eq!(drafts::read(saved.as_ref()).unwrap(), entry);
    assert_eq!(mode(&saved), 0o600);
    assert_eq!(
        inbox(&live, HEALTH, &["sign", &id, "--yes"])["state"],
        "certified"
    );
    assert_eq!(latest(&live, "batch/2"), json!([2, "positive"]));
}

#[test]
fn a_file_of_either_kind_is_read_and_signed_without_a_node() {
    let live = live();
    let drafts = [
        (
            transaction(&live.ledger, &[("batch/2", b"positive", 2, false)]),
            2,
        ),
        (
            named_value(&live.ledger, ("batch/2", b"positive", 3, false)),
            3,
        ),
    ];
    for (entry, version) in drafts {
        let path = file(&live, &entry);
        let write = &json(&["entry", "show", &path])["writes"][0];
        assert_eq!(write["text"], "positive");
        assert_eq!(write["replaces"]["state"], "unknown");
        let checked = live.run(&["entry", "check", &path]);
        assert_eq!(checked["writes"][0]["replaces"]["state"], "withheld");
        assert!(
            checked["awaits"][0]
                .as_str()
                .unwrap()
                .contains("Health office")
        );
        let key = key_file(&live, HEALTH);
        json(&[
            "entry",
            "sign",
            &path,
            "--key",
            &key,
            "--timeout",
            "1",
            "--chain-id",
            &live.id(),
            "--yes",
        ]);
        assert_eq!(mode(&path), 0o600);
        // The second time, its own version is no conflict.
        for _ in 0..2 {
            assert_eq!(live.run(&["entry", "submit", &path])["state"], "certified");
        }
        assert_eq!(latest(&live, "batch/2"), json!([version, "positive"]));
    }
}

#[test]
fn a_draft_whose_values_are_not_those_of_its_writes_is_not_shown_signed_or_sent() {
    let live = live();
    let ledger = &live.ledger;
    let mut edited = transaction(ledger, &BATCH[1..2]);
    edited.values = transaction(ledger, &[("batch/2", b"negative", 2, false)]).values;
    let mut without_values = edited.clone();
    without_values.values.clear();
    let mut entries = vec![edited, without_values];
    let changes: [fn(&mut v1::Write); 3] = [
        |write| write.version = 3,
        |write| write.name_hash = public(1),
        |write| write.restricted = false,
    ];
    for change in changes {
        let mut writes = prepare(ledger, &BATCH[1..2]);
        change(&mut writes[0].write);
        let draft = kv::transaction(writes);
        let refused = sign::sign_draft(&ledger.chain, draft.clone(), &key(LABORATORY), &[]);
        assert!(refused.unwrap_err().to_string().contains("write 0"));
        entries.push(signed(ledger, draft, &[LABORATORY]));
    }
    let key = key_file(&live, HEALTH);
    for entry in entries {
        let path = file(&live, &entry);
        for args in [
            &["entry", "show", &path][..],
            &["entry", "sign", &path, "--key", &key, "--yes"],
            &["entry", "submit", &path],
            &["inbox", "send", &path, "--key", &key],
        ] {
            let error = fails(&live.args(args), 1);
            assert!(error.contains("values are invalid"), "{args:?}: {error}");
        }
    }
}

#[test]
fn a_draft_that_has_lost_a_conflict_says_so_and_is_not_submitted() {
    let live = live();
    let mut entry = transaction(&live.ledger, &BATCH);
    drafts::sign(&live.ledger.chain.id, &mut entry, &key(HEALTH)).unwrap();
    let path = file(&live, &entry);
    live.node
        .change(|ledger| record(ledger, &[("batch/3", b"first", 1, true)]));
    assert_in_order(
        &printed(&live.args(&["entry", "show", &path])),
        &[
            "batch/3",
            "expects version 0, but the latest version is 1",
            "would reject",
        ],
    );
    let error = fails(&live.args(&["entry", "submit", &path]), 1);
    assert!(
        error.contains("VERSION_CONFLICT: another entry has written \"batch/3\" first"),
        "{error}"
    );
    let status = live.node.ledger().status(&entry_id(&entry));
    assert_eq!(status.state(), v1::EntryState::Unknown);
}

#[test]
fn the_approver_reads_a_deletion_with_its_reason_and_the_conditions() {
    let live = live();
    let entry = deletion(&live.ledger);
    let path = file(&live, &entry);
    inbox(&live, LABORATORY, &["send", &path]);
    let key = key_file(&live, HEALTH);
    let list = || printed(&live.args(&["inbox", "list", "--key", &key]));
    let show = || printed(&live.args(&["entry", "show", &path]));
    assert!(list().contains("deletes \"batch/1\""));
    let shown = show();
    assert_in_order(
        &shown,
        &["batch/1", "DELETION", "| <b>mixed up\n", "| passed\n"],
    );
    for condition in ["version 1; that holds", "never written; that holds"] {
        assert!(shown.contains(condition), "{shown}");
    }

    live.node
        .change(|ledger| record(ledger, &[("batch/3", b"first", 1, true)]));
    assert_in_order(
        &show(),
        &[
            "\"batch/3\"",
            "CONFLICT: the latest version is 1",
            "would reject",
        ],
    );
    assert!(list().contains("requires another version of \"batch/3\""));
}

#[test]
fn a_renewed_draft_keeps_its_values() {
    let live = live();
    let draft = Draft {
        not_after_ms: now_ms() - 1,
        ..kv::transaction(prepare(&live.ledger, &BATCH))
    };
    let expired = live.ledger.sign(draft, &[LABORATORY]);
    store_unchecked(&live, &[LABORATORY], &expired);
    let renewed = inbox(
        &live,
        LABORATORY,
        &["renew", &entry_id(&expired).to_string()],
    );
    inbox(
        &live,
        HEALTH,
        &["sign", renewed["subject"].as_str().unwrap(), "--yes"],
    );
    assert_eq!(latest(&live, "batch/2"), json!([2, "positive"]));
}

#[test]
fn a_put_fails_until_it_is_approved_and_a_repetition_sends_no_second_draft() {
    let live = live();
    let key = key_file(&live, LABORATORY);
    let put_with = |value: &str, flags: &[&str], code: i32| {
        let args = [
            "kv",
            "put",
            "batch/9",
            value,
            "--restricted",
            "--key",
            &key,
            "-o",
            "json",
        ];
        let done = cairn(&live.args(&[&args, flags].concat()))
            .assert()
            .code(code);
        let result: Value = serde_json::from_str(&stdout_of(&done)).unwrap();
        result["drafts"][0].as_str().map(str::to_owned)
    };
    let put = |value: &str, code: i32| put_with(value, &[], code);
    let first = put("passed", 11).unwrap();
    assert_eq!(put("passed", 11).unwrap(), first);

    inbox(
        &live,
        HEALTH,
        &["refuse", &first, "--reason", "check again"],
    );
    let error = fails(
        &live.args(&[
            "kv",
            "put",
            "batch/9",
            "passed",
            "--restricted",
            "--key",
            &key,
        ]),
        1,
    );
    assert!(
        error.contains("check again") && error.contains("--resend"),
        "{error}"
    );
    let second = put_with("passed", &["--resend"], 11).unwrap();
    assert_ne!(second, first);
    assert_eq!(put("passed", 11).unwrap(), second);
    inbox(&live, HEALTH, &["sign", &second, "--yes"]);
    assert_eq!(put("passed", 0), None);
    assert_eq!(latest(&live, "batch/9"), json!([1, "passed"]));
}

#[test]
fn a_transaction_has_no_form() {
    let error = fails(&["entry", "new", "transaction"], 2);
    assert!(error.contains("cairn kv put"), "{error}");
    let kinds = fails(&["entry", "new", "nothing"], 2);
    assert!(
        kinds.contains("named-value") && !kinds.contains("transaction"),
        "{kinds}"
    );
}
