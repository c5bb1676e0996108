//! Rotates the keys of nodes and offices, also from old cards, and tries to bring old keys back.

use std::fs;
use std::path::PathBuf;

use anyhow::{Context as _, bail, ensure};

use super::institution::{Member, NodeKeys};
use super::site::Site;
use crate::harness::cairn::{Field, args};

/// The newest card of a member, or now and then an older one.
fn card(site: &Site, at: usize) -> anyhow::Result<PathBuf> {
    let cards = &site.members[at].cards;
    let card = match site.one_in(2) {
        true => site.rng.pick(cards),
        false => cards.last(),
    };
    card.cloned().context("no card")
}

pub(super) async fn rotate_node(site: &mut Site) -> anyhow::Result<()> {
    let at = site.any_member();
    let (old, card) = (site.members[at].clone(), card(site, at)?);
    let all = ["network,cosign", "cosign", "network", "seed"];
    let keys = *site.rng.pick(&all).context("no keys")?;
    let folder = site.rekey(&card, keys).await?;
    let rotation = args!["--rotate", folder.join("member.card")];
    let mut new = old.keys.clone();
    new.take_from(&folder);
    let next_files = if site.runs(&old) && site.one_in(2) {
        install_next(&old.keys, &new)?
    } else {
        Vec::new()
    };
    if site.can_spare(&old) && site.one_in(4) {
        site.cluster.stop(old.machine).await?;
    }
    site.change(rotation).await?;
    site.members[at].keys = new.clone();
    site.members[at].cards.push(folder.join("member.card"));
    if !next_files.is_empty() {
        switches_by_itself(site, &old).await?;
        next_files.iter().try_for_each(fs::remove_file)?;
        site.start_absent().await?;
        site.check(&format!("{} switches to its next keys: {keys}", old.name))
            .await?;
        return try_old_card(site, at).await;
    }
    site.check(&format!("{} gets new keys: {keys}", old.name))
        .await?;

    if new != old.keys && site.one_in(2) {
        let mut wrong = old.keys.clone();
        if new.network != old.keys.network && new.cosign != old.keys.cosign && site.one_in(2) {
            wrong.network = new.network;
        }
        site.start_as(old.machine, &wrong).await?;
        site.check("its node is started with an old key").await?;
    }
    site.start_absent().await?;
    site.check("its node runs with the new keys").await?;
    try_old_card(site, at).await
}

/// Copies the keys that are `new` into the folder `next` beside the `old` ones, and returns these copies.
fn install_next(old: &NodeKeys, new: &NodeKeys) -> anyhow::Result<Vec<PathBuf>> {
    let mut copies = Vec::new();
    for (old, new) in [(&old.network, &new.network), (&old.cosign, &new.cosign)] {
        if old != new {
            let folder = old.with_file_name("next");
            let copy = folder.join(old.file_name().context("no key file")?);
            fs::create_dir_all(folder)?;
            fs::copy(new, &copy)?;
            copies.push(copy);
        }
    }
    Ok(copies)
}

/// Waits until a node that has the settings of `old` runs with its next keys.
async fn switches_by_itself(site: &mut Site, old: &Member) -> anyhow::Result<()> {
    let shown = site.cairn().run(args!["member", "show"]).await?;
    let epoch = Field(&shown, "epoch").number()?.to_string();
    if site.cluster.pid(old.machine).is_none() {
        site.cluster.start(old.machine).await?;
    }
    let switch = site.layout.node_data(old.machine).join("key-switch");
    site.status_says(old.machine, "that it has switched", |status| {
        let has_switched = fs::read_to_string(&switch).is_ok_and(|it| it.trim() == epoch);
        has_switched && status.standing == "member" && status.leader != 0
    })
    .await
}

pub(super) async fn rotate_office(site: &mut Site) -> anyhow::Result<()> {
    let at = site.any_member();
    let (old, card) = (site.members[at].clone(), card(site, at)?);
    let folder = site.rekey(&card, "office").await?;
    let rotation = args!["--rotate", folder.join("member.card")];
    site.change(rotation).await?;
    let office = folder.join("office.key");
    site.members[at].office.clone_from(&office);
    site.members[at].cards.push(folder.join("member.card"));
    site.ended_offices.push(old.office.clone());
    site.check(&format!("{} gets a new office key", old.name))
        .await?;

    for role in site.roles_of(&old.office)? {
        site.is_refused_as_signer(role).await?;
    }
    let granters = site
        .client
        .chain
        .genesis
        .mandate_policy
        .clone()
        .unwrap_or_default();
    let is_granter = granters
        .granters
        .iter()
        .any(|id| hex::encode(id) == old.office_id);
    for role in site.roles_of(&office)? {
        match site.attempt(role.clone()).await? {
            Ok(_) => {}
            Err(refusal) if refusal.cause == "MANDATE_WRONG_GRANTER" && !is_granter => {}
            Err(refusal) => bail!("the new key lacks a role: {role:?}: {refusal:?}"),
        }
    }
    try_old_card(site, at).await
}

/// Every card of a member has been used, so none may change anything.
async fn try_old_card(site: &mut Site, at: usize) -> anyhow::Result<()> {
    if site.one_in(2) {
        return Ok(());
    }
    let propose = args!["member", "propose", "--rotate", card(site, at)?];
    ensure!(
        site.decide(propose).await?.is_err(),
        "an old card was accepted"
    );
    site.check("an old card is refused").await
}
