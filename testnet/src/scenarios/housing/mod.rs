//! A housing draw as notaries hold it: 96 flats for 312 families, of whom 41 have no home yet.
//!
//! After a test draw, the list is public and is corrected. Six applicants call digits, the families are
//! drawn in two rounds, and choose flats in the drawn order. The notary's computer fails in the middle.
//! `checks` has what anybody can check afterwards, and in `hearing` a flat is replaced.

mod checks;
mod families;
mod hearing;
mod notary;

use std::ffi::OsString;
use std::fs;
use std::path::Path;
use std::slice;
use std::time::Instant;

use anyhow::{Context as _, ensure};

use crate::harness::cairn::{Field, args};
use crate::harness::clock::period_ms;
use crate::harness::institutions::Role;
use crate::scene::rules::{LotteryRules, TierRules};
use crate::scene::{REJECTED, Scene};
use checks::{Changed, Receipts};
use families::{EVERYBODY, FAMILIES, Lists, NO_HOME};
use notary::Notary;

/// For families without a home.
const FIRST_ROUND: usize = 30;
/// For all who were not drawn in the first round.
const SECOND_ROUND: usize = 66;
const FLATS: usize = FIRST_ROUND + SECOND_ROUND;
/// Families in the test draw.
const TESTING: u32 = 40;

/// How long the frozen list is public. Offices take three days.
const NOTICE_MS: u64 = 4_000;
/// How long the result is public before the notary certifies it.
const OBJECTIONS_MS: u64 = 2_000;
/// What six applicants called, and their numbers, which exist in the test draw, too.
const DIGITS: &str = "3,1,4,0,9,9";
const CALLERS: &str = "18,4,7,20,39,12";

/// The turn of the family that does not come, and chooses later; from 0.
const LATE: usize = 4;
/// The turn of the family that renounces.
const RENOUNCES: usize = 9;
/// The list of flats, beside the rules.
const UNITS: &str = "flats.csv";
/// Files on the notary's computer.
const CHOICES: &str = "choices.draft";
const MINUTES: &str = "minutes-of-the-choice.txt";

pub async fn run(scene: &mut Scene) -> anyhow::Result<()> {
    let mut rules = rules(scene).await?;
    rules.test_draw = true;
    test_draw(scene, &rules).await?;
    rules.test_draw = false;

    let began = Instant::now();
    let mut notary = Notary::new(scene)?;
    let id = open(scene, &mut notary, &rules).await?;
    let csv = scene.layout.lottery("applicants.csv");
    scene.invent(FAMILIES, &families::categories())?;
    let lists = Lists::read(&csv)?;
    let receipts = Receipts::of(&scene.layout);
    fs::write(&csv, &lists.first)?;
    freeze(scene, &mut notary, &id, FAMILIES - 1, &receipts.first).await?;
    correct(scene, &mut notary, &id, lists.misplaced).await?;
    fs::write(&csv, &lists.corrected)?;
    // The removed row stays, and its family gets another one.
    freeze(scene, &mut notary, &id, FAMILIES + 1, &receipts.corrected).await?;

    draw(scene, &mut notary, &id).await?;
    let [renounced, moved_up] = choose(scene, &mut notary, &id).await?;
    report(scene, &mut notary, &id).await?;
    let needed = notary.needed()?;
    let what = format!("from the rules to the report, {needed}");
    scene.steps.done_since("notary's commands", what, began);

    let changed = Changed {
        removed: lists.misplaced,
        renounced,
        moved_up,
    };
    let flats = checks::flats(scene, &id).await?;
    checks::unchanged(scene, &receipts)?;
    checks::results(scene, &id, (&lists, &receipts), &changed, &flats).await?;
    let again = scene.recompute(&id).await?;
    Field(&again, "winners").is(FLATS)?;
    Field(&again["corrections"][0], "removed").is(1)?;
    hearing::replace_first_flat(scene, &id).await
}

async fn rules(scene: &Scene) -> anyhow::Result<LotteryRules> {
    let mut rules = scene.rules("Flats in Lakeside", FAMILIES, 0).await?;
    rules.tier = vec![
        TierRules {
            name: NO_HOME.to_owned(),
            quota: FIRST_ROUND as u32,
            waiting_list: 0,
            then: Some(EVERYBODY.into()),
        },
        TierRules {
            name: EVERYBODY.to_owned(),
            quota: SECOND_ROUND as u32,
            waiting_list: 200,
            then: None,
        },
    ];
    rules.order_of_choice = true;
    // One flat more than there are winners, so that a replacement finds one.
    let flats: Vec<String> = (0..=FLATS).map(flat).collect();
    scene.document(UNITS, &format!("unit\n{}\n", flats.join("\n")))?;
    rules.units_file = Some(UNITS);
    rules.representatives = 6;
    rules.notice_ms = period_ms(NOTICE_MS);
    rules.objection_window_ms = period_ms(OBJECTIONS_MS);
    Ok(rules)
}

/// The offices practise on one machine, with the same rules and few families. It gives nobody a flat.
async fn test_draw(scene: &mut Scene, rules: &LotteryRules) -> anyhow::Result<()> {
    let began = Instant::now();
    let id = scene.open(rules).await?;
    scene.invent(TESTING, &families::categories())?;
    let mut register = scene.commands.register(&id);
    register.extend(columns());
    scene.register(TESTING, register).await?;
    scene.cairn.run(scene.commands.freeze(&id)).await?;
    let digits = scene.commands.called(&id, DIGITS, CALLERS)?;
    // Nobody begins the seed while the list can be corrected.
    scene.cairn.rejected(digits.clone(), REJECTED).await?;
    scene.advance_by(period_ms(NOTICE_MS)).await?;
    scene.cairn.run(digits).await?;
    scene.contribute(&id, |_| true).await?;
    scene.beacon(&id).await?;
    scene.publish(&id).await?;
    let certify = scene.commands.certify(&id)?;
    scene.cairn.rejected(certify, REJECTED).await?;
    // Receipts belong to one lottery.
    fs::remove_file(scene.commands.receipts())?;
    let what = format!("of {TESTING} families by the same rules; a certificate is rejected");
    scene.steps.done_since("test draw", what, began);
    Ok(())
}

/// What the registrar's file has beside names and identities.
fn columns() -> Vec<OsString> {
    args!["--tier-column", "tier", "--weight-column", "tickets"]
}

/// The notary reads the organiser's rules, and then signs them.
async fn open(
    scene: &mut Scene,
    notary: &mut Notary,
    rules: &LotteryRules,
) -> anyhow::Result<String> {
    let began = Instant::now();
    let (id, draft) = scene.draft_opening(rules).await?;
    let read = notary.run(args!["lottery", "open", "--draft", draft]);
    Field(&read.await?, "test_draw").is(false)?;
    let opened = notary.run(scene.commands.approve_opening(&draft)).await?;
    Field(&opened, "lottery_id").is(id.as_str())?;
    let what = format!("\"{}\", by the organiser and the notary", rules.title);
    scene.steps.done_since("opened", what, began);
    Ok(id)
}

/// The registrar registers the list, the notary compares every row with it, and both freeze it. Then the
/// registrar publishes it, and each family gets a receipt, in the folder `receipts`.
async fn freeze(
    scene: &mut Scene,
    notary: &mut Notary,
    id: &str,
    rows: u32,
    receipts: &Path,
) -> anyhow::Result<()> {
    let began = Instant::now();
    let [inner, for_audit, draft] =
        ["inner.tags", "open-receipts.csv", "freeze.draft"].map(|name| scene.layout.lottery(name));
    scene.cairn.run(scene.commands.blind(id, &inner)).await?;
    let tags = notary.file("outer.tags");
    notary
        .run(scene.commands.blind_again(id, &inner, &tags))
        .await?;
    let mut register = scene.commands.register_with_tags(id, &tags);
    register.extend(columns());
    scene.register(rows, register).await?;
    let copy = scene.commands.receipts_for_audit(id, &for_audit);
    scene.cairn.run(copy).await?;
    let mut audit = scene.commands.audit_with_inner(id, &inner, &for_audit);
    audit.extend(columns());
    Field(&notary.run(audit).await?, "ok").is_true()?;

    // The one before was handed in.
    let _ = fs::remove_file(&draft);
    scene
        .cairn
        .run(scene.commands.draft_freeze(id, &draft))
        .await?;
    let key = &scene.commands.notary;
    notary
        .run(args!["entry", "sign", draft, "--key", key, "--yes"])
        .await?;
    scene.cairn.run(args!["entry", "submit", draft]).await?;
    scene
        .cairn
        .run(scene.commands.all_receipts(id, receipts))
        .await?;
    let list = scene.layout.lottery("list.csv");
    let mut publish = scene.commands.public_list(id, &list);
    publish.extend(columns());
    let list = scene.cairn.run(publish).await?;
    Field(&list, "left_out").is(0)?;
    let what = format!("{rows} rows, each compared by the notary; every family has a receipt");
    scene
        .steps
        .done_since("list frozen and public", what, began);
    Ok(())
}

/// One family reads that it is in the wrong category, and another one that it is not on the list. The
/// notary and the institute open the list again, without the wrong row.
async fn correct(
    scene: &mut Scene,
    notary: &mut Notary,
    id: &str,
    misplaced: u64,
) -> anyhow::Result<()> {
    let began = Instant::now();
    let reasons = format!("Number {misplaced} has no home yet. One family was forgotten.\n");
    let reasons = notary.write("reasons.txt", &reasons)?;
    let draft = notary.file("correction.draft");
    let correct = args![
        "lottery",
        "correct",
        id,
        "--notary-key",
        scene.commands.notary,
        "--document",
        reasons,
        "--remove",
        misplaced.to_string(),
        "--out",
        draft
    ];
    notary.run(correct).await?;
    approve(scene, &draft).await?;
    let what = format!("a family was forgotten, and number {misplaced} is in the wrong category");
    scene.steps.done_since("list opened again", what, began);
    Ok(())
}

/// The institute signs the notary's draft with its own key, and submits it.
async fn approve(scene: &Scene, draft: &Path) -> anyhow::Result<()> {
    let institute = scene.plan.first(Role::Institute)?;
    let signed = scene.sign_and_submit(draft, slice::from_ref(institute));
    signed.await.map(drop)
}

/// From the digits to the notary's certificate.
async fn draw(scene: &mut Scene, notary: &mut Notary, id: &str) -> anyhow::Result<()> {
    let began = Instant::now();
    scene.steps.start("the list is public");
    scene.advance_by(period_ms(NOTICE_MS)).await?;
    let digits = scene.commands.called(id, DIGITS, CALLERS)?;
    notary.run(digits).await?;
    let what = format!("after the notice period; {DIGITS}, by numbers {CALLERS}");
    scene.steps.done_since("digits called", what, began);

    let began = Instant::now();
    let own = scene.plan.first(Role::Notary)?.raft_id;
    let contribute = scene.commands.contribute(id, own);
    let (_, others) = tokio::try_join!(
        notary.run(contribute),
        scene.contributions(id, |node| node.raft_id != own)
    )?;
    let what = format!("by the notary and {} others", others.len());
    scene.steps.done_since("contributions", what, began);
    scene.beacon(id).await?;
    scene.publish(id).await?;

    let began = Instant::now();
    scene.steps.start("the period for objections");
    // The command waits for the rest.
    scene
        .advance_by(period_ms(OBJECTIONS_MS) - OBJECTIONS_MS)
        .await?;
    let mut certify = scene.commands.certify(id)?;
    certify.extend(args!["--wait"]);
    notary.run(certify).await?;
    let what = "after the period for objections, with the hash of the deed";
    scene.steps.done_since("certified", what, began);
    Ok(())
}

/// The families choose in the drawn order. One does not come, and chooses later. Another one renounces,
/// and the next of the waiting list moves up. The numbers of these two.
async fn choose(scene: &mut Scene, notary: &mut Notary, id: &str) -> anyhow::Result<[u64; 2]> {
    let began = Instant::now();
    let order = scene.cairn.rows(args!["lottery", "choices", id]).await?;
    let order = order.iter().map(|row| Field(row, "number").number());
    let order: Vec<u64> = order.collect::<anyhow::Result<_>>()?;
    ensure!(
        order.len() == FLATS,
        "{} families choose, expected {FLATS}",
        order.len()
    );
    let mut list = "number,unit,result\n".to_owned();
    for (turn, number) in order.iter().enumerate() {
        let line = match turn {
            LATE => format!("{number},,absent\n"),
            RENOUNCES => format!("{number},,renounced\n"),
            _ => format!("{number},{},\n", flat(turn)),
        };
        list.push_str(&line);
    }
    let interrupted = choosing(scene, notary, id, &list)?;
    let minutes = notary.file(MINUTES);
    notary.fail_during(interrupted, &minutes).await?;
    let what = "with the notary's files, while it drafts the choices; another one goes on";
    scene.steps.done_since("computer lost", what, began);

    let began = Instant::now();
    record(scene, notary, id, &list, FLATS).await?;
    let [late, renounced] = [LATE, RENOUNCES].map(|turn| order[turn]);
    scene.expect_verdict(id, renounced - 1, "renounced").await?;
    let what = format!("in the drawn order; number {late} did not come, {renounced} renounced");
    scene.steps.done_since("flats chosen", what, began);

    let began = Instant::now();
    // Any author may do this, because it involves no choice. The registrar knows how to reach the family.
    let registrar = &scene.commands.registrar;
    let promote = args![
        "lottery",
        "promote",
        id,
        "--author-key",
        registrar,
        "--all-free"
    ];
    let promoted = scene.cairn.run(promote).await?;
    let moved_up = promoted["promoted_numbers"][0].as_u64();
    let moved_up = moved_up.context("nobody moved up")?;
    // The office continues its list.
    list += &format!("{late},{},\n", flat(LATE));
    list += &format!("{moved_up},{},\n", flat(RENOUNCES));
    record(scene, notary, id, &list, 2).await?;
    let what = format!("number {moved_up} moved up and chose, and so did number {late}");
    scene.steps.done_since("last flats chosen", what, began);
    Ok([renounced, moved_up])
}

/// The notary drafts the choices on the list that are not recorded yet, and the institute approves them.
async fn record(
    scene: &Scene,
    notary: &mut Notary,
    id: &str,
    list: &str,
    new: usize,
) -> anyhow::Result<()> {
    let command = choosing(scene, notary, id, list)?;
    let drafted = notary.run(command).await?;
    Field(&drafted, "choices").is(new)?;
    approve(scene, &notary.file(CHOICES)).await
}

/// The command that drafts the choices on the list, with the minutes as document.
fn choosing(scene: &Scene, notary: &Notary, id: &str, list: &str) -> anyhow::Result<Vec<OsString>> {
    let csv = notary.write("choices.csv", list)?;
    let minutes = notary.write(MINUTES, &format!("Minutes of the choice (a demo)\n{list}"))?;
    let draft = notary.file(CHOICES);
    // The one before was handed in.
    let _ = fs::remove_file(&draft);
    Ok(args![
        "lottery",
        "choose",
        id,
        "--notary-key",
        scene.commands.notary,
        "--document",
        minutes,
        "--csv",
        csv,
        "--out",
        draft
    ])
}

/// The flat that the family with this turn chooses: houses have 12 floors and 2 flats on each.
fn flat(turn: usize) -> String {
    let (house, floor, door) = (turn / 24 + 1, turn % 24 / 2 + 1, turn % 2 + 1);
    format!("{house}-{floor}{door:02}")
}

/// The notary's report names the correction, and the flat of the family that came late.
async fn report(scene: &mut Scene, notary: &mut Notary, id: &str) -> anyhow::Result<()> {
    let began = Instant::now();
    let path = notary.file("report.html");
    notary.run(scene.commands.report(id, &path)).await?;
    let late = flat(LATE);
    let parts = ["Correction 1", "1: 1 removed, 2 added", late.as_str()];
    scene.reported(&path, &parts, began)
}
