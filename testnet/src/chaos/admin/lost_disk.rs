//! A member loses its disk, and its operator tries to bring it back under its own number.

use std::fs;

use super::outage::Outage;
use crate::harness::operator::{BACKUPS, Member, Operator};

const RECOVER: &str = "recover --old-node-is-off";

pub(super) fn lose(rig: &mut Operator) {
    if rig.running().len() < rig.members.len() {
        return;
    }
    let member = rig.any(&rig.members);
    let (machine, wait_s) = (member.machine, rig.within.as_secs() * 3);
    if rig.one_in(4) {
        rig.stop(machine);
        rig.node_refuses(machine, &format!("{RECOVER} --wait {wait_s}"));
        rig.start_absent();
        rig.check("a node with its data is not recovered");
    }

    let (data, disk) = (
        rig.layout.node_data(machine),
        rig.path(&rig.new_name("disk")),
    );
    rig.kill(machine);
    rig.install(machine, &member.keys);
    fs::rename(&data, &disk).unwrap();
    let step = format!("{} loses the disk of node {machine}", member.name);
    if rig.can_certify() {
        rig.check(&step);
    } else {
        let mut outage = Outage::default();
        outage.begin(rig);
        outage.check(rig, &step);
    }
    if rig.one_in(3) {
        takes_no_part(rig, machine);
    }
    let named = rig.any_running();
    let from = if rig.one_in(2) {
        eprintln!("      its operator names node {named}");
        format!("--node http://{}", rig.ports(named).grpc)
    } else if rig.needs_backup() || rig.one_in(3) {
        eprintln!("      its operator has a backup");
        rig.backup(rig.any_running());
        format!("--from {BACKUPS}")
    } else {
        String::new()
    };
    if rig.may_recover(&member) {
        let is_partly_lost = rig.one_in(3);
        if is_partly_lost {
            eprintln!("      all but its Raft log is found again");
            rig.wipe(machine);
            fs::rename(&disk, &data).unwrap();
        }
        fs::remove_dir_all(if is_partly_lost {
            data.join("raft")
        } else {
            disk
        })
        .unwrap();
        // Old data are moved only once all members answer, so an ordinary start could not continue.
        let unheard = rig.running().into_iter().find(|it| *it != named);
        let unheard = unheard.filter(|_| !is_partly_lost && rig.one_in(2));
        return recover(rig, &member, &from, unheard);
    }

    let reason = rig.node_refuses(machine, &format!("{RECOVER} --wait {wait_s} {from}"));
    assert!(
        reason.contains("policy"),
        "not refused for the policy: {reason}"
    );
    takes_no_part(rig, machine);
    // A lone notary could not be replaced. `members::replace` covers the others.
    rig.wipe(machine);
    fs::rename(disk, data).unwrap();
    rig.start_absent();
    rig.check("the policy forbids a recovery, and the disk is found again");
}

/// Recovers a member, after a first attempt during which the node `unheard` is stopped.
fn recover(rig: &mut Operator, member: &Member, from: &str, unheard: Option<u64>) {
    let machine = member.machine;
    if let Some(other) = unheard {
        eprintln!("      a first attempt does not hear node {other}");
        rig.stop(other);
        rig.node_refuses(machine, &format!("{RECOVER} --wait 2 {from}"));
        rig.serve(other);
    }
    // An ordinary start continues a recovery, too.
    if unheard.is_some() && rig.one_in(2) {
        rig.serve(machine);
    } else {
        rig.recover(machine, from);
    }
    let (id, height) = (member.keys.raft_id, rig.oracle.height());
    rig.check(&format!("it recovers as member {id}"));
    // With five members, certificates do not show that.
    for other in rig.running().into_iter().filter(|it| *it != machine) {
        rig.status_says(other, &format!("that {id} cosigns again"), |status| {
            let mut peers = status.peers.iter();
            peers.any(|it| it.raft_id == id && it.cosigned_height > height)
        });
    }
}

/// Starts a node that has forgotten its votes, and stops it again.
fn takes_no_part(rig: &mut Operator, machine: u64) {
    eprintln!("      it is started without a recovery");
    // After a change of members, it may not know enough keys to get an answer.
    let may_wait = rig.json("checkpoint show")["epoch"] != 0;
    rig.serve(machine);
    rig.status_says(machine, "that it takes no part", |it| {
        !it.stopped.is_empty() || (may_wait && it.raft_state == "asking")
    });
    rig.stop(machine);
}
