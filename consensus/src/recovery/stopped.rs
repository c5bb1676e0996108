//! Reads the newest certified state of a stopped node, and the entries that it recorded after it.
//!
//! After a power loss, the state may be behind the Raft log, so both are read. The newest
//! certificate may be in the state or in a later proposal. If the state of its block no longer
//! exists, it is computed again from a snapshot and the log. Nothing in the node's folders changes,
//! except for a temporary database version, and the compaction that keeps erased bodies from a backup. Backups are in `backup`, and the check of all records
//! is in `fsck`.

use std::collections::BTreeSet;
use std::sync::Arc;

use cairn_ledger::chain::Chain;
use cairn_ledger::data::header;
use cairn_ledger::data::records::{self, Bodies};
use cairn_ledger::encoding::canonical;
use cairn_ledger::engine::apply::Proposal;
use cairn_ledger::hash;
use cairn_proto::v1;
use cairn_storage::{DatabaseVersions, Disk, LogStore, StateStore};
use openraft::EntryPayload;
use tokio_util::sync::CancellationToken;

use crate::cosign;
use crate::damage::{DataError, invalid_data};
use crate::recovery::rebuild::{Rebuild, compact_erased};
use crate::recovery::replay::each_entry;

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
    ) -> Result<Self, DataError> {
        let disk = versions.current()?;
        Ok(Self {
            chain,
            versions,
            log: LogStore::open(raft)?,
            state: StateStore::open(disk, &chain.id)?,
        })
    }

    /// The newest certificate on this node's disks, with the height of its block.
    pub fn newest_certificate(&self) -> Result<Option<(u64, v1::Checkpoint)>, DataError> {
        let mut newest = self.state.latest_checkpoint()?;
        let epochs = cosign::stored_epochs(self.chain, &self.state)?;
        // The log can have gigabytes, and a newer certificate is in a proposal after that block.
        let known = newest
            .as_ref()
            .and_then(|(_, it)| header::read(&self.chain.id, &it.header).ok());
        let mut note = |certificate: Option<v1::Checkpoint>| {
            if let Some(certificate) = certificate
                && let Ok(certified) = epochs.certify(&certificate)
                && newest.as_ref().map(|(height, _)| *height) < Some(certified.header().height)
            {
                newest = Some((certified.header().height, certificate));
            }
        };
        each_entry(
            &self.log,
            known.map_or(0, |header| header.raft_index),
            |entry| {
                if let EntryPayload::Normal(payload) = entry.payload {
                    note(Proposal::certificate_in(&payload.0));
                }
                Ok(true)
            },
        )?;
        note(cosign::stored_certificate(&self.log)?);
        Ok(newest)
    }

    /// Makes a backup of the newest certified state, and returns its certificate. `None`: nothing
    /// was ever certified.
    pub fn stage_backup(&self) -> Result<Option<v1::Checkpoint>, DataError> {
        let Some((height, certificate)) = self.newest_certificate()? else {
            return Ok(None);
        };
        let rebuild = Rebuild {
            chain: self.chain,
            versions: self.versions,
            log: &self.log,
            state: &self.state,
            cancelled: CancellationToken::new(),
        };
        let state = match records::tip(&self.state)?.map(|tip| tip.header.height) {
            Some(tip) if tip == height => self.state.clone(),
            Some(tip) if tip < height => rebuild.state_after(tip, height, &certificate)?,
            _ => rebuild.state_at(height, &certificate)?,
        };
        compact_erased(&state, &CancellationToken::new())?;
        self.versions.stage_backup(&*state.disk())?;
        Ok(Some(certificate))
    }

    /// The entries that this node recorded after the block at `height`, or had in its Raft log, in
    /// order. If the ledger continues from that block, no certificate covers them.
    pub fn entries_above(&self, height: u64) -> Result<Vec<v1::SignedEntry>, DataError> {
        let mut found = Vec::new();
        let mut known = BTreeSet::new();
        let mut take = |entry: v1::SignedEntry| {
            let id = hash::plain(&entry.envelope);
            let outcome = records::entry_outcome(&self.state, &id)?;
            let is_left = outcome.is_none_or(|o| o.rejected == 0 && o.height > height);
            if is_left && known.insert(id) {
                found.push(entry);
            }
            Ok::<_, DataError>(())
        };
        let base = records::header_at(&self.state, height)?;
        let base = base.map(|bytes| header::read(&self.chain.id, &bytes));
        let base = base.transpose().map_err(invalid_data)?;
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
        let tip = records::tip(&self.state)?;
        for height in height + 1..=tip.map_or(0, |tip| tip.header.height) {
            let block = records::read_block(&self.state, height, Bodies::All);
            let block = block?.unwrap_or_default();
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
