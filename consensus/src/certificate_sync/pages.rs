//! Reads, verifies and stores the certificates of a page. All of it may block.

use std::sync::{Arc, Weak};

use bytes::Bytes;
use cairn_ledger::chain::Chain;
use cairn_ledger::data::{checkpoint, header, records};
use cairn_ledger::governance::epochs::Epochs;
use cairn_proto::v1;
use cairn_storage::{Disk, StateStore};
use prost::Message as _;

use super::cursors::Cursors;
use super::messages::{Certificates, Digest, Page};
use crate::cosign::Certifier;
use crate::damage::{DataError, is_damage};
use crate::peers::log_throttle::{LogThrottle, ProblemKind};
use crate::snapshot::Snapshots;
use crate::stop::StopSignal;

/// How many certificates are read at a time. Under load, a page has only a few.
const READ_AT_ONCE: usize = 64;

/// The stored certificates of this node.
pub(crate) struct Pages {
    pub(crate) me: u64,
    pub(crate) chain: Arc<Chain>,
    pub(crate) store: Arc<StateStore>,
    pub(crate) certifier: Arc<Certifier>,
    pub(crate) snapshots: Arc<Snapshots>,
    pub(crate) stopped: StopSignal,
    pub(crate) log_throttle: LogThrottle,
}

/// Identifies the state in use, which a snapshot or a repair replaces. It does not keep that state open.
pub(super) struct StateId(Weak<dyn Disk>);

/// A peer's verified certificate that has a cosignature which this node lacks.
struct Addition {
    height: u64,
    certificate: v1::Checkpoint,
    gives_earlier_date: bool,
}

impl Pages {
    pub(super) fn state_id(&self) -> StateId {
        StateId(Arc::downgrade(&self.store.disk()))
    }

    /// The next page to compare with `peer`. None if this node has not certified any of it.
    pub(super) fn next_for(&self, peer: u64) -> Result<Option<Page>, DataError> {
        let mut cursors = Cursors::load(&self.store, self.me)?;
        // A date that gets earlier during the first page has to be noted for this peer, too.
        if cursors.add(peer) {
            self.write(|cursors| cursors.add(peer), Vec::new())?;
        }
        Ok(self.certified_part(cursors.next_page(peer)))
    }

    fn certified_part(&self, page: Page) -> Option<Page> {
        page.up_to(self.certifier.certified_height()?)
    }

    pub(super) fn digest(&self, page: Page) -> Result<Option<Digest>, DataError> {
        let Some(page) = self.certified_part(page) else {
            return Ok(None);
        };
        Ok(Some(Digest {
            last: page.last(),
            hash: self.read(page)?.digest(),
        }))
    }

    pub(super) fn read(&self, page: Page) -> Result<Certificates, DataError> {
        let mut certificates = Vec::new();
        let mut next = Some(*page.heights().start());
        while let Some(first) = next {
            let found = self.store.checkpoints_from(first, READ_AT_ONCE)?;
            let last = found.get(READ_AT_ONCE - 1).map(|(height, _)| *height);
            next = last.filter(|last| *last < page.last()).map(|last| last + 1);
            let inside = found.into_iter().filter(|(at, _)| *at <= page.last());
            certificates.extend(inside.map(|(_, certificate)| certificate));
        }
        Ok(Certificates::encode(certificates.into_iter()))
    }

    /// Adds the cosignatures of the valid certificates that `peer` has sent for `page`.
    pub(super) fn merge(
        &self,
        peer: u64,
        page: Page,
        certificates: &Certificates,
    ) -> Result<(), DataError> {
        if self.certified_part(page).map(Page::last) != Some(page.last()) {
            let detail = "this node has not certified these heights".to_owned();
            return Err(DataError::Unsuitable(detail));
        }
        let epochs = self.certifier.epochs.get();
        let mut additions = Vec::new();
        for encoded in certificates.split() {
            match self.check(&epochs, page, encoded)? {
                Ok(addition) => additions.extend(addition),
                Err(reason) => self.report(peer, &reason),
            }
        }
        if additions.is_empty() {
            return Ok(());
        }
        // Only an earlier date is passed on. A member can backdate its own cosignature again and again, but that
        // moves no date below the times of the others.
        let earlier = additions.iter().filter(|added| added.gives_earlier_date);
        let lowest = earlier.map(|added| added.height).min();
        let repeat = |cursors: &mut Cursors| {
            if let Some(height) = lowest {
                cursors.repeat_for_others(peer, height);
            }
        };
        self.write(repeat, additions)
    }

    /// Verifies one certificate, unless it adds nothing. The inner error says why it is invalid.
    fn check(
        &self,
        epochs: &Epochs,
        page: Page,
        encoded: Bytes,
    ) -> Result<Result<Option<Addition>, String>, DataError> {
        let (height, certificate) = match self.decode(page, encoded) {
            Ok(decoded) => decoded,
            Err(reason) => return Ok(Err(reason)),
        };
        if records::header_at(&*self.store, height)?.as_ref() != Some(&certificate.header) {
            return Ok(Err(format!("this node has a different block {height}")));
        }
        let kept = self.store.checkpoint_at(height)?;
        let merged = kept
            .as_ref()
            .map(|kept| checkpoint::first_cosigned(kept, &certificate));
        if kept.is_some() && merged == kept {
            return Ok(Ok(None));
        }
        if let Err(error) = epochs.certify_once(&self.chain, &certificate) {
            return Ok(Err(format!("block {height}: {error}")));
        }
        let date = |certificate: Option<v1::Checkpoint>| {
            let certified = epochs.certify_once(&self.chain, &certificate?).ok()?;
            Some(certified.certified_by_ms())
        };
        Ok(Ok(Some(Addition {
            height,
            certificate,
            gives_earlier_date: kept.is_none() || date(merged) < date(kept),
        })))
    }

    fn decode(&self, page: Page, encoded: Bytes) -> Result<(u64, v1::Checkpoint), String> {
        let certificate = v1::Checkpoint::decode(encoded).map_err(|error| error.to_string())?;
        let header = header::read(&self.chain.id, &certificate.header);
        let height = header.map_err(|error| error.to_string())?.height;
        if !page.heights().contains(&height) {
            return Err(format!("block {height} was not requested"));
        }
        Ok((height, certificate))
    }

    fn report(&self, member: u64, reason: &str) {
        if let Some(times) = self.log_throttle.record(member, ProblemKind::Cosignature) {
            tracing::warn!(
                member,
                reason,
                times,
                "a member sent an invalid certificate"
            );
        }
    }

    /// Notes that `page` was compared with `peer`, unless the state was replaced meanwhile. Returns whether nothing
    /// is left.
    pub(super) fn advance(
        &self,
        peer: u64,
        page: Page,
        compared: &StateId,
    ) -> Result<bool, DataError> {
        let advance = |cursors: &mut Cursors| {
            self.state_id().0.ptr_eq(&compared.0) && cursors.advance(peer, page)
        };
        self.write(advance, Vec::new())
    }

    /// Changes the cursors, and then stores `additions`. In this order, no crash keeps a date from the other peers.
    fn write<T>(
        &self,
        change: impl FnOnce(&mut Cursors) -> T,
        additions: Vec<Addition>,
    ) -> Result<T, DataError> {
        let _state_lock = self.snapshots.lock_state();
        if let Some(reason) = self.stopped.reason() {
            return Err(DataError::Unsuitable(reason));
        }
        let before = Cursors::load(&self.store, self.me)?;
        let mut cursors = before.clone();
        let result = change(&mut cursors);
        let store = || {
            if cursors != before {
                cursors.save(&self.store)?;
            }
            for added in &additions {
                self.store
                    .merge_checkpoint(added.height, &added.certificate)?;
            }
            Ok::<_, DataError>(())
        };
        // After a failed write, the disk accepts no block either. Damage is left to the repair.
        store().inspect_err(|error| {
            if !is_damage(error) {
                self.stopped.stop_for(error);
            }
        })?;
        Ok(result)
    }
}
