//! Reads RocksDB's files of records: write-ahead logs and manifests.
//!
//! The format: blocks of 32 KiB with consecutive fragments. Each has a checksum (4), a length
//! (2, little endian) and a type (1) before its data. A record is one fragment, or several if it
//! continues in the next block. Space at the end of a block that is too short for a header stays
//! zero.

use std::fs;
use std::path::Path;

use crate::disk::DiskError;

pub(crate) const BLOCK: usize = 32 << 10;
pub(crate) const HEADER: usize = 7;

const WHOLE: u8 = 1;
const FIRST: u8 = 2;
const MIDDLE: u8 = 3;
const LAST: u8 = 4;

/// Whether checksums are verified.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Checksums {
    Verify,
    Ignore,
}

/// How reading ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum End {
    OfFile,
    /// The file ends within the record that follows so many bytes, as it does during a write, or after a power loss.
    Incomplete(usize),
    Damage,
}

/// Passes the complete records of a file to `visit`, in their order, up to the first damage.
pub(crate) fn read(file: &[u8], checksums: Checksums, mut visit: impl FnMut(&[u8])) -> End {
    let (mut joined, mut complete) = (Vec::new(), 0);
    for (number, block) in file.chunks(BLOCK).enumerate() {
        let offset = |left: &[u8]| number * BLOCK + block.len() - left.len();
        let mut left = block;
        while left.len() >= HEADER {
            let Some((kind, data, rest)) = fragment(left) else {
                let is_end = if block.len() < BLOCK {
                    checksums == Checksums::Ignore || !has_wrong_length(left)
                } else {
                    file[offset(left)..].iter().all(|byte| *byte == 0)
                };
                return if is_end {
                    End::Incomplete(complete)
                } else {
                    End::Damage
                };
            };
            if checksums == Checksums::Verify && !matches_checksum(left, data) {
                return End::Damage;
            }
            match kind {
                WHOLE => visit(data),
                FIRST | MIDDLE => joined.extend_from_slice(data),
                LAST => {
                    joined.extend_from_slice(data);
                    visit(&joined);
                    joined.clear();
                }
                _ => return End::Damage,
            }
            left = rest;
            if matches!(kind, WHOLE | LAST) {
                complete = offset(left);
            }
        }
    }
    if complete == file.len() {
        End::OfFile
    } else {
        End::Incomplete(complete)
    }
}

/// The type and the data of the fragment with which `bytes` begin, and what follows it.
fn fragment(bytes: &[u8]) -> Option<(u8, &[u8], &[u8])> {
    let (&[.., low, high, kind], rest) = bytes.split_first_chunk::<HEADER>()?;
    let len = usize::from(u16::from_le_bytes([low, high]));
    let (data, rest) = rest.split_at_checked(len)?;
    ((len, kind) != (0, 0)).then_some((kind, data, rest))
}

/// Whether `data` match the header with which `bytes` begin.
fn matches_checksum(bytes: &[u8], data: &[u8]) -> bool {
    bytes
        .first_chunk::<HEADER>()
        .is_some_and(|&[a, b, c, d, _, _, kind]| {
            u32::from_le_bytes([a, b, c, d]) == checksum(kind, data)
        })
}

/// Whether the fragment at the beginning of `end`, which claims to be longer than the file, was written completely:
/// it matches its checksum, or another one follows. RocksDB would take it for an interrupted write.
fn has_wrong_length(end: &[u8]) -> bool {
    let is_intact = |bytes: &[u8]| {
        fragment(bytes).is_some_and(|(kind, data, _)| {
            (WHOLE..=LAST).contains(&kind) && matches_checksum(bytes, data)
        })
    };
    // A power loss can leave zeros before a later record.
    end[..HEADER] != [0; HEADER]
        && (matches_checksum(end, &end[HEADER..])
            || (HEADER..end.len()).any(|at| is_intact(&end[at..])))
}

/// The offset, length and type of each fragment, without a look at checksums.
pub(crate) fn headers(file: &[u8]) -> impl Iterator<Item = (usize, usize, u8)> {
    file.chunks(BLOCK).enumerate().flat_map(|(number, block)| {
        let mut at = 0;
        std::iter::from_fn(move || {
            let [.., low, high, kind] = *block.get(at..)?.first_chunk::<HEADER>()?;
            let (offset, len) = (
                number * BLOCK + at,
                usize::from(u16::from_le_bytes([low, high])),
            );
            at += HEADER + len;
            Some((offset, len, kind))
        })
    })
}

/// The offsets of fragments with a type for recycled files. Cairn writes none, but one flipped bit makes one.
/// RocksDB 11.8 then reads that header again for ever, before it looks at the checksum.
pub(crate) fn recycled(file: &[u8]) -> impl Iterator<Item = usize> {
    headers(file).filter_map(|(at, _, kind)| matches!(kind, 5..=8 | 11 | 131).then_some(at))
}

/// Fails if RocksDB would hang in this file: see [`recycled`]. It reports a file that it cannot read itself.
pub(crate) fn refuse_recycled(path: &Path) -> Result<(), DiskError> {
    let found = recycled(&fs::read(path).unwrap_or_default()).next();
    found.map_or(Ok(()), |at| {
        Err(DiskError::Corrupt {
            place: path.display().to_string(),
            detail: format!("the record at byte {at} has a wrong type"),
        })
    })
}

/// CRC-32C of type and data, masked as RocksDB stores it.
fn checksum(kind: u8, data: &[u8]) -> u32 {
    const POLYNOMIAL: u32 = 0x82f6_3b78;
    const MASK: u32 = 0xa282_ead8;
    let mut crc = u32::MAX;
    for byte in [kind].iter().chain(data) {
        crc ^= u32::from(*byte);
        for _ in 0..8 {
            crc = (crc >> 1) ^ (POLYNOMIAL * (crc & 1));
        }
    }
    (!crc).rotate_right(15).wrapping_add(MASK)
}
