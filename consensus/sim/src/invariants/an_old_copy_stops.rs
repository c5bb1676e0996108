//! A node on an old copy of its folder stops, if a member that still holds its later cosignature answers. A member
//! holds what it has received until its power fails, or its disk does.

use std::collections::BTreeMap;
use std::time::Duration;

use cairn_consensus::StopCause;
use cairn_proto::v1;
use tokio::time::{Instant, sleep};

use super::Violation;
use crate::fixture::Ledger;
use crate::folders::Folders;
use crate::network::NetworkFaults;
use crate::notes::Mark;
use crate::world::{World, locked};

const NAME: &str = "an_old_copy_stops";
const WITHIN: Duration = Duration::from_secs(5);

/// Starts the node, which is down, on the newest copy that has such a witness, and then gives it its own folder back.
pub async fn check(
    world: &World,
    members: &v1::MemberSet,
    id: u64,
    copies: &BTreeMap<Option<u64>, Folders>,
) -> Result<bool, Violation> {
    let others = members.members.iter().filter(|it| it.raft_id != id);
    let held = others.filter_map(|it| Some((holds(world, members, it, id)?, it.raft_id)));
    let Some((seen, witness)) = held.max().filter(|(seen, _)| *seen > 0) else {
        return Ok(false);
    };
    let Some((signed, copy)) = copies.range(..Some(seen)).next_back() else {
        return Ok(false);
    };
    let own = world.folders(id);
    world.trace.event(format_args!(
        "{id} starts on a copy with {signed:?}, witness {witness}"
    ));
    // The answer has to arrive.
    let rough = std::mem::replace(
        &mut world.network.state().network_faults,
        NetworkFaults::FAIR,
    );
    world.network.failpoints.disarm();
    world.set_skew(id, 0);
    let watched = world.network.observer.disks(id);
    world.put_back(id, copy.copied());
    world.allow_stop(id, StopCause::RolledBack);
    let began = Instant::now();
    let started = world.start(id).await;
    // What the node has promised is on its own disk.
    watched
        .into_iter()
        .for_each(|it| world.network.observer.disks_of(id, it));
    started.map_err(|error| Violation::of(NAME, format!("{id}: {error}")))?;
    while world.stop_cause(id).is_none() && began.elapsed() < WITHIN {
        if world.core(id).unwrap().status().raft_state != "asking" {
            let what = format!(
                "{id} takes part on a copy with {signed:?}, although {witness} has seen more"
            );
            return Err(Violation::of(NAME, what));
        }
        sleep(Duration::from_millis(1)).await;
    }
    // A copy from before a change of members may wait instead, if none of those that it knows answers.
    if world.stop_cause(id).is_some() {
        world.notes.mark(Mark::OldCopyStopped);
    } else if members.epoch == 0 {
        return Err(Violation::of(NAME, format!("{id} does not stop")));
    }
    world.crash(&[id], false).await;
    world.put_back(id, own);
    world.network.set_network_faults(rough);
    Ok(true)
}

/// The height of the newest cosignature of `id` that `witness` has received, if it is sure to answer.
fn holds(world: &World, members: &v1::MemberSet, witness: &v1::Member, id: u64) -> Option<u64> {
    let (core, network) = (world.core(witness.raft_id)?, &world.network);
    let status = core.status();
    let node = &locked(&world.nodes)[&witness.raft_id];
    let answers = status.stopped.is_none()
        && status.recovery.is_none()
        && core.epochs().borrow().newest().epoch == members.epoch
        && node.keys == Ledger::keys_of(witness)
        && !(node.damaged || node.will_fail || node.raft.is_full())
        && network.reaches(id, witness.raft_id)
        && network.reaches(witness.raft_id, id);
    let now = status
        .peers
        .iter()
        .find(|it| it.raft_id == id)?
        .cosigned_height;
    answers.then(|| now.max(node.witnessed.get(&id).copied().unwrap_or(0)))
}
