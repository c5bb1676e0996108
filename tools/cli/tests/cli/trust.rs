//! Trust files: shown, and replaced only by newer ones of the same ledger.

use std::fs;

use crate::command::{fails, json};
use crate::fake::Node;
use crate::scene::Scene;
use crate::scene::city::trust_file;
use crate::scene::codes::{DAY, code};

#[test]
fn a_trust_file_is_shown_with_whom_it_trusts_and_until_when() {
    let city = Scene::city();
    let shown = json(&["trust", "show", &city.trust()]);
    assert_eq!(shown["not_after_ms"], city.start() + 30 * DAY);
    assert_eq!(shown["ledgers"][0]["chain_id"], city.id());
    let members = shown["ledgers"][0]["members"].as_array().unwrap();
    assert_eq!(members.len(), 4);
    let proof = city.write("a.proof", Scene::with_document().entry_proof(4));
    let stderr = fails(&["trust", "show", &proof], 10);
    assert!(stderr.contains("no trust file"), "{stderr}");
}

#[test]
fn a_gate_updates_its_trust_file_only_with_a_valid_newer_one() {
    let city = Scene::city();
    let gate = city.trust();
    let file_of = |name: &str, scene: &Scene, blocks, after_ms: u64| {
        let ledger = scene.later(blocks, scene.start() + after_ms);
        city.write(name, trust_file(&ledger))
    };
    let update = ["trust", "update", "--trust", &gate];
    let newer = file_of("newer", &city, 4, DAY);
    let shown = json(&[&update[..], &[&newer]].concat());
    assert_eq!(
        shown["ledgers"][0]["height"],
        city.ledger.header().height + 4
    );
    let installed = fs::read(&gate).unwrap();
    assert_eq!(installed, fs::read(&newer).unwrap());
    // A second update changes nothing.
    json(&[&update[..], &[&newer]].concat());

    let older = file_of("older", &city, 3, DAY);
    let fork = file_of("fork", &city, 4, 2 * DAY);
    let young = file_of("young", &city, 5, 0);
    let other = file_of("other", &Scene::city(), 8, 2 * DAY);
    for (file, code, expected) in [
        (older, 1, "keep it"),
        (fork, 12, "a fork of the ledger"),
        (young, 12, "a fork of the ledger"),
        (other, 10, "of the ledger"),
        (
            city.write("cut", &installed[..installed.len() - 9]),
            10,
            "cut short",
        ),
    ] {
        let stderr = fails(&[&update[..], &[&file]].concat(), code);
        assert!(stderr.contains(expected), "{stderr}");
        assert_eq!(fs::read(&gate).unwrap(), installed, "{file}");
    }
}

#[test]
fn another_citys_ledger_is_added_from_its_own_file() {
    let (city, nanjing) = (Scene::city(), Scene::city());
    let (out, theirs) = (city.path("both.trust"), nanjing.trust());
    let args = [
        "trust", "export", "--out", &out, "--with", &theirs, "--days", "7",
    ];
    let shown = json(&city.node().args(&args));
    assert_eq!(shown["ledgers"][1]["chain_id"], nanjing.id());
    assert_eq!(shown["not_after_ms"], city.start() + 7 * DAY);
}

#[test]
fn a_rejection_that_the_map_does_not_hold_is_not_exported() {
    let city = Scene::city();
    let (rejection, out) = (format!("suzhou/{}", code(7)), city.path("gate.trust"));
    let args = ["trust", "export", "--out", &out, "--rejection", &rejection];
    let stderr = fails(&city.node().args(&args), 3);
    assert!(stderr.contains("by suzhou is not recorded"), "{stderr}");
    assert!(!std::path::Path::new(&out).exists());
}

#[test]
fn an_update_never_lengthens_the_lifetime_nor_shortens_it_for_good() {
    let city = Scene::city();
    let (gate, brought) = (city.trust(), city.path("brought.trust"));
    let mut ledger = city.ledger.clone();
    for (day, days, ends) in [(1, "366", 31), (30, "2", 32), (31, "30", 61)] {
        ledger.advance_to(city.start() + day * DAY);
        let export = ["trust", "export", "--out", &brought, "--days", days];
        json(&Node::start(&ledger).args(&export));
        let shown = json(&["trust", "update", &brought, "--trust", &gate]);
        assert_eq!(shown["not_after_ms"], city.start() + ends * DAY);
        assert_eq!(shown["notices"][0]["reason"] == "LIFETIME_KEPT", day == 1);
    }
}

#[test]
fn an_export_removes_a_ledger_only_on_purpose_and_keeps_the_higher_block() {
    let (city, nanjing) = (Scene::city(), Scene::city());
    let (out, theirs) = (city.path("both.trust"), nanjing.trust());
    let export = ["trust", "export", "--out", &out, "--with", &theirs];
    let ahead = json(&Node::start(&city.later(2, city.start())).args(&export));
    assert!(ahead["notices"].is_null());
    let both = fs::read(&out).unwrap();
    let stderr = fails(&city.node().args(&export[..4]), 1);
    assert!(stderr.contains("add --replace-ledgers"), "{stderr}");
    assert_eq!(fs::read(&out).unwrap(), both);
    assert_eq!(
        json(&city.node().args(&export))["ledgers"],
        ahead["ledgers"]
    );

    let remove = [&export[..4], &["--replace-ledgers"]].concat();
    let shown = json(&city.node().args(&remove));
    assert_eq!(shown["ledgers"][0], ahead["ledgers"][0]);
    assert_eq!(shown["notices"][0]["reason"], "NODES_BEHIND");
    assert_eq!(shown["notices"][1]["reason"], "LEDGER_REMOVED");
}

#[test]
fn an_export_accepts_another_history_of_another_ledger_only_on_purpose() {
    let (city, nanjing) = (Scene::city(), Scene::city());
    let (out, theirs) = (city.path("both.trust"), nanjing.path("theirs.trust"));
    let their_history = |after_ms| {
        let _ = fs::remove_file(&theirs);
        let node = Node::start(&nanjing.later(2, nanjing.start() + after_ms));
        json(&node.args(&["trust", "export", "--out", &theirs]));
    };
    let node = city.node();
    let export = node.args(&["trust", "export", "--out", &out, "--with", &theirs]);
    their_history(1_000);
    json(&export);
    let first = fs::read(&out).unwrap();

    their_history(2_000);
    let stderr = fails(&export, 1);
    assert!(stderr.contains("contradicts"), "{stderr}");
    assert_eq!(fs::read(&out).unwrap(), first);
    let shown = json(&[&export[..], &["--replace-ledgers"]].concat());
    assert_eq!(shown["notices"][0]["reason"], "LEDGER_REPLACED");
}
