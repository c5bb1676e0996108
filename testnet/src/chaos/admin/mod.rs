//! Operators' procedures from the manual in random order, with their usual mistakes, under writes.
//!
//! An exit code proves nothing here. After each step, the campaign looks at the outcome: whether the
//! ledger certifies, what it still has, which keys it takes, and which nodes call themselves ready.
//!
//! In an outage, each running node must serve and back up its newest certified block, and report the outage. Every
//! backup that reports success is restored, also after changed bits, a full disk and killed commands. Each ledger is
//! restarted once from an older backup, while a replica and a monitor run. A new ledger begins every 125 steps, with
//! the next seed, which modulo 4 chooses its `shape`.
//!
//! - `shape`: the kinds of ledgers, and what their policies allow.
//! - `site`: each `institution`, their machines, and the commands that they type.
//! - `members`, `keys`, `upkeep`, `outage`, `lost_disk`, `backups`, `restart`: the procedures.
//! - `outcome`: the checks after each step.

mod backups;
mod institution;
mod keys;
mod lost_disk;
mod members;
mod outage;
mod outcome;
mod restart;
mod shape;
mod site;
mod upkeep;

use std::time::{Duration, Instant};

use anyhow::{Context as _, anyhow};

use self::site::Site;
use super::monitor::Monitor;
use super::{Options, under_load};
use crate::harness::layout::Layout;
use crate::harness::programs::Programs;
use crate::harness::signals::interrupted;
use crate::steps::count;
use crate::workload::oracle;
use crate::workload::rng::Rng;

/// The last edition without prepared changes, so that a campaign also switches editions.
const FIRST_EDITION: u32 = 4;
/// More would only take the processor from the commands.
const WRITERS: u32 = 2;
/// After so many steps, a ledger of the next shape begins.
const STEPS_PER_LEDGER: u32 = 125;
/// A ledger with fewer steps is not restarted.
const STEPS_FOR_RESTART: u32 = 10;

/// Runs procedures until they have had so many `steps`. Each further ledger has the next seed, with which
/// it can be repeated alone.
pub(super) async fn run(
    layout: &Layout,
    programs: &Programs,
    options: &Options,
    steps: u32,
    seed: u64,
) -> anyhow::Result<()> {
    let edition = options.rules_version.unwrap_or(FIRST_EDITION);
    let within = Duration::from_secs(options.within);
    for ledger in 0..steps.div_ceil(STEPS_PER_LEDGER).max(1) {
        let seed = seed.wrapping_add(ledger.into());
        let steps = STEPS_PER_LEDGER.min(steps - ledger * STEPS_PER_LEDGER);
        let mut site = Site::new(layout, programs, edition, within, seed).await?;
        println!("a ledger of {}, from seed {seed}", site.shape.name);
        let done = tokio::select! {
            done = campaign(&mut site, programs, steps, seed) => done,
            () = interrupted() => Err(anyhow!("interrupted")),
        };
        let exits = site.cluster.describe_exits().unwrap_or_default();
        site.cluster.stop_all().await?;
        done.map_err(|error| anyhow!("{error:#}{exits}"))?;
        layout.delete()?;
    }
    Ok(())
}

/// Runs `procedures` under writes, and compares all nodes with what was acknowledged. Returns how many entries.
async fn with_writers(
    site: &mut Site,
    seed: u64,
    procedures: impl AsyncFnOnce(&mut Site) -> anyhow::Result<()>,
) -> anyhow::Result<usize> {
    let (client, oracle) = (site.client.clone(), site.oracle.clone());
    let procedures = async {
        procedures(site).await?;
        site.start_absent().await
    };
    // The writers have their own numbers, so that the procedures do not depend on timing.
    under_load(&client, &oracle, &Rng::new(seed), WRITERS, procedures).await?;
    site.check("the writers stop").await?;

    let (acks, mut headers) = (oracle.all(), Vec::new());
    for machine in site.running() {
        let checked = oracle::check(&mut client.ledger(machine)?, &client.chain, &acks).await;
        headers.push((machine, checked.with_context(|| format!("node {machine}"))?));
    }
    oracle::same_headers(&headers)?;
    Ok(acks.len())
}

async fn until_step(site: &mut Site, step: u32) -> anyhow::Result<()> {
    while site.steps < step {
        procedure(site).await?;
    }
    Ok(())
}

async fn campaign(
    site: &mut Site,
    programs: &Programs,
    steps: u32,
    seed: u64,
) -> anyhow::Result<()> {
    let began = Instant::now();
    site.begin().await?;
    let monitor = Monitor::start(programs, &site.layout, &site.cluster.plan)?;
    let mut acks = with_writers(site, !seed, async |site| {
        // These differ most between the shapes, so even a short run has them.
        outage::stop_too_many(site).await?;
        lost_disk::lose(site).await?;
        outage::resume(site).await?;
        // Two consecutive seeds have all faults of backups.
        backups::with_fault(site, seed % 2).await?;
        backups::with_fault(site, seed % 2 + 2).await?;
        until_step(site, steps * 2 / 3).await
    })
    .await?;
    if steps >= STEPS_FOR_RESTART {
        restart::from_older_backup(site, &monitor).await?;
        drop(monitor);
        acks += with_writers(site, (!seed).rotate_left(32) ^ 1, async |site| {
            until_step(site, steps).await
        })
        .await?;
    }
    println!(
        "{} without a violation in {:.0} s, {} of them in an outage, with {} refused; {} in their \
         places on {} nodes; the ledger certified at most {:.1} s after a step",
        count(site.steps.into(), "step", "steps"),
        began.elapsed().as_secs_f64(),
        site.outage_steps,
        count(site.refusals.into(), "command", "commands"),
        count(acks as u64, "acknowledged entry", "acknowledged entries"),
        site.running().len(),
        site.slowest.as_secs_f64(),
    );
    Ok(())
}

async fn procedure(site: &mut Site) -> anyhow::Result<()> {
    let was_absent = site.running().len() < site.members.len();
    match site.rng.below(22) {
        // Early, because prepared changes need it.
        0..9 if site.edition == FIRST_EDITION && site.steps > 15 => {
            upkeep::switch_edition(site).await?
        }
        0 | 1 => members::resize(site).await?,
        2..5 => members::replace(site).await?,
        5 | 6 => keys::rotate_node(site).await?,
        7 => keys::rotate_office(site).await?,
        8 => upkeep::move_node(site).await?,
        9 => upkeep::repair(site).await?,
        10 => upkeep::switch_edition(site).await?,
        11 | 12 => upkeep::stop_node(site).await?,
        13 => outage::stop_too_many(site).await?,
        14 | 15 => lost_disk::lose(site).await?,
        fault @ 18.. => backups::with_fault(site, fault).await?,
        // Most steps should meet the shape itself.
        _ if site.members.len() != site.shape.roles.len() => members::resize(site).await?,
        16 => outage::stop_too_many(site).await?,
        _ => outage::resume(site).await?,
    }
    // A node stays away for one procedure.
    if was_absent {
        site.start_absent().await?;
        site.check("the absent node starts").await?;
    }
    Ok(())
}
