//! Random changes of members while nodes are down. The leader must accept exactly those after which
//! enough members run, and the ledger must then certify although the others stay down.

use std::sync::Arc;
use std::time::Duration;

use cairn_consensus::SubmitRejected;
use cairn_ledger::chain::NEWEST_RULES;
use cairn_ledger::data::admission::Admitted;
use cairn_ledger::data::policy;
use cairn_ledger::encoding::canonical;
use cairn_proto::v1::{self, EntryKind};
use tokio::time::{Instant, sleep};

use super::members::until;
use crate::invariants::Violation;
use crate::oracle::Oracle;
use crate::storm::{begin, check};
use crate::world::World;

const NAME: &str = "no_change_of_members_stops_the_ledger";
const ROUNDS: usize = 4;
/// Longer than an election, or the catching up of a new node.
const TIMEOUT: Duration = Duration::from_secs(30);

/// The members, as the offices know them.
struct Offices<'a> {
    world: &'a World,
    members: v1::MemberSet,
    next_raft_id: u64,
}

pub async fn scenario(world: Arc<World>) -> Result<(), Violation> {
    begin(&world).await;
    world.network.observer.members_change();
    world.network.observer.members_may_shrink_to(3);
    let mut offices = Offices::new(&world);
    let can_prepare = world.rng.per_mille(700);
    if can_prepare {
        offices.upgrade().await?;
    }
    for _ in 0..ROUNDS {
        let ids = ids(&offices.members);
        if ids.len() > threshold(&offices.members) && world.rng.per_mille(800) {
            let down = *world.rng.pick(&ids).unwrap();
            world.crash(&[down], world.rng.per_mille(500)).await;
        }
        offices
            .change(can_prepare && world.rng.per_mille(600))
            .await?;
        let evidence = world.ledger.evidence(1, world.rng.next());
        offices.record(&evidence).await?;
        world.settle().await?;
        let voters = vec![self::ids(&offices.members).into_iter().collect()];
        let agree = |w: &World| {
            w.running()
                .iter()
                .all(|(_, c)| c.raft_members().0 == voters)
        };
        until(&world, "all members vote", agree).await?;
    }
    world.settle().await?;
    check(&world, &Oracle::default())
}

/// Replaces the leader by a prepared change, which is submitted once. The next leader decides about it, before
/// it has heard from the new node.
pub async fn replace_leader(world: Arc<World>) -> Result<(), Violation> {
    begin(&world).await;
    world.network.observer.members_change();
    let offices = Offices::new(&world);
    offices.upgrade().await?;
    let (_, core) = world.rng.pick(&world.running()).unwrap().clone();
    let (leader, new) = (core.status().leader, offices.next_raft_id);
    let mut next = offices.members.clone();
    next.epoch += 1;
    next.members.retain(|member| Some(member.raft_id) != leader);
    next.members.push(world.ledger.newcomer(new));
    offices.record(&offices.preparation(&next, false)).await?;
    world.add(new);
    world.start(new).await.unwrap();
    sleep(TIMEOUT).await;

    next.members.last_mut().unwrap().raft_id = new;
    let entry = world.ledger.change(&next, &[1]);
    let wait_for = v1::WaitFor::Certified;
    let answer = core.submit(vec![entry.clone()], wait_for).await;
    sleep(TIMEOUT).await;
    let status = world.core(new).unwrap().entry_status(&entry.id).unwrap();
    match (&answer[..], status.state()) {
        ([Ok(())], v1::EntryState::Certified) => Ok(()),
        other => Err(Violation::of(NAME, format!("a safe change got {other:?}"))),
    }
}

fn ids(set: &v1::MemberSet) -> Vec<u64> {
    set.members.iter().map(|member| member.raft_id).collect()
}

fn threshold(set: &v1::MemberSet) -> usize {
    set.policy.unwrap().threshold as usize
}

impl<'a> Offices<'a> {
    fn new(world: &'a World) -> Self {
        Offices {
            world,
            members: world.ledger.chain.members.clone(),
            next_raft_id: world.setup.members + 1,
        }
    }

    /// Adds, removes or replaces a member.
    async fn change(&mut self, prepare: bool) -> Result<(), Violation> {
        let (world, count) = (self.world, self.members.members.len() as u64);
        let mut next = self.members.clone();
        next.epoch += 1;
        let adds = count == 3 || count < 6 && world.rng.per_mille(600);
        if !adds || world.rng.per_mille(600) {
            next.members
                .remove(usize::try_from(world.rng.between(0, count - 1)).unwrap());
        }
        let new = adds.then_some(self.next_raft_id);
        next.members.extend(new.map(|id| world.ledger.newcomer(id)));
        next.policy.as_mut().unwrap().threshold = policy::default_threshold(next.members.len());
        let mut numbered = next.clone();
        if let Some(id) = new {
            numbered.members.last_mut().unwrap().raft_id = id;
        }

        let mut signers = ids(&self.members);
        if prepare {
            self.record(&self.preparation(&next, false)).await?;
            self.admit(new).await;
            signers.truncate(1);
            next = numbered.clone();
        }
        let runs = |id: &u64| world.core(*id).is_some();
        let running = ids(&numbered).into_iter().filter(runs).count();
        let is_safe = running >= threshold(&next) && (!prepare || new.iter().all(runs));
        let entry = world.ledger.change(&next, &signers);
        if !is_safe {
            self.expect_refusal(&entry).await?;
            if prepare {
                self.record(&self.preparation(&next, true)).await?;
                self.retire(new.into_iter().collect()).await?;
            }
            return Ok(());
        }
        self.record(&entry).await?;
        if !prepare {
            self.admit(new).await;
        }
        let before = std::mem::replace(&mut self.members, numbered);
        let mut left = ids(&before);
        left.retain(|id| !ids(&self.members).contains(id));
        self.retire(left).await
    }

    /// Creates the node that was just assigned a `raft_id`. Its operator may not start it yet.
    async fn admit(&mut self, new: Option<u64>) {
        let Some(id) = new else { return };
        self.next_raft_id += 1;
        self.world.add(id);
        if self.world.rng.per_mille(700) {
            self.world.start(id).await.unwrap();
        }
    }

    /// Switches nodes off for good, as soon as the members no longer need them.
    async fn retire(&self, nodes: Vec<u64>) -> Result<(), Violation> {
        for id in nodes {
            let is_released = |world: &World| {
                let mut others = world
                    .running()
                    .into_iter()
                    .filter(|(other, _)| *other != id);
                others.all(|(_, core)| !core.raft_members().1.contains(&id))
            };
            until(self.world, "a node that left is released", is_released).await?;
            self.world.retire(id).await;
        }
        Ok(())
    }

    fn preparation(&self, next: &v1::MemberSet, withdraw: bool) -> Admitted {
        let next_members = Some(next.clone());
        let body = canonical::encode(&v1::MembershipPreparation {
            next_members,
            withdraw,
        });
        let (kind, signers) = (EntryKind::MembershipPreparation, ids(&self.members));
        // The same change may be prepared twice.
        let nonce = self.world.rng.next();
        self.world
            .ledger
            .signed_by_members(kind, body, &signers, nonce)
    }

    /// Changes to the newest edition.
    async fn upgrade(&self) -> Result<(), Violation> {
        for rules_version in 2..=NEWEST_RULES {
            let core = self.world.core(1).unwrap();
            let from_height = core.status().applied_height + 5;
            let body = canonical::encode(&v1::RulesChange {
                rules_version,
                from_height,
            });
            let ledger = &self.world.ledger;
            let signers = ids(&self.members);
            self.record(&ledger.signed_by_members(EntryKind::RulesChange, body, &signers, 0))
                .await?;
            while core.status().applied_height < from_height {
                self.record(&ledger.evidence(2, self.world.rng.next()))
                    .await?;
            }
        }
        Ok(())
    }

    /// Submits an entry to the members in turn, until it is certified.
    async fn record(&self, entry: &Admitted) -> Result<(), Violation> {
        let deadline = Instant::now() + TIMEOUT;
        let mut last = String::new();
        while Instant::now() < deadline {
            for core in ids(&self.members)
                .into_iter()
                .filter_map(|id| self.world.core(id))
            {
                let answer = core
                    .submit(vec![entry.clone()], v1::WaitFor::Certified)
                    .await;
                let soon = Instant::now() + Duration::from_millis(500);
                let status = core
                    .wait(&entry.id, v1::WaitFor::Certified, soon)
                    .await
                    .unwrap();
                if status.state() == v1::EntryState::Certified {
                    return Ok(());
                }
                last = format!("{answer:?}, {status:?}, {:?}", core.status());
            }
            sleep(Duration::from_millis(10)).await;
        }
        let kind = entry.envelope.kind();
        Err(Violation::of(
            NAME,
            format!("{kind:?} is not certified: {last}"),
        ))
    }

    async fn expect_refusal(&self, entry: &Admitted) -> Result<(), Violation> {
        let deadline = Instant::now() + TIMEOUT;
        let mut running = ids(&self.members)
            .into_iter()
            .filter_map(|id| self.world.core(id));
        let core = running.next().unwrap();
        loop {
            match core
                .submit(vec![entry.clone()], v1::WaitFor::Certified)
                .await[..]
            {
                [Err(SubmitRejected::TooFewMembersRun | SubmitRejected::NewMemberNotReady)] => {
                    return Ok(());
                }
                [Err(_)] if Instant::now() < deadline => sleep(Duration::from_millis(100)).await,
                ref other => {
                    return Err(Violation::of(
                        NAME,
                        format!("an unsafe change got {other:?}"),
                    ));
                }
            }
        }
    }
}
