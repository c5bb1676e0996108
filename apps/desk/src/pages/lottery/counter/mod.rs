//! A shop's counter: the desk scans a winner's redemption code or printed secret receipt, and shows whether to hand
//! over the goods.
//!
//! The checks are those of `cairn lottery redeem`. The desk prompts for a key's passphrase once, and then keeps the
//! key in memory until the desk exits, because a scanner cannot type a passphrase.
//!
//! The desk cannot know who stands at the counter, or what the screen shows. So only a prompt response is green, and
//! the page's script reports that the response was shown before anything else was typed. Any other prize waits for
//! the clerk.
//!
//! - `answer`: the counter's response to a scan. `page` shows the response, and what needs attention.

mod answer;
mod page;
mod texts;

use std::sync::Arc;
use std::time::Duration;

use axum::extract::{Path, State};
use axum::response::Response;
use cairn_audit::lottery::state::Proven;
use cairn_client::system;
use cairn_ledger::apps::lottery::places::redeemable_until;
use cairn_ledger::apps::lottery::redemption_code::RedemptionCode;
use cairn_ledger::hash::Hash;
use cairn_lists::scanner::{redemption_code, text_in};
use cairn_office::lottery::files::receipt_file::ReceiptFile;
use cairn_proto::v1::{self, PlaceStatus};
use ed25519_dalek::SigningKey;
use maud::html;

use super::view::{Panel, View};
use crate::counter::{Answer, PROMPT_MS};
use crate::desk::{Desk, Reply, parse_id};
use crate::error::DeskError;
use crate::pages::review;
use crate::store::keys::Author;
use crate::ui::form::{Form, Sent};
use crate::ui::messages::Messages;
use crate::ui::widgets::{Tab, time, untrusted};
use crate::workflows::lottery::roles::Roles;
use crate::workflows::lottery::{hand_overs, scans};
use answer::Till;

/// Until when prizes can be redeemed, if that time is still to come.
pub fn panel(view: &View<'_>) -> Option<Panel> {
    let (msg, state) = (view.msg, &view.lottery.state);
    let rows = view.prizes.rows.as_deref().unwrap_or_default();
    // Whoever has moved up has a period of their own.
    let places = rows.iter().map(|row| &row.place);
    let first = redeemable_until(state, &v1::PlaceState::default())?;
    let until_ms = places
        .clone()
        .filter_map(|place| redeemable_until(state, place));
    let until_ms = until_ms.fold(first, u64::max);
    let redeemed = places.filter(|place| place.status() == PlaceStatus::Redeemed);
    let is_shop = view.roles.shop().is_some();
    let body = html! {
        p { (msg.redeemable_until()) " " strong { (time(until_ms)) } }
        @if view.prizes.rows.is_some() { p { (msg.redeemed_so_far(redeemed.count())) } }
        @if is_shop { p.actions { a.button href=(view.address("counter")) { (msg.open_counter()) } } }
    };
    let has_scans = scans::has_unsettled(view.desk, &view.lottery.id);
    (view.now_ms <= until_ms || has_scans).then(|| match is_shop {
        true if has_scans => Panel::task(msg.scans_to_settle(), body),
        true => Panel::task(msg.counter(), body),
        false => Panel::status(msg.being_redeemed(), body),
    })
}

/// The page.
pub async fn show(State(desk): State<Arc<Desk>>, Path(name): Path<String>) -> Response {
    let reply = async {
        let shop = shop(&desk).await?;
        let is_locked = unlocked(&desk, &shop).is_none();
        let body = page::of(&desk, &parse_id(&name)?, &shop, is_locked).await?;
        Ok(Reply::Page(desk.messages().counter(), body))
    };
    desk.show(Tab::Lotteries, reply).await
}

/// Takes a scan, or the word of the clerk or the page about an earlier one. The page shows the answer.
pub async fn scan(State(desk): State<Arc<Desk>>, Path(name): Path<String>, sent: Sent) -> Response {
    let reply = async {
        let (id, form) = (parse_id(&name)?, desk.form(sent).await?);
        match (form.text("scan"), form.text("goods")) {
            ("", _) | (_, "due") => take_turn(&desk, id, form).await?,
            (scan, goods) => settle(&desk, &id, &parse_id(scan)?, goods, &form)?,
        }
        Ok(Reply::Redirect(format!("/lottery/{id}/counter")))
    };
    desk.respond(Tab::Lotteries, reply).await
}

/// Begins to answer, and returns when the answer is there or late. A slow ledger must not hold the clerk's page.
async fn take_turn(desk: &Arc<Desk>, lottery: Hash, form: Form) -> Result<(), DeskError> {
    let typed = text_in(form.text("code").as_bytes());
    let paper = desk.counter().take_paper(&lottery);
    let serial = match RedemptionCode::from_text(&redemption_code(&typed)) {
        Ok(code) => Some(code.serial),
        Err(_) => ReceiptFile::in_link(&typed)
            .or(paper.clone())
            .map(|it| it.receipt.serial),
    };
    let (ours, at_ms) = (desk.clone(), desk.counter().begin(lottery, serial));
    let work = tokio::spawn(async move {
        let answered = answer(&ours, &lottery, &form, &typed, paper).await;
        let answer = answered.as_ref().cloned().unwrap_or_else(|error| {
            let (msg, why) = (ours.messages(), error.headline());
            let why = html! { p { (untrusted(why.in_language(msg.0))) } };
            Answer::of("unknown", &msg.not_yet_hand_over(), &why)
        });
        ours.counter().end(at_ms, answer);
        answered
    });
    match tokio::time::timeout(Duration::from_millis(PROMPT_MS), work).await {
        Ok(Ok(Err(error))) => {
            desk.counter().forget(at_ms);
            Err(error)
        }
        _ => Ok(()),
    }
}

async fn answer(
    desk: &Desk,
    lottery: &Hash,
    form: &Form,
    typed: &str,
    paper: Option<ReceiptFile>,
) -> Result<Answer, DeskError> {
    let (msg, is_scan) = (desk.messages(), !form.is_set("scan"));
    // If it waited, its prize would be tied to this counter after its winner has left.
    let turn = is_scan.then(|| desk.scanning.try_lock());
    if let Some(Err(_)) = turn {
        let why = html! { p { (msg.scan_was_lost()) } };
        // So it stays on the page until its winner has been scanned again.
        return Ok(Answer {
            is_unknown: true,
            ..Answer::of("unknown", &msg.scan_is_not_taken(), &why)
        });
    }
    let (shop, session) = (shop(desk).await?, desk.current_session().await?);
    let lottery = Proven::read(&session, lottery).await?;
    let till = Till {
        desk,
        session: &session,
        lottery: &lottery,
        shop: &shop,
    };
    match is_scan {
        true => till.scan(key(desk, &shop, form)?, typed, paper).await,
        false => till.hand_over(&parse_id(form.text("scan"))?).await,
    }
}

/// Notes what became of the goods of a scan. It needs no node, so that it is done before the next scan.
fn settle(
    desk: &Desk,
    lottery: &Hash,
    scan: &Hash,
    goods: &str,
    form: &Form,
) -> Result<(), DeskError> {
    let mut counter = desk.counter();
    let offered_ms = counter.offered.get(scan).copied();
    // A report about an older green answer must not settle a newer one.
    let reported_ms = offered_ms.filter(|at_ms| form.number("turn") == Some(*at_ms));
    match (goods, reported_ms) {
        ("given", Some(at_ms)) => {
            hand_overs::add(desk, lottery, scan, at_ms)?;
            if let Some(turn) = counter.turn(at_ms) {
                turn.is_handed_over = true;
            }
        }
        ("unseen", Some(at_ms)) => {
            if let Some(turn) = counter.turn(at_ms) {
                turn.is_late = true;
            }
        }
        ("given" | "unseen", None) => return Ok(()),
        // This entry is all that lets a winner get goods that the ledger counts as redeemed.
        ("settled" | "given-up", _) if form.text("final") != "yes" => {
            let [zh, en] = [Messages::CHINESE, Messages::ENGLISH].map(Messages::scan_is_kept);
            return Err(DeskError::message(zh, en));
        }
        ("settled", _) => hand_overs::add(
            desk,
            lottery,
            scan,
            offered_ms.unwrap_or_else(system::now_ms),
        )?,
        ("given-up", _) => desk.outbox.forget(scan),
        _ => return Err(DeskError::unknown_step()),
    }
    counter.offered.remove(scan);
    Ok(())
}

/// The key that signs a scan.
fn key(desk: &Desk, shop: &Author, form: &Form) -> Result<SigningKey, DeskError> {
    let passphrases = review::passphrases_on_page(form);
    passphrases.expect_reviewed()?;
    let key = match unlocked(desk, shop) {
        Some(key) => key,
        None => SigningKey::from_bytes(&*shop.key.secret(&passphrases)?),
    };
    desk.counter().key = Some(key.clone());
    Ok(key)
}

async fn shop(desk: &Desk) -> Result<Author, DeskError> {
    let roles = Roles::read(desk, &*desk.session().await?).await?;
    let refusal = || DeskError::message(desk.messages().only_shops(), desk.messages().only_shops());
    roles.shop().cloned().ok_or_else(refusal)
}

/// The key of this shop, if it is in memory.
fn unlocked(desk: &Desk, shop: &Author) -> Option<SigningKey> {
    let key = desk.counter().key.clone();
    key.filter(|key| shop.key.public == key.verifying_key().as_bytes()[..])
}
