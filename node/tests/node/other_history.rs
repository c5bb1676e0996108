//! All members go back to old copies of their data folders, and record a longer, other history.

use std::fs;

use cairn_testnet::copy_folder;

use crate::fixture::Cluster;

const MEMBERS: [u8; 4] = [1, 2, 3, 4];

async fn stop_members(cluster: &mut Cluster) {
    for id in MEMBERS {
        cluster.stop(id).await;
    }
}

async fn start_members(cluster: &mut Cluster) {
    for id in MEMBERS {
        cluster.start(id).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn a_replica_gets_the_proof_of_the_fork_from_a_member() {
    let mut cluster = Cluster::new();
    cluster.serve_replicas();
    cluster.form().await;
    cluster.certified(1, cluster.evidence(0)).await;
    stop_members(&mut cluster).await;
    for data in MEMBERS.map(|id| cluster.data(id)) {
        copy_folder(&data, &data.with_file_name("old")).unwrap();
    }

    start_members(&mut cluster).await;
    let mut last = cluster.certified(1, cluster.evidence(1)).await;
    // For such a size, only a whole copy shows the fork.
    if (last.leaf_index + 1).is_power_of_two() {
        last = cluster.certified(1, cluster.evidence(2)).await;
    }
    let replica = cluster.replica(&[1]).await;
    cluster.copied(replica, last.height).await;
    cluster.stop(replica).await;
    stop_members(&mut cluster).await;

    for data in MEMBERS.map(|id| cluster.data(id)) {
        fs::remove_dir_all(&data).unwrap();
        fs::rename(data.with_file_name("old"), &data).unwrap();
    }
    start_members(&mut cluster).await;
    for number in 10..20 {
        cluster.certified(1, cluster.evidence(number)).await;
    }
    cluster.start(replica).await;
    cluster.wait_for_log(replica, "conflict.pem").await;
    let evidence = fs::read_to_string(cluster.data(replica).join("conflict.pem")).unwrap();
    assert!(evidence.contains("BEGIN CAIRN CONSISTENCY"), "{evidence}");
}
