//! Read replicas as real processes. Sources that lie are in the unit tests of `replica`.

use std::fs;
use std::io::{Read as _, Write as _};
use std::net::SocketAddr;
use std::path::Path;

use bytes::Bytes;
use cairn_ledger::engine::kinds;
use cairn_ledger::{hash, verify};
use cairn_proto::v1::code_status_service_client::CodeStatusServiceClient;
use cairn_proto::v1::lottery_service_client::LotteryServiceClient;
use cairn_proto::v1::replica_service_client::ReplicaServiceClient;
use cairn_proto::v1::{self, EntryKind};
use prost::Message as _;
use tokio::sync::{mpsc, watch};
use tonic::Code;
use tonic_types::StatusExt as _;

use crate::fixture::{Cluster, REGION, authority, eventually, order_to_yellow};

fn code(number: u32) -> [u8; 32] {
    hash::plain(&number.to_be_bytes()).0
}

async fn record(
    cluster: &Cluster,
    kind: EntryKind,
    subject: &[u8],
    body: &impl prost::Message,
) -> v1::EntryStatus {
    let visibility = kinds::default_visibility(kind);
    let signed = cluster.compose(kind, visibility, subject, body, &[authority()]);
    cluster.certified(2, signed).await
}

/// Issues codes, and returns the height of their block.
async fn issue(cluster: &Cluster, numbers: std::ops::Range<u32>) -> u64 {
    let mut codes: Vec<_> = numbers.map(code).collect();
    codes.sort_unstable();
    let issue = v1::CodeIssue {
        region: REGION.to_owned(),
        codes: codes.concat().into(),
        valid_until_ms: u64::MAX,
        holders: Bytes::new(),
        ..Default::default()
    };
    record(cluster, EntryKind::CodeIssue, &[], &issue)
        .await
        .height
}

/// Turns a code yellow, and returns the height of that block.
async fn turn_yellow(cluster: &Cluster, code: [u8; 32]) -> u64 {
    let order = order_to_yellow(&[code]);
    let order_id = record(cluster, EntryKind::StatusOrder, &[], &order)
        .await
        .entry_id;
    let chunk = v1::StatusChunk {
        order_id: order_id.clone(),
        first_change: 0,
        codes: code.to_vec().into(),
        expected_sequences: vec![1],
        blind: vec![9; 32].into(),
    };
    record(cluster, EntryKind::StatusChunk, &order_id, &chunk)
        .await
        .height
}

/// A node's answer about a code, after its proof was verified.
async fn status(cluster: &Cluster, id: u8, code: [u8; 32]) -> v1::GetStatusResponse {
    let mut client = CodeStatusServiceClient::new(cluster.channel(id).await);
    let code = code.to_vec().into();
    let answer = client.get_status(v1::GetStatusRequest { code }).await;
    let answer = answer.unwrap().into_inner();
    verify::map_receipt(cluster.chain(), answer.receipt.as_ref().unwrap()).unwrap();
    answer
}

/// Waits until a replica answers like `member`, byte for byte. Which cosignatures a node has at a
/// moment is a matter of timing, so they are left out.
async fn answers_alike(cluster: &Cluster, replica: u8, member: u8, code: [u8; 32]) {
    let bytes = async |id| {
        let mut answer = status(cluster, id, code).await;
        let receipt = answer.receipt.as_mut().unwrap();
        let changes = receipt.epoch_changes.iter_mut();
        let checkpoints = changes.filter_map(|change| change.checkpoint.as_mut());
        for checkpoint in checkpoints.chain(&mut receipt.checkpoint) {
            checkpoint.cosignatures.clear();
        }
        answer.encode_to_vec()
    };
    eventually(async || match bytes(replica).await == bytes(member).await {
        true => Ok(()),
        false => Err(format!("replica {replica} differs from member {member}")),
    })
    .await;
}

fn http_get(cluster: &Cluster, id: u8, path: &str) -> String {
    let mut socket = std::net::TcpStream::connect(cluster.grpc(id)).unwrap();
    write!(socket, "GET {path} HTTP/1.0\r\n\r\n").unwrap();
    let mut answer = String::new();
    socket.read_to_string(&mut answer).unwrap();
    answer
}

/// Whether any file below `folder` contains `needle`.
fn contains(folder: &Path, needle: &[u8]) -> bool {
    fs::read_dir(folder).unwrap().any(|entry| {
        let path = entry.unwrap().path();
        match path.is_dir() {
            true => contains(&path, needle),
            false => {
                fs::read(path).is_ok_and(|file| file.windows(needle.len()).any(|w| w == needle))
            }
        }
    })
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn replicas_answer_like_members_through_writes_kills_and_a_change_of_members() {
    let mut cluster = Cluster::in_edition(5);
    cluster.serve_replicas();
    cluster.form().await;
    issue(&cluster, 0..4_000).await;

    // Both start during writes, and the second follows the first.
    let client = cluster.client();
    let writes = tokio::spawn(async move {
        for number in 0.. {
            let _ = client.submit(2, client.evidence(number)).await;
        }
    });
    let first = cluster.replica(&[1, 2]).await;
    let second = cluster.replica(&[first.into()]).await;
    let height = issue(&cluster, 4_000..5_000).await;
    cluster.copied(second, height).await;
    writes.abort();
    let height = turn_yellow(&cluster, code(7)).await;
    assert_eq!(cluster.copied(second, height).await.copies, 1);
    let yellow = status(&cluster, second, code(7)).await.state.unwrap();
    assert_eq!(yellow.status(), v1::CodeStatus::Yellow);
    assert_eq!(status(&cluster, second, code(9_999)).await.state, None);
    for number in [0, 7, 4_999, 9_999] {
        answers_alike(&cluster, second, 2, code(number)).await;
    }
    let request = v1::GetCheckpointRequest { old_size: 1 };
    let newest = cluster.ledger(first).await.get_checkpoint(request).await;
    assert!(
        !newest
            .unwrap()
            .into_inner()
            .consistency
            .unwrap()
            .path
            .is_empty()
    );

    // Checks that the search works: it finds the code in a member's bodies, and a value in a replica's map.
    assert!(contains(&cluster.data(2), &code(7)));
    // A replica answers before it writes, and the write-ahead log can split one part of a value.
    let is_stored = |part: &&Bytes| contains(&cluster.data(first), part);
    eventually(async || {
        let found = [&yellow.order_id, &yellow.previous]
            .into_iter()
            .find(is_stored);
        found.ok_or("the state is in no file".to_owned())
    })
    .await;
    for number in [0, 7, 4_999] {
        assert!(!contains(&cluster.data(first), &code(number)));
    }

    // The first is killed, and misses the removal of its source, which is then killed, too.
    cluster.kill(first);
    let mut next = cluster.next_members();
    next.members.remove(0);
    next.policy.as_mut().unwrap().threshold = 3;
    cluster
        .certified(2, cluster.change(&next, &[1, 2, 3, 4]))
        .await;
    let height = turn_yellow(&cluster, code(8)).await;
    cluster.kill(1);
    cluster.start(first).await;
    let resumed = cluster.copied(first, height).await;
    assert_eq!(resumed.copies, 0, "it continues from its disk");
    // A replica marks its source after it has published that source's first step.
    eventually(async || {
        let status = cluster.replica_status(first).await;
        match status.sources[1].in_use {
            true => Ok(()),
            false => Err(format!("{status:?}")),
        }
    })
    .await;
    cluster.copied(second, height).await;
    answers_alike(&cluster, second, 2, code(8)).await;
    let receipt = status(&cluster, second, code(8)).await.receipt.unwrap();
    assert_eq!(receipt.epoch_changes.len(), 1);
    cluster.stop(second).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn a_replica_refuses_what_it_cannot_prove_and_is_run_like_a_member() {
    let mut cluster = Cluster::in_edition(4);
    cluster.serve_replicas();
    let replica = cluster.replica(&[1]).await;
    assert!(http_get(&cluster, replica, "/readyz").contains(" 503 "));
    let (exit, text) = cluster.run("status", replica, &[]).await;
    assert!(
        exit == Some(1) && text.contains("no verified copy"),
        "{text}"
    );
    cluster.form().await;
    cluster.copied(replica, issue(&cluster, 0..1).await).await;
    assert!(http_get(&cluster, replica, "/readyz").ends_with("\r\n\r\nready\n"));

    let mut lotteries = LotteryServiceClient::new(cluster.channel(replica).await);
    let listed = lotteries.list_lotteries(v1::ListLotteriesRequest::default());
    let submitted = cluster.submit(replica, cluster.evidence(1));
    for refused in [listed.await.unwrap_err(), submitted.await.unwrap_err()] {
        assert_eq!(refused.code(), Code::Unavailable);
        let reason = refused.get_details_error_info().unwrap().reason;
        assert_eq!(reason, "MEMBERS_ONLY");
    }
    let refused = http_get(&cluster, replica, "/api/v1/lotteries");
    assert!(
        refused.contains(" 503 ") && refused.contains("MEMBERS_ONLY"),
        "{refused}"
    );
    let path = format!("/api/v1/codes/{}", hex::encode(code(0)));
    assert!(http_get(&cluster, replica, &path).contains("\"green\""));

    // The map is not served on the public listener, nor to clients without a certificate.
    let public = [cluster.channel(1).await, cluster.channel(replica).await];
    for channel in public.into_iter().chain([cluster.strangers_channel(1)]) {
        let mut client = ReplicaServiceClient::new(channel);
        assert!(
            client
                .stream_map(v1::StreamMapRequest::default())
                .await
                .is_err()
        );
    }
    let reads = fs::read_to_string(cluster.data(1).join("reads.log")).unwrap();
    assert!(reads.contains("replica-1: the whole map"), "{reads}");

    let warning = "contain health codes";
    assert!(cluster.log(replica).contains(warning) && cluster.log(1).contains(warning));
    for (command, expected) in [
        ("check", "follows    https://"),
        ("status", warning),
        ("doctor", "admits this replica"),
        ("fsck", "for members"),
    ] {
        let (_, text) = cluster.run(command, replica, &[]).await;
        assert!(text.contains(expected), "{command}: {text}");
    }
    let metrics = cluster.metrics(replica);
    assert!(metrics.contains("\ncairn_replica_ready 1\n") && !metrics.contains("cairn_is_leader"));

    // Removing its certificate ends the stream that it has.
    let settings = cluster.folder(1).join("node.toml");
    let text = fs::read_to_string(&settings).unwrap();
    let listed = "replicas.certificates.replica-1";
    fs::write(&settings, text.replace(listed, "# ")).unwrap();
    eventually(async || {
        let source = cluster.replica_status(replica).await.sources.remove(0);
        match source
            .trouble
            .contains("has to list this replica's TLS certificate")
        {
            true => Ok(()),
            false => Err(format!("{source:?}")),
        }
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn the_certificate_of_the_replicas_listener_is_checked_and_has_a_metric() {
    let mut cluster = Cluster::in_edition(5);
    cluster.serve_replicas();
    let mut params = rcgen::CertificateParams::new(["127.0.0.1".to_owned()]).unwrap();
    params.not_after = rcgen::date_time_ymd(2020, 1, 1);
    let key = rcgen::KeyPair::generate().unwrap();
    let settings = fs::read_to_string(cluster.folder(1).join("node.toml")).unwrap();
    let settings: toml::Table = settings.parse().unwrap();
    let file = |name: &str| settings["replicas"]["tls"][name].as_str().unwrap();
    let expired = params.self_signed(&key).unwrap().pem();
    fs::write(cluster.folder(1).join(file("certificate")), expired).unwrap();
    fs::write(cluster.folder(1).join(file("key")), key.serialize_pem()).unwrap();
    cluster.form().await;

    let (exit, text) = cluster.run("doctor", 1, &[]).await;
    let is_named = |line: &str| line.starts_with("WRONG") && line.contains("replicas.tls");
    assert!(exit == Some(1) && text.lines().any(is_named), "{text}");
    let metrics = cluster.metrics(1);
    for name in [
        "cairn_certificate_expiry_timestamp_seconds",
        "cairn_listener_certificate_expiry_timestamp_seconds{listener=\"replicas\"}",
    ] {
        assert!(
            metrics.contains(&format!("\n{name} 1577836800\n")),
            "{metrics}"
        );
    }
}

/// Passes connections on to `target`. When `forget` changes, the open connections go silent, but stay open. The receiver
/// reports each such connection that its client has closed.
async fn forgetful_proxy(
    target: SocketAddr,
    forget: &watch::Sender<()>,
) -> (SocketAddr, mpsc::Receiver<()>) {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    let (closed, closes) = mpsc::channel(1);
    let forget = forget.clone();
    tokio::spawn(async move {
        while let Ok((mut client, _)) = listener.accept().await {
            let mut forgotten = forget.subscribe();
            let closed = closed.clone();
            tokio::spawn(async move {
                let mut server = tokio::net::TcpStream::connect(target).await?;
                tokio::select! {
                    copied = tokio::io::copy_bidirectional(&mut client, &mut server) => return copied.map(drop),
                    _ = forgotten.changed() => {}
                }
                let drained = tokio::io::copy(&mut client, &mut tokio::io::sink()).await;
                let _ = closed.send(()).await;
                drained.map(drop)
            });
        }
    });
    (address, closes)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn a_replica_replaces_a_connection_that_has_gone_silent() {
    let mut cluster = Cluster::new();
    cluster.serve_replicas();
    cluster.form().await;
    let replica = cluster.replica(&[1]).await;
    cluster.stop(replica).await;
    let source = cluster.ports(1).replicas();
    let forget = watch::Sender::new(());
    let (proxy, mut closes) = forgetful_proxy(source, &forget).await;
    let path = cluster.folder(replica).join("node.toml");
    let settings = std::fs::read_to_string(&path).unwrap();
    let settings = settings.replace(&source.to_string(), &proxy.to_string());
    std::fs::write(&path, settings).unwrap();
    cluster.start(replica).await;
    let first = cluster.certified(1, cluster.evidence(1)).await;
    cluster.copied(replica, first.height).await;

    forget.send_replace(());
    let second = cluster.certified(1, cluster.evidence(2)).await;
    cluster.copied(replica, second.height).await;
    closes.recv().await.unwrap();
}
