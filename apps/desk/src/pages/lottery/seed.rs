//! The panels of the draw itself: the digits, the contributions, and the beacon's round.

use cairn_client::text::count;
use cairn_ledger::apps::lottery::rows::taking_part;
use cairn_ledger::apps::lottery::schedule::Wait;
use cairn_office::lottery::round::proxy_for;
use cairn_proto::v1::{self, EntryKind};
use maud::{Markup, html};

use super::view::{Panel, View};
use crate::pages::review;
use crate::store::keys::Author;
use crate::ui::widgets::{
    Need, contact, fact, field, file, form, notice, passphrase, time, untrusted, untrusted_str,
};
use crate::workflows::lottery::beacon::{Origin, host};
use crate::workflows::lottery::digits::Entered;

/// The form for the digits, and once they are entered, their review.
pub fn digits(view: &View<'_>, notary: &Author) -> Panel {
    let (msg, state) = (view.msg, &view.lottery.state);
    let callers = u64::from(view.rules.representatives).min(taking_part(state));
    let hint = match callers {
        0 => msg.dice_hint(),
        callers => msg.digits_hint(count(callers)),
    };
    let entered = Entered::read(&view.files, state);
    let (digits, names) = entered.as_ref().map(Entered::as_typed).unwrap_or_default();
    let need = match entered {
        Some(_) => Need::Optional,
        None => Need::Required,
    };
    let fields = html! {
        (field(&msg.digits(), &hint, &html! {
            input name="digits" value=(digits) inputmode="numeric" autocomplete="off" required;
        }))
        @if callers > 0 {
            (field(&msg.callers(), &msg.callers_hint(), &html! {
                input name="callers" value=(names) autocomplete="off" required;
            }))
        }
        (file(msg, "document", &msg.recording(), &msg.only_hash(), need))
        button { (msg.review_digits()) }
    };
    let enter = form(&view.address("digits"), &fields);
    let Some(entered) = entered else {
        return Panel::task(msg.step_digits(), enter);
    };
    let body = html! {
        p { (msg.read_digits_aloud()) }
        ol.called { @for (at, digit) in entered.digits.iter().enumerate() {
            li { strong { (digit) } @if let Some(caller) = entered.callers.get(at) { small { (msg.number(caller)) } } }
        } }
        p { (msg.recording()) (msg.colon()) (untrusted(&entered.recording_name())) }
        (form(&view.address("dice"), &html! {
            // What this page shows is recorded, whatever another one has entered since.
            input type="hidden" name="digits" value=(digits);
            input type="hidden" name="callers" value=(names);
            (review::on_page(msg, EntryKind::DiceRoll))
            (passphrase(msg, &[&notary.key]))
            button { (msg.record_digits()) }
        }))
        details { summary { (msg.change_digits()) } (enter) }
    };
    Panel::task(msg.step_digits(), body)
}

/// The office's contribution, and who else is awaited.
pub fn contributions(view: &View<'_>, awaited: &[&v1::Contributor], until_ms: u64) -> Panel {
    let (msg, roles) = (view.msg, &view.roles);
    let ours = roles.contributes(awaited.iter().copied());
    let own = ours.map(|(_, named)| named.institution.as_str());
    let named = awaited.iter().map(|named| named.institution.as_str());
    let lacks_key = own.is_none() && named.clone().any(|name| roles.has_name(name));
    let others = named.filter(|name| Some(*name) != own && !roles.has_name(name));
    let others: Vec<&str> = others.collect();
    let keys = ours.zip(roles.any());
    let body = html! {
        p { (msg.contributions_until()) " " strong { (time(until_ms)) } }
        @if view.lottery.beacon().is_ok() { p { (msg.hall_waits_for_close()) } }
        @if let Some(((seed, _), author)) = keys {
            (view.signing_button("contribute", EntryKind::SeedContribution, &msg.contribute(), &[seed, &author.key]))
        }
        @if lacks_key { (notice("no", &html! { p { strong { (msg.seed_key_missing()) } } })) }
        @if !others.is_empty() {
            p { (msg.still_awaited()) }
            ul { @for name in &others { li { (contact(msg, &view.settings, name)) } } }
        }
    };
    let panel = match keys {
        Some(_) => Panel::task,
        None => Panel::status,
    };
    panel(msg.step_contributions(), body)
}

/// Any office can fetch the random number that decides. None in a lottery without a beacon.
pub fn draw(view: &View<'_>) -> Option<Panel> {
    let (msg, wait) = (view.msg, &view.pending.wait);
    let (beacon, author) = (view.lottery.beacon().ok()?, view.roles.any()?);
    let origin = Origin::of(&view.files, &view.settings, &view.roles, beacon);
    let mut keys = vec![&author.key];
    keys.extend(view.roles.beacon(beacon));
    let is_due = *wait == Wait::Draw;
    let elsewhere = html! {
        (field(&msg.relay(), &msg.relay_hint(), &html! { input name="relay" type="url" autocomplete="off"; }))
        @if is_due { (file(msg, "round", &msg.round_file(), &msg.round_file_hint(), Need::Optional)) }
    };
    let body = html! {
        p { @if is_due { (msg.draw_is_due()) } @else { (msg.draw_hint()) } }
        @if let Wait::Round { at_ms } = wait { p { (msg.round_at()) " " strong { (time(*at_ms)) } } }
        (source(view))
        (form(&view.address("draw"), &html! {
            @match origin {
                Origin::Key(_) => {}
                Origin::Unknown => { (elsewhere) }
                Origin::Relay(_) => { details open[is_due] { summary { (msg.other_source()) } (elsewhere) } }
            }
            (review::on_page(msg, EntryKind::BeaconRound))
            (passphrase(msg, &keys))
            button { @if is_due { (msg.draw_now()) } @else { (msg.draw()) } }
        }))
    };
    let panel = if is_due { Panel::task } else { Panel::status };
    Some(panel(msg.step_draw(), body))
}

/// Which round of which beacon decides, and where this desk gets it.
pub fn source(view: &View<'_>) -> Markup {
    let msg = view.msg;
    let Ok(beacon) = view.lottery.beacon() else {
        return html! {};
    };
    let kind = match beacon.private {
        true => msg.private_beacon(),
        false => msg.public_beacon(),
    };
    let round = view.lottery.state.beacon_round;
    html! {
        p { (msg.randomness()) (msg.colon()) (kind) }
        details { summary { (msg.details()) } p { (msg.round_of(untrusted_str(&beacon.id), round)) } }
        p {
            @match Origin::of(&view.files, &view.settings, &view.roles, beacon) {
                Origin::Key(_) => { (fact("round_from", "key", &html! { (msg.round_from_key()) })) }
                Origin::Unknown => { (fact("round_from", "unknown", &html! { (msg.round_from_nowhere()) })) }
                Origin::Relay(relay) => {
                    (fact("round_from", &relay, &html! { (msg.round_from_relay(untrusted_str(host(&relay)))) }))
                    @if let Some(proxy) = proxy_for(&relay) { (msg.through_proxy(untrusted_str(&proxy))) }
                }
            }
        }
    }
}
