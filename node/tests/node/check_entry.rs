//! What `CheckEntry` answers while a node has no certificate, or an old one.

use bytes::Bytes;
use cairn_ledger::encoding::canonical;
use cairn_proto::v1;
use tonic::{Code, Status};
use tonic_types::StatusExt;

use crate::fixture::{Cluster, author, eventually};

async fn check(cluster: &Cluster, entry: &v1::SignedEntry) -> Result<v1::RejectReason, Status> {
    let entry = canonical::encode(entry);
    let mut ledger = cluster.ledger(2).await;
    let answer = ledger.check_entry(v1::CheckEntryRequest { entry }).await?;
    Ok(answer.get_ref().reason())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn check_entry_accepts_nothing_that_it_cannot_know_or_that_uncertified_blocks_forbid() {
    let mut cluster = Cluster::with_threshold(4);
    let first = cluster.evidence(1);
    let same_document = cluster.client().evidence_with(1, &author(), |envelope| {
        envelope.nonce = Bytes::from_static(&[9; 16]);
    });

    cluster.start(2).await;
    let unknown = check(&cluster, &first).await.unwrap_err();
    assert_eq!(unknown.code(), Code::Unavailable);
    assert_eq!(
        unknown.get_details_error_info().unwrap().reason,
        "NO_CERTIFIED_VIEW"
    );
    assert!(unknown.get_details_retry_info().is_some());

    // The certificate of the genesis is enough.
    cluster.form().await;
    assert_eq!(
        check(&cluster, &same_document).await.unwrap(),
        v1::RejectReason::Unspecified
    );

    // Three members commit, but do not certify.
    cluster.kill(if cluster.leader().await == 4 { 3 } else { 4 });
    eventually(async || {
        let request = v1::SubmitEntryRequest {
            entry: canonical::encode(&first),
            wait_for: v1::WaitFor::Committed.into(),
        };
        let answer = cluster.ledger(2).await.submit_entry(request).await;
        let status = answer
            .map_err(|error| error.to_string())?
            .into_inner()
            .status
            .unwrap();
        let is_committed = status.state() == v1::EntryState::Committed;
        is_committed.then_some(()).ok_or(format!("{status:?}"))
    })
    .await;
    assert_eq!(
        check(&cluster, &same_document).await.unwrap(),
        v1::RejectReason::EvidenceExists
    );
}
