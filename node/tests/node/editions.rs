//! A ledger changes to edition 5: nodes withhold old values until empty blocks have rewritten them.

use bytes::Bytes;
use cairn_ledger::apps::health_codes::code::{ORDER_NAMESPACE, rewrite};
use cairn_ledger::encoding::canonical;
use cairn_ledger::engine::kinds;
use cairn_ledger::verify;
use cairn_proto::v1::ledger_service_client::LedgerServiceClient;
use cairn_proto::v1::{self, EntryKind};
use ed25519_dalek::SigningKey;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tonic::transport::Channel;
use tonic::{Code, Status};
use tonic_types::StatusExt;

use crate::fixture::{Cluster, REGION, authority, eventually, office, order_to_yellow};

const CODE: [u8; 32] = [0xc0; 32];

async fn record(
    cluster: &Cluster,
    kind: EntryKind,
    subject: &[u8],
    body: &impl prost::Message,
    signers: &[SigningKey],
) -> v1::EntryStatus {
    let visibility = kinds::default_visibility(kind);
    let signed = cluster.compose(kind, visibility, subject, body, signers);
    cluster.certified(1, signed).await
}

/// Issues a code, and changes it by an order. Returns the order's id.
async fn ordered(cluster: &Cluster) -> Bytes {
    let by = [authority()];
    let codes = Bytes::from(CODE.to_vec());
    let issue = v1::CodeIssue {
        region: REGION.to_owned(),
        codes: codes.clone(),
        valid_until_ms: u64::MAX,
        holders: Bytes::new(),
        ..Default::default()
    };
    record(cluster, EntryKind::CodeIssue, &[], &issue, &by).await;
    let order = order_to_yellow(&[CODE]);
    let order = record(cluster, EntryKind::StatusOrder, &[], &order, &by).await;
    let chunk = v1::StatusChunk {
        order_id: order.entry_id.clone(),
        first_change: 0,
        codes,
        expected_sequences: vec![1],
        blind: vec![9; 32].into(),
    };
    record(
        cluster,
        EntryKind::StatusChunk,
        &order.entry_id,
        &chunk,
        &by,
    )
    .await;
    order.entry_id
}

/// The proven state of an order. `None`: its absence is proven.
async fn order_state(
    cluster: &Cluster,
    channel: Channel,
    id: &Bytes,
) -> Result<Option<v1::OrderState>, Status> {
    let request = v1::GetMapProofRequest {
        namespace: ORDER_NAMESPACE.to_owned(),
        key: id.clone(),
        min_tree_size: 0,
        local: false,
    };
    let mut ledger = LedgerServiceClient::new(channel);
    let receipt = ledger.get_map_proof(request).await?.into_inner().receipt;
    let proven = verify::map_receipt(cluster.chain(), &receipt.unwrap()).unwrap();
    Ok(proven.value.map(|value| canonical::decode(&value).unwrap()))
}

/// The whole answer to a request over HTTP.
async fn http_get(cluster: &Cluster, id: u8, path: &str) -> String {
    let mut stream = TcpStream::connect(cluster.grpc(id)).await.unwrap();
    let request = format!("GET {path} HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n");
    stream.write_all(request.as_bytes()).await.unwrap();
    let mut answer = Vec::new();
    stream.read_to_end(&mut answer).await.unwrap();
    String::from_utf8_lossy(&answer).into_owned()
}

/// Stops a member, and begins edition 5 with a block that replaces the cosigning key of another one. Only
/// two can cosign then, so that block stays the newest certified one, however fast the machine is.
/// Returns the node that is stopped.
async fn switch_and_halt(cluster: &mut Cluster, leader: u8) -> u8 {
    let away = leader % 4 + 1;
    cluster.stop(away).await;
    let height = cluster.certified(leader, cluster.evidence(0)).await.height;
    let change = v1::RulesChange {
        rules_version: 5,
        from_height: height + 2,
    };
    let (kind, offices) = (EntryKind::RulesChange, [1, 2, 3].map(office));
    let visibility = kinds::default_visibility(kind);
    let agreed = cluster.compose(kind, visibility, &[], &change, &offices);
    cluster.certified(leader, agreed).await;

    let mut members = cluster.next_members();
    let other = members
        .members
        .iter_mut()
        .find(|m| m.raft_id == u64::from(away % 4 + 1));
    let unused = ed25519_dalek::SigningKey::from_bytes(&[0x77; 32]).verifying_key();
    other.unwrap().cosign_key = unused.to_bytes().to_vec().into();
    let halt = cluster.change(&members, &[1, 2, 3, 4]);
    cluster.certified(leader, halt).await;
    away
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn an_old_value_is_withheld_from_the_public_until_an_idle_ledger_has_rewritten_it() {
    let mut cluster = Cluster::in_edition(4);
    cluster.form().await;
    let order = ordered(&cluster).await;
    let public = order_state(&cluster, cluster.channel(1).await, &order).await;
    let before = public.unwrap().unwrap();
    assert_eq!(before.last_code, CODE[..]);
    // More batches than there will be blocks for other reasons.
    let documents = 1..=u32::try_from(5 * rewrite::LEAVES_PER_BLOCK).unwrap();
    let leader = cluster.leader().await;
    let documents = documents.map(|number| cluster.evidence(number)).collect();
    cluster.stream(leader, documents).await;
    let away = switch_and_halt(&mut cluster, leader).await;

    let public = cluster.channel(leader).await;
    let withheld = order_state(&cluster, public.clone(), &order).await;
    let withheld = withheld.unwrap_err();
    assert_eq!(withheld.code(), Code::Unavailable);
    let details = withheld.get_error_details();
    assert_eq!(details.error_info().unwrap().reason, "VALUE_WITHHELD");
    assert!(details.retry_info().is_some());
    let path = format!("/api/v1/map/order/{}", hex::encode(&order));
    let answer = http_get(&cluster, leader, &path).await;
    assert!(answer.starts_with("HTTP/1.1 503"), "{answer}");
    assert!(answer.contains("VALUE_WITHHELD"), "{answer}");
    let unknown = order_state(&cluster, public, &Bytes::from(vec![7; 32])).await;
    assert_eq!(unknown.unwrap(), None);

    let operators = cluster.operators_channel(leader).await;
    let shown = order_state(&cluster, operators, &order).await;
    assert_eq!(shown.unwrap().as_ref(), Some(&before));
    let reads = std::fs::read_to_string(cluster.data(leader).join("reads.log")).unwrap();
    let line = format!("the state of order {}", hex::encode(&order));
    assert!(reads.contains(&line), "{reads}");

    // Nothing is submitted from here on.
    cluster.start(away).await;
    let rewritten = v1::OrderState {
        last_code: Bytes::new(),
        ..before
    };
    let after = eventually(async || {
        let found = order_state(&cluster, cluster.channel(leader).await, &order).await;
        found.map_err(|status| status.to_string())
    });
    assert_eq!(after.await, Some(rewritten));
}
