//! Cosigning: this member signs the headers of the checkpoints that it computed, and collects the
//! cosignatures of all members into certificates.
//!
//! - The sign guard records a header, synced, before its first cosignature is sent. A member never
//!   signs below the height in its guard, nor before [`Cosigner::begin`]. A block that contradicts
//!   the guard stops the node.
//! - Cosignatures are verified before they are stored.
//! - A certificate counts only once its block is part of the state. It is stored by height, and
//!   makes the state after that block the new view. Members renew their cosignatures of the newest
//!   checkpoint.
//! - A member's cosignature of a header that differs from this node's is stored as evidence and reported,
//!   and never counts.
//!
//! The sequencer and the rules decide which blocks are checkpoints. This file signs them;
//! the other modules:
//!
//! - `gossip`: sends this member's cosignatures to all others.
//! - `verify`, `collect`: verify those of the others, and collect them into certificates.
//! - `relay`: cosignatures that come through a third member.
//! - `evidence`: proofs that a member cosigned two headers at one height.
//! - `observer`: the newest cosignature of each member.
//! - `guard_state`: whether the sign guard has everything that this member signed.
//! - `epochs`: which members cosign, across membership changes.
//! - `times`: cosignatures from clocks that were wrong.
//! - `tree_heads`: signatures for other transparency log tools.
//! - `progress`, `error`: what the sequencer and the core learn of all this.

mod collect;
mod epochs;
mod error;
mod evidence;
pub(crate) mod gossip;
mod guard_state;
mod observer;
mod progress;
mod relay;
#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests;
mod times;
pub(crate) mod tree_heads;
mod verify;

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use bytes::Bytes;
use cairn_ledger::chain::Chain;
use cairn_ledger::data::checkpoint::{self, CertifiedCheckpoint};
use cairn_ledger::data::records;
use cairn_ledger::data::tlog::TreeHead;
use cairn_ledger::governance::epochs::Epochs;
use cairn_ledger::hash::Hash;
use cairn_proto::v1;
use cairn_storage::{LastSigned, SignGuard, StateSnapshot, StateStore};
use ed25519_dalek::SigningKey;
use tokio::sync::watch;
use tokio::time::Instant;

pub use self::epochs::stored_epochs;
pub(crate) use self::epochs::{next_epoch, others};
pub use self::error::CosignError;
use self::evidence::Contradictions;
pub(crate) use self::guard_state::GuardState;
use self::observer::Observer;
pub(crate) use self::observer::stored_certificate;
pub(crate) use self::progress::Progress;
pub(crate) use self::relay::MissingCosignatures;
use self::verify::CosignatureCheck;
use crate::ledger_state::LedgerState;
use crate::locked;
use crate::peers::log_throttle::LogThrottle;
use crate::peers::members_clock::MembersClock;
use crate::peers::message_checks::clocks::{ClockEvent, OwnClock};

/// The most checkpoints without certificate whose state is held as a database snapshot. Each keeps
/// old versions in the database. Normally there is one.
pub(crate) const MAX_PENDING_VIEWS: usize = 4;
/// The most checkpoints for which cosignatures are collected at the same time.
const MAX_CANDIDATES: usize = 64;
/// The most cosignatures per member for checkpoints that this node has not computed yet.
const MAX_EARLY: usize = 16;
/// A member stops renewing its cosignature if a later block stays uncertified for this time. A
/// renewed cosignature says that its checkpoint is the latest one that the member knows.
pub(crate) const STALE_AFTER: Duration = Duration::from_secs(5);

/// A checkpoint that this node computed, for which it collects cosignatures.
struct Candidate {
    epoch: u64,
    header_bytes: Bytes,
    hash: Hash,
    /// By public key, ascending, as in a certificate.
    cosignatures: BTreeMap<Bytes, v1::Cosignature>,
    contradictions: Contradictions,
}

#[derive(Default)]
struct Inner {
    candidates: BTreeMap<u64, Candidate>,
    snapshots: BTreeMap<u64, StateSnapshot>,
    /// Cosignatures for blocks that this node has not computed yet, by member and height.
    early: BTreeMap<u64, BTreeMap<u64, v1::CosignatureNotice>>,
    observer: Observer,
    /// Whether the newest certificate may be fresher than the one beside the Raft log.
    is_renewed: bool,
    /// The height of the newest block that this node applied.
    tip: u64,
    /// The size of each proposal above the last certificate, by height.
    tail: BTreeMap<u64, u64>,
    tail_bytes: u64,
    newest_checkpoint: Option<u64>,
    /// The height of a membership change whose certificate is not in the chain yet.
    changing: Option<u64>,
    /// Since when this node waits for the next certificate, if there are blocks without one.
    uncertified_since: Option<Instant>,
    /// How often a member cosigned another header than this node's.
    conflicts: u64,
    /// By member, the first height at which it did.
    disagreements: BTreeMap<u64, u64>,
}

/// This member's cosigning.
pub(crate) struct Cosigner {
    me: u64,
    chain: Arc<Chain>,
    key: SigningKey,
    public: Bytes,
    clock: Arc<MembersClock>,
    guard: SignGuard,
    guard_state: Mutex<GuardState>,
    observed_at_start: Observer,
    /// The height that is being written to the sign guard, or 0.
    recording: AtomicU64,
    /// The height in the sign guard, or 0. The guard itself is locked during its disk sync.
    signed_height: AtomicU64,
    store: Arc<StateStore>,
    ledger: Arc<LedgerState>,
    inner: Mutex<Inner>,
    /// Whether this member may sign. The lock is held while a checkpoint is added, so that
    /// [`Cosigner::begin`] does not miss one.
    begun: Mutex<bool>,
    /// This member's newest cosignature, which is sent to all others.
    notice: watch::Sender<Option<v1::CosignatureNotice>>,
    certified: watch::Sender<Option<Arc<CertifiedCheckpoint>>>,
    /// The epochs that this node knows, with their members and certified changes.
    epochs: watch::Sender<Arc<Epochs>>,
    learning: Mutex<()>,
    /// By member, the newest epoch whose change it has sent to this node.
    known_by: Mutex<BTreeMap<u64, u64>>,
    /// The member that last mentioned an epoch that this node does not know.
    behind: watch::Sender<Option<u64>>,
    log_throttle: LogThrottle,
    own_clock: OwnClock,
}

impl Cosigner {
    /// Continues from the last certificate in the store, and from the newest block if it is a
    /// checkpoint. Nothing is signed before [`Cosigner::begin`].
    pub(crate) fn open(
        me: u64,
        chain: Arc<Chain>,
        key: SigningKey,
        clock: Arc<MembersClock>,
        guard: SignGuard,
        ledger: Arc<LedgerState>,
    ) -> Result<Self, CosignError> {
        let store = ledger.store.clone();
        let public = Bytes::copy_from_slice(key.verifying_key().as_bytes());
        let epochs = epochs::stored_epochs(&chain, &store)?;
        let mut observer = Observer::open(guard.log())?;
        let certified = match store.latest_checkpoint()? {
            None => None,
            Some((_, proto)) => {
                let certified = collect::certify(&epochs, &proto)?;
                observer.note_all(&epochs, &certified);
                Some(Arc::new(certified))
            }
        };
        let own = observer.of(me).cloned();
        let cosigner = Self {
            me,
            chain,
            key,
            public,
            clock,
            guard_state: Mutex::new(GuardState::read(guard.log())?),
            observed_at_start: observer.clone(),
            signed_height: AtomicU64::new(guard.held().map_or(0, |held| held.height)),
            guard,
            recording: AtomicU64::new(0),
            store,
            ledger,
            inner: Mutex::new(Inner {
                observer,
                ..Inner::default()
            }),
            begun: Mutex::default(),
            notice: watch::Sender::new(None),
            certified: watch::Sender::new(certified),
            epochs: watch::Sender::new(Arc::new(epochs)),
            learning: Mutex::default(),
            known_by: Mutex::default(),
            behind: watch::Sender::new(None),
            log_throttle: LogThrottle::default(),
            own_clock: OwnClock::default(),
        };
        if let Some(own) = own {
            cosigner.is_known(me, &own)?;
        }
        if let Some(tip) = records::tip(&*cosigner.store)? {
            cosigner.resume_at(&tip)?;
        }
        Ok(cosigner)
    }

    /// Continues after another state was installed. What was collected for the old state is
    /// dropped. The newest block is signed like one that this node computed, because the whole
    /// state was verified against its header.
    pub(crate) fn installed(&self) -> Result<(), CosignError> {
        {
            let inner = &mut *locked(&self.inner);
            inner.candidates.clear();
            inner.snapshots.clear();
            inner.tail.clear();
            inner.tail_bytes = 0;
            inner.newest_checkpoint = None;
            inner.changing = None;
            inner.uncertified_since = None;
        }
        self.learn_from_state()?;
        let Some(tip) = records::tip(&*self.store)? else {
            return Ok(());
        };
        self.resume_at(&tip)?;
        match self.store.checkpoint_at(tip.header.height)? {
            Some(certificate) => self.adopt(&certificate),
            None => Ok(()),
        }
    }

    /// Notes that the clock of `member` showed `theirs_ms` at the time `at`. Logs once that this
    /// node's own clock is wrong, and once that it is right again.
    pub(crate) fn compare_clocks(&self, member: u64, theirs_ms: u64, at: Instant) {
        let others: Vec<u64> = others(&self.epochs.borrow(), self.me).collect();
        self.clock.heard(&others, member, theirs_ms, at);
        let (theirs, now_ms) = ((member, theirs_ms), self.clock.own_ms());
        match self.own_clock.compare(&others, theirs, now_ms) {
            Some(ClockEvent::Skewed { ahead_ms, agree }) => {
                let all = others.len();
                let side = if ahead_ms > 0 { "ahead of" } else { "behind" };
                let by = Duration::from_millis(ahead_ms.unsigned_abs());
                tracing::warn!(
                    "this node's clock is wrong: {by:?} {side} the clocks of {agree} of {all} other members; \
                     set it, and keep it synchronised with NTP"
                );
            }
            Some(ClockEvent::Corrected) => tracing::info!("this node's clock is right again"),
            None => {}
        }
    }

    /// Handles a block that was computed and will now be written. If it is a checkpoint, this
    /// member signs it now, because others wait for the cosignature and a large block takes long to
    /// write. After a crash in between, the node computes the same block again: its header is in
    /// the sign guard, and its proposal in the Raft log.
    pub(crate) fn block_computed(
        &self,
        header: &v1::Header,
        header_bytes: &Bytes,
        hash: &Hash,
    ) -> Result<(), CosignError> {
        self.check_guard(header.height, hash)?;
        match header.checkpoint {
            true => self.collect(header, header_bytes, hash),
            false => Ok(()),
        }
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

    /// Handles the newest block of the state as if it had just been applied.
    fn resume_at(&self, tip: &records::Tip) -> Result<(), CosignError> {
        let header_bytes = cairn_ledger::encoding::canonical::encode(&tip.header);
        self.block_computed(&tip.header, &header_bytes, &tip.header_hash)?;
        self.block_applied(&tip.header, 0)?;
        self.resume_change(tip.header.height)
    }

    fn check_guard(&self, height: u64, hash: &Hash) -> Result<(), CosignError> {
        match self.guard.held() {
            Some(held) if held.height == height && held.hash != *hash => {
                Err(CosignError::Contradiction {
                    height,
                    signed: held.hash,
                    computed: *hash,
                })
            }
            _ => Ok(()),
        }
    }

    /// Begins signing, with the newest checkpoint. It is called after enough other members have
    /// answered that they know of no later signature than the sign guard.
    pub(crate) fn begin(&self) -> Result<(), CosignError> {
        let mut begun = locked(&self.begun);
        *begun = true;
        let newest = {
            let inner = locked(&self.inner);
            let newest = inner.newest_checkpoint;
            newest.and_then(|height| {
                let candidate = inner.candidates.get(&height)?;
                Some((candidate.epoch, height, candidate.hash))
            })
        };
        match newest {
            Some((epoch, height, hash)) if self.permitted(epoch, height, &hash)? => {
                self.sign(height)
            }
            _ => Ok(()),
        }
    }

    /// Whether this member may cosign the header. If so, the guard has recorded it. The header's
    /// time is not checked: a committed block must be signed, or nothing after it is ever
    /// certified.
    fn permitted(&self, epoch: u64, height: u64, hash: &Hash) -> Result<bool, CosignError> {
        // After a crash, blocks below the guard are applied again. They need no new cosignature.
        let above = self.guard.held().is_none_or(|held| held.height <= height);
        if !above || !self.cosigns_in(epoch) {
            return Ok(false);
        }
        self.record_in_guard(epoch, height, hash).map(|()| true)
    }

    fn record_in_guard(&self, epoch: u64, height: u64, hash: &Hash) -> Result<(), CosignError> {
        let descends = |held: &LastSigned| {
            self.hash_at(held.height)
                .is_ok_and(|ours| ours == Some(held.hash))
        };
        self.recording.store(height, Ordering::Relaxed);
        let permitted = self.guard.permit(epoch, height, hash, descends);
        self.recording.store(0, Ordering::Relaxed);
        permitted?;
        self.signed_height.fetch_max(height, Ordering::SeqCst);
        Ok(())
    }

    /// Signs a checkpoint if this member may, and begins to collect cosignatures for it.
    fn collect(
        &self,
        header: &v1::Header,
        header_bytes: &Bytes,
        hash: &Hash,
    ) -> Result<(), CosignError> {
        let height = header.height;
        let begun = locked(&self.begun);
        let may_sign = *begun && self.permitted(header.epoch, height, hash)?;
        let early = {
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
        };
        if may_sign {
            self.sign(height)?;
        }
        for (member, notice) in early {
            // Its epoch may have been unknown when it was received.
            if self.check(member, &notice) == CosignatureCheck::Valid {
                self.count(member, &notice)?;
            }
        }
        Ok(())
    }

    /// Accepts the certificate of a checkpoint that is now part of the state: the stored one after
    /// a restart, or one that was complete before the block was written.
    fn settle(&self, height: u64) -> Result<(), CosignError> {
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

    /// Signs the checkpoint at `height` with the current time, and sends the cosignature to all
    /// others.
    fn sign(&self, height: u64) -> Result<(), CosignError> {
        let now = self.clock.own_ms();
        self.note_signing_time(now)?;
        let notice = {
            let inner = locked(&self.inner);
            let Some(candidate) = inner.candidates.get(&height) else {
                return Ok(());
            };
            let cosignature = checkpoint::cosign(&self.key, &self.chain.id, &candidate.hash, now);
            v1::CosignatureNotice {
                height,
                header_hash: candidate.hash.to_bytes(),
                cosignature: Some(cosignature),
                header: candidate.header_bytes.clone(),
            }
        };
        self.count(self.me, &notice)?;
        // A renewal for an older checkpoint may have begun before this one was signed.
        self.notice.send_if_modified(|current| {
            let newer = current
                .as_ref()
                .is_none_or(|current| current.height <= height);
            if newer {
                *current = Some(notice);
            }
            newer
        });
        Ok(())
    }

    /// Renews this member's newest cosignature, unless a later block has stayed uncertified for too
    /// long.
    pub(crate) fn renew(&self, every: Duration) -> Result<(), CosignError> {
        let signed = self.notice.borrow().as_ref().map(|notice| {
            let at = notice.cosignature.as_ref().map_or(0, |c| c.cosigned_at_ms);
            (notice.height, at)
        });
        let Some((height, at)) = signed else {
            return Ok(());
        };
        let due = u64::try_from(every.as_millis()).unwrap_or(u64::MAX);
        if !times::is_due(at, self.clock.own_ms(), due) {
            return Ok(());
        }
        let stale = {
            let inner = locked(&self.inner);
            let waited = inner.uncertified_since.map(|since| since.elapsed());
            let waits = inner.tip > height && waited.is_some_and(|waited| waited >= STALE_AFTER);
            // If the newest signed block could not be written, it is not the latest one that this
            // node has.
            waits || inner.tip < height
        };
        if stale {
            return Ok(());
        }
        self.sign(height)
    }

    /// The height that is being written to the sign guard before it is signed, which takes one disk
    /// sync.
    pub(crate) fn recording(&self) -> Option<u64> {
        Some(self.recording.load(Ordering::Relaxed)).filter(|height| *height > 0)
    }

    /// This member has signed no block above this height. The height rises before a cosignature exists.
    pub(crate) fn signed_height(&self) -> u64 {
        self.signed_height.load(Ordering::SeqCst)
    }

    pub(crate) fn certified_height(&self) -> Option<u64> {
        self.certified.borrow().as_ref().map(|c| c.header().height)
    }

    /// How long this node has waited for the next certificate, if there are blocks without one.
    pub(crate) fn uncertified_for(&self) -> Option<Duration> {
        let since = locked(&self.inner).uncertified_since;
        since.map(|since| since.elapsed())
    }

    /// How far this node's clock is ahead of each other member's, in milliseconds, by member.
    pub(crate) fn clock_ahead_ms(&self) -> BTreeMap<u64, i64> {
        self.own_clock.ahead_ms()
    }

    pub(crate) fn progress(&self) -> Progress {
        let inner = locked(&self.inner);
        Progress {
            tip: inner.tip,
            newest_checkpoint: inner.newest_checkpoint,
            changing: inner.changing,
            certified: self.certified_height(),
            tail_bytes: inner.tail_bytes,
        }
    }

    /// Signs the log of a certified header that this node computed, in formats that other
    /// transparency log tools read.
    pub(crate) fn sign_head_of(&self, certified: &CertifiedCheckpoint) -> v1::TreeHeadSignatures {
        let head = TreeHead::of(&self.chain.id, certified);
        head.sign(&self.key, certified.latest_as_of_ms() / 1000)
    }

    /// The store of the ledger's state.
    pub(crate) fn store(&self) -> &StateStore {
        &self.store
    }

    pub(crate) fn certified(&self) -> watch::Receiver<Option<Arc<CertifiedCheckpoint>>> {
        self.certified.subscribe()
    }

    pub(crate) fn notice(&self) -> watch::Receiver<Option<v1::CosignatureNotice>> {
        self.notice.subscribe()
    }

    /// The epochs that this node knows, with their members and certified changes.
    pub(crate) fn epochs(&self) -> watch::Receiver<Arc<Epochs>> {
        self.epochs.subscribe()
    }

    /// The present value of [`Cosigner::epochs`].
    pub(crate) fn known_epochs(&self) -> Arc<Epochs> {
        self.epochs.borrow().clone()
    }

    /// The member that last mentioned an epoch that this node does not know.
    pub(crate) fn behind(&self) -> watch::Receiver<Option<u64>> {
        self.behind.subscribe()
    }

    /// The height of the newest header that `member` cosigned, as far as this node knows.
    pub(crate) fn seen(&self, member: u64) -> u64 {
        locked(&self.inner).observer.height(member).unwrap_or(0)
    }

    /// How often a member cosigned another header than this node's.
    pub(crate) fn conflicts(&self) -> u64 {
        locked(&self.inner).conflicts
    }

    /// The first height at which `member` did so since the start. That does not show which of the two is wrong.
    pub(crate) fn disagrees_at(&self, member: u64) -> Option<u64> {
        locked(&self.inner).disagreements.get(&member).copied()
    }

    /// The number of stored proofs of equivocation against keys that are still in force.
    pub(crate) fn proofs(&self) -> u64 {
        let epochs = self.epochs.borrow().clone();
        let stored = self.store.list_equivocations().unwrap_or_default();
        let in_force = stored.iter().filter(|(key, proof)| {
            let both = epochs.member(key.raft_id).zip(proof.cosignature_a.as_ref());
            both.is_some_and(|(member, signed)| member.cosign_key == signed.public_key)
        });
        in_force.count() as u64
    }
}
