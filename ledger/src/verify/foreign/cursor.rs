//! Reads records in the order of their keys, and reports those that are wrong.

use bytes::Bytes;

use crate::data::keyspace;
use crate::data::state::{StateError, StateRead};

pub(super) fn corrupt(place: impl ToString, detail: impl ToString) -> StateError {
    StateError::Corrupt {
        place: place.to_string(),
        detail: detail.to_string(),
    }
}

pub(super) fn ensure(
    holds: bool,
    place: impl FnOnce() -> String,
    detail: &str,
) -> Result<(), StateError> {
    match holds {
        true => Ok(()),
        false => Err(corrupt(place(), detail)),
    }
}

/// The records of one kind in a range of keys.
pub(super) struct Cursor<'a> {
    state: &'a dyn StateRead,
    record: u8,
    from: Option<Vec<u8>>,
    end: Option<Vec<u8>>,
    batch: std::vec::IntoIter<(Bytes, Bytes)>,
}

impl<'a> Cursor<'a> {
    /// The records from `first` on and before `end`, both without the kind. `None` sets no limit.
    pub(super) fn new(
        state: &'a dyn StateRead,
        record: u8,
        first: Option<&[u8]>,
        end: Option<&[u8]>,
    ) -> Self {
        Self {
            state,
            record,
            from: Some(keyspace::key(record, first.as_slice())),
            end: end.map(|end| keyspace::key(record, &[end])),
            batch: Vec::new().into_iter(),
        }
    }

    /// The records whose keys are hashes with a first byte from `first` to `last`.
    pub(super) fn of_hashes(state: &'a dyn StateRead, record: u8, [first, last]: [u8; 2]) -> Self {
        let end = last.checked_add(1);
        Self::new(
            state,
            record,
            (first > 0).then_some(&[first][..]),
            end.as_ref().map(std::slice::from_ref),
        )
    }

    pub(super) fn next(&mut self) -> Result<Option<(Bytes, Bytes)>, StateError> {
        if self.batch.len() == 0
            && let Some(from) = self.from.take()
        {
            // A body or a block can have hundreds of kilobytes.
            let most = if [keyspace::BODY, keyspace::BLOCK].contains(&self.record) {
                32
            } else {
                256
            };
            let mut batch = self.state.scan(&[self.record], &from, most)?;
            batch.retain(|(key, _)| self.end.as_ref().is_none_or(|end| key < end));
            self.from = batch
                .get(most - 1)
                .map(|(last, _)| [last, &[0][..]].concat());
            self.batch = batch.into_iter();
        }
        Ok(self.batch.next())
    }

    /// Returns the next record, which must have this key.
    pub(super) fn expect(&mut self, key: &[u8]) -> Result<Bytes, StateError> {
        match self.next()? {
            Some((found, record)) if &found[1..] == key => Ok(record),
            _ => Err(corrupt(
                hex::encode(keyspace::key(self.record, &[key])),
                "missing",
            )),
        }
    }
}
