//! The newest cosignature of each member, which detects disks that were rolled back.
//!
//! From notices and certificates, a node knows the newest header that each member cosigned, and
//! stores it with the cosignature beside the Raft log whenever a later block is certified. That
//! write is not synced by itself, but with the next sync of the log. When a node starts, it asks
//! the others for its own newest cosignature. An answer counts only if that cosignature is valid,
//! so a lying member stops nobody. "No cosignature" and "height 0", the genesis, are different
//! answers. Whom to ask, and for how long, is in `recovery::rollback`.
//!
//! These cosignatures also show which times the ledger and the members' clocks have reached. So a
//! timestamp in the Raft log that is ahead of real time is accepted if clocks were wrong when it
//! was made.

use std::collections::BTreeMap;

use cairn_ledger::checkpoint::CertifiedCheckpoint;
use cairn_ledger::epochs::Epochs;
use cairn_proto::v1;
use cairn_storage::{Durability, LogError, LogStore, Slot};
use prost::Message as _;

use super::verify::CosignatureCheck;
use super::{CosignError, Cosigner, others};
use crate::locked;
use crate::peers::log_throttle::ProblemKind;
use crate::peers::message_checks::clocks::MAX_AHEAD_MS;

/// The newest cosignature of each member.
#[derive(Debug, Default)]
pub(super) struct Observer(BTreeMap<u64, v1::CosignatureNotice>);

impl Observer {
    pub(super) fn open(log: &LogStore) -> Result<Self, LogError> {
        let Some(bytes) = log.get_meta(Slot::Observed)? else {
            return Ok(Self::default());
        };
        let kept = v1::Observed::decode(bytes).map_err(|_| LogError::Damaged {
            place: "the members' last cosignatures".to_owned(),
            detail: "the record is malformed",
        })?;
        let members = kept.members.into_iter();
        let members = members.map(|m| (m.raft_id, m.notice.unwrap_or_default()));
        Ok(Self(members.collect()))
    }

    pub(super) fn keep(&self, log: &LogStore) -> Result<(), LogError> {
        let members = self.0.iter().map(|(raft_id, notice)| v1::WitnessedMember {
            raft_id: *raft_id,
            notice: Some(notice.clone()),
        });
        let members = members.collect();
        let bytes = v1::Observed {
            members,
            certificate: None,
        }
        .encode_to_vec();
        log.put_meta(Slot::Observed, &bytes, Durability::Buffered)
    }

    /// Notes a verified cosignature if it is newer.
    pub(super) fn note(&mut self, member: u64, notice: &v1::CosignatureNotice) {
        if self.height(member).is_none_or(|seen| seen < notice.height) {
            self.0.insert(member, notice.clone());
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
        self.0.get(&member).map(|notice| notice.height)
    }

    pub(super) fn of(&self, member: u64) -> Option<&v1::CosignatureNotice> {
        self.0.get(&member)
    }
}

/// The result of checking another member's answer about this node's own cosignatures.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum RollbackVerdict {
    /// The sign guard has everything that the answer shows.
    Known,
    /// The answer mentions an epoch that this node does not know yet, or contains an invalid
    /// cosignature.
    NotYet,
}

impl Cosigner {
    /// The newest cosignature of `member` that this node knows.
    pub(crate) fn observed(&self, member: u64) -> Option<v1::CosignatureNotice> {
        locked(&self.inner).observer.of(member).cloned()
    }

    /// Checks which of this node's cosignatures `member` has seen. After an error, this node must
    /// never sign again.
    pub(crate) fn rollback_verdict(
        &self,
        member: u64,
        answer: &v1::RollbackCheckResponse,
    ) -> Result<RollbackVerdict, CosignError> {
        if answer.epoch > self.epochs.borrow().newest().epoch {
            self.request_epochs_from(member);
            return Ok(RollbackVerdict::NotYet);
        }
        let Some(notice) = &answer.cosigned else {
            return Ok(RollbackVerdict::Known);
        };
        match self.try_check(self.me, notice) {
            CosignatureCheck::Valid => {}
            CosignatureCheck::Invalid | CosignatureCheck::UnknownEpoch => {
                if let Some(times) = self.log_throttle.record(member, ProblemKind::Cosignature) {
                    tracing::warn!(
                        member,
                        times,
                        "a member sent an invalid cosignature and attributed it to this node"
                    );
                }
                return Ok(RollbackVerdict::NotYet);
            }
        }
        self.is_known(member, notice)?;
        Ok(RollbackVerdict::Known)
    }

    /// Checks that the sign guard includes this cosignature of this node. The guard is synced
    /// before a cosignature is sent, so a crash cannot lose it.
    pub(super) fn is_known(
        &self,
        shown_by: u64,
        notice: &v1::CosignatureNotice,
    ) -> Result<(), CosignError> {
        let held = self.guard.held().map(|held| held.height);
        if held >= Some(notice.height) {
            return Ok(());
        }
        Err(CosignError::Older {
            held,
            shown_by,
            seen: notice.height,
        })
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

impl Cosigner {
    /// The latest timestamp that an honest leader may have made. Ledger time has reached it,
    /// according to blocks that this member or more than one other cosigned; or clocks had reached
    /// it, namely this member's own at its last cosignature, or the members' time since this node's
    /// start (`shown_ms`).
    pub(crate) fn latest_timestamp_ms(&self, shown_ms: u64) -> u64 {
        let epochs = self.epochs.borrow().clone();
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
