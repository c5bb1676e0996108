//! Measures the minimum work of registering a roster on this machine.
//!
//! The registrar hashes each row's commitment and tags, and writes all receipts with one sync,
//! because a row without its receipt can never be proven. Every node hashes the row into the
//! roster's tree, and a majority of nodes write the rows with one sync per chunk. All cores share
//! the hashing, and all files are on one disk. Signatures, gRPC, Raft, indexes and the search for
//! duplicates are not included: they make up the difference to the real time.

use std::fs::{self, File};
use std::hint::black_box;
use std::io::Write as _;
use std::num::NonZero;
use std::path::Path;
use std::thread;
use std::time::{Duration, Instant};

use anyhow::Context as _;
use cairn_ledger::apps::lottery::roster::{self, MAX_CHUNK_ROWS, Row, TagKey};
use cairn_ledger::data::log::TreeHash;
use cairn_ledger::hash::Hash;

use super::Options;

/// Bytes of a row that are written: commitment and tag.
const ROW_BYTES: usize = 64;
/// Bytes of a receipt: serial, an identity of 18 characters, the salt in hex.
const RECEIPT_BYTES: usize = 92;

/// A benchmark takes the median of several runs, because a disk's syncs differ by more than a tenth.
const BENCHMARK_RUNS: usize = 3;

/// Hashes and writes the demo's rows for its nodes, with files in `folder`.
pub fn measure(folder: &Path, options: &Options) -> anyhow::Result<Duration> {
    let count = if options.benchmark { BENCHMARK_RUNS } else { 1 };
    let runs = (0..count).map(|_| once(folder, options.applicants, options.nodes));
    let mut runs = runs.collect::<anyhow::Result<Vec<_>>>()?;
    runs.sort_unstable();
    Ok(runs[count / 2])
}

fn once(folder: &Path, rows: u32, nodes: usize) -> anyhow::Result<Duration> {
    let began = Instant::now();
    let cores = thread::available_parallelism().map_or(1, NonZero::get);
    let share = rows.div_ceil(u32::try_from(cores)?).max(1);
    thread::scope(|scope| {
        for first in (0..rows).step_by(share as usize) {
            scope.spawn(move || hash(first..rows.min(first + share), nodes));
        }
    });
    let rows = rows as usize;
    let copies = (0..nodes / 2 + 1).map(|copy| (copy, ROW_BYTES, MAX_CHUNK_ROWS));
    let receipts = (nodes, RECEIPT_BYTES, rows);
    for (file, row_bytes, rows_a_sync) in copies.chain([receipts]) {
        let path = folder.join(format!("limit-{file}"));
        write(&path, rows, row_bytes, rows_a_sync)
            .with_context(|| format!("cannot write {}", path.display()))?;
    }
    Ok(began.elapsed())
}

fn hash(serials: std::ops::Range<u32>, nodes: usize) {
    let salt = [1; 32];
    let [registrar, notary] = [[2; 32], [3; 32]].map(|key| TagKey::new(&key, &Hash::ZERO));
    let row = |serial: u32| {
        let identity = serial.to_be_bytes();
        Row {
            commitment: roster::commitment(&salt, &identity, &[]).0,
            tag: notary.tag(&registrar.inner_tag(&identity)),
            tier: 0,
            weight: 1,
        }
    };
    let rows: Vec<Row> = serials.map(row).collect();
    for _ in 0..nodes {
        let leaves: Vec<Hash> = rows.iter().map(Row::leaf_hash).collect();
        black_box(TreeHash::Blake3.root_of(&leaves));
    }
}

fn write(path: &Path, rows: usize, row_bytes: usize, rows_a_sync: usize) -> std::io::Result<()> {
    let mut file = File::create(path)?;
    for from in (0..rows).step_by(rows_a_sync.max(1)) {
        let rows = rows_a_sync.min(rows - from);
        file.write_all(&vec![7; rows * row_bytes])?;
        file.sync_data()?;
    }
    fs::remove_file(path)
}
