//! Nodes that switch to their next keys, find their numbers and recover, without an edit of their settings.

use std::fs;

use cairn_testnet::{Operator, until};

use super::{ACTIVATE, LAST_SIGNS, RECOVER, TOO_FEW_RUN, says, with_members};

const SWITCHES: &str = "switching to the next keys";

/// Makes new keys for member `n` in the folder `new-n`, and has all offices but the last sign their rotation.
fn propose_rotation(rig: &Operator, n: u64, keys: &str) {
    rig.ok(&format!(
        "member rekey {n}/member.card --replace {keys} --out new-{n}"
    ));
    rig.propose(&format!("--rotate new-{n}/member.card"));
}

/// Copies the node keys of the folder `from` into the folder `to`.
fn copy_keys(rig: &Operator, from: &str, to: &str) {
    fs::create_dir_all(rig.path(to)).unwrap();
    for name in ["network.key", "cosign.key"] {
        let (from, to) = (format!("{from}/node/keys/{name}"), rig.path(to).join(name));
        if rig.path(&from).exists() {
            let _ = fs::remove_file(&to);
            fs::copy(rig.path(&from), to).unwrap();
        }
    }
}

fn install_next(rig: &Operator, n: u64) {
    copy_keys(rig, &format!("new-{n}"), &format!("{n}/node/keys/next"));
}

/// Runs the command with which `check` says to finish the rotation.
fn replace_old_keys(rig: &Operator, n: u64) {
    says(&rig.node(n, "check"), "cairn-node install --finish");
    rig.node_ok(n, "install --finish");
    let checked = rig.node(n, "check");
    assert!(
        checked.contains("are consistent") && !checked.contains("next keys"),
        "{checked}"
    );
}

#[track_caller]
fn check_and_start_refuse(rig: &Operator, n: u64, flags: &str, reason: &str) {
    for command in ["check", "run"] {
        let said = rig.node(n, &format!("{command} {flags}"));
        assert!(said.contains(reason), "{command}: {said}");
    }
}

/// With three of three, every receipt has the cosignature of each member's listed key.
#[test]
fn three_of_three_rotate_their_keys_without_a_restart_and_one_recovers_alone() {
    let mut rig = with_members(3);
    copy_keys(&rig, "1", "old/node/keys");

    // Keys that are installed early are not used early.
    propose_rotation(&rig, 1, "network,cosign");
    install_next(&rig, 1);
    rig.kill(1);
    rig.start(1);
    rig.record();
    rig.ok_after(TOO_FEW_RUN, LAST_SIGNS);
    until(SWITCHES, || rig.log(1));
    until("200 OK", || rig.readiness(1));
    rig.record();
    replace_old_keys(&rig, 1);
    rig.kill(1);
    let old = "--network-key old/node/keys/network.key --cosign-key old/node/keys/cosign.key";
    check_and_start_refuse(&rig, 1, old, "replaced the keys of member 1");
    rig.start(1);
    until("200 OK", || rig.readiness(1));

    // Other keys than the listed ones are never used, and the right ones may come late.
    propose_rotation(&rig, 2, "network,cosign");
    rig.ok("member rekey 2/member.card --out other");
    copy_keys(&rig, "other", "2/node/keys/next");
    rig.ok_after(TOO_FEW_RUN, LAST_SIGNS);
    until("keys replaced", || {
        rig.node_json(2, "status")["standing"].to_string()
    });
    rig.kill(2);
    assert!(!rig.log(2).contains(SWITCHES));
    check_and_start_refuse(&rig, 2, "", "replaced the keys of member 2");
    install_next(&rig, 2);
    rig.start(2);
    rig.record();
    rig.kill(2);
    rig.start(2);
    rig.record();
    assert_eq!(rig.log(2).matches(SWITCHES).count(), 1);

    // The genesis has no key with which member 3 reaches anybody.
    rig.wipe(3);
    let alone = rig.node(3, &format!("{RECOVER} --wait 1"));
    says(&alone, "add --node");
    let node = rig.ports(1).grpc;
    says(
        &rig.recover(3, &format!("--node {node}")),
        "start the node as usual",
    );
    rig.record();

    // It loses its Raft log, and the rotation of its keys waits for it.
    propose_rotation(&rig, 3, "network,cosign");
    rig.kill(3);
    fs::remove_dir_all(rig.path("3/node/data/raft")).unwrap();
    until("NOT_CERTIFIED", || {
        let submitted = rig.cairn(&format!("{LAST_SIGNS} --timeout 2 -o json"));
        crate::printed(&submitted)
    });
    until("3", || {
        rig.node_json(1, "status")["waiting_epoch"].to_string()
    });
    rig.kill(2);
    let waits = rig.node(3, &format!("{RECOVER} --wait 1"));
    says(&waits, "member 2 has not responded");
    assert!(!rig.path("3/node/data/old").exists());
    rig.start(2);
    let recovered = rig.node(3, &format!("{RECOVER} --wait 90"));
    assert!(
        recovered.contains("install the new key files") && !recovered.contains("as usual"),
        "{recovered}"
    );
    assert!(rig.path("3/node/data/old/ledger").exists());
    install_next(&rig, 3);
    rig.start(3);
    rig.record();

    // The genesis now has none of the keys in use, and a lost disk must not look like wrong keys.
    replace_old_keys(&rig, 3);
    rig.kill(3);
    rig.wipe(3);
    assert_eq!(rig.node_json(3, "doctor")["cause"], "data-lost");
}

mod extended {
    use super::*;

    /// Guarded by `three_of_three_rotate_their_keys_without_a_restart_and_one_recovers_alone`.
    #[test]
    fn a_node_finds_its_keys_and_its_number_after_a_stop_a_repair_and_a_replacement() {
        let mut rig = with_members(4);
        rig.backup(4);

        // The node is stopped throughout the rotation, and later gets a state from before it.
        propose_rotation(&rig, 4, "cosign");
        rig.kill(4);
        rig.ok(LAST_SIGNS);
        // Only the other members know which of these keys would start.
        copy_keys(&rig, "4", "old/node/keys");
        rig.ok("member rekey 4/member.card --replace cosign --out other");
        for (keys, is_refused) in [("new-4", false), ("other", true), ("old", false)] {
            copy_keys(&rig, keys, "4/node/keys");
            let said = rig.node(4, "status");
            assert_eq!(said.contains("cannot start"), is_refused, "{keys}: {said}");
        }
        install_next(&rig, 4);
        rig.start(4);
        until(SWITCHES, || rig.log(4));
        until("200 OK", || rig.readiness(4));
        replace_old_keys(&rig, 4);
        rig.kill(4);
        let repaired = rig.node(4, "repair --from backups");
        says(&repaired, "member 4 has the ledger");
        rig.start(4);
        rig.kill(2);
        rig.record();
        rig.start(2);

        // With an empty folder, it finds its number, and that it must not take part.
        rig.wipe(4);
        check_and_start_refuse(&rig, 4, "", "its data disk is not mounted");
        assert!(!rig.path("4/node/data").exists());
        // The policy forbids a recovery, and doctor knows that before and after an attempt.
        says(&rig.node(4, "doctor"), "--replace 4");
        says(&rig.node(4, RECOVER), "cannot return safely");
        says(&rig.node_refuses(4, "doctor"), "--replace 4");
        rig.wipe(4);

        // Its successor has the same settings, and restores a backup before the members know it.
        rig.ok("member rekey new-4/member.card --out new");
        copy_keys(&rig, "new", "4/node/keys");
        let restored = rig.node(4, "restore --from backups");
        says(&restored, "has the ledger");
        let early = rig.node(4, "run");
        says(&early, "lists no member with the key");
        rig.propose("--remove 4 --card new/member.card --no-prepare");
        let replaced = rig.ok_after(TOO_FEW_RUN, LAST_SIGNS);
        says(&replaced, "If the new node runs on the same machine");
        rig.start(4);
        until("200 OK", || rig.readiness(4));
        assert_eq!(rig.node_json(4, "status")["raft_id"], 5);

        // The node of a prepared change learns its number from the members.
        rig.init(5, "");
        fs::copy(rig.path("genesis.bin"), rig.path("5/node/genesis.bin")).unwrap();
        rig.propose("--remove 2 --card 5/member.card --prepare");
        rig.ok_after(TOO_FEW_RUN, LAST_SIGNS);
        until("member     6", || rig.node(5, "check"));
        rig.start(5);
        rig.ok_after("has not caught up", ACTIVATE);
        until(": stop it", || rig.node(2, "status"));
        rig.kill(2);
        // Both new nodes have to cosign.
        rig.kill(3);
        rig.record();
    }
}
