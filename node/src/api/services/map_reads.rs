//! Reads one key of the map, from a view that is as current as the key's namespace requires.

use std::sync::Arc;

use cairn_ledger::apps::{evidence, kv};
use cairn_ledger::edition::LINEARIZABLE_READS;
use cairn_proto::v1;
use cairn_reads::CertifiedView as _;
use tonic::{Request, Status};

use super::reader::{ReadOptions, Reader};
use crate::api::errors;
use crate::backend::Backend;

/// A value or an absence, and the edition of the view that it comes from.
pub struct MapRead {
    pub receipt: v1::MapReceipt,
    pub edition: u32,
}

/// Reads of registers and of absent documents are linearizable, unless the request asks for a local read. All other
/// reads are local.
pub async fn read(
    backend: &Backend,
    request: &Request<v1::GetMapProofRequest>,
) -> Result<MapRead, Status> {
    let message = request.get_ref();
    if message.namespace == evidence::NAMESPACE {
        return read_document(backend, request).await;
    }
    let options = ReadOptions {
        min_tree_size: message.min_tree_size,
        local: message.local || message.namespace != kv::NAMESPACE,
    };
    let reader = Reader::linearizable(backend, request, options).await?;
    prove(reader, message).await
}

async fn read_document(
    backend: &Backend,
    request: &Request<v1::GetMapProofRequest>,
) -> Result<MapRead, Status> {
    let message = request.get_ref();
    let reader = Reader::reaching(backend, message.min_tree_size).await?;
    let first_view = Arc::downgrade(&reader.view);
    let first = prove(reader, message).await?;
    // The record of a document never changes, so only its absence can become false.
    let proof = first.receipt.proof.as_ref();
    if proof.is_some_and(|proof| !proof.value.is_empty()) {
        return Ok(first);
    }
    if backend.core().is_none() && !message.local && LINEARIZABLE_READS.is_in(first.edition) {
        return Err(errors::absence_unconfirmed());
    }
    let options = ReadOptions {
        min_tree_size: message.min_tree_size,
        local: message.local,
    };
    let reader = Reader::linearizable(backend, request, options).await?;
    if first_view.ptr_eq(&Arc::downgrade(&reader.view)) {
        return Ok(first);
    }
    prove(reader, message).await
}

async fn prove(reader: Reader, request: &v1::GetMapProofRequest) -> Result<MapRead, Status> {
    let edition = reader.header().rules_version;
    let request = request.clone();
    let receipt = reader.answer(move |view| view.map_receipt(&request.namespace, &request.key));
    Ok(MapRead {
        receipt: receipt.await?.into_inner(),
        edition,
    })
}
