//! Wrong, stolen and former keys: what the procedures report is what the ledger then does.

use std::fs;

use super::site::{Site, until};

const LAST_SIGNS: &str = "entry sign change.draft --key 3/office.key --yes --submit";
const ACTIVATE: &str = "member activate --key 1/office.key";

fn install(site: &Site, key: &str, from: &str, node: usize) {
    let path = |folder: &str| site.path(&format!("{folder}/node/keys/{key}.key"));
    fs::remove_file(path(&node.to_string())).unwrap();
    fs::copy(path(from), path(&node.to_string())).unwrap();
}

#[test]
fn a_prepared_node_is_activated_only_with_the_keys_and_the_number_of_the_change() {
    let mut site = Site::with_members(3);
    site.init(4, "--join");
    site.ok("member rekey 4/member.card --out first");
    site.ok("member rekey 4/member.card --out second");
    install(&site, "network", "first", 4);
    install(&site, "cosign", "second", 4);
    let change = "--remove 3 --card first/member.card --prepare";
    site.propose(change);
    site.ok(LAST_SIGNS);
    site.start(4);
    until("this node's cosign_key is not the key", || {
        site.node(4, "status")
    });
    until("4, Member-4, is connected, but has not proved", || {
        site.node(1, "status")
    });
    assert!(site.refused(ACTIVATE).contains("has not proved the keys"));

    site.kill(4);
    install(&site, "cosign", "first", 4);
    site.start(4);
    until("4, Member-4, is copying the ledger", || {
        site.node(1, "status")
    });
    site.ok("member withdraw --key 2/office.key");
    site.propose(change);
    site.ok(LAST_SIGNS);
    until("set raft_id = 5", || site.node(4, "status"));
    assert!(site.refused(ACTIVATE).contains("has not proved the keys"));
    site.record();

    site.kill(4);
    site.start_with(4, "--raft-id 5 --data again");
    let made = site.ok_after("has not caught up", ACTIVATE);
    assert!(made.contains("Member-4 comes in"), "{made}");
    assert!(made.contains("the old office key of Member-3"), "{made}");
    // All three have to cosign.
    site.record();
}

#[test]
fn a_member_that_still_runs_with_its_old_cosigning_key_does_not_count_as_running() {
    let mut site = Site::with_members(4);
    site.ok("member rekey 4/member.card --replace cosign --out new");
    site.propose("--rotate new/member.card");
    site.ok(LAST_SIGNS);
    site.record();
    for n in 1..=3 {
        until("runs with another cosigning key", || site.node(n, "status"));
    }
    let followed = site.ok("audit follow --copy copy.sqlite --once");
    assert!(
        followed.contains("would not show: Member-2, Member-3, Member-4"),
        "{followed}"
    );
    site.propose("--remove 3");
    let refused = site.refused(LAST_SIGNS);
    assert!(refused.contains("too few of them would run"), "{refused}");
    site.record();
}

#[test]
fn a_rotation_ends_a_stolen_office_key_in_all_roles_and_no_card_brings_it_back() {
    let mut site = Site::with_members(4);
    fs::write(
        site.path("rule.toml"),
        "entry = \"region-rule\"\nregion = \"east\"",
    )
    .unwrap();
    let roles = |key: &str| {
        [
            format!("evidence record --key {key} --file rule.toml --title Rule"),
            format!("member propose --remove 1 --key {key} --out other.draft"),
            format!("entry draft rule.toml --key {key} --out other.draft --yes"),
            format!("inbox list --key {key}"),
        ]
    };
    let advice = site.ok("member rekey 4/member.card --replace office --out office");
    assert!(!advice.contains("the node"), "{advice}");
    let read = site.propose("--rotate office/member.card");
    assert!(
        read.contains("the old key of Member-4 signs nothing"),
        "{read}"
    );
    assert!(site.ok(LAST_SIGNS).contains("gets all its roles"));

    // The first card still has the stolen key.
    site.ok("member rekey 4/member.card --out node");
    let read = site.propose("--rotate node/member.card");
    assert!(
        read.contains("gets another cosigning key, peer id\n"),
        "{read}"
    );
    site.ok(LAST_SIGNS);
    site.record();
    for line in roles("4/office.key") {
        site.refused(&line);
    }
    for line in roles("office/office.key") {
        site.ok(&line);
    }

    let propose =
        |flags: &str| format!("member propose {flags} --key 1/office.key --out old.draft");
    let refused = site.refused(&propose("--rotate 4/member.card"));
    assert!(refused.contains("no key that is new"), "{refused}");
    site.ok("member rekey 4/member.card --replace cosign --out lost");
    let refused = site.refused(&propose("--remove 4 --card lost/member.card"));
    assert!(
        refused.contains("a former key is never used again"),
        "{refused}"
    );
    site.ok("member rekey office/member.card --replace office,cosign --out both");
    let refused = site.refused(&propose("--rotate both/member.card"));
    assert!(refused.contains("author-rekey"), "{refused}");

    // A new node for the office with its second key, which is not its id.
    site.ok("member rekey office/member.card --out replaced");
    let read = site.propose("--remove 4 --card replaced/member.card");
    assert!(!read.contains("old office key"), "{read}");
    site.propose("--remove 4");
    let can_still = "still records entries in its name, grants mandates and erases";
    assert!(site.ok(LAST_SIGNS).contains(can_still));
    assert!(site.ok("member show").contains(can_still));
}
