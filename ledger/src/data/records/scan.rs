//! Reads thousands of consecutive entries, for which scans are several times faster than single reads.

use std::ops::Range;

use cairn_proto::v1;
use prost::Message as _;

use super::{LeafRecord, corrupt, entry_at};
use crate::data::keyspace::{self, ENTRY, LEAF};
use crate::data::state::{StateError, StateRead};

/// The entries at these leaves, which must exist, without their bodies.
pub(crate) fn scan_accepted(
    state: &dyn StateRead,
    leaves: Range<u64>,
) -> Result<Vec<v1::SignedEntry>, StateError> {
    let count = leaves.clone().count();
    let first = keyspace::key(LEAF, &[&leaves.start.to_be_bytes()]);
    let mut places = state.scan(&[LEAF], &first, count)?.into_iter();
    let (mut entries, mut read) = (Vec::with_capacity(count), Vec::new().into_iter());
    for leaf in leaves {
        let lost = || corrupt(&format!("leaf {leaf}"), "missing");
        let (_, record) = places
            .next()
            .filter(|(key, _)| key[1..] == leaf.to_be_bytes())
            .ok_or_else(lost)?;
        let place = LeafRecord::read(leaf, &record)?.place;
        // Rejected entries lie between the accepted ones.
        let is_wanted = |(key, _): &(bytes::Bytes, _)| key[1..] == place;
        let mut found = read.find(is_wanted);
        if found.is_none() {
            read = state
                .scan(
                    &[ENTRY],
                    &keyspace::key(ENTRY, &[&place]),
                    count - entries.len(),
                )?
                .into_iter();
            found = read.find(is_wanted);
        }
        let entry = v1::SignedEntry::decode(found.ok_or_else(lost)?.1);
        entries.push(entry.map_err(|error| corrupt(&entry_at(&place), error))?);
    }
    Ok(entries)
}
