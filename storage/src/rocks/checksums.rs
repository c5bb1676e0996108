//! Checks one file of a database against its own checksums.
//!
//! RocksDB's C interface has no such call, and reading all keys would skip filters and replaced values.
//!
//! A table of format 6 consists of blocks, each followed by its compression (1) and its checksum (4), and
//! then a footer. The last block names the index, the filter and other blocks. Index and filter may name
//! partitions. The index names the blocks of data, with which the file begins.

use std::fs::{self, File};
use std::io::{self, ErrorKind};
use std::ops::Range;
use std::os::unix::fs::FileExt as _;
use std::path::Path;
use std::thread::sleep;
use std::time::Duration;

use bytes::Buf as _;
use prost::encoding::decode_varint;
use twox_hash::XxHash3_64;

use crate::disk::DiskError;
use crate::rocks::files::io_error;
use crate::rocks::records::{self, Checksums, End};
use crate::rocks::unreadable::{SECTOR, open_direct};

const FOOTER: u64 = 53;
const TRAILER: u64 = 5;
const UNCOMPRESSED: u8 = 0;
const LZ4: u8 = 4;
const READ_BYTES: u64 = 256 << 10;
/// No index is larger.
const MAX_INDEX_BYTES: usize = 256 << 20;
/// RocksDB may be appending to a manifest. It gets 3 s for that, although a record only has to reach the page cache.
const WRITE_POLLS: u32 = 12;
const WRITE_POLL_INTERVAL: Duration = Duration::from_millis(250);

/// Checks a table or a manifest against its checksums, and that any other file can be read. A manifest must belong
/// to a snapshot or to a database that is open for writing. `pace` is told of the bytes that were read, and may wait.
/// Only [`DiskError::Corrupt`] means that the file is damaged.
pub fn check_file(path: &Path, pace: &mut dyn FnMut(u64)) -> Result<(), DiskError> {
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    let checked = if name.ends_with(".sst") {
        Table::open(path, pace).and_then(Table::check)
    } else if name.starts_with("MANIFEST-") {
        check_manifest(path, pace)
    } else {
        let read = File::open(path).and_then(|mut file| io::copy(&mut file, &mut io::sink()));
        read.map(pace)
    };
    checked.map_err(|error| match error.kind() {
        ErrorKind::InvalidData | ErrorKind::NotFound => DiskError::Corrupt {
            place: path.display().to_string(),
            detail: error.to_string(),
        },
        _ => io_error("checking a file", path)(error),
    })
}

fn check_manifest(path: &Path, pace: &mut dyn FnMut(u64)) -> io::Result<()> {
    let mut incomplete = None;
    for _ in 0..WRITE_POLLS {
        let bytes = fs::read(path)?;
        pace(bytes.len() as u64);
        match records::read(&bytes, Checksums::Verify, |_| {}) {
            End::Damage => return Err(damaged("a record does not match its checksum")),
            End::Incomplete(at) if *incomplete.get_or_insert(at) == at => {
                sleep(WRITE_POLL_INTERVAL)
            }
            End::Incomplete(_) | End::OfFile => return Ok(()),
        }
    }
    Err(damaged("its last record stays incomplete"))
}

fn damaged(detail: impl Into<String>) -> io::Error {
    io::Error::new(ErrorKind::InvalidData, detail.into())
}

fn unknown_format() -> io::Error {
    io::Error::new(ErrorKind::Unsupported, "the table has an unknown format")
}

/// Where a block is, without its trailer.
type Handle = Range<u64>;

struct Table<'a> {
    file: File,
    len: u64,
    /// Enters each checksum, together with the block's position.
    salt: u32,
    buffer: Vec<u8>,
    /// The part of the file that the buffer has.
    held: Range<u64>,
    pace: &'a mut dyn FnMut(u64),
}

impl<'a> Table<'a> {
    fn open(path: &Path, pace: &'a mut dyn FnMut(u64)) -> io::Result<Self> {
        let file = open_direct(path)?;
        let len = file.metadata()?.len();
        Ok(Table {
            file,
            len,
            salt: 0,
            buffer: Vec::new(),
            held: 0..0,
            pace,
        })
    }

    fn check(mut self) -> io::Result<()> {
        let names = self.footer()?;
        let mut blocks = vec![names.clone()];
        for (name, handle) in self.entries(&names, true)? {
            let is_index = name == b"rocksdb.index";
            if is_index || name.starts_with(b"partitionedfilter.") {
                let parts = self.handles(&handle)?;
                if is_index && parts.first().is_some_and(|first| first.start > 0) {
                    for part in &parts {
                        blocks.extend(self.handles(part)?);
                    }
                }
                blocks.extend(parts);
            }
            blocks.push(handle);
        }
        blocks.sort_unstable_by_key(|block| block.start);
        // Without gaps, every byte is under a checksum.
        let mut next = 0;
        for block in &blocks {
            if block.start != next {
                return Err(unknown_format());
            }
            self.block(block)?;
            next = block.end + TRAILER;
        }
        Ok(())
    }

    /// Checks the footer, and returns the last block.
    fn footer(&mut self) -> io::Result<Handle> {
        let wrong = || damaged("its end is missing or does not match its checksum");
        let end = self.len.checked_sub(FOOTER + TRAILER).ok_or_else(wrong)?;
        let mut footer = self.read(end + TRAILER..self.len)?.to_vec();
        let [stored, salt, size] = [5, 9, 13].map(|at| (&footer[at..]).get_u32_le());
        footer[5..9].fill(0);
        if checksum(&footer, salt, end + TRAILER) != stored {
            return Err(wrong());
        }
        self.salt = salt;
        Ok(end.saturating_sub(size.into())..end)
    }

    /// Checks a block, and returns it with its compression.
    fn block(&mut self, at: &Handle) -> io::Result<(&[u8], u8)> {
        let salt = self.salt;
        let bytes = self.read(at.start..at.end.saturating_add(TRAILER))?;
        match bytes.split_last_chunk() {
            Some((all @ [content @ .., compression], stored))
                if checksum(all, salt, at.start) == u32::from_le_bytes(*stored) =>
            {
                Ok((content, *compression))
            }
            _ => Err(damaged(format!(
                "the block at byte {} does not match its checksum",
                at.start
            ))),
        }
    }

    fn handles(&mut self, index: &Handle) -> io::Result<Vec<Handle>> {
        Ok(self
            .entries(index, false)?
            .into_iter()
            .map(|(_, handle)| handle)
            .collect())
    }

    fn entries(&mut self, at: &Handle, has_lengths: bool) -> io::Result<Vec<(Vec<u8>, Handle)>> {
        let entries = match self.block(at)? {
            (block, UNCOMPRESSED) => entries(block, has_lengths),
            (block, LZ4) => decompress(block).and_then(|block| entries(&block, has_lengths)),
            _ => None,
        };
        entries.ok_or_else(unknown_format)
    }

    fn read(&mut self, range: Range<u64>) -> io::Result<&[u8]> {
        let size = |bytes: u64| usize::try_from(bytes).map_err(|_| unknown_format());
        if range.end > self.len {
            return Err(unknown_format());
        }
        if range.start < self.held.start || range.end > self.held.end {
            let start = range.start - range.start % SECTOR as u64;
            self.held = start..range.end.max(start + READ_BYTES).min(self.len);
            let len = size(self.held.end - start)?;
            self.buffer.resize(len + 2 * SECTOR, 0);
            let skip = self.buffer.as_ptr().align_offset(SECTOR);
            let (sectors, mut read) = (&mut self.buffer[skip..][..len.next_multiple_of(SECTOR)], 0);
            while read < len {
                read += match self
                    .file
                    .read_at(&mut sectors[read..], start + read as u64)?
                {
                    0 => return Err(ErrorKind::UnexpectedEof.into()),
                    more => more,
                };
            }
            (self.pace)(len as u64);
        }
        let held = &self.buffer[self.buffer.as_ptr().align_offset(SECTOR)..];
        Ok(&held[size(range.start - self.held.start)?..size(range.end - self.held.start)?])
    }
}

/// XXH3, with the last byte and the position added as RocksDB does.
#[allow(clippy::cast_possible_truncation)]
fn checksum(bytes: &[u8], salt: u32, at: u64) -> u32 {
    let (last, before) = bytes.split_last().unwrap_or((&0, &[]));
    let hash = XxHash3_64::oneshot(before) as u32 ^ u32::from(*last).wrapping_mul(0x6b90_83d9);
    hash.wrapping_add(salt ^ (at as u32).wrapping_add((at >> 32) as u32))
}

fn length(bytes: &mut &[u8]) -> Option<usize> {
    decode_varint(bytes).ok()?.try_into().ok()
}

fn decompress(mut block: &[u8]) -> Option<Vec<u8>> {
    let len = length(&mut block).filter(|len| *len <= MAX_INDEX_BYTES)?;
    lz4_flex::block::decompress(block, len).ok()
}

/// The keys and values of a block that names blocks. Only the last block of a table stores the values' lengths.
fn entries(block: &[u8], has_lengths: bool) -> Option<Vec<(Vec<u8>, Handle)>> {
    // It ends with the offsets of its entries, and their number, whose upper bits are flags.
    let (block, count) = block.split_last_chunk()?;
    let offsets = (u32::from_le_bytes(*count) & 0x0fff_ffff) as usize * size_of::<u32>();
    let (mut left, mut entries) = (&block[..block.len().checked_sub(offsets)?], Vec::new());
    while !left.is_empty() {
        // In these blocks, no key shares its beginning with the one before.
        length(&mut left).filter(|shared| *shared == 0)?;
        let key_len = length(&mut left)?;
        if has_lengths {
            length(&mut left)?;
        }
        let key = left.split_off(..key_len)?.to_vec();
        let (start, len) = (
            decode_varint(&mut left).ok()?,
            decode_varint(&mut left).ok()?,
        );
        entries.push((key, start..start.checked_add(len)?));
    }
    Some(entries)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::disk::{Batch, Disk as _, Durability};
    use crate::rocks::{Memory, Purpose, RocksDisk};

    #[test]
    fn a_change_of_any_byte_of_a_table_is_found() {
        let cases = [(0, 1), (20, 3), (30_000, 9_973)];
        for (purpose, (keys, step)) in [Purpose::Ledger, Purpose::RaftLog]
            .into_iter()
            .flat_map(|it| cases.map(|case| (it, case)))
        {
            let folder = tempfile::tempdir().unwrap();
            let disk = RocksDisk::open(&folder.path().join("db"), purpose, &Memory::new()).unwrap();
            let mut batch = Batch::new();
            batch.delete_range(vec![1], vec![2]);
            for key in
                (0..keys).map(|n: u32| format!("a long and common beginning {n}").into_bytes())
            {
                let value = blake3::hash(&key).as_bytes().to_vec();
                batch.put(key, value);
            }
            disk.write(&batch, Durability::Buffered).unwrap();
            let copy = folder.path().join("copy");
            disk.checkpoint(&copy).unwrap();
            drop(disk);
            let files = Vec::from_iter(fs::read_dir(copy).unwrap().map(|it| it.unwrap().path()));
            for path in &files {
                check_file(path, &mut |_| {}).unwrap();
            }
            let table = files
                .iter()
                .find(|it| it.extension().is_some_and(|it| it == "sst"))
                .unwrap();
            let is_damaged = || {
                matches!(
                    check_file(table, &mut |_| {}),
                    Err(DiskError::Corrupt { .. })
                )
            };
            let (bytes, file) = (
                fs::read(table).unwrap(),
                File::options().write(true).open(table).unwrap(),
            );
            for (at, byte) in (0..).zip(&bytes).step_by(step) {
                file.write_all_at(&[byte ^ 1 << (at % 8)], at).unwrap();
                assert!(is_damaged(), "{purpose:?} with {keys} keys, byte {at}");
                file.write_all_at(&[*byte], at).unwrap();
            }
            assert!(!is_damaged());
            for len in [bytes.len() as u64 - 1, 7, 0] {
                file.set_len(len).unwrap();
                assert!(is_damaged(), "{len} bytes");
            }
        }
    }
}
