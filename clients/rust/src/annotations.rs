//! What is known about a failure besides its message.
//!
//! Released programs match `Failure::NotFound(String)` and ask the same value for its key and its Chinese text. That
//! value holds only the message, and a wrapping variant would make their matches miss. Nor can the message carry
//! anything for programs, because it quotes file names, titles and cells. So annotations are kept in a table of the
//! process, under the hash of the message, and `Failure::map` copies them to the new message.
//!
//! Equal messages share their annotations, and later messages displace them. So add no further tags or kinds of
//! annotation: use a `Cause`.
//!
//! A typed error beside `Failure` would need hundreds of deprecated wrappers, and still this table. A release that may
//! break programs should replace the table by a variant `Failure::Detailed { failure, details }`.

use std::collections::BTreeMap;
use std::iter::once;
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

/// The annotations of this message, or else of the longest one with which it ends: programs put their own context
/// before a message.
pub(crate) fn of(message: &str) -> Annotations {
    table().find(message)
}

pub(crate) fn update(message: &str, change: impl FnOnce(&mut Annotations)) {
    let mut table = table();
    let mut annotations = table.find(message);
    change(&mut annotations);
    if annotations != Annotations::default() {
        table.insert(id_of(message), annotations);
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

/// A message's length and hash. The length saves hashing most endings of another message.
type Id = (usize, Hash);

fn id_of(message: &str) -> Id {
    (message.len(), hash::plain(message.as_bytes()))
}

struct Table {
    newer: BTreeMap<Id, Annotations>,
    newer_bytes: usize,
    older: BTreeMap<Id, Annotations>,
}

impl Table {
    const fn new() -> Table {
        Table {
            newer: BTreeMap::new(),
            newer_bytes: 0,
            older: BTreeMap::new(),
        }
    }

    fn find(&self, message: &str) -> Annotations {
        // Further lines list other failures, such as those of each node.
        let first_line = message.lines().next().unwrap_or_default();
        let separators = first_line.match_indices(|c: char| !c.is_ascii_alphanumeric());
        let endings = separators.map(|(at, separator)| &message[at + separator.len()..]);
        let mut candidates = once(message).chain(endings.filter(|it| !it.is_empty()));
        let found = candidates.find_map(|it| self.get(it));
        found.cloned().unwrap_or_default()
    }

    fn get(&self, message: &str) -> Option<&Annotations> {
        let first_of = |length: usize| (length, Hash([0; 32]));
        [&self.newer, &self.older].into_iter().find_map(|half| {
            let same_length = first_of(message.len())..first_of(message.len() + 1);
            half.range(same_length).next()?;
            half.get(&id_of(message))
        })
    }

    fn insert(&mut self, id: Id, annotations: Annotations) {
        if self.newer_bytes >= GENERATION_BYTES {
            (self.older, self.newer_bytes) = (take(&mut self.newer), 0);
        }
        let texts = annotations.key.iter().chain(&annotations.chinese);
        let bytes = size_of::<(Id, Annotations)>() + texts.map(|text| text.len()).sum::<usize>();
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
        let id = |number: u32| id_of(&number.to_string());
        let keyed = Annotations {
            key: Some("ENTRY_NOT_FOUND".into()),
            ..Annotations::default()
        };
        let mut table = Table::new();
        (0..100_000).for_each(|number| table.insert(id(number), keyed.clone()));
        assert_eq!(table.find("70000"), keyed);
        assert_eq!(table.find("0"), Annotations::default());
    }
}
