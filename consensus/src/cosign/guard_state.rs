//! Whether the sign guard has everything that this member has signed.
//!
//! The guard cannot know this itself, so other members show this member's cosignatures. An answer counts
//! only if they are valid, so a lying member stops nobody. What follows from the answers is synced beside the
//! guard, so that a restart does not undo it. Whom to ask, and for how long, is in `recovery`.

use cairn_ledger::data::state::StateError;
use cairn_ledger::data::{checkpoint, header, records};
use cairn_ledger::hash::Hash;
use cairn_proto::v1;
use cairn_storage::{Durability, LastSigned, LogError, LogStore, Slot};
use serde::{Deserialize, Serialize};

use super::verify::CosignatureCheck;
use super::{CosignError, MemberSigner};
use crate::locked;
use crate::peers::log_throttle::ProblemKind;
use crate::types::{from_bytes, to_bytes};

/// What is known about the sign guard. It is stored, so variants keep their order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum GuardState {
    /// Nothing speaks against it.
    Complete,
    /// The disk was lost, and the member has not caught up yet.
    Recovering,
    /// The operator has vouched for it when it had the height `held`, and too few members have answered
    /// since. No later cosignature has a time before `since_ms`.
    Resumed { held: Option<u64>, since_ms: u64 },
    /// It lacks a cosignature; see [`CosignError::Older`].
    Outdated {
        held: Option<u64>,
        shown_by: u64,
        seen: u64,
    },
    /// It lacked one when the operator vouched for it; see [`CosignError::ResumedOnCopy`].
    ResumedOnCopy { shown_by: u64, seen: u64 },
}

fn malformed(_: std::io::Error) -> LogError {
    LogError::Damaged {
        place: "the state of the sign guard".to_owned(),
        detail: "the record is malformed",
    }
}

impl GuardState {
    /// Fails if the node must never sign again with this guard.
    pub(crate) fn check(self) -> Result<(), CosignError> {
        match self {
            GuardState::Outdated {
                held,
                shown_by,
                seen,
            } => Err(CosignError::Older {
                held,
                shown_by,
                seen,
            }),
            GuardState::ResumedOnCopy { shown_by, seen } => {
                Err(CosignError::ResumedOnCopy { shown_by, seen })
            }
            GuardState::Complete | GuardState::Recovering | GuardState::Resumed { .. } => Ok(()),
        }
    }

    pub(crate) fn read(log: &LogStore) -> Result<GuardState, LogError> {
        let bytes = log.get_meta(Slot::GuardState)?;
        bytes.map_or(Ok(GuardState::Complete), |bytes| {
            from_bytes(&bytes).map_err(malformed)
        })
    }

    pub(crate) fn write(self, log: &LogStore) -> Result<(), LogError> {
        let bytes = to_bytes(&self).map_err(malformed)?;
        log.put_meta(Slot::GuardState, &bytes, Durability::Synced)
    }
}

impl MemberSigner {
    pub(crate) fn guard_state(&self) -> GuardState {
        *locked(&self.guard_state)
    }

    fn update_guard_state(
        &self,
        update: impl FnOnce(GuardState) -> GuardState,
    ) -> Result<(), CosignError> {
        let state = &mut *locked(&self.guard_state);
        let next = update(*state);
        if next != *state {
            next.write(self.guard.log())?;
            *state = next;
        }
        Ok(())
    }

    /// The header in the sign guard.
    pub(crate) fn last_signed(&self) -> Option<LastSigned> {
        self.guard.held()
    }

    /// Notes that enough members know of no later cosignature.
    pub(crate) fn set_guard_complete(&self) -> Result<(), CosignError> {
        self.update_guard_state(|_| GuardState::Complete)
    }

    /// Notes that this member signs on its operator's word.
    pub(crate) fn set_guard_resumed(&self) -> Result<(), CosignError> {
        let (held, since_ms) = (
            self.guard.held().map(|held| held.height),
            self.verifier.clock.own_ms(),
        );
        self.update_guard_state(|state| match state {
            GuardState::Complete => GuardState::Resumed { held, since_ms },
            other => other,
        })
    }

    /// Keeps a clock that is set back from making new cosignatures look like forgotten ones.
    pub(super) fn note_signing_time(&self, now_ms: u64) -> Result<(), CosignError> {
        self.update_guard_state(|mut state| {
            if let GuardState::Resumed { since_ms, .. } = &mut state {
                *since_ms = now_ms.min(*since_ms);
            }
            state
        })
    }

    /// Checks the cosignatures of this node that `member` has seen. False: the answer mentions an epoch that
    /// this node does not know yet, or has an invalid one. After an error, this node must never sign again.
    pub(crate) fn check_answer(
        &self,
        member: u64,
        answer: &v1::RollbackCheckResponse,
    ) -> Result<bool, CosignError> {
        if answer.epoch > self.verifier.epochs.get().newest().epoch {
            self.verifier.epochs.request_from(member);
            return Ok(false);
        }
        for notice in answer.cosigned.iter().chain(&answer.cosigned_at_start) {
            if self.verifier.try_check(self.me, notice) != CosignatureCheck::Valid {
                if let Some(times) = self
                    .verifier
                    .log_throttle
                    .record(member, ProblemKind::Cosignature)
                {
                    tracing::warn!(
                        member,
                        times,
                        "a member sent an invalid cosignature and attributed it to this node"
                    );
                }
                return Ok(false);
            }
            self.is_known(member, notice)?;
        }
        Ok(true)
    }

    /// Checks that the sign guard includes this cosignature of this node. The guard is synced
    /// before a cosignature is sent, so a crash cannot lose it.
    pub(super) fn is_known(
        &self,
        shown_by: u64,
        notice: &v1::CosignatureNotice,
    ) -> Result<(), CosignError> {
        let signed_ms = notice
            .cosignature
            .as_ref()
            .map_or(0, |it| it.cosigned_at_ms);
        let held = match self.guard_state() {
            GuardState::Recovering => return Ok(()),
            GuardState::Resumed { held, since_ms } if signed_ms < since_ms => held,
            _ => self.guard.held().map(|held| held.height),
        };
        let seen = notice.height;
        if held >= Some(seen) {
            return Ok(());
        }
        self.update_guard_state(|state| match state {
            GuardState::Resumed { since_ms, .. } if signed_ms < since_ms => {
                GuardState::ResumedOnCopy { shown_by, seen }
            }
            _ => GuardState::Outdated {
                held,
                shown_by,
                seen,
            },
        })?;
        self.guard_state().check()
    }

    /// The hash of the header that this node has at `height`.
    pub(crate) fn hash_at(&self, height: u64) -> Result<Option<Hash>, CosignError> {
        let header = records::header_at(&*self.store, height)?;
        Ok(header.map(|header| checkpoint::header_hash(&header)))
    }

    /// Ends a recovery: the guard gets the newest checkpoint, which is at least what the lost one had.
    pub(crate) fn restore_guard(&self) -> Result<(), CosignError> {
        let height = records::tip(&*self.store)?.map_or(0, |tip| tip.last_checkpoint_height);
        let bytes = records::header_at(&*self.store, height)?.unwrap_or_default();
        let header =
            header::read(&self.verifier.chain.id, &bytes).map_err(|error| StateError::Corrupt {
                place: format!("block {height}"),
                detail: error.to_string(),
            })?;
        self.record_in_guard(header.epoch, height, &checkpoint::header_hash(&bytes))?;
        self.set_guard_complete()
    }
}
