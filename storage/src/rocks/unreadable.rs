//! Decides whether a failed read shows a damaged file.
//!
//! A disk answers a bad sector with `EIO`, and btrfs and ZFS answer a wrong checksum so. Past the page cache, Linux has
//! two further errors for that. But they also come from a loose cable, or from a network disk that is away. So a file
//! counts as damaged only if reading it fails again, while the disk still reads another file.

use std::fs::{self, File};
use std::io;
use std::ops::Range;
use std::os::unix::fs::FileExt as _;
use std::path::Path;

use rustix::fs::{Mode, OFlags};
use rustix::io::Errno;

use crate::disk::DiskError;

/// Reads past the page cache have to be aligned to this.
pub(super) const SECTOR: usize = 4 << 10;
const READ_BYTES: usize = 256 << 10;
/// So many other files are tried, because their first sectors may be bad, too.
const OTHER_FILES: usize = 3;

/// Opens a file for reads past the page cache, which would hide damage on the disk, and lose what the node needs.
pub(super) fn open_direct(path: &Path) -> io::Result<File> {
    #[cfg(target_os = "linux")]
    let flags = OFlags::CLOEXEC | OFlags::DIRECT;
    #[cfg(not(target_os = "linux"))]
    let flags = OFlags::CLOEXEC;
    let direct = rustix::fs::open(path, flags, Mode::empty());
    direct.map(File::from).or_else(|_| File::open(path))
}

/// The damage that has caused `error` in the file at `path`, if there is any.
pub(super) fn after(error: &io::Error, path: &Path) -> Option<DiskError> {
    is_of_medium(error).then(|| confirm(path, 0)).flatten()
}

/// The same for an error of RocksDB, which is only text. The text says where to read, and that read decides.
pub(super) fn named_in(message: &str) -> Option<DiskError> {
    let after_offset = message.split_once("pread offset ").map(|(_, rest)| rest);
    let offset = after_offset.and_then(|rest| rest.split(' ').next()?.parse().ok());
    let mut paths = message.split(": ").map(Path::new);
    confirm(paths.find(|path| path.is_file())?, offset.unwrap_or(0))
}

fn confirm(path: &Path, offset: u64) -> Option<DiskError> {
    let error = read(path, offset..u64::MAX).err().filter(is_of_medium)?;
    let files = fs::read_dir(path.parent()?)
        .ok()?
        .flatten()
        .map(|it| it.path());
    let has_bytes = |it: &Path| it.metadata().is_ok_and(|it| it.is_file() && it.len() > 0);
    let mut others = files
        .filter(|it| it != path && has_bytes(it))
        .take(OTHER_FILES);
    others
        .any(|other| read(&other, 0..1).is_ok())
        .then(|| DiskError::Corrupt {
            place: path.display().to_string(),
            detail: format!("the disk cannot read this file, although it reads others: {error}"),
        })
}

fn is_of_medium(error: &io::Error) -> bool {
    let errors = [Errno::IO, Errno::NODATA, Errno::ILSEQ];
    Errno::from_io_error(error).is_some_and(|errno| errors.contains(&errno))
}

/// Reads at least this part of a file, as far as it exists.
fn read(path: &Path, range: Range<u64>) -> io::Result<()> {
    let (file, mut buffer) = (open_direct(path)?, vec![0; READ_BYTES + SECTOR]);
    let skip = buffer.as_ptr().align_offset(SECTOR);
    let end = range.end.min(file.metadata()?.len());
    let mut at = range.start - range.start % SECTOR as u64;
    while at < end {
        match file.read_at(&mut buffer[skip..][..READ_BYTES], at)? {
            0 => break,
            read => at += read as u64,
        }
    }
    Ok(())
}
