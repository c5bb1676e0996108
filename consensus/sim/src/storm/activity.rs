//! Which mechanisms are active at a moment of a storm. What is only attempted does not count.

use std::time::Duration;

use cairn_consensus::{Core, CoreStatus};
use cairn_ledger::data::policy;
use cairn_ledger::governance::members;
use tokio::time::Instant;

use super::Storm;
use super::losses::Loss;
use crate::invariants::erased_bytes_are_gone;
use crate::mechanisms::{Mechanism, Mechanisms};
use crate::world::locked;

/// What takes only a moment, such as a kill, counts as active for about one election.
const AFTERMATH: Duration = Duration::from_secs(2);

impl Storm {
    pub(super) fn note_done(&mut self, mechanism: Mechanism) {
        self.done_at.insert(mechanism, Instant::now());
        self.world.trace.event(format_args!("done: {mechanism}"));
    }

    /// Notes the pairs that are active now, and searches the disks of nodes that have just finished a removal.
    pub(super) fn observe(&mut self) {
        let running = self.world.running().into_iter();
        let nodes: Vec<_> = running.map(|(_, core)| (core.status(), core)).collect();
        for (status, _) in &nodes {
            if status.rules.rules_version > self.edition {
                self.edition = status.rules.rules_version;
                self.note_done(Mechanism::EditionChange);
            }
        }
        let is_recent = |it| {
            self.done_at
                .get(&it)
                .is_some_and(|at| at.elapsed() <= AFTERMATH)
        };
        let active = Mechanisms::ALL
            .iter()
            .filter(|it| is_recent(*it) || self.lasts(*it, &nodes));
        self.world.notes.active(active.collect());
        for (status, _) in nodes {
            if status.erasures.count > 0 {
                self.erasing.insert(status.raft_id);
            } else if self.erasing.remove(&status.raft_id) {
                erased_bytes_are_gone::check(&self.world, status.raft_id);
            }
        }
    }

    fn lasts(&self, mechanism: Mechanism, nodes: &[(CoreStatus, Core)]) -> bool {
        let (world, loss) = (&self.world, self.loss.map(|(_, loss)| loss));
        let any = |holds: &dyn Fn(&CoreStatus, &Core) -> bool| {
            nodes.iter().any(|(it, core)| holds(it, core))
        };
        match mechanism {
            Mechanism::Partition => world.network.has_cuts(),
            Mechanism::RoughNetwork => world.network.state().network_faults.lost_per_mille > 0,
            Mechanism::WrongClock => any(&|it, _| world.clock_of(it.raft_id) != world.now_ms()),
            Mechanism::FullDisk => world.ids().into_iter().any(|id| world.is_full(id)),
            Mechanism::Outage => {
                let running = self
                    .members
                    .members
                    .iter()
                    .filter(|it| world.core(it.raft_id).is_some());
                !policy::satisfies(&self.members, &Vec::from_iter(running))
            }
            Mechanism::Damage => matches!(loss, Some(Loss::DamagedState | Loss::DamagedLog)),
            Mechanism::LostDisk => {
                matches!(loss, Some(Loss::Lost(_) | Loss::Recovering(_) | Loss::Gone))
            }
            Mechanism::Recover => any(&|it, _| it.recovery.is_some()),
            Mechanism::OmittingLeader => self.omitting.is_some() && self.omitting == world.leader(),
            Mechanism::Resume => any(&|it, _| {
                it.raft_state != "asking" && it.stopped.is_none() && !it.unanswered.is_empty()
            }),
            Mechanism::ErasureByIds | Mechanism::ErasureOfKind => any(&|it, core| {
                let accepted = self.erasures.iter().filter(|(_, id)| {
                    core.entry_status(id)
                        .is_ok_and(|it| it.height > 0 && it.reason == 0)
                });
                accepted
                    .rev()
                    .take(it.erasures.count as usize)
                    .any(|(how, _)| *how == mechanism)
            }),
            Mechanism::MemberChange => any(&|_, core| {
                let recorded = core
                    .applied_state()
                    .and_then(|state| members::newest(&state));
                let ids = recorded
                    .ok()
                    .flatten()
                    .map(|set| set.members.iter().map(|it| it.raft_id).collect());
                let (voters, all) = core.raft_members();
                !all.is_empty() && ids.is_some_and(|ids| all != ids || voters != [ids])
            }),
            Mechanism::KeyChange => {
                any(&|it, core| self.is_member(it.raft_id) && core.membership_status().has_ended())
            }
            Mechanism::EditionChange => any(&|it, _| it.rules.next.is_some()),
            Mechanism::Transfer => any(&|it, _| {
                let installed =
                    Duration::from_millis(locked(&world.nodes)[&it.raft_id].adopted.at());
                world.is_receiving(it.raft_id)
                    || (!installed.is_zero() && world.start.elapsed() <= installed + AFTERMATH)
            }),
            Mechanism::HeldPages => world.setup.page_bytes > 0,
            Mechanism::LongLog => {
                world.setup.snapshots.log_bytes > 0 && any(&|_, core| core.kept().1.is_some())
            }
            Mechanism::PowerLoss
            | Mechanism::Kill
            | Mechanism::FailedSync
            | Mechanism::OldCopy
            | Mechanism::Repair
            | Mechanism::SelfRepair
            | Mechanism::Backup
            | Mechanism::HealthCodes
            | Mechanism::Register
            | Mechanism::Compact => false,
        }
    }
}
