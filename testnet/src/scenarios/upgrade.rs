//! The nodes are upgraded to this build one after the other, and then the members change to each later
//! version of the rules at an agreed block. An office records documents all the time.
//!
//! If the nodes begin with the previous release, the members, a replica and a backup are also downgraded in between.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};
use cairn_ledger::apps::evidence;
use cairn_ledger::chain::NEWEST_RULES;
use cairn_ledger::data::policy;
use cairn_ledger::edition::LINEARIZABLE_READS;
use cairn_proto::v1;
use cairn_proto::v1::ledger_service_client::LedgerServiceClient;
use serde_json::Value;

use super::edition_10::{self, Register};
use super::{edition_6, edition_7, edition_9};
use crate::harness::cairn::{Cairn, Field, args};
use crate::harness::cluster::Cluster;
use crate::harness::genesis::Overrides;
use crate::harness::layout::Layout;
use crate::harness::process;
use crate::scene::{REJECTED, Scene};

/// The release that the nodes can begin with.
const PREVIOUS: Release = Release {
    version: "0.2.0",
    edition: 10,
    format: 6,
};
/// Blocks between what is agreed on now and when it begins: enough for the offices to sign.
const AHEAD: u64 = 40;
/// The pause between the documents of the office that writes all the time.
const WRITE_PAUSE: Duration = Duration::from_millis(200);
/// The longest wait for the replica.
const CATCH_UP: Duration = Duration::from_secs(120);
/// A title that turns what follows it around. Edition 1 records it.
const BIDI_TITLE: &str = "minutes \u{202e}fdp.lanif";

/// A release to which a node can be downgraded.
struct Release {
    version: &'static str,
    /// The newest edition that it knows.
    edition: u32,
    /// The newest format of data directories that it opens.
    format: u32,
}

/// The program that the nodes begin with.
#[derive(Debug, Clone, Default)]
pub struct Older {
    /// The previous release's binary. `None`: that of this build.
    program: Option<PathBuf>,
    /// The newest edition that the previous release knows.
    edition: Option<u32>,
}

impl Older {
    pub fn of(program: Option<&Path>) -> anyhow::Result<Older> {
        let Some(program) = program else {
            return Ok(Older::default());
        };
        let output = process::command(program).arg("--version").output();
        let output = output.with_context(|| format!("cannot run {}", program.display()))?;
        let text = String::from_utf8_lossy(&output.stdout);
        let version = text.split_whitespace().nth(1).unwrap_or_default();
        ensure!(
            version == PREVIOUS.version,
            "{} is not cairn-node {}",
            program.display(),
            PREVIOUS.version
        );
        Ok(Older {
            program: Some(program.to_owned()),
            edition: Some(PREVIOUS.edition),
        })
    }

    /// The edition that the ledger begins with. The way back matters most for the older program's newest one.
    fn first_edition(&self) -> u32 {
        self.edition.unwrap_or(1)
    }

    /// The genesis of so many members. Its granters are the members' offices, which edition 9 changes.
    pub fn genesis(&self, members: usize) -> Overrides<'static> {
        Overrides {
            rules_version: Some(self.first_edition()),
            granters: Some(policy::default_threshold(members)),
            ..Overrides::default()
        }
    }

    /// Call it before the nodes start.
    pub fn install(&self, cluster: &mut Cluster) -> anyhow::Result<()> {
        if self.program.is_some() {
            cluster.serve_replicas()?;
        }
        let ids = cluster.ids();
        ids.iter()
            .try_for_each(|id| cluster.set_program(*id, self.program.as_deref()))
    }
}

pub async fn run(scene: &mut Scene, cluster: &mut Cluster, older: &Older) -> anyhow::Result<()> {
    let (cairn, layout) = (scene.cairn.clone(), scene.layout.clone());
    let is_done = AtomicBool::new(false);
    let upgrade = async {
        let mut document = 0;
        let mut register = Register::default();
        replace_programs(scene, cluster, older, &mut register, &mut document).await?;
        let first = older.first_edition();
        change_editions(scene, cluster, first, &mut register, &mut document).await?;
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
        fs::write(&document, &name)?;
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

async fn replace_programs(
    scene: &mut Scene,
    cluster: &mut Cluster,
    older: &Older,
    register: &mut Register,
    document: &mut u32,
) -> anyhow::Result<()> {
    let Some(program) = older.program.as_deref() else {
        record(scene, document, BIDI_TITLE, 0).await?;
        return switch(scene, cluster, None, document, "binaries replaced").await;
    };
    let replica = cluster.add_replica(&cluster.ids())?;
    cluster.set_program(replica, Some(program))?;
    cluster.start(replica).await?;
    register.add_names(scene).await?;
    switch(scene, cluster, None, document, "binaries replaced").await?;
    register.add_names(scene).await?;
    let backups = scene.layout.root().join("backups");
    fs::create_dir(&backups)?;
    for id in cluster.ids() {
        // So the older program also meets a snapshot and a shortened log of the newer one.
        cluster.run_ok(id, "compact", &[] as &[&str]).await?;
    }
    cluster
        .run_ok(1, "backup", &["--to".as_ref(), backups.as_os_str()])
        .await?;
    switch(scene, cluster, Some(program), document, "gone back").await?;
    register.add_names(scene).await?;

    let began = Instant::now();
    let mut verify = process::command(program);
    verify.stdout(Stdio::piped()).stderr(Stdio::piped());
    verify.args(args!["backups", "--verify", "--from", backups]);
    verify.args(args!["--config", scene.layout.node_config(1)]);
    let output = process::output(verify).await?;
    ensure!(
        output.status.success(),
        "the older binary refuses the backup: {output:?}"
    );
    let what = "the older binary verifies one that the newer binary created";
    scene.steps.done_since("backup", what, began);
    switch(scene, cluster, None, document, "forward again").await
}

/// Gives each member and replica this program in turn, or that of this build. Of those that go back, every other one
/// is killed, so that the older program has to recover what the newer one was writing.
async fn switch(
    scene: &mut Scene,
    cluster: &mut Cluster,
    program: Option<&Path>,
    document: &mut u32,
    step: &str,
) -> anyhow::Result<()> {
    let (began, replicas) = (Instant::now(), cluster.replica_ids());
    for (id, is_killed) in [cluster.ids(), replicas.clone()]
        .concat()
        .into_iter()
        .zip([true, false].into_iter().cycle())
    {
        if is_killed && program.is_some() {
            cluster.kill(id)?;
        } else {
            let code = cluster.stop(id).await?;
            ensure!(code == Some(0), "node {id} ended with {code:?}");
        }
        cluster.set_program(id, program)?;
        cluster.start(id).await?;
        let rules = scene.cairn.run(args!["rules", "show"]).await?;
        let height = Field(&rules, "height").number()?;
        if replicas.contains(&id) {
            cluster.replica_caught_up(id, height, CATCH_UP).await?;
        } else {
            cluster.node_caught_up(id, height).await?;
        }
        // With every mixture of the two.
        record(scene, document, "minutes", 0).await?;
    }
    let what = match program {
        Some(_) => "one after the other, also after kill -9, and a document recorded after each",
        None => "one after the other, and a document recorded after each",
    };
    scene.steps.done_since(step, what, began);
    Ok(())
}

async fn change_editions(
    scene: &mut Scene,
    cluster: &Cluster,
    first: u32,
    register: &mut Register,
    document: &mut u32,
) -> anyhow::Result<()> {
    let (began, ids) = (Instant::now(), cluster.ids());
    let rules = scene.cairn.run(args!["rules", "show"]).await?;
    Field(&rules, "rules_version").is(first)?;
    check_format(scene, &ids, first)?;
    for version in first + 1..=NEWEST_RULES {
        let under_way = match version == edition_6::EDITION {
            true => Some(edition_6::before(scene).await?),
            false => None,
        };
        let left = match version == edition_7::EDITION {
            true => Some(edition_7::before(scene).await?),
            false => None,
        };
        let offices = match version == edition_9::EDITION {
            true => Some(edition_9::before(scene).await?),
            false => None,
        };
        if version == edition_10::EDITION {
            register.add_names(scene).await?;
        }
        let review = agree_on_the_next(scene, &ids).await?;
        if version == 2 {
            record(scene, document, BIDI_TITLE, 0).await?;
        }
        reach(scene, document, version).await?;
        record(scene, document, BIDI_TITLE, REJECTED).await?;
        if let Some(under_way) = under_way {
            edition_6::after(scene, under_way).await?;
        }
        if let Some(left) = left {
            edition_7::after(scene, cluster, left).await?;
        }
        if let Some(offices) = offices {
            edition_9::after(scene, offices, &review).await?;
        }
        if version == edition_10::EDITION {
            register.check_transaction(scene).await?;
        }
        if version == LINEARIZABLE_READS.first_edition() {
            read_at_every_node(scene).await?;
        }
        check_format(scene, &ids, version)?;
    }
    let what = format!("one edition after the other, from {first} to {NEWEST_RULES}");
    scene.steps.done_since("newest rules", what, began);
    Ok(())
}

/// Checks that every node can confirm a linearizable read of a document's absence.
async fn read_at_every_node(scene: &Scene) -> anyhow::Result<()> {
    for url in scene.plan.urls() {
        let request = v1::GetMapProofRequest {
            namespace: evidence::NAMESPACE.to_owned(),
            key: vec![0; 32].into(),
            ..Default::default()
        };
        let mut ledger = LedgerServiceClient::connect(url.clone()).await?;
        let response = ledger.get_map_proof(request).await;
        response.with_context(|| format!("a linearizable read at {url}"))?;
    }
    Ok(())
}

/// Fails if a node could not be downgraded although the previous release knows this edition.
fn check_format(scene: &Scene, ids: &[u64], edition: u32) -> anyhow::Result<()> {
    if edition > PREVIOUS.edition {
        return Ok(());
    }
    for &id in ids {
        let format = fs::read_to_string(scene.layout.node_data(id).join("format"))?;
        ensure!(
            format.trim().parse::<u32>()? <= PREVIOUS.format,
            "node {id} has the format {format} under edition {edition}, so it cannot go back"
        );
    }
    Ok(())
}

/// All offices sign the change to the next version of the rules. Returns its review.
async fn agree_on_the_next(scene: &Scene, ids: &[u64]) -> anyhow::Result<Value> {
    let rules = scene.cairn.run(args!["rules", "show"]).await?;
    let from = Field(&rules, "height").number()? + AHEAD;
    let draft = scene.layout.root().join(format!("rules-{from}.draft"));
    let office = |id: u64| scene.layout.author_key(id);
    let mut propose = args!["rules", "propose", "--from-height", from.to_string()];
    propose.extend(args!["--key", office(ids[0]), "--out", draft]);
    let review = scene.cairn.run(propose).await?;
    for &id in &ids[1..] {
        let sign = args!["entry", "sign", draft, "--key", office(id), "--yes"];
        scene.cairn.run(sign).await?;
    }
    scene.cairn.run(args!["entry", "submit", draft]).await?;
    Ok(review)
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
