//! Operators' procedures from the manual in random order, with their usual mistakes, under writes.
//!
//! An exit code proves nothing here. After each step, the campaign looks at the outcome: whether the
//! ledger certifies, what it still has, which keys it takes, and which nodes call themselves ready.
//!
//! - `site`: the institutions, their machines, and the commands that they type.
//! - `members`, `keys`, `upkeep`: the procedures.
//! - `outcome`: the checks after each step.

mod keys;
mod members;
mod outcome;
mod site;
mod upkeep;

use std::time::{Duration, Instant};

use anyhow::{Context as _, anyhow};

use self::site::Site;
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

/// Runs procedures until they have had so many `steps`.
pub(super) async fn run(
    layout: &Layout,
    programs: &Programs,
    options: &Options,
    steps: u32,
    seed: u64,
) -> anyhow::Result<()> {
    let edition = options.rules_version.unwrap_or(FIRST_EDITION);
    let within = Duration::from_secs(options.within);
    let mut site = Site::new(layout, programs, edition, within, seed).await?;
    let done = tokio::select! {
        done = campaign(&mut site, steps, seed) => done,
        () = interrupted() => Err(anyhow!("interrupted")),
    };
    let exits = site.cluster.describe_exits().unwrap_or_default();
    site.cluster.stop_all().await?;
    done.map_err(|error| anyhow!("{error:#}{exits}"))
}

async fn campaign(site: &mut Site, steps: u32, seed: u64) -> anyhow::Result<()> {
    let began = Instant::now();
    site.begin().await?;
    let (client, oracle) = (site.client.clone(), site.oracle.clone());
    let procedures = async {
        while site.steps < steps {
            procedure(site).await?;
        }
        site.start_absent().await
    };
    // The writers have their own numbers, so that the procedures do not depend on timing.
    under_load(&client, &oracle, &Rng::new(!seed), WRITERS, procedures).await?;
    site.check("the writers stop").await?;

    let (acks, mut headers) = (oracle.all(), Vec::new());
    for machine in site.running() {
        let checked = oracle::check(&mut client.ledger(machine)?, &client.chain, &acks).await;
        headers.push((machine, checked.with_context(|| format!("node {machine}"))?));
    }
    oracle::same_headers(&headers)?;
    println!(
        "{} without a violation in {:.0} s, with {} refused; {} in their places on {} nodes; the ledger \
         certified at most {:.1} s after a step",
        count(site.steps.into(), "step", "steps"),
        began.elapsed().as_secs_f64(),
        count(site.refusals.into(), "command", "commands"),
        count(
            acks.len() as u64,
            "acknowledged entry",
            "acknowledged entries"
        ),
        headers.len(),
        site.slowest.as_secs_f64(),
    );
    Ok(())
}

async fn procedure(site: &mut Site) -> anyhow::Result<()> {
    let was_absent = site.running().len() < site.members.len();
    match site.rng.below(12) {
        // Early, because prepared changes need it.
        0..6 if site.edition == FIRST_EDITION && site.steps > 5 => {
            upkeep::switch_edition(site).await?
        }
        0 | 1 => members::add(site).await?,
        2 | 3 => members::replace(site).await?,
        4 => members::remove(site).await?,
        5 | 6 => keys::rotate_node(site).await?,
        7 => keys::rotate_office(site).await?,
        8 => upkeep::move_node(site).await?,
        9 => upkeep::repair(site).await?,
        10 => upkeep::switch_edition(site).await?,
        _ => upkeep::stop_node(site).await?,
    }
    // A node stays away for one procedure.
    if was_absent {
        site.start_absent().await?;
        site.check("the absent node starts").await?;
    }
    Ok(())
}
