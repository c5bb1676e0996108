//! Members keep their votes and their sign guards although their Raft logs are damaged.

use std::collections::BTreeMap;
use std::fs;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};

use bytes::Bytes;
use cairn_storage::{DamagedLog, Memory, Purpose, RocksDatabaseVersions, RocksDisk, Slot};

use crate::fixture::{Cluster, eventually};

/// The title of the ninth document.
const TITLE: &[u8] = b"recording 9";

/// The files in a folder, with their content.
fn files(folder: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    let paths = fs::read_dir(folder).unwrap().map(|it| it.unwrap().path());
    paths
        .map(|path| (path.clone(), fs::read(path).unwrap()))
        .collect()
}

/// The table of a Raft log that has the ninth document, and where its title is.
fn find_title(raft: &Path) -> Option<(PathBuf, usize)> {
    files(raft).into_iter().find_map(|(path, bytes)| {
        let at = bytes.windows(TITLE.len()).position(|it| it == TITLE)?;
        path.extension()
            .is_some_and(|it| it == "sst")
            .then_some((path, at))
    })
}

fn flip(path: &Path, at: usize) {
    let mut bytes = fs::read(path).unwrap();
    bytes[at] ^= 1;
    fs::write(path, bytes).unwrap();
}

fn slots(raft: &Path) -> [Option<Bytes>; Slot::ALL.len()] {
    let disk = RocksDisk::inspect(raft, Purpose::RaftLog, &Memory::new()).unwrap();
    let log = DamagedLog::open(&disk).unwrap();
    assert!(log.slot(Slot::Vote).is_some() && log.slot(Slot::SignGuard).is_some());
    Slot::ALL.map(|slot| log.slot(slot))
}

async fn refuses(cluster: &Cluster, command: &str, id: u8, args: &[&str], expected: &str) {
    let (code, text) = cluster.run(command, id, args).await;
    assert!(
        code == Some(1) && text.contains(expected),
        "{command}: {text}"
    );
}

/// Runs commands of a member on a disk that cannot read the middle of one file.
pub struct BadSector(PathBuf);

impl BadSector {
    pub fn new(folder: PathBuf) -> BadSector {
        let source = concat!(
            env!("CARGO_MANIFEST_DIR"),
            "/../storage/tests/storage/faults.c"
        );
        let mut compiler = Command::new("cc");
        compiler
            .args(["-shared", "-fPIC", source, "-ldl", "-o"])
            .arg(folder.join("faults.so"));
        assert!(compiler.status().unwrap().success());
        BadSector(folder)
    }

    pub fn damage(&self, file: &Path) {
        symlink(file, self.0.join("bad")).unwrap();
    }

    fn command(&self, args: &[&str]) -> Command {
        let mut command = Command::new(env!("CARGO_BIN_EXE_cairn-node"));
        command
            .args(args)
            .args(["--config", "node.toml"])
            .current_dir(&self.0);
        command
            .env("LD_PRELOAD", self.0.join("faults.so"))
            .env("CAIRN_TEST_BAD", self.0.join("bad"));
        command
    }

    pub fn assert_says(&self, args: &[&str], code: i32, expected: &str) {
        let output = self.command(args).output().unwrap();
        let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
        assert!(
            output.status.code() == Some(code) && text.contains(expected),
            "{args:?}: {text}"
        );
    }
}

struct KilledOnDrop(Child);

impl Drop for KilledOnDrop {
    fn drop(&mut self) {
        let _ = (self.0.kill(), self.0.wait());
    }
}

/// Every certificate needs all members, and each of them has another kind of damage.
#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn a_repair_keeps_the_member_if_a_certified_state_covers_the_damage() {
    let mut cluster = Cluster::with_threshold(4);
    for id in [1, 2, 4] {
        cluster.set(id, "[snapshots]\nevery_blocks = 4\nlog_mib = 4096");
    }
    cluster.form().await;
    let places = tempfile::tempdir().unwrap();
    let [old, new] = ["old", "new"].map(|it| places.path().join(it).display().to_string());
    let mut entries = Vec::new();
    for number in 1..=24 {
        entries.push(cluster.certified(1, cluster.evidence(number)).await);
        if number == 4 {
            fs::create_dir(&old).unwrap();
            cluster.run_ok("backup", 3, &["--to", &old]).await;
        }
    }
    fs::create_dir(&new).unwrap();
    cluster.run_ok("backup", 3, &["--to", &new]).await;
    // A start writes the log to a table.
    (1..=4).for_each(|id| cluster.kill(id));
    cluster.start_all().await;
    cluster.certified(1, cluster.evidence(25)).await;
    (1..=4).for_each(|id| cluster.kill(id));
    let raft = |id| cluster.data(id).join("raft");

    // The disk of member 1 cannot read a table. The node finds that while it runs.
    let disk = BadSector::new(cluster.folder(1));
    let node = KilledOnDrop(
        disk.command(&["run"])
            .stderr(Stdio::null())
            .spawn()
            .unwrap(),
    );
    let status_says = async |expected: &str| {
        let (_, text) = cluster.run("status", 1, &[]).await;
        text.contains(expected).then_some(()).ok_or(text)
    };
    eventually(async || status_says("Institution 1").await).await;
    disk.damage(&find_title(&raft(1)).unwrap().0);
    eventually(async || status_says(".sst is damaged").await).await;
    drop(node);
    let before = [1, 2, 3, 4].map(|id| slots(&raft(id)));
    let titles = [1, 2, 3, 4].map(|id| find_title(&raft(id)).unwrap());

    // The first block of the first table has a slot.
    let (table, at) = &titles[1];
    flip(table, 20);
    let damaged = files(&raft(2));
    refuses(&cluster, "fsck", 2, &[], "use cairn-node recover").await;
    refuses(&cluster, "repair", 2, &[], "use cairn-node recover").await;
    assert!(files(&raft(2)) == damaged);
    flip(table, 20);

    // A snapshot covers the damage, even without the state.
    flip(table, *at);
    refuses(&cluster, "fsck", 2, &[], "run cairn-node repair").await;
    let (pointer, aside) = (
        cluster.data(2).join("ledger/current"),
        cluster.folder(2).join("aside"),
    );
    fs::rename(&pointer, &aside).unwrap();
    cluster.run_ok("repair", 2, &[]).await;
    fs::rename(&aside, &pointer).unwrap();
    assert!(
        cluster
            .run_ok("repair", 2, &[])
            .await
            .contains("nothing was changed")
    );

    // This member has no snapshot, and its state covers the damage.
    flip(&titles[2].0, titles[2].1);
    cluster.run_ok("repair", 3, &[]).await;

    // The state and its snapshots are damaged too, so only a backup helps.
    flip(&titles[3].0, titles[3].1);
    let ledger = cluster.data(4).join("ledger");
    let of_snapshots = RocksDatabaseVersions::snapshot_files(&ledger);
    for path in files(&ledger.join("0")).into_keys().chain(of_snapshots) {
        if path.extension().is_some_and(|it| it == "sst") {
            fs::write(path, "damaged").unwrap();
        }
    }
    let damaged = files(&raft(4));
    refuses(&cluster, "repair", 4, &[], "repair --from").await;
    refuses(&cluster, "repair", 4, &["--from", &old], "does not cover").await;
    assert!(files(&raft(4)) == damaged && !cluster.data(4).join("ledger.damaged-1").exists());
    cluster.run_ok("repair", 4, &["--from", &new]).await;

    disk.assert_says(&["fsck"], 1, "run cairn-node repair");
    disk.assert_says(&["repair"], 0, "repaired");

    for (id, before) in (1..).zip(before) {
        assert_eq!(slots(&raft(id)), before, "member {id}");
        assert_eq!(find_title(&raft(id)), None, "member {id}");
        cluster.run_ok("fsck", id, &[]).await;
    }
    cluster.start_all().await;
    let last = cluster.certified(2, cluster.evidence(26)).await;
    for id in 1..=4 {
        cluster.receipt_verifies(id, &entries[8].entry_id).await;
        cluster.receipt_verifies(id, &last.entry_id).await;
    }
    cluster.run_ok("compact", 2, &[]).await;

    // Beside a running node, a backup is only checked.
    refuses(&cluster, "repair", 3, &["--from", &old], "use a newer one").await;
    refuses(
        &cluster,
        "repair",
        4,
        &["--from", &new],
        "stop the node first",
    )
    .await;

    // A wiped member has stopped, and its folder shows why.
    cluster.kill(3);
    fs::remove_dir_all(cluster.data(3)).unwrap();
    cluster.start(3).await;
    cluster.wait_for_log(3, "older than what it signed").await;
    cluster.kill(3);
    refuses(&cluster, "fsck", 3, &[], "older than what it signed").await;
}
