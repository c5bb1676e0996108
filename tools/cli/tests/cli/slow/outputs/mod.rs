//! Compares what each reading command prints of a recorded ledger with `tools/cli/tests/outputs`.
//!
//! Keys and times on the ledger are fixed, so ids and hashes are too. Node addresses and durations are masked.
//! All commands run in one directory.

mod behind;
mod codes;
mod commands;
mod coverage;
mod dishonest;
mod files;
mod growth;
mod ledger;
mod lotteries;
mod names;
mod stored;

use std::fmt::Write as _;
use std::path::Path;
use std::{fs, thread};

use cairn_ledger::encoding::canonical;
use cairn_proto::v1;
use commands::{RUNS, Run, WRITTEN};
use names::Names;
use serde_json::Value;
use stored::Stored;

use crate::command::cairn;
use crate::fake::Node;
use crate::fake::genesis::{SHOP, public};
use crate::scene::city::pass;

#[test]
fn reading_commands_print_what_is_stored() {
    let mut names = Names::default();
    let [ledger, fork] = ledger::forked(ledger::record(&mut names));
    names.put("shop", hex::encode(public(SHOP)));
    names.put("pass", pass(&ledger, 6).to_text());
    // The commands write files: those that print JSON have a folder of their own.
    let folders = [(); 2].map(|()| tempfile::tempdir().unwrap());
    for folder in &folders {
        files::write(folder.path(), &mut ledger.clone(), &names);
    }

    let nodes = [
        ("node", Node::start(&ledger)),
        ("auditors", Node::for_auditors(&ledger)),
        ("fork", Node::start(&fork)),
    ];
    for (name, node) in &nodes {
        names.put(name, &node.url);
        // The drafts are years old, and commands sign by this machine's clock: check each entry
        // while it is valid.
        node.hook(|backend, request: v1::CheckEntryRequest| {
            let entry: v1::SignedEntry = canonical::decode(&request.entry).unwrap();
            let envelope: v1::Envelope = canonical::decode(&entry.envelope).unwrap();
            Ok(backend.ledger.dry_run(entry, envelope.not_after_ms - 1))
        });
    }
    let mask = |text: &str| {
        nodes.iter().fold(text.to_owned(), |text, (name, node)| {
            text.replace(&node.url, &format!("<{name}>"))
        })
    };

    let [table, json] = [false, true];
    let all = |folder: &Path, json| -> Vec<String> {
        let printed = RUNS.iter().map(|run| printed(folder, &names, run, json));
        printed.collect()
    };
    let [for_people, for_programs] = thread::scope(|scope| {
        let json = scope.spawn(|| all(folders[1].path(), json));
        [all(folders[0].path(), table), json.join().unwrap()]
    });

    let mut stored = Stored::open();
    for (run, (table, json)) in RUNS.iter().zip(for_people.iter().zip(&for_programs)) {
        let name = match run.case {
            "" => run.command.to_owned(),
            case => format!("{} {case}", run.command),
        };
        let name = format!("{}.txt", name.replace(' ', "-"));
        let command = format!("cairn {} {}", run.command, run.arguments);
        stored.compare(
            &name,
            command.trim_end(),
            &mask(&format!("{table}\n{json}")),
        );
    }
    for name in WRITTEN {
        let text = fs::read_to_string(folders[0].path().join(name)).unwrap();
        stored.compare(
            &format!("written-{name}"),
            "written by a command",
            &mask(&text),
        );
    }
    stored.finish();
}

/// What a command prints, behind its command line.
fn printed(folder: &Path, names: &Names, run: &Run, json: bool) -> String {
    let line = format!("{} {}", run.command, run.arguments);
    let mut arguments = names.arguments(line.trim_end());
    if json {
        arguments.extend(["-o", "json"].map(str::to_owned));
    }
    let arguments: Vec<&str> = arguments.iter().map(String::as_str).collect();
    let mut cairn = cairn(&arguments);
    // Progress depends on the machine.
    cairn.arg("--quiet");
    cairn.env_clear().env("CAIRN_NODE", names.get("node"));
    // The fake node does not renew its certificates.
    cairn.env("CAIRN_MAX_AGE", "any");
    // Dates are days of the reader's time zone.
    cairn.env("TZ", "CST-8");
    // It says more where no ledger is pinned.
    if run.command != "genesis check" {
        cairn.env("CAIRN_CHAIN_ID", names.get("chain"));
    }
    let output = cairn.current_dir(folder).output().unwrap();
    let mut text = format!("$ cairn {}\n", arguments.join(" "));
    for line in String::from_utf8(output.stdout).unwrap().lines() {
        text += &match json {
            true => indented(line),
            false if run.command == "member status" => without_ages(line),
            false => without_durations(line),
        };
        text.push('\n');
    }
    for line in String::from_utf8(output.stderr).unwrap().lines() {
        writeln!(text, "stderr: {line}").unwrap();
    }
    let code = output.status.code().unwrap();
    if code != 0 {
        writeln!(text, "exit code: {code}").unwrap();
    }
    text
}

/// JSON with one key a line; text that is none stays as it is.
fn indented(line: &str) -> String {
    match serde_json::from_str(line) {
        Ok(value) => serde_json::to_string_pretty(&without_fractions(value)).unwrap(),
        Err(_) => line.to_owned(),
    }
}

/// Without durations, which are the only fractions in results, and the time of a code's status.
fn without_fractions(value: Value) -> Value {
    match value {
        Value::Number(number) if number.is_f64() => "<duration>".into(),
        Value::Array(values) => values.into_iter().map(without_fractions).collect(),
        Value::Object(fields) => {
            let is_code = fields.contains_key("effective_status");
            let fields = fields.into_iter();
            fields
                .map(|(key, value)| match key == "at_ms" && is_code {
                    true => (key, "<now>".into()),
                    false => (key, without_fractions(value)),
                })
                .collect()
        }
        value => value,
    }
}

/// Without the numbers of a line that says how long ago something was.
fn without_ages(line: &str) -> String {
    let words: Vec<&str> = line.split(' ').collect();
    let masked = words.iter().enumerate().map(|(at, word)| {
        let unit = words.get(at + 1).copied().unwrap_or_default();
        let is_age = ["d", "h", "min", "s", "ms"].contains(&unit) && word.parse::<u64>().is_ok();
        if is_age { "<duration>" } else { *word }
    });
    masked.collect::<Vec<_>>().join(" ")
}

/// Without the numbers of a line that says how long something took.
fn without_durations(line: &str) -> String {
    let name = line.split(' ').next().unwrap_or_default();
    if name == "proof"
        && line.ends_with(" ago)")
        && let Some((start, _)) = line.rsplit_once('(')
    {
        return format!("{start}(<duration> ago)");
    }
    if !["age", "seconds", "time", "took"].contains(&name) {
        return line.to_owned();
    }
    let words = line.split(' ').map(|word| match word.parse::<f64>() {
        Ok(_) => "<duration>",
        Err(_) => word,
    });
    words.collect::<Vec<_>>().join(" ")
}
