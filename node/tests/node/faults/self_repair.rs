//! A node replaces its damaged state without a command. The simulator's `self_repair` has dishonest senders and kills.

use std::fs;
use std::time::Duration;

use cairn_storage::{
    Batch, Disk as _, DiskRead as _, Durability, Limit, Memory, Purpose, RocksDatabaseVersions,
    RocksDisk,
};

use crate::diagnoses::damage_largest_table;
use crate::fixture::{Cluster, eventually};

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn a_running_node_repairs_a_damaged_table_once_a_day_or_when_it_is_permitted() {
    // Every receipt needs the node's cosignature.
    let mut cluster = Cluster::with_threshold(4);
    cluster.form().await;
    let first = cluster.certified(1, cluster.evidence(1)).await;
    let entries = (1_000..1_400).map(|n| cluster.evidence(n)).collect();
    cluster.stream(1, entries).await;
    cluster.certified(1, cluster.evidence(2)).await;
    // A start writes the state to a table.
    cluster.stop(2).await;
    cluster.start(2).await;
    let ledger = cluster.data(2).join("ledger");
    damage_largest_table(&ledger.join("0"));

    eventually(async || {
        let metrics = cluster.metrics(2);
        let is_counted = metrics.contains("cairn_state_repairs_total 1");
        (is_counted && !ledger.join("0").exists())
            .then_some(())
            .ok_or_else(|| cluster.log(2))
    })
    .await;
    cluster.certified(2, cluster.evidence(3)).await;
    cluster.receipt_verifies(2, &first.entry_id).await;
    let (_, text) = cluster.run("doctor", 2, &[]).await;
    assert!(text.contains("its disk may be failing"), "{text}");
    cluster.stop(2).await;
    cluster.run_ok("fsck", 2, &[]).await;

    // The second repair needs a command, but the node keeps signing.
    let current = || ledger.join(fs::read_to_string(ledger.join("current")).unwrap().trim());
    cluster.start(2).await;
    let damaged = current();
    damage_largest_table(&damaged);
    let text = eventually(async || match cluster.run("doctor", 2, &[]).await {
        (_, text) if text.contains("only one repair a day") => Ok(text),
        (_, text) => Err(text),
    });
    let text = text.await;
    assert!(
        text.contains("cairn-node repair --config") && !text.contains("kill "),
        "{text}"
    );
    cluster.run_ok("repair", 2, &[]).await;
    eventually(async || {
        (!damaged.exists())
            .then_some(())
            .ok_or_else(|| cluster.log(2))
    })
    .await;
    cluster.certified(2, cluster.evidence(4)).await;

    cluster.stop(2).await;
    fs::write(current().join("CURRENT"), "?").unwrap();
    let (code, text) = cluster.run("run", 2, &[]).await;
    let has_advice = text.contains("only one repair a day") && text.contains("repair --config");
    assert!(code == Some(1) && has_advice, "{text}");
    cluster.run_ok("repair", 2, &[]).await;
    cluster.start(2).await;
    cluster.certified(1, cluster.evidence(5)).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn a_damaged_snapshot_is_replaced_once_and_leaves_the_days_repair() {
    let mut cluster = Cluster::with_threshold(4);
    cluster.form().await;
    cluster.certified(2, cluster.evidence(1)).await;
    cluster.run_ok("compact", 2, &[]).await;
    let ledger = cluster.data(2).join("ledger");
    let files = RocksDatabaseVersions::snapshot_files(&ledger).into_iter();
    let mut manifests = files.filter(|it| it.to_string_lossy().contains("MANIFEST"));
    let manifest = manifests.next().unwrap();
    let mut bytes = fs::read(&manifest).unwrap();
    bytes[20] ^= 0xff;
    fs::write(&manifest, bytes).unwrap();

    let is_counted = |cluster: &Cluster, count: u32| {
        let line = format!("cairn_state_repairs_total {count}\n");
        (cluster.metrics(2).contains(&line).then_some(())).ok_or_else(|| cluster.log(2))
    };
    eventually(async || is_counted(&cluster, 1)).await;
    // The node looks for damage twice a second.
    tokio::time::sleep(Duration::from_secs(2)).await;
    cluster.stop(2).await;
    fs::write(ledger.join("0/CURRENT"), "?").unwrap();
    cluster.start(2).await;
    cluster.certified(1, cluster.evidence(2)).await;
    is_counted(&cluster, 2).unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn a_start_repairs_the_damage_that_only_fsck_has_found() {
    let mut cluster = Cluster::with_threshold(4);
    cluster.form().await;
    let entry = cluster.evidence(1);
    let first = cluster.certified(1, entry.clone()).await;
    cluster.certified(1, cluster.evidence(2)).await;
    cluster.stop(2).await;
    let state = cluster.data(2).join("ledger/0");
    {
        // The database computes valid checksums for the changed body.
        let disk = RocksDisk::open(&state, Purpose::Ledger, &Memory::new()).unwrap();
        let mut batch = Batch::new();
        for (key, value) in disk.scan(b"", b"", Limit::pairs(10_000)).unwrap() {
            if let Some(at) = value
                .windows(entry.body.len())
                .position(|it| it == entry.body)
            {
                let mut value = value.to_vec();
                value[at + 4] ^= 1;
                batch.put(key.to_vec(), value);
            }
        }
        disk.write(&batch, Durability::Synced).unwrap();
    }
    let (code, text) = cluster.run("fsck", 2, &[]).await;
    assert!(code == Some(1) && text.contains("start the node"), "{text}");

    cluster.start(2).await;
    eventually(async || {
        (!state.exists())
            .then_some(())
            .ok_or_else(|| cluster.log(2))
    })
    .await;
    cluster.certified(2, cluster.evidence(3)).await;
    cluster.receipt_verifies(2, &first.entry_id).await;
    cluster.stop(2).await;
    cluster.run_ok("fsck", 2, &[]).await;
    assert!(!cluster.data(2).join("state-damage").exists());
}
