//! Measures the auditor's monitor: its first copy, continuing after a stop, and the time from an
//! order to its event. It asks the operators' sockets, which show restricted bodies, so it replays.

use std::io::{BufRead as _, BufReader, Read};
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use anyhow::{Context as _, bail};
use tokio::sync::mpsc::{Receiver, Sender, channel};
use tokio::time::timeout;

use super::cpu::{peak_memory_mib, time_of};
use crate::chaos::fill;
use crate::harness::cairn::args;
use crate::harness::cluster::Cluster;
use crate::harness::programs::Programs;
use crate::scene::Scene;
use crate::scene::health_codes::Order;
use crate::steps::thousands;
use crate::workload::client::Client;
use crate::workload::rng::Rng;

/// The longest wait for a line of the monitor.
const PATIENCE: Duration = Duration::from_secs(3_600);
/// Orders whose events are waited for, at each size.
const ORDERS: usize = 5;
/// What the monitor says when it has caught up.
const CAUGHT_UP: &str = "; following";

/// Grows the ledger to each of these numbers of entries, and begins a new copy there.
pub async fn run(mut scene: Scene, cluster: &Cluster, sizes: &[u64]) -> anyhow::Result<()> {
    let codes = scene.issue("codes.csv", ORDERS * sizes.len()).await?;
    let nodes = scene.plan.nodes.iter();
    let nodes: Vec<_> = nodes.map(|it| (it.raft_id, it.ports.grpc)).collect();
    let client = Client::new(&scene.layout.genesis(), &scene.commands.organiser, &nodes)?;
    let (rng, mut recorded, mut ordered) = (Rng::new(0), 0, 0);
    for &size in sizes {
        fill(&client, &rng, &cluster.ids(), size.saturating_sub(recorded)).await?;
        recorded = recorded.max(size);
        let copy = scene.layout.root().join(format!("copy-{size}.sqlite"));
        let order = |at| Order {
            part: Some((at, 1)),
            ..Order::of("red", codes.clone())
        };
        // An order waits for its certificate, which covers the entries before it.
        scene.cairn.run(scene.order(&order(ordered))).await?;
        println!("\n{} entries", thousands(recorded));

        let mut monitor = Running::monitor(&scene, &copy)?;
        let took = monitor.line_with(CAUGHT_UP).await? - monitor.began;
        let pid = monitor.child.id();
        println!(
            "  first copy with replay: {:.1} s, {:.1} s of processors, at most {} MiB of memory, {} MiB on disk",
            took.as_secs_f64(),
            time_of(pid).as_secs_f64(),
            peak_memory_mib(pid)?,
            copy.metadata()?.len() >> 20
        );
        drop(monitor);
        let mut monitor = Running::monitor(&scene, &copy)?;
        let took = monitor.line_with(CAUGHT_UP).await? - monitor.began;
        println!("  continuing after kill -9: {:.2} s", took.as_secs_f64());

        let mut delays = Vec::new();
        for at in ordered + 1..ordered + ORDERS {
            let began = Instant::now();
            let answer = scene.cairn.run(scene.order(&order(at))).await?;
            let id = answer["order_id"].as_str().context("the order has no id")?;
            delays.push(monitor.line_with(&format!("order:{id}")).await? - began);
        }
        ordered += ORDERS;
        delays.sort();
        println!(
            "  from the start of the command that orders to the event: at most {:.2} s of {} orders",
            delays[delays.len() - 1].as_secs_f64(),
            delays.len()
        );
        drop(monitor);
        replay(&scene).await?;
    }
    Ok(())
}

/// Measures `cairn audit replay`. Its memory is read until it ends.
async fn replay(scene: &Scene) -> anyhow::Result<()> {
    let mut replay = Running::spawn(scene, args!["audit", "replay"])?;
    let mut peak = 0;
    let status = loop {
        peak = peak_memory_mib(replay.child.id()).unwrap_or(peak);
        if let Some(status) = replay.child.try_wait()? {
            break status;
        }
        tokio::time::sleep(Duration::from_millis(20)).await;
    };
    let took = replay.began.elapsed().as_secs_f64();
    replay
        .line_with("\"ok\":true")
        .await
        .with_context(|| format!("the replay ended with {status}"))?;
    println!("  cairn audit replay: {took:.1} s, at most {peak} MiB of memory");
    Ok(())
}

/// A running command, with its lines and their times. It is killed when this is dropped.
struct Running {
    child: Child,
    began: Instant,
    lines: Receiver<(Instant, String)>,
}

impl Running {
    fn monitor(scene: &Scene, copy: &Path) -> anyhow::Result<Running> {
        Running::spawn(scene, args!["audit", "follow", "--copy", copy])
    }

    fn spawn(scene: &Scene, args: Vec<std::ffi::OsString>) -> anyhow::Result<Running> {
        let mut command = Command::new(Programs::find()?.cairn);
        command
            .args(args)
            .args(["--chain-id", &scene.plan.chain_id, "-o", "json", "-q"]);
        for node in &scene.plan.nodes {
            command.args(["--node", &scene.layout.operators_url(node.raft_id)]);
        }
        command
            .env_clear()
            .env("TMPDIR", scene.layout.root())
            .stdin(Stdio::null());
        let began = Instant::now();
        let mut child = command
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()?;
        let (sender, lines) = channel(1_024);
        forward(child.stdout.take().context("no stdout")?, sender.clone());
        forward(child.stderr.take().context("no stderr")?, sender);
        Ok(Running {
            child,
            began,
            lines,
        })
    }

    /// When the next line with this text was written.
    async fn line_with(&mut self, text: &str) -> anyhow::Result<Instant> {
        let mut last = String::new();
        while let Some((at, line)) = timeout(PATIENCE, self.lines.recv()).await? {
            if line.contains(text) {
                return Ok(at);
            }
            if line.contains("\"severity\":\"critical\"") || line.contains("replay-stopped") {
                bail!("the monitor reported {line}");
            }
            last = line;
        }
        bail!("the command ended: {last}")
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

fn forward(output: impl Read + Send + 'static, sender: Sender<(Instant, String)>) {
    std::thread::spawn(move || {
        let mut lines = BufReader::new(output).lines().map_while(Result::ok);
        lines.all(|line| sender.blocking_send((Instant::now(), line)).is_ok())
    });
}
