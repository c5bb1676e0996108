//! Creates the proof that a list has all entries of an author in a period. [`crate::verify::author_entries`] verifies
//! it.
//!
//! The pages of the [author's log](crate::runtime::author_log) are sent newest first. Each page has the hash of the
//! page before, and never changes once it is full. So the later responses need no certificate, and any node can send
//! them.

use std::collections::BTreeMap;

use bytes::Bytes;
use cairn_proto::v1;
use prost::Message as _;

use crate::data::map::{self, map_key};
use crate::data::records;
use crate::data::state::{StateError, StateRead};
use crate::hash::Hash;
use crate::runtime::author_log::{NAMESPACE, page_key, page_number};
use crate::runtime::signers;

/// The most pages in a response, which have 1,024 entries.
pub const MAX_PAGES: usize = 16;
/// The page that exceeds this size is the last one of its response.
pub const MAX_BYTES: usize = 1 << 20;

/// The proof with the newest pages of the period. The caller adds the checkpoint and the changes of members.
pub fn prove(
    state: &dyn StateRead,
    prove_key: &dyn Fn(&Hash) -> Result<v1::MapProof, StateError>,
    request: &v1::ListAuthorEntriesRequest,
) -> Result<v1::AuthorEntriesProof, StateError> {
    let author = &request.author;
    let mut newest_key = author.to_vec();
    let mut pages = Vec::new();
    if let Some(mut log) = Log::open(state, author)? {
        let newest = log.page_reaching(request.to_ms)?;
        if newest < page_number(&log.last) {
            newest_key = page_key(author, newest);
        }
        pages = log.pages_from(newest, request.from_ms)?;
    }
    Ok(v1::AuthorEntriesProof {
        author: author.clone(),
        from_ms: request.from_ms,
        to_ms: request.to_ms,
        author_proof: Some(prove_key(&map_key(signers::NAMESPACE, author))?),
        start: Some(prove_key(&map_key(NAMESPACE, &[]))?),
        newest: Some(prove_key(&map_key(NAMESPACE, &newest_key))?),
        pages,
        ..v1::AuthorEntriesProof::default()
    })
}

/// The next pages below the request's `before_page`. Empty if the log does not have that page.
pub fn earlier_pages(
    state: &dyn StateRead,
    request: &v1::ListAuthorEntriesRequest,
) -> Result<Vec<v1::AuthorEntriesPage>, StateError> {
    let has_page = |log: &Log<'_>| (1..=page_number(&log.last)).contains(&request.before_page);
    match Log::open(state, &request.author)?.filter(has_page) {
        Some(mut log) => log.pages_from(request.before_page - 1, request.from_ms),
        None => Ok(Vec::new()),
    }
}

/// The number of the oldest of these pages, if an earlier page may have entries from `from_ms` on. Otherwise 0.
pub fn next_before_page(pages: &[v1::AuthorEntriesPage], from_ms: u64) -> u64 {
    let may_continue = |oldest: &&v1::AuthorEntriesPage| {
        let first = oldest.entries.first();
        first.is_none_or(|first| first.timestamp_ms >= from_ms)
    };
    let oldest = pages.last().filter(may_continue);
    oldest
        .and_then(|oldest| oldest.page.as_ref())
        .map_or(0, page_number)
}

/// The log of an author that has at least one entry.
struct Log<'a> {
    state: &'a dyn StateRead,
    author: &'a Bytes,
    last: v1::AuthorLogPage,
    /// By height. Many entries share a block, whose record can be long.
    headers: BTreeMap<u64, v1::Header>,
}

impl<'a> Log<'a> {
    fn open(state: &'a dyn StateRead, author: &'a Bytes) -> Result<Option<Log<'a>>, StateError> {
        let last = map::message(state, NAMESPACE, author)?;
        Ok(last.map(|last| Log {
            state,
            author,
            last,
            headers: BTreeMap::new(),
        }))
    }

    /// The first page whose last entry is from `to_ms` or later, by binary search. Otherwise the last page.
    fn page_reaching(&mut self, to_ms: u64) -> Result<u64, StateError> {
        let mut candidates = 0..page_number(&self.last);
        while to_ms > 0 && !candidates.is_empty() {
            let middle = candidates.start.midpoint(candidates.end);
            let leaf_index = self.page(middle)?.leaf_indexes.pop();
            let leaf_index = leaf_index.ok_or_else(|| self.missing("the last leaf of a page"))?;
            if self.entry(leaf_index)?.timestamp_ms < to_ms {
                candidates.start = middle + 1;
            } else {
                candidates.end = middle;
            }
        }
        Ok(candidates.end)
    }

    /// The pages of one response, from the page `newest` back.
    fn pages_from(
        &mut self,
        newest: u64,
        from_ms: u64,
    ) -> Result<Vec<v1::AuthorEntriesPage>, StateError> {
        let mut pages = Vec::new();
        let mut bytes = 0;
        for number in (0..=newest).rev().take(MAX_PAGES) {
            let page = self.page(number)?;
            let entries = page.leaf_indexes.iter().map(|leaf| self.entry(*leaf));
            let page = v1::AuthorEntriesPage {
                entries: entries.collect::<Result<_, _>>()?,
                page: Some(page),
            };
            bytes += page.encoded_len();
            pages.push(page);
            if bytes >= MAX_BYTES || next_before_page(&pages, from_ms) == 0 {
                break;
            }
        }
        Ok(pages)
    }

    fn page(&self, number: u64) -> Result<v1::AuthorLogPage, StateError> {
        if number == page_number(&self.last) {
            return Ok(self.last.clone());
        }
        let page = map::message(self.state, NAMESPACE, &page_key(self.author, number))?;
        page.ok_or_else(|| self.missing("a page"))
    }

    fn entry(&mut self, leaf_index: u64) -> Result<v1::AuthorEntry, StateError> {
        let found = records::read_signed(self.state, leaf_index)?;
        let (signed, height) = found.ok_or_else(|| self.missing("an entry"))?;
        if !self.headers.contains_key(&height) {
            let header = records::header_at(self.state, height)?;
            let header = header.and_then(|header| v1::Header::decode(header).ok());
            let header = header.ok_or_else(|| self.missing("the block of an entry"))?;
            self.headers.insert(height, header);
        }
        let header = &self.headers[&height];
        Ok(v1::AuthorEntry {
            is_approval: self.is_approval(&signed)?,
            envelope: signed.envelope,
            signatures: signed.signatures,
            parent_hash: header.parent_hash.clone(),
            timestamp_ms: header.timestamp_ms,
        })
    }

    /// Whether an entry of this log has another author.
    fn is_approval(&self, signed: &v1::SignedEntry) -> Result<bool, StateError> {
        if signed.signatures.len() == 1 {
            return Ok(false);
        }
        let envelope = v1::Envelope::decode(signed.envelope.clone()).unwrap_or_default();
        let owner: Option<v1::AuthorKey> =
            map::message(self.state, signers::KEY_NAMESPACE, &envelope.author)?;
        Ok(owner.is_none_or(|owner| owner.author != *self.author))
    }

    fn missing(&self, what: &str) -> StateError {
        StateError::Corrupt {
            place: format!("the log of the author {}", hex::encode(self.author)),
            detail: format!("{what} is missing"),
        }
    }
}

#[cfg(test)]
mod tests;
