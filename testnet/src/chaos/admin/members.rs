//! Adds, replaces and removes members, at once or by a prepared change.

use std::ffi::OsString;
use std::fs;
use std::path::PathBuf;
use std::time::Instant;

use anyhow::{Context as _, bail, ensure};

use super::institution::{Member, NodeKeys};
use super::site::Site;
use crate::harness::cairn::{Field, args};

const MIN_MEMBERS: usize = 3;
const MAX_MEMBERS: usize = 5;
/// The first edition with prepared changes.
const PREPARES_FROM: u32 = 5;

/// Adds or removes a member. The ledger stays within one member of its shape.
pub(super) async fn resize(site: &mut Site) -> anyhow::Result<()> {
    let (size, usual) = (site.members.len(), site.shape.roles.len());
    let grows = if size == usual {
        size == MIN_MEMBERS || (size < MAX_MEMBERS && site.one_in(2))
    } else {
        size < usual
    };
    if grows {
        add(site).await
    } else {
        remove(site).await
    }
}

async fn add(site: &mut Site) -> anyhow::Result<()> {
    let machine = site.spare_machine()?;
    let new = site.new_institution(machine).await?;
    let threshold = site.shape.threshold(site.members.len() + 1).to_string();
    admit(site, new, None, args!["--threshold", threshold]).await
}

/// Replaces a member's node, whose disk is lost or which is left running.
pub(super) async fn replace(site: &mut Site) -> anyhow::Result<()> {
    let (at, machine) = (site.any_member(), site.spare_machine()?);
    let old = site.members[at].clone();
    let card = old.cards.last().context("no card")?;
    // The card may have been made from an older one, with a former seed key.
    let folder = site.rekey(card, "network,cosign,seed").await?;
    let card = folder.join("member.card");
    let mut text: toml::Table = fs::read_to_string(&card)?.parse()?;
    text["member"]["address"] = site.ports(machine).peers.to_string().into();
    fs::write(&card, text.to_string())?;
    let mut new = Member {
        machine,
        ..old.clone()
    };
    new.keys.take_from(&folder);
    new.cards.push(card);
    if site.can_spare(&old) && site.one_in(2) {
        site.wipe(old.machine)?;
        site.check(&format!("{} loses its disk", old.name)).await?;
    }
    let leaves = args!["--remove", old.keys.raft_id.to_string()];
    admit(site, new, Some(at), leaves).await
}

/// Removes a member, and revokes its office. Its node is left running.
async fn remove(site: &mut Site) -> anyhow::Result<()> {
    let mut next = site.members.clone();
    let old = next.remove(site.any_member());
    let threshold = site.shape.threshold(next.len());
    let mut flags = args!["--remove", old.keys.raft_id.to_string()];
    flags.extend(args!["--threshold", threshold.to_string()]);
    if !site.shape.certifies(&next, |_| true) {
        let decided = site
            .decide([args!["member", "propose"], flags].concat())
            .await?;
        ensure!(
            decided
                .as_ref()
                .is_err_and(|it| it.message.contains("policy")),
            "a change that leaves one role was not refused for that: {decided:?}"
        );
        return site
            .check(&format!(
                "{} is not removed, because its role is needed",
                old.name
            ))
            .await;
    }
    let Some(draft) = change_to(site, &next, flags).await? else {
        return Ok(());
    };
    site.members = next;
    site.check(&format!("{} is removed", old.name)).await?;
    if site.one_in(3) {
        let _ = site.attempt(args!["entry", "submit", draft]).await?;
        site.check("the change is submitted again").await?;
    }
    let shown = site.cairn().run(args!["member", "show"]).await?;
    let is_named = shown["old_keys"].to_string().contains(&old.office_id);
    ensure!(
        is_named,
        "nothing says that the office of {} still signs",
        old.name
    );
    let form = site.new_path("form");
    fs::write(
        &form,
        format!(
            "entry = \"author-revoke\"\nauthor = \"{}\"\n",
            old.office_id
        ),
    )?;
    if let Err(refusal) = site.decide(args!["entry", "draft", form, "--yes"]).await? {
        bail!("the office of {} is not revoked: {refusal:?}", old.name);
    }
    site.ended_offices.push(old.office);
    site.check("its office is revoked").await
}

/// Changes to the `next` members at once. If too few of them run, that may be refused: then there is no draft.
async fn change_to(
    site: &mut Site,
    next: &[Member],
    flags: Vec<OsString>,
) -> anyhow::Result<Option<PathBuf>> {
    let propose = [args!["member", "propose"], flags].concat();
    match site.decide(propose.clone()).await? {
        Ok(draft) => Ok(Some(draft)),
        Err(refusal) if refusal.cause == "TOO_FEW_MEMBERS_RUN" && !site.could_certify(next) => {
            site.check("a change is refused, because too few members would run")
                .await?;
            Ok(None)
        }
        Err(refusal) => bail!("{propose:?} was refused: {refusal:?}"),
    }
}

/// Lets `new` in, in place of the member at `replaced`, by a change with these further `flags`.
async fn admit(
    site: &mut Site,
    mut new: Member,
    replaced: Option<usize>,
    mut flags: Vec<OsString>,
) -> anyhow::Result<()> {
    flags.extend(args!["--card", new.cards.last().context("no card")?]);
    let mut staying = site.members.clone();
    if let Some(at) = replaced {
        staying.remove(at);
    }
    let next = |new: &Member| [staying.clone(), vec![new.clone()]].concat();
    let prepares = site.edition >= PREPARES_FROM && !site.one_in(3);
    if prepares {
        flags.extend(args!["--prepare"]);
        prepare(site, &mut new, flags).await?;
        if !activate(site, &next(&new)).await? {
            return withdraw(site).await;
        }
    } else {
        if change_to(site, &next(&new), flags).await?.is_none() {
            return Ok(());
        }
        new.keys.raft_id = newest_number(site, None).await?;
    }
    site.members = next(&new);
    site.check(&format!("{} comes in as {}", new.name, new.keys.raft_id))
        .await?;
    if prepares && site.one_in(3) {
        let again = site
            .attempt(args!["member", "activate", "--key", new.office])
            .await?;
        ensure!(again.is_err(), "a change was activated twice");
    } else if !prepares {
        if let Some((mistake, keys)) = mistake(site, &new).await? {
            start(site, new.machine, &keys).await?;
            site.check(&format!("its node starts with {mistake}"))
                .await?;
        }
        start_new(site, &new).await?;
    }
    site.check("its node runs").await
}

/// Prepares a change, and starts its node, after mistakes that the activation has to find.
async fn prepare(site: &mut Site, new: &mut Member, flags: Vec<OsString>) -> anyhow::Result<()> {
    site.change(flags.clone()).await?;
    new.keys.raft_id = newest_number(site, Some("prepared")).await?;
    site.check(&format!("a change for {} is prepared", new.name))
        .await?;
    if site.one_in(4) {
        is_not_activated(site, "a node that was not started").await?;
    }
    if let Some((mistake, keys)) = mistake(site, new).await? {
        start(site, new.machine, &keys).await?;
        if keys.cosign != new.keys.cosign {
            site.status_says(new.machine, mistake, |it| it.wrong_setting == "cosign_key")
                .await?;
        }
        is_not_activated(site, &format!("a node with {mistake}")).await?;
    }
    start_new(site, new).await?;
    if site.one_in(4) {
        site.status_says(new.machine, "that it is prepared", |it| it.prepared)
            .await?;
        withdraw(site).await?;
        site.change(flags).await?;
        new.keys.raft_id = newest_number(site, Some("prepared")).await?;
        let names_number = |it: &cairn_proto::v1::GetNodeStatusResponse| {
            it.listed_raft_id == new.keys.raft_id || !it.stopped.is_empty()
        };
        site.status_says(new.machine, "its new number", names_number)
            .await?;
        is_not_activated(site, "the node of a withdrawn change").await?;
        start(site, new.machine, &new.keys).await?;
    }
    Ok(())
}

/// Starts the node of a new member, now and then without `raft_id` and `joining`.
async fn start_new(site: &mut Site, new: &Member) -> anyhow::Result<()> {
    let machine = new.machine;
    let absent = site.members.iter().filter(|it| !site.runs(it)).count();
    // Most members have to tell it its number.
    if absent > 1 || site.one_in(2) {
        return start(site, machine, &new.keys).await;
    }
    eprintln!("      its node has to find its number");
    site.wipe(machine)?;
    // It only dials while it asks, so it needs a member that still has the address of the genesis.
    let genesis = 1..=site.shape.roles.len() as u64;
    let has_moved =
        |it: &Member| genesis.contains(&it.keys.raft_id) && it.keys.raft_id != it.machine;
    let backup = if site.needs_backup() || site.members.iter().any(has_moved) || site.one_in(3) {
        Some(site.backup().await?)
    } else {
        None
    };
    site.install(machine, &new.keys).await?;
    let path = site.layout.node_config(machine);
    let mut settings: toml::Table = fs::read_to_string(&path)?.parse()?;
    settings.retain(|key, _| !["raft_id", "joining"].contains(&key));
    fs::write(path, settings.to_string())?;
    if let Some(backup) = backup {
        let from = args!["--from", backup];
        site.cluster.run_ok(machine, "restore", &from).await?;
    }
    site.cluster.start(machine).await?;
    site.status_says(machine, "its number", |it| it.raft_id == new.keys.raft_id)
        .await
}

/// Starts a node with an empty data folder, and a backup. It may know none of the members' network keys without.
async fn start(site: &mut Site, machine: u64, keys: &NodeKeys) -> anyhow::Result<()> {
    let is_member = |it: &Member| it.machine == machine && it.keys == *keys && site.runs(it);
    if site.members.iter().any(is_member) {
        return Ok(());
    }
    site.wipe(machine)?;
    if site.needs_backup() || site.one_in(3) {
        let backup = site.backup().await?;
        site.install(machine, keys).await?;
        let from = args!["--from", backup];
        let restored = site.cluster.run(machine, "restore", &from);
        // With a mistake in the settings, it may refuse.
        if !restored.await?.status.success() {
            site.wipe(machine)?;
        }
    }
    site.start_as(machine, keys).await
}

/// Now and then, a mistake in the settings of a new node.
async fn mistake(
    site: &mut Site,
    new: &Member,
) -> anyhow::Result<Option<(&'static str, NodeKeys)>> {
    let (mut keys, card) = (new.keys.clone(), new.cards.last().context("no card")?);
    let (mistake, key) = match site.rng.below(6) {
        0 => ("another cosigning key", "cosign"),
        1 => ("another network key", "network"),
        2 => {
            keys.raft_id += 1;
            return Ok(Some(("another number", keys)));
        }
        _ => return Ok(None),
    };
    keys.take_from(&site.rekey(card, key).await?);
    Ok(Some((mistake, keys)))
}

async fn is_not_activated(site: &mut Site, what: &str) -> anyhow::Result<()> {
    let office = site.members[0].office.clone();
    match site
        .attempt(args!["member", "activate", "--key", office])
        .await?
    {
        Err(refusal) if refusal.cause == "NEW_MEMBER_NOT_READY" => {}
        other => bail!("the activation of {what} was not refused for that: {other:?}"),
    }
    site.check(&format!("{what} is not activated")).await
}

/// Returns false if too few of the `next` members run.
async fn activate(site: &mut Site, next: &[Member]) -> anyhow::Result<bool> {
    let (office, deadline) = (
        site.members[0].office.clone(),
        Instant::now() + site.within * 3,
    );
    loop {
        let attempt = site.attempt(args!["member", "activate", "--key", office]);
        let Err(refusal) = attempt.await? else {
            return Ok(true);
        };
        match &refusal.cause[..] {
            "TOO_FEW_MEMBERS_RUN" if !site.could_certify(next) => return Ok(false),
            "TOO_FEW_MEMBERS_RUN" | "NEW_MEMBER_NOT_READY" if Instant::now() < deadline => {}
            _ => bail!("the activation failed: {}", refusal.message),
        }
    }
}

async fn withdraw(site: &mut Site) -> anyhow::Result<()> {
    let office = &site.members[site.any_member()].office;
    site.cairn()
        .run(args!["member", "withdraw", "--key", office])
        .await?;
    site.check("the prepared change is withdrawn").await
}

/// The highest number of the members in force, or of those in this part of `cairn member show`.
async fn newest_number(site: &Site, part: Option<&str>) -> anyhow::Result<u64> {
    let shown = site.cairn().run(args!["member", "show"]).await?;
    let members = part.map_or(&shown, |part| &shown[part])["members"].as_array();
    let newest = members.and_then(|members| members.last());
    Field(newest.context("no members are shown")?, "raft_id").number()
}
