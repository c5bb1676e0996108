//! Sets the clocks of running nodes wrong for a while and then corrects them, under load.
//!
//! Each node has its own [`ShiftedClock`].
//! The monotonic clock is not changed, as with a real correction. After every correction, a new
//! entry must be certified within a time limit. Clients have the right time.

use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Context as _, ensure};
use tokio::time::sleep;

use super::times::Times;
use crate::harness::cluster::Cluster;
use crate::harness::layout::Layout;
use crate::harness::shifted_clock::ShiftedClock;
use crate::workload::client::Client;
use crate::workload::oracle::Oracle;
use crate::workload::rng::Rng;

/// Clocks are wrong for so long.
const SKEW_TIME: Duration = Duration::from_secs(6);
/// After the correction something is certified within this time; usually it takes less than a second.
const RECOVERY_TIMEOUT: Duration = Duration::from_secs(30);

/// Seconds, and their name.
const STEPS: [(i64, &str); 4] = [
    (35, "35 s ahead"),
    (3_600, "1 h ahead"),
    (8 * 3_600, "8 h ahead"),
    (-3_600, "1 h behind"),
];

/// Whose clocks are wrong.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Victims {
    /// Of half of the nodes, the leader among them.
    Half,
    /// The leader's, while another node is down.
    LeaderOneDown,
    /// Of half of the nodes, which are killed and started meanwhile.
    HalfRestarted,
}

impl Victims {
    const ALL: [(Victims, &'static str); 3] = [
        (Victims::Half, "half of the nodes"),
        (Victims::LeaderOneDown, "the leader, one node down"),
        (Victims::HalfRestarted, "half of the nodes, restarted"),
    ];
}

/// The command that runs a node with a clock of its own.
pub fn wrapper(layout: &Layout, raft_id: u64) -> anyhow::Result<Vec<String>> {
    let variables = ShiftedClock::create(&file(layout, raft_id))?.variables();
    let variables = variables.map(|(name, value)| format!("{name}={}", value.display()));
    Ok(["env".to_owned()].into_iter().chain(variables).collect())
}

fn file(layout: &Layout, raft_id: u64) -> PathBuf {
    layout.root().join(format!("clock-{raft_id}"))
}

/// From now on the node's clock is ahead by so many seconds.
fn set(layout: &Layout, raft_id: u64, ahead_s: i64) -> anyhow::Result<()> {
    ShiftedClock::at(file(layout, raft_id)).set(ahead_s)
}

/// Sets clocks wrong and right again so many times; how soon something was certified after each correction.
pub async fn storm(
    cluster: &mut Cluster,
    client: &Client,
    layout: &Layout,
    (oracle, rng): (&Oracle, &Rng),
    rounds: u32,
) -> anyhow::Result<Times<String>> {
    ensure!(
        !cluster.needs_all()?,
        "while one of {} nodes is down nothing is certified; take --nodes 4 or more",
        cluster.plan.nodes.len()
    );
    let all = cluster.ids();
    let mut times = Times::default();
    for round in 0..usize::try_from(rounds)? {
        let (victims, named) = Victims::ALL[round % Victims::ALL.len()];
        let (ahead_s, step) = STEPS[round / Victims::ALL.len() % STEPS.len()];
        let leader = cluster.leader().await?;
        let mut others: Vec<u64> = all.iter().copied().filter(|id| *id != leader).collect();
        let first = usize::try_from(rng.below(others.len() as u64))?;
        others.rotate_left(first);
        let down = others.pop().filter(|_| victims == Victims::LeaderOneDown);
        let more = match victims {
            Victims::LeaderOneDown => 0,
            Victims::Half | Victims::HalfRestarted => all.len() / 2 - 1,
        };
        let skewed: Vec<u64> = [leader].into_iter().chain(others).take(1 + more).collect();
        if let Some(down) = down {
            cluster.kill(down)?;
        }
        for id in &skewed {
            set(layout, *id, ahead_s)?;
        }
        if victims == Victims::HalfRestarted {
            for id in &skewed {
                cluster.kill(*id)?;
                cluster.start(*id).await?;
            }
        }
        sleep(SKEW_TIME).await;
        for id in &skewed {
            set(layout, *id, 0)?;
        }
        let name = format!("{step}: {named}");
        let running: Vec<u64> = all.iter().copied().filter(|id| Some(*id) != down).collect();
        let took = client
            .certified(&running, rng, oracle, RECOVERY_TIMEOUT)
            .await;
        let took = took.with_context(|| format!("{name}; wrong: {skewed:?}"))?;
        eprintln!("  {name}: {:.2} s", took.as_secs_f64());
        times.add(name, took);
        cluster.start_all().await?;
        cluster.caught_up(oracle.height()).await?;
    }
    Ok(times)
}
