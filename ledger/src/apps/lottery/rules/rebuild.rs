//! Computes the indexes of one lottery again, with the functions that the rules write them with.

use cairn_proto::v1;

use super::{not_in_map, results, roster, rules_of};
use crate::apps::lottery::roster::Columns;
use crate::apps::lottery::{NAMESPACE, index, prove};
use crate::data::map;
use crate::data::records::{self, Bodies};
use crate::data::state::{MemoryState, Overlay, StateError, StateRead, Writes};
use crate::encoding::canonical;
use crate::hash::Hash;
use crate::runtime::roster_tags::Roster;

/// The indexes of the lottery `id`, from its state in the map and its chunks at `chunk_leaves`. Rankings of earlier
/// attempts are left out, because no rule reads them.
pub(crate) fn rebuild_indexes(
    state: &dyn StateRead,
    id: &Hash,
    chunk_leaves: &[u64],
) -> Result<Writes, StateError> {
    let lottery: Option<v1::LotteryState> = map::message(state, NAMESPACE, id.as_bytes())?;
    let mut lottery = lottery.ok_or_else(|| not_in_map(id.as_bytes()))?;
    let nothing = MemoryState::default();
    let mut indexes = Overlay::new(&nothing);
    index::put_lottery(&mut indexes, lottery.open_leaf_index, id);
    let mut rows = 0;
    for leaf in chunk_leaves {
        let corrupt = |detail: String| StateError::Corrupt {
            place: format!("the roster chunk at leaf {leaf}"),
            detail,
        };
        let entry = records::read_entry(state, *leaf, Bodies::All)?.and_then(|it| it.entry);
        let chunk = canonical::decode::<v1::RosterChunk>(&entry.unwrap_or_default().body);
        let chunk = chunk.map_err(|error| corrupt(error.to_string()))?;
        let columns = Columns::of(&chunk, rules_of(&lottery)?.tiers.len());
        let columns = columns.map_err(|error| corrupt(error.to_string()))?;
        let before = Roster {
            rows,
            ..roster::roster_of(&lottery)
        };
        roster::put_rows(&mut indexes, id, &before, *leaf, &columns)?;
        rows += columns.len() as u64;
    }
    if let Some(seed) = Hash::from_slice(&lottery.seed) {
        results::draw(&mut indexes, id, &mut lottery, &seed)?;
    }
    Ok(indexes.into_writes())
}

/// The rankings of the attempts of the lottery `id` that were voided after their draw. `state` has the indexes of its
/// roster.
pub(crate) fn rebuild_voided(state: &dyn StateRead, id: &Hash) -> Result<Writes, StateError> {
    let lottery = prove::lottery(state, id)?.ok_or_else(|| not_in_map(id.as_bytes()))?;
    let mut indexes = Overlay::new(state);
    for attempt in 1..lottery.attempt {
        let voided = prove::voided_attempt(state, id, attempt)?;
        let mut voided = voided.ok_or_else(|| not_in_map(id.as_bytes()))?;
        if let Some(seed) = Hash::from_slice(&voided.seed) {
            results::draw(&mut indexes, id, &mut voided, &seed)?;
        }
    }
    Ok(indexes.into_writes())
}
