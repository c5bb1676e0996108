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
//! majority that this node was part of, because majority - 1 + ceil(n/2) > n - 1. One case is not
//! detected: a vote or cosignature that reached only members that are down now. Answers are checked
//! in `cosign`.
//!
//! The answers also say under which `raft_id` the others know this node's network key. A node with
//! another `raft_id` stops: it would acknowledge entries as one member, and cosign as none.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use cairn_proto::v1;
use futures::stream::{FuturesUnordered, StreamExt};
use openraft::async_runtime::watch::WatchReceiver as _;
use prost::Message as _;
use tokio::sync::watch;
use tokio::time::Instant;

use crate::cosign::{CosignError, Cosigner, RollbackVerdict, gossip, others};
use crate::network::{Lane, Network};
use crate::peers::message_checks::MessageChecks;
use crate::peers::request_kind::RequestKind;
use crate::raft::handle::{RaftHandle, vote_for_nobody};
use crate::stop::{StopCause, StopSignal};
use crate::types::place_of;

/// The deadline for an answer, after which the member is asked again.
const DEADLINE: Duration = Duration::from_secs(1);
/// The pause before a member is asked again.
const RETRY_INTERVAL: Duration = Duration::from_millis(100);
/// After this time, the log says that this node waits, and for which members.
const WARN_AFTER: Duration = Duration::from_secs(10);

/// Asks the other members what this node voted for and signed.
pub(crate) struct RollbackCheck {
    pub(crate) checks: MessageChecks,
    pub(crate) raft: RaftHandle,
    pub(crate) cosigner: Arc<Cosigner>,
    pub(crate) network: Arc<dyn Network>,
    pub(crate) ready: watch::Sender<bool>,
    pub(crate) stopped: StopSignal,
}

/// What enough members have answered.
enum Answers {
    /// The highest term that they know.
    Term(u64),
    /// They know this node under this `raft_id`, which differs from its own.
    OtherNumber(u64),
}

/// How many of `others` must answer.
fn needed(others: usize) -> usize {
    match others {
        0 => 0,
        others => (others + 1).div_ceil(2),
    }
}

impl RollbackCheck {
    /// Asks the others, and then lets the node take part, or stops it.
    pub(crate) async fn run(self) {
        let started = Instant::now();
        let term = match self.ask().await {
            Ok(Answers::Term(term)) => term,
            Ok(Answers::OtherNumber(known)) => {
                let me = self.checks.me;
                let reason = format!(
                    "the members know this node's network key as that of member {known}, not {me}: set \
                     raft_id = {known}, and start it with an empty data folder"
                );
                tracing::error!("{reason}");
                self.stopped.stop(StopCause::WrongRaftId, reason);
                return;
            }
            Err(error) => return gossip::stop(&self.stopped, &error),
        };
        // After a restart with new members, the Raft log continues, but no member knows its earlier
        // terms.
        let last = self.raft.metrics().borrow_watched().last_applied;
        let term = term.max(last.map_or(0, |last| place_of(&last).term));
        if !vote_for_nobody(&self.raft, term).await {
            return;
        }
        if let Err(error) = self.cosigner.begin() {
            return gossip::stop(&self.stopped, &error);
        }
        let took = started.elapsed();
        tracing::info!(
            term,
            ?took,
            "rollback check passed; this node votes and cosigns"
        );
        self.ready.send_replace(true);
        self.raft.runtime_config().elect(true);
    }

    /// Waits until enough others have answered.
    async fn ask(&self) -> Result<Answers, CosignError> {
        let mut epochs = self.cosigner.epochs();
        let (mut terms, mut disagreeing) = (BTreeMap::new(), BTreeSet::new());
        let (started, mut warned) = (Instant::now(), false);
        loop {
            let others: BTreeSet<u64> = {
                let known = epochs.borrow_and_update();
                others(&known, self.checks.me).collect()
            };
            let silent = others.iter().filter(|id| !terms.contains_key(*id));
            let mut asked: FuturesUnordered<_> =
                silent.map(|id| self.answer_of(*id, None)).collect();
            loop {
                let silent: Vec<u64> = others
                    .iter()
                    .copied()
                    .filter(|id| !terms.contains_key(id))
                    .collect();
                let needed = needed(others.len());
                if others.len() - silent.len() >= needed {
                    return Ok(Answers::Term(terms.values().copied().max().unwrap_or(0)));
                }
                tokio::select! {
                    biased;
                    Some((member, answer)) = asked.next() => {
                        if ![0, self.checks.me].contains(&answer.raft_id) {
                            // One member alone cannot stop this node by a false answer.
                            disagreeing.insert(member);
                            if disagreeing.len() >= needed {
                                return Ok(Answers::OtherNumber(answer.raft_id));
                            }
                            asked.push(self.answer_of(member, Some(RETRY_INTERVAL)));
                        } else if self.cosigner.rollback_verdict(member, &answer)? == RollbackVerdict::Known {
                            terms.insert(member, answer.term);
                        } else {
                            // The pause keeps a member that repeats such an answer from keeping
                            // this node busy.
                            asked.push(self.answer_of(member, Some(RETRY_INTERVAL)));
                        }
                    }
                    // The members have changed, so the new ones must be asked.
                    changed = epochs.changed() => match changed {
                        Ok(()) => break,
                        Err(_) => std::future::pending().await,
                    },
                    () = tokio::time::sleep_until(started + WARN_AFTER), if !warned => {
                        warned = true;
                        tracing::warn!(
                            ?silent,
                            needed,
                            "too few members answer the rollback check; this node does not vote or cosign yet"
                        );
                    }
                }
            }
        }
    }

    async fn answer_of(
        &self,
        member: u64,
        after: Option<Duration>,
    ) -> (u64, v1::RollbackCheckResponse) {
        if let Some(pause) = after {
            tokio::time::sleep(pause).await;
        }
        let request =
            RequestKind::RollbackCheck.frame(&v1::RollbackCheckRequest {}.encode_to_vec());
        loop {
            let call = self.network.call(member, Lane::Control, request.clone());
            if let Ok(Ok(answer)) = tokio::time::timeout(DEADLINE, call).await
                && let Ok(answer) = v1::RollbackCheckResponse::decode(answer)
                && self.checks.bounds().term(answer.term).is_ok()
            {
                return (member, answer);
            }
            tokio::time::sleep(RETRY_INTERVAL).await;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn whoever_is_asked_overlaps_with_every_majority_that_this_node_was_part_of() {
        assert_eq!(needed(0), 0, "alone, there is nobody to ask");
        for others in 1..20 {
            let members = others + 1;
            let majority = members / 2 + 1;
            assert!(2 * majority > members, "{members}");
            assert!(majority - 1 + needed(others) > others, "{members}");
            assert!(needed(others) <= others, "{members}");
        }
    }
}
