//! Commands that change the same file at the same time lose nothing of each other.

use std::fs;
use std::io::{BufRead as _, BufReader, Write as _};
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use cairn_client::file::{self, Locked};
use cairn_proto::v1;
use serde_json::Value;

use crate::command::{cairn, fails, json, stdout_of};
use crate::fake::{Ledger, dead_url};
use crate::scene::Scene;
use crate::scene::city::trust_file;
use crate::scene::codes::{DAY, code};

const BUSY: &str = "another process has this journal open";

/// Starts the command, and does not wait for it.
fn start(args: &[&str]) -> Child {
    let mut command = Command::new(env!("CARGO_BIN_EXE_cairn"));
    command.env_clear().env("CAIRN_NODE", dead_url());
    command.args(args).args(["-o", "json"]);
    let command = command.stdin(Stdio::piped()).stdout(Stdio::piped());
    command.stderr(Stdio::piped()).spawn().unwrap()
}

/// Starts the command, and returns when it waits for a lock.
fn start_waiting(args: &[&str]) -> Child {
    let (mut child, began) = (start(args), Instant::now());
    let pid = child.id().to_string();
    let waits = |line: &str| line.contains("->") && line.split(' ').any(|word| word == pid);
    let locks = || fs::read_to_string("/proc/locks").unwrap();
    while !locks().lines().any(waits) {
        if child.try_wait().unwrap().is_some() || began.elapsed() > Duration::from_secs(120) {
            child.kill().unwrap();
            panic!("it did not wait: {:?}", child.wait_with_output());
        }
        std::thread::sleep(Duration::from_millis(5));
    }
    child
}

/// The exit code and the error output.
fn end(child: Child) -> (Option<i32>, String) {
    let output = child.wait_with_output().unwrap();
    let stderr = String::from_utf8(output.stderr).unwrap();
    (output.status.code(), stderr)
}

fn succeeds(child: Child) {
    let (code, stderr) = end(child);
    assert_eq!(code, Some(0), "{stderr}");
}

fn lock(path: &str) -> Locked {
    file::lock(Path::new(path)).unwrap()
}

/// A new journal, and the key of its station.
fn journal(scene: &Scene) -> (String, String) {
    let (journal, key) = (scene.path("day.journal"), scene.key("health"));
    let begin = ["intake", "begin", "--journal", &journal, "--key", &key];
    json(&[&begin[..], &["--region", "a", "--chain-id", &scene.id()]].concat());
    (journal, key)
}

fn register<'a>(journal: &'a str, key: &'a str, count: &'a str) -> Vec<&'a str> {
    let register = ["intake", "register", "--journal", journal, "--key", key];
    [&register[..], &["--valid-days", "9", "--count", count]].concat()
}

#[test]
fn a_journal_is_not_read_while_another_process_writes_it() {
    let scene = Scene::of(Ledger::current());
    let (journal, key) = journal(&scene);
    let mut first = start(&["intake", "test", "--journal", &journal, "--key", &key, "-"]);
    let mut scanner = first.stdin.take().unwrap();
    let mut printed = BufReader::new(first.stdout.take().unwrap()).lines();
    writeln!(scanner, "{}", code(1)).unwrap();
    printed.next().unwrap().unwrap();

    // A command that reads before it locks would report this damage.
    let whole = fs::read(&journal).unwrap();
    fs::write(&journal, "no journal, and longer than its first line\n").unwrap();
    let stderr = fails(&register(&journal, &key, "1"), 1);
    assert!(stderr.contains(BUSY), "{stderr}");
    fs::write(&journal, whole).unwrap();

    drop(scanner);
    succeeds(first);
    json(&register(&journal, &key, "1"));
}

#[test]
fn every_code_that_overlapping_registrations_print_is_in_the_journal() {
    let scene = Scene::of(Ledger::current());
    let (journal, key) = journal(&scene);
    // Verifying these takes long enough for the commands to overlap.
    cairn(&register(&journal, &key, "400")).assert().success();
    let commands = [(); 6].map(|()| start(&register(&journal, &key, "1")));
    let outputs = commands.map(|child| child.wait_with_output().unwrap());
    let list = ["intake", "list", "--journal", &journal, "-o", "json"];
    let listed = stdout_of(&cairn(&list).assert().success());
    assert!(outputs.iter().any(|output| output.status.success()));
    for output in outputs {
        if output.status.success() {
            let kept: Value = serde_json::from_slice(&output.stdout).unwrap();
            assert!(listed.contains(kept["code"].as_str().unwrap()), "{kept}");
        } else {
            let stderr = String::from_utf8(output.stderr).unwrap();
            assert!(stderr.contains(BUSY), "{stderr}");
        }
    }
}

/// Writes a draft with the signature of its author, and returns its path.
fn draft(scene: &Scene, name: &str) -> String {
    let node = scene.node();
    node.hook(|_, _: v1::CheckEntryRequest| Ok(v1::CheckEntryResponse::default()));
    let form = scene.write("void.toml", "entry = \"lottery-void\"\nattempt = 1\n");
    let (key, out) = (scene.key("notary"), scene.path(name));
    let make = ["entry", "draft", &form, "--key", &key, "--out", &out];
    json(&node.args(&[&make[..], &["--yes"]].concat()));
    out
}

/// Starts to sign a draft, and returns when the command has read it.
fn start_signing(scene: &Scene, draft: &str, signer: &str) -> Child {
    let (key, id) = (scene.key(signer), scene.id());
    let sign = ["entry", "sign", draft, "--key", &key, "--chain-id", &id];
    start_waiting(&[&sign[..], &["--yes"]].concat())
}

#[test]
fn two_offices_that_sign_a_draft_at_the_same_time_are_both_in_it() {
    let scene = Scene::of(Ledger::current());
    let draft = draft(&scene, "void.draft");
    let locked = lock(&draft);
    let signing = ["government", "health"].map(|signer| start_signing(&scene, &draft, signer));
    drop(locked);
    signing.into_iter().for_each(succeeds);
    let shown = json(&["entry", "show", &draft]);
    assert_eq!(shown["signed_by"].as_array().unwrap().len(), 3);
}

#[test]
fn a_signature_does_not_bring_back_a_draft_that_was_replaced_meanwhile() {
    let scene = Scene::of(Ledger::current());
    let (draft, newer) = (draft(&scene, "void.draft"), draft(&scene, "newer.draft"));
    let locked = lock(&draft);
    let signing = start_signing(&scene, &draft, "government");
    fs::copy(&newer, &draft).unwrap();
    drop(locked);
    let (code, stderr) = end(signing);
    assert_eq!(code, Some(1), "{stderr}");
    assert!(stderr.contains("replaced by another draft"), "{stderr}");
    assert_eq!(fs::read(&draft).unwrap(), fs::read(&newer).unwrap());
}

#[test]
fn a_trust_file_does_not_go_back_when_two_updates_overlap() {
    let city = Scene::city();
    let gate = city.trust();
    let after = |blocks| trust_file(&city.later(blocks, city.start() + DAY));
    let (newer, newest) = (
        city.write("newer", after(3)),
        city.write("newest", after(4)),
    );
    let locked = lock(&gate);
    let slower = start_waiting(&["trust", "update", "--trust", &gate, &newer]);
    fs::copy(&newest, &gate).unwrap();
    drop(locked);
    let (code, stderr) = end(slower);
    assert_eq!(code, Some(1), "{stderr}");
    assert_eq!(fs::read(&gate).unwrap(), fs::read(&newest).unwrap());
}

#[test]
fn overlapping_updates_of_a_mirror_take_turns() {
    let city = Scene::city();
    let (node, folder) = (city.node(), city.path("mirror"));
    fs::create_dir(&folder).unwrap();
    let locked = lock(&city.path("mirror/checkpoint"));
    let mirror = ["tlog", "mirror", &folder];
    let mirror = node.args(&mirror);
    let updates = [(); 2].map(|()| start_waiting(&mirror));
    assert_eq!(fs::read_dir(&folder).unwrap().count(), 0);
    drop(locked);
    updates.into_iter().for_each(succeeds);
    assert_eq!(json(&mirror)["new_files"], 0);
}
