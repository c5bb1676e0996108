//! The day of choice: whose turn it is, a button for each free flat, and promotions from the waiting list.

use cairn_client::text::count;
use cairn_ledger::apps::lottery::pending::WaitingList;
use cairn_ledger::apps::lottery::rows::number_of;
use cairn_ledger::apps::lottery::schedule::Wait;
use cairn_office::lottery::queries::choices::Turn;
use cairn_proto::v1::{ChoiceResult, EntryKind};
use maud::{Markup, html};

use super::drafts::AT_TURN;
use super::view::{Panel, View};
use crate::pages::review;
use crate::store::keys::Author;
use crate::ui::widgets::{Need, fact, field, file, form, passphrase, untrusted, untrusted_str};
use crate::workflows::lottery_files::own_rows::own_rows;

/// Numbers that are named after the one whose turn it is.
const CALLED_AHEAD: usize = 3;
/// Numbers of a waiting list that the page shows; its file has all.
const MAX_SHOWN_WAITING: usize = 50;

/// Whose turn it is. The notary records what happens with one click.
pub fn turn(view: &View<'_>) -> Option<Panel> {
    let (msg, state) = (view.msg, &view.lottery.state);
    let choosers = view.prizes.choosers.as_ref()?;
    let turns = choosers.rows.iter().zip(choosers.turns(state));
    let turns: Vec<(u64, Turn)> = turns.map(|(row, turn)| (row.serial, turn)).collect();
    let (serial, _) = *turns.iter().find(|(_, turn)| *turn == Turn::Now)?;
    let is_to_come = |turn: Turn| matches!(turn, Turn::Now | Turn::Waiting);
    let ahead = turns
        .iter()
        .filter(|one| one.0 != serial && is_to_come(one.1));
    let ahead: Vec<u64> = ahead.map(|one| one.0).take(CALLED_AHEAD).collect();
    let (number, notary) = (number_of(state, serial), recording_notary(view));
    let body = html! {
        p data-turn=(number) {
            // As the hall's screen counts.
            @if let Wait::Choices { through, of } = view.pending.wait { (msg.turns(count(through), count(of))) }
            @if !ahead.is_empty() { " " (msg.then_come(view.numbers(&ahead))) }
        }
        @match notary {
            Some(notary) => {
                (choice_form(view, notary, &html! { input type="hidden" name="number" value=(number); }, true))
            }
            None => { (free_units(view)) }
        }
    };
    let panel = match notary {
        Some(_) => Panel::task,
        None => Panel::status,
    };
    Some(panel(msg.turn_of(number), body))
}

/// Winners who did not come keep their prizes: they choose later, or renounce, or lose them by a ruling.
pub fn late_choice(view: &View<'_>) -> Option<Panel> {
    let (msg, absent) = (view.msg, &view.pending.absent);
    if absent.is_empty() {
        return None;
    }
    let is_last = view.pending.wait == Wait::Nothing;
    let notary = recording_notary(view);
    let who = html! {
        select name="number" required { @for serial in absent {
            @let number = number_of(&view.lottery.state, *serial);
            option value=(number) { (msg.number(number)) }
        } }
    };
    let choose =
        notary.map(|notary| choice_form(view, notary, &field(&msg.winner(), "", &who), false));
    let body = html! {
        p { (msg.did_not_come(view.numbers(absent))) }
        @match choose {
            Some(choose) if is_last => { (choose) }
            // Closed, so that the flats of the present turn are the only ones to click on.
            Some(choose) => { details #late { summary { (msg.record_late_choice()) } (choose) } }
            None => {}
        }
    };
    let panel = match notary {
        Some(_) if is_last => Panel::task,
        _ => Panel::status,
    };
    Some(panel(msg.late_choice(), body))
}

/// The notary's key, unless the last choice still waits for the second office.
fn recording_notary<'a>(view: &'a View<'_>) -> Option<&'a Author> {
    let is_free = !view.is_drafted(EntryKind::UnitChoices);
    view.notary().filter(|_| is_free)
}

/// A button for each thing that the winner in the field `who` can do.
fn choice_form(view: &View<'_>, notary: &Author, who: &Markup, has_turn: bool) -> Markup {
    let msg = view.msg;
    let fields = html! {
        // The first button is that of the Enter key, which must not choose a flat.
        input type="submit" disabled hidden;
        input type="hidden" name=(AT_TURN) value="yes";
        (who)
        (passphrase(msg, &[&notary.key]))
        @match view.prizes.free_units() {
            Some(free) => {
                fieldset {
                    legend { (msg.click_unit(count(free.len() as u64))) }
                    div.units { @for unit in free { button.second name="unit" value=(unit) { (untrusted_str(unit)) } } }
                }
            }
            None => {
                (field(&msg.flat(), &msg.no_unit_list(), &html! { input name="unit" autocomplete="off"; }))
                button name="result" value=(ChoiceResult::Chosen as i32) { (msg.record_choice()) }
            }
        }
        @if has_turn { button.second name="result" value=(ChoiceResult::Absent as i32) { (msg.is_absent()) } }
        (review::on_page(msg, EntryKind::UnitChoices))
        details {
            summary { (msg.attach_document()) }
            (file(msg, "document", &msg.minutes_of_choice(), &msg.desk_writes_minutes(), Need::Optional))
        }
    };
    let renunciation = html! {
        (who)
        (file(msg, "document", &msg.signed_renunciation(), &msg.only_hash(), Need::Required))
        button.second name="result" value=(ChoiceResult::Renounced as i32) { (msg.go_on()) }
    };
    html! {
        (form(&view.address("choice"), &fields))
        details { summary { (msg.renounces()) } (form(&view.address("choice"), &renunciation)) }
    }
}

/// The flats that nobody has, if the lottery has a list.
pub fn free_units(view: &View<'_>) -> Markup {
    html! {
        @if let Some(free) = view.prizes.free_units() {
            p { strong { (view.msg.free_units(count(free.len() as u64))) } }
            ul.units { @for unit in free { li { (untrusted(unit)) } } }
        }
    }
}

/// For each waiting list that a free prize can go to, who gets it. Any office can record that; the notary has to.
pub fn promotions(view: &View<'_>) -> Vec<Panel> {
    let msg = view.msg;
    let lists = view.pending.lists.iter();
    let promotion = |list: &WaitingList| {
        let body = html! {
            p { (msg.prizes_are_free(view.numbers(&list.free))) " " strong { (msg.would_move_up(view.numbers(list.next()))) } }
            @for (serial, row) in own_rows(view.desk, view.lottery, list.next()).iter().take(MAX_SHOWN_WAITING) {
                p { (msg.with_name(msg.number(number_of(&view.lottery.state, *serial)), untrusted_str(&row.person))) }
            }
            @if let Some(author) = view.notary().or(view.roles.any()) {
                (form(&view.address("promote"), &html! {
                    input type="hidden" name="tier" value=(list.tier);
                    (review::on_page(msg, EntryKind::Promotion))
                    (passphrase(msg, &[&author.key]))
                    button { (msg.promote()) }
                }))
            }
        };
        match view.notary() {
            Some(_) => Panel::task(msg.step_promotion(), body),
            None => Panel::status(msg.step_promotion(), body),
        }
    };
    let lists = lists.filter(|list| !list.next().is_empty());
    lists.map(promotion).collect()
}

/// Who still waits, in their order.
pub fn waiting_lists(view: &View<'_>) -> Markup {
    let (msg, lists) = (view.msg, &view.pending.lists);
    let name = |list: &WaitingList| {
        view.rules
            .tiers
            .get(list.tier as usize)
            .map(|tier| &tier.name)
    };
    html! {
        @for list in lists.iter().filter(|list| !list.waiting.is_empty()) {
            section {
                h2 { (msg.waiting_now(view.counted(list.waiting.len() as u64))) @if let Some(name) = name(list).filter(|_| lists.len() > 1) { " · " (untrusted(name)) } }
                ol.units.numbered { @for serial in list.waiting.iter().take(MAX_SHOWN_WAITING) {
                    @let number = number_of(&view.lottery.state, *serial);
                    li { (fact("waiting", number, &html! { (msg.number(number)) })) }
                } }
            }
        }
    }
}
