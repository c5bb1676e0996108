//! Verifies a stored copy again, to find damage and edits.

use bytes::Bytes;
use cairn_client::text::timestamp;
use cairn_json::words;
use cairn_ledger::chain::Chain;
use cairn_ledger::data::{map, records};
use cairn_ledger::engine::{apply, kinds};
use cairn_ledger::hash::{self, Hash};
use cairn_ledger::verify::blocks::{BlockEntry, Cursor};
use cairn_proto::schema::{Kind, Schema};
use cairn_proto::v1;
use rusqlite::{Connection, Row};
use serde_json::Value;

use super::error::{CopyError, Result};
use super::migrate::WITH_TEXTS;
use super::read::{Tip, decode};
use super::state::DiskState;
use super::{rows, writes};
use crate::feed::body_json;

fn require(holds: bool, what: impl FnOnce() -> String) -> Result<()> {
    holds
        .then_some(())
        .ok_or_else(|| CopyError::Damaged(what()))
}

/// Checks that all tables end with the last block. The time does not depend on the size.
pub(super) fn end(db: &Connection, tip: &Tip) -> Result<()> {
    let ends =
        "SELECT (SELECT max(height) FROM blocks), (SELECT coalesce(max(leaf) + 1, 0) FROM records)";
    let ends: (u64, u64) = db.query_row(ends, [], |row| Ok((row.get(0)?, row.get(1)?)))?;
    let height = tip.height();
    require(ends == (height, tip.cursor.header().tree_size), || {
        format!("its blocks and entries do not end with block {height}")
    })?;
    let replayed = records::tip(&DiskState::new(db))?.map(|tip| tip.header_hash);
    let expected = tip
        .replay_stopped
        .is_none()
        .then(|| tip.cursor.header_hash());
    require(replayed == expected, || {
        format!("the state of the replay is not that of block {height}")
    })
}

/// Checks the file's structure, all blocks and entries, and the state.
pub(super) fn all(db: &Connection, chain: &Chain, tip: &Tip) -> Result<()> {
    let found: String = db.query_row("PRAGMA integrity_check(1)", [], |row| row.get(0))?;
    require(found == "ok", || found.replace('\n', " "))?;
    blocks(db, chain, tip)?;
    state(db, tip)
}

/// Checks the map of the replay against the last header.
pub(super) fn state(db: &Connection, tip: &Tip) -> Result<()> {
    if tip.replay_stopped.is_none() {
        let root = Hash::from_slice(&tip.cursor.header().map_root).unwrap_or_default();
        map::check(&DiskState::new(db), &root)?;
    }
    Ok(())
}

/// Puts each block together from its rows, and verifies the chain from the genesis to the tip.
fn blocks(db: &Connection, chain: &Chain, tip: &Tip) -> Result<()> {
    let genesis =
        apply::genesis_block(chain).map_err(|it| CopyError::damaged("the genesis", it))?;
    let cursor = Cursor::after(&chain.id, &genesis.header_bytes, &[]);
    let mut cursor = cursor.map_err(|error| CopyError::damaged("the genesis", error))?;
    let mut blocks = db.prepare("SELECT height, header, hash, time FROM blocks ORDER BY height")?;
    let mut records = db.prepare(
        "SELECT signed, body_bytes, leaf, reason, id, kind, author, author_key, approvers, subject, body, number
        FROM records WHERE height = ? ORDER BY number",
    )?;
    let version: u32 = db.query_row("PRAGMA user_version", [], |row| row.get(0))?;
    let mut blocks = blocks.query([])?;
    while let Some(row) = blocks.next()? {
        let (height, header): (u64, Vec<u8>) = (row.get(0)?, row.get(1)?);
        let at = format!("block {height}");
        let (mut entries, mut outcomes, mut shown) = (Vec::new(), Vec::new(), Vec::new());
        let mut rows = records.query([height])?;
        while let Some(row) = rows.next()? {
            let (mut entry, outcome) = recorded(&at, row)?;
            let record: i64 = row.get(11)?;
            if row.get::<_, String>(5)? == words::kind_word(v1::EntryKind::Transaction) {
                entry.values = writes::values(db, record)?;
            }
            entries.push(entry);
            outcomes.push(outcome);
            let columns = (4..=10).map(|column| row.get::<_, Option<String>>(column));
            shown.push((record, columns.collect::<rusqlite::Result<Vec<_>>>()?));
        }
        if height > 0 {
            let block = v1::Block {
                header: header.into(),
                proposal: Some(v1::Proposal {
                    entries,
                    ..Default::default()
                }),
                outcomes,
            };
            let verified = cursor
                .advance(&block)
                .map_err(|it| CopyError::damaged(&at, it))?;
            for (entry, (record, shown)) in verified.iter().zip(shown) {
                let (mut shown, mut expected) = (shown, columns(db, entry)?);
                let bodies = (shown.pop().flatten(), expected.pop().flatten());
                let is_same_body = match &bodies {
                    (Some(stored), Some(now))
                        if version < WITH_TEXTS
                            && entry.envelope.kind() == v1::EntryKind::NamedValue =>
                    {
                        without_text(now).as_ref() == Some(stored)
                    }
                    (Some(stored), Some(now)) => is_same_body(entry.envelope.kind(), stored, now),
                    (stored, now) => stored == now,
                };
                let has_its_writes = entry.envelope.kind() != v1::EntryKind::Transaction
                    || (!entry.signed.body.is_empty()
                        && writes::are_intact(db, version, record, entry)?);
                require(shown == expected && is_same_body && has_its_writes, || {
                    format!("the row of entry {} is not what the entry says", entry.id)
                })?;
            }
        }
        let (header, hash) = (cursor.header(), cursor.header_hash().to_string());
        let expected = (header.height, hash, timestamp(header.timestamp_ms));
        require((height, row.get(2)?, row.get(3)?) == expected, || {
            format!("the row of {at} is not what its header says")
        })?;
    }
    require(cursor.header_hash() == tip.cursor.header_hash(), || {
        "its blocks do not lead to the last one".to_owned()
    })
}

fn recorded(at: &str, row: &Row<'_>) -> Result<(v1::SignedEntry, v1::Outcome)> {
    let mut entry: v1::SignedEntry = decode(at, row.get(0)?)?;
    entry.body = Bytes::from(row.get::<_, Option<Vec<u8>>>(1)?.unwrap_or_default());
    let reason = row.get::<_, Option<String>>(3)?.map(|name| {
        let reason = v1::RejectReason::from_str_name(&format!("{}{name}", rows::REASON_PREFIX));
        reason.ok_or_else(|| CopyError::damaged(at, "a reason is unknown"))
    });
    let outcome = v1::Outcome {
        entry_id: hash::plain(&entry.envelope).to_bytes(),
        rejected: reason.transpose()?.map_or(0, i32::from),
        leaf_index: row.get::<_, Option<u64>>(2)?.unwrap_or(0),
    };
    Ok((entry, outcome))
}

/// The columns that show an entry, from `id` to `body`.
fn columns(db: &Connection, entry: &BlockEntry) -> Result<Vec<Option<String>>> {
    let (envelope, signers) = (&entry.envelope, rows::signers(db, entry)?);
    Ok(vec![
        Some(entry.id.to_string()),
        Some(words::kind_word(envelope.kind())),
        Some(signers.author),
        Some(hex::encode(&envelope.author)),
        Some(serde_json::json!(signers.approvers).to_string()),
        rows::hex_or_null(&envelope.subject),
        body_json(envelope.kind(), &entry.signed.body),
    ])
}

/// The JSON of a value under a name, as tables have it before they are migrated.
fn without_text(body: &str) -> Option<String> {
    let mut fields: serde_json::Map<String, Value> = serde_json::from_str(body).ok()?;
    fields.retain(|name, _| name != "text");
    Some(Value::Object(fields).to_string())
}

/// Whether the JSON of a body is what this program writes, or what a release wrote that knew fewer fields.
fn is_same_body(kind: v1::EntryKind, stored: &str, now: &str) -> bool {
    let with_later_fields = || {
        let mut fields: Value = serde_json::from_str(stored).ok()?;
        // SQLite could read another spelling differently, such as a key that appears twice.
        let written = fields.to_string();
        add_empty_fields((kinds::of(kind)?.body)(), &mut fields)?;
        Some(written == stored && fields == serde_json::from_str::<Value>(now).ok()?)
    };
    stored == now || with_later_fields() == Some(true)
}

/// Adds the fields that the JSON of a message lacks, also in nested messages. `None`: it is no message.
fn add_empty_fields(schema: &Schema, message: &mut Value) -> Option<()> {
    let fields = message.as_object_mut()?;
    for (name, empty) in cairn_json::write::message(schema, &[])?.as_object()? {
        fields.entry(name).or_insert_with(|| empty.clone());
    }
    for field in schema.fields {
        let (Kind::Message(inner), Some(nested)) = (&field.kind, fields.get_mut(field.name)) else {
            continue;
        };
        let messages = match nested {
            Value::Array(messages) => messages.as_mut_slice(),
            only => std::slice::from_mut(only),
        };
        for message in messages {
            add_empty_fields(inner, message)?;
        }
    }
    Some(())
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use cairn_ledger::encoding::canonical;

    use super::*;

    #[test]
    fn a_stored_body_may_lack_only_fields_that_are_empty() {
        let kind = v1::EntryKind::CodeIssue;
        let json = |renew| {
            let body = v1::CodeIssue {
                region: "lakeside".to_owned(),
                renew,
                ..Default::default()
            };
            body_json(kind, &canonical::encode(&body)).unwrap()
        };
        let mut released: Value = serde_json::from_str(&json(false)).unwrap();
        released.as_object_mut().unwrap().remove("renew").unwrap();
        let released = released.to_string();
        assert!(is_same_body(kind, &released, &json(false)));
        assert!(!is_same_body(kind, &released, &json(true)));
        let twice = released.replacen('{', r#"{"region":"hillside","#, 1);
        for edited in [released.replace("lakeside", "hillside"), twice] {
            assert!(!is_same_body(kind, &edited, &json(false)));
        }
    }
}
