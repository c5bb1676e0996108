//! What people and programs learn when nodes do not answer.

use cairn_ledger::encoding::canonical;
use cairn_proto::v1::{self, EntryState};
use serde_json::Value;
use tonic::Code;

use super::{Moments, error_of, words};
use crate::command::{cairn, fails, stderr_of};
use crate::fake::{Node, dead_url, error};

#[test]
fn an_error_about_several_nodes_has_the_cause_first_and_as_a_key() {
    let mut ledger = Moments::new();
    let node = ledger.healthy();
    node.hook(|_, _: v1::SubmitEntryRequest| {
        Err(error(Code::Unavailable, "NO_QUORUM", "too few members"))
    });
    let entry = canonical::encode(&ledger.scene.evidence("fourth"));
    let submit = format!(
        "entry submit {} --timeout 3",
        ledger.scene.write("entry", entry)
    );
    let line = ledger.line(&submit, &[&dead_url(), &node.url]);

    let stderr = fails(&words(&line), 13);
    let lines: Vec<&str> = stderr.lines().map(str::trim_start).collect();
    let [first, of_node, of_dead] = lines[..] else {
        panic!("{stderr}");
    };
    assert!(
        first.contains(
            ": too few members (NO_QUORUM); no result within 3 s; the outcome is unknown"
        )
    );
    let expected = format!("{}: too few members (NO_QUORUM)", node.url);
    assert_eq!(of_node, expected);
    assert!(of_dead.starts_with(&format!("{}: ", dead_url())));

    let error = error_of(&line, 13);
    assert_eq!(error["reason"], "UNKNOWN");
    assert_eq!(error["cause"], "NO_QUORUM");
    assert_eq!(error["retryable"], true);
}

#[test]
fn a_rejection_has_its_reason_as_a_key_and_no_retry_helps() {
    let mut ledger = Moments::new();
    let node = ledger.healthy();
    let entry = canonical::encode(&ledger.scene.document_entry());
    let submit = format!("entry submit {}", ledger.scene.write("entry", entry));
    let error = error_of(&ledger.line(&submit, &[&node.url]), 1);
    assert_eq!(error["reason"], "FAILED");
    assert_eq!(error["cause"], "EVIDENCE_EXISTS");
    assert_eq!(error["retryable"], false);
}

#[test]
fn an_entry_that_waits_for_its_certificate_names_the_missing_cosigner() {
    let mut ledger = Moments::new();
    let node = ledger.healthy();
    node.claim_states(&[EntryState::Committed]);
    node.hook(|_, request: v1::GetEntryStatusRequest| {
        Ok(v1::GetEntryStatusResponse {
            status: Some(v1::EntryStatus {
                entry_id: request.entry_id,
                state: EntryState::Committed.into(),
                ..Default::default()
            }),
            awaited_cosigners: vec!["member 8 (Notary)".to_owned()],
        })
    });
    let entry = canonical::encode(&ledger.scene.evidence("fourth"));
    let submit = format!(
        "entry submit {} --timeout 3",
        ledger.scene.write("entry", entry)
    );
    let error = error_of(&ledger.line(&submit, &[&node.url]), 13);
    let message = error["message"].as_str().unwrap();
    let expected = "waits for the cosignature of member 8 (Notary)";
    assert!(message.contains(expected), "{message}");
    assert_eq!(error["cause"], "NOT_CERTIFIED");
    assert_eq!(error["retryable"], true);
}

#[test]
fn the_nodes_that_answer_are_compared_and_the_others_are_named() {
    let ledger = Moments::new();
    let (behind, healthy) = (ledger.behind(), ledger.healthy());
    let (fork, dead) = (Node::start(&ledger.scene.fork()), dead_url());
    let compare = |nodes: &[&str]| ledger.line("checkpoint compare --timeout 3 -o json", nodes);

    let line = compare(&[&dead, &behind.url, &healthy.url]);
    let done = cairn(&words(&line)).assert().code(1);
    let compared: Value = serde_json::from_slice(&done.get_output().stdout).unwrap();
    assert_eq!(compared["nodes"].as_array().unwrap().len(), 2);
    assert_eq!(compared["not_compared"][0]["node"], dead);

    let line = compare(&[&dead, &fork.url, &healthy.url]);
    let done = cairn(&words(&line)).assert().code(12);
    assert!(stderr_of(&done).contains(r#""cause":"HISTORY_CHANGED""#));

    let stderr = fails(&words(&compare(&[&dead, &healthy.url])), 1);
    assert!(stderr.contains("nothing was compared"), "{stderr}");
}

#[test]
fn neither_a_file_name_nor_the_message_of_a_node_sets_the_cause() {
    let mut ledger = Moments::new();
    let cause = |error: Value| (error["cause"].clone(), error["retryable"].clone());
    let verify = |name: &str| {
        let (path, id) = (
            ledger.scene.write(name, "broken"),
            ledger.scene.ledger.chain.id,
        );
        cause(error_of(
            &format!("proof verify {path} --chain-id {id}"),
            10,
        ))
    };
    assert_eq!(verify("a(NODE_BEHIND).proof"), verify("a.proof"));

    let node = ledger.healthy();
    node.hook(|_, _: v1::SubmitEntryRequest| {
        Err(tonic::Status::invalid_argument("the title (NOT_CERTIFIED)"))
    });
    let entry = canonical::encode(&ledger.scene.evidence("fourth"));
    let submit = format!("entry submit {}", ledger.scene.write("entry", entry));
    let error = error_of(&ledger.line(&submit, &[&node.url]), 1);
    assert_eq!(cause(error), ("FAILED".into(), false.into()));
}
