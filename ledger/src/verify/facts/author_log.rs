//! Finds the entries of an [author's log](crate::runtime::author_log) in proven pages, so that none can be missing.

use std::collections::BTreeMap;
use std::ops::Range;

use bytes::Bytes;
use cairn_proto::v1::{self, EntryKind};
use prost::Message as _;

use crate::edition::AUTHOR_LOGS;
use crate::hash::Hash;
use crate::runtime::author_log::{NAMESPACE, page_key, page_number};
use crate::verify::VerifiedValue;

/// The pages of one result. Their entries fill about one request for entries.
const PAGES_AT_ONCE: u64 = 15;
/// A reader forgets its earlier pages when it has so many.
const MAX_KEPT_PAGES: usize = 1_024;

/// A proof does not show the requested part of a log. Retry, also with another node.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("the node's certificate does not cover the requested part of an author's log yet")]
pub struct Behind;

/// Where the authors' logs begin, from the proof of the empty key.
pub fn start(proven: &VerifiedValue) -> Result<v1::AuthorLogStart, Behind> {
    // Before edition 11, the value is absent too.
    let has_logs = AUTHOR_LOGS.is_in(proven.checkpoint.header().rules_version);
    if !has_logs || proven.namespace != NAMESPACE || !proven.key.is_empty() {
        return Err(Behind);
    }
    v1::AuthorLogStart::decode(proven.value.as_deref().unwrap_or_default()).map_err(|_| Behind)
}

/// The last page of the log with this id. It is empty if the author has no entries.
pub(super) fn last_page(id: &[u8], proven: &VerifiedValue) -> Result<v1::AuthorLogPage, Behind> {
    if proven.namespace != NAMESPACE || proven.key != id {
        return Err(Behind);
    }
    v1::AuthorLogPage::decode(proven.value.as_deref().unwrap_or_default()).map_err(|_| Behind)
}

/// The first entries of a log within a range of leaves.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Found {
    /// The leaf and the kind of each entry, in log order.
    pub entries: Vec<(u64, EntryKind)>,
    /// The log has no other entry in the range before this leaf.
    pub searched_to: u64,
}

/// The pages of one log that are proven so far.
#[derive(Debug)]
pub struct LogReader {
    id: Hash,
    last: Option<v1::AuthorLogPage>,
    /// By number. These pages never change.
    earlier: BTreeMap<u64, v1::AuthorLogPage>,
}

impl LogReader {
    /// Reads the log with this id.
    pub fn new(id: Hash) -> LogReader {
        LogReader {
            id,
            last: None,
            earlier: BTreeMap::new(),
        }
    }

    /// Whether this raw key belongs to the log.
    pub(super) fn has_key(&self, key: &[u8]) -> bool {
        key.starts_with(&self.id.0)
    }

    /// The first entries `within` these leaves, or else the raw keys that the caller has to prove and
    /// [add](Self::add) first. The certificate of each proof must cover the whole range.
    pub fn find(&self, within: Range<u64>) -> Result<Found, Vec<Bytes>> {
        let last = self.last.as_ref().ok_or_else(|| vec![self.id.to_bytes()])?;
        let last_number = page_number(last);
        let first_number = self.page_with(within.start, last)?;
        let numbers = first_number..last_number.min(first_number + PAGES_AT_ONCE);
        let missing = numbers
            .clone()
            .filter(|number| !self.earlier.contains_key(number));
        let missing = Vec::from_iter(missing.map(|number| self.key_of(number)));
        if !missing.is_empty() {
            return Err(missing);
        }
        let mut pages = Vec::from_iter(self.earlier.range(numbers.clone()).map(|(_, page)| page));
        let mut searched_to = within.end;
        if numbers.end == last_number {
            pages.push(last);
        } else if let Some(leaf) = pages.last().and_then(|page| page.leaf_indexes.last()) {
            searched_to = searched_to.min(leaf + 1);
        }
        let entries = pages.into_iter().flat_map(|page| {
            let kind = |number: &i32| EntryKind::try_from(*number).unwrap_or_default();
            (page.leaf_indexes.iter().copied()).zip(page.kinds.iter().map(kind))
        });
        Ok(Found {
            entries: entries.filter(|(leaf, _)| within.contains(leaf)).collect(),
            searched_to,
        })
    }

    /// Adds the proof of a key that [`Self::find`] has asked for.
    pub fn add(&mut self, proven: &VerifiedValue) -> Result<(), Behind> {
        if proven.key == self.id.0[..] {
            self.last = Some(last_page(&self.id.0, proven)?);
            return Ok(());
        }
        // A node that is behind still has the page as the last one.
        let page = proven.value.as_deref().ok_or(Behind)?;
        let page = v1::AuthorLogPage::decode(page).map_err(|_| Behind)?;
        let number = page_number(&page);
        if proven.namespace != NAMESPACE || proven.key != self.key_of(number) {
            return Err(Behind);
        }
        if self.earlier.len() == MAX_KEPT_PAGES {
            self.earlier.clear();
        }
        self.earlier.insert(number, page);
        Ok(())
    }

    /// Forgets the last page, which may have grown. Call this before a search under a newer certificate.
    pub fn forget_last_page(&mut self) {
        self.last = None;
    }

    /// The number of the last page that begins at `leaf` or earlier, or else 0. It is found by bisection.
    fn page_with(&self, leaf: u64, last: &v1::AuthorLogPage) -> Result<u64, Vec<Bytes>> {
        let has_begun = |page: &v1::AuthorLogPage| page.leaf_indexes.first() <= Some(&leaf);
        if has_begun(last) {
            return Ok(page_number(last));
        }
        let mut candidates = 0..page_number(last);
        while candidates.start + 1 < candidates.end {
            let middle = candidates.start.midpoint(candidates.end);
            let page = self.earlier.get(&middle);
            if has_begun(page.ok_or_else(|| vec![self.key_of(middle)])?) {
                candidates.start = middle;
            } else {
                candidates.end = middle;
            }
        }
        Ok(candidates.start)
    }

    fn key_of(&self, number: u64) -> Bytes {
        page_key(&self.id.0, number).into()
    }
}
