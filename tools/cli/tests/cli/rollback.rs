//! All members go back to old data after an order for red, and cosign an old block as the latest.

use std::fs;

use cairn_client::system::now_ms;
use cairn_ledger::encoding::canonical;
use cairn_proto::v1::{self, CodeStatus};

use crate::command::{cairn, fails, json, stdout_of};
use crate::fake::genesis::MEMBERS;
use crate::fake::{Ledger, Node};
use crate::monitor::auditor::{Auditor, changeable, wait_until};
use crate::monitor::stories::{city, document, order, restarted};
use crate::scene::Scene;
use crate::scene::city::{pass, trust_file};
use crate::scene::codes::DAY;

const FINDING: &str = "a rollback, or wrong clocks";
const MINUTE: u64 = 60_000;

/// The ledger before the order, after it, and the first one cosigned again a minute after the second.
fn ledgers() -> [Ledger; 3] {
    let (before, mut red) = (city(), city());
    order(&mut red, CodeStatus::Red, [1]);
    let rolled_back = before.cosigned(&MEMBERS, red.certified_ms() + MINUTE);
    [before, red, rolled_back]
}

#[test]
fn the_monitor_reports_it_once_with_evidence_that_is_verified_offline() {
    let [before, red, rolled_back] = ledgers();
    let (auditor, scene) = (Auditor::of(&red), Scene::of(red.clone()));
    let (behind, honest) = (Node::start(&before), Node::start(&red));
    auditor.once(&[&honest.url, &behind.url], &[], 0);
    let as_of = auditor.query("SELECT latest_as_of FROM copy");

    let nodes = [&rolled_back; 3].map(Node::start);
    let nodes = nodes.each_ref().map(|node| &node.url[..]);
    let run = auditor.once(&nodes, &[], 12);
    assert_eq!(run.types(), ["rollback"]);
    assert!(run.stderr.contains("0 of 3"), "{}", run.stderr);
    assert_eq!(auditor.query("SELECT latest_as_of FROM copy"), as_of);
    let event = run.one("rollback");
    assert_eq!(event["severity"], "critical");
    let lower = hex::encode(canonical::encode(&rolled_back.checkpoint()));
    assert_eq!(event["details"]["lower"], lower);

    let text = event["details"]["evidence"].as_str().unwrap();
    let (case, id) = (scene.write("case.evidence", text), scene.id());
    let verify = ["audit", "evidence", "verify", &case, "--chain-id", &id];
    let proven = &json(&verify)["rollback"];
    assert_eq!(proven["lower_height"], before.header().height);
    assert_eq!(proven["higher_height"], before.header().height + 1);
    assert_eq!(proven["cosigned_both"].as_array().unwrap().len(), 4);
    assert!(stdout_of(&cairn(&verify).assert().success()).contains(FINDING));
    // With the certificate that the lower block had at first, the file proves nothing.
    let first = cairn_ledger::encoding::file::write("CAIRN ROLLBACK LOWER", &before.checkpoint());
    scene.write("case.evidence", [&first, text.as_bytes()].concat());
    assert!(fails(&verify, 10).contains("proves no rollback"));

    // It counts in later runs, too.
    assert!(auditor.once(&[&honest.url], &[], 12).events.is_empty());
}

#[test]
fn a_running_monitor_notices_new_cosignatures_of_a_block_that_it_has_compared() {
    let [before, red, rolled_back] = ledgers();
    let (node, honest) = (Node::start(&before), Node::start(&red));
    let (show, auditor) = (changeable(&node), Auditor::of(&red));
    auditor.once(&[&node.url], &[], 0);
    let running = auditor.start(&[&node.url, &honest.url], &[]);
    wait_until(|| auditor.height() == red.header().height);
    show(Some(&rolled_back));
    assert_eq!(running.event("rollback")["details"]["node"], node.url);
}

#[test]
fn a_node_that_went_back_has_not_caught_up_and_makes_no_other_one_seem_behind() {
    let [before, red, _] = ledgers();
    let ahead_ms = now_ms() + DAY;
    let (red, auditor) = (red.cosigned(&MEMBERS, ahead_ms), Auditor::of(&red));
    auditor.configure("silence = '1 hour'");
    let (node, honest) = (Node::start(&before), Node::start(&red));
    let (show, nodes) = (changeable(&node), [&node.url[..], &honest.url]);
    auditor.once(&nodes, &[], 0).one("node-behind");
    show(Some(&before.cosigned(&MEMBERS, ahead_ms + DAY)));
    assert_eq!(auditor.once(&nodes, &[], 12).types(), ["rollback"]);
}

#[test]
fn a_lawful_restart_from_the_lower_block_is_no_rollback() {
    let [mut before, red, _] = ledgers();
    before.now += DAY;
    let (auditor, new) = (Auditor::of(&red), restarted(&before));
    assert!(new.header().height < red.header().height);
    auditor.once(&[&Node::start(&red).url], &[], 0);
    let run = auditor.once(&[&Node::start(&new).url], &[], 12);
    assert_eq!(run.types(), ["history-lost"]);
}

#[test]
fn checkpoints_that_are_held_or_compared_tell_it_from_a_node_that_is_behind() {
    let [before, red, rolled_back] = ledgers();
    let (scene, bytes) = (Scene::of(red.clone()), canonical::encode(&red.checkpoint()));
    let held = scene.write("held.bin", &bytes);
    let [behind, honest, back] = [&before, &red, &rolled_back].map(Node::start);
    let show = ["checkpoint", "show", "--held", &held, "--out", &held];
    assert!(fails(&behind.args(&show), 3).contains("is behind"));
    assert!(fails(&back.args(&show), 12).contains(FINDING));
    assert_eq!(fs::read(&held).unwrap(), bytes);
    // A node that still has the block does not hide it.
    let with_honest = [&back.args(&show)[..], &["--node", &honest.url]].concat();
    assert!(fails(&with_honest, 12).contains(FINDING));

    let compare = ["checkpoint", "compare", "--node", &honest.url];
    json(&behind.args(&compare));
    assert!(fails(&back.args(&compare), 12).contains(FINDING));
}

#[test]
fn a_gate_rejects_the_lower_pass_and_keeps_its_trust_file() {
    let [before, red, rolled_back] = ledgers();
    let scene = Scene::of(red.clone());
    let (trust, now) = (scene.trust(), (red.certified_ms() + MINUTE).to_string());
    let lower = scene.write("lower.trust", trust_file(&rolled_back));
    let update = ["trust", "update", &lower, "--trust", &trust];
    assert!(fails(&update, 12).contains(FINDING));
    let export = ["trust", "export", "--out", &trust];
    assert!(fails(&Node::start(&rolled_back).args(&export), 12).contains(FINDING));
    assert_eq!(fs::read(&trust).unwrap(), trust_file(&red));
    let (evidence, id) = (format!("{trust}.rollback"), scene.id());
    assert_eq!(
        fs::read_to_string(&evidence)
            .unwrap()
            .matches(FINDING)
            .count(),
        1
    );
    let verify = ["audit", "evidence", "verify", &evidence, "--chain-id", &id];
    assert_eq!(
        json(&verify)["rollback"]["higher_height"],
        red.header().height
    );

    let verdicts = |trust: &str, passes: &[(&Ledger, u8)]| {
        let texts = passes.iter().map(|(it, n)| pass(it, *n).to_text() + "\n");
        let mut gate = cairn(&["pass", "verify", "--trust", trust, "--now-ms", &now]);
        let printed = stdout_of(&gate.write_stdin(texts.collect::<String>()).assert());
        let words = printed.lines().map(|line| line.split([':', ',']).next());
        let words = words.map(|it| it.unwrap().split_whitespace().last().unwrap().to_owned());
        words.collect::<Vec<_>>()
    };
    let passes = [
        (&rolled_back, 1),
        (&red, 2),
        (&rolled_back, 1),
        (&before, 2),
    ];
    assert_eq!(
        verdicts(&trust, &passes),
        ["FORK", "green", "FORK", "green"]
    );
    assert_eq!(
        verdicts(&lower, &passes),
        ["green", "green", "FORK", "green"]
    );

    // A gate that has the lower certificate takes the higher one.
    json(&["trust", "update", &trust, "--trust", &lower]);
    assert_eq!(verdicts(&lower, &passes[..1]), ["FORK"]);
}

/// Records documents, each in a block of its own, until the log has this size.
fn grown(mut ledger: Ledger, size: u64) -> Ledger {
    for leaf in ledger.header().tree_size..size {
        document(&mut ledger, &leaf.to_string(), v1::Visibility::Public);
    }
    ledger
}

#[test]
fn a_rollback_that_has_passed_the_lost_block_raises_an_alarm_and_the_gate_stays_open() {
    // A power of two needs another proof.
    for size in [8, 11, 16] {
        let [before, red, _] = ledgers();
        let scene = Scene::of(grown(red, size));
        let (trust, rewritten) = (scene.trust(), grown(before, 20));
        let (export, evidence) = (
            ["trust", "export", "--out", &trust],
            format!("{trust}.rollback"),
        );

        let liar = Node::start(&grown(scene.ledger.clone(), 20));
        liar.hook(|backend, request: v1::GetConsistencyProofRequest| {
            let mut answer = backend.get_consistency_proof(request)?;
            answer.proof.as_mut().unwrap().path[0] = vec![0; 32].into();
            Ok(answer)
        });
        assert!(fails(&liar.args(&export), 10).contains("did not prove"));
        let honest = Node::start(&liar.ledger());
        let shown = json(&[&liar.args(&export)[..], &["--node", &honest.url]].concat());
        assert!(shown["warnings"].is_null() && !fs::exists(&evidence).unwrap());

        let (node, trust) = (Node::start(&rewritten), scene.trust());
        assert!(fails(&node.args(&export), 12).contains("a rollback"));
        let shown = json(&node.args(&export));
        assert_eq!(shown["ledgers"][0]["height"], rewritten.header().height);
        let (text, now) = (pass(&rewritten, 2).to_text(), rewritten.now.to_string());
        let judged = json(&["pass", "verify", &text, "--trust", &trust, "--now-ms", &now]);
        assert_eq!(judged["warnings"][0]["reason"], "ROLLBACK");
        fails(&node.args(&["checkpoint", "show", "--held", &evidence]), 12);
    }
}

#[test]
fn a_rollback_across_a_change_of_members_is_a_rollback() {
    let [before, mut changed, rolled_back] = ledgers();
    changed.change_members(|set| set.members[0].address = "/ip4/10.0.0.9/tcp/7400".to_owned());
    let scene = Scene::of(changed.clone());
    let (trust, held) = (
        scene.trust(),
        scene.write("held.bin", canonical::encode(&changed.checkpoint())),
    );
    let (show, export) = (
        ["checkpoint", "show", "--held", &held],
        ["trust", "export", "--out", &trust],
    );
    let behind = Node::start(&before);
    assert!(!fails(&behind.args(&show), 10).contains(FINDING));
    assert!(json(&behind.args(&export))["warnings"].is_null());
    for ledger in [
        rolled_back.clone(),
        grown(rolled_back, 20).cosigned(&MEMBERS, changed.now + MINUTE),
    ] {
        let node = Node::start(&ledger);
        assert!(fails(&node.args(&show), 12).contains(FINDING));
        fails(&node.args(&export), 12);
        assert_eq!(fs::read(&trust).unwrap(), trust_file(&changed));
    }
}
