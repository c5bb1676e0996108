//! No command is forgotten: each is run, or listed here with the reason why not.

use std::collections::BTreeSet;

use super::commands::RUNS;
use crate::command::cairn;

/// They make keys, drafts, entries or signed requests, most of them with random numbers.
pub const WRITING: &[&str] = &[
    "key new",
    "desk",
    "key card",
    "key token",
    "genesis new",
    "entry draft",
    "entry erase",
    "entry sign",
    "entry submit",
    "inbox send",
    "inbox list",
    "inbox show",
    "inbox get",
    "inbox sign",
    "inbox refuse",
    "inbox withdraw",
    "inbox renew",
    "lottery open",
    "lottery tag inner",
    "lottery tag outer",
    "lottery register",
    "lottery freeze",
    "lottery correct",
    "lottery dice",
    "lottery contribute",
    "lottery close",
    "lottery beacon",
    "lottery publish",
    "lottery object",
    "lottery rule",
    "lottery countersign",
    "lottery certify",
    "lottery promote",
    "lottery choose",
    "lottery void",
    "lottery redeem",
    "code issue",
    "code renew",
    "code check-in",
    "code appeal",
    "code decide",
    "code recognise",
    "code reject-order",
    "intake begin",
    "intake register",
    "intake test",
    "intake sync",
    "trust update",
    "evidence record",
    "kv put",
    "kv delete",
    "author init",
    "author add",
    "author rotate",
    "author revoke",
    "mandate grant",
    "mandate revoke",
    "member init",
    "member add",
    "member remove",
    "member move",
    "member rotate",
    "member rekey",
    "member activate",
    "member withdraw",
    "member propose",
    "member disaster-recovery",
    "rules propose",
];

/// Commands that read, and why they are not run.
pub const LEFT_OUT: &[(&str, &str)] = &[
    ("status", "it is an alias of member status"),
    (
        "proof get author-entries",
        "the recorded ledger has edition 1: see past.rs",
    ),
    ("completion", "clap makes its output from the flags"),
    (
        "audit follow",
        "its events have the time of the run: see monitor/",
    ),
];

/// The commands below `path`, as their help lists them; `path` too, where it does something by itself.
pub fn commands(path: &str, found: &mut BTreeSet<String>) {
    let words = path.split_whitespace().chain(["-h"]);
    let output = cairn(&words.collect::<Vec<_>>()).output().unwrap();
    let help = String::from_utf8(output.stdout).unwrap();
    let usage = help.lines().find(|line| line.starts_with("Usage: "));
    if !usage.unwrap().ends_with("<COMMAND>") {
        found.insert(path.to_owned());
    }
    let listed = help.lines().skip_while(|line| *line != "Commands:").skip(1);
    for line in listed.take_while(|line| !line.is_empty()) {
        // Further lines of a description stand further right.
        let name = line
            .strip_prefix("  ")
            .filter(|line| !line.starts_with(' '));
        let name = name.and_then(|line| line.split_whitespace().next());
        if let Some(name) = name.filter(|name| *name != "help") {
            commands(format!("{path} {name}").trim_start(), found);
        }
    }
}

#[test]
fn every_reading_command_is_run_or_left_out_for_a_reason() {
    let mut there = BTreeSet::new();
    commands("", &mut there);
    let run = RUNS.iter().map(|run| run.command).collect::<BTreeSet<_>>();
    let left_out = LEFT_OUT.iter().map(|(command, _)| *command);
    let mut known = run.clone();
    for command in WRITING.iter().copied().chain(left_out) {
        assert!(known.insert(command), "{command} is listed twice");
    }
    for command in &there {
        assert!(
            known.contains(&command[..]),
            "cairn {command} is new: run it in outputs/commands.rs, or list it in outputs/coverage.rs"
        );
    }
    for command in known {
        assert!(there.contains(command), "there is no cairn {command}");
    }
}
