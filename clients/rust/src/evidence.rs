//! Records the hash of a document, and finds out when a document was recorded.
//!
//! Only the hash leaves this machine. Recording a document again, for example after a timeout, finds the existing
//! entry. A record does not prove who created the document, or that the content is true.

use std::path::Path;

use bytes::Bytes;
use cairn_files::own_file;
use cairn_ledger::apps::evidence::NAMESPACE;
use cairn_ledger::data::checkpoint::CertifiedCheckpoint;
use cairn_ledger::encoding::canonical;
use cairn_ledger::entry::Signer;
use cairn_ledger::hash::Hash;
use cairn_proto::v1;

use crate::cause::Cause;
use crate::failure::Failure;
use crate::ids::EntryKey;
use crate::session::Session;
use crate::sign::new_draft;
use crate::submit::{entry_id, reject_reason};
use crate::text::ledger_time;
use crate::{authors, single};

/// BLAKE3 hash of a file of any size.
pub fn document_hash(path: &Path) -> Result<Hash, Failure> {
    let mut hasher = blake3::Hasher::new();
    let hashed = own_file::open(path).and_then(|file| hasher.update_reader(file).map(drop));
    hashed.map_err(|error| {
        Failure::failed(format!("{}: {error}", path.display()))
            .in_chinese("读不出这份文件。请重新选择。")
    })?;
    Ok(Hash(*hasher.finalize().as_bytes()))
}

/// Records a document, or finds the entry with which the owner of this key already recorded it. A document that
/// another author recorded is not recorded again.
///
/// Returns [`EntryKey::Id`] for an entry that this call submitted, and [`EntryKey::Leaf`] for an earlier entry, which
/// may have a different title.
pub async fn record(
    session: &Session,
    author: &dyn Signer,
    evidence: &v1::Evidence,
) -> Result<EntryKey, Failure> {
    match own_entry(session, &evidence.hash, author).await? {
        Some(found) => Ok(found),
        None => submit(session, author, evidence).await,
    }
}

/// Records the document that `entry` refers to, if it is not on the ledger yet. Fails first if the
/// rules would reject `entry` for another reason.
pub async fn before(
    session: &Session,
    entry: &v1::SignedEntry,
    document: &Path,
    author: &dyn Signer,
) -> Result<(), Failure> {
    before_hash(session, entry, &document_hash(document)?, author).await
}

/// Like [`before`], with the hash that is in `entry`: the file may have changed since.
pub async fn before_hash(
    session: &Session,
    entry: &v1::SignedEntry,
    document: &Hash,
    author: &dyn Signer,
) -> Result<(), Failure> {
    let not_recorded = reject_reason(v1::RejectReason::DocumentNotRecorded);
    match session.check(entry).await {
        Err(failure) if failure.refused_for() == Some(not_recorded) => {}
        // Asking again could give another reason, because a period can end meanwhile.
        checked => return checked.map(drop),
    }
    let evidence = v1::Evidence {
        hash: document.to_bytes(),
        ..Default::default()
    };
    submit(session, author, &evidence).await?;
    session.check(entry).await.map(drop)
}

/// The result of looking up a document.
#[derive(Debug)]
pub struct Found {
    /// The document's record. `None` if the map proves that the document was not recorded.
    pub record: Option<Record>,
    /// The checkpoint that proves the result.
    pub checkpoint: CertifiedCheckpoint,
}

/// The record of a document.
#[derive(Debug)]
pub struct Record {
    /// The record in the map.
    pub state: v1::EvidenceState,
    /// Time by which it was recorded, according to the earliest certificate that the nodes have.
    pub certified_by_ms: u64,
}

/// Looks up a document, and the earliest date that the nodes prove for it.
pub async fn find(session: &Session, document: &Hash) -> Result<Found, Failure> {
    let (state, checkpoint) = find_undated(session, document).await?;
    let record = match state {
        None => None,
        Some(state) => {
            let leaf = EntryKey::Leaf(state.leaf_index);
            let (_, entry) = session.earliest_receipt(leaf).await?;
            Some(Record {
                certified_by_ms: entry.checkpoint.certified_by_ms(),
                state,
            })
        }
    };
    Ok(Found { record, checkpoint })
}

/// A document's record in the map, and the checkpoint that proves it. A record never changes, so only an absence
/// needs a recent certificate and a linearizable read.
pub async fn find_undated(
    session: &Session,
    document: &Hash,
) -> Result<(Option<v1::EvidenceState>, CertifiedCheckpoint), Failure> {
    let mut any_age = session.at_any_age();
    if !session.is_local() {
        any_age = any_age.linearizable();
    }
    let found = any_age.proven_message(NAMESPACE, document.as_bytes());
    let (mut state, mut checkpoint): (Option<v1::EvidenceState>, _) = found.await?;
    if state.is_none() && checkpoint.header().tree_size < session.min_tree_size().await?.0 {
        (state, checkpoint) = session
            .proven_message(NAMESPACE, document.as_bytes())
            .await?;
    }
    if state.is_none() {
        session.check_age(&checkpoint)?;
    }
    Ok((state, checkpoint))
}

/// Submits a document's hash. If an earlier run submitted it but did not see the result, this is the
/// same entry, or is rejected as a duplicate. In both cases, the existing record is returned.
async fn submit(
    session: &Session,
    author: &dyn Signer,
    evidence: &v1::Evidence,
) -> Result<EntryKey, Failure> {
    let (kind, body) = (v1::EntryKind::Evidence, canonical::encode(evidence));
    let draft = new_draft(&session.chain, kind, body);
    let entry = single::sign(session, draft, author, &[], 0).await?.entry;
    let id = entry_id(&entry);
    match session.submit(&entry, v1::WaitFor::Certified).await {
        Ok(_) => Ok(EntryKey::Id(id)),
        Err(failure) => match own_entry(session, &evidence.hash, author).await {
            Ok(Some(found)) => match Box::pin(session.receipt(found)).await {
                // Only the answer was lost.
                Ok((_, recorded)) if recorded.id == id => Ok(EntryKey::Id(id)),
                _ => Ok(found),
            },
            _ if !failure.is_retryable() => Err(failure),
            _ => Err(failure.map(|message| {
                format!(
                    "{message}; it is safe to try again, because a document is recorded only once"
                )
            })),
        },
    }
}

/// Finds the entry with which the owner of this key recorded the document. Fails if another author
/// recorded it.
async fn own_entry(
    session: &Session,
    document: &Bytes,
    author: &dyn Signer,
) -> Result<Option<EntryKey>, Failure> {
    let session = &session.at_any_age();
    let state: Option<v1::EvidenceState> = session.map_message(NAMESPACE, document).await?;
    let Some(state) = state else {
        return Ok(None);
    };
    let signer = authors::signer(session, author).await?;
    if signer.is_some_and(|signer| signer.id == state.author) {
        return Ok(Some(EntryKey::Leaf(state.leaf_index)));
    }
    let (time, leaf) = (ledger_time(state.timestamp_ms), state.leaf_index);
    let (document, author) = (hex::encode(document), hex::encode(&state.author));
    let name = authors::recorded(session, &state.author).await?.name;
    let message =
        format!("{document} was recorded before, at {time} as leaf {leaf} by {name} ({author})");
    Err(Failure::failed(message)
        .in_chinese(format!(
            "这份文件此前已由另一家单位记入账本，在第 {leaf} 条。"
        ))
        .because(Cause::RecordedAt(leaf)))
}
