//! What a client gets that sets no option, and looks only at the status code.

use bytes::Bytes;
use cairn_ledger::encoding::canonical;
use cairn_proto::submission::attached_status;
use cairn_proto::v1::code_status_service_client::CodeStatusServiceClient;
use cairn_proto::v1::{self, EntryState, WaitFor};
use http_body_util::{BodyExt as _, Full};
use serde_json::{Value, json};
use tonic::body::Body;
use tonic::codegen::http::{Request, Response};
use tonic::{Code, Status};
use tonic_types::StatusExt as _;
use tower::ServiceExt as _;

use crate::fixture::{Cluster, author, eventually};

pub const ANY_AGE: (&str, &str) = ("cairn-max-age", "any");

/// The path below `/api/v1/`, and the body of a POST.
pub type HttpRead = (String, Option<Value>);

/// Sends a GET, or a POST if there is a body. Retries while a busy machine makes the node shed calls.
pub async fn http(
    cluster: &Cluster,
    id: u8,
    (path, body): &HttpRead,
    headers: &[(&str, &str)],
) -> Response<Value> {
    eventually(async || {
        let verb = if body.is_some() { "POST" } else { "GET" };
        let mut request = Request::builder()
            .method(verb)
            .uri(format!("/api/v1/{path}"));
        for (name, value) in headers {
            request = request.header(*name, *value);
        }
        let content = body.as_ref().map(Value::to_string).unwrap_or_default();
        let request = request.body(Body::new(Full::new(Bytes::from(content))));
        let response = cluster.channel(id).await.oneshot(request.unwrap()).await;
        let (head, content) = response.unwrap().into_parts();
        if head.status == 429 {
            return Err("the node is overloaded".to_owned());
        }
        let content = content.collect().await.unwrap().to_bytes();
        let json = serde_json::from_slice(&content).unwrap();
        Ok(Response::from_parts(head, json))
    })
    .await
}

pub fn get(path: impl Into<String>) -> HttpRead {
    (path.into(), None)
}

pub fn post(path: &str, body: Value) -> HttpRead {
    (path.to_owned(), Some(body))
}

/// One request for each method that reads the current state.
fn reads_of_current_state() -> Vec<HttpRead> {
    let id = "ab".repeat(32);
    let reads = vec![
        get(format!("codes/{id}")),
        post("codes", json!({ "codes": [id] })),
        get(format!("authorities/{id}/orders")),
        get(format!("map/evidence/{id}")),
        get(format!("kv/{id}?name=licence")),
        get(format!("kv/{id}/versions?name=licence")),
        get(format!("kv/{id}/past?name=licence&version=1")),
        get(format!("authors/{id}/entries")),
        post("kv", json!({ "name_hashes": [id] })),
        post("values", json!({ "name_hashes": [id] })),
        post("names", json!({ "author": id })),
        post("names/public", json!({ "author": id })),
        get("lotteries"),
        get(format!("lotteries/{id}")),
        get(format!("lotteries/{id}/applicants/0")),
        get(format!("lotteries/{id}/record")),
        get(format!("lotteries/{id}/results")),
    ];
    let described = include_str!("../../../proto/openapi.json")
        .matches("Cairn-Max-Age")
        .count();
    assert_eq!(reads.len(), described, "OpenAPI lists the header elsewhere");
    reads
}

/// Reads that stay true, on a ledger that has recorded document 1.
fn lasting_reads() -> Vec<HttpRead> {
    let document = hex::encode(1_u32.to_be_bytes().repeat(8));
    vec![
        get("checkpoint"),
        get("epoch-changes"),
        get("entries"),
        get("entries/0/receipt"),
        get("blocks/1"),
        get(format!("map/evidence/{document}")),
        get(format!("authorities/{document}/orders?to_ms=1")),
    ]
}

/// Reads a status over gRPC.
async fn code_status(cluster: &Cluster, id: u8, max_age: Option<&str>) -> Result<(), Status> {
    let mut codes = CodeStatusServiceClient::new(cluster.channel(id).await);
    let code = vec![0xab; 32].into();
    let mut request = tonic::Request::new(v1::GetStatusRequest { code });
    if let Some(max_age) = max_age {
        request
            .metadata_mut()
            .insert("cairn-max-age", max_age.parse().unwrap());
    }
    codes.get_status(request).await?;
    Ok(())
}

/// Another entry for document 1, which the rules reject.
fn duplicate(cluster: &Cluster, nonce: u8) -> v1::SignedEntry {
    cluster.client().evidence_with(1, &author(), |envelope| {
        envelope.nonce = vec![nonce; 16].into();
    })
}

/// Submits an entry until the node reports its rejection in an error.
async fn rejection(cluster: &Cluster, entry: &v1::SignedEntry, wait_for: WaitFor) -> Status {
    eventually(async || {
        let mut request = tonic::Request::new(v1::SubmitEntryRequest {
            entry: canonical::encode(entry),
            wait_for: wait_for.into(),
        });
        request.set_timeout(std::time::Duration::from_secs(2));
        match cluster.ledger(1).await.submit_entry(request).await {
            Err(error) if attached_status(&error).is_some() => Ok(error),
            other => Err(format!("{other:?}")),
        }
    })
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn a_submission_waits_for_the_certificate_and_fails_if_the_entry_is_rejected() {
    let mut cluster = Cluster::with_threshold(4);
    cluster.form().await;
    cluster.certified(1, cluster.evidence(1)).await;
    let submission = |entry: &v1::SignedEntry| {
        post(
            "entries",
            json!({ "entry": hex::encode(canonical::encode(entry)) }),
        )
    };
    let accepted = http(&cluster, 1, &submission(&cluster.evidence(2)), &[]).await;
    assert_eq!(accepted.body()["status"]["state"], "certified");
    assert_eq!(accepted.body()["status"]["leaf_index"], 1);

    let entry = duplicate(&cluster, 7);
    let rejected = http(&cluster, 1, &submission(&entry), &[]).await;
    assert_eq!(rejected.status(), 400);
    let error = rejected.body();
    assert_eq!(error["code"], "FAILED_PRECONDITION");
    assert_eq!(error["reason"], "EVIDENCE_EXISTS");
    assert_eq!(error["status"]["state"], "rejected");
    assert_eq!(error["status"].get("leaf_index"), None);
    let certified = cluster.verified_checkpoint(1).await.height;
    assert!(error["status"]["height"].as_u64().unwrap() <= certified);

    let (statuses, _) = cluster.stream(1, vec![entry, cluster.evidence(3)]).await;
    let states = Vec::from_iter(statuses.iter().map(v1::EntryStatus::state));
    assert_eq!(states, [EntryState::Rejected, EntryState::Certified]);

    // Three members commit blocks, but cannot certify them.
    cluster.stop(4).await;
    let entry = duplicate(&cluster, 8);
    let committed = rejection(&cluster, &entry, WaitFor::Committed).await;
    assert_eq!(committed.code(), Code::FailedPrecondition);
    let reason = committed.get_details_error_info().unwrap().reason;
    assert_eq!(reason, "EVIDENCE_EXISTS");
    let uncertified = rejection(&cluster, &entry, WaitFor::Unspecified).await;
    assert_eq!(uncertified.code(), Code::DeadlineExceeded);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn a_removed_node_serves_its_log_but_no_current_state() {
    let mut cluster = Cluster::new();
    cluster.form().await;
    cluster.certified(1, cluster.evidence(1)).await;
    let mut next = cluster.next_members();
    next.members.retain(|member| member.raft_id != 4);
    let change = cluster.change(&next, &[1, 2, 3, 4]);
    cluster.certified_at(1, change).await;
    cluster
        .wait_for_log(4, "the members removed this node")
        .await;

    for read in reads_of_current_state() {
        let response = http(&cluster, 4, &read, &[ANY_AGE]).await;
        assert_eq!(response.status(), 503, "{read:?}");
        assert_eq!(response.body()["reason"], "NODE_REMOVED", "{read:?}");
    }
    let refused = code_status(&cluster, 4, Some("any")).await.unwrap_err();
    assert_eq!(refused.code(), Code::Unavailable);
    for read in lasting_reads() {
        assert_eq!(
            http(&cluster, 4, &read, &[]).await.status(),
            200,
            "{read:?}"
        );
    }
    code_status(&cluster, 1, None).await.unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn reads_of_the_current_state_need_a_recent_certificate_or_the_header() {
    let mut cluster = Cluster::with_threshold(4);
    cluster.serve_replicas();
    cluster.form().await;
    let height = cluster.certified(1, cluster.evidence(1)).await.height;
    let replica = cluster.replica(&[1]).await;
    cluster.copied(replica, height).await;
    let code = get(format!("codes/{}", "ab".repeat(32)));
    for id in [1, replica] {
        assert_eq!(http(&cluster, id, &code, &[]).await.status(), 200);
    }

    cluster.kill(4);
    for id in [1, replica] {
        let refused = eventually(async || {
            let response = http(&cluster, id, &code, &[]).await;
            let is_refused = response.status() == 503;
            is_refused
                .then_some(response)
                .ok_or("it answers".to_owned())
        });
        let refused = refused.await;
        assert_eq!(refused.body()["reason"], "OLD_ANSWER");
        assert_eq!(refused.headers()["vary"], "accept, cairn-max-age");
        let allowed = http(&cluster, id, &code, &[("cairn-max-age", "3600")]).await;
        assert_eq!(allowed.body()["effective_status"], "never-issued");
        let refused = code_status(&cluster, id, None).await.unwrap_err();
        assert_eq!(
            refused.get_details_error_info().unwrap().reason,
            "OLD_ANSWER"
        );
        for max_age in ["3600", "any"] {
            code_status(&cluster, id, Some(max_age)).await.unwrap();
        }
    }
    for read in reads_of_current_state() {
        let refused = http(&cluster, 1, &read, &[]).await;
        assert_eq!(refused.body()["reason"], "OLD_ANSWER", "{read:?}");
        let allowed = http(&cluster, 1, &read, &[ANY_AGE]).await;
        assert_ne!(allowed.status(), 503, "{read:?}");
    }
    for read in lasting_reads() {
        assert_eq!(
            http(&cluster, 1, &read, &[]).await.status(),
            200,
            "{read:?}"
        );
    }
}
