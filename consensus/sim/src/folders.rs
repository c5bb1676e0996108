//! What an operator can do to the data folder of a node that is down: copy it, wipe it, put back a copy.

use std::sync::Arc;

use cairn_consensus::recovery::lost_disk;
use cairn_storage::{Batch, Disk, Durability, LogStore, SignGuard, SimDatabaseVersions, SimDisk};

use crate::planted::Planted;
use crate::world::{World, locked};

/// One node's data. Clones share the disks; the default is empty.
#[derive(Clone, Default)]
pub struct Folders {
    raft: SimDisk,
    ledger: SimDatabaseVersions,
}

fn copy_into(from: &SimDisk, to: &SimDisk) {
    let mut batch = Batch::new();
    for (key, value) in from.dump() {
        batch.put(key.to_vec(), value.to_vec());
    }
    to.write(&batch, Durability::Synced).unwrap();
    if let Some(marker) = from.tail_marker().unwrap() {
        to.set_tail_marker(&marker, Durability::Synced).unwrap();
    }
}

/// A folder `ledger` with a copy of this backup.
pub fn state_from(backup: &SimDisk) -> SimDatabaseVersions {
    let versions = SimDatabaseVersions::new();
    copy_into(backup, &versions.disk());
    versions
}

impl Folders {
    pub fn copied(&self) -> Folders {
        let copy = Folders::default();
        copy_into(&self.raft, &copy.raft);
        copy_into(&self.ledger.disk(), &copy.ledger.disk());
        copy
    }

    /// Combines the Raft log of one copy with the state of another.
    pub fn with_ledger_of(&self, other: &Folders) -> Folders {
        let (raft, ledger) = (self.copied().raft, other.copied().ledger);
        Folders { raft, ledger }
    }

    /// The height that the sign guard holds.
    pub fn signed(&self) -> Option<u64> {
        let log = Arc::new(LogStore::open(Arc::new(self.raft.clone())).unwrap());
        SignGuard::open(log).unwrap().held().map(|held| held.height)
    }
}

impl World {
    pub fn folders(&self, id: u64) -> Folders {
        let (raft, ledger) = self.disks(id);
        Folders { raft, ledger }
    }

    /// Switches the node off, and gives it an empty disk on which it will recover.
    pub async fn lose_disk(&self, id: u64) {
        self.crash(&[id], true).await;
        self.notes.fault("lost disk");
        self.trace.event(format_args!("{id} loses its disk"));
        self.network.observer.set_recovering(Some(id));
        let folders = Folders::default();
        if self.setup.planted != Planted::ReturnsTooEarly {
            assert!(lost_disk::begin(Arc::new(folders.raft.clone())).unwrap());
        }
        self.put_back(id, folders);
        locked(&self.nodes).get_mut(&id).unwrap().damaged = false;
    }

    /// Replaces the node's data, from its next start on.
    pub fn put_back(&self, id: u64, folders: Folders) {
        if let Some(node) = locked(&self.nodes).get_mut(&id) {
            node.raft = folders.raft;
            node.ledger = folders.ledger;
            (node.compared, node.witnessed) = Default::default();
        }
    }

    /// Replaces only the node's state, which was the damaged part if there was one.
    pub fn put_state(&self, id: u64, state: SimDatabaseVersions) {
        self.trace
            .event(format_args!("{id} gets the state of a backup"));
        if let Some(node) = locked(&self.nodes).get_mut(&id) {
            (node.ledger, node.compared, node.damaged) = (state, 0, false);
        }
    }
}
