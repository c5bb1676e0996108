//! This member's cosigning key, behind the sign guard. No other code in this crate uses the key to cosign.

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};

use cairn_ledger::data::checkpoint::{self, CertifiedCheckpoint};
use cairn_ledger::data::tlog::TreeHead;
use cairn_ledger::hash::Hash;
use cairn_proto::v1;
use cairn_storage::{LastSigned, SignGuard, StateStore};
use ed25519_dalek::SigningKey;

use super::verify::Verifier;
use super::{CosignError, GuardState};

/// Signs for this member.
pub(crate) struct MemberSigner {
    key: SigningKey,
    /// The height that is being written to the sign guard, or 0.
    recording: AtomicU64,
    /// The height in the sign guard, or 0. The guard itself is locked during its disk sync.
    signed_height: AtomicU64,
    pub(super) me: u64,
    pub(super) guard: SignGuard,
    pub(super) guard_state: Mutex<GuardState>,
    pub(super) store: Arc<StateStore>,
    pub(super) verifier: Arc<Verifier>,
}

impl MemberSigner {
    pub(super) fn open(
        me: u64,
        key: SigningKey,
        guard: SignGuard,
        store: Arc<StateStore>,
        verifier: Arc<Verifier>,
    ) -> Result<Self, CosignError> {
        Ok(Self {
            key,
            recording: AtomicU64::new(0),
            signed_height: AtomicU64::new(guard.held().map_or(0, |held| held.height)),
            me,
            guard_state: Mutex::new(GuardState::read(guard.log())?),
            guard,
            store,
            verifier,
        })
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

    /// Signs the log of a certified header that this node computed, in formats that other
    /// transparency log tools read.
    pub(super) fn sign_head_of(&self, certified: &CertifiedCheckpoint) -> v1::TreeHeadSignatures {
        let head = TreeHead::of(&self.verifier.chain.id, certified);
        head.sign(&self.key, certified.latest_as_of_ms() / 1000)
    }

    /// Cosigns a header that the guard has [permitted](Self::permitted).
    pub(super) fn cosign(&self, hash: &Hash, now_ms: u64) -> v1::Cosignature {
        checkpoint::cosign(&self.key, &self.verifier.chain.id, hash, now_ms)
    }

    /// Fails if this member has signed another header at this height.
    pub(super) fn check_guard(&self, height: u64, hash: &Hash) -> Result<(), CosignError> {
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

    /// Whether this member may cosign the header. If so, the guard has recorded it. The header's
    /// time is not checked: a committed block must be signed, or nothing after it is ever
    /// certified.
    pub(super) fn permitted(
        &self,
        epoch: u64,
        height: u64,
        hash: &Hash,
    ) -> Result<bool, CosignError> {
        // After a crash, blocks below the guard are applied again. They need no new cosignature.
        let above = self.guard.held().is_none_or(|held| held.height <= height);
        if !above || !self.cosigns_in(epoch) {
            return Ok(false);
        }
        self.record_in_guard(epoch, height, hash).map(|()| true)
    }

    pub(super) fn record_in_guard(
        &self,
        epoch: u64,
        height: u64,
        hash: &Hash,
    ) -> Result<(), CosignError> {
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

    /// Whether `epoch` lists this member with this node's key.
    fn cosigns_in(&self, epoch: u64) -> bool {
        let epochs = self.verifier.epochs.get();
        let public = self.key.verifying_key();
        let listed = |set: &v1::MemberSet| {
            let mut members = set.members.iter();
            members.any(|m| m.raft_id == self.me && m.cosign_key == public.as_bytes()[..])
        };
        epochs.set(epoch).is_some_and(listed)
    }
}
