//! A mirror whose folder has lost or damaged files.

use std::fs;
use std::mem::swap;
use std::path::Path;

use cairn_proto::v1;
use serde_json::Value;

use crate::command::{cairn, fails, json, stderr_of, stdout_of};
use crate::fake::node::Rpc;
use crate::fake::{Ledger, Node};
use crate::scene::Scene;

fn add_entries(scene: &mut Scene, texts: impl Iterator<Item = String>) {
    for text in texts {
        let entry = scene.evidence(&text);
        scene.ledger.record(entry);
    }
}

#[test]
fn a_mirror_fetches_the_tiles_that_it_lost_and_still_notices_another_log() {
    let mut scene = Scene::of(Ledger::current());
    add_entries(&mut scene, (0..257).map(|n| n.to_string()));
    let mut other = Scene::of(scene.ledger.clone());
    add_entries(&mut scene, ["a"].map(str::to_owned).into_iter());
    let (node, folder) = (scene.node(), scene.path("mirror"));
    let mirror = |node: &Node, more: &[&str]| {
        let args = [&["tlog", "mirror", &folder], more].concat();
        json(&node.args(&args))["new_files"].clone()
    };
    assert_eq!(mirror(&node, &[]), 5);
    let tile = |name: &str| Path::new(&folder).join("tile").join(name);

    for name in [
        "entries/000",
        "entries/001.p/2",
        "0/000",
        "0/001.p/2",
        "1/000.p/1",
    ] {
        let whole = fs::read(tile(name)).unwrap();
        let mut flipped = whole.clone();
        flipped[20] ^= 1;
        for (damaged, flags) in [
            (None, &[][..]),
            (Some(Vec::new()), &[]),
            (Some(flipped), &["--verify"]),
        ] {
            match damaged {
                None => fs::remove_file(tile(name)).unwrap(),
                Some(bytes) => fs::write(tile(name), bytes).unwrap(),
            }
            assert_ne!(mirror(&node, flags), 0, "{name}");
            assert_eq!(fs::read(tile(name)).unwrap(), whole, "{name}");
        }
    }
    assert_eq!(mirror(&node, &["--verify"]), 0);

    // Neither needs the last tile of the mirror's own checkpoint.
    fs::remove_file(tile("0/001.p/2")).unwrap();
    add_entries(&mut other, ["b", "c"].map(str::to_owned).into_iter());
    fails(&other.node().args(&["tlog", "mirror", &folder]), 12);
    add_entries(&mut scene, ["d", "e"].map(str::to_owned).into_iter());
    assert_eq!(mirror(&scene.node(), &[]), 2);
}

#[test]
fn a_mirror_passes_over_a_node_that_knows_less() {
    let mut scene = Scene::of(Ledger::current());
    add_entries(&mut scene, ["a"].map(str::to_owned).into_iter());
    let behind = scene.node();
    add_entries(&mut scene, ["b"].map(str::to_owned).into_iter());
    let (healthy, folder, id) = (scene.node(), scene.path("mirror"), scene.id());
    let both = format!("{},{}", behind.url, healthy.url);
    let mirror = |nodes| {
        [
            "tlog",
            "mirror",
            &folder,
            "--chain-id",
            &id,
            "--node",
            nodes,
        ]
    };
    let size = json(&mirror(&healthy.url))["tree_size"].clone();
    assert_eq!(json(&mirror(&both))["tree_size"], size);
    assert!(fails(&mirror(&behind.url), 1).contains("NODE_BEHIND"));
}

/// Lets the node answer one kind of request from another ledger than its own.
fn answer_from<R: Rpc>(node: &Node, mut ledger: Ledger) {
    node.hook(move |backend, request: R| {
        swap(&mut backend.ledger, &mut ledger);
        let answer = request.answer(backend);
        swap(&mut backend.ledger, &mut ledger);
        answer
    });
}

#[test]
fn a_mirror_says_when_certified_leaves_are_not_published_yet() {
    let mut scene = Scene::of(Ledger::current());
    add_entries(&mut scene, ["a"].map(str::to_owned).into_iter());
    let late = scene.node();
    add_entries(&mut scene, ["b", "c"].map(str::to_owned).into_iter());
    answer_from::<v1::GetCheckpointRequest>(&late, scene.ledger.clone());
    answer_from::<v1::GetConsistencyProofRequest>(&late, scene.ledger.clone());
    let folder = scene.path("mirror");
    let mirror = ["tlog", "mirror", &folder, "-o", "json"];
    for (node, published) in [(late, 1), (scene.node(), 3)] {
        let done = cairn(&node.args(&mirror)).assert().success();
        let notes = stderr_of(&done);
        assert_eq!(notes.contains("mirror is behind"), published < 3, "{notes}");
        let mirrored: Value = serde_json::from_str(&stdout_of(&done)).unwrap();
        assert_eq!(mirrored["tree_size"], published);
        assert_eq!(mirrored["certified_size"], 3);
    }
}
