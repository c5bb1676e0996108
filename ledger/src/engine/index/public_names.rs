//! The index of an author's public names, so that a listing of a prefix reads only the names that it returns.
//!
//! The record `u` ‖ the author's id (32) ‖ name exists for each name that has had a public value. A restricted name
//! never gets a record, because nothing is erased from the index.
//!
//! The names of an author are indexed only when a reader asks for them, so writes do not pay for this table. The
//! record `j` ‖ the author's id has the author's *position*: the number of searched leaves (8) ‖ the epoch (8) ‖ the
//! log's root at that size (32). The position does not depend on the other tables, so it stays correct while release
//! 0.2.0 advances those tables alone.

use std::collections::BTreeSet;

use bytes::{Buf as _, Bytes};
use cairn_proto::v1::{self, EntryKind};
use prost::Message as _;

use super::{Index, Owners, PAGE, corrupt};
use crate::apps::kv::recorded;
use crate::data::log::{self, TreeId};
use crate::data::records::{self, Bodies};
use crate::data::state::{Overlay, StateError, StateRead as _, Writes};

/// The names in a response that is not the last one.
pub const MAX_NAMES: usize = 1_000;
/// The entry with which a batch reaches so many writes is its last one. This bounds the work of one request.
const BATCH_WRITES: usize = if cfg!(test) { 20 } else { 2_000 };
/// The same for the bytes of the entries.
const BATCH_BYTES: usize = 4 << 20;

/// The result of a search of public names.
#[derive(Debug)]
pub struct PublicNames {
    /// The names, in byte order. `None`: too many of the author's entries are not indexed yet.
    pub names: Option<Vec<String>>,
    /// Whether the author has entries that are not indexed yet.
    pub is_behind: bool,
}

/// The public names in the next entries of an author that are not indexed yet.
struct Batch {
    names: BTreeSet<String>,
    /// The leaf before which all entries were searched.
    end: u64,
    has_entries: bool,
}

fn name_key(author: &[u8], name: &str) -> Vec<u8> {
    [b"u", author, name.as_bytes()].concat()
}

fn position_key(author: &[u8]) -> Vec<u8> {
    [b"j", author].concat()
}

impl Batch {
    fn records(&self, author: &[u8]) -> Writes {
        let record = |name: &String| (name_key(author, name), Bytes::from_static(&[1]));
        self.names.iter().map(record).collect()
    }
}

impl Index<'_> {
    /// A page of the names that `request` asks for. It covers at least the log of `size` leaves.
    pub fn list_public_names(
        &self,
        request: &v1::ListPublicNamesRequest,
        size: u64,
    ) -> Result<PublicNames, StateError> {
        let author = &request.author;
        let batch = self.next_batch(author, size)?;
        if batch.end < size {
            return Ok(PublicNames {
                names: None,
                is_behind: true,
            });
        }
        let mut all = Overlay::new(self.records);
        all.extend(batch.records(author));
        let prefix = name_key(author, &request.prefix);
        let after = [&name_key(author, &request.after)[..], &[0]].concat();
        let found = all.scan(&prefix, &after, MAX_NAMES)?;
        let name_start = name_key(author, "").len();
        let names = found
            .iter()
            .map(|(key, _)| String::from_utf8(key[name_start..].to_vec()).map_err(corrupt));
        Ok(PublicNames {
            names: Some(names.collect::<Result<_, _>>()?),
            is_behind: batch.has_entries,
        })
    }

    /// The sorted records for the next batch of an author's public names. Empty: all of the names are indexed.
    pub fn public_name_records(&self, author: &Bytes) -> Result<Writes, StateError> {
        let header = self.header()?;
        let batch = self.next_batch(author, header.tree_size)?;
        if !batch.has_entries {
            return Ok(Writes::new());
        }
        let root = log::root(self.state, &TreeId::LEDGER, batch.end)?;
        let position = [
            &batch.end.to_be_bytes()[..],
            &header.epoch.to_be_bytes(),
            &root.0,
        ];
        let mut records = vec![(position_key(author), position.concat().into())];
        records.extend(batch.records(author));
        Ok(records)
    }

    fn header(&self) -> Result<v1::Header, StateError> {
        let tip = records::tip(self.state)?;
        Ok(tip.map(|tip| tip.header).unwrap_or_default())
    }

    /// The leaf before which the author's names are indexed. It is 0 if they were indexed in a history that a restart
    /// has abandoned. The names of that history remain, and a reader gets a proof of absence for each.
    fn position_of(&self, author: &[u8]) -> Result<u64, StateError> {
        let Some(mut position) = self.records.get(&position_key(author))? else {
            return Ok(0);
        };
        let size = position.try_get_u64().map_err(corrupt)?;
        let epoch = position.try_get_u64().map_err(corrupt)?;
        let header = self.header()?;
        let is_of_this_history = if size <= header.tree_size {
            position == log::root(self.state, &TreeId::LEDGER, size)?.0[..]
        } else {
            // A reader's state can be older than the index. A restart begins a new epoch.
            header.epoch <= epoch
        };
        Ok(if is_of_this_history { size } else { 0 })
    }

    /// Reads the author's entries from the author's position on, in the log of `size` leaves.
    fn next_batch(&self, author: &Bytes, size: u64) -> Result<Batch, StateError> {
        let request = v1::ListLeavesRequest {
            kinds: vec![EntryKind::NamedValue.into(), EntryKind::Transaction.into()],
            signers: vec![author.clone()],
            ..Default::default()
        };
        let leaves = self.find(&request, self.position_of(author)?..size)?;
        let mut batch = Batch {
            names: BTreeSet::new(),
            end: leaves.get(PAGE - 1).map_or(size, |last| last + 1),
            has_entries: !leaves.is_empty(),
        };
        let mut owners = Owners::default();
        let mut write_count = 0;
        let mut byte_count = 0;
        for leaf in leaves {
            if write_count >= BATCH_WRITES || byte_count >= BATCH_BYTES {
                batch.end = leaf;
                break;
            }
            let entry = records::read_entry(self.state, leaf, Bodies::Public)?;
            let entry = entry.and_then(|entry| entry.entry);
            let entry = entry.ok_or_else(|| corrupt(format!("leaf {leaf} is missing")))?;
            byte_count += entry.encoded_len();
            let envelope = v1::Envelope::decode(entry.envelope).map_err(corrupt)?;
            let writes = recorded::writes(&envelope, &entry.body, &entry.values);
            let writes = writes.ok_or_else(|| corrupt(format!("leaf {leaf} has no writes")))?;
            write_count += writes.len();
            // The search also finds the entries that the author has only approved.
            if owners.id_of(self.state, &envelope.author)? == author {
                let public = writes.into_iter().filter(|write| write.is_public);
                let values = public.filter_map(|write| write.content);
                batch.names.extend(values.map(|value| value.name));
            }
        }
        Ok(batch)
    }
}
