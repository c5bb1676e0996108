//! Compares the speed of writes with etcd's, on the same machine and with the same clients.
//!
//! Both systems keep three copies, wait for the disks of a majority, and have the same election
//! timeouts, load generator and number of connections. Only one runs at a time, in turns. They do
//! different work, which is printed, too: each Cairn node verifies every signature and maintains a
//! tree and a map. Messages are signed in advance and not measured.

use std::fs::{self, File};
use std::io::Write as _;
use std::net::SocketAddr;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use anyhow::{Context as _, anyhow, bail};
use bytes::Bytes;
use cairn_load::{Echo, GET_STATUS, LEAD, LoadGenerator, Pace, Tally};
use cairn_proto::v1;
use clap::Args;
use prost::Message as _;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;
use tokio::task::JoinSet;
use tokio::time::{Instant, interval, sleep};

use super::cpu::{self, IsolatedLeader};
use super::entries::{self, Authors};
use super::growth;
use crate::harness::cluster;
use crate::harness::layout::Layout;
use crate::harness::ports::PortBlock;
use crate::harness::programs::Programs;
use crate::harness::signals::interrupted;

const NODES: usize = 3;
/// Calls under way at once, and over how many connections.
const IN_FLIGHT: usize = 256;
const CONNECTIONS: usize = 32;
/// What an etcd value has: as much as an entry's envelope, signature and body.
const VALUE_BYTES: usize = 512;
/// Messages that are made for each second of a run: more than either system takes.
const MESSAGES_PER_SECOND: usize = 30_000;
/// The puts in one transaction of etcd, which is its match for a stream.
const PUTS_PER_TRANSACTION: usize = 16;
/// Nobody gives up here.
const TIMEOUT: Duration = Duration::from_secs(20);
/// Until a cluster has a leader.
const LEADER_TIMEOUT: Duration = Duration::from_secs(30);
/// While there is none, somebody tries to write so often.
const RETRY_INTERVAL: Duration = Duration::from_millis(20);

const AFTER_HELP: &str = "\
Examples:
  testnet/versus-etcd                  three pairs of runs, about two minutes
  testnet/versus-etcd --pairs 7        a median that moves less
  testnet/versus-etcd --leader-apart   the leader shares its processor with no other node or client
  testnet/versus-etcd --authors 200    entries of many authors
  testnet/versus-etcd --grow 1000000   Cairn alone, while one ledger grows to so many entries

Needs etcd: on Debian, apt-get install etcd-server. Medians of all runs are printed, with the least and the most.
A ratio is Cairn's value divided by etcd's in the same pair.";

/// What the comparison takes.
#[derive(Debug, Clone, Args)]
#[command(after_help = AFTER_HELP)]
pub struct Options {
    /// How often the two take turns
    #[arg(long, default_value_t = 3, value_name = "N", value_parser = clap::value_parser!(u64).range(1..=99))]
    pairs: u64,
    /// How long each is asked, in each way
    #[arg(long, default_value_t = 5, value_name = "N", value_parser = clap::value_parser!(u64).range(1..=60))]
    seconds: u64,
    /// The leader has one processor, and the other nodes and the clients share a second one
    #[arg(long)]
    leader_apart: bool,
    /// How many authors sign Cairn's entries, in turn
    #[arg(long, default_value_t = 1, value_name = "N", value_parser = clap::value_parser!(u8).range(1..=200))]
    authors: u8,
    /// Instead, append so many entries to one ledger, and print the rate and the bytes written as it grows
    #[arg(long, value_name = "N", conflicts_with = "leader_apart", value_parser = clap::value_parser!(u32).range(1_000..=10_000_000))]
    grow: Option<u32>,
}

/// What one run came to.
#[derive(Debug, Clone, Copy)]
struct Run {
    /// Of appends that are made one after another, half are answered within this time.
    alone: Duration,
    /// Appends a second, with [`IN_FLIGHT`] under way.
    rate: f64,
    /// The same in a stream, or in transactions of [`PUTS_PER_TRANSACTION`].
    batched_rate: f64,
    /// Processor time of all nodes for one of them.
    work: Duration,
    /// The leader's part of it. It limits the appends per second if each node has its own processor.
    leaders_work: Duration,
    /// From the leader's end by SIGKILL to the first append that another node answers.
    leaderless: Duration,
}

/// Something that takes appends.
#[derive(Clone)]
struct System {
    at: SocketAddr,
    path: &'static str,
    pids: Vec<u32>,
    /// The process of the node at this address, which leads.
    leader: u32,
    /// It has a processor of its own.
    apart: bool,
    messages: Arc<Messages>,
}

/// Each is sent once: an entry that was recorded before would be answered from memory.
struct Messages {
    all: Vec<Bytes>,
    next: AtomicUsize,
}

impl Messages {
    fn new(all: Vec<Bytes>) -> Arc<Messages> {
        let next = AtomicUsize::new(0);
        Arc::new(Messages { all, next })
    }

    fn next(&self) -> Bytes {
        let next = self.next.fetch_add(1, Ordering::Relaxed);
        self.all[next % self.all.len()].clone()
    }
}

/// Runs it in `layout`, whose folder it replaces.
pub async fn run(layout: Layout, options: Options) -> anyhow::Result<()> {
    if options.grow.is_none() && Command::new("etcd").arg("--version").output().is_err() {
        bail!("etcd is not installed; on Debian: apt-get install etcd-server");
    }
    let programs = Programs::find()?;
    cluster::clear(&layout)?;
    let done = tokio::select! {
        done = compare(&layout, &programs, &options) => done,
        () = interrupted() => Err(anyhow!("interrupted")),
    };
    done?;
    Ok(fs::remove_dir_all(layout.root())?)
}

async fn compare(layout: &Layout, programs: &Programs, options: &Options) -> anyhow::Result<()> {
    if let Some(entries) = options.grow {
        return growth::run(
            layout,
            programs,
            &Authors::new(options.authors),
            entries as usize,
        )
        .await;
    }
    let time = Duration::from_secs(options.seconds);
    let limit = limit(layout.root(), time.min(Duration::from_secs(2))).await?;
    println!(
        "lower bound for one append (two round trips and one sync of this disk): {}",
        ms(limit)
    );
    match options.leader_apart {
        true => println!("the leader has a processor of its own\n"),
        false => println!("all nodes and the clients share the processors\n"),
    }
    let (mut ours, mut theirs) = (Vec::new(), Vec::new());
    for pair in 1..=options.pairs {
        let cairn = of_cairn(layout, programs, options, time)
            .await
            .context("Cairn")?;
        let etcd = of_etcd(&layout.root().join("etcd"), options, time)
            .await
            .context("etcd")?;
        for (name, run) in [("Cairn", cairn), ("etcd", etcd)] {
            println!(
                "pair {pair}  {name:5}  one at a time {}   {:>6.0} a second   {:>4.0} µs of processor each   \
                 {:>6.0} a second in batches   failover {:.2} s",
                ms(run.alone),
                run.rate,
                run.work.as_secs_f64() * 1e6,
                run.batched_rate,
                run.leaderless.as_secs_f64()
            );
        }
        ours.push(cairn);
        theirs.push(etcd);
    }
    println!(
        "\n{:<34} {:>22} {:>22} {:>20}",
        "median (least to most)", "Cairn", "etcd", "ratio"
    );
    row("one append at a time, ms", &ours, &theirs, |run| {
        run.alone.as_secs_f64() * 1e3
    });
    row("appends a second, 256 under way", &ours, &theirs, |run| {
        run.rate
    });
    row("a stream, and transactions", &ours, &theirs, |run| {
        run.batched_rate
    });
    let streams = ours.iter().map(|run| Run {
        rate: run.batched_rate,
        ..*run
    });
    row(
        "a stream, and single puts",
        &streams.collect::<Vec<_>>(),
        &theirs,
        |run| run.rate,
    );
    row("µs of processor for each", &ours, &theirs, |run| {
        run.work.as_secs_f64() * 1e6
    });
    row("µs of the leader's processor", &ours, &theirs, |run| {
        run.leaders_work.as_secs_f64() * 1e6
    });
    row("failover, to the next append, s", &ours, &theirs, |run| {
        run.leaderless.as_secs_f64()
    });
    let alone = median(ours.iter().map(|run| run.alone.as_secs_f64()));
    println!(
        "\none append on Cairn takes {:.1} times the lower bound",
        alone / limit.as_secs_f64()
    );
    Ok(())
}

fn row(name: &str, ours: &[Run], theirs: &[Run], of: impl Fn(&Run) -> f64) {
    let values = |runs: &[Run]| runs.iter().map(&of).collect::<Vec<_>>();
    let [ours, theirs, ratio] = summary_cells(&values(ours), &values(theirs));
    println!("{name:<34} {ours:>22} {theirs:>22} {ratio:>20}");
}

/// Formats median and range of both series and of their ratios. Ratios are taken within each pair, because the
/// machine's speed changes between pairs.
fn summary_cells(ours: &[f64], theirs: &[f64]) -> [String; 3] {
    let ratios: Vec<f64> = ours.iter().zip(theirs).map(|(a, b)| a / b).collect();
    [ours, theirs, &ratios].map(|values| {
        let least = values.iter().copied().fold(f64::MAX, f64::min);
        let most = values.iter().copied().fold(f64::MIN, f64::max);
        let digits = usize::from(most < 100.0) + usize::from(most < 10.0);
        let median = median(values.iter().copied());
        format!("{median:.digits$} ({least:.digits$} to {most:.digits$})")
    })
}

fn median(values: impl Iterator<Item = f64>) -> f64 {
    let mut values: Vec<f64> = values.collect();
    values.sort_by(f64::total_cmp);
    values.get(values.len() / 2).copied().unwrap_or(f64::NAN)
}

fn ms(time: Duration) -> String {
    format!("{:>5.2} ms", time.as_secs_f64() * 1e3)
}

/// Two round trips through an echo, and one small write that reaches the disk.
async fn limit(folder: &Path, time: Duration) -> anyhow::Result<Duration> {
    let echo = Echo::start(100, None, || {})?;
    let nothing = Messages::new(vec![Bytes::new()]);
    let system = System {
        at: echo.address,
        path: GET_STATUS,
        pids: Vec::new(),
        leader: 0,
        apart: false,
        messages: nothing,
    };
    let trip = median_latency(&system.call(1, 1, time).await)?;
    let path = folder.join("sync");
    let mut file = File::create(&path)?;
    let (began, mut syncs) = (Instant::now(), Vec::new());
    while began.elapsed() < time {
        let one = Instant::now();
        file.write_all(&[7; VALUE_BYTES])?;
        file.sync_data()?;
        syncs.push(one.elapsed());
    }
    fs::remove_file(path)?;
    syncs.sort_unstable();
    let sync = syncs
        .get(syncs.len() / 2)
        .context("the disk took no write")?;
    Ok(trip * 2 + *sync)
}

fn median_latency(tally: &Tally) -> anyhow::Result<Duration> {
    tally
        .percentile(0.5)
        .context("more than half of the calls had no answer")
}

impl System {
    /// `batched` measures the rate of batches. `kill` ends the leader, which this is; then the node at `other` is asked.
    async fn measure(
        &self,
        time: Duration,
        batched: impl Future<Output = anyhow::Result<f64>>,
        kill: impl FnOnce() -> anyhow::Result<()>,
        other: SocketAddr,
    ) -> anyhow::Result<Run> {
        let apart = self
            .apart
            .then(|| IsolatedLeader::begin(self.leader, &self.pids));
        let apart = apart.transpose()?;
        let alone = median_latency(&self.call(1, 1, time).await)?;
        let used = || {
            self.pids
                .iter()
                .map(|pid| cpu::time_of(*pid))
                .sum::<Duration>()
        };
        let (before, leader_before) = (used(), cpu::time_of(self.leader));
        let tally = self.call(CONNECTIONS, IN_FLIGHT / CONNECTIONS, time).await;
        let appends = u32::try_from(tally.answered())?.max(1);
        if tally.rejected > 0 {
            bail!("{} of {} appends were rejected", tally.rejected, tally.due);
        }
        let work = (used() - before) / appends;
        let leaders_work = (cpu::time_of(self.leader) - leader_before) / appends;
        let batched_rate = batched.await?;
        apart.map_or(Ok(()), IsolatedLeader::end)?;
        // Until all nodes have what was recorded last.
        sleep(Duration::from_secs(1)).await;
        kill()?;
        let other = System {
            at: other,
            ..self.clone()
        };
        Ok(Run {
            alone,
            rate: tally.within as f64 / time.as_secs_f64(),
            batched_rate,
            work,
            leaders_work,
            leaderless: other.written_again().await?,
        })
    }

    /// The time until an append is answered. Some are submitted all the time, for what a node does with those
    /// that came before the next leader differs.
    async fn written_again(self) -> anyhow::Result<Duration> {
        let began = Instant::now();
        let (mut again, mut calls) = (interval(RETRY_INTERVAL), JoinSet::new());
        while began.elapsed() < LEADER_TIMEOUT {
            tokio::select! {
                now = again.tick() => {
                    let one = self.clone();
                    calls.spawn(async move { one.call_from(now, 1, 1, RETRY_INTERVAL / 10).await });
                }
                Some(called) = calls.join_next() => {
                    let tally = called?;
                    if tally.answered() > 0 && tally.rejected == 0 {
                        return Ok(began.elapsed());
                    }
                }
            }
        }
        bail!("nothing was recorded for {LEADER_TIMEOUT:?} after the leader had ended")
    }

    async fn call(&self, connections: usize, in_flight: usize, time: Duration) -> Tally {
        self.call_from(Instant::now() + LEAD, connections, in_flight, time)
            .await
    }

    async fn call_from(
        &self,
        began: Instant,
        connections: usize,
        in_flight: usize,
        time: Duration,
    ) -> Tally {
        let messages = self.messages.clone();
        let generator = LoadGenerator {
            address: self.at,
            socket: None,
            path: self.path,
            message: Arc::new(move |_| messages.next()),
            network: 5,
            connections,
            pace: Pace::Full(in_flight),
            timeout: TIMEOUT,
            retry: false,
            oldest_first: true,
            fresh: false,
            tls: None,
        };
        generator.call(began, time).await
    }
}

async fn of_cairn(
    layout: &Layout,
    programs: &Programs,
    options: &Options,
    time: Duration,
) -> anyhow::Result<Run> {
    // `clear` saw that it is ours.
    fs::remove_dir_all(layout.root())?;
    layout.create_root()?;
    let ports = PortBlock::reserve(NODES)?;
    let authors = Authors::new(options.authors);
    let mut cluster = authors.create_cluster(layout, programs, ports).await?;
    let measured = async {
        cluster.start_all().await?;
        cluster.form().await?;
        let leader = cluster.leader().await?;
        let nodes = cluster.plan.nodes.clone();
        let node = nodes.iter().find(|node| node.raft_id == leader);
        let other = nodes.iter().find(|node| node.raft_id != leader);
        let other = other.context("there is no other member")?.ports.offices;
        let count = MESSAGES_PER_SECOND * usize::try_from(time.as_secs())?;
        let at = node.context("the leader is no member")?.ports.offices;
        let entries = authors.sign(layout, count + count * 3 / 4)?;
        let (single, streamed) = entries.split_at(count);
        let system = System {
            at,
            path: "/cairn.v1.LedgerService/SubmitEntry",
            pids: nodes
                .iter()
                .filter_map(|node| cluster.pid(node.raft_id))
                .collect(),
            leader: cluster.pid(leader).context("the leader ended")?,
            apart: options.leader_apart,
            messages: Messages::new(single.iter().map(request).collect()),
        };
        let batched = entries::stream(at, streamed, 1);
        system
            .measure(time, batched, || cluster.kill(leader), other)
            .await
    };
    let measured = measured.await;
    cluster.stop_all().await?;
    measured
}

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

fn request(entry: &Bytes) -> Bytes {
    let request = v1::SubmitEntryRequest {
        entry: entry.clone(),
        wait_for: v1::WaitFor::Committed.into(),
    };
    request.encode_to_vec().into()
}

async fn of_etcd(folder: &Path, options: &Options, time: Duration) -> anyhow::Result<Run> {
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_run_is_compared_with_the_other_of_its_pair() {
        // The ratio of the medians would be 0.60.
        let shown = summary_cells(&[200.0, 300.0, 400.0], &[500.0, 400.0, 800.0]);
        let ratio = "0.50 (0.40 to 0.75)";
        assert_eq!(shown, ["300 (200 to 400)", "500 (400 to 800)", ratio]);
    }
}
