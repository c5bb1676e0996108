//! Brings the tables of a copy that an earlier release made to the present version.

use cairn_proto::v1;
use prost::Message as _;
use rusqlite::{Connection, params};

use super::acts::lapse;
use super::error::Result;

/// SQLite's `user_version`: the version of the tables.
pub(super) const VERSION: u32 = 2;
/// The oldest version that can be migrated.
pub(super) const FIRST_VERSION: u32 = 1;

/// Turns empty tables of the present version into those of `version`, for a comparison.
pub(super) fn back_to(db: &Connection, version: u32) -> rusqlite::Result<()> {
    if version == VERSION {
        return Ok(());
    }
    db.execute_batch("DROP TABLE replay_gaps; ALTER TABLE orders DROP lapses_at; ALTER TABLE orders DROP on_lapse;")
}

/// Migrates tables of `version` in one transaction.
pub(super) fn from(db: &Connection, version: u32) -> Result<()> {
    if version == VERSION {
        return Ok(());
    }
    let transaction = db.unchecked_transaction()?;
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
    db.pragma_update(None, "user_version", VERSION)?;
    Ok(transaction.commit()?)
}
