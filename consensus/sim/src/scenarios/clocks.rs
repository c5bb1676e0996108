//! Scenarios with clocks that are wrong for a while and then corrected.
//!
//! Writes continue soon after the correction, whatever the error was, and no acknowledged entry is
//! lost. If the clocks of a majority are right, no block has a time that they have not reached.

use std::sync::Arc;
use std::time::Duration;

use cairn_ledger::data::admission::Admitted;
use cairn_ledger::data::records;
use cairn_proto::v1;
use tokio::time::Instant;

use crate::invariants::{Violation, a_chain_only_grows, acknowledged_is_never_lost};
use crate::oracle::Oracle;
use crate::storm::{begin, check};
use crate::world::World;

const NAME: &str = "writes_go_on_when_clocks_are_corrected";
/// How long the clocks are wrong.
const SKEWED_FOR: Duration = Duration::from_secs(4);
/// The time after the correction within which a write must be certified.
const SOON: Duration = Duration::from_secs(5);
/// How far a block's time may be ahead: the allowed difference of clocks, and the delay of an
/// answer.
const MOST_AHEAD_MS: u64 = 2_000;

/// Which clocks are wrong, and how.
#[derive(Debug, Clone, Copy)]
pub struct Case {
    /// The number of wrong clocks. The leader's is one of them.
    pub skewed: usize,
    pub by_ms: i64,
    /// Whether a node with a right clock is down all the time.
    pub one_down: bool,
    /// Whether the nodes with wrong clocks are restarted meanwhile.
    pub restarted: bool,
}

/// A case that the seed chooses, in which at most half of the clocks are wrong.
pub async fn any(world: Arc<World>) -> Result<(), Violation> {
    const HOUR_MS: u64 = 3_600_000;
    let all = world.ids().len() as u64;
    let sign = if world.rng.per_mille(300) { -1 } else { 1 };
    let by_ms = i64::try_from(world.rng.between(3_000, 24 * HOUR_MS)).unwrap();
    let case = Case {
        skewed: usize::try_from(world.rng.between(1, all / 2)).unwrap(),
        by_ms: sign * by_ms,
        // Of three members, all must cosign.
        one_down: all > 3 && world.rng.per_mille(300),
        restarted: world.rng.per_mille(300),
    };
    corrected(world, case).await.map(|_| ())
}

/// Runs one case. Returns how long the first certified write took after the correction.
pub async fn corrected(world: Arc<World>, case: Case) -> Result<Duration, Violation> {
    begin(&world).await;
    let oracle = Oracle::default();
    let until = Instant::now() + SKEWED_FOR + Duration::from_secs(2);
    let client = oracle
        .clone()
        .client(world.clone(), 9, world.rng.fork(), until);
    let client = tokio::spawn(client);
    tokio::time::sleep(Duration::from_secs(1)).await;

    let leader = world.leader().unwrap();
    let mut ids = world.ids();
    ids.sort_by_key(|id| *id != leader);
    let skewed = &ids[..case.skewed];
    if let Some(last) = ids.last().filter(|_| case.one_down) {
        world.crash(&[*last], false).await;
    }
    world.notes.fault("clocks that are corrected");
    for id in skewed {
        world.set_skew(*id, case.by_ms);
    }
    if case.restarted {
        world.crash(skewed, false).await;
        for id in skewed {
            world.try_start(*id).await?;
        }
    }
    tokio::time::sleep(SKEWED_FOR).await;
    for id in skewed {
        world.set_skew(*id, 0);
    }

    let corrected = Instant::now();
    let entry = world.ledger.evidence(10, 1);
    while !is_certified(&world, &entry).await {
        if corrected.elapsed() > SOON {
            let what = format!("{case:?}: nothing is certified after {SOON:?}");
            return Err(Violation::of(NAME, what));
        }
    }
    let took = corrected.elapsed();
    client.await.unwrap();
    if 2 * case.skewed <= ids.len() {
        no_block_is_ahead(&world, case)?;
        world.settle().await?;
        check(&world, &oracle)?;
    } else {
        // Claims about how recent the state was were wrong meanwhile, which nobody could notice.
        world.settle().await?;
        a_chain_only_grows::check(&world)?;
        acknowledged_is_never_lost::check(&world, &oracle.acknowledged())?;
    }
    Ok(took)
}

/// Whether `entry` is certified at one of the nodes. Each is asked for a moment.
async fn is_certified(world: &World, entry: &Admitted) -> bool {
    const MOMENT: Duration = Duration::from_millis(200);
    let wait_for = v1::WaitFor::Certified;
    for (_, core) in world.asked() {
        core.submit(vec![entry.clone()], wait_for).await;
        let status = core.wait(&entry.id, wait_for, Instant::now() + MOMENT);
        let status = status.await.map(|status| status.state());
        if status == Ok(v1::EntryState::Certified) {
            return true;
        }
    }
    false
}

fn no_block_is_ahead(world: &World, case: Case) -> Result<(), Violation> {
    let now = world.now_ms();
    for (id, _) in world.running() {
        let tip = world
            .readable_store(id)
            .and_then(|store| records::tip(&store).ok()?);
        let stamp = tip.map_or(0, |tip| tip.header.timestamp_ms);
        if stamp > now + MOST_AHEAD_MS {
            let ahead = stamp - now;
            let what = format!("{case:?}: {id} has a block of {ahead} ms ahead");
            return Err(Violation::of(NAME, what));
        }
    }
    Ok(())
}
