//! The values under names, with proofs. `bodies` says whether the caller may read restricted values.

use bytes::Bytes;
use cairn_ledger::apps::kv::past::{self, Certificates, Question};
use cairn_ledger::apps::kv::prove::{PAGE_VERSIONS, Source, next_version};
use cairn_ledger::apps::kv::{check_name, latest_key, name_hash};
use cairn_ledger::data::records::Bodies;
use cairn_ledger::data::state::StateError;
use cairn_ledger::governance::epochs::Epochs;
use cairn_ledger::hash::Hash;
use cairn_proto::v1;
use tonic::{Code, Status};

use crate::errors::{Failure, ReadError, invalid, not_reached, reason};
use crate::request::{check_length, hash};
use crate::view::{CertifiedView, History};

/// Names in one batch: a thousand proofs are about 1 MB.
pub const MAX_NAMES: usize = 1_000;

/// The hash of the author and the name in a request, if both are valid.
pub fn checked_name(author: &[u8], name: &str) -> Result<Hash, Status> {
    hash("author", author)?;
    check_name(name)
        .map_err(|why| Failure::new(Code::InvalidArgument, reason::FIELD_INVALID, why))?;
    Ok(name_hash(author, name))
}

/// The name hashes in a request, if they are valid.
pub fn checked_hashes(names: &[Bytes]) -> Result<Vec<Hash>, Status> {
    check_length("name_hashes", names, MAX_NAMES)?;
    names.iter().map(|name| hash("name_hashes", name)).collect()
}

/// The latest version of a name, or the proof that the name has no value.
pub fn get_value(
    view: &dyn CertifiedView,
    request: &v1::GetValueRequest,
    bodies: Bodies,
) -> Result<v1::GetValueResponse, ReadError> {
    checked_name(&request.author, &request.name)?;
    let proof = with_source(view, bodies, |source| {
        source.proof(request.author.clone(), request.name.clone(), 1)
    })?;
    Ok(v1::GetValueResponse { proof: Some(proof) })
}

/// A page of a name's versions, newest first. The first page comes with the proof of the latest version.
pub fn list_versions(
    view: &dyn CertifiedView,
    request: &v1::ListVersionsRequest,
    bodies: Bodies,
) -> Result<v1::ListVersionsResponse, ReadError> {
    let key = checked_name(&request.author, &request.name)?;
    let from = request.from_version;
    if from == 0 {
        let proof = with_source(view, bodies, |source| {
            source.proof(request.author.clone(), request.name.clone(), PAGE_VERSIONS)
        })?;
        return Ok(v1::ListVersionsResponse {
            next_from_version: proof.pages.first().map_or(0, next_version),
            proof: Some(proof),
            page: None,
        });
    }
    let page = with_source(view, bodies, |source| source.page(&key, from))?;
    if page.versions.is_empty() {
        // Either the number is from a node that is ahead of this one, or it is invalid.
        let message = format!("in this node's certified view, no version follows version {from}");
        return Err(not_reached(message).into());
    }
    Ok(v1::ListVersionsResponse {
        next_from_version: next_version(&page),
        proof: None,
        page: Some(page),
    })
}

/// The versions of a name that held at a past time, or a version by its number.
pub fn get_past_value(
    view: &dyn CertifiedView,
    epochs: &Epochs,
    history: &dyn History,
    request: &v1::GetPastValueRequest,
    bodies: Bodies,
) -> Result<v1::GetPastValueResponse, ReadError> {
    checked_name(&request.author, &request.name)?;
    let question = Question::of(request)
        .ok_or_else(|| invalid("at_ms", "set either at_ms or version, and not both"))?;
    let certificates = Certificates {
        epochs,
        of_block: &|height| history.checkpoint_at(height),
        first_covering: &|height| history.first_checkpoint_of(height),
    };
    let proof = with_source(view, bodies, |source| {
        let author = request.author.clone();
        past::prove(
            source,
            &certificates,
            author,
            request.name.clone(),
            question,
        )
    })?;
    Ok(v1::GetPastValueResponse { proof: Some(proof) })
}

/// The states of the latest versions of several names, without their values.
pub fn batch_get_versions(
    view: &dyn CertifiedView,
    request: &v1::BatchGetVersionsRequest,
) -> Result<v1::BatchGetVersionsResponse, ReadError> {
    let names = checked_hashes(&request.name_hashes)?;
    Ok(v1::BatchGetVersionsResponse {
        proofs: prove_latest(view, &names)?,
        checkpoint: Some(view.checkpoint()),
    })
}

/// The latest values of the first names, as many as fit into a response.
pub fn batch_get_values(
    view: &dyn CertifiedView,
    request: &v1::BatchGetValuesRequest,
    bodies: Bodies,
) -> Result<v1::BatchGetValuesResponse, ReadError> {
    let names = checked_hashes(&request.name_hashes)?;
    let at_tree_size = Some(request.at_tree_size).filter(|size| *size > 0);
    let proofs = prove_latest(view, &names)?;
    with_source(view, bodies, |source| {
        source.values(&names, proofs, at_tree_size)
    })
}

fn prove_latest(view: &dyn CertifiedView, names: &[Hash]) -> Result<Vec<v1::MapProof>, StateError> {
    view.prove_keys(&Vec::from_iter(names.iter().map(latest_key)))
}

fn with_source<T, E: ToString>(
    view: &dyn CertifiedView,
    bodies: Bodies,
    read: impl FnOnce(Source<'_>) -> Result<T, E>,
) -> Result<T, ReadError> {
    let source = Source {
        state: view.state(),
        prove: &|key| view.prove_key(key),
        checkpoint: view.checkpoint(),
        epoch_changes: view.epoch_changes(view.header().epoch)?,
        bodies,
    };
    read(source).map_err(ReadError::unreadable)
}
