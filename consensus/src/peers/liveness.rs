//! Decides whether another member is there. Every such decision uses [`Limits::liveness`].

use std::time::Duration;

/// Whether a member is there.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Liveness {
    Down,
    /// It has not had the time to answer yet. Ask again, instead of acting on this.
    Unknown,
    Up,
}

/// What depends on the decision.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Purpose {
    /// What people and clients are told. A short silence is usual: a new connection, or a busy machine.
    Report,
    /// A change of members or voters, which cannot be undone if too few run.
    Change,
    /// Handing over leadership, which pauses writes if it fails.
    Transfer,
    /// Ending a leader's lease early. A leader that runs opens a closed connection again at once.
    Lease,
}

/// What this node has seen of a member.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Evidence {
    pub(crate) connected: bool,
    /// The time since its last sign of life. `None`: there was none.
    pub(crate) silent_for: Option<Duration>,
    /// For how long this node has waited for the first one.
    pub(crate) watched_for: Duration,
}

/// The times that follow from the timing settings.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Limits {
    /// The shortest and the longest election timeout.
    pub(crate) election: (Duration, Duration),
    /// The longest round trip that works with them.
    pub(crate) round_trip: Duration,
}

impl Limits {
    pub(crate) fn liveness(&self, purpose: Purpose, evidence: Evidence) -> Liveness {
        let (limit, needs_connection) = match purpose {
            Purpose::Report => (self.election.1 * 2, false),
            Purpose::Change => (self.election.1 * 2, true),
            Purpose::Transfer => (self.election.1, true),
            // More than a heartbeat interval, and so little that it delays no election.
            Purpose::Lease => (self.election.0 * 8 / 15, false),
        };
        match evidence.silent_for {
            None if evidence.watched_for < limit => Liveness::Unknown,
            Some(silence) if silence < limit && (evidence.connected || !needs_connection) => {
                Liveness::Up
            }
            _ => Liveness::Down,
        }
    }

    /// The deadline for the answer to a short request.
    pub(crate) fn deadline(&self) -> Duration {
        (self.round_trip * 2).max(Duration::from_secs(1))
    }
}

#[cfg(test)]
mod tests {
    use super::Liveness::{Down, Unknown, Up};
    use super::Purpose::{Change, Lease, Report, Transfer};
    use super::*;
    use crate::Timing;

    const MS: Duration = Duration::from_millis(1);

    fn liveness(
        timing: &Timing,
        purpose: Purpose,
        connected: bool,
        silent_ms: Option<u32>,
        watched_ms: u32,
    ) -> Liveness {
        let (silent_for, watched_for) = (silent_ms.map(|ms| ms * MS), watched_ms * MS);
        timing.limits().liveness(
            purpose,
            Evidence {
                connected,
                silent_for,
                watched_for,
            },
        )
    }

    #[test]
    fn a_member_is_unknown_until_it_is_heard_or_its_time_has_passed() {
        for (purpose, limit, disconnected) in [
            (Report, 3_000, Up),
            (Change, 3_000, Down),
            (Transfer, 1_500, Down),
            (Lease, 400, Up),
        ] {
            for (connected, silent, watched, expected) in [
                (true, None, limit - 1, Unknown),
                (false, None, limit - 1, Unknown),
                (true, None, limit, Down),
                (true, Some(limit - 1), limit, Up),
                (true, Some(limit), 0, Down),
                (false, Some(0), limit, disconnected),
            ] {
                let found = liveness(&Timing::default(), purpose, connected, silent, watched);
                assert_eq!(
                    found, expected,
                    "{purpose:?} {connected} {silent:?} {watched}"
                );
            }
        }
    }

    #[test]
    fn a_member_is_up_between_two_heartbeats_of_any_interval() {
        for ms in [10, 150, 2_000, 60_000] {
            let timing = Timing {
                heartbeat: ms * MS,
                election: (3 * ms * MS, (3 * ms + 1) * MS),
                ..Timing::default()
            };
            for purpose in [Report, Change, Transfer, Lease] {
                assert_eq!(
                    liveness(&timing, purpose, true, Some(ms * 3 / 2), 0),
                    Up,
                    "{purpose:?} {ms}"
                );
            }
        }
    }
}
