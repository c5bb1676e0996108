//! The panels before the list is locked: the registrar's work on its list, up to the draft of the lock.

use cairn_client::authors;
use cairn_client::text::count;
use cairn_ledger::apps::lottery::rows::taking_part;
use cairn_ledger::apps::lottery::schedule::is_correctable;
use cairn_proto::v1::EntryKind;
use maud::{Markup, html};

use super::list_forms::{
    another_list, choose_list, columns_form, contradictions, discard, file_address, hand_over,
    lacks_tag_key, problems,
};
use super::list_notes;
use super::notary;
use super::view::{Panel, View};
use crate::error::DeskError;
use crate::pages::content::about;
use crate::pages::review;
use crate::store::keys::Author;
use crate::ui::widgets::{
    contact, fact, facts, form, notice, passphrase, untrusted, untrusted_str,
};
use crate::workflows::lottery::lock;
use crate::workflows::lottery_files::files::{INNER, OPEN_RECEIPTS, RETURNED};
use crate::workflows::lottery_files::kept_lists::RegisteredList;
use crate::workflows::lottery_files::list::{List, MAX_SHOWN_PROBLEMS};

/// The office's part in the registration.
pub async fn panels(view: &View<'_>) -> Result<Vec<Panel>, DeskError> {
    let mut panels = Vec::new();
    if let Some(registrar) = view.roles.is(&view.rules.registrar) {
        panels.push(for_registrar(view, registrar).await?);
    }
    if view.notary().is_some() {
        panels.extend(notary::panels(view).await?);
    }
    if panels.is_empty() {
        panels.push(
            view.awaited(view.msg.step_list(), &view.rules.registrar)
                .await?,
        );
    }
    Ok(panels)
}

/// The registrar's next step. While a list is pending, no lock is offered, which would leave its changes out.
async fn for_registrar(view: &View<'_>, registrar: &Author) -> Result<Panel, DeskError> {
    let msg = view.msg;
    let state = &view.lottery.state;
    if let Some(list) = List::pending(&view.files) {
        let panel = pending_list(view, registrar, &list).await?;
        let withdrawal = withdrawal(view);
        return Ok(panel.between(&withdrawal, &discard(view, &list)));
    }
    let Some(registered) = RegisteredList::usable(&view.files) else {
        return Ok(Panel::task(msg.choose_list(), choose_list(view)));
    };
    let lock = |label: String| {
        let fields = html! {
            (review::lock_on_page(msg, view.rules)) (passphrase(msg, &[&registrar.key])) button { (label) }
        };
        html! { (about::window_of_lock(msg, state, view.now_ms)) (form(&view.address("freeze"), &fields)) }
    };
    let people = html! { p { (msg.registered_people(view.counted(taking_part(state)))) } };
    let receipts = html! {
        p { (msg.notary_compares()) " " a href=(file_address(view, OPEN_RECEIPTS)) download { (msg.open_receipts()) } }
    };
    Ok(if view.is_drafted(EntryKind::RosterFreeze) {
        let body = html! { p { (msg.lock_is_drafted()) } (people) (receipts) (another_list(view)) };
        Panel::status(msg.lock_list(), body)
    } else if registered.corrections == state.corrections.len() {
        let body = html! { (people) (receipts) (lock(msg.draft_lock())) (another_list(view)) };
        Panel::task(msg.lock_list(), body)
    } else {
        let body = html! {
            p { strong { (msg.list_was_reopened()) } }
            (choose_list(view))
            (lock(msg.lock_without_changes()))
        };
        Panel::task(msg.choose_corrected(), body)
    })
}

/// The next step with the pending list.
async fn pending_list(
    view: &View<'_>,
    registrar: &Author,
    list: &List,
) -> Result<Panel, DeskError> {
    let msg = view.msg;
    if list.was_checked() && list.checked_after != view.lottery.state.corrections.len() {
        let body = html! {
            p { (msg.roster_has_changed(untrusted_str(&list.name))) }
            (view.button("recheck", &msg.check_list(), &[]))
            (another_list(view))
        };
        return Ok(Panel::task(msg.check_list_again(), body));
    }
    if !list.contradicted.is_empty() {
        let body =
            html! { (ways_on(view, list).await?) (contradictions(view, list)) (choose_list(view)) };
        return Ok(Panel::task(msg.choose_corrected(), body));
    }
    if list.is_valid() {
        return valid_list(view, registrar, list).await;
    }
    let columns = columns_form(view, list);
    if list.invalid_lines == 0 {
        return Ok(Panel::task(
            msg.choose_columns(),
            html! { (columns) (another_list(view)) },
        ));
    }
    let body = html! {
        (problems(view, list))
        (choose_list(view))
        details { summary { (msg.choose_columns()) } (columns) }
    };
    Ok(Panel::task(msg.choose_corrected(), body))
}

/// The exchange of tags with the notary, and then the registration.
async fn valid_list(view: &View<'_>, registrar: &Author, list: &List) -> Result<Panel, DeskError> {
    let View { msg, rules, .. } = *view;
    let Some(tag) = view.roles.tag(&rules.registrar_tag_key_commitment) else {
        return Ok(lacks_tag_key(view));
    };
    let tiers = rules.tiers.iter().zip(&list.by_tier);
    let around = |step: Markup| {
        html! {
            p { strong { (untrusted(&list.name)) } (msg.colon()) (view.counted(list.people)) }
            (list_notes::notes(msg, list))
            @if rules.tiers.len() > 1 {
                (facts(&tiers.clone().map(|(tier, people)| (tier.name.clone(), html! { (count(*people)) })).collect::<Vec<_>>()))
            }
            (step)
            (another_list(view))
        }
    };
    Ok(if view.files.is_current(RETURNED, &list.inputs()) {
        let label = msg.register_people(view.counted(list.people));
        let register = view.signing_button(
            "register",
            EntryKind::RosterChunk,
            &label,
            &[&registrar.key, tag],
        );
        Panel::task(msg.register(), around(register))
    } else if view.files.is_current(INNER, &list.inputs()) {
        let (panel, body) = hand_over(view, INNER, &rules.notary).await?;
        panel(msg.hand_to_notary(), around(body))
    } else {
        let fields = html! {
            @if !list.shared.is_empty() {
                label.box { input type="checkbox" name="shared" value="yes" required; (msg.register_shared_lines()) }
            }
            (passphrase(msg, &[tag]))
            button { (msg.make_file()) }
        };
        let make = form(&view.address("tags"), &fields);
        Panel::task(msg.prepare_for_notary(), around(make))
    })
}

/// What the registrar can do about a list that contradicts registered rows.
async fn ways_on(view: &View<'_>, list: &List) -> Result<Markup, DeskError> {
    let msg = view.msg;
    let state = &view.lottery.state;
    let shown = list.contradicted.iter().take(MAX_SHOWN_PROBLEMS);
    let serials = Vec::from_iter(shown.map(|(_, serial, ..)| *serial));
    let can_remove = is_correctable(state, view.now_ms)
        && serials.iter().all(|serial| *serial >= state.seen_rows);
    let notary = authors::name(view.session, &view.rules.notary).await?;
    let body = html! {
        p { strong { (msg.list_contradicts(untrusted_str(&list.name), count(list.contradicted.len() as u64))) } }
        p { (msg.if_list_is_wrong()) }
        @if can_remove {
            p { (msg.if_list_is_right(view.numbers(&serials))) " " (contact(msg, &view.settings, &notary)) }
        } @else { p { (msg.rows_cannot_be_removed()) } }
    };
    Ok(notice("no", &body))
}

/// Says that a lock which could still be signed is withdrawn, and whether the notary was told.
fn withdrawal(view: &View<'_>) -> Markup {
    let msg = view.msg;
    html! {
        @if let Some(is_delivered) = lock::is_withdrawal_delivered(view.desk, &view.lottery.id) {
            (notice("care", &html! {
                p { (fact("lock_withdrawn", is_delivered, &html! { (msg.lock_is_withdrawn()) })) }
                @if !is_delivered { p { strong { (msg.withdrawal_is_not_delivered()) } } }
            }))
        }
    }
}
