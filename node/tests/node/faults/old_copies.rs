//! A node that is started on an old copy of its data folder says so and stops.

use std::fs;

use cairn_testnet::copy_folder;

use crate::fixture::{Cluster, eventually};

const OLDER: &str = "this node's data is older than what it signed";

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn an_old_copy_of_a_data_folder_stops_its_node_and_the_newer_one_goes_on() {
    let mut cluster = Cluster::new();
    cluster.form().await;
    cluster.certified(1, cluster.evidence(1)).await;
    cluster.stop(4).await;
    let data = cluster.data(4);
    let (old, new) = (data.with_file_name("old"), data.with_file_name("new"));
    copy_folder(&data, &old).unwrap();

    cluster.start(4).await;
    let mut height = 0;
    for number in 2..8 {
        height = cluster.certified(1, cluster.evidence(number)).await.height;
    }
    cluster.caught_up(4, height).await;
    cluster.stop(4).await;
    assert!(!cluster.log(4).contains(OLDER), "{}", cluster.log(4));
    fs::rename(&data, &new).unwrap();
    fs::rename(&old, &data).unwrap();

    cluster.start(4).await;
    cluster.wait_for_log(4, OLDER).await;
    assert!(!cluster.healthy(4).await, "it takes no part");
    let others = cluster.certified(1, cluster.evidence(8)).await;
    cluster.stop(4).await;

    fs::remove_dir_all(&data).unwrap();
    fs::rename(&new, &data).unwrap();
    cluster.start(4).await;
    cluster.caught_up(4, others.height).await;
    let last = cluster.certified(4, cluster.evidence(9)).await;
    assert!(last.height > others.height);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn a_majority_of_copies_waits_for_the_last_member_or_for_its_operators() {
    let mut cluster = Cluster::new();
    cluster.form().await;
    cluster.certified(1, cluster.evidence(1)).await;
    for id in 1..=4 {
        cluster.stop(id).await;
    }
    for id in 1..=3 {
        let data = cluster.data(id);
        let copy = data.with_file_name("copy");
        copy_folder(&data, &copy).unwrap();
        fs::remove_dir_all(&data).unwrap();
        fs::rename(&copy, &data).unwrap();
        cluster.start(id).await;
    }
    let has_waited = async |id| {
        let status = cluster.status(id).await;
        (status.can_resume && status.raft_state == "asking")
            .then_some(())
            .ok_or(format!("{status:?}"))
    };
    for id in 1..=3 {
        eventually(async || has_waited(id).await).await;
    }
    assert!(
        cluster
            .run_ok("resume", 1, &["--disk-not-restored"])
            .await
            .contains("resumed")
    );
    has_waited(2).await.unwrap();

    cluster.start(4).await;
    cluster.certified(2, cluster.evidence(2)).await;
    cluster.stop(4).await;
    cluster.stop(2).await;
    cluster.start(2).await;
    cluster.certified(2, cluster.evidence(3)).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn a_restarted_witness_remembers_what_was_cosigned_in_an_outage() {
    let mut cluster = Cluster::with_threshold(4);
    cluster.form().await;
    cluster.certified(1, cluster.evidence(0)).await;
    cluster.stop(4).await;
    cluster.stop(2).await;
    let (data, old) = (cluster.data(2), cluster.folder(2).join("old"));
    copy_folder(&data, &old).unwrap();
    cluster.start(2).await;
    let (before, mut number) = (cluster.status(1).await.applied_height, 0);
    eventually(async || {
        number += 1;
        cluster.committed(1, &cluster.evidence(number)).await;
        let peers = cluster.status(1).await.peers;
        let has_seen = peers
            .iter()
            .any(|it| it.raft_id == 2 && it.cosigned_height > before);
        has_seen.then_some(()).ok_or(format!("{peers:?}"))
    })
    .await;

    (1..=3).for_each(|id| cluster.kill(id));
    fs::remove_dir_all(&data).unwrap();
    fs::rename(&old, &data).unwrap();
    for id in [1, 3, 4, 2] {
        cluster.start(id).await;
    }
    cluster.wait_for_log(2, OLDER).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn check_and_doctor_judge_a_missing_database_as_the_start_does() {
    let mut cluster = Cluster::with("[snapshots]\nevery_blocks = 30");
    cluster.form().await;
    let height = cluster.certified(1, cluster.evidence(1)).await.height;
    cluster.stop(4).await;
    // The log is still complete.
    fs::remove_dir_all(cluster.data(4).join("ledger")).unwrap();
    cluster.run_ok("check", 4, &[]).await;
    cluster.start(4).await;
    cluster.caught_up(4, height).await;
    cluster.stop(4).await;

    cluster.write_until_purged(1, 4, 2).await;
    cluster.stop(1).await;
    let data = cluster.data(1);
    for (name, expected) in [
        ("raft", "its Raft log is missing"),
        ("ledger", "state is behind the Raft log"),
    ] {
        let (path, aside) = (data.join(name), data.with_file_name("aside"));
        fs::rename(&path, &aside).unwrap();
        for command in ["check", "doctor", "run"] {
            let (code, text) = cluster.run(command, 1, &[]).await;
            assert!(
                code == Some(1) && text.contains(expected),
                "{command}: {text}"
            );
        }
        assert!(!path.exists(), "an empty database would be in the way");
        fs::rename(&aside, &path).unwrap();
        cluster.run_ok("check", 1, &[]).await;
    }
}
