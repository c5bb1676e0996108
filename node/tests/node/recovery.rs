//! After a lost quorum, new nodes continue the ledger from a survivor's data.

use std::fs;

use cairn_ledger::entry;
use cairn_proto::v1;
use prost::Message as _;
use serde_json::Value;

use crate::cluster::{Cluster, run_to_end};

/// What `cairn-node` prints, which must end well.
fn done(cluster: &Cluster, command: &str, id: u8, args: &[&str]) -> String {
    let (code, text) = run_to_end(cluster, command, id, args);
    assert_eq!(code, Some(0), "{command}: {text}");
    text
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn the_ledger_goes_on_with_other_nodes_after_most_disks_are_lost() {
    let mut cluster = Cluster::new();
    cluster.form().await;
    let mut next = cluster.next_members();
    next.members.push(cluster.newcomer());
    next.policy.as_mut().unwrap().threshold = 4;
    let change = cluster.change(&next, &[1, 2, 4]);
    cluster.certified(2, change).await;
    cluster.follow(1, 1).await;
    cluster.start(5);
    let old = cluster.certified(1, cluster.evidence(1)).await;
    cluster.caught_up(5, old.height).await;
    cluster
        .wait_for_log(1, "the members vote, and nobody else epoch=1")
        .await;

    // Three of five order entries, and certify nothing.
    cluster.kill(4);
    cluster.kill(5);
    let uncertified = cluster.evidence(2);
    let status = cluster.committed(1, uncertified.clone()).await;
    assert_eq!(status.state(), v1::EntryState::Committed);
    cluster.caught_up(1, old.height).await;
    cluster.kill(2);
    cluster.kill(3);
    assert_eq!(cluster.terminate(1), Some(0), "{}", cluster.log(1));
    for lost in 2..=5 {
        fs::remove_dir_all(cluster.data(lost)).unwrap();
    }

    // The survivor says what no certificate covers, and backs up what one does.
    let folder = tempfile::tempdir().unwrap();
    let (place, left) = (folder.path().join("backup"), folder.path().join("left"));
    fs::create_dir(&place).unwrap();
    let (place, out) = (place.to_str().unwrap(), left.to_str().unwrap());
    let text = done(&cluster, "uncertified", 1, &["--out", out]);
    assert!(
        text.contains("1 entries above") && text.contains("evidence"),
        "{text}"
    );
    let files: Vec<_> = fs::read_dir(&left)
        .unwrap()
        .map(|file| file.unwrap().path())
        .collect();
    let [file] = &files[..] else {
        panic!("{files:?}")
    };
    let saved = entry::read_draft(&fs::read(file).unwrap()).unwrap();
    assert_eq!(saved, uncertified);
    done(&cluster, "backup", 1, &["--to", place]);
    let own = folder.path().join(format!(
        "backup/cairn-{}/member-1/backups",
        cluster.chain().id
    ));
    let manifest = fs::read_dir(own).unwrap().next().unwrap();
    let manifest: Value =
        serde_json::from_slice(&fs::read(manifest.unwrap().path()).unwrap()).unwrap();
    let certificate = hex::decode(manifest["certificate"].as_str().unwrap()).unwrap();
    let base = v1::Checkpoint::decode(&certificate[..]).unwrap();
    assert!(manifest["height"].as_u64().unwrap() >= old.height);

    // Too few offices, then enough.
    let restart = folder.path().join("restart.draft");
    let args = ["--from", place, "--restart", restart.to_str().unwrap()];
    let signed = cluster.restart(&base, &[1, 2, 3, 4]);
    let mut alone = signed.clone();
    alone.signatures.truncate(2);
    fs::write(&restart, entry::write_draft(&alone)).unwrap();
    let (code, text) = run_to_end(&cluster, "restore", 6, &args);
    assert!(
        code != Some(0) && !cluster.data(6).join("ledger").exists(),
        "{text}"
    );
    fs::write(&restart, entry::write_draft(&signed)).unwrap();
    for id in 6..=9 {
        let text = done(&cluster, "restore", id, &args);
        assert!(
            text.contains("next, as all who go on do: cairn-node run"),
            "{text}"
        );
    }
    for id in 6..=9 {
        cluster.start(id);
    }
    cluster.follow(6, 2).await;
    let new = cluster.certified(7, cluster.evidence(3)).await;
    let again = cluster.certified(8, saved).await;
    assert!(again.height >= new.height);
    for id in 6..=9 {
        cluster.caught_up(id, again.height).await;
        cluster.receipt_verifies(id, &old.entry_id).await;
        cluster.receipt_verifies(id, &again.entry_id).await;
    }
    cluster.listing_and_blocks_agree(9).await;

    // One more may be lost, and comes back like any other.
    let leader = cluster.leader().await;
    cluster.kill(leader);
    let asked = if leader == 6 { 7 } else { 6 };
    cluster.certified(asked, cluster.evidence(4)).await;
    cluster.start(leader);
    let last = cluster.certified(asked, cluster.evidence(5)).await;
    cluster.caught_up(leader, last.height).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn a_damaged_state_is_found_and_repaired_from_another_members_backup() {
    let mut cluster = Cluster::new();
    cluster.form().await;
    let first = cluster.certified(1, cluster.evidence(1)).await;
    let entries = (1_000..1_400).map(|n| cluster.evidence(n)).collect();
    cluster.stream(1, entries).await;
    cluster.caught_up(2, first.height).await;
    assert_eq!(cluster.terminate(2), Some(0), "{}", cluster.log(2));
    let text = done(&cluster, "fsck", 2, &[]);
    assert!(text.contains("are whole; certified up to"), "{text}");

    let version = cluster.data(2).join("ledger/0");
    let tables = fs::read_dir(&version)
        .unwrap()
        .map(|file| file.unwrap().path());
    let tables = tables.filter(|path| path.extension().is_some_and(|ending| ending == "sst"));
    let largest = tables
        .max_by_key(|path| fs::metadata(path).unwrap().len())
        .unwrap();
    let mut bytes = fs::read(&largest).unwrap();
    let middle = bytes.len() / 2;
    bytes[middle] ^= 0x10;
    fs::write(&largest, bytes).unwrap();
    let (code, text) = run_to_end(&cluster, "fsck", 2, &[]);
    assert!(
        code == Some(1) && text.contains("cairn-node repair"),
        "{text}"
    );

    let folder = tempfile::tempdir().unwrap();
    let place = folder.path().to_str().unwrap();
    done(&cluster, "backup", 3, &["--to", place]);
    let text = done(&cluster, "repair", 2, &["--from", place]);
    assert!(
        text.contains("ledger.damaged-1") && text.contains("member 2 has"),
        "{text}"
    );
    done(&cluster, "fsck", 2, &[]);
    let later = cluster.certified(1, cluster.evidence(2)).await;
    cluster.start(2);
    cluster.caught_up(2, later.height).await;
    cluster.receipt_verifies(2, &first.entry_id).await;
    // It keeps its word, and is heard.
    cluster.kill(4);
    cluster.certified(2, cluster.evidence(3)).await;
}
