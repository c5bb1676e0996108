//! Keeps a node from voting and signing until `rollback` or `lost_disk` lets it take part.

use std::sync::Arc;
use std::time::Duration;

use cairn_ledger::governance::epochs::NodeKeys;
use openraft::async_runtime::watch::WatchReceiver as _;
use tokio::sync::watch;
use tokio::time::Instant;

use super::progress::Recovery;
use crate::cosign::{CosignError, Cosigner};
use crate::network::Network;
use crate::peers::message_checks::MessageChecks;
use crate::raft::handle::{RaftHandle, vote_for_nobody};
use crate::stop::StopSignal;
use crate::types::place_of;

/// Decides when this node may vote and sign.
pub(crate) struct RollbackCheck {
    pub(crate) checks: MessageChecks,
    pub(crate) node_keys: NodeKeys,
    pub(crate) raft: RaftHandle,
    pub(crate) cosigner: Arc<Cosigner>,
    pub(crate) network: Arc<dyn Network>,
    /// The deadline for an answer, after which the member is asked again.
    pub(crate) deadline: Duration,
    pub(crate) ready: watch::Sender<bool>,
    pub(crate) stopped: StopSignal,
    pub(crate) started: Instant,
    /// The members that the check waits for. It is empty once the check has passed.
    pub(crate) unanswered: watch::Sender<Vec<u64>>,
    /// Whether the files are known to be a copy, which may or may not be an old one.
    pub(crate) is_copy: bool,
    /// Whether the operator has vouched for the disk.
    pub(crate) vouched: watch::Sender<bool>,
    /// The step of a return after a lost disk.
    pub(crate) recovery: watch::Sender<Option<Recovery>>,
}

/// Why this node will not take part.
#[derive(Debug, thiserror::Error)]
pub(super) enum Failure {
    #[error(transparent)]
    Cosign(#[from] CosignError),
    #[error(
        "the members know this node's network key as that of member {known}, not {me}: remove raft_id from its \
         settings, or set raft_id = {known}, and start it with an empty data directory"
    )]
    OtherNumber { me: u64, known: u64 },
    #[error("{0}")]
    Refused(String),
    #[error("Raft has stopped")]
    RaftEnded,
}

/// How many of `others` must answer.
pub(super) fn needed(others: usize) -> usize {
    match others {
        0 => 0,
        others => (others + 1).div_ceil(2),
    }
}

impl RollbackCheck {
    /// Makes this node vote in no term up to `term`, and follow no leader of an earlier one.
    pub(super) async fn skip_terms(&self, term: u64) -> Result<(), Failure> {
        // After a restart with new members, the Raft log continues, but no member knows its earlier
        // terms.
        let last = self.raft.metrics().borrow_watched().last_applied;
        let term = term.max(last.map_or(0, |last| place_of(&last).term));
        let voted = vote_for_nobody(&self.raft, term).await;
        voted.then_some(()).ok_or(Failure::RaftEnded)
    }

    /// Lets this node sign, and vote after `term`.
    pub(super) async fn take_part(&self, term: u64) -> Result<(), Failure> {
        self.skip_terms(term).await?;
        self.cosigner.begin()?;
        self.ready.send_replace(true);
        self.raft.runtime_config().elect(true);
        Ok(())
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
