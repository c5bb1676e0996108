//! Timeouts and intervals of consensus.
//!
//! They affect only how soon something happens, never its result. Limits that apply uses are in the
//! genesis.

use std::time::Duration;

use openraft::{Config, ConfigError, SnapshotPolicy};

use crate::cosign::STALE_AFTER;
use crate::peers::liveness::Limits;

/// Timeouts and intervals of a node. All members should have the same.
#[derive(Debug, Clone)]
pub struct Timing {
    /// The interval of a leader's heartbeats.
    pub heartbeat: Duration,
    /// The shortest and the longest election timeout.
    ///
    /// After a message from its leader, a follower neither votes for another member nor starts an
    /// election for the longest timeout, unless the connection is closed (`leadership::lost_leader`). It starts
    /// an election after a further random time between the two. A vote, with its sync, must arrive
    /// within the shortest timeout. The default leaves room for four busy processes on two cores.
    pub election: (Duration, Duration),
    /// The deadline for sending a batch of entries to the leader and getting it queued.
    pub forward: Duration,
    /// How often an idle member renews its newest cosignature.
    pub renew: Duration,
}

impl Default for Timing {
    fn default() -> Self {
        Self {
            heartbeat: Duration::from_millis(150),
            election: (Duration::from_millis(750), Duration::from_millis(1500)),
            forward: Duration::from_secs(2),
            renew: Duration::from_secs(3),
        }
    }
}

impl Timing {
    /// The longest round trip between two members with which a leader is elected and keeps its
    /// lease.
    pub fn longest_round_trip(&self) -> Duration {
        // A vote must arrive within the shortest timeout. A third of it is left for two syncs.
        let vote = self.election.0 * 2 / 3;
        // Each heartbeat waits for the answer to the previous one, and a lease starts when the
        // answered heartbeat was sent.
        let lease = self.election.1.saturating_sub(self.heartbeat) / 2;
        vote.min(lease)
    }

    /// The times after which other members count as absent.
    pub(crate) fn limits(&self) -> Limits {
        Limits {
            election: self.election,
            round_trip: self.longest_round_trip(),
        }
    }

    /// The deadline for the answer to a heartbeat. It is longer than the longest round trip, and
    /// shorter than an election timeout, because the next heartbeat waits for it.
    pub(crate) fn heartbeat_deadline(&self) -> Duration {
        self.election.0 * 9 / 10
    }

    /// openraft's configuration.
    pub(crate) fn raft(&self, name: &str) -> Result<Config, ConfigError> {
        debug_assert!(self.renew < STALE_AFTER);
        let millis = |duration: Duration| u64::try_from(duration.as_millis()).unwrap_or(u64::MAX);
        Config {
            cluster_name: name.to_owned(),
            heartbeat_interval: millis(self.heartbeat),
            heartbeat_min_interval: None,
            election_timeout_min: millis(self.election.0),
            election_timeout_max: millis(self.election.1),
            // Off by default. Without it, a node that comes back could replace a leader that the
            // others still follow.
            enable_pre_vote: Some(true),
            // Enabled once the rollback check has passed (`recovery::rollback`).
            enable_elect: false,
            // A restarted leader must be elected again, because the first proposal of a leadership
            // requests a checkpoint.
            enable_leader_restore: Some(false),
            // A follower may deny entries that it has acknowledged: a learner that began again with an
            // empty folder, a member that recovers, or one that lies. The leader then sends them again,
            // and reports a voter (`raft::reversions`). What is committed stays so.
            allow_log_reversion: Some(true),
            // Apply makes the snapshots, and purging follows them (`snapshot`), not openraft's
            // counters.
            snapshot_policy: SnapshotPolicy::Never,
            max_in_snapshot_log_to_keep: u64::MAX,
            replication_lag_threshold: u64::MAX,
            // Appends and applies are mainly limited in bytes.
            max_payload_entries: 256,
            max_append_entries: Some(256),
            api_channel_size: Some(4096),
            notification_channel_size: Some(4096),
            state_machine_channel_size: Some(256),
            backoff: Some("50ms 100ms ...1s".to_owned()),
            ..Config::default()
        }
        .validate()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn default_settings_allow_a_round_trip_of_half_a_second() {
        let timing = Timing::default();
        assert_eq!(timing.longest_round_trip(), Duration::from_millis(500));
        assert!(timing.heartbeat_deadline() > timing.longest_round_trip());
        assert!(timing.raft("test").is_ok());
    }

    #[test]
    fn the_tightest_settings_that_a_node_takes_are_taken_by_raft() {
        for ms in 1..50 {
            let heartbeat = Duration::from_millis(ms);
            let least = heartbeat * 3;
            let timing = Timing {
                heartbeat,
                election: (least, least + Duration::from_millis(1)),
                ..Timing::default()
            };
            assert!(timing.raft("test").is_ok(), "{timing:?}");
        }
    }
}
