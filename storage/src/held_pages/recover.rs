//! Computes the pages that a crashed node held in memory. Nothing is written, so another crash does no harm.

use std::num::NonZero;
use std::panic::resume_unwind;
use std::sync::Arc;
use std::thread;

use bytes::Bytes;
use cairn_ledger::data::keyspace::MAP_PAGE;
use cairn_ledger::data::map::UpperPage;
use cairn_ledger::data::state::{StateError, StateRead};

use super::journal::Subtrees;
use super::reader::Reader;
use super::tree::Tree;
use crate::disk::{DiskError, DiskRead, Limit};

const DOING: &str = "computing the upper pages of the map";
/// The pages in one scan.
const READ_AT_ONCE: usize = 4_096;

/// The pages that are marked on `disk`.
pub(super) fn recover(disk: Arc<dyn DiskRead>, journal: &Subtrees) -> Result<Tree, DiskError> {
    let (marked, pages) = (marked(&*disk)?, Tree::default());
    if !marked.is_empty() {
        tracing::info!(
            pages = marked.len(),
            "{DOING}, because the node did not stop cleanly"
        );
    }
    let mut state = Reader { disk, pages };
    for level in marked
        .chunk_by(|a, b| a.path().len() == b.path().len())
        .rev()
    {
        let computed = compute(&state, journal, level).map_err(|error| match error {
            StateError::Corrupt { place, detail } => DiskError::Corrupt { place, detail },
            StateError::Io(detail) => DiskError::Io {
                doing: DOING,
                detail,
            },
        })?;
        for (place, page) in level.iter().zip(computed) {
            state.pages.insert(*place, page);
        }
    }
    Ok(state.pages)
}

/// The places of all marks, from the root down.
fn marked(disk: &dyn DiskRead) -> Result<Vec<UpperPage>, DiskError> {
    let (mut marked, mut from) = (Vec::new(), UpperPage::ROOT.key());
    loop {
        let found = disk.scan(&[MAP_PAGE], &from, Limit::pairs(READ_AT_ONCE))?;
        let marks = found.iter().filter(|(_, value)| value.is_empty());
        marked.extend(marks.filter_map(|(key, _)| UpperPage::of(key)));
        match found.last() {
            // Without a mark at the root, there is none.
            Some((last, _)) if !marked.is_empty() && UpperPage::of(last).is_some() => {
                from = [last, &[0][..]].concat();
            }
            _ => return Ok(marked),
        }
    }
}

/// Computes pages of one depth on all cores.
fn compute(
    state: &Reader,
    journal: &Subtrees,
    places: &[UpperPage],
) -> Result<Vec<Bytes>, StateError> {
    let cores = thread::available_parallelism().map_or(1, NonZero::get);
    let one = |place: &UpperPage| match place.lowest().and_then(|number| journal.get(&number)) {
        Some(hashes) => Ok(UpperPage::with_subtrees(*hashes)),
        None => place.compute(state),
    };
    let work = |part: &[UpperPage]| Vec::from_iter(part.iter().map(one));
    thread::scope(|scope| {
        let parts = places.chunks(places.len().div_ceil(cores));
        let threads: Vec<_> = parts.map(|part| scope.spawn(move || work(part))).collect();
        let results = threads.into_iter().map(|thread| thread.join());
        results
            .flat_map(|result| result.unwrap_or_else(|panic| resume_unwind(panic)))
            .collect()
    })
}

impl StateRead for Reader {
    fn get(&self, key: &[u8]) -> Result<Option<Bytes>, StateError> {
        Ok(DiskRead::get(self, key)?)
    }

    fn scan(
        &self,
        prefix: &[u8],
        from: &[u8],
        limit: usize,
    ) -> Result<Vec<(Bytes, Bytes)>, StateError> {
        Ok(DiskRead::scan(self, prefix, from, Limit::pairs(limit))?)
    }
}
