//! The newest cosignature of each member, which detects disks that were rolled back.
//!
//! From notices and certificates, a node knows the newest header that each member cosigned, and
//! stores it with the cosignature beside the Raft log as soon as its height rises, also while nothing is
//! certified. That write is synced only with the log, so a power loss may lose it. When a node starts, it asks
//! the others for its own newest cosignature (`guard_state`). "No cosignature" and "height 0", the
//! genesis, are different answers. The same record has the newest certificate, so that a node that
//! starts alone knows until when its block was the latest.
//!
//! These cosignatures also show which times the ledger and the members' clocks have reached. So a
//! timestamp in the Raft log that is ahead of real time is accepted if clocks were wrong when it
//! was made.

use std::collections::BTreeMap;

use cairn_ledger::data::checkpoint::CertifiedCheckpoint;
use cairn_ledger::governance::epochs::Epochs;
use cairn_proto::v1;
use cairn_storage::{Durability, LogError, LogStore, Slot};
use prost::Message as _;

use super::{Certifier, CosignError, others};
use crate::locked;
use crate::peers::message_checks::clocks::MAX_AHEAD_MS;

/// The newest cosignature of each member.
#[derive(Debug, Clone, Default)]
pub(super) struct Observer {
    members: BTreeMap<u64, v1::CosignatureNotice>,
    /// The certificate in the stored record.
    certificate: Option<v1::Checkpoint>,
}

fn read(log: &LogStore) -> Result<v1::Observed, LogError> {
    let bytes = log.get_meta(Slot::Observed)?.unwrap_or_default();
    v1::Observed::decode(bytes).map_err(|_| LogError::Damaged {
        place: "the members' last cosignatures".to_owned(),
        detail: "the record is malformed",
    })
}

/// The newest certificate that was stored beside the Raft log.
pub(crate) fn stored_certificate(log: &LogStore) -> Result<Option<v1::Checkpoint>, LogError> {
    Ok(read(log)?.certificate)
}

impl Observer {
    pub(super) fn open(log: &LogStore) -> Result<Self, LogError> {
        let v1::Observed {
            members,
            certificate,
        } = read(log)?;
        let members = members
            .into_iter()
            .map(|m| (m.raft_id, m.notice.unwrap_or_default()));
        Ok(Self {
            members: members.collect(),
            certificate,
        })
    }

    /// Stores a new or renewed certificate.
    pub(super) fn keep(
        &mut self,
        log: &LogStore,
        newest: &CertifiedCheckpoint,
    ) -> Result<(), LogError> {
        let before = self.certificate.replace(newest.to_proto());
        let is_new =
            before.map(|it| it.header).as_ref() != self.certificate.as_ref().map(|it| &it.header);
        // After a change of members, keys are retired, so nobody could sign its block again.
        let is_last = is_new && super::epochs::ends(newest.header());
        self.store(
            log,
            if is_last {
                Durability::Synced
            } else {
                Durability::Buffered
            },
        )
    }

    /// Stores a verified cosignature of another member, if it is newer.
    pub(super) fn witness(
        &mut self,
        log: &LogStore,
        member: u64,
        notice: &v1::CosignatureNotice,
    ) -> Result<(), LogError> {
        if self.height(member) >= Some(notice.height) {
            return Ok(());
        }
        self.note(member, notice);
        self.store(log, Durability::Buffered)
    }

    fn store(&self, log: &LogStore, durability: Durability) -> Result<(), LogError> {
        let members = self
            .members
            .iter()
            .map(|(raft_id, notice)| v1::WitnessedMember {
                raft_id: *raft_id,
                notice: Some(notice.clone()),
            });
        let members = members.collect();
        let bytes = v1::Observed {
            members,
            certificate: self.certificate.clone(),
        }
        .encode_to_vec();
        log.put_meta(Slot::Observed, &bytes, durability)
    }

    /// Notes a verified cosignature if it is newer.
    pub(super) fn note(&mut self, member: u64, notice: &v1::CosignatureNotice) {
        if self.height(member).is_none_or(|seen| seen < notice.height) {
            self.members.insert(member, notice.clone());
        }
    }

    /// Notes all cosignatures in a verified certificate.
    pub(super) fn note_all(&mut self, epochs: &Epochs, certified: &CertifiedCheckpoint) {
        let (height, certificate) = (certified.header().height, certified.to_proto());
        let Some(set) = epochs.set(certified.header().epoch) else {
            return;
        };
        let header_hash = certified.header_hash().to_bytes();
        for cosignature in &certificate.cosignatures {
            let mut members = set.members.iter();
            let Some(member) = members.find(|m| m.cosign_key == cosignature.public_key) else {
                continue;
            };
            let notice = v1::CosignatureNotice {
                height,
                header_hash: header_hash.clone(),
                cosignature: Some(cosignature.clone()),
                header: certificate.header.clone(),
            };
            self.note(member.raft_id, &notice);
        }
    }

    pub(super) fn height(&self, member: u64) -> Option<u64> {
        self.members.get(&member).map(|notice| notice.height)
    }

    pub(super) fn of(&self, member: u64) -> Option<&v1::CosignatureNotice> {
        self.members.get(&member)
    }
}

impl Certifier {
    /// The newest cosignature of `member` that this node knows.
    pub(crate) fn observed(&self, member: u64) -> Option<v1::CosignatureNotice> {
        locked(&self.inner).observer.of(member).cloned()
    }

    /// Like [`Self::observed`], as of the start. A member that was resumed meanwhile replaces the newest one.
    pub(crate) fn observed_at_start(&self, member: u64) -> Option<v1::CosignatureNotice> {
        self.observed_at_start.of(member).cloned()
    }

    /// Stores the newest certificate, if members have renewed it.
    pub(crate) fn keep_renewed(&self) -> Result<(), CosignError> {
        let inner = &mut *locked(&self.inner);
        let newest = self.certified.borrow().clone();
        if let Some(newest) = newest.filter(|_| std::mem::take(&mut inner.is_renewed)) {
            inner.observer.keep(&self.log, &newest)?;
        }
        Ok(())
    }
}

/// A timestamp counts only if more than one other member cosigned it, because one may lie.
const MORE_THAN_ONE: usize = 2;

/// The timestamp of the newest block that `member` cosigned.
fn ledger_time(observer: &Observer, member: u64) -> u64 {
    let header = observer.of(member).map(|notice| notice.header.clone());
    let header = header.and_then(|header| v1::Header::decode(header).ok());
    header.map_or(0, |header| header.timestamp_ms)
}

impl Certifier {
    /// The latest timestamp that an honest leader may have made. Ledger time has reached it,
    /// according to blocks that this member or more than one other cosigned; or clocks had reached
    /// it, namely this member's own at its last cosignature, or the members' time since this node's
    /// start (`shown_ms`).
    pub(crate) fn latest_timestamp_ms(&self, shown_ms: u64) -> u64 {
        let epochs = self.epochs.get();
        let inner = locked(&self.inner);
        let others = others(&epochs, self.me);
        let mut times: Vec<u64> = others.map(|id| ledger_time(&inner.observer, id)).collect();
        times.sort_unstable();
        let enough = MORE_THAN_ONE.max(times.len() / 2);
        let place = times.len().checked_sub(enough);
        let ledger_ms = place.map_or(0, |place| times[place]);
        let ledger_ms = ledger_ms.max(ledger_time(&inner.observer, self.me));
        let own = inner.observer.of(self.me);
        let own_ms = own.and_then(|notice| notice.cosignature.as_ref());
        let shown_ms = shown_ms.max(own_ms.map_or(0, |cosignature| cosignature.cosigned_at_ms));
        // Nothing is added to ledger time here: otherwise a leader could advance it without limit
        // in small steps.
        ledger_ms.max(shown_ms.saturating_add(MAX_AHEAD_MS))
    }
}
