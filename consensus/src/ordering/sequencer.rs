//! The sequencer: makes proposals from the leader's queue.
//!
//! Each proposal becomes one Raft entry and one block. One proposal is in flight at a time, or a
//! few long ones, so blocks automatically get larger under load. While many clients submit entries, the
//! sequencer also waits for more before it proposes (`collect`). A proposal requests a checkpoint in these cases:
//!
//! - The last checkpoint is certified, and a client waits for a certificate or some time has
//!   passed.
//! - The last checkpoint has had no certificate for a second.
//! - It is the first one of a leadership.
//! - It is long, a client waits for a certificate, and the queue is empty after it.
//! - It is empty. Empty proposals are made only on an idle ledger: to certify committed entries, when
//!   the rules wait for a block, for example because a lottery's contributions have closed, and so that
//!   nodes can make a snapshot after an erasure.
//!
//! If too much is committed without a certificate, nothing is proposed, and new entries are
//! rejected. Apply decides which blocks *must* be checkpoints.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use cairn_ledger::chain::Chain;
use cairn_ledger::edition;
use cairn_ledger::engine::apply;
use cairn_ledger::hash::Hash;
use cairn_proto::v1;
use futures::stream::{FuturesUnordered, StreamExt};
use openraft::async_runtime::watch::WatchReceiver as _;
use openraft::impls::ProgressResponder;
use prost::Message as _;
use tokio::time::Instant;

use crate::cosign::Certifier;
use crate::ledger_state::LedgerState;
use crate::network::Clock;
use crate::ordering::collect::Collector;
use crate::pending::queue::{LONG_PROPOSAL, Queue, Queued};
use crate::raft::commit_notice::CommitNotices;
use crate::raft::handle::{Leadership, RaftHandle};
use crate::raft::log_hashes::LogHashes;
use crate::snapshot::Snapshots;
use crate::types::Payload;

/// The most proposals in flight. With only one, the disk would be idle during apply. While one is
/// in flight, only long ones are added: the fixed cost of a block is that of ten entries, so it is
/// better to collect short ones.
pub(crate) const MAX_IN_FLIGHT: usize = 3;
/// How long the queue must be empty before an empty checkpoint certifies the last blocks.
const IDLE_BEFORE_CHECKPOINT: Duration = Duration::from_millis(20);
/// The time between two checkpoints while no client waits for a certificate. To make, sign and
/// verify a checkpoint costs more than the rest of a small block. Reads are older by as much.
const BETWEEN_CHECKPOINTS: Duration = Duration::from_millis(250);
/// If a checkpoint has no certificate after this time, a later block requests another one, because
/// members that restarted meanwhile sign only the newest.
const CHECKPOINT_RETRY_AFTER: Duration = Duration::from_secs(1);
/// The pause after a proposal that Raft rejected, for example because the leader's lease had
/// expired.
const PAUSE_AFTER_FAILURE: Duration = Duration::from_millis(50);
/// The bytes of a proposal beside its entries: timestamp, flag, certificate.
const PROPOSAL_OVERHEAD: usize = 4096;
/// The result of a proposal, committed or not.
struct Done {
    entries: Vec<Queued>,
    checkpoint: bool,
    committed: bool,
}

/// The task that makes proposals from the queue.
pub(crate) struct Sequencer {
    pub(crate) chain: Arc<Chain>,
    pub(crate) raft: RaftHandle,
    pub(crate) queue: Arc<Queue>,
    pub(crate) certifier: Arc<Certifier>,
    pub(crate) ledger: Arc<LedgerState>,
    pub(crate) snapshots: Arc<Snapshots>,
    pub(crate) clock: Arc<dyn Clock>,
    pub(crate) hashes: Arc<LogHashes>,
    pub(crate) notices: CommitNotices,
    pub(crate) max_entries: usize,
    pub(crate) max_bytes: usize,
}

/// What this leader has proposed in its current term.
#[derive(Default)]
struct LeaderTerm {
    term: Option<u64>,
    last_checkpoint: Option<Instant>,
    checkpoints_in_flight: usize,
    /// Whether a client waits for the certificate of an entry that no checkpoint covers yet.
    awaited: bool,
    last_proposal: Option<Instant>,
    collector: Collector,
    /// The height and time of the newest certificate in a proposal.
    certificate: (u64, u64),
    /// A certified header, and the time from which the rules need another block after it.
    wanted_at: Option<(Hash, Option<u64>)>,
}

impl Sequencer {
    /// Runs until the runtime ends.
    pub(crate) async fn run(self, mut leadership: tokio::sync::watch::Receiver<Leadership>) {
        let mut certified = self.certifier.certified();
        let mut in_flight = FuturesUnordered::new();
        let mut leader_term = LeaderTerm::default();
        let mut hold_until = Instant::now();
        loop {
            let now = leadership.borrow_and_update().clone();
            let term = now.leading.then_some(now.term);
            if term != leader_term.term {
                self.queue.open_for(term);
                leader_term = LeaderTerm {
                    term,
                    checkpoints_in_flight: leader_term.checkpoints_in_flight,
                    ..LeaderTerm::default()
                };
            }
            let hold = hold_until.saturating_duration_since(Instant::now());
            let mut pause = (!hold.is_zero()).then_some(hold);
            if pause.is_none() && in_flight.is_empty() {
                let (entries, bytes) = (self.queue.len(), self.queue.bytes());
                pause = leader_term.collector.pause(entries, bytes, Instant::now());
            }
            let has_room = |in_flight: usize| match in_flight {
                0 => true,
                _ => in_flight < MAX_IN_FLIGHT && self.queue.bytes() >= LONG_PROPOSAL,
            };
            while pause.is_none() && leader_term.term.is_some() && has_room(in_flight.len()) {
                let entries = if self.certifier.progress().tail_too_long() {
                    Vec::new()
                } else {
                    let room = self.max_bytes.saturating_sub(PROPOSAL_OVERHEAD);
                    self.queue.take(self.max_entries, room)
                };
                if entries.is_empty() {
                    match self.empty_checkpoint_due(&mut leader_term, in_flight.is_empty()) {
                        Due::Never => break,
                        Due::In(wait) => {
                            pause = Some(wait);
                            break;
                        }
                        Due::Now => {}
                    }
                }
                match self
                    .propose(&mut leader_term, entries, in_flight.len())
                    .await
                {
                    Some(done) => in_flight.push(done),
                    None => return,
                }
            }
            let pause = pause.unwrap_or(CHECKPOINT_RETRY_AFTER);
            tokio::select! {
                biased;
                changed = leadership.changed() => if changed.is_err() { return },
                Some(Done { entries, checkpoint, committed }) = in_flight.next() => {
                    leader_term.checkpoints_in_flight -= usize::from(checkpoint);
                    if committed {
                        leader_term.collector.committed(entries.len());
                        self.queue.done(&entries);
                    } else {
                        self.queue.put_back(entries);
                        hold_until = Instant::now() + PAUSE_AFTER_FAILURE;
                    }
                }
                changed = certified.changed() => if changed.is_err() { return },
                () = self.queue.wake.notified() => {}
                () = tokio::time::sleep(pause) => {}
            }
        }
    }

    /// When the rules need another block, according to the certified state.
    fn block_for_rules(&self, leader_term: &mut LeaderTerm) -> Due {
        let Some(view) = self.ledger.view() else {
            return Due::Never;
        };
        let checkpoint = view.checkpoint();
        // Before edition 5, the leader may run an older version, which does not make these blocks.
        // Offices must not rely on behaviour that depends on which node is the leader.
        if !edition::BLOCKS_ON_DEMAND.is_in(checkpoint.header().rules_version) {
            return Due::Never;
        }
        let wanted_at = match leader_term.wanted_at {
            Some((header, at)) if header == checkpoint.header_hash() => at,
            _ => match apply::block_wanted_at(&self.chain, &*view, checkpoint.header()) {
                Ok(at) => {
                    leader_term
                        .wanted_at
                        .insert((checkpoint.header_hash(), at))
                        .1
                }
                // Apply reads the same values, and stops the node if that fails.
                Err(_) => None,
            },
        };
        match wanted_at.map(|at_ms| at_ms.saturating_sub(self.clock.now_ms())) {
            None => Due::Never,
            Some(0) => Due::Now,
            // The clock can be corrected meanwhile.
            Some(wait_ms) => Due::In(Duration::from_millis(wait_ms).min(CHECKPOINT_RETRY_AFTER)),
        }
    }

    /// Whether some node may wait for a block. To finish an erasure, a node makes a snapshot, which is
    /// not possible after a change of voters, until the next block.
    fn block_for_snapshots(&self) -> bool {
        let Some(view) = self
            .ledger
            .view()
            .filter(|_| self.snapshots.erasures.has_any())
        else {
            return false;
        };
        let voters = self
            .raft
            .metrics()
            .borrow_watched()
            .membership_config
            .clone();
        let changed = voters.log_id().map(|changed| changed.index);
        changed > Some(view.checkpoint().header().raft_index)
    }

    /// When to propose an empty checkpoint: for blocks that no checkpoint covers, or for the rules. Those
    /// for the rules wait for each other's certificates, so that they cannot pile up.
    fn empty_checkpoint_due(&self, leader_term: &mut LeaderTerm, nothing_in_flight: bool) -> Due {
        let progress = self.certifier.progress();
        if !nothing_in_flight || !(progress.uncovered() || progress.settled()) {
            return Due::Never;
        }
        if !progress.uncovered() && !self.block_for_snapshots() {
            match self.block_for_rules(leader_term) {
                Due::Now => {}
                later => return later,
            }
        }
        if progress.changing.is_some() && !progress.settled() {
            // A membership change must be certified before the next checkpoint.
            return Due::Never;
        }
        let since = |at: Option<Instant>| at.map_or(Duration::MAX, |at| at.elapsed());
        let idle = match leader_term.awaited {
            true => Duration::ZERO,
            false => IDLE_BEFORE_CHECKPOINT.saturating_sub(since(leader_term.last_proposal)),
        };
        let again = if progress.settled() {
            Duration::ZERO
        } else {
            CHECKPOINT_RETRY_AFTER.saturating_sub(since(leader_term.last_checkpoint))
        };
        match idle.max(again) {
            Duration::ZERO => Due::Now,
            wait => Due::In(wait),
        }
    }

    fn wants_checkpoint(&self, leader_term: &LeaderTerm, entries: &[Queued]) -> bool {
        let first = leader_term.last_proposal.is_none();
        let bytes: usize = entries.iter().map(|(_, entry)| entry.bytes).sum();
        let none_within = |time| {
            leader_term
                .last_checkpoint
                .is_none_or(|at| at.elapsed() >= time)
        };
        let awaited = leader_term.awaited || entries.iter().any(|(_, entry)| entry.awaited);
        // This costs little compared with applying it, and saves the client a round for an empty block.
        let ends_long = awaited && bytes >= LONG_PROPOSAL && self.queue.len() == 0;
        let due =
            self.certifier.progress().settled() && (awaited || none_within(BETWEEN_CHECKPOINTS));
        first
            || entries.is_empty()
            || ends_long
            || (leader_term.checkpoints_in_flight == 0
                && (due || none_within(CHECKPOINT_RETRY_AFTER)))
    }

    /// Gives one proposal to Raft. `None`: Raft has stopped.
    async fn propose(
        &self,
        leader_term: &mut LeaderTerm,
        entries: Vec<Queued>,
        in_flight: usize,
    ) -> Option<impl Future<Output = Done> + use<>> {
        let checkpoint = self.wants_checkpoint(leader_term, &entries);
        let followers_wait = checkpoint || entries.iter().any(|(_, entry)| entry.forwarded);
        self.notices.proposed(followers_wait, in_flight);
        let newest = self.certifier.certified().borrow().clone();
        let certificate = newest.and_then(|newest| {
            let mark = (newest.header().height, newest.latest_as_of_ms());
            // The certificate of a membership change is repeated until it is in the chain, because
            // an earlier proposal with it may have been lost.
            let awaited = self.certifier.progress().changing == Some(mark.0);
            (mark > leader_term.certificate || awaited).then(|| {
                leader_term.certificate = mark;
                newest.to_proto()
            })
        });
        let proposal = v1::Proposal {
            // If this is earlier than the time of the previous block, apply uses that one.
            timestamp_ms: self.clock.now_ms(),
            checkpoint,
            certificate,
            entries: entries
                .iter()
                .map(|(_, e)| e.admitted.signed.clone())
                .collect(),
            built_on: self.hashes.newest().map(|(log_index, hash)| v1::BuiltOn {
                log_index,
                hash: hash.to_bytes(),
            }),
            restart: None,
        };
        let bytes = Bytes::from(proposal.encode_to_vec());
        let (responder, answer) = ProgressResponder::complete_only();
        // A proposal that was made in this term must not be appended in a later one.
        let write = self.raft.write(Payload(bytes)).responder(responder);
        let sent = write.with_leader(leader_term.term.unwrap_or(0)).await;
        if let Err(error) = sent {
            tracing::error!(%error, "Raft has stopped, so the sequencer stops");
            return None;
        }
        let now = Instant::now();
        leader_term.last_proposal = Some(now);
        leader_term.collector.proposed(now);
        leader_term.awaited |= entries.iter().any(|(_, entry)| entry.awaited);
        if checkpoint {
            leader_term.awaited = false;
            leader_term.last_checkpoint = Some(now);
            leader_term.checkpoints_in_flight += 1;
        }
        Some(async move {
            let answer = answer.await;
            match &answer {
                Ok(Ok(_)) => {}
                Ok(Err(error)) => {
                    tracing::debug!(%error, "a proposal was not committed on this node")
                }
                Err(_) => tracing::info!("Raft stopped before a proposal was applied"),
            }
            Done {
                entries,
                checkpoint,
                committed: matches!(answer, Ok(Ok(_))),
            }
        })
    }
}

enum Due {
    Now,
    In(Duration),
    Never,
}

/// The timestamp of a proposal. It is the first field, so this does not decode the entries.
pub(crate) fn timestamp_of(proposal: &[u8]) -> u64 {
    const TIMESTAMP_TAG: u8 = 1 << 3;
    match proposal.split_first() {
        Some((&TIMESTAMP_TAG, mut rest)) => {
            prost::encoding::decode_varint(&mut rest).unwrap_or(u64::MAX)
        }
        _ => 0,
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn a_proposals_time_is_read_without_its_entries() {
        let mut proposal = v1::Proposal {
            timestamp_ms: 1_700_000_000_123,
            checkpoint: true,
            ..v1::Proposal::default()
        };
        assert_eq!(timestamp_of(&proposal.encode_to_vec()), 1_700_000_000_123);
        proposal.timestamp_ms = 0;
        assert_eq!(timestamp_of(&proposal.encode_to_vec()), 0);
        assert_eq!(
            timestamp_of(&[8, 255, 255]),
            u64::MAX,
            "damaged is never early"
        );
    }
}
