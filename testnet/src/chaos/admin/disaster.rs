//! All disks are lost, and the ledger is recovered from a backup that is not the newest. That drops a change of
//! members and a new office key, under a running replica and a running monitor.

use std::mem;

use anyhow::{Context as _, anyhow, ensure};

use super::{keys, upkeep};
use crate::harness::monitor::Monitor;
use crate::harness::operator::{BACKUPS, Operator, until};

pub(super) fn from_older_backup(rig: &mut Operator, monitor: &Monitor) {
    let (base, of_base) = (rig.backup(rig.any_running()), rig.members.clone());
    keys::rotate_office(rig);
    upkeep::move_node(rig);
    let last = rig.backup(rig.any_running());

    // The members of the base draft it at a temporary node.
    let (temporary, keys) = (rig.spare_machine(), rig.spare_keys().clone());
    rig.install(temporary, &keys);
    rig.node_ok(temporary, &format!("restore --from {BACKUPS} --at {base}"));
    rig.serve(temporary);
    let show = format!(
        "checkpoint show --node http://{}",
        rig.ports(temporary).grpc
    );
    until("exit status: 0", || rig.cairn(&show).status.to_string());
    let present = mem::replace(&mut rig.members, of_base);
    let recovery = rig.draft_disaster_recovery(temporary, "");
    let of_base = mem::replace(&mut rig.members, present);
    rig.wipe(temporary);

    // No node has the base any more.
    let mut offices = rig.members.iter().zip(&of_base);
    let (rotated, _) = offices
        .find(|(now, then)| now.office != then.office)
        .unwrap();
    let (draft, office) = (&recovery.draft, &rotated.office);
    rig.is_refused_as(
        "SIGNER_UNKNOWN",
        &format!("entry sign {draft} --key {office} --yes"),
    );
    rig.sign_disaster_recovery(&recovery);
    let diff = format!("member diff {draft} --copy '{}'", monitor.copy.display());
    rig.eventually(rig.within * 6, async || {
        let shown = rig.attempt(&diff).map_err(|it| anyhow!(it.message))?;
        let repeat = shown["copy"]["repeat"].to_string();
        ensure!(
            shown["is_signed"] == true
                && shown["copy"]["height"].as_u64() >= Some(last)
                && repeat.contains("author-rekey")
                && repeat.contains("membership-change"),
            "the review does not show what is dropped: {shown}"
        );
        Ok(())
    });
    replica_is_at(rig, last);

    rig.finish_disaster_recovery(recovery, Some(last));
    rig.check(&format!(
        "the ledger is recovered from block {base} of {last}"
    ));
    replica_is_at(rig, rig.status(rig.any_running()).certified_height);
    rig.eventually(rig.within * 6, async || {
        let events = monitor.events()?;
        let of_type = |name: &str| events.iter().find(|it| it["type"] == name);
        let blamed = of_type("invalid-answer").or(of_type("fork"));
        ensure!(
            blamed.is_none(),
            "the monitor blames an honest node: {blamed:?}"
        );
        let lost = of_type("history-lost").map(drop);
        lost.context("the monitor does not report the disaster recovery")
    });
    // The abandoned backup is still the highest one.
    upkeep::repair(rig);
}

fn replica_is_at(rig: &Operator, height: u64) {
    rig.eventually(rig.within * 6, async || {
        let status = rig
            .cluster
            .replica_status(rig.cluster.replica_ids()[0])
            .await?;
        ensure!(
            status.certified_height == Some(height),
            "the replica is not at block {height}: {status:?}"
        );
        let blames = status.sources.iter().any(|it| it.invalid_steps > 0);
        ensure!(!blames, "the replica blames a member: {status:?}");
        Ok(())
    });
}
