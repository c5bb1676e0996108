//! What happens while the clients run: crashes, partitions, new keys for the author, and changes of members.

use std::collections::BTreeSet;
use std::time::Duration;

use cairn_proto::v1::EntryState;
use cairn_sim::network::NetworkFaults;
use cairn_sim::registers::PLAIN_AUTHOR;
use cairn_sim::rng::Rng;
use cairn_sim::scenarios::members::accepted;
use tokio::time::{Instant, sleep};

use super::Run;
use super::nodes::Submitted;

const JOINING: u64 = 5;
/// This node keeps running after it has left, and clients keep calling it.
const LEAVING: u64 = 2;
/// The faults before, between and after the two changes of members.
const FAULTS_PER_EPOCH: usize = 2;

async fn pause(rng: &Rng, min_ms: u64, max_ms: u64) {
    sleep(Duration::from_millis(rng.between(min_ms, max_ms))).await;
}

/// Injects faults in three epochs, and then ends the run. One member joins, and another one leaves.
pub async fn inject(run: &Run, rng: Rng) {
    let world = &run.nodes.world;
    faults(run, &rng).await;

    let mut next = world.ledger.chain.members.clone();
    next.epoch = 1;
    next.members.push(world.ledger.newcomer(JOINING));
    next.policy.as_mut().unwrap().threshold = 4;
    accepted(world, &next, &[1, 2, 3, 4]).await.unwrap();
    world.add(JOINING);
    world.start(JOINING).await.unwrap();
    faults(run, &rng).await;

    next.epoch = 2;
    next.members.last_mut().unwrap().raft_id = JOINING;
    next.members.retain(|member| member.raft_id != LEAVING);
    next.policy.as_mut().unwrap().threshold = 3;
    accepted(world, &next, &[1, 2, 3, 4]).await.unwrap();
    run.members.borrow_mut().retain(|id| *id != LEAVING);
    faults(run, &rng).await;
    run.is_over.set(true);
}

/// Switches off the node that has left.
pub async fn end(run: &Run) {
    run.nodes.world.retire(LEAVING).await;
}

async fn faults(run: &Run, rng: &Rng) {
    let world = &run.nodes.world;
    for _ in 0..FAULTS_PER_EPOCH {
        pause(rng, 500, 2_000).await;
        let mut victims = world.ids();
        // A node that has left would refuse to start again.
        victims.retain(|id| *id != LEAVING || run.members.borrow().contains(id));
        victims.sort_by_cached_key(|_| rng.next());
        if rng.per_mille(500) {
            victims.sort_by_key(|id| Some(*id) != world.leader());
        }
        // Three of five members commit, but cannot certify.
        victims.truncate(*rng.pick(&[1, 1, 2, 2, 2, usize::MAX]).unwrap());
        match rng.between(0, 4) {
            0 | 1 => run.nodes.crash(&victims).await,
            2 | 3 => (world.network).partition(&BTreeSet::from_iter(victims.clone()), &world.ids()),
            _ => world.network.set_network_faults(NetworkFaults::ROUGH),
        }
        pause(rng, 300, 3_500).await;
        world.network.heal();
        world.network.set_network_faults(NetworkFaults::FAIR);
        for id in victims {
            world.try_start(id).await.unwrap();
        }
    }
}

/// Replaces the author's key again and again. Clients get each key once the change is certified.
pub async fn change_keys(run: &Run, rng: Rng) {
    let world = &run.nodes.world;
    let mut key = rng.next();
    while !run.is_over.get() {
        let rekey = world.ledger.rekey(PLAIN_AUTHOR, key, &run.members.borrow());
        let id = *rng.pick(&world.ids()).unwrap();
        let deadline = Instant::now() + Duration::from_secs(1);
        let response = run.nodes.submit(id, &rekey.signed, deadline).await;
        if matches!(response, Submitted::Decided(status) if status.state() == EntryState::Certified)
        {
            run.key.set(key);
            key = rng.next();
            pause(&rng, 1_000, 4_000).await;
        }
        pause(&rng, 10, 100).await;
    }
}
