//! `cairn kv delete`: what readers see afterwards, and what can bring a name back.

use super::lists::{column, has_all, outcomes, printed, put_list, table};
use super::watching::{changes, id, summary};
use super::*;
use crate::inbox::approvers::{LABORATORY, with_laboratory};
use crate::inbox::key_file;

/// The result and the error output of a deletion by `HEALTH` that exits with `code`.
pub fn delete(live: &Live, rest: &str, code: i32) -> (Value, String) {
    printed(
        live,
        &format!("kv delete {rest} --key {}", live.key("health")),
        code,
    )
}

fn listing(live: &Live) -> Value {
    live.run(&["kv", "list", "--author", &id(HEALTH).to_string()])
}

/// Each public name that has a value, with its version and its value.
pub fn register(live: &Live) -> String {
    let listing = listing(live);
    let values = listing["values"].as_array().unwrap().iter().map(|value| {
        let [name, text] = ["name", "text"].map(|key| value[key].as_str().unwrap());
        format!("{name}@{}={text}", value["version"])
    });
    Vec::from_iter(values).join(" ")
}

/// A ledger on which these names are at version 1, with the public value "valid".
pub fn with_names(names: &[&str]) -> Live {
    let live = live();
    for name in names {
        live.node
            .change(|ledger| record_under(ledger, HEALTH, name, "valid", 1));
    }
    live
}

fn fields(result: &Value, keys: &[&str]) -> Value {
    keys.iter().map(|key| result[*key].clone()).collect()
}

#[test]
fn every_reader_sees_a_deletion_and_the_earlier_version_stays() {
    let live = with_names(&[NAME, "other"]);
    let (deleted, _) = delete(&live, &format!("{NAME} --reason expired"), 0);
    assert_eq!(
        fields(&deleted, &["outcome", "version", "is_new"]),
        json!(["deleted", 2, true])
    );
    let deleted_ms = live.node.ledger().header().timestamp_ms;

    let file = live.path("name.proof");
    let (online, _) = printed(&live, &format!("{} --out {file}", read_line("get")), 3);
    let verify = cairn(&[
        "proof",
        "verify",
        &file,
        "--chain-id",
        &live.id(),
        "-o",
        "json",
    ])
    .assert();
    let offline: Value = serde_json::from_str(&stdout_of(&verify)).unwrap();
    for facts in [online, offline] {
        assert_eq!(
            fields(
                &facts,
                &[
                    "state",
                    "version",
                    "reason",
                    "text",
                    "timestamp_ms",
                    "entry_id"
                ]
            ),
            json!([
                "deleted",
                2,
                "expired",
                null,
                deleted_ms,
                deleted["entry_id"]
            ])
        );
    }
    let when = cairn_client::text::timestamp(deleted_ms);
    has_all(
        &table(&live, &read_line("get"), 3),
        &["deleted", "expired", &when],
    );
    let value = live.path("value");
    table(
        &live,
        &format!("{} --value-out {value}", read_line("get")),
        3,
    );
    assert!(!fs::exists(value).unwrap());

    assert_eq!(
        shown(&printed(&live, &read_line("history"), 3).0),
        "valid deleted"
    );
    let listing = listing(&live);
    assert_eq!(
        json!([column(&listing, "name"), listing["deleted"]]),
        json!(["other", 1])
    );
    let all = changes(&live.node, HEALTH, "--prefix licence/");
    assert_eq!(
        summary(&all),
        [
            "write licence/17=valid",
            "write licence/17=deleted",
            "current"
        ]
    );
    assert_eq!(all[1]["versions"][0]["reason"], "expired");
}

#[test]
fn only_a_name_with_a_value_at_the_expected_version_is_deleted() {
    let live = with_names(&["a", "b", "c"]);
    for (rest, cause) in [
        ("a --if-version 2", "VERSION_CONFLICT"),
        ("typo", "NAME_ABSENT"),
        ("a typo", "NAME_ABSENT"),
    ] {
        has_all(&delete(&live, rest, 1).1, &[cause]);
    }
    let (plan, _) = delete(&live, "a --dry-run", 0);
    assert_eq!(
        fields(&plan, &["outcome", "is_plan"]),
        json!(["deleted", true])
    );
    assert_eq!(live.node.submitted(), []);

    let (both, _) = delete(&live, "a b", 0);
    assert_eq!(outcomes(&both), "deleted deleted");
    let (again, _) = delete(&live, "a", 0);
    assert_eq!(
        fields(&again, &["outcome", "version", "is_new"]),
        json!(["unchanged", 2, false])
    );
    // As with a put, a call with an expected version succeeds only with its own entry.
    has_all(
        &delete(&live, "a --if-version 1", 1).1,
        &["VERSION_CONFLICT"],
    );
    assert_eq!(live.node.submitted().len(), 1);
    assert_eq!(register(&live), "c@1=valid");

    assert_eq!(outcomes(&delete(&live, "a c", 0).0), "unchanged deleted");
    assert_eq!(register(&live), "");
}

#[test]
fn a_put_creates_the_name_again_and_a_repeated_deletion_does_not_undo_that() {
    let live = with_names(&[NAME]);
    let request = format!("{NAME} --idempotency-key case-1");
    let (first, _) = delete(&live, &request, 0);
    let as_new = put_line(&live, &format!("{NAME} renewed --public --if-version 0"));
    has_all(&printed(&live, &as_new, 1).1, &["VERSION_CONFLICT"]);
    assert_eq!(
        put(&live, &format!("{NAME} valid --public")),
        json!([3, true])
    );

    let (again, _) = delete(&live, &request, 0);
    assert_eq!(
        fields(&again, &["outcome", "version", "entry_id", "is_replaced"]),
        json!(["repeated", 2, first["entry_id"], true])
    );
    assert_eq!(
        shown(&live.run(&words(&read_line("history")))),
        "valid deleted valid"
    );
    assert_eq!(register(&live), "licence/17@3=valid");
    assert_eq!(listing(&live)["deleted"], 0);
}

#[test]
fn a_deletion_that_loses_a_race_keeps_the_other_writers_value() {
    let live = with_names(&[NAME]);
    let mut has_raced = false;
    live.node
        .hook(move |backend, request: v1::BatchGetValuesRequest| {
            let response = backend.batch_get_values(request);
            if !std::mem::replace(&mut has_raced, true) {
                record(&mut backend.ledger, "renewed", 2);
            }
            response
        });
    has_all(&delete(&live, NAME, 1).1, &["VERSION_CONFLICT"]);
    assert_eq!(register(&live), "licence/17@2=renewed");
}

#[test]
fn the_deletion_of_a_restricted_name_hides_the_name_and_the_reason_but_not_the_fact() {
    let live = live();
    put(&live, "x! positive --restricted");
    delete(&live, "x! --reason recovered", 0);
    let get = format!("kv get x! --author {}", id(HEALTH));
    let own = format!("{get} --read-own --key {}", live.key("health"));
    let seen = |line: &str| {
        fields(
            &printed(&live, line, 3).0,
            &["state", "is_public", "reason"],
        )
    };
    assert_eq!(seen(&get), json!(["deleted", false, null]));
    assert_eq!(seen(&own), json!(["deleted", false, "recovered"]));
    let all = changes(&live.node, HEALTH, "");
    assert_eq!(
        summary(&all),
        ["write x!=withheld", "write x!=deleted", "current"]
    );
    let public = json!([all, listing(&live)]).to_string();
    assert!(
        !public.contains("x!") && !public.contains("recovered"),
        "{public}"
    );

    // The deletion does not lift the protection of the name.
    let publish = put_line(&live, "x! negative --public");
    has_all(&printed(&live, &publish, 1).1, &["VALUE_RESTRICTED"]);
    live.node.change(erase_all);
    assert_eq!(seen(&own), json!(["deleted", false, null]));
}

#[test]
fn a_deletion_waits_for_the_approver() {
    let live = Live::of(with_laboratory());
    live.node.renews();
    let line = format!(
        "kv delete batch/1 --reason contaminated --key {}",
        key_file(&live, LABORATORY)
    );
    let (sent, _) = printed(&live, &line, 11);
    let draft = sent["drafts"][0].as_str().unwrap();
    let get = format!("kv get batch/1 --author {}", id(LABORATORY));
    assert_eq!(printed(&live, &get, 0).0["text"], "passed");

    let approver = live.key("health");
    let review = table(&live, &format!("inbox show {draft} --key {approver}"), 0);
    has_all(&review, &["batch/1", "contaminated"]);
    live.run(&["inbox", "sign", draft, "--key", &approver, "--yes"]);
    assert_eq!(
        fields(&printed(&live, &get, 3).0, &["state", "approved_by"]),
        json!(["deleted", id(HEALTH).to_string()])
    );
}

#[test]
fn no_list_deletes_a_name_or_brings_one_back_without_the_version_of_the_deletion() {
    let live = with_names(&["a", "b"]);
    let old_listing = table(
        &live,
        &format!("kv list --author {} --out -", id(HEALTH)),
        0,
    );
    let list = "name,value\na,valid\nb,valid\n";
    let changed = "name,value\na,renewed\nb,valid\n";
    let previous = format!("--previous {}", live.write("previous.csv", list));
    put_list(
        &live,
        "name,value\nb,valid\n",
        &format!("--public {previous}"),
        0,
    );
    assert_eq!(register(&live), "a@1=valid b@1=valid");

    delete(&live, "a", 0);
    let edited_listing = old_listing.replace("a,valid", "a,renewed");
    for (rows, flags, outcome) in [
        (list, "", "conflicting"),
        (list, "--overwrite", "conflicting"),
        (changed, "--overwrite --atomic", "conflicting"),
        (list, &previous[..], "superseded"),
        (changed, &previous[..], "conflicting"),
        (&old_listing[..], "", "superseded"),
        (&edited_listing[..], "", "conflicting"),
        (&edited_listing[..], "--overwrite", "conflicting"),
    ] {
        let code = i32::from(outcome == "conflicting");
        let (result, _) = put_list(&live, rows, format!("--public {flags}").trim_end(), code);
        assert_eq!(result["values"][0]["outcome"], outcome, "{rows} {flags}");
    }
    assert_eq!(live.node.submitted().len(), 1);
    assert_eq!(register(&live), "b@1=valid");

    put_list(&live, "name,value,if_version\na,renewed,2\n", "--public", 0);
    assert_eq!(register(&live), "a@3=renewed b@1=valid");
}

#[test]
fn nothing_is_sent_to_a_ledger_of_edition_10() {
    let mut ledger = edition_10();
    record(&mut ledger, "valid", 1);
    let live = Live::of(ledger);
    for line in [
        format!("kv delete {NAME} --key {}", live.key("health")),
        put_line(&live, &format!("a valid --public --delete {NAME}")),
        put_line(&live, &format!("a valid --public --require {NAME}=1")),
    ] {
        has_all(
            &printed(&live, &line, 1).1,
            &["EDITION_TOO_EARLY", "need edition 11"],
        );
    }
    assert_eq!(live.node.submitted(), []);
}
