//! One run of a new cluster of etcd.

use std::fs::{self, File};
use std::net::SocketAddr;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use anyhow::{Context as _, bail};
use bytes::Bytes;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;
use tokio::time::{Instant, sleep};

use super::system::{
    IN_FLIGHT, LEADER_TIMEOUT, MESSAGES_PER_SECOND, Messages, Run, System, VALUE_BYTES,
};
use super::{NODES, Options};
use crate::harness::ports::PortBlock;

/// The puts in one transaction of etcd, which is its match for a stream.
const PUTS_PER_TRANSACTION: usize = 16;

/// Etcd's processes; they end with this.
struct Etcd(Vec<Child>);

impl Drop for Etcd {
    fn drop(&mut self) {
        for child in &mut self.0 {
            let _ = child.kill();
            let _ = child.wait();
        }
    }
}

pub(super) async fn run(folder: &Path, options: &Options, time: Duration) -> anyhow::Result<Run> {
    let _ = fs::remove_dir_all(folder);
    fs::create_dir_all(folder)?;
    let block = PortBlock::reserve(NODES)?;
    let ports = &block.nodes;
    let peers: Vec<String> = (1..)
        .zip(ports)
        .map(|(id, ports)| format!("n{id}=http://{}", ports.peers))
        .collect();
    let mut etcd = Etcd(Vec::new());
    for (id, ports) in (1..).zip(ports) {
        let (client, peer) = (
            format!("http://{}", ports.grpc),
            format!("http://{}", ports.peers),
        );
        let log = File::create(folder.join(format!("n{id}.log")))?;
        let child = Command::new("etcd")
            .args([
                "--name",
                &format!("n{id}"),
                "--initial-cluster",
                &peers.join(","),
            ])
            .args([
                "--listen-client-urls",
                &client,
                "--advertise-client-urls",
                &client,
            ])
            .args([
                "--listen-peer-urls",
                &peer,
                "--initial-advertise-peer-urls",
                &peer,
            ])
            // As Cairn's.
            .args(["--heartbeat-interval", "150", "--election-timeout", "750"])
            .arg("--data-dir")
            .arg(folder.join(format!("n{id}")))
            .stdout(Stdio::null())
            .stderr(log)
            .spawn()
            .context("cannot start etcd")?;
        etcd.0.push(child);
    }
    let count = MESSAGES_PER_SECOND * usize::try_from(time.as_secs())?;
    let messages = Messages::new((0..count).map(put).collect());
    let systems = ports.iter().zip(&etcd.0).map(|(ports, node)| System {
        at: ports.grpc,
        path: "/etcdserverpb.KV/Put",
        pids: etcd.0.iter().map(Child::id).collect(),
        leader: node.id(),
        apart: options.leader_apart,
        messages: messages.clone(),
    });
    let systems: Vec<System> = systems.collect();
    let began = Instant::now();
    loop {
        for (index, system) in systems.iter().enumerate() {
            if leads(system.at).await.unwrap_or(false) {
                let other = systems[(index + 1) % NODES].at;
                let kill = || {
                    etcd.0[index].kill()?;
                    etcd.0[index].wait()?;
                    Ok(())
                };
                let batched = transactions(system, count, time);
                return system.measure(time, batched, kill, other).await;
            }
        }
        if began.elapsed() > LEADER_TIMEOUT {
            bail!("no leader; its logs are in {}", folder.display());
        }
        sleep(Duration::from_millis(200)).await;
    }
}

/// Puts a second in transactions, with [`IN_FLIGHT`] puts under way. Their keys are new from `first` on.
async fn transactions(single: &System, first: usize, time: Duration) -> anyhow::Result<f64> {
    /// Both `TxnRequest.success` and `RequestOp.request_put` are field 2.
    fn field_2(message: &[u8]) -> Vec<u8> {
        let mut field = Vec::new();
        prost::encoding::bytes::encode(2, &message.to_vec(), &mut field);
        field
    }
    let keys: Vec<usize> = (first..first * 6).collect();
    let transaction = |keys: &[usize]| {
        keys.iter()
            .flat_map(|key| field_2(&field_2(&put(*key))))
            .collect()
    };
    let system = System {
        path: "/etcdserverpb.KV/Txn",
        messages: Messages::new(
            keys.chunks_exact(PUTS_PER_TRANSACTION)
                .map(transaction)
                .collect(),
        ),
        ..single.clone()
    };
    let tally = system.call(IN_FLIGHT / PUTS_PER_TRANSACTION, 1, time).await;
    if tally.rejected > 0 {
        bail!(
            "{} of {} transactions were rejected",
            tally.rejected,
            tally.due
        );
    }
    Ok(tally.within as f64 * PUTS_PER_TRANSACTION as f64 / time.as_secs_f64())
}

/// Whether the etcd at this address is the leader, by its metrics.
async fn leads(at: SocketAddr) -> anyhow::Result<bool> {
    let mut connection = TcpStream::connect(at).await?;
    connection
        .write_all(b"GET /metrics HTTP/1.0\r\n\r\n")
        .await?;
    let mut answer = String::new();
    connection.read_to_string(&mut answer).await?;
    Ok(answer.lines().any(|line| line == "etcd_server_is_leader 1"))
}

/// A `PutRequest` of etcd's API: the key, and the value.
fn put(number: usize) -> Bytes {
    let (key, value) = ((number as u64).to_be_bytes(), [7; VALUE_BYTES]);
    let mut request = vec![0x0a, 8];
    request.extend_from_slice(&key);
    request.extend_from_slice(&[
        0x12,
        (VALUE_BYTES & 0x7f | 0x80) as u8,
        (VALUE_BYTES >> 7) as u8,
    ]);
    request.extend_from_slice(&value);
    request.into()
}
