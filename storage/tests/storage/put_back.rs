//! Tests of a state with a damaged table: its compactions, and putting the table back.

use std::fs;
use std::os::unix::fs::FileExt as _;
use std::path::{Path, PathBuf};
use std::time::Duration;

use cairn_storage::rocks::{KnownDamage, TableHash, Version, check_file, is_same_file};
use cairn_storage::{
    Batch, DatabaseVersions as _, DiskError, Durability, Limit, Memory, RocksDatabaseVersions,
};

fn open(folder: &Path) -> RocksDatabaseVersions {
    RocksDatabaseVersions::open(folder, &Memory::new()).unwrap()
}

/// Writes a table that overlaps all others, and keeps a snapshot.
fn add_table(versions: &RocksDatabaseVersions, number: u64) -> Result<(), DiskError> {
    let mut batch = Batch::new();
    for key in 0..500 {
        let hash = blake3::hash(&[number, key].map(u64::to_be_bytes).concat());
        batch.put(
            [b"k", &hash.as_bytes()[..]].concat(),
            hash.as_bytes().to_vec(),
        );
    }
    versions.current()?.write(&batch, Durability::Buffered)?;
    versions.create_snapshot(number)?;
    versions.put_note(number, b"note")
}

fn tables(version: &Version) -> Vec<PathBuf> {
    let files = fs::read_dir(version.path())
        .unwrap()
        .map(|it| it.unwrap().path());
    let mut tables =
        Vec::from_iter(files.filter(|it| it.extension().is_some_and(|it| it == "sst")));
    tables.sort();
    tables
}

/// A state with two tables, the first of which is damaged after its hash was recorded. Returns its name and content.
fn damaged(folder: &Path) -> (Version, String, Vec<u8>) {
    let versions = open(folder);
    (1..=2).for_each(|number| add_table(&versions, number).unwrap());
    drop(versions);
    let version = Version::current(folder).unwrap();
    let table = tables(&version).remove(0);
    let name = table.file_name().unwrap().to_str().unwrap().to_owned();
    let hashes = [(name.clone(), TableHash::of(&table).unwrap())].into();
    version.set_hashes(&hashes).unwrap();
    let (bytes, file) = (
        fs::read(&table).unwrap(),
        fs::File::options().write(true).open(&table),
    );
    let at = bytes.len() / 2;
    file.unwrap()
        .write_all_at(&[bytes[at] ^ 1], at as u64)
        .unwrap();
    (version, name, bytes)
}

fn read_all(versions: &RocksDatabaseVersions) -> Result<usize, DiskError> {
    let all = versions
        .current()?
        .scan(b"k", b"", Limit::pairs(usize::MAX));
    all.map(|it| it.len())
}

#[test]
fn damage_that_a_read_has_found_suspends_compactions_also_after_a_restart() {
    let folder = tempfile::tempdir().unwrap();
    let (version, name, _) = damaged(folder.path());
    let mut versions = open(folder.path());
    assert_eq!(versions.contain_damage(&[]), Ok(false));
    assert_eq!(version.damage(), KnownDamage::default());
    read_all(&versions).unwrap_err();
    assert_eq!(versions.contain_damage(&[]), Ok(false));
    assert_eq!(version.damage().tables, [name].into());
    for round in 1..=2 {
        (0..12).for_each(|number| add_table(&versions, 100 * round + number).unwrap());
        let disk = versions.current().unwrap();
        assert!(disk.damage().is_some() && disk.compact(b"a", b"z").is_err());
        assert_eq!(tables(&version).len() as u64, 2 + 12 * round);
        drop((disk, versions));
        versions = open(folder.path());
    }

    // The next version has none of it.
    let stale = versions.current().unwrap().damage().unwrap();
    versions.begin().unwrap();
    assert_eq!(versions.adopt().unwrap().damage(), None);
    assert_eq!(versions.contain_damage(&[stale]), Ok(false));
    drop(versions);
    assert_eq!(open(folder.path()).current().unwrap().damage(), None);
}

#[test]
fn a_version_that_gets_the_number_of_a_lost_one_has_none_of_its_hashes() {
    let folder = tempfile::tempdir().unwrap();
    let versions = open(folder.path());
    versions.begin().unwrap();
    versions.adopt().unwrap();
    drop(versions);
    let (lost, ..) = damaged(folder.path());
    fs::remove_dir_all(lost.path()).unwrap();
    let versions = RocksDatabaseVersions::open_damaged(folder.path(), &Memory::new()).unwrap();
    versions.begin().unwrap();
    versions.adopt().unwrap();
    assert_eq!(Version::current(folder.path()).as_ref(), Some(&lost));
    assert!(lost.hashes().is_empty());
}

#[test]
fn after_a_compaction_has_found_the_damage_the_database_opens_without_them() {
    let folder = tempfile::tempdir().unwrap();
    let (version, name, _) = damaged(folder.path());
    let versions = open(folder.path());
    let failed = (3..40).find_map(|number| {
        std::thread::sleep(Duration::from_millis(number * 5));
        add_table(&versions, number).err()
    });
    assert!(
        matches!(failed, Some(DiskError::Corrupt { .. })),
        "{failed:?}"
    );
    while !versions.contain_damage(&[]).unwrap_or(false) {
        std::thread::sleep(Duration::from_millis(50));
    }
    assert_eq!(version.damage().tables, [name].into(), "{failed:?}");
    drop(versions);
    let versions = open(folder.path());
    (100..112).for_each(|number| add_table(&versions, number).unwrap());
    assert_eq!(versions.contain_damage(&[]), Ok(false));
}

#[test]
fn only_a_damaged_tables_own_content_is_put_back_under_all_its_names_also_after_a_crash() {
    let folder = tempfile::tempdir().unwrap();
    let (version, name, intact) = damaged(folder.path());
    let table = version.path().join(&name);
    let links = [1, 2].map(|height| folder.path().join(format!("kept/{height}/{name}")));
    let stage = |bytes: &[u8]| {
        fs::create_dir(version.staged()).unwrap();
        fs::write(version.staged().join(&name), bytes).unwrap();
    };
    let is_dropped = || {
        version.put_back(|_| panic!("it was put back")).unwrap();
        !version.staged().exists()
    };
    stage(&intact);
    assert!(is_dropped(), "it is not known to be damaged");
    let damage = check_file(&table, &mut |_| {}).unwrap_err();
    version.record_damage(&damage).unwrap();
    stage(&fs::read(&tables(&version)[1]).unwrap());
    assert!(is_dropped(), "it is another table");

    // A crash after one link was replaced and the next one was made, and another before the damage is forgotten.
    stage(&intact);
    fs::remove_file(&links[0]).unwrap();
    for link in [&links[0], &version.staged().join("link")] {
        fs::hard_link(version.staged().join(&name), link).unwrap();
    }
    std::panic::catch_unwind(|| version.put_back(|_| panic!("a crash"))).unwrap_err();
    version
        .put_back(|tables| assert_eq!(tables, [name.as_str()]))
        .unwrap();
    assert!(links.iter().all(|link| is_same_file(link, &table)) && !version.staged().exists());
    let versions = open(folder.path());
    assert_eq!(read_all(&versions), Ok(1_000));
    assert_eq!(versions.current().unwrap().damage(), None);
}

#[test]
fn a_table_that_is_cut_or_missing_is_named_and_a_pointer_of_any_bytes_is_damage() {
    for is_cut in [true, false] {
        let folder = tempfile::tempdir().unwrap();
        let (version, name, intact) = damaged(folder.path());
        match is_cut {
            true => fs::write(version.path().join(&name), &intact[..100]).unwrap(),
            false => fs::remove_file(version.path().join(&name)).unwrap(),
        }
        let try_open = || RocksDatabaseVersions::open(folder.path(), &Memory::new());
        let error = try_open().unwrap_err();
        assert_eq!(version.table_of(&error), Some(name.as_str()), "{error}");
        fs::write(folder.path().join("current"), [0xb0, b'\n']).unwrap();
        assert!(matches!(try_open(), Err(DiskError::Corrupt { .. })));
    }
}
