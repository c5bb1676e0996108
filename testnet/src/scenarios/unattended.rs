//! All institutions contribute, and nobody waits for the draw. The nodes certify the close by themselves
//! on the quiet ledger, and an author without a task in the lottery submits the beacon's round later.

use std::time::Instant;

use crate::harness::cairn::{Field, args};
use crate::scene::Scene;

const APPLICANTS: u32 = 100;
const WINNERS: u32 = 10;
/// How long after the margin everybody stays away: more than a period of the beacon.
const LATER_MS: u64 = 4_000;

pub async fn run(scene: &mut Scene) -> anyhow::Result<()> {
    let rules = scene.rules("Drawn later", APPLICANTS, WINNERS).await?;
    let id = scene.open(&rules).await?;
    scene.invent(APPLICANTS, &[])?;
    scene
        .enrol(&id, APPLICANTS, scene.commands.register(&id))
        .await?;
    scene.contribute(&id, |_| true).await?;

    let began = Instant::now();
    scene.steps.start("nobody does anything");
    scene.advance_to_round(&id).await?;
    scene.advance_by(LATER_MS).await?;
    let after = scene.cairn.run(args!["lottery", "show", id]).await?;
    Field(&after["value"], "stage").is("contributing")?;
    Field(&after["value"], "close_certified").is_true()?;
    let what = "by the nodes alone; the beacon's round is public by now";
    scene.steps.done_since("close certified", what, began);

    let began = Instant::now();
    let [shop, beacon] = ["shop", "beacon"].map(|name| scene.layout.key(name));
    let draw = args![
        "lottery",
        "beacon",
        id,
        "--author-key",
        shop,
        "--beacon-key",
        beacon
    ];
    let drawn = scene.cairn.run(draw).await?;
    Field(&drawn, "stage").is("drawing")?;
    Field(&drawn, "notes_of_the_close").is(0)?;
    let what = "in the first attempt, with the round that a shop submitted";
    scene.steps.done_since("drawn", what, began);

    scene.publish(&id).await?;
    let again = scene.recompute(&id).await?;
    Field(&again, "attempt").is(1)?;
    Field(&again, "winners").is(WINNERS)
}
