//! The user that the node runs as, and how a command that root has started becomes that user.
//!
//! The node could not use files that root creates. Its user can also plant links in its directories, which root must
//! not follow. So every command but `install` gives up root for good before it opens anything in the data directory.
//! It then sees the settings, the genesis, the keys and the backups exactly as the service does.

use std::ffi::CString;
use std::fs::{self, Metadata, Permissions};
use std::io::{self, ErrorKind};
use std::os::unix::fs::{MetadataExt as _, PermissionsExt as _, fchown};
use std::path::Path;
use std::{fmt, iter};

use anyhow::{Context as _, ensure};
use cairn_files::{own_file, volume};
use nix::unistd::{self, Gid, Uid, User};
use rustix::fs::{Mode, OFlags};

use crate::config::Flags;
use crate::disk::mount;

/// The group of a user that the system does not list, if its files have root's group.
const NO_GROUP: u32 = 65_534;

/// The node's user. It is never root.
#[derive(Debug)]
pub struct ServiceUser {
    name: String,
    uid: Uid,
    gid: Gid,
    groups: Vec<Gid>,
}

/// Whether a command may be the first to write in the data directory.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DataUse {
    Existing,
    MayCreate,
}

/// Becomes the user of the node with these flags, if this process is root and the node has another user.
pub fn drop_root(flags: &Flags, data_use: DataUse) -> anyhow::Result<Option<ServiceUser>> {
    if !Uid::effective().is_root() {
        return Ok(None);
    }
    // Without a data directory, the command fails on its settings.
    let Some(data) = flags.data_folder() else {
        return Ok(None);
    };
    let Some(user) = ServiceUser::find(&data, flags.cosign_key_file().as_deref())? else {
        return Ok(None);
    };
    if data_use == DataUse::MayCreate {
        user.provide_data_folder(&data, flags.config.as_deref())?;
    }
    user.become_permanently()
        .with_context(|| format!("cannot become the node's user, {user}"))?;
    Ok(Some(user))
}

/// Whether this process is denied the settings or the genesis, for example because they are in /root.
pub fn is_denied_settings(flags: &Flags) -> bool {
    let mut files = flags.config.clone().into_iter().chain(flags.genesis_file());
    files.any(|path| {
        own_file::open(path).is_err_and(|error| error.kind() == ErrorKind::PermissionDenied)
    })
}

impl ServiceUser {
    /// The owner of the data directory. A volume or a new disk belongs to root, so the node's files in it come next,
    /// and then its keys. `None`: this process is not root, or the node runs as root.
    pub fn find(data: &Path, cosign_key: Option<&Path>) -> anyhow::Result<Option<ServiceUser>> {
        if !Uid::effective().is_root() {
            return Ok(None);
        }
        let identity = data.join("identity").symlink_metadata().ok();
        let key = cosign_key.and_then(|path| path.symlink_metadata().ok());
        // A node that has run as root may keep its keys in anybody's directory.
        let keys = cosign_key
            .and_then(Path::parent)
            .filter(|_| identity.is_none());
        let keys = keys.and_then(|folder| folder.metadata().ok());
        let mut files = [data.metadata().ok(), identity, key, keys]
            .into_iter()
            .flatten();
        let owned = files.find(|file| file.uid() != 0);
        owned.as_ref().map(ServiceUser::owner_of).transpose()
    }

    /// The user's groups are those of a login, as under systemd. In a container, the system may not list the user, so
    /// the file's group counts, too.
    fn owner_of(file: &Metadata) -> anyhow::Result<ServiceUser> {
        let uid = Uid::from_raw(file.uid());
        let file_group = (file.gid() != 0).then(|| Gid::from_raw(file.gid()));
        // An image without /etc/passwd makes this fail.
        let Some(user) = User::from_uid(uid).ok().flatten() else {
            let gid = file_group.unwrap_or(Gid::from_raw(NO_GROUP));
            return Ok(ServiceUser {
                name: uid.to_string(),
                uid,
                gid,
                groups: vec![gid],
            });
        };
        let mut groups = unistd::getgrouplist(&CString::new(user.name.as_str())?, user.gid)
            .with_context(|| format!("cannot look up the groups of the user {}", user.name))?;
        groups.extend(file_group.filter(|gid| !groups.contains(gid)));
        Ok(ServiceUser {
            name: user.name,
            uid,
            gid: user.gid,
            groups,
        })
    }

    fn become_permanently(&self) -> anyhow::Result<()> {
        unistd::setgroups(&self.groups)?;
        unistd::setresgid(self.gid, self.gid, self.gid)?;
        unistd::setresuid(self.uid, self.uid, self.uid)?;
        // A parent process can tell the kernel to keep the capabilities: see capabilities(7).
        ensure!(
            unistd::setuid(Uid::from_raw(0)).is_err(),
            "this process could become root again"
        );
        Ok(())
    }

    /// Runs `work` with this user's access to files, and then returns to root's.
    pub fn act<T>(&self, work: impl FnOnce() -> anyhow::Result<T>) -> anyhow::Result<T> {
        let gid = Gid::effective();
        let groups = unistd::getgroups()?;
        unistd::setgroups(&self.groups)
            .and_then(|()| unistd::setegid(self.gid))
            .and_then(|()| unistd::seteuid(self.uid))
            .with_context(|| format!("cannot become the node's user, {self}"))?;
        let result = work().map_err(|error| self.explain_denial(error));
        unistd::seteuid(Uid::from_raw(0))?;
        unistd::setegid(gid)?;
        unistd::setgroups(&groups)?;
        result
    }

    /// Makes this user the owner of an open file.
    pub fn take(&self, file: impl std::os::fd::AsFd) -> io::Result<()> {
        fchown(file, Some(self.uid.as_raw()), Some(self.gid.as_raw()))
    }

    /// Like [`Self::provide_folder`]. Whoever can edit the `settings` could name any directory, so only root's count.
    pub fn provide_data_folder(&self, data: &Path, settings: Option<&Path>) -> anyhow::Result<()> {
        let is_trusted = settings.is_none_or(is_controlled_by_root);
        if !is_trusted || mount::missing(data).is_some() {
            return Ok(());
        }
        self.provide_folder(data).with_context(|| {
            format!(
                "cannot change the owner of {} to the node's user, {self}",
                data.display()
            )
        })
    }

    /// Gives this user a private directory, if it is missing or empty, and only root could do that.
    pub fn provide_folder(&self, path: &Path) -> io::Result<()> {
        if !is_controlled_by_root(path) {
            return Ok(());
        }
        create_public_folder(path)?;
        let path = path.canonicalize()?;
        let flags = OFlags::DIRECTORY | OFlags::NOFOLLOW | OFlags::CLOEXEC;
        let folder = fs::File::from(rustix::fs::open(&path, flags, Mode::empty())?);
        // Anybody may have filled a sticky directory such as /tmp in the meantime.
        let is_shared = folder.metadata()?.mode() & 0o002 != 0;
        if !is_shared && is_controlled_by_root(&path) && volume::contents(&path)?.is_empty() {
            folder.set_permissions(Permissions::from_mode(0o700))?;
            self.take(&folder)?;
        }
        Ok(())
    }

    /// Adds this user to the error if access was denied, which root does not expect.
    pub fn explain_denial(&self, error: anyhow::Error) -> anyhow::Error {
        let mut causes = error
            .chain()
            .filter_map(|cause| cause.downcast_ref::<io::Error>());
        if causes.any(|cause| cause.kind() == ErrorKind::PermissionDenied) {
            return self.explain(error);
        }
        error
    }

    /// Adds this user to the error.
    pub fn explain(&self, error: anyhow::Error) -> anyhow::Error {
        error.context(format!("this command runs as the node's user, {self}"))
    }
}

impl fmt::Display for ServiceUser {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.name)
    }
}

/// Whether no other user can change what is at `path`, or where it leads. It need not exist.
pub fn is_controlled_by_root(path: &Path) -> bool {
    let Ok(path) = std::path::absolute(path) else {
        return false;
    };
    let is_roots = |file: Metadata| {
        // Under an ACL, the group's bits also cover named users, so they count even if the group is root.
        let only_owner_writes = file.mode() & 0o022 == 0;
        let is_sticky = file.mode() & 0o1000 != 0;
        file.uid() == 0 && (file.is_symlink() || is_sticky || only_owner_writes)
    };
    let resolved = path.ancestors().find_map(|above| above.canonicalize().ok());
    let paths = iter::once(path.as_path()).chain(resolved.as_deref());
    let mut files = paths
        .flat_map(Path::ancestors)
        .filter_map(|above| above.symlink_metadata().ok());
    files.all(is_roots)
}

/// Creates a directory and those above it so that the node's user can enter them, whatever the umask is.
pub fn create_public_folder(path: &Path) -> io::Result<()> {
    let path = std::path::absolute(path)?;
    let missing = Vec::from_iter(path.ancestors().take_while(|above| !above.exists()));
    for folder in missing.into_iter().rev() {
        fs::create_dir(folder)?;
        fs::set_permissions(folder, Permissions::from_mode(0o755))?;
    }
    Ok(())
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn a_file_that_its_group_can_write_is_not_controlled_by_root() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let is_owned_by_root = file.as_file().metadata().unwrap().uid() == 0;
        for (mode, expected) in [(0o644, is_owned_by_root), (0o664, false), (0o646, false)] {
            fs::set_permissions(&file, Permissions::from_mode(mode)).unwrap();
            assert_eq!(is_controlled_by_root(file.path()), expected, "{mode:o}");
        }
    }
}
