//! A simple model of registers. It takes the order of entries from the blocks, and decides everything else by itself.

use std::collections::BTreeMap;

use bytes::Bytes;
use cairn_ledger::apps::kv::decide::{Action, Write};
use cairn_ledger::hash::Hash;
use cairn_proto::v1::EntryKind;
use cairn_sim::registers::{RegisterWrite, name_hash, signers_for};

/// What a submitted entry asks for.
#[derive(Debug, Clone)]
pub enum Request {
    /// The puts and deletions are in the order of their positions.
    Write {
        write: RegisterWrite,
        keys: Vec<u64>,
    },
    EraseById(Hash),
    EraseByPosition(Hash, usize),
    EraseByKind {
        through_height: u64,
    },
    Rekey {
        author: u64,
        key: u64,
    },
    /// An entry that is accepted, and changes no register.
    Other,
}

/// One version of a name, as a reader sees it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Version {
    pub entry_id: Hash,
    pub number: u64,
    pub is_public: bool,
    pub is_deletion: bool,
    /// The value, or the reason of a deletion. `None`: it is erased.
    pub value: Option<Bytes>,
}

/// The versions of each name that has any, by the name's hash. The oldest comes first.
pub type Histories = BTreeMap<Hash, Vec<Version>>;

/// Why a write is rejected.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Conflict {
    Version,
    Condition,
    NothingToDelete,
}

/// An accepted or rejected entry with values.
#[derive(Debug, Clone)]
struct Recorded {
    height: u64,
    is_transaction: bool,
    /// By position: whether the value is restricted, and not erased yet.
    erasable: Vec<bool>,
    names: Vec<Hash>,
}

/// The state after some entries.
#[derive(Debug, Clone, Default)]
pub struct Model {
    pub histories: Histories,
    recorded: BTreeMap<Hash, Recorded>,
    /// The keys that have replaced an author's first one.
    keys: BTreeMap<u64, u64>,
    erased_through: u64,
}

impl Model {
    pub fn latest_version(&self, name_hash: &Hash) -> u64 {
        self.histories.get(name_hash).map_or(0, Vec::len) as u64
    }

    /// The latest version of a name, unless that is a deletion.
    pub fn current(&self, name_hash: &Hash) -> Option<&Version> {
        let latest = self.histories.get(name_hash)?.last();
        latest.filter(|latest| !latest.is_deletion)
    }

    /// Why the ledger has to reject an entry with this write, if it has to.
    pub fn conflict(&self, author: u64, write: &Write) -> Option<Conflict> {
        let name = name_hash(author, &write.put.name);
        let is_expected = write.put.if_version == Some(self.latest_version(&name));
        match write.action {
            Action::Check if !is_expected => Some(Conflict::Condition),
            _ if !is_expected => Some(Conflict::Version),
            Action::Delete { .. } if self.current(&name).is_none() => {
                Some(Conflict::NothingToDelete)
            }
            _ => None,
        }
    }

    /// The keys that must sign a write of `author`.
    pub fn keys_for(&self, author: u64) -> Vec<u64> {
        let key = |signer| self.keys.get(&signer).copied().unwrap_or(signer);
        signers_for(author).into_iter().map(key).collect()
    }

    /// The id of each recorded write, and the number of its values.
    pub fn recorded_writes(&self) -> Vec<(Hash, usize)> {
        let recorded = self.recorded.iter();
        recorded
            .map(|(id, entry)| (*id, entry.names.len()))
            .collect()
    }

    /// Applies an entry of the block at `height`, and returns whether it is accepted.
    pub fn apply(&mut self, id: Hash, height: u64, request: &Request) -> bool {
        let earlier = |id| self.recorded.get(id).filter(|entry| entry.height < height);
        match request {
            Request::Write { write, keys } => {
                let expected = self.keys_for(write.author);
                assert_eq!(*keys, expected, "{id} lacks a valid signature");
                self.write(id, height, write)
            }
            Request::EraseById(target) => {
                earlier(target).is_some_and(|entry| entry.names.len() == 1) && self.erase(target, 0)
            }
            Request::EraseByPosition(target, position) => {
                earlier(target).is_some_and(|entry| entry.is_transaction)
                    && self.erase(target, *position)
            }
            Request::EraseByKind { through_height } => {
                let is_valid = (self.erased_through + 1..height).contains(through_height);
                if is_valid {
                    self.erase_through(*through_height);
                }
                is_valid
            }
            Request::Rekey { author, key } => {
                self.keys.insert(*author, *key);
                true
            }
            Request::Other => true,
        }
    }

    fn write(&mut self, id: Hash, height: u64, write: &RegisterWrite) -> bool {
        let author = write.author;
        let is_accepted = write
            .writes
            .iter()
            .all(|row| self.conflict(author, row).is_none());
        let changes = Vec::from_iter(
            write
                .writes
                .iter()
                .filter(|row| row.action != Action::Check),
        );
        let names = Vec::from_iter(changes.iter().map(|row| name_hash(author, &row.put.name)));
        if is_accepted {
            for (name, Write { put, action, .. }) in names.iter().zip(&changes) {
                let value = match action {
                    Action::Delete { reason } => reason.clone().into(),
                    _ => put.value.clone(),
                };
                let version = Version {
                    entry_id: id,
                    number: self.latest_version(name) + 1,
                    is_public: put.is_public,
                    is_deletion: *action != Action::Put,
                    value: Some(value),
                };
                self.histories.entry(*name).or_default().push(version);
            }
        }
        let recorded = Recorded {
            height,
            is_transaction: write.kind == EntryKind::Transaction,
            erasable: changes.iter().map(|row| !row.put.is_public).collect(),
            names,
        };
        let earlier = self.recorded.insert(id, recorded);
        assert!(earlier.is_none(), "{id} is recorded twice");
        is_accepted
    }

    /// Returns whether the value could be erased.
    fn erase(&mut self, id: &Hash, position: usize) -> bool {
        let entry = self.recorded.get_mut(id).unwrap();
        if !std::mem::take(&mut entry.erasable[position]) {
            return false;
        }
        let history = self.histories.get_mut(&entry.names[position]);
        for version in history.into_iter().flatten() {
            if version.entry_id == *id {
                version.value = None;
            }
        }
        true
    }

    fn erase_through(&mut self, height: u64) {
        self.erased_through = height;
        for (id, count) in self.recorded_writes() {
            if self.recorded[&id].height <= height {
                for position in 0..count {
                    self.erase(&id, position);
                }
            }
        }
    }
}
