//! Detects at every start that a node's disks were rolled back, before the node votes or signs.
//!
//! A node cannot notice by itself that its disks are an old copy or were wiped. So before it votes,
//! acknowledges an append, starts an election or cosigns, it asks the other members for the newest
//! header that they saw it cosign, and for the newest term that they know. If one of them shows a
//! cosignature that is later than the sign guard, the node stops for good. Otherwise it votes in no
//! term that they know, because it may have voted there before. Nodes that are still asking answer,
//! too, so that all can start at the same time.
//!
//! With n members, this one included, ceil(n/2) of the others must answer. This overlaps with every
//! majority that this node was part of, because majority - 1 + ceil(n/2) > n - 1. A cosignature may have reached
//! only one member, so the rest get one more deadline to answer. What only silent members know is not
//! detected. Answers are checked in `cosign`.
//!
//! Two of three members would thus wait for the third after every restart. Under `detect_only`, the
//! operator may vouch for the disk instead ([`RollbackCheck::resume`]), and the check goes on beside Raft.
//!
//! A node that knows its files to be a copy needs the answers of all members, because a majority of copies would
//! otherwise confirm each other. Under every policy, its operator may vouch once the usual number has answered.
//!
//! The check costs a ledger with an odd number of members one tolerated failure during a restart. But nothing else
//! would enforce that operators never restore `raft/`.

use std::sync::Arc;
use std::time::Duration;

use super::lost_disk;
use super::participation::{Failure, RollbackCheck, needed};
use super::survey::Survey;
use crate::cosign::{GuardState, gossip};
use crate::stop::StopCause;

/// After this time, the log says that this node waits, and for which members.
const WARN_AFTER: Duration = Duration::from_secs(10);

/// Why the operator's word does not replace the answers of other members.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ResumeError {
    /// The node has stopped, for example because a member showed a later cosignature.
    #[error("this node has stopped taking part: {0}")]
    Stopped(String),
    /// The policy promises that no certificates conflict.
    #[error(
        "the ledger's quorum policy has no detect_only, so this node needs a response from the other members: start \
         those that are down"
    )]
    Policy,
    /// The node has no sign guard to vouch for.
    #[error(
        "this node's data directory contains no cosignature by this node, so the directory is new or was emptied: \
         check that the data disk is mounted, and start the members that are down"
    )]
    EmptyFolder,
    /// Too few members have answered.
    #[error(
        "only {answering} of {members} members respond, including this one, and a majority is needed: start another member, and run this command again"
    )]
    NoMajority {
        /// The members that have answered, and this one.
        answering: usize,
        /// All members.
        members: usize,
    },
}

impl RollbackCheck {
    /// Asks the others, and then lets the node take part, or stops it.
    pub(crate) async fn run(self: Arc<Self>) {
        let result = if self.cosigner.signer.guard_state() == GuardState::Recovering {
            lost_disk::run(&self).await
        } else {
            self.check().await
        };
        let Err(failure) = result else { return };
        let cause = match &failure {
            // This is reported elsewhere.
            Failure::RaftEnded => return,
            Failure::Cosign(error) => return gossip::stop(&self.stopped, error),
            Failure::OtherNumber { .. } => StopCause::WrongRaftId,
            Failure::Refused(_) => StopCause::RecoveryRefused,
        };
        tracing::error!("{failure}");
        self.stopped.stop(cause, failure);
    }

    async fn check(&self) -> Result<(), Failure> {
        self.cosigner.signer.guard_state().check()?;
        let mut survey = Survey::new(self);
        let (mut vouched, mut warned) = (self.vouched.subscribe(), false);
        loop {
            let (others, silent) = (survey.others(), survey.unanswered());
            // A recovering member has forgotten what it saw. It counts only if nobody else is left to ask.
            let answers = others.iter().filter_map(|id| survey.answers.get(id));
            let needed = if self.is_copy {
                others.len()
            } else {
                needed(others.len())
            };
            if silent.is_empty() || answers.filter(|answer| !answer.recovering).count() >= needed {
                break;
            }
            self.unanswered.send_replace(silent.clone());
            let waits = !*self.ready.borrow();
            if waits && *vouched.borrow_and_update() {
                tracing::warn!(
                    ?silent,
                    "the operator confirmed that this node's disk was not restored; the node votes and cosigns, and \
                     continues its rollback check"
                );
                self.cosigner.signer.set_guard_resumed()?;
                self.take_part(survey.term()).await?;
                continue;
            }
            tokio::select! {
                biased;
                answer = survey.next() => survey.answers.extend(answer?),
                _ = vouched.changed() => {}
                () = tokio::time::sleep_until(self.started + WARN_AFTER), if waits && !warned => {
                    warned = true;
                    tracing::warn!(
                        ?silent,
                        needed,
                        "too few members respond to the rollback check; this node does not vote or cosign yet"
                    );
                }
            }
        }
        let of_the_rest = async {
            while !survey.unanswered().is_empty() {
                let answer = survey.next().await?;
                survey.answers.extend(answer);
            }
            Ok::<_, Failure>(())
        };
        tokio::time::timeout(self.deadline, of_the_rest)
            .await
            .unwrap_or(Ok(()))?;
        self.cosigner.signer.set_guard_complete()?;
        let (term, took) = (survey.term(), self.started.elapsed());
        tracing::info!(
            term,
            ?took,
            "rollback check passed; this node votes and cosigns"
        );
        self.unanswered.send_replace(Vec::new());
        if *self.ready.borrow() {
            return Ok(());
        }
        self.take_part(term).await
    }

    /// Whether the operator may vouch for the disk now.
    pub(crate) fn may_resume(&self) -> Result<(), ResumeError> {
        let epochs = self.cosigner.epochs.get();
        let members = epochs.newest().members.len();
        let answering = members.saturating_sub(self.unanswered.borrow().len());
        let is_detect_only = epochs
            .newest()
            .policy
            .is_some_and(|policy| policy.detect_only);
        let has_usual_answers = answering > needed(members.saturating_sub(1));
        if !(is_detect_only || self.is_copy && has_usual_answers) {
            Err(ResumeError::Policy)
        } else if self.cosigner.signer.last_signed().is_none() || self.recovery.borrow().is_some() {
            Err(ResumeError::EmptyFolder)
        } else if 2 * answering <= members {
            Err(ResumeError::NoMajority { answering, members })
        } else {
            Ok(())
        }
    }

    /// Lets this node take part on its operator's word. Returns the members that it keeps asking.
    pub(crate) async fn resume(&self) -> Result<Vec<u64>, ResumeError> {
        let (mut ready, mut stopped) = (self.ready.subscribe(), self.stopped.subscribe());
        let vouch = async {
            // Right after a start, a member that runs must have the time to connect and to object.
            tokio::time::sleep_until(self.started + 3 * self.deadline).await;
            self.may_resume()?;
            self.vouched.send_replace(true);
            std::future::pending().await
        };
        tokio::select! {
            biased;
            _ = stopped.wait_for(Option::is_some) => {}
            _ = ready.wait_for(|ready| *ready) => {}
            refused = vouch => return refused,
        }
        match self.stopped.reason() {
            Some(reason) => Err(ResumeError::Stopped(reason)),
            None => Ok(self.unanswered.borrow().clone()),
        }
    }
}
