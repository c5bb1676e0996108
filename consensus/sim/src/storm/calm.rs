//! The calm between two rounds of a storm: all faults end, and operators do what the manual says.

use std::fmt::Write as _;
use std::time::Duration;

use cairn_ledger::data::admission::Admitted;
use cairn_proto::v1;
use tokio::time::{Instant, sleep};

use super::Storm;
use super::losses::Loss;
use crate::invariants::members_catch_up::{self, Progress, WITHIN};
use crate::invariants::{Violation, erased_bytes_are_gone};

const PAUSE: Duration = Duration::from_millis(250);

impl Storm {
    /// Waits until a new document is certified on every node. With `purges`, all erasures have to be finished, too.
    pub(super) async fn calm(&mut self, purges: bool) -> Result<(), Violation> {
        let world = self.world.clone();
        world.trace.event(format_args!("calm"));
        self.commands.shutdown().await;
        // Operators often begin with a restart of everything.
        if self.rng.per_mille(400) {
            world.kill(&world.ids()).await;
        }
        self.end_faults(1_000);
        world.network.honest();
        world.network.failpoints.disarm();
        (self.omitting, self.away) = Default::default();
        let (began, mut progress, mut document) = (Instant::now(), Progress::default(), None);
        loop {
            self.tend(1_000).await?;
            self.release_former_nodes().await;
            progress.check(&world, &self.erasures)?;
            self.check_notes()?;
            if !self.handle_loss().await {
                // The next recovery needs the receipt of a document that is newer than this one's end.
                let document =
                    document.get_or_insert_with(|| world.ledger.evidence(0, self.rng.next()));
                if self.is_settled(document, purges) {
                    break;
                }
                if let Some((_, core)) = self.any_running() {
                    self.submit(core, document.clone());
                }
            }
            if began.elapsed() > WITHIN {
                return Err(Violation::of(members_catch_up::NAME, self.describe()));
            }
            sleep(PAUSE).await;
        }
        world.notes.calm_took(began.elapsed());
        world.network.observer.set_recovering(None);
        (self.loss, self.proposed) = (None, vec![self.members.clone()]);
        for id in world.ids() {
            erased_bytes_are_gone::check(&world, id);
        }
        self.check_notes()
    }

    /// Switches off the nodes that the leader neither has nor expects.
    async fn release_former_nodes(&mut self) {
        let Some(leader) = self.world.leader().filter(|id| self.is_member(*id)) else {
            return;
        };
        let prepared = self.prepared().unwrap_or_default().members;
        let Some(core) = self
            .world
            .core(leader)
            .filter(|it| it.status().raft_state == "leader")
        else {
            return;
        };
        for id in self.world.ids() {
            let is_expected = self.is_member(id) || prepared.iter().any(|it| it.raft_id == id);
            if !is_expected && !core.raft_members().1.contains(&id) {
                self.world.retire(id).await;
            }
        }
    }

    fn is_settled(&self, document: &Admitted, purges: bool) -> bool {
        let voters = vec![self.members.members.iter().map(|it| it.raft_id).collect()];
        let mut is_settled = self.world.running().len() == self.world.ids().len()
            && self.loss.is_none_or(|(_, loss)| loss == Loss::Over);
        for (_, core) in self.world.running() {
            if purges {
                core.purge_erased();
            }
            let status = core.status();
            is_settled &= core
                .entry_status(&document.id)
                .is_ok_and(|it| it.state() == v1::EntryState::Certified)
                && status.certified_height == Some(status.applied_height)
                && core.raft_members().0 == voters
                && (!purges || status.erasures.count == 0);
        }
        is_settled
    }

    fn describe(&self) -> String {
        let members = Vec::from_iter(self.members.members.iter().map(|it| it.raft_id));
        let (epoch, loss, nodes) = (self.members.epoch, self.loss, self.world.ids());
        let mut text = format!(
            "not after {WITHIN:?}; epoch {epoch} of {members:?}, nodes {nodes:?}, {loss:?}"
        );
        for (id, core) in self.world.running() {
            let (it, epoch) = (core.status(), core.epochs().borrow().newest().epoch);
            let _ = write!(
                text,
                "\n{id}: {} in term {} of {:?}, log {:?}, block {}, certified {:?}, epoch {epoch}, waiting {:?}, {:?}, \
                 {:?}, kept {:?}, unanswered {:?}, {:?}, erasing {:?}",
                it.raft_state,
                it.term,
                it.leader,
                it.last_log_index,
                it.applied_height,
                it.certified_height,
                core.waiting_epoch(),
                core.membership_status(),
                core.raft_members(),
                core.kept(),
                it.unanswered,
                it.recovery,
                it.erasures.running,
            );
        }
        text
    }
}
