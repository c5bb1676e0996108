//! A client that waits only for the commit gets a rejection with its details before the block is certified.

use cairn_ledger::encoding::canonical;
use cairn_ledger::hash;
use cairn_proto::submission::reported_status;
use cairn_proto::v1::{self, EntryKind, EntryState};

use crate::fixture::{Cluster, REGION, authority, eventually, office, order_to_yellow};

/// An entry of the authority.
fn signed(
    cluster: &Cluster,
    kind: EntryKind,
    subject: &[u8],
    body: &impl prost::Message,
) -> v1::SignedEntry {
    cluster.compose(kind, v1::Visibility::Public, subject, body, &[authority()])
}

/// Submits an entry, and waits until it is in a block.
async fn commit(cluster: &Cluster, entry: &v1::SignedEntry) -> v1::EntryStatus {
    let request = v1::SubmitEntryRequest {
        entry: canonical::encode(entry),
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
    let issue = commit(
        &cluster,
        &signed(&cluster, EntryKind::CodeIssue, &[], &issue),
    )
    .await;
    assert_eq!(issue.state(), EntryState::Committed, "{issue:?}");
    let order = order_to_yellow(&codes);
    let order = commit(
        &cluster,
        &signed(&cluster, EntryKind::StatusOrder, &[], &order),
    )
    .await;
    assert_eq!(order.state(), EntryState::Committed, "{order:?}");

    let chunk = v1::StatusChunk {
        order_id: order.entry_id.clone(),
        first_change: 0,
        codes: codes.concat().into(),
        expected_sequences: vec![1, 1],
        blind: vec![9; 32].into(),
    };
    let signed_chunk = signed(&cluster, EntryKind::StatusChunk, &order.entry_id, &chunk);
    let chunk = commit(&cluster, &signed_chunk).await;
    let expected = format!("code {} was never issued", hex::encode(codes[1]));
    assert_eq!(chunk.detail, expected, "{chunk:?}");

    // The details come from the present state. A revoked key gets only the outcome.
    assert_eq!(commit(&cluster, &signed_chunk).await, chunk);
    let revocation = v1::AuthorRevoke {
        author: authority().verifying_key().to_bytes().to_vec().into(),
    };
    let revocation = cluster.compose(
        EntryKind::AuthorRevoke,
        v1::Visibility::Public,
        &revocation.author,
        &revocation,
        &[1, 2, 3, 4].map(office),
    );
    assert_eq!(
        commit(&cluster, &revocation).await.state(),
        EntryState::Committed
    );
    let detail = String::new();
    assert_eq!(
        commit(&cluster, &signed_chunk).await,
        v1::EntryStatus { detail, ..chunk }
    );
}
