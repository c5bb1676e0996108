//! Verifies a complete state: one received from another node before it is used, or one whose disk
//! may be damaged.
//!
//! When [`check`] returns, the chain of headers leads from the pinned genesis to the certified one
//! (with [`check_own`], to the last one). The outcomes, entries and leaves of each block match its
//! header. The tiles of the log and the pages of the map have the certified roots. The indexes of
//! entries contain exactly what the blocks say, and the histories of health codes lead to the codes
//! in the map. All data are read in the order of their keys and in parts, so the memory needed does
//! not grow with the ledger.
//!
//! Not verified: indexes of lotteries, and the trees of rosters, rankings and acts. Their roots are
//! in the map, but only a replay of the rules can compute them (`cairn audit replay`). If one is
//! wrong, this node computes another header than the others, which the next certificate reveals.

use std::collections::BTreeMap;

use bytes::Bytes;
use cairn_proto::v1;
use prost::Message;

use crate::apps::health_codes::code;
use crate::crypto::hash::{self, Hash};
use crate::data::admission;
use crate::data::chain::Chain;
use crate::data::checkpoint::{self, CertifiedCheckpoint};
use crate::data::log::{self, TreeId};
use crate::data::state::{MemoryState, Overlay, StateError, StateRead};
use crate::data::{entry, header, keyspace, map};
use crate::engine::apply::{self, outcomes_root, tip};
use crate::governance::epochs::Epochs;
use crate::governance::members;

/// Pairs in one read. Entries with bodies then take a few megabytes.
const READ_BATCH: usize = 256;
/// Leaves added to the tree at a time.
const LEAVES: usize = 4096;
/// A full tile: 16 hashes.
const FULL_TILE: usize = 16 * 32;

/// The result of a verification.
#[derive(Debug, Clone, PartialEq)]
pub struct Checked {
    /// Blocks, the genesis block included.
    pub blocks: u64,
    /// Entries, rejected ones included.
    pub entries: u64,
    /// Leaves of the log.
    pub leaves: u64,
    /// Keys of the map.
    pub keys: u64,
    /// The member sets from the genesis on, verified from the state's membership changes.
    pub epochs: Epochs,
}

fn corrupt(place: impl ToString, detail: impl ToString) -> StateError {
    StateError::Corrupt {
        place: place.to_string(),
        detail: detail.to_string(),
    }
}

fn ensure(holds: bool, place: impl FnOnce() -> String, detail: &str) -> Result<(), StateError> {
    match holds {
        true => Ok(()),
        false => Err(corrupt(place(), detail)),
    }
}

/// Checks that `state` is the one after the certified block. `secret` must be random and unknown to
/// others: it is the key for checksums over records.
pub fn check(
    chain: &Chain,
    state: &dyn StateRead,
    certified: &CertifiedCheckpoint,
    secret: &[u8; 32],
) -> Result<Checked, StateError> {
    let tip = tip(state)?.ok_or_else(|| corrupt("the tip", "missing"))?;
    let is_checkpoint = tip.last_checkpoint_height == tip.header.height
        && tip.last_checkpoint_ms == tip.header.timestamp_ms;
    ensure(
        tip.header_hash == certified.header_hash() && is_checkpoint,
        || "the tip".to_owned(),
        "not the certified block",
    )?;
    check_own(chain, state, secret)
}

/// Checks that `state` is complete and matches its own last block, without checking whether members
/// certified that block.
pub fn check_own(
    chain: &Chain,
    state: &dyn StateRead,
    secret: &[u8; 32],
) -> Result<Checked, StateError> {
    let tip = tip(state)?.ok_or_else(|| corrupt("the tip", "missing"))?;
    let genesis = apply::genesis_block(chain).map_err(|error| corrupt("the genesis", error))?;

    let mut keyspace = Records::new(&chain.id, state, secret);
    let mut parent = Hash::ZERO;
    for height in 0..=tip.header.height {
        parent = keyspace.block(height, &parent)?;
        let first = height != 0 || parent == genesis.header_hash;
        ensure(first, || "block 0".to_owned(), "of another genesis")?;
    }
    ensure(
        parent == tip.header_hash,
        || "the tip".to_owned(),
        "not the last block",
    )?;
    let (entries, leaves) = (keyspace.count, keyspace.log.size);
    ensure(
        leaves == tip.header.tree_size,
        || "the log".to_owned(),
        "another number of leaves than the certified one",
    )?;
    let root = |name, bytes: &Bytes| {
        Hash::from_slice(bytes)
            .ok_or_else(|| corrupt("the tip", format!("{name} has not 32 bytes")))
    };
    keyspace.finish(&root("log_root", &tip.header.log_root)?)?;
    let keys = map::check(state, &root("map_root", &tip.header.map_root)?)?;
    history::check(state)?;
    let changes = members::changes_after(state, 0, usize::MAX)?;
    // Blocks after a membership change are of the next epoch, even before the chain contains its
    // certificate.
    let newest = members::state_of(state)?.unwrap_or_default();
    let begun = newest.pending && newest.changed_at_height < tip.header.height;
    ensure(
        changes.len() as u64 + u64::from(begun) == tip.header.epoch,
        || "the changes of members".to_owned(),
        "not one for each epoch",
    )?;
    let epochs = Epochs::follow(chain, &changes)
        .map_err(|error| corrupt("the changes of members", error))?;
    Ok(Checked {
        epochs,
        blocks: tip.header.height + 1,
        entries,
        leaves,
        keys,
    })
}

/// The records that blocks write in order, read in parallel.
struct Records<'a> {
    chain_id: &'a Hash,
    state: &'a dyn StateRead,
    blocks: Cursor<'a>,
    entries: Cursor<'a>,
    bodies: Cursor<'a>,
    leaves: Cursor<'a>,
    log: Log<'a>,
    outcomes: Sum,
    count: u64,
}

impl<'a> Records<'a> {
    fn new(chain_id: &'a Hash, state: &'a dyn StateRead, secret: &[u8; 32]) -> Self {
        Self {
            chain_id,
            state,
            blocks: Cursor::new(state, keyspace::BLOCK),
            entries: Cursor::new(state, keyspace::ENTRY),
            bodies: Cursor::new(state, keyspace::BODY),
            leaves: Cursor::new(state, keyspace::LEAF),
            log: Log::new(state),
            outcomes: Sum::new(secret),
            count: 0,
        }
    }

    /// Checks the next block, which must follow `parent`, and returns the hash of its header.
    fn block(&mut self, height: u64, parent: &Hash) -> Result<Hash, StateError> {
        let place = || format!("block {height}");
        let record = self.blocks.expect(&height.to_be_bytes())?;
        let block = v1::Block::decode(record).map_err(|error| corrupt(place(), error))?;
        let header =
            header::read(self.chain_id, &block.header).map_err(|error| corrupt(place(), error))?;
        let follows = header.height == height && header.parent_hash == parent.to_bytes();
        ensure(follows, place, "does not follow the block before")?;
        ensure(
            header.outcomes_root == outcomes_root(&block.outcomes).to_bytes(),
            place,
            "its outcomes are not those of its header",
        )?;
        for (position, outcome) in (0u32..).zip(&block.outcomes) {
            self.entry(height, parent, position, outcome)?;
        }
        ensure(
            header.tree_size == self.log.size,
            place,
            "its log has another size",
        )?;
        Ok(checkpoint::header_hash(&block.header))
    }

    fn entry(
        &mut self,
        height: u64,
        parent: &Hash,
        position: u32,
        outcome: &v1::Outcome,
    ) -> Result<(), StateError> {
        let place = [&height.to_be_bytes()[..], &position.to_be_bytes()].concat();
        let name = || format!("entry {position} of block {height}");
        let record = self.entries.expect(&place)?;
        let signed = v1::SignedEntry::decode(record).map_err(|error| corrupt(name(), error))?;
        let envelope = v1::Envelope::decode(signed.envelope.clone())
            .map_err(|error| corrupt(name(), error))?;
        let id = hash::plain(&signed.envelope);
        ensure(id.to_bytes() == outcome.entry_id, name, "another entry")?;
        ensure(signed.body.is_empty(), name, "a body with its envelope")?;
        let body = match envelope.body_len {
            0 => Bytes::new(),
            _ => self.bodies.expect(&place)?,
        };
        // An erased body is deleted on every node. The map, which is verified too, lists the erased
        // entries.
        if code::is_erased(self.state, &id)? {
            ensure(body.is_empty(), name, "its erased body is there")?;
        } else {
            let own = hash::plain(&body).to_bytes() == envelope.body_hash;
            ensure(own, name, "another body")?;
        }
        self.count += 1;
        let record = [
            &height.to_be_bytes()[..],
            &outcome.rejected.to_be_bytes(),
            &outcome.leaf_index.to_be_bytes(),
        ]
        .concat();
        self.outcomes.add(id.as_bytes(), &record);
        if outcome.rejected == 0 {
            ensure(outcome.leaf_index == self.log.size, name, "another leaf")?;
            let at = self.leaves.expect(&outcome.leaf_index.to_be_bytes())?;
            let leads = at[..] == [&place[..], parent.as_bytes()].concat();
            ensure(leads, name, "its leaf leads elsewhere")?;
            self.log.push(entry::leaf_hash(
                parent,
                &signed.envelope,
                &signed.signatures,
            ))?;
        } else {
            // No root covers the signatures of a rejected entry, or whether there are any.
            admission::check_signers(&envelope, &signed.signatures)
                .map_err(|error| corrupt(name(), error))?;
            admission::verify_signatures(self.chain_id, &signed.envelope, &signed.signatures)
                .map_err(|error| corrupt(name(), error))?;
        }
        Ok(())
    }

    /// Checks that no records are left over, and that the log has the expected root.
    fn finish(mut self, log_root: &Hash) -> Result<(), StateError> {
        let cursors = [
            &mut self.blocks,
            &mut self.entries,
            &mut self.bodies,
            &mut self.leaves,
        ];
        for cursor in cursors {
            if let Some((key, _)) = cursor.next()? {
                return Err(corrupt(hex::encode(key), "belongs to no block"));
            }
        }
        let mut found = self.outcomes.empty();
        let mut outcomes = Cursor::new(self.state, keyspace::OUTCOME);
        while let Some((key, record)) = outcomes.next()? {
            found.add(&key[1..], &record);
        }
        ensure(
            found.sum == self.outcomes.sum,
            || "the outcomes by entry".to_owned(),
            "not those of the blocks",
        )?;
        let root = self.log.finish()?;
        ensure(
            root == *log_root,
            || "the log".to_owned(),
            "its root is not the certified one",
        )
    }
}

/// Reads records in the order of their keys.
struct Cursor<'a> {
    state: &'a dyn StateRead,
    record: u8,
    from: Option<Vec<u8>>,
    batch: std::vec::IntoIter<(Bytes, Bytes)>,
}

impl<'a> Cursor<'a> {
    fn new(state: &'a dyn StateRead, record: u8) -> Self {
        Self {
            state,
            record,
            from: Some(vec![record]),
            batch: Vec::new().into_iter(),
        }
    }

    fn next(&mut self) -> Result<Option<(Bytes, Bytes)>, StateError> {
        if self.batch.len() == 0
            && let Some(from) = self.from.take()
        {
            let batch = self.state.scan(&[self.record], &from, READ_BATCH)?;
            if batch.len() == READ_BATCH
                && let Some((last, _)) = batch.last()
            {
                self.from = Some([last, &[0][..]].concat());
            }
            self.batch = batch.into_iter();
        }
        Ok(self.batch.next())
    }

    /// Returns the next record, which must have this key.
    fn expect(&mut self, key: &[u8]) -> Result<Bytes, StateError> {
        match self.next()? {
            Some((found, record)) if &found[1..] == key => Ok(record),
            _ => Err(corrupt(
                hex::encode(keyspace::key(self.record, &[key])),
                "missing",
            )),
        }
    }
}

/// The tree of the log, computed again and compared with the stored tiles.
struct Log<'a> {
    state: &'a dyn StateRead,
    /// The number of leaves, including those not yet added to the tree.
    size: u64,
    waiting: Vec<Hash>,
    /// The last tile of each level.
    edge: BTreeMap<Vec<u8>, (Vec<u8>, Bytes)>,
    root: Hash,
}

/// Length of a tile's key up to its level: kind of record, tree and level. The index follows.
const TILE_LEVEL: usize = 1 + 33 + 1;

impl<'a> Log<'a> {
    fn new(state: &'a dyn StateRead) -> Self {
        Self {
            state,
            size: 0,
            waiting: Vec::with_capacity(LEAVES),
            edge: BTreeMap::new(),
            root: TreeId::LEDGER.hash().empty_root(),
        }
    }

    fn push(&mut self, leaf: Hash) -> Result<(), StateError> {
        self.size += 1;
        self.waiting.push(leaf);
        match self.waiting.len() {
            LEAVES => self.append(),
            _ => Ok(()),
        }
    }

    fn append(&mut self) -> Result<(), StateError> {
        let leaves = std::mem::take(&mut self.waiting);
        let mut base = MemoryState::default();
        base.commit(self.edge.values().cloned().collect());
        let mut overlay = Overlay::new(&base);
        let before = self.size - leaves.len() as u64;
        self.root = log::append(&mut overlay, &TreeId::LEDGER, before, &leaves)?;
        let written = overlay.into_writes();
        let full = written.iter().filter(|(_, tile)| tile.len() == FULL_TILE);
        let (keys, tiles): (Vec<Vec<u8>>, Vec<&Bytes>) =
            full.map(|(key, tile)| (key.clone(), tile)).unzip();
        let stored = self.state.multi_get(&keys)?;
        for ((key, tile), stored) in keys.iter().zip(tiles).zip(stored) {
            expect_tile(key, tile, stored)?;
        }
        for (key, tile) in written {
            // Keys ascend, so the last tile of each level stays.
            self.edge.insert(key[..TILE_LEVEL].to_vec(), (key, tile));
        }
        Ok(())
    }

    fn finish(mut self) -> Result<Hash, StateError> {
        self.append()?;
        for (key, tile) in self.edge.values() {
            expect_tile(key, tile, self.state.get(key)?)?;
        }
        Ok(self.root)
    }
}

fn expect_tile(key: &[u8], tile: &Bytes, stored: Option<Bytes>) -> Result<(), StateError> {
    ensure(
        stored.is_some_and(|stored| stored == tile),
        || format!("tile {}", hex::encode(key)),
        "not the tile of these leaves",
    )
}

/// A keyed checksum of a set of records, independent of their order. Without the key, nobody can
/// find two sets with the same sum.
struct Sum {
    secret: [u8; 32],
    sum: (u128, u128),
}

impl Sum {
    fn new(secret: &[u8; 32]) -> Self {
        Self {
            secret: *secret,
            sum: (0, 0),
        }
    }

    fn empty(&self) -> Self {
        Self::new(&self.secret)
    }

    fn add(&mut self, key: &[u8], record: &[u8]) {
        let mut hasher = blake3::Hasher::new_keyed(&self.secret);
        hasher.update(&(key.len() as u64).to_be_bytes());
        hasher.update(key);
        hasher.update(record);
        let hash = hasher.finalize();
        let (halves, _) = hash.as_bytes().as_chunks::<16>();
        for (half, sum) in halves.iter().zip([&mut self.sum.0, &mut self.sum.1]) {
            *sum = sum.wrapping_add(u128::from_be_bytes(*half));
        }
    }
}

mod history;
#[cfg(test)]
mod tests;
