//! A node that is far behind receives a snapshot.

use std::fs;
use std::time::{Duration, Instant};

use cairn_ledger::hash;
use cairn_proto::v1;

use crate::erasure::Secret;
use crate::fixture::{Cluster, INSTALLED, author};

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

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn a_member_that_missed_many_snapshots_but_less_than_the_log_needs_none() {
    let mut cluster = Cluster::with("[snapshots]\nevery_blocks = 3\nlog_mib = 1");
    cluster.form().await;
    cluster.certified(4, cluster.evidence(0)).await;
    cluster.stop(4).await;
    for number in 1..30 {
        cluster.certified(1, cluster.evidence(number)).await;
    }
    cluster.start(4).await;
    cluster.certified(4, cluster.evidence(30)).await;
    assert!(!cluster.log(4).contains("receiving a snapshot"));
}

/// The value of a field in the last line of a log that has it.
fn field(log: &str, name: &str) -> u64 {
    log.rsplit_once(&format!(" {name}="))
        .unwrap()
        .1
        .split_whitespace()
        .next()
        .unwrap()
        .parse()
        .unwrap()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn a_transfer_continues_after_five_crashes_under_writes_and_yields_to_an_erasure() {
    const MIB: u64 = 1 << 20;
    let mut cluster = Cluster::with(
        "[snapshots]\nevery_blocks = 16\n[timing]\nelection_min_ms = 3000\nelection_max_ms = 6000",
    );
    cluster.form().await;
    let leader = cluster.leader().await;
    let away = leader % 4 + 1;
    cluster.stop(away).await;
    let secret = Secret::new(&cluster, 1);
    cluster.certified(leader, secret.entry.clone()).await;
    let mut numbers = 0..;
    // Rejected entries keep their bodies.
    for number in numbers.by_ref().take(48) {
        let noise = (0..30_000u32).flat_map(|at| hash::plain(&(number << 16 | at).to_be_bytes()).0);
        let body = v1::Evidence {
            hash: noise.collect(),
            ..Default::default()
        };
        let entry = cluster.compose(
            v1::EntryKind::Evidence,
            v1::Visibility::Public,
            &[],
            &body,
            &[author()],
        );
        cluster.decided(leader, entry).await.unwrap();
    }
    cluster.run_ok("compact", leader, &[]).await;

    let (incoming, mut received) = (cluster.data(away).join("ledger/incoming"), 0);
    let bytes = || {
        fs::read_dir(&incoming)
            .into_iter()
            .flatten()
            .flat_map(|file| file?.metadata())
            .map(|it| it.len())
            .sum::<u64>()
    };
    for _ in 0..5 {
        cluster.start(away).await;
        let began = Instant::now();
        while bytes() < received + 2 * MIB {
            assert!(began.elapsed().as_secs() < 60, "{}", cluster.log(away));
            tokio::time::sleep(Duration::from_millis(1)).await;
        }
        cluster.kill(away);
        assert_eq!(field(&cluster.log(away), "kept"), received);
        received = bytes();
        for number in numbers.by_ref().take(6) {
            cluster.certified(leader, cluster.evidence(number)).await;
        }
    }

    secret.assert_in(&incoming);
    let erasure = cluster.certified(leader, secret.erasure(&cluster)).await;
    cluster.run_ok("purge-erased", leader, &[]).await;
    secret.assert_gone_from(&cluster.data(leader));
    cluster.start(away).await;
    cluster.caught_up(away, erasure.height).await;
    cluster.wait_for_log(away, INSTALLED).await;
    secret.assert_gone_from(&cluster.data(away));
    assert!(!incoming.exists());
}
