//! The faults of a storm that end by themselves.

use std::collections::BTreeSet;
use std::time::Duration;

use tokio::time::Instant;

use super::Storm;
use crate::failpoints::{CrashPoint, Failpoint};
use crate::mechanisms::Mechanism;
use crate::network::NetworkFaults;
use crate::scenarios::omission::{Omission, omit};

impl Storm {
    /// Any node, and the leader more often.
    pub(super) fn any_node(&self) -> u64 {
        let all = self.world.ids();
        let leader = self
            .world
            .leader()
            .filter(|id| all.contains(id) && self.rng.per_mille(250));
        leader.unwrap_or(*self.rng.pick(&all).unwrap())
    }

    /// Mostly one node, sometimes several or all.
    fn some_nodes(&self) -> Vec<u64> {
        let mut all = self.world.ids();
        match self.rng.between(0, 5) {
            0 => {}
            1 => all.retain(|_| self.rng.per_mille(500)),
            _ => all = vec![self.any_node()],
        }
        all
    }

    pub(super) async fn power_loss(&self) -> Option<()> {
        let (node, point) = match self.rng.between(0, 5) {
            0 => (Some(self.any_node()), CrashPoint::Cosigning),
            // On any node, because installs are rare.
            1 => (None, *self.rng.pick(&CrashPoint::INSTALL)?),
            _ => {
                self.world
                    .crash(&self.some_nodes(), self.rng.per_mille(500))
                    .await;
                return Some(());
            }
        };
        self.world.network.failpoints.set(Failpoint { node, point });
        None
    }

    pub(super) async fn kill(&self) -> Option<()> {
        self.world.kill(&self.some_nodes()).await;
        Some(())
    }

    pub(super) async fn interrupt_transfer(&self) -> Option<()> {
        let id = self
            .world
            .ids()
            .into_iter()
            .find(|id| self.world.is_receiving(*id))?;
        self.world.kill(&[id]).await;
        Some(())
    }

    pub(super) fn partition(&self) {
        let (network, side) = (&self.world.network, BTreeSet::from_iter(self.some_nodes()));
        let one_way = self.rng.per_mille(400).then(|| self.any_node());
        self.world
            .trace
            .event(format_args!("cut off {side:?}, one way to {one_way:?}"));
        match one_way {
            Some(to) => side.iter().for_each(|from| network.cut_one_way(*from, to)),
            None => network.partition(&side, &self.world.ids()),
        }
    }

    pub(super) fn wrong_clock(&self) {
        // At most half of the clocks jump by a day. If more do, the others cannot tell which are wrong.
        let may_shrink = self.mechanisms.has(Mechanism::MemberChange);
        let last = if may_shrink {
            2
        } else {
            1 + self.world.setup.members / 2
        };
        let id = self.any_node();
        let skew_ms = match self.rng.between(0, 5) {
            0 if (2..=last).contains(&id) => 86_400_000,
            1 if (2..=last).contains(&id) => -86_400_000,
            _ => self.rng.between(0, 1_500).cast_signed() - 750,
        };
        self.world.set_skew(id, skew_ms);
    }

    /// Keeps one more node down for a long time.
    pub(super) async fn stay_away(&mut self) {
        let now = Instant::now();
        self.away.retain(|_, until| *until > now);
        // While a majority runs, the outage has entries that are committed and not certified.
        if 2 * (self.away.len() + 1) < self.members.members.len() || self.rng.per_mille(200) {
            let id = self.any_node();
            self.away
                .insert(id, now + Duration::from_secs(self.rng.between(3, 20)));
            self.world.kill(&[id]).await;
        }
    }

    /// Lets the leader leave an entry out, until the calm.
    pub(super) fn omit(&mut self) -> Option<()> {
        let leader = self.world.leader().filter(|_| self.omitting.is_none())?;
        let (_, core) = self.any_running().filter(|(id, _)| *id != leader)?;
        let entry = self.world.ledger.evidence(0, self.rng.next());
        let omission = *self.rng.pick(&Omission::ALL)?;
        self.world
            .network
            .tamper_messages(omit(&[leader], &entry, omission));
        self.omitting = Some(leader);
        self.submit(core, entry);
        Some(())
    }

    /// Ends each lasting fault with this chance in 1,000.
    pub(super) fn end_faults(&self, chance: u64) {
        let (world, ends) = (&self.world, || self.rng.per_mille(chance));
        if ends() {
            world.network.heal();
        }
        if ends() {
            world.network.set_network_faults(NetworkFaults::FAIR);
        }
        for id in world.ids() {
            if world.is_full(id) && ends() {
                world.set_full(id, false);
            }
            if world.clock_of(id) != world.now_ms() && ends() && ends() {
                world.set_skew(id, 0);
            }
        }
    }
}
