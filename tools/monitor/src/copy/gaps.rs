//! The blocks that the replay has skipped, and the state with which it continues after them.

use cairn_audit::replay::Store as _;
use cairn_client::failure::Failure;
use cairn_client::text::count;
use cairn_ledger::chain::Chain;
use cairn_ledger::data::state::{StateError, StateRead as _};
use cairn_ledger::verify::foreign::indexes;
use cairn_proto::v1;
use rusqlite::{Connection, OptionalExtension as _, params};
use serde::Serialize;

use super::error::Result;
use super::read::{self, Tip};
use super::state::DiskState;
use super::{LedgerCopy, TemporaryState, outbox};
use crate::event::Event;

pub(super) const SCHEMA: &str = "
    CREATE TABLE replay_gaps (
        first_height INTEGER PRIMARY KEY,
        last_height INTEGER NOT NULL,
        first_leaf INTEGER NOT NULL,
        entries INTEGER NOT NULL,
        node TEXT NOT NULL
    ) STRICT;";

/// The blocks after which the indexes in the state of the replay were found to be true.
pub(super) const CHECKED: &str =
    "CREATE TABLE IF NOT EXISTS checked_indexes (height INTEGER PRIMARY KEY) STRICT";
const NOTE_CHECKED: &str = "REPLACE INTO checked_indexes SELECT height FROM copy";

/// Records that are copied at once. Each may be the body of the largest entry.
const COPIED_RECORDS: usize = 64;

/// Blocks that were not replayed, and their accepted entries.
#[derive(Debug, Clone, Copy, Serialize)]
pub struct Gap {
    /// The first block.
    pub first_height: u64,
    /// The last block.
    pub last_height: u64,
    /// The leaf of the first entry.
    pub first_leaf: u64,
    /// The number of entries.
    pub entries: u64,
}

impl Gap {
    /// The blocks after `replayed` up to `last`.
    pub fn between(replayed: &v1::Header, last: &v1::Header) -> Gap {
        Gap {
            first_height: replayed.height + 1,
            last_height: last.height,
            first_leaf: replayed.tree_size,
            entries: last.tree_size.saturating_sub(replayed.tree_size),
        }
    }
}

impl std::fmt::Display for Gap {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let [first, last] = [self.first_height, self.last_height].map(count);
        write!(f, "blocks {first} to {last}")?;
        match self.entries {
            0 => Ok(()),
            entries => write!(
                f,
                ", with the leaves {} to {}",
                self.first_leaf,
                self.first_leaf + entries - 1
            ),
        }
    }
}

pub(crate) fn all(db: &Connection) -> Result<Vec<Gap>> {
    let mut list = db.prepare("SELECT * FROM replay_gaps ORDER BY first_height")?;
    let gaps = list.query_map([], |row| {
        Ok(Gap {
            first_height: row.get(0)?,
            last_height: row.get(1)?,
            first_leaf: row.get(2)?,
            entries: row.get(3)?,
        })
    })?;
    Ok(gaps.collect::<rusqlite::Result<_>>()?)
}

/// The blocks from the end of the replay to the end of the copy.
pub(crate) async fn up_to_tip(copy: &LedgerCopy, tip: &Tip) -> std::result::Result<Gap, Failure> {
    let height = tip.replayed_height;
    let (replayed, _) = copy.with(move |db| read::header(db, height)).await?;
    Ok(Gap::between(&replayed, tip.cursor.header()))
}

/// Makes `verified`, which is the state after the copy's last block, the state of the replay.
pub(crate) fn resume(
    db: &Connection,
    verified: &TemporaryState,
    gap: Gap,
    node: &str,
    event: &Event,
) -> Result<()> {
    let transaction = db.unchecked_transaction()?;
    let (mut state, mut from) = (DiskState::new(db), Vec::new());
    loop {
        let records = verified.scan(&[], &from, COPIED_RECORDS)?;
        let Some((last, _)) = records.last() else {
            break;
        };
        from = [&last[..], &[0]].concat();
        state.store(
            records
                .into_iter()
                .map(|(key, value)| (key.to_vec(), value))
                .collect(),
        )?;
    }
    state.flush()?;
    db.execute_batch(
        "UPDATE copy SET replay_stopped = NULL, replayed_height = height, has_restricted = TRUE",
    )?;
    db.execute_batch(NOTE_CHECKED)?;
    // A state that was dropped can be replaced before the next block.
    if gap.first_height <= gap.last_height {
        let row = params![
            gap.first_height,
            gap.last_height,
            gap.first_leaf,
            gap.entries,
            node
        ];
        db.execute("INSERT INTO replay_gaps VALUES (?, ?, ?, ?, ?)", row)?;
        outbox::add(db, event)?;
    }
    Ok(transaction.commit()?)
}

/// Checks the indexes of the replay's state, if they came from a node and were never checked. If they are false,
/// returns that node and what is wrong.
pub(crate) fn false_indexes(db: &Connection, chain: &Chain) -> Result<Option<(String, String)>> {
    let unchecked = "SELECT node FROM replay_gaps, copy WHERE replay_stopped IS NULL
        AND last_height > (SELECT coalesce(max(height), 0) FROM checked_indexes) ORDER BY last_height DESC";
    let Some(node) = db.query_row(unchecked, [], |row| row.get(0)).optional()? else {
        return Ok(None);
    };
    let state = DiskState::new(db);
    let check = |index: &indexes::Index| index.check(&state, &state).map(drop);
    match indexes::list(chain, &state).and_then(|all| all.iter().try_for_each(check)) {
        Ok(()) => db.execute_batch(NOTE_CHECKED)?,
        Err(error @ StateError::Corrupt { .. }) => return Ok(Some((node, error.to_string()))),
        Err(error) => return Err(error.into()),
    }
    Ok(None)
}
