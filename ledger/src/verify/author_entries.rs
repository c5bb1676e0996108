//! Verifies that a list has all accepted entries that an author has signed or approved in a period.
//!
//! The map proves the newest page of the [author's log](crate::runtime::author_log). Each page has the hash of the
//! page before, and a running hash of its entries. Times never decrease, so the pages contain the whole period if they
//! reach beyond both of its ends, or to the ends of the log.

use bytes::Bytes;
use cairn_proto::v1;

use super::facts::{NotShown, not_shown};
use super::kv::{proven, require};
use super::{VerifyError, certified};
use crate::chain::Chain;
use crate::data::admission::{self, AdmissionError};
use crate::data::checkpoint::CertifiedCheckpoint;
use crate::data::log;
use crate::data::map::{self, map_key};
use crate::edition::AUTHOR_LOGS;
use crate::engine::author_entries::next_before_page;
use crate::entry;
use crate::hash::{self, Hash};
use crate::runtime::author_log::{NAMESPACE, link, next_hash, page_key, page_number};
use crate::runtime::signers;

/// The signatures of so many pages are verified in one batch. Larger batches are hardly faster.
const PAGES_PER_BATCH: usize = 16;

/// All entries of an author in a period of ledger time.
#[derive(Debug, Clone, PartialEq)]
pub struct VerifiedAuthorEntries {
    /// The author's id.
    pub author: Bytes,
    /// The author's name.
    pub author_name: String,
    /// Whether the author's key is revoked at the checkpoint.
    pub author_revoked: bool,
    /// The start of the covered period.
    pub from_ms: u64,
    /// The end of the covered period (exclusive). `None`: the period ends with the checkpoint.
    pub to_ms: Option<u64>,
    /// The leaf with which the authors' logs begin, if the requested period began earlier. Entries before that leaf are
    /// not covered.
    pub proven_from_leaf: Option<u64>,
    /// The entries, in log order.
    pub entries: Vec<AuthorEntry>,
    /// The certificate of the proof.
    pub checkpoint: CertifiedCheckpoint,
}

impl VerifiedAuthorEntries {
    /// What the proof does not show.
    pub fn not_shown(&self) -> Vec<NotShown> {
        let mut limits = not_shown::of_checkpoint();
        limits.push(NotShown::Body);
        limits
    }
}

/// An entry that an author has signed or approved.
#[derive(Debug, Clone, PartialEq)]
pub struct AuthorEntry {
    /// BLAKE3 of the envelope.
    pub id: Hash,
    /// The entry's index in the log.
    pub leaf_index: u64,
    /// The timestamp of the entry's block.
    pub timestamp_ms: u64,
    /// Whether the author has only approved the entry.
    pub is_approval: bool,
    /// What was signed.
    pub envelope: v1::Envelope,
}

/// Verifies the list of an author's entries.
pub fn author_entries(
    chain: &Chain,
    proof: &v1::AuthorEntriesProof,
) -> Result<VerifiedAuthorEntries, VerifyError> {
    require(proof.author.len() == 32, "author's id of 32 bytes")?;
    let from_ms = proof.from_ms;
    let to_ms = Some(proof.to_ms).filter(|to_ms| *to_ms > 0);
    let is_before_end = |time_ms: u64| to_ms.is_none_or(|to_ms| time_ms < to_ms);
    require(is_before_end(from_ms), "period that ends after its start")?;
    let checkpoint = certified(chain, &proof.epoch_changes, proof.checkpoint.as_ref())?;
    let header = checkpoint.header();
    // Under an earlier edition, every author's log is proven absent.
    require(
        AUTHOR_LOGS.is_in(header.rules_version),
        "checkpoint of an edition with authors' logs",
    )?;
    let author = map_key(signers::NAMESPACE, &proof.author);
    let author: Option<v1::Author> = proven(&checkpoint, &author, proof.author_proof.as_ref())?;
    let author = author.ok_or(VerifyError::Missing("author with this id"))?;
    let start: Option<v1::AuthorLogStart> =
        proven(&checkpoint, &map_key(NAMESPACE, &[]), proof.start.as_ref())?;
    require(
        start.is_none_or(|start| is_before_end(start.timestamp_ms)),
        "period in which the authors' logs existed",
    )?;
    let has_last_page = check_pages(&checkpoint, proof)?;
    let mut entries = Vec::new();
    for page in proof.pages.iter().rev() {
        entries.extend(entries_of(chain, page)?);
    }
    require(
        next_before_page(&proof.pages, from_ms) == 0,
        "page with the start of the period",
    )?;
    let passes_end = (entries.last()).is_some_and(|last| !is_before_end(last.timestamp_ms));
    require(
        has_last_page || passes_end,
        "page with the end of the period",
    )?;
    for pages in proof.pages.chunks(PAGES_PER_BATCH) {
        verify_signatures(chain, header, pages)?;
    }
    entries.retain(|entry| entry.timestamp_ms >= from_ms && is_before_end(entry.timestamp_ms));
    let start = start.filter(|start| from_ms <= start.timestamp_ms);
    Ok(VerifiedAuthorEntries {
        author: proof.author.clone(),
        author_revoked: author.public_key.is_empty(),
        author_name: author.name,
        from_ms: start.map_or(from_ms, |start| start.timestamp_ms),
        // Later blocks may still get a time in the period, because ledger time can be behind.
        to_ms: to_ms.filter(|to_ms| *to_ms <= header.timestamp_ms),
        proven_from_leaf: start.map(|start| start.leaf_index),
        entries,
        checkpoint,
    })
}

/// Checks that the pages are consecutive pages of the author's log. Returns whether the log has no later page.
fn check_pages(
    checkpoint: &CertifiedCheckpoint,
    proof: &v1::AuthorEntriesProof,
) -> Result<bool, VerifyError> {
    let last_key = map_key(NAMESPACE, &proof.author);
    let is_last = |proof| map::verify(checkpoint.map_root(), &last_key, proof).is_ok();
    let newest = proof.pages.first().and_then(|first| first.page.as_ref());
    let earlier = newest.filter(|_| !proof.newest.as_ref().is_some_and(is_last));
    let key = earlier.map_or(last_key, |page| {
        map_key(NAMESPACE, &page_key(&proof.author, page_number(page)))
    });
    let stored: Option<v1::AuthorLogPage> = proven(checkpoint, &key, proof.newest.as_ref())?;
    require(stored.as_ref() == newest, "newest page that is in the map")?;
    let mut expected = stored
        .map(|page| link(&page).to_bytes())
        .unwrap_or_default();
    for given in &proof.pages {
        let page = given.page.as_ref().ok_or(VerifyError::Missing("page"))?;
        require(expected == link(page).0[..], "unbroken chain of pages")?;
        expected = page.previous.clone();
    }
    Ok(earlier.is_none())
}

/// The entries of a page, if they are those that the page commits to. Their signatures are not verified.
fn entries_of(
    chain: &Chain,
    given: &v1::AuthorEntriesPage,
) -> Result<Vec<AuthorEntry>, VerifyError> {
    let page = given.page.as_ref().ok_or(VerifyError::Missing("page"))?;
    let count = given.entries.len();
    require(
        page.leaf_indexes.len() == count && page.kinds.len() == count,
        "entry for each leaf of a page",
    )?;
    let mut entries = Vec::with_capacity(count);
    let mut running = Hash::ZERO;
    let listed = page.leaf_indexes.iter().zip(&page.kinds);
    for (entry, (leaf_index, kind)) in given.entries.iter().zip(listed) {
        let envelope = admission::check_envelope(&chain.id, &entry.envelope)?;
        admission::check_signers(&envelope, &entry.signatures)?;
        require(
            envelope.kind == *kind,
            "entry of the kind that its page lists",
        )?;
        let parent = Hash::from_slice(&entry.parent_hash);
        let parent = parent.ok_or(VerifyError::Missing("parent hash of an entry"))?;
        let leaf_hash = log::entry_leaf_hash(&parent, &entry.envelope, &entry.signatures);
        running = next_hash(&running, entry.timestamp_ms, entry.is_approval, &leaf_hash);
        entries.push(AuthorEntry {
            id: hash::plain(&entry.envelope),
            leaf_index: *leaf_index,
            timestamp_ms: entry.timestamp_ms,
            is_approval: entry.is_approval,
            envelope,
        });
    }
    require(
        page.entries_hash == running.0[..],
        "entries that have the hash of their page",
    )?;
    Ok(entries)
}

fn verify_signatures(
    chain: &Chain,
    header: &v1::Header,
    pages: &[v1::AuthorEntriesPage],
) -> Result<(), AdmissionError> {
    let mut batch = Vec::new();
    for given in pages.iter().flat_map(|page| &page.entries) {
        let id = hash::plain(&given.envelope);
        let signatures = given.signatures.iter();
        batch.extend(signatures.map(|signature| entry::signed(&chain.id, &id, signature)));
    }
    let verdicts = entry::equation_in(header.rules_version).verify_all(&chain.keys, &batch);
    match batch.iter().zip(verdicts).find(|(_, is_valid)| !is_valid) {
        None => Ok(()),
        Some((signed, _)) => Err(AdmissionError::BadSignature {
            public_key: hex::encode(signed.key),
        }),
    }
}
