//! Prepares the restart of a ledger on new nodes, from the first member's data.

use std::fs;
use std::path::PathBuf;
use std::time::Instant;

use anyhow::Context as _;

use super::Scene;
use crate::harness::cairn::{Cairn, args};
use crate::harness::cluster::{self, Cluster};
use crate::harness::keys::{self, Purpose};
use crate::harness::layout::Layout;
use crate::harness::plan::{ClusterPlan, NodePlan, write_node_configs};
use crate::harness::ports::PortBlock;
use crate::harness::programs::Programs;

/// The draft of the restart.
pub struct Restart {
    /// With the signatures of two offices, which are too few.
    pub incomplete: PathBuf,
    pub signed: PathBuf,
}

/// The command `cairn`, asking this node only.
pub fn only(scene: &Scene, node: &NodePlan) -> Cairn {
    let url = format!("http://{}", node.ports.grpc);
    scene.offline.online(&[url], &scene.plan.chain_id)
}

/// New nodes for all institutions, with keys and numbers of their own.
pub async fn prepare_new_nodes(scene: &mut Scene, programs: &Programs) -> anyhow::Result<Cluster> {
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

fn card_of(layout: &Layout, node: &NodePlan) -> PathBuf {
    layout.node(node.raft_id).join("card")
}

/// The restart that all offices sign.
pub async fn sign_restart(
    scene: &mut Scene,
    new: &Cluster,
    threshold: u32,
) -> anyhow::Result<Restart> {
    let began = Instant::now();
    let (survivor, others) = scene.plan.nodes.split_first().context("no members")?;
    let [incomplete, signed] =
        ["incomplete.draft", "restart.draft"].map(|name| new.layout().root().join(name));
    let mut recover = args!["member", "recover", "--threshold", threshold.to_string()];
    for node in &new.plan.nodes {
        recover.extend(args!["--card", card_of(new.layout(), node)]);
    }
    let key = scene.layout.author_key(survivor.raft_id);
    recover.extend(args!["--key", key, "--out", signed]);
    let cairn = only(scene, survivor);
    cairn.run(recover).await?;
    for (index, other) in others.iter().enumerate() {
        let key = scene.layout.author_key(other.raft_id);
        cairn
            .run(args!["entry", "sign", signed, "--key", key, "--yes"])
            .await?;
        if index == 0 {
            fs::copy(&signed, &incomplete)?;
        }
    }
    let offices = scene.plan.nodes.len();
    let what = format!("by {offices} offices, from the survivor's newest block");
    scene.steps.done_since("restart signed", what, began);
    Ok(Restart { incomplete, signed })
}
