//! Chaos tests with real processes: after kills, network cuts and disk faults, acknowledged entries
//! must survive, and all nodes must agree.
//!
//! A run has a time limit, always stops its nodes, and fails if an acknowledged entry is lost; the
//! data directory is then kept. Choices come from a printed seed, but the timing is not repeatable.
//! Namespaces and mounts are removed at the end, or by the next run.
//!
//! - Kinds of runs: `kills` with `failover`, `rolling`, `cuts`, `unfit_leader`, `clocks`, `damage`,
//!   `full_disk`, `torn`, `grow`, `self_repair`, `admin`, `long` and `histories`.
//! - What injects faults: `net`, `proxy`, `disk` and `slow_sync`.
//! - What judges and reports: `examine` and `times`.

mod admin;
mod clocks;
mod cuts;
mod damage;
mod disk;
mod examine;
mod failover;
mod full_disk;
mod grow;
mod histories;
mod kills;
mod long;
mod net;
mod proxy;
mod rolling;
mod self_repair;
mod slow_sync;
mod times;
mod torn;
mod unfit_leader;

use std::path::PathBuf;
use std::time::{Duration, Instant};

use anyhow::{Context as _, anyhow, bail};
use clap::{ArgGroup, Args};

pub(crate) use self::grow::fill;
use crate::harness::cluster::{self, Cluster};
use crate::harness::genesis::{Overrides, create_cluster};
use crate::harness::installation;
use crate::harness::institutions;
use crate::harness::layout::Layout;
use crate::harness::ports::PortBlock;
use crate::harness::programs::Programs;
use crate::harness::signals::interrupted;
use crate::steps::{count, thousands};
use crate::workload::client::Client;
use crate::workload::oracle::{self, Oracle};
use crate::workload::rng::Rng;

use disk::SmallDisk;
use net::Net;
use slow_sync::SlowSync;

/// Until everything that was healed must be certified again.
const TIMEOUT: Duration = Duration::from_secs(60);
/// Milliseconds that a writer rests at most: some hundred entries a second of all writers.
const MAX_WRITER_PAUSE_MS: u64 = 60;

const AFTER_HELP: &str = "\
Examples:
  testnet/chaos                       # 200 kills under load, then 30 times the leader
  testnet/chaos --kills 20 --seed 7
  testnet/chaos --admin 500           # 500 steps of the manual's procedures, with operators' mistakes
  testnet/chaos --long 60             # an hour of ordinary work and faults, with a replica and a monitor
  testnet/chaos --histories 120       # checks what the CLI and plain gRPC are told during faults, for 120 s
  testnet/chaos --damage              # flip bits in a stopped node's files, 1000 times
  testnet/chaos --damage --flips 0    # every byte of every file, hours
  testnet/chaos --cuts 60             # cut, one-way, lossy and slow links; needs root, iproute2, nftables
  testnet/chaos --clocks 12           # clocks of running nodes are wrong for 6 s, then corrected
  testnet/chaos --unfit-leader 20     # leaders that are heard but cannot lead, slow links and disks; needs root
  testnet/chaos --unfit-leader 20 --nodes 3    # the same where every member has to cosign
  testnet/chaos --full-disk           # a follower's disk fills up, then the leader's; needs root
  testnet/chaos --torn 20             # power cuts that tear the unsynced end of Raft's log
  testnet/chaos --rolling 5           # each node in turn is stopped and started, 5 times
  testnet/chaos --self-repair 1000000 --nodes 3    # a follower and the leader repair a damaged table under writes
  testnet/chaos --self-repair 1000 --nodes 3 --values 2000 --backup    # they restore it from their backups
  testnet/chaos --grow 1000000        # restarts and an empty node's catch-up, with figures";

/// What a run does instead of killing: one of them.
const MODES: [&str; 12] = [
    "admin",
    "long",
    "histories",
    "damage",
    "cuts",
    "unfit_leader",
    "clocks",
    "full_disk",
    "torn",
    "rolling",
    "grow",
    "self_repair",
];

/// What chaos takes.
#[derive(Debug, Clone, Args)]
#[command(after_help = installation::commands(AFTER_HELP), group = ArgGroup::new("instead").args(MODES))]
pub struct Options {
    /// How many processes are killed with SIGKILL
    #[arg(long, default_value_t = 200, value_name = "N")]
    kills: u32,
    /// How many times the leader is killed to measure the failover time
    #[arg(long, default_value_t = 30, value_name = "N")]
    failovers: u32,
    /// How many clients write continuously
    #[arg(long, default_value_t = 8, value_name = "N")]
    writers: u32,
    /// How many institutions run a node: 3, 4, 5 or 7
    #[arg(long, default_value = "4", value_name = "N", value_parser = institutions::parse_count)]
    nodes: usize,
    /// Instead, run this many steps of operators' procedures, on ledgers of three to five members (chosen by the seed)
    #[arg(long, value_name = "STEPS", num_args = 0..=1, default_missing_value = "100", conflicts_with = "nodes")]
    admin: Option<u32>,
    /// With --admin or --self-repair: the seconds within which the ledger has to certify
    #[arg(long, default_value_t = 10, value_name = "SECONDS")]
    within: u64,
    /// Instead, run lotteries, erasures, backups, kills and membership changes for this many minutes (0 runs one round)
    #[arg(long, value_name = "MINUTES", conflicts_with = "nodes")]
    long: Option<u16>,
    /// Instead, let clients compete for a register during faults for this many seconds, and check what they are told
    #[arg(long, value_name = "SECONDS", num_args = 0..=1, default_missing_value = "120", conflicts_with = "nodes")]
    histories: Option<u32>,
    #[command(flatten)]
    libraries: histories::Options,
    /// Instead, damage a stopped node's files
    #[arg(long)]
    damage: bool,
    /// How many times a file is damaged. 0 flips a bit in every byte of every file
    #[arg(long, default_value_t = 1_000, value_name = "N")]
    flips: u64,
    /// Instead, partition the network this many times. Each node runs in a network namespace
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
    cuts: Option<u32>,
    /// Instead, skew and then correct the clocks of running nodes this many times
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
    clocks: Option<u32>,
    /// Instead, let the leader reach too few nodes, or let its disk hang, this many times. Requires a C compiler
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
    unfit_leader: Option<u32>,
    /// Instead, fill a follower's disk and then the leader's disk. Mounts small file systems
    #[arg(long)]
    full_disk: bool,
    /// Instead, simulate this many power cuts: kill nodes, and tear the unsynced part of the Raft log
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
    torn: Option<u32>,
    /// Instead, perform this many rolling restarts, with SIGTERM
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
    rolling: Option<u32>,
    /// Instead, measure restarts and a catch-up while the ledger grows to this many entries
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u64).range(1..))]
    grow: Option<u64>,
    /// Instead, record this many entries, and then damage a table of a follower and of the leader
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u64).range(1..))]
    self_repair: Option<u64>,
    #[command(flatten)]
    repairs: self_repair::Options,
    /// With --grow: nodes keep a copy of their state after this many MiB of proposals, instead of the default
    #[arg(long, value_name = "MIB", requires = "grow")]
    copies: Option<u64>,
    /// Run this binary for the nodes, for example an older version, instead of the one built here
    #[arg(long, value_name = "PROGRAM")]
    node_program: Option<PathBuf>,
    /// With --grow: run this binary for the empty node, to catch up from another version
    #[arg(long, value_name = "PROGRAM", requires = "grow")]
    late_program: Option<PathBuf>,
    /// Start with this edition (protocol version) instead of the newest, which an older binary does not support
    #[arg(long, value_name = "N")]
    rules_version: Option<u32>,
    /// Repeat the random choices of an earlier run
    #[arg(long, value_name = "N")]
    seed: Option<u64>,
}

/// What a run makes outside of its folder; it goes with this.
struct Resources {
    net: Option<Net>,
    syncs: Option<SlowSync>,
    disks: Vec<SmallDisk>,
}

/// Runs it in `layout`, whose folder it replaces.
pub async fn run(layout: Layout, options: Options) -> anyhow::Result<()> {
    let programs = Programs::find()?;
    if options.full_disk {
        disk::available()?;
    }
    // First of all: threads that begin later begin where this one is.
    let ids = institutions::of(options.nodes).into_iter();
    let ids: Vec<u64> = ids.map(|institution| institution.raft_id).collect();
    let has_cuts = options.cuts.or(options.unfit_leader).is_some() || options.repairs.breaks;
    let net = has_cuts.then(|| Net::make(&ids)).transpose()?;
    disk::sweep(layout.root())?;
    cluster::clear(&layout)?;
    let mut random = [0; 4];
    getrandom::fill(&mut random).map_err(|error| anyhow!("no random seed: {error}"))?;
    let seed = options.seed.unwrap_or(u32::from_be_bytes(random).into());
    println!("seed {seed}");

    if let Some(steps) = options.admin {
        let ran = admin::run(&layout, &programs, &options, steps, seed).await;
        let root = layout.root().display();
        return ran.with_context(|| {
            format!("chaos failed with seed {seed}; databases and logs are in {root}")
        });
    }
    let ports = match &net {
        Some(net) => PortBlock::private(net.ports()),
        None => PortBlock::reserve(options.nodes)?,
    };
    let overrides = Overrides {
        rules_version: options.rules_version,
        ..Overrides::default()
    };
    let mut cluster = create_cluster(&layout, &programs, ports, overrides).await?;
    let syncs = options
        .unfit_leader
        .map(|_| SlowSync::make(layout.root(), &ids));
    let (syncs, mut preloads) = syncs.transpose()?.unzip();
    for &id in &ids {
        let mut wrapper = net
            .iter()
            .flat_map(|_| Net::wrapper(id))
            .collect::<Vec<_>>();
        let preloads = preloads.as_mut().and_then(|preloads| preloads.remove(&id));
        wrapper.extend(preloads.unwrap_or_default());
        cluster.set_wrapper(id, wrapper)?;
        cluster.set_program(id, options.node_program.as_deref())?;
    }
    if let (Some(program), Some(&late)) = (&options.late_program, ids.last()) {
        cluster.set_program(late, Some(program))?;
    }
    if options.clocks.is_some() {
        for &id in &ids {
            cluster.set_wrapper(id, clocks::wrapper(&layout, id)?)?;
        }
    }
    let disks = Vec::new();
    let mut resources = Resources { net, syncs, disks };
    let done = tokio::select! {
        done = run_faults(&mut cluster, &layout, &options, seed, &mut resources) => done,
        () = interrupted() => Err(anyhow!("interrupted")),
    };
    let nodes = cluster.describe_exits().unwrap_or_default();
    kills::resume_all(&cluster);
    let stopped = cluster.stop_all().await;
    drop(resources);
    if let Err(error) = done {
        let root = layout.root().display();
        bail!("{error:#}{nodes}\nchaos failed with seed {seed}; databases and logs are in {root}");
    }
    stopped.context("stopping the cluster")?;
    layout.delete()
}

async fn run_faults(
    cluster: &mut Cluster,
    layout: &Layout,
    options: &Options,
    seed: u64,
    resources: &mut Resources,
) -> anyhow::Result<()> {
    let rng = Rng::new(seed);
    let oracle = Oracle::new();
    let nodes = cluster.plan.nodes.iter();
    let nodes: Vec<_> = nodes.map(|node| (node.raft_id, node.ports.grpc)).collect();
    let client = Client::new(&layout.genesis(), &layout.key("organiser"), &nodes)?;
    if let Some(entries) = options.grow {
        let (shared, sizes) = ((&oracle, &rng), (entries, options.copies));
        return grow::run(cluster, layout, &client, shared, sizes).await;
    }
    if let Some(seconds) = options.histories {
        let run = histories::Run {
            client: &client,
            oracle: &oracle,
            rng: &rng,
            options: &options.libraries,
            seed,
            duration: Duration::from_secs(seconds.into()),
        };
        return run.run(cluster).await;
    }
    if options.long.is_some() {
        cluster.serve_replicas()?;
    }
    cluster.start_all().await?;
    cluster.form().await?;
    if options.damage {
        return damage::run(cluster, layout, &client, &rng, options.flips).await;
    }
    if let (Some(net), Some(syncs), Some(rounds)) =
        (&resources.net, &resources.syncs, options.unfit_leader)
    {
        let context = unfit_leader::Context {
            net,
            syncs,
            oracle: &oracle,
            rng: &rng,
        };
        unfit_leader::run(cluster, &client, layout, &context, rounds).await?;
    } else if let (Some(net), Some(rounds)) = (&resources.net, options.cuts) {
        cut(
            cluster,
            &client,
            layout,
            (net, &oracle, &rng),
            (rounds, options.writers),
        )
        .await?;
    } else if let Some(rounds) = options.clocks {
        let storm = clocks::storm(cluster, &client, layout, (&oracle, &rng), rounds);
        under_load(&client, &oracle, &rng, options.writers, storm)
            .await?
            .print("corrected clocks to next certified write");
    } else if let Some(minutes) = options.long {
        let bounds = (Duration::from_mins(minutes.into()), options.writers);
        long::run(cluster, &client, (&oracle, &rng), bounds).await?;
    } else if options.full_disk {
        for leads in [false, true] {
            let (shared, disks) = ((&oracle, &rng), &mut resources.disks);
            full_disk::run(cluster, layout, &client, shared, disks, leads).await?;
        }
    } else if let Some(rounds) = options.torn {
        let cuts = torn::run(cluster, layout, &client, (&oracle, &rng), rounds);
        under_load(&client, &oracle, &rng, options.writers, cuts).await?;
    } else if let Some(entries) = options.self_repair {
        let run = self_repair::Run {
            client: &client,
            oracle: &oracle,
            rng: &rng,
            net: resources.net.as_ref(),
            options: &options.repairs,
            writers: options.writers,
            within: Duration::from_secs(options.within),
        };
        run.run(cluster, entries).await?;
    } else if let Some(rounds) = options.rolling {
        let bounds = (rounds, options.writers);
        rolling::run(cluster, &client, (&oracle, &rng), bounds).await?;
    } else {
        kill(cluster, &client, &oracle, &rng, options).await?;
        settle(cluster, &client, &oracle, &rng).await?;
        if options.failovers > 0 {
            failover::measure(cluster, &client, &oracle, &rng, options.failovers).await?;
        }
    }
    settle(cluster, &client, &oracle, &rng).await
}

/// Cuts lines, and then slows them down, under load.
async fn cut(
    cluster: &mut Cluster,
    client: &Client,
    layout: &Layout,
    (net, oracle, rng): (&Net, &Oracle, &Rng),
    (rounds, writers): (u32, u32),
) -> anyhow::Result<()> {
    let began = Instant::now();
    let slow = cuts::slow_rounds(rounds);
    let shared = (net, oracle, rng);
    let cut = cuts::storm(cluster, client, shared, rounds);
    under_load(client, oracle, rng, writers, cut).await?.print();
    println!(
        "{} healed; {} acknowledged in {:.0} s; longest time without a certified write {:.1} s",
        count(rounds.into(), "cut", "cuts"),
        count(oracle.acknowledged() as u64, "entry", "entries"),
        began.elapsed().as_secs_f64(),
        oracle.longest_gap().as_secs_f64(),
    );
    settle(cluster, client, oracle, rng).await?;
    let slowed = cuts::slow(cluster, client, layout, shared, slow);
    let (by, measured) = under_load(client, oracle, rng, writers, slowed).await?;
    measured.print();
    println!(
        "{} by {by}",
        count(slow.into(), "slow round", "slow rounds")
    );
    Ok(())
}

/// Writes all the time while something else goes on.
async fn under_load<T>(
    client: &Client,
    oracle: &Oracle,
    rng: &Rng,
    writers: u32,
    what: impl Future<Output = anyhow::Result<T>>,
) -> anyhow::Result<T> {
    let mut tasks = tokio::task::JoinSet::new();
    for _ in 0..writers {
        let client = client.clone();
        tasks.spawn(client.write(rng.fork(), oracle.clone(), MAX_WRITER_PAUSE_MS));
    }
    let done = tokio::select! {
        done = what => done?,
        Some(ended) = tasks.join_next() => {
            ended??;
            bail!("a writer ended")
        }
    };
    tasks.shutdown().await;
    Ok(done)
}

/// Kills under load.
async fn kill(
    cluster: &mut Cluster,
    client: &Client,
    oracle: &Oracle,
    rng: &Rng,
    options: &Options,
) -> anyhow::Result<()> {
    let began = Instant::now();
    let storm = kills::storm(cluster, oracle, rng, options.kills);
    let faults = under_load(client, oracle, rng, options.writers, storm).await?;
    println!(
        "{} survived, {} of all nodes at once; {}; {} acknowledged in {:.0} s; \
         longest time without a certified write {:.1} s",
        count(faults.kills.into(), "kill -9", "kills -9"),
        faults.all_at_once,
        count(faults.pauses.into(), "SIGSTOP", "SIGSTOPs"),
        count(oracle.acknowledged() as u64, "entry", "entries"),
        began.elapsed().as_secs_f64(),
        oracle.longest_gap().as_secs_f64(),
    );
    Ok(())
}

/// After all faults: something new is certified, every node has everything, all say the same.
async fn settle(
    cluster: &mut Cluster,
    client: &Client,
    oracle: &Oracle,
    rng: &Rng,
) -> anyhow::Result<()> {
    cluster.start_all().await?;
    let ids = cluster.ids();
    client.certified(&ids, rng, oracle, TIMEOUT).await?;
    let acks = oracle.all();
    cluster.caught_up(oracle.height()).await?;
    oracle.consistent()?;
    let mut headers = Vec::new();
    for id in ids {
        let mut ledger = client.ledger(id)?;
        let checked = oracle::check(&mut ledger, &client.chain, &acks).await;
        headers.push((id, checked.with_context(|| format!("node {id}"))?));
    }
    let blocks = oracle::same_headers(&headers)?;
    println!(
        "checked: {} in their places with proofs on {} nodes, {} blocks with equal headers",
        count(
            acks.len() as u64,
            "acknowledged entry",
            "acknowledged entries"
        ),
        headers.len(),
        thousands(blocks as u64),
    );
    Ok(())
}
