//! Commands that another user runs than the node's, the gate's or the monitor's. This needs root.

use std::fs;
use std::os::unix::process::CommandExt as _;
use std::process::Command;

use super::{program, with_members};
use crate::printed;

#[test]
fn no_command_leaves_files_that_their_user_cannot_use_or_calls_them_damaged() {
    if !rustix::process::geteuid().is_root() {
        eprintln!("not tried: only root can act as other users");
        return;
    }
    let mut rig = with_members(3);
    // Other users may be unable to reach the build's folder.
    for name in ["cairn", "cairn-node"] {
        fs::copy(program(name).get_program(), rig.path(name)).unwrap();
    }
    let folder = rig.path("");
    let run = |user: u32, line: &str| {
        let mut shell = Command::new("/bin/sh");
        shell
            .args(["-c", &format!("umask 027; {line}")])
            .env_clear()
            .env("PATH", ".:/usr/bin:/bin");
        printed(
            &shell
                .env("CAIRN_CONFIG", "1/node/node.toml")
                .current_dir(&folder)
                .uid(user)
                .gid(user)
                .output()
                .unwrap(),
        )
    };
    let says = |user, line: &str, expected: &str| {
        let text = run(user, line);
        assert!(
            text.contains(expected) && !text.contains("damaged"),
            "{line}: {text}"
        );
    };
    // The runner's temporary folder is private, too.
    run(
        0,
        "chmod 755 . ..; chmod a+x ../..; mkdir -m 1777 place; mkdir -m 700 gate monitor",
    );
    rig.ok("trust export --out gate/trust");
    rig.ok("audit follow --once --some-members --copy monitor/copy");
    run(0, "chown -R 992:993 gate monitor; chmod 640 gate/trust");
    rig.record();
    rig.ok("trust export --out newer");
    rig.ok("trust update newer --trust gate/trust");
    says(0, "stat -c '%u %g %a' gate/trust", "992 993 640");
    for line in [
        "audit follow --once --copy monitor/copy",
        "audit follow --once --copy monitor/new",
        "desk --no-browser --folder monitor",
    ] {
        assert!(rig.refused(line).contains("belongs to user 992"), "{line}");
    }

    (1..=3).for_each(|n| rig.kill(n));
    run(0, "chown -R 990:990 1; chown -R 991:991 2");
    says(990, "cairn-node backup --to place", "read back");
    says(
        991,
        "cairn-node backup --to place --keep 1 --config 2/node/node.toml",
        "removed    0",
    );
    says(991, "ls place/*/member-1", "Permission denied");
    says(
        991,
        "cairn-node backups --from place --verify --config 2/node/node.toml",
        "is intact",
    );

    let help = run(0, "cairn-node --help");
    let commands = help
        .split("Commands:\n")
        .nth(1)
        .unwrap()
        .lines()
        .take_while(|it| !it.is_empty());
    for command in commands
        .filter_map(|it| it.strip_prefix("  ")?.split(' ').next())
        .filter(|it| !it.is_empty())
    {
        let flags = match command {
            "backup" => "--to place",
            "backups" => "--from place --verify",
            "restore" | "repair" => "--from place",
            "recover" => "--old-node-is-off",
            "resume" => "--disk-not-restored",
            "uncertified" => "--out 1/node/data/left",
            "log-levels" => "info",
            "completion" => "bash",
            _ => "",
        };
        let text = run(0, &format!("cairn-node {command} {flags}"));
        assert!(
            !text.contains("required arguments"),
            "give {command} its flags here"
        );
        assert_eq!(
            run(0, "find 1 gate monitor place/* -user root").trim(),
            "",
            "{command}: {text}"
        );
    }

    for files in [
        "lock",
        "raft/CURRENT",
        "raft/*.sst",
        "ledger/current",
        "ledger/0/*.sst",
        "ledger/0/MANIFEST*",
        "ledger",
    ] {
        let files = format!("1/node/data/{files}");
        run(0, &format!("chown 0:0 {files}; chmod go= {files}"));
        for (user, command) in [(990, "fsck"), (990, "run"), (990, "doctor"), (0, "doctor")] {
            says(user, &format!("cairn-node {command}"), "chown -R 990");
        }
        run(0, &format!("chown 990 {files}; chmod 0 {files}"));
        says(990, "cairn-node fsck", "Permission denied");
        run(0, "chmod -R u+rwX 1/node/data");
    }
    for file in ["raft/LOCK", "raft/TAIL-MARKER"] {
        run(0, &format!("chmod 400 1/node/data/{file}"));
        says(990, "cairn-node doctor", "chmod u+rw");
        run(0, &format!("chmod 600 1/node/data/{file}"));
    }
    says(990, "cairn-node fsck", "keys are intact");
}
