//! Vouchers for 300 of 800 families: two tiers with weights, a complete public ranking, an objection, a
//! promotion, and redemption of the prizes.

use std::ffi::OsString;
use std::fs;
use std::time::{Duration, Instant};

use anyhow::Context as _;

use crate::harness::cairn::{Field, args};
use crate::harness::clock::{now_ms, now_s, period_ms};
use crate::harness::keys;
use crate::scene::rules::TierRules;
use crate::scene::{REJECTED, Scene};

const FAMILIES: u32 = 800;
/// Every family's number decides its tier in turn; large families have two tickets.
const TIERS: [(&str, u32); 4] = [
    ("large families", 2),
    ("families", 1),
    ("families", 1),
    ("families", 1),
];
/// How long objections are taken, and whoever they concern is heard.
const OBJECTIONS_MS: u64 = 10_000;
/// How long vouchers can be redeemed.
const REDEMPTIONS: Duration = Duration::from_secs(600);
/// The draft that goes from the notary to the registrar.
const RULING: &str = "ruling.draft";
/// A screenshot of a code is worthless after a minute.
const OLD: Duration = Duration::from_secs(61);

pub async fn run(scene: &mut Scene) -> anyhow::Result<()> {
    let title = "Vouchers at <Lakeside> & the river";
    let mut rules = scene.rules(title, FAMILIES, 0).await?;
    rules.tier = vec![tier("large families", 60), tier("families", 240)];
    rules.rows_per_batch = 50;
    rules.full_ranking = true;
    rules.objection_window_ms = period_ms(OBJECTIONS_MS);
    rules.redemption_window_ms = REDEMPTIONS.as_millis() as u64;
    rules.contact = Some("Lakeside Notary Office, 12345");
    let id = scene.open(&rules).await?;
    scene.invent(FAMILIES, &TIERS)?;
    let mut register = scene.commands.register(&id);
    register.extend(columns());
    register.extend(args!["--with-holder-keys"]);
    scene.enrol(&id, FAMILIES, register).await?;
    // First, because the window for contributions is short.
    scene.contribute(&id, |_| true).await?;
    audit_roster(scene, &id).await?;
    scene.beacon(&id).await?;
    scene.publish(&id).await?;

    let struck = scene.find(&id, "won", 0).await?;
    let disputed = scene.find(&id, "won", struck + 1).await?;
    let [against, unfounded] = [
        object(scene, &id, struck).await?,
        object(scene, &id, disputed).await?,
    ];
    let heard_ms = now_ms()? + rules.objection_window_ms + 1_000;
    // What takes nothing needs no hearing; nobody loses a place without one.
    rule(scene, &id, &unfounded, "dismissed").await?;
    let early = draft(scene, &id, &against, "upheld")?;
    scene.cairn.rejected(early, REJECTED).await?;
    scene.expect_verdict(&id, struck, "won").await?;
    scene.advance_to(heard_ms).await?;
    rule(scene, &id, &against, "upheld").await?;
    scene.certify(&id).await?;
    scene.expect_verdict(&id, struck, "struck").await?;
    scene.expect_verdict(&id, disputed, "won").await?;
    promote(scene, &id, struck).await?;
    redeem_voucher(scene, &id, disputed, struck).await?;
    scene.recompute(&id).await?;
    scene
        .report(&id, &["Vouchers at &lt;Lakeside&gt; &amp; the river"])
        .await
}

/// What the registrar's file has beside names and numbers.
fn columns() -> Vec<OsString> {
    args!["--tier-column", "tier", "--weight-column", "tickets"]
}

fn tier(name: &str, quota: u32) -> TierRules {
    TierRules {
        name: name.to_owned(),
        quota,
        waiting_list: 100,
        then: Some(false.into()),
    }
}

/// The notary holds every row against the registrations, off the ledger.
async fn audit_roster(scene: &mut Scene, id: &str) -> anyhow::Result<()> {
    let began = Instant::now();
    let mut audit = scene.commands.audit_roster(id);
    audit.extend(columns());
    let audited = scene.cairn.run(audit).await?;
    Field(&audited, "ok").is_true()?;
    let what = "every row is of a registration, and every registration has its row";
    scene.steps.done_since("roster audited", what, began);
    Ok(())
}

/// Somebody objects against a row; the objection's id.
async fn object(scene: &mut Scene, id: &str, serial: u64) -> anyhow::Result<String> {
    let began = Instant::now();
    let letter = scene.document("objection.txt", "This family has a voucher already.\n")?;
    let object = args![
        "lottery",
        "object",
        id,
        "--notary-key",
        scene.commands.notary,
        "--document",
        letter,
        "--serials",
        serial.to_string()
    ];
    let objection = Field(&scene.cairn.run(object).await?, "entry_id").text()?;
    let what = format!("against serial {serial}");
    scene.steps.done_since("objection", what, began);
    Ok(objection)
}

/// The notary drafts what was decided, and the registrar signs it with a key of its own.
async fn rule(scene: &mut Scene, id: &str, objection: &str, decision: &str) -> anyhow::Result<()> {
    let began = Instant::now();
    scene
        .cairn
        .run(draft(scene, id, objection, decision)?)
        .await?;
    let (ruling, key) = (scene.layout.lottery(RULING), &scene.commands.registrar);
    let countersign = args![
        "lottery",
        "countersign",
        ruling,
        "--objection",
        objection,
        "--decision",
        decision,
        "--key",
        key
    ];
    scene.cairn.run(countersign).await?;
    let what = format!("{decision}, by the notary and the registrar");
    scene.steps.done_since("ruling", what, began);
    Ok(())
}

fn draft(
    scene: &Scene,
    id: &str,
    objection: &str,
    decision: &str,
) -> anyhow::Result<Vec<OsString>> {
    let reasons = format!("Objection {objection}: {decision}.\n");
    let reasons = scene.document("ruling.txt", &reasons)?;
    let ruling = scene.layout.lottery(RULING);
    // The one before was handed in.
    let _ = fs::remove_file(&ruling);
    Ok(args![
        "lottery",
        "rule",
        id,
        "--objection",
        objection,
        "--decision",
        decision,
        "--notary-key",
        scene.commands.notary,
        "--document",
        reasons,
        "--out",
        ruling
    ])
}

/// The struck row's place goes to the next of the waiting list.
async fn promote(scene: &mut Scene, id: &str, struck: u64) -> anyhow::Result<()> {
    let began = Instant::now();
    let promote = args![
        "lottery",
        "promote",
        id,
        "--author-key",
        scene.commands.notary,
        "--vacate",
        struck.to_string(),
        "--tier",
        TIERS[(struck % 4) as usize].0
    ];
    let promoted = scene.cairn.run(promote).await?;
    let next = promoted["promoted"][0].as_u64().context("nobody came up")?;
    scene.expect_verdict(id, next, "promoted").await?;
    let what = format!("serial {next} came up for serial {struck}");
    scene.steps.done_since("waiting list", what, began);
    Ok(())
}

/// A winner's code redeems the voucher once, at the shop that it names, within its minute.
async fn redeem_voucher(
    scene: &mut Scene,
    id: &str,
    winner: u64,
    struck: u64,
) -> anyhow::Result<()> {
    let began = Instant::now();
    let shop_key = scene.layout.key("shop");
    let shop = keys::show(&scene.offline, &shop_key).await?.public_key;
    let other = keys::show(&scene.offline, &scene.commands.registrar).await?;
    let redeem = |code: String| {
        let take = ["lottery", "redeem", id, "--code", code.as_str()];
        let mut command: Vec<OsString> = take.map(OsString::from).to_vec();
        command.extend(args!["--shop-key", shop_key]);
        command
    };
    let old = now_s()? * 1_000 - OLD.as_millis() as u64;
    for (serial, shop, made_at) in [
        (struck, &shop, None),
        (winner, &other.public_key, None),
        (winner, &shop, Some(old)),
    ] {
        let code = scene.code(id, serial, shop, made_at).await?;
        scene.cairn.rejected(redeem(code), REJECTED).await?;
    }
    let code = scene.code(id, winner, &shop, None).await?;
    scene.cairn.run(redeem(code.clone())).await?;
    scene.cairn.rejected(redeem(code), REJECTED).await?;
    let what = "once; rejected: a struck family, another shop's code, an old one, the same again";
    scene.steps.done_since("voucher redeemed", what, began);

    let began = Instant::now();
    let next = scene.find(id, "won", winner + 1).await?;
    let new_key = scene.layout.key("shop-2");
    let new = keys::make(&scene.offline, None, keys::Purpose::Author, &new_key).await?;
    let rekey = format!(
        "entry = \"author-rekey\"\nauthor = \"{shop}\"\npublic_key = \"{}\"\n",
        new.public_key
    );
    scene.decide("rekey", &rekey).await?;
    // Families' codes still name the shop as they know it.
    let code = scene.code(id, next, &shop, None).await?;
    scene.cairn.rejected(redeem(code.clone()), REJECTED).await?;
    let take = args![
        "lottery",
        "redeem",
        id,
        "--code",
        code,
        "--shop-key",
        new_key
    ];
    scene.cairn.run(take).await?;
    let what = "members gave the shop another key; with the old one nothing is redeemed any more";
    scene.steps.done_since("a stolen key", what, began);
    Ok(())
}
