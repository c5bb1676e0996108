//! A shop's counter: it scans a winner's redemption code, and says whether to hand over the goods.
//!
//! The checks are those of `cairn lottery redeem`. A key with a passphrase is asked for once, and then stays in
//! memory until the desk ends, because a scanner cannot type it.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use axum::extract::{Path, State};
use axum::response::Response;
use cairn_client::failure::Failure;
use cairn_client::session::connect;
use cairn_client::submit::reject_reason;
use cairn_client::{authors, system};
use cairn_ledger::hash::Hash;
use cairn_ledger::lottery::places::redeemable_until;
use cairn_ledger::lottery::redemption_code::RedemptionCode;
use cairn_ledger::lottery::rows::number_of;
use cairn_office::lottery::redeem::{open_till, redeem};
use cairn_office::lottery::state::Proven;
use cairn_office::qr::Qr;
use cairn_office::scanner::{redemption_code, text_in};
use cairn_proto::v1::{self, EntryKind, PlaceStatus, RejectReason};
use ed25519_dalek::SigningKey;
use maud::{Markup, PreEscaped, html};

use super::roles::Roles;
use super::view::{Panel, View};
use crate::desk::{Desk, Reply, parse_id};
use crate::error::DeskError;
use crate::pages::review;
use crate::store::keys::Author;
use crate::ui::form::Sent;
use crate::ui::messages::messages;
use crate::ui::widgets::{
    self, Tab, fact, field, notice, passphrase, time, untrusted, untrusted_str,
};

/// How long the answer to a scan is shown, so that the next customer is not served on it.
const ANSWER_MS: u64 = 60_000;

/// The counter. A process has one desk.
static COUNTER: Mutex<Counter> = Mutex::new(Counter {
    key: None,
    last: None,
});

struct Counter {
    /// The shop's key, once it has been used.
    key: Option<SigningKey>,
    /// The lottery of the last scan, its time, and its answer.
    last: Option<(Hash, u64, Markup)>,
}

messages! {
    counter() "柜台发放" "Counter";
    open_counter() "打开柜台" "Open the counter";
    being_redeemed() "领取" "Redemption";
    redeemable_until() "中签者可以凭领取码到柜台领取，直到" "Winners can redeem their prizes at a counter until";
    redeemed_so_far(number) "已领取 {number} 份。" "Redeemed so far: {number}.";
    scan_code() "领取码" "Redemption code";
    scan_code_hint() "用扫描枪扫中签者手机上的领取码。也可以粘贴后按回车。" "Scan the code on the winner's phone. You can also paste it, and press Enter.";
    check_and_redeem() "核对并记为已领取" "Check and redeem it";
    hand_over(number) "可以发放：{number} 号" "Hand over the goods: number {number}";
    do_not_hand_over() "不要发放" "Do not hand over the goods";
    do_not_hand_over_twice() "不要重复发放" "Do not hand over the goods twice";
    not_yet_hand_over() "先不要发放：结果不明，请再扫一次" "Do not hand over the goods yet: the result is unknown, so scan the code again";
    not_a_redemption_code() "这不是领取码。请中签者在凭证的查询页面打开“在柜台领取”，再扫一次。" "This is no redemption code. Ask the winner to open \"At the counter\" on the page of the receipt, and scan it again.";
    redeemed_before(number, shop) "{number} 号已经在{shop}领取过了：" "Number {number} was redeemed before, at {shop}:";
    perhaps_same_scan() "这个领取码刚才已在本柜台扫过，只能发放一次。那一次没有发放的，才可以现在补发。" "This code was scanned here a moment ago, and is good for one hand-over. Hand the goods over now only if that was not done then.";
    counter_number() "本柜台的编号" "The number of this counter";
    counter_number_hint() "中签者用手机扫这个码，把得到的编号粘贴到查询页面的“在柜台领取”，就会显示领取码。" "Winners scan this with their phone, and paste the number under \"At the counter\" on the page of their receipt. That shows their redemption code.";
    counter_number_as_text() "显示编号" "Show it as text";
    only_shops() "只有登记为销售点的单位能发放。本机没有这样的签名密钥，请看设置。" "Only an office that is registered as a point of sale can redeem prizes. This machine has no such signing key: see the settings.";
}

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
    (view.now_ms <= until_ms).then(|| match is_shop {
        true => Panel::task(msg.counter(), body),
        false => Panel::status(msg.being_redeemed(), body),
    })
}

/// The page.
pub async fn show(State(desk): State<Arc<Desk>>, Path(name): Path<String>) -> Response {
    let reply = async {
        let (msg, id, session) = (desk.messages(), parse_id(&name)?, desk.session().await?);
        let lottery = Proven::read(&session, &id).await?;
        let shop = shop(&desk).await?;
        let number = hex::encode(&shop.id);
        let last = counter().last.clone().filter(|(of, at_ms, _)| {
            *of == id && system::now_ms() < at_ms.saturating_add(ANSWER_MS)
        });
        let body = html! {
            div.page {
                h1 { small { (untrusted(&lottery.rules()?.title)) } (msg.counter()) }
                div.till {
                    div.page {
                        div #answer data-live {
                            @if let Some((_, at_ms, answer)) = last { div data-at=(at_ms) { (answer) } }
                        }
                        (widgets::form(&format!("/lottery/{id}/counter"), &html! {
                            @if unlocked(&shop).is_none() { (passphrase(msg, &[&shop.key])) }
                            (field(&msg.scan_code(), &msg.scan_code_hint(), &html! {
                                input name="code" autocomplete="off" spellcheck="false" autofocus required data-scan;
                            }))
                            (review::on_page(msg, EntryKind::Redemption))
                            button { (msg.check_and_redeem()) }
                        }))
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

/// Redeems a scanned code. The page shows the answer.
pub async fn scan(State(desk): State<Arc<Desk>>, Path(name): Path<String>, sent: Sent) -> Response {
    let reply = async {
        counter().last = None;
        let (id, form) = (parse_id(&name)?, desk.form(sent).await?);
        let shop = shop(&desk).await?;
        let passphrases = review::passphrases_on_page(&form);
        passphrases.expect_reviewed()?;
        let key = match unlocked(&shop) {
            Some(key) => key,
            None => SigningKey::from_bytes(&*shop.key.secret(&passphrases)?),
        };
        counter().key = Some(key.clone());
        let code = redemption_code(&text_in(form.text("code").as_bytes()));
        let till = open_till(connect(&desk.connection()?).await?, &id, key).await?;
        let answer = match redeem(&till, &code).await {
            Ok(done) => verdict(
                "yes",
                &desk.messages().hand_over(done.row.value()),
                &html! {},
            ),
            Err(failure) => refusal(&desk, &id, &shop, &code, failure).await,
        };
        counter().last = Some((id, system::now_ms(), answer));
        Ok(Reply::Redirect(format!("/lottery/{id}/counter")))
    };
    desk.respond(Tab::Lotteries, reply).await
}

/// Why the goods must not be handed over.
async fn refusal(desk: &Desk, id: &Hash, shop: &Author, text: &str, failure: Failure) -> Markup {
    let msg = desk.messages();
    let Ok(code) = RedemptionCode::from_text(text) else {
        return verdict(
            "no",
            &msg.do_not_hand_over(),
            &html! { p { (msg.not_a_redemption_code()) } },
        );
    };
    let reason = failure.refused_for();
    let (is_refused, is_twice) = (
        reason.is_some(),
        reason == Some(reject_reason(RejectReason::RedemptionTwice)),
    );
    if is_twice && let Ok(verdict) = earlier(desk, id, shop, &code).await {
        return verdict;
    }
    let why = DeskError::from(failure).headline();
    let why = html! { p { (untrusted(why.told(msg.0))) } };
    match is_refused {
        true => verdict("no", &msg.do_not_hand_over(), &why),
        false => verdict("unknown", &msg.not_yet_hand_over(), &why),
    }
}

/// The refusal of a prize that was redeemed, with where and when.
async fn earlier(
    desk: &Desk,
    id: &Hash,
    shop: &Author,
    code: &RedemptionCode,
) -> Result<Markup, DeskError> {
    let (msg, session) = (desk.messages(), desk.session().await?);
    let lottery = Proven::read(&session, id).await?;
    let place = lottery.place(&session, code.serial).await?;
    let name = authors::name(&session, &place.shop).await?;
    // The shop may not have seen the answer to its own scan.
    let is_same_scan = place.shop == shop.id && place.since_ms >= code.signed_at_ms;
    let heading = match is_same_scan {
        true => msg.do_not_hand_over_twice(),
        false => msg.do_not_hand_over(),
    };
    let why = html! {
        p { (msg.redeemed_before(number_of(&lottery.state, code.serial), untrusted_str(&name))) " " (time(place.since_ms)) }
        @if is_same_scan { p { (msg.perhaps_same_scan()) } }
    };
    Ok(verdict("no", &heading, &why))
}

fn verdict(kind: &str, heading: &str, why: &Markup) -> Markup {
    notice(
        kind,
        &html! { h2 { (fact("hand_over", kind, &html! { (heading) })) } (why) },
    )
}

async fn shop(desk: &Desk) -> Result<Author, DeskError> {
    let roles = Roles::read(desk, &*desk.session().await?).await?;
    let refusal = || DeskError::message(desk.messages().only_shops(), desk.messages().only_shops());
    roles.shop().cloned().ok_or_else(refusal)
}

/// The key of this shop, if it is in memory.
fn unlocked(shop: &Author) -> Option<SigningKey> {
    let key = counter().key.clone();
    key.filter(|key| shop.key.public == key.verifying_key().as_bytes()[..])
}

fn counter() -> MutexGuard<'static, Counter> {
    COUNTER.lock().unwrap_or_else(PoisonError::into_inner)
}
