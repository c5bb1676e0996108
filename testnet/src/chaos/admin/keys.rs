//! Rotates the keys of nodes and offices, also from old cards, and tries to bring old keys back.

use std::fs;
use std::path::PathBuf;

use super::upkeep::edition;
use crate::harness::operator::{Member, NodeKeys, Operator};

/// From this edition on, the present members' offices are the granters, and not the founders'.
const MEMBERS_GRANT_FROM: u32 = 9;

/// The newest card of a member, or now and then an older one.
fn card(rig: &Operator, member: &Member) -> String {
    match rig.one_in(2) {
        true => rig.any(&member.cards),
        false => member.card().to_owned(),
    }
}

pub(super) fn rotate_node(rig: &mut Operator) {
    let old = rig.any(&rig.members);
    let keys = rig.any(&["network,cosign", "cosign", "network", "seed"]);
    let new = rig.rekey(&old, &card(rig, &old), keys);
    let next_files = match rig.runs(&old) && rig.one_in(2) {
        true => install_next(rig, &old.keys, &new.keys),
        false => Vec::new(),
    };
    if rig.can_spare(old.machine) && rig.one_in(4) {
        rig.stop(old.machine);
    }
    rig.rotate_to(new.clone());
    if !next_files.is_empty() {
        switches_by_itself(rig, old.machine);
        next_files.iter().try_for_each(fs::remove_file).unwrap();
        rig.start_absent();
        rig.check(&format!("{} switches to its next keys: {keys}", old.name));
        return try_old_card(rig, &new);
    }
    rig.check(&format!("{} gets new keys: {keys}", old.name));

    if new.keys != old.keys && rig.one_in(2) {
        let mut wrong = old.keys.clone();
        if keys == "network,cosign" && rig.one_in(2) {
            wrong.network.clone_from(&new.keys.network);
        }
        rig.start_as(old.machine, &wrong);
        rig.check("its node is started with an old key");
    }
    rig.start_absent();
    rig.check("its node runs with the new keys");
    try_old_card(rig, &new);
}

/// Copies the keys that are `new` into the folder `next` beside the `old` ones, and returns these copies.
fn install_next(rig: &Operator, old: &NodeKeys, new: &NodeKeys) -> Vec<PathBuf> {
    let mut copies = Vec::new();
    for (old, new) in [(&old.network, &new.network), (&old.cosign, &new.cosign)] {
        if old != new {
            let copy = rig.path(&old.replace("/node/keys/", "/node/keys/next/"));
            fs::create_dir_all(copy.parent().unwrap()).unwrap();
            fs::copy(rig.path(new), &copy).unwrap();
            copies.push(copy);
        }
    }
    copies
}

/// Waits until a node that has its old settings runs with its next keys.
fn switches_by_itself(rig: &mut Operator, machine: u64) {
    let epoch = rig.json("member show")["epoch"].to_string();
    if rig.cluster.pid(machine).is_none() {
        rig.serve(machine);
    }
    let switch = rig.layout.node_data(machine).join("key-switch");
    rig.status_says(machine, "that it has switched", |status| {
        let has_switched = fs::read_to_string(&switch).is_ok_and(|it| it.trim() == epoch);
        has_switched && status.standing == "member" && status.leader != 0
    });
}

pub(super) fn rotate_office(rig: &mut Operator) {
    let old = rig.any(&rig.members);
    let new = rig.rekey(&old, &card(rig, &old), "office");
    rig.rotate_to(new.clone());
    rig.check(&format!("{} gets a new office key", old.name));

    for role in rig.roles_of(&old.office) {
        rig.is_refused_as("SIGNER_UNKNOWN", &role);
    }
    let policy = rig.client().chain.genesis.mandate_policy.clone().unwrap();
    let is_granter = edition(rig) >= MEMBERS_GRANT_FROM
        || policy
            .granters
            .iter()
            .any(|id| hex::encode(id) == old.office_id);
    for role in rig.roles_of(&new.office) {
        match rig.attempt(&role) {
            Ok(_) => {}
            Err(refusal) if refusal.cause == "MANDATE_WRONG_GRANTER" && !is_granter => {}
            Err(refusal) => panic!("the new key lacks a role: {role}: {refusal:?}"),
        }
    }
    try_old_card(rig, &new);
}

/// Every card of a member has been used, so none may change anything.
fn try_old_card(rig: &mut Operator, member: &Member) {
    if rig.one_in(2) {
        let decided = rig.decide(&format!("member propose --rotate {}", card(rig, member)));
        assert!(decided.is_err(), "an old card was accepted");
        rig.check("an old card is refused");
    }
}
