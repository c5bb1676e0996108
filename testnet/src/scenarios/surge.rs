//! A surge: the whole public opens the app at once, while gates must continue to work.
//!
//! Simulated clients that time out and try again offer ten times a node's capacity. The scenario
//! succeeds only if gates, institutions and the operator are served meanwhile, and the public as
//! far as the node's capacity allows. The limits are generous, so that a slow machine does not
//! fail; a node without protection is far below them. `testnet/bench` measures exact values.

use std::time::{Duration, Instant};

use anyhow::bail;
use cairn_load::ONSET;

use crate::bench::load::{ConnectionMode, Load, Measured, SubmitCall};
use crate::harness::cluster::Cluster;
use crate::scene::Scene;
use crate::steps::thousands;

/// To find the peak, and for the minute before.
const SHORT: Duration = Duration::from_secs(3);
/// Its first seconds are checked by themselves, too, so that a slow start cannot hide in the mean.
const SURGE: Duration = Duration::from_secs(30);
/// How many times the peak comes.
const TIMES: f64 = 10.0;
/// On a calm morning the node does this share of what it can.
const MORNING: f64 = 0.2;
const WRITES: f64 = 50.0;
/// Of gates', offices' and the operator's calls, what must be answered in a surge.
const MIN_SERVED: f64 = 0.9;
/// Of its peak, what the node must still do for citizens.
const MIN_SHARE_OF_PEAK: f64 = 0.5;
/// Until all is as before.
const MAX_RECOVERY: Duration = Duration::from_secs(10);

/// Who calls beside the citizens.
const OTHERS: [&str; 3] = ["gates", "offices", "the operator"];

pub async fn run(scene: &mut Scene, cluster: &mut Cluster) -> anyhow::Result<()> {
    let load = Load::prepare(scene, cluster).await?;
    let admin = cluster.admin(load.node.raft_id)?;
    let began = Instant::now();
    let most = vec![
        load.saturating(false),
        load.offices(WRITES, SubmitCall::One),
    ];
    let peak = load.together(most, SHORT).await?.rate();
    let detail = format!(
        "{} codes looked up a second, while offices write",
        thousands(peak as u64)
    );
    scene
        .steps
        .done_since("what the node can do", detail, began);

    let size = admin.status().await?.tree_size;
    let baseline = everybody(&load, peak * MORNING, SHORT).await?;
    report(scene, "8:30", &baseline);
    scene.steps.start("8:31, everybody opens the app");
    let surge = everybody(&load, peak * TIMES, SURGE).await?;
    report(scene, "8:31", &surge);
    let recovered = load.recovery_time(surge.ended).await;
    let mut broken = Vec::new();
    let citizens = &surge.tallies[0];
    for (answers, time) in [(citizens.at_onset, ONSET), (citizens.within, SURGE)] {
        let share = answers as f64 / time.as_secs_f64() / peak;
        let title = format!("citizens, in the first {} s", time.as_secs());
        let detail = format!("timely answers at {:.0} % of the peak", 100.0 * share);
        if share < MIN_SHARE_OF_PEAK {
            broken.push(format!("{title}, got {detail}"));
        }
        scene.steps.done(&title, detail, time);
    }
    let detail = "new connections are answered as before";
    scene.steps.done("and then", detail, recovered);

    for (who, tally) in OTHERS.iter().zip(&surge.tallies[1..]) {
        if tally.served() < MIN_SERVED {
            let percent = 100.0 * tally.served();
            broken.push(format!(
                "{who} got an answer to {percent:.0} % of their calls"
            ));
        }
    }
    if recovered > MAX_RECOVERY {
        broken.push(format!(
            "it took {:.0} s to recover",
            recovered.as_secs_f64()
        ));
    }
    // Whatever else happens: what was acknowledged is recorded.
    let acknowledged = baseline.tallies[2].answered() + surge.tallies[2].answered();
    let recorded = admin.status().await?.tree_size - size;
    if recorded < acknowledged {
        broken.push(format!(
            "{acknowledged} documents were acknowledged, and {recorded} are recorded"
        ));
    }
    match &broken[..] {
        [] => Ok(()),
        _ => bail!("the node did not hold: {}", broken.join("; ")),
    }
}

async fn everybody(load: &Load, rate: f64, time: Duration) -> anyhow::Result<Measured> {
    let mode = ConnectionMode {
        connections: 1_000,
        fresh: false,
        oldest_first: false,
    };
    let generators = vec![
        load.citizens(rate, mode),
        load.gates(),
        load.offices(WRITES, SubmitCall::One),
        load.operator(),
    ];
    load.together(generators, time).await
}

/// What each group saw.
fn report(scene: &mut Scene, when: &str, measured: &Measured) {
    for (who, tally) in ["citizens"].iter().chain(&OTHERS).zip(&measured.tallies) {
        let calls = thousands(tally.due + tally.retries);
        let mut seen = format!("{calls} calls, {:.1} % answered", 100.0 * tally.served());
        if let Some(time) = tally.percentile(0.99) {
            seen.push_str(&format!(", 99 of 100 within {} ms", time.as_millis()));
        }
        let title = format!("{when} {who}");
        scene.steps.done(&title, seen, measured.time);
    }
}
