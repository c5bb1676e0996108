//! The storm, the scenario of most seeds: clients write while faults and acts follow each other.
//!
//! This is swarm testing: a seed draws only from its own subset of the mechanisms, so that each combination is
//! frequent in some seeds. Rounds of faults alternate with calms, in which the ledger has to recover.
//!
//! - `faults`, `losses`: what goes wrong. `offices`, `registers`, `operators`: what people do.
//! - `repairs`: how damage is found. `calm`: the end of a round. `activity`: which mechanisms meet.

mod activity;
mod calm;
mod faults;
mod losses;
mod offices;
mod operators;
mod registers;
mod repairs;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use cairn_consensus::Core;
use cairn_ledger::hash::Hash;
use cairn_proto::v1;
use cairn_storage::SimDisk;
use tokio::task::JoinSet;
use tokio::time::Instant;

use self::losses::Loss;
use crate::folders::Folders;
use crate::invariants::{
    Violation, a_chain_only_grows, acknowledged_is_never_lost, no_altered_proof_is_believed,
    no_honest_member_is_accused, no_two_certified_headers_conflict, same_log_same_roots,
};
use crate::mechanisms::{Mechanism, Mechanisms};
use crate::network::NetworkFaults;
use crate::oracle::Oracle;
use crate::rng::Rng;
use crate::world::World;

const ROUNDS: u64 = 2;

/// What the people in a storm know, and what they have begun.
struct Storm {
    world: Arc<World>,
    oracle: Oracle,
    rng: Rng,
    mechanisms: Mechanisms,
    /// The newest certified members that a node has shown.
    members: v1::MemberSet,
    /// The members of the last calm, and all that were proposed since.
    proposed: Vec<v1::MemberSet>,
    /// Commands that have not ended yet.
    commands: JoinSet<()>,
    /// Nodes that stay down, and until when.
    away: BTreeMap<u64, Instant>,
    /// Nodes that must never start again.
    retired: BTreeSet<u64>,
    loss: Option<(u64, Loss)>,
    /// A second member whose state is damaged, while that of `loss` is.
    also_damaged: Option<u64>,
    omitting: Option<u64>,
    /// By node, and by the height that it had cosigned.
    copies: BTreeMap<u64, BTreeMap<Option<u64>, Folders>>,
    backup: Arc<Mutex<Option<(v1::Checkpoint, SimDisk)>>>,
    /// The ids of the submitted erasures.
    erasures: Vec<(Mechanism, Hash)>,
    /// The height of the last entry that an erasure has named.
    erased_through: u64,
    /// The nodes that were last seen with a pending erasure.
    erasing: BTreeSet<u64>,
    done_at: BTreeMap<Mechanism, Instant>,
    /// The newest edition that a node has shown.
    edition: u32,
}

/// Forms the cluster, and waits until every node knows the leader and the voters, and the genesis is certified.
pub async fn begin(world: &World) {
    world.start_all().await;
    let first = world.core(1).unwrap();
    first.initialize().await.unwrap();
    let formed = async {
        let ready = |core: &Core| {
            core.status().leader.is_some()
                && !core.raft_members().1.is_empty()
                && core.view().is_some()
        };
        while !world.running().iter().all(|(_, core)| ready(core)) {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    };
    tokio::time::timeout(Duration::from_secs(20), formed)
        .await
        .expect("a fresh cluster elects a leader and certifies its genesis");
}

pub async fn storm(world: Arc<World>) -> Result<u64, Violation> {
    begin(&world).await;
    let oracle = Oracle::default();
    let mut storm = Storm::new(&world, &oracle, world.setup.mechanisms);
    for round in 1..=ROUNDS {
        storm
            .rage(Duration::from_secs(storm.rng.between(4, 20)))
            .await?;
        storm.calm(round == ROUNDS).await?;
        no_honest_member_is_accused::check(&world)?;
    }
    check(&world, &oracle)?;
    Ok(oracle.acknowledged().len() as u64)
}

/// Runs clients and injects transient faults, without removing them at the end.
pub async fn storm_for(
    world: &Arc<World>,
    oracle: &Oracle,
    long: Duration,
) -> Result<(), Violation> {
    Storm::new(world, oracle, Mechanisms::TRANSIENT)
        .rage(long)
        .await
}

impl Storm {
    fn new(world: &Arc<World>, oracle: &Oracle, mechanisms: Mechanisms) -> Storm {
        let members = world.ledger.chain.members.clone();
        Storm {
            world: world.clone(),
            oracle: oracle.clone(),
            rng: world.rng.fork(),
            mechanisms,
            proposed: vec![members.clone()],
            members,
            commands: JoinSet::new(),
            away: BTreeMap::new(),
            retired: BTreeSet::new(),
            loss: None,
            also_damaged: None,
            omitting: None,
            copies: BTreeMap::new(),
            backup: Arc::default(),
            erasures: Vec::new(),
            erased_through: 0,
            erasing: BTreeSet::new(),
            done_at: BTreeMap::new(),
            edition: world.ledger.chain.genesis.rules_version,
        }
    }

    async fn rage(&mut self, long: Duration) -> Result<(), Violation> {
        let (world, until, mut clients) =
            (self.world.clone(), Instant::now() + long, JoinSet::new());
        for _ in 0..self.rng.between(1, 3) {
            clients.spawn(self.oracle.clone().client(
                world.clone(),
                self.rng.next(),
                self.rng.fork(),
                until,
            ));
        }
        // The more mechanisms there are, the faster they follow each other.
        let mechanisms = Vec::from_iter(self.mechanisms.iter());
        let longest_ms = self.rng.between(5_000, 14_000) / mechanisms.len().max(5) as u64;
        while Instant::now() < until {
            let pause_ms = self.rng.between(1, longest_ms);
            tokio::select! {
                biased;
                () = world.network.failpoints.triggered() => world.reap_triggered().await,
                () = tokio::time::sleep(Duration::from_millis(pause_ms)) => {}
            }
            self.end_faults(pause_ms / 2);
            self.tend(pause_ms).await?;
            if let Some(&mechanism) = self.rng.pick(&mechanisms)
                && self.act(mechanism).await.is_some()
            {
                self.note_done(mechanism);
            }
            if self.loss.is_some() && self.rng.per_mille(pause_ms / 5) {
                self.compact_damaged();
            }
            self.observe();
            self.check_notes()?;
        }
        Ok(())
    }

    /// Injects a fault, or begins an act. `None`: `activity` finds out whether that has any effect.
    async fn act(&mut self, mechanism: Mechanism) -> Option<()> {
        self.world.trace.event(format_args!("try: {mechanism}"));
        match mechanism {
            Mechanism::PowerLoss => return self.power_loss().await,
            Mechanism::Kill => return self.kill().await,
            Mechanism::Transfer => return self.interrupt_transfer().await,
            Mechanism::Repair => return self.repair().await,
            Mechanism::SelfRepair => return self.find_damage(),
            Mechanism::Backup => return self.back_up(),
            Mechanism::Compact => return self.compact(),
            Mechanism::HealthCodes => return self.issue_codes(),
            Mechanism::Register => return self.write_registers(),
            Mechanism::Damage => return self.damage(),
            Mechanism::FailedSync => {
                return self
                    .any_running()
                    .map(|(id, _)| self.world.fail_next_sync(id));
            }
            Mechanism::Partition => self.partition(),
            Mechanism::RoughNetwork => self.world.network.set_network_faults(NetworkFaults::ROUGH),
            Mechanism::WrongClock => self.wrong_clock(),
            Mechanism::FullDisk => self.world.set_full(self.any_node(), true),
            Mechanism::Outage => self.stay_away().await,
            Mechanism::OmittingLeader => self.omit()?,
            Mechanism::OldCopy => self.copy_folders(),
            Mechanism::LostDisk => self.lose_disk().await?,
            Mechanism::Recover => self.recover()?,
            Mechanism::Resume => self.force_resume().await?,
            Mechanism::ErasureByIds | Mechanism::ErasureOfKind => self.erase(mechanism)?,
            Mechanism::MemberChange => self.change_members()?,
            Mechanism::KeyChange => self.change_keys()?,
            Mechanism::EditionChange => self.change_edition()?,
            // These are settings of the nodes.
            Mechanism::HeldPages | Mechanism::LongLog => {}
        }
        None
    }

    fn any_running(&self) -> Option<(u64, Core)> {
        self.rng.pick(&self.world.running()).cloned()
    }

    fn is_member(&self, id: u64) -> bool {
        self.members.members.iter().any(|it| it.raft_id == id)
    }

    fn check_notes(&self) -> Result<(), Violation> {
        self.world.notes.check()?;
        self.oracle
            .violations()
            .into_iter()
            .next()
            .map_or(Ok(()), Err)
    }
}

/// Checks all invariants, and that no honest leader is accused of forking the log.
pub fn check(world: &World, oracle: &Oracle) -> Result<(), Violation> {
    for (id, core) in world.running() {
        if let Some(fork) = core.status().log_fork {
            let what = format!("{id}, which has the log of all: {fork}");
            return Err(Violation::of("nobody_is_accused_of_a_fork", what));
        }
    }
    check_ledger(world, oracle)
}

/// Checks all invariants.
pub fn check_ledger(world: &World, oracle: &Oracle) -> Result<(), Violation> {
    same_log_same_roots::check(world)?;
    a_chain_only_grows::check(world)?;
    no_two_certified_headers_conflict::check(world)?;
    if let Some(violation) = oracle.violations().into_iter().next() {
        return Err(violation);
    }
    let acknowledged = oracle.acknowledged();
    acknowledged_is_never_lost::check(world, &acknowledged)?;
    let mut running = world.running().into_iter();
    let whole = running.find(|(id, _)| !world.is_damaged(*id));
    match (whole, acknowledged.first()) {
        (Some((_, core)), Some(ack)) => {
            no_altered_proof_is_believed::check(world, &core, ack.leaf_index)
        }
        _ => Ok(()),
    }
}
