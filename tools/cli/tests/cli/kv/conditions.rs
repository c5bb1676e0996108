//! `--require` and `--delete`: transactions that depend on other names, or delete them.

use super::deletions::{delete, register, with_names};
use super::lists::{has_all, printed, put_list};
use super::*;

/// Each name with its outcome, sorted.
fn rows(result: &Value) -> Vec<String> {
    let rows = result["values"].as_array().unwrap().iter();
    let mut rows = Vec::from_iter(rows.map(|row| {
        ["name", "outcome"]
            .map(|key| row[key].as_str().unwrap())
            .join(" ")
    }));
    rows.sort();
    rows
}

fn put_public(live: &Live, rest: &str, code: i32) -> (Value, String) {
    printed(live, &put_line(live, &format!("{rest} --public")), code)
}

#[test]
fn a_put_needs_every_required_version_and_writes_none_of_those_names() {
    let live = with_names(&["permit", "closed"]);
    delete(&live, "closed", 0);
    for (name, version) in [
        ("permit", 0),
        ("permit", 2),
        ("ban", 1),
        ("closed", 0),
        ("closed", 1),
    ] {
        let (result, error) =
            put_public(&live, &format!("shop open --require {name}={version}"), 1);
        assert_eq!(rows(&result)[0], format!("{name} conflicting"));
        has_all(&error, &["VERSION_CONFLICT", name]);
    }
    assert_eq!(live.node.submitted().len(), 1);

    let (result, _) = put_public(
        &live,
        "shop open --require permit=1 --require ban=0 --require closed=2",
        0,
    );
    assert_eq!(
        rows(&result),
        [
            "ban checked",
            "closed checked",
            "permit checked",
            "shop new"
        ]
    );
    assert_eq!(result["recorded"], 1);
    assert_eq!(register(&live), "permit@1=valid shop@1=open");

    // An equal value does not make up for a condition that fails.
    put_public(&live, "shop open --require permit=2", 1);
    // A condition on the written name is its expected version.
    put_public(&live, "shop shut --require shop=2", 1);
    put_public(&live, "shop shut --require shop=1", 0);
    assert_eq!(register(&live), "permit@1=valid shop@2=shut");
}

#[test]
fn the_ledger_checks_a_condition_that_held_when_the_client_read_it() {
    for command in ["put shop shut --public", "delete shop"] {
        let live = with_names(&["shop"]);
        let mut has_raced = false;
        live.node
            .hook(move |backend, request: v1::BatchGetValuesRequest| {
                let response = backend.batch_get_values(request);
                if !std::mem::replace(&mut has_raced, true) {
                    record_under(&mut backend.ledger, HEALTH, "appeal", "filed", 1);
                }
                response
            });
        let line = format!(
            "kv {command} --require appeal=0 --key {}",
            live.key("health")
        );
        let (result, error) = printed(&live, &line, 1);
        assert_eq!(rows(&result)[0], "appeal conflicting");
        has_all(&error, &["VERSION_CONFLICT"]);
        let [submitted] = live.node.submitted()[..] else {
            panic!("{command} must submit one entry");
        };
        assert_eq!(
            live.node.ledger().status(&submitted).reason(),
            v1::RejectReason::VersionConflict
        );
        assert_eq!(register(&live), "appeal@1=filed shop@1=valid");
    }
}

#[test]
fn a_repetition_reports_its_entry_although_the_condition_no_longer_holds() {
    let live = with_names(&["permit"]);
    let request = "shop open --require permit=1 --idempotency-key case-1";
    put_public(&live, request, 0);
    delete(&live, "permit", 0);
    let (again, _) = put_public(&live, request, 0);
    assert_eq!(rows(&again)[1], "shop repeated");
    assert_eq!(live.node.submitted().len(), 2);
    assert_eq!(register(&live), "shop@1=open");
}

#[test]
fn a_rename_is_one_entry_or_nothing() {
    let live = with_names(&["old", "permit"]);
    has_all(
        &put_public(&live, "new valid --delete typo", 1).1,
        &["NAME_ABSENT"],
    );
    put_public(&live, "new valid --delete old --require old=2", 1);
    let list = "name,value\nfirst,valid\nsecond,valid\n";
    put_list(&live, list, "--public --delete old", 2);
    put_list(&live, list, "--public --require permit=1", 2);
    assert_eq!(live.node.submitted(), []);

    let (result, _) = put_public(&live, "new valid --delete old --require old=1", 0);
    assert_eq!(rows(&result), ["new new", "old deleted"]);
    let (result, _) = put_list(
        &live,
        list,
        "--public --atomic --delete new --require permit=1",
        0,
    );
    assert_eq!(
        rows(&result),
        ["first new", "new deleted", "permit checked", "second new"]
    );
    assert_eq!(live.node.submitted().len(), 2);
    assert_eq!(
        register(&live),
        "first@1=valid permit@1=valid second@1=valid"
    );
}

#[test]
fn a_condition_publishes_the_hash_of_personal_data_only_on_request() {
    let live = live();
    let line = put_line(&live, "case/7 open --restricted --require li@example.org=0");
    has_all(&printed(&live, &line, 1).1, &["NAME_GUESSABLE"]);
    assert_eq!(live.node.submitted(), []);
    let (result, _) = printed(&live, &format!("{line} --allow-guessable"), 0);
    assert_eq!(rows(&result), ["case/7 new", "li@example.org checked"]);
}
