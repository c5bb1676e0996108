//! What people are told about a dishonest node.

use std::path::Path;

use cairn_client::system::now_ms;
use cairn_ledger::entry;
use cairn_proto::v1::EntryState::Certified;
use serde_json::Value;

use super::Cluster;
use super::writing::{journal, play, submit};
use crate::command::{cairn, fails, json, stderr_of};
use crate::desk::{self, Desk};
use crate::fake::genesis::{OFFICES, key};
use crate::fake::{Dishonest, Lie};
use crate::inbox::grant;
use crate::scene::Scene;
use crate::scene::document::document;

const NAMED: &str = "warning: the response of <dishonest> was not used";

fn error_of(arguments: &[&str], code: i32) -> Value {
    let stderr = fails(&[arguments, &["-o", "json"]].concat(), code);
    serde_json::from_str::<Value>(&stderr).unwrap()["error"].clone()
}

#[test]
fn an_entry_that_a_node_drops_and_calls_certified_goes_to_the_next_node() {
    let lie = Some(("SubmitEntry", Lie::Claim(Certified)));
    let (outcome, _) = play(|scene| submit(scene, &["a"]), lie);
    assert_eq!(outcome.result, "exit code Some(0)\nEvidence\nEvidence\n");
    assert!(outcome.stderr.contains(NAMED), "{}", outcome.stderr);
}

#[test]
fn a_journal_is_not_settled_on_the_word_of_its_only_node() {
    let mut scene = Scene::with_document();
    let (honest, line) = (scene.node(), journal(&mut scene).remove(0));
    let sync = Vec::from_iter(line.split(' '));
    let liar = scene.node();
    liar.claim_states(&[Certified]);
    liar.hook(|_, _: cairn_proto::v1::SubmitEntriesRequest| {
        Err(tonic::Status::unavailable("no streams"))
    });
    let error = error_of(&liar.args(&[&sync[..], &["--timeout", "3"]].concat()), 13);
    assert_eq!(error["retryable"], true, "{error}");
    assert_eq!(json(&honest.args(&sync))["recorded"], 2);
    assert_eq!(honest.ledger().header().tree_size, 3);
}

#[test]
fn an_entry_is_not_refused_by_a_node_that_cannot_read_its_state() {
    let mut scene = Scene::with_document();
    let line = submit(&mut scene, &["a"]).remove(0);
    let words = Vec::from_iter(line.split(' ').chain(["--timeout", "2"]));
    let damaged = scene.node();
    let unreadable = || crate::fake::error(tonic::Code::Internal, "STATE_UNREADABLE", "damaged");
    damaged.hook(move |_, _: cairn_proto::v1::SubmitEntryRequest| Err(unreadable()));
    let error = error_of(&damaged.args(&words), 13);
    assert_eq!(error["retryable"], true, "{error}");
}

#[test]
fn a_false_proof_names_its_node_and_a_bare_absence_is_no_proven_one() {
    let scene = Scene::with_document();
    let (honest, hash) = (scene.node(), document().to_string());
    let show = ["evidence", "show", &hash];
    for (lie, code) in [(Lie::Flip(90), 10), (Lie::Absence, 1)] {
        let lie = Some(("GetMapProof", lie));
        let outcome = Cluster::start(&honest, lie).run(Path::new(&scene.path("")), &show);
        assert!(
            !outcome.has_failed && outcome.stderr.contains(NAMED),
            "{outcome:?}"
        );
        let alone = Dishonest::start(&honest, lie);
        let error = error_of(&alone.node.args(&show), code);
        assert!(
            error["message"].as_str().unwrap().contains(&alone.node.url),
            "{error}"
        );
        assert_eq!(error["cause"] == "WRONG_ANSWER", code == 1, "{error}");
    }
}

#[test]
fn a_refusal_whose_cause_has_passed_names_no_node() {
    let scene = Scene::with_document();
    let (first, second, id) = (scene.node(), scene.node(), scene.id());
    let mut is_early = true;
    first.hook(
        move |backend, request: cairn_proto::v1::GetReceiptRequest| {
            if std::mem::take(&mut is_early) {
                return Err(tonic::Status::failed_precondition("too early"));
            }
            backend.get_receipt(request)
        },
    );
    let nodes = format!("{},{}", first.url, second.url);
    let get = ["entry", "get", "0", "--node", &nodes, "--chain-id", &id];
    let stderr = stderr_of(&cairn(&get).assert().success());
    assert!(!stderr.contains("warning"), "{stderr}");
    assert!(
        !second
            .requests::<cairn_proto::v1::GetReceiptRequest>()
            .is_empty()
    );
}

#[test]
fn the_desk_shows_a_draft_as_recorded_only_with_its_proof_and_names_the_node() {
    let scene = Scene::with_document();
    let honest = scene.node();
    let cluster = Cluster::start(&honest, Some(("GetEntryStatus", Lie::Claim(Certified))));
    let mut draft = grant(&scene, now_ms() + 3_600_000);
    cairn_client::drafts::sign(&scene.ledger.chain.id, &mut draft, &key(OFFICES[1])).unwrap();
    desk::folder(&scene, &[&scene.key("notary")]);
    let desk = Desk::start(&scene, &cluster.urls().join(","));
    let file = String::from_utf8(entry::write_draft(&draft).to_vec()).unwrap();
    let address = desk.post("/", &[], &[("files", "a.draft", &file)]).unwrap();
    let page = desk.settled(&address);
    assert!(page.contains(&format!("{address}/submit")), "{page}");
    assert!(
        page.contains(&format!("data-value=\"{}\"", cluster.urls()[0])),
        "{page}"
    );
    desk.post(&format!("{address}/submit"), &[], &[]).unwrap();
    assert_eq!(honest.ledger().header().tree_size, 2);
}
