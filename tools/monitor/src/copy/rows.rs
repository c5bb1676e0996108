//! Writes the rows of blocks, entries, members and authors.

use cairn_client::text::timestamp;
use cairn_json::words;
use cairn_ledger::encoding::canonical;
use cairn_ledger::governance::epochs::Epochs;
use cairn_ledger::verify::blocks::{BlockEntry, Cursor};
use cairn_proto::v1::{self, SignaturePurpose};
use rusqlite::{Connection, OptionalExtension as _, params};

use super::error::{CopyError, Result};
use super::writes;

/// The prefix of the names of `RejectReason`, which the copy leaves out.
pub(super) const REASON_PREFIX: &str = "REJECT_REASON_";

/// Who signed an entry, by their ids.
pub(super) struct Signers {
    pub author: String,
    pub approvers: Vec<String>,
}

/// The id of the author that signs with a key. An author's first key is its id.
pub(super) fn author_of(db: &Connection, key: &[u8]) -> Result<String> {
    let key = hex::encode(key);
    let mut get = db.prepare_cached("SELECT author FROM author_keys WHERE key = ?")?;
    let id = get.query_row([&key], |row| row.get(0)).optional()?;
    Ok(id.unwrap_or(key))
}

/// Notes that `key` belongs to the author `id`. An earlier release may have taken the key for an id.
pub(super) fn add_key(db: &Connection, key: &[u8], id: &[u8]) -> Result<()> {
    let pair = [hex::encode(key), hex::encode(id)];
    let add = "INSERT INTO author_keys VALUES (?, ?) ON CONFLICT DO NOTHING";
    if db.execute(add, pair.clone())? > 0 {
        db.execute(
            "UPDATE records SET author = replace(author, ?1, ?2), approvers = replace(approvers, ?1, ?2)
            WHERE author = ?1 OR instr(approvers, ?1)",
            pair.clone(),
        )?;
        db.execute(
            "UPDATE orders SET authority = ?2 WHERE authority = ?1",
            pair,
        )?;
    }
    Ok(())
}

pub(super) fn signers(db: &Connection, entry: &BlockEntry) -> Result<Signers> {
    let signatures = entry.signed.signatures.iter();
    let approvals = signatures.filter(|it| it.purpose() == SignaturePurpose::Approval);
    let approvers = approvals.map(|it| author_of(db, &it.public_key));
    Ok(Signers {
        author: author_of(db, &entry.envelope.author)?,
        approvers: approvers.collect::<Result<_>>()?,
    })
}

/// Why the entry was rejected, if it was.
pub(super) fn reason(entry: &BlockEntry) -> Option<&'static str> {
    let name = entry.outcome.rejected().as_str_name();
    (entry.outcome.rejected != 0).then(|| name.trim_start_matches(REASON_PREFIX))
}

pub(super) fn hex_or_null(bytes: &[u8]) -> Option<String> {
    (!bytes.is_empty()).then(|| hex::encode(bytes))
}

pub(super) fn role_word(role: v1::Role) -> String {
    words::bare(role.as_str_name(), "ROLE_")
}

pub(super) fn add_block(
    db: &Connection,
    (cursor, header_bytes): (&Cursor, &[u8]),
    certified_by_ms: Option<u64>,
    certificate: Option<&v1::Checkpoint>,
) -> Result<()> {
    let header = cursor.header();
    let mut insert = db.prepare_cached("INSERT INTO blocks VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?)")?;
    insert.execute(params![
        header.height,
        cursor.header_hash().to_string(),
        timestamp(header.timestamp_ms),
        certified_by_ms.map(timestamp),
        header.epoch,
        header.rules_version,
        header.tree_size,
        header_bytes,
        certificate.map(canonical::encode).as_deref(),
    ])?;
    Ok(())
}

pub(super) fn add_entry(
    db: &Connection,
    height: u64,
    (entry, json): (&BlockEntry, Option<&str>),
    signers: &Signers,
) -> Result<()> {
    let (envelope, body) = (&entry.envelope, &entry.signed.body);
    let body_status = match json {
        Some(_) => "present",
        None if body.is_empty() && envelope.body_len > 0 => "withheld",
        None => "undecoded",
    };
    let signed = v1::SignedEntry {
        envelope: entry.signed.envelope.clone(),
        signatures: entry.signed.signatures.clone(),
        ..Default::default()
    };
    let mut insert = db.prepare_cached(
        "INSERT INTO records VALUES (NULL, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)",
    )?;
    let record = insert.insert(params![
        entry.id.to_string(),
        height,
        (entry.outcome.rejected == 0).then_some(entry.outcome.leaf_index),
        reason(entry),
        words::kind_word(envelope.kind()),
        signers.author,
        hex::encode(&envelope.author),
        serde_json::json!(signers.approvers).to_string(),
        hex_or_null(&envelope.subject),
        words::bare(envelope.visibility().as_str_name(), "VISIBILITY_"),
        body_status,
        &canonical::encode(&signed)[..],
        json,
        (!body.is_empty()).then_some(&body[..]),
    ])?;
    if envelope.kind() == v1::EntryKind::Transaction {
        writes::add(db, record, entry)?;
    }
    Ok(())
}

/// Adds an author, unless it is known.
pub(super) fn add_author(
    db: &Connection,
    height: u64,
    key: &[u8],
    described: Option<(&str, v1::Role)>,
) -> Result<()> {
    let (name, role) = described
        .map(|(name, role)| (name, role_word(role)))
        .unzip();
    db.execute(
        "INSERT INTO authors VALUES (?1, ?2, ?3, ?1, ?4) ON CONFLICT DO NOTHING",
        params![hex::encode(key), name, role, height],
    )?;
    Ok(())
}

/// Adds the members of the epoch that begins with this block. Their governance keys are authors.
pub(super) fn add_epoch(db: &Connection, header: &v1::Header, epochs: &Epochs) -> Result<()> {
    let epoch = header.epoch;
    let set = epochs.set(epoch);
    let set = set.ok_or_else(|| CopyError::Damaged(format!("epoch {epoch} has no members")))?;
    let before = epoch.checked_sub(1);
    let change = before.and_then(|before| epochs.changes_after(before).first());
    let policy = set.policy.unwrap_or_default();
    db.execute(
        "INSERT INTO epochs VALUES (?, ?, ?, ?, ?, ?)",
        params![
            epoch,
            header.height,
            policy.threshold,
            policy.min_roles,
            change.is_some_and(|change| change.restart.is_some()),
            change.map(canonical::encode).as_deref(),
        ],
    )?;
    for member in &set.members {
        db.execute(
            "INSERT INTO members VALUES (?, ?, ?, ?, ?, ?)",
            params![
                epoch,
                member.raft_id,
                member.institution,
                role_word(member.role()),
                hex::encode(&member.cosign_key),
                hex_or_null(&member.office_key),
            ],
        )?;
        if !member.office_key.is_empty() {
            let described = (&member.institution[..], member.role());
            add_author(db, header.height, &member.office_key, Some(described))?;
        }
    }
    Ok(())
}
