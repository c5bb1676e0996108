//! Removes erased bodies, and erased values of transactions, from the copy's files.
//!
//! SQLite overwrites a deleted value, but leaves fragments where it has moved rows between pages. So bodies are in
//! tables whose rows are only appended and shortened, which moves none. Older versions of a page stay in the
//! write-ahead log until a checkpoint. The table `unpurged` lists the bodies that wait for one, also across a
//! restart, and those that need a `VACUUM` first, which writes every page anew.

use std::time::Duration;

use cairn_json::words::kind_word;
use cairn_ledger::apps::health_codes::code::erasures::{Position, ValueId, covers, covers_values};
use cairn_ledger::hash::Hash;
use cairn_proto::v1;
use prost::Message as _;
use rusqlite::{Connection, ToSql, params};

use super::error::{CopyError, Result};

/// How many rows an erasure of a kind reads at a time.
const PAGE: u32 = 4_096;

/// A copy of an earlier release lacks the table, and may have any body that was erased.
pub(super) const SCHEMA: &str = "
    CREATE TABLE IF NOT EXISTS unpurged AS
    SELECT id, FALSE AS is_vacuumed FROM records WHERE body_status = 'erased'";

/// Removes what an accepted erasure covers from its rows. The tables must be as of that erasure.
pub(super) fn apply(db: &Connection, erasure: &v1::BodyErasure) -> Result<()> {
    for id in erasure.entry_ids.as_chunks::<32>().0 {
        erase_body(db, &hex::encode(id))?;
        // The id of a transaction stands for its only write.
        let only_value = ValueId {
            entry_id: Hash(*id),
            position: 0,
        };
        erase_value(db, only_value)?;
    }
    for id in ValueId::listed_in(erasure) {
        erase_value(db, id)?;
    }
    if erasure.kind != 0 {
        let erased = v1::ErasedKind {
            kind: erasure.kind,
            through_height: erasure.through_height,
            ..Default::default()
        };
        erase_kind(db, &erased)?;
        if covers_values(&erased, Position::Height(erased.through_height)) {
            let covered = "record IN (SELECT number FROM records
                WHERE visibility = 'restricted' AND kind = 'transaction' AND height <= ?)";
            erase_values(db, covered, &[&erased.through_height])?;
        }
    }
    Ok(())
}

fn erase_value(db: &Connection, id: ValueId) -> Result<()> {
    let named = "record = (SELECT number FROM records WHERE id = ? AND visibility = 'restricted') AND position = ?";
    erase_values(db, named, &[&id.entry_id.to_string(), &id.position])
}

/// Removes the restricted values of the writes that meet `condition`. What is left of such a row is short, so it
/// never grows on its page, and no `VACUUM` is needed.
fn erase_values(db: &Connection, condition: &str, parameters: &[&dyn ToSql]) -> Result<()> {
    let writes = format!("{condition} AND visibility = 'restricted' AND body_status != 'erased'");
    let note = format!(
        "INSERT INTO unpurged SELECT entry, TRUE FROM cairn_writes WHERE {writes} AND body_bytes NOT NULL LIMIT 1"
    );
    let erase = format!(
        "UPDATE cairn_writes SET body = NULL, body_bytes = NULL, body_status = 'erased' WHERE {writes}"
    );
    for statement in [note, erase] {
        db.prepare_cached(&statement)?.execute(parameters)?;
    }
    Ok(())
}

/// Removes the body of the entry `id` from its row, if it has one. The body of a transaction is public.
fn erase_body(db: &Connection, id: &str) -> Result<()> {
    // A long row keeps at least 1,003 bytes on its page. If more are left without the body, which takes three
    // approvals, the row may grow there and move its neighbours.
    let note = "INSERT INTO unpurged
        SELECT id, length(signed) + length(approvers) < 640
            OR length(signed) + length(approvers) + length(body_bytes) + coalesce(octet_length(body), 0) < 7500
        FROM records
        WHERE id = ? AND visibility = 'restricted' AND kind != 'transaction' AND body_bytes NOT NULL";
    let erase = "UPDATE records SET body = NULL, body_bytes = NULL, body_status = 'erased'
        WHERE id = ? AND visibility = 'restricted' AND kind != 'transaction'";
    for statement in [note, erase] {
        db.prepare_cached(statement)?.execute([id])?;
    }
    Ok(())
}

/// Removes the bodies that an erasure of a kind covers from their rows.
fn erase_kind(db: &Connection, erased: &v1::ErasedKind) -> Result<()> {
    let mut select = db.prepare_cached(
        "SELECT number, id, height, signed, leaf NOT NULL AND NOT EXISTS
            (SELECT 1 FROM orders o WHERE o.id = r.subject AND took_effect_at NOT NULL)
        FROM records r
        WHERE number > ?1 AND +height <= ?2 AND kind = ?3 AND visibility = 'restricted' AND body_status != 'erased'
        ORDER BY number LIMIT ?4",
    )?;
    let (kind, mut after) = (kind_word(erased.kind()), 0);
    loop {
        let page = params![after, erased.through_height, kind, PAGE];
        let rows = select.query_map(page, |row| row.try_into())?;
        let rows: Vec<(u64, String, u64, Vec<u8>, bool)> = rows.collect::<rusqlite::Result<_>>()?;
        let Some((last, ..)) = rows.last() else {
            return Ok(());
        };
        after = *last;
        for (_, id, height, signed, is_awaited) in rows {
            let envelope = v1::SignedEntry::decode(&signed[..])
                .and_then(|signed| v1::Envelope::decode(signed.envelope))
                .map_err(|error| CopyError::damaged(&id, error))?;
            let is_awaited = || Ok::<_, CopyError>(is_awaited);
            if covers(erased, &envelope, Position::Height(height), is_awaited)? {
                erase_body(db, &id)?;
            }
        }
    }
}

/// Writes all pages anew if they may have fragments of bodies. Returns whether it did.
pub(crate) fn vacuum(db: &Connection) -> Result<bool> {
    let is_needed = "SELECT EXISTS (SELECT 1 FROM unpurged WHERE NOT is_vacuumed)";
    let is_needed = db.query_row(is_needed, [], |row| row.get(0))?;
    if is_needed {
        db.execute_batch("VACUUM; UPDATE unpurged SET is_vacuumed = TRUE;")?;
    }
    Ok(is_needed)
}

/// Replaces the old pages after an erasure, and again after [`vacuum`]. Returns false if a query still
/// reads them.
pub(crate) fn replace_pages(db: &Connection) -> Result<bool> {
    let is_needed = "SELECT EXISTS (SELECT 1 FROM unpurged)";
    if !db.query_row(is_needed, [], |row| row.get::<_, bool>(0))? {
        return Ok(true);
    }
    let is_empty = empty_log(db)?;
    if is_empty {
        db.execute("DELETE FROM unpurged WHERE is_vacuumed", [])?;
    }
    Ok(is_empty)
}

/// Moves the write-ahead log into the file. Returns false if a query still needs the log.
pub(super) fn empty_log(db: &Connection) -> Result<bool> {
    let patience: u64 = db.query_row("PRAGMA busy_timeout", [], |row| row.get(0))?;
    db.busy_timeout(Duration::from_millis(100))?;
    // SQLite reports "busy" in the result, not as an error.
    let is_busy = db.query_row("PRAGMA wal_checkpoint(TRUNCATE)", [], |row| {
        row.get::<_, bool>(0)
    });
    db.busy_timeout(Duration::from_millis(patience))?;
    Ok(!is_busy?)
}
