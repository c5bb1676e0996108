//! What operators expect of any program: versions, completion, man pages, JSON; and the testnet's
//! commands.

use std::process::Command;

use cairn_testnet::{TestFolder, test_command, until};
use serde_json::Value;

use super::{program, says, with_members, without_ledger};
use crate::{printed, testnet};

fn run(name: &str, args: &[&str]) -> String {
    let output = program(name).args(args).output().unwrap();
    assert!(output.status.success(), "{}", printed(&output));
    printed(&output)
}

#[test]
fn status_fails_until_the_cluster_has_a_leader() {
    let mut rig = without_ledger();
    let founders = (1..=3).map(|machine| rig.init(machine, "")).collect();
    rig.start_founders(founders, "");
    until("ledger   no leader: block 0", || rig.refused("status"));
    let output = rig.cairn("status -o json");
    let status: Value = serde_json::from_slice(&output.stdout).unwrap();
    assert_eq!(output.status.code(), Some(1));
    assert_eq!(status["healthy"], false);
    assert_eq!(status["ledger"]["has_leader"], false);
    rig.is_refused_as("NO_LEADER", "status");

    rig.bootstrap();
    until("exit status: 0", || rig.cairn("status").status.to_string());
    let status = rig.json("status");
    assert_eq!(status["healthy"], true);
    assert_eq!(status["ledger"]["has_leader"], true);
}

#[test]
fn both_programs_have_their_commit_completion_and_man_pages() {
    let folder = tempfile::tempdir().unwrap();
    for (name, page) in [
        ("cairn", "cairn-member-init.1"),
        ("cairn-node", "cairn-node-doctor.1"),
    ] {
        let version = run(name, &["--version"]);
        let expected = format!("{name} {} (", env!("CARGO_PKG_VERSION"));
        assert!(version.starts_with(&expected), "{version}");
        let script = folder.path().join("completion");
        std::fs::write(&script, run(name, &["completion", "bash"])).unwrap();
        let complete = format!(
            "source \"$0\"; COMP_WORDS=({name} compl); COMP_CWORD=1; \
             $(complete -p {name} | sed -E 's/.*-F ([^ ]+).*/\\1/') {name} compl {name}; echo \"${{COMPREPLY[@]}}\""
        );
        let output = Command::new("bash")
            .args(["-c", &complete])
            .arg(&script)
            .output()
            .unwrap();
        assert_eq!(printed(&output).trim(), "completion");
        run(name, &["man", folder.path().to_str().unwrap()]);
        assert!(
            std::fs::read_to_string(folder.path().join(page))
                .unwrap()
                .contains(".SH OPTIONS")
        );
    }
    for command in ["status", "doctor"] {
        let help = run("cairn-node", &[command, "-h"]);
        assert!(
            help.contains("--config") && help.contains("--output"),
            "{help}"
        );
        assert!(
            !help.contains("--peer") && !help.contains("--joining"),
            "{help}"
        );
    }
    assert!(run("cairn-node", &["run", "-h"]).contains("--joining"));
}

#[test]
fn status_and_doctor_print_json_whether_the_node_runs_or_not() {
    let mut rig = with_members(3);
    let first = rig.log(2).lines().next().unwrap().to_owned();
    assert!(
        first.contains(env!("CARGO_PKG_VERSION")) && first.contains("member=2"),
        "{first}"
    );
    let status = rig.node_json(2, "status");
    assert_eq!(
        (&status["raft_id"], &status["standing"]),
        (&2.into(), &"member".into())
    );
    // The container's variable takes precedence over the settings.
    let other = program("cairn-node")
        .env("CAIRN_DATA", rig.path("1/node/data"))
        .args(["status", "-o", "json", "--config"])
        .arg(rig.path("2/node/node.toml"))
        .output();
    let other: Value = serde_json::from_slice(&other.unwrap().stdout).unwrap();
    assert_eq!(other["raft_id"], 1);
    for scheme in ["http", "https"] {
        let peers = rig.ports(2).peers;
        let refused = rig.refused(&format!("checkpoint show --node {scheme}://{peers}"));
        says(&refused, "the port is wrong");
    }
    rig.kill(3);
    until("Member-3", || {
        rig.node_json(2, "status")["faults"].to_string()
    });
    assert_eq!(rig.node_json(2, "status")["healthy"], false);
    assert_eq!(rig.node_json(3, "status")["answers"], false);
    // A container's health check must not end a node that waits for other members.
    assert!(rig.try_node(2, "status").is_err());
    rig.node_ok(2, "status --alive");
    assert!(rig.try_node(3, "status --alive").is_err());
    let stopped = rig.node_json(3, "doctor");
    assert_eq!(stopped["healthy"], false, "{stopped}");
    assert_eq!(stopped["cause"], "not-running", "{stopped}");
    let doctor = rig.node_json(2, "doctor");
    let mut checks = doctor["checks"].as_array().unwrap().iter();
    assert!(
        checks.any(|c| c["name"] == "member" && c["result"] == "wrong"),
        "{doctor}"
    );
}

#[test]
fn the_testnet_serves_auditors_and_stops_one_node() {
    let data = TestFolder::new().unwrap();
    let up = printed(&testnet(data.path(), &["up"]));
    let audit = up.lines().find(|line| line.contains("audit replay"));
    let audit = audit.map(|line| test_command("sh").args(["-c", line]).output().unwrap());
    let down = testnet(data.path(), &["down", "--node", "2"]);
    let status = testnet(data.path(), &["status", "-o", "json"]);
    let unknown = testnet(data.path(), &["down", "--node", "9"]);
    // Before any assertion, so that no node is left behind.
    testnet(data.path(), &["down"]);

    let audit = audit.unwrap_or_else(|| panic!("{up}"));
    assert!(audit.status.success(), "{}", printed(&audit));
    assert!(down.status.success(), "{}", printed(&down));
    let status: Value = serde_json::from_slice(&status.stdout).unwrap();
    let nodes = status["nodes"].as_array().unwrap().iter();
    let stopped: Vec<bool> = nodes.map(|node| node["state"] == "stopped").collect();
    assert_eq!(stopped, [false, true, false, false]);
    assert!(printed(&unknown).contains("has no node 9"));
}
