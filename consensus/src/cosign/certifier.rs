//! Collects cosignatures into certificates, and updates the view for a new certificate.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use bytes::Bytes;
use cairn_ledger::data::checkpoint::{self, CertifiedCheckpoint, CertifyError};
use cairn_ledger::data::state::StateError;
use cairn_ledger::data::{policy, records};
use cairn_ledger::governance::epochs::Epochs;
use cairn_ledger::governance::members;
use cairn_ledger::verify::equivocation;
use cairn_proto::v1;
use cairn_storage::{EquivocationKey, LogStore, StateSnapshot, StateStore};
use tokio::sync::watch;
use tokio::time::Instant;

use super::candidates::{Candidate, Collected};
use super::observer::Observer;
use super::verify::{CosignatureCheck, Verifier};
use super::{CosignError, KnownEpochs, Progress, evidence, times};
use crate::ledger_state::LedgerState;
use crate::locked;
use crate::network::Clock as _;
use crate::peers::log_throttle::ProblemKind;

/// The most cosignatures per member for checkpoints that this node has not computed yet.
const MAX_EARLY: usize = 16;

/// Collects the cosignatures of all members. It holds no key.
pub(crate) struct Certifier {
    pub(crate) epochs: Arc<KnownEpochs>,
    pub(super) me: u64,
    /// This member's public cosigning key.
    pub(super) public: Bytes,
    pub(super) verifier: Arc<Verifier>,
    /// Where the newest cosignatures and the newest certificate are stored.
    pub(super) log: Arc<LogStore>,
    pub(super) store: Arc<StateStore>,
    pub(super) ledger: Arc<LedgerState>,
    pub(super) inner: Mutex<Collected>,
    pub(super) observed_at_start: Observer,
    pub(super) certified: watch::Sender<Option<Arc<CertifiedCheckpoint>>>,
}

impl Certifier {
    /// Continues from the last certificate in the store.
    pub(super) fn open(
        me: u64,
        public: Bytes,
        log: Arc<LogStore>,
        ledger: Arc<LedgerState>,
        verifier: Arc<Verifier>,
    ) -> Result<Self, CosignError> {
        let epochs = verifier.epochs.get();
        let mut observer = Observer::open(&log)?;
        let certified = match ledger.store.latest_checkpoint()? {
            None => None,
            Some((_, proto)) => {
                let certified = certify(&epochs, &proto)?;
                observer.note_all(&epochs, &certified);
                Some(Arc::new(certified))
            }
        };
        Ok(Self {
            epochs: verifier.epochs.clone(),
            me,
            public,
            verifier,
            log,
            store: ledger.store.clone(),
            ledger,
            observed_at_start: observer.clone(),
            inner: Mutex::new(Collected {
                observer,
                ..Collected::default()
            }),
            certified: watch::Sender::new(certified),
        })
    }

    pub(crate) fn certified_height(&self) -> Option<u64> {
        self.certified.borrow().as_ref().map(|c| c.header().height)
    }

    /// How long this node has waited for the next certificate, if there are blocks without one.
    pub(crate) fn uncertified_for(&self) -> Option<Duration> {
        let since = locked(&self.inner).uncertified_since;
        since.map(|since| since.elapsed())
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

    /// The store of the ledger's state.
    pub(crate) fn store(&self) -> &StateStore {
        &self.store
    }

    pub(crate) fn certified(&self) -> watch::Receiver<Option<Arc<CertifiedCheckpoint>>> {
        self.certified.subscribe()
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
        let epochs = self.epochs.get();
        let stored = self.store.list_equivocations().unwrap_or_default();
        let in_force = stored.iter().filter(|(key, proof)| {
            let both = epochs.member(key.raft_id).zip(proof.cosignature_a.as_ref());
            both.is_some_and(|(member, signed)| member.cosign_key == signed.public_key)
        });
        in_force.count() as u64
    }

    /// Handles the cosignature of another member. The answer contains this node's cosignature of
    /// the same height, if it has one.
    pub(crate) fn receive(
        &self,
        from: u64,
        notice: &v1::CosignatureNotice,
    ) -> Result<v1::CosignatureAnswer, CosignError> {
        match self.verifier.check(from, notice) {
            CosignatureCheck::Valid => self.count(from, notice)?,
            CosignatureCheck::Invalid => {}
            CosignatureCheck::UnknownEpoch => {
                self.epochs.request_from(from);
                self.keep_early(&mut locked(&self.inner), from, notice);
            }
        }
        Ok(v1::CosignatureAnswer {
            mine: self.own_notice(notice.height),
            clock_ms: self.verifier.clock.own_ms(),
            keys: None,
        })
    }

    fn own_notice(&self, height: u64) -> Option<v1::CosignatureNotice> {
        let inner = locked(&self.inner);
        let candidate = inner.candidates.get(&height)?;
        let cosignature = candidate.cosignatures.get(&self.public)?;
        Some(v1::CosignatureNotice {
            height,
            header_hash: candidate.hash.to_bytes(),
            cosignature: Some(cosignature.clone()),
            header: candidate.header_bytes.clone(),
        })
    }

    /// Stores a cosignature for a block that this node has not computed yet.
    fn keep_early(&self, inner: &mut Collected, member: u64, notice: &v1::CosignatureNotice) {
        if notice.height > inner.tip {
            let early = inner.early.entry(member).or_default();
            early.insert(notice.height, notice.clone());
            if early.len() > MAX_EARLY {
                early.pop_first();
            }
        }
    }

    /// Adds the cosignatures that came before their checkpoint. Their epoch may have been unknown then.
    pub(super) fn count_early(
        &self,
        early: Vec<(u64, v1::CosignatureNotice)>,
    ) -> Result<(), CosignError> {
        for (member, notice) in early {
            if self.verifier.check(member, &notice) == CosignatureCheck::Valid {
                self.count(member, &notice)?;
            }
        }
        Ok(())
    }

    /// Adds a verified cosignature.
    pub(super) fn count(
        &self,
        member: u64,
        notice: &v1::CosignatureNotice,
    ) -> Result<(), CosignError> {
        let Some(cosignature) = &notice.cosignature else {
            return Ok(());
        };
        let complete = {
            let inner = &mut *locked(&self.inner);
            if member == self.me {
                inner.observer.note(member, notice);
            } else {
                inner.observer.witness(&self.log, member, notice)?;
            }
            let Some(candidate) = inner.candidates.get_mut(&notice.height) else {
                self.keep_early(inner, member, notice);
                return self.on_late_cosignature(inner, member, notice);
            };
            if candidate.hash.as_bytes()[..] != notice.header_hash[..] {
                let key = &cosignature.public_key;
                candidate.contradictions.note(key, notice);
                let (ours, known) = (&candidate.header_bytes, candidate.cosignatures.get(key));
                let (ours, known) = (ours.clone(), known.cloned());
                return self.conflict(inner, member, notice, &ours, known);
            }
            let newer = candidate
                .cosignatures
                .get(&cosignature.public_key)
                .is_none_or(|known| {
                    let (new, known) = (cosignature.cosigned_at_ms, known.cosigned_at_ms);
                    times::replaces(new, known, self.verifier.clock.now_ms())
                });
            if !newer {
                return Ok(());
            }
            let (ours, others) = (&candidate.header_bytes, &candidate.contradictions);
            self.keep(others.proof(ours, cosignature))?;
            candidate
                .cosignatures
                .insert(cosignature.public_key.clone(), cosignature.clone());
            // If the block is not written yet, `settle` completes the certificate.
            let written = notice.height <= inner.tip;
            written.then(|| self.complete(candidate)).flatten()
        };
        match complete {
            Some(proto) => self.adopt(&proto),
            None => Ok(()),
        }
    }

    /// Handles a cosignature for a height that is no longer collected. If the block is known, it
    /// must be the same.
    fn on_late_cosignature(
        &self,
        inner: &mut Collected,
        member: u64,
        notice: &v1::CosignatureNotice,
    ) -> Result<(), CosignError> {
        if notice.height > inner.tip {
            return Ok(());
        }
        let Some(ours) = self.header_at(notice.height)? else {
            return Ok(());
        };
        match checkpoint::header_hash(&ours).as_bytes()[..] == notice.header_hash[..] {
            true => Ok(()),
            false => self.conflict(inner, member, notice, &ours, None),
        }
    }

    /// Reports that `member` cosigned another header than `ours`. Together with its cosignature of
    /// `ours`, this is a proof. That one is `known` if it was collected; otherwise the stored
    /// certificate may contain it.
    fn conflict(
        &self,
        inner: &mut Collected,
        member: u64,
        notice: &v1::CosignatureNotice,
        ours: &Bytes,
        known: Option<v1::Cosignature>,
    ) -> Result<(), CosignError> {
        let key = notice.cosignature.as_ref().map(|c| &c.public_key);
        let known = match known {
            Some(known) => Some(known),
            None => {
                let kept = self.store.checkpoint_at(notice.height)?.unwrap_or_default();
                let mut cosignatures = kept.cosignatures.into_iter();
                cosignatures.find(|c| Some(&c.public_key) == key)
            }
        };
        inner.conflicts += 1;
        inner.disagreements.entry(member).or_insert(notice.height);
        if let Some(times) = self
            .verifier
            .log_throttle
            .record(member, ProblemKind::Equivocation)
        {
            tracing::error!(
                member,
                height = notice.height,
                header = hex::encode(&notice.header_hash),
                proven = known.is_some(),
                times,
                "a member cosigned a different header from the one that this node computed"
            );
        }
        self.keep(known.map(|known| evidence::proof(ours, &known, notice)))
    }

    fn keep(&self, proof: Option<v1::Equivocation>) -> Result<(), CosignError> {
        let Some(proof) = proof else {
            return Ok(());
        };
        // A proof that does not verify would convince nobody, so it is not stored.
        match equivocation::verify(&self.verifier.chain.id, &self.epochs.get(), &proof) {
            Ok(proven) => {
                let (raft_id, height) = (proven.member.raft_id, proven.height);
                let key = EquivocationKey { raft_id, height };
                self.store.put_equivocation(key, &proof)?;
            }
            Err(error) => {
                tracing::warn!(%error, "invalid evidence of equivocation was dropped");
            }
        }
        Ok(())
    }

    /// The certificate, if the cosignatures satisfy the policy.
    pub(super) fn complete(&self, candidate: &Candidate) -> Option<v1::Checkpoint> {
        let epochs = self.epochs.get();
        let members = epochs.set(candidate.epoch)?;
        let signers: Vec<&v1::Member> = members
            .members
            .iter()
            .filter(|member| candidate.cosignatures.contains_key(&member.cosign_key))
            .collect();
        policy::satisfies(members, &signers).then(|| v1::Checkpoint {
            header: candidate.header_bytes.clone(),
            cosignatures: candidate.cosignatures.values().cloned().collect(),
        })
    }

    /// Handles a certificate that was made here or came with the chain.
    pub(crate) fn adopt(&self, proto: &v1::Checkpoint) -> Result<(), CosignError> {
        let certified = self.epochs.get().certify_once(&self.verifier.chain, proto);
        let new = match certified {
            Ok(new) => Arc::new(new),
            // This node has not reached the beginning of that epoch, and has none of its blocks.
            Err(CertifyError::UnknownEpoch { .. }) => return Ok(()),
            Err(error) => {
                tracing::warn!(%error, "an invalid certificate was ignored");
                return Ok(());
            }
        };
        let height = new.header().height;
        let ours = match self.header_at(height)? {
            None => return Ok(()),
            Some(ours) => checkpoint::header_hash(&ours),
        };
        if ours != new.header_hash() {
            return Err(CosignError::Diverged {
                height,
                certified: new.header_hash(),
                computed: ours,
            });
        }
        self.epochs.follow(&new)?;
        let inner = &mut *locked(&self.inner);
        inner.observer.note_all(&self.epochs.get(), &new);
        // A member that sent this node a cosignature of another header may have sent the one of
        // this header only to the certificate's author.
        if let Some(candidate) = inner.candidates.get(&height) {
            for cosignature in &proto.cosignatures {
                let (ours, others) = (&candidate.header_bytes, &candidate.contradictions);
                self.keep(others.proof(ours, cosignature))?;
            }
        }
        self.store.merge_checkpoint(height, proto)?;
        let higher = self.certified_height() < Some(height);
        self.publish(inner, new.clone());
        inner.is_renewed = !higher;
        if higher {
            inner.candidates = inner.candidates.split_off(&height);
            inner.tail = inner.tail.split_off(&(height + 1));
            inner.tail_bytes = inner.tail.values().sum();
            inner.uncertified_since = (inner.tip > height).then(Instant::now);
            inner.observer.keep(&self.log, &new)?;
        }
        Ok(())
    }

    /// Takes the certificate of a recorded change from the epochs that another member has sent. It may never be
    /// collected again: the keys that signed it may be gone, and the ledger waits until its leader has it.
    pub(crate) fn adopt_learned_change(&self) -> Result<(), CosignError> {
        let progress = self.progress();
        if progress.changing <= progress.certified || progress.changing > Some(progress.tip) {
            return Ok(());
        }
        let ended = members::state_of(&*self.store)?.map_or(0, |it| it.epoch.saturating_sub(1));
        let epochs = self.epochs.get();
        let certificate = epochs
            .changes_after(ended)
            .first()
            .and_then(|it| it.checkpoint.as_ref());
        if let Some(certificate) = certificate {
            return self.adopt(certificate);
        }
        // No message mentions the next epoch before its first checkpoint, so the others are asked in turn.
        self.epochs.ask_next_member(self.me);
        Ok(())
    }

    /// Updates the view and the newest certificate in one step, which must not fail: a node whose
    /// disk is full keeps answering from both.
    fn publish(&self, inner: &mut Collected, new: Arc<CertifiedCheckpoint>) {
        let height = new.header().height;
        let now_ms = self.verifier.clock.now_ms();
        let freshness = |certified: &_| times::freshness(certified, now_ms);
        let known = self.certified.borrow().clone();
        let fresher = known.is_none_or(|known| freshness(&known) < freshness(&new));
        let served = self.ledger.view();
        let snapshot = match inner.snapshots.get(&height) {
            Some(snapshot) => Some(snapshot.clone()),
            None => served
                .as_ref()
                .filter(|view| view.height() == height)
                .map(|view| view.snapshot().clone()),
        };
        let replaces_view = served
            .as_ref()
            .is_none_or(|v| v.height() < height || (v.height() == height && fresher));
        // Under the channel's lock, so that whoever has seen the view also sees its certificate.
        self.certified.send_if_modified(|certified| {
            if let Some(snapshot) = snapshot.filter(|_| replaces_view) {
                self.ledger.serve(snapshot, new.clone());
            }
            if fresher {
                *certified = Some(new);
            }
            fresher
        });
        inner.snapshots = inner.snapshots.split_off(&(height + 1));
    }

    /// Serves the state after the block at `height`, if that is the newest certified one and has no view.
    pub(crate) fn serve_rebuilt(&self, height: u64, snapshot: StateSnapshot) {
        // Keeps `publish` from running meanwhile.
        let _inner = locked(&self.inner);
        let is_missing = self.ledger.view().is_none_or(|view| view.height() < height);
        self.certified
            .send_if_modified(|certified| match certified {
                Some(newest) if is_missing && newest.header().height == height => {
                    self.ledger.serve(snapshot, newest.clone());
                    true
                }
                _ => false,
            });
    }

    /// Serves the state as it is now, if it is still that of the view. On an idle ledger, the view would otherwise
    /// keep the bodies that were emptied without a block.
    pub(crate) fn renew_view(&self) -> Result<(), StateError> {
        let snapshot = self.store.snapshot()?;
        let tip = records::tip(&snapshot)?.map(|tip| tip.header_hash);
        // Keeps `publish` from running meanwhile.
        let _inner = locked(&self.inner);
        let view = self.ledger.view();
        if let Some(view) = view.filter(|view| Some(view.checkpoint().header_hash()) == tip) {
            (self.ledger).serve(snapshot, Arc::new(view.checkpoint().clone()));
        }
        Ok(())
    }

    /// The header that this node computed at `height`, if the block is part of the state.
    fn header_at(&self, height: u64) -> Result<Option<Bytes>, CosignError> {
        Ok(records::header_at(&*self.store, height)?)
    }
}

fn certify(epochs: &Epochs, proto: &v1::Checkpoint) -> Result<CertifiedCheckpoint, StateError> {
    epochs.certify(proto).map_err(|error| StateError::Corrupt {
        place: "the newest certificate".to_owned(),
        detail: error.to_string(),
    })
}
