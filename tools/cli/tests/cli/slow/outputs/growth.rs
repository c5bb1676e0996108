//! Daily work receives no more bytes from an old ledger than from a new one.
//!
//! This walks all reading commands and the desk's pages. `scene::live` checks the commands that write.

use std::collections::BTreeMap;
use std::path::Path;
use std::thread;

use super::commands::RUNS;
use super::names::Names;
use super::{files, ledger};
use crate::command::cairn;
use crate::desk::{self, Desk};
use crate::fake::genesis::{SHOP, public};
use crate::fake::{Ledger, Node, Traffic};
use crate::scene::Scene;
use crate::scene::city::pass;

/// The beginnings of what exists to read everything.
const READ_EVERYTHING: &[&str] = &[
    "audit replay",
    "tlog mirror",
    "entry list --limit 1000",
    "author list --no-index",
    "kv list --author Authority --no-index",
    "kv watch --author Authority --no-index",
];
/// Further runs beside those whose outputs are stored.
const SEARCHES: &[&str] = &[
    "author list --no-index",
    "entry list --kind status-order,appeal",
    "entry list --subject {document-hash}",
    "entry list --author {authority} --since 2020-01-01",
];
/// Proofs get a few hashes longer. The added entries have 200 kB.
fn has_grown(before: usize, after: usize) -> bool {
    after > before + before / 2 + 4_000
}

#[test]
fn only_what_exists_to_read_everything_receives_more_after_unrelated_entries() {
    let mut names = Names::default();
    let [mut new, _] = ledger::forked(ledger::record(&mut names));
    names.put("shop", hex::encode(public(SHOP)));
    names.put("pass", pass(&new, 6).to_text());
    new.grow(5);
    let mut old = new.clone();
    old.grow(80);
    let (before, after) = thread::scope(|scope| {
        let after = scope.spawn(|| received(old, &names));
        (received(new, &names), after.join().unwrap())
    });
    assert!(before.values().filter(|bytes| **bytes > 0).count() > 70);
    let grown: Vec<_> = before
        .iter()
        .map(|(what, bytes)| (what, *bytes, after[what]))
        .filter(|it| has_grown(it.1, it.2))
        .collect();
    let unlisted = grown.iter().filter(|it| {
        !READ_EVERYTHING
            .iter()
            .any(|listed| it.0.starts_with(listed))
    });
    let outdated = READ_EVERYTHING
        .iter()
        .filter(|listed| !grown.iter().any(|it| it.0.starts_with(*listed)));
    assert_eq!(
        (Vec::from_iter(unlisted), Vec::from_iter(outdated)),
        (vec![], vec![])
    );
}

/// The bytes that each command and page receives from the nodes of two institutions.
fn received(mut ledger: Ledger, names: &Names) -> BTreeMap<String, usize> {
    let (traffic, scene, mut received) = (
        Traffic::default(),
        Scene::of(ledger.clone()),
        BTreeMap::new(),
    );
    let nodes = [Node::start, Node::for_auditors]
        .map(|start| [1, 2].map(|member| traffic.beside(&start(&ledger), member)));
    let [public, auditors] = nodes
        .each_ref()
        .map(|[one, other]| format!("{},{}", one.url, other.url));
    files::write(Path::new(&scene.path("")), &mut ledger, names);
    let runs = RUNS
        .iter()
        .map(|run| format!("{} {}", run.command, run.arguments));
    for line in runs.chain(SEARCHES.iter().map(ToString::to_string)) {
        let arguments = names.arguments(&line.trim_end().replace("{auditors}", &auditors));
        let mut cairn = cairn(&arguments.iter().map(String::as_str).collect::<Vec<_>>());
        cairn
            .env("CAIRN_NODE", &public)
            .env("CAIRN_CHAIN_ID", names.get("chain"));
        cairn.current_dir(scene.path("")).output().unwrap();
        received.insert(line, traffic.take());
    }

    let keys = [
        "notary",
        "government",
        "organiser",
        "registrar",
        "authority",
    ]
    .map(|name| scene.key(name));
    desk::folder(&scene, &keys.each_ref().map(String::as_str));
    let (desk, mut open) = (Desk::start(&scene, &public), vec!["/".to_owned()]);
    while let Some(path) = open.pop() {
        if received.contains_key(&path) {
            continue;
        }
        let page = desk.settled(&path);
        received.insert(path, traffic.take());
        let links = page
            .split("<a ")
            .skip(1)
            .filter_map(|rest| rest.split_once("href=\"")?.1.split(['"', '#']).next());
        open.extend(
            links
                .filter(|link| link.starts_with('/') && !link.contains("/file"))
                .map(str::to_owned),
        );
    }
    assert!(
        ["/codes", "/lottery/"]
            .iter()
            .all(|page| received.keys().any(|path| path.starts_with(page)))
    );
    received
}

#[test]
fn the_state_of_a_lottery_shows_that_its_only_index_hides_an_entry_and_no_index_changes_its_record()
{
    let mut names = Names::default();
    let scene = Scene::of(ledger::record(&mut names));
    let (liar, id) = (
        crate::search::indexes::hiding(scene.node()),
        names.get("objected"),
    );
    for command in ["recompute", "objections"] {
        let output = cairn(&liar.args(&["lottery", command, id, "-o", "json"]))
            .output()
            .unwrap();
        assert!(
            String::from_utf8_lossy(&output.stderr).contains("INVALID_PROOF"),
            "{output:?}"
        );
    }
    let [indexed, scanned] = [scene.node(), scene.node().without_index()].map(|node| {
        let path = scene.path(node.url.rsplit(':').next().unwrap());
        crate::command::json(&node.args(&["lottery", "export", id, "--out", &path]));
        (
            std::fs::read(path).unwrap(),
            crate::command::json(&node.args(&["lottery", "objections", id])),
        )
    });
    assert_eq!(indexed, scanned);
}
