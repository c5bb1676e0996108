//! A node that is far behind receives a snapshot.

use std::fs;

use cairn_proto::v1;

use crate::cluster::{Cluster, INSTALLED};

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn a_member_behind_the_purge_gets_a_copy_and_serves_answers_that_verify() {
    let mut cluster = Cluster::with("[snapshots]\nevery_blocks = 30");
    cluster.form().await;
    let first = cluster.certified(1, cluster.evidence(1)).await;
    let leader = cluster.leader().await;
    let away = leader % 4 + 1;
    let writer = away % 4 + 1;
    cluster.stop(away).await;

    let number = cluster.write_until_purged(writer, away, 2).await;
    let certified = cluster.verified_checkpoint(writer).await;
    cluster.start(away).await;
    // Writes go on meanwhile.
    let last = cluster.certified_at(writer, cluster.evidence(number)).await;
    cluster.caught_up(away, certified.height).await;
    // It serves the installed state shortly before it logs the install.
    cluster.wait_for_log(away, INSTALLED).await;
    cluster.receipt_verifies(away, &first.entry_id).await;
    cluster.caught_up(away, last.height).await;
    cluster.receipt_verifies(away, &last.entry_id).await;
    cluster.listing_and_blocks_agree(away).await;
    let status = cluster.certified(away, cluster.evidence(number + 1)).await;
    assert_eq!(status.state(), v1::EntryState::Certified);

    // It restarts from the installed snapshot, whether it was killed or stopped.
    cluster.kill(away);
    cluster.start(away).await;
    cluster.caught_up(away, status.height).await;
    cluster.receipt_verifies(away, &first.entry_id).await;
    for id in 1..=4 {
        cluster.stop(id).await;
    }

    // Without its state, it starts from its own snapshot and the log after it.
    let ledger = cluster.data(away).join("ledger");
    fs::remove_file(ledger.join("current")).unwrap();
    for entry in fs::read_dir(&ledger).unwrap() {
        let path = entry.unwrap().path();
        if !path.ends_with("kept") {
            fs::remove_dir_all(path).unwrap();
        }
    }
    cluster.start_all().await;
    cluster.caught_up(away, status.height).await;
    cluster.receipt_verifies(away, &first.entry_id).await;
}
