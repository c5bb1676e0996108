//! One order turns 100,000 health codes of a district yellow, and check-ins on two days release
//! them without a further order.

use std::time::Instant;

use anyhow::{Context as _, bail};

use crate::harness::cairn::{Cairn, Field, args};
use crate::harness::clock::{now_s, rfc3339};
use crate::harness::genesis::REGION;
use crate::scene::code_files;
use crate::scene::health_codes::Order;
use crate::scene::{REJECTED, Scene};
use crate::steps::thousands;

/// People of the district.
pub const DISTRICT: usize = 100_000;
/// People who miss the second day.
const MISSED: usize = 1_000;
const MINUTES_OF_A_DAY: u64 = 1_440;

pub async fn run(scene: &mut Scene, codes: u64) -> anyhow::Result<()> {
    let issued = scene.issue("codes.csv", usize::try_from(codes)?).await?;
    let mut all = code_files::read(&issued)?;
    all.truncate(DISTRICT);
    let file = scene.layout.codes("district.csv");
    code_files::write(&file, &all)?;
    let stays = scene.layout.codes("missed.csv");
    let comes = scene.layout.codes("comes.csv");
    code_files::write(&stays, &all[..MISSED])?;
    code_files::write(&comes, &all[MISSED..])?;

    let mut bad = all[..3].to_vec();
    bad.push(hex::encode([9; 32]));
    bad.push(all[0].clone());
    let cohort = scene.layout.codes("bad.csv");
    code_files::write(&cohort, &bad)?;
    let mut rehearsed = scene.order(&Order::of("yellow", cohort.clone()));
    rehearsed.extend(args!["--dry-run"]);
    scene.cairn.rejected(rehearsed, REJECTED).await?;
    let mut rehearsed = scene.order(&Order::of("yellow", file.clone()));
    rehearsed.extend(args!["--dry-run"]);
    let began = Instant::now();
    let answer = scene.cairn.run(rehearsed).await?;
    Field(&answer, "would_be_accepted").is_true()?;
    let what = "nothing is handed in; a cohort with an unknown code and a double is named by lines";
    scene.steps.done_since("rehearsed", what, began);

    scene
        .ordered("the district", &Order::of("yellow", file.clone()))
        .await?;

    // The station sees everybody right after the order, and may record that later. The region's
    // midnight is at the next full minute.
    let first_day = now_s()? + 1;
    scene.advance_by(1_000).await?;
    let midnight = (first_day / 60 + 1) * 60;
    let minute = midnight / 60 % MINUTES_OF_A_DAY;
    let offset = (MINUTES_OF_A_DAY - minute) % MINUTES_OF_A_DAY;
    let station = scene.public("station").await?;
    let rule = format!(
        "entry = \"region-rule\"\nregion = \"{REGION}\"\ncheck_ins = 2\nconsecutive = true\nday_offset_minutes = \
         {offset}\nrelease_from = [\"yellow\"]\nrelease_to = \"green\"\nstations = \
         [\"{station}\"]\ncheck_in_delay_ms = \"24 hours\"\n"
    );
    scene.granted("rule", &rule).await?;

    let first = check_in(scene, "the first day", &file, Some(first_day)).await?;
    if first != (DISTRICT as u64, 0) {
        bail!("{first:?} counted and released on the first day");
    }
    // Twice on a day counts once.
    let again = check_in(scene, "and once more", &stays, Some(first_day)).await?;
    if again != (0, 0) {
        bail!("{again:?} counted and released by a second check-in on one day");
    }
    scene.shows(&all[0], "yellow").await?;
    let began = Instant::now();
    scene.steps.start("until the region's midnight");
    scene.advance_to((midnight + 1) * 1_000).await?;
    let what = "the region's day ends at a full minute, by its rule";
    scene.steps.done_since("midnight", what, began);
    let second = check_in(scene, "the second day", &comes, None).await?;
    let released = (DISTRICT - MISSED) as u64;
    if second != (released, released) {
        bail!("{second:?} counted and released on the second day");
    }
    let released = all.last().context("no codes")?;
    scene.shows(released, "green").await?;
    scene.shows(&all[0], "yellow").await?;

    let began = Instant::now();
    let auditors = scene.auditors();
    let history = auditors.rows(args!["audit", "code", released]).await?;
    let statuses = history.iter().map(|change| change["status"].as_str());
    if statuses.flatten().collect::<Vec<_>>() != ["green", "yellow", "green"] {
        bail!("the history of a code that was released: {history:?}");
    }
    let acts = scene.acts("authority").await?;
    let orders = acts
        .iter()
        .filter(|act| act["act_kind"] == "ordered")
        .count();
    if orders != 1 {
        bail!("{orders} orders among the authority's acts, expected one");
    }
    let what = format!(
        "one order among {} acts; {} released, {} still yellow",
        acts.len(),
        thousands((DISTRICT - MISSED) as u64),
        thousands(MISSED as u64)
    );
    scene.steps.done_since("an auditor", what, began);
    Ok(())
}

/// The station sees the holders of all codes in a file, by default now: how many counted, and were released.
async fn check_in(
    scene: &mut Scene,
    title: &str,
    from: &std::path::Path,
    observed_at_s: Option<u64>,
) -> anyhow::Result<(u64, u64)> {
    let cairn: &Cairn = &scene.cairn;
    let mut seen = args![
        "code",
        "check-in",
        "--key",
        scene.layout.key("station"),
        "--region",
        REGION,
        "--from",
        from
    ];
    if let Some(time) = observed_at_s {
        seen.extend(args!["--observed-at", rfc3339(time)]);
    }
    let seen = cairn.timed(seen).await?;
    let [codes, counted, released] =
        ["codes", "counted", "released"].map(|name| Field(&seen.value, name).number());
    let (codes, counted, released) = (codes?, counted?, released?);
    let what = format!(
        "{} seen, {} counted, {} released",
        thousands(codes),
        thousands(counted),
        thousands(released)
    );
    scene.steps.done(title, what, seen.took);
    Ok((counted, released))
}
