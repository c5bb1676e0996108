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
//! The sequencer and the rules decide which blocks are checkpoints. [`Cosigner`] decides when this member signs them,
//! and joins these parts. Other code holds only the parts that it needs.
//!
//! - `signer`: the cosigning key and the sign guard. `guard_state`: whether the guard has all that was signed.
//! - `certifier`: collects cosignatures into certificates. `candidates` has the checkpoints that it waits for, `relay`
//!   the cosignatures that come through a third member, and `observer` the newest cosignature of each member.
//! - `epochs`: which members cosign, across membership changes.
//! - `verify`: checks the cosignatures of others.
//! - `evidence`: proofs that a member cosigned two headers at one height.
//! - `gossip`: sends this member's cosignatures to all others.
//! - `clocks`: compares this node's clock with the others. `times`: cosignatures from clocks that were wrong.
//! - `tree_heads`: signatures for other transparency log tools.
//! - `progress`, `error`: what the sequencer and the core learn of all this.

mod candidates;
mod certifier;
mod clocks;
mod epochs;
mod error;
mod evidence;
pub(crate) mod gossip;
mod guard_state;
mod observer;
mod progress;
mod relay;
mod signer;
#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests;
mod times;
pub(crate) mod tree_heads;
mod verify;

use std::sync::{Arc, Mutex};
use std::time::Duration;

use bytes::Bytes;
use cairn_ledger::chain::Chain;
use cairn_ledger::data::{checkpoint, records};
use cairn_ledger::governance::members;
use cairn_ledger::hash::Hash;
use cairn_proto::v1;
use cairn_storage::{SignGuard, StateStore};
use ed25519_dalek::SigningKey;
use prost::Message as _;
use tokio::sync::watch;

pub(crate) use self::certifier::Certifier;
use self::clocks::ClockComparison;
pub use self::epochs::stored_epochs;
pub(crate) use self::epochs::{KnownEpochs, next_epoch, others};
pub use self::error::CosignError;
pub(crate) use self::guard_state::GuardState;
pub(crate) use self::observer::stored_certificate;
pub(crate) use self::progress::Progress;
pub(crate) use self::relay::MissingCosignatures;
pub(crate) use self::signer::MemberSigner;
use self::verify::Verifier;
use crate::ledger_state::LedgerState;
use crate::locked;
use crate::peers::members_clock::MembersClock;

/// A member stops renewing its cosignature if a later block stays uncertified for this time. A
/// renewed cosignature says that its checkpoint is the latest one that the member knows.
pub(crate) const STALE_AFTER: Duration = Duration::from_secs(5);

/// This member's cosigning.
pub(crate) struct Cosigner {
    pub(crate) signer: Arc<MemberSigner>,
    pub(crate) certifier: Arc<Certifier>,
    pub(crate) epochs: Arc<KnownEpochs>,
    pub(crate) clocks: ClockComparison,
    me: u64,
    clock: Arc<MembersClock>,
    store: Arc<StateStore>,
    /// Whether this member may sign. The lock is held while a checkpoint is added, so that
    /// [`Cosigner::begin`] does not miss one.
    begun: Mutex<bool>,
    /// This member's newest cosignature, which is sent to all others.
    notice: watch::Sender<Option<v1::CosignatureNotice>>,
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
        let epochs = Arc::new(KnownEpochs::open(chain.clone(), store.clone())?);
        let verifier = Arc::new(Verifier::new(chain, clock.clone(), epochs.clone()));
        let certifier = Certifier::open(me, public, guard.log().clone(), ledger, verifier.clone())?;
        let signer = MemberSigner::open(me, key, guard, store.clone(), verifier)?;
        if let Some(own) = certifier.observed_at_start(me) {
            signer.is_known(me, &own)?;
        }
        let cosigner = Self {
            signer: Arc::new(signer),
            certifier: Arc::new(certifier),
            clocks: ClockComparison::new(me, clock.clone(), epochs.clone()),
            epochs,
            me,
            clock,
            store,
            begun: Mutex::default(),
            notice: watch::Sender::new(None),
        };
        if let Some(tip) = records::tip(&*cosigner.store)? {
            cosigner.resume_at(&tip)?;
        }
        Ok(cosigner)
    }

    /// Continues after another state was installed. What was collected for the old state is
    /// dropped. The newest block is signed like one that this node computed, because the whole
    /// state was verified against its header.
    pub(crate) fn installed(&self) -> Result<(), CosignError> {
        self.certifier.forget_candidates();
        self.epochs.learn_from_state()?;
        let Some(tip) = records::tip(&*self.store)? else {
            return Ok(());
        };
        self.resume_at(&tip)?;
        match self.store.checkpoint_at(tip.header.height)? {
            Some(certificate) => self.certifier.adopt(&certificate),
            None => Ok(()),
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
        self.signer.check_guard(header.height, hash)?;
        match header.checkpoint {
            true => self.collect(header, header_bytes, hash),
            false => Ok(()),
        }
    }

    /// Handles the newest block of the state as if it had just been applied.
    fn resume_at(&self, tip: &records::Tip) -> Result<(), CosignError> {
        let header_bytes = cairn_ledger::encoding::canonical::encode(&tip.header);
        self.block_computed(&tip.header, &header_bytes, &tip.header_hash)?;
        self.certifier.block_applied(&tip.header, 0)?;
        self.resume_change(tip.header.height)
    }

    /// Continues a membership change after a restart. There is no checkpoint after its block until
    /// it is certified, so its cosignatures are collected again.
    fn resume_change(&self, tip: u64) -> Result<(), CosignError> {
        let state = members::state_of(&*self.store)?.unwrap_or_default();
        let height = state.changed_at_height;
        if !state.pending || height == tip {
            return Ok(());
        }
        let Some(header_bytes) = records::header_at(&*self.store, height)? else {
            return Ok(());
        };
        let header = v1::Header::decode(header_bytes.clone()).map_err(epochs::corrupt)?;
        let hash = checkpoint::header_hash(&header_bytes);
        self.collect(&header, &header_bytes, &hash)?;
        self.certifier.settle(height)
    }

    /// Begins signing, with the newest checkpoint. It is called after enough other members have
    /// answered that they know of no later signature than the sign guard.
    pub(crate) fn begin(&self) -> Result<(), CosignError> {
        let mut begun = locked(&self.begun);
        *begun = true;
        match self.certifier.newest_candidate() {
            Some((epoch, height, hash)) if self.signer.permitted(epoch, height, &hash)? => {
                self.sign(height)
            }
            _ => Ok(()),
        }
    }

    /// Signs a checkpoint if this member may, and begins to collect cosignatures for it.
    fn collect(
        &self,
        header: &v1::Header,
        header_bytes: &Bytes,
        hash: &Hash,
    ) -> Result<(), CosignError> {
        let begun = locked(&self.begun);
        let may_sign = *begun && self.signer.permitted(header.epoch, header.height, hash)?;
        let early = self.certifier.add_candidate(header, header_bytes, hash);
        if may_sign {
            self.sign(header.height)?;
        }
        self.certifier.count_early(early)
    }

    /// Signs the checkpoint at `height` with the current time, and sends the cosignature to all
    /// others.
    fn sign(&self, height: u64) -> Result<(), CosignError> {
        let now = self.clock.own_ms();
        self.signer.note_signing_time(now)?;
        let Some((hash, header)) = self.certifier.candidate_at(height) else {
            return Ok(());
        };
        let notice = v1::CosignatureNotice {
            height,
            header_hash: hash.to_bytes(),
            cosignature: Some(self.signer.cosign(&hash, now)),
            header,
        };
        self.certifier.count(self.me, &notice)?;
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
        if !self.certifier.is_latest(height) {
            return Ok(());
        }
        self.sign(height)
    }

    pub(crate) fn notice(&self) -> watch::Receiver<Option<v1::CosignatureNotice>> {
        self.notice.subscribe()
    }
}
