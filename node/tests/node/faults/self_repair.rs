//! A node replaces its damaged state without a command. The simulator's `self_repair` has dishonest senders and kills.

use std::fs;

use cairn_storage::{
    Batch, Disk as _, DiskRead as _, Durability, Limit, Memory, Purpose, RocksDisk,
};

use crate::diagnoses::damage_largest_table;
use crate::fixture::{Cluster, eventually};

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn a_running_node_repairs_a_damaged_table_but_only_once_a_day() {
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

    let version = fs::read_to_string(ledger.join("current")).unwrap();
    fs::write(ledger.join(version.trim()).join("CURRENT"), "?").unwrap();
    let (code, text) = cluster.run("run", 2, &[]).await;
    let has_advice = text.contains("only one repair a day") && text.contains("repair --from");
    assert!(code == Some(1) && has_advice, "{text}");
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
