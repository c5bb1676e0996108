//! Files about the past: the value of a name at a time, all entries of an author, and all acts of an authority.

use std::fs;

use cairn_client::json::write::typed;
use cairn_client::text::timestamp;
use cairn_ledger::apps::health_codes::code::acts;
use cairn_ledger::apps::kv::{self, Put, Writer};
use cairn_ledger::entry::Draft;
use cairn_ledger::hash::Hash;
use cairn_ledger::verify;
use cairn_proto::v1;
use serde_json::{Value, json};

use crate::command::{cairn, fails, stdout_of};
use crate::fake::Ledger;
use crate::fake::genesis::{AUTHORITY, CREATED_MS, HEALTH, OFFICES, REGION, key, public};
use crate::scene::codes::{DAY, issue};
use crate::scene::live::Live;

const NAME: &str = "licence/17";

/// A licence that is valid from day 1, suspended from day 2 and deleted from day 3. Each change is certified 10 ms after
/// its day begins.
fn licence() -> Live {
    let mut ledger = Ledger::in_edition(11);
    let key = key(HEALTH);
    let writer = Writer::new(
        ledger.chain.id,
        Hash::from_slice(&public(HEALTH)).unwrap(),
        &key,
    );
    let put = |value: &'static str| Put {
        name: NAME.to_owned(),
        value: value.into(),
        is_public: true,
        if_version: None,
    };
    let writes = [
        writer.prepare(&put("valid"), 1),
        writer.prepare(&put("suspended"), 2),
        writer.prepare_deletion(NAME, "surrendered", true, 3),
    ];
    for (day, write) in (1..).zip(writes) {
        ledger.advance_to(CREATED_MS + day * DAY);
        let draft = Draft {
            not_after_ms: ledger.now + 60_000,
            ..kv::transaction(vec![write.unwrap()])
        };
        ledger.record(ledger.sign(draft, &[HEALTH]));
    }
    ledger.advance_to(CREATED_MS + 4 * DAY);
    Live::of(ledger)
}

fn id(author: u8) -> String {
    hex::encode(public(author))
}

/// The exit code, the result and the cause of the failure.
fn run(live: &Live, line: &str) -> (i32, Value, Value) {
    let words = Vec::from_iter(line.split(' ').chain(["-o", "json"]));
    let output = cairn(&live.args(&words)).output().unwrap();
    let errors = String::from_utf8(output.stderr).unwrap();
    let error = errors
        .lines()
        .find_map(|line| serde_json::from_str::<Value>(line).ok());
    (
        output.status.code().unwrap(),
        serde_json::from_slice(&output.stdout).unwrap_or_default(),
        error.map_or(Value::Null, |error| error["error"]["cause"].clone()),
    )
}

#[test]
fn a_past_value_has_the_same_answer_from_a_node_and_from_its_file() {
    let live = licence();
    let file = live.path("past.proof");
    let get = format!("kv get {NAME} --author {} --out {file}", id(HEALTH));
    for (offset, code, state, text, cause) in [
        (DAY / 2, 3, "absent", None, Some("NOT_FOUND")),
        (DAY + DAY / 2, 0, "present", Some("valid"), None),
        (2 * DAY + 5, 1, "uncertain", None, Some("VALUE_UNCERTAIN")),
        (2 * DAY + DAY / 2, 0, "present", Some("suspended"), None),
        (3 * DAY + DAY / 2, 3, "deleted", None, Some("VALUE_DELETED")),
        (5 * DAY, 1, "uncertain", None, Some("VALUE_UNCERTAIN")),
    ] {
        let time = timestamp(CREATED_MS + offset);
        for command in [get.clone(), format!("proof verify {file} --name {NAME}")] {
            let (found, facts, why) = run(&live, &format!("{command} --at {time}"));
            assert_eq!(
                json!([found, facts["kind"], facts["state"], facts["text"], why]),
                json!([code, "kv-past", state, text, cause]),
                "{command} at {offset}"
            );
        }
    }
    let (code, facts, _) = run(&live, &format!("{get} --version 1"));
    assert_eq!(json!([code, facts["text"]]), json!([0, "valid"]));
    let (code, facts, _) = run(&live, &format!("proof verify {file}"));
    assert_eq!(
        json!([code, facts["state"], facts["text"]]),
        json!([0, "no-question", null])
    );
    assert_eq!(facts["periods"][1]["until_ms"], CREATED_MS + 2 * DAY);
    // A script that expects the proof of the latest value must not accept this file.
    assert_eq!(
        run(&live, &format!("proof verify {file} --name {NAME}")).0,
        2
    );
    let (code, _, cause) = run(&live, &format!("{get} --version 4"));
    assert_eq!(json!([code, cause]), json!([1, "VERSION_NOT_FOUND"]));
    assert_eq!(run(&live, &format!("{get} --at 2999-01-01T00:00:00Z")).0, 2);
}

#[test]
fn a_node_cannot_answer_with_the_proof_of_another_time() {
    let live = licence();
    live.node
        .hook(|backend, mut request: v1::GetPastValueRequest| {
            request.at_ms -= 2 * DAY;
            backend.get_past_value(request)
        });
    let time = timestamp(CREATED_MS + 3 * DAY + DAY / 2);
    let (code, facts, _) = run(
        &live,
        &format!("kv get {NAME} --author {} --at {time}", id(HEALTH)),
    );
    assert_eq!((code, facts), (10, Value::Null));
}

#[test]
fn a_deletion_is_said_first_and_never_passes_for_a_value() {
    let live = licence();
    let author = id(HEALTH);
    let file = live.path("latest.proof");
    let value = live.path("value");
    for args in [
        vec!["kv", "history", NAME, "--author", &author],
        vec![
            "kv",
            "get",
            NAME,
            "--author",
            &author,
            "--out",
            &file,
            "--value-out",
            &value,
        ],
        vec!["proof", "verify", &file, "--name", NAME],
    ] {
        let table = stdout_of(&cairn(&live.args(&args)).assert().code(3));
        let deleted = table.find("surrendered").unwrap();
        assert!(table.find("version 3").unwrap() < deleted, "{table}");
        assert!(
            table
                .find("suspended")
                .is_none_or(|earlier| deleted < earlier),
            "{table}"
        );
    }
    assert!(!fs::exists(&value).unwrap());
    let at = timestamp(CREATED_MS + DAY + DAY / 2);
    fails(&live.args(&["proof", "verify", &file, "--at", &at]), 2);
}

#[test]
fn the_entries_of_an_author_are_one_file_or_several_responses_of_which_none_may_be_missing() {
    let mut ledger = Ledger::in_edition(11);
    ledger.grow(7);
    let live = Live::of(ledger);
    let file = live.path("office.proof");
    let get = format!("proof get author-entries {} --out {file}", id(OFFICES[3]));
    assert_eq!(run(&live, &get).0, 0);
    let (code, facts, _) = run(&live, &format!("proof verify {file}"));
    assert_eq!(
        json!([code, facts["from_ms"], facts["to_ms"]]),
        json!([0, 0, null])
    );
    assert_eq!(facts["entries"].as_array().unwrap().len(), 70);

    let mut shortened = verify::decode_file(&fs::read(&file).unwrap()).unwrap();
    let later = v1::ListAuthorEntriesResponse {
        pages: shortened
            .author_entries
            .as_mut()
            .unwrap()
            .pages
            .split_off(1),
        ..Default::default()
    };
    let text = String::from_utf8(verify::write_file(&shortened).to_vec()).unwrap();
    fails(
        &live.args(&["proof", "verify", &live.write("short.proof", &text)]),
        10,
    );
    let first = json!({ "proof": text, "next_before_page": 1 });
    let saved = live.write("first.json", first.to_string());
    let error = fails(&live.args(&["proof", "verify", &saved]), 2);
    assert!(
        error.contains("ListAuthorEntries with \"before_page\": 1"),
        "{error}"
    );
    let saved = live.write("both.json", format!("{first}{}", typed(&later)));
    assert_eq!(
        run(&live, &format!("proof verify {saved}")).1["entries"],
        facts["entries"]
    );

    live.node
        .hook(|backend, request: v1::ListAuthorEntriesRequest| {
            let mut response = backend.list_author_entries(request)?;
            response.proof.as_mut().unwrap().pages[0].entries.pop();
            Ok(response)
        });
    assert_eq!(run(&live, &get).0, 10);
    let (code, _, cause) = run(&Live::of(Ledger::in_edition(10)), &get);
    assert_eq!(json!([code, cause]), json!([1, "EDITION_TOO_EARLY"]));
}

#[test]
fn the_parts_of_an_authoritys_acts_become_one_file_that_states_its_period() {
    let mut ledger = Ledger::new();
    let mut times = Vec::new();
    for code in 1..=8 {
        issue(&mut ledger, REGION, code..=code, CREATED_MS + 30 * DAY);
        times.push(ledger.now);
    }
    let live = Live::of(ledger);
    live.node.hook(|backend, request: v1::ListOrdersRequest| {
        let mut response = backend.list_orders(request.clone())?;
        let range = response.range.unwrap();
        let part = range.first_index..range.first_index + range.acts.len().min(3) as u64;
        response.range =
            Some(acts::prove(&backend.ledger.state, &request.authority, part).unwrap());
        Ok(response)
    });
    let file = live.path("acts.proof");
    let audit = format!("audit authority {} --as-object --out {file}", id(AUTHORITY));
    let period = format!(
        "--from {} --to {}",
        timestamp(times[2]),
        timestamp(times[6])
    );
    assert_eq!(run(&live, &format!("{audit} {period}")).0, 0);
    let acts = run(&live, &format!("proof verify {file}")).1["acts"].take();
    assert_eq!(
        acts["period"],
        json!({ "from_ms": times[1] + 1, "to_ms": times[6] })
    );
    assert_eq!(acts["listed"].as_array().unwrap().len(), 6);

    let mut shortened = verify::decode_file(&fs::read(&file).unwrap()).unwrap();
    shortened.acts.as_mut().unwrap().acts.pop();
    let short = live.write("short.proof", verify::write_file(&shortened));
    fails(&live.args(&["proof", "verify", &short]), 10);
}
