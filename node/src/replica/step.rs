//! Makes a step: what a replica needs to get from its position to a view, in parts.
//!
//! All parts are read from that one view, each when it is asked for. So a step needs little memory,
//! and a slow replica holds up nothing but its own stream.

use std::collections::VecDeque;
use std::ops::Range;
use std::sync::Arc;

use cairn_consensus::MapChanges;
use cairn_ledger::data::keyspace::MAP_VALUE;
use cairn_ledger::data::log::{self, TreeId};
use cairn_ledger::data::map;
use cairn_ledger::data::state::StateError;
use cairn_ledger::governance::epochs::Epochs;
use cairn_ledger::hash::Hash;
use cairn_proto::v1;
use cairn_storage::{Limit, View};

/// The size of a part. It is read in a few milliseconds, and its proof and batch cost little beside it.
pub const PART_BYTES: usize = 512 << 10;
/// The number of changed values per batched read.
const READ_BATCH: usize = 256;

/// The changes since a replica's position are not known, so it has to copy the whole map.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ChangesNotKept;

/// The parts of one step that were not sent yet.
pub struct Step {
    view: Arc<View>,
    /// The beginning of the first part.
    head: Option<v1::StreamMapResponse>,
    pairs: Pairs,
    leaves: Range<u64>,
}

enum Pairs {
    /// The whole map from this key of the state on. `None`: all of it was sent.
    All(Option<Vec<u8>>),
    Changed {
        unread: std::vec::IntoIter<Hash>,
        read: VecDeque<v1::MapPair>,
    },
}

impl Step {
    /// The step from `position` to `view`. Moves `position` to where the replica is after it.
    pub fn new(
        view: Arc<View>,
        epochs: &Epochs,
        changes: &MapChanges,
        position: &mut v1::StreamMapRequest,
    ) -> Result<Step, ChangesNotKept> {
        let &v1::Header {
            height, tree_size, ..
        } = view.checkpoint().header();
        let (pairs, leaves) = match position.after {
            None => (Pairs::All(Some(vec![MAP_VALUE])), 0..tree_size),
            Some(after) => {
                let keys = changes.between(after.height..height);
                let pairs = Pairs::Changed {
                    unread: keys.ok_or(ChangesNotKept)?.into_iter(),
                    read: VecDeque::new(),
                };
                match after.height < height {
                    true => (pairs, after.tree_size..tree_size),
                    false => (pairs, 0..0),
                }
            }
        };
        let head = v1::StreamMapResponse {
            checkpoint: Some(view.checkpoint().to_proto()),
            epoch_changes: epochs.changes_after(position.known_epoch).to_vec(),
            ..Default::default()
        };
        position.known_epoch = position.known_epoch.max(epochs.newest().epoch);
        if position.after.is_none_or(|after| after.height < height) {
            position.after = Some(v1::ReplicaPosition { height, tree_size });
        }
        Ok(Step {
            view,
            head: Some(head),
            pairs,
            leaves,
        })
    }

    /// Reads the next part. It is the last one unless it has `more`.
    pub fn next_part(&mut self) -> Result<v1::StreamMapResponse, StateError> {
        let mut part = self.head.take().unwrap_or_default();
        let has_more_pairs = match &mut self.pairs {
            Pairs::All(from) => read_all(&self.view, from, &mut part)?,
            Pairs::Changed { unread, read } => read_changed(&self.view, unread, read, &mut part)?,
        };
        if !has_more_pairs && !self.leaves.is_empty() {
            let most = (PART_BYTES / size_of::<Hash>()) as u64;
            let end = self.leaves.end.min(self.leaves.start.saturating_add(most));
            let hashes = log::hashes(&*self.view, &TreeId::LEDGER, 0, self.leaves.start..end)?;
            part.leaf_hashes = hashes.iter().flat_map(|hash| hash.0).collect();
            self.leaves.start = end;
        }
        part.more = has_more_pairs || !self.leaves.is_empty();
        Ok(part)
    }
}

/// Adds the next pairs of the whole map to `part`, with their proof. Returns whether more may follow.
fn read_all(
    view: &View,
    from: &mut Option<Vec<u8>>,
    part: &mut v1::StreamMapResponse,
) -> Result<bool, StateError> {
    let Some(first) = from.take() else {
        return Ok(false);
    };
    let disk = view.snapshot().disk();
    let found = disk.scan(&[MAP_VALUE], &first, Limit::bytes(PART_BYTES))?;
    let Some((last, _)) = found.last() else {
        return Ok(false);
    };
    let key = Hash::from_slice(&last[1..]).ok_or_else(|| StateError::Corrupt {
        place: format!("the map's value {}", hex::encode(last)),
        detail: "its key is not a hash".to_owned(),
    })?;
    part.last_pair_proof = Some(view.prove(&key)?);
    *from = Some([last, &[0][..]].concat());
    let pairs = found.into_iter().map(|(key, value)| v1::MapPair {
        key: key.slice(1..),
        value,
    });
    part.pairs = pairs.collect();
    Ok(true)
}

/// Adds the next changed pairs to `part`. Returns whether more may follow.
fn read_changed(
    view: &View,
    unread: &mut std::vec::IntoIter<Hash>,
    read: &mut VecDeque<v1::MapPair>,
    part: &mut v1::StreamMapResponse,
) -> Result<bool, StateError> {
    let mut bytes = 0;
    while bytes < PART_BYTES {
        if let Some(pair) = read.pop_front() {
            bytes += pair.key.len() + pair.value.len();
            part.pairs.push(pair);
            continue;
        }
        let keys: Vec<Hash> = unread.by_ref().take(READ_BATCH).collect();
        if keys.is_empty() {
            return Ok(false);
        }
        // A key without a value was added by a later block.
        let pairs = keys.iter().zip(map::get_many(view, &keys)?);
        read.extend(pairs.filter_map(|(key, value)| {
            Some(v1::MapPair {
                key: key.to_bytes(),
                value: value?,
            })
        }));
    }
    Ok(true)
}
