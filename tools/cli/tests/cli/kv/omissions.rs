//! From edition 11, one untrusted node proves that a listing or a watch is complete.

use bytes::Bytes;
use cairn_ledger::apps::kv::name_hash;
use cairn_ledger::data::log::{self, TreeId};
use cairn_ledger::encoding::canonical;
use cairn_ledger::engine::index::names;
use cairn_ledger::runtime::author_log;

use super::lists::{column, has_all};
use super::watching::{
    LABORATORY, after, changes, id, record_approved_result, signed, summary, watch_line, write,
};
use super::*;
use crate::fake::genesis::OFFICES;

/// The names of [`ledger`], and the changes at its leaves 0, 1 and 2.
const NAMES: [&str; 4] = ["a", "b", "c", "x!"];
const CHANGES: [&str; 4] = [
    "write a=v1",
    "write b=v1 x!=withheld",
    "write a=v2 c=v1",
    "current",
];

fn ledger() -> Ledger {
    let mut ledger = Ledger::current();
    write(&mut ledger, &[("a", 1)]);
    write(&mut ledger, &[("b", 1), ("x!", 1)]);
    write(&mut ledger, &[("a", 2), ("c", 1)]);
    ledger
}

/// What a dishonest node does with one item of a response.
#[derive(Debug, Clone, Copy)]
enum Edit {
    Omit,
    Repeat,
    /// Swaps the item with the next one, or the last item with the first one.
    Move,
}

impl Edit {
    const ALL: [Edit; 3] = [Edit::Omit, Edit::Repeat, Edit::Move];

    fn apply<T: Clone>(self, items: &mut Vec<T>, is_target: impl FnMut(&T) -> bool) {
        let Some(position) = items.iter().position(is_target) else {
            return;
        };
        let next = (position + 1) % items.len();
        match self {
            Edit::Omit => drop(items.remove(position)),
            Edit::Repeat => items.insert(position, items[position].clone()),
            Edit::Move => items.swap(position, next),
        }
    }
}

/// Makes the node sign lists of names that `edit` has changed.
fn edit_names(node: &Node, edit: impl Fn(&mut Vec<Bytes>) + Send + 'static) {
    node.hook(move |backend, request: v1::ListNamesRequest| {
        let mut response = backend.list_names(request.clone())?;
        edit(&mut response.name_hashes);
        let ledger = &backend.ledger;
        let root = log::root(&ledger.state, &TreeId::LEDGER, request.tree_size).unwrap();
        Ok(names::sign(
            &key(backend.member),
            &ledger.chain.id,
            &root,
            &request,
            response,
        ))
    });
}

/// Makes the node change the proof of the last page in the log of `HEALTH`.
fn edit_log_proof(node: &Node, edit: impl Fn(&mut v1::MapReceipt) + Send + 'static) {
    node.hook(move |backend, request: v1::GetMapProofRequest| {
        let is_log = request.namespace == author_log::NAMESPACE && request.key == public(HEALTH);
        let mut response = backend.get_map_proof(request)?;
        if is_log {
            edit(response.receipt.as_mut().unwrap());
        }
        Ok(response)
    });
}

fn edit_log_page(node: &Node, edit: impl Fn(&mut v1::AuthorLogPage) + Send + 'static) {
    edit_log_proof(node, move |receipt| {
        let proof = receipt.proof.as_mut().unwrap();
        let mut page = canonical::decode(&proof.value).unwrap();
        edit(&mut page);
        proof.value = canonical::encode(&page);
    });
}

fn list_line(flags: &str) -> String {
    format!("kv list --author {} {flags}", id(HEALTH))
        .trim_end()
        .to_owned()
}

/// The listed names, the number of withheld names, and the evidence.
fn listed(node: &Node, flags: &str) -> Value {
    let listing = json(&node.args(&words(&list_line(flags))));
    json!([
        column(&listing, "name"),
        listing["withheld"],
        listing["rests_on"],
        listing["proven_from_leaf"]
    ])
}

fn complete_listing() -> Value {
    json!(["a b c", 1, "log", 0])
}

/// The flag with which a command asks `liar` first.
fn both(liar: &Node, honest: &Node) -> String {
    format!("--node {},{}", liar.url, honest.url)
}

/// Expects a watch to fail with `code`. Until then, it may only deliver the first changes, and never "current".
fn watch_fails(node: &Node, flags: &str, code: i32) {
    let done = cairn(&node.args(&words(&watch_line(HEALTH, flags))))
        .assert()
        .code(code);
    let printed = stdout_of(&done);
    let delivered = Vec::from_iter(
        printed
            .lines()
            .map(|line| serde_json::from_str::<Value>(line).unwrap()),
    );
    assert!(delivered.len() < CHANGES.len(), "{printed}");
    assert_eq!(summary(&delivered), CHANGES[..delivered.len()]);
}

#[test]
fn one_honest_node_proves_both_without_the_log() {
    let node = Node::start(&ledger());
    assert_eq!(listed(&node, ""), complete_listing());
    let all = changes(&node, HEALTH, "");
    assert_eq!(summary(&all), CHANGES);
    assert_eq!(
        json!([all[3]["rests_on"], all[3]["proven_from_leaf"]]),
        json!(["log", 0])
    );
    assert!(node.requests::<v1::ListEntriesRequest>().is_empty());
    assert!(node.requests::<v1::ListLeavesRequest>().is_empty());
}

#[test]
fn a_listing_fails_if_the_only_node_omits_repeats_or_moves_any_name() {
    let ledger = ledger();
    let liar = Node::start(&ledger);
    let honest = Node::start(&ledger).of_member(2);
    for name in NAMES {
        for edit in Edit::ALL {
            println!("{edit:?} {name}");
            let target = name_hash(&public(HEALTH), name).to_bytes();
            edit_names(&liar, move |names| {
                edit.apply(names, |name| *name == target)
            });
            // The flag is only about the time before edition 11.
            fails(&liar.args(&words(&list_line("--trust-one-index"))), 10);
            assert_eq!(listed(&liar, &both(&liar, &honest)), complete_listing());
        }
    }
}

#[test]
fn a_name_of_another_author_with_the_same_number_does_not_fill_the_gap() {
    let mut ledger = ledger();
    record_approved_result(&mut ledger);
    let liar = Node::start(&ledger);
    // A transaction numbers its new names in the order of their hashes.
    let foreign = ["batch", "batch!"].map(|name| name_hash(&public(LABORATORY), name));
    let first = foreign[0].min(foreign[1]).to_bytes();
    edit_names(&liar, move |names| names[0] = first.clone());
    fails(&liar.args(&words(&list_line(""))), 10);
}

#[test]
fn a_watch_fails_if_the_only_node_omits_repeats_or_moves_any_entry() {
    let ledger = ledger();
    let honest = Node::start(&ledger).of_member(2);
    let with_false_entries = Node::start(&ledger);
    let with_false_page = Node::start(&ledger);
    for target in 0..3 {
        for edit in Edit::ALL {
            println!("{edit:?} leaf {target}");
            with_false_entries.hook(move |backend, request: v1::BatchGetEntriesRequest| {
                let mut response = backend.batch_get_entries(request)?;
                edit.apply(&mut response.entries, |entry| entry.leaf_index == target);
                Ok(response)
            });
            edit_log_page(&with_false_page, move |page| {
                edit.apply(&mut page.leaf_indexes, |leaf| *leaf == target);
                page.kinds
                    .resize(page.leaf_indexes.len(), EntryKind::Transaction.into());
                page.count = page.leaf_indexes.len() as u64;
            });
            for liar in [&with_false_entries, &with_false_page] {
                watch_fails(liar, "--trust-one-index", 10);
                assert_eq!(
                    summary(&changes(liar, HEALTH, &both(liar, &honest))),
                    CHANGES
                );
            }
        }
    }
}

#[test]
fn neither_a_false_nor_an_earlier_count_hides_the_last_name() {
    let mut ledger = Ledger::current();
    write(&mut ledger, &[("a", 1)]);
    write(&mut ledger, &[("b", 1), ("x!", 1)]);
    let earlier = ledger.map_receipt(author_log::NAMESPACE, &public(HEALTH));
    write(&mut ledger, &[("a", 2), ("c", 1)]);
    let honest = Node::start(&ledger).of_member(2);
    let liar = Node::start(&ledger);
    edit_names(&liar, |names| names.truncate(3));

    edit_log_page(&liar, |page| page.names = 3);
    fails(&liar.args(&words(&list_line(""))), 10);
    assert_eq!(listed(&liar, &both(&liar, &honest)), complete_listing());

    // This proof is valid, but is older than the node's own checkpoint.
    edit_log_proof(&liar, move |receipt| *receipt = earlier.clone());
    fails(&liar.args(&words(&list_line("--timeout 2"))), 1);
    watch_fails(&liar, "--timeout 2", 1);
    assert_eq!(listed(&liar, &both(&liar, &honest)), complete_listing());
    assert_eq!(
        summary(&changes(&liar, HEALTH, &both(&liar, &honest))),
        CHANGES
    );
}

#[test]
fn a_listing_that_may_be_incomplete_says_so_and_proves_only_the_names_with_its_prefix() {
    let mut ledger = Ledger::current();
    write(
        &mut ledger,
        &[("a/1", 1), ("a/2", 1), ("a/3!", 1), ("b/1", 1)],
    );
    let node = Node::start(&ledger);
    let flags = "--prefix a/ --allow-incomplete";
    assert_eq!(
        listed(&node, flags),
        json!(["a/1 a/2", 0, "one-index", null])
    );
    let requests = node.requests::<v1::BatchGetValuesRequest>();
    assert_eq!(
        requests
            .iter()
            .map(|request| request.name_hashes.len())
            .sum::<usize>(),
        2
    );
    assert!(node.requests::<v1::ListNamesRequest>().is_empty());

    node.hook(|_, _: v1::ListPublicNamesRequest| {
        let names = ["a/0", "a/2"].map(str::to_owned).into();
        Ok(v1::ListPublicNamesResponse { names })
    });
    assert_eq!(listed(&node, flags), json!(["a/2", 0, "one-index", null]));
    assert_eq!(
        listed(&node, "--prefix a/"),
        json!(["a/1 a/2", 1, "log", 0])
    );
}

/// Changes to edition 11, and returns the leaf with which the authors' logs begin.
fn upgrade(ledger: &mut Ledger) -> u64 {
    let change = v1::RulesChange {
        rules_version: 11,
        from_height: ledger.header().height + 2,
    };
    ledger.submit(EntryKind::RulesChange, &OFFICES, &[], &change);
    ledger.block(Vec::new());
    ledger.header().tree_size
}

#[test]
fn a_listing_of_an_upgraded_ledger_says_from_which_leaf_it_is_proven() {
    let mut ledger = edition_10();
    write(&mut ledger, &[("a", 1), ("b", 1)]);
    assert_eq!(
        listed(&Node::start(&ledger), ""),
        json!(["a b", 0, "log", null])
    );
    let start = upgrade(&mut ledger);
    write(&mut ledger, &[("a", 2), ("c", 1)]);
    let node = Node::start(&ledger);
    let second = Node::start(&ledger).of_member(2);
    for (flags, rests_on) in [
        ("", "log"),
        ("--trust-one-index", "one-index"),
        (&both(&node, &second)[..], "two-indexes"),
    ] {
        assert_eq!(listed(&node, flags), json!(["a b c", 0, rests_on, start]));
    }
    let trusting = list_line("--trust-one-index");
    let table = stdout_of(&cairn(&node.args(&words(&trusting))).assert().success());
    has_all(
        &table,
        &[&format!("from leaf {start} on"), "unless one institution"],
    );

    let omit = |name| {
        let omitted = name_hash(&public(HEALTH), name).to_bytes();
        edit_names(&node, move |names| names.retain(|name| *name != omitted));
    };
    omit("b");
    assert_eq!(
        listed(&node, "--trust-one-index"),
        json!(["a c", 0, "one-index", start])
    );
    assert_eq!(listed(&node, ""), json!(["a b c", 0, "log", start]));
    omit("c");
    fails(&node.args(&words(&trusting)), 10);
}

#[test]
fn a_watch_crosses_the_upgrade_and_many_pages_and_resumes_before_a_notice() {
    // This office also records the documents of `grow`, which fill 17 pages of its log.
    let office = OFFICES[3];
    let record = |ledger: &mut Ledger, writes: &[(&str, u64)]| {
        let entry = signed(ledger, office, &[office], writes);
        ledger.record(entry);
    };
    let mut ledger = edition_10();
    record(&mut ledger, &[("a", 1), ("x!", 1)]);
    let start = upgrade(&mut ledger);
    for version in 2..=4 {
        record(&mut ledger, &[("a", version)]);
        ledger.grow(36);
    }
    erase_all(&mut ledger);
    record(&mut ledger, &[("a", 5)]);
    let expected = [
        "write ?=erased a=v1",
        "write a=v2",
        "write a=v3",
        "write a=v4",
        "erasure ?=erased",
        "write a=v5",
        "current",
    ];

    let node = Node::start(&ledger);
    let evidence = |changes: &[Value]| {
        let current = changes.last().unwrap();
        json!([current["rests_on"], current["proven_from_leaf"]])
    };
    let all = changes(&node, office, "--trust-one-index");
    assert_eq!(summary(&all), expected);
    assert_eq!(evidence(&all), json!(["one-index", start]));
    let requests = node.requests::<v1::BatchGetEntriesRequest>();
    assert_eq!(
        requests
            .iter()
            .map(|request| request.leaf_indexes.len())
            .sum::<usize>(),
        6
    );

    // The erasure makes the watch read the restricted version from before the upgrade again.
    let rest = changes(
        &node,
        office,
        &format!("--trust-one-index {}", after(&all[2])),
    );
    assert_eq!(summary(&rest), expected[3..]);
    assert_eq!(evidence(&rest), json!(["one-index", start]));
    let rest = changes(&node, office, &after(&all[4]));
    assert_eq!(summary(&rest), expected[5..]);
    assert_eq!(evidence(&rest), json!(["log", start]));
    assert!(node.requests::<v1::ListEntriesRequest>().is_empty());
}
