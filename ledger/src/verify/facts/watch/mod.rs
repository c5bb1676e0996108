//! Follows one author's register: decides what to fetch next, and turns verified responses into [`Change`]s.
//!
//! There is no network here. The caller repeats [`Follower::step`], performs the [`Step`], and passes the result
//! back. After any failure, the caller calls [`Follower::interrupt`], and may continue.
//!
//! The follower reads in rounds. Each round begins with a checkpoint that is proven to extend the one before, and ends
//! with that checkpoint's log. The caller checks the checkpoint's age, or a stale node would look like an idle register.
//!
//! From edition 11, the map lists the entries to read, and `logs` finds them there. Earlier entries come from the
//! members' indexes, or from the whole log.
//!
//! `reader` decides what an entry means, `change` has the results, and `cursor` has the position and the text form of
//! a position.

mod change;
mod cursor;
mod logs;
mod reader;

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use bytes::Bytes;
use cairn_proto::v1::{self, EntryKind};

pub use change::{Change, ChangedVersion, Event, WatchError};

use super::RestsOn;
use crate::apps::kv::recorded;
use crate::data::checkpoint::CertifiedCheckpoint;
use crate::data::log::{self, TreeId};
use crate::edition::AUTHOR_LOGS;
use crate::engine::index::PAGE;
use crate::engine::own_values::Location;
use crate::hash::Hash;
use crate::runtime::author_log::{self, NOTICES_OF_REGISTERS};
use crate::verify::{VerifiedEntry, VerifiedValue};
use cursor::Cursor;
use logs::Logs;
use reader::{Fetched, Reader, Stop};

/// While nothing changes, [`Event::Current`] is repeated at this interval, so that a program can advance its cursor.
const CURRENT_EVERY_MS: u64 = 10_000;

/// A namespace of the map, and a key in it.
pub type MapKey = (&'static str, Bytes);

/// What the caller of [`Follower::step`] does next.
#[derive(Debug, Clone, PartialEq)]
pub enum Step {
    /// Deliver this change.
    Change(Change),
    /// Get a recent checkpoint, and the proof that [`Follower::consistency_request`] asks for, and call
    /// [`Follower::begin_round`]. Pause first, unless this is the first round.
    Checkpoint,
    /// Send both requests to the indexes, verify the responses under [`Follower::checkpoint`], and call
    /// [`Follower::add_leaves`]. Without an index, read the log from their `start_leaf` on, with bodies, and call
    /// [`Follower::add_entries`].
    Search([v1::ListLeavesRequest; 2]),
    /// Get at least the first of the entries at these leaves, with bodies, and call [`Follower::add_entries`].
    Entries(Vec<u64>),
    /// Prove each of these keys, and call [`Follower::add_proven`].
    Map(Vec<MapKey>),
    /// Get these values with `BatchGetOwnBodies`, and call [`Follower::add_own_values`].
    OwnValues(Vec<Location>),
}

/// The state of a watch.
#[derive(Debug)]
pub struct Follower {
    scope: Hash,
    cursor: Cursor,
    reader: Reader,
    logs: Logs,
    /// The next leaf to read. It is before the cursor while earlier versions are read again for an erasure.
    position: u64,
    round: Option<Round>,
    rests_on: RestsOn,
    indexes: BTreeSet<String>,
    /// The time in the last [`Event::Current`], unless a change has followed it.
    current_at_ms: Option<u64>,
}

/// What is known of the log from the follower's position to the end of one checkpoint.
#[derive(Debug)]
struct Round {
    checkpoint: CertifiedCheckpoint,
    /// The entries to read next.
    entries: VecDeque<Fetched>,
    /// The leaves to fetch after them.
    leaves: Vec<u64>,
    /// No other leaf before this one concerns the register.
    searched_to: u64,
}

impl Follower {
    /// Follows the author with this id and this proven record, from `cursor` or else from the beginning. With
    /// `reads_own`, the caller has the key for the author's restricted values.
    pub fn new(
        chain_id: &Hash,
        author: Hash,
        record: &v1::Author,
        prefix: &str,
        cursor: Option<&str>,
        reads_own: bool,
    ) -> Result<Follower, WatchError> {
        let scope = cursor::scope(chain_id, &author, prefix);
        let cursor = cursor.map(|text| Cursor::decode(text, &scope));
        let cursor = cursor.transpose()?.unwrap_or_default();
        let mut reader = Reader::new(author, record, prefix, reads_own);
        reader.lacks_earlier_versions = cursor.restricted_from < cursor.next_leaf;
        Ok(Follower {
            scope,
            cursor,
            reader,
            logs: Logs::new(author),
            position: cursor.next_leaf,
            round: None,
            rests_on: RestsOn::Log,
            indexes: BTreeSet::new(),
            current_at_ms: None,
        })
    }

    /// The checkpoint of the present round.
    pub fn checkpoint(&self) -> Option<&CertifiedCheckpoint> {
        self.round.as_ref().map(|round| &round.checkpoint)
    }

    /// The leaf up to which the present round needs the indexes or the whole log.
    pub fn unproven_end(&self) -> u64 {
        let tree_size = self.cursor.tree_size;
        self.logs.start_leaf.unwrap_or(tree_size).min(tree_size)
    }

    /// Drops what was fetched and not read yet. The next step begins a new round at the same position.
    pub fn interrupt(&mut self) {
        self.round = None;
        self.reader.forget_proven();
    }

    /// The consistency proof that a round under this checkpoint needs, if it needs one.
    pub fn consistency_request(
        &self,
        checkpoint: &CertifiedCheckpoint,
    ) -> Option<v1::GetConsistencyProofRequest> {
        let old_size = self.cursor.tree_size;
        let new_size = checkpoint.header().tree_size;
        (1..new_size)
            .contains(&old_size)
            .then_some(v1::GetConsistencyProofRequest { old_size, new_size })
    }

    /// Checks that the checkpoint continues the history of the cursor. `path` is that of the consistency proof, or empty.
    pub fn check_history(
        &self,
        checkpoint: &CertifiedCheckpoint,
        path: &[Bytes],
    ) -> Result<(), WatchError> {
        let seen = &self.cursor;
        let size = checkpoint.header().tree_size;
        let root = checkpoint.log_root();
        if self.consistency_request(checkpoint).is_some() {
            let verified = log::read_path(path).and_then(|path| {
                let tree = TreeId::LEDGER.hash();
                tree.verify_consistency(seen.tree_size, &seen.log_root, size, root, &path)
            });
            return verified.map_err(|_| WatchError::Inconsistent);
        }
        if seen.tree_size == 0 || (size == seen.tree_size && *root == seen.log_root) {
            return Ok(());
        }
        // In one history, a later block never has a shorter log.
        if size < seen.tree_size && checkpoint.header().timestamp_ms <= seen.timestamp_ms {
            return Err(WatchError::Behind(seen.tree_size));
        }
        Err(WatchError::HistoryChanged)
    }

    /// Begins a round, if [`Follower::check_history`] passes.
    pub fn begin_round(
        &mut self,
        checkpoint: CertifiedCheckpoint,
        path: &[Bytes],
    ) -> Result<(), WatchError> {
        self.check_history(&checkpoint, path)?;
        self.logs.forget_last_pages();
        self.cursor.tree_size = checkpoint.header().tree_size;
        self.cursor.timestamp_ms = checkpoint.header().timestamp_ms;
        self.cursor.log_root = *checkpoint.log_root();
        self.round = Some(Round {
            checkpoint,
            entries: VecDeque::new(),
            leaves: Vec::new(),
            searched_to: self.position,
        });
        Ok(())
    }

    /// Adds the leaves of each verified response to the two searches. `institutions` has, for each search, the
    /// different institutions that responded: one at least.
    pub fn add_leaves(&mut self, responses: &[Vec<u64>], institutions: &[Vec<String>; 2]) {
        let unproven_end = self.unproven_end();
        let Some(round) = &mut self.round else {
            return;
        };
        let full_pages = responses.iter().filter_map(|leaves| leaves.get(PAGE - 1));
        let end = full_pages.min().map(|last| last + 1);
        round.searched_to = end.unwrap_or(unproven_end).min(unproven_end);
        let searched = self.position..round.searched_to;
        let leaves = responses.iter().flatten().copied();
        let leaves = BTreeSet::from_iter(leaves.filter(|leaf| searched.contains(leaf)));
        round.leaves = Vec::from_iter(leaves);
        for institutions in institutions {
            self.rests_on = self.rests_on.max(RestsOn::from_indexes(institutions.len()));
            self.indexes.extend(institutions.iter().cloned());
        }
    }

    /// Adds the entries at the first leaves of [`Step::Entries`], or a page of the log. `verified` is the result of
    /// [`page`](crate::verify::page) for `entries`.
    pub fn add_entries(
        &mut self,
        verified: Vec<VerifiedEntry>,
        entries: Vec<v1::Entry>,
    ) -> Result<(), WatchError> {
        let Some(round) = &mut self.round else {
            return Ok(());
        };
        let is_log = round.leaves.is_empty();
        let expected = if is_log {
            Vec::from_iter((self.position..self.cursor.tree_size).take(verified.len()))
        } else {
            Vec::from_iter(round.leaves.iter().copied().take(verified.len()))
        };
        let sent = verified.iter().map(|entry| &entry.leaf_index);
        let is_expected =
            entries.len() == verified.len() && sent.take(expected.len()).eq(&expected);
        let Some(last) = expected.last().filter(|_| is_expected) else {
            return Err(WatchError::Unproven {
                leaf: round.leaves.first().copied().unwrap_or(self.position),
                what: "its entry",
            });
        };
        if is_log {
            round.searched_to = last + 1;
        } else {
            round.leaves.drain(..expected.len());
        }
        let fetched = |(verified, served)| Fetched {
            verified,
            served,
            has_own_values: false,
        };
        let entries = verified.into_iter().zip(entries).take(expected.len());
        round.entries.extend(entries.map(fetched));
        Ok(())
    }

    /// Adds the verified value of one key of [`Step::Map`].
    pub fn add_proven(&mut self, key: MapKey, value: VerifiedValue) -> Result<(), WatchError> {
        if value.namespace != key.0 || value.key != key.1 {
            return Err(WatchError::Unproven {
                leaf: self.position,
                what: "the proof of the requested key",
            });
        }
        // An older map would deny an erasure, or the owner of a new key.
        if value.checkpoint.header().tree_size < self.cursor.tree_size {
            return Err(WatchError::Behind(self.cursor.tree_size));
        }
        if key.0 == author_log::NAMESPACE {
            let behind = WatchError::Behind(self.cursor.tree_size);
            return self.logs.add(&value).map_err(|_| behind);
        }
        self.reader.add_proven(key, value.value);
        Ok(())
    }

    /// Verifies and adds the values of [`Step::OwnValues`].
    pub fn add_own_values(&mut self, values: &BTreeMap<Location, Bytes>) -> Result<(), WatchError> {
        let entries = self.round.iter_mut().flat_map(|round| &mut round.entries);
        for (index, entry) in entries.enumerate() {
            let leaf = entry.verified.leaf_index;
            entry.has_own_values |= index == 0;
            for ((_, position), value) in values.range((leaf, 0)..=(leaf, u32::MAX)) {
                entry.add_value(*position, value)?;
                entry.has_own_values = true;
            }
        }
        // These values may show an erasure that is newer than the proofs.
        self.reader.forget_proven();
        Ok(())
    }

    /// Reads what was added, up to the next change or the next thing that is missing.
    pub fn step(&mut self) -> Result<Step, WatchError> {
        loop {
            let Some(round) = &mut self.round else {
                return Ok(Step::Checkpoint);
            };
            let Some(entry) = round.entries.front() else {
                if !round.leaves.is_empty() {
                    return Ok(Step::Entries(
                        round.leaves.iter().copied().take(PAGE).collect(),
                    ));
                }
                let searched_to = round.searched_to;
                let edition = round.checkpoint.header().rules_version;
                let latest_as_of_ms = round.checkpoint.latest_as_of_ms();
                self.reader.forget_proven();
                self.advance(searched_to);
                if AUTHOR_LOGS.is_in(edition) && self.logs.start_leaf.is_none() {
                    return Ok(Step::Map(vec![Logs::start_key()]));
                }
                if searched_to >= self.cursor.tree_size {
                    return Ok(self.end_round(latest_as_of_ms));
                }
                if searched_to < self.unproven_end() {
                    return Ok(Step::Search(self.searches(edition)));
                }
                match self.search_logs() {
                    Ok(()) => continue,
                    Err(keys) => return Ok(Step::Map(keys)),
                }
            };
            let leaf = entry.verified.leaf_index;
            let entry_id = entry.verified.id;
            let read = if leaf < self.cursor.next_leaf {
                self.reader.reread(entry).map(|()| None)
            } else {
                self.reader.read(entry)
            };
            match read {
                Ok(event) => {
                    round.entries.pop_front();
                    self.reader.end_entry();
                    self.advance(leaf + 1);
                    if let Some(event) = event {
                        self.current_at_ms = None;
                        return Ok(self.change(event, Some((leaf, entry_id))));
                    }
                }
                Err(Stop::Needs(step)) => return Ok(*step),
                Err(Stop::NeedsOwnValues) => {
                    // One request also serves the following entries.
                    let mut locations = Vec::new();
                    for entry in &round.entries {
                        let more = self.reader.own_values_of(entry);
                        if !locations.is_empty() && locations.len() + more.len() > PAGE {
                            break;
                        }
                        locations.extend(more);
                    }
                    return Ok(Step::OwnValues(locations));
                }
                Err(Stop::Failed(error)) => return Err(error),
                Err(Stop::NeedsEarlierVersions) => {
                    self.position = self.cursor.restricted_from;
                    self.reader.forget_versions();
                    round.entries.clear();
                    round.leaves.clear();
                    round.searched_to = self.position;
                }
            }
        }
    }

    /// Adds the next leaves from the author's log and the notices. An error has the keys to prove first.
    fn search_logs(&mut self) -> Result<(), Vec<MapKey>> {
        let (leaves, searched_to) = self.logs.find(self.position..self.cursor.tree_size)?;
        if let Some(round) = &mut self.round {
            round.leaves = leaves;
            round.searched_to = searched_to;
        }
        Ok(())
    }

    /// The author's writes, and the entries of others that can concern its register.
    fn searches(&self, edition: u32) -> [v1::ListLeavesRequest; 2] {
        let search = |kinds: &[EntryKind], signers| v1::ListLeavesRequest {
            kinds: kinds.iter().map(|kind| (*kind).into()).collect(),
            subject: Bytes::new(),
            signers,
            start_leaf: self.position,
            tree_size: self.cursor.tree_size,
        };
        let author = self.reader.author.to_bytes();
        [
            search(recorded::kinds_in(edition), vec![author]),
            search(&NOTICES_OF_REGISTERS, Vec::new()),
        ]
    }

    /// Notes that all entries before `leaf` are read.
    fn advance(&mut self, leaf: u64) {
        self.position = leaf;
        if leaf < self.cursor.next_leaf {
            return;
        }
        self.cursor.next_leaf = leaf;
        if !self.reader.lacks_earlier_versions {
            self.cursor.restricted_from = self.reader.first_restricted().unwrap_or(leaf);
        }
    }

    fn end_round(&mut self, latest_as_of_ms: u64) -> Step {
        self.round = None;
        let is_reported = |at_ms: u64| latest_as_of_ms.saturating_sub(at_ms) < CURRENT_EVERY_MS;
        if self.current_at_ms.is_some_and(is_reported) {
            return Step::Checkpoint;
        }
        self.current_at_ms = Some(latest_as_of_ms);
        self.change(Event::Current { latest_as_of_ms }, None)
    }

    fn change(&self, event: Event, entry: Option<(u64, Hash)>) -> Step {
        Step::Change(Change {
            author: self.reader.author,
            event,
            entry,
            cursor: self.cursor.encode(&self.scope),
            rests_on: self.rests_on,
            indexes: self.indexes.iter().cloned().collect(),
            proven_from_leaf: self.logs.start_leaf,
        })
    }
}
