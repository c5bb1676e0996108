//! Deletes a node's old backups, and those that its institution made under former numbers.
//!
//! The highest abandoned backup of each number stays, because it may be the only copy of the blocks that a disaster
//! recovery dropped. Only `--include-former` deletes it.

use std::collections::BTreeMap;
use std::path::Path;

use anyhow::ensure;
use indicatif::HumanBytes;

use super::history::{Backup, BackupStatus, History};
use super::manifest::Manifest;
use super::store::Store;
use super::versions;
use crate::disk::last_runs;
use crate::{log, member_sets};

const DAY_MS: u64 = 86_400_000;

/// Which backups stay.
#[derive(Debug, clap::Args)]
pub struct Retention {
    /// After the backup, delete all of this node's backups except the newest N
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
    keep: Option<u32>,
    /// Let --keep also count and delete backups under this institution's former member numbers, including the highest
    /// abandoned backup
    #[arg(long, requires = "keep")]
    include_former: bool,
    /// After the backup, delete backups older than this, including those under this institution's former member
    /// numbers. The newest good backup and the highest abandoned backup are always kept
    #[arg(long, value_name = "DAYS", value_parser = clap::value_parser!(u32).range(1..))]
    keep_days: Option<u32>,
    /// Confirm that a lifecycle rule of the bucket expires noncurrent versions after this many days; used only if
    /// the command cannot read the bucket's rules
    #[arg(long, env = "CAIRN_VERSIONS_EXPIRE_DAYS", value_name = "DAYS", value_parser = clap::value_parser!(u32).range(1..))]
    versions_expire_days: Option<u32>,
}

impl Retention {
    fn keeps_all(&self) -> bool {
        self.keep.is_none() && self.keep_days.is_none()
    }

    /// Prunes after the backup `new`. Those at the height `verified` stay. Even if all backups stay, this removes the
    /// files that no manifest lists, because they may have erased bodies.
    pub async fn apply(
        &self,
        store: &Store,
        history: &History,
        new: &Manifest,
        verified: Option<u64>,
        data: &Path,
    ) -> anyhow::Result<()> {
        let (epochs, me) = (&history.epochs, new.member);
        // A node that was replaced leaves its successors alone.
        let name = epochs.member(me).map(|it| it.institution.as_str());
        let is_own = |member, institution: Option<&str>| {
            member == me || (name.is_some() && institution == name && !epochs.has(member))
        };
        let own = history
            .backups
            .iter()
            .filter(|it| is_own(it.manifest.member, it.institution.as_deref()));
        let own = Vec::from_iter(own);
        // A former number may also have the files of an interrupted backup.
        let sets = (0..epochs.newest().epoch).filter_map(|epoch| epochs.set(epoch));
        let numbers = sets
            .flat_map(|set| &set.members)
            .map(|it| it.raft_id)
            .chain([me]);
        let numbers = numbers.filter(|it| is_own(*it, member_sets::institution(epochs, *it)));
        let mut heights = BTreeMap::from_iter(numbers.map(|member| (member, Vec::new())));
        let expired = self.expired(&own, new, verified);
        for old in &expired {
            heights.entry(old.member).or_default().push(old.height);
        }
        let kept = highest_abandoned(&own).into_values();
        let kept = kept.filter(|backup| !expired.iter().any(|old| std::ptr::eq(*old, *backup)));
        let kept = Vec::from_iter(kept.map(|backup| store.manifest_location(backup)));
        last_runs::record_abandoned(data, &kept)?;
        let mut failures = Vec::new();
        let (mut backups, mut freed) = (0, 0);
        for (&member, heights) in &heights {
            match store.prune(member, heights).await {
                Ok((count, bytes)) => (backups, freed) = (backups + count, freed + bytes),
                Err(error) if !heights.is_empty() || (member == me && !self.keeps_all()) => {
                    failures.push(format!("{error:#}"));
                }
                // A store need not allow deleting, or let this node read the directory of a former number.
                Err(error) => log::print_warning(&format!(
                    "the files of member {member} were not deleted, and still contain all bodies: {error:#}"
                )),
            }
        }
        if self.keeps_all() {
            return Ok(());
        }
        let members = heights.into_keys();
        let expiry = versions::expiry_days(store, new, members, self.versions_expire_days).await;
        let pruned = format!("{backups} older backups, {}", HumanBytes(freed));
        log::print(match &expiry {
            Ok(None) => format!("removed    {pruned}"),
            Ok(Some(days)) => {
                format!(
                    "removed    {pruned}; the bucket keeps their versions for at least {days} more days"
                )
            }
            Err(_) => format!("hidden     {pruned}"),
        });
        let uncounted = own
            .iter()
            .filter(|it| !self.counts(&it.manifest, new))
            .count();
        if uncounted > 0 && self.keep_days.is_none() {
            log::print_warning(&format!(
                "{uncounted} backups under this institution's former member numbers were kept, and may contain bodies \
                 that have since been erased. To delete them, add --keep-days or --include-former"
            ));
        }
        ensure!(
            failures.is_empty(),
            "the backup was created, but old backups were not deleted, and still contain all bodies: {}",
            failures.join("; ")
        );
        expiry.map(drop)
    }

    /// Whether `--keep` applies to `backup`. A former number may have the only copy of blocks that a restart dropped.
    fn counts(&self, backup: &Manifest, new: &Manifest) -> bool {
        self.include_former || backup.member == new.member
    }

    /// Those of `own`, which has the best one last, that have to go.
    fn expired<'a>(
        &self,
        own: &[&'a Backup],
        new: &Manifest,
        verified: Option<u64>,
    ) -> Vec<&'a Manifest> {
        let mut counted = 0_u32;
        let abandoned = highest_abandoned(own);
        let is_expired = |(place, backup): &(u32, &&Backup)| {
            let it = &backup.manifest;
            let is_only_copy = abandoned.values().any(|highest| std::ptr::eq(*highest, it));
            // The new one is not the best if this node is behind.
            let stays = *place == 0
                || (is_only_copy && !self.include_former)
                || (it.member, it.height) == (new.member, new.height)
                || (backup.standing == BackupStatus::Present && Some(it.height) == verified);
            // No checksum covers the first of these times.
            let made_ms = it.made_ms.max(it.header().timestamp_ms);
            let is_old = |days| new.made_ms.saturating_sub(made_ms) > u64::from(days) * DAY_MS;
            let counts = self.counts(it, new);
            counted += u32::from(counts);
            let is_surplus = counts && self.keep.is_some_and(|keep| counted > keep);
            !stays && (is_surplus || self.keep_days.is_some_and(is_old))
        };
        (0..)
            .zip(own.iter().rev())
            .filter(is_expired)
            .map(|(_, it)| &it.manifest)
            .collect()
    }
}

/// The highest abandoned backup of each member number. `own` is in the order of a [`History`].
fn highest_abandoned<'a>(own: &[&'a Backup]) -> BTreeMap<u64, &'a Manifest> {
    let abandoned = own
        .iter()
        .filter(|backup| backup.standing == BackupStatus::Abandoned);
    abandoned
        .map(|backup| (backup.manifest.member, &backup.manifest))
        .collect()
}

#[cfg(test)]
mod tests {
    use cairn_ledger::hash::Hash;

    use super::*;

    #[test]
    fn keep_neither_counts_nor_deletes_backups_of_former_numbers() {
        let all = [(1, 10), (4, 20), (4, 30), (1, 35), (4, 40)].map(|(member, height)| Backup {
            manifest: Manifest::new(&Hash::ZERO, member, height, height * DAY_MS),
            standing: BackupStatus::Present,
            institution: None,
        });
        for (keep_days, expected) in [(None, &[20][..]), (Some(25), &[20, 10])] {
            let retention = Retention {
                keep: Some(2),
                include_former: false,
                keep_days,
                versions_expire_days: None,
            };
            let expired = retention.expired(&all.each_ref(), &all[4].manifest, None);
            assert_eq!(Vec::from_iter(expired.iter().map(|it| it.height)), expected);
        }
    }

    #[test]
    fn the_highest_abandoned_backup_of_each_number_outlives_keep_days() {
        let all = [
            (BackupStatus::Abandoned, 1, 20),
            (BackupStatus::Abandoned, 4, 25),
            (BackupStatus::Abandoned, 1, 30),
            (BackupStatus::Present, 1, 10),
            (BackupStatus::Present, 7, 99),
        ];
        let all = all.map(|(standing, member, height)| Backup {
            manifest: Manifest::new(&Hash::ZERO, member, height, height * DAY_MS),
            standing,
            institution: None,
        });
        let retention = Retention {
            keep: None,
            include_former: false,
            keep_days: Some(30),
            versions_expire_days: None,
        };
        let expired = retention.expired(&all.each_ref(), &all[4].manifest, None);
        assert_eq!(
            Vec::from_iter(expired.iter().map(|old| old.height)),
            [10, 20]
        );
    }

    #[test]
    fn the_new_the_best_and_the_verified_backup_stay_whatever_their_age() {
        let all = [
            (BackupStatus::Abandoned, 1, 90, 38),
            (BackupStatus::Present, 1, 10, 1),
            (BackupStatus::Present, 1, 20, 2),
            (BackupStatus::Present, 4, 25, 40),
            (BackupStatus::Present, 1, 30, 3),
        ];
        let all = all.map(|(standing, member, height, day)| Backup {
            manifest: Manifest::new(&Hash::ZERO, member, height, day * DAY_MS),
            standing,
            institution: None,
        });
        for (keep, keep_days, verified, expected) in [
            (None, Some(30), None, &[20, 10][..]),
            (None, Some(38), None, &[10]),
            (None, Some(1), Some(10), &[20]),
            (Some(1), None, Some(90), &[20, 10, 90]),
            (Some(4), Some(38), None, &[10, 90]),
        ] {
            let retention = Retention {
                keep,
                include_former: keep.is_some(),
                keep_days,
                versions_expire_days: None,
            };
            let expired = retention.expired(&all.each_ref(), &all[3].manifest, verified);
            assert_eq!(Vec::from_iter(expired.iter().map(|it| it.height)), expected);
        }
    }
}
