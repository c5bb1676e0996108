//! Addresses, and rejected entries.

use cairn_ledger::encoding::canonical;
use cairn_proto::submission::attach_status;
use cairn_proto::v1::{self, EntryState, RejectReason};
use tonic::Status;

use crate::command::{fails, json};
use crate::scene::Scene;

#[test]
fn the_error_for_a_node_without_tls_mentions_http() {
    let scene = Scene::with_document();
    let node = scene.node();
    let id = scene.id();
    let address = node.url.trim_start_matches("http://");
    let show = ["checkpoint", "show", "--chain-id", &id, "--node"];

    let over_tls = format!("https://{address}");
    let error = fails(&[&show[..], &[&over_tls]].concat(), 1);
    assert!(
        error.contains(&format!("write http://{address}")),
        "{error}"
    );
    assert_eq!(json(&[&show[..], &[address]].concat())["tree_size"], 1);
}

#[test]
fn a_rejection_is_proven() {
    let mut scene = Scene::with_document();
    let duplicate = scene.document_entry();
    let file = scene.write("entry.bin", canonical::encode(&duplicate));
    let node = scene.node();
    let submit = node.args(&["entry", "submit", &file]);
    let block_requests = || node.requests::<v1::StreamBlocksRequest>().len();

    let as_error = fails(&submit, 1);
    assert!(as_error.contains("EVIDENCE_EXISTS"), "{as_error}");
    assert_eq!(block_requests(), 1);
}

#[test]
fn a_rejection_in_an_error_does_not_count_without_its_proof() {
    let mut scene = Scene::with_document();
    let entry = scene.evidence("another document");
    let file = scene.write("entry.bin", canonical::encode(&entry));
    let node = scene.node();
    let claim = v1::EntryStatus {
        entry_id: cairn_ledger::hash::plain(&entry.envelope).to_bytes(),
        state: EntryState::Rejected.into(),
        height: 1,
        reason: RejectReason::EvidenceExists.into(),
        ..Default::default()
    };
    node.hook(move |_, _: v1::SubmitEntryRequest| {
        Err(attach_status(&Status::failed_precondition("no"), &claim))
    });

    let submit = ["entry", "submit", &file, "--timeout", "3", "-o", "json"];
    let error = fails(&node.args(&submit), 13);
    assert!(error.contains("no node proves it"), "{error}");
}
