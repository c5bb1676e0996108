//! A member loses its disk, and its operator tries to bring it back under its own number.

use std::ffi::OsString;
use std::fs;

use anyhow::ensure;

use super::institution::Member;
use super::outage::Outage;
use super::site::Site;
use crate::harness::cairn::{Field, args};

/// The `--wait` of a recovery that cannot end.
const SHORT_WAIT_S: u64 = 2;

pub(super) async fn lose(site: &mut Site) -> anyhow::Result<()> {
    if site.running().len() < site.members.len() {
        return Ok(());
    }
    let member = site.members[site.any_member()].clone();
    let (machine, wait_s) = (member.machine, site.within.as_secs() * 3);
    if site.one_in(4) {
        site.cluster.stop(machine).await?;
        site.node_refuses(machine, "recover", &flags(wait_s, &[]))
            .await?;
        site.start_absent().await?;
        site.check("a node with its data is not recovered").await?;
    }

    let (data, disk) = (site.layout.node_data(machine), site.new_path("disk"));
    site.cluster.kill(machine)?;
    fs::rename(&data, &disk)?;
    let step = format!("{} loses the disk of node {machine}", member.name);
    if site.can_certify() {
        site.check(&step).await?;
    } else {
        let mut outage = Outage::default();
        outage.begin(site).await?;
        outage.check(site, &step).await?;
    }
    if site.one_in(3) {
        takes_no_part(site, machine).await?;
    }
    let named = site.any_running()?;
    let from = if site.one_in(2) {
        eprintln!("      its operator names node {named}");
        args!["--node", site.ports(named).grpc.to_string()]
    } else if site.needs_backup() || site.one_in(3) {
        eprintln!("      its operator has a backup");
        args!["--from", site.backup().await?]
    } else {
        Vec::new()
    };
    if site.may_recover(&member) {
        let is_partly_lost = site.one_in(3);
        if is_partly_lost {
            eprintln!("      all but its Raft log is found again");
            site.wipe(machine)?;
            fs::rename(disk, &data)?;
            fs::remove_dir_all(data.join("raft"))?;
        } else {
            fs::remove_dir_all(disk)?;
        }
        // Old data are moved only once all members answer, so an ordinary start could not continue.
        let unheard = site.running().into_iter().find(|it| *it != named);
        let unheard = unheard.filter(|_| !is_partly_lost && site.one_in(2));
        return recover(site, &member, wait_s, &from, unheard).await;
    }

    let flags = flags(wait_s, &from);
    let reason = site.node_refuses(machine, "recover", &flags).await?;
    ensure!(
        reason.contains("policy"),
        "the recovery was not refused for the policy: {reason}"
    );
    takes_no_part(site, machine).await?;
    // A lone notary could not be replaced. `members::replace` covers the others.
    site.wipe(machine)?;
    fs::rename(disk, data)?;
    site.start_absent().await?;
    site.check("the policy forbids a recovery, and the disk is found again")
        .await
}

/// Recovers a member, after a first attempt during which the node `unheard` is stopped.
async fn recover(
    site: &mut Site,
    member: &Member,
    wait_s: u64,
    from: &[OsString],
    unheard: Option<u64>,
) -> anyhow::Result<()> {
    let (machine, is_interrupted) = (member.machine, unheard.is_some());
    if let Some(other) = unheard {
        eprintln!("      a first attempt does not hear node {other}");
        site.cluster.stop(other).await?;
        site.node_refuses(machine, "recover", &flags(SHORT_WAIT_S, from))
            .await?;
        site.cluster.start(other).await?;
    }
    // An ordinary start continues a recovery, too.
    if !is_interrupted || site.one_in(2) {
        let flags = flags(wait_s, from);
        site.cluster.run_ok(machine, "recover", &flags).await?;
    }
    site.cluster.start(machine).await?;
    let (id, height) = (member.keys.raft_id, site.oracle.height());
    site.check(&format!("it recovers as member {id}")).await?;
    // With five members, certificates do not show that.
    for other in site.running().into_iter().filter(|it| *it != machine) {
        site.status_says(other, &format!("that {id} cosigns again"), |status| {
            let mut peers = status.peers.iter();
            peers.any(|it| it.raft_id == id && it.cosigned_height > height)
        })
        .await?;
    }
    Ok(())
}

/// Starts a node that has forgotten its votes, and stops it again.
async fn takes_no_part(site: &mut Site, machine: u64) -> anyhow::Result<()> {
    eprintln!("      it is started without a recovery");
    let shown = site.cairn().run(args!["checkpoint", "show"]).await?;
    // After a change of members, it may not know enough keys to get an answer.
    let may_wait = Field(&shown, "epoch").number()? > 0;
    site.cluster.start(machine).await?;
    site.status_says(machine, "that it takes no part", |it| {
        !it.stopped.is_empty() || (may_wait && it.raft_state == "asking")
    })
    .await?;
    site.cluster.stop(machine).await.map(drop)
}

fn flags(wait_s: u64, from: &[OsString]) -> Vec<OsString> {
    let mut flags = args!["--old-node-is-off", "--wait", wait_s.to_string()];
    flags.extend_from_slice(from);
    flags
}
