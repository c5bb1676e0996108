//! All disks but one are lost, so the ledger cannot certify anything. A disaster recovery, signed with the
//! governance keys, continues it on new nodes, from the survivor's data. An entry that was committed but
//! not certified is saved from the survivor, and submitted again.
// A failed check panics, as in the operator's steps.
#![allow(clippy::unwrap_used)]

use std::fs;
use std::time::Instant;

use cairn_ledger::{entry, hash};

use crate::harness::cluster::Cluster;
use crate::harness::operator::{self, Operator};
use crate::scene::Scene;
use crate::steps::{Steps, count};

const SURVIVOR: u64 = 1;

pub async fn run(scene: &mut Scene, cluster: &mut Cluster) -> anyhow::Result<()> {
    let mut steps = std::mem::replace(&mut scene.steps, Steps::new());
    operator::operate(cluster, move |rig| {
        let mut began = Instant::now();
        let mut done = |title: &str, what: &str| {
            steps.done_since(title, what, std::mem::replace(&mut began, Instant::now()));
        };
        rig.take_over();
        let members = rig.members.len();
        let threshold = rig.threshold(members);
        // Without one member, the others then commit entries and cannot certify them.
        if rig.can_spare(2) {
            rig.change(&format!("--threshold {members}"));
            done(
                "policy changed",
                &format!("a certificate needs all {members} members"),
            );
        }
        rig.record_first();
        rig.wait(rig.cluster.wait_for_newest());
        rig.ok("checkpoint show --out before.checkpoint");
        done("recorded", "a document, with a proof of it");

        lose_disks(rig);
        let gone = count(members as u64 - 1, "disk is", "disks are");
        done(
            "lost",
            &format!("{gone} gone; node {SURVIVOR} still answers; one entry is not certified"),
        );

        let decided = Instant::now();
        let recovery = rig.draft_disaster_recovery(SURVIVOR, &format!("--threshold {threshold}"));
        rig.sign_disaster_recovery(&recovery);
        done(
            "recovery signed",
            &format!("by {members} offices, for new nodes, from the survivor's newest block"),
        );
        assert_eq!(rig.stop(SURVIVOR), Some(0));
        save_uncertified(rig);
        rig.backup(SURVIVOR);
        rig.finish_disaster_recovery(recovery, None);
        done(
            "backup",
            &format!("checked and taken up by {members} nodes"),
        );
        let after = rig.record();
        let took = decided.elapsed().as_secs_f64();
        done(
            "the ledger goes on",
            &format!("a new document is certified {took:.1} s after the first key was made"),
        );

        let height = rig.json(&format!("entry get {after}"))["height"]
            .as_u64()
            .unwrap();
        let again = rig.json("entry submit left/0001.draft");
        assert!(
            again["state"] == "certified" && again["height"].as_u64() > Some(height),
            "{again}"
        );
        done("submitted again", "the entry that was not certified");
        verify(rig, &after, again["entry_id"].as_str().unwrap());
        done(
            "verified",
            "the old proof, new ones from each node, and the whole chain again",
        );

        let leader = rig.wait(rig.cluster.leader());
        let machine = rig
            .members
            .iter()
            .find(|it| it.keys.raft_id == leader)
            .unwrap()
            .machine;
        rig.kill(machine);
        if rig.can_certify() {
            rig.record();
        }
        rig.serve(machine);
        rig.check("the leader returns");
        done(
            "new leader killed",
            &format!("node {leader} was started again, and has caught up"),
        );
    })
    .await
}

/// All nodes but the survivor lose their data. After the first loss, `last.draft` is committed.
fn lose_disks(rig: &mut Operator) {
    let hash = hash::plain(b"What was decided last");
    let form = rig.new_file(&format!(
        "entry = 'evidence'\nhash = '{hash}'\nmedia_type = 'text/plain'"
    ));
    rig.ok(&format!(
        "entry draft {form} --key {} --out last.draft --yes",
        rig.members[0].office
    ));
    rig.wipe(2);
    assert_eq!(
        rig.json("entry submit last.draft --wait committed")["state"],
        "committed"
    );
    rig.running()[1..].iter().for_each(|it| rig.wipe(*it));
}

/// The survivor must name that entry as the only uncertified one.
fn save_uncertified(rig: &Operator) {
    // An entry that was saved earlier may exist nowhere else.
    fs::create_dir(rig.path("used")).unwrap();
    fs::write(rig.path("used/0001.draft"), "earlier").unwrap();
    assert!(rig.try_node(SURVIVOR, "uncertified --out used").is_err());
    assert_eq!(fs::read(rig.path("used/0001.draft")).unwrap(), b"earlier");

    let said = rig.node_ok(SURVIVOR, "uncertified --out left");
    assert!(
        said.contains("1 entries above") && said.contains("evidence"),
        "{said}"
    );
    assert_eq!(fs::read_dir(rig.path("left")).unwrap().count(), 1, "{said}");
    let read = |name| entry::read_draft(&fs::read(rig.path(name)).unwrap()).unwrap();
    assert!(
        read("left/0001.draft") == read("last.draft"),
        "another entry was saved: {said}"
    );
}

/// The proof from before holds, and each new node proves the entries from before and `after`, and the `saved` one.
fn verify(rig: &Operator, after: &str, saved: &str) {
    rig.ok("proof verify first.proof");
    rig.wait(rig.cluster.wait_for_newest());
    for node in rig.running().into_iter().map(|it| rig.ports(it).grpc) {
        for id in [&rig.first_entry, after, saved] {
            let proof = rig.new_name("proof");
            rig.ok(&format!("proof get entry {id} --out {proof} --node {node}"));
            rig.ok(&format!("proof verify {proof}"));
        }
    }
    // Verifies that each listed entry is in the log.
    let listed = rig.json("entry list");
    let listed = listed.as_array().unwrap();
    let is_whole = listed
        .iter()
        .zip(0..)
        .all(|(entry, leaf)| entry["leaf_index"] == leaf);
    assert!(
        is_whole && listed.last().unwrap()["entry_id"] == saved,
        "{listed:?}"
    );
    rig.ok("audit replay");
    // An auditor who comes back is told of the disaster recovery.
    let shown = rig.json("checkpoint show --held before.checkpoint");
    assert_eq!(
        shown["held"]["restarts_after"].as_array().map(Vec::len),
        Some(1),
        "{shown}"
    );
}
