//! Steps while no certificate can be made, and what the remaining nodes must still do.

use std::collections::BTreeMap;

use anyhow::{Context as _, ensure};
use cairn_proto::v1;
use serde_json::Value;

use super::backups::certified_height;
use super::outcome::eventually;
use super::shape::MIN_ROLES;
use super::site::Site;
use crate::harness::cairn::{Field, args};
use crate::harness::clock::now_ms;

/// Stops members until nothing is certified, and restarts the others meanwhile.
pub(super) async fn stop_too_many(site: &mut Site) -> anyhow::Result<()> {
    let (ran, mut outage) = (site.running(), Outage::default());
    // By chance alone, a missing role would rarely be the only cause.
    let needed = site.members.iter().filter(|it| !site.can_spare(it));
    let needed: Vec<_> = needed.map(|it| it.machine).collect();
    if let Some(machine) = site.rng.pick(&needed)
        && !site.one_in(3)
    {
        outage.stop(site, *machine).await?;
    }
    while site.can_certify() {
        outage.stop(site, site.any_running()?).await?;
    }
    outage.begin(site).await?;
    let (left, all) = (site.running().len(), site.members.len());
    let step = format!("only {left} of {all} members run");
    outage.check(site, &step).await?;

    let restarts_one = !site.one_in(3);
    if restarts_one {
        let machine = site.any_running()?;
        outage.stop(site, machine).await?;
        site.cluster.start(machine).await?;
        is_not_resumed(site, machine).await?;
        let step = format!("node {machine} restarts");
        outage.check(site, &step).await?;
    }
    if !restarts_one || site.one_in(2) {
        for machine in site.running() {
            outage.stop(site, machine).await?;
        }
        let machine = *site.rng.pick(&ran).context("no member ran")?;
        site.cluster.start(machine).await?;
        is_not_resumed(site, machine).await?;
        let step = format!("node {machine} starts alone");
        outage.check(site, &step).await?;
    }
    site.start_absent().await?;
    site.check("the outage ends").await
}

/// With two of three, restarts one of the two. It waits for the third until its operator resumes it.
pub(super) async fn resume(site: &mut Site) -> anyhow::Result<()> {
    if !site.shape.detect_only || site.members.len() != 3 {
        return Ok(());
    }
    if site.running().len() == 3 {
        let spare = site.members.iter().filter(|it| site.can_spare(it));
        let spare: Vec<_> = spare.map(|it| it.machine).collect();
        let machine = site.rng.pick(&spare).context("all members are needed")?;
        site.cluster.stop(*machine).await?;
        site.check("one of three nodes stops").await?;
    }
    let third = site.members.iter().find(|it| !site.runs(it));
    let third = third.context("all members run")?.keys.raft_id;
    let machine = site.any_running()?;
    // The statement holds for one start only.
    for _ in 0..=site.rng.below(2) {
        let mut outage = Outage::default();
        outage.stop(site, machine).await?;
        outage.begin(site).await?;
        site.cluster.start(machine).await?;
        site.status_says(machine, "that it can be resumed", |it| {
            it.raft_state == "asking" && it.can_resume && it.unanswered == [third]
        })
        .await?;
        let step = format!("node {machine} restarts, and waits for member {third}");
        outage.check(site, &step).await?;
        site.cluster
            .run_ok(machine, "resume", &["--disk-not-restored"])
            .await?;
        site.check("its operator resumes it").await?;
    }
    Ok(())
}

/// Tries to resume a node that has started, if too few others run for its rollback check, and it lacks
/// `detect_only` or a majority. A majority can be in an outage, too, if it has only one role.
async fn is_not_resumed(site: &mut Site, machine: u64) -> anyhow::Result<()> {
    let (running, all) = (site.running().len(), site.members.len());
    if running > all.div_ceil(2) || (site.shape.detect_only && running > all / 2) {
        return Ok(());
    }
    site.node_refuses(machine, "resume", &["--disk-not-restored".into()])
        .await?;
    site.status_says(machine, "that it still waits", |it| {
        it.raft_state == "asking" && !it.can_resume
    })
    .await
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
    async fn stop(&mut self, site: &mut Site, machine: u64) -> anyhow::Result<()> {
        let height = certified_height(site, machine).await?;
        self.heights.insert(machine, height);
        if site.one_in(2) {
            eprintln!("      node {machine} is killed");
            site.cluster.kill(machine)
        } else {
            site.cluster.stop(machine).await.map(drop)
        }
    }

    /// Called once too few members run. If they are a majority, they commit an entry, which then waits.
    pub async fn begin(&mut self, site: &Site) -> anyhow::Result<()> {
        self.began_ms = now_ms()?;
        let running = site.running();
        if running.len() * 2 <= site.members.len() {
            return Ok(());
        }
        let ((entry, ack), wait_for) = (site.client.entry(&site.entries), v1::WaitFor::Committed);
        let is_committed = async || {
            let answer = site
                .client
                .submit(running[0], &entry, ack, wait_for, &site.oracle);
            answer.await?.map(drop).map_err(anyhow::Error::msg)
        };
        let committed = eventually(site.within, is_committed).await;
        committed.with_context(|| format!("the majority {running:?} commits nothing"))
    }

    /// Counts a step, and checks reads, backups and the status of each node that runs.
    pub async fn check(&self, site: &mut Site, step: &str) -> anyhow::Result<()> {
        site.count_step(&format!("outage: {step}"));
        site.outage_steps += 1;
        for machine in site.running() {
            let checked = async {
                self.serves_reads(site, machine).await?;
                site.backup_of(machine).await?;
                eventually(site.within, async || reports_outage(site, machine).await).await
            };
            let place = || format!("node {machine}, after the step \"{step}\"");
            checked.await.with_context(place)?;
        }
        site.oracle.consistent()
    }

    async fn serves_reads(&self, site: &mut Site, machine: u64) -> anyhow::Result<()> {
        let (cairn, receipt) = (site.cairn_at(&[machine]), site.new_path("receipt"));
        let had = self.heights.get(&machine).copied().unwrap_or(0);
        // After a start, it may have to rebuild the block.
        let what = format!("that block {had} is certified");
        site.status_says(machine, &what, |it| it.certified_height >= had)
            .await?;
        let shown = cairn.run(args!["checkpoint", "show"]).await?;
        let height = Field(&shown, "height").number()?;
        ensure!(height >= had, "it serves block {height}, but had {had}");
        ensure!(
            Field(&shown, "latest_as_of_ms").number()? <= self.began_ms,
            "the outage began at {}, but its certificate is more recent: {shown}",
            self.began_ms
        );
        let get = args!["proof", "get", "entry", site.first_entry, "--out", receipt];
        cairn.run(get).await?;
        cairn.run(args!["proof", "verify", receipt]).await?;
        let show = args!["evidence", "show", "--file", site.layout.plan()];
        cairn.run(show).await.map(drop)
    }
}

async fn reports_outage(site: &Site, machine: u64) -> anyhow::Result<()> {
    let output = site.cluster.run(machine, "status", &["-o", "json"]).await?;
    let status: Value = serde_json::from_slice(&output.stdout)?;
    let number = |key| {
        let found = status["cosigners"][key].as_u64();
        found.with_context(|| format!("its status counts no cosigners: {status}"))
    };
    let (members, roles) = (number("answering")?, number("answering_roles")?);
    let (needed, needed_roles) = (number("needed")?, number("needed_roles")?);
    ensure!(
        status["healthy"] == false
            && needed == u64::from(site.shape.threshold(site.members.len()))
            && needed_roles == u64::from(MIN_ROLES)
            && members <= site.running().len() as u64
            && (members < needed || roles < needed_roles),
        "its status does not report the outage: {status}"
    );
    Ok(())
}
