//! Searches, reports and proofs.

use std::fs;

use cairn_proto::v1;
use serde_json::{Value, json};

use super::{PUBLIC, name_hash, printed, register, transact, value_id, words};
use crate::command::{self, cairn, fails};
use crate::fake::genesis::{HEALTH, public};
use crate::fake::{Ledger, Node};
use crate::scene::live::Live;
use crate::values::assert_in_order;

pub(super) fn write_of<'a>(entry: &'a Value, name: &str) -> &'a Value {
    let mut writes = entry["writes"].as_array().unwrap().iter();
    writes
        .find(|write| write["name_hash"] == name_hash(name).to_string())
        .unwrap()
}

#[test]
fn searches_by_kind_and_subject_find_transactions_in_indexes_and_in_blocks() {
    let (ledger, _) = register();
    let first = Node::start(&ledger);
    let second = Node::start(&ledger).of_member(2);
    let common = format!(
        "--node {},{} --chain-id {}",
        first.url, second.url, ledger.chain.id
    );
    let [a, b] = ["a", "b"].map(name_hash);
    for (filter, leaves) in [
        ("--kind named-value".to_owned(), json!([0, 1, 2])),
        ("--kind transaction".to_owned(), json!([1, 2])),
        (format!("--subject {a}"), json!([0, 1])),
        (format!("--subject {b} --kind named-value"), json!([1, 2])),
    ] {
        for (flag, indexes) in [("--index", 2), ("--no-index", 0)] {
            let found = command::json(&words(&format!(
                "entry list {filter} --as-object {flag} {common}"
            )));
            let entries = found["entries"].as_array().unwrap();
            let found_leaves =
                Value::from_iter(entries.iter().map(|entry| entry["leaf_index"].clone()));
            assert_eq!(found_leaves, leaves, "{filter} {flag}");
            assert_eq!(
                found["indexes"].as_array().unwrap().len(),
                indexes,
                "{filter} {flag}"
            );
        }
    }
}

#[test]
fn each_write_has_its_standing_and_an_erased_value_is_told_from_a_withheld_one() {
    let live = Live::of(register().0);
    let listed = live.run(&words(
        "entry list --kind named-value --rejected --with-body",
    ));
    for entry in [&listed[1], &live.run(&words("entry get 1"))] {
        assert_eq!(entry["author_id"], hex::encode(public(HEALTH)));
        assert_eq!(entry["transaction"]["standing"], "partly-replaced");
        let said = |name| {
            let write = write_of(entry, name);
            json!([
                write["standing"],
                write["state"],
                write["text"],
                write["erased_at_leaf"]
            ])
        };
        assert_eq!(said("a"), json!(["latest", "present", "a-second", null]));
        assert_eq!(said("b"), json!(["replaced", "present", "b-first", null]));
        assert_eq!(said("c"), json!(["latest", "withheld", null, null]));
        assert_eq!(said("d"), json!(["replaced", "erased", null, 3]));
    }
    assert_eq!(listed[0]["named_value"]["standing"], "replaced");
    assert_eq!(listed[2]["transaction"]["standing"], "latest");
    assert_eq!(listed[3]["transaction"]["standing"], "rejected");

    let table = printed(&live, "entry get 1");
    assert!(
        table
            .lines()
            .next()
            .unwrap()
            .contains("replaced 2 of these 4 values"),
        "{table}"
    );
    for part in [
        "\"b\", version 1 (replaced by version 2): \"b-first\"",
        "erased, by leaf 3",
        "withheld",
    ] {
        assert!(table.contains(part), "{table}");
    }

    let csv = "entry list --kind named-value --with-body --format csv";
    assert_eq!(printed(&live, csv).lines().count(), 1 + 1 + 4 + 2);
    let of_name = printed(&live, &format!("{csv} --subject {}", name_hash("a")));
    assert_eq!(of_name.lines().count(), 3);
    assert_in_order(
        &of_name,
        &[
            ",replaced,",
            ",a,1,a-first,false,\n",
            ",latest,",
            ",a,2,a-second,false,\n",
        ],
    );
}

#[test]
fn an_altered_value_is_refused_and_a_true_one_can_be_saved() {
    let (ledger, mixed) = register();
    let live = Live::of(ledger);
    let file = live.path("value");
    let save = |name| {
        format!(
            "entry get 1 --body-out {file} --position {}",
            value_id(&mixed, name).position
        )
    };
    assert!(fails(&live.args(&words(&save("d"))), 1).contains("erased by leaf 3"));
    printed(&live, &save("a"));
    let position = usize::from(value_id(&mixed, "a").position);
    assert_eq!(fs::read(&file).unwrap(), mixed.values[position]);

    live.node.hook(|backend, request: v1::GetEntryRequest| {
        let mut response = backend.get_entry(request)?;
        let entry = response
            .entry
            .as_mut()
            .and_then(|entry| entry.entry.as_mut());
        entry.unwrap().values.rotate_left(1);
        Ok(response)
    });
    fails(&live.args(&words("entry get 1")), 10);
}

#[test]
fn tables_summarise_a_large_transaction() {
    let mut ledger = Ledger::current();
    let names = Vec::from_iter((0..30).map(|number| format!("licence/{number}")));
    transact(
        &mut ledger,
        &Vec::from_iter(names.iter().map(|name| (&name[..], 1, "valid", PUBLIC))),
    );
    let live = Live::of(ledger);
    assert!(printed(&live, "entry list").contains("transaction of 30 writes"));
    let table = printed(&live, "entry get 0");
    assert_in_order(
        &table,
        &[
            "each of these 30 values is the latest",
            "position 19",
            "10 more writes",
        ],
    );
    assert_eq!(
        live.run(&words("entry get 0"))["writes"]
            .as_array()
            .unwrap()
            .len(),
        30
    );
}

#[test]
fn a_report_shows_the_writes_and_is_restricted_only_with_a_restricted_value() {
    let (ledger, _) = register();
    let folder = tempfile::tempdir().unwrap();
    for (node, is_restricted) in [
        (Node::start(&ledger), false),
        (Node::for_auditors(&ledger), true),
    ] {
        let file = folder.path().join(format!("{is_restricted}.html"));
        let report = [
            "audit",
            "report",
            "--language",
            "en",
            "--out",
            file.to_str().unwrap(),
        ];
        cairn(&node.args(&report)).assert().success();
        let page = fs::read_to_string(file).unwrap();
        assert_in_order(
            &page,
            &[
                "a-first",
                "replaced 2 of these 4",
                "a-second",
                "never held",
                "forged",
            ],
        );
        assert_eq!(page.contains("c-secret"), is_restricted);
        assert_eq!(page.contains("contains restricted data"), is_restricted);
    }
}

#[test]
fn the_proofs_of_a_transaction_and_of_an_erased_value_are_explained() {
    let (ledger, mixed) = register();
    let live = Live::of(ledger);
    let explained = |what: &str, name: &str| {
        let file = live.path(name);
        printed(&live, &format!("proof get {what} --out {file}"));
        printed(&live, &format!("proof verify {file}"))
    };
    assert_in_order(
        &explained("entry 1 --with-body", "receipt"),
        &[
            "may no longer hold",
            "took effect together",
            "position 3: name hash",
            "names and values",
        ],
    );
    for (name, said) in [
        ("d", "was erased, by leaf 3"),
        ("c", "no erasure lists the value"),
    ] {
        let id = value_id(&mixed, name);
        let table = explained(&format!("map erased {}", hex::encode(id.to_bytes())), name);
        let value = format!("position {} of transaction {}", id.position, id.entry_id);
        assert!(table.contains(said) && table.contains(&value), "{table}");
    }
}
