//! What anybody can check after a housing draw: the flats, the results of families, and their receipts.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::PathBuf;
use std::time::Instant;

use anyhow::{Context as _, ensure};

use super::families::{FAMILIES, Lists};
use super::{FIRST_ROUND, FLATS, SECOND_ROUND};
use crate::harness::cairn::{Field, args};
use crate::harness::layout::Layout;
use crate::scene::Scene;

/// Numbers of families about which something changed.
#[derive(Debug)]
pub struct Changed {
    /// Taken off the first list, to be registered in another category.
    pub removed: u64,
    /// Won, and gave up the flat.
    pub renounced: u64,
    /// Got this flat from the waiting list.
    pub moved_up: u64,
}

/// The receipts that families got when the list was frozen.
#[derive(Debug)]
pub struct Receipts {
    /// The first time.
    pub first: PathBuf,
    /// After the correction.
    pub corrected: PathBuf,
}

impl Receipts {
    pub fn of(layout: &Layout) -> Receipts {
        let [first, corrected] =
            ["receipts", "receipts-corrected"].map(|folder| layout.lottery(folder));
        Receipts { first, corrected }
    }

    /// The first receipt that a family got.
    fn of_number(&self, number: u64) -> PathBuf {
        // Files have the serial, which counts from 0.
        let name = format!("receipt-{}.json", number - 1);
        let first = self.first.join(&name);
        match first.exists() {
            true => first,
            false => self.corrected.join(name),
        }
    }
}

/// Fails unless the correction left the receipts of all other families as they were.
pub fn unchanged(scene: &mut Scene, receipts: &Receipts) -> anyhow::Result<()> {
    let began = Instant::now();
    let mut same = 0;
    for file in fs::read_dir(&receipts.first)? {
        let name = file?.file_name();
        let first = fs::read(receipts.first.join(&name))?;
        let again = fs::read(receipts.corrected.join(&name));
        same += u32::from(again.is_ok_and(|again| again == first));
    }
    // All but the forgotten family and the one in the wrong category.
    let others = FAMILIES - 2;
    ensure!(
        same == others,
        "{same} receipts are as before the correction, expected {others}"
    );
    let what = format!("{same}, each as before the correction, to the byte");
    scene.steps.done_since("receipts unchanged", what, began);
    Ok(())
}

/// Fails unless each flat has one family, and no family has two. The flats by the families' numbers.
pub async fn flats(scene: &mut Scene, id: &str) -> anyhow::Result<BTreeMap<u64, String>> {
    let began = Instant::now();
    let choices = scene.cairn.rows(args!["lottery", "choices", id]).await?;
    let chosen = choices.iter().filter(|row| row["result"] == "chosen");
    let chosen = chosen.map(|row| {
        let (number, flat) = (Field(row, "number").number()?, Field(row, "unit").text()?);
        anyhow::Ok((number, flat))
    });
    let flats: BTreeMap<u64, String> = chosen.collect::<anyhow::Result<_>>()?;
    let different: BTreeSet<&String> = flats.values().collect();
    let (numbers, flats_chosen) = (flats.len(), different.len());
    ensure!(
        (numbers, flats_chosen) == (FLATS, FLATS),
        "{numbers} numbers have {flats_chosen} flats, expected {FLATS} of both"
    );
    // A family that was registered again has two numbers. This command counts people.
    let out = scene.layout.lottery("winners.csv");
    let winners = scene.cairn.run(scene.commands.winners(id, &out)).await?;
    Field(&winners, "winners").is(FLATS)?;
    let what = format!("{FLATS}, for {FLATS} different families");
    scene.steps.done_since("flats", what, began);
    Ok(flats)
}

/// Asks for a few families of each outcome with their first receipts, and compares the answers with the
/// published rankings and the first list.
pub async fn results(
    scene: &mut Scene,
    id: &str,
    (lists, receipts): (&Lists, &Receipts),
    changed: &Changed,
    flats: &BTreeMap<u64, String>,
) -> anyhow::Result<()> {
    let began = Instant::now();
    let first = ranking(scene, id, 0).await?;
    let second = ranking(scene, id, 1).await?;
    ensure!(
        first.len() > FIRST_ROUND && second.len() == FAMILIES as usize - FIRST_ROUND,
        "{} and {} families took part in the rounds",
        first.len(),
        second.len()
    );
    ensure!(
        second[SECOND_ROUND] == changed.moved_up,
        "number {} moved up, but number {} was the first of the waiting list",
        changed.moved_up,
        second[SECOND_ROUND]
    );
    let few = |numbers: &[u64]| -> Vec<u64> {
        let others = numbers
            .iter()
            .filter(|number| **number != changed.renounced);
        others.take(2).copied().collect()
    };
    let mut asked = 0;
    for (verdict, numbers) in [
        ("won", few(&first[..FIRST_ROUND])),
        ("won", few(&second[..SECOND_ROUND])),
        ("waiting", few(&second[SECOND_ROUND + 1..])),
        ("promoted", vec![changed.moved_up]),
        // The flat that this family gave up was passed on.
        ("vacated", vec![changed.renounced]),
        ("removed", vec![changed.removed]),
    ] {
        for number in numbers {
            let receipt = receipts.of_number(number);
            let answer = scene.cairn.run(args!["lottery", "check", receipt]).await?;
            let result = &answer["result"];
            Field(result, "verdict").is(verdict)?;
            Field(result, "number").is(number)?;
            // Whoever is drawn in the first round is in no other.
            let rank = |ranking: &[u64]| ranking.iter().position(|other| *other == number);
            let in_first = rank(&first[..FIRST_ROUND]).map(|rank| (0u32, rank));
            let place = in_first.or_else(|| Some((1, rank(&second)?)));
            if let Some((tier, rank)) = place {
                Field(result, "tier").is(tier)?;
                Field(result, "rank").is(rank)?;
                if let Some(category) = lists.first_category(number) {
                    Field(&answer, "registered_in").is(category)?;
                }
            }
            if let Some(flat) = flats.get(&number) {
                Field(result, "unit").is(flat.as_str())?;
            }
            asked += 1;
        }
    }
    let what = format!(
        "{asked}, with their first receipts: drawn in round 1 or 2, waiting, moved up, renounced, removed"
    );
    scene.steps.done_since("families asked", what, began);
    Ok(())
}

/// The numbers of all families that took part in a round, by rank.
async fn ranking(scene: &Scene, id: &str, tier: u32) -> anyhow::Result<Vec<u64>> {
    let mut results = args!["lottery", "results", id, "--tier", tier.to_string()];
    results.extend(args!["--ranks", FAMILIES.to_string()]);
    let answer = scene.cairn.run(results).await?;
    let numbers = answer["numbers"].as_array().context("no numbers")?;
    let numbers = numbers.iter().map(|number| number.as_u64());
    numbers.collect::<Option<_>>().context("no numbers")
}
