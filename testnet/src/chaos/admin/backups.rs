//! Backups to one common place, and their faults. Each backup that reports success is restored.

use std::ffi::OsString;
use std::fs::{self, File};
use std::os::unix::fs::FileExt as _;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context as _, anyhow, ensure};

use super::outcome::eventually;
use super::site::Site;
use crate::chaos::disk::{self, SmallDisk};
use crate::chaos::self_repair::state_folder;
use crate::harness::cairn::args;

/// A pass over 100 MiB, and the pause after it.
const SCRUBBED_WITHIN: Duration = Duration::from_secs(300);

pub(super) async fn certified_height(site: &Site, machine: u64) -> anyhow::Result<u64> {
    let admin = site.cluster.admin(machine)?;
    let status = eventually(site.within, async || admin.status().await).await?;
    Ok(status.certified_height)
}

impl Site {
    pub fn place(&self) -> PathBuf {
        self.layout.root().join("backups")
    }

    /// Makes a backup on a member that runs, and returns its place.
    pub async fn backup(&self) -> anyhow::Result<PathBuf> {
        self.backup_of(self.any_running()?).await?;
        Ok(self.place())
    }

    /// The same on this machine. Returns the backup's height.
    pub async fn backup_of(&self, machine: u64) -> anyhow::Result<u64> {
        fs::create_dir_all(self.place())?;
        self.try_backup(machine, &self.place(), 2)
            .await?
            .map_err(|error| anyhow!("node {machine}: {error}"))
    }

    /// Runs a backup that may fail. If it does not, it must have all blocks that its node had certified.
    async fn try_backup(
        &self,
        machine: u64,
        place: &Path,
        keep: u32,
    ) -> anyhow::Result<Result<u64, String>> {
        let certified = certified_height(self, machine).await?;
        let flags = args!["--to", place, "--keep", keep.to_string()];
        let output = self.cluster.run(machine, "backup", &flags).await?;
        if !output.status.success() {
            return Ok(Err(String::from_utf8_lossy(&output.stderr).into_owned()));
        }
        self.restores(machine, place, certified).await.map(Ok)
    }

    /// Restores the newest backup of this machine, which must reach the block `least`, and returns its height.
    async fn restores(&self, machine: u64, place: &Path, least: u64) -> anyhow::Result<u64> {
        let (data, keys) = (self.layout.root().join("restored"), &self.spare_keys);
        let mut flags = args![
            "--from",
            place,
            "--member",
            self.number_at(machine)?.to_string(),
            "--data",
            data
        ];
        flags.extend(args![
            "--raft-id",
            "99",
            "--network-key",
            keys.network,
            "--cosign-key",
            keys.cosign
        ]);
        let text = self
            .cluster
            .run_ok(machine, "restore", &flags)
            .await
            .context("a successful backup cannot be restored")?;
        fs::remove_dir_all(data)?;
        let height = text
            .split_once("up to height ")
            .and_then(|(_, rest)| rest.split(',').next()?.parse().ok());
        height
            .filter(|it| *it >= least)
            .with_context(|| format!("node {machine} had certified block {least}, but {text}"))
    }

    fn number_at(&self, machine: u64) -> anyhow::Result<u64> {
        let member = self.members.iter().find(|it| it.machine == machine);
        Ok(member.context("no member")?.keys.raft_id)
    }
}

/// Makes a backup, and another one after the fault with this `number`.
pub(super) async fn with_fault(site: &mut Site, number: u64) -> anyhow::Result<()> {
    let machine = site.any_running()?;
    let height = site.backup_of(machine).await?;
    let step = match number % 4 {
        0 => damage_stored_file(site, machine).await?,
        1 if site.running().len() == site.members.len() => {
            damage_table(site, machine, height).await?
        }
        2 if disk::available().is_ok() => fill_place(site, machine).await?,
        _ => interrupt(site, machine, height).await?,
    };
    site.check(&format!("node {machine}: {step}")).await?;
    site.backup_of(machine).await.map(drop)
}

/// Changes a bit in one of the files of `folder` that `fits`, and returns that file.
fn flip(site: &Site, folder: &Path, fits: impl Fn(&Path) -> bool) -> anyhow::Result<PathBuf> {
    let files = fs::read_dir(folder)?.flatten().map(|it| it.path());
    let files =
        Vec::from_iter(files.filter(|it| fits(it) && it.metadata().is_ok_and(|it| it.len() > 0)));
    let path = site.entries.pick(&files).context("no file")?;
    let file = File::options().read(true).write(true).open(path)?;
    let (before, mut byte) = (file.metadata()?, [0]);
    let at = site.entries.below(before.len());
    file.read_exact_at(&mut byte, at)?;
    file.write_all_at(&[byte[0] ^ 4], at)?;
    // A failing disk leaves the time as it is. With another time, a table counts as new.
    if site.entries.below(2) == 0 {
        file.set_modified(before.modified()?)?;
    }
    Ok(path.clone())
}

async fn damage_stored_file(site: &Site, machine: u64) -> anyhow::Result<&'static str> {
    let files = format!(
        "cairn-{}/member-{}/files",
        site.cluster.plan.chain_id,
        site.number_at(machine)?
    );
    for _ in 0..3 {
        flip(site, &site.place().join(&files), |_| true)?;
    }
    site.backup_of(machine).await?;
    Ok("files of its backups are damaged")
}

async fn damage_table(site: &mut Site, machine: u64, height: u64) -> anyhow::Result<&'static str> {
    let data = site.layout.node_data(machine);
    let (folder, repairs) = (state_folder(&data)?, data.join("repairs"));
    // Half of the nodes that have repaired themselves get another day.
    if repairs.exists() && site.one_in(2) {
        fs::remove_file(&repairs)?;
    }
    let is_automatic = !repairs.exists();
    // A compaction may remove the table at any moment.
    let table = eventually(site.within, async || {
        flip(site, &folder, |it| {
            it.extension().is_some_and(|it| it == "sst")
        })
    })
    .await?;
    if is_automatic {
        eventually(SCRUBBED_WITHIN, async || {
            ensure!(!table.exists(), "node {machine} keeps {}", table.display());
            // It restarts itself if the damage has stopped it.
            let status = site.cluster.admin(machine)?.status().await?;
            ensure!(
                status.stopped.is_empty() && status.data_faults.is_empty(),
                "{status:?}"
            );
            Ok(())
        })
        .await?;
        return Ok("a table is damaged, and the node repairs itself");
    }
    eventually(SCRUBBED_WITHIN, async || {
        let status = site.cluster.admin(machine)?.status().await?;
        ensure!(
            !status.data_faults.is_empty() || !status.stopped.is_empty() || !table.exists(),
            "nobody notices the damage in {}",
            table.display()
        );
        Ok(())
    })
    .await?;
    if site.try_backup(machine, &site.place(), 1).await?.is_err() {
        site.restores(machine, &site.place(), height).await?;
    }
    site.cluster.kill(machine)?;
    let from = args!["--from", site.backup().await?];
    site.cluster.run_ok(machine, "repair", &from).await?;
    site.start_absent().await?;
    Ok("a second table is damaged, and the state is repaired from a backup")
}

async fn fill_place(site: &mut Site, machine: u64) -> anyhow::Result<&'static str> {
    let (place, image) = (site.new_path("place"), site.new_path("image"));
    fs::create_dir(&place)?;
    let Ok(disk) = SmallDisk::mount(&place, &image, 64 << 20) else {
        return Ok("no disk can be mounted for its backups");
    };
    let height = site
        .try_backup(machine, &place, 1)
        .await?
        .map_err(anyhow::Error::msg)?;
    disk.leave_free(site.rng.below(4) << 12)?;
    if site.try_backup(machine, &place, 1).await?.is_err() {
        site.restores(machine, &place, height).await?;
    }
    disk.make_space()?;
    site.try_backup(machine, &place, 1)
        .await?
        .map_err(anyhow::Error::msg)?;
    Ok("the disk of its backups is full")
}

async fn interrupt(site: &Site, machine: u64, height: u64) -> anyhow::Result<&'static str> {
    let (data, place) = (site.layout.node_data(machine), site.place());
    let commands = [
        (
            "backup",
            args!["--to", place, "--keep", "1"],
            "ledger/aside",
        ),
        ("backups", args!["--from", place, "--verify"], "restoring"),
    ];
    for (command, flags, copy) in commands {
        let delay = Duration::from_millis(site.rng.below(60));
        let has_begun = async {
            while !data.join(copy).exists() {
                tokio::time::sleep(Duration::from_millis(2)).await;
            }
            tokio::time::sleep(delay).await;
        };
        // A command that nobody waits for is killed.
        tokio::select! {
            done = site.cluster.run_ok(machine, command, &flags) => drop(done?),
            () = has_begun => {}
        }
    }
    site.restores(machine, &place, height).await?;
    site.cluster
        .run_ok(machine, "purge-erased", &Vec::<OsString>::new())
        .await?;
    ensure!(
        !data.join("restoring").exists(),
        "a copy of a backup outlives purge-erased"
    );
    Ok("a backup and its verification are killed")
}
