//! Reads the values of transactions as a node serves them: an erased value is empty, even before its record is swept.

use bytes::Bytes;
use cairn_proto::v1;

use super::erased::{self, Position, ValueId};
use super::values::{key, place_of};
use super::{Bodies, corrupt, entry_at, read_place};
use crate::data::keyspace::{self, BODY};
use crate::data::state::{StateError, StateRead};
use crate::data::transaction;
use crate::hash;

/// The values of the transaction `entry` at `place`. Those that `bodies` does not include, or that are erased, are
/// empty.
pub(super) fn read_all(
    state: &dyn StateRead,
    place: &[u8],
    entry: &v1::SignedEntry,
    bodies: Bodies,
) -> Result<Vec<Bytes>, StateError> {
    let writes =
        transaction::writes(&entry.body).map_err(|error| corrupt(&entry_at(place), error))?;
    let records = state.scan(&keyspace::key(BODY, &[place]), &key(place, 0), writes.len())?;
    if records.len() != writes.len() {
        return Err(corrupt(&entry_at(place), "a value is missing"));
    }
    let entry_id = hash::plain(&entry.envelope);
    let recorded_at = Position::Height(read_place(place)?.0);
    let mut values = Vec::with_capacity(writes.len());
    for (position, (write, (_, value))) in (0..).zip(writes.iter().zip(records)) {
        let id = ValueId { entry_id, position };
        let is_served = !write.restricted
            || (bodies == Bodies::All
                && erased::value_erased_by(id, recorded_at, &erased::map_of(state))?.is_none());
        values.push(if is_served { value } else { Bytes::new() });
    }
    Ok(values)
}

/// The value at `position` of the accepted transaction at a leaf, or nothing if it is erased. `None`: the transaction
/// has no such write.
pub(crate) fn unless_erased(
    state: &dyn StateRead,
    leaf_index: u64,
    position: u16,
) -> Result<Option<Bytes>, StateError> {
    let record_key = key(&place_of(state, leaf_index)?, position);
    let value = state.get(&record_key)?;
    value
        .map(|value| erased::served(state, &record_key, value))
        .transpose()
}
