//! Injects faults into the nodes of a world: power loss, and full, failing or damaged disks. Also
//! restarts nodes that stopped.

use cairn_consensus::{Core, StartError};
use cairn_storage::DiskError;

use crate::invariants::{Violation, no_reply_leaves_before_it_is_durable as durable};
use crate::notes::Mark;
use crate::rng::Rng;
use crate::world::{World, locked};

/// What becomes of the writes that a node has not synced.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Unsynced {
    Lost,
    Torn,
    Kept,
}

impl World {
    /// Power loss of one node, whose Raft log also loses the last `batches` synced writes.
    pub async fn crash_losing_synced(&self, id: u64, batches: u64) {
        self.notes.fault("synced records lost");
        self.crash(&[id], true).await;
        if let Some(node) = locked(&self.nodes).get_mut(&id) {
            node.raft = node.raft.crash_losing_synced(batches);
            node.damaged = true;
        }
    }

    /// Power loss of several nodes at the same time. The seed decides how much of the unsynced data
    /// survives; with `lose_all`, none does.
    pub async fn crash(&self, ids: &[u64], lose_all: bool) {
        self.switch_off(
            ids,
            if lose_all {
                Unsynced::Lost
            } else {
                Unsynced::Torn
            },
        )
        .await;
    }

    /// Ends the processes of several nodes. Their machines keep running.
    pub async fn kill(&self, ids: &[u64]) {
        self.reap_triggered().await;
        self.switch_off(ids, Unsynced::Kept).await;
    }

    async fn switch_off(&self, ids: &[u64], fate: Unsynced) {
        let mut dead = Vec::new();
        for id in ids {
            self.compare(*id);
            self.check_stop(*id);
            let mut nodes = locked(&self.nodes);
            let Some(node) = nodes.get_mut(id) else {
                continue;
            };
            let Some((core, port)) = node.running.take() else {
                continue;
            };
            self.notes.fault("crash");
            node.repairs.take().inspect(|task| task.abort());
            locked(&node.findings).end_process();
            if core.raft_members().0.len() > 1 {
                self.notes.mark(Mark::JointConfigurationInterrupted);
            }
            let now = u64::try_from(self.start.elapsed().as_millis()).unwrap_or(u64::MAX);
            self.network.observer.crashes(*id, now);
            port.cut();
            self.network.unplug(*id);
            if fate == Unsynced::Kept && node.disk_error.get().is_none() {
                for peer in core.status().peers {
                    let height = node.witnessed.entry(peer.raft_id).or_default();
                    *height = peer.cosigned_height.max(*height);
                }
            } else {
                node.witnessed.clear();
            }
            let keep = |unsynced| match fate {
                Unsynced::Lost => 0,
                Unsynced::Torn => self.rng.between(0, unsynced),
                Unsynced::Kept => unsynced,
            };
            node.raft = match fate {
                Unsynced::Lost | Unsynced::Kept => node.raft.crash(keep),
                // The write after the surviving ones is lost, while later ones may be on the disk.
                Unsynced::Torn => {
                    let lost = keep(node.raft.unsynced()).saturating_add(1);
                    node.raft.tear(|batch| batch.cast_unsigned() == lost)
                }
            };
            if node.raft.was_torn() {
                self.notes.mark(Mark::LogTornByPowerLoss);
            }
            // Sometimes the state survives, but the end of the Raft log does not.
            let state_survives = fate == Unsynced::Torn && self.rng.per_mille(500);
            let keep_state = |unsynced| {
                if state_survives {
                    unsynced
                } else {
                    keep(unsynced)
                }
            };
            node.ledger = node.ledger.crash(keep_state);
            (node.compared, node.allowed_stop, node.will_fail) = (0, None, false);
            dead.push(core);
        }
        self.trace
            .event(format_args!("crash of {ids:?}, unsynced: {fate:?}"));
        for core in dead {
            core.shutdown().await;
        }
    }

    /// Makes the next sync of the node's Raft log fail.
    pub fn fail_next_sync(&self, id: u64) {
        if self.core(id).is_none() {
            return;
        }
        self.notes.fault("failed sync");
        self.trace.event(format_args!("{id} will fail to sync"));
        if let Some(node) = locked(&self.nodes).get_mut(&id) {
            node.raft.fail_next_sync();
            node.will_fail = true;
        }
    }

    /// Fills the disk of the node's Raft log, or frees space on it.
    pub fn set_full(&self, id: u64, full: bool) {
        self.trace.event(format_args!("{id} disk full: {full}"));
        if full {
            self.notes.fault("full disk");
        }
        let leads = self.leader() == Some(id);
        if let Some(node) = locked(&self.nodes).get_mut(&id) {
            node.raft.set_full(full);
            node.led_when_full = full && leads;
        }
    }

    pub fn is_full(&self, id: u64) -> bool {
        locked(&self.nodes)[&id].raft.is_full()
    }

    /// Damages one record of the node's Raft log or state. Returns false if there is none.
    pub fn damage(&self, id: u64, in_log: bool, rng: &Rng) -> bool {
        let mut nodes = locked(&self.nodes);
        let Some(node) = nodes.get_mut(&id) else {
            return false;
        };
        let disk = if in_log {
            node.raft.clone()
        } else {
            node.ledger.disk()
        };
        let keys: Vec<_> = disk.dump().into_iter().collect();
        let Some((key, value)) = rng.pick(&keys) else {
            return false;
        };
        // Records of the log have our own checksums. The state relies on those of the database.
        let bits = 8 * value.len() as u64;
        let done = match in_log {
            true if bits > 0 => {
                let bit = usize::try_from(rng.between(0, bits - 1)).unwrap_or(0);
                disk.flip_bit(key, bit)
            }
            true => false,
            false => disk.damage(key),
        };
        node.damaged |= done;
        drop(nodes);
        if done {
            self.notes.fault("damaged record");
            self.trace
                .event(format_args!("{id} damaged, in its log: {in_log}"));
        }
        done
    }

    /// Flips a bit in one of the entries in the node's Raft log.
    pub fn damage_log(&self, id: u64, rng: &Rng) {
        let raft = locked(&self.nodes)[&id].raft.clone();
        let records = raft.dump().into_iter();
        let records: Vec<_> = records
            .filter(|(key, _)| key.first() == Some(&b'r'))
            .collect();
        let Some((key, value)) = rng.pick(&records) else {
            return;
        };
        let bit = rng.between(0, 8 * value.len() as u64 - 1);
        raft.flip_bit(key, usize::try_from(bit).unwrap_or(0));
        self.notes.fault("damaged record");
        self.trace
            .event(format_args!("{id} damaged, bit {bit} of a log record"));
        if let Some(node) = locked(&self.nodes).get_mut(&id) {
            node.damaged = true;
        }
    }

    /// Marks a node that applied entries of a lying leader, so that no other node has its blocks.
    pub fn set_deceived(&self, id: u64) {
        if let Some(node) = locked(&self.nodes).get_mut(&id) {
            node.deceived = true;
        }
    }

    /// The height in the sign guard on the node's disk.
    pub fn guarded(&self, id: u64) -> Option<u64> {
        durable::guarded(&locked(&self.nodes)[&id].raft)
    }

    pub fn is_damaged(&self, id: u64) -> bool {
        locked(&self.nodes)
            .get(&id)
            .is_some_and(|node| node.damaged)
    }

    /// The node that most recently announced itself as the leader.
    pub fn leader(&self) -> Option<u64> {
        let running = self.running();
        let led = |(_, core): &(u64, Core)| {
            let status = core.status();
            Some((status.term, status.leader?))
        };
        running.iter().filter_map(led).max().map(|(_, id)| id)
    }

    /// Switches off nodes whose power failed at a failpoint.
    pub async fn reap_triggered(&self) {
        if let Some(id) = self.network.failpoints.take_triggered() {
            if let Some(node) = locked(&self.nodes).get_mut(&id) {
                node.lost_power = true;
            }
            self.crash(&[id], self.rng.per_mille(500)).await;
        }
    }

    /// Whether the node is receiving a snapshot that is not installed yet.
    pub fn is_receiving(&self, id: u64) -> bool {
        locked(&self.nodes)
            .get(&id)
            .is_some_and(|node| node.ledger.begun().0)
    }

    /// Whether the node ever installed a snapshot.
    pub fn has_installed(&self, id: u64) -> bool {
        locked(&self.nodes)
            .get(&id)
            .is_some_and(|node| node.adopted.at() > 0)
    }

    /// Switches off nodes that stopped. An unexpected stop is a violation.
    pub async fn reap(&self) {
        self.reap_except(&[]).await;
    }

    /// Like [`World::reap`], but lets some nodes go on although they have stopped.
    pub async fn reap_except(&self, spared: &[u64]) {
        self.reap_triggered().await;
        for (id, core) in self.running() {
            if core.stop_signal().cause().is_none() || spared.contains(&id) {
                continue;
            }
            self.trace.event(format_args!("{id} has stopped"));
            let mark = {
                let node = &locked(&self.nodes)[&id];
                match node.disk_error.get() {
                    Some(DiskError::Full { .. }) if node.led_when_full => {
                        Some(Mark::FullDiskOnLeader)
                    }
                    Some(DiskError::Io {
                        doing: "syncing", ..
                    }) => Some(Mark::FailedSyncStoppedANode),
                    Some(_) => None,
                    None => node.damaged.then_some(Mark::DamageStoppedANode),
                }
            };
            mark.into_iter().for_each(|mark| self.notes.mark(mark));
            self.crash(&[id], self.rng.per_mille(500)).await;
        }
    }

    /// Starts a node that is down. It may refuse only for a cause that its faults explain.
    pub async fn try_start(&self, id: u64) -> Result<(), Violation> {
        self.start(id)
            .await
            .or_else(|error| self.check_refusal(id, &error))
    }

    pub(crate) fn check_refusal(&self, id: u64, error: &StartError) -> Result<(), Violation> {
        self.close_databases(id);
        let nodes = locked(&self.nodes);
        let node = &nodes[&id];
        if !(error.cause()).is_some_and(|cause| self.explains(id, node, cause)) {
            let what = format!("{id} does not start again: {error}");
            return Err(Violation::of("a_node_starts_again", what));
        }
        if self.network.failpoints.has_triggered(id) {
            self.network.failpoints.take_triggered();
        } else if node.damaged {
            self.notes.mark(Mark::DamageStoppedANode);
        }
        Ok(())
    }
}
