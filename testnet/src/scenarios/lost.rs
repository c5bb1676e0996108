//! All disks but one are lost, so the ledger cannot certify anything. A restart signed with the
//! governance keys continues it on new nodes, from the survivor's data.

use std::fs;
use std::path::Path;
use std::time::Instant;

use anyhow::Context as _;

use crate::harness::cairn::{Field, args};
use crate::harness::cluster::{self, Cluster};
use crate::harness::keys::{self, Purpose};
use crate::harness::layout::Layout;
use crate::harness::plan::{ClusterPlan, NodePlan, write_node_configs};
use crate::harness::ports::PortBlock;
use crate::harness::programs::Programs;
use crate::scene::Scene;
use crate::steps::count;

/// In the end `cluster` is that of the new nodes.
pub async fn run(
    scene: &mut Scene,
    cluster: &mut Cluster,
    programs: &Programs,
) -> anyhow::Result<()> {
    let began = Instant::now();
    let before = record(scene, "minutes-1.txt").await?;
    let proof = scene.layout.proof("before.proof");
    let get = args!["proof", "get", "entry", before, "--out", proof];
    scene.cairn.run(get).await?;
    scene
        .steps
        .done_since("recorded", "a document, with a proof of it", began);

    // One node is whole, and answers; the others' folders are gone.
    let survivor = scene.plan.nodes[0].raft_id;
    let began = Instant::now();
    for node in &scene.plan.nodes[1..] {
        cluster.kill(node.raft_id)?;
        fs::remove_dir_all(scene.layout.node_data(node.raft_id))?;
    }
    let gone = count(scene.plan.nodes.len() as u64 - 1, "disk is", "disks are");
    let what = format!("{gone} gone; node {survivor} still answers");
    scene.steps.done_since("lost", what, began);

    let decided = Instant::now();
    let new = prepare_new_nodes(scene, programs).await?;
    let (layout, plan) = (new.layout(), &new.plan);
    let restart = sign_restart(scene, layout, plan, survivor).await?;
    let began = Instant::now();
    cluster.stop(survivor).await?;
    let place = layout.root().join("backup");
    fs::create_dir(&place)?;
    let left = layout.root().join("left");
    cluster
        .run_ok(survivor, "uncertified", &args!["--out", left])
        .await?;
    cluster
        .run_ok(survivor, "backup", &args!["--to", place])
        .await?;
    for id in new.ids() {
        new.run_ok(id, "restore", &args!["--from", place, "--restart", restart])
            .await?;
    }
    let what = format!("checked and taken up by {} nodes", plan.nodes.len());
    scene.steps.done_since("backup", what, began);

    *cluster = new;
    check_new_cluster(scene, cluster, (&before, &proof), decided).await
}

/// Records a document; the entry's id.
async fn record(scene: &Scene, name: &str) -> anyhow::Result<String> {
    let document = scene.document(name, &format!("What was decided: {name}\n"))?;
    let key = scene.layout.key("organiser");
    let submit = args!["evidence", "record", "--file", document, "--key", key];
    Field(&scene.cairn.run(submit).await?, "entry_id").text()
}

/// New nodes for all institutions, with keys and numbers of their own.
async fn prepare_new_nodes(scene: &mut Scene, programs: &Programs) -> anyhow::Result<Cluster> {
    let began = Instant::now();
    let data = scene.layout.root().parent().context("no folder for data")?;
    let layout = Layout::new(data, &format!("{}-new", scene.layout.name()))?;
    cluster::clear(&layout)?;
    let ports = PortBlock::reserve(scene.plan.nodes.len())?;
    let first = scene.plan.nodes.len() as u64 + 1;
    let nodes = scene
        .plan
        .nodes
        .iter()
        .zip(first..)
        .zip(ports.nodes.clone());
    let plan = ClusterPlan {
        formed: true,
        nodes: nodes
            .map(|((old, raft_id), ports)| NodePlan {
                raft_id,
                ports,
                ..old.clone()
            })
            .collect(),
        ..scene.plan.clone()
    };
    let ids: Vec<u64> = plan.nodes.iter().map(|node| node.raft_id).collect();
    layout.create(&ids)?;
    fs::copy(scene.layout.genesis(), layout.genesis())?;
    for (new, old) in plan.nodes.iter().zip(&scene.plan.nodes) {
        let (network, cosign) = (
            layout.network_key(new.raft_id),
            layout.cosign_key(new.raft_id),
        );
        keys::make(&scene.offline, None, Purpose::Network, &network).await?;
        keys::make(&scene.offline, None, Purpose::Cosign, &cosign).await?;
        let (seed, office) = (
            scene.layout.seed_key(old.raft_id),
            scene.layout.author_key(old.raft_id),
        );
        let (name, role, at) = (&new.institution, &new.role, new.ports.peers.to_string());
        let mut card = args![
            "key",
            "card",
            "--institution",
            name,
            "--role",
            role,
            "--address",
            at
        ];
        card.extend(args![
            "--network",
            network,
            "--cosign",
            cosign,
            "--seed",
            seed
        ]);
        card.extend(args!["--office", office, "--out", card_of(&layout, new)]);
        scene.offline.run(card).await?;
    }
    write_node_configs(&layout, &plan, |_, to| to.ports.peers)?;
    plan.save(&layout)?;
    let what = "a network and a cosigning key each; offices keep theirs";
    scene.steps.done_since("new keys and cards", what, began);
    Cluster::new(&layout, &programs.node, plan, Some(ports))
}

fn card_of(layout: &Layout, node: &NodePlan) -> std::path::PathBuf {
    layout.node(node.raft_id).join("card")
}

/// The restart that all offices sign.
async fn sign_restart(
    scene: &mut Scene,
    layout: &Layout,
    plan: &ClusterPlan,
    survivor: u64,
) -> anyhow::Result<std::path::PathBuf> {
    let began = Instant::now();
    let restart = layout.root().join("restart.draft");
    let mut recover = args!["member", "recover"];
    for new in &plan.nodes {
        recover.extend(args!["--card", card_of(layout, new)]);
    }
    let first = scene.layout.author_key(survivor);
    recover.extend(args!["--key", first, "--out", restart]);
    let node = &scene.plan.nodes[0];
    let url = [format!("http://{}", node.ports.grpc)];
    let asks = scene.offline.online(&url, &scene.plan.chain_id);
    asks.run(recover).await?;
    for other in &scene.plan.nodes[1..] {
        let key = scene.layout.author_key(other.raft_id);
        let sign = args!["entry", "sign", restart, "--key", key, "--yes"];
        asks.run(sign).await?;
    }
    let what = format!(
        "by {} offices, from the survivor's newest block",
        plan.nodes.len()
    );
    scene.steps.done_since("restart signed", what, began);
    Ok(restart)
}

/// The new nodes certify, prove what was recorded before, and the proof from before holds.
async fn check_new_cluster(
    scene: &mut Scene,
    new: &mut Cluster,
    (before, proof): (&str, &Path),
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
    let chain_id = &new.plan.chain_id;
    let verify = args!["proof", "verify", proof, "--chain-id", chain_id];
    scene.offline.run(verify).await?;
    for (id, file) in [(before, "again.proof"), (&after[..], "after.proof")] {
        let out = scene.layout.proof(file);
        scene
            .cairn
            .run(args!["proof", "get", "entry", id, "--out", out])
            .await?;
        let verify = args!["proof", "verify", out, "--chain-id", chain_id];
        scene.offline.run(verify).await?;
    }
    scene.cairn.run(args!["audit", "replay"]).await?;
    let what = "the old proof, new ones of both documents, and the whole chain again";
    scene.steps.done_since("verified", what, began);
    Ok(())
}
