//! Stops, moves and repairs nodes, and switches to the next edition.

use std::fs;

use anyhow::{bail, ensure};
use cairn_ledger::chain::NEWEST_RULES;

use super::outcome::eventually;
use super::site::Site;
use crate::harness::cairn::args;

/// The writers must not reach the first block of an edition before its change is submitted.
const BLOCKS_AHEAD: u64 = 200;
/// On a busy machine, the distance is doubled up to this.
const MAX_AHEAD: u64 = 1_600;

pub(super) async fn stop_node(site: &mut Site) -> anyhow::Result<()> {
    let member = site.members[site.any_member()].clone();
    site.cluster.stop(member.machine).await?;
    site.check(&format!("{} stops its node", member.name)).await
}

/// Moves a node with its data to another machine, and records the address.
pub(super) async fn move_node(site: &mut Site) -> anyhow::Result<()> {
    let (at, to) = (site.any_member(), site.spare_machine()?);
    let member = site.members[at].clone();
    site.cluster.stop(member.machine).await?;
    fs::rename(
        site.layout.node_data(member.machine),
        site.layout.node_data(to),
    )?;
    site.members[at].machine = to;
    site.start_absent().await?;
    site.check(&format!("{} moves to machine {to}", member.name))
        .await?;
    let moved = format!("{}={}", member.keys.raft_id, site.ports(to).peers);
    site.change(args!["--move", moved]).await?;
    site.check("its address is recorded").await
}

/// Loses the state of a node, and repairs it from a backup.
pub(super) async fn repair(site: &mut Site) -> anyhow::Result<()> {
    let (member, backup) = (
        site.members[site.any_member()].clone(),
        site.backup().await?,
    );
    site.check("a backup is made").await?;
    site.cluster.stop(member.machine).await?;
    fs::remove_dir_all(site.layout.node_data(member.machine).join("ledger"))?;
    let from = args!["--from", backup];
    site.cluster.run_ok(member.machine, "repair", &from).await?;
    if site.one_in(2) {
        site.cluster.run(member.machine, "repair", &from).await?;
    }
    site.start_absent().await?;
    site.check(&format!("{} repairs its state", member.name))
        .await
}

pub(super) async fn switch_edition(site: &mut Site) -> anyhow::Result<()> {
    if site.edition == NEWEST_RULES {
        return Ok(());
    }
    let mut ahead = BLOCKS_AHEAD;
    let from_height = loop {
        let from_height = site.oracle.height() + ahead;
        let propose = args!["rules", "propose", "--from-height", from_height.to_string()];
        match site.decide(propose).await? {
            Ok(_) => break from_height,
            // The writers were faster than the offices.
            Err(_) if site.oracle.height() + ahead / 4 > from_height && ahead < MAX_AHEAD => {
                ahead *= 2
            }
            Err(refusal) => bail!("the next edition was refused: {refusal:?}"),
        }
    };
    let is_reached = async || {
        let (running, oracle) = (site.running(), &site.oracle);
        while oracle.height() < from_height {
            site.client
                .certified(&running, &site.entries, oracle, site.within)
                .await?;
        }
        let edition = site
            .cluster
            .admin(running[0])?
            .status()
            .await?
            .rules_version;
        ensure!(
            edition > site.edition,
            "the ledger is still in edition {edition}"
        );
        Ok(())
    };
    eventually(site.within, is_reached).await?;
    site.edition += 1;
    site.check(&format!("the ledger switches to edition {}", site.edition))
        .await
}
