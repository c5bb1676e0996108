//! The lottery of the demo: each step is a command with the keys of the responsible institution.

use std::time::{Duration, Instant};

use anyhow::Context as _;
use serde_json::Value;

use super::codes::{self, Issued};
use super::crash::{self, Crash};
use super::register;
use super::state::Demo;
use crate::harness::cairn::{Field, args};
use crate::harness::cluster::Cluster;
use crate::scene::rules::LotteryRules;
use crate::steps::{count, thousands};

/// Batches of results: so many that progress is seen, each small enough to be read.
const BATCHES: u32 = 100;
/// And at most so many winners in one.
const MAX_BATCH: u32 = 1_000;
/// When a rehearsal's opening entry ends to be valid: part of the lottery's id.
const REHEARSAL_NOT_AFTER_MS: u64 = 4_102_358_400_000;
/// Shorter than in the scenarios, because somebody is watching.
const CONTRIBUTION_WINDOW_MS: u64 = 2_000;
const BEACON_MARGIN_MS: u64 = 4_000;
/// What `--busy-machine` adds to each of them.
const BUSY_MACHINE_MS: u64 = 5_000;
/// Dice that the notary rolls.
const DICE: usize = 8;

/// What the lottery came to.
#[derive(Debug)]
pub struct Drawn {
    pub id: String,
    pub seed: String,
    pub roster_root: String,
    pub registering: Duration,
    pub beacon: String,
    pub beacon_round: u64,
    pub issued: Issued,
    pub crash: Option<Crash>,
}

/// Opens, fills, draws, publishes and certifies the lottery; codes, evidence and a register are
/// recorded while it waits for its beacon.
pub async fn run(demo: &mut Demo, cluster: &mut Cluster) -> anyhow::Result<Drawn> {
    let began = Instant::now();
    demo.scene.steps.start("opening the lottery");
    let id = open(demo).await?;
    let detail = "the organiser and the notary signed its rules";
    demo.scene.steps.done_since("lottery opened", detail, began);

    let mut register = demo.scene.commands.register(&id);
    if let Some(seed) = &demo.seed {
        let path = demo.scene.layout.lottery("salts.seed");
        std::fs::write(&path, hex::encode(seed.derive("salts"))).context("salts.seed")?;
        register.extend(args!["--salt-seed-file", path]);
    }
    let applicants = demo.options.applicants;
    let registered = demo.scene.register(applicants, register).await?;
    let roster_root = Field(&registered.value, "roster_root").text()?;
    let rows: u64 = applicants.into();
    let per_second = rows as f64 / registered.took.as_secs_f64();
    let detail = format!(
        "{}, {} per second",
        count(rows, "row", "rows"),
        thousands(per_second as u64),
    );
    demo.scene
        .steps
        .done("applicants registered", detail, registered.took);

    let began = Instant::now();
    demo.scene
        .steps
        .start("freezing the roster, rolling the dice");
    let frozen = demo
        .scene
        .cairn
        .run(demo.scene.commands.freeze(&id))
        .await?;
    Field(&frozen, "roster_root").is(roster_root.as_str())?;
    demo.remember("the freeze", &frozen)?;
    let digits = dice(demo, &id).await?;
    let detail = format!("the list is final; simulated dice: {digits}");
    demo.scene
        .steps
        .done_since("frozen, dice rolled", detail, began);

    let began = Instant::now();
    demo.scene.steps.start("contributions to the seed");
    let came = demo.scene.contributions(&id, |_| true).await?;
    for (who, answer) in came.values() {
        demo.remember(&format!("the contribution of {who}"), answer)?;
    }
    let detail = format!(
        "all {} institutions added to the seed",
        demo.scene.plan.nodes.len()
    );
    demo.scene.steps.done_since("contributions", detail, began);

    demo.scene
        .steps
        .start("codes, evidence and a register, while the lottery waits for its beacon");
    let (beacon, issued, licences) = tokio::join!(
        beacon(demo, &id),
        codes::run(demo),
        register::run(&demo.scene)
    );
    let (beacon, beacon_took) = beacon?;
    let issued = issued?;
    issued.print_steps(demo)?;
    register::print_step(demo, licences?);
    demo.remember("the beacon's round", &beacon)?;
    let drawn_seed = Field(&beacon, "seed").text()?;
    let beacon_round = Field(&beacon, "round").number()?;
    let label = Field(&beacon, "beacon").text()?;
    let detail = format!("round {beacon_round} completed the seed; every node drew");
    demo.scene
        .steps
        .done("beacon and draw", detail, beacon_took);

    let crash = publish(demo, cluster, &id).await?;

    let began = Instant::now();
    demo.scene.steps.start("the notary certifies");
    let certify = demo.scene.commands.certify(&id)?;
    let certified = demo.scene.cairn.run(certify).await?;
    demo.remember("the notary's certificate", &certified)?;
    demo.scene.steps.done_since(
        "lottery certified",
        "by the notary, with the hash of the deed",
        began,
    );
    Ok(Drawn {
        id,
        seed: drawn_seed,
        roster_root,
        registering: registered.took,
        beacon: label,
        beacon_round,
        issued,
        crash,
    })
}

async fn open(demo: &mut Demo) -> anyhow::Result<String> {
    let options = &demo.options;
    let title = "Masks for the people of Lakeside (a demo with invented applicants)";
    let (applicants, winners) = (options.applicants, options.winners);
    let longer = u64::from(options.busy_machine) * BUSY_MACHINE_MS;
    let rules = LotteryRules {
        rows_per_batch: winners.div_ceil(BATCHES).clamp(1, MAX_BATCH),
        contribution_window_ms: CONTRIBUTION_WINDOW_MS + longer,
        beacon_margin_ms: BEACON_MARGIN_MS + longer,
        ..demo.scene.rules(title, applicants, winners).await?
    };
    let path = demo.scene.layout.lottery("rules.toml");
    rules.write(&path)?;
    let mut open = demo.scene.commands.open(&path);
    if let Some(seed) = &demo.seed {
        let nonce = hex::encode(&seed.derive("the opening's nonce")[..16]);
        open.extend(args![
            "--nonce",
            nonce,
            "--not-after-ms",
            REHEARSAL_NOT_AFTER_MS.to_string()
        ]);
    }
    let opened = demo.scene.cairn.run(open).await?;
    demo.remember("the opening", &opened)?;
    Field(&opened, "lottery_id").text()
}

async fn dice(demo: &mut Demo, id: &str) -> anyhow::Result<String> {
    // Of 256 values the first 252 fall evenly on six faces.
    let bytes = demo.random("dice")?;
    let fair = bytes.iter().filter(|&&byte| byte < 252);
    let digits: Vec<String> = fair
        .map(|byte| (byte % 6 + 1).to_string())
        .take(DICE)
        .collect();
    let digits = digits.join(",");
    let roll = demo.scene.commands.dice(id, &digits)?;
    let rolled = demo.scene.cairn.run(roll).await?;
    demo.remember("the dice", &rolled)?;
    Ok(digits)
}

async fn beacon(demo: &Demo, id: &str) -> anyhow::Result<(Value, Duration)> {
    let mut command = demo.scene.commands.beacon(id);
    if demo.seed.is_some() {
        command.extend(args!["--early"]);
    }
    let answer = demo.scene.cairn.timed(command).await?;
    Ok((answer.value, answer.took))
}

async fn publish(
    demo: &mut Demo,
    cluster: &mut Cluster,
    id: &str,
) -> anyhow::Result<Option<Crash>> {
    let command = demo.scene.commands.publish(id);
    let kill = demo.options.kill_leader;
    let what = match kill {
        false => "publishing the winners",
        true => "publishing the winners, and killing the leader",
    };
    demo.scene.steps.start(what);
    let (published, crash) = if kill {
        let (published, crash) = crash::publish(demo, cluster, command).await?;
        (published, Some(crash))
    } else {
        (demo.scene.cairn.timed(command).await?, None)
    };
    Field(&published.value, "complete").is_true()?;
    let winners = demo.options.winners.min(demo.options.applicants);
    Field(&published.value, "winners_published").is(winners)?;
    let detail = format!(
        "{} in {} batches, checked by every node",
        thousands(winners.into()),
        published.value["batches"],
    );
    demo.scene
        .steps
        .done("winners published", detail, published.took);
    match crash {
        Some(crash) => Ok(Some(crash::recover(demo, cluster, crash).await?)),
        None => Ok(None),
    }
}
