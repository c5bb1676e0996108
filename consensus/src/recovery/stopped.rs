//! Reads the newest certified state of a stopped node, and the entries that it recorded after it.
//!
//! After a power loss, the state may be behind the Raft log, so both are read. The newest
//! certificate may be in the state or in a later proposal. If the state of its block no longer
//! exists, it is computed again from a snapshot and the log. Nothing in the node's folders changes,
//! except for a temporary database version, and the compaction that keeps erased bodies from a backup. Backups are in `backup`, and the check of all records
//! is in `fsck`.

use std::collections::BTreeSet;
use std::io;
use std::sync::Arc;

use cairn_ledger::apply::{self, Bodies, Proposal};
use cairn_ledger::chain::Chain;
use cairn_ledger::hash::{self, Hash};
use cairn_ledger::{canonical, checkpoint, header};
use cairn_proto::v1;
use cairn_storage::database_versions::BackupSource;
use cairn_storage::{DatabaseVersions, Disk, LogStore, StateStore, erased};
use openraft::EntryPayload;

use crate::apply::applier::ensure_genesis;
use crate::cosign;
use crate::recovery::replay::{Replay, each_entry, position_of};
use crate::snapshot::erasures;
use crate::snapshot::verify::invalid_data;

/// The disks of a stopped node.
pub struct Stopped<'a> {
    chain: &'a Chain,
    versions: &'a dyn DatabaseVersions,
    log: LogStore,
    state: StateStore,
}

impl<'a> Stopped<'a> {
    /// Opens both databases.
    pub fn open(
        chain: &'a Chain,
        raft: Arc<dyn Disk>,
        versions: &'a dyn DatabaseVersions,
    ) -> io::Result<Self> {
        let disk = versions.current().map_err(io::Error::other)?;
        Ok(Self {
            chain,
            versions,
            log: LogStore::open(raft).map_err(io::Error::other)?,
            state: StateStore::open(disk, &chain.id).map_err(io::Error::other)?,
        })
    }

    /// The newest certificate on this node's disks, with the height of its block.
    pub fn newest_certificate(&self) -> io::Result<Option<(u64, v1::Checkpoint)>> {
        let mut newest = self.state.latest_checkpoint().map_err(io::Error::other)?;
        let epochs = cosign::stored_epochs(self.chain, &self.state).map_err(io::Error::other)?;
        each_entry(&self.log, 0, |entry| {
            if let EntryPayload::Normal(payload) = entry.payload
                && let Some(certificate) = Proposal::certificate_in(&payload.0)
                && let Ok(certified) = epochs.certify(&certificate)
                && newest.as_ref().map(|(height, _)| *height) < Some(certified.header().height)
            {
                newest = Some((certified.header().height, certificate));
            }
            Ok(true)
        })?;
        Ok(newest)
    }

    /// Makes a backup of the newest certified state, and returns its certificate. `None`: nothing
    /// was ever certified.
    pub fn stage_backup(&self) -> io::Result<Option<v1::Checkpoint>> {
        let Some((height, certificate)) = self.newest_certificate()? else {
            return Ok(None);
        };
        let tip = apply::tip(&self.state).map_err(io::Error::other)?;
        if tip.is_some_and(|tip| tip.header.height == height) {
            self.stage(&self.state, BackupSource::Current)?;
            return Ok(Some(certificate));
        }
        let made = self.begin_at(height, &certificate);
        let staged = made.and_then(|made| self.stage(&made, BackupSource::Begun));
        self.versions.abort();
        staged.map(|()| Some(certificate))
    }

    /// Sets `state` aside for a backup, without the bodies that it has erased.
    fn stage(&self, state: &StateStore, source: BackupSource) -> io::Result<()> {
        let mut keys = erasures::body_keys(&erasures::unfinished(state)?);
        while !keys.is_empty() {
            keys = erased::compact_next(&*state.disk(), keys).map_err(io::Error::other)?;
        }
        self.versions.stage_backup(source).map_err(io::Error::other)
    }

    /// Begins a database version with the state right after the block of a certificate.
    pub fn begin_at(&self, height: u64, certificate: &v1::Checkpoint) -> io::Result<StateStore> {
        let expected = checkpoint::header_hash(&certificate.header);
        let kept = self.versions.snapshots().map_err(io::Error::other)?;
        let disk = match kept.iter().rfind(|(kept, _)| *kept <= height) {
            Some((kept, _)) => self.versions.begin_from(*kept),
            None => self.versions.begin(),
        };
        let made = StateStore::open(disk.map_err(io::Error::other)?, &self.chain.id);
        let made = made.map_err(io::Error::other)?;
        ensure_genesis(self.chain, &made)?;
        let from = apply::tip(&made).map_err(io::Error::other)?;
        let from = from.map_or(0, |tip| tip.header.height);
        if from < height {
            self.catch_up(&made, from, height, &expected)?;
        }
        let certificates = self.state.checkpoints_from(from, usize::MAX);
        for (at, known) in certificates.map_err(io::Error::other)? {
            if at < height {
                made.put_checkpoint(at, &known).map_err(io::Error::other)?;
            }
        }
        made.put_checkpoint(height, certificate)
            .map_err(io::Error::other)?;
        Ok(made)
    }

    fn catch_up(
        &self,
        made: &StateStore,
        from: u64,
        height: u64,
        expected: &Hash,
    ) -> io::Result<()> {
        let replay = Replay::new(self.chain, made);
        let next = position_of(made)?
            .last_applied
            .map_or(0, |last| last.index + 1);
        if self.log.first_index().is_some_and(|first| first <= next) {
            return replay.log(&self.log, height, expected);
        }
        if replay.blocks(&self.state, from + 1..=height)? {
            return Ok(());
        }
        Err(invalid_data(format!(
            "the state right after block {height} cannot be rebuilt: a body that it needs was erased, and the \
             Raft log begins later. Use another member's node, or an earlier backup"
        )))
    }

    /// The entries that this node recorded after the block at `height`, or had in its Raft log, in
    /// order. If the ledger continues from that block, no certificate covers them.
    pub fn entries_above(&self, height: u64) -> io::Result<Vec<v1::SignedEntry>> {
        let mut found = Vec::new();
        let mut known = BTreeSet::new();
        let mut take = |entry: v1::SignedEntry| {
            let id = hash::plain(&entry.envelope);
            let outcome = apply::entry_outcome(&self.state, &id).map_err(io::Error::other)?;
            let is_left = outcome.is_none_or(|o| o.rejected == 0 && o.height > height);
            if is_left && known.insert(id) {
                found.push(entry);
            }
            io::Result::Ok(())
        };
        let base = apply::header_at(&self.state, height).map_err(io::Error::other)?;
        let base = base.map(|bytes| header::read(&self.chain.id, &bytes));
        let base = base.transpose().map_err(io::Error::other)?;
        let next = base.map_or(0, |header| header.raft_index + 1);
        if self.log.first_index().is_some_and(|first| first <= next) {
            each_entry(&self.log, next, |entry| {
                if let EntryPayload::Normal(payload) = entry.payload {
                    let proposal = canonical::decode_shared::<v1::Proposal>(&payload.0);
                    let entries = proposal.unwrap_or_default().entries;
                    entries.into_iter().try_for_each(&mut take)?;
                }
                Ok(true)
            })?;
            return Ok(found);
        }
        let tip = apply::tip(&self.state).map_err(io::Error::other)?;
        for height in height + 1..=tip.map_or(0, |tip| tip.header.height) {
            let block = apply::read_block(&self.state, height, Bodies::All);
            let block = block.map_err(io::Error::other)?.unwrap_or_default();
            let entries = block.proposal.unwrap_or_default().entries;
            entries.into_iter().try_for_each(&mut take)?;
        }
        Ok(found)
    }

    /// The current state.
    pub fn state(&self) -> &StateStore {
        &self.state
    }
}
