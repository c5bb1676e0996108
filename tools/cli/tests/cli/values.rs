//! Values under names outside of `cairn kv`: receipts, entries, lists, reports and the monitor's copy say first
//! whether a value still holds.

use std::fs;

use bytes::Bytes;
use cairn_ledger::apps::kv::{Put, name_hash};
use cairn_ledger::entry::Draft;
use cairn_proto::v1::{self, EntryKind};
use serde_json::{Value, json};

use crate::command::{cairn, fails, json, stderr_of, stdout_of};
use crate::fake::genesis::{AUTHORITY, FORMER_AUTHORITY, HEALTH, OFFICES, key, public};
use crate::fake::{Ledger, Node};
use crate::monitor::auditor::Auditor;
use crate::monitor::stories::erase;
use crate::scene::live::Live;

const NAME: &str = "licence/17";

/// Offers a version of the health office to the rules, in a block of its own.
pub fn put(
    ledger: &mut Ledger,
    name: &str,
    value: &[u8],
    version: u64,
    is_public: bool,
) -> v1::SignedEntry {
    let put = Put {
        name: name.to_owned(),
        value: Bytes::copy_from_slice(value),
        is_public,
        if_version: None,
    };
    let made = put
        .draft(&ledger.chain.id, &public(HEALTH), &key(HEALTH), version)
        .unwrap();
    let timed = ledger.draft(made.kind, &made.subject, &());
    let draft = Draft {
        nonce: timed.nonce,
        not_after_ms: timed.not_after_ms,
        ..made
    };
    let entry = ledger.sign(draft, &[HEALTH]);
    ledger.block(vec![entry.clone()]);
    entry
}

/// Leaf 0 is "valid", leaf 1 "=withdrawn", and a rejected entry "forged" follows.
fn register() -> Ledger {
    let mut ledger = Ledger::current();
    put(&mut ledger, NAME, b"valid", 1, true);
    put(&mut ledger, NAME, b"=withdrawn", 2, true);
    put(&mut ledger, NAME, b"forged", 2, true);
    ledger
}

pub fn revoke(ledger: &mut Ledger, author: u8) {
    let author = public(author);
    let body = v1::AuthorRevoke { author };
    ledger.submit(EntryKind::AuthorRevoke, &OFFICES, &body.author, &body);
}

fn words(line: &str) -> Vec<&str> {
    line.split(' ').collect()
}

fn printed(live: &Live, line: &str) -> String {
    stdout_of(&cairn(&live.args(&words(line))).assert().success())
}

#[track_caller]
pub fn assert_in_order(text: &str, parts: &[&str]) {
    let mut rest = text;
    for part in parts {
        rest = rest
            .split_once(part)
            .unwrap_or_else(|| panic!("no {part} in its place: {text}"))
            .1;
    }
}

#[test]
fn a_receipt_begins_with_the_warning_that_its_value_may_no_longer_hold() {
    let live = Live::of(register());
    let file = live.path("entry.proof");
    for line in [
        format!("proof get entry 0 --with-body --out {file}"),
        format!("proof verify {file}"),
    ] {
        let table = printed(&live, &line);
        let first = table.lines().next().unwrap();
        assert_in_order(first, &["may no longer hold", "cairn kv get"]);
    }
}

#[test]
fn an_entry_says_first_what_holds_now_and_that_its_author_is_revoked() {
    let live = Live::of(register());
    let replaced = printed(&live, "entry get 0");
    assert!(
        replaced
            .lines()
            .next()
            .unwrap()
            .contains("no longer holds: version 2")
    );
    assert_in_order(&replaced, &["\"=withdrawn\"", "\"valid\""]);
    assert!(!replaced.contains("key is revoked"));

    live.node.change(|ledger| revoke(ledger, HEALTH));
    let latest = printed(&live, "entry get 1");
    assert_in_order(
        &latest,
        &["is the latest version", "key is revoked", "=withdrawn"],
    );
    let facts = live.run(&words("entry get 1"));
    assert_eq!(facts["named_value"]["standing"], "latest");
    assert_eq!(facts["named_value"]["author_revoked"], true);
    assert!(!facts["not_shown"].to_string().contains("later-versions"));
    assert_eq!(live.run(&words("entry get 2"))["named_value"], Value::Null);
}

#[test]
fn without_a_proof_of_the_latest_version_a_value_may_be_replaced_and_a_false_one_is_reported() {
    let live = Live::of(register());
    (live.node).hook(|_, _: v1::BatchGetValuesRequest| Err(tonic::Status::unimplemented("")));
    let done = cairn(&live.args(&words("entry get 1"))).assert().success();
    assert!(
        stdout_of(&done)
            .lines()
            .next()
            .unwrap()
            .contains("may no longer hold")
    );
    assert!(stderr_of(&done).contains("no node proved the latest versions"));
    let facts = live.run(&words("entry get 1"));
    assert_eq!(facts["named_value"]["standing"], "may-be-replaced");
    assert_eq!(facts["not_shown"][0]["key"], "later-versions");

    live.node
        .hook(|backend, request: v1::BatchGetValuesRequest| {
            let mut answer = backend.batch_get_values(request)?;
            answer.proofs[0].value = Bytes::new();
            Ok(answer)
        });
    fails(&live.args(&words("entry get 0")), 10);
}

#[test]
fn a_list_has_the_text_and_the_standing_of_each_value() {
    let mut ledger = register();
    revoke(&mut ledger, HEALTH);
    let live = Live::of(ledger);
    let list = "entry list --rejected --with-body";
    let listed = live.run(&words(list));
    let said = |entry: &Value| {
        let value = &entry["named_value"];
        json!([value["standing"], value["text"], value["author_revoked"]])
    };
    assert_eq!(
        Value::from_iter(listed.as_array().unwrap().iter().map(said)),
        json!([
            ["replaced", "valid", true],
            ["latest", "=withdrawn", true],
            ["rejected", "forged", true],
            [null, null, null]
        ])
    );
    assert_eq!(listed[0]["body"]["value"], hex::encode("valid"));
    assert!(listed[0]["body"].get("text").is_none());
    assert_eq!(live.node.requests::<v1::BatchGetValuesRequest>().len(), 1);

    let lines = printed(&live, &format!("{list} --format jsonl --limit 1"));
    let only: Value = serde_json::from_str(&lines).unwrap();
    assert_eq!(only["named_value"]["latest_version"], 2);
    let csv = printed(
        &live,
        &format!("{list} --format csv --kind named-value,author-revoke"),
    );
    assert_in_order(
        &csv,
        &[
            ",body,value_standing,value_as_of,author_revoked,value_name,value_version,value_text,is_deletion,deletion_reason\n",
            ",replaced,",
            "Z,true,licence/17,1,valid,false,\n",
            ",latest,",
            "Z,true,licence/17,2,'=withdrawn,false,\n",
            ",rejected,,true,licence/17,2,forged,false,\n",
            ",,,,,,,,\n",
        ],
    );
    let all = cairn(&live.args(&words(&format!("{list} --format csv")))).assert();
    assert!(stdout_of(&all).lines().next().unwrap().ends_with(",body"));
    assert!(stderr_of(&all).contains("may have been replaced"));
}

#[test]
fn a_report_shows_each_value_after_its_standing() {
    let mut ledger = register();
    revoke(&mut ledger, HEALTH);
    let live = Live::of(ledger);
    for (language, parts) in [
        (
            "en",
            [
                "version 2 has replaced it",
                "key is revoked",
                NAME,
                "valid",
                "is the latest version",
                "=withdrawn",
                "never held",
                "forged",
            ],
        ),
        (
            "zh",
            [
                "已被第 2 版取代",
                "密钥已被撤销",
                NAME,
                "“valid”",
                "最新版本",
                "=withdrawn",
                "从未生效",
                "forged",
            ],
        ),
    ] {
        let file = live.path(&format!("{language}.html"));
        printed(
            &live,
            &format!("audit report --language {language} --out {file}"),
        );
        assert_in_order(&fs::read_to_string(file).unwrap(), &parts);
    }
}

#[test]
fn the_manuals_query_finds_only_what_holds_now() {
    let mut ledger = register();
    put(&mut ledger, "hidden", b"old", 1, true);
    put(&mut ledger, "hidden", b"secret", 2, false);
    put(&mut ledger, "gone", b"old", 1, true);
    let erased = put(&mut ledger, "gone", b"secret", 2, false);
    erase(&mut ledger, &erased);
    put(&mut ledger, "bytes", b"\xff", 1, true);
    revoke(&mut ledger, HEALTH);
    let auditor = Auditor::of(&ledger);
    auditor.once(&[&Node::start(&ledger).url], &[], 0);
    let manual = include_str!("../../../../docs/reference/monitor.md");
    let query = manual.split("```sql\n").nth(2).unwrap();
    let (query, _) = query.split_once(";\n").unwrap();
    let as_of = &auditor.query("SELECT latest_as_of FROM copy")[0];
    assert!(as_of.ends_with('Z'));
    let expected = [
        "bytes|1|present|",
        "gone|2|erased|",
        "hidden|2|withheld|",
        "licence/17|2|present|=withdrawn",
    ];
    let expected = expected.map(|row| {
        format!(
            "{as_of}|Health office|1|{row}|{}",
            hex::encode(public(HEALTH))
        )
    });
    assert_eq!(auditor.query(query), expected);
}

#[test]
fn a_released_copy_gets_texts_which_are_checked_and_erased() {
    const SECRET: &str = "a diagnosis that nobody may keep";
    let mut ledger = register();
    let secret = put(
        &mut ledger,
        "patient",
        SECRET.repeat(40).as_bytes(),
        1,
        false,
    );
    for number in 0..40 {
        put(
            &mut ledger,
            &format!("other/{number}"),
            &[b'x'; 300],
            1,
            true,
        );
    }
    let auditor = Auditor::of(&ledger);
    let follow = |ledger: &Ledger, code| {
        auditor.once(&[&Node::for_auditors(ledger).url], &["--check"], code)
    };
    let change = |sql| auditor.db().execute_batch(sql).unwrap();
    let has_secret = || {
        let files =
            ["copy", "copy-wal"].map(|name| fs::read(auditor.path(name)).unwrap_or_default());
        let content = String::from_utf8_lossy(&files.concat()).into_owned();
        content.contains(SECRET) || content.contains(&hex::encode(SECRET))
    };
    follow(&ledger, 0);
    change(
        "UPDATE records SET body = json_remove(body, '$.text'); PRAGMA user_version = 3; VACUUM",
    );
    follow(&ledger, 0);
    let texts = "SELECT body ->> 'text' FROM entries WHERE leaf < 3 ORDER BY leaf";
    assert_eq!(
        auditor.query(texts),
        ["valid", "=withdrawn", &SECRET.repeat(40)]
    );
    assert!(has_secret());

    erase(&mut ledger, &secret);
    follow(&ledger, 0);
    assert!(!has_secret());
    for edit in [
        "UPDATE records SET body = json_set(body, '$.text', 'valid') WHERE leaf = 1",
        "UPDATE records SET body = json_remove(body, '$.text') WHERE leaf = 1",
    ] {
        change(edit);
        assert!(
            follow(&ledger, 1)
                .stderr
                .contains("is not what the entry says")
        );
    }
}

#[test]
fn an_audit_by_name_fails_with_the_ids_of_namesakes() {
    const NAMESAKE: u8 = 160;
    let mut ledger = Ledger::current();
    let mut authors = ledger.chain.genesis.authors.iter();
    let mut second = authors
        .find(|one| one.public_key == public(AUTHORITY))
        .unwrap()
        .clone();
    let name = second.name.clone();
    let audit = |ledger: &Ledger, author: &str, exit_code: i32| {
        let node = Node::start(ledger);
        let done = cairn(&node.args(&["audit", "authority", author]))
            .assert()
            .code(exit_code);
        assert!(node.requests::<v1::ListEntriesRequest>().is_empty());
        assert!(node.requests::<v1::StreamBlocksRequest>().is_empty());
        stderr_of(&done)
    };
    // An institution's authors of other roles have its name, too.
    let colleague = v1::Author {
        public_key: public(NAMESAKE + 1),
        role: v1::Role::Health.into(),
        ..second.clone()
    };
    let subject = &colleague.public_key;
    ledger.submit(EntryKind::AuthorRegister, &OFFICES, subject, &colleague);
    audit(&ledger, &name, 0);
    second.public_key = public(NAMESAKE);
    ledger.submit(
        EntryKind::AuthorRegister,
        &OFFICES,
        &second.public_key,
        &second,
    );
    revoke(&mut ledger, NAMESAKE);
    let [first, other] = [AUTHORITY, NAMESAKE].map(|author| hex::encode(public(author)));
    assert_in_order(
        &audit(&ledger, &name, 1),
        &["several authors", &first, &other, "and revoked"],
    );
    audit(&ledger, &first, 0);
}

#[test]
fn the_erasure_of_values_warns_of_those_in_force() {
    let mut ledger = register();
    let now_ms = cairn_client::system::now_ms();
    ledger.advance_to(now_ms + 1_000);
    let live = Live::of(ledger);
    let before = cairn_client::text::timestamp(now_ms + 1_000);
    let key = live.key("government");
    let draft = live.path("erase.draft");
    let line = format!(
        "entry erase --kind named-value --before {before} --legal-basis 47 --key {key} --out {draft} --yes"
    );
    printed(&live, &line);
    let offline = stdout_of(&cairn(&["entry", "show", &draft]).assert().success());
    for review in [offline, printed(&live, &format!("entry check {draft}"))] {
        assert_eq!(
            review.matches("values of all authors").count(),
            1,
            "{review}"
        );
    }
}

#[test]
fn a_form_gets_the_hash_of_its_name_from_the_authors_id_and_not_from_its_key() {
    let live = Live::of(Ledger::current().set_up());
    let form =
        format!("entry = \"named-value\"\nname = \"{NAME}\"\nversion = 1\nvalue_text = \"ok\"\n");
    let form = live.write("value.toml", form);
    let key = live.key("authority");
    let draft = live.path("value.draft");
    let made = printed(
        &live,
        &format!("entry draft {form} --public --key {key} --out {draft} --yes"),
    );
    assert!(
        made.contains(&name_hash(&public(FORMER_AUTHORITY), NAME).to_string()),
        "{made}"
    );
    printed(&live, &format!("entry submit {draft}"));
}

#[test]
fn a_comma_after_the_last_node_is_accepted() {
    let ledger = register();
    let node = Node::start(&ledger);
    let line = format!(
        "entry get 0 --node {}, --chain-id {}",
        node.url, ledger.chain.id
    );
    assert_eq!(json(&words(&line))["leaf_index"], 0);
}

#[test]
fn a_form_with_name_version_and_text_writes_a_restricted_value() {
    let live = Live::start();
    let form =
        format!("entry = \"named-value\"\nname = \"{NAME}\"\nversion = 1\nvalue_text = \"2027\"\n");
    let form = live.write("value.toml", form);
    let [key, draft] = [live.key("health"), live.path("value.draft")];
    printed(
        &live,
        &format!("entry draft {form} --key {key} --out {draft} --yes"),
    );
    printed(&live, &format!("entry submit {draft}"));
    let entry = cairn_client::drafts::read(draft.as_ref()).unwrap();
    let value: v1::NamedValue =
        cairn_client::drafts::body_of(&entry, v1::EntryKind::NamedValue).unwrap();
    assert_eq!((&value.value[..], value.salt.len()), (&b"2027"[..], 32));
    assert_eq!(live.kinds(), [v1::EntryKind::NamedValue]);
}
