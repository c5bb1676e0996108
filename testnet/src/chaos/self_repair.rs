//! Damages an old table of a follower, and then of the leader, while clients write. Nobody types anything.
//!
//! The nodes have to repair themselves, and no certificate may wait long meanwhile.

use std::fs::{self, File};
use std::os::unix::fs::FileExt as _;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};
use tokio::time::sleep;

use super::{TIMEOUT, fill, under_load};
use crate::harness::cluster::Cluster;
use crate::harness::layout::bytes_below;
use crate::steps::thousands;
use crate::workload::client::Client;
use crate::workload::oracle::Oracle;
use crate::workload::rng::Rng;

/// A scrubber pauses for twenty times as long as its pass, which takes a second for so many bytes.
const SCRUBBED_BYTES_PER_SECOND: u64 = 8 << 20;
const PAUSE: Duration = Duration::from_millis(100);

/// The folder of the state that is in use.
pub(super) fn state_folder(data: &Path) -> anyhow::Result<PathBuf> {
    let ledger = data.join("ledger");
    Ok(ledger.join(fs::read_to_string(ledger.join("current"))?.trim()))
}

/// Flips a bit in the middle of the oldest table that is not small, and returns that table.
fn flip_old_table(data: &Path) -> anyhow::Result<PathBuf> {
    let files = fs::read_dir(state_folder(data)?)?.flatten();
    let files = files.filter_map(|file| Some((file.path(), file.metadata().ok()?.len())));
    let tables = files.filter(|(path, _)| path.extension().is_some_and(|it| it == "sst"));
    let tables = Vec::from_iter(tables);
    let largest = tables.iter().map(|(_, bytes)| *bytes).max();
    let large = tables
        .iter()
        .filter(|(_, bytes)| Some(2 * bytes) >= largest);
    let (path, bytes) = large.min().context("the state has no table")?;
    let (file, mut byte) = (File::options().read(true).write(true).open(path)?, [0]);
    file.read_exact_at(&mut byte, bytes / 2)?;
    file.write_all_at(&[byte[0] ^ 4], bytes / 2)?;
    Ok(path.clone())
}

/// Records so many `entries` first. No certificate may wait longer than `within`.
pub(super) async fn run(
    cluster: &mut Cluster,
    client: &Client,
    (oracle, rng): (&Oracle, &Rng),
    (entries, writers, within): (u64, u32, Duration),
) -> anyhow::Result<()> {
    let all = cluster.ids();
    fill(client, rng, &all, entries).await?;
    let mut repaired = Vec::new();
    for is_leader in [false, true] {
        let id = all.iter().copied().find(|id| !repaired.contains(id));
        let id = id.context("this needs two nodes")?;
        // A start writes the state to tables. It also ends the scrubber's pause, which would take most of the time.
        cluster.stop(id).await?;
        cluster.start(id).await?;
        client.certified(&all, rng, oracle, TIMEOUT).await?;
        let leader = cluster.leader().await?;
        if is_leader != (leader == id) {
            let to = if is_leader { id } else { all[all.len() - 1] };
            let args = ["--to".to_owned(), to.to_string()];
            cluster.run_ok(leader, "transfer-leadership", &args).await?;
        }
        let data = cluster.layout().node_data(id);
        let bytes = bytes_below(&data);
        let limit = TIMEOUT + Duration::from_secs(30 * bytes / SCRUBBED_BYTES_PER_SECOND);
        let watch = async {
            let (old, began) = (state_folder(&data)?, Instant::now());
            let (mut table, mut found, mut longest) =
                (flip_old_table(&data)?, None, Duration::ZERO);
            while old.exists() {
                ensure!(
                    began.elapsed() < limit,
                    "node {id} has not repaired itself in {limit:?}"
                );
                longest = longest.max(client.certified(&all, rng, oracle, limit).await?);
                if cluster.log(id).contains("the state is damaged") {
                    found.get_or_insert_with(Instant::now);
                } else if !table.exists() {
                    // A compaction has dropped the table without reading it.
                    table = flip_old_table(&data)?;
                }
                sleep(PAUSE).await;
            }
            longest = longest.max(client.certified(&all, rng, oracle, limit).await?);
            let took = found.map_or(Duration::ZERO, |found| found.elapsed());
            println!(
                "{} entries, {} MiB, node {id} ({}): the damage was found after {:.0} s, and repaired in {:.1} s; the \
                 longest wait for a certificate was {:.2} s",
                thousands(entries),
                bytes >> 20,
                if is_leader { "leader" } else { "follower" },
                (began.elapsed() - took).as_secs_f64(),
                took.as_secs_f64(),
                longest.as_secs_f64(),
            );
            ensure!(longest <= within, "a certificate took more than {within:?}");
            Ok(())
        };
        under_load(client, oracle, rng, writers, watch).await?;
        repaired.push(id);
    }
    for id in repaired {
        cluster.stop(id).await?;
        cluster.run_ok(id, "fsck", &[] as &[&str]).await?;
        cluster.start(id).await?;
    }
    Ok(())
}
