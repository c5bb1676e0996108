//! A node's damaged state is repaired from a backup. `testnet/scenarios/lost` tests the loss of a quorum.

use std::fs;

use super::damaged_log::BadSector;
use crate::fixture::Cluster;

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn a_damaged_state_is_found_and_repaired_from_another_members_backup() {
    let mut cluster = Cluster::new();
    cluster.form().await;
    let first = cluster.certified(1, cluster.evidence(1)).await;
    let entries = (1_000..1_400).map(|n| cluster.evidence(n)).collect();
    cluster.stream(1, entries).await;
    cluster.caught_up(2, first.height).await;
    cluster.stop(2).await;
    // A start writes the state to a table.
    cluster.start(2).await;
    cluster.stop(2).await;
    let text = cluster.run_ok("fsck", 2, &[]).await;
    assert!(text.contains("are intact; certified up to"), "{text}");

    let version = cluster.data(2).join("ledger/0");
    let tables = fs::read_dir(&version)
        .unwrap()
        .map(|file| file.unwrap().path());
    let tables = tables.filter(|path| path.extension().is_some_and(|ending| ending == "sst"));
    let largest = tables
        .max_by_key(|path| fs::metadata(path).unwrap().len())
        .unwrap();
    let folder = tempfile::tempdir().unwrap();
    let place = folder.path().to_str().unwrap();
    let disk = BadSector::new(cluster.folder(2));
    disk.damage(&largest);
    disk.assert_says(&["fsck"], 1, "the state is damaged");
    disk.assert_says(
        &["backup", "--to", place],
        1,
        "the disk cannot read this file",
    );

    let mut bytes = fs::read(&largest).unwrap();
    let middle = bytes.len() / 2;
    bytes[middle] ^= 0x10;
    fs::write(&largest, bytes).unwrap();
    let (code, text) = cluster.run("fsck", 2, &[]).await;
    assert!(
        code == Some(1) && text.contains("cairn-node repair"),
        "{text}"
    );

    cluster.run_ok("backup", 3, &["--to", place]).await;
    let text = cluster.run_ok("repair", 2, &["--from", place]).await;
    assert!(
        text.contains("ledger.damaged-1") && text.contains("member 2 has"),
        "{text}"
    );
    cluster.run_ok("fsck", 2, &[]).await;
    let later = cluster.certified(1, cluster.evidence(2)).await;
    // What an earlier release has set aside has no note, and what a disaster recovery has dropped has another hash.
    let [damaged, earlier, dropped] =
        [1, 2, 3].map(|n| cluster.data(2).join(format!("ledger.damaged-{n}")));
    for folder in [&earlier, &dropped] {
        fs::create_dir(folder).unwrap();
        fs::write(folder.join("current"), "0").unwrap();
    }
    fs::write(dropped.join("SET-ASIDE"), format!("1 {}", "00".repeat(32))).unwrap();
    assert!(damaged.exists());
    cluster.start(2).await;
    cluster.caught_up(2, later.height).await;
    cluster
        .wait_for_log(2, "deleted data that was set aside")
        .await;
    assert!(!damaged.exists() && earlier.exists() && dropped.exists());
    cluster.receipt_verifies(2, &first.entry_id).await;
    // The repaired node keeps its votes and its sign guard, and takes part again.
    cluster.kill(4);
    cluster.certified(2, cluster.evidence(3)).await;
}
