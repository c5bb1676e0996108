//! Writes as a plain gRPC client does, which believes the status codes of the nodes.

use std::time::Duration;

use cairn_consensus::SubmitRejected;
use cairn_history::{Outcome, Write};
use cairn_proto::v1::{EntryKind, RejectReason};
use cairn_sim::registers::{PLAIN_AUTHOR, RegisterWrite};
use tokio::time::sleep;

use super::client::{Client, ledger_write};
use super::nodes::Submitted;

/// How often one write submits its entry.
const ATTEMPTS: usize = 3;
/// The longest pause between two attempts. It is long enough for a key change.
const MAX_PAUSE_MS: u64 = 1_000;

pub async fn write(client: &Client<'_>, request: u64, writes: &[Write]) -> Outcome {
    let nodes = &client.run.nodes;
    let transaction = RegisterWrite {
        kind: EntryKind::Transaction,
        author: PLAIN_AUTHOR,
        writes: writes.iter().map(ledger_write).collect(),
    };
    let keys = [client.run.key.get()];
    let entry = nodes.world.ledger.sign_write(&transaction, &keys, request);
    let id = entry.id.to_string();
    for attempt in 0..ATTEMPTS {
        let node = client.any_node();
        let submit = || nodes.submit(node, &entry.signed, client.any_deadline());
        let mut response = submit().await;
        if attempt > 0 && matches!(response, Submitted::Refused(SubmitRejected::SignerUnknown)) {
            // A node that is behind may not know the key yet. After a linearizable read, the node refuses the key only
            // if the key was replaced, and no earlier attempt was recorded.
            if nodes
                .view(node, true, client.any_deadline())
                .await
                .is_none()
            {
                continue;
            }
            response = submit().await;
        }
        match response {
            Submitted::Decided(status) => match status.reason() {
                RejectReason::Unspecified => return Outcome::Succeeded(id),
                RejectReason::VersionConflict => return Outcome::Conflict,
                reason => panic!("a valid transaction is rejected with {reason:?}"),
            },
            Submitted::Refused(rejected) => return Outcome::Failed(rejected.reason().to_owned()),
            Submitted::Undecided | Submitted::NotSent => {
                sleep(Duration::from_millis(client.rng.between(0, MAX_PAUSE_MS))).await;
            }
        }
    }
    Outcome::Unknown(vec![id])
}
