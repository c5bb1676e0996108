//! A small disk for one node's data folder: a file on a loop device, or a file system in memory.
//!
//! Only folders of the testnet are used as mount points, and they are unmounted when this is
//! dropped. Mounts left by a killed run are removed before the next one deletes its folder.

use std::fs::{self, File, Permissions};
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, bail};
use rustix::fs::{FallocateFlags, fallocate};
use rustix::io::Errno;

use super::net::{needs, run};

/// The free space beside what a node brings. RocksDB reserves 54 MiB for the two logs and manifests.
/// With less, one of them gets no space at all.
const ROOM_BYTES: u64 = 60 << 20;
/// About so much more is taken by a file that is deleted to make space.
const BALLAST_BYTES: u64 = 512 << 20;
const BALLAST_FILE: &str = "ballast";

/// A mounted disk.
#[derive(Debug)]
pub struct SmallDisk {
    at: PathBuf,
    /// Its file system, for people.
    pub kind: &'static str,
}

/// Fails, and says what to do, where nothing can be mounted.
pub fn available() -> anyhow::Result<()> {
    let programs = [
        ("mount", "mount"),
        ("umount", "mount"),
        ("mkfs.ext4", "e2fsprogs"),
    ];
    needs("--full-disk", &programs)
}

impl SmallDisk {
    /// Mounts an empty disk over the folder `at`, with little room beside the `bytes` that will be
    /// copied there. `image`: a file that may be made.
    pub fn mount(at: &Path, image: &Path, bytes: u64) -> anyhow::Result<SmallDisk> {
        let size = bytes + ROOM_BYTES + BALLAST_BYTES;
        let mut kind = "ext4 on a loop device";
        if let Err(no_loop) = mount_loop(at, image, size) {
            kind = "tmpfs";
            let size = format!("size={size}");
            let args = ["-t", kind, "-o", &size, "cairn-chaos", text(at)?];
            if let Err(no_tmpfs) = run("mount", &args, "") {
                bail!(
                    "cannot run here: no disk can be mounted: {no_loop:#}; {no_tmpfs:#}; \
                     a container needs CAP_SYS_ADMIN and /dev/loop*"
                );
            }
        }
        let at = at.to_owned();
        let disk = SmallDisk { at, kind };
        fs::set_permissions(&disk.at, Permissions::from_mode(0o700))?;
        disk.leave_free(bytes + ROOM_BYTES)?;
        Ok(disk)
    }

    /// Takes all free space but `bytes`, as another program would.
    pub fn leave_free(&self, bytes: u64) -> anyhow::Result<()> {
        let path = self.at.join(BALLAST_FILE);
        let ballast = File::options().create(true).append(true).open(path)?;
        let end = ballast.metadata()?.len();
        let length = self.free()?.saturating_sub(bytes).max(1);
        match fallocate(ballast, FallocateFlags::empty(), end, length) {
            Ok(()) | Err(Errno::NOSPC) => Ok(()),
            Err(error) => Err(error.into()),
        }
    }

    /// Whether it is mounted there.
    pub fn is_at(&self, folder: &Path) -> bool {
        self.at == folder
    }

    /// Makes space as an operator would: by deleting a file, while the node runs.
    pub fn make_space(&self) -> anyhow::Result<()> {
        Ok(fs::remove_file(self.at.join(BALLAST_FILE))?)
    }

    /// Bytes that are free for files.
    pub fn free(&self) -> anyhow::Result<u64> {
        let stat = rustix::fs::statvfs(&self.at)?;
        Ok(stat.f_bavail * stat.f_frsize)
    }
}

impl Drop for SmallDisk {
    fn drop(&mut self) {
        let mounted = mounts().is_ok_and(|mounts| mounts.iter().any(|(_, at)| *at == self.at));
        if mounted && let Err(error) = unmount(&self.at) {
            eprintln!("{error:#}");
        }
    }
}

/// Unmounts what a killed run left below `root`.
pub fn sweep(root: &Path) -> anyhow::Result<()> {
    for (_, at) in mounts()? {
        if at.starts_with(root) {
            unmount(&at)?;
        }
    }
    Ok(())
}

fn mount_loop(at: &Path, image: &Path, bytes: u64) -> anyhow::Result<()> {
    File::create(image)?.set_len(bytes)?;
    // Nothing is set aside for root, who may run the node.
    run("mkfs.ext4", &["-q", "-F", "-m", "0", text(image)?], "")?;
    run("mount", &["-o", "loop", text(image)?, text(at)?], "")
}

fn unmount(at: &Path) -> anyhow::Result<()> {
    let at = text(at)?;
    // A process that ends holds it for a moment more; then it goes by itself.
    run("umount", &[at], "").or_else(|_| run("umount", &["-l", at], ""))
}

/// Devices, and where they are mounted.
fn mounts() -> anyhow::Result<Vec<(String, PathBuf)>> {
    let text = fs::read_to_string("/proc/self/mounts")?;
    let line = |line: &str| {
        let mut fields = line.split(' ');
        let device = fields.next()?.to_owned();
        // The system writes a blank like this.
        let at = fields.next()?.replace("\\040", " ");
        Some((device, PathBuf::from(at)))
    };
    Ok(text.lines().filter_map(line).collect())
}

fn text(path: &Path) -> anyhow::Result<&str> {
    path.to_str()
        .with_context(|| format!("{} is no text", path.display()))
}
