//! A shop's counter: it scans a winner's redemption code or paper receipt, and says whether to hand over the goods.
//!
//! The checks are those of `cairn lottery redeem`. A key with a passphrase is asked for once, and then stays in
//! memory until the desk ends, because a scanner cannot type it.
//!
//! - `answer`: what the counter says to a scan.
//! - `scans`: its own redemptions, until their goods are handed over.

mod answer;
mod scans;
mod texts;

use std::sync::Arc;

use axum::extract::{Path, State};
use axum::response::Response;
use cairn_client::system;
use cairn_ledger::hash::Hash;
use cairn_ledger::lottery::places::redeemable_until;
use cairn_ledger::lottery::rows::number_of;
use cairn_office::lottery::state::Proven;
use cairn_office::qr::Qr;
use cairn_office::scanner::text_in;
use cairn_proto::v1::{self, EntryKind, PlaceStatus};
use ed25519_dalek::SigningKey;
use maud::{Markup, PreEscaped, html};

use super::roles::Roles;
use super::view::{Panel, View};
use crate::counter::Answer;
use crate::desk::{Desk, Reply, parse_id};
use crate::error::DeskError;
use crate::pages::content::summary::identity_rule;
use crate::pages::review;
use crate::store::keys::Author;
use crate::ui::form::{Form, Sent};
use crate::ui::messages::Messages;
use crate::ui::widgets::{
    self, Tab, fact, field, notice, passphrase, time, untrusted, untrusted_str,
};
use answer::Till;
use scans::{ANSWER_MS, Scan, Stage};

/// How long the counter waits for the ID that belongs to a paper receipt.
const PAPER_MS: u64 = 180_000;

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
        let (msg, id, session) = (desk.messages(), parse_id(&name)?, desk.session().await?);
        let lottery = Proven::read(&session, &id).await?;
        let (rules, shop) = (lottery.rules()?, shop(&desk).await?);
        let mut own = scans::of(&desk, &session, &id).await?;
        // Nothing can fail from here on, so the clerk reads what counts as told.
        let (at_ms, last) = last_answer(&desk, &id).unwrap_or_default();
        let is_outdated = own
            .iter()
            .any(|scan| scan.stage != Stage::Open && last.unknown_for == Some(scan.serial));
        let is_shown = !is_outdated && system::now_ms() < at_ms.saturating_add(ANSWER_MS);
        let told = last.hands_over.filter(|_| is_shown);
        if let Some(scan) = &told {
            scans::tell(&desk, scan);
        }
        own.retain(|scan| scan.stage != Stage::Told && Some(scan.id) != told);
        let (label, hint) = match &last.paper {
            None => (msg.scan_code(), msg.scan_code_hint()),
            Some(paper) => (
                msg.paper_of(number_of(&lottery.state, paper.receipt.serial)),
                msg.enter_identity(untrusted_str(&identity_rule(msg, &rules.identity_rule))),
            ),
        };
        let (address, number) = (format!("/lottery/{id}/counter"), hex::encode(&shop.id));
        let body = html! {
            div.page {
                h1 { small { (untrusted(&rules.title)) } (msg.counter()) }
                div.till {
                    div.page {
                        div #answer data-live { @if is_shown { div data-at=(at_ms) { (last.words) } } }
                        (widgets::form(&address, &html! {
                            @if unlocked(&desk, &shop).is_none() { (passphrase(msg, &[&shop.key])) }
                            (field(&label, &hint, &html! {
                                input name="code" autocomplete="off" spellcheck="false" autofocus required data-scan;
                            }))
                            (review::on_page(msg, EntryKind::Redemption))
                            button { (msg.check_and_redeem()) }
                        }))
                        div.page #scans data-live {
                            @for scan in &own { (unsettled(msg, &address, number_of(&lottery.state, scan.serial), scan)) }
                        }
                    }
                    section.page {
                        h2 { (msg.counter_number()) }
                        @if let Some(qr) = Qr::of(&number) { div.qr role="img" aria-label=(msg.counter_number()) { (PreEscaped(qr.svg())) } }
                        p.hint { (msg.counter_number_hint()) }
                        details { summary { (msg.counter_number_as_text()) } p.code { (number) } }
                    }
                }
            }
        };
        Ok(Reply::Page(msg.counter(), body))
    };
    desk.show(Tab::Lotteries, reply).await
}

/// An earlier scan whose goods may be due. It is never green: the person at the counter may be somebody else.
fn unsettled(msg: Messages, address: &str, number: u64, scan: &Scan) -> Markup {
    let (key, heading) = match scan.stage {
        Stage::Owed => ("owed", msg.goods_are_owed(number)),
        Stage::InDoubt => ("in-doubt", msg.was_it_handed_over(number)),
        Stage::Open | Stage::Told => ("open", msg.scan_is_open(number)),
    };
    let (is_open, is_in_doubt) = (scan.stage == Stage::Open, scan.stage == Stage::InDoubt);
    let (due, close, confirmation) = match is_in_doubt {
        true => (
            msg.still_due_and_here(number),
            msg.was_handed_over(number),
            msg.winner_has_the_goods(number),
        ),
        false => (
            msg.winner_is_here(number),
            msg.give_up_prize(number),
            msg.winner_loses_prize(number),
        ),
    };
    let form = |fields: Markup| {
        let fields = html! { input type="hidden" name="scan" value=(scan.id); (fields) };
        widgets::form(address, &fields)
    };
    let body = html! {
        p { strong { (fact("scan", key, &html! { (heading) })) } }
        @if is_in_doubt { p { (msg.restarted_meanwhile()) } }
        p { (msg.scanned_at()) " " (time(scan.sent_ms)) }
        @if !is_open {
            p { (msg.keep_for_winner()) }
            (form(html! { button name="goods" value="due" { (due) } }))
            details {
                summary { (close) }
                (form(html! {
                    p { (msg.removing_scan_is_final()) }
                    label.box { input type="checkbox" name="final" value="yes" required; (confirmation) }
                    button.second name="goods" value="settled" { (msg.remove_scan()) }
                }))
            }
        }
    };
    notice(if is_open { "unknown" } else { "care" }, &body)
}

/// Takes a scan, or the clerk's word about an earlier one. The page shows the answer.
pub async fn scan(State(desk): State<Arc<Desk>>, Path(name): Path<String>, sent: Sent) -> Response {
    let reply = async {
        let (id, form) = (parse_id(&name)?, desk.form(sent).await?);
        let _scanning = desk.scanning.lock().await;
        let paper = last_answer(&desk, &id).and_then(|(_, last)| last.paper);
        desk.counter().last = None;
        let (shop, session) = (shop(&desk).await?, desk.session().await?);
        let lottery = Proven::read(&session, &id).await?;
        let till = Till {
            desk: &desk,
            session: &session,
            lottery: &lottery,
            shop: &shop,
        };
        let answer = match (form.text("scan"), form.text("goods")) {
            ("", _) => {
                let typed = text_in(form.text("code").as_bytes());
                till.scan(key(&desk, &shop, &form)?, &typed, paper).await?
            }
            (scan, "due") => till.hand_over(&parse_id(scan)?).await?,
            // This entry is all that lets a winner get goods that the ledger counts as redeemed.
            (_, "settled") if form.text("final") != "yes" => {
                let [zh, en] = [Messages::CHINESE, Messages::ENGLISH].map(Messages::scan_is_kept);
                return Err(DeskError::message(zh, en));
            }
            (scan, "settled") => {
                desk.outbox.forget(&parse_id(scan)?);
                Answer::default()
            }
            _ => return Err(DeskError::unknown_step()),
        };
        desk.counter().last = Some((id, system::now_ms(), answer));
        Ok(Reply::Redirect(format!("/lottery/{id}/counter")))
    };
    desk.respond(Tab::Lotteries, reply).await
}

/// The answer to the last scan for this lottery with its time, while any of it counts.
fn last_answer(desk: &Desk, lottery: &Hash) -> Option<(u64, Answer)> {
    let mut counter = desk.counter();
    // A paper receipt has a secret, which the desk needs no longer.
    counter
        .last
        .take_if(|(_, at_ms, _)| system::now_ms() >= at_ms.saturating_add(PAPER_MS));
    let (of, at_ms, answer) = counter.last.clone()?;
    (of == *lottery).then_some((at_ms, answer))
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
