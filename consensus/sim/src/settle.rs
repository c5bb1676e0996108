//! The end of every scenario: removes all faults. All undamaged nodes must then agree and certify
//! within a limited time.

use std::collections::BTreeSet;
use std::fmt::Write as _;
use std::time::Duration;

use tokio::time::Instant;

use crate::invariants::Violation;
use crate::network::NetworkFaults;
use crate::world::World;

/// Many times longer than any election, snapshot or pause in the scenarios.
const TIMEOUT: Duration = Duration::from_secs(120);
/// The pause between two checks.
const PAUSE: Duration = Duration::from_millis(100);
const NAME: &str = "a_healed_cluster_settles";

impl World {
    /// Restarts everything, and waits until all nodes agree and all blocks are certified. A node
    /// with a damaged record may stay down.
    pub async fn settle(&self) -> Result<(), Violation> {
        self.network.heal();
        self.network.set_network_faults(NetworkFaults::FAIR);
        self.network.failpoints.disarm();
        for id in self.ids() {
            self.set_skew(id, 0);
            self.set_full(id, false);
        }
        let deadline = Instant::now() + TIMEOUT;
        self.bring_back().await?;
        // One more entry is submitted. Entries of earlier terms are committed only together with
        // one of the leader's own term.
        let last = self.ledger.evidence(u64::MAX, self.rng.next());
        while !self.record(&last).await && Instant::now() < deadline {
            self.bring_back().await?;
            tokio::time::sleep(PAUSE).await;
        }
        loop {
            self.bring_back().await?;
            let mut report = String::new();
            let mut ends = BTreeSet::new();
            let mut settled = true;
            let mut members = BTreeSet::new();
            for (id, core) in self.running() {
                let status = core.status();
                let _ = writeln!(report, "{id}: {status:?}");
                settled &= status.certified_height == Some(status.applied_height);
                settled &= core
                    .view()
                    .is_some_and(|v| v.height() == status.applied_height);
                ends.insert((status.applied_height, status.last_log_index));
                members.insert(core.raft_members());
            }
            // With the same log and state, all nodes must also have the same Raft configuration.
            if settled && ends.len() == 1 && members.len() == 1 {
                self.trace.event(format_args!("settled {ends:?}"));
                return Ok(());
            }
            if Instant::now() > deadline {
                return Err(Violation::of(
                    NAME,
                    format!("not after {TIMEOUT:?}, Raft's members {members:?}:\n{report}"),
                ));
            }
            tokio::time::sleep(PAUSE).await;
        }
    }

    /// Restarts nodes that are down, or that stopped because of a fault that is over.
    async fn bring_back(&self) -> Result<(), Violation> {
        self.reap().await;
        for id in self.ids() {
            self.try_start(id).await?;
        }
        Ok(())
    }
}
