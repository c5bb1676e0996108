//! A register of licences: versions, repeated commands, races, privacy, and nodes that hide something.

mod completeness;
mod conditions;
mod deletions;
mod editions;
mod intents;
mod linearizable;
mod listings;
mod lists;
mod names;
mod omissions;
mod own_writes;
mod readers;
mod repetitions;
mod sessions;
mod spent_quota;
mod transactions;
mod watching;
mod writers;

use std::fs;

use cairn_client::system::now_ms;
use cairn_ledger::apps::kv::Put;
use cairn_proto::v1::{self, EntryKind};
use serde_json::{Value, json};

use crate::command::{cairn, fails, json, stderr_of, stdout_of};
use crate::fake::genesis::{AUTHORITY, FORMER_AUTHORITY, HEALTH, chain, key, public};
use crate::fake::{Dishonest, Ledger, Lie, Node};
use crate::scene::codes::{GRANTERS, HOUR};
use crate::scene::live::Live;

const NAME: &str = "licence/17";

fn live() -> Live {
    let live = Live::start();
    live.node.renews();
    live
}

/// A ledger without authors' logs, deletions and conditions.
fn edition_10() -> Ledger {
    Ledger::of(chain("edition 10", 10, now_ms()))
}

fn words(line: &str) -> Vec<&str> {
    line.split(' ').collect()
}

fn put_line(live: &Live, rest: &str) -> String {
    format!("kv put {rest} --key {}", live.key("health"))
}

/// The version, and whether it is new.
fn put(live: &Live, rest: &str) -> Value {
    let written = live.run(&words(&put_line(live, rest)));
    json!([written["version"], written["is_new"]])
}

fn read_line(command: &str) -> String {
    format!(
        "kv {command} {NAME} --author {}",
        hex::encode(public(HEALTH))
    )
}

/// The text of each version, or why there is none.
fn shown(facts: &Value) -> String {
    let versions = facts["versions"].as_array().unwrap().iter();
    let shown = versions.map(|it| it["text"].as_str().or(it["state"].as_str()).unwrap());
    Vec::from_iter(shown).join(" ")
}

/// Records a public version without a command.
fn record(ledger: &mut Ledger, value: &'static str, version: u64) {
    record_by(ledger, HEALTH, value, version);
}

fn record_by(ledger: &mut Ledger, author: u8, value: &'static str, version: u64) {
    record_under(ledger, author, NAME, value, version);
}

fn record_under(ledger: &mut Ledger, author: u8, name: &str, value: &'static str, version: u64) {
    let put = Put {
        name: name.to_owned(),
        value: value.into(),
        is_public: true,
        if_version: None,
    };
    let made = put
        .draft(&ledger.chain.id, &public(author), &key(author), version)
        .unwrap();
    let body: v1::NamedValue = cairn_ledger::encoding::canonical::decode(&made.body).unwrap();
    ledger.submit(EntryKind::NamedValue, &[author], &made.subject, &body);
}

fn erase_all(ledger: &mut Ledger) {
    let erasure = v1::BodyErasure {
        legal_basis: "article 47".to_owned(),
        kind: EntryKind::NamedValue.into(),
        through_height: ledger.header().height,
        before_ms: ledger.now + 1,
        ..Default::default()
    };
    ledger.submit(EntryKind::BodyErasure, &GRANTERS, &[], &erasure);
}

#[test]
fn valid_suspended_valid_gives_three_versions_and_a_repeated_command_none() {
    let live = live();
    let is_absent = |line: &str| {
        let done = cairn(&live.args(&words(line))).assert().code(3);
        stdout_of(&done).contains("its absence is proven")
    };
    assert!(is_absent(&read_line("get")));
    for (rest, expected) in [
        ("valid", json!([1, true])),
        ("valid", json!([1, false])),
        ("suspended --if-version 1", json!([2, true])),
        ("valid", json!([3, true])),
    ] {
        assert_eq!(
            put(&live, &format!("{NAME} {rest} --public")),
            expected,
            "{rest}"
        );
    }
    for expected in [0, 2, 4] {
        let line = put_line(
            &live,
            &format!("{NAME} revoked --public --if-version {expected}"),
        );
        let error = fails(&live.args(&words(&line)), 1);
        assert!(
            error.contains(&format!(
                "at version 3, not at {expected}; read the latest value, and decide again (VERSION_CONFLICT)"
            )),
            "{error}"
        );
    }
    assert_eq!(live.kinds(), [EntryKind::Transaction; 3]);

    for (command, expected) in [("get", "valid"), ("history", "valid suspended valid")] {
        let file = live.path("name.proof");
        let online = live.run(&words(&format!("{} --out {file}", read_line(command))));
        let offline = json(&["proof", "verify", &file, "--chain-id", &live.id()]);
        assert_eq!(
            (shown(&offline), &offline["version"]),
            (expected.to_owned(), &json!(3))
        );
        assert_eq!(online["versions"], offline["versions"]);
        assert_eq!(offline["has_all_versions"], command == "history");
    }
    assert!(is_absent(&format!("kv get {NAME} --author Authority")));
}

#[test]
fn a_writer_that_loses_a_race_is_told_so_unless_the_winner_has_its_value() {
    for (value, wins) in [("suspended", false), ("revoked", true)] {
        let live = live();
        let mut is_first = true;
        live.node
            .hook(move |backend, request: v1::BatchGetValuesRequest| {
                let answer = backend.batch_get_values(request);
                if std::mem::take(&mut is_first) {
                    record(&mut backend.ledger, "revoked", 1);
                }
                answer
            });
        let line = put_line(&live, &format!("{NAME} {value} --public"));
        if wins {
            assert_eq!(json(&live.args(&words(&line)))["is_new"], false);
        } else {
            assert!(fails(&live.args(&words(&line)), 1).contains("VERSION_CONFLICT"));
        }
        assert_eq!(shown(&live.run(&words(&read_line("history")))), "revoked");
    }
}

#[test]
fn a_restricted_value_is_withheld_or_erased_and_never_absent() {
    let live = live();
    let secret = format!("{NAME} positive --restricted");
    assert_eq!(put(&live, &secret), json!([1, true]));
    assert_eq!(put(&live, &secret), json!([1, false]), "without reading it");
    let for_auditors = |command: &str| {
        let auditors = Node::for_auditors(&live.node.ledger());
        shown(&json(&auditors.args(&words(&read_line(command)))))
    };
    let file = live.path("public.proof");
    let public = live.run(&words(&format!("{} --out {file}", read_line("get"))));
    assert_eq!(
        (shown(&public), for_auditors("get")),
        ("withheld".to_owned(), "positive".to_owned())
    );
    let explained = json(&["proof", "verify", &file, "--chain-id", &live.id()]);
    assert!(!explained.to_string().contains("positive") && explained["commitment"].is_string());
    let out = live.path("value");
    let line = format!("{} --value-out {out}", read_line("get"));
    let error = stderr_of(&cairn(&live.args(&words(&line))).assert().code(1));
    assert!(
        error.contains("withheld") && fs::metadata(out).is_err(),
        "{error}"
    );

    live.node.change(erase_all);
    assert_eq!(for_auditors("get"), "erased");
    assert_eq!(put(&live, &secret), json!([1, false]));
    let again = format!("{secret} --if-version 1");
    assert_eq!(put(&live, &again), json!([2, true]));
    assert_eq!(for_auditors("history"), "erased positive");
}

#[test]
fn without_a_new_certificate_a_value_is_not_recorded_before() {
    let live = Live::start();
    put(&live, &format!("{NAME} revoked --public"));
    let line = put_line(&live, &format!("{NAME} revoked --public --timeout 1"));
    assert!(fails(&live.args(&words(&line)), 1).contains("OLD_ANSWER"));
    let numbered = format!("{NAME} revoked --public --if-version 0");
    let conflict = fails(&live.args(&words(&put_line(&live, &numbered))), 1);
    assert!(conflict.contains("VERSION_CONFLICT"), "{conflict}");
}

#[test]
fn a_previous_list_that_was_never_put_does_not_hide_a_revocation() {
    let live = live();
    put(&live, &format!("{NAME} valid --public"));
    let list = live.write("list.csv", format!("name,value\n{NAME},revoked\n"));
    let line = put_line(&live, &format!("--from {list} --previous {list} --public"));
    let done = cairn(&live.args(&words(&line))).assert().code(1);
    assert!(stderr_of(&done).contains("VERSION_CONFLICT"));

    let line = put_line(&live, &format!("--from {list} --public"));
    live.write("list.csv", format!("name,value\n{NAME},Err:502\n"));
    assert!(fails(&live.args(&words(&line)), 1).contains("error message"));
}

#[test]
fn a_node_that_is_behind_causes_no_conflict() {
    let mut ledger = Ledger::current();
    record(&mut ledger, "valid", 1);
    let behind = Node::start(&ledger);
    record(&mut ledger, "suspended", 2);
    let live = Live::of(ledger);
    let line = put_line(&live, &format!("{NAME} revoked --public --if-version 2"));
    let nodes = format!("{},{}", behind.url, live.node.url);
    let line = format!("{line} --dry-run --node {nodes} --chain-id {}", live.id());
    assert_eq!(json(&words(&line))["version"], 3);
}

#[test]
fn any_bytes_come_back_and_no_value_can_fake_a_line() {
    let live = live();
    let (given, out) = (live.write("given", b"\xff\0\r\n"), live.path("out"));
    put(&live, &format!("{NAME} --file {given} --public"));
    live.run(&words(&format!("{} --value-out {out}", read_line("get"))));
    assert_eq!(fs::read(out).unwrap(), fs::read(given).unwrap());
    put(&live, &format!("{NAME} a\nversion\u{1b}[2J --public"));
    let table = stdout_of(
        &cairn(&live.args(&words(&read_line("history"))))
            .assert()
            .success(),
    );
    assert!(
        !table.contains('\u{1b}') && table.matches("\nversion").count() == 2,
        "{table}"
    );
}

#[test]
fn names_follow_the_author_to_its_new_key_and_an_id_of_nobody_proves_nothing() {
    let live = Live::of(Ledger::current().set_up());
    live.run(&words(&format!(
        "kv put {NAME} valid --public --key {}",
        live.key("authority")
    )));
    for author in [FORMER_AUTHORITY, AUTHORITY] {
        let found = live.run(&words(&format!(
            "kv get {NAME} --author {}",
            hex::encode(public(author))
        )));
        assert_eq!(found["author"], hex::encode(public(FORMER_AUTHORITY)));
        assert_eq!(found["text"], "valid");
    }
    let of_nobody = format!("kv get {NAME} --author {}", hex::encode(public(99)));
    assert!(fails(&live.args(&words(&of_nobody)), 1).contains("neither the id nor a key"));
    fails(&live.args(&["kv", "get", NAME, "--author", "Nobody"]), 1);
}

#[test]
fn nothing_is_sent_without_a_choice_of_readers_or_to_an_earlier_edition() {
    let live = Live::of(Ledger::of(chain("earlier", 7, now_ms())));
    for (rest, code, why) in [
        ("a b", 2, "--public"),
        ("a\u{200b} b --public", 2, "not seen"),
        ("a b --public", 1, "need edition 8"),
    ] {
        let error = fails(&live.args(&words(&put_line(&live, rest))), code);
        assert!(error.contains(why), "{error}");
    }
    assert_eq!(live.node.submitted(), []);
}

#[test]
fn a_node_that_is_a_moment_behind_does_not_decide_a_conflict() {
    let mut ledger = Ledger::of(chain("register", 8, now_ms() - HOUR));
    ledger.advance_to(now_ms());
    record(&mut ledger, "valid", 1);
    let behind = Node::start(&ledger);
    record(&mut ledger, "suspended", 2);
    record(&mut ledger, "revoked", 3);
    let honest = Node::start(&ledger).of_member(2);
    let live = live();
    let line = put_line(&live, &format!("{NAME} revoked --if-version 2 --public"));
    let line = format!(
        "{line} --node {},{} --chain-id {}",
        behind.url, honest.url, ledger.chain.id
    );
    let conflict = fails(&words(&line), 1);
    assert!(conflict.contains("is at version 3, not at 2"), "{conflict}");
}

#[test]
fn a_node_cannot_hide_a_revocation() {
    let mut ledger = Ledger::of(chain("register", 8, now_ms() - HOUR));
    (1..)
        .zip(["valid", "suspended", "valid"])
        .for_each(|(version, value)| record(&mut ledger, value, version));
    let before = Node::start(&ledger);
    ledger.advance_to(now_ms());
    record(&mut ledger, "revoked", 4);
    let honest = Node::start(&ledger).of_member(2);
    let all = "valid suspended valid revoked";

    // An old certificate is refused, and a second node is believed.
    let get = format!("{} --max-age 30 -o json", read_line("get"));
    assert!(fails(&before.args(&words(&get)), 1).contains("OLD_ANSWER"));
    let with_honest = |first: &Node| {
        let (nodes, id) = (format!("{},{}", first.url, honest.url), ledger.chain.id);
        shown(&json(&words(&format!(
            "{} --node {nodes} --chain-id {id}",
            read_line("history")
        ))))
    };
    assert_eq!(with_honest(&before), all);
    for lie in Lie::all("ListVersions")
        .into_iter()
        .filter(|lie| !lie.takes_time())
    {
        let liar = Dishonest::start(&honest, Some(("ListVersions", lie)));
        assert_eq!(with_honest(&liar.node), all, "{lie:?}");
    }

    // Alone, and with a new certificate, it proves nothing.
    for rpc in ["GetGenesis", "GetEntryStatus", "GetValue"] {
        let liar = Dishonest::start(&honest, Some((rpc, Lie::Absence)));
        let line = format!("{} --timeout 1", read_line("get"));
        fails(&liar.node.args(&words(&line)), 1);
    }
    let changes: [fn(&mut v1::ListVersionsResponse); 3] = [
        |it| {
            it.proof
                .iter_mut()
                .for_each(|it| drop(it.pages[0].versions.remove(0)))
        },
        |it| it.page.iter_mut().for_each(|it| drop(it.versions.pop())),
        |it| it.page = None,
    ];
    for change in changes {
        let liar = Node::start(&ledger);
        liar.hook(move |backend, request: v1::ListVersionsRequest| {
            let mut answer = backend.list_versions(request)?;
            change(&mut answer);
            Ok(answer)
        });
        fails(&liar.args(&words(&read_line("history"))), 10);
    }
}
