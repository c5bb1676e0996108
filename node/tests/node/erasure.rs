//! An erased body leaves the disks of nodes, and reaches no new backup and no node that is behind.
//!
//! The bodies have random letters, which compression leaves as they are. Each test first finds them where they
//! must be. `clients/tests/test_parties.py` also decodes the tables.

use std::collections::BTreeMap;
use std::fs;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use cairn_ledger::data::inbox::{Content, Credential};
use cairn_ledger::hash;
use cairn_proto::v1::audit_service_client::AuditServiceClient;
use cairn_proto::v1::inbox_service_client::InboxServiceClient;
use cairn_proto::v1::ledger_service_client::LedgerServiceClient;
use cairn_proto::v1::{self, EntryKind, Visibility};
use futures::StreamExt as _;

use crate::fixture::{Cluster, INSTALLED, author, eventually, now_ms, office};

/// Random letters, which differ for each number.
pub fn marker(number: u8) -> String {
    let bytes = hash::plain(&[number, 1]).0;
    String::from_iter(bytes.map(|byte| char::from(b'a' + byte % 26)))
}

/// An entry, and the text by which its body or one of its values is recognised.
pub struct Secret {
    pub entry: v1::SignedEntry,
    pub marker: String,
}

impl Secret {
    pub fn new(cluster: &Cluster, number: u8) -> Secret {
        Secret::with_hash(cluster, number, hash::plain(&[number]))
    }

    /// Further documents with the text of the secret `number`.
    fn copies(cluster: &Cluster, number: u8, copies: Range<u32>) -> Vec<v1::SignedEntry> {
        let hashes = copies.map(|copy| hash::plain(&copy.to_be_bytes()));
        let copies = hashes.map(|hash| Secret::with_hash(cluster, number, hash).entry);
        copies.collect()
    }

    fn with_hash(cluster: &Cluster, number: u8, hash: hash::Hash) -> Secret {
        let hash = hash.to_bytes();
        let marker = marker(number);
        let body = v1::Evidence {
            hash: hash.clone(),
            media_type: "application/pdf".to_owned(),
            title: marker.clone(),
            custodian: "archive".to_owned(),
        };
        let entry = cluster.compose(
            EntryKind::Evidence,
            Visibility::Restricted,
            &hash,
            &body,
            &[author()],
        );
        Secret { entry, marker }
    }

    pub fn erasure(&self, cluster: &Cluster) -> v1::SignedEntry {
        let erasure = v1::BodyErasure {
            entry_ids: hash::plain(&self.entry.envelope).to_bytes(),
            legal_basis: "article 47".to_owned(),
            ..Default::default()
        };
        by_granters(cluster, &erasure)
    }

    /// The files below `folder` that have the body.
    fn files_in(&self, folder: &Path) -> Vec<PathBuf> {
        let grep = std::process::Command::new("grep")
            .args(["-rlFs", &self.marker])
            .arg(folder)
            .output();
        String::from_utf8(grep.unwrap().stdout)
            .unwrap()
            .lines()
            .map(PathBuf::from)
            .collect()
    }

    #[track_caller]
    pub fn assert_gone_from(&self, folder: &Path) {
        assert_eq!(self.files_in(folder), Vec::<PathBuf>::new());
    }

    #[track_caller]
    pub fn assert_in(&self, folder: &Path) {
        assert!(!self.files_in(folder).is_empty(), "{}", folder.display());
    }
}

pub fn by_granters(cluster: &Cluster, erasure: &v1::BodyErasure) -> v1::SignedEntry {
    let (kind, granters) = (EntryKind::BodyErasure, [office(1), office(3)]);
    cluster.compose(kind, Visibility::Public, &[], erasure, &granters)
}

fn erasure_of_documents(cluster: &Cluster, through_height: u64) -> v1::SignedEntry {
    let erasure = v1::BodyErasure {
        legal_basis: "article 47".to_owned(),
        kind: EntryKind::Evidence.into(),
        through_height,
        before_ms: u64::MAX,
        ..Default::default()
    };
    by_granters(cluster, &erasure)
}

/// The values of the state that an auditor receives.
pub async fn streamed_state(cluster: &Cluster, id: u8) -> Vec<bytes::Bytes> {
    let mut audit = AuditServiceClient::new(cluster.operators_channel(id).await);
    let parts = audit.stream_state(v1::StreamStateRequest {}).await;
    let (mut parts, mut values) = (parts.unwrap().into_inner(), Vec::new());
    while let Some(part) = parts.message().await.unwrap() {
        values.extend(part.records.into_iter().map(|record| record.value));
    }
    values
}

pub async fn backup(cluster: &Cluster, id: u8) -> tempfile::TempDir {
    let place = tempfile::tempdir().unwrap();
    cluster
        .run_ok("backup", id, &["--to", place.path().to_str().unwrap()])
        .await;
    place
}

pub async fn wait_until_pending(cluster: &Cluster, id: u8, pending: u64) {
    eventually(async || match cluster.status(id).await {
        status if status.pending_erasures == pending => Ok(()),
        status => Err(format!("{status:?}")),
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn erasures_on_an_idle_ledger_outlast_a_crash_and_end_on_command() {
    let mut cluster = Cluster::with("[snapshots]\nevery_blocks = 2");
    cluster.form().await;
    let [first, second, kept] = [1, 2, 3].map(|number| Secret::new(&cluster, number));
    cluster.caught_up(1, 0).await;
    let draft = Content::Draft(v1::DraftMessage {
        entry: Some(second.entry.clone()),
        action: v1::DraftAction::Share.into(),
        reason: String::new(),
    });
    let message = Credential::own(Box::new(author())).message(&cluster.chain().id, now_ms(), draft);
    let mut inbox = InboxServiceClient::new(cluster.channel(1).await);
    let message = message.ok();
    inbox
        .send_message(v1::SendMessageRequest { message })
        .await
        .unwrap();
    first.assert_gone_from(&cluster.data(1));
    second.assert_in(&cluster.data(1).join("inbox"));
    for secret in [&first, &second, &kept] {
        cluster.certified(1, secret.entry.clone()).await;
    }
    first.assert_in(backup(&cluster, 1).await.path());
    for secret in [&first, &second] {
        cluster.certified(1, secret.erasure(&cluster)).await;
    }
    // What an interrupted backup leaves.
    let aside = cluster.data(1).join("ledger/aside");
    fs::create_dir(&aside).unwrap();
    fs::write(aside.join("000009.sst"), &first.marker).unwrap();

    // After the election, the Raft log no longer ends with a block.
    (1..=4).for_each(|id| cluster.kill(id));
    cluster.start_all().await;
    for id in 1..=4 {
        wait_until_pending(&cluster, id, 2).await;
        first.assert_in(&cluster.data(id).join("ledger"));
        let (_, status) = cluster.run("status", id, &[]).await;
        assert!(status.contains("erasures   2 pending"), "{status}");
        assert!(cluster.metrics(id).contains("cairn_pending_erasures 2"));

        cluster.run_ok("purge-erased", id, &[]).await;
        first.assert_gone_from(&cluster.data(id));
        second.assert_gone_from(&cluster.data(id));
        kept.assert_in(&cluster.data(id));
        cluster.wait_for_log(id, "erased bodies are gone").await;
        assert_eq!(cluster.log(id).matches("erased bodies are gone").count(), 1);
        assert!(cluster.metrics(id).contains("cairn_pending_erasures 0"));
    }
    cluster.stop(1).await;
    cluster.run_ok("fsck", 1, &[]).await;
    cluster.start(1).await;
    assert_eq!(cluster.status(1).await.pending_erasures, 0);
    cluster.certified(1, cluster.evidence(1)).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn nodes_finish_an_erasure_by_themselves_and_a_stopped_one_after_its_start() {
    let mut cluster = Cluster::with("[snapshots]\nafter_erasure_seconds = 1");
    cluster.form().await;
    let secret = Secret::new(&cluster, 1);
    cluster.certified(4, secret.entry.clone()).await;
    cluster.stop(4).await;
    secret.assert_in(&cluster.data(4));
    cluster.certified(1, secret.erasure(&cluster)).await;
    for id in 1..=4 {
        if id == 4 {
            cluster.start(4).await;
        }
        cluster.wait_for_log(id, "erased bodies are gone").await;
        secret.assert_gone_from(&cluster.data(id));
    }
    // It had the body already, so the log has all that it missed.
    assert!(!cluster.log(4).contains(INSTALLED));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn no_new_backup_and_no_joining_node_gets_the_body_of_a_pending_erasure() {
    let mut cluster = Cluster::in_edition(5);
    cluster.form().await;
    let [secret, kept] = [1, 2].map(|number| Secret::new(&cluster, number));
    for entry in [&secret.entry, &kept.entry] {
        cluster.certified(1, entry.clone()).await;
    }
    let leader = cluster.leader().await;
    let [running, stopped] = [leader % 4 + 1, (leader + 1) % 4 + 1];
    for id in [running, stopped] {
        cluster.certified(id, kept.entry.clone()).await;
        secret.assert_in(backup(&cluster, id).await.path());
    }
    let erasure = secret.erasure(&cluster);
    for id in 1..=4 {
        cluster.certified(id, erasure.clone()).await;
    }
    cluster.stop(stopped).await;
    for id in [running, stopped] {
        let place = backup(&cluster, id).await;
        secret.assert_gone_from(place.path());
        kept.assert_in(place.path());
    }
    cluster.start(stopped).await;

    let mut next = cluster.next_members();
    next.members.push(cluster.newcomer());
    next.policy.as_mut().unwrap().threshold = 4;
    let preparation = v1::MembershipPreparation {
        next_members: Some(next),
        withdraw: false,
    };
    let (kind, offices) = (EntryKind::MembershipPreparation, [1, 2, 3, 4].map(office));
    let preparation = cluster.compose(kind, Visibility::Public, &[], &preparation, &offices);
    let prepared = cluster.certified(leader, preparation).await;
    secret.assert_in(&cluster.data(leader).join("raft"));
    cluster.start(5).await;
    cluster.caught_up(5, prepared.height).await;
    secret.assert_gone_from(&cluster.data(5));
    kept.assert_in(&cluster.data(5));

    // The state that an auditor receives contains no erased bodies, and everything else.
    let values = streamed_state(&cluster, leader).await;
    assert!(values.contains(&kept.entry.body) && !values.contains(&secret.entry.body));

    // A prepared node is not a member, but still finishes its erasures.
    cluster.certified(leader, kept.erasure(&cluster)).await;
    wait_until_pending(&cluster, 5, 2).await;
    cluster.run_ok("purge-erased", 5, &[]).await;
    kept.assert_gone_from(&cluster.data(5));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn a_member_that_the_ledger_needs_is_not_kept_waiting_for_an_erasure() {
    let mut cluster = Cluster::with_threshold(4);
    cluster.form().await;
    let leader = cluster.leader().await;
    let away = leader % 4 + 1;
    cluster.stop(away).await;
    let secret = Secret::new(&cluster, 1);
    let erasure = secret.erasure(&cluster);
    for entry in [&secret.entry, &erasure] {
        cluster.committed(leader, entry).await;
    }
    wait_until_pending(&cluster, leader, 1).await;
    cluster.start(away).await;
    cluster.certified(away, erasure).await;

    // No erasure reaches what a repair, a new member number or a disaster recovery has set aside.
    for name in ["old", "left", "ledger.damaged-1", "ledger/ledger.damaged-2"] {
        let copy = cluster.data(away).join(name).join("copy");
        std::fs::create_dir(copy.parent().unwrap()).unwrap();
        std::fs::write(&copy, &secret.entry.body).unwrap();
        let (code, text) = cluster.run("purge-erased", away, &[]).await;
        assert!(text.trim_end().ends_with(name), "{text}");
        assert!(
            code == Some(1) && !text.contains("no longer contains"),
            "{text}"
        );
        std::fs::remove_file(copy).unwrap();
    }
    cluster.run_ok("purge-erased", away, &[]).await;
    secret.assert_gone_from(&cluster.data(away));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn a_restarted_leader_catches_up_while_an_erasure_is_pending() {
    let mut cluster = Cluster::in_edition(7);
    cluster.form().await;
    let mut height = 0;
    for number in 0..15 {
        height = cluster
            .committed(1, &Secret::new(&cluster, number).entry)
            .await;
    }
    cluster
        .certified(1, erasure_of_documents(&cluster, height))
        .await;
    let old = cluster.leader().await;
    cluster.stop(old).await;
    let missed = cluster.certified(old % 4 + 1, cluster.evidence(1)).await;
    cluster.start(old).await;
    cluster.caught_up(old, missed.height).await;
    // No node had to begin the removal for that.
    for id in 1..=4 {
        let status = cluster.status(id).await;
        assert!(
            status.pending_erasures == 1 && status.erasure_starts_in_ms > 0,
            "{status:?}"
        );
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn a_node_that_may_have_missed_an_erasure_does_not_report_that_the_body_is_gone() {
    let mut cluster = Cluster::in_edition(5);
    cluster.form().await;
    let secret = Secret::new(&cluster, 1);
    cluster.certified(4, secret.entry.clone()).await;
    cluster.stop(4).await;
    cluster.certified(1, secret.erasure(&cluster)).await;
    (1..=3).for_each(|id| cluster.kill(id));
    cluster.start(4).await;
    // Longer than a node that has just started waits for the others.
    let (code, text) = cluster.run("purge-erased", 4, &["--wait", "7"]).await;
    secret.assert_in(&cluster.data(4));
    assert_eq!(code, Some(1), "{text}");
    assert!(text.contains("may lack blocks"), "{text}");

    for id in 1..=3 {
        cluster.start(id).await;
    }
    cluster.run_ok("purge-erased", 4, &[]).await;
    secret.assert_gone_from(&cluster.data(4));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn an_erased_kind_is_served_by_nobody_and_leaves_disks_and_backups_of_an_idle_ledger() {
    let mut cluster = Cluster::in_edition(7);
    (1..=4).for_each(|id| cluster.set(id, "[snapshots]\nevery_blocks = 2"));
    cluster.form().await;
    let [secret, kept] = [1, 2].map(|number| Secret::new(&cluster, number));
    // More than a sweep reads at a time.
    let (copies, _) = cluster
        .stream(1, Secret::copies(&cluster, 1, 0..1_500))
        .await;
    assert_eq!(copies.len(), 1_500);
    let last = cluster.certified(1, secret.entry.clone()).await;
    cluster.certified(1, kept.entry.clone()).await;
    cluster
        .certified(1, erasure_of_documents(&cluster, last.height))
        .await;

    // Nothing is removed yet.
    wait_until_pending(&cluster, 1, 1).await;
    let key = Some(v1::get_entry_request::Key::LeafIndex(last.leaf_index));
    let mut operator = LedgerServiceClient::new(cluster.operators_channel(1).await);
    let found = operator.get_entry(v1::GetEntryRequest { key }).await;
    let found = found.unwrap().into_inner().entry.unwrap().entry.unwrap();
    assert!(found.body.is_empty() && found.envelope == secret.entry.envelope);
    let values = streamed_state(&cluster, 1).await;
    assert!(values.contains(&kept.entry.body) && !values.contains(&secret.entry.body));
    cluster.stop(4).await;
    cluster.run_ok("fsck", 4, &[]).await;
    (1..=4).for_each(|id| secret.assert_in(&cluster.data(id).join("ledger")));

    for id in [3, 4] {
        let place = backup(&cluster, id).await;
        secret.assert_gone_from(place.path());
        kept.assert_in(place.path());
    }
    cluster.start(4).await;
    cluster.kill(2);
    cluster.start(2).await;
    for id in 1..=4 {
        cluster.run_ok("purge-erased", id, &[]).await;
        secret.assert_gone_from(&cluster.data(id));
        kept.assert_in(&cluster.data(id));
    }
    cluster.stop(1).await;
    cluster.run_ok("fsck", 1, &[]).await;
    cluster.certified(2, cluster.evidence(1)).await;
}

/// The sizes of the tables in use.
fn tables(data: &Path) -> BTreeMap<PathBuf, u64> {
    let files = ["raft", "ledger/0"].map(|name| fs::read_dir(data.join(name)).unwrap());
    let files = files.into_iter().flatten().map(|file| file.unwrap().path());
    let tables = files.filter(|path| path.extension().is_some_and(|ending| ending == "sst"));
    tables
        .filter_map(|path| Some((path.clone(), path.metadata().ok()?.len())))
        .collect()
}

/// Waits for the end of an erasure of any size.
async fn finished(cluster: &Cluster, id: u8) {
    while !cluster.log(id).contains("erased bodies are gone") {
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
}

mod by_hand {
    use super::*;

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    #[ignore = "a measurement that takes minutes: see docs/internals/testing.md"]
    async fn erasure_under_load() {
        const BATCH: u32 = 10_000;
        // So many bodies are erased by their kind. Without it, one among 300,000 is erased by its id.
        let bodies = std::env::var("CAIRN_ERASED_BODIES").ok();
        let bodies: Option<u32> = bodies.map(|bodies| bodies.parse().unwrap());
        let all = bodies.unwrap_or(300_000);
        let mut cluster = Cluster::in_edition(7);
        (1..=4).for_each(|id| cluster.set(id, "[snapshots]\nafter_erasure_seconds = 0"));
        cluster.form().await;
        let secret = Secret::new(&cluster, 1);
        cluster.certified(1, secret.entry.clone()).await;
        let (began, mut height) = (Instant::now(), 0);
        for first in (0..all).step_by(BATCH as usize) {
            let numbers = first..all.min(first + BATCH);
            let entries = match bodies {
                Some(_) => Secret::copies(&cluster, 1, numbers.clone()),
                None => numbers.clone().map(|it| cluster.evidence(it)).collect(),
            };
            let (statuses, _) = cluster.stream(cluster.leader().await, entries).await;
            assert_eq!(statuses.len(), numbers.len());
            height = statuses.iter().fold(height, |most, it| most.max(it.height));
        }
        println!("{all} entries were recorded in {:.0?}", began.elapsed());
        let erasure = match bodies {
            Some(_) => erasure_of_documents(&cluster, height),
            None => secret.erasure(&cluster),
        };
        let leader = cluster.leader().await;
        let away = leader % 4 + 1;
        let kept = Secret::new(&cluster, 2);
        cluster.certified(away, kept.entry.clone()).await;
        secret.assert_in(&cluster.data(away));
        cluster.stop(away).await;
        let running = (1..=4).filter(|id| *id != away);

        // The public listener takes fewer calls on a connection.
        let ledger = LedgerServiceClient::new(cluster.operators_channel(leader).await);
        let (stop, stopped) = tokio::sync::oneshot::channel::<()>();
        let ticks = tokio::time::interval(Duration::from_millis(10));
        let ticks =
            futures::stream::unfold(ticks, async |mut ticks| Some((ticks.tick().await, ticks)));
        let writes = ticks.take_until(stopped).zip(futures::stream::iter(all..));
        let writes = writes.map(|(_, number)| {
            let (entry, mut ledger) = (
                cairn_ledger::encoding::canonical::encode(&cluster.evidence(number)),
                ledger.clone(),
            );
            async move {
                let (began, wait_for) = (Instant::now(), v1::WaitFor::Certified.into());
                ledger
                    .submit_entry(v1::SubmitEntryRequest { entry, wait_for })
                    .await
                    .unwrap();
                began.elapsed()
            }
        });
        let erase = async {
            let (before, began) = (tables(&cluster.data(leader)), Instant::now());
            cluster.certified(leader, erasure).await;
            for id in running.clone() {
                finished(&cluster, id).await;
            }
            let (after, took) = (tables(&cluster.data(leader)), began.elapsed());
            let new = after.iter().filter(|(path, _)| !before.contains_key(*path));
            let [new, all] =
                [new.map(|it| it.1).sum::<u64>(), after.values().sum()].map(|bytes| bytes >> 20);
            println!(
                "three nodes finished in {took:.1?}; on the leader, {new} of {all} MiB of tables are new"
            );
            drop(stop);
        };
        let (waits, ()) = tokio::join!(writes.buffer_unordered(1_000).collect::<Vec<_>>(), erase);
        println!(
            "the longest of {} writes took {:.0?}",
            waits.len(),
            waits.iter().max().unwrap()
        );
        let began = Instant::now();
        cluster.start(away).await;
        finished(&cluster, away).await;
        println!(
            "the stopped node caught up and finished in {:.1?}",
            began.elapsed()
        );
        for id in 1..=4 {
            secret.assert_gone_from(&cluster.data(id));
            kept.assert_in(&cluster.data(id));
        }
    }
}
