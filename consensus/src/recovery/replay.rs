//! Applies blocks again into another state.
//!
//! The results must have the same headers as before. The Raft log has everything that apply needs.
//! The blocks of a state have it, too, except for bodies that were erased.

use std::io;
use std::ops::RangeInclusive;

use cairn_ledger::apply::{self, Bodies, Place, Proposal, RuleCaches};
use cairn_ledger::chain::Chain;
use cairn_ledger::hash::Hash;
use cairn_ledger::header;
use cairn_ledger::map::MapCache;
use cairn_proto::v1;
use cairn_storage::{LogStore, StateStore};
use openraft::EntryPayload;
use prost::Message as _;
use tokio_util::sync::CancellationToken;

use crate::secret;
use crate::snapshot::verify::invalid_data;
use crate::types::{Entry, Position, StoredMembership, from_bytes, log_id, place_of, to_bytes};

/// The size of the cache for the map.
const CACHE_BYTES: usize = 64 << 20;
/// How many bytes of the Raft log are read at a time.
const READ_BYTES: usize = 16 << 20;

/// Raft's position, as stored in a state.
pub(crate) fn position_of(state: &StateStore) -> io::Result<Position> {
    let bytes = state.applied().map_err(io::Error::other)?;
    bytes.map_or(Ok(Position::default()), |bytes| from_bytes(&bytes))
}

/// Reads the Raft log from index `first` on, until `take` returns false.
pub(crate) fn each_entry(
    log: &LogStore,
    first: u64,
    mut take: impl FnMut(Entry) -> io::Result<bool>,
) -> io::Result<()> {
    let (Some(begin), Some(last)) = (log.first_index(), log.last_index()) else {
        return Ok(());
    };
    let mut next = first.max(begin);
    while next <= last {
        let read = log.read(next..last + 1, READ_BYTES);
        let read = read.map_err(io::Error::other)?;
        if read.is_empty() {
            // The log of a running node was shortened meanwhile.
            break;
        }
        for (index, record) in read {
            let entry: Entry = from_bytes(&record)?;
            if entry.log_id.index != index {
                return Err(invalid_data(format!(
                    "record {index} of the Raft log contains a different index"
                )));
            }
            next = index + 1;
            if !take(entry)? {
                return Ok(());
            }
        }
    }
    Ok(())
}

/// Applies blocks, one after another, into a state.
pub(crate) struct Replay<'a> {
    chain: &'a Chain,
    into: &'a StateStore,
    cache: MapCache,
    rule_caches: RuleCaches,
    /// Makes the next block fail.
    pub(crate) cancelled: CancellationToken,
}

impl<'a> Replay<'a> {
    pub(crate) fn new(chain: &'a Chain, into: &'a StateStore) -> Self {
        Self {
            chain,
            into,
            cache: MapCache::new(CACHE_BYTES),
            rule_caches: RuleCaches::new(&secret()),
            cancelled: CancellationToken::new(),
        }
    }

    /// Applies one proposal. Returns the header hash and the height of its block.
    fn apply(&self, proposal: &Proposal, position: &Position) -> io::Result<(Hash, u64)> {
        if self.cancelled.is_cancelled() {
            return Err(io::ErrorKind::Interrupted.into());
        }
        let caches = self.rule_caches.with_map(&self.cache);
        let place = position.last_applied.map(|last| place_of(&last));
        let (chain, place) = (self.chain, place.unwrap_or_default());
        let applied = apply::apply(chain, self.into, caches, proposal, place);
        let applied = applied.map_err(io::Error::other)?;
        self.into
            .commit_block(&applied.writes, &to_bytes(position)?)
            .map_err(io::Error::other)?;
        Ok((applied.header_hash, applied.header.height))
    }

    /// Applies the Raft log from the end of the state up to the block at `height`, whose header
    /// hash must be `expected`.
    pub(crate) fn log(&self, log: &LogStore, height: u64, expected: &Hash) -> io::Result<()> {
        let mut position = position_of(self.into)?;
        let first = position.last_applied.map_or(0, |last| last.index + 1);
        let mut reached = None;
        each_entry(log, first, |entry| {
            position.last_applied = Some(entry.log_id);
            match entry.payload {
                EntryPayload::Blank => {}
                EntryPayload::Membership(membership) => {
                    position.membership = StoredMembership::new(Some(entry.log_id), membership);
                }
                EntryPayload::Normal(payload) => {
                    let proposal = Proposal::read(self.chain, &payload.0, &|_| false);
                    let (hash, at) = self.apply(&proposal, &position)?;
                    reached = (at == height).then_some(hash);
                }
            }
            Ok(reached.is_none())
        })?;
        match reached {
            Some(hash) if hash == *expected => Ok(()),
            Some(hash) => Err(invalid_data(format!(
                "block {height} has the hash {hash}, but members certified {expected}"
            ))),
            None => Err(invalid_data(format!(
                "the Raft log ends before block {height}"
            ))),
        }
    }

    /// Applies blocks of another state. Returns false if a body was erased, because the remaining
    /// blocks cannot be applied.
    pub(crate) fn blocks(
        &self,
        from: &StateStore,
        heights: RangeInclusive<u64>,
    ) -> io::Result<bool> {
        let membership = position_of(from)?.membership;
        for height in heights {
            let block = apply::read_block(from, height, Bodies::All).map_err(io::Error::other)?;
            let block = block.ok_or_else(|| invalid_data(format!("block {height} is missing")))?;
            let header = header::read(&self.chain.id, &block.header).map_err(io::Error::other)?;
            let proposal = block.proposal.unwrap_or_default();
            if proposal.entries.iter().any(is_erased) {
                return Ok(false);
            }
            let position = Position {
                last_applied: Some(log_id(Place::of(&header))),
                membership: membership.clone(),
            };
            let proposal = Proposal::of(self.chain, proposal, &|_| true);
            let (hash, _) = self.apply(&proposal, &position)?;
            if hash != cairn_ledger::checkpoint::header_hash(&block.header) {
                return Err(invalid_data(format!(
                    "block {height} has a different hash when it is recomputed"
                )));
            }
        }
        Ok(true)
    }
}

fn is_erased(entry: &v1::SignedEntry) -> bool {
    let envelope = v1::Envelope::decode(&entry.envelope[..]);
    entry.body.is_empty() && envelope.is_ok_and(|envelope| envelope.body_len > 0)
}
