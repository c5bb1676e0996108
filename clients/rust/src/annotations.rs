//! What is known about a failure besides its message.
//!
//! Released programs construct `Failure` and match on it, so it can get neither fields nor variants. Nor can its
//! message carry anything for programs, because it quotes file names, titles and cells. So annotations are kept in
//! a table of the process, under the hash of the whole message, and `Failure::map` copies them to the new message.

use std::collections::BTreeMap;
use std::mem::take;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use cairn_ledger::hash::{self, Hash};

/// The size of each half of the table: about 30,000 messages. A failure is handled long before so many others.
const GENERATION_BYTES: usize = 4 << 20;

static TABLE: Mutex<Table> = Mutex::new(Table::new());

#[derive(Debug, Clone, Default, PartialEq)]
pub(crate) struct Annotations {
    /// The key of the cause.
    pub key: Option<Arc<str>>,
    pub chinese: Option<Arc<str>>,
    pub tags: Vec<&'static str>,
}

/// The annotations of exactly this message.
pub(crate) fn of(message: &str) -> Annotations {
    let id = hash::plain(message.as_bytes());
    table().get(&id)
}

pub(crate) fn update(message: &str, change: impl FnOnce(&mut Annotations)) {
    let id = hash::plain(message.as_bytes());
    let mut table = table();
    let mut annotations = table.get(&id);
    change(&mut annotations);
    if annotations != Annotations::default() {
        table.insert(id, annotations);
    }
}

/// Adds to what `message` has, which another thread may be using.
pub(crate) fn add(message: &str, new: Annotations) {
    update(message, |known| {
        known.key = new.key.or(known.key.take());
        known.chinese = new.chinese.or(known.chinese.take());
        known.tags.retain(|tag| !new.tags.contains(tag));
        known.tags.extend(new.tags);
    });
}

fn table() -> MutexGuard<'static, Table> {
    TABLE.lock().unwrap_or_else(PoisonError::into_inner)
}

struct Table {
    newer: BTreeMap<Hash, Annotations>,
    newer_bytes: usize,
    older: BTreeMap<Hash, Annotations>,
}

impl Table {
    const fn new() -> Table {
        Table {
            newer: BTreeMap::new(),
            newer_bytes: 0,
            older: BTreeMap::new(),
        }
    }

    fn get(&self, id: &Hash) -> Annotations {
        let found = self.newer.get(id).or_else(|| self.older.get(id));
        found.cloned().unwrap_or_default()
    }

    fn insert(&mut self, id: Hash, annotations: Annotations) {
        if self.newer_bytes >= GENERATION_BYTES {
            (self.older, self.newer_bytes) = (take(&mut self.newer), 0);
        }
        let texts = annotations.key.iter().chain(&annotations.chinese);
        let bytes = size_of::<(Hash, Annotations)>() + texts.map(|text| text.len()).sum::<usize>();
        if self.newer.insert(id, annotations).is_none() {
            self.newer_bytes += bytes;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_table_is_bounded_and_keeps_the_recent_messages() {
        let id = |number: u32| hash::plain(&number.to_be_bytes());
        let keyed = Annotations {
            key: Some("ENTRY_NOT_FOUND".into()),
            ..Annotations::default()
        };
        let mut table = Table::new();
        (0..100_000).for_each(|number| table.insert(id(number), keyed.clone()));
        assert_eq!(table.get(&id(70_000)), keyed);
        assert_eq!(table.get(&id(0)), Annotations::default());
    }
}
