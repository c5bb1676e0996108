//! A part of the upgrade: a member gets another office before the change to edition 9. Until then only the founding
//! office grants, and afterwards only the new one.

use std::fs;
use std::path::{Path, PathBuf};
use std::time::Instant;

use anyhow::{Context as _, ensure};
use serde_json::Value;

use super::edition_6::refused;
use crate::harness::cairn::{Field, args};
use crate::harness::genesis::REGION;
use crate::scene::Scene;

pub const EDITION: u32 = 9;

/// The key files of the last member's two offices.
pub struct Offices {
    founding: PathBuf,
    new: PathBuf,
}

pub async fn before(scene: &Scene) -> anyhow::Result<Offices> {
    let (last, others) = scene.plan.nodes.split_last().context("no members")?;
    let offices = Offices {
        founding: scene.layout.key("founding-office"),
        new: scene.layout.author_key(last.raft_id),
    };
    fs::rename(&offices.new, &offices.founding)?;
    let make = args!["key", "new", "--purpose", "author", "--out", offices.new];
    let key = scene.offline.run(make).await?;
    let (id, key) = (last.raft_id, Field(&key, "public_key").text()?);
    let plan = format!("[[rotate]]\nraft_id = {id}\noffice_key = \"{key}\"\n");
    let plan = scene.document("new-office.toml", &plan)?;
    let draft = scene.layout.root().join("new-office.draft");
    let mut propose = args!["member", "propose", "--plan", plan, "--out", draft];
    propose.extend(args!["--key", offices.founding]);
    scene.cairn.run(propose).await?;
    scene.sign_and_submit(&draft, others).await?;

    only_grants(scene, &offices.founding, &offices.new, 8).await?;
    Ok(offices)
}

/// `review` is what the proposer of the edition was shown.
pub async fn after(scene: &mut Scene, offices: Offices, review: &Value) -> anyhow::Result<()> {
    let began = Instant::now();
    let name = &scene.plan.nodes.last().context("no members")?.institution;
    let told = review["granters"].to_string();
    for verb in ["gaining", "losing"] {
        let expected = format!("{verb} the right to grant and erase: {name}");
        ensure!(told.contains(&expected), "the review says: {told}");
    }
    only_grants(scene, &offices.new, &offices.founding, EDITION).await?;
    let what = "a member's new office sets a region's rule, and its founding office no longer can";
    scene.steps.done_since("granters", what, began);
    Ok(())
}

/// Checks that `granter` can set a region's rule with the other members, and that `other` cannot.
async fn only_grants(
    scene: &Scene,
    granter: &Path,
    other: &Path,
    edition: u32,
) -> anyhow::Result<()> {
    let rule =
        format!("entry = \"region-rule\"\nregion = \"{REGION}\"\nappeals_role = \"health\"\n");
    let form = scene.document("rule.toml", &rule)?;
    let draft = scene.layout.root().join(format!("rule-{edition}.draft"));
    let make = |key| {
        args![
            "entry", "draft", form, "--key", key, "--out", draft, "--yes"
        ]
    };
    refused(scene, make(other), "MANDATE_WRONG_GRANTER").await?;
    scene.cairn.run(make(granter)).await?;
    let (_, others) = scene.plan.nodes.split_last().context("no members")?;
    scene.sign_and_submit(&draft, others).await.map(drop)
}
