//! Steps while no certificate can be made, and what the remaining nodes must still do.

use std::collections::BTreeMap;

use anyhow::{Context as _, anyhow, ensure};
use cairn_proto::v1::WaitFor;

use crate::harness::clock::now_ms;
use crate::harness::operator::{MIN_ROLES, Operator};

const RESUME: &str = "resume --disk-not-restored";

/// Stops members until nothing is certified, and restarts the others meanwhile.
pub(super) fn stop_too_many(rig: &mut Operator) {
    let (ran, mut outage) = (rig.running(), Outage::default());
    // By chance alone, a missing role would rarely be the only cause.
    let needed = Vec::from_iter(ran.iter().copied().filter(|it| !rig.can_spare(*it)));
    if !needed.is_empty() && !rig.one_in(3) {
        outage.stop(rig, rig.any(&needed));
    }
    while rig.can_certify() {
        outage.stop(rig, rig.any_running());
    }
    outage.begin(rig);
    let (left, all) = (rig.running().len(), rig.members.len());
    outage.check(rig, &format!("only {left} of {all} members run"));

    let restarts_one = !rig.one_in(3);
    if restarts_one {
        let machine = rig.any_running();
        outage.stop(rig, machine);
        start_in_vain(rig, machine);
        outage.check(rig, &format!("node {machine} restarts"));
    }
    if !restarts_one || rig.one_in(2) {
        rig.running()
            .into_iter()
            .for_each(|it| outage.stop(rig, it));
        let machine = rig.any(&ran);
        start_in_vain(rig, machine);
        outage.check(rig, &format!("node {machine} starts alone"));
    }
    rig.start_absent();
    rig.check("the outage ends");
}

/// With two of three, restarts one of the two. It waits for the third until its operator resumes it.
pub(super) fn resume(rig: &mut Operator) {
    if !rig.detect_only || rig.members.len() != 3 {
        return;
    }
    if rig.running().len() == 3 {
        let spare = Vec::from_iter(rig.running().into_iter().filter(|it| rig.can_spare(*it)));
        rig.stop(rig.any(&spare));
        rig.check("one of three nodes stops");
    }
    let third = rig.members.iter().find(|it| !rig.runs(it));
    let (third, machine) = (third.unwrap().keys.raft_id, rig.any_running());
    // The statement holds for one start only.
    for _ in 0..=rig.rng.below(2) {
        let mut outage = Outage::default();
        outage.stop(rig, machine);
        outage.begin(rig);
        rig.serve(machine);
        rig.status_says(machine, "that it can be resumed", |it| {
            it.raft_state == "asking" && it.can_resume && it.unanswered == [third]
        });
        outage.check(
            rig,
            &format!("node {machine} restarts, and waits for member {third}"),
        );
        rig.node_ok(machine, RESUME);
        rig.check("its operator resumes it");
    }
}

/// Starts a node. It cannot be resumed if too few others run for its rollback check, and it lacks `detect_only` or a
/// majority. A majority can be in an outage, too, if it has only one role.
fn start_in_vain(rig: &mut Operator, machine: u64) {
    rig.serve(machine);
    let (running, all) = (rig.running().len(), rig.members.len());
    if running > all.div_ceil(2) || (rig.detect_only && running > all / 2) {
        return;
    }
    rig.node_refuses(machine, RESUME);
    rig.status_says(machine, "that it still waits", |it| {
        it.raft_state == "asking" && !it.can_resume
    });
}

/// A time without certificates.
#[derive(Debug, Default)]
pub(super) struct Outage {
    /// Too few members have signed after this time.
    began_ms: u64,
    /// The height that each machine had certified before it was stopped.
    heights: BTreeMap<u64, u64>,
}

impl Outage {
    /// Stops or kills a node, and notes what it has to serve afterwards.
    fn stop(&mut self, rig: &mut Operator, machine: u64) {
        self.heights
            .insert(machine, rig.status(machine).certified_height);
        if rig.one_in(2) {
            eprintln!("      node {machine} is killed");
            rig.kill(machine);
        } else {
            rig.stop(machine);
        }
    }

    /// Called once too few members run. If they are a majority, they commit an entry, which then waits.
    pub fn begin(&mut self, rig: &Operator) {
        self.began_ms = now_ms().unwrap();
        let (running, client) = (rig.running(), rig.client());
        if running.len() * 2 > rig.members.len() {
            let (entry, ack) = client.entry(&rig.entries);
            rig.eventually(rig.within, async || {
                let answer =
                    client.submit(running[0], &entry, ack, WaitFor::Committed, &rig.oracle);
                answer
                    .await?
                    .map_err(|why| anyhow!("the majority {running:?} commits nothing: {why}"))
            });
        }
    }

    /// Counts a step, and checks reads, backups and the status of each node that runs.
    pub fn check(&self, rig: &mut Operator, step: &str) {
        rig.count_step(&format!("outage: {step}"));
        rig.outage_steps += 1;
        for machine in rig.running() {
            self.serves_reads(rig, machine);
            rig.backup(machine);
            rig.eventually(rig.within, async || reports_outage(rig, machine));
        }
        rig.oracle.consistent().unwrap();
    }

    fn serves_reads(&self, rig: &Operator, machine: u64) {
        let (node, receipt) = (rig.ports(machine).grpc, rig.new_name("receipt"));
        let ask = |line: &str| rig.json(&format!("{line} --node http://{node}"));
        let (had, began) = (
            self.heights.get(&machine).copied().unwrap_or(0),
            self.began_ms,
        );
        // After a start, it may have to rebuild the block.
        rig.status_says(machine, &format!("that block {had} is certified"), |it| {
            it.certified_height >= had
        });
        let shown = ask("checkpoint show");
        assert!(
            shown["height"].as_u64() >= Some(had),
            "node {machine} had block {had}: {shown}"
        );
        let is_old = shown["latest_as_of_ms"].as_u64().unwrap() <= began;
        assert!(
            is_old,
            "the outage began at {began}, but node {machine} says: {shown}"
        );
        ask(&format!(
            "proof get entry {} --out {receipt}",
            rig.first_entry
        ));
        ask(&format!("proof verify {receipt}"));
        ask("evidence show --file plan.toml");
    }
}

fn reports_outage(rig: &Operator, machine: u64) -> anyhow::Result<()> {
    let status = rig.node_json(machine, "status");
    let number = |key| {
        let found = status["cosigners"][key].as_u64();
        found.with_context(|| format!("node {machine} counts no cosigners: {status}"))
    };
    let (members, roles) = (number("answering")?, number("answering_roles")?);
    let (needed, needed_roles) = (number("needed")?, number("needed_roles")?);
    ensure!(
        status["healthy"] == false
            && needed == u64::from(rig.threshold(rig.members.len()))
            && needed_roles == u64::from(MIN_ROLES)
            && members <= rig.running().len() as u64
            && (members < needed || roles < needed_roles),
        "node {machine} does not report the outage: {status}"
    );
    Ok(())
}
