//! Damage in tables and backups, and backups across a restart.

use std::fs;
use std::path::{Path, PathBuf};

use super::site::{Site, until};

fn files(folder: &Path) -> Vec<PathBuf> {
    let mut files = Vec::from_iter(fs::read_dir(folder).unwrap().map(|it| it.unwrap().path()));
    files.sort();
    files
}

fn flip(path: &Path) {
    let mut bytes = fs::read(path).unwrap();
    bytes.iter_mut().take(1).for_each(|byte| *byte ^= 1);
    std::io::Write::write_all(
        &mut fs::File::options().write(true).open(path).unwrap(),
        &bytes,
    )
    .unwrap();
}

#[track_caller]
fn says(text: &str, expected: &str) {
    assert!(text.contains(expected), "no \"{expected}\" in:\n{text}");
}

#[test]
fn damage_is_noticed_and_never_makes_a_backup_that_cannot_be_restored() {
    let mut site = Site::with_members(3);
    // Otherwise the damage would soon be gone.
    let settings = site.path("1/node/node.toml");
    let text = fs::read_to_string(&settings).unwrap();
    fs::write(settings, format!("auto_repair = false\n{text}")).unwrap();
    site.kill(1);
    site.start(1);
    site.record();
    fs::create_dir(site.path("place")).unwrap();
    let (backup, verify) = (
        "backup --to place --keep 1",
        "backups --from place --verify",
    );
    assert!(site.node_succeeds(1, backup));
    let own = files(&site.path("place"))[0].join("member-1");
    files(&own.join("files")).iter().for_each(|it| flip(it));
    says(&site.node(1, verify), "is damaged");
    site.record();
    says(&site.node(1, backup), "is copied again");
    says(&site.node(1, verify), "is intact");

    // An intact backup does not hide a damaged one after it.
    let manifest = own.join("backups/00000000000000000099.json");
    fs::write(&manifest, "{").unwrap();
    assert!(!site.node_succeeds(1, verify));
    fs::remove_file(manifest).unwrap();

    // What a killed verification and a killed backup leave.
    let (copy, orphan) = (
        site.path("1/node/data/restoring"),
        own.join("files").join("0".repeat(64)),
    );
    fs::create_dir(&copy).unwrap();
    assert!(site.node_succeeds(1, "purge-erased") && !copy.exists());
    fs::write(&orphan, "a body").unwrap();
    assert!(site.node_succeeds(1, "backup --to place") && !orphan.exists());

    site.record();
    assert!(site.node_succeeds(1, "compact"));
    let tables = files(&site.path("1/node/data/ledger/0"));
    let table = tables
        .iter()
        .rfind(|it| it.extension().is_some_and(|it| it == "sst"))
        .unwrap();
    let before = files(&own.join("backups"));
    flip(table);
    assert!(!site.node_succeeds(1, backup));
    assert_eq!(files(&own.join("backups")), before);
    says(&site.node(1, verify), "is intact");
    until(".sst is damaged", || site.node(1, "status"));
    says(&site.node(1, "doctor"), ".sst is damaged");
    site.kill(1);
    says(&site.node(1, "fsck"), "the state is damaged");
}

#[test]
fn backups_that_a_restart_abandons_are_named_skipped_and_pruned() {
    let mut site = Site::with_members(3);
    fs::create_dir(site.path("place")).unwrap();
    assert!(site.node_succeeds(1, "backup --to place"));
    for n in 1..=3 {
        site.ok(&format!("member rekey {n}/member.card --out new-{n}"));
    }
    let cards = "--card new-1/member.card --card new-2/member.card --card new-3/member.card";
    says(
        &site.ok(&format!(
            "member recover {cards} --key 1/office.key --out restart.draft"
        )),
        "red codes turn green",
    );

    let decide = |flags: &str| {
        site.propose(flags);
        site.ok("entry sign change.draft --key 3/office.key --yes --submit");
    };
    decide(&format!(
        "--move 2=localhost:{}",
        site.ports(2).peers.port()
    ));
    site.ok("member rekey 3/member.card --replace office --out later");
    decide("--rotate later/member.card");
    (0..8).for_each(|_| site.record());
    assert!(site.node_succeeds(1, "backup --to place"));
    fs::create_dir(site.path("without-base")).unwrap();
    assert!(site.node_succeeds(1, "backup --to without-base"));
    says(
        &site.node(1, "backups --from without-base --restart restart.draft"),
        "would be lost",
    );
    site.ok("trust export --out old.trust");
    says(
        &site.refused("entry sign restart.draft --key later/office.key --yes"),
        "the one of that time",
    );
    site.ok("entry sign restart.draft --key 2/office.key --yes");
    let signed = site.ok("entry sign restart.draft --key 3/office.key --yes");
    says(&signed, "would drop");
    says(&signed, ": complete");

    let new = |n: usize| {
        format!(
            "--raft-id {} --data new-{n}/data --network-key new-{n}/node/keys/network.key --cosign-key new-{n}/node/keys/cosign.key",
            n + 3
        )
    };
    (1..=3).for_each(|n| site.kill(n));
    for n in 1..=3 {
        let restore = format!("restore --from place --restart restart.draft {}", new(n));
        says(&site.node(n, &restore), "would be lost");
        says(
            &site.node(n, &format!("{restore} --leave-newer")),
            "have to be repeated",
        );
        site.start_with(n, &new(n));
    }
    site.record();
    site.ok("trust export --out new.trust");
    says(
        &site.refused("trust update new.trust --trust old.trust"),
        "was restarted",
    );
    let first = |line: &str| site.node(1, &format!("{line} {}", new(1)));
    says(&first("status"), "have to be repeated");
    // Only its own data folder shows the restart so far.
    says(&first("backups --from place"), "abandoned");
    first("backup --to place");
    let ledger = files(&site.path("place")).remove(0);
    site.ok("member rekey 3/member.card --out new-9");
    for data in ["with-epochs", "as-an-earlier-release-wrote-it"] {
        let flags = format!(
            "--raft-id 9 --data {data} --network-key new-9/node/keys/network.key --cosign-key new-9/node/keys/cosign.key"
        );
        let restored = site.node(3, &format!("restore --from place {flags}"));
        says(&restored, "by member 1: abandoned");
        says(&restored, "member 9 has the ledger");
        files(&ledger)
            .iter()
            .for_each(|it| drop(fs::remove_file(it.join("epochs"))));
    }
    let kept = first("backup --to place --keep 1");
    assert_eq!(files(&ledger.join("member-1/backups")).len(), 2, "{kept}");
    says(&kept, "2 backups of this institution's former numbers stay");
    // Another institution's backups stay, and those of the own former number go.
    says(
        &site.node(
            2,
            &format!("backup --to place --keep 1 --include-former {}", new(2)),
        ),
        "removed    0 older",
    );
    first("backup --to place --keep 1 --include-former");
    assert_eq!(files(&ledger.join("member-1/files")), Vec::<PathBuf>::new());
    says(&first("backups --from place --verify"), "is intact");
}
