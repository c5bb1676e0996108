//! Fills up the disk of a follower and then of the leader, under load.
//!
//! The node must report that its disk is full, and stop or take no part in consensus. What it still
//! answers must be true, and it must accept no entries, while the others continue. Started
//! without space, it must wait or answer correctly. With space, it must recover without a command.

use std::process::ExitStatus;
use std::time::{Duration, Instant};
use std::{fmt, fs};

use anyhow::{Context as _, bail, ensure};
use cairn_ledger::encoding::canonical;
use cairn_proto::v1;
use tokio::task::JoinSet;
use tokio::time::sleep;

use super::disk::SmallDisk;
use super::examine::{Expected, Outcome, examine};
use crate::harness::cluster::{Cluster, SERVING};
use crate::harness::layout::{Layout, bytes_below, copy_folder};
use crate::steps::thousands;
use crate::workload::client::Client;
use crate::workload::oracle::{self, Oracle};
use crate::workload::rng::Rng;

/// Until the disk must be full.
const FILL_TIMEOUT: Duration = Duration::from_secs(180);
/// Until the others certify again, also when their leader is gone.
const CERTIFY_TIMEOUT: Duration = Duration::from_secs(30);
const ANSWER_TIMEOUT: Duration = Duration::from_secs(60);
/// So many leaders are stopped at most until the wanted node leads.
const MAX_LEADER_CHANGES: u32 = 24;
/// Leadership that is handed over stays among the two lowest: of members whose logs reach equally
/// far, the lowest gets it.
const MAX_SUCCESSOR_ID: u64 = 2;
/// Streams that fill, each in batches of so many entries, with texts of so many bytes.
const STREAMS: usize = 3;
const BATCH: usize = 200;
const TEXT: usize = 200;
/// So many of the promised entries are asked for one by one.
const SAMPLED_ENTRIES: usize = 200;
/// Longer than a certificate takes once nobody writes.
const SETTLE_TIME: Duration = Duration::from_secs(1);
const POLL_INTERVAL: Duration = Duration::from_millis(50);
/// How the system and a node report a full disk.
const DISK_FULL_MESSAGES: [&str; 2] = ["no space", "disk is full"];
/// What a node logs when it waits for space.
const WAITS: &str = "resumes automatically";

/// What a node did when its disk was full.
#[derive(Debug)]
enum Reaction {
    Ended(ExitStatus),
    StoppedTakingPart,
}

impl fmt::Display for Reaction {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Reaction::Ended(status) => write!(f, "it ended by itself, {status}"),
            Reaction::StoppedTakingPart => write!(f, "it stopped taking part, and serves reads"),
        }
    }
}

/// Fills the disk of one node.
pub async fn run(
    cluster: &mut Cluster,
    layout: &Layout,
    client: &Client,
    (oracle, rng): (&Oracle, &Rng),
    disks: &mut Vec<SmallDisk>,
    leads: bool,
) -> anyhow::Result<()> {
    let all = cluster.ids();
    let leader = cluster.leader().await?;
    // One that has its disk to itself as yet, and that comes to lead if it is to.
    let is_candidate = |id: &u64| {
        let free = !disks.iter().any(|disk| disk.is_at(&layout.node_data(*id)));
        *id != leader && free && (*id <= MAX_SUCCESSOR_ID) == leads
    };
    let candidates: Vec<u64> = all.iter().copied().filter(is_candidate).collect();
    let victim = *rng.pick(&candidates).context("no followers")?;
    let others: Vec<u64> = all.iter().copied().filter(|id| *id != victim).collect();
    let role = if leads { "leader" } else { "follower" };

    cluster.stop(victim).await?;
    let disk = move_to_small_disk(layout, victim)?;
    eprintln!("  node {victim}, the {role}: {}", disk.kind);
    disks.push(disk);
    let disk = disks.last().context("no disk")?;
    cluster.start(victim).await?;
    client.certified(&all, rng, oracle, CERTIFY_TIMEOUT).await?;
    cluster.caught_up(oracle.height()).await?;
    if leads {
        make_leader(cluster, client, (oracle, rng), victim).await?;
    }

    let began = Instant::now();
    let before = oracle.acknowledged();
    let mut fillers = JoinSet::new();
    for &at in others.iter().cycle().take(STREAMS) {
        fillers.spawn(fill(client.clone(), at, oracle.clone(), rng.fork()));
    }
    let reaction = loop {
        if let Some(reaction) = reaction(cluster, victim)? {
            break reaction;
        }
        if began.elapsed() > FILL_TIMEOUT {
            bail!(
                "node {victim} reported no fault in {FILL_TIMEOUT:?}; {} bytes are free on its disk",
                thousands(disk.free()?)
            );
        }
        while let Some(ended) = fillers.try_join_next() {
            ended??;
        }
        sleep(POLL_INTERVAL).await;
    };
    let filled = began.elapsed();
    let recovered = client
        .certified(&others, rng, oracle, CERTIFY_TIMEOUT)
        .await;
    let recovered = recovered.context("the others did not go on")?;
    fillers.shutdown().await;
    let entries = oracle.acknowledged() - before;
    let log = cluster.log_since_start(victim)?;
    let reason = reason(&log).with_context(|| {
        format!("{reaction}, and it does not say that its disk is full:\n{log}")
    })?;
    println!(
        "disk of node {victim}, the {role}, full after {} entries in {:.1} s: {reaction}; the others \
         certified after {:.2} s\n  {reason}",
        thousands(entries as u64),
        filled.as_secs_f64(),
        recovered.as_secs_f64(),
    );

    // Behind everything that was promised, so that the others have certified all of it.
    client
        .certified(&others, rng, oracle, CERTIFY_TIMEOUT)
        .await?;
    let healthy = *others.first().context("no others")?;
    let pair = Pair { healthy, victim };
    if let Reaction::StoppedTakingPart = reaction {
        let asked = ask(cluster, client, oracle, pair).await?;
        rejects(client, (oracle, rng), victim).await?;
        let code = cluster.stop(victim).await?;
        println!("  while it was full: {asked:?}; writes rejected; SIGTERM: exit code {code:?}");
    }
    // A node that stops frees what RocksDB had reserved, which is mostly enough to start again.
    if leads {
        disk.leave_free(0)?;
    }
    let again = start_full(cluster, client, oracle, pair).await?;
    println!("  started while it is full: {again}");

    disk.make_space()?;
    let began = Instant::now();
    client
        .certified(&others, rng, oracle, CERTIFY_TIMEOUT)
        .await?;
    cluster.node_caught_up(victim, oracle.height()).await?;
    println!(
        "  it had everything {:.1} s after space was freed",
        began.elapsed().as_secs_f64()
    );
    Ok(())
}

/// Moves a stopped node's folder to a disk of its own.
fn move_to_small_disk(layout: &Layout, victim: u64) -> anyhow::Result<SmallDisk> {
    let data = layout.node_data(victim);
    let before = layout.node(victim).join("before");
    fs::rename(&data, &before)?;
    fs::create_dir(&data)?;
    let image = layout.root().join(format!("disk-{victim}.img"));
    let disk = SmallDisk::mount(&data, &image, bytes_below(&before))?;
    copy_folder(&before, &data)?;
    // There must never be two of them.
    fs::remove_dir_all(&before)?;
    Ok(disk)
}

/// Stops whoever else leads until `wanted` does. Killing them would leave it to chance, and chance is
/// against a node whose small disk is slow.
async fn make_leader(
    cluster: &mut Cluster,
    client: &Client,
    (oracle, rng): (&Oracle, &Rng),
    wanted: u64,
) -> anyhow::Result<()> {
    for _ in 0..MAX_LEADER_CHANGES {
        let leader = cluster.leader().await?;
        if leader == wanted {
            return Ok(());
        }
        cluster.stop(leader).await?;
        client
            .certified(&[wanted], rng, oracle, CERTIFY_TIMEOUT)
            .await?;
        cluster.start(leader).await?;
        client
            .certified(&[wanted], rng, oracle, CERTIFY_TIMEOUT)
            .await?;
        cluster.caught_up(oracle.height()).await?;
    }
    bail!("node {wanted} did not lead after {MAX_LEADER_CHANGES} changes of leader")
}

/// Submits large entries until it is dropped.
async fn fill(client: Client, at: u64, oracle: Oracle, rng: Rng) -> anyhow::Result<()> {
    let text = "x".repeat(TEXT);
    loop {
        let batch = (0..BATCH).map(|_| client.entry_with(&rng, &text));
        let batch: Vec<_> = batch.collect();
        let mut done = 0;
        while done < batch.len() {
            let (more, ended) = client.stream(at, &batch[done..], Some(&oracle)).await?;
            done += more;
            if ended.is_some() {
                sleep(POLL_INTERVAL).await;
            }
        }
    }
}

/// Whether the node has ended or stopped.
fn reaction(cluster: &mut Cluster, victim: u64) -> anyhow::Result<Option<Reaction>> {
    if let Some(status) = cluster.take_exit_status(victim)? {
        return Ok(Some(Reaction::Ended(status)));
    }
    let stopped = cluster
        .log_since_start(victim)?
        .contains("stopped taking part");
    Ok(stopped.then_some(Reaction::StoppedTakingPart))
}

/// The line in which a node names a full disk.
fn reason(log: &str) -> Option<&str> {
    let names = |line: &&str| {
        DISK_FULL_MESSAGES
            .iter()
            .any(|full| line.to_lowercase().contains(full))
    };
    log.lines().find(names)
}

/// A node that has everything, and the one whose disk is full.
#[derive(Debug, Clone, Copy)]
struct Pair {
    healthy: u64,
    victim: u64,
}

/// What `healthy` shows, once it shows as much as `victim` does: certificates reach one before another.
async fn expected(client: &Client, oracle: &Oracle, pair: Pair) -> anyhow::Result<Expected> {
    let Pair { healthy, victim } = pair;
    // The last certificates are still on their way to both.
    sleep(SETTLE_TIME).await;
    let request = v1::GetCheckpointRequest::default();
    let shown = match client.connect(victim)?.get_checkpoint(request).await {
        Ok(answer) => answer.into_inner().checkpoint.context("no checkpoint")?,
        Err(_) => v1::Checkpoint::default(),
    };
    let shown = canonical::decode::<v1::Header>(&shown.header)?.height;
    let began = Instant::now();
    let headers = loop {
        let headers = oracle::headers(&mut client.ledger(healthy)?, &client.chain).await?;
        if headers.len() as u64 > shown {
            break headers;
        }
        ensure!(
            began.elapsed() < CERTIFY_TIMEOUT,
            "node {victim} shows block {shown}, which node {healthy} does not have"
        );
        sleep(POLL_INTERVAL).await;
    };
    let mut acks = oracle.all();
    acks.sort_by_key(|ack| ack.leaf_index);
    let every = acks.len().div_ceil(SAMPLED_ENTRIES).max(1);
    Ok(Expected {
        chain: client.chain.clone(),
        acks: acks.into_iter().step_by(every).collect(),
        headers,
    })
}

/// Asks the node everything; a false answer is an error. What the fillers had submitted last may still
/// have become blocks after the others were asked, so an answer is false only when it differs from
/// what the others show after it, too.
async fn ask(
    cluster: &mut Cluster,
    client: &Client,
    oracle: &Oracle,
    pair: Pair,
) -> anyhow::Result<Outcome> {
    let victim = pair.victim;
    let mut ledger = client.connect(victim)?;
    let mut shown = 0;
    loop {
        let expected = expected(client, oracle, pair).await?;
        let asked = tokio::time::timeout(ANSWER_TIMEOUT, examine(&mut ledger, &expected)).await;
        if cluster.take_exit_status(victim)?.is_some() {
            return Ok(Outcome::Stopped);
        }
        let asked = asked.with_context(|| format!("node {victim} hangs"))?;
        if asked.is_err() && expected.headers.len() > shown {
            shown = expected.headers.len();
            continue;
        }
        let asked = asked.with_context(|| format!("node {victim}, whose disk is full"))?;
        ensure!(asked != Outcome::Violation, "node {victim} answers falsely");
        return Ok(asked);
    }
}

/// Nothing is promised at a node whose disk is full.
async fn rejects(
    client: &Client,
    (oracle, rng): (&Oracle, &Rng),
    victim: u64,
) -> anyhow::Result<()> {
    let (signed, ack) = client.entry(rng);
    let wait_for = v1::WaitFor::Committed;
    match client
        .submit(victim, &signed, ack, wait_for, oracle)
        .await?
    {
        Ok(ack) => bail!("node {victim}, whose disk is full, promised {ack:?}"),
        Err(_) => Ok(()),
    }
}

/// Starts the node without space, and leaves it running: it waits, or what it says is true.
async fn start_full(
    cluster: &mut Cluster,
    client: &Client,
    oracle: &Oracle,
    pair: Pair,
) -> anyhow::Result<String> {
    let victim = pair.victim;
    cluster.spawn(victim)?;
    let ended = cluster.wait_for_log(victim, &[SERVING, WAITS]).await?;
    let log = cluster.log_since_start(victim)?;
    if let Some(status) = ended {
        bail!("node {victim} ended with {status}, and did not wait for space:\n{log}");
    }
    if !log.contains(SERVING) {
        return Ok("it waits for space".to_owned());
    }
    let asked = ask(cluster, client, oracle, pair).await?;
    Ok(format!("it serves, {asked:?}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_full_disk_has_a_name() {
        assert_eq!(
            reason("a\nthe disk is full: x\nb"),
            Some("the disk is full: x")
        );
        assert_eq!(
            reason("IO error: No space left on device"),
            Some("IO error: No space left on device")
        );
        assert_eq!(reason("all is well"), None);
    }
}
