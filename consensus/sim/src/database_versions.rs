//! The versions of the state of simulated nodes, with power failures during an install and the
//! effects of some planted bugs.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use bytes::Bytes;
use cairn_ledger::data::{keyspace, records};
use cairn_storage::database_versions::{DatabaseVersions, SnapshotFile};
use cairn_storage::disk::{Batch, Disk, DiskError, Durability};
use cairn_storage::{SimDatabaseVersions, SimDisk, StateStore};
use tokio::time::Instant;

use crate::disks::{FaultyDisk, OldBlocks, Tamper};
use crate::failpoints::{CrashPoint, Failpoints};
use crate::frames::APPLIED;
use crate::notes::Mark;
use crate::planted::Planted;
use crate::rng::Rng;
use crate::tampering;

/// The state of one node's database versions that lasts until its next start.
#[derive(Debug, Clone, Default)]
pub struct Adopted {
    at: Arc<AtomicU64>,
    blocks: OldBlocks,
}

impl Adopted {
    /// When the state was last replaced, in simulated milliseconds, or 0.
    pub fn at(&self) -> u64 {
        self.at.load(Ordering::Relaxed)
    }
}

/// The disks of one node's state.
#[derive(Debug, Clone)]
pub struct FaultyDatabaseVersions {
    pub disks: SimDatabaseVersions,
    pub tamper: Tamper,
    pub start: Instant,
    pub adopted: Adopted,
    pub power: Power,
}

/// The handles that are needed to cut a node's power during its own operations.
#[derive(Debug, Clone)]
pub struct Power {
    pub node: u64,
    pub raft: SimDisk,
    pub failpoints: Failpoints,
    pub rng: Rng,
}

impl FaultyDatabaseVersions {
    /// If a failpoint is set here, the power fails: only a part of the unsynced data survives, and
    /// all handles stop working.
    fn failpoint(&self, point: CrashPoint) -> Result<(), DiskError> {
        let power = &self.power;
        if !power.failpoints.triggers(power.node, point) {
            return Ok(());
        }
        self.tamper.notes.fault("power fails in an install");
        self.tamper.notes.mark(match point {
            CrashPoint::Adopted => Mark::CrashAfterThePointerMoved,
            _ => Mark::CrashBeforeThePointerMoved,
        });
        let keep = |unsynced| power.rng.between(0, unsynced);
        // The world later crashes its own handles, too. Nothing is left to lose then.
        power.raft.crash(keep);
        self.disks.crash(keep);
        Err(DiskError::Io {
            doing: "installing",
            detail: "the power has failed".to_owned(),
        })
    }

    fn tamper(&self, disk: Arc<dyn Disk>) -> Arc<dyn Disk> {
        if self.tamper.planted == Planted::Nothing {
            return disk;
        }
        self.tampered(self.disks.disk())
    }

    fn tampered(&self, disk: SimDisk) -> Arc<dyn Disk> {
        let mut disk = FaultyDisk::new(disk, self.tamper.clone());
        disk.old_blocks = self.adopted.blocks.clone();
        Arc::new(disk)
    }

    /// A planted bug: copies the new state into the old one, key by key.
    fn adopt_in_place(&self) -> Result<Arc<dyn Disk>, DiskError> {
        const AT_A_TIME: usize = 50;
        let (old, new) = (self.disks.disk(), self.disks.begun().1);
        let new = new.ok_or(DiskError::Unsupported {
            what: "pending database version",
        })?;
        let pairs: Vec<_> = new.dump().into_iter().collect();
        for (number, part) in pairs.chunks(AT_A_TIME).enumerate() {
            let mut batch = Batch::new();
            for (key, value) in part {
                batch.put(key.to_vec(), value.to_vec());
            }
            old.write(&batch, Durability::Buffered)?;
            old.sync()?;
            if number * AT_A_TIME >= pairs.len() / 2 {
                self.failpoint(CrashPoint::Adopting)?;
            }
        }
        Ok(Arc::new(old))
    }
}

/// A planted bug: replaces the newest header by an older one, and leaves the rest.
fn with_an_older_tip(disk: SimDisk) -> Result<SimDisk, DiskError> {
    const BLOCKS: u64 = 3;
    let state = StateStore::new_unchecked(Arc::new(disk.clone()));
    let tip = keyspace::key(keyspace::TIP, &[]);
    if let Ok(Some(newest)) = records::tip(&state)
        && let Some(height) = newest.header.height.checked_sub(BLOCKS)
        && let Ok(Some(older)) = records::header_at(&state, height)
    {
        let checkpoint = newest.last_checkpoint_height.min(height).to_be_bytes();
        let time = newest.last_checkpoint_ms.to_be_bytes();
        let mut batch = Batch::new();
        batch.put(tip, [&checkpoint, &time, &older[..]].concat());
        disk.write(&batch, Durability::Synced)?;
    }
    Ok(disk)
}

impl DatabaseVersions for FaultyDatabaseVersions {
    fn current(&self) -> Result<Arc<dyn Disk>, DiskError> {
        let disk = self.disks.current()?;
        Ok(match self.tamper.planted {
            Planted::TipGoesBack => self.tampered(with_an_older_tip(self.disks.disk())?),
            _ => self.tamper(disk),
        })
    }

    fn begin(&self) -> Result<Arc<dyn Disk>, DiskError> {
        self.disks.begin()
    }

    fn abort(&self) {
        self.disks.abort();
    }

    fn discard(&self) -> Result<(), DiskError> {
        self.disks.discard()
    }

    fn remove_unused(&self) -> Result<bool, DiskError> {
        self.disks.remove_unused()
    }

    fn contain_damage(&self, found: &[DiskError]) -> Result<bool, DiskError> {
        self.disks.contain_damage(found)
    }

    fn free_bytes(&self) -> Result<u64, DiskError> {
        self.disks.free_bytes()
    }

    fn adopt(&self) -> Result<Arc<dyn Disk>, DiskError> {
        let disk = match self.tamper.planted {
            Planted::InstallInPlace => self.adopt_in_place()?,
            _ => {
                self.failpoint(CrashPoint::Adopting)?;
                let disk = self.disks.adopt()?;
                self.tamper(disk)
            }
        };
        let now = u64::try_from(self.start.elapsed().as_millis()).unwrap_or(u64::MAX);
        self.adopted.at.store(now.max(1), Ordering::Relaxed);
        self.failpoint(CrashPoint::Adopted)?;
        Ok(disk)
    }

    fn create_snapshot(&self, height: u64) -> Result<(), DiskError> {
        self.disks.create_snapshot(height)
    }

    fn put_note(&self, height: u64, note: &[u8]) -> Result<(), DiskError> {
        self.disks.put_note(height, note)
    }

    fn snapshots(&self) -> Result<Vec<(u64, Bytes)>, DiskError> {
        self.disks.snapshots()
    }

    fn remove_snapshot(&self, height: u64) -> Result<(), DiskError> {
        self.disks.remove_snapshot(height)
    }

    fn files(&self, height: u64) -> Result<Vec<SnapshotFile>, DiskError> {
        self.disks.files(height)
    }

    fn read_file(
        &self,
        height: u64,
        name: &str,
        offset: u64,
        most: usize,
    ) -> Result<Bytes, DiskError> {
        self.disks.read_file(height, name, offset, most)
    }

    fn stage_backup(&self, state: &dyn Disk) -> Result<(), DiskError> {
        self.disks.stage_backup(state)
    }

    fn temporary(&self, from: Option<u64>) -> Result<Arc<dyn Disk>, DiskError> {
        self.disks.temporary(from)
    }

    fn begin_from(&self, height: u64) -> Result<Arc<dyn Disk>, DiskError> {
        self.disks.begin_from(height)
    }

    fn receive(&self, from: u64, files: &[SnapshotFile]) -> Result<u64, DiskError> {
        let kept = self.disks.receive(from, files)?;
        if kept > 0 {
            self.tamper.notes.mark(Mark::TransferContinued);
        }
        Ok(kept)
    }

    fn write_file(&self, name: &str, offset: u64, bytes: &[u8]) -> Result<(), DiskError> {
        self.failpoint(CrashPoint::Receiving)?;
        self.disks.write_file(name, offset, bytes)
    }

    fn received(&self) -> Result<Arc<dyn Disk>, DiskError> {
        let disk = self.disks.received()?;
        if self.tamper.planted == Planted::CopyKeepsOldMembers
            && let Some(position) = disk.get(APPLIED)?
            && let Some(old) = tampering::with_first_members(&position, self.tamper.members)
        {
            let mut batch = Batch::new();
            batch.put(APPLIED, old);
            disk.write(&batch, Durability::Buffered)?;
        }
        Ok(disk)
    }
}
