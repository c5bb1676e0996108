//! Three institutions, of which one is down or has lost its disk.

use std::fs;

use super::site::{Site, get, until};

const RECOVER: &str = "recover --old-node-is-off";
const RESUME: &str = "resume --disk-not-restored";

fn height(site: &Site, n: usize, key: &str) -> u64 {
    site.node_json(n, "status")[key].as_u64().unwrap_or(0)
}

/// Three members with certified blocks after their snapshot. Member 3 is down, and an entry waits for it.
/// Returns the certified height.
fn outage() -> (Site, u64) {
    let mut site = Site::with_members(3);
    for n in [1, 2] {
        until("compacted", || site.node(n, "compact"));
    }
    site.record();
    site.record();
    site.kill(3);
    let certified = height(&site, 1, "certified_height");
    fs::write(site.path("waits"), "waits").unwrap();
    until("true", || {
        site.refused("evidence record --key 1/office.key --file waits --title Waits --timeout 2");
        (height(&site, 1, "applied_height") > certified).to_string()
    });
    (site, certified)
}

fn back_up(site: &Site, n: usize) {
    fs::create_dir_all(site.path("backups")).unwrap();
    let made = site.node(n, "backup --to backups");
    assert!(made.contains("read back and compared"), "{made}");
}

fn wipe(site: &Site, n: usize) {
    fs::remove_dir_all(site.path(&format!("{n}/node/data"))).unwrap();
}

#[test]
fn a_node_that_starts_alone_serves_its_newest_certified_block() {
    let (mut site, certified) = outage();
    site.kill(2);
    site.kill(1);
    site.start(1);
    until("200 OK", || site.readiness(1));
    site.ok("evidence show --file document");
    let shown = site.cairn("checkpoint show -o json").stdout;
    let shown: serde_json::Value = serde_json::from_slice(&shown).unwrap();
    assert_eq!(shown["height"], certified, "{shown}");

    site.start(2);
    site.start(3);
    site.record();
    // The rebuilt state is gone.
    until("[\"0\", \"current\", \"kept\"]", || {
        let files = fs::read_dir(site.path("1/node/data/ledger")).unwrap();
        let mut names: Vec<_> = files.map(|file| file.unwrap().file_name()).collect();
        names.sort();
        format!("{names:?}")
    });
}

#[test]
fn status_probe_and_metrics_say_that_nothing_is_certified() {
    let mut site = Site::with_members(3);
    let address = site.ports(1).metrics;
    site.kill(1);
    site.start_with(1, &format!("--metrics {address}"));
    site.record();
    site.kill(3);
    let lost = "2 members with 2 roles can cosign, a certificate needs 3 with 2 roles, nothing is certified";
    until(&format!("ready for reads: {lost}"), || site.readiness(1));
    until(&format!("{lost}: bring back"), || site.node(1, "status"));
    for metric in [
        "answering_cosigners 2",
        "needed_cosigners 3",
        "answering_roles 2",
        "needed_roles 2",
    ] {
        until(&format!("cairn_{metric}\n"), || get(address, "/metrics"));
    }
}

#[test]
fn no_activation_keeps_an_absent_member_from_recovering() {
    const ACTIVATE: &str = "member activate --key 1/office.key";
    let mut site = Site::with_members(3);
    site.init(4, "--join");
    site.propose("--card 4/member.card --prepare");
    site.ok("entry sign change.draft --key 3/office.key --yes --submit");
    site.start(4);
    until("cairn member activate", || site.node(4, "status"));
    site.kill(3);
    wipe(&site, 3);
    for n in [1, 2] {
        until("nothing is certified", || site.node(n, "status"));
    }
    until("from recovering a lost disk", || site.refused(ACTIVATE));

    let recovered = site.node(3, &format!("{RECOVER} --wait 90"));
    assert!(
        recovered.contains("may vote and cosign again"),
        "{recovered}"
    );
    site.start(3);
    site.record();
    until("exit status: 0", || site.cairn(ACTIVATE).status.to_string());
    site.record();
}

#[test]
fn two_of_three_go_on_by_their_operators_word_but_do_not_recover() {
    let mut site = Site::with_plan(3, "[policy]\nthreshold = 2\ndetect_only = true");
    until("true", || {
        (height(&site, 2, "certified_height") > 0).to_string()
    });
    site.kill(3);
    site.kill(2);
    site.start(2);
    until(RESUME, || site.node(2, "status"));
    assert!(!site.node_succeeds(2, "resume"), "the statement is missing");
    let resumed = site.node(2, RESUME);
    assert!(resumed.contains("keeps asking member 3"), "{resumed}");
    site.record();
    site.start(3);
    until("nothing to do", || site.node(2, RESUME));

    site.kill(3);
    wipe(&site, 3);
    let refused = site.node(3, &format!("{RECOVER} --wait 90"));
    assert!(refused.contains("cannot return safely"), "{refused}");
}

/// These check that no data are lost, so they get no second attempt.
mod faults {
    use super::*;

    #[test]
    fn a_backup_has_the_newest_certified_block() {
        let (site, certified) = outage();
        back_up(&site, 1);
        let verified = site.node(1, "backups --from backups --verify");
        assert!(
            verified.contains(&format!("height {certified} is intact")),
            "{certified}: {verified}"
        );
    }

    #[test]
    fn an_operator_brings_a_member_back_alone_after_a_lost_disk() {
        let (mut site, _) = outage();
        let refused = site.node(3, RECOVER);
        assert!(refused.contains("so they were kept"), "{refused}");
        wipe(&site, 3);
        site.start(3);
        until("older than what it signed", || site.node(3, "status"));
        site.kill(3);
        assert!(
            !site.node_succeeds(3, "recover"),
            "the confirmation is missing"
        );

        site.kill(2);
        let waits = site.node(3, &format!("{RECOVER} --wait 2"));
        assert!(waits.contains("member 2 has not answered"), "{waits}");
        site.start(2);
        for from in ["", "--from backups"] {
            let recovered = site.node(3, &format!("{RECOVER} --wait 90 {from}"));
            assert!(
                recovered.contains("may vote and cosign again"),
                "{recovered}"
            );
            assert_eq!(recovered.contains("backup     of block"), !from.is_empty());
            site.start(3);
            site.record();
            let lookup = format!("evidence show --file waits --node {}", site.ports(3).grpc);
            until("exit status: 0", || site.cairn(&lookup).status.to_string());
            back_up(&site, 3);
            site.kill(3);
            wipe(&site, 3);
        }
    }
}
