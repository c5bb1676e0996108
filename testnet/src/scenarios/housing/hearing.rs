//! After everybody has chosen, two offices replace the first family's flat. The family is heard before,
//! and its proof and the report keep the flat that it chose.

use std::slice;
use std::time::Instant;

use super::{FLATS, OBJECTIONS_MS, flat};
use crate::harness::cairn::{Field, args};
use crate::harness::clock::period_ms;
use crate::harness::institutions::Role;
use crate::scene::{REJECTED, Scene};

pub async fn replace_first_flat(scene: &mut Scene, id: &str) -> anyhow::Result<()> {
    let began = Instant::now();
    scene.steps.start("a family is heard");
    let order = scene.cairn.rows(args!["lottery", "choices", id]).await?;
    let first = order.first().cloned().unwrap_or_default();
    let number = Field(&first, "number").number()?.to_string();
    let (chosen, spare) = (flat(0), flat(FLATS));
    let reasons = scene.document("damage.txt", &format!("Flat {chosen} is damaged.\n"))?;
    let signed = args!["--notary-key", scene.commands.notary, "--document", reasons];
    let [replacement, ruling] =
        ["replacement.draft", "ruling.draft"].map(|name| scene.layout.lottery(name));
    let replace = |unit: &str| {
        let choose = args!["lottery", "choose", id, "--number", number, "--unit", unit];
        [choose, signed.clone(), args!["--out", replacement]].concat()
    };
    scene.cairn.rejected(replace(&spare), REJECTED).await?;

    let object = args!["lottery", "object", id, "--numbers", number];
    let objected = scene.cairn.run([object, signed.clone()].concat()).await?;
    let objection = Field(&objected, "entry_id").text()?;
    scene.advance_by(period_ms(OBJECTIONS_MS)).await?;
    // This flat is not on the list.
    scene.cairn.rejected(replace("9-999"), REJECTED).await?;
    scene.cairn.run(replace(&spare)).await?;
    let institute = slice::from_ref(scene.plan.first(Role::Institute)?);
    scene.sign_and_submit(&replacement, institute).await?;

    let decided = args!["--objection", objection, "--decision", "dismissed"];
    let rule = args!["lottery", "rule", id, "--out", ruling];
    scene
        .cairn
        .run([rule, signed, decided.clone()].concat())
        .await?;
    let countersign = args![
        "lottery",
        "countersign",
        ruling,
        "--key",
        scene.commands.institute
    ];
    scene.cairn.run([countersign, decided].concat()).await?;

    let receipts = scene.commands.receipts();
    let check = args![
        "lottery",
        "check",
        id,
        "--receipts",
        receipts,
        "--number",
        number
    ];
    let result = &scene.cairn.run(check).await?["result"];
    Field(result, "first_unit").is(chosen.as_str())?;
    Field(result, "unit").is(spare.as_str())?;
    let what = format!("number {number} has {spare}, and its proof says that it chose {chosen}");
    scene.steps.done_since("flat replaced", what, began);
    let replaced = format!("replaced {chosen} by {spare} after a hearing");
    scene
        .report(id, &[&replaced, "was recorded as absent"])
        .await
}
