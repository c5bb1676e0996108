//! The states that the log passes through.
//!
//! Entries have the positions 1, 2, 3 and so on. State `n` is the register after the entry at position `n`, and state 0
//! is the empty register.

use std::collections::HashMap;

use crate::call::{Change, Seen, Write, comma_separated, short_id};

/// An accepted entry that writes to the register.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LogEntry {
    /// The entry id, in hexadecimal.
    pub id: String,
    /// Each name with its new value, or with `None` if the entry deletes the name.
    pub values: Vec<(String, Option<String>)>,
}

pub(crate) struct Log<'a> {
    entries: &'a [LogEntry],
    positions: HashMap<&'a str, usize>,
    /// By name, the position and the value of each version.
    versions: HashMap<&'a str, Vec<(usize, Option<&'a str>)>>,
}

impl<'a> Log<'a> {
    pub(crate) fn new(entries: &'a [LogEntry]) -> Self {
        let mut positions = HashMap::new();
        let mut versions: HashMap<_, Vec<_>> = HashMap::new();
        for (position, entry) in (1..).zip(entries) {
            // A second copy of an entry then belongs to no request, which is a violation.
            positions.entry(entry.id.as_str()).or_insert(position);
            for (name, value) in &entry.values {
                let versions = versions.entry(name.as_str()).or_default();
                versions.push((position, value.as_deref()));
            }
        }
        Log {
            entries,
            positions,
            versions,
        }
    }

    /// The position of the last entry, and so the last state.
    pub(crate) fn last(&self) -> usize {
        self.entries.len()
    }

    pub(crate) fn position(&self, id: &str) -> Option<usize> {
        self.positions.get(id).copied()
    }

    /// The latest version of a name in `state`, and its value.
    pub(crate) fn latest(&self, state: usize, name: &str) -> (u64, Option<&'a str>) {
        let versions = self.versions.get(name).map_or(&[][..], Vec::as_slice);
        let count = versions.partition_point(|(position, _)| *position <= state);
        let value = versions[..count].last().and_then(|(_, value)| *value);
        (count as u64, value)
    }

    /// Whether every name has its expected version in `state`.
    pub(crate) fn has_expected_versions(&self, state: usize, writes: &[Write]) -> bool {
        writes.iter().all(|write| {
            let (version, _) = self.latest(state, &write.name);
            write.if_version.is_none_or(|expected| expected == version)
        })
    }

    /// Whether the entry at `position` does exactly what `writes` request, and deletes only names with a value.
    pub(crate) fn performs(&self, position: usize, writes: &[Write]) -> bool {
        let values = &self.entries[position - 1].values;
        let is_written = |write: &Write| {
            let (_, replaced) = self.latest(position - 1, &write.name);
            if write.change == Change::Delete && replaced.is_none() {
                return false;
            }
            let mut values = values.iter();
            values.any(|(name, value)| {
                *name == write.name && value.as_deref() == write.change.value()
            })
        };
        let mut changes = writes.iter().filter(|write| write.change != Change::Check);
        values.len() == changes.clone().count()
            && changes.all(is_written)
            && self.has_expected_versions(position - 1, writes)
    }

    /// The latest versions of these names in `state`, for a report.
    pub(crate) fn describe_names<'n>(
        &self,
        state: usize,
        names: impl Iterator<Item = &'n String>,
    ) -> String {
        comma_separated(names.map(|name| {
            let (version, value) = self.latest(state, name);
            Seen {
                name: name.clone(),
                version,
                value: value.map(str::to_owned),
            }
        }))
    }

    /// The entry at `position`, for a report.
    pub(crate) fn describe_entry(&self, position: usize) -> String {
        let entry = &self.entries[position - 1];
        let id = short_id(&entry.id);
        let written = self.describe_names(position, entry.values.iter().map(|(name, _)| name));
        format!("write {position} of the log is entry {id}: {written}")
    }
}
