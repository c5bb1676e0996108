//! So many members are down that nothing is certified, while clients go on writing. The others crash and
//! start, also alone. Each must serve and back up its newest certified block, and report the outage.

use std::sync::Arc;
use std::time::Duration;

use cairn_consensus::Core;
use cairn_consensus::recovery::backup;
use cairn_ledger::data::policy;
use cairn_ledger::encoding::canonical;
use cairn_ledger::verify;
use cairn_proto::v1;
use tokio::time::{Instant, sleep};

use crate::folders;
use crate::invariants::{Violation, acknowledged_is_never_lost};
use crate::notes::Mark;
use crate::oracle::Oracle;
use crate::storm::{begin, check};
use crate::world::World;

const NAME: &str = "an_outage_stops_only_certificates";
/// The time in which a node notices that members are down.
const NOTICED: Duration = Duration::from_secs(6);

/// Runs a client for up to `most_ms`, and for at least a quarter of that.
pub(super) async fn write(world: &Arc<World>, oracle: &Oracle, most_ms: u64) {
    let long = Duration::from_millis(world.rng.between(most_ms / 4, most_ms));
    let client = oracle.clone().client(
        world.clone(),
        world.rng.next(),
        world.rng.fork(),
        Instant::now() + long,
    );
    // It would wait for its last entry.
    let _ = tokio::time::timeout(long, client).await;
}

pub async fn scenario(world: Arc<World>) -> Result<u64, Violation> {
    begin(&world).await;
    let (oracle, rng) = (Oracle::default(), world.rng.fork());
    for _ in 0..2 {
        write(&world, &oracle, 8_000).await;
        let set = &world.ledger.chain.members;
        let mut left: Vec<&v1::Member> = set.members.iter().collect();
        while policy::satisfies(set, &left) {
            let gone = rng.pick(&left).unwrap().raft_id;
            left.retain(|member| member.raft_id != gone);
            world.crash(&[gone], false).await;
        }
        let began_ms = world.now_ms();
        let left: Vec<u64> = left.iter().map(|member| member.raft_id).collect();
        write(&world, &oracle, 8_000).await;
        for _ in 0..3 {
            let one = *rng.pick(&left).unwrap();
            let before = world
                .core(one)
                .and_then(|core| core.status().certified_height);
            // A killed process loses no write that has returned; a power loss may lose the last certificate.
            let is_killed = rng.per_mille(500);
            if is_killed {
                cairn_storage::Disk::sync(&world.disks(one).0).unwrap();
            }
            match rng.between(0, 2) {
                0 => world.crash(&left, rng.per_mille(500)).await,
                1 => world.crash(&[one], rng.per_mille(500)).await,
                _ => {}
            }
            world.try_start(one).await?;
            let core = world.core(one).unwrap();
            if core.view().is_none() {
                world.notes.mark(Mark::StartedAboveItsCertificate);
            }
            sleep(NOTICED).await;
            let checked = examine(&world, &core, before.filter(|_| is_killed), began_ms).await;
            checked.map_err(|what| Violation::of(NAME, format!("{one}: {what}")))?;
        }
        world.settle().await?;
    }
    check(&world, &oracle)?;
    Ok(oracle.acknowledged().len() as u64)
}

/// Checks status, reads and a backup of a node that had certified the height `before`.
async fn examine(
    world: &World,
    core: &Core,
    before: Option<u64>,
    began_ms: u64,
) -> Result<(), String> {
    let (status, chain) = (core.status(), &world.ledger.chain);
    if !status
        .cosigners
        .is_some_and(|cosigners| cosigners.is_lost())
    {
        return Err(format!("the outage is not reported: {status:?}"));
    }
    let view = core.view().ok_or("it answers no reads")?;
    let (height, newest) = (view.height(), status.certified_height.max(before));
    if Some(height) != newest {
        return Err(format!(
            "it serves block {height}, and had certified {newest:?}"
        ));
    }
    if view.checkpoint().latest_as_of_ms() > began_ms {
        return Err(format!(
            "it calls block {height} the latest after the outage began"
        ));
    }
    if let Some(last) = view.checkpoint().header().tree_size.checked_sub(1) {
        let receipt = acknowledged_is_never_lost::receipt(&view, world.rng.between(0, last))?;
        let receipt = canonical::decode(&receipt).map_err(|error| error.to_string())?;
        verify::receipt(chain, &receipt, None).map_err(|error| error.to_string())?;
    }
    let certificate = core
        .stage_backup()
        .await
        .map_err(|error| error.to_string())?;
    if certificate.header != view.checkpoint().to_proto().header {
        return Err(format!("its backup does not end with block {height}"));
    }
    let copy = folders::state_from(&world.disks(status.raft_id).1.take_backup().unwrap());
    let restored = backup::restore_state(chain, &copy, &certificate, None, &Default::default());
    restored
        .map(drop)
        .map_err(|error| format!("its backup: {error}"))
}
