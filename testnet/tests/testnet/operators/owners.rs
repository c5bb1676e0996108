//! Commands that another user runs than the node's, the gate's or the monitor's. This needs root.

use std::fs;
use std::os::unix::process::CommandExt as _;
use std::path::PathBuf;
use std::process::Command;

use cairn_testnet::Operator;

use super::install::founders;
use super::{program, with_members};
use crate::printed;

/// Runs lines of a shell as other users, in the directory of a rig.
struct Shell(PathBuf);

impl Shell {
    fn new(rig: &Operator) -> Shell {
        // Other users may be unable to reach the build's folder.
        for name in ["cairn", "cairn-node"] {
            fs::copy(program(name).get_program(), rig.path(name)).unwrap();
        }
        let shell = Shell(rig.path(""));
        // The runner's temporary folder is private, too.
        shell.run(0, "chmod 755 . ..; chmod a+x ../..");
        shell
    }

    fn run(&self, user: u32, line: &str) -> String {
        let output = Command::new("/bin/sh")
            .args(["-c", &format!("umask 027; {line}")])
            .env_clear()
            .env("PATH", ".:/usr/bin:/bin")
            .env("CAIRN_CONFIG", "1/node/node.toml")
            .current_dir(&self.0)
            .uid(user)
            .gid(user)
            .output();
        printed(&output.unwrap())
    }

    #[track_caller]
    fn says(&self, user: u32, line: &str, expected: &str) {
        let text = self.run(user, line);
        assert!(
            text.contains(expected) && !text.contains("damaged"),
            "{line}: {text}"
        );
    }
}

fn is_root() -> bool {
    let is_root = rustix::process::geteuid().is_root();
    if !is_root {
        eprintln!("not tried: only root can act as other users");
    }
    is_root
}

#[test]
fn root_installs_keys_as_the_nodes_user_and_follows_none_of_its_links() {
    if !is_root() {
        return;
    }
    let rig = founders();
    let shell = Shell::new(&rig);
    let node = |line: &str| format!("cairn-node {line} --config etc/node.toml");
    let says = |line: &str, expected: &str| shell.says(0, line, expected);
    // As the package and `scp` leave them.
    shell.run(
        0,
        "mkdir -m 755 etc victim; install -d -o 990 -g 990 -m 700 etc/keys; chown -R 991 1",
    );
    says(&node("install 1"), "next");
    says(
        "cd etc; stat -c '%n %u %a' node.toml genesis.bin keys/cosign.key data | xargs",
        "node.toml 0 644 genesis.bin 0 644 keys/cosign.key 990 400 data 990 700",
    );
    says(&node("check"), "are consistent");

    rig.ok("member rekey 1/member.card --out new");
    shell.run(990, "ln -s ../../victim etc/keys/next");
    says(&node("install new"), "runs as the node's user");
    assert_eq!(shell.run(0, "ls -A victim").trim(), "");
    shell.run(990, "rm etc/keys/next");
    says(&node("install new"), "switches to these keys");
    says(
        "stat -c '%u %a' etc/keys/next etc/keys/next/cosign.key | xargs",
        "990 700 990 400",
    );

    // A new disk belongs to root. Only commands that create data change that.
    shell.run(0, "rmdir etc/data; mkdir -m 755 etc/data");
    says(&node("check"), "cannot write to");
    shell.run(0, &node("restore --from victim"));
    says("stat -c '%u %a' etc/data", "990 700");

    // The node's user could name any directory in settings of its own.
    shell.run(
        0,
        "sed 's|^data.*|data = \"../../victim\"|; s|keys/||' etc/node.toml > etc/keys/node.toml",
    );
    shell.run(
        0,
        "cairn-node restore --from victim --config etc/keys/node.toml",
    );
    shell.run(0, "sed -i 's|^cosign_key.*|cosign_key = \"../../victim/key\"|; s|^data.*|data = \".\"|' etc/keys/node.toml");
    shell.run(0, "cp etc/genesis.bin new; chmod 644 etc/keys/node.toml");
    says(
        "cairn-node install new --config etc/keys/node.toml",
        "runs as the node's user",
    );
    says("stat -c '%u %a' victim; ls -A victim | wc -l", "0 755\n0");

    shell.run(0, "chmod 600 etc/node.toml");
    says(&node("check"), "runs as the node's user");
}

#[test]
fn no_command_leaves_files_that_their_user_cannot_use_or_calls_them_damaged() {
    if !is_root() {
        return;
    }
    let mut rig = with_members(3);
    let shell = Shell::new(&rig);
    let run = |user, line: &str| shell.run(user, line);
    let says = |user, line: &str, expected: &str| shell.says(user, line, expected);
    run(0, "mkdir -m 1777 place; mkdir -m 700 gate monitor");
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

    // Root becomes the node's user for good, with all threads, and keeps neither a group nor a capability.
    says(0, "cairn-node backup --to place", "read back");
    run(0, "echo text > draft; chmod 600 draft");
    let compare = "cairn-node backups --from place --disaster-recovery draft";
    says(0, compare, "draft is not a draft");
    let status = run(
        0,
        "cairn-node run 2> /dev/null & \
         until cairn-node status --alive > /dev/null 2>&1 || ! kill -0 $!; do sleep 0.1; done; \
         grep -shE '^(Uid|Gid|Groups|CapPrm):' /proc/$!/task/*/status | sort -u; kill $!; wait",
    );
    let words = Vec::from_iter(status.split_whitespace());
    assert!(
        words.starts_with(&["CapPrm:", "0000000000000000", "Gid:"])
            && words.ends_with(&["Uid:", "990", "990", "990", "990"])
            && !words.contains(&"0"),
        "{status}"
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
            "run" => continue,
            "install" => "1",
            "restore" => "--from place",
            "repair" => "--check --from place",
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
