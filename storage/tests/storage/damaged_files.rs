//! Tests of damage that is not a wrong byte in a table: files that the disk cannot read, and manifests.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, fs};

use cairn_storage::rocks::{check_file, files_in_use};
use cairn_storage::{
    Batch, Disk as _, DiskError, DiskRead as _, Durability, Limit, Memory, Purpose, RocksDisk,
};

/// Compiles `faults.c` into `folder`.
pub fn compile_faults(folder: &Path) -> PathBuf {
    let library = folder.join("faults.so");
    let source = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/storage/faults.c");
    let mut compiler = Command::new("cc");
    compiler
        .args(["-shared", "-fPIC", source, "-ldl", "-o"])
        .arg(&library);
    assert!(compiler.status().unwrap().success());
    library
}

/// A command that runs the calling test again, with that library.
pub fn this_test_with(library: &Path) -> Command {
    let mut command = Command::new(env::current_exe().unwrap());
    command.args(["--exact", std::thread::current().name().unwrap()]);
    command.env("LD_PRELOAD", library);
    command
}

/// The names and the content of everything in a folder.
pub fn content(folder: &Path) -> BTreeMap<OsString, Vec<u8>> {
    let files = fs::read_dir(folder).unwrap().map(Result::unwrap);
    files
        .map(|it| (it.file_name(), fs::read(it.path()).unwrap_or_default()))
        .collect()
}

fn open(folder: &Path) -> Result<RocksDisk, DiskError> {
    RocksDisk::open(folder, Purpose::Ledger, &Memory::new())
}

/// An open database with one table, and that table and its manifest.
fn filled(folder: &Path) -> (RocksDisk, PathBuf, PathBuf) {
    let (disk, mut batch) = (open(folder).unwrap(), Batch::new());
    for key in (0..5_000_u32).map(u32::to_be_bytes) {
        batch.put(key.to_vec(), blake3::hash(&key).as_bytes().to_vec());
    }
    disk.write(&batch, Durability::Synced).unwrap();
    disk.compact(&[], &[u8::MAX]).unwrap();
    let mut files = files_in_use();
    files.retain(|file| file.starts_with(folder));
    let [table, manifest] = files.try_into().unwrap();
    (disk, table, manifest)
}

fn is_corrupt<T>(result: Result<T, DiskError>) -> bool {
    matches!(
        result.err().expect("it must fail"),
        DiskError::Corrupt { .. }
    )
}

#[test]
fn an_unreadable_file_is_damaged_unless_the_whole_disk_fails() {
    let Some(link) = env::var_os("CAIRN_TEST_BAD").map(PathBuf::from) else {
        let folder = tempfile::tempdir().unwrap();
        let mut test = this_test_with(&compile_faults(folder.path()));
        let output = test
            .env("CAIRN_TEST_BAD", folder.path().join("bad"))
            .output()
            .unwrap();
        assert!(
            output.status.success(),
            "{}",
            String::from_utf8_lossy(&output.stdout)
        );
        return assert!(folder.path().join("db").exists(), "the test has not run");
    };
    let folder = link.with_file_name("db");
    let (disk, table, manifest) = filled(&folder);
    let scan = || disk.scan(&[], &[], Limit::pairs(usize::MAX));
    for (bad, is_damage) in [(&folder, false), (&table, true)] {
        symlink(bad, &link).unwrap();
        assert_eq!(is_corrupt(check_file(&table, &mut |_| {})), is_damage);
        assert_eq!(is_corrupt(scan()), is_damage);
        fs::remove_file(&link).unwrap();
    }
    assert_eq!(scan().unwrap().len(), 5_000);
    drop(disk);
    symlink(&manifest, &link).unwrap();
    assert!(is_corrupt(open(&folder)));
}

#[test]
fn a_damaged_manifest_is_found_and_costs_no_table() {
    let root = tempfile::tempdir().unwrap();
    let folder = root.path();
    let (disk, table, manifest) = filled(folder);
    drop(disk);
    let intact = fs::read(&manifest).unwrap();
    let (mut at, mut last) = (0, 0);
    while at < intact.len() {
        let mut damaged = intact.clone();
        // The record's length now leads beyond the end of the file.
        damaged[at + 5] ^= 0x20;
        fs::write(&manifest, damaged).unwrap();
        assert!(is_corrupt(check_file(&manifest, &mut |_| {})), "byte {at}");
        assert!(is_corrupt(open(folder)) && table.exists(), "byte {at}");
        last = at;
        at += 7 + usize::from(u16::from_le_bytes([intact[at + 4], intact[at + 5]]));
    }

    // A manifest that is cut looks like an older one, so only a reader that deletes nothing is safe.
    for len in [last + 9, intact.len() / 2] {
        fs::write(&manifest, &intact[..len]).unwrap();
        let before = content(folder);
        drop(RocksDisk::inspect(folder, Purpose::Ledger, &Memory::new()));
        assert!(content(folder) == before);
    }

    fs::write(&manifest, &intact).unwrap();
    let (current, aside) = (folder.join("CURRENT"), folder.join("aside"));
    fs::rename(&current, &aside).unwrap();
    assert!(is_corrupt(open(folder)) && !current.exists());
    fs::rename(&aside, &current).unwrap();

    // An interrupted write is damage only while nothing has interrupted the writer.
    let torn = [&intact[..], &intact[last..last + 9]].concat();
    fs::write(&manifest, &torn).unwrap();
    let mut finish_write = |_| fs::write(&manifest, &intact).unwrap();
    check_file(&manifest, &mut finish_write).unwrap();
    fs::write(&manifest, &torn).unwrap();
    assert!(is_corrupt(check_file(&manifest, &mut |_| {})));
    assert!(open(folder).unwrap().get(&[0; 4]).unwrap().is_some());
}
