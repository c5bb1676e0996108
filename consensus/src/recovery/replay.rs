//! Applies blocks again into another state.
//!
//! The results must have the same headers as before. The Raft log has everything that apply needs.
//! The blocks of a state have it, too, except for bodies that were erased.

use std::ops::RangeInclusive;
use std::sync::mpsc;
use std::{io, thread};

use cairn_ledger::chain::Chain;
use cairn_ledger::data::header;
use cairn_ledger::data::map::MapCache;
use cairn_ledger::data::records::{self, Bodies};
use cairn_ledger::engine::apply::{self, Place, Proposal, RuleCaches};
use cairn_ledger::governance::epochs::Epochs;
use cairn_ledger::hash::Hash;
use cairn_proto::v1;
use cairn_storage::{LogStore, StateStore};
use openraft::{EntryPayload, LogIdOptionExt as _};
use prost::Message as _;
use tokio_util::sync::CancellationToken;

use crate::damage::{DataError, invalid_data};
use crate::meter::Meter;
use crate::types::{Entry, Position, StoredMembership, from_bytes, log_id, place_of, to_bytes};
use crate::{cosign, secret};

/// The size of the cache for the map, beside that of a running node.
pub(crate) const CACHE_BYTES: usize = 64 << 20;
/// How many bytes of the Raft log are read at a time.
const READ_BYTES: usize = 16 << 20;
/// How many certificates are copied at a time.
const CERTIFICATES: usize = 1_024;
/// How many blocks wait for apply. Each can have megabytes.
const READ_AHEAD: usize = 4;
/// A block takes about as long as so many entries.
const BLOCK_COST: u64 = 5;

/// Raft's position, as stored in a state.
pub(crate) fn position_of(state: &StateStore) -> Result<Position, DataError> {
    let bytes = state.applied()?;
    bytes.map_or(Ok(Position::default()), |bytes| Ok(from_bytes(&bytes)?))
}

/// Reads the Raft log from index `first` on, until `take` returns false.
pub(crate) fn each_entry(
    log: &LogStore,
    first: u64,
    mut take: impl FnMut(Entry) -> Result<bool, DataError>,
) -> Result<(), DataError> {
    let (Some(begin), Some(last)) = (log.first_index(), log.last_index()) else {
        return Ok(());
    };
    let mut next = first.max(begin);
    while next <= last {
        let read = log.read(next..last + 1, READ_BYTES)?;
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

/// Copies what no block computes: the certificates at these heights, and the evidence of equivocation.
pub(crate) fn copy_local_records(
    from: &StateStore,
    to: &StateStore,
    heights: RangeInclusive<u64>,
) -> Result<(), DataError> {
    let mut next = Some(*heights.start());
    while let Some(first) = next.take() {
        let page = from.checkpoints_from(first, CERTIFICATES)?;
        for (height, certificate) in page
            .iter()
            .take_while(|(height, _)| heights.contains(height))
        {
            to.put_checkpoint(*height, certificate)?;
            next = Some(height + 1);
        }
    }
    let evidence = from.list_equivocations()?;
    to.replace_equivocations(&evidence).map_err(DataError::from)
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
    pub(crate) fn new(chain: &'a Chain, into: &'a StateStore, cache_bytes: usize) -> Self {
        Self {
            chain,
            into,
            cache: MapCache::new(cache_bytes),
            rule_caches: RuleCaches::new(&secret()),
            cancelled: CancellationToken::new(),
        }
    }

    /// Applies one proposal. Returns the header hash and the height of its block.
    fn apply(&self, proposal: &Proposal, position: &Position) -> Result<(Hash, u64), DataError> {
        if self.cancelled.is_cancelled() {
            return Err(io::Error::from(io::ErrorKind::Interrupted).into());
        }
        let caches = self.rule_caches.with_map(&self.cache);
        let place = position.last_applied.map(|last| place_of(&last));
        let (chain, place) = (self.chain, place.unwrap_or_default());
        let applied = apply::apply(chain, self.into, caches, proposal, place)?;
        self.into
            .commit_block(&applied.writes, &to_bytes(position)?)?;
        Ok((applied.header_hash, applied.header.height))
    }

    /// Applies the Raft log from the end of the state on. After each entry, `is_done` gets its index, and the hash and
    /// height of its block. Returns false if the log ends first.
    fn log_until(
        &self,
        log: &LogStore,
        mut is_done: impl FnMut(u64, Option<(Hash, u64)>) -> bool,
    ) -> Result<bool, DataError> {
        let (mut position, mut done) = (position_of(self.into)?, false);
        each_entry(log, position.last_applied.next_index(), |entry| {
            let next = position.last_applied.next_index();
            if entry.log_id.index != next {
                return Err(DataError::Unsuitable(format!(
                    "the Raft log is purged beyond entry {next}"
                )));
            }
            position.last_applied = Some(entry.log_id);
            let block = match entry.payload {
                EntryPayload::Blank => None,
                EntryPayload::Membership(membership) => {
                    position.membership = StoredMembership::new(Some(entry.log_id), membership);
                    None
                }
                EntryPayload::Normal(payload) => {
                    let proposal = Proposal::read(self.chain, &payload.0, &|_| None);
                    Some(self.apply(&proposal, &position)?)
                }
            };
            done = is_done(next, block);
            Ok(!done)
        })?;
        Ok(done)
    }

    /// Applies the entries of the Raft log from the end of the state on, and before the index `end`.
    pub(crate) fn log_before(&self, log: &LogStore, end: u64) -> Result<(), DataError> {
        let next = position_of(self.into)?.last_applied.next_index();
        if next >= end || self.log_until(log, |index, _| index + 1 == end)? {
            return Ok(());
        }
        Err(DataError::Unsuitable(format!(
            "the Raft log ends before entry {}",
            end - 1
        )))
    }

    /// Applies the Raft log from the end of the state up to the block at `height`, whose header
    /// hash must be `expected`.
    pub(crate) fn log(
        &self,
        log: &LogStore,
        height: u64,
        expected: &Hash,
    ) -> Result<(), DataError> {
        let mut reached = None;
        self.log_until(log, |_, block| {
            reached = block.filter(|(_, at)| *at == height).map(|(hash, _)| hash);
            reached.is_some()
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
        meter: &Meter,
    ) -> Result<bool, DataError> {
        let (chain, membership) = (self.chain, position_of(from)?.membership);
        let epochs = cosign::stored_epochs(chain, from)?;
        let work = |header: &v1::Header| header.height * BLOCK_COST + header.tree_size;
        let work_of = |state| records::tip(state).map(|tip| tip.map_or(0, |tip| work(&tip.header)));
        let mut done = work_of(self.into)?;
        meter.begin("computing the state again", done, work_of(from)?.max(done));
        // The rules need one block after another. Another thread reads ahead, and verifies the certificates.
        thread::scope(|scope| {
            let (sender, blocks) = mpsc::sync_channel(READ_AHEAD);
            scope.spawn(move || {
                heights
                    .map(|height| read(chain, &epochs, from, height))
                    .all(|block| sender.send(block).is_ok())
            });
            for block in blocks {
                let Some((header, expected, proposal)) = block? else {
                    return Ok(false);
                };
                let position = Position {
                    last_applied: Some(log_id(Place::of(&header))),
                    membership: membership.clone(),
                };
                if self.apply(&proposal, &position)?.0 != expected {
                    return Err(invalid_data(format!(
                        "block {} has a different hash when it is recomputed",
                        header.height
                    )));
                }
                meter.add(work(&header) - std::mem::replace(&mut done, work(&header)));
            }
            Ok(true)
        })
    }
}

/// The header of a block, its hash, and its proposal. `None` if one of its bodies or values was erased.
fn read(
    chain: &Chain,
    epochs: &Epochs,
    state: &StateStore,
    height: u64,
) -> Result<Option<(v1::Header, Hash, Proposal)>, DataError> {
    let block = records::read_block(state, height, Bodies::All)?;
    let block = block.ok_or_else(|| invalid_data(format!("block {height} is missing")))?;
    let header = header::read(&chain.id, &block.header).map_err(invalid_data)?;
    let proposal = block.proposal.unwrap_or_default();
    if proposal.entries.iter().any(is_erased) {
        return Ok(None);
    }
    // Apply judges the certificate, and finds its valid signatures in the cache.
    let _ = proposal
        .certificate
        .as_ref()
        .map(|it| epochs.certify_once(chain, it));
    let hash = cairn_ledger::data::checkpoint::header_hash(&block.header);
    let proposal = Proposal::of(chain, proposal).trusted_in(header.rules_version);
    Ok(Some((header, hash, proposal)))
}

fn is_erased(entry: &v1::SignedEntry) -> bool {
    let envelope = v1::Envelope::decode(&entry.envelope[..]);
    let lacks_body = entry.body.is_empty() && envelope.is_ok_and(|envelope| envelope.body_len > 0);
    lacks_body || entry.values.iter().any(|value| value.is_empty())
}
