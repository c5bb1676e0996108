//! What operators do in a storm: they start and retire nodes, change their keys, and run the node's commands.

use std::sync::Arc;
use std::time::Duration;

use cairn_consensus::recovery::backup::{self, StageError};
use cairn_consensus::recovery::fsck;
use cairn_consensus::recovery::stopped::Stopped;
use cairn_consensus::{Core, DataError, Meter, StartError, StopCause};
use cairn_ledger::governance::epochs::{MembershipStatus, NodeKeys};
use cairn_ledger::governance::members;
use cairn_proto::v1;
use cairn_storage::{DatabaseVersions as _, Disk as _, SimDatabaseVersions, StateStore};
use tokio::time::{Instant, timeout};

use super::Storm;
use super::losses::Loss;
use crate::fixture::Ledger;
use crate::folders;
use crate::invariants::{Violation, an_old_copy_stops, erased_bytes_are_gone};
use crate::mechanisms::Mechanism;
use crate::notes::Mark;
use crate::world::{World, locked};

const BACKUP: &str = "a_backup_can_be_made_and_restored";

/// Whether a node continues with the keys that are `listed` for it. One that knows of the change decides that itself.
/// Otherwise its operator replaces the key files.
async fn may_switch(world: &World, listed: &v1::Member) -> bool {
    let decides = |core: &Core| {
        let is_listed = core.epochs().borrow().newest().members.contains(listed);
        let is_replaced = matches!(
            core.membership_status(),
            MembershipStatus::KeysReplaced { .. }
        );
        is_listed && is_replaced && core.stop_signal().cause().is_none()
    };
    let Some(core) = world.core(listed.raft_id).filter(decides) else {
        return true;
    };
    let next = NodeKeys {
        raft_id: listed.raft_id,
        cosign_key: listed.cosign_key[..].try_into().unwrap(),
        peer_id: listed.peer_id.clone(),
    };
    let is_due = timeout(Duration::from_secs(4), core.may_switch_keys(&next)).await == Ok(true);
    if is_due {
        world.notes.mark(Mark::KeysSwitched);
    }
    is_due
}

impl Storm {
    /// Looks after each node with this chance in 1,000.
    pub(super) async fn tend(&mut self, chance: u64) -> Result<(), Violation> {
        let world = self.world.clone();
        while self.commands.try_join_next().is_some() {}
        for (_, core) in world.running() {
            let epochs = core.epochs().borrow().clone();
            if epochs.newest().epoch > self.members.epoch {
                self.members = epochs.newest().clone();
            }
            if self.mechanisms.has(Mechanism::Resume) && core.status().can_resume {
                self.commands
                    .spawn(async move { drop(core.resume().await) });
            }
        }
        self.follow_loss().await;
        self.follow_repair().await;
        // A node that damage has stopped keeps running, and repairs itself.
        if self.rng.per_mille(chance) {
            world.reap_except(&self.repairing()).await;
        }
        let prepared = self.prepared().unwrap_or_default().members;
        for member in self.members.members.iter().chain(&prepared) {
            let id = member.raft_id;
            if !world.ids().contains(&id) && !self.retired.contains(&id) {
                world.add(id);
                world.set_keys(id, Ledger::keys_of(member));
            }
        }
        for id in world.ids() {
            let is_away = self
                .away
                .get(&id)
                .is_some_and(|until| until.elapsed().is_zero());
            let has_no_disk = matches!(self.loss, Some((lost, Loss::Lost(_))) if lost == id);
            if !is_away && !has_no_disk && self.rng.per_mille(chance) {
                self.keep_running(id).await?;
            }
        }
        Ok(())
    }

    /// Starts the node if it is down, or if the members have certified other keys for it.
    async fn keep_running(&mut self, id: u64) -> Result<(), Violation> {
        let world = self.world.clone();
        let listed = self.members.members.iter().find(|it| it.raft_id == id);
        if let Some(listed) = listed
            && may_switch(&world, listed).await
            && world.set_keys(id, Ledger::keys_of(listed))
        {
            world.kill(&[id]).await;
            self.note_done(Mechanism::KeyChange);
        }
        if world.core(id).is_some() {
            return Ok(());
        }
        if matches!(self.loss, Some((lost, Loss::Recovering(_))) if lost == id) {
            world.allow_stop(id, StopCause::RecoveryRefused);
        } else if let Some(copies) = self.copies.get(&id).filter(|_| self.is_member(id))
            && an_old_copy_stops::check(&world, &self.members, id, copies).await?
        {
            self.note_done(Mechanism::OldCopy);
        }
        match world.start(id).await {
            Ok(()) | Err(StartError::Removed { .. }) => Ok(()),
            // No running node has shown that change, so the operator learns it from this message.
            Err(StartError::KeysReplaced { .. }) => {
                let state = StateStore::new_unchecked(world.disks(id).1.current().unwrap());
                match members::recorded(&state, self.members.epoch + 1).unwrap() {
                    Some(next) => self.members = next,
                    None => assert!(!self.is_member(id), "{id} is refused with its listed keys"),
                }
                Ok(())
            }
            Err(error) => {
                world.check_refusal(id, &error)?;
                if matches!(error, StartError::DamagedState(_))
                    && self.mechanisms.has(Mechanism::SelfRepair)
                {
                    self.repair_before_start(id).await;
                }
                Ok(())
            }
        }
    }

    pub(super) async fn retire(&mut self, id: u64) {
        if self.retired.insert(id) {
            self.world.retire(id).await;
        }
    }

    /// Copies the nodes' folders, like snapshots of their virtual machines. Later starts try a copy first.
    pub(super) fn copy_folders(&mut self) {
        for id in self.world.ids() {
            let (folders, is_intact) = (self.world.folders(id), self.is_intact(id));
            if is_intact {
                self.copies
                    .entry(id)
                    .or_default()
                    .entry(folders.signed())
                    .or_insert_with(|| folders.copied());
            }
        }
    }

    pub(super) fn is_intact(&self, id: u64) -> bool {
        let is_spared = |(lost, loss)| lost != id || loss == Loss::Over;
        self.loss.is_none_or(is_spared) && self.also_damaged != Some(id)
    }

    /// Lets the members that are away return, and keeps another one away, so that a node needs `resume`.
    pub(super) async fn force_resume(&mut self) -> Option<()> {
        let world = self.world.clone();
        (self.members.policy?.detect_only && self.members.members.len() == 3).then_some(())?;
        if world
            .running()
            .iter()
            .all(|(_, core)| core.status().raft_state != "asking")
        {
            let (id, _) = self.any_running()?;
            let restarted = self.away.keys().next().copied().unwrap_or(self.any_node());
            self.away = [(
                id,
                Instant::now() + Duration::from_secs(self.rng.between(5, 15)),
            )]
            .into();
            world.kill(&[id]).await;
            world.kill(&[restarted]).await;
        }
        Some(())
    }

    pub(super) fn compact(&mut self) -> Option<()> {
        let (_, core) = self.any_running()?;
        self.commands
            .spawn(async move { drop(core.compact().await) });
        Some(())
    }

    /// Makes a backup of a running or a stopped node.
    pub(super) fn back_up(&mut self) -> Option<()> {
        let id =
            Some(self.any_node()).filter(|id| self.is_intact(*id) && !self.world.is_full(*id))?;
        let (world, newest, (raft, ledger)) = (
            self.world.clone(),
            self.backup.clone(),
            self.world.disks(id),
        );
        let lock = ledger.lock_backup()?;
        let (core, versions) = (world.core(id), ledger.clone());
        // A repair discards the snapshots. Until the next one, an erased body prevents a rebuild.
        let repairs =
            self.mechanisms.has(Mechanism::SelfRepair) || self.mechanisms.has(Mechanism::Repair);
        let lacks_base = move |it: &SimDatabaseVersions| {
            repairs && it.snapshots().is_ok_and(|all| all.is_empty())
        };
        let lacked_base = lacks_base(&ledger);
        let finish = move |staged: Result<_, StageError>, certified| match staged {
            Ok(certificate) => {
                let Some(state) = ledger.take_backup() else {
                    return;
                };
                erased_bytes_are_gone::check_backup(&world, id, &state, certified);
                *locked(&newest) = Some((certificate, state));
            }
            Err(StageError::Io(DataError::Unsuitable(why)))
                if why.contains("was erased") && (lacked_base || lacks_base(&ledger)) => {}
            Err(StageError::Io(error)) if !world.is_damaged(id) => {
                world.notes.violation(BACKUP, format!("{id}: {error}"))
            }
            Err(_) => {}
        };
        let Some(core) = core else {
            let stopped = Stopped::open(&self.world.ledger.chain, Arc::new(raft), &versions);
            let staged = stopped.and_then(|it| it.stage_backup()).transpose()?;
            finish(staged.map_err(StageError::Io), None);
            return Some(());
        };
        self.commands.spawn(async move {
            let (_lock, certified) = (lock, core.status().certified_height.or(Some(0)));
            let staged = core.stage_backup().await;
            let has_crashed = raft.tail_marker().is_err();
            if core.stop_signal().cause().is_none() && !has_crashed {
                finish(staged, certified);
            }
        });
        Some(())
    }

    /// The last backup of any member, verified and ready for use.
    pub(super) fn restored(&self) -> Option<SimDatabaseVersions> {
        let (certificate, state) = locked(&self.backup).clone()?;
        let (world, copy) = (&self.world, folders::state_from(&state));
        let restored = backup::restore_state(
            &world.ledger.chain,
            &copy,
            &certificate,
            None,
            &Default::default(),
        );
        restored
            .map_err(|error| world.notes.violation(BACKUP, error.to_string()))
            .ok()?;
        // The command ends, and closes the database.
        Some(copy.crash(|unsynced| unsynced))
    }

    /// Repairs a damaged Raft log. Otherwise, replaces a node's state by the last backup, if its log can continue from there.
    pub(super) async fn repair(&mut self) -> Option<()> {
        let id = match self.loss {
            Some((id, Loss::DamagedLog)) => {
                self.world.kill(&[id]).await;
                let repaired = self.world.repair_log(id);
                self.world.close_databases(id);
                return repaired.ok().map(|()| self.loss = None);
            }
            Some((id, Loss::DamagedState)) => id,
            _ => Some(self.any_node()).filter(|id| self.is_intact(*id))?,
        };
        let restored = self.restored()?;
        self.world.kill(&[id]).await;
        let raft = fsck::raft(Arc::new(self.world.disks(id).0), &Meter::new(|_| {})).ok()?;
        let state = StateStore::new_unchecked(Arc::new(restored.disk()));
        fsck::check_consistent(&raft, &state).ok()?;
        self.world.put_state(id, restored);
        if self.damaged_states().contains(&id) {
            self.end_damage(id);
        }
        Some(())
    }
}
