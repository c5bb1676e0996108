//! A part of the upgrade: a lottery is voided before the change to edition 7, and repeated before and after it.
//! Restricted documents can be erased up to a date only afterwards.

use std::ffi::OsString;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Instant;

use anyhow::{Context as _, ensure};
use chrono::DateTime;

use super::edition_6::{finish, frozen, named_by, refused};
use crate::harness::cairn::{Field, args};
use crate::harness::cluster::Cluster;
use crate::scene::Scene;

pub const EDITION: u32 = 7;
/// In the bodies of [`Scene::record_restricted`].
const TITLE: &str = "A personal file";

/// What edition 6 leaves.
pub struct Left {
    voided: String,
    documents: Vec<String>,
}

/// The folder with the erased bodies, which a replay needs.
pub fn kept_bodies(scene: &Scene) -> PathBuf {
    scene.layout.codes("bodies")
}

pub async fn before(scene: &mut Scene) -> anyhow::Result<Left> {
    let voided = frozen(scene, "A draw that all contributors hold back").await?;
    let minutes = scene.document("held-back.txt", "Nobody contributed.\n")?;
    let mut shown = scene.cairn.run(args!["lottery", "show", voided]).await?;
    while shown["value"]["stage"] != "voided" {
        let attempt = Field(&shown, "attempt").number()?;
        fs::write(
            &minutes,
            format!("Nobody contributed to attempt {attempt}.\n"),
        )?;
        scene
            .void(&voided, "nobody contributed", &minutes, &[])
            .await?;
        shown = scene.cairn.run(args!["lottery", "show", voided]).await?;
    }
    // Only nodes name it, so an applicant's proof does not.
    repeat(scene, &voided, [false, true, true]).await?;

    let auditor = (scene.offline).online(&[scene.layout.operators_url(1)], &scene.plan.chain_id);
    fs::create_dir(kept_bodies(scene))?;
    let mut documents = Vec::new();
    for number in 0..3 {
        let id = scene.record_restricted(number).await?;
        let kept = kept_bodies(scene).join(&id);
        auditor
            .run(args!["entry", "get", id, "--body-out", kept])
            .await?;
        documents.push(id);
    }
    refused(scene, erase(scene).await?.0, "needs edition 7").await?;
    Ok(Left { voided, documents })
}

pub async fn after(scene: &mut Scene, cluster: &Cluster, left: Left) -> anyhow::Result<()> {
    repeat(scene, &left.voided, [true; 3]).await?;

    let began = Instant::now();
    let (command, draft) = erase(scene).await?;
    scene.cairn.run(command).await?;
    let erasure = scene
        .sign_and_submit(&draft, &scene.plan.nodes[1..])
        .await?;
    for id in &left.documents {
        let shown = scene.cairn.run(args!["entry", "get", id]).await?;
        Field(&shown, "erased_by_leaf").is(Field(&erasure, "leaf_index").number()?)?;
    }
    for id in cluster.ids() {
        let data = scene.layout.node_data(id);
        ensure!(
            has_title(&data)?,
            "node {id} does not have the bodies in clear text"
        );
        cluster.run_ok(id, "purge-erased", &[] as &[&str]).await?;
        ensure!(!has_title(&data)?, "node {id} still has an erased body");
    }
    let what =
        "the restricted documents of edition 6, with one entry, and from the disks of all nodes";
    scene.steps.done_since("erased", what, began);
    Ok(())
}

/// Holds the `voided` lottery again, and checks whether proof, record and report name it.
async fn repeat(scene: &mut Scene, voided: &str, expected: [bool; 3]) -> anyhow::Result<()> {
    let again = frozen(scene, "The same draw again").await?;
    finish(scene, &again).await?;
    let named = named_by(scene, &again, voided).await?;
    ensure!(named == expected, "the voided draw is named by: {named:?}");
    Ok(())
}

/// The command that drafts the erasure of all documents before the newest block, and its draft.
async fn erase(scene: &Scene) -> anyhow::Result<(Vec<OsString>, PathBuf)> {
    let newest = scene.cairn.run(args!["checkpoint", "show"]).await?;
    let now_ms = Field(&newest, "timestamp_ms").number()?;
    let now = DateTime::from_timestamp_millis(now_ms.try_into()?).context("no time")?;
    let now = now.to_rfc3339();
    let granter = scene.plan.nodes.first().context("no members")?;
    let key = scene.layout.author_key(granter.raft_id);
    let draft = scene.layout.codes("erase.draft");
    let mut erase = args!["entry", "erase", "--kind", "evidence", "--before", now];
    erase.extend(args![
        "--legal-basis",
        "expired",
        "--key",
        key,
        "--out",
        draft,
        "--yes"
    ]);
    Ok((erase, draft))
}

fn has_title(folder: &Path) -> anyhow::Result<bool> {
    let grep = Command::new("grep")
        .args(["-rqFs", TITLE])
        .arg(folder)
        .status();
    Ok(grep?.success())
}
