//! Reads that see every certified write, and the local reads that go on when a node cannot confirm that.

use bytes::Bytes;
use cairn_ledger::edition::LINEARIZABLE_READS;
use cairn_ledger::engine::kinds;
use cairn_ledger::verify;
use cairn_proto::v1::{self, EntryKind};
use futures::future::join_all;
use serde_json::{Value, json};
use tonic::{Code, Request, Status};
use tonic_types::StatusExt as _;

use crate::defaults::{ANY_AGE, HttpRead, get, http, post};
use crate::fixture::{Cluster, eventually, office};

const EDITION: u32 = LINEARIZABLE_READS.first_edition();

/// The hash of the document that `Cluster::evidence` records.
fn document(number: u32) -> Bytes {
    number.to_be_bytes().repeat(8).into()
}

/// Whether a node proves over gRPC that a document is recorded.
async fn is_recorded(cluster: &Cluster, id: u8, number: u32, local: bool) -> Result<bool, Status> {
    let mut request = Request::new(v1::GetMapProofRequest {
        namespace: "evidence".to_owned(),
        key: document(number),
        min_tree_size: 0,
        local,
    });
    // A slow machine must not turn an outage into a stale certificate.
    request
        .metadata_mut()
        .insert(ANY_AGE.0, ANY_AGE.1.parse().unwrap());
    let response = cluster.ledger(id).await.get_map_proof(request).await?;
    let receipt = response.into_inner().receipt.unwrap();
    Ok(verify::map_receipt(cluster.chain(), &receipt)
        .unwrap()
        .value
        .is_some())
}

/// The first response that is no retryable error.
async fn first_response(cluster: &Cluster, id: u8, number: u32, local: bool) -> bool {
    eventually(async || {
        let response = is_recorded(cluster, id, number, local).await;
        response.map_err(|status| status.to_string())
    })
    .await
}

fn assert_not_confirmed(response: Result<bool, Status>) {
    let status = response.unwrap_err();
    let details = status.get_error_details();
    assert_eq!(details.error_info().unwrap().reason, "READ_NOT_CONFIRMED");
    assert_eq!(status.code(), Code::Unavailable);
    assert!(details.retry_info().is_some());
}

/// One request for each way to read a register.
fn register_reads(local: bool) -> Vec<HttpRead> {
    let id = "ab".repeat(32);
    vec![
        get(format!("kv/{id}?name=licence&local={local}")),
        get(format!("kv/{id}/versions?name=licence&local={local}")),
        get(format!("kv/{id}/past?name=licence&version=1&local={local}")),
        post("kv", json!({ "name_hashes": [id], "local": local })),
        post("values", json!({ "name_hashes": [id], "local": local })),
        post(
            "names",
            json!({ "author": id, "tree_size": u8::from(local) }),
        ),
        post(
            "names/public",
            json!({ "author": id, "tree_size": u8::from(local) }),
        ),
        get(format!("map/kv/{id}?local={local}")),
    ]
}

/// The status code of a read at any age, and the reason of an error.
async fn outcome(cluster: &Cluster, id: u8, read: &HttpRead) -> (u16, Value) {
    let response = http(cluster, id, read, &[ANY_AGE]).await;
    (
        response.status().as_u16(),
        response.body()["reason"].clone(),
    )
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn a_node_that_missed_a_write_never_reports_it_as_absent() {
    let mut cluster = Cluster::in_edition(EDITION);
    cluster.form().await;
    for number in 1..=5 {
        let leader = cluster.leader().await;
        let reader = leader % 4 + 1;
        assert!(!first_response(&cluster, reader, number, false).await);
        cluster.freeze(reader);
        cluster.certified_at(leader, cluster.evidence(number)).await;
        // The read waits in the socket, so it competes with the block when the node continues.
        let read = first_response(&cluster, reader, number, false);
        let thaw = async {
            tokio::time::sleep(std::time::Duration::from_millis(50)).await;
            cluster.thaw(reader);
        };
        assert!(tokio::join!(read, thaw).0, "document {number}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn without_a_quorum_only_local_reads_and_recorded_documents_are_served() {
    let mut cluster = Cluster::in_edition(EDITION);
    cluster.form().await;
    cluster.certified(1, cluster.evidence(1)).await;
    cluster.kill(4);
    for read in register_reads(false) {
        eventually(async || match outcome(&cluster, 1, &read).await {
            (200, _) => Ok(()),
            other => Err(format!("{read:?}: {other:?}")),
        })
        .await;
    }

    cluster.kill(3);
    let reads = register_reads(false);
    let outcomes = join_all(reads.iter().map(|read| outcome(&cluster, 1, read))).await;
    for (read, outcome) in reads.iter().zip(outcomes) {
        assert_eq!(outcome, (503, json!("READ_NOT_CONFIRMED")), "{read:?}");
    }
    assert_not_confirmed(is_recorded(&cluster, 1, 2, false).await);

    assert!(is_recorded(&cluster, 1, 1, false).await.unwrap());
    assert!(!is_recorded(&cluster, 1, 2, true).await.unwrap());
    let id = "ab".repeat(32);
    let always_local = [
        get(format!("codes/{id}")),
        get(format!("map/author/{id}")),
        get("lotteries"),
        post("values", json!({ "name_hashes": [id], "at_tree_size": 1 })),
    ];
    for read in register_reads(true).iter().chain(&always_local) {
        assert_eq!(outcome(&cluster, 1, read).await.0, 200, "{read:?}");
    }

    cluster.start(3).await;
    assert!(!first_response(&cluster, 1, 2, false).await);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn the_barrier_begins_when_the_change_of_the_edition_is_recorded() {
    let mut cluster = Cluster::in_edition(EDITION - 1);
    cluster.form().await;
    let height = cluster.certified(1, cluster.evidence(1)).await.height;
    cluster.kill(3);
    cluster.kill(4);
    assert!(!first_response(&cluster, 1, 2, false).await);

    cluster.start_all().await;
    let change = v1::RulesChange {
        rules_version: EDITION,
        from_height: height + 1_000,
    };
    let kind = EntryKind::RulesChange;
    let visibility = kinds::default_visibility(kind);
    let change = cluster.compose(kind, visibility, &[], &change, &[1, 2, 3].map(office));
    cluster.certified_at(1, change).await;
    assert!(!first_response(&cluster, 1, 2, false).await);
    cluster.kill(3);
    cluster.kill(4);
    assert_not_confirmed(is_recorded(&cluster, 1, 2, false).await);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn a_starting_node_serves_the_current_state_once_it_has_caught_up_or_is_alone() {
    let mut cluster = Cluster::in_edition(EDITION - 1);
    cluster.form().await;
    cluster.certified(1, cluster.evidence(1)).await;
    cluster.stop(4).await;
    cluster.certified_at(1, cluster.evidence(2)).await;
    // The others are late, so the node certainly has its old view at first.
    (1..=3).for_each(|id| cluster.freeze(id));
    cluster.start(4).await;
    let early = is_recorded(&cluster, 4, 2, true).await;
    (1..=3).for_each(|id| cluster.thaw(id));
    assert_eq!(early.unwrap_err().code(), Code::Unavailable);
    assert!(first_response(&cluster, 4, 2, true).await);

    for id in 1..=4 {
        cluster.stop(id).await;
    }
    cluster.start(4).await;
    assert!(!first_response(&cluster, 4, 3, true).await);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn a_replica_reports_an_absent_document_only_locally_and_refuses_registers_finally() {
    let mut cluster = Cluster::in_edition(EDITION);
    cluster.serve_replicas();
    cluster.form().await;
    let height = cluster.certified(1, cluster.evidence(1)).await.height;
    let replica = cluster.replica(&[1]).await;
    cluster.copied(replica, height).await;

    assert!(is_recorded(&cluster, replica, 1, false).await.unwrap());
    assert!(!is_recorded(&cluster, replica, 2, true).await.unwrap());
    let absent = get(format!("map/evidence/{}", hex::encode(document(2))));
    assert_eq!(
        outcome(&cluster, replica, &absent).await,
        (503, json!("MEMBERS_ONLY"))
    );
    for read in register_reads(false) {
        let outcome = outcome(&cluster, replica, &read).await;
        assert_eq!(outcome, (400, json!("MEMBERS_ONLY")), "{read:?}");
    }
}
