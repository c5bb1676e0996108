//! Measures a node under overload and under attacks.
//!
//! A run has a time limit and always stops its nodes. The node's maximum throughput, and that of an
//! echo server that does no work, are measured in the same run with the same generator; results are
//! shares of them. Slow results fail nothing: `scenarios/surge` has the required values.

mod attacks;
mod city;
mod cpu;
mod follow;
mod history;
mod linearizable;
pub mod load;
mod public_names;
mod reads;
mod register;
mod replica;
mod table;
mod usage;
pub mod versus;

use std::time::Duration;

use anyhow::{Context as _, anyhow, bail};
use cairn_load::LoadGenerator;
use cairn_proto::http::Route;
use clap::Args;
use rustix::process::Signal;

use crate::harness::cairn::Cairn;
use crate::harness::cluster::{self, Cluster};
use crate::harness::genesis::{Overrides, create_cluster};
use crate::harness::installation;
use crate::harness::institutions;
use crate::harness::layout::Layout;
use crate::harness::ports::PortBlock;
use crate::harness::process;
use crate::harness::programs::Programs;
use crate::harness::signals::interrupted;
use crate::scene::Scene;
use crate::steps::Steps;

use load::{ConnectionMode, IN_FLIGHT, Load, Measured, SubmitCall};
use table::{percent, print_busy, print_header, print_row};

/// A peak does not get higher by being looked for longer.
const PEAK_TIME: Duration = Duration::from_secs(3);

const AFTER_HELP: &str = "\
Examples:
  testnet/bench                         # the peak, and then 1, 2 and 10 times as much, 10 s each
  testnet/bench --seconds 60            # the same for a minute each
  testnet/bench --times 10 --fresh      # phones that open a connection for each call
  testnet/bench --tls                   # clients connect over TLS
  testnet/bench --strangers             # each attack by strangers, with honest clients beside it
  testnet/bench --reads 1000000 --seconds 2   # every public read, after a lottery of a million
  testnet/bench --reads 1000000 --only GetValue,GetStatus,GetValue   # some of them, in this order
  testnet/bench --replica --nodes 3     # a read replica: initial copy, responses and age
  testnet/bench --follow 1000000,2000000   # an auditor's monitor at these numbers of entries
  CAIRN_MEMORY_MIB=2048 testnet/bench --city 13000000   # a city's health codes: orders, proofs, restarts
  testnet/bench --history 1000000       # daily commands, joining, returning and restoring on an old ledger
  testnet/bench --register 1000000      # values under that many names: writing them, and their proofs
  testnet/bench --linearizable          # linearizable reads of a register, compared with local reads

Offered, accepted, rejected and in time are calls a second; in time means served before the run ended.
Answered is a share of all calls. p50 and p99 are the times within which 50 % and 99 % of all calls were
answered; they are missing if fewer were. The limit is an echo: a server that responds without doing anything.
If \"anything else\" takes much of a processor, other work on this machine has lowered the figures.
People who wait for 2 s give up and come back, twice at most; gates, offices and the operator do not.";

/// What the benchmark takes.
#[derive(Debug, Clone, Args)]
#[command(after_help = installation::commands(AFTER_HELP))]
pub struct Options {
    /// How many seconds each load level lasts
    #[arg(long, default_value_t = 10, value_name = "N", value_parser = clap::value_parser!(u64).range(1..=600))]
    seconds: u64,
    /// The load levels to offer, one after another, as multiples of the peak throughput
    #[arg(long, default_value = "1,2,10", value_name = "LIST", value_delimiter = ',', value_parser = parse_times)]
    times: Vec<f64>,
    /// How many connections citizens use, each from a different address
    #[arg(long, default_value_t = 1_000, value_name = "N", value_parser = clap::value_parser!(u32).range(1..=8_000))]
    connections: u32,
    /// Let citizens open a new connection for each call
    #[arg(long)]
    fresh: bool,
    /// If the node does not accept all calls of a connection at once, send the oldest call first
    #[arg(long)]
    oldest_first: bool,
    /// Connect all clients except the operator over TLS, as first-time visitors
    #[arg(long, conflicts_with = "strangers")]
    tls: bool,
    /// Stop the node for one second when each load level begins
    #[arg(long)]
    stall: bool,
    /// How many documents per second offices record during the run
    #[arg(long, default_value_t = 100, value_name = "N", value_parser = clap::value_parser!(u32).range(1..=2_000))]
    writes: u32,
    /// Instead, measure the node under attacks by unauthenticated clients
    #[arg(long)]
    strangers: bool,
    /// Like --reads 100000, for inclusion proofs and receipts only
    #[arg(long, conflicts_with_all = ["strangers", "tls"])]
    auditors: bool,
    /// Instead, measure a read replica
    #[arg(long, conflicts_with_all = ["strangers", "tls", "auditors"])]
    replica: bool,
    /// Instead, measure an auditor's monitor when the ledger has each of these numbers of entries
    #[arg(long, value_name = "LIST", value_delimiter = ',', conflicts_with_all = ["strangers", "tls", "auditors", "replica"])]
    follow: Vec<u64>,
    /// Instead, measure a ledger with this many health codes. Needs 2 GB of disk for each million
    #[arg(long, value_name = "N", conflicts_with_all = ["strangers", "tls", "auditors", "replica", "follow"], value_parser = clap::value_parser!(u32).range(100..=30_000_000))]
    city: Option<u32>,
    /// Instead, measure a ledger with this many entries, a tenth of them in blocks of their own
    #[arg(long, value_name = "N", conflicts_with_all = ["strangers", "tls", "auditors", "replica", "follow", "city", "nodes"], value_parser = clap::value_parser!(u64).range(100..))]
    history: Option<u64>,
    /// Instead, measure a register with this many names
    #[arg(long, value_name = "N", conflicts_with_all = ["strangers", "tls", "auditors", "replica", "follow", "city", "history"], value_parser = clap::value_parser!(u64).range(1_100..))]
    register: Option<u64>,
    /// Instead, measure every public read, after a lottery with this many applicants (at least 1,000), with a tenth
    /// as many codes and names
    #[arg(long, value_name = "N", conflicts_with_all = ["strangers", "tls", "auditors", "replica", "follow", "city", "history", "register"], value_parser = clap::value_parser!(u32).range(1_000..=5_000_000))]
    reads: Option<u32>,
    /// Instead, compare linearizable reads with local reads, on an idle ledger and on a saturated node
    #[arg(long, conflicts_with_all = ["strangers", "tls", "auditors", "replica", "follow", "city", "history", "register", "reads"])]
    linearizable: bool,
    /// With --reads: only these methods. Each is compared with the last GetStatus before it
    #[arg(long, value_name = "LIST", value_delimiter = ',', requires = "reads", conflicts_with_all = ["strangers", "tls", "auditors", "replica", "follow", "city", "history", "register"], value_parser = reads::parse)]
    only: Vec<&'static Route>,
    /// With --register: measure listing the register instead, with this many other entries on the ledger, and then
    /// with ten times as many
    #[arg(long, value_name = "N", requires = "register", value_parser = clap::value_parser!(u64).range(1..))]
    list_beside: Option<u64>,
    /// How many health codes the replica copies
    #[arg(long, default_value_t = 1_000_000, value_name = "N", requires = "replica", value_parser = clap::value_parser!(u32).range(1..=20_000_000))]
    codes: u32,
    /// How many institutions run a node: 3, 4, 5 or 7
    #[arg(long, default_value = "4", value_name = "N", value_parser = institutions::parse_count)]
    nodes: usize,
}

fn parse_times(text: &str) -> Result<f64, String> {
    match text.parse() {
        Ok(times) if (0.01..=100.0).contains(&times) => Ok(times),
        _ => Err("must be from 0.01 to 100".to_owned()),
    }
}

/// Runs it in `layout`, whose folder it replaces.
pub async fn run(layout: Layout, options: Options) -> anyhow::Result<()> {
    let programs = Programs::find()?;
    cluster::clear(&layout)?;
    let offline = Cairn::offline(&programs, &layout);
    let ports = PortBlock::reserve(options.nodes)?;
    let mut cluster = create_cluster(&layout, &programs, ports, Overrides::default()).await?;
    let scene = Scene::new(&layout, offline, &cluster.plan, Steps::new())?;
    let done = tokio::select! {
        done = measure(scene, &mut cluster, &options) => done,
        () = interrupted() => Err(anyhow!("interrupted")),
    };
    let nodes = cluster.describe_exits().unwrap_or_default();
    let stopped = cluster.stop_all().await;
    if let Err(error) = done {
        bail!(
            "{error:#}{nodes}\ndatabases and logs are in {}",
            layout.root().display()
        );
    }
    stopped.context("stopping the cluster")?;
    layout.delete()
}

async fn measure(mut scene: Scene, cluster: &mut Cluster, options: &Options) -> anyhow::Result<()> {
    let time = Duration::from_secs(options.seconds);
    if let Some(codes) = options.city {
        return city::run(scene, cluster, codes as usize, time).await;
    }
    if let Some(entries) = options.history {
        return history::run(scene, cluster, entries).await;
    }
    if options.replica {
        cluster.serve_replicas()?;
    }
    cluster.start_all().await?;
    cluster.form().await?;
    if options.replica {
        let (codes, writes) = (options.codes as usize, options.writes.into());
        return replica::run(scene, cluster, codes, writes, time).await;
    }
    if let Some(names) = options.register {
        return register::run(scene, cluster, names, options.list_beside, time).await;
    }
    if options.linearizable {
        return linearizable::run(scene, cluster, time).await;
    }
    if let Some(applicants) = options.reads {
        return reads::run(scene, cluster, applicants, &options.only, time).await;
    }
    if options.auditors {
        let only = Vec::from_iter(reads::OF_AUDITORS.into_iter().flat_map(reads::parse));
        return reads::run(scene, cluster, 100_000, &only, time).await;
    }
    if !options.follow.is_empty() {
        return follow::run(scene, cluster, &options.follow).await;
    }
    let mut load = Load::prepare(&mut scene, cluster).await?;
    if options.tls {
        load.over_tls(cluster).await?;
    }
    println!(
        "\nnode {} of {} is asked, all on one processor; the generator is on another one; answers have \
         {} bytes\n",
        load.node.raft_id, options.nodes, load.answer_bytes
    );
    print_header();
    if options.strangers {
        return attacks::run(&load, cluster, time).await;
    }
    let peak = peaks(&load, options, time.min(PEAK_TIME)).await?;
    let mode = ConnectionMode {
        connections: options.connections as usize,
        fresh: options.fresh,
        oldest_first: options.oldest_first,
    };
    for times in &options.times {
        let generators = vec![
            load.citizens(peak * times, mode),
            load.gates(),
            load.offices(options.writes.into(), SubmitCall::One),
            load.operator(),
        ];
        let stall = async {
            if options.stall {
                stall_at_onset(load.pid()).await?;
            }
            Ok(())
        };
        let (measured, ()) = tokio::try_join!(load.together(generators, time), stall)?;
        let share = format!("{} of the peak", percent(measured.rate() / peak));
        let citizens = format!("{times} × the peak: citizens");
        let names = [citizens.as_str(), "gates", "offices", "the operator"];
        print_group(&names, &measured, &share);
        let recovery = load.recovery_time(measured.ended).await;
        println!(
            "  recovered {:.1} s after the last call was due\n",
            recovery.as_secs_f64()
        );
    }
    Ok(())
}

/// Stops a process for one second, just before the generators make their first calls.
async fn stall_at_onset(pid: u32) -> anyhow::Result<()> {
    tokio::time::sleep(cairn_load::LEAD).await;
    process::signal(pid, Signal::STOP)?;
    tokio::time::sleep(Duration::from_secs(1)).await;
    process::signal(pid, Signal::CONT)
}

/// The node's peak beside the limit. What is returned is the one that it has while offices write: all
/// nodes share a processor here, and recording takes most of it.
async fn peaks(load: &Load, options: &Options, time: Duration) -> anyhow::Result<f64> {
    let echo = load.echo(load.answer_bytes)?;
    let mut peak = 0.0;
    for (fresh, how) in [
        (false, "calls at once"),
        (true, "connections at once, one a call"),
    ] {
        let most = load.saturating(fresh);
        let limit = LoadGenerator {
            address: echo.address,
            ..most.clone()
        };
        let limit = load.together(vec![limit], time).await?;
        print_group(
            &[&format!("an echo, {IN_FLIGHT} {how}")],
            &limit,
            "the limit",
        );
        let of_limit = |measured: &Measured| {
            format!("{} of the limit", percent(measured.rate() / limit.rate()))
        };
        let found = load.together(vec![most.clone()], time).await?;
        print_group(
            &[&format!("the node, {IN_FLIGHT} {how}")],
            &found,
            &of_limit(&found),
        );
        let offices = load.offices(options.writes.into(), SubmitCall::One);
        let found = load.together(vec![most, offices], time).await?;
        print_group(
            &["the same, and offices write", "offices"],
            &found,
            &of_limit(&found),
        );
        if fresh == options.fresh {
            peak = found.rate();
        }
    }
    if options.tls {
        handshakes(load, time).await?;
    }
    println!();
    Ok(peak)
}

/// A new TLS connection for each call, without and with a ticket of an earlier one.
async fn handshakes(load: &Load, time: Duration) -> anyhow::Result<()> {
    for (name, tls) in [
        ("8 connections at once, full handshakes", cairn_load::tls()?),
        ("the same, resumed", cairn_load::resuming_tls()?),
    ] {
        let phones = LoadGenerator {
            connections: 8,
            tls: Some(tls),
            ..load.saturating(true)
        };
        let measured = load.together(vec![phones], time).await?;
        // The generator's part of a handshake is as large as the node's, and may be the limit.
        let each = measured.busy[0] / measured.rate() * 1e6;
        print_group(
            &[name],
            &measured,
            &format!("{each:.0} µs of the node each"),
        );
    }
    Ok(())
}

/// One row for each group; `share` is the first one's.
fn print_group(names: &[&str], measured: &Measured, share: &str) {
    for (index, (name, tally)) in names.iter().zip(&measured.tallies).enumerate() {
        let share = if index == 0 { share } else { "" };
        print_row(name, tally, measured.time, share);
    }
    print_busy(measured.busy);
}
