//! Four real processes on loopback: formed by command, one killed and restarted, stopped cleanly.

use std::fs;
use std::process::{Child, Command};
use std::time::Duration;

use cairn_proto::v1;
use tonic_types::StatusExt;

use crate::fixture::{Cluster, eventually};

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn exchanged_key_files_are_named_with_their_owner_also_where_a_node_has_run() {
    let mut cluster = Cluster::new();
    let rejected = async |cluster: &Cluster| {
        for purpose in ["network", "cosign"] {
            let flag = format!("--{purpose}-key");
            let file = cluster.folder(2).join(format!("{purpose}.key"));
            for (command, more) in [("check", None), ("check", Some("--joining")), ("run", None)] {
                let args: Vec<&str> = [&*flag, file.to_str().unwrap()]
                    .into_iter()
                    .chain(more)
                    .collect();
                let (code, text) = cluster.run(command, 1, &args).await;
                assert_eq!(code, Some(1), "{command} {more:?}: {text}");
                let named = format!(
                    "is the {purpose} key of member 2, Institution 2; this node is configured as \
                     member 1, Institution 1"
                );
                assert!(text.contains(&named), "{text}");
                // The commands below the message repeat the given flags.
                let advice = text.lines().filter(|line| !line.contains("--config"));
                assert!(!String::from_iter(advice).contains("joining"), "{text}");
            }
        }
    };
    rejected(&cluster).await;
    cluster.start(1).await;
    cluster.stop(1).await;
    rejected(&cluster).await;
}

/// Replaces the address at which a node listens for the other members.
fn listen_at(cluster: &Cluster, id: u8, address: &str) {
    let path = cluster.folder(id).join("node.toml");
    let mut settings: toml::Table = fs::read_to_string(&path).unwrap().parse().unwrap();
    settings.insert("listen".to_owned(), address.into());
    fs::write(path, settings.to_string()).unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn a_member_that_only_dials_out_is_named_with_its_address() {
    let mut cluster = Cluster::new();
    listen_at(&cluster, 4, &cluster.ports(5).peers.to_string());
    cluster.form().await;
    let listed = cluster.ports(4).peers;
    let warning =
        format!("4 (Institution 4) has dialled this node, but cannot be reached at {listed}");
    let warned = eventually(async || match cluster.run("status", 1, &[]).await {
        (Some(0), text) if text.contains(&warning) => Ok(text),
        (_, text) => Err(text),
    });
    assert_eq!(warned.await.matches("cannot be reached").count(), 1);
    let (_, text) = cluster.run("doctor", 1, &[]).await;
    assert!(
        text.contains(&format!("check  member       {warning}")),
        "{text}"
    );
    // It reaches all others.
    let (_, text) = cluster.run("doctor", 4, &[]).await;
    assert!(
        text.contains("is connected") && !text.contains("cannot be reached"),
        "{text}"
    );
}

/// A node that the harness did not start, because it would wait until that serves.
struct Killed(Child);

impl Drop for Killed {
    fn drop(&mut self) {
        let _ = self.0.kill().and_then(|()| self.0.wait());
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn a_node_that_restarts_itself_keeps_its_name() {
    let cluster = Cluster::new();
    let (own, log) = (cluster.ports(1).peers, cluster.folder(1).join("log"));
    // No machine has this address, so the node cannot bind it, and waits.
    listen_at(&cluster, 1, &format!("192.0.2.1:{}", own.port()));
    let mut node = Command::new(env!("CARGO_BIN_EXE_cairn-node"));
    let file = fs::File::create(&log).unwrap();
    node.args(["run", "--config", "node.toml"])
        .current_dir(cluster.folder(1));
    node.stdout(file.try_clone().unwrap()).stderr(file);
    let node = Killed(node.spawn().unwrap());
    let logs = async |words: &str, times: usize| {
        eventually(async || match fs::read_to_string(&log).unwrap() {
            text if text.matches(words).count() >= times => Ok(()),
            text => Err(text),
        })
        .await;
    };
    logs("a starting node waits", 1).await;
    listen_at(&cluster, 1, &own.to_string());
    logs("starting cairn-node", 2).await;
    let name = fs::read_to_string(format!("/proc/{}/comm", node.0.id()));
    assert_eq!(name.unwrap(), "cairn-node\n");
}

/// Messages that the others still send must not reach a Raft that has shut down.
#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn whoever_stops_while_others_write_logs_no_error() {
    let mut cluster = Cluster::new();
    cluster.form().await;
    let leader = cluster.leader().await;
    for writer in 0..8 {
        let client = cluster.client();
        tokio::spawn(async move {
            for number in (writer..).step_by(8) {
                let _ = client.submit(leader, client.evidence(number)).await;
            }
        });
    }
    let follower = leader % 4 + 1;
    for _ in 0..5 {
        cluster.stop(follower).await;
        cluster.start(follower).await;
        cluster.caught_up(follower, 1).await;
    }
    let log = cluster.log(follower);
    assert!(!log.contains("ERROR"), "{log}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn a_fifth_member_comes_in_and_certifies_and_one_that_left_is_not_heard() {
    let mut cluster = Cluster::new();
    cluster.form().await;
    let first = cluster.certified(3, cluster.evidence(1)).await;

    let mut next = cluster.next_members();
    next.members.push(cluster.newcomer());
    next.policy.as_mut().unwrap().threshold = 4;
    let change = cluster.change(&next, &[1, 2, 4]);
    cluster.certified(2, change).await;
    cluster.follow(1, 1).await;
    cluster.start(5).await;
    let second = cluster.certified(1, cluster.evidence(2)).await;
    cluster.caught_up(5, second.height).await;

    // Without the fourth, the fifth is needed.
    cluster.kill(4);
    let third = cluster.certified(5, cluster.evidence(3)).await;
    cluster.caught_up(1, third.height).await;
    let signers = cluster.cosigners(1, 1).await;
    assert!(signers.contains(&5), "{signers:?}");
    cluster.start(4).await;
    cluster.caught_up(4, third.height).await;

    let mut next = cluster.next_members();
    next.members.retain(|member| member.raft_id != 2);
    next.policy.as_mut().unwrap().threshold = 3;
    let change = cluster.change(&next, &[5, 1, 3, 4]);
    cluster.certified(3, change).await;
    cluster.follow(3, 2).await;
    let fourth = cluster.certified(3, cluster.evidence(4)).await;
    for id in [1, 3, 4, 5] {
        cluster.caught_up(id, fourth.height).await;
    }
    let signers = cluster.cosigners(5, 2).await;
    assert!(!signers.contains(&2), "{signers:?}");

    // The removed node still runs, but no member accepts its connections, so its entries are not recorded.
    eventually(
        async || match cluster.connected(2, 1).await || cluster.connected(2, 3).await {
            true => Err("the member that left is still connected".to_owned()),
            false => Ok(()),
        },
    )
    .await;
    let lost = cluster.submit(2, cluster.evidence(5)).await;
    assert!(lost.is_err() || lost.is_ok_and(|status| status.height == 0));
    cluster.certified(4, cluster.evidence(6)).await;

    // The new members prove what was recorded before the change, also after a restart.
    for id in [1, 4, 5] {
        cluster.stop(id).await;
        cluster.start(id).await;
        cluster
            .certified(id, cluster.evidence(10 + u32::from(id)))
            .await;
    }
    cluster.receipt_verifies(5, &first.entry_id).await;
}

mod cluster {
    use super::*;

    #[tokio::test(flavor = "multi_thread", worker_threads = 1)]
    async fn four_members_certify_survive_a_kill_and_stop_cleanly() {
        let mut cluster = Cluster::new();
        for id in 1..=4 {
            cluster.run_ok("check", id, &[]).await;
        }
        // The settings of another machine: this address is reserved for documentation.
        let args = ["--grpc", "192.0.2.77:7401", "--strict"];
        for (args, expected) in [(&args[..2], 0), (&args[..], 1)] {
            let (code, text) = cluster.run("check", 1, args).await;
            assert_eq!(code, Some(expected), "{text}");
            assert!(text.contains("does not have that address"), "{text}");
        }

        // Alone a node certifies nothing, and says so with a stable reason.
        cluster.start(2).await;
        let mut ledger = cluster.ledger(2).await;
        let early = ledger.get_checkpoint(v1::GetCheckpointRequest::default());
        let early = early.await.unwrap_err();
        let details = early.get_error_details();
        assert_eq!(details.error_info().unwrap().reason, "NO_CERTIFIED_VIEW");
        assert!(details.retry_info().is_some());
        assert!(!cluster.healthy(2).await);

        // Together they certify the genesis without a leader; entries need one.
        cluster.start_all().await;
        cluster.caught_up(2, 0).await;
        cluster.wait_until_healthy(2).await;
        cluster.hang_up(2);
        cluster.wait_for_log(2, "SIGHUP").await;
        cluster.wait_until_healthy(2).await;
        let early = cluster.submit(2, cluster.evidence(0)).await.unwrap_err();
        let details = early.get_error_details();
        assert_eq!(details.error_info().unwrap().reason, "NO_LEADER");
        let has_leader = async || {
            let mut ledger = cluster.ledger(1).await;
            let response = ledger
                .get_leader_status(v1::GetLeaderStatusRequest {})
                .await;
            response.unwrap().into_inner().has_leader
        };
        assert_eq!(has_leader().await, Some(false));

        cluster.run_ok("init", 1, &["--wait", "20"]).await;
        eventually(async || match has_leader().await {
            Some(true) => Ok(()),
            other => Err(format!("has_leader is {other:?}")),
        })
        .await;
        // The same node again: another one may not have heard of it yet, and then forms the same
        // cluster from the same genesis, which Raft allows.
        let text = cluster.run_ok("init", 1, &[]).await;
        assert!(text.contains("nothing to do"), "{text}");

        // Reflection lists the served services, and the operator's service is not public.
        let public = cluster.reflected(3).await;
        assert!(
            public.contains(&"cairn.v1.CodeStatusService".to_owned()),
            "{public:?}"
        );
        assert!(!public.contains(&"cairn.v1.AdminService".to_owned()));
        assert!(cluster.admin_is_not_public(3).await);

        // Submits entries through every node. Submitting one again gives the same answer.
        let mut ids = Vec::new();
        for number in 1..=12 {
            let entry = cluster.evidence(number);
            let node = u8::try_from(number % 4 + 1).unwrap();
            let status = cluster.certified(node, entry.clone()).await;
            let again = cluster.certified(node % 4 + 1, entry).await;
            assert_eq!(status, again);
            ids.push(status.entry_id);
        }
        cluster.wait_until_healthy(2).await;
        let before = cluster.verified_checkpoint(1).await;
        assert!(before.tree_size >= 12);

        // No further checkpoint is requested once everything is certified, so the chain stops growing.
        cluster.caught_up(2, before.height).await;
        let tip = cluster.status(2).await.applied_height;
        tokio::time::sleep(Duration::from_millis(1_500)).await;
        let rest = eventually(async || match cluster.status(2).await {
            rest if rest.certified_height == rest.applied_height => Ok(rest),
            status => Err(format!("not all is certified: {status:?}")),
        })
        .await;
        assert!(rest.applied_height <= tip + 1, "{tip}, {rest:?}");

        // A folder in use, and a port in use.
        let (code, text) = cluster.run("run", 1, &[]).await;
        assert_eq!(code, Some(1), "{text}");
        assert!(
            text.contains("another process is using the data directory"),
            "{text}"
        );

        // Many entries on one stream are answered in order. A request without an entry ends the stream after those
        // answers.
        let watching = cluster.watch(3, before.height + 1).await;
        let entries: Vec<_> = (1_000..1_600).map(|n| cluster.evidence(n)).collect();
        let (answers, error) = cluster.stream(2, entries.clone()).await;
        let places: Vec<u64> = answers.iter().map(|status| status.leaf_index).collect();
        assert_eq!(answers.len(), entries.len());
        assert!(places.is_sorted_by(|a, b| a + 1 == *b), "{places:?}");
        let details = error.get_error_details();
        assert_eq!(details.error_info().unwrap().reason, "FIELD_INVALID");
        watching.await.unwrap();
        let metrics = cluster.metrics(2);
        assert!(metrics.contains("cairn_connected_peers 3"), "{metrics}");
        assert!(
            metrics.contains("method=\"LedgerService/SubmitEntries\""),
            "{metrics}"
        );

        let text = cluster.run_ok("status", 2, &[]).await;
        assert_eq!(text.matches("  connected").count(), 3, "{text}");
        // As by default, without openraft's errors about calls that outlive a shutdown.
        let levels = "info,openraft::raft::raft_inner=off,h2=debug";
        cluster.run_ok("log-levels", 2, &[levels]).await;
        cluster
            .wait_for_log(2, "log levels changed by the operator")
            .await;
        cluster.certified(2, cluster.evidence(900)).await;
        cluster.wait_for_log(2, "DEBUG").await;
        let (code, text) = cluster.run("log-levels", 2, &["loud=very"]).await;
        assert_eq!(code, Some(1), "{text}");

        // The leader dies; three of four go on.
        let leader = cluster.leader().await;
        cluster.kill(leader);
        let other = leader % 4 + 1;
        eventually(
            async || match cluster.connected(other, leader.into()).await {
                true => Err(format!("node {other} has not noticed the kill")),
                false => Ok(()),
            },
        )
        .await;
        // The disk checks depend on the machine, so only the lines about members are compared.
        let (_, text) = cluster.run("doctor", other, &[]).await;
        assert_eq!(text.matches("ok     member").count(), 2, "{text}");
        assert_eq!(text.matches("WRONG  member").count(), 1, "{text}");
        let (_, text) = cluster.run("doctor", leader, &[]).await;
        assert!(
            text.contains("WRONG  node         is not running"),
            "{text}"
        );
        assert_eq!(text.matches("ok     member").count(), 3, "{text}");
        for number in 13..=20 {
            let status = cluster.certified(other, cluster.evidence(number)).await;
            ids.push(status.entry_id);
        }
        let during = cluster.verified_checkpoint(other).await;
        assert!(during.height > before.height && during.tree_size >= 620);

        // It comes back, catches up, and has everything.
        cluster.start(leader).await;
        cluster.caught_up(leader, during.height).await;
        for id in &ids {
            cluster.receipt_verifies(leader, id).await;
        }
        let status = cluster.certified(leader, cluster.evidence(21)).await;
        assert_eq!(status.state(), v1::EntryState::Certified);
        cluster.listing_and_blocks_agree(leader).await;

        for id in 1..=4 {
            cluster.stop(id).await;
            assert!(!cluster.log(id).contains(" ERROR "), "{}", cluster.log(id));
        }
        // And all of them come back together.
        cluster.start_all().await;
        cluster.caught_up(3, during.height).await;
        cluster.receipt_verifies(3, &ids[0]).await;
        cluster.certified(4, cluster.evidence(22)).await;
    }
}
