//! Every reading command, with a node that is behind named first.
//!
//! A command must print what it prints with the other node alone. The recorded ledger is years old, so each
//! command that asks a node must fail by default, or else say that its response is stale.

use std::collections::BTreeSet;
use std::thread;

use cairn_ledger::encoding::canonical;
use cairn_proto::v1;

use super::commands::{RUNS, Run};
use super::coverage::{LEFT_OUT, WRITING, commands};
use super::names::Names;
use super::{files, ledger, without_durations};
use crate::command::cairn;
use crate::fake::genesis::{SHOP, public};
use crate::fake::{Ledger, Node};
use crate::scene::city::pass;

/// They report on each node, and choose none.
const ASK_EACH_NODE: [&str; 2] = ["checkpoint compare", "member status"];
/// They are needed during an outage, or are asked here about something that never becomes stale.
const EXEMPT: &[&str] = &[
    "audit evidence",
    "audit replay",
    "audit report",
    "author list",
    "checkpoint show",
    "checkpoint watch",
    "code order",
    "entry check",
    "entry get",
    "entry list",
    "entry show",
    "entry status",
    "evidence show",
    "lottery receipt",
    "lottery recompute",
    "lottery watch",
    "member diff",
    "member show",
    "pass show",
    "proof get applicant",
    "proof get code",
    "proof get consistency",
    "proof get entry",
    "proof get map",
    "tlog mirror",
    "tlog policy",
    "tlog proof",
    "trust changes",
    "trust export",
];
const OLD: &str = "what happened since is unknown";

/// What one command did.
struct Outcome {
    printed: String,
    asked_a_node: bool,
}

#[test]
fn every_reading_command_passes_over_a_node_that_is_behind_and_says_when_its_answer_is_old() {
    let (ledger, names) = recorded();
    let runs = RUNS
        .iter()
        .filter(|run| !ASK_EACH_NODE.contains(&run.command));
    let runs: Vec<&Run> = runs.collect();

    let mut untested = BTreeSet::new();
    commands("", &mut untested);
    let tested = runs.iter().map(|run| run.command);
    let tested = tested.chain(LEFT_OUT.iter().map(|(command, _)| *command));
    for command in tested.chain(ASK_EACH_NODE).chain(WRITING.iter().copied()) {
        untested.remove(command);
    }
    assert!(
        untested.is_empty(),
        "add to outputs/commands.rs: {untested:?}"
    );

    let behind = Node::for_auditors(&Ledger::of(ledger.chain.clone()));
    let first = format!("{},", behind.url);
    let (alone, second) = thread::scope(|scope| {
        let copy = ledger.clone();
        let second = scope.spawn(|| outcomes(copy, &names, &runs, &first, "any"));
        (
            outcomes(ledger, &names, &runs, "", "any"),
            second.join().unwrap(),
        )
    });

    let mut wrong = Vec::new();
    for ((run, alone), second) in runs.iter().zip(&alone).zip(&second) {
        let (command, printed) = (format!("{} {}", run.command, run.arguments), &alone.printed);
        if second.printed != *printed {
            let second = &second.printed;
            wrong.push(format!("{command} prints\n{second}\ninstead of\n{printed}"));
        }
        if alone.asked_a_node && depends_on_age(printed) && !printed.contains(OLD) {
            wrong.push(format!("{command} does not say that it is old:\n{printed}"));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n\n"));
    assert!(alone.iter().filter(|run| run.asked_a_node).count() > 50);
}

#[test]
fn by_default_only_exempt_commands_give_a_result_from_a_stale_node() {
    let (ledger, names) = recorded();
    let runs = Vec::from_iter(RUNS);
    let mut with_result = BTreeSet::new();
    for (run, outcome) in runs.iter().zip(outcomes(ledger, &names, &runs, "", "")) {
        let printed = &outcome.printed;
        let is_refused = printed.starts_with("error: ") && printed.contains("--max-age");
        // A stale response never proves an absence.
        assert!(
            !outcome.asked_a_node || !printed.ends_with("exit code 3"),
            "{} {}: {printed}",
            run.command,
            run.case
        );
        if outcome.asked_a_node && !is_refused && !printed.ends_with("exit code 2") {
            with_result.insert(run.command);
        }
    }
    assert_eq!(Vec::from_iter(with_result), EXEMPT);
}

#[test]
fn a_typed_safety_flag_takes_effect_or_is_refused() {
    let (ledger, names) = recorded();
    let runs = Vec::from_iter(RUNS);
    let other_ledger = format!("--chain-id={}", "ab".repeat(32));
    let mut wrong = Vec::new();
    for flag in ["--max-age=5", &other_ledger] {
        let outcomes = outcomes_with(ledger.clone(), &names, &runs, "", "any", Some(flag));
        for (run, outcome) in runs.iter().zip(outcomes) {
            // Without a node, this command writes the chain id into the secret receipts.
            let records_ledger = flag == other_ledger
                && run.command == "lottery receipt"
                && !run.arguments.contains("--for-audit");
            if outcome.printed.ends_with("exit code 0") && !records_ledger {
                wrong.push(format!("{} {} {flag}", run.command, run.arguments));
            }
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

fn recorded() -> (Ledger, Names) {
    let mut names = Names::default();
    let [ledger, _] = ledger::forked(ledger::record(&mut names));
    names.put("shop", hex::encode(public(SHOP)));
    names.put("pass", pass(&ledger, 6).to_text());
    (ledger, names)
}

/// A wrong command line or an invalid proof stays one.
fn depends_on_age(printed: &str) -> bool {
    let last = printed.lines().last().unwrap();
    matches!(last, "exit code 0" | "exit code 1" | "exit code 3")
}

/// Runs the commands in a folder and with nodes of their own. `first` stands before each node's address. An
/// empty `max_age` stands for the default.
fn outcomes(
    ledger: Ledger,
    names: &Names,
    runs: &[&Run],
    first: &str,
    max_age: &str,
) -> Vec<Outcome> {
    outcomes_with(ledger, names, runs, first, max_age, None)
}

/// With a `flag`, each command runs a second time with that flag, and that is the outcome.
fn outcomes_with(
    mut ledger: Ledger,
    names: &Names,
    runs: &[&Run],
    first: &str,
    max_age: &str,
    flag: Option<&str>,
) -> Vec<Outcome> {
    let nodes = [Node::start(&ledger), Node::for_auditors(&ledger)];
    let folder = tempfile::tempdir().unwrap();
    files::write(folder.path(), &mut ledger, names);
    for node in &nodes {
        // The drafts are years old: check each entry while it is valid.
        node.hook(|backend, request: v1::CheckEntryRequest| {
            let entry: v1::SignedEntry = canonical::decode(&request.entry).unwrap();
            let envelope: v1::Envelope = canonical::decode(&entry.envelope).unwrap();
            Ok(backend.ledger.dry_run(entry, envelope.not_after_ms - 1))
        });
    }
    let [node, auditors] = nodes.each_ref().map(|node| format!("{first}{}", node.url));
    let requests = || nodes.iter().map(Node::requests_for_state).sum::<usize>();
    let outcome = |run: &&Run| {
        let line = format!("{} {}", run.command, run.arguments);
        let line = line.trim_end().replace("{auditors}", &auditors);
        let arguments = names.arguments(&line);
        let mut cairn = cairn(&arguments.iter().map(String::as_str).collect::<Vec<_>>());
        cairn.env("CAIRN_NODE", &node).env("TZ", "CST-8");
        cairn.env("CAIRN_CHAIN_ID", names.get("chain"));
        cairn.env("CAIRN_MAX_AGE", max_age);
        let before = requests();
        let mut output = cairn.arg("--quiet").current_dir(folder.path()).output();
        if let Some(flag) = flag {
            output = cairn.arg(flag).output();
        }
        let output = output.unwrap();
        let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
        let text = (nodes.iter()).fold(text, |text, node| text.replace(&node.url, "<node>"));
        let lines: Vec<String> = text.lines().map(without_durations).collect();
        let code = output.status.code().unwrap();
        Outcome {
            printed: format!("{}\nexit code {code}", lines.join("\n")),
            asked_a_node: requests() > before,
        }
    };
    runs.iter().map(outcome).collect()
}
