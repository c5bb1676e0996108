//! Members void a drawn attempt publicly, with a document. The next attempt on the same roster is
//! certified, and the first draw stays visible.

use std::time::Instant;

use anyhow::bail;

use crate::harness::cairn::{Field, args};
use crate::scene::{REJECTED, Scene};

const APPLICANTS: u32 = 2_000;
const WINNERS: u32 = 200;

pub async fn run(scene: &mut Scene) -> anyhow::Result<()> {
    let title = "Places in a school, drawn twice";
    let rules = scene.rules(title, APPLICANTS, WINNERS).await?;
    let id = scene.draw(&rules, APPLICANTS).await?;
    let first = results(scene, &id, 1).await?;

    let began = Instant::now();
    let minutes = "The cameras were off while the dice were thrown.\n";
    let document = scene.document("minutes.txt", minutes)?;
    scene
        .void(&id, "nobody filmed the throw", &document, &[])
        .await?;
    let what = "by the members, for nobody filmed the throw";
    scene.steps.done_since("attempt 1 voided", what, began);
    // Nobody is certified as a winner of a draw that was voided.
    let certify = scene.commands.certify(&id)?;
    scene.cairn.rejected(certify, REJECTED).await?;

    scene.roll(&id).await?;
    scene.contribute(&id, |_| true).await?;
    scene.beacon(&id).await?;
    scene.publish(&id).await?;
    scene.certify(&id).await?;

    let second = results(scene, &id, 2).await?;
    if first == second {
        bail!("both attempts drew the same");
    }
    if results(scene, &id, 1).await? != first {
        bail!("the voided draw is no longer what it was");
    }
    let shown = scene.cairn.run(args!["lottery", "show", id]).await?;
    Field(&shown, "attempt").is(2)?;
    scene.recompute(&id).await?;
    scene.report(&id, &["nobody filmed the throw"]).await
}

/// The ranking of an attempt.
async fn results(scene: &Scene, id: &str, attempt: u32) -> anyhow::Result<String> {
    let attempt = attempt.to_string();
    let results = args!["lottery", "results", id, "--attempt", attempt];
    let answer = scene.cairn.run(results).await?;
    Ok(answer["serials"].to_string())
}
