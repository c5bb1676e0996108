//! The changed subtrees of the held pages at depth 16, so that a start need not read all values below them.
//!
//! A record has, for some pages: number (2) ‖ a bit for each changed subtree (2) ‖ their hashes. A page that
//! becomes held has all subtrees, so records from before that do no harm.

use std::collections::BTreeMap;

use bytes::{Buf as _, BufMut as _};
use cairn_ledger::data::map::UpperPage;
use cairn_ledger::hash::Hash;

use crate::disk::{Batch, DiskError, DiskRead, Limit};
use crate::state_store::OWN;

/// The key of a record; its number (8) follows.
const PREFIX: [u8; 2] = [OWN, b'j'];
const RECORD_BYTES: usize = 64 << 10;
/// At either of these sizes the pages are stored, so that a start reads the journal within a second.
const MAX_BYTES: usize = 256 << 20;
const MAX_RECORDS: u64 = 1 << 16;

/// The subtrees of pages, by their numbers.
pub(super) type Subtrees = BTreeMap<u16, [Hash; 16]>;

#[derive(Clone, Default)]
pub(super) struct Journal {
    records: u64,
    bytes: usize,
    /// The next record so far.
    open: Vec<u8>,
}

fn key(number: u64) -> Vec<u8> {
    [&PREFIX[..], &number.to_be_bytes()].concat()
}

impl Journal {
    /// Reads the journal on `disk`.
    pub(super) fn read(disk: &dyn DiskRead) -> Result<(Journal, Subtrees), DiskError> {
        let (mut journal, mut pages) = (Journal::default(), Subtrees::new());
        loop {
            let found = disk.scan(
                &PREFIX,
                &key(journal.records),
                Limit::bytes(16 * RECORD_BYTES),
            )?;
            if found.is_empty() {
                return Ok((journal, pages));
            }
            for (found, record) in found {
                apply(&record, &mut pages)
                    .filter(|()| found == key(journal.records))
                    .ok_or_else(|| DiskError::Corrupt {
                        place: "the journal of the map's pages".to_owned(),
                        detail: format!("record {} is missing or too short", journal.records),
                    })?;
                journal.records += 1;
                journal.bytes += record.len();
            }
        }
    }

    pub(super) fn is_full(&self) -> bool {
        self.bytes > MAX_BYTES || self.records > MAX_RECORDS
    }

    /// Notes that a page has changed. [`Self::close`] has to follow.
    pub(super) fn note(
        &mut self,
        batch: &mut Batch<'_>,
        place: UpperPage,
        held: Option<&[u8]>,
        page: &[u8],
    ) {
        let Some(number) = place.lowest() else {
            return;
        };
        let (before, after) = (held.map(UpperPage::subtrees), UpperPage::subtrees(page));
        let changed = (0..after.len()).filter(|slot| {
            before
                .as_ref()
                .is_none_or(|before| before[*slot] != after[*slot])
        });
        self.open.put_u16(number);
        self.open
            .put_u16(changed.clone().map(|slot| 1 << slot).sum());
        changed.for_each(|slot| self.open.extend_from_slice(&after[slot].0));
        if self.open.len() + size_of_val(&after) + 4 > RECORD_BYTES {
            self.close(batch);
        }
    }

    /// Puts what was noted into `batch`.
    pub(super) fn close(&mut self, batch: &mut Batch<'_>) {
        if !self.open.is_empty() {
            self.bytes += self.open.len();
            batch.put(key(self.records), std::mem::take(&mut self.open));
            self.records += 1;
        }
    }

    /// The batch that removes all records.
    pub(super) fn removal(&self) -> Batch<'static> {
        let mut batch = Batch::new();
        (0..self.records).for_each(|number| batch.delete(key(number)));
        batch
    }
}

fn apply(mut record: &[u8], pages: &mut Subtrees) -> Option<()> {
    while !record.is_empty() {
        let (number, changed) = (record.try_get_u16().ok()?, record.try_get_u16().ok()?);
        if changed == u16::MAX {
            pages.entry(number).or_default();
        }
        // A page of which only some subtrees are known is computed instead.
        let mut unknown = Default::default();
        let hashes = pages
            .get_mut(&number)
            .unwrap_or(&mut unknown)
            .iter_mut()
            .enumerate();
        for (_, hash) in hashes.filter(|(slot, _)| changed >> slot & 1 == 1) {
            record.try_copy_to_slice(&mut hash.0).ok()?;
        }
    }
    Some(())
}
