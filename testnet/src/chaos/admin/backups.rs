//! The faults of backups, and of the tables that they are made from.

use std::fs::{self, File};
use std::os::unix::fs::FileExt as _;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::thread::sleep;
use std::time::Duration;

use anyhow::{Context as _, ensure};

use crate::chaos::disk::{self, SmallDisk};
use crate::chaos::self_repair::state_folder;
use crate::harness::operator::{BACKUPS, Operator};

/// A pass over 100 MiB, and the pause after it.
const SCRUBBED_WITHIN: Duration = Duration::from_secs(300);

/// Makes a backup, and another one after the fault with this `number`.
pub(super) fn with_fault(rig: &mut Operator, number: u64) {
    let machine = rig.any_running();
    let height = rig.backup(machine);
    let step = match number % 4 {
        0 => damage_stored_file(rig, machine),
        1 if rig.running().len() == rig.members.len() => damage_table(rig, machine, height),
        2 if disk::available().is_ok() => fill_disk(rig, machine),
        _ => interrupt(rig, machine, height),
    };
    rig.check(&format!("node {machine}: {step}"));
    rig.backup(machine);
}

/// Changes a bit in one of the files of `folder` that `fits`, and returns that file.
fn flip(rig: &Operator, folder: &Path, fits: impl Fn(&Path) -> bool) -> anyhow::Result<PathBuf> {
    let files = fs::read_dir(folder)?.flatten().map(|it| it.path());
    let files =
        Vec::from_iter(files.filter(|it| fits(it) && it.metadata().is_ok_and(|it| it.len() > 0)));
    let path = rig.entries.pick(&files).context("no file")?;
    let file = File::options().read(true).write(true).open(path)?;
    let (before, mut byte) = (file.metadata()?, [0]);
    let at = rig.entries.below(before.len());
    file.read_exact_at(&mut byte, at)?;
    file.write_all_at(&[byte[0] ^ 4], at)?;
    // A failing disk leaves the time as it is. With another time, a table counts as new.
    if rig.entries.below(2) == 0 {
        file.set_modified(before.modified()?)?;
    }
    Ok(path.clone())
}

fn damage_stored_file(rig: &Operator, machine: u64) -> &'static str {
    let (chain_id, id) = (&rig.cluster.plan.chain_id, rig.member(machine).keys.raft_id);
    let files = rig.path(&format!("{BACKUPS}/cairn-{chain_id}/member-{id}/files"));
    for _ in 0..3 {
        flip(rig, &files, |_| true).unwrap();
    }
    rig.backup(machine);
    "files of its backups are damaged"
}

fn damage_table(rig: &mut Operator, machine: u64, height: u64) -> &'static str {
    let data = rig.layout.node_data(machine);
    let (folder, repairs) = (state_folder(&data).unwrap(), data.join("repairs"));
    // Half of the nodes that have repaired themselves get another day.
    if repairs.exists() && rig.one_in(2) {
        fs::remove_file(&repairs).unwrap();
    }
    let is_automatic = !repairs.exists();
    // A compaction may remove the table at any moment.
    let is_table = |file: &Path| file.extension().is_some_and(|it| it == "sst");
    let table = rig.eventually(rig.within, async || flip(rig, &folder, is_table));
    rig.eventually(SCRUBBED_WITHIN, async || {
        let status = rig.cluster.admin(machine)?.status().await?;
        // It restarts itself if the damage has stopped it.
        let is_well = status.stopped.is_empty() && status.data_faults.is_empty();
        match is_automatic {
            true => ensure!(
                is_well && !table.exists(),
                "{table:?} is not repaired: {status:?}"
            ),
            false => ensure!(
                !is_well || !table.exists(),
                "nobody notices the damage in {table:?}"
            ),
        }
        Ok(())
    });
    if is_automatic {
        return "a table is damaged, and the node repairs itself";
    }
    if rig.try_backup(machine, BACKUPS, 1).is_err() {
        rig.is_restorable(machine, BACKUPS, height);
    }
    rig.kill(machine);
    rig.backup(rig.any_running());
    rig.node_ok(machine, &format!("repair --from {BACKUPS}"));
    rig.start_absent();
    "a second table is damaged, and the state is repaired from a backup"
}

fn fill_disk(rig: &Operator, machine: u64) -> &'static str {
    let (folder, image) = (rig.new_name("small"), rig.new_name("image"));
    fs::create_dir(rig.path(&folder)).unwrap();
    let Ok(disk) = SmallDisk::mount(&rig.path(&folder), &rig.path(&image), 64 << 20) else {
        return "no disk can be mounted for its backups";
    };
    let height = rig.try_backup(machine, &folder, 1).unwrap();
    disk.leave_free(rig.rng.below(4) << 12).unwrap();
    if rig.try_backup(machine, &folder, 1).is_err() {
        rig.is_restorable(machine, &folder, height);
    }
    disk.make_space().unwrap();
    rig.try_backup(machine, &folder, 1).unwrap();
    "the disk of its backups is full"
}

fn interrupt(rig: &Operator, machine: u64, height: u64) -> &'static str {
    let data = rig.layout.node_data(machine);
    for (line, copy) in [
        (format!("backup --to {BACKUPS} --keep 1"), "ledger/aside"),
        (format!("backups --from {BACKUPS} --verify"), "restoring"),
    ] {
        let mut command = rig.node_command(machine, &line);
        let mut child = command
            .stdout(Stdio::null())
            .stderr(Stdio::piped())
            .spawn()
            .unwrap();
        while !data.join(copy).exists() && child.try_wait().unwrap().is_none() {
            sleep(Duration::from_millis(2));
        }
        sleep(rig.rng.millis(60));
        child.kill().unwrap();
        let output = child.wait_with_output().unwrap();
        assert!(
            matches!(output.status.code(), None | Some(0)),
            "{line}: {output:?}"
        );
    }
    rig.is_restorable(machine, BACKUPS, height);
    // Earlier steps may have set data aside, which an operator has to delete.
    if let Err(error) = rig.try_node(machine, "purge-erased") {
        assert!(error.contains("has set aside"), "{error}");
    }
    assert!(
        !data.join("restoring").exists(),
        "a copy of a backup outlives purge-erased"
    );
    "a backup and its verification are killed"
}
