//! Verifies the histories of health codes against the codes in the map.
//!
//! The state must contain exactly the records that lead to each code in the map. Codes are
//! recognised by their bytes: no other value in the map decodes as a code with a history. Only a
//! lottery's value has a field with the same number, and it always has rules, too.

use bytes::Bytes;
use cairn_proto::v1;

use super::cursor::{Cursor, corrupt, ensure};
use crate::apps::health_codes::code::history;
use crate::data::keyspace;
use crate::data::state::{StateError, StateRead};
use crate::encoding::canonical;

/// Checks the history of every code whose key begins with one of these `bytes`. The map itself is verified elsewhere.
pub(super) fn check(state: &dyn StateRead, bytes: [u8; 2]) -> Result<(), StateError> {
    let mut replaced = Cursor::of_hashes(state, keyspace::HISTORY, bytes);
    let mut values = Cursor::of_hashes(state, keyspace::MAP_VALUE, bytes);
    while let Some((key, value)) = values.next()? {
        if let Some(current) = with_history(&value) {
            check_code(&key[1..], &current, &mut replaced)?;
        }
    }
    match replaced.next()? {
        None => Ok(()),
        Some((key, _)) => Err(corrupt(hex::encode(key), "belongs to no code")),
    }
}

fn with_history(value: &Bytes) -> Option<v1::CodeState> {
    let state = canonical::decode::<v1::CodeState>(value).ok()?;
    (!state.previous.is_empty()).then_some(state)
}

/// Checks the states of one code, from the first one to the one in the map.
fn check_code(
    key: &[u8],
    current: &v1::CodeState,
    replaced: &mut Cursor<'_>,
) -> Result<(), StateError> {
    let place = || format!("the history of the code under {}", hex::encode(key));
    let mut link = Bytes::new();
    for sequence in 1..current.sequence {
        let record = replaced.expect(&[key, &sequence.to_be_bytes()].concat())?;
        let record = canonical::decode::<v1::ReplacedState>(&record)
            .map_err(|error| corrupt(place(), error))?;
        let state = canonical::decode::<v1::CodeState>(&record.state)
            .map_err(|error| corrupt(place(), error))?;
        ensure(
            state.sequence == sequence && state.previous == link,
            place,
            "its states do not follow each other",
        )?;
        link = history::link(&record).to_bytes();
    }
    ensure(
        current.previous == link,
        place,
        "does not lead to the state in the map",
    )
}
