//! Replays the chain from the genesis, and compares every block.
//!
//! Nodes are not trusted. All signatures are verified and all blocks are applied here. Headers,
//! which contain all roots, outcomes and certificates must match those of the node. A certificate
//! for another header than the computed one ends the audit. The rules are the ones that nodes run
//! (`cairn_ledger::engine::apply`).
//!
//! The caller chooses where the state is kept ([`Store`]). [`Replayer`] is the step for one block,
//! for programs that fetch blocks themselves.

use std::collections::BTreeSet;
use std::mem;
use std::sync::Arc;

use bytes::Bytes;
use cairn_client::failure::Failure;
use cairn_client::progress::Progress;
use cairn_client::session::{Session, uncertified};
use cairn_client::streams::Blocks;
use cairn_client::system;
use cairn_ledger::apps::health_codes::code::erasures::{self, Sweep, Swept};
use cairn_ledger::apps::lottery::RosterTagCache;
use cairn_ledger::chain::Chain;
use cairn_ledger::data::checkpoint::{self, CertifiedCheckpoint};
use cairn_ledger::data::map::MapCache;
use cairn_ledger::data::state::{MemoryState, StateError, StateRead, Writes};
use cairn_ledger::data::{header, records};
use cairn_ledger::encoding::canonical;
use cairn_ledger::engine::apply::{self, Applied, ApplyError, Caches, Place, Proposal};
use cairn_ledger::governance::members;
use cairn_ledger::hash::Hash;
use cairn_proto::v1;
use prost::Message as _;
use tokio::task::{JoinError, spawn_blocking};

use crate::Bodies;

/// Bytes of the cache of map pages. Its upper levels fit, which every block reads.
const MAP_CACHE_BYTES: usize = 16 << 20;
/// Bytes of the blocks that are fetched and verified while the previous ones are applied.
const BATCH_BYTES: usize = 2 << 20;
/// Certified heights that are remembered, so that each counts once. A block carries the certificate
/// of a recent one.
const REMEMBERED_HEIGHTS: usize = 1 << 14;

/// A replay in which everything matched.
#[derive(Debug)]
pub struct Replayed {
    /// Number of blocks, with the genesis.
    pub blocks: u64,
    /// Number of submitted entries, with rejected ones.
    pub entries: u64,
    /// Number of entries in the log.
    pub tree_size: u64,
    /// Number of certificates that were verified.
    pub certificates: u64,
}

/// Keeps the state of a replay.
pub trait Store: StateRead {
    /// Adds the writes of a block.
    fn store(&mut self, writes: Writes) -> Result<(), StateError>;
}

impl Store for MemoryState {
    fn store(&mut self, writes: Writes) -> Result<(), StateError> {
        self.commit(writes);
        Ok(())
    }
}

/// Replays the chain in `state`, which must be empty, up to `until` or else the `newest` checkpoint. The progress
/// counts blocks. The replay ends at the first false block:
/// [`Session::with_each_node`] repeats it with another node.
pub async fn replay<S: Store + Send + 'static>(
    state: S,
    session: &Session,
    newest: CertifiedCheckpoint,
    until: Option<u64>,
    bodies: &Bodies,
    progress: &dyn Progress,
) -> Result<Replayed, Failure> {
    let last = last_height(&newest, until)?;
    let mut replay = Replay::new(session.chain.clone(), state, newest);
    let mut blocks = Blocks::new(session, 0, last);
    let (mut batch, mut failure) = read_batch(session, &mut blocks, bodies, 0).await?;
    while !batch.is_empty() {
        let (taken, next) = (mem::take(&mut batch), replay.next);
        let after = next + taken.len() as u64;
        let applying = spawn_blocking(move || replay.blocks(taken).map(|()| replay));
        if failure.is_none() {
            (batch, failure) = read_batch(session, &mut blocks, bodies, after).await?;
        }
        replay = applying.await.map_err(lost_thread)??;
        progress.at(replay.next, last + 1);
    }
    let replayed = Replayed {
        blocks: replay.next,
        entries: replay.entries,
        tree_size: replay.tree_size,
        certificates: replay.certificates,
    };
    failure.map_or(Ok(replayed), Err)
}

/// Blocks with their proposals, whose signatures are verified.
type Batch = Vec<(v1::StreamBlocksResponse, Proposal)>;

/// The next blocks, from the one at height `first`. If one cannot be read, those before it come
/// with the failure, because a difference in them is the earlier finding.
async fn read_batch(
    session: &Session,
    blocks: &mut Blocks<'_>,
    bodies: &Bodies,
    first: u64,
) -> Result<(Batch, Option<Failure>), Failure> {
    let (mut messages, mut bytes) = (Vec::new(), 0);
    let read = async {
        while bytes < BATCH_BYTES
            && let Some(mut message) = blocks.next().await?
        {
            let at = format!("block {}", first + messages.len() as u64);
            let completed = bodies.complete(session, message.block.get_or_insert_default());
            completed.await.map_err(|failure| failure.during(&at))?;
            bytes += message.encoded_len();
            messages.push(message);
        }
        Ok(())
    };
    let failure = read.await.err();
    let chain = session.chain.clone();
    let verify = move |message: v1::StreamBlocksResponse| {
        let block = message.block.as_ref();
        let proposal = verified_proposal(&chain, block.unwrap_or(&v1::Block::default()));
        (message, proposal)
    };
    let batch = spawn_blocking(move || messages.into_iter().map(verify).collect());
    Ok((batch.await.map_err(lost_thread)?, failure))
}

fn lost_thread(error: JoinError) -> Failure {
    Failure::failed(format!("a thread of the replay failed: {error}"))
}

/// The block's proposal, with all signatures verified. This needs no state, so another thread can do
/// it ahead of [`Replayer::block`].
pub fn verified_proposal(chain: &Chain, block: &v1::Block) -> Proposal {
    let proposal = block.proposal.clone().unwrap_or_default();
    // The header is not verified yet. If it has a wrong edition, `apply` verifies the signatures again.
    let header = v1::Header::decode(block.header.clone()).unwrap_or_default();
    Proposal::of(chain, proposal).verified_in(header.rules_version, chain)
}

/// Applies blocks by the ledger's rules. Its caches are bounded, and valid for every state.
#[derive(Debug)]
pub struct Replayer {
    chain: Arc<Chain>,
    map: MapCache,
    /// Open rosters, cached between blocks: otherwise each chunk would read the whole roster again.
    rosters: RosterTagCache,
}

impl Replayer {
    /// A replayer for this chain.
    pub fn new(chain: Arc<Chain>) -> Replayer {
        Replayer {
            chain,
            map: MapCache::new(MAP_CACHE_BYTES),
            rosters: RosterTagCache::new(&system::random()),
        }
    }

    /// Applies the block after the last one in `state`, and returns its header and the [details](Applied::details) of
    /// its outcomes.
    ///
    /// Fails with [`Failure::invalid_proof`] if the rules compute another block, which is then not
    /// stored. Any other failure is one of the state.
    pub fn block(
        &self,
        state: &mut impl Store,
        block: &v1::Block,
        proposal: &Proposal,
    ) -> Result<(v1::Header, Vec<String>), Failure> {
        let unreadable = |error: StateError| Failure::failed(error.to_string());
        let caches = Caches {
            map: &self.map,
            rosters: &self.rosters,
        };
        let applied = match records::tip(state).map_err(unreadable)? {
            None => apply::genesis_block(&self.chain),
            Some(_) => {
                let place = Place::of(&decode_header(block)?);
                apply::apply(&self.chain, state, caches, proposal, place)
            }
        };
        let applied = applied.map_err(|error| match error {
            ApplyError::State(error) => unreadable(error),
            error => Failure::invalid_proof(error.to_string()),
        })?;
        compare(&applied, block)?;
        store_and_erase(state, applied.writes).map_err(unreadable)?;
        Ok((applied.header, applied.details))
    }
}

/// Stores the writes of a block, and empties the bodies of the kinds that it erases.
fn store_and_erase<S: Store>(state: &mut S, writes: Writes) -> Result<(), StateError> {
    if !writes
        .iter()
        .any(|(key, value)| erasures::erases(key, value))
    {
        return state.store(writes);
    }
    let before = erasures::kinds(&erasures::map_of(&*state))?;
    state.store(writes)?;
    let after = erasures::kinds(&erasures::map_of(&*state))?;
    for erased in after {
        let earlier = before.iter().find(|it| it.kind == erased.kind);
        let swept = earlier.map(|it| Swept {
            leaf_index: it.leaf_index,
            below: it.through_height + 1,
        });
        let mut sweep = Sweep::new(erased, swept.unwrap_or_default());
        while !sweep.is_done() {
            let keys = sweep.next_keys(&*state)?;
            state.store(keys.into_iter().map(|key| (key, Bytes::new())).collect())?;
        }
    }
    Ok(())
}

fn last_height(target: &CertifiedCheckpoint, until: Option<u64>) -> Result<u64, Failure> {
    let newest = target.header().height;
    match until {
        Some(until) if until > newest => Err(Failure::not_found(format!(
            "block {until} is not certified yet; the newest certified block is {newest}"
        ))),
        Some(until) => Ok(until),
        None => Ok(newest),
    }
}

/// The state of the replay.
struct Replay<S> {
    replayer: Replayer,
    /// The newest checkpoint when the replay began: the computed chain must contain it.
    target: CertifiedCheckpoint,
    state: S,
    /// Height of the next block.
    next: u64,
    entries: u64,
    tree_size: u64,
    certificates: u64,
    /// The newest heights whose certificates were verified.
    certified: BTreeSet<u64>,
}

impl<S: Store> Replay<S> {
    fn new(chain: Arc<Chain>, state: S, target: CertifiedCheckpoint) -> Self {
        Replay {
            replayer: Replayer::new(chain),
            target,
            state,
            next: 0,
            entries: 0,
            tree_size: 0,
            certificates: 0,
            certified: BTreeSet::new(),
        }
    }

    fn blocks(&mut self, batch: Batch) -> Result<(), Failure> {
        for (message, proposal) in batch {
            let block = message.block.unwrap_or_default();
            let replayed = self.block(&block, &proposal, message.checkpoint.as_ref());
            replayed.map_err(|failure| failure.during(&format!("block {}", self.next)))?;
            self.next += 1;
        }
        Ok(())
    }

    fn block(
        &mut self,
        block: &v1::Block,
        proposal: &Proposal,
        checkpoint: Option<&v1::Checkpoint>,
    ) -> Result<(), Failure> {
        let (header, _) = self.replayer.block(&mut self.state, block, proposal)?;
        self.entries += block
            .proposal
            .as_ref()
            .map_or(0, |it| it.entries.len() as u64);
        self.tree_size = header.tree_size;
        for certificate in [proposal.certificate(), checkpoint].into_iter().flatten() {
            self.certificate(certificate)?;
        }
        self.reaches_target(self.next, &checkpoint::header_hash(&block.header))
    }

    /// Verifies a certificate, which must be for the header that was computed here.
    fn certificate(&mut self, certificate: &v1::Checkpoint) -> Result<(), Failure> {
        // The members are those computed by this replay.
        let chain_id = &self.replayer.chain.id;
        let header = header::read(chain_id, &certificate.header);
        let epoch = header
            .map_err(|error| Failure::invalid_proof(error.to_string()))?
            .epoch;
        let members = members::recorded(&self.state, epoch);
        let members = members.map_err(|error| Failure::failed(error.to_string()))?;
        let members = members.unwrap_or_default();
        let certified = checkpoint::certify(chain_id, &members, certificate);
        let certified = certified.map_err(uncertified)?;
        let height = certified.header().height;
        let ours = records::header_at(&self.state, height);
        let ours = ours.map_err(|error| Failure::failed(error.to_string()))?;
        let ours = ours.map(|bytes| checkpoint::header_hash(&bytes));
        if ours != Some(certified.header_hash()) {
            return Err(certificate_mismatch(&certified, ours));
        }
        self.certificates += u64::from(self.certified.insert(height));
        if self.certified.len() > REMEMBERED_HEIGHTS {
            self.certified.pop_first();
        }
        Ok(())
    }

    /// Checks that the newest checkpoint from before the replay is on the computed chain.
    fn reaches_target(&self, height: u64, computed: &Hash) -> Result<(), Failure> {
        if height != self.target.header().height || *computed == self.target.header_hash() {
            return Ok(());
        }
        Err(if self.certified.contains(&height) {
            let (a, b) = (computed, self.target.header_hash());
            Failure::fork(format!(
                "the headers {a} and {b} are both certified at this height"
            ))
        } else {
            certificate_mismatch(&self.target, Some(*computed))
        })
    }
}

fn certificate_mismatch(certified: &CertifiedCheckpoint, ours: Option<Hash>) -> Failure {
    let (hash, height) = (certified.header_hash(), certified.header().height);
    let ours = ours.map_or("none".to_owned(), |hash| hash.to_string());
    Failure::invalid_proof(format!(
        "members certified the header {hash} at height {height}, but the replay computed {ours}"
    ))
}

fn decode_header(block: &v1::Block) -> Result<v1::Header, Failure> {
    let decoded = canonical::decode(&block.header);
    decoded.map_err(|error| Failure::invalid_proof(format!("the header is malformed: {error}")))
}

/// Compares a computed block with the node's block.
fn compare(computed: &Applied, block: &v1::Block) -> Result<(), Failure> {
    if computed.outcomes != block.outcomes {
        let pairs = computed.outcomes.iter().zip(&block.outcomes);
        let same = pairs.take_while(|(a, b)| a == b).count();
        return Err(Failure::invalid_proof(format!(
            "the outcomes differ, starting with number {}: {} computed, {} received",
            same + 1,
            computed.outcomes.len(),
            block.outcomes.len()
        )));
    }
    if computed.header_bytes == block.header {
        return Ok(());
    }
    let theirs = decode_header(block)?;
    let fields = differing_fields(&computed.header, &theirs).join(", ");
    Err(Failure::invalid_proof(format!(
        "the headers differ in: {fields}"
    )))
}

/// The names of the header fields that differ.
fn differing_fields(ours: &v1::Header, theirs: &v1::Header) -> Vec<&'static str> {
    let fields = [
        ("chain_id", ours.chain_id != theirs.chain_id),
        ("epoch", ours.epoch != theirs.epoch),
        ("height", ours.height != theirs.height),
        ("parent_hash", ours.parent_hash != theirs.parent_hash),
        ("timestamp_ms", ours.timestamp_ms != theirs.timestamp_ms),
        ("term", ours.term != theirs.term),
        ("raft_index", ours.raft_index != theirs.raft_index),
        ("rules_version", ours.rules_version != theirs.rules_version),
        ("tree_size", ours.tree_size != theirs.tree_size),
        ("log_root", ours.log_root != theirs.log_root),
        ("map_root", ours.map_root != theirs.map_root),
        ("outcomes_root", ours.outcomes_root != theirs.outcomes_root),
        ("members_hash", ours.members_hash != theirs.members_hash),
        (
            "next_members_hash",
            ours.next_members_hash != theirs.next_members_hash,
        ),
        ("checkpoint", ours.checkpoint != theirs.checkpoint),
    ];
    let differing_fields = fields.into_iter().filter(|(_, differs)| *differs);
    differing_fields.map(|(name, _)| name).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_difference_is_named() {
        let ours = v1::Header::default();
        assert!(differing_fields(&ours, &ours).is_empty());
        let theirs = v1::Header {
            term: 3,
            map_root: vec![1].into(),
            ..v1::Header::default()
        };
        assert_eq!(differing_fields(&ours, &theirs), ["term", "map_root"]);
    }
}
