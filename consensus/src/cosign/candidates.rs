//! The checkpoints that this node has computed, until they are certified.

use std::collections::BTreeMap;

use bytes::Bytes;
use cairn_ledger::hash::Hash;
use cairn_proto::v1;
use cairn_storage::StateSnapshot;
use tokio::time::Instant;

use super::evidence::Contradictions;
use super::observer::Observer;
use super::{Certifier, CosignError, STALE_AFTER, epochs};
use crate::locked;

/// The most checkpoints without certificate whose state is held as a database snapshot. Each keeps
/// old versions in the database. Normally there is one.
const MAX_PENDING_VIEWS: usize = 4;
/// The most checkpoints for which cosignatures are collected at the same time.
const MAX_CANDIDATES: usize = 64;

/// A checkpoint that this node computed, for which it collects cosignatures.
pub(super) struct Candidate {
    pub(super) epoch: u64,
    pub(super) header_bytes: Bytes,
    pub(super) hash: Hash,
    /// By public key, ascending, as in a certificate.
    pub(super) cosignatures: BTreeMap<Bytes, v1::Cosignature>,
    pub(super) contradictions: Contradictions,
}

/// What the certifier changes under one lock.
#[derive(Default)]
pub(super) struct Collected {
    pub(super) candidates: BTreeMap<u64, Candidate>,
    pub(super) snapshots: BTreeMap<u64, StateSnapshot>,
    /// Cosignatures for blocks that this node has not computed yet, by member and height.
    pub(super) early: BTreeMap<u64, BTreeMap<u64, v1::CosignatureNotice>>,
    pub(super) observer: Observer,
    /// Whether the newest certificate may be fresher than the one beside the Raft log.
    pub(super) is_renewed: bool,
    /// The height of the newest block that this node applied.
    pub(super) tip: u64,
    /// The size of each proposal above the last certificate, by height.
    pub(super) tail: BTreeMap<u64, u64>,
    pub(super) tail_bytes: u64,
    pub(super) newest_checkpoint: Option<u64>,
    /// The height of a membership change whose certificate is not in the chain yet.
    pub(super) changing: Option<u64>,
    /// Since when this node waits for the next certificate, if there are blocks without one.
    pub(super) uncertified_since: Option<Instant>,
    /// How often a member cosigned another header than this node's.
    pub(super) conflicts: u64,
    /// By member, the first height at which it did.
    pub(super) disagreements: BTreeMap<u64, u64>,
}

impl Certifier {
    /// Begins to collect cosignatures for a checkpoint. Returns those that came before it, by member.
    pub(super) fn add_candidate(
        &self,
        header: &v1::Header,
        header_bytes: &Bytes,
        hash: &Hash,
    ) -> Vec<(u64, v1::CosignatureNotice)> {
        let height = header.height;
        let inner = &mut *locked(&self.inner);
        inner.newest_checkpoint = Some(height);
        // A checkpoint after a change exists only if the certificate of that change is in the
        // chain.
        inner.changing = epochs::ends(header).then_some(height);
        inner.candidates.insert(
            height,
            Candidate {
                epoch: header.epoch,
                header_bytes: header_bytes.clone(),
                hash: *hash,
                cosignatures: BTreeMap::new(),
                contradictions: Contradictions::default(),
            },
        );
        while inner.candidates.len() > MAX_CANDIDATES {
            inner.candidates.pop_first();
        }
        let mut early = Vec::new();
        for (member, notices) in &mut inner.early {
            if let Some(notice) = notices.remove(&height) {
                early.push((*member, notice));
            }
            // Cosignatures for lower heights are no longer needed.
            *notices = notices.split_off(&height);
        }
        early
    }

    /// Handles a block that was written to the state. This must be called in order of height,
    /// before the next block is written, so that the database snapshot taken here is the state
    /// right after this block.
    pub(crate) fn block_applied(
        &self,
        header: &v1::Header,
        proposal_bytes: u64,
    ) -> Result<(), CosignError> {
        let height = header.height;
        let snapshot = header
            .checkpoint
            .then(|| self.store.snapshot())
            .transpose()?;
        {
            let inner = &mut *locked(&self.inner);
            // Under the same lock as the snapshot: from now on, a certificate of this block is
            // accepted and needs the snapshot for the new view.
            inner.tip = height;
            if self.certified_height().is_none_or(|c| c < height) {
                inner.uncertified_since.get_or_insert_with(Instant::now);
                inner.tail.insert(height, proposal_bytes);
                inner.tail_bytes += proposal_bytes;
            }
            if let Some(snapshot) = snapshot {
                if inner.snapshots.len() >= MAX_PENDING_VIEWS {
                    // The older ones may be certified at any moment, and the newest one will be
                    // once the members cosign again. So the one between them is dropped.
                    inner.snapshots.pop_last();
                }
                inner.snapshots.insert(height, snapshot);
            }
        }
        match header.checkpoint {
            true => self.settle(height),
            false => Ok(()),
        }
    }

    /// Accepts the certificate of a checkpoint that is now part of the state: the stored one after
    /// a restart, or one that was complete before the block was written.
    pub(super) fn settle(&self, height: u64) -> Result<(), CosignError> {
        let kept = self.certified.borrow().clone();
        let certificate = match kept.filter(|kept| kept.header().height == height) {
            Some(kept) => Some(kept.to_proto()),
            None => locked(&self.inner)
                .candidates
                .get(&height)
                .and_then(|candidate| self.complete(candidate)),
        };
        certificate.map_or(Ok(()), |certificate| self.adopt(&certificate))
    }

    /// Drops what was collected for a state that has been replaced.
    pub(super) fn forget_candidates(&self) {
        let inner = &mut *locked(&self.inner);
        inner.candidates.clear();
        inner.snapshots.clear();
        inner.tail.clear();
        inner.tail_bytes = 0;
        inner.newest_checkpoint = None;
        inner.changing = None;
        inner.uncertified_since = None;
    }

    /// The epoch, the height and the header's hash of the newest checkpoint.
    pub(super) fn newest_candidate(&self) -> Option<(u64, u64, Hash)> {
        let inner = locked(&self.inner);
        let height = inner.newest_checkpoint?;
        let candidate = inner.candidates.get(&height)?;
        Some((candidate.epoch, height, candidate.hash))
    }

    /// The hash and the bytes of the header at `height`.
    pub(super) fn candidate_at(&self, height: u64) -> Option<(Hash, Bytes)> {
        let inner = locked(&self.inner);
        let candidate = inner.candidates.get(&height)?;
        Some((candidate.hash, candidate.header_bytes.clone()))
    }

    /// Whether this member may still state that the checkpoint at `height` is the latest one.
    pub(super) fn is_latest(&self, height: u64) -> bool {
        let inner = locked(&self.inner);
        let waited = inner.uncertified_since.map(|since| since.elapsed());
        let waits = inner.tip > height && waited.is_some_and(|waited| waited >= STALE_AFTER);
        // If the newest signed block could not be written, it is not the latest one that this
        // node has.
        !waits && inner.tip >= height
    }
}
