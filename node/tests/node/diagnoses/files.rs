//! Damages every kind of file in a member's data folder, and follows `doctor` until there is a receipt.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use cairn_node::Cause;

use super::NODE;
use super::operator::Operator;
use crate::fixture::eventually;

/// Every kind of file, with `N` for a number. For one that an intact member may lack, a content that it can have.
const KINDS: &[(&str, Option<&str>)] = &[
    ("backup", None),
    ("backup-abandoned", Some("/mnt/backup/manifest.json")),
    ("backup-failure", Some("0\nthere is no folder")),
    ("backup-local", Some("1000 1")),
    ("backup.lock", None),
    ("checkpoint", None),
    ("damaged-in-backup", Some("00ff00ff")),
    ("epochs", None),
    ("format", None),
    ("identity", None),
    ("key-switch", Some("0")),
    ("last-fault", Some(r#"{"cause":"failed"}"#)),
    ("lock", None),
    ("members", None),
    ("put-back-failure", Some("None")),
    ("reads.log", Some("{}")),
    ("rehearsal", Some("1000")),
    ("repair-limit", Some("1 0")),
    ("repairs", Some("1 1000")),
    ("state-damage", Some("None\na record is wrong")),
    ("verification", None),
    ("verification-failure", Some("0\nthere is no folder")),
    ("witnesses", Some("{}")),
    ("index/CURRENT", None),
    ("index/IDENTITY", None),
    ("index/LOCK", None),
    ("index/LOG", None),
    ("index/LOG.old.N", None),
    ("index/MANIFEST-N", None),
    ("index/N.log", None),
    ("index/N.sst", None),
    ("index/OPTIONS-N", None),
    ("ledger/current", None),
    ("ledger/damage", Some("99\n000009.sst")),
    ("ledger/staged/N.sst", Some("a table")),
    ("ledger/table-hashes", None),
    ("ledger/N/CURRENT", None),
    ("ledger/N/IDENTITY", None),
    ("ledger/N/LOCK", None),
    ("ledger/N/LOG", None),
    ("ledger/N/LOG.old.N", None),
    ("ledger/N/MANIFEST-N", None),
    ("ledger/N/N.log", None),
    ("ledger/N/N.sst", None),
    ("ledger/N/OPTIONS-N", None),
    ("ledger/kept/N.note", None),
    ("ledger/kept/N/CURRENT", None),
    ("ledger/kept/N/MANIFEST-N", None),
    ("ledger/kept/N/N.log", None),
    ("ledger/kept/N/N.sst", None),
    ("ledger/kept/N/OPTIONS-N", None),
    ("raft/CURRENT", None),
    ("raft/IDENTITY", None),
    ("raft/LOCK", None),
    ("raft/LOG", None),
    ("raft/LOG.old.N", None),
    ("raft/MANIFEST-N", None),
    ("raft/N.log", None),
    ("raft/N.sst", None),
    ("raft/OPTIONS-N", None),
    ("raft/ORIGIN", None),
    ("raft/TAIL-MARKER", None),
];

/// Files that exist only while they are written, and those that commands have set aside for the operator to delete.
fn is_unused(kind: &str) -> bool {
    ["old/", "ledger.damaged-N/"]
        .iter()
        .any(|it| kind.starts_with(it))
        || [".part", ".new", ".dbtmp"]
            .iter()
            .any(|it| kind.ends_with(it))
        || kind.contains(".tmp/")
}

/// The regular files of a data folder, by their kinds.
fn files(data: &Path) -> BTreeMap<String, Vec<PathBuf>> {
    let (mut kinds, mut left) = (BTreeMap::<_, Vec<_>>::new(), vec![data.to_owned()]);
    while let Some(path) = left.pop() {
        left.extend(
            fs::read_dir(&path)
                .into_iter()
                .flatten()
                .flatten()
                .map(|it| it.path()),
        );
        let name = path.strip_prefix(data).unwrap().to_str().unwrap();
        let parts = name
            .as_bytes()
            .chunk_by(|a, b| a.is_ascii_digit() == b.is_ascii_digit());
        let part = |it: &[u8]| {
            if it[0].is_ascii_digit() {
                b"N".to_vec()
            } else {
                it.to_vec()
            }
        };
        let kind = String::from_utf8(parts.flat_map(part).collect()).unwrap();
        if path.is_file() && !is_unused(&kind) {
            kinds.entry(kind).or_default().push(path);
        }
    }
    kinds
}

pub fn assert_all_are_listed(data: &Path) {
    for kind in files(data).keys() {
        let is_listed = KINDS.iter().any(|(listed, _)| listed == kind);
        assert!(
            is_listed,
            "add {kind} to KINDS, and run: tools/test every_kind_of_file"
        );
    }
}

#[derive(Debug, Clone, Copy)]
enum Damage {
    Flip,
    Cut,
    Deletion,
}

impl Damage {
    /// In place, so that all links have it.
    fn apply(self, file: &Path) {
        let mut bytes = fs::read(file).unwrap();
        let middle = bytes.len() / 2;
        match self {
            Damage::Flip if bytes.is_empty() => bytes.push(0x10),
            Damage::Flip => bytes[middle] ^= 0x10,
            Damage::Cut => bytes.truncate(middle),
            Damage::Deletion => return fs::remove_file(file).unwrap(),
        }
        fs::write(file, bytes).unwrap();
    }
}

/// Stops the node, and returns its largest file of this kind.
async fn stop_with(it: &mut Operator, kind: &str, content: Option<&str>) -> PathBuf {
    let data = it.cluster.data(NODE);
    if content.is_none() && !files(&data).contains_key(kind) {
        it.cluster.stop(NODE).await;
        it.cluster.start(NODE).await;
        it.get_receipt().await;
        it.cluster.wait_until_healthy(NODE).await;
        it.cluster.run_ok("compact", NODE, &[]).await;
        let place = it.backups();
        it.cluster.run_ok("backup", NODE, &["--to", place]).await;
        it.cluster
            .run_ok("backups", NODE, &["--verify", "--from", place])
            .await;
    }
    if kind.ends_with("N.log") {
        // An orderly stop leaves nothing in the write-ahead log of Raft.
        it.cluster.kill(NODE);
    } else {
        it.cluster.stop(NODE).await;
    }
    assert_all_are_listed(&data);
    let found = files(&data).remove(kind).unwrap_or_default().into_iter();
    found
        .max_by_key(|it| it.metadata().unwrap().len())
        .unwrap_or_else(|| {
            let file = data.join(kind.replace('N', "000009"));
            fs::create_dir_all(file.parent().unwrap()).unwrap();
            fs::write(&file, format!("{}\n", content.expect(kind))).unwrap();
            file
        })
}

/// Runs what `doctor` prints until the node is well. Returns the causes that had commands.
async fn follow_doctor(it: &mut Operator) -> Vec<Cause> {
    let mut causes = Vec::new();
    loop {
        let (cause, next) = eventually(async || {
            let doctor = it.report("doctor", NODE).await;
            let cause = doctor["cause"].as_str().and_then(Cause::from_key);
            let next: Vec<String> = serde_json::from_value(doctor["next"].clone()).unwrap();
            // The later ones are about the machine of the test, and about backups.
            match cause.filter(|cause| *cause < Cause::Certificate) {
                Some(_) if next.is_empty() => Err(doctor.to_string()),
                cause => Ok((cause, next)),
            }
        })
        .await;
        let Some(cause) = cause else { return causes };
        let outcome = it.try_run(NODE, &next).await;
        let repeats = causes.iter().filter(|it| **it == cause).count();
        assert!(repeats < 2, "a circle: {causes:?}, {next:?}: {outcome:?}");
        causes.push(cause);
    }
}

async fn damage_in_turn(kinds: impl Fn(&str) -> bool, damages: &[Damage]) {
    let mut it = Operator::new();
    it.cluster.form().await;
    it.get_receipt().await;
    for (kind, content) in KINDS.iter().filter(|(kind, _)| kinds(kind)) {
        for damage in damages {
            damage.apply(&stop_with(&mut it, kind, *content).await);
            let mut causes = follow_doctor(&mut it).await;
            it.get_receipt().await;
            // The scrubber would need some seconds for a table.
            if kind.ends_with(".sst") {
                it.cluster.stop(NODE).await;
                it.cluster.run("fsck", NODE, &[]).await;
                causes.extend(follow_doctor(&mut it).await);
                it.get_receipt().await;
            }
            eprintln!("{kind}, {damage:?}: {causes:?}");
            let has_recovered = causes.contains(&Cause::DataLost);
            assert!(
                !has_recovered || kind.starts_with("raft/"),
                "no vote was lost"
            );
            let is_beyond_repair = ["raft/CURRENT", "raft/MANIFEST-N"].contains(kind);
            assert!(
                has_recovered || !is_beyond_repair,
                "it went on without its vote"
            );
        }
    }
    it.cluster.stop(NODE).await;
    it.cluster.run_ok("fsck", NODE, &[]).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn doctor_leads_to_recover_if_the_raft_log_is_beyond_repair() {
    damage_in_turn(|kind| kind == "raft/MANIFEST-N", &[Damage::Flip]).await;
}

mod long {
    use super::*;

    const ALL: [Damage; 3] = [Damage::Flip, Damage::Cut, Damage::Deletion];

    #[tokio::test(flavor = "multi_thread", worker_threads = 1)]
    async fn every_kind_of_file_of_the_raft_log() {
        damage_in_turn(|kind| kind.starts_with("raft/"), &ALL).await;
    }

    #[tokio::test(flavor = "multi_thread", worker_threads = 1)]
    async fn every_kind_of_file_of_the_state() {
        damage_in_turn(|kind| kind.starts_with("ledger/"), &ALL).await;
    }

    #[tokio::test(flavor = "multi_thread", worker_threads = 1)]
    async fn every_kind_of_file_beside_them() {
        damage_in_turn(
            |kind| !kind.starts_with("raft/") && !kind.starts_with("ledger/"),
            &ALL,
        )
        .await;
    }
}
