//! Changes of members, also while nodes are down, and what the nodes that leave say.

use std::{fs, thread};

use super::site::{Site, until};
use crate::printed;

const LAST_SIGNS: &str = "entry sign change.draft --key 3/office.key --yes --submit";

#[test]
fn one_member_is_replaced_while_another_is_down_and_a_mistake_is_taken_back() {
    let mut site = Site::with_members(4);
    site.kill(4);
    let read = until("Member-4 (4) has not cosigned lately", || {
        site.propose("--remove 3")
    });
    assert!(
        read.contains("3  Member-3 leaves") && read.contains("would stop"),
        "{read}"
    );
    for line in ["member diff change.draft", "entry check change.draft"] {
        assert!(site.ok(line).contains("would stop"), "{line}");
    }
    // The signed draft can be submitted again.
    for _ in 0..2 {
        let refused = site.refused(LAST_SIGNS);
        assert!(refused.contains("too few of them would run"), "{refused}");
    }
    site.record();

    // The node of the first candidate never starts.
    site.init(5, "--join");
    site.propose("--remove 3 --card 5/member.card --prepare");
    site.ok(LAST_SIGNS);
    assert!(site.ok("member show").contains("Member-5 has raft_id 5"));
    let refused = site.refused("member activate --key 1/office.key");
    assert!(refused.contains("has not caught up"), "{refused}");
    site.ok("member withdraw --key 2/office.key");
    assert!(
        site.refused("member activate --key 1/office.key")
            .contains("no change")
    );

    site.init(6, "--join");
    let read = site.propose("--remove 3 --card 6/member.card --prepare");
    assert!(!read.contains("would stop"), "{read}");
    site.ok(LAST_SIGNS);
    site.start_with(6, "--raft-id 5 --data mistaken");
    until("set raft_id = 6", || site.node(6, "status --data mistaken"));
    let refused = site.refused("member activate --key 1/office.key");
    assert!(refused.contains("has not caught up"), "{refused}");
    site.kill(6);
    // A node that does not vote yet may begin again.
    site.start_with(6, "--data first");
    until("cairn member activate", || {
        site.node(6, "status --data first")
    });
    site.kill(6);
    site.start(6);
    until("cairn member activate", || site.node(6, "status"));
    assert!(site.readiness(6).contains("503"));
    let activated = site.ok_after("has not caught up", "member activate --key 2/office.key");
    assert!(activated.contains("Member-6 comes in"), "{activated}");
    let advice = until(": stop it", || site.node(3, "status"));
    assert!(
        !advice.contains("are down") && !advice.contains("join"),
        "{advice}"
    );
    let height = &site.node_json(3, "status")["standing_height"];
    let removed = format!("the members removed this node in block {height}");
    let readiness = site.readiness(3);
    assert!(
        readiness.contains("503") && readiness.contains(&removed),
        "{readiness}"
    );
    site.kill(3);
    site.record();
    until("200 OK", || site.readiness(6));
    site.start(4);
    until("200 OK", || site.readiness(4));
}

#[test]
fn a_node_learns_that_it_was_removed_while_it_was_stopped_or_that_its_keys_were_replaced() {
    let mut site = Site::with_members(4);
    site.kill(4);
    site.propose("--remove 4");
    site.ok(LAST_SIGNS);
    site.start(4);
    until("the members removed this node in block", || {
        site.readiness(4)
    });
    until(": stop it", || site.node(4, "status"));

    site.ok("member rekey 3/member.card --out new");
    let read = site.propose("--rotate new/member.card");
    assert!(
        read.contains("gets another cosigning key, peer id"),
        "{read}"
    );
    site.ok(LAST_SIGNS);
    until("once the new ones are installed", || site.node(3, "status"));
    assert!(site.readiness(3).contains("503"));
    site.kill(3);
    for key in ["network", "cosign"] {
        let path = |folder: &str| site.path(&format!("{folder}/node/keys/{key}.key"));
        fs::rename(path("new"), path("3")).unwrap();
    }
    site.start(3);
    // All three have to cosign.
    site.record();

    // A fourth member joins with the settings that it was given, and can keep them.
    site.init(5, "--join");
    site.propose("--card 5/member.card");
    site.ok_after_restart(LAST_SIGNS);
    site.start(5);
    until("200 OK", || site.readiness(5));
    until("this node has joined", || site.log(5));
    site.kill(3);
    site.record();
}

#[test]
fn of_simultaneous_activations_one_succeeds_and_the_others_are_told_so() {
    let mut site = Site::with_members(4);
    // Three members suffice afterwards, too, so a slow node does not make the leader refuse.
    fs::write(site.path("next.toml"), "[policy]\nmin_roles = 1").unwrap();
    site.propose("--plan next.toml --prepare");
    site.ok(LAST_SIGNS);
    let activate = |n: usize| {
        let output = site.cairn(&format!("member activate --key {n}/office.key"));
        format!("{}: {}", output.status, printed(&output))
    };
    let told = thread::scope(|scope| {
        let offices = [1, 2, 3, 4].map(|n| scope.spawn(move || activate(n)));
        offices.map(|office| office.join().unwrap())
    });
    let count = |words| told.iter().filter(|text| text.contains(words)).count();
    assert_eq!(count("exit status: 0"), 1, "{told:#?}");
    // An office that starts after the certificate finds nothing to activate.
    let late = count("somebody else has activated") + count("no change of members is prepared");
    assert_eq!(late, 3, "{told:#?}");
    site.record();
}
