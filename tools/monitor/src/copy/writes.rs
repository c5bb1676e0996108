//! The rows of the writes in transactions.
//!
//! The view `entries` shows each write like an entry of the kind `named-value`, so a query for that kind cannot
//! overlook a version. Such queries identify a version by its `leaf`, which therefore has the write's position as
//! its fraction: 17.002 is the third write at leaf 17.
//!
//! A deletion is such a row, too. Its `body_status` in the view is always `deleted`, whereas that in the table says
//! whether the copy has the name and the reason.

use bytes::Bytes;
use cairn_ledger::apps::kv::recorded;
use cairn_ledger::data::transaction::MAX_WRITES;
use cairn_ledger::verify::blocks::BlockEntry;
use cairn_proto::v1::EntryKind;
use rusqlite::{Connection, params};

use super::error::Result;
use crate::feed::{body_json, deletion_json};

/// The first version of the tables in which a write can be a deletion.
const WITH_DELETIONS: u32 = 5;

/// The columns that follow from a write and its value.
#[derive(Debug, PartialEq)]
struct Columns {
    entry: String,
    position: u16,
    leaf: Option<f64>,
    name_hash: String,
    /// `None`: a rejected transaction has a version that is too large for SQLite.
    version: Option<i64>,
    visibility: String,
    body: Option<String>,
    deleted: bool,
}

/// Creates the table and the views of entries, or adds deletions to those of an earlier release.
pub(super) fn create(db: &Connection) -> rusqlite::Result<()> {
    let has_column = |name: &str| {
        let mut column =
            db.prepare("SELECT 1 FROM pragma_table_info('cairn_writes') WHERE name = ?")?;
        column.exists([name])
    };
    if has_column("deleted")? {
        return Ok(());
    }
    let table = if has_column("record")? {
        // This rewrites no row, so it leaves no fragment of a restricted value.
        "ALTER TABLE cairn_writes ADD deleted INTEGER NOT NULL DEFAULT FALSE;"
    } else {
        include_str!("writes.sql")
    };
    let views = include_str!("entries.sql");
    db.execute_batch(&format!(
        "SAVEPOINT writes; {table} {views} RELEASE writes;"
    ))
}

/// Adds the writes of the transaction whose row in `records` has the number `record`.
pub(super) fn add(db: &Connection, record: i64, transaction: &BlockEntry) -> Result<()> {
    let mut insert =
        db.prepare_cached("INSERT INTO cairn_writes VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)")?;
    for (row, value) in columns(transaction).zip(&transaction.signed.values) {
        let body_status = match row.body {
            Some(_) => "present",
            None if value.is_empty() => "withheld",
            None => "undecoded",
        };
        insert.execute(params![
            record,
            row.entry,
            row.position,
            row.leaf,
            row.name_hash,
            row.version,
            row.visibility,
            body_status,
            row.body,
            (!value.is_empty()).then_some(&value[..]),
            row.deleted,
        ])?;
    }
    Ok(())
}

/// The stored values of a transaction. Those that are withheld or erased are empty.
pub(super) fn values(db: &Connection, record: i64) -> Result<Vec<Bytes>> {
    let select = "SELECT body_bytes FROM cairn_writes WHERE record = ? ORDER BY position";
    let mut select = db.prepare_cached(select)?;
    let values = select.query_map([record], |row| {
        let value: Option<Vec<u8>> = row.get(0)?;
        Ok(Bytes::from(value.unwrap_or_default()))
    })?;
    Ok(values.collect::<rusqlite::Result<_>>()?)
}

/// Whether the stored rows are those of the verified transaction. `version` is that of the tables.
pub(super) fn are_intact(
    db: &Connection,
    version: u32,
    record: i64,
    transaction: &BlockEntry,
) -> Result<bool> {
    let deleted = if version < WITH_DELETIONS {
        "FALSE"
    } else {
        "deleted"
    };
    let mut select = db.prepare_cached(&format!(
        "SELECT entry, position, leaf, name_hash, version, visibility, body, {deleted}
        FROM cairn_writes WHERE record = ? ORDER BY position"
    ))?;
    let stored = select.query_map([record], |row| {
        Ok(Columns {
            entry: row.get(0)?,
            position: row.get(1)?,
            leaf: row.get(2)?,
            name_hash: row.get(3)?,
            version: row.get(4)?,
            visibility: row.get(5)?,
            body: row.get(6)?,
            deleted: row.get(7)?,
        })
    })?;
    let stored: Vec<Columns> = stored.collect::<rusqlite::Result<_>>()?;
    Ok(stored.into_iter().eq(columns(transaction)))
}

fn columns(transaction: &BlockEntry) -> impl Iterator<Item = Columns> {
    let signed = &transaction.signed;
    let writes = recorded::writes(&transaction.envelope, &signed.body, &[]).unwrap_or_default();
    let leaf = (transaction.outcome.rejected == 0).then_some(transaction.outcome.leaf_index);
    let scale = MAX_WRITES as f64;
    writes
        .into_iter()
        .zip(&signed.values)
        .map(move |(write, value)| {
            let position = write.position.unwrap_or_default();
            let visibility = if write.is_public {
                "public"
            } else {
                "restricted"
            };
            Columns {
                entry: transaction.id.to_string(),
                position,
                // One division gives the same number as the literal 17.002 in a query.
                leaf: leaf.map(|leaf| (leaf as f64 * scale + f64::from(position)) / scale),
                name_hash: write.name_hash.to_string(),
                version: write.version.and_then(|version| version.try_into().ok()),
                visibility: visibility.to_owned(),
                body: if write.is_deletion {
                    deletion_json(value)
                } else {
                    body_json(EntryKind::NamedValue, value)
                },
                deleted: write.is_deletion,
            }
        })
}
