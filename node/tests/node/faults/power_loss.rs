//! After a power loss during a flush, a node replays the blocks that its state lacks.

use std::fs;
use std::path::Path;

use crate::fixture::Cluster;

/// Sizes in RocksDB's write-ahead log.
const BLOCK: usize = 32 << 10;
const HEADER: usize = 7;

/// Splits the write-ahead log in `folder` into two files, without its third quarter.
fn lose_writes_between_two_logs(folder: &Path) {
    let paths = fs::read_dir(folder).unwrap().map(|e| e.unwrap().path());
    let logs = paths.filter(|path| path.extension().is_some_and(|e| e == "log"));
    let older = logs.max().unwrap();
    let log = fs::read(&older).unwrap();
    let mut fragments = Vec::new();
    let mut at = 0;
    while let Some(header) = log.get(at..at + HEADER) {
        let end = at + HEADER + usize::from(u16::from_le_bytes([header[4], header[5]]));
        let begins_a_write = matches!(header[6], 1 | 2);
        fragments.push((at..end.min(log.len()), begins_a_write));
        let to_block = end.next_multiple_of(BLOCK) - end;
        at = if to_block < HEADER {
            end + to_block
        } else {
            end
        };
    }
    let write_from = |from: usize| (from..fragments.len()).find(|at| fragments[*at].1).unwrap();
    let lost = write_from(fragments.len() / 2);
    let kept = write_from(fragments.len() * 3 / 4);
    // As much as fits into one block, where fragments need not be cut again.
    let mut newer = Vec::new();
    for (range, _) in &fragments[kept..] {
        if newer.len() + range.len() > BLOCK {
            break;
        }
        newer.extend_from_slice(&log[range.clone()]);
    }
    fs::write(&older, &log[..fragments[lost].0.start]).unwrap();
    fs::write(folder.join("000900.log"), newer).unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn blocks_that_are_missing_between_two_logs_are_replayed_at_the_start() {
    let mut cluster = Cluster::new();
    cluster.form().await;
    let mut recorded = Vec::new();
    for number in 1..=12 {
        recorded.push(cluster.certified(1, cluster.evidence(number)).await);
    }
    let height = recorded.last().unwrap().height;
    cluster.caught_up(4, height).await;
    cluster.kill(4);
    lose_writes_between_two_logs(&cluster.data(4).join("ledger/0"));

    cluster.start(4).await;
    cluster.wait_for_log(4, "write-ahead log has a gap").await;
    cluster.caught_up(4, height).await;
    for status in &recorded {
        cluster.receipt_verifies(4, &status.entry_id).await;
    }
    cluster.listing_and_blocks_agree(4).await;
}
