//! Which backups belong to the present history of the ledger.
//!
//! A restart abandons the blocks after its base, so a higher backup need not be a newer one. Commands get
//! backups only from a [`History`], with their standing.

use std::path::Path;

use cairn_ledger::chain::Chain;
use cairn_ledger::data::checkpoint::CertifyError;
use cairn_ledger::governance::epochs::Epochs;
use cairn_proto::v1;

use super::manifest::Manifest;
use super::store::Listing;
use crate::disk::data_folder;
use crate::{log, member_sets};

/// What a backup's certificate shows.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum BackupStatus {
    /// It does not certify this backup.
    Invalid,
    /// A restart has dropped its block.
    Abandoned,
    /// Nothing that is known here contradicts it.
    Present,
}

#[derive(Debug, Clone)]
pub struct Backup {
    pub manifest: Manifest,
    pub standing: BackupStatus,
    /// Whose node made it, if that is known.
    pub institution: Option<String>,
}

pub struct History {
    /// The members of the present history.
    pub epochs: Epochs,
    /// The best one last: by standing, and then by height.
    pub backups: Vec<Backup>,
    /// Whether all members' folders could be read.
    pub is_complete: bool,
    /// Whether a manifest is damaged, so that it is unknown what its backup has.
    pub has_damage: bool,
}

impl History {
    /// Judges by the changes of members beside the backups, and by those in the folder `data`. Anybody may have
    /// written them, so they are verified.
    pub fn of(chain: &Chain, mut found: Listing, data: &Path) -> History {
        found.epochs.insert(0, data_folder::recorded_epochs(data));
        found.epochs.dedup();
        let known = Vec::from_iter(
            found
                .epochs
                .iter()
                .filter_map(|changes| Epochs::follow(chain, changes).ok()),
        );
        let mut epochs = Epochs::of_genesis(chain);
        for other in known
            .iter()
            .filter(|it| known.iter().all(|other| other.abandons(it).is_none()))
        {
            if other.newest().epoch > epochs.newest().epoch
                && !epochs.differs_from(None, other.changes_after(0))
            {
                epochs.clone_from(other);
            }
        }
        let unproven = found
            .backups
            .iter()
            .filter(|it| proven(&epochs, &known, it).is_none());
        let unproven = Vec::from_iter(unproven.map(Manifest::header));
        let present = found
            .backups
            .iter()
            .filter(|it| proven(&epochs, &known, it) == Some(BackupStatus::Present));
        let latest_ms = present.map(|it| it.header().timestamp_ms).max();
        let judge = |manifest: Manifest| {
            let header = manifest.header();
            // Backups from before 0.1.2 have no changes of members. But within one history, times never decrease.
            let is_overtaken = unproven
                .iter()
                .any(|it| it.height <= header.height && it.timestamp_ms > header.timestamp_ms);
            let standing = match proven(&epochs, &known, &manifest) {
                Some(BackupStatus::Present) | None if is_overtaken => BackupStatus::Abandoned,
                // Unknown members of the present history would come after all known ones.
                None if Some(header.timestamp_ms) < latest_ms => BackupStatus::Abandoned,
                standing => standing.unwrap_or(BackupStatus::Present),
            };
            let own_history = [&epochs]
                .into_iter()
                .chain(&known)
                .filter(|it| !it.differs_from(Some(&header), &[]));
            let institution = own_history
                .chain([&epochs])
                .find_map(|it| member_sets::institution(it, manifest.member))
                .map(str::to_owned);
            Backup {
                manifest,
                standing,
                institution,
            }
        };
        let mut backups = Vec::from_iter(found.backups.into_iter().map(judge));
        backups.sort_by_key(|it| (it.standing, it.manifest.height, it.manifest.made_ms));
        History {
            has_damage: !found.damaged.is_empty()
                || backups
                    .iter()
                    .any(|it| it.standing == BackupStatus::Invalid),
            epochs,
            backups,
            is_complete: found.unreadable.is_empty(),
        }
    }

    /// Like [`History::of`], and prints what could not be used.
    pub fn reported(chain: &Chain, found: Listing, data: &Path) -> History {
        found
            .damaged
            .iter()
            .for_each(|it| log::print(format_args!("damaged: {it}")));
        for why in &found.unreadable {
            log::print_warning(&format!("there may be more backups: {why}"));
        }
        History::of(chain, found, data)
    }

    /// The best backup with blocks that a restart drops. `base` is its backup, if that is here.
    pub fn dropped_by(
        &self,
        restart: &v1::MembershipRestart,
        base: Option<&Backup>,
    ) -> Option<&Manifest> {
        let next = restart.next_members.as_ref()?;
        let hash = cairn_ledger::chain::members_hash(next);
        let follows = |it: &Backup| {
            it.standing == BackupStatus::Present && it.manifest.header().members_hash == hash.0[..]
        };
        // Other members may have restarted already.
        let is_done = self.epochs.set(next.epoch) == Some(next) || self.backups.iter().any(follows);
        let is_dropped = |it: &&Backup| match it.standing {
            BackupStatus::Present => {
                !is_done
                    && (it.manifest.height > restart.base_height
                        || base.is_some_and(|base| base.standing != BackupStatus::Present))
            }
            BackupStatus::Abandoned | BackupStatus::Invalid => false,
        };
        self.backups.iter().rfind(is_dropped).map(|it| &it.manifest)
    }
}

/// The standing that the members of the `present` history, and all `known` ones, prove.
fn proven(present: &Epochs, known: &[Epochs], manifest: &Manifest) -> Option<BackupStatus> {
    let certificate = manifest.certificate().unwrap_or_default();
    match present.certify(&certificate) {
        Ok(certified) if certified.header().height == manifest.height => {
            Some(BackupStatus::Present)
        }
        Err(CertifyError::Abandoned { .. }) => Some(BackupStatus::Abandoned),
        Err(CertifyError::UnknownEpoch { .. } | CertifyError::WrongMembers { .. }) => {
            let is_before = present
                .last_restart()
                .is_some_and(|it| manifest.header().timestamp_ms < it.restarted_at_ms);
            let is_dropped = known
                .iter()
                .any(|it| present.abandons(it).is_some() && it.certify(&certificate).is_ok());
            (is_before || is_dropped).then_some(BackupStatus::Abandoned)
        }
        _ => Some(BackupStatus::Invalid),
    }
}
