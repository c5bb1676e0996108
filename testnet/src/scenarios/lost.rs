//! All disks but one are lost, so the ledger cannot certify anything. A restart signed with the
//! governance keys continues it on new nodes, from the survivor's data. An entry that was committed but
//! not certified is saved from the survivor, and submitted again.

use std::fs;
use std::path::{Path, PathBuf};
use std::time::Instant;

use anyhow::{Context as _, ensure};
use cairn_ledger::{entry, hash};
use serde_json::Value;

use crate::harness::cairn::{Field, args};
use crate::harness::cluster::Cluster;
use crate::harness::layout::Layout;
use crate::harness::programs::Programs;
use crate::scene::Scene;
use crate::scene::restart::{Restart, only, prepare_new_nodes, sign_restart};
use crate::steps::count;

/// In the end `cluster` is that of the new nodes.
pub async fn run(
    scene: &mut Scene,
    cluster: &mut Cluster,
    programs: &Programs,
) -> anyhow::Result<()> {
    let threshold = require_all_members(scene, cluster).await?;
    let began = Instant::now();
    let before = record(scene, "minutes-1.txt").await?;
    let proof = scene.layout.proof("before.proof");
    let get = args!["proof", "get", "entry", before, "--out", proof];
    scene.cairn.run(get).await?;
    let held = scene.layout.proof("before.checkpoint");
    let keep = args!["checkpoint", "show", "--out", held];
    scene.cairn.run(keep).await?;
    let what = "a document, with a proof of it";
    scene.steps.done_since("recorded", what, began);

    let survivor = scene.plan.nodes[0].raft_id;
    let uncertified = lose_disks(scene, cluster).await?;

    let decided = Instant::now();
    let new = prepare_new_nodes(scene, programs).await?;
    let restart = sign_restart(scene, &new, threshold).await?;
    let began = Instant::now();
    let code = cluster.stop(survivor).await?;
    ensure!(code == Some(0), "node {survivor} ended with {code:?}");
    let saved = save_uncertified(cluster, survivor, new.layout(), &uncertified).await?;
    let place = new.layout().root().join("backup");
    fs::create_dir(&place)?;
    let to = args!["--to", place];
    cluster.run_ok(survivor, "backup", &to).await?;
    restore(&new, &place, &restart).await?;
    let what = format!("checked and taken up by {} nodes", new.plan.nodes.len());
    scene.steps.done_since("backup", what, began);

    *cluster = new;
    check_new_cluster(scene, cluster, (&before, &proof), &saved, decided).await?;
    // An auditor who comes back is told of the restart.
    let again = args!["checkpoint", "show", "--held", held];
    let shown = scene.cairn.run(again).await?;
    let restarts = shown["held"]["restarts_after"].as_array();
    ensure!(restarts.is_some_and(|all| all.len() == 1), "{shown}");
    kill_leader(scene, cluster).await
}

/// Changes the policy so that a certificate needs every member: without one, the others then commit
/// entries and cannot certify them. Returns the threshold from before.
async fn require_all_members(scene: &mut Scene, cluster: &Cluster) -> anyhow::Result<u32> {
    let began = Instant::now();
    let policy = cluster.genesis_members()?.policy;
    let threshold = policy.context("the genesis has no policy")?.threshold;
    if cluster.needs_all()? {
        return Ok(threshold);
    }
    let (first, others) = scene.plan.nodes.split_first().context("no members")?;
    let members = scene.plan.nodes.len();
    let plan = scene.document("policy.toml", &format!("[policy]\nthreshold = {members}\n"))?;
    let (key, draft) = (
        scene.layout.author_key(first.raft_id),
        plan.with_extension("draft"),
    );
    let propose = args![
        "member", "propose", "--plan", plan, "--key", key, "--out", draft
    ];
    scene.cairn.run(propose).await?;
    scene.sign_and_submit(&draft, others).await?;
    let what = format!("a certificate needs all {members} members");
    scene.steps.done_since("policy changed", what, began);
    Ok(threshold)
}

/// All nodes but the first lose their data. After the first loss one more entry is committed; its draft.
async fn lose_disks(scene: &mut Scene, cluster: &mut Cluster) -> anyhow::Result<PathBuf> {
    let began = Instant::now();
    let (survivor, others) = scene.plan.nodes.split_first().context("no members")?;
    let hash = hash::plain(b"What was decided last");
    let form = format!("entry = \"evidence\"\nhash = \"{hash}\"\nmedia_type = \"text/plain\"\n");
    let draft = scene.draft("uncertified", &form, survivor).await?;
    for (index, node) in others.iter().enumerate() {
        cluster.kill(node.raft_id)?;
        fs::remove_dir_all(scene.layout.node_data(node.raft_id))?;
        if index == 0 {
            let submit = args!["entry", "submit", draft, "--wait", "committed"];
            let status = only(scene, survivor).run(submit).await?;
            Field(&status, "state").is("committed")?;
        }
    }
    let gone = count(others.len() as u64, "disk is", "disks are");
    let id = survivor.raft_id;
    let what = format!("{gone} gone; node {id} still answers; one entry is not certified");
    scene.steps.done_since("lost", what, began);
    Ok(draft)
}

/// Records a document; the entry's id.
async fn record(scene: &Scene, name: &str) -> anyhow::Result<String> {
    let document = scene.document(name, &format!("What was decided: {name}\n"))?;
    let key = scene.layout.key("organiser");
    let submit = args!["evidence", "record", "--file", document, "--key", key];
    Field(&scene.cairn.run(submit).await?, "entry_id").text()
}

/// The survivor must name the entry in `draft` as the only uncertified one. Returns its copy.
async fn save_uncertified(
    cluster: &Cluster,
    survivor: u64,
    layout: &Layout,
    draft: &Path,
) -> anyhow::Result<PathBuf> {
    let folder = layout.root().join("left");
    let out = args!["--out", folder];
    let output = cluster.run_ok(survivor, "uncertified", &out).await?;
    let is_listed = output.contains("1 entries above") && output.contains("evidence");
    ensure!(
        is_listed && fs::read_dir(&folder)?.count() == 1,
        "expected one document: {output}"
    );
    let saved = folder.join("0001.draft");
    let read = |path: &Path| anyhow::Ok(entry::read_draft(&fs::read(path)?)?);
    ensure!(
        read(&saved)? == read(draft)?,
        "another entry was saved: {output}"
    );
    Ok(saved)
}

/// The new nodes take up the backup in `place`, but not with too few signatures.
async fn restore(new: &Cluster, place: &Path, restart: &Restart) -> anyhow::Result<()> {
    let with = |draft: &Path| args!["--from", place, "--restart", draft];
    let first = new.plan.nodes[0].raft_id;
    let rejected = new
        .run(first, "restore", &with(&restart.incomplete))
        .await?;
    let ledger = new.layout().node_data(first).join("ledger");
    ensure!(
        !rejected.status.success() && !ledger.exists(),
        "two offices restarted the ledger"
    );
    for id in new.ids() {
        let output = new.run_ok(id, "restore", &with(&restart.signed)).await?;
        let next = "next, on every member of the restart: cairn-node run";
        ensure!(
            output.contains(next),
            "the next step is not named: {output}"
        );
    }
    Ok(())
}

/// The new nodes certify, each proves what was recorded before, and the proof from before holds.
async fn check_new_cluster(
    scene: &mut Scene,
    new: &mut Cluster,
    (before, proof): (&str, &Path),
    saved: &Path,
    decided: Instant,
) -> anyhow::Result<()> {
    let began = Instant::now();
    new.start_all().await?;
    new.form().await?;
    scene.cairn = scene.offline.online(&new.plan.urls(), &new.plan.chain_id);
    let after = record(scene, "minutes-2.txt").await?;
    let what = format!(
        "a new document is certified {:.1} s after the first key was made",
        decided.elapsed().as_secs_f64()
    );
    scene.steps.done_since("the ledger goes on", what, began);

    let began = Instant::now();
    let newest = scene.cairn.run(args!["entry", "get", after]).await?;
    let again = scene.cairn.run(args!["entry", "submit", saved]).await?;
    Field(&again, "state").is("certified")?;
    let height = Field(&again, "height").number()?;
    ensure!(
        height > Field(&newest, "height").number()?,
        "the uncertified entry was kept"
    );
    let what = "the entry that was not certified";
    scene.steps.done_since("submitted again", what, began);

    let began = Instant::now();
    let verify = |proof: &Path| args!["proof", "verify", proof, "--chain-id", scene.plan.chain_id];
    scene.offline.run(verify(proof)).await?;
    new.caught_up(height).await?;
    let again = Field(&again, "entry_id").text()?;
    for node in &new.plan.nodes {
        let cairn = only(scene, node);
        for (id, file) in [
            (before, "again.proof"),
            (&after, "after.proof"),
            (&again, "saved.proof"),
        ] {
            let out = scene.layout.proof(file);
            let _ = fs::remove_file(&out);
            cairn
                .run(args!["proof", "get", "entry", id, "--out", out])
                .await?;
            scene.offline.run(verify(&out)).await?;
        }
    }
    // Verifies that each listed entry is in the log.
    let listed = scene.cairn.rows(args!["entry", "list"]).await?;
    let is_at = |(entry, leaf): (&Value, u64)| entry["leaf_index"] == leaf;
    let is_whole = listed.last().is_some_and(|last| last["entry_id"] == again);
    ensure!(
        is_whole && listed.iter().zip(0..).all(is_at),
        "the log is listed as {listed:?}"
    );
    scene.cairn.run(args!["audit", "replay"]).await?;
    let what = "the old proof, new ones from each node, and the whole chain again";
    scene.steps.done_since("verified", what, began);
    Ok(())
}

/// The new cluster survives the loss of its leader, which comes back like any other node.
async fn kill_leader(scene: &mut Scene, cluster: &mut Cluster) -> anyhow::Result<()> {
    let began = Instant::now();
    let leader = cluster.leader().await?;
    cluster.kill(leader)?;
    if !cluster.needs_all()? {
        record(scene, "minutes-3.txt").await?;
    }
    cluster.start(leader).await?;
    let last = record(scene, "minutes-4.txt").await?;
    let last = scene.cairn.run(args!["entry", "get", last]).await?;
    cluster.caught_up(Field(&last, "height").number()?).await?;
    let what = format!("node {leader} was started again, and has caught up");
    scene.steps.done_since("new leader killed", what, began);
    Ok(())
}
