//! Stops, moves and repairs nodes, and switches to the next edition.

use std::fs;

use cairn_ledger::chain::NEWEST_RULES;

use crate::harness::operator::{BACKUPS, Operator};

/// The writers must not reach the first block of an edition before its change is submitted.
const BLOCKS_AHEAD: u64 = 200;
/// On a busy machine, the distance is doubled up to this.
const MAX_AHEAD: u64 = 1_600;

pub(super) fn stop_node(rig: &mut Operator) {
    let member = rig.any(&rig.members);
    rig.stop(member.machine);
    rig.check(&format!("{} stops its node", member.name));
}

/// Moves a node with its data to another machine, and records the address.
pub(super) fn move_node(rig: &mut Operator) {
    let (member, to) = (rig.any(&rig.members), rig.spare_machine());
    rig.stop(member.machine);
    rig.install(to, &member.keys);
    fs::rename(
        rig.layout.node_data(member.machine),
        rig.layout.node_data(to),
    )
    .unwrap();
    let moved = rig.member_mut(member.machine);
    (moved.machine, moved.is_in_genesis) = (to, false);
    rig.start_absent();
    rig.check(&format!("{} moves to machine {to}", member.name));
    rig.change(&format!(
        "--move {}={}",
        member.keys.raft_id,
        rig.ports(to).peers
    ));
    rig.check("its address is recorded");
}

pub(super) fn repair(rig: &mut Operator) {
    let member = rig.any(&rig.members);
    rig.repair(member.machine);
    if rig.one_in(2) {
        rig.node(member.machine, &format!("repair --from {BACKUPS}"));
    }
    rig.start_absent();
    rig.check(&format!("{} repairs its state", member.name));
}

pub(super) fn edition(rig: &Operator) -> u32 {
    rig.status(rig.running()[0]).rules_version
}

pub(super) fn switch_edition(rig: &mut Operator) {
    let (old, mut ahead) = (edition(rig), BLOCKS_AHEAD);
    if old == NEWEST_RULES {
        return;
    }
    let from_height = loop {
        let height = rig.oracle.height() + ahead;
        match rig.decide(&format!("rules propose --from-height {height}")) {
            Ok(_) => break height,
            // The writers were faster than the offices.
            Err(_) if rig.oracle.height() + ahead / 4 > height && ahead < MAX_AHEAD => ahead *= 2,
            Err(refusal) => panic!("the next edition was refused: {refusal:?}"),
        }
    };
    while rig.oracle.height() < from_height {
        rig.certify_entry();
    }
    rig.status_says(rig.running()[0], "the next edition", |it| {
        it.rules_version > old
    });
    rig.check(&format!("the ledger switches to edition {}", edition(rig)));
}
