//! What `SubmitEntry`, `SubmitEntries`, `CheckEntry` and HTTP say about an entry that is recorded, or not certified yet.

use bytes::Bytes;
use cairn_ledger::encoding::canonical;
use cairn_ledger::hash;
use cairn_proto::submission::attached_status;
use cairn_proto::v1::{self, EntryKind, EntryState, RejectReason};
use ed25519_dalek::SigningKey;
use http_body_util::{BodyExt as _, Full};
use serde_json::{Value, json};
use tonic::body::Body;
use tonic::codegen::http::Request;
use tonic::{Code, Status};
use tonic_types::StatusExt as _;
use tower::ServiceExt as _;

use crate::fixture::{Cluster, author, eventually, office};

/// Repeats a call while a busy machine makes the node shed calls.
async fn unless_overloaded<T>(
    mut call: impl AsyncFnMut() -> Result<T, Status>,
) -> Result<T, Status> {
    eventually(async || match call().await {
        Err(error) if error.code() == Code::ResourceExhausted => Err(error.to_string()),
        response => Ok(response),
    })
    .await
}

async fn submit(cluster: &Cluster, entry: &v1::SignedEntry) -> Result<v1::EntryStatus, Status> {
    unless_overloaded(async || {
        let request = v1::SubmitEntryRequest {
            entry: canonical::encode(entry),
            ..Default::default()
        };
        let response = cluster.ledger(1).await.submit_entry(request).await?;
        Ok(response.into_inner().status.unwrap())
    })
    .await
}

async fn check(cluster: &Cluster, entry: &v1::SignedEntry) -> Result<RejectReason, Status> {
    unless_overloaded(async || {
        let entry = canonical::encode(entry);
        let mut ledger = cluster.ledger(1).await;
        let response = ledger.check_entry(v1::CheckEntryRequest { entry }).await?;
        Ok(response.get_ref().reason())
    })
    .await
}

/// The HTTP status and the body of the response to a submission.
async fn post(cluster: &Cluster, entry: &v1::SignedEntry) -> (u16, Value) {
    let content = json!({ "entry": hex::encode(canonical::encode(entry)) }).to_string();
    eventually(async || {
        let body = Body::new(Full::new(Bytes::from(content.clone())));
        let request = Request::post("/api/v1/entries").body(body).unwrap();
        let response = cluster.channel(1).await.oneshot(request).await;
        let (head, body) = response.unwrap().into_parts();
        if head.status == 429 {
            return Err("the node is overloaded".to_owned());
        }
        let body = body.collect().await.unwrap().to_bytes();
        Ok((head.status.as_u16(), serde_json::from_slice(&body).unwrap()))
    })
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn a_recorded_entry_keeps_its_outcome_and_an_uncertified_one_is_an_error() {
    let mut cluster = Cluster::with_threshold(4);
    cluster.form().await;
    let accepted = cluster.evidence(1);
    let recorded = cluster.certified(1, accepted.clone()).await;
    let rejected = cluster.client().evidence_with(1, &author(), |envelope| {
        envelope.nonce = vec![9; 16].into();
    });
    cluster.committed(1, &rejected).await;
    let new_key = SigningKey::from_bytes(&[0x1b; 32]);
    let rekey = v1::AuthorRekey {
        author: author().verifying_key().to_bytes().to_vec().into(),
        public_key: new_key.verifying_key().to_bytes().to_vec().into(),
    };
    let public = v1::Visibility::Public;
    let offices = [1, 2, 3, 4].map(office);
    let rekey = cluster.compose(
        EntryKind::AuthorRekey,
        public,
        &rekey.author,
        &rekey,
        &offices,
    );
    cluster.certified(1, rekey).await;

    assert_eq!(submit(&cluster, &accepted).await.unwrap(), recorded);
    assert_eq!(
        check(&cluster, &accepted).await.unwrap(),
        RejectReason::Unspecified
    );
    let (code, body) = post(&cluster, &accepted).await;
    assert_eq!((code, &body["status"]["state"]), (200, &json!("certified")));
    let error = submit(&cluster, &rejected).await.unwrap_err();
    assert_eq!(error.code(), Code::FailedPrecondition);
    assert_eq!(
        attached_status(&error).unwrap().reason(),
        RejectReason::EvidenceExists
    );
    assert_eq!(
        check(&cluster, &rejected).await.unwrap(),
        RejectReason::EvidenceExists
    );

    let never_recorded = cluster.evidence(2);
    let refused = submit(&cluster, &never_recorded).await.unwrap_err();
    assert_eq!(refused.code(), Code::PermissionDenied);
    let entries = vec![accepted, rejected, never_recorded];
    let (statuses, end) = cluster.stream(1, entries).await;
    let states = Vec::from_iter(statuses.iter().map(v1::EntryStatus::state));
    assert_eq!(states, [EntryState::Certified, EntryState::Rejected]);
    assert_eq!(end.code(), Code::PermissionDenied);

    // Three members commit blocks, but cannot certify them.
    cluster.stop(4).await;
    let entry = cluster.client().evidence_with(3, &new_key, |_| {});
    let id = hash::plain(&entry.envelope).to_string();
    cluster.committed(1, &entry).await;
    let (single, (statuses, end), (code, body)) = tokio::join!(
        submit(&cluster, &entry),
        cluster.stream(1, vec![entry.clone()]),
        post(&cluster, &entry),
    );
    assert_eq!(statuses, []);
    for error in [single.unwrap_err(), end] {
        assert_eq!(error.code(), Code::DeadlineExceeded);
        assert_eq!(
            error.get_details_error_info().unwrap().metadata["entry_id"],
            id
        );
        assert_eq!(
            attached_status(&error).unwrap().state(),
            EntryState::Committed
        );
    }
    assert_eq!((code, &body["reason"]), (504, &json!("DEADLINE_EXCEEDED")));
    assert_eq!(body["entry_id"], id);
    assert_eq!(body["status"]["state"], "committed");
}
