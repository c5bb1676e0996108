//! All disks are lost, and the ledger is restarted from a backup that is not the newest. That drops a change of
//! members and a new office key, under a running replica and a running monitor.

use std::path::PathBuf;

use anyhow::{Context as _, ensure};

use super::institution::{Member, NodeKeys};
use super::outcome::eventually;
use super::site::Site;
use super::{keys, upkeep};
use crate::chaos::monitor::Monitor;
use crate::harness::cairn::{Field, args};
use crate::workload::oracle::Oracle;

pub(super) async fn from_older_backup(site: &mut Site, monitor: &Monitor) -> anyhow::Result<()> {
    let base = site.backup_of(site.any_running()?).await?;
    let (members, ended_offices) = (site.members.clone(), site.ended_offices.clone());
    keys::rotate_office(site).await?;
    upkeep::move_node(site).await?;
    let last = site.backup_of(site.any_running()?).await?;
    let (draft, successors) = draft(site, &members, base).await?;

    let diff = args!["member", "diff", draft, "--copy", monitor.copy];
    eventually(site.within * 6, async || {
        let shown = site.cairn().run(diff.clone()).await?;
        let repeat = shown["copy"]["repeat"].to_string();
        ensure!(
            shown["copy"]["height"].as_u64() >= Some(last)
                && repeat.contains("author-rekey")
                && repeat.contains("membership-change"),
            "the review does not show what is dropped: {shown}"
        );
        Field(&shown, "is_signed").is_true()
    })
    .await?;
    let replica = site.cluster.replica_ids()[0];
    let has_block = async |site: &Site, height| {
        eventually(site.within * 6, async || {
            let status = site.cluster.replica_status(replica).await?;
            ensure!(
                status.certified_height == Some(height),
                "the replica is not at block {height}: {status:?}"
            );
            ensure!(
                status.sources.iter().all(|it| it.invalid_steps == 0),
                "the replica blames a member: {status:?}"
            );
            Ok(())
        })
        .await
    };
    has_block(site, last).await?;

    for machine in site.cluster.ids() {
        site.wipe(machine)?;
    }
    (site.members, site.ended_offices, site.oracle) = (successors, ended_offices, Oracle::new());
    for member in site.members.clone() {
        site.install(member.machine, &member.keys).await?;
        let mut flags = args!["--from", site.place(), "--restart", draft];
        for command in ["backups", "restore"] {
            let refusal = site.node_refuses(member.machine, command, &flags).await?;
            ensure!(
                refusal.contains(&format!("block {last},")),
                "{command} does not name block {last}: {refusal}"
            );
        }
        flags.extend(args!["--leave-newer"]);
        site.cluster
            .run_ok(member.machine, "restore", &flags)
            .await?;
    }
    site.start_absent().await?;
    site.check(&format!(
        "the ledger is restarted from block {base} of {last}"
    ))
    .await?;

    has_block(
        site,
        super::backups::certified_height(site, site.any_running()?).await?,
    )
    .await?;
    eventually(site.within * 6, async || {
        let events = monitor.events()?;
        let of_type = |name: &str| events.iter().find(|it| it["type"] == name);
        let blamed = of_type("invalid-answer").or(of_type("fork"));
        ensure!(
            blamed.is_none(),
            "the monitor blames an honest node: {blamed:?}"
        );
        of_type("history-lost")
            .map(drop)
            .context("the monitor does not report the restart")
    })
    .await?;
    // The abandoned backup is still the highest one.
    upkeep::repair(site).await
}

/// Drafts and signs the restart at a temporary node with the backup `base`, whose `members` get successors.
async fn draft(
    site: &mut Site,
    members: &[Member],
    base: u64,
) -> anyhow::Result<(PathBuf, Vec<Member>)> {
    let (temporary, draft) = (site.spare_machine()?, site.new_path("restart"));
    let from = args!["--from", site.place(), "--at", base.to_string()];
    site.install(
        temporary,
        &NodeKeys {
            raft_id: 99,
            ..site.spare_keys.clone()
        },
    )
    .await?;
    site.cluster.run_ok(temporary, "restore", &from).await?;
    site.cluster.start(temporary).await?;
    let (mut successors, mut recover) = (
        members.to_vec(),
        args![
            "member",
            "recover",
            "--key",
            members[0].office,
            "--out",
            draft
        ],
    );
    for member in &mut successors {
        let folder = site
            .rekey(
                member.cards.last().context("no card")?,
                "network,cosign,seed",
            )
            .await?;
        let card = folder.join("member.card");
        let mut fields: toml::Table = std::fs::read_to_string(&card)?.parse()?;
        fields["member"]["address"] = site.ports(member.machine).peers.to_string().into();
        std::fs::write(&card, fields.to_string())?;
        recover.extend(args!["--card", card]);
        member.keys.take_from(&folder);
        member.cards = vec![card];
    }
    let cairn = site.cairn_at(&[temporary]);
    eventually(site.within, async || {
        cairn.run(args!["checkpoint", "show"]).await
    })
    .await?;
    cairn.run(recover).await?;
    site.wipe(temporary)?;

    // No node has the base any more.
    let sign = |member: &Member| args!["entry", "sign", draft, "--key", member.office, "--yes"];
    let rotated = site
        .members
        .iter()
        .zip(members)
        .find(|(now, then)| now.office != then.office);
    site.is_refused_as_signer(sign(rotated.context("no new office key")?.0))
        .await?;
    for member in &members[1..] {
        site.cairn().run(sign(member)).await?;
    }
    let shown = site.cairn().run(args!["member", "diff", draft]).await?;
    for (at, member) in successors.iter_mut().enumerate() {
        member.keys.raft_id = Field(&shown["next"]["members"][at], "raft_id").number()?;
    }
    Ok((draft, successors))
}
