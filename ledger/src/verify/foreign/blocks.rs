//! Verifies consecutive blocks with their entries, against the header before them and the stored leaf hashes.

use std::ops::Range;

use bytes::Bytes;
use cairn_proto::v1::{self, EntryKind};
use prost::Message as _;

use super::cursor::{Cursor, corrupt, ensure};
use super::tally::Tally;
use crate::data::log::{self, TreeId};
use crate::data::records::{self, erased, values};
use crate::data::state::{StateError, StateRead};
use crate::data::{admission, checkpoint, header, keyspace, transaction};
use crate::engine::apply::outcomes_root;
use crate::hash::{self, Hash};

/// The hash of the header before the block at `height`, and the size of its log. They are not verified.
pub(super) fn before(state: &dyn StateRead, height: u64) -> Result<(Hash, u64), StateError> {
    let Some(parent) = height.checked_sub(1) else {
        return Ok((Hash::ZERO, 0));
    };
    let place = format!("block {parent}");
    let bytes = records::header_at(state, parent)?.ok_or_else(|| corrupt(&place, "missing"))?;
    let header = v1::Header::decode(&bytes[..]).map_err(|error| corrupt(&place, error))?;
    Ok((checkpoint::header_hash(&bytes), header.tree_size))
}

/// Checks these blocks, and that there are no other records up to the next block, or after the last one.
pub(super) fn check(
    chain_id: &Hash,
    state: &dyn StateRead,
    secret: &[u8; 32],
    heights: &Range<u64>,
    is_last: bool,
) -> Result<Tally, StateError> {
    let (mut parent, size) = before(state, heights.start)?;
    let leaves = size..before(state, heights.end)?.1;
    let cursor = |record, range: &Range<u64>| {
        let [first, end] = [range.start, range.end].map(u64::to_be_bytes);
        Cursor::new(
            state,
            record,
            (heights.start > 0).then_some(&first[..]),
            (!is_last).then_some(&end[..]),
        )
    };
    let hashes = if leaves.is_empty() {
        Vec::new()
    } else {
        log::hashes(state, &TreeId::LEDGER, 0, leaves.clone())?
    };
    let mut records = Records {
        chain_id,
        state,
        secret,
        blocks: cursor(keyspace::BLOCK, heights),
        entries: cursor(keyspace::ENTRY, heights),
        bodies: cursor(keyspace::BODY, heights),
        leaves: cursor(keyspace::LEAF, &leaves),
        write_paths: cursor(keyspace::WRITE_PATHS, &leaves),
        hashes: hashes.into_iter(),
        size,
        tally: Tally::default(),
    };
    for height in heights.clone() {
        parent = records.block(height, &parent)?;
    }
    for mut cursor in [
        records.blocks,
        records.entries,
        records.bodies,
        records.leaves,
        records.write_paths,
    ] {
        if let Some((key, _)) = cursor.next()? {
            return Err(corrupt(hex::encode(key), "belongs to no block"));
        }
    }
    Ok(records.tally)
}

/// The records that blocks write in order, read side by side.
struct Records<'a> {
    chain_id: &'a Hash,
    state: &'a dyn StateRead,
    secret: &'a [u8; 32],
    blocks: Cursor<'a>,
    entries: Cursor<'a>,
    bodies: Cursor<'a>,
    leaves: Cursor<'a>,
    write_paths: Cursor<'a>,
    hashes: std::vec::IntoIter<Hash>,
    /// The size of the log so far.
    size: u64,
    tally: Tally,
}

impl Records<'_> {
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
            self.entry(&header, parent, position, outcome)?;
        }
        ensure(
            header.tree_size == self.size,
            place,
            "its log has another size",
        )?;
        Ok(checkpoint::header_hash(&block.header))
    }

    /// Checks a stored body or value against its `hash`, and returns what is wrong with it. The map, which is
    /// verified too, says what is `erased`. After an erasure of its `kind`, a record stays until the node has swept it.
    fn content(
        &mut self,
        stored: &[u8],
        hash: &[u8],
        erased: Option<erased::Erased>,
        kind: EntryKind,
        height: u64,
    ) -> Option<&'static str> {
        self.tally.has_erased |= erased.is_some();
        if erased.is_some_and(|erased| erased.is_named || stored.is_empty()) {
            return (!stored.is_empty()).then_some("its erased body is there");
        }
        if erased.is_some() {
            self.tally.note_unswept(kind.into(), height);
        }
        (hash::plain(stored).0 != hash).then_some("another body")
    }

    /// Checks the values of the transaction at `place`.
    fn values(
        &mut self,
        place: &[u8],
        entry_id: Hash,
        height: u64,
        writes: &[v1::Write],
    ) -> Result<(), StateError> {
        for (position, write) in (0..).zip(writes) {
            let value = self.bodies.expect(&values::key(place, position)[1..])?;
            let mut erased = None;
            if write.restricted {
                let id = erased::ValueId { entry_id, position };
                let recorded_at = erased::Position::Height(height);
                erased = erased::value_erased_by(id, recorded_at, &erased::map_of(self.state))?;
            }
            if let Some(problem) = self.content(
                &value,
                &write.commitment,
                erased,
                EntryKind::NamedValue,
                height,
            ) {
                return Err(corrupt(
                    format!("value {position} of entry {entry_id}"),
                    problem,
                ));
            }
        }
        Ok(())
    }

    fn entry(
        &mut self,
        header: &v1::Header,
        parent: &Hash,
        position: u32,
        outcome: &v1::Outcome,
    ) -> Result<(), StateError> {
        let height = header.height;
        let place = [&height.to_be_bytes()[..], &position.to_be_bytes()].concat();
        let name = || format!("entry {position} of block {height}");
        let record = self.entries.expect(&place)?;
        let signed = v1::SignedEntry::decode(record).map_err(|error| corrupt(name(), error))?;
        let envelope = v1::Envelope::decode(signed.envelope.clone())
            .map_err(|error| corrupt(name(), error))?;
        let id = hash::plain(&signed.envelope);
        ensure(id.to_bytes() == outcome.entry_id, name, "another entry")?;
        ensure(
            signed.body.is_empty() && signed.values.is_empty(),
            name,
            "a body with its envelope",
        )?;
        let body = match envelope.body_len {
            0 => Bytes::new(),
            _ => self.bodies.expect(&place)?,
        };
        let recorded = erased::Entry {
            id: &id,
            envelope: &envelope,
            position: erased::Position::Height(height),
            is_accepted: outcome.rejected == 0,
        };
        let erased = erased::erased_by(recorded, &erased::map_of(self.state))?;
        if let Some(problem) =
            self.content(&body, &envelope.body_hash, erased, envelope.kind(), height)
        {
            return Err(corrupt(name(), problem));
        }
        if envelope.kind() == EntryKind::Transaction {
            let writes = transaction::writes(&body).map_err(|error| corrupt(name(), error))?;
            self.values(&place, id, height, &writes)?;
            if outcome.rejected == 0 {
                let tree = transaction::WriteTree::new(&writes);
                for (key, record) in values::path_records(outcome.leaf_index, &place, &tree) {
                    ensure(
                        self.write_paths.expect(&key[1..])? == record,
                        name,
                        "another path of a write",
                    )?;
                }
            }
        }
        self.tally.entries += 1;
        let record = [
            &height.to_be_bytes()[..],
            &outcome.rejected.to_be_bytes(),
            &outcome.leaf_index.to_be_bytes(),
        ]
        .concat();
        self.tally
            .of_blocks
            .add(self.secret, id.as_bytes(), &record);
        if outcome.rejected == 0 {
            ensure(outcome.leaf_index == self.size, name, "another leaf")?;
            let at = self.leaves.expect(&outcome.leaf_index.to_be_bytes())?;
            let leads = at[..] == [&place[..], parent.as_bytes()].concat();
            ensure(leads, name, "its leaf leads elsewhere")?;
            let leaf = log::entry_leaf_hash(parent, &signed.envelope, &signed.signatures);
            ensure(
                self.hashes.next() == Some(leaf),
                name,
                "the log has another hash of it",
            )?;
            self.size += 1;
        } else {
            // No root covers the signatures of a rejected entry, or whether there are any.
            admission::check_signers(&envelope, &signed.signatures)
                .map_err(|error| corrupt(name(), error))?;
            admission::verify_recorded_signatures(header, &signed.envelope, &signed.signatures)
                .map_err(|error| corrupt(name(), error))?;
        }
        Ok(())
    }
}
