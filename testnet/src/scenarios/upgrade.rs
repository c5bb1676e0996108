//! The nodes are upgraded to this build one after the other, and then the members change to each later
//! version of the rules at an agreed block. An office records documents all the time.

use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};

use super::{edition_6, edition_7};
use crate::harness::cairn::{Cairn, Field, args};
use crate::harness::cluster::Cluster;
use crate::harness::layout::Layout;
use crate::scene::{REJECTED, Scene};

/// The rules that the ledger begins with.
pub const OLD_RULES: u32 = 1;
/// Blocks between what is agreed on now and when it begins: enough for the offices to sign.
const AHEAD: u64 = 40;
/// The pause between the documents of the office that writes all the time.
const WRITE_PAUSE: Duration = Duration::from_millis(200);
/// A title that turns what follows it around. The old rules record it.
const BIDI_TITLE: &str = "minutes \u{202e}fdp.lanif";

/// All nodes begin with an older program.
pub fn begin_with(cluster: &mut Cluster, older: &Path) -> anyhow::Result<()> {
    let ids = cluster.ids();
    ids.iter()
        .try_for_each(|id| cluster.set_program(*id, Some(older)))
}

pub async fn run(scene: &mut Scene, cluster: &mut Cluster) -> anyhow::Result<()> {
    let (cairn, layout) = (scene.cairn.clone(), scene.layout.clone());
    let is_done = AtomicBool::new(false);
    let upgrade = async {
        upgrade(scene, cluster).await?;
        is_done.store(true, Ordering::Relaxed);
        Ok(())
    };
    let ((), documents) = tokio::try_join!(upgrade, keep_writing(&cairn, &layout, &is_done))?;

    let began = Instant::now();
    for document in &documents {
        cairn
            .run(args!["evidence", "show", "--file", document])
            .await?;
    }
    let what = format!(
        "all {} that were recorded meanwhile have a valid proof",
        documents.len()
    );
    scene.steps.done_since("documents", what, began);

    let began = Instant::now();
    // Orders are restricted.
    let operator = scene
        .offline
        .online(&[scene.layout.operators_url(1)], &scene.plan.chain_id);
    let bodies = edition_7::kept_bodies(scene);
    operator
        .run(args!["audit", "replay", "--bodies", bodies])
        .await?;
    let what = "each block by its own rules";
    scene.steps.done_since("replayed", what, began);
    Ok(())
}

/// Records documents until `is_done`, and returns their files. None may fail.
async fn keep_writing(
    cairn: &Cairn,
    layout: &Layout,
    is_done: &AtomicBool,
) -> anyhow::Result<Vec<PathBuf>> {
    let (key, mut documents) = (layout.key("registrar"), Vec::new());
    while !is_done.load(Ordering::Relaxed) {
        let name = format!("meanwhile-{}.txt", documents.len());
        let document = layout.root().join(&name);
        std::fs::write(&document, &name)?;
        let record = args!["evidence", "record", "--file", document, "--key", key];
        cairn
            .run(record)
            .await
            .context("a write during the upgrade failed")?;
        documents.push(document);
        tokio::time::sleep(WRITE_PAUSE).await;
    }
    Ok(documents)
}

async fn upgrade(scene: &mut Scene, cluster: &mut Cluster) -> anyhow::Result<()> {
    let began = Instant::now();
    let ids = cluster.ids();
    let mut document = 0;
    record(scene, &mut document, BIDI_TITLE, 0).await?;
    for &id in &ids {
        let code = cluster.stop(id).await?;
        ensure!(code == Some(0), "node {id} ended with {code:?}");
        cluster.set_program(id, None)?;
        cluster.start(id).await?;
        cluster.node_caught_up(id, 0).await?;
        // With every mixture of the two.
        record(scene, &mut document, "minutes", 0).await?;
    }
    let what = "one after the other, and a document recorded after each";
    scene.steps.done_since("programs replaced", what, began);

    let began = Instant::now();
    let rules = scene.cairn.run(args!["rules", "show"]).await?;
    Field(&rules, "rules_version").is(OLD_RULES)?;
    let from = agree_on_the_next(scene, &ids).await?;
    let what = format!("from block {from} on, by {} offices", ids.len());
    scene.steps.done_since("rules agreed on", what, began);

    let began = Instant::now();
    record(scene, &mut document, BIDI_TITLE, 0).await?;
    reach(scene, &mut document, OLD_RULES + 1).await?;
    record(scene, &mut document, BIDI_TITLE, REJECTED).await?;
    let what = "a title that hides what it says was recorded before, and is rejected now";
    scene.steps.done_since("rules changed", what, began);

    let began = Instant::now();
    let newest = Field(&rules, "known_here").number()?;
    for version in OLD_RULES + 2..=u32::try_from(newest)? {
        let under_way = match version == edition_6::EDITION {
            true => Some(edition_6::before(scene).await?),
            false => None,
        };
        let left = match version == edition_7::EDITION {
            true => Some(edition_7::before(scene).await?),
            false => None,
        };
        agree_on_the_next(scene, &ids).await?;
        reach(scene, &mut document, version).await?;
        if let Some(under_way) = under_way {
            edition_6::after(scene, under_way).await?;
        }
        if let Some(left) = left {
            edition_7::after(scene, cluster, left).await?;
        }
    }
    let what = format!("one version after the other, up to {newest}");
    scene.steps.done_since("newest rules", what, began);
    Ok(())
}

/// All offices sign the change to the next version of the rules. Returns its first block.
async fn agree_on_the_next(scene: &Scene, ids: &[u64]) -> anyhow::Result<u64> {
    let rules = scene.cairn.run(args!["rules", "show"]).await?;
    let from = Field(&rules, "height").number()? + AHEAD;
    let draft = scene.layout.root().join(format!("rules-{from}.draft"));
    let office = |id: u64| scene.layout.author_key(id);
    let mut propose = args!["rules", "propose", "--from-height", from.to_string()];
    propose.extend(args!["--key", office(ids[0]), "--out", draft]);
    scene.cairn.run(propose).await?;
    for &id in &ids[1..] {
        let sign = args!["entry", "sign", draft, "--key", office(id), "--yes"];
        scene.cairn.run(sign).await?;
    }
    scene.cairn.run(args!["entry", "submit", draft]).await?;
    Ok(from)
}

/// Records documents until the ledger goes by this version of the rules.
async fn reach(scene: &Scene, document: &mut u32, version: u32) -> anyhow::Result<()> {
    loop {
        let rules = scene.cairn.run(args!["rules", "show"]).await?;
        if Field(&rules, "rules_version").number()? >= version.into() {
            return Ok(());
        }
        record(scene, document, "minutes", 0).await?;
    }
}

/// Records one more document, or fails to with this exit code.
async fn record(scene: &Scene, number: &mut u32, title: &str, code: i32) -> anyhow::Result<()> {
    *number += 1;
    let text = format!("document {number}\n");
    let document = scene.document(&format!("document-{number}.txt"), &text)?;
    let key = scene.layout.key("organiser");
    let submit = args![
        "evidence", "record", "--file", document, "--key", key, "--title", title
    ];
    scene.cairn.rejected(submit, code).await?;
    Ok(())
}
