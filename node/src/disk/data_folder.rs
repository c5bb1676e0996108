//! The data folder: who it belongs to, and the lock that permits one process at a time.
//!
//! A folder belongs permanently to one member or replica of one chain, as written in its `identity` file, so
//! another member never uses its votes or its sign guard. The databases in it are in `storage`.

use std::collections::BTreeSet;
use std::fs::{self, File, TryLockError};
use std::io::{self, Write};
use std::os::unix::fs::{DirBuilderExt, MetadataExt as _, PermissionsExt};
use std::path::{Path, PathBuf};

use cairn_files::atomic_file::{self, Mode};
use cairn_files::folder_format::{self, FormatError};
use cairn_files::{own_file, volume};
use cairn_ledger::encoding::file;
use cairn_ledger::governance::epochs::Epochs;
use cairn_ledger::hash::Hash;
use cairn_proto::v1;

use super::owners;

/// The mode of a data folder.
const OWNER_ONLY: u32 = 0o700;

/// The `raft_id` of a node that does not know its number yet. No member has it.
pub const NO_NUMBER: u64 = 0;

/// Why a data folder was not used.
#[derive(Debug, thiserror::Error)]
pub enum DataError {
    /// A system call failed.
    #[error("cannot use the data directory {path}: {error}")]
    Io { path: PathBuf, error: io::Error },
    /// Its format is newer, or unknown.
    #[error(transparent)]
    Format(#[from] FormatError),
    /// Another process has locked the folder.
    #[error(
        "another process is using the data directory {path}: stop it, or give this node its own directory"
    )]
    InUse { path: PathBuf },
    /// It belongs to another chain or another member.
    #[error(
        "the data directory {path} belongs to {found}, but this node is {wanted}; point the data setting at this \
         node's own directory"
    )]
    Foreign {
        path: PathBuf,
        /// The identity that the folder has.
        found: String,
        /// This node's identity.
        wanted: String,
    },
}

/// The data folder, locked until this is dropped.
#[derive(Debug)]
pub struct DataFolder {
    path: PathBuf,
    _lock: File,
}

impl DataFolder {
    /// Locks `path` for member `raft_id` of the chain, and creates it if needed. With [`NO_NUMBER`], the folder must
    /// have no owner, and gets none.
    pub fn open(path: &Path, chain_id: &Hash, raft_id: u64) -> Result<DataFolder, DataError> {
        let mut folder = Self::lock(path)?;
        folder.assign(chain_id, raft_id)?;
        Ok(folder)
    }

    /// Gives the folder to this member, unless it has another owner.
    pub fn assign(&mut self, chain_id: &Hash, raft_id: u64) -> Result<(), DataError> {
        let wanted = identity(chain_id, Some(raft_id));
        if raft_id == NO_NUMBER {
            return read_identity(&self.path, Some(&wanted)).map(drop);
        }
        self.claim(&wanted)
    }

    fn claim(&self, wanted: &str) -> Result<(), DataError> {
        if read_identity(&self.path, Some(wanted))?.is_none() {
            let identity = self.path.join("identity");
            write_durably(&self.path, &identity, wanted).map_err(failed(&identity))?;
        }
        Ok(())
    }

    /// Like [`Self::open`], for a command that works only on the data of a stopped node.
    pub fn of_stopped(path: &Path, chain_id: &Hash, raft_id: u64) -> anyhow::Result<DataFolder> {
        match Self::open(path, chain_id, raft_id) {
            Err(DataError::InUse { path }) => {
                anyhow::bail!(
                    "stop the node first: the node or another command is using {}",
                    path.display()
                )
            }
            opened => Ok(opened?),
        }
    }

    /// Locks `path` for a replica of the chain, and creates it if needed.
    pub fn open_for_replica(path: &Path, chain_id: &Hash) -> Result<DataFolder, DataError> {
        let folder = Self::lock(path)?;
        folder.claim(&identity(chain_id, None))?;
        Ok(folder)
    }

    /// Locks `path`, whichever node it belongs to, and creates it if needed.
    pub fn lock(path: &Path) -> Result<DataFolder, DataError> {
        owners::check(path)
            .and_then(|()| make_private(path))
            .and_then(|()| close_parts(path))
            .map_err(failed(path))?;
        let lock_path = path.join("lock");
        #[expect(clippy::disallowed_methods, reason = "opens the lock file")]
        let lock = File::options()
            .create(true)
            .write(true)
            .truncate(false)
            .open(&lock_path)
            .map_err(failed(&lock_path))?;
        match lock.try_lock() {
            Ok(()) => {}
            Err(TryLockError::WouldBlock) => {
                return Err(DataError::InUse {
                    path: path.to_owned(),
                });
            }
            Err(TryLockError::Error(error)) => return Err(failed(&lock_path)(error)),
        }
        let identity = path.join("identity");
        if folder_format::check_and_record(path)? && identity.exists() {
            tracing::warn!(
                "the data directory now has the format of this version; earlier versions cannot use it"
            );
        }
        Ok(DataFolder {
            path: path.to_owned(),
            _lock: lock,
        })
    }

    pub fn path(&self) -> &Path {
        &self.path
    }
}

fn failed(at: &Path) -> impl FnOnce(io::Error) -> DataError + use<> {
    let path = at.to_owned();
    move |error| DataError::Io { path, error }
}

/// The content of the file `identity` of this member or, without one, of a replica.
pub fn identity(chain_id: &Hash, raft_id: Option<u64>) -> String {
    match raft_id {
        Some(NO_NUMBER) => format!("a new member of chain {chain_id}"),
        Some(raft_id) => format!("member {raft_id} of chain {chain_id}"),
        None => format!("a replica of chain {chain_id}"),
    }
}

/// The identity of the folder, if it has one. Fails if another one is `wanted`.
fn read_identity(data: &Path, wanted: Option<&str>) -> Result<Option<String>, DataError> {
    let file = data.join("identity");
    let found = match own_file::read(&file) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
        read => String::from_utf8_lossy(&read.map_err(failed(&file))?)
            .trim_end()
            .to_owned(),
    };
    match wanted.filter(|wanted| *wanted != found) {
        None => Ok(Some(found)),
        Some(wanted) => Err(DataError::Foreign {
            path: data.to_owned(),
            found,
            wanted: wanted.to_owned(),
        }),
    }
}

/// Fails if this process could not open the folder as the node `wanted`, and otherwise returns its identity.
/// Changes nothing.
pub fn check(data: &Path, wanted: Option<&str>) -> Result<Option<String>, DataError> {
    owners::check(data).map_err(failed(data))?;
    let absolute = std::path::absolute(data).map_err(failed(data))?;
    // The node makes the folders that are missing.
    let existing = absolute
        .ancestors()
        .find(|at| at.symlink_metadata().is_ok());
    let parts = owners::PARTS.map(|part| data.join(part));
    for folder in existing
        .into_iter()
        .chain(parts.iter().map(PathBuf::as_path).filter(|it| it.is_dir()))
    {
        super::check_writable(folder).map_err(|error| {
            let message = format!(
                "the node cannot write to {}: {error}. Make the node's user the owner of that directory, or mount a \
                 volume there that the node's group can write to (in Kubernetes: fsGroup)",
                folder.display()
            );
            failed(data)(io::Error::new(error.kind(), message))
        })?;
    }
    folder_format::check(data)?;
    read_identity(data, wanted)
}

/// The `raft_id` of the member that the folder belongs to. `None`: it is unused, or cannot be read.
pub fn owner(data: &Path) -> Option<u64> {
    let identity = cairn_files::own_file::read_to_string(data.join("identity")).ok()?;
    identity
        .strip_prefix("member ")?
        .split(' ')
        .next()?
        .parse()
        .ok()
}

/// The id of the chain that the folder belongs to. `None`: it is unused, or cannot be read.
pub fn chain_id(data: &Path) -> Option<Hash> {
    let identity = own_file::read_to_string(data.join("identity")).ok()?;
    Hash::from_slice(&hex::decode(identity.split_whitespace().last()?).ok()?)
}

/// The file with the numbers of the members, for commands that must not open the databases.
const MEMBERS: &str = "members";

/// Records who the members are now.
pub fn record_members(data: &Path, members: &v1::MemberSet) -> io::Result<()> {
    let ids = members
        .members
        .iter()
        .map(|member| member.raft_id.to_string());
    let line = ids.collect::<Vec<_>>().join(" ");
    write_durably(data, &data.join(MEMBERS), &line)
}

/// Makes the folder count as one whose node has not run yet.
pub fn forget_members(data: &Path) -> io::Result<()> {
    match fs::remove_file(data.join(MEMBERS)) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        removed => removed,
    }
}

/// The members when the node last ran. `None`: it has not run yet.
pub fn recorded_members(data: &Path) -> Option<BTreeSet<u64>> {
    let line = own_file::read_to_string(data.join(MEMBERS)).ok()?;
    line.split_whitespace().map(|id| id.parse().ok()).collect()
}

/// The file with the changes of members, in the data folder and beside a member's backups. It shows which backups
/// a restart has abandoned.
pub const EPOCHS: &str = "epochs";
const EPOCHS_LABEL: &str = "CAIRN CHANGES OF MEMBERS";

/// The content of the file [`EPOCHS`].
pub fn encode_epochs(epochs: &Epochs) -> bytes::Bytes {
    let epoch_changes = epochs.changes_after(0).to_vec();
    file::write(
        EPOCHS_LABEL,
        &v1::TrustedLedger {
            epoch_changes,
            ..Default::default()
        },
    )
}

/// The changes in such a file, which are not verified. A damaged one has none.
pub fn decode_epochs(bytes: &[u8]) -> Vec<v1::EpochChange> {
    file::read::<v1::TrustedLedger>(EPOCHS_LABEL, bytes)
        .unwrap_or_default()
        .epoch_changes
}

/// Records the changes of members.
pub fn record_epochs(data: &Path, epochs: &Epochs) -> io::Result<()> {
    write_durably(
        data,
        &data.join(EPOCHS),
        String::from_utf8_lossy(&encode_epochs(epochs)).trim_end(),
    )
}

/// The changes of members when the node last ran.
pub fn recorded_epochs(data: &Path) -> Vec<v1::EpochChange> {
    decode_epochs(&own_file::read(data.join(EPOCHS)).unwrap_or_default())
}

/// The file with the epoch for whose keys the node has last given up its old ones.
const KEY_SWITCH: &str = "key-switch";

/// Records that the other members no longer need the keys that this node had before `epoch`.
pub fn record_key_switch(data: &Path, epoch: u64) -> io::Result<()> {
    write_durably(data, &data.join(KEY_SWITCH), &epoch.to_string())
}

/// The epoch that [`record_key_switch`] has recorded.
pub fn key_switch(data: &Path) -> Option<u64> {
    let line = own_file::read_to_string(data.join(KEY_SWITCH)).ok()?;
    line.trim_end().parse().ok()
}

/// Creates the folder with access for its owner only, because it holds restricted bodies and this
/// member's vote. If it exists, access by others is removed. A volume keeps the mode that the platform gave it:
/// then all that this process makes from now on is private.
pub fn make_private(path: &Path) -> io::Result<()> {
    let mut builder = fs::DirBuilder::new();
    builder.recursive(true).mode(OWNER_ONLY).create(path)?;
    let mode = fs::metadata(path)?.permissions().mode() & 0o7777;
    if mode & 0o077 != 0 && cairn_files::is_provided(path) {
        rustix::process::umask(rustix::fs::Mode::RWXG | rustix::fs::Mode::RWXO);
    } else if mode & 0o077 != 0 {
        fs::set_permissions(path, fs::Permissions::from_mode(OWNER_ONLY))?;
        let path = path.display();
        tracing::warn!(
            "the data directory {path} had mode {mode:04o}, so others could read it; it has 0700 now"
        );
    }
    Ok(())
}

/// In a volume, removes access by others from what the node has there already. The platform may have granted it.
fn close_parts(data: &Path) -> io::Result<()> {
    if !cairn_files::is_provided(data) {
        return Ok(());
    }
    let mut left = Vec::from(owners::PARTS.map(|part| data.join(part)));
    while let Some(path) = left.pop() {
        let Ok(found) = path.metadata() else { continue };
        let mode = found.permissions().mode();
        if cairn_files::is_provided(&path) {
            left.extend(volume::contents(&path).unwrap_or_default());
        } else if mode & 0o077 != 0 {
            fs::set_permissions(&path, fs::Permissions::from_mode(mode & OWNER_ONLY))?;
        }
    }
    Ok(())
}

/// A value that changes when the file is written or replaced.
pub fn stamp(file: &Path) -> Option<(u64, i64, i64)> {
    let found = file.metadata().ok()?;
    Some((found.ino(), found.mtime(), found.mtime_nsec()))
}

/// Atomically and durably replaces a file in a folder with one that contains this line.
#[expect(clippy::disallowed_methods, reason = "the data folder is locked")]
pub fn write_durably(folder: &Path, path: &Path, line: &str) -> io::Result<()> {
    // Commands write some of these files beside a running node, and share the temporary name.
    let lock = own_file::open(folder)?;
    lock.lock()?;
    let options = atomic_file::Options {
        temporary: &path.with_extension("part"),
        mode: Mode::Default,
        owner_of: Some(&folder.join("identity")),
        sync: true,
    };
    atomic_file::write(path, options, |file| writeln!(file, "{line}"))
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn a_folder_is_for_its_owner_only_and_made_so() {
        let root = tempfile::tempdir().unwrap();
        let (new, loose) = (root.path().join("new"), root.path().join("loose"));
        fs::create_dir(&loose).unwrap();
        fs::set_permissions(&loose, fs::Permissions::from_mode(0o755)).unwrap();
        for path in [&new, &loose] {
            DataFolder::open(path, &Hash([1; 32]), 1).unwrap();
            let mode = fs::metadata(path).unwrap().permissions().mode();
            assert_eq!(mode & 0o7777, OWNER_ONLY, "{}", path.display());
        }
    }

    #[test]
    fn a_folder_of_a_newer_version_is_refused_and_one_without_a_format_opens() {
        let root = tempfile::tempdir().unwrap();
        let open = || DataFolder::open(root.path(), &Hash([1; 32]), 1).map(drop);
        open().unwrap();
        let format = root.path().join("format");
        fs::write(&format, "99\n").unwrap();
        let error = open().unwrap_err().to_string();
        assert!(error.contains("use the newer version"), "{error}");
        fs::remove_file(&format).unwrap();
        open().unwrap();
        assert!(format.exists());
    }

    #[test]
    fn a_folder_belongs_to_one_member_of_one_chain_and_to_one_process() {
        let root = tempfile::tempdir().unwrap();
        let path = root.path().join("a/b");
        let (one, other) = (Hash([1; 32]), Hash([2; 32]));
        let held = DataFolder::open(&path, &one, 1).unwrap();
        assert_eq!(held.path(), path);
        let second = DataFolder::open(&path, &one, 1).unwrap_err();
        assert!(matches!(second, DataError::InUse { .. }), "{second}");
        drop(held);
        DataFolder::open(&path, &one, 1).unwrap();
        for (chain, raft_id) in [(other, 1), (one, 2)] {
            let error = DataFolder::open(&path, &chain, raft_id).unwrap_err();
            assert!(matches!(error, DataError::Foreign { .. }), "{error}");
            assert!(error.to_string().contains("member 1 of chain 0101"));
        }
    }
}
