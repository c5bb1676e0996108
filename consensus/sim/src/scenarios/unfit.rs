//! Scenarios with leaders that followers still receive heartbeats from, but that cannot lead, and
//! with slow links.
//!
//! In each, enough members are healthy and reach each other, so a new entry must be certified
//! within `SOON`.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use cairn_proto::v1;
use tokio::time::Instant;

use crate::invariants::Violation;
use crate::network::NetworkFaults;
use crate::oracle::Oracle;
use crate::storm::{begin, check};
use crate::world::World;

use super::forged::term;

const NAME: &str = "enough_members_that_are_well_certify";

/// The longest time from a fault to the next certified write.
const SOON: Duration = Duration::from_secs(5);
/// How long a client waits before it submits the same entry again.
const AGAIN: Duration = Duration::from_millis(500);
/// How long a sync takes on a disk that hangs.
const HANGS: Duration = Duration::from_secs(60);

/// Which messages are lost between the leader and all followers but one.
#[derive(Debug, Clone, Copy)]
pub enum Lost {
    Both,
    FromLeader,
    ToLeader,
}

/// How long it takes until a new entry is certified at each of `nodes`, submitted at the same time.
async fn certified(world: &Arc<World>, nodes: &[u64]) -> Result<Duration, Violation> {
    let began = Instant::now();
    let waiting: Vec<_> = nodes
        .iter()
        .map(|node| tokio::spawn(certified_at(world.clone(), *node)))
        .collect();
    for (node, waiting) in nodes.iter().zip(waiting) {
        if !waiting.await.unwrap() {
            let status = world.core(*node).map(|core| core.status());
            let what = format!("nothing at {node} in {SOON:?}: {status:?}");
            return Err(Violation::of(NAME, what));
        }
    }
    Ok(began.elapsed())
}

async fn certified_at(world: Arc<World>, node: u64) -> bool {
    let until = Instant::now() + SOON;
    let core = world.core(node).unwrap();
    let entry = world.ledger.evidence(node, world.rng.next());
    while Instant::now() < until {
        core.submit(vec![entry.clone()], v1::WaitFor::Certified)
            .await;
        let again = until.min(Instant::now() + AGAIN);
        let status = core.wait(&entry.id, v1::WaitFor::Certified, again).await;
        if status.unwrap().state() == v1::EntryState::Certified {
            return true;
        }
    }
    false
}

/// The leader reaches only one follower. The others reach each other and that follower.
pub async fn one_follower(world: Arc<World>, lost: Lost) -> Result<Duration, Violation> {
    begin(&world).await;
    let leader = world.leader().unwrap();
    let others: Vec<u64> = world.ids().into_iter().filter(|id| *id != leader).collect();
    certified(&world, &others).await?;
    world.notes.fault("a leader with one follower");
    let kept = *world.rng.pick(&others).unwrap();
    for &id in others.iter().filter(|id| **id != kept) {
        if !matches!(lost, Lost::ToLeader) {
            world.network.cut_one_way(leader, id);
        }
        if !matches!(lost, Lost::FromLeader) {
            world.network.cut_one_way(id, leader);
        }
    }
    let took = certified(&world, &others).await?;
    world.settle().await?;
    check(&world, &Oracle::default())?;
    Ok(took)
}

/// All members must cosign, and the leader and one of them cannot reach each other.
pub async fn one_link(world: Arc<World>) -> Result<Duration, Violation> {
    begin(&world).await;
    let leader = world.leader().unwrap();
    let all = world.ids();
    certified(&world, &all).await?;
    world.notes.fault("one cut link");
    let other = *all.iter().find(|id| **id != leader).unwrap();
    world.network.cut_one_way(leader, other);
    world.network.cut_one_way(other, leader);
    let took = certified(&world, &all).await?;
    // The third member passes on cosignatures, for as long as this lasts.
    for _ in 0..3 {
        certified(&world, &all).await?;
        tokio::time::sleep(SOON).await;
    }
    world.settle().await?;
    check(&world, &Oracle::default())?;
    Ok(took)
}

/// Every message takes `one_way` to arrive, and there are pauses without writes. The leader must
/// not be replaced for that, and one that dies must be.
pub async fn slow_links(world: Arc<World>, one_way: Duration) -> Result<Duration, Violation> {
    begin(&world).await;
    let ms = u64::try_from(one_way.as_millis()).unwrap();
    world.network.set_network_faults(NetworkFaults {
        delay_ms: (ms - 2, ms),
        ..NetworkFaults::FAIR
    });
    world.notes.fault("slow links");
    let all = world.ids();
    let before = term(&world);
    let mut longest = Duration::ZERO;
    for pause in [0, 2, 6, 10, 20] {
        tokio::time::sleep(Duration::from_secs(pause)).await;
        longest = longest.max(certified(&world, &all).await?);
    }
    if term(&world) != before {
        return Err(Violation::of(NAME, "a leader over slow links was replaced"));
    }
    world.settle().await?;
    check(&world, &Oracle::default())?;
    Ok(longest)
}

/// The disk of the first leader no longer completes a sync, while its process continues.
pub async fn hung_disk(world: Arc<World>) -> Result<Duration, Violation> {
    const LEADER: u64 = 1;
    world.set_sync(LEADER, Some(HANGS));
    world.start_all().await;
    world.notes.fault("hung disk");
    world.core(LEADER).unwrap().initialize().await.unwrap();
    let others: Vec<u64> = world.ids().into_iter().filter(|id| *id != LEADER).collect();
    let mut longest = Duration::ZERO;
    // Entries that were in flight when the disk began to hang may still be certified.
    for _ in 0..3 {
        longest = longest.max(certified(&world, &others).await?);
    }
    world.crash(&[LEADER], false).await;
    world.set_sync(LEADER, None);
    world.settle().await?;
    check(&world, &Oracle::default())?;
    Ok(longest)
}

/// All disks are slow, which must not replace leaders again and again.
pub async fn slow_disks(world: Arc<World>, sync: Duration) -> Result<BTreeSet<u64>, Violation> {
    for id in world.ids() {
        world.set_sync(id, Some(sync));
    }
    begin(&world).await;
    let mut terms = BTreeSet::new();
    for _ in 0..10 {
        certified(&world, &world.ids()).await?;
        terms.insert(term(&world));
    }
    Ok(terms)
}
