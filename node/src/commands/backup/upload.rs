//! Copies the files of a staged state to the store. Each new one is checked against its own checksums, and
//! those that are there already are read again, as far as a daily backup can afford it.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::fs;
use std::hash::{BuildHasher as _, RandomState};
use std::path::{Path, PathBuf};
use std::time::UNIX_EPOCH;

use anyhow::Context as _;
use cairn_files::own_file;
use cairn_storage::rocks::check_file;
use futures::{StreamExt as _, TryStreamExt as _, stream};

use super::manifest::StoredFile;
use super::store::Store;
use super::{PARALLEL_COPIES, progress, unusable_state};
use crate::log;

/// One backup reads so much of the files that it reuses. The rest is left to the verification.
const MAX_REREAD_BYTES: u64 = 4 << 30;

/// The files of a backup.
pub struct Uploaded {
    pub copied: Vec<StoredFile>,
    pub reused: Vec<StoredFile>,
    /// The size of the reused files that were not read.
    pub unread_bytes: u64,
}

/// What a backup may take from earlier backups.
pub enum Reuse {
    /// The tables with a hash in `suspect` are always read first.
    Tables { suspect: BTreeSet<String> },
    /// The store may soon delete or archive what it has. A new copy starts that period again.
    Nothing,
}

/// Stores the files in `folder`.
pub async fn upload(
    store: &mut Store,
    member: u64,
    folder: &Path,
    reuse: &Reuse,
) -> anyhow::Result<Uploaded> {
    let before = store
        .backups(Some(member))
        .await?
        .backups
        .into_iter()
        .flat_map(|it| it.files);
    let (mut unread, mut new) = files_in(folder, before, &store.files(member).await?)?;
    let mut to_read = Vec::new();
    match reuse {
        Reuse::Tables { suspect } => to_read = take_sample(&mut unread, suspect, MAX_REREAD_BYTES),
        Reuse::Nothing => new.append(&mut unread),
    }
    let bar = progress("reading", bytes(&to_read));
    let mut reused = Vec::new();
    while let Some(file) = to_read.pop() {
        let path = folder.join(&file.name);
        let is_intact = match store.get_file(member, &file, None, &bar).await {
            Ok(is_intact) => is_intact,
            // The cause, such as an archive storage class, probably affects the other files too.
            Err(error) => {
                log::print_warning(&format!(
                    "the files of earlier backups are copied again: {error:#}"
                ));
                new.push(file);
                new.append(&mut to_read);
                new.append(&mut unread);
                break;
            }
        };
        if !is_intact {
            log::print_warning(&format!(
                "{} is damaged, and is copied again",
                store.place_of(member, &file)
            ));
            new.push(file);
            continue;
        }
        // A backup from before 0.1.2 may contain the file with its damage.
        if let Err(error) = check(path.clone()).await
            && hash_of(path)
                .await
                .ok()
                .is_none_or(|hash| hash == file.hash)
        {
            return Err(error);
        }
        reused.push(file);
    }
    bar.finish_and_clear();
    let unread_bytes = bytes(&unread);
    reused.append(&mut unread);
    let mut copied = copy(store, member, folder, new.clone()).await;
    if let Err(error) = &copied
        && let Some(with_checksums) = store.with_checksums(error).await?
    {
        *store = with_checksums;
        copied = copy(store, member, folder, new).await;
    }
    Ok(Uploaded {
        copied: copied?,
        reused,
        unread_bytes,
    })
}

pub fn bytes(files: &[StoredFile]) -> u64 {
    files.iter().map(|file| file.bytes).sum()
}

/// Takes all suspect files, and random others of about `budget` bytes.
fn take_sample(
    files: &mut Vec<StoredFile>,
    suspect: &BTreeSet<String>,
    mut budget: u64,
) -> Vec<StoredFile> {
    let random = RandomState::new();
    files.sort_by_cached_key(|file| random.hash_one(&file.hash));
    let is_taken = |file: &mut StoredFile| {
        let has_budget = budget > 0;
        budget = budget.saturating_sub(file.bytes);
        has_budget || suspect.contains(&file.hash)
    };
    files.extract_if(.., is_taken).collect()
}

async fn check(path: PathBuf) -> anyhow::Result<()> {
    let checked = tokio::task::spawn_blocking(move || check_file(&path, &mut |_| {}));
    checked.await?.map_err(|error| unusable_state(error.into()))
}

/// Identifies an SST file among all that this node has had.
type Identity = (String, u64, u64);

/// Splits the files in `folder` into those that an earlier backup has already `stored`, and the new ones.
fn files_in(
    folder: &Path,
    before: impl Iterator<Item = StoredFile>,
    stored: &BTreeMap<String, u64>,
) -> anyhow::Result<(Vec<StoredFile>, Vec<StoredFile>)> {
    let before: HashMap<Identity, String> = before
        .filter(|file| stored.get(&file.hash) == Some(&file.bytes))
        .map(|file| ((file.name, file.bytes, file.modified_ns), file.hash))
        .collect();
    let unreadable = || format!("cannot read {}", folder.display());
    let (mut known, mut new) = (Vec::new(), Vec::new());
    for entry in fs::read_dir(folder).with_context(unreadable)? {
        let entry = entry.with_context(unreadable)?;
        let metadata = entry.metadata().with_context(unreadable)?;
        let modified = metadata.modified()?.duration_since(UNIX_EPOCH)?;
        let mut file = StoredFile {
            name: entry.file_name().to_string_lossy().into_owned(),
            bytes: metadata.len(),
            modified_ns: u64::try_from(modified.as_nanos())?,
            hash: String::new(),
        };
        let identity = (file.name.clone(), file.bytes, file.modified_ns);
        match before.get(&identity) {
            Some(hash) if file.is_table() => {
                file.hash.clone_from(hash);
                known.push(file);
            }
            _ => new.push(file),
        }
    }
    Ok((known, new))
}

/// Copies files of `folder` to the store, and returns them with their hashes.
async fn copy(
    store: &Store,
    member: u64,
    folder: &Path,
    files: Vec<StoredFile>,
) -> anyhow::Result<Vec<StoredFile>> {
    let bar = progress("copying", bytes(&files));
    let bar_ref = &bar;
    let copied = stream::iter(files).map(|mut file| async move {
        let path = folder.join(&file.name);
        let hash = hash_of(path.clone()).await;
        // After the hash, so that damage at any moment fails this check or the comparison. The check also says
        // whether a file that could not be read is damaged.
        check(path.clone()).await?;
        file.hash = hash?;
        store.put_file(member, &path, &file.hash, bar_ref).await?;
        anyhow::Ok(file)
    });
    let copied = copied.buffer_unordered(PARALLEL_COPIES).try_collect().await;
    bar.finish_and_clear();
    copied
}

async fn hash_of(path: PathBuf) -> anyhow::Result<String> {
    let hash = tokio::task::spawn_blocking(move || {
        let mut hasher = blake3::Hasher::new();
        let read = own_file::open(&path).and_then(|file| hasher.update_reader(file).map(drop));
        read.with_context(|| format!("cannot read {}", path.display()))?;
        Ok(hasher.finalize().to_string())
    });
    hash.await?
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use cairn_ledger::hash::Hash;
    use cairn_storage::rocks::{TableHash, Version};
    use cairn_storage::{Batch, Disk as _, Durability, Memory, Purpose, RocksDisk};

    use super::super::put_back::record_hashes;
    use super::*;

    const CHAIN: Hash = Hash([7; 32]);
    const REUSE: Reuse = Reuse::Tables {
        suspect: BTreeSet::new(),
    };

    /// Makes a state of one table in `root`, without a file of hashes. Returns the state, and a link to the table in
    /// a folder of its own, as a backup stages it.
    fn staged_table(root: &Path) -> (Version, PathBuf) {
        fs::write(root.join("current"), "0\n").unwrap();
        let version = Version::current(root).unwrap();
        let disk = RocksDisk::open(&version.path(), Purpose::Ledger, &Memory::new()).unwrap();
        let mut batch = Batch::with_capacity(1);
        batch.put(&b"key"[..], &b"value"[..]);
        disk.write(&batch, Durability::Synced).unwrap();
        disk.flush().unwrap();
        let files = fs::read_dir(version.path()).unwrap();
        let mut files = files.map(|file| file.unwrap().path());
        let table = files.find(|file| file.extension() == Some("sst".as_ref()));
        let table = table.unwrap();
        let staged = root.join("staged");
        fs::create_dir(&staged).unwrap();
        let link = staged.join(table.file_name().unwrap());
        fs::hard_link(table, &link).unwrap();
        (version, link)
    }

    /// Stores a backup of `table` in `root` as release 0.1.1 did, which copied a table without checking it.
    async fn backup_of_0_1_1(root: &Path, table: &Path) -> Store {
        let member = root.join(format!("cairn-{CHAIN}/member-1"));
        let store = Store::open(root.to_str().unwrap(), &CHAIN, Some(1)).await;
        let TableHash { bytes, hash } = TableHash::of(table).unwrap();
        let name = table.file_name().unwrap().to_str().unwrap();
        let modified = fs::metadata(table).unwrap().modified().unwrap();
        let modified_ns = modified.duration_since(UNIX_EPOCH).unwrap().as_nanos();
        let manifest = format!(
            r#"{{"format": 1, "chain_id": "{CHAIN}", "member": 1, "height": 32, "made_ms": 1798513631714,
                "certificate": "",
                "files": [{{"name": "{name}", "bytes": {bytes}, "modified_ns": {modified_ns}, "hash": "{hash}"}}]}}"#
        );
        for folder in ["backups", "files"] {
            fs::create_dir_all(member.join(folder)).unwrap();
        }
        fs::write(member.join("backups/00000000000000000032.json"), manifest).unwrap();
        fs::copy(table, member.join("files").join(hash)).unwrap();
        store.unwrap()
    }

    #[tokio::test]
    async fn a_table_that_an_earlier_release_has_stored_gets_its_hash_so_that_it_can_be_put_back() {
        let root = tempfile::tempdir().unwrap();
        let (version, table) = staged_table(root.path());
        let staged = table.parent().unwrap();
        let mut store = backup_of_0_1_1(root.path(), &table).await;
        let files = upload(&mut store, 1, staged, &REUSE).await;
        let files = files.unwrap();
        assert!(files.copied.is_empty());
        record_hashes(&version, staged, &files).unwrap();
        let recorded = Vec::from_iter(version.hashes().into_values());
        assert_eq!(recorded, [TableHash::of(&table).unwrap()]);
    }

    #[tokio::test]
    async fn a_table_that_an_earlier_release_has_stored_with_its_damage_makes_no_backup() {
        let root = tempfile::tempdir().unwrap();
        let (_, table) = staged_table(root.path());
        let mut content = fs::read(&table).unwrap();
        content[4] ^= 1;
        fs::write(&table, content).unwrap();
        let staged = table.parent().unwrap();
        let mut store = backup_of_0_1_1(root.path(), &table).await;
        let files = upload(&mut store, 1, staged, &REUSE).await;
        let error = format!("{:#}", files.map(drop).unwrap_err());
        assert!(error.contains("state is damaged"), "{error}");
    }

    #[test]
    fn a_file_that_was_found_damaged_is_read_beyond_the_budget() {
        let file = |n: u32| StoredFile {
            name: String::new(),
            bytes: 10,
            modified_ns: 0,
            hash: n.to_string(),
        };
        let mut files = Vec::from_iter((0..1_000).map(file));
        let taken = take_sample(&mut files, &BTreeSet::from(["7".to_owned()]), 20);
        assert!(taken.len() <= 3 && taken.iter().any(|it| it.hash == "7"));
        assert_eq!(taken.len() + files.len(), 1_000);
    }
}
