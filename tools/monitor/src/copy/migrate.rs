//! Brings the tables of a copy that an earlier release made to the present version.
//!
//! Copies of release 0.1.0 have version 1, those of 0.1.1 have version 2, and those of 0.1.2 and 0.1.3 have version 3.
//! Version 4 lacks only the column for deletions, which `writes::create` adds.

use cairn_proto::v1;
use prost::Message as _;
use rusqlite::{Connection, params};

use super::acts::lapse;
use super::error::Result;
use crate::feed::body_json;

/// SQLite's `user_version`: the version of the tables.
pub(super) const VERSION: u32 = 5;
/// The first version in which the body of a value under a name has its `text`.
pub(super) const WITH_TEXTS: u32 = 4;
/// The oldest version that can be migrated.
pub(super) const FIRST_VERSION: u32 = 1;

/// Moves the bodies, whose keys begin with `b`.
const MOVE_BODIES: &str = "
    INSERT INTO body_state SELECT key, coalesce(value, (SELECT value FROM large_state WHERE key = s.key))
        FROM state s WHERE key >= x'62' AND key < x'63';
    UPDATE state SET value = NULL WHERE key >= x'62' AND key < x'63';
    DELETE FROM large_state WHERE key >= x'62' AND key < x'63';";
/// Rows that have moved leave fragments. If any body is restricted, one `VACUUM` removes them later.
const PURGE_FRAGMENTS: &str = "
    INSERT INTO unpurged SELECT id, FALSE FROM records WHERE visibility = 'restricted' AND body_bytes NOT NULL LIMIT 1;";

/// Turns empty tables of the present version into those of `version`, for a comparison.
pub(super) fn back_to(db: &Connection, version: u32) -> rusqlite::Result<()> {
    if version < 3 {
        db.execute_batch("DROP TABLE body_state")?;
    }
    if version < 2 {
        db.execute_batch("DROP TABLE replay_gaps; ALTER TABLE orders DROP lapses_at; ALTER TABLE orders DROP on_lapse;")?;
    }
    Ok(())
}

/// Lets a connection that only reads check the state in tables of `version`, before they are migrated.
pub(super) fn prepare_reader(db: &Connection, version: u32) -> rusqlite::Result<()> {
    if version < 3 {
        db.execute_batch("CREATE TEMP TABLE body_state (key, value)")?;
    }
    Ok(())
}

/// Migrates tables of `version` in one transaction.
pub(super) fn from(db: &Connection, version: u32) -> Result<()> {
    if version == VERSION {
        return Ok(());
    }
    let transaction = db.unchecked_transaction()?;
    if version < 2 {
        add_gaps_and_lapses(db)?;
    }
    if version < 3 {
        db.execute_batch(super::state::BODIES)?;
        db.execute_batch(MOVE_BODIES)?;
    }
    let has_grown_rows = version < WITH_TEXTS && add_texts(db)?;
    if version < 3 || has_grown_rows {
        db.execute_batch(PURGE_FRAGMENTS)?;
    }
    db.pragma_update(None, "user_version", VERSION)?;
    Ok(transaction.commit()?)
}

/// Returns whether the copy has any value under a name.
fn add_texts(db: &Connection) -> Result<bool> {
    let mut values = db.prepare(
        "SELECT number, body_bytes FROM records NOT INDEXED WHERE kind = 'named-value' AND body NOT NULL",
    )?;
    let mut update = db.prepare("UPDATE records SET body = ? WHERE number = ?")?;
    let mut rows = values.query([])?;
    let mut changed = 0;
    while let Some(row) = rows.next()? {
        let (number, body): (u64, Vec<u8>) = row.try_into()?;
        changed += update.execute(params![body_json(v1::EntryKind::NamedValue, &body), number])?;
    }
    Ok(changed > 0)
}

fn add_gaps_and_lapses(db: &Connection) -> Result<()> {
    db.execute_batch(
        "ALTER TABLE orders ADD lapses_at TEXT; ALTER TABLE orders ADD on_lapse TEXT;",
    )?;
    db.execute_batch(super::gaps::SCHEMA)?;
    let mut orders = db.prepare(
        "SELECT id, body_bytes FROM records
        WHERE kind = 'status-order' AND reason IS NULL AND body_bytes NOT NULL",
    )?;
    let mut rows = orders.query([])?;
    while let Some(row) = rows.next()? {
        let (id, body): (String, Vec<u8>) = (row.get(0)?, row.get(1)?);
        let order = v1::StatusOrder::decode(&body[..]).unwrap_or_default();
        let (lapses_at, on_lapse) = lapse(&order).unzip();
        let update = "UPDATE orders SET lapses_at = ?, on_lapse = ? WHERE id = ?";
        db.execute(update, params![lapses_at, on_lapse, id])?;
    }
    Ok(())
}
