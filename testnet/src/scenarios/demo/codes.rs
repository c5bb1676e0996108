//! Health codes, orders and a document, which the demo records while the lottery waits for its
//! beacon.

use std::time::{Duration, Instant};

use anyhow::Context as _;
use serde_json::Value;

use super::state::{Acknowledged, Demo};
use crate::harness::cairn::{Field, args};
use crate::harness::genesis::{REASONS, REGION};
use crate::harness::institutions::Role;
use crate::scene::code_files;
use crate::scene::health_codes::Order;
use crate::steps::thousands;

/// Codes that the demo issues.
const CODES: usize = 20_000;
/// Of these, the first turn yellow,
const YELLOW: usize = 1_000;
/// and the next red.
const RED: usize = 100;
/// What a command says when something is proven not to be there.
const NOT_FOUND: i32 = 3;

/// What was recorded beside the lottery.
#[derive(Debug)]
pub struct Issued {
    pub codes: usize,
    pub yellow: String,
    pub red: String,
    pub green: String,
    pub unknown: String,
    minutes: Value,
    orders: [Acknowledged; 2],
    issuing: Duration,
    ordering: Duration,
    recording: Duration,
}

/// Issues codes, turns some yellow and red, and records a document.
pub async fn run(demo: &Demo) -> anyhow::Result<Issued> {
    let file = demo.scene.layout.codes("codes.csv");
    let began = Instant::now();
    let issued = demo
        .scene
        .cairn
        .run(demo.scene.issuing(&file, CODES))
        .await?;
    Field(&issued, "codes").is(CODES)?;
    let issuing = began.elapsed();

    // Otherwise a red pass would say that nobody can appeal.
    let rule =
        format!("entry = \"region-rule\"\nregion = \"{REGION}\"\nappeals_role = \"notary\"\n");
    demo.scene.granted("rule", &rule).await?;

    let began = Instant::now();
    let orders = [
        order(demo, "yellow", REASONS[0], 0, YELLOW).await?,
        order(demo, "red", REASONS[1], YELLOW, RED).await?,
    ];
    let ordering = began.elapsed();

    let began = Instant::now();
    let minutes = record(demo).await?;
    let recording = began.elapsed();

    let codes = code_files::read(&file)?;
    let at = |index: usize| {
        let code = codes.get(index).cloned();
        code.with_context(|| format!("{} has too few codes", file.display()))
    };
    Ok(Issued {
        codes: codes.len(),
        yellow: at(0)?,
        red: at(YELLOW)?,
        green: at(YELLOW + RED)?,
        unknown: hex::encode(demo.random("a code that nobody issued")?),
        minutes,
        orders,
        issuing,
        ordering,
        recording,
    })
}

impl Issued {
    pub fn print_steps(&self, demo: &mut Demo) -> anyhow::Result<()> {
        demo.remember("the minutes", &self.minutes)?;
        demo.acknowledged.extend(self.orders.clone());
        let detail = format!("{} health codes for {REGION}", thousands(self.codes as u64));
        demo.scene.steps.done("codes issued", detail, self.issuing);
        let detail = format!(
            "{} yellow, {} red; signed by two offices",
            thousands(YELLOW as u64),
            thousands(RED as u64)
        );
        demo.scene
            .steps
            .done("status orders", detail, self.ordering);
        let detail = "the hash of a document was recorded";
        demo.scene.steps.done("evidence", detail, self.recording);
        Ok(())
    }
}

/// Orders a status for `limit` codes behind the first `skip`.
async fn order(
    demo: &Demo,
    status: &str,
    reason: &str,
    skip: usize,
    limit: usize,
) -> anyhow::Result<Acknowledged> {
    let order = Order {
        reason,
        part: Some((skip, limit)),
        ..Order::of(status, demo.scene.layout.codes("codes.csv"))
    };
    let ordered = demo.scene.cairn.run(demo.scene.order(&order)).await?;
    Field(&ordered, "count").is(limit)?;
    Ok(Acknowledged {
        what: format!("the order to turn codes {status}"),
        entry_id: Field(&ordered, "order_id").text()?,
        leaf_index: Field(&ordered, "leaf_index").number()?,
    })
}

async fn record(demo: &Demo) -> anyhow::Result<Value> {
    let path = demo.scene.layout.lottery("minutes.txt");
    let text = "Minutes of the draw (a demo)\nPresent: the organiser, the registrar, the notary.\n";
    std::fs::write(&path, text)?;
    let notary = demo.scene.plan.first(Role::Notary)?.raft_id;
    let record = args![
        "evidence",
        "record",
        "--key",
        demo.scene.layout.author_key(notary),
        "--file",
        path,
        "--media-type",
        "text/plain",
        "--title",
        "Minutes of the draw",
        "--custodian",
        "Lakeside Notary Office",
        "--receipt",
        demo.scene.layout.proof("evidence.proof"),
    ];
    demo.scene.cairn.run(record).await
}

/// Asks for a status of each colour with proof, and for one that does not exist.
pub async fn ask(demo: &Demo, issued: &Issued) -> anyhow::Result<()> {
    for (colour, code) in [
        ("yellow", &issued.yellow),
        ("red", &issued.red),
        ("green", &issued.green),
    ] {
        let out = demo.scene.layout.proof(&format!("code-{colour}.proof"));
        let answer = demo
            .scene
            .cairn
            .run(args!["code", "status", code, "--out", out])
            .await?;
        Field(&answer, "effective_status").is(colour)?;
    }
    let out = demo.scene.layout.proof("code-unknown.proof");
    let unknown = args!["code", "status", issued.unknown, "--out", out];
    demo.scene.cairn.rejected(unknown, NOT_FOUND).await?;
    let other = demo.scene.layout.lottery("rules.toml");
    demo.scene
        .cairn
        .rejected(args!["evidence", "show", "--file", other], NOT_FOUND)
        .await?;
    Ok(())
}
