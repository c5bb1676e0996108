//! Replays the chain from the genesis, in memory, and compares every block.
//!
//! Nodes are not trusted. All signatures are verified and all blocks are applied here. Headers,
//! which contain all roots, outcomes and certificates must match those of the node. A certificate
//! for another header than the computed one ends the audit. The rules are the ones that nodes run
//! (`cairn_ledger::apply`).

use std::collections::BTreeSet;

use cairn_client::failure::Failure;
use cairn_client::progress::Progress;
use cairn_client::session::{Session, uncertified};
use cairn_client::streams::Blocks;
use cairn_client::system;
use cairn_ledger::apply::{self, Applied, Caches, Place};
use cairn_ledger::chain::Chain;
use cairn_ledger::checkpoint::CertifiedCheckpoint;
use cairn_ledger::hash::Hash;
use cairn_ledger::lottery::RosterTagCache;
use cairn_ledger::map::MapCache;
use cairn_ledger::state::MemoryState;
use cairn_ledger::{canonical, checkpoint, header, members};
use cairn_proto::v1;

use super::Bodies;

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

/// Replays the chain up to the newest certified block, or up to `until`. The progress counts blocks.
pub async fn replay(
    session: &Session,
    until: Option<u64>,
    bodies: &Bodies,
    progress: &dyn Progress,
) -> Result<Replayed, Failure> {
    replay_under(
        session,
        session.checkpoint().await?,
        until,
        bodies,
        progress,
    )
    .await
}

/// Like [`replay`], with the newest checkpoint that the caller has fetched. The result is as of that one.
pub async fn replay_under(
    session: &Session,
    newest: CertifiedCheckpoint,
    until: Option<u64>,
    bodies: &Bodies,
    progress: &dyn Progress,
) -> Result<Replayed, Failure> {
    let last = last_height(&newest, until)?;
    let mut replay = Replay::new(&session.chain, newest);
    let mut blocks = Blocks::new(session, 0, last);
    while let Some(message) = blocks.next().await? {
        replay.take(session, bodies, message).await?;
        progress.at(replay.next, last + 1);
    }
    Ok(Replayed {
        blocks: replay.next,
        entries: replay.entries,
        tree_size: replay.tree_size,
        certificates: replay.certified.len() as u64,
    })
}

fn last_height(target: &CertifiedCheckpoint, until: Option<u64>) -> Result<u64, Failure> {
    let newest = target.header().height;
    match until {
        Some(until) if until > newest => Err(Failure::NotFound(format!(
            "block {until} is not certified yet; the newest certified block is {newest}"
        ))),
        Some(until) => Ok(until),
        None => Ok(newest),
    }
}

/// The state of the replay.
struct Replay<'a> {
    chain: &'a Chain,
    /// The newest checkpoint when the replay began: the computed chain must contain it.
    target: CertifiedCheckpoint,
    state: MemoryState,
    /// Open rosters, cached between blocks: otherwise each chunk would read the whole roster again.
    rosters: RosterTagCache,
    /// Height of the next block.
    next: u64,
    entries: u64,
    tree_size: u64,
    /// Heights whose certificates were verified.
    certified: BTreeSet<u64>,
}

impl<'a> Replay<'a> {
    fn new(chain: &'a Chain, target: CertifiedCheckpoint) -> Self {
        Replay {
            chain,
            target,
            state: MemoryState::default(),
            rosters: RosterTagCache::new(&system::random()),
            next: 0,
            entries: 0,
            tree_size: 0,
            certified: BTreeSet::new(),
        }
    }

    /// Replays the next block.
    async fn take(
        &mut self,
        session: &Session,
        bodies: &Bodies,
        message: v1::StreamBlocksResponse,
    ) -> Result<(), Failure> {
        let at = format!("block {}", self.next);
        let taken = async {
            let mut block = message.block.unwrap_or_default();
            bodies.complete(session, &mut block).await?;
            self.block(&block, message.checkpoint.as_ref())
        };
        taken.await.map_err(|failure: Failure| failure.during(&at))
    }

    fn block(
        &mut self,
        block: &v1::Block,
        checkpoint: Option<&v1::Checkpoint>,
    ) -> Result<(), Failure> {
        let height = self.next;
        let applied = self.apply(block)?;
        compare(&applied, block)?;
        let proposal = block.proposal.as_ref();
        self.entries += proposal.map_or(0, |proposal| proposal.entries.len() as u64);
        self.tree_size = applied.header.tree_size;
        self.state.commit(applied.writes);
        let carried = proposal.and_then(|proposal| proposal.certificate.as_ref());
        for certificate in [carried, checkpoint].into_iter().flatten() {
            self.certificate(certificate)?;
        }
        self.reaches_target(height, &applied.header_hash)?;
        self.next += 1;
        Ok(())
    }

    fn apply(&self, block: &v1::Block) -> Result<Applied, Failure> {
        let applied = if self.next == 0 {
            apply::genesis_block(self.chain)
        } else {
            let header = decode_header(block)?;
            let proposal = block.proposal.clone().unwrap_or_default();
            // Empty caches: every value of the map is read again.
            let caches = Caches {
                map: &MapCache::new(0),
                rosters: &self.rosters,
            };
            let (chain, state) = (self.chain, &self.state);
            let proposal = apply::Proposal::of(chain, proposal, &|_| false);
            apply::apply(chain, state, caches, &proposal, Place::of(&header))
        };
        applied.map_err(|error| Failure::InvalidProof(error.to_string()))
    }

    /// Verifies a certificate, which must be for the header that was computed here.
    fn certificate(&mut self, certificate: &v1::Checkpoint) -> Result<(), Failure> {
        // The members are those computed by this replay.
        let header = header::read(&self.chain.id, &certificate.header);
        let epoch = header
            .map_err(|error| Failure::InvalidProof(error.to_string()))?
            .epoch;
        let members = members::recorded(&self.state, epoch);
        let members = members.map_err(|error| Failure::Failed(error.to_string()))?;
        let members = members.unwrap_or_default();
        let certified = checkpoint::certify(&self.chain.id, &members, certificate);
        let certified = certified.map_err(uncertified)?;
        let height = certified.header().height;
        let ours = apply::header_at(&self.state, height);
        let ours = ours.map_err(|error| Failure::Failed(error.to_string()))?;
        let ours = ours.map(|bytes| checkpoint::header_hash(&bytes));
        if ours != Some(certified.header_hash()) {
            return Err(certificate_mismatch(&certified, ours));
        }
        self.certified.insert(height);
        Ok(())
    }

    /// Checks that the newest checkpoint from before the replay is on the computed chain.
    fn reaches_target(&self, height: u64, computed: &Hash) -> Result<(), Failure> {
        if height != self.target.header().height || *computed == self.target.header_hash() {
            return Ok(());
        }
        Err(if self.certified.contains(&height) {
            let (a, b) = (computed, self.target.header_hash());
            Failure::Fork(format!(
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
    Failure::InvalidProof(format!(
        "members certified the header {hash} at height {height}, but the replay computed {ours}"
    ))
}

fn decode_header(block: &v1::Block) -> Result<v1::Header, Failure> {
    let decoded = canonical::decode(&block.header);
    decoded.map_err(|error| Failure::InvalidProof(format!("the header is malformed: {error}")))
}

/// Compares a computed block with the node's block.
fn compare(computed: &Applied, block: &v1::Block) -> Result<(), Failure> {
    if computed.outcomes != block.outcomes {
        let pairs = computed.outcomes.iter().zip(&block.outcomes);
        let same = pairs.take_while(|(a, b)| a == b).count();
        return Err(Failure::InvalidProof(format!(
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
    Err(Failure::InvalidProof(format!(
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
