//! Nodes that switch to their next keys, find their numbers and recover, without an edit of their settings.

use std::fs;
use std::process::Command;

use super::site::{Site, until};

const LAST_SIGNS: &str = "entry sign change.draft --key 3/office.key --yes --submit";
const RECOVER: &str = "recover --old-node-is-off";
const SWITCHES: &str = "switching to the next keys";

/// Makes new keys for member `n` in the folder `new-n`, and has all offices but the last sign their rotation.
fn propose_rotation(site: &Site, n: usize, keys: &str) {
    site.ok(&format!(
        "member rekey {n}/member.card --replace {keys} --out new-{n}"
    ));
    site.propose(&format!("--rotate new-{n}/member.card"));
}

/// Copies the node keys of the folder `from` into the folder `to`.
fn copy_keys(site: &Site, from: &str, to: &str) {
    fs::create_dir_all(site.path(to)).unwrap();
    for name in ["network.key", "cosign.key"] {
        let (from, to) = (format!("{from}/node/keys/{name}"), site.path(to).join(name));
        if site.path(&from).exists() {
            let _ = fs::remove_file(&to);
            fs::copy(site.path(&from), to).unwrap();
        }
    }
}

fn install_next(site: &Site, n: usize) {
    copy_keys(site, &format!("new-{n}"), &format!("{n}/node/keys/next"));
}

/// Runs the command with which `check` says to finish the rotation.
fn replace_old_keys(site: &Site, n: usize) {
    let warning = site.node(n, "check");
    let (_, command) = warning.split_once("Run as root: ").expect(&warning);
    let command = command.lines().next().unwrap();
    let status = Command::new("sh").args(["-c", command]).status();
    assert!(status.unwrap().success(), "{command}");
    let checked = site.node(n, "check");
    assert!(
        checked.contains("fit together") && !checked.contains("next keys"),
        "{checked}"
    );
}

#[track_caller]
fn check_and_start_refuse(site: &Site, n: usize, flags: &str, reason: &str) {
    for command in ["check", "run"] {
        let said = site.node(n, &format!("{command} {flags}"));
        assert!(said.contains(reason), "{command}: {said}");
    }
}

/// With three of three, every receipt has the cosignature of each member's listed key.
#[test]
fn three_of_three_rotate_their_keys_without_a_restart_and_one_recovers_alone() {
    let mut site = Site::with_members(3);
    copy_keys(&site, "1", "old/node/keys");

    // Keys that are installed early are not used early.
    propose_rotation(&site, 1, "network,cosign");
    install_next(&site, 1);
    site.kill(1);
    site.start(1);
    site.record();
    site.ok_after_restart(LAST_SIGNS);
    until(SWITCHES, || site.log(1));
    until("200 OK", || site.readiness(1));
    site.record();
    replace_old_keys(&site, 1);
    site.kill(1);
    let old = "--network-key old/node/keys/network.key --cosign-key old/node/keys/cosign.key";
    check_and_start_refuse(&site, 1, old, "replaced the keys of member 1");
    site.start(1);
    until("200 OK", || site.readiness(1));

    // Other keys than the listed ones are never used, and the right ones may come late.
    propose_rotation(&site, 2, "network,cosign");
    site.ok("member rekey 2/member.card --out other");
    copy_keys(&site, "other", "2/node/keys/next");
    site.ok_after_restart(LAST_SIGNS);
    until("keys replaced", || {
        site.node_json(2, "status")["standing"].to_string()
    });
    site.kill(2);
    assert!(!site.log(2).contains(SWITCHES));
    check_and_start_refuse(&site, 2, "", "replaced the keys of member 2");
    install_next(&site, 2);
    site.start(2);
    site.record();
    site.kill(2);
    site.start(2);
    site.record();
    assert_eq!(site.log(2).matches(SWITCHES).count(), 1);

    // The genesis has no key with which member 3 reaches anybody.
    site.kill(3);
    fs::remove_dir_all(site.path("3/node/data")).unwrap();
    let alone = site.node(3, &format!("{RECOVER} --wait 1"));
    assert!(alone.contains("add --node"), "{alone}");
    let node = site.ports(1).grpc;
    let recovered = site.node(3, &format!("{RECOVER} --wait 90 --node {node}"));
    assert!(recovered.contains("start the node as usual"), "{recovered}");
    site.start(3);
    site.record();

    // It loses its Raft log, and the rotation of its keys waits for it.
    propose_rotation(&site, 3, "network,cosign");
    site.kill(3);
    fs::remove_dir_all(site.path("3/node/data/raft")).unwrap();
    until("NOT_CERTIFIED", || {
        let submitted = site.cairn(&format!("{LAST_SIGNS} --timeout 2 -o json"));
        crate::printed(&submitted)
    });
    until("3", || {
        site.node_json(1, "status")["waiting_epoch"].to_string()
    });
    site.kill(2);
    let waits = site.node(3, &format!("{RECOVER} --wait 1"));
    assert!(waits.contains("member 2 has not answered"), "{waits}");
    assert!(!site.path("3/node/data/old").exists());
    site.start(2);
    let recovered = site.node(3, &format!("{RECOVER} --wait 90"));
    assert!(
        recovered.contains("install the new key files") && !recovered.contains("as usual"),
        "{recovered}"
    );
    assert!(site.path("3/node/data/old/ledger").exists());
    install_next(&site, 3);
    site.start(3);
    site.record();
}

#[test]
fn a_node_finds_its_keys_and_its_number_after_a_stop_a_repair_and_a_replacement() {
    let mut site = Site::with_members(4);
    fs::create_dir(site.path("backups")).unwrap();
    assert!(site.node_succeeds(4, "backup --to backups"));

    // The node is stopped throughout the rotation, and later gets a state from before it.
    propose_rotation(&site, 4, "cosign");
    site.kill(4);
    site.ok(LAST_SIGNS);
    // Only the other members know which of these keys would start.
    copy_keys(&site, "4", "old/node/keys");
    site.ok("member rekey 4/member.card --replace cosign --out other");
    for (keys, is_refused) in [("new-4", false), ("other", true), ("old", false)] {
        copy_keys(&site, keys, "4/node/keys");
        let said = site.node(4, "status");
        assert_eq!(said.contains("cannot start"), is_refused, "{keys}: {said}");
    }
    install_next(&site, 4);
    site.start(4);
    until(SWITCHES, || site.log(4));
    until("200 OK", || site.readiness(4));
    replace_old_keys(&site, 4);
    site.kill(4);
    let repaired = site.node(4, "repair --from backups");
    assert!(repaired.contains("member 4 has the ledger"), "{repaired}");
    site.start(4);
    site.kill(2);
    site.record();
    site.start(2);

    // With an empty folder, it finds its number, and that it must not take part.
    site.kill(4);
    fs::remove_dir_all(site.path("4/node/data")).unwrap();
    check_and_start_refuse(&site, 4, "", "its data disk is not mounted");
    assert!(!site.path("4/node/data").exists());

    // Its successor has the same settings, and restores a backup before the members know it.
    site.ok("member rekey new-4/member.card --out new");
    copy_keys(&site, "new", "4/node/keys");
    let restored = site.node(4, "restore --from backups");
    assert!(restored.contains("has the ledger"), "{restored}");
    let early = site.node(4, "run");
    assert!(early.contains("lists no member with the key"), "{early}");
    site.propose("--remove 4 --card new/member.card");
    site.ok_after_restart(LAST_SIGNS);
    site.start(4);
    until("200 OK", || site.readiness(4));
    assert_eq!(site.node_json(4, "status")["raft_id"], 5);

    // The node of a prepared change learns its number from the members.
    site.init(5, "");
    fs::copy(site.path("genesis.bin"), site.path("5/node/genesis.bin")).unwrap();
    site.propose("--remove 2 --card 5/member.card --prepare");
    site.ok_after_restart(LAST_SIGNS);
    until("member     6", || site.node(5, "check"));
    site.start(5);
    site.ok_after("has not caught up", "member activate --key 1/office.key");
    until(": stop it", || site.node(2, "status"));
    site.kill(2);
    // Both new nodes have to cosign.
    site.kill(3);
    site.record();
}
