//! Kills the leader during the publication of winners. No acknowledged entry may be lost.
//!
//! The publishing command is not told about the crash. Meanwhile, an observer continuously records
//! small documents and remembers the acknowledged ones. If the policy needs every member, the
//! leader is restarted at once, because nothing is certified without it. In the end, the killed
//! node and the leader must both have all acknowledged entries at the same positions.

use std::cell::Cell;
use std::ffi::OsString;
use std::time::{Duration, Instant};

use anyhow::{Context as _, bail};
use serde::Serialize;
use tokio::time::sleep;

use super::state::{Acknowledged, Demo};
use crate::harness::admin::Admin;
use crate::harness::cairn::{Answer, Cairn, Field, args};
use crate::harness::cluster::Cluster;

/// Short, so that the kill comes early in the publication.
const POLL_INTERVAL: Duration = Duration::from_millis(2);
/// A publication that shows nothing within this time does not run.
const TIMEOUT: Duration = Duration::from_secs(60);

/// What happened to the leader.
#[derive(Debug, Serialize)]
pub struct Crash {
    pub killed: u64,
    /// Whether it was started again right away: nothing is certified without it.
    pub needed: bool,
    pub next_leader: u64,
    /// Results that the others had when the leader was killed.
    pub batches_before: u64,
    /// From the kill to the next certified block of the others.
    pub certified_again_s: f64,
    /// From its start to the others' height.
    pub caught_up_s: f64,
    pub acknowledged_entries: usize,
    pub all_found: bool,
}

/// Publishes, and kills the leader as soon as the first results are recorded.
pub async fn publish(
    demo: &mut Demo,
    cluster: &mut Cluster,
    command: Vec<OsString>,
) -> anyhow::Result<(Answer, Crash)> {
    let done = Cell::new(false);
    let killed = Cell::new(false);
    let (published, crashed, observed) = tokio::join!(
        async {
            let answer = demo.scene.cairn.timed(command).await;
            done.set(true);
            answer
        },
        async {
            let crash = kill(cluster, &done).await;
            killed.set(true);
            crash
        },
        observer(demo, &killed, &done),
    );
    let published = published?;
    let crash = crashed?;
    demo.acknowledged.extend(observed?);
    Ok((published, crash))
}

async fn kill(cluster: &mut Cluster, done: &Cell<bool>) -> anyhow::Result<Crash> {
    let leader = cluster.leader().await?;
    let others = cluster.plan.nodes.iter().map(|node| node.raft_id);
    let others = others.filter(|&id| id != leader);
    let others: Vec<Admin> = others
        .map(|id| cluster.admin(id))
        .collect::<Result<_, _>>()?;
    let Some(watched) = others.first() else {
        bail!("there is only one node");
    };
    let before = watched.status().await?;
    let began = Instant::now();
    let needed = cluster.needs_all()?;
    let mut size = before.tree_size;
    while size == before.tree_size && !done.get() {
        if began.elapsed() > TIMEOUT {
            bail!("no results were recorded in {TIMEOUT:?}");
        }
        sleep(POLL_INTERVAL).await;
        size = watched.status().await?.tree_size;
    }
    cluster.kill(leader)?;
    let began = Instant::now();
    let then = watched.status().await?;
    if needed {
        cluster.start(leader).await?;
    }
    let next_leader = loop {
        let status = watched.status().await?;
        // A new term has a new leader, if only the same one again.
        let certified = status.certified_height > then.certified_height;
        if certified && status.term > before.term && status.leader != 0 {
            break status.leader;
        }
        if began.elapsed() > TIMEOUT {
            bail!("nothing was certified in {TIMEOUT:?} after the leader was killed: {status:?}");
        }
        sleep(POLL_INTERVAL).await;
    };
    Ok(Crash {
        killed: leader,
        needed,
        next_leader,
        batches_before: size - before.tree_size,
        certified_again_s: began.elapsed().as_secs_f64(),
        caught_up_s: 0.0,
        acknowledged_entries: 0,
        all_found: false,
    })
}

/// Records documents from the kill until the publication is done; what was acknowledged.
async fn observer(
    demo: &Demo,
    killed: &Cell<bool>,
    done: &Cell<bool>,
) -> anyhow::Result<Vec<Acknowledged>> {
    let mut seen = Vec::new();
    for number in 1.. {
        let path = demo.scene.layout.lottery(&format!("observer-{number}.txt"));
        std::fs::write(&path, format!("the observer's note {number}\n"))?;
        let key = demo.scene.layout.key("organiser");
        let record = args!["evidence", "record", "--key", key, "--file", path];
        let answer = demo.scene.cairn.run(record).await?;
        seen.push(Acknowledged {
            what: format!("the observer's note {number}"),
            entry_id: Field(&answer, "entry_id").text()?,
            leaf_index: Field(&answer, "leaf_index").number()?,
        });
        if done.get() && killed.get() {
            break;
        }
    }
    Ok(seen)
}

/// Starts the killed node again if it does not run, waits until it has caught up, and looks for everything that was
/// acknowledged, there and at the leader.
pub async fn recover(
    demo: &mut Demo,
    cluster: &mut Cluster,
    mut crash: Crash,
) -> anyhow::Result<Crash> {
    let began = Instant::now();
    demo.scene.steps.start("looking at the killed node again");
    let height = cluster
        .admin(crash.next_leader)?
        .status()
        .await?
        .certified_height;
    if !crash.needed {
        cluster.start(crash.killed).await?;
    }
    cluster.node_caught_up(crash.killed, height).await?;
    crash.caught_up_s = began.elapsed().as_secs_f64();
    for id in [crash.killed, crash.next_leader] {
        let node = cluster.plan.nodes.iter().find(|node| node.raft_id == id);
        let node = node.with_context(|| format!("no node {id}"))?;
        let urls = [format!("http://{}", node.ports.grpc)];
        let one = demo.scene.offline.online(&urls, &demo.scene.plan.chain_id);
        for entry in &demo.acknowledged {
            find(&one, entry)
                .await
                .with_context(|| format!("node {id} lost {}", entry.what))?;
        }
    }
    demo.scene.cairn.run(args!["checkpoint", "compare"]).await?;
    crash.acknowledged_entries = demo.acknowledged.len();
    crash.all_found = true;
    let detail = format!(
        "node {} took over in {:.1} s; no entry was lost",
        crash.next_leader, crash.certified_again_s,
    );
    demo.scene.steps.done_since("leader killed", detail, began);
    Ok(crash)
}

async fn find(cairn: &Cairn, entry: &Acknowledged) -> anyhow::Result<()> {
    let found = cairn.run(args!["entry", "get", entry.entry_id]).await?;
    Field(&found, "leaf_index").is(entry.leaf_index)
}
