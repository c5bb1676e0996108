//! A client that waits only for the commit gets a rejection with its details before the block is certified.

use cairn_ledger::encoding::canonical;
use cairn_ledger::hash;
use cairn_proto::submission::reported_status;
use cairn_proto::v1::{self, EntryKind, EntryState};

use crate::fixture::{Cluster, REGION, authority, eventually, order_to_yellow};

/// Submits an entry of the authority, and waits until it is in a block.
async fn commit(
    cluster: &Cluster,
    kind: EntryKind,
    subject: &[u8],
    body: &impl prost::Message,
) -> v1::EntryStatus {
    let entry = cluster.compose(kind, v1::Visibility::Public, subject, body, &[authority()]);
    let request = v1::SubmitEntryRequest {
        entry: canonical::encode(&entry),
        wait_for: v1::WaitFor::Committed.into(),
    };
    let mut ledger = cluster.ledger(1).await;
    eventually(async || {
        let answer = ledger.submit_entry(request.clone()).await;
        match reported_status(answer).map_err(|error| error.to_string())? {
            status if status.height > 0 => Ok(status),
            status => Err(format!("{status:?}")),
        }
    })
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn the_code_at_fault_is_named_before_the_order_is_certified() {
    let mut cluster = Cluster::with_threshold(4);
    cluster.form().await;
    cluster.certified(1, cluster.evidence(1)).await;
    // Three members commit blocks, but cannot certify them.
    cluster.stop(4).await;

    let mut codes = [b"a", b"b"].map(|name| hash::plain(name).0);
    codes.sort_unstable();
    let issue = v1::CodeIssue {
        region: REGION.to_owned(),
        codes: codes[0].to_vec().into(),
        valid_until_ms: u64::MAX,
        ..Default::default()
    };
    let issue = commit(&cluster, EntryKind::CodeIssue, &[], &issue).await;
    assert_eq!(issue.state(), EntryState::Committed, "{issue:?}");
    let order = order_to_yellow(&codes);
    let order = commit(&cluster, EntryKind::StatusOrder, &[], &order).await;
    assert_eq!(order.state(), EntryState::Committed, "{order:?}");

    let chunk = v1::StatusChunk {
        order_id: order.entry_id.clone(),
        first_change: 0,
        codes: codes.concat().into(),
        expected_sequences: vec![1, 1],
        blind: vec![9; 32].into(),
    };
    let chunk = commit(&cluster, EntryKind::StatusChunk, &order.entry_id, &chunk).await;
    let expected = format!("code {} was never issued", hex::encode(codes[1]));
    assert_eq!(chunk.detail, expected, "{chunk:?}");
}
