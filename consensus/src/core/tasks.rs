//! Spawns the tasks of a member. Their order determines the simulator's trace of each seed.

use std::sync::Arc;
use std::time::Duration;

use cairn_storage::StateStore;
use tokio::sync::watch;
use tokio::task::JoinHandle;

use super::catch_up;
use super::config::CoreConfig;
use super::lag;
use super::quorum_monitor::QuorumMonitor;
use super::shared::Shared;
use crate::cosign::gossip;
use crate::leadership::lost_leader;
use crate::leadership::relay::Relay;
use crate::leadership::step_down::LeaderMonitor;
use crate::ordering::sequencer::Sequencer;
use crate::raft::eraser::Eraser;
use crate::raft::handle::{self, Leadership};
use crate::raft::log::Durable;
use crate::raft::membership::MembershipFollower;
use crate::raft::{purge, reversions};
use crate::threads::Io;

pub(super) fn spawn(
    config: &CoreConfig,
    shared: &Shared,
    publisher: watch::Sender<Leadership>,
) -> Vec<JoinHandle<()>> {
    let durable = shared.durable.clone();
    let leadership = publisher.subscribe();
    let mut tasks = Vec::new();
    tasks.extend(spawn_raft_watchers(shared, publisher));
    tasks.extend(spawn_monitors(config, shared, &leadership, durable.clone()));
    tasks.extend(spawn_write_path(shared, &leadership));
    tasks.extend(spawn_maintenance(config, shared));
    tasks.extend(spawn_membership(shared));
    tasks.push(tokio::spawn(shared.rollback_check.clone().run()));
    tasks.push(tokio::spawn(shared.certified_state.clone().run()));
    tasks.push(spawn_eraser(config, shared));
    tasks.push(tokio::spawn(shared.submitter.clone().follow_overdue()));
    tasks.push(tokio::spawn(shared.omission.clone().run(durable)));
    tasks.push(tokio::spawn(shared.state_sender.clone().run()));
    let certificate_sync = shared.certificate_sync.clone();
    let sync = certificate_sync.run(shared.ready.subscribe(), shared.reachable.subscribe());
    tasks.push(tokio::spawn(sync));
    tasks.push(tokio::spawn(shared.read_barrier.clone().run()));
    tasks.push(tokio::spawn(catch_up::watch(shared)));
    tasks
}

/// Publishes the current leader, counts reverted logs, and ends Raft and the node together. `leadership` must be the only
/// sender, because other tasks end when it is dropped.
fn spawn_raft_watchers(
    shared: &Shared,
    leadership: watch::Sender<Leadership>,
) -> [JoinHandle<()>; 3] {
    let follow = handle::follow(
        shared.raft.clone(),
        shared.checks.clone(),
        shared.hashes.clone(),
        leadership,
        shared.stopped.clone(),
    );
    let shut_down = handle::shut_down_when(shared.raft.clone(), shared.stopped.subscribe());
    let reversions = reversions::watch(shared.raft.clone(), shared.reversions.clone());
    [
        tokio::spawn(follow),
        tokio::spawn(shut_down),
        tokio::spawn(reversions),
    ]
}

/// Watches for a lost leader, an own failure to lead, a lost quorum, lag, and missing cosignatures.
fn spawn_monitors(
    config: &CoreConfig,
    shared: &Shared,
    leadership: &watch::Receiver<Leadership>,
    durable: watch::Receiver<Durable>,
) -> [JoinHandle<()>; 5] {
    let lost_leader = lost_leader::watch(
        shared.raft.clone(),
        shared.checks.clone(),
        (shared.network.clone(), shared.links.clone()),
        shared.ready.subscribe(),
        leadership.clone(),
    );
    let leader_monitor = LeaderMonitor {
        snapshots: shared.snapshots.clone(),
        me: shared.me,
        raft: shared.raft.clone(),
        network: shared.network.clone(),
        transfer: shared.transfer.clone(),
        signer: shared.cosigner.signer.clone(),
        epochs: shared.epochs.clone(),
        durable,
        election: config.timing.election,
    };
    let quorum_monitor = QuorumMonitor {
        epochs: shared.epochs.subscribe(),
        me: shared.me,
        raft: shared.raft.clone(),
        network: shared.network.clone(),
        links: shared.links.clone(),
        stopped: shared.stopped.subscribe(),
        quorum: shared.quorum.clone(),
        leader_timeout: config.timing.election.1 * 4 / 3,
    };
    let lag = lag::follow(
        shared.me,
        shared.certifier.clone(),
        shared.links.clone(),
        shared.lag.clone(),
    );
    let relay = Relay {
        me: shared.me,
        certifier: shared.certifier.clone(),
        network: shared.network.clone(),
        links: shared.links.clone(),
        transfer: shared.transfer.clone(),
        leadership: leadership.clone(),
        stopped: shared.stopped.clone(),
    };
    [
        tokio::spawn(lost_leader),
        tokio::spawn(leader_monitor.run(leadership.clone())),
        tokio::spawn(quorum_monitor.run()),
        tokio::spawn(lag),
        tokio::spawn(relay.run()),
    ]
}

/// Makes proposals while this node leads, and resubmits pending entries to each new leader.
fn spawn_write_path(
    shared: &Shared,
    leadership: &watch::Receiver<Leadership>,
) -> [JoinHandle<()>; 2] {
    let limits = shared.chain.limits();
    let sequencer = Sequencer {
        chain: shared.chain.clone(),
        raft: shared.raft.clone(),
        queue: shared.queue.clone(),
        certifier: shared.certifier.clone(),
        ledger: shared.ledger.clone(),
        snapshots: shared.snapshots.clone(),
        clock: shared.clock.clone(),
        hashes: shared.hashes.clone(),
        notices: shared.notices.clone(),
        max_entries: limits.max_block_entries as usize,
        max_bytes: limits.max_block_bytes as usize,
    };
    [
        tokio::spawn(sequencer.run(leadership.clone())),
        tokio::spawn(shared.submitter.clone().follow_leader()),
    ]
}

/// Renews this member's cosignature, purges the Raft log, and merges the state's small tables.
fn spawn_maintenance(config: &CoreConfig, shared: &Shared) -> [JoinHandle<()>; 3] {
    let renew = gossip::renew(
        shared.cosigner.clone(),
        config.timing.renew,
        shared.stopped.clone(),
    );
    let purge = purge::run(
        shared.snapshots.clone(),
        shared.log.clone(),
        shared.raft.clone(),
        shared.certifier.certified(),
        config.io,
        shared.stopped.clone(),
    );
    let merge = merge_small_tables(shared.receiver.store.clone(), config.io);
    [
        tokio::spawn(renew),
        tokio::spawn(purge),
        tokio::spawn(merge),
    ]
}

async fn merge_small_tables(store: Arc<StateStore>, io: Io) {
    const INTERVAL: Duration = Duration::from_secs(20);
    if io != Io::Threads {
        return;
    }
    loop {
        tokio::time::sleep(INTERVAL).await;
        let disk = store.disk();
        let _ = tokio::task::spawn_blocking(move || disk.merge_small_tables()).await;
    }
}

/// Makes Raft's voters and the exchange of cosignatures follow the certified members.
fn spawn_membership(shared: &Shared) -> [JoinHandle<()>; 3] {
    let membership = MembershipFollower {
        me: shared.me,
        raft: shared.raft.clone(),
        cosigner: shared.cosigner.clone(),
        network: shared.network.clone(),
        links: shared.links.clone(),
        stopped: shared.stopped.clone(),
        store: shared.store.clone(),
        presence: shared.submitter.presence.clone(),
        reachable: shared.reachable.clone(),
    };
    membership.spawn()
}

/// Removes erased bodies from this node's files.
fn spawn_eraser(config: &CoreConfig, shared: &Shared) -> JoinHandle<()> {
    let eraser = Eraser {
        certifier: shared.certifier.clone(),
        snapshots: shared.snapshots.clone(),
        store: shared.store.clone(),
        log: shared.log.clone(),
        raft: shared.raft.clone(),
        clock: shared.clock.clone(),
        io: config.io,
    };
    tokio::spawn(eraser.run(shared.stopped.clone()))
}
