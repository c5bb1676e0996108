//! Reads the copy: its last block, earlier ones, and what is needed to draw a lottery again.

use bytes::Bytes;
use cairn_client::text::timestamp;
use cairn_ledger::chain::Chain;
use cairn_ledger::data::checkpoint::header_hash;
use cairn_ledger::governance::epochs::Epochs;
use cairn_ledger::hash::Hash;
use cairn_ledger::verify::blocks::Cursor;
use cairn_proto::v1;
use prost::Message;
use rusqlite::{Connection, OptionalExtension as _, params};

use super::error::{CopyError, Result};

/// Where the copy ends.
#[derive(Debug, Clone)]
pub(crate) struct Tip {
    pub cursor: Cursor,
    /// The members up to the last block.
    pub epochs: Epochs,
    pub replayed_height: u64,
    /// Why the replay has ended, if it has.
    pub replay_stopped: Option<String>,
    pub has_restricted: bool,
    /// Until when the copy is known to have had everything.
    pub latest_as_of_ms: u64,
}

impl Tip {
    pub(crate) fn height(&self) -> u64 {
        self.cursor.header().height
    }
}

pub(super) fn decode<M: Message + Default>(what: &str, bytes: Vec<u8>) -> Result<M> {
    M::decode(Bytes::from(bytes)).map_err(|error| CopyError::damaged(what, error))
}

/// Reads the end of the copy, and verifies its members from the genesis on, and its certificate.
pub(super) fn tip(db: &Connection, chain: &Chain) -> Result<Tip> {
    let mut epochs = Epochs::of_genesis(chain);
    let mut changes =
        db.prepare_cached("SELECT change FROM epochs WHERE epoch > 0 ORDER BY epoch")?;
    for change in changes.query_map([], |row| row.get(0))? {
        let extended = epochs.extend(&decode("a change of members", change?)?);
        extended.map_err(|error| CopyError::damaged("its members", error))?;
    }
    let mut last = db.prepare_cached(
        "SELECT header, certificate, log_path, replayed_height, replay_stopped, has_restricted,
        latest_as_of_ms FROM copy JOIN blocks USING (height)",
    )?;
    let mut rows = last.query([])?;
    let missing = || CopyError::Damaged("its last block is missing".to_owned());
    let row = rows.next()?.ok_or_else(missing)?;
    let (header, path): (Vec<u8>, Vec<u8>) = (row.get(0)?, row.get(2)?);
    let path: Vec<Bytes> = path.chunks(Hash::LEN).map(Bytes::copy_from_slice).collect();
    let cursor = Cursor::after(&chain.id, &header, &path);
    let cursor = cursor.map_err(|error| CopyError::damaged("its last block", error))?;
    if cursor.header().height > 0 {
        let what = "the certificate of its last block";
        let certified = epochs.certify_once(chain, &decode(what, row.get(1)?)?);
        if !cursor.is_certified_by(&certified.map_err(|it| CopyError::damaged(what, it))?) {
            return Err(CopyError::damaged(what, "it is for another block"));
        }
    }
    Ok(Tip {
        cursor,
        epochs,
        replayed_height: row.get(3)?,
        replay_stopped: row.get(4)?,
        has_restricted: row.get(5)?,
        latest_as_of_ms: row.get(6)?,
    })
}

/// Records that the copy had everything until this time.
pub(crate) fn note_latest(db: &Connection, as_of_ms: u64) -> Result<()> {
    let mut update = db.prepare_cached(
        "UPDATE copy SET latest_as_of_ms = ?1, latest_as_of = ?2 WHERE latest_as_of_ms < ?1",
    )?;
    update.execute(params![as_of_ms, timestamp(as_of_ms)])?;
    Ok(())
}

/// The header of a block in the copy, and its hash.
pub(crate) fn header(db: &Connection, height: u64) -> Result<(v1::Header, Hash)> {
    let mut get = db.prepare_cached("SELECT header FROM blocks WHERE height = ?")?;
    let bytes: Vec<u8> = get.query_row([height], |row| row.get(0))?;
    let hash = header_hash(&bytes);
    Ok((decode("a header", bytes)?, hash))
}

/// Whether a node has withheld a restricted body or value that was not erased.
pub(crate) fn has_withheld(db: &Connection) -> Result<bool> {
    let mut withheld = db.prepare_cached(
        "SELECT 1 FROM records WHERE visibility = 'restricted' AND body_status = 'withheld'
        UNION ALL SELECT 1 FROM cairn_writes WHERE body_status = 'withheld'",
    )?;
    Ok(withheld.exists([])?)
}

/// The proof that a block is certified.
#[derive(Debug, Clone)]
pub(crate) struct Branch {
    /// The headers from that block up to the certified one.
    pub headers: Vec<Bytes>,
    pub certificate: Option<v1::Checkpoint>,
}

/// The copy's proof for the block at `height`. The genesis block has no certificate.
pub(crate) fn branch(db: &Connection, height: u64) -> Result<Branch> {
    let mut from =
        db.prepare("SELECT header, certificate FROM blocks WHERE height >= ? ORDER BY height")?;
    let mut rows = from.query([height])?;
    let (mut headers, mut certificate) = (Vec::new(), None);
    while certificate.is_none()
        && let Some(row) = rows.next()?
    {
        headers.push(row.get::<_, Vec<u8>>(0)?.into());
        let stored = row.get::<_, Option<Vec<u8>>>(1)?;
        certificate = stored.map(|it| decode("a certificate", it)).transpose()?;
    }
    Ok(Branch {
        headers,
        certificate,
    })
}

/// The lotteries whose roster is complete, and which have entries that were not checked, each with the leaf of its
/// last entry.
pub(crate) fn unchecked_lotteries(db: &Connection) -> Result<Vec<(Hash, u64)>> {
    let mut list = db.prepare_cached(
        "SELECT unhex(id), last_leaf FROM lotteries WHERE status != 'open'
        AND last_leaf > max(coalesce(checked_leaf, -1), coalesce(tried_leaf, -1)) ORDER BY last_leaf",
    )?;
    let ids = list.query_map([], |row| Ok((Hash(row.get(0)?), row.get(1)?)))?;
    Ok(ids.collect::<rusqlite::Result<_>>()?)
}

/// The accepted entries that open a lottery or are about it, below `tree_size`, with their leaves.
pub(crate) fn lottery_entries(
    db: &Connection,
    id: &Hash,
    tree_size: u64,
) -> Result<Vec<(u64, v1::SignedEntry)>> {
    let mut list = db.prepare(
        "SELECT leaf, signed, body_bytes FROM records
        WHERE (id = ?1 OR subject = ?1) AND +leaf < ?2 AND kind != 'redemption' ORDER BY +leaf",
    )?;
    let mut rows = list.query(params![id.to_string(), tree_size])?;
    let mut entries = Vec::new();
    while let Some(row) = rows.next()? {
        let mut signed: v1::SignedEntry = decode("an entry", row.get(1)?)?;
        signed.body = row.get::<_, Option<Vec<u8>>>(2)?.unwrap_or_default().into();
        entries.push((row.get(0)?, signed));
    }
    Ok(entries)
}

/// Records that a lottery was drawn again with its entries up to `leaf`, and whether all matched.
pub(crate) fn note_draw(db: &Connection, id: &Hash, leaf: u64, matched: bool) -> Result<()> {
    db.execute(
        "UPDATE lotteries SET tried_leaf = ?2, checked_leaf = iif(?3, ?2, checked_leaf) WHERE id = ?1",
        params![id.to_string(), leaf, matched],
    )?;
    Ok(())
}

/// The name of an author for a message, or else its id.
pub(super) fn name_of(db: &Connection, id: &str) -> Result<String> {
    let mut get = db.prepare_cached("SELECT name FROM authors WHERE id = ?")?;
    let name: Option<Option<String>> = get.query_row([id], |row| row.get(0)).optional()?;
    Ok(name.flatten().unwrap_or_else(|| id.to_owned()))
}
