//! Measures how attacks by strangers without keys affect a node's honest clients.
//!
//! The strangers only connect, and send or read something or nothing. Their number is limited, and
//! they stop when the node's memory has grown by [`MAX_GROWTH`], to protect the machine.

use std::convert::Infallible;
use std::future::pending;
use std::net::SocketAddr;
use std::time::Duration;

use anyhow::{Context as _, bail};
use bytes::Bytes;
use cairn_load::{Attempt, Http2, LoadGenerator, Scheme, connect, source};
use cairn_proto::v1;
use cairn_proto::v1::ledger_service_client::LedgerServiceClient;
use prost::Message as _;
use tokio::io::{AsyncWriteExt as _, copy, sink};
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep};

use super::load::{ConnectionMode, Load, Measured, SubmitCall};
use super::print_group;
use crate::harness::cluster::Cluster;
use crate::harness::process::peak_memory;
use crate::steps::thousands;
use crate::workload::oracle::Oracle;

/// Honest clients, none of whom a node should have to send away. Each citizen makes a new connection.
const CITIZENS: f64 = 200.0;
const WRITES: f64 = 20.0;
/// Strangers' addresses are 127.9.x.y.
const NETWORK: u8 = 9;
/// Before a connection that was ended is made again.
const PAUSE: Duration = Duration::from_millis(100);
/// How often the node's memory is read.
const POLL_INTERVAL: Duration = Duration::from_millis(20);
const MAX_GROWTH: u64 = 2 << 30;
/// More than a node has places for, of each kind.
const SILENT: usize = 128;
const ONE_BYTE: usize = 2_100;
const WATCHERS: usize = 128;
const WATCHES_EACH: usize = 8;
const READERS: usize = 20;
const BLOCKS_EACH: usize = 100;
/// What large blocks are made of: streams of documents, with texts as long as they may be. A public
/// connection may have three.
const STREAMS: usize = 3;
const DOCUMENTS_EACH: usize = 2_500;
const TEXT: usize = 200;
/// After the strangers have left, the longest wait for a certificate.
const RECOVERY_TIMEOUT: Duration = Duration::from_secs(30);

/// Connections that all do the same.
#[derive(Debug, Clone)]
struct Attack {
    at: SocketAddr,
    connections: usize,
    payload: Vec<u8>,
    /// Otherwise nothing of what the node sends is read.
    reads: bool,
}

/// Each attack, with honest clients beside it, for `time`.
pub async fn run(load: &Load, cluster: &mut Cluster, time: Duration) -> anyhow::Result<()> {
    let baseline = load.together(honest(load), time).await?;
    print("no strangers", &baseline, &baseline);
    let at = load.node.ports.grpc;
    let strangers = |connections, payload, reads| Attack {
        at,
        connections,
        payload,
        reads,
    };
    let watching = calls(
        "/cairn.v1.LedgerService/WatchCheckpoints",
        at,
        WATCHES_EACH,
        &Bytes::new(),
    );
    let block = largest_block(load).await?;
    let reading = calls("/cairn.v1.LedgerService/GetBlock", at, BLOCKS_EACH, &block);
    for (name, attack) in [
        (
            "sockets that send one byte",
            strangers(ONE_BYTE, b"P".to_vec(), true),
        ),
        ("watchers", strangers(WATCHERS, watching, true)),
        (
            "answers that nobody reads",
            strangers(READERS, reading, false),
        ),
    ] {
        let began = peak_memory(load.pid()).context("the node ended")?;
        let measured = beside(load, vec![attack], time).await?;
        print(name, &measured, &baseline);
        let now = peak_memory(load.pid()).context("the node ended")?;
        let grew = now.saturating_sub(began);
        let ended = if grew > MAX_GROWTH {
            ", where the strangers were stopped"
        } else {
            ""
        };
        println!("  the node grew by {} MiB{ended}", thousands(grew >> 20));
        load.recovery_time(measured.ended).await;
    }
    let nodes = cluster.plan.nodes.iter();
    let silent = nodes.map(|node| Attack {
        at: node.ports.peers,
        connections: SILENT,
        payload: Vec::new(),
        reads: true,
    });
    let silent = silent.collect();
    restart(
        load,
        cluster,
        "two members restart",
        Vec::new(),
        time,
        &baseline,
    )
    .await?;
    let name = "silent sockets at their ports";
    restart(load, cluster, name, silent, time, &baseline).await
}

/// Two members restart, and strangers are at the ports where members find each other.
async fn restart(
    load: &Load,
    cluster: &mut Cluster,
    name: &str,
    attacks: Vec<Attack>,
    time: Duration,
    baseline: &Measured,
) -> anyhow::Result<()> {
    let nodes = cluster.plan.nodes.iter().map(|node| node.raft_id);
    let others: Vec<u64> = nodes.filter(|id| *id != load.node.raft_id).collect();
    let restart = async {
        for &id in others.iter().take(2) {
            cluster.stop(id).await?;
        }
        for &id in others.iter().take(2) {
            cluster.start(id).await?;
            let pid = cluster.pid(id).context("a node ended")?;
            load.cpus[0].pin_process(pid)?;
        }
        anyhow::Ok(())
    };
    let (measured, restarted) = tokio::join!(beside(load, attacks, time), restart);
    restarted?;
    print(name, &measured?, baseline);
    let (ids, oracle) = ([load.node.raft_id], Oracle::new());
    let certified = load
        .author
        .certified(&ids, &load.rng, &oracle, RECOVERY_TIMEOUT);
    match certified.await {
        Ok(took) => println!(
            "  a document is certified {:.1} s later",
            took.as_secs_f64()
        ),
        Err(error) => println!("  and then: {error:#}"),
    }
    Ok(())
}

fn honest(load: &Load) -> Vec<LoadGenerator> {
    let mode = ConnectionMode {
        connections: 100,
        fresh: true,
        oldest_first: false,
    };
    // Strangers reach the public's listener only, and so there is what they could take.
    let in_public = |generator| LoadGenerator {
        address: load.node.ports.grpc,
        ..generator
    };
    vec![
        load.citizens(CITIZENS, mode),
        in_public(load.gates()),
        in_public(load.offices(WRITES, SubmitCall::Stream)),
        load.operator(),
    ]
}

fn print(name: &str, measured: &Measured, baseline: &Measured) {
    let slowest = |measured: &Measured| measured.tallies.first()?.percentile(0.99);
    let share = match (slowest(measured), slowest(baseline)) {
        (Some(now), Some(before)) => {
            format!("p99 × {:.1}", now.as_secs_f64() / before.as_secs_f64())
        }
        _ => "too few were answered".to_owned(),
    };
    let name = format!("{name}: citizens");
    print_group(
        &[&name, "gates", "offices", "the operator"],
        measured,
        &share,
    );
}

/// Honest clients, while strangers are there.
async fn beside(load: &Load, attacks: Vec<Attack>, time: Duration) -> anyhow::Result<Measured> {
    let mut all = JoinSet::new();
    let mut number = 0;
    for attack in attacks {
        for _ in 0..attack.connections {
            all.spawn(attack.clone().hold(number));
            number += 1;
        }
    }
    let before = peak_memory(load.pid()).context("the node ended")?;
    let watch = async {
        while peak_memory(load.pid()).is_some_and(|now| now < before + MAX_GROWTH) {
            sleep(POLL_INTERVAL).await;
        }
        all.abort_all();
        pending::<Infallible>().await
    };
    tokio::select! {
        measured = load.together(honest(load), time) => measured,
        never = watch => match never {},
    }
}

impl Attack {
    /// Holds one connection, for ever.
    async fn hold(self, number: usize) {
        loop {
            if let Ok(mut stream) = connect(source(NETWORK, number), self.at).await {
                let written = stream.write_all(&self.payload).await;
                match self.reads {
                    true => drop(copy(&mut stream, &mut sink()).await),
                    false if written.is_ok() => pending().await,
                    false => {}
                }
            }
            sleep(PAUSE).await;
        }
    }
}

/// What a client sends to make so many calls at once.
fn calls(path: &'static str, at: SocketAddr, count: usize, message: &[u8]) -> Vec<u8> {
    let mut http = Http2::new(path, Scheme::Http, at.to_string());
    let attempt = Attempt {
        due: Instant::now(),
        retries: 0,
    };
    for _ in 0..count {
        http.call(attempt, message, Duration::from_secs(60));
    }
    http.out
}

/// Records documents, and makes the request for the block with the largest answer.
async fn largest_block(load: &Load) -> anyhow::Result<Bytes> {
    let mut streams = JoinSet::new();
    for _ in 0..STREAMS {
        let (author, id, rng) = (load.author.clone(), load.node.raft_id, load.rng.fork());
        streams.spawn(async move {
            let text = "x".repeat(TEXT);
            let documents = (0..DOCUMENTS_EACH).map(|_| author.entry_with(&rng, &text));
            author
                .stream(id, &documents.collect::<Vec<_>>(), None)
                .await
        });
    }
    while let Some(done) = streams.join_next().await {
        if let (_, Some(why)) = done?? {
            bail!("documents for a large block were not recorded: {why}");
        }
    }
    let mut ledger = LedgerServiceClient::connect(format!("http://{}", load.node.ports.grpc))
        .await?
        .max_decoding_message_size(32 << 20);
    let mut largest = (0, 0);
    for height in 1.. {
        let Ok(block) = ledger.get_block(v1::GetBlockRequest { height }).await else {
            break;
        };
        largest = largest.max((block.into_inner().encoded_len(), height));
    }
    println!(
        "  the largest block has {} kB",
        thousands(largest.0 as u64 / 1_000)
    );
    Ok(v1::GetBlockRequest { height: largest.1 }
        .encode_to_vec()
        .into())
}
