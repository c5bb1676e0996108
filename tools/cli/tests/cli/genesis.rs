//! Genesis files: created from a plan, and rejected if the plan is invalid.

use std::fs;
use std::path::Path;

use serde_json::Value;

use crate::command::{cairn, fails, json, plan, stderr_of, stdout_of};

/// Creates a genesis from a plan.
fn genesis(folder: &Path, plan: &str, name: &str) -> assert_cmd::assert::Assert {
    let (plan_file, out) = (folder.join("plan.toml"), folder.join(name));
    fs::write(&plan_file, plan).unwrap();
    let [plan_file, out] = [&plan_file, &out].map(|path| path.to_str().unwrap());
    cairn(&[
        "genesis", "new", "--plan", plan_file, "--out", out, "-o", "json",
    ])
    .assert()
}

#[test]
fn a_genesis_is_made_shown_checked_and_pinned() {
    let folder = tempfile::tempdir().unwrap();
    let plan = plan(folder.path(), "threshold = 3");
    let assert = genesis(folder.path(), &plan, "genesis.bin").success();
    let made: Value = serde_json::from_slice(&assert.get_output().stdout).unwrap();
    assert_eq!(made["members"], 4);
    let policy = serde_json::json!({"threshold": 3, "min_roles": 2, "detect_only": false});
    assert_eq!(made["policy"], policy);

    let file = folder.path().join("genesis.bin");
    let file = file.to_str().unwrap();
    let shown = json(&["genesis", "show", file]);
    assert_eq!(shown["chain_id"], made["chain_id"]);
    assert_eq!(shown["members"][3]["role"], "institute");
    assert_eq!(shown["limits"]["max_entry_bytes"], 1 << 20);
    let id = made["chain_id"].as_str().unwrap();
    json(&["genesis", "check", file, "--chain-id", id]);
    json(&["genesis", "show", file, "--chain-id", id]);
    let other = "5c".repeat(32);
    let refusal = fails(&["genesis", "show", file, "--chain-id", &other], 10);
    assert!(
        refusal.contains(id) && refusal.contains(&other),
        "{refusal}"
    );
    let mut with_variable = crate::command::cairn(&["genesis", "show", file]);
    with_variable
        .env("CAIRN_CHAIN_ID", other)
        .assert()
        .success();
    fails(
        &["genesis", "check", file, "--chain-id", &"5c".repeat(32)],
        10,
    );

    let again = genesis(folder.path(), &plan, "genesis.bin").code(1);
    let stderr = stderr_of(&again);
    assert!(stderr.contains("exists already"), "{stderr}");
    fs::write(file, b"damaged").unwrap();
    assert!(fails(&["genesis", "check", file], 1).contains("is not a valid genesis"));
}

#[test]
fn institutions_hand_each_other_cards_and_type_no_hex() {
    let folder = tempfile::tempdir().unwrap();
    let at = |name: &str| folder.path().join(name).to_str().unwrap().to_owned();
    let mut args = vec!["genesis", "new", "--name", "Housing", "--threshold", "3"];
    let cards = ["notary", "government", "institute"].map(|role| {
        let keys = [
            ("network", "--network"),
            ("cosign", "--cosign"),
            ("seed", "--seed"),
            ("author", "--office"),
        ];
        let mut card: Vec<String> = ["key", "card", "--institution", role, "--role", role]
            .map(str::to_owned)
            .into();
        for (purpose, flag) in keys {
            let file = at(&format!("{role}-{purpose}.key"));
            json(&["key", "new", "--purpose", purpose, "--out", &file]);
            card.extend([flag.to_owned(), file]);
        }
        let file = at(&format!("{role}.card"));
        let address = format!("{role}.example:7000");
        card.extend(["--address", &address, "--out", &file].map(str::to_owned));
        let card: Vec<&str> = card.iter().map(String::as_str).collect();
        json(&card);
        assert!(fails(&card, 1).contains("exists"), "a card is not replaced");
        file
    });
    for card in &cards {
        args.extend(["--card", card]);
    }
    let out = at("genesis.bin");
    args.extend(["--out", &out]);
    let brief = json(&args);
    let shown = json(&["genesis", "show", &out, "--card", &cards[0]]);
    assert_eq!(shown["losses"], brief["losses"]);
    for command in ["show", "check"] {
        let printed = stdout_of(&cairn(&["genesis", command, &out]).assert().success());
        for words in ["institute is final", "another member", "detect_only"] {
            assert!(printed.contains(words), "{printed}");
        }
    }
    assert_eq!(shown["spoken"].as_str().unwrap().len(), 6 * 5 + 5);
    for (number, role) in ["notary", "government", "institute"].iter().enumerate() {
        let member = &shown["members"][number];
        assert_eq!(member["raft_id"], number + 1);
        assert_eq!(member["institution"], *role);
        let office = member["office_key"].as_str().unwrap();
        let authors = shown["authors"].as_array().unwrap();
        assert!(authors.iter().any(|author| author["public_key"] == office));
    }
    let exchanged = [
        "key",
        "card",
        "--institution",
        "x",
        "--role",
        "notary",
        "--address",
        "x:1",
    ];
    let (network, cosign) = (at("notary-network.key"), at("notary-cosign.key"));
    let (seed, office) = (at("notary-seed.key"), at("notary-author.key"));
    let out = at("x.card");
    let files = [
        "--network",
        &cosign,
        "--cosign",
        &network,
        "--seed",
        &seed,
        "--office",
        &office,
        "--out",
        &out,
    ];
    let stderr = fails(&[&exchanged[..], &files].concat(), 1);
    assert!(stderr.contains("swapped"), "{stderr}");
}

#[test]
fn a_policy_that_one_institution_can_break_is_rejected_with_the_two_sets() {
    let folder = tempfile::tempdir().unwrap();
    let weak = plan(folder.path(), "threshold = 2");
    let assert = genesis(folder.path(), &weak, "weak.bin").code(1);
    let stderr = stderr_of(&assert);
    assert!(
        stderr.contains("alone could get two conflicting checkpoints"),
        "{stderr}"
    );
    assert_eq!(stderr.matches("by [Institution").count(), 2, "{stderr}");
    assert!(!folder.path().join("weak.bin").exists());

    let explicit = weak.replace("threshold = 2", "threshold = 2\ndetect_only = true");
    let assert = genesis(folder.path(), &explicit, "weak.bin").success();
    let made: Value = serde_json::from_slice(&assert.get_output().stdout).unwrap();
    assert_eq!(made["policy"]["detect_only"], true);
}

#[test]
fn a_plan_with_an_unknown_key_is_rejected_by_name() {
    let folder = tempfile::tempdir().unwrap();
    let plan = plan(folder.path(), "treshold = 3");
    let assert = genesis(folder.path(), &plan, "genesis.bin").code(1);
    let stderr = stderr_of(&assert);
    assert!(stderr.contains("treshold"), "{stderr}");
    assert!(stderr.contains("plan.toml"), "{stderr}");
}
