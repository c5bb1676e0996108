//! Compares linearizable reads of a register with local reads: their latency on an idle ledger, and the throughput of a
//! saturated node. The two kinds take turns, so that other work on the machine disturbs both alike.

use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};
use bytes::Bytes;
use cairn_load::LoadGenerator;
use cairn_proto::v1;
use cairn_proto::v1::kv_service_client::KvServiceClient;
use prost::Message as _;

use super::cpu;
use super::load::Load;
use super::table::{print_busy, print_header, print_row};
use crate::harness::cairn::args;
use crate::harness::cluster::Cluster;
use crate::scene::Scene;

/// The pause between a response and the next read on the idle ledger.
const PAUSE: Duration = Duration::from_millis(10);
/// How often each kind of read saturates the node.
const TURNS: u32 = 3;
/// The key file of the register's author.
const AUTHOR: &str = "organiser";
const NAME: &str = "licence/1";

pub async fn run(mut scene: Scene, cluster: &mut Cluster, time: Duration) -> anyhow::Result<()> {
    let key = scene.layout.key(AUTHOR);
    let put = args!["kv", "put", NAME, "valid", "--public", "--key", key];
    scene.cairn.run(put).await?;
    // The load generator needs a file of codes.
    let codes = scene.issue("codes.csv", 1).await?;
    let author = Bytes::from(hex::decode(scene.public(AUTHOR).await?)?);
    let request = |local| v1::GetValueRequest {
        author: author.clone(),
        name: NAME.to_owned(),
        min_tree_size: 0,
        local,
    };
    for id in cluster.ids() {
        cpu::time_when_idle(cluster.pid(id).as_slice()).await;
    }
    let url = scene.plan.urls().into_iter().next().context("no node")?;
    compare_latency(url, [request(true), request(false)], time).await?;
    let load = Load::for_codes(&scene, cluster, &codes).await?;
    compare_throughput(&load, [request(true), request(false)], time).await?;
    load.unpin()
}

/// `requests` are the local read and the linearizable read.
async fn compare_latency(
    url: String,
    requests: [v1::GetValueRequest; 2],
    time: Duration,
) -> anyhow::Result<()> {
    let mut client = KvServiceClient::connect(url).await?;
    let mut latencies = [Vec::new(), Vec::new()];
    let end = Instant::now() + time;
    while Instant::now() < end {
        for (request, latencies) in requests.iter().zip(&mut latencies) {
            tokio::time::sleep(PAUSE).await;
            let began = Instant::now();
            client.get_value(request.clone()).await?;
            latencies.push(began.elapsed());
        }
    }
    println!(
        "\n{:<46}{:>9}{:>9}{:>9}",
        "an idle ledger, reads 10 ms apart", "reads", "p50 ms", "p99 ms"
    );
    let mut medians = Vec::new();
    for (request, latencies) in requests.iter().zip(&mut latencies) {
        latencies.sort();
        let count = latencies.len();
        let ms = |percentile: usize| latencies[count * percentile / 100].as_secs_f64() * 1e3;
        println!(
            "{:<46}{count:>9}{:>9.2}{:>9.2}",
            kind(request),
            ms(50),
            ms(99)
        );
        medians.push(ms(50));
    }
    println!(
        "a linearizable read takes {:.2} ms longer\n",
        medians[1] - medians[0]
    );
    Ok(())
}

async fn compare_throughput(
    load: &Load,
    requests: [v1::GetValueRequest; 2],
    time: Duration,
) -> anyhow::Result<()> {
    print_header();
    let mut rates = [0.0; 2];
    for _ in 0..TURNS {
        for (request, rate) in requests.iter().zip(&mut rates) {
            let message = Bytes::from(request.encode_to_vec());
            let readers = LoadGenerator {
                path: "/cairn.v1.KvService/GetValue",
                message: Arc::new(move |_| message.clone()),
                ..load.saturating(false)
            };
            let measured = load.together(vec![readers], time / TURNS).await?;
            let name = format!("a saturated node, {}", kind(request));
            print_row(&name, &measured.tallies[0], measured.time, "");
            print_busy(measured.busy);
            *rate += measured.rate();
        }
    }
    let [local, linearizable] = rates;
    ensure!(local > 0.0, "the node served no local read");
    println!(
        "the node serves {:.2} times as many linearizable reads",
        linearizable / local
    );
    Ok(())
}

fn kind(request: &v1::GetValueRequest) -> &'static str {
    if request.local {
        "local"
    } else {
        "linearizable"
    }
}
