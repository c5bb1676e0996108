//! Measures the requests of auditors: proofs that entries are in the log, and receipts.
//!
//! Each kind is requested as often as the node can answer, and compared with an echo server whose
//! answers have the same size.

use std::sync::Arc;
use std::time::Duration;

use anyhow::Context as _;
use bytes::Bytes;
use cairn_ledger::canonical;
use cairn_load::{LoadGenerator, Message, Pace};
use cairn_proto::v1;
use cairn_proto::v1::ledger_service_client::LedgerServiceClient;
use prost::Message as _;

use super::load::{IN_FLIGHT, Load, SubmitCall};
use super::print_group;
use super::table::percent;
use crate::steps::thousands;

/// Proofs in one call.
const BATCH: u64 = 64;
/// Leaves that follow each other in the questions lie so far apart.
const STRIDE: u64 = 7_919;

/// Records documents for `time`, and then asks for them, for as long in each way.
pub async fn run(load: &Load, time: Duration) -> anyhow::Result<()> {
    let offices = LoadGenerator {
        pace: Pace::Full(IN_FLIGHT / 10),
        ..load.offices(0.0, SubmitCall::One)
    };
    print_group(
        &["offices record documents"],
        &load.together(vec![offices], time).await?,
        "",
    );
    let at = format!("http://{}", load.node.ports.grpc);
    let mut node = LedgerServiceClient::connect(at).await?;
    let newest = node.get_checkpoint(v1::GetCheckpointRequest::default());
    let newest = newest.await?.into_inner().checkpoint;
    let newest = newest.context("no checkpoint")?;
    let size = canonical::decode::<v1::Header>(&newest.header)?.tree_size;
    println!("\n{} entries are in the log\n", thousands(size));

    let leaf = move |number: u64| number.wrapping_mul(STRIDE) % size;
    let proof = move |number| v1::GetInclusionProofRequest {
        key: Some(v1::get_inclusion_proof_request::Key::LeafIndex(leaf(
            number,
        ))),
        tree_size: 0,
    };
    let batch = move |number: u64| v1::BatchGetInclusionProofsRequest {
        leaf_indexes: (0..BATCH).map(|at| leaf(number * BATCH + at)).collect(),
    };
    let receipt = move |number| v1::GetReceiptRequest {
        key: Some(v1::get_receipt_request::Key::LeafIndex(leaf(number))),
    };
    let answers = [
        node.get_inclusion_proof(proof(0))
            .await?
            .into_inner()
            .encoded_len(),
        node.batch_get_inclusion_proofs(batch(0))
            .await?
            .into_inner()
            .encoded_len(),
        node.get_receipt(receipt(0))
            .await?
            .into_inner()
            .encoded_len(),
    ];
    let questions: [(&str, u64, &'static str, Message); 3] = [
        (
            "a proof a call",
            1,
            "/cairn.v1.LedgerService/GetInclusionProof",
            asked(proof),
        ),
        (
            "64 proofs a call",
            BATCH,
            "/cairn.v1.LedgerService/BatchGetInclusionProofs",
            asked(batch),
        ),
        (
            "a receipt a call",
            1,
            "/cairn.v1.LedgerService/GetReceipt",
            asked(receipt),
        ),
    ];
    for ((name, proofs, path, message), bytes) in questions.into_iter().zip(answers) {
        let most = load.saturating(false);
        let echo = load.echo(bytes)?;
        let limit = LoadGenerator {
            address: echo.address,
            ..most.clone()
        };
        let limit = load.together(vec![limit], time).await?;
        print_group(&[&format!("an echo of {bytes} bytes")], &limit, "the limit");
        let found = load
            .together(
                vec![LoadGenerator {
                    path,
                    message,
                    ..most
                }],
                time,
            )
            .await?;
        let share = percent(found.rate() / limit.rate());
        let proofs = thousands((found.rate() * proofs as f64).round() as u64);
        let remark = format!("{share} of the limit; {proofs} proofs a second");
        print_group(&[name], &found, &remark);
    }
    Ok(())
}

/// The message of a load generator, from the request with each number.
pub(super) fn asked<M: prost::Message + 'static>(
    request: impl Fn(u64) -> M + Send + Sync + 'static,
) -> Message {
    Arc::new(move |number| Bytes::from(request(number).encode_to_vec()))
}
