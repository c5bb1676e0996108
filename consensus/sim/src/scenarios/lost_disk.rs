//! A member loses its disk, and returns under its own number (bug 17). The policy must allow that.
//!
//! The worst moment is when the newest entries are only on the smallest majority, and the rest of that
//! majority falls silent after it has answered the returning node. With that node's vote, the members that
//! lack the entries would elect a leader.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use cairn_consensus::{Lane, StopCause};
use cairn_ledger::data::policy;
use tokio::time::sleep;

use super::outage::write;
use crate::invariants::Violation;
use crate::network::Delivery;
use crate::notes::Mark;
use crate::oracle::Oracle;
use crate::raft_frames::Kind;
use crate::storm::{begin, check, storm_for};
use crate::world::World;

const NAME: &str = "a_member_returns_only_if_that_is_safe";
/// Longer than several elections.
const PAUSE: Duration = Duration::from_secs(10);

pub async fn scenario(world: Arc<World>) -> Result<u64, Violation> {
    begin(&world).await;
    let (oracle, rng, all) = (Oracle::default(), world.rng.fork(), world.ids());
    for _ in 0..2 {
        write(&world, &oracle, 6_000).await;
        let lost = *rng.pick(&all).unwrap();
        if !policy::is_safe_without(&world.ledger.chain.members, lost) {
            return is_refused(&world, lost).await;
        }
        if rng.per_mille(600) {
            at_the_worst_moment(&world, &oracle, lost).await?;
        } else {
            world.lose_disk(lost).await;
            storm_for(&world, &oracle, PAUSE).await?;
        }
        world.settle().await?;
        sleep(Duration::from_secs(1)).await;
        if let Some(recovery) = world.core(lost).unwrap().status().recovery {
            return Err(Violation::of(
                NAME,
                format!("{lost} does not return: {recovery}"),
            ));
        }
        world.network.observer.set_recovering(None);
        world.notes.mark(Mark::RecoveredFromALostDisk);
        // Its guard must now satisfy the rollback check.
        world.crash(&[lost], true).await;
        world.settle().await?;
    }
    check(&world, &oracle)?;
    Ok(oracle.acknowledged().len() as u64)
}

async fn at_the_worst_moment(
    world: &Arc<World>,
    oracle: &Oracle,
    lost: u64,
) -> Result<(), Violation> {
    let (all, leader) = (world.ids(), world.leader());
    let behind = all.iter().filter(|id| **id != lost && Some(**id) != leader);
    let behind: BTreeSet<u64> = behind.take((all.len() - 1) / 2).copied().collect();
    world.network.partition(&behind, &all);
    if let Some(core) = leader.and_then(|leader| world.core(leader)) {
        let entry = world.ledger.evidence(lost, world.rng.next());
        core.submit(vec![entry], cairn_proto::v1::WaitFor::Committed)
            .await;
    }
    write(world, oracle, 4_000).await;
    world.lose_disk(lost).await;
    world
        .network
        .tamper_messages(Arc::new(move |from, to, lane, request| {
            let is_ahead = |id| id != lost && !behind.contains(&id);
            let asks = lane == Lane::Control
                && matches!(Kind::split(request), Some((Kind::RollbackCheck, _)));
            if is_ahead(from) == is_ahead(to) || asks {
                Delivery::Unchanged
            } else {
                Delivery::Lost
            }
        }));
    // Until the messages that are under way have ended.
    sleep(Duration::from_secs(1)).await;
    world.network.heal();
    world.try_start(lost).await?;
    sleep(PAUSE).await;
    write(world, oracle, 8_000).await;
    all.iter().for_each(|id| world.compare(*id));
    world
        .network
        .tamper_messages(Arc::new(|_, _, _, _| Delivery::Unchanged));
    world.notes.check()
}

async fn is_refused(world: &World, lost: u64) -> Result<u64, Violation> {
    world.lose_disk(lost).await;
    world.try_start(lost).await?;
    world.allow_stop(lost, StopCause::RecoveryRefused);
    sleep(PAUSE).await;
    if world.stop_cause(lost) == Some(StopCause::RecoveryRefused) && world.guarded(lost).is_none() {
        return Ok(0);
    }
    Err(Violation::of(NAME, format!("{lost} was not refused")))
}
