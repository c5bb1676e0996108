//! The panels before the list is locked: the registrar's list, the files that it exchanges with the notary, and
//! the notary's comparison.

use cairn_client::authors;
use cairn_client::text::count;
use cairn_ledger::apps::lottery::rows::{number_of, taking_part};
use cairn_ledger::apps::lottery::schedule::is_correctable;
use cairn_proto::v1::EntryKind;
use maud::{Markup, html};

use super::view::{Panel, View};
use crate::error::DeskError;
use crate::exchange;
use crate::pages::content::about;
use crate::pages::lottery_files::basis::Basis;
use crate::pages::lottery_files::files::{
    Comparison, INNER, OPEN_RECEIPTS, OUTER, RECEIVED, RETURNED,
};
use crate::pages::lottery_files::list::{List, MAX_SHOWN_PROBLEMS, PROBLEMS, split_problem};
use crate::pages::lottery_files::own_rows::own_rows;
use crate::pages::review;
use crate::store::keys::{Author, Key};
use crate::ui::form::ListField;
use crate::ui::messages::Messages;
use crate::ui::widgets::{
    self, Need, auto_form, contact, facts, field, file, form, notice, passphrase, untrusted,
    untrusted_str,
};

/// The office's part in the registration.
pub async fn panels(view: &View<'_>) -> Result<Vec<Panel>, DeskError> {
    let (rules, mut panels) = (view.rules, Vec::new());
    if let Some(registrar) = view.roles.is(&rules.registrar) {
        panels.push(for_registrar(view, registrar).await?);
    }
    if view.notary().is_some() {
        panels.push(for_notary(view).await?);
    }
    if panels.is_empty() {
        panels.push(view.awaited(view.msg.step_list(), &rules.registrar).await?);
    }
    Ok(panels)
}

/// The registrar's work on the list, up to its lock.
async fn for_registrar(view: &View<'_>, registrar: &Author) -> Result<Panel, DeskError> {
    let (msg, state) = (view.msg, &view.lottery.state);
    let Some(list) = List::read(&view.files) else {
        return Ok(Panel::task(msg.choose_list(), choose_list(view)));
    };
    if list.is_new || list.registered.is_none() {
        return new_list(view, registrar, &list).await;
    }
    let lock = |label: String| {
        let fields = html! {
            (review::lock_on_page(msg, view.rules)) (passphrase(msg, &[&registrar.key])) button { (label) }
        };
        html! { (about::window_of_lock(msg, state, view.now_ms)) (form(&view.address("freeze"), &fields)) }
    };
    let registered = html! {
        p { (msg.registered_people(view.counted(taking_part(state)))) }
        p { (msg.notary_compares()) " " a href=(address(view, OPEN_RECEIPTS)) download { (msg.open_receipts()) } }
    };
    Ok(if view.is_drafted(EntryKind::RosterFreeze) {
        let body = html! { p { (msg.lock_is_drafted()) } (registered) (another_list(view)) };
        Panel::status(msg.lock_list(), body)
    } else if list.is_registered(state.corrections.len()) {
        let body = html! { (registered) (lock(msg.draft_lock())) (another_list(view)) };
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

/// A list that is not registered yet. Until it is, no lock is offered, which would leave its changes out.
async fn new_list(view: &View<'_>, registrar: &Author, list: &List) -> Result<Panel, DeskError> {
    let (msg, rules) = (view.msg, view.rules);
    if !list.by_tier.is_empty() && list.checked_after != view.lottery.state.corrections.len() {
        let body = html! {
            p { (msg.roster_has_changed(untrusted_str(&list.name))) }
            (view.button("recheck", &msg.check_list(), &[]))
            (another_list(view))
        };
        return Ok(Panel::task(msg.check_list_again(), body));
    }
    if !list.contradicted.is_empty() {
        let body = html! { (contradictions(view, list).await?) (choose_list(view)) };
        return Ok(Panel::task(msg.choose_corrected(), body));
    }
    if list.people == 0 {
        let fields = html! { (columns(view, list)) button { (msg.check_list()) } };
        let columns = form(&view.address("columns"), &fields);
        return Ok(match list.invalid_lines {
            0 => Panel::task(
                msg.choose_columns(),
                html! { (columns) (another_list(view)) },
            ),
            _ => Panel::task(
                msg.choose_corrected(),
                html! {
                    (problems(view, list))
                    (choose_list(view))
                    details { summary { (msg.choose_columns()) } (columns) }
                },
            ),
        });
    }
    let Some(tag) = view.roles.tag(&rules.registrar_tag_key_commitment) else {
        return Ok(lacks_tag_key(view));
    };
    let tiers = rules.tiers.iter().zip(&list.by_tier);
    let around = |step: Markup| {
        html! {
            p { strong { (untrusted(&list.name)) } (msg.colon()) (view.counted(list.people)) }
            (list.notes(msg))
            @if rules.tiers.len() > 1 {
                (facts(&tiers.clone().map(|(tier, people)| (tier.name.clone(), html! { (count(*people)) })).collect::<Vec<_>>()))
            }
            (step)
            (another_list(view))
        }
    };
    Ok(if view.files.has(RETURNED) {
        let label = msg.register_people(view.counted(list.people));
        let register = view.signing_button(
            "register",
            EntryKind::RosterChunk,
            &label,
            &[&registrar.key, tag],
        );
        Panel::task(msg.register(), around(register))
    } else if view.files.has(INNER) {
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

/// Says that a file of tags has gone to the author with this id. If the nodes did not take it, sending it is a
/// task.
async fn hand_over(
    view: &View<'_>,
    name: &str,
    to: &[u8],
) -> Result<(fn(String, Markup) -> Panel, Markup), DeskError> {
    let msg = view.msg;
    let to = contact(msg, &view.settings, &authors::name(view.session, to).await?);
    let by_file = html! {
        p { (msg.send_file_to()) " " (to) }
        p.actions { a.button href=(address(view, name)) download { (msg.save_file()) } }
        (receive(view))
    };
    if !exchange::tags_are_sent(&view.files.path(name)) {
        return Ok((Panel::task, by_file));
    }
    let body = html! {
        p { (msg.tags_were_sent()) " " (to) }
        p { (msg.then_comes_back()) }
        details #by-file { summary { (msg.by_file()) } (by_file) }
    };
    Ok((Panel::status, body))
}

fn lacks_tag_key(view: &View<'_>) -> Panel {
    let why = html! { p { strong { (view.msg.tag_key_missing()) } } };
    Panel::task(view.msg.step_list(), notice("no", &why))
}

fn choose_list(view: &View<'_>) -> Markup {
    let msg = view.msg;
    let fields = html! {
        (widgets::list(msg, ListField::Applicants, &msg.list(), &msg.list_hint(), Need::Required))
        button { (msg.read_list()) }
    };
    auto_form(&view.address("list"), &fields)
}

fn another_list(view: &View<'_>) -> Markup {
    html! { details #another { summary { (view.msg.another_list()) } (choose_list(view)) } }
}

/// Which columns of a list matter.
fn columns(view: &View<'_>, list: &List) -> Markup {
    let msg = view.msg;
    let tiers = &view.rules.tiers;
    let preview = &list.preview;
    let options = |chosen: &str| {
        html! {
            @for (at, column) in preview.columns.iter().enumerate().filter(|(_, name)| !name.is_empty()) {
                option value=(column) selected[column == chosen] {
                    (untrusted(column)) @if let Some(example) = preview.example.get(at) { " (" (untrusted(example)) ")" }
                }
            }
        }
    };
    let was_checked = !list.by_tier.is_empty();
    html! {
        p { strong { (untrusted(&list.name)) } }
        (list.decisions(msg))
        (field(&msg.identity_column(), &msg.identity_hint(), &html! {
            select name="identity" { (options(&list.identity)) }
        }))
        @if let [first, _, ..] = &tiers[..] {
            (field(&msg.tier_column(), "", &html! {
                select name="tier" required {
                    option value="" { (msg.choose()) }
                    // Not empty, so that the browser knows that somebody chose it.
                    option value=" " selected[list.tier.is_empty() && was_checked] { (msg.everybody_in(untrusted_str(&first.name))) }
                    (options(&list.tier))
                }
            }))
            @for value in list.unclear(tiers) {
                label.field {
                    span { (msg.value_means(untrusted_str(value))) }
                    input type="hidden" name="value" value=(value);
                    select name="means" {
                        option value="" { (msg.choose()) }
                        @for tier in tiers {
                            option value=(tier.name) selected[list.tier_values.get(value) == Some(&tier.name)] { (untrusted(&tier.name)) }
                        }
                    }
                }
            }
        }
        (field(&msg.tickets_column(), "", &html! {
            select name="tickets" {
                option value="" { (msg.one_ticket()) }
                (options(&list.tickets))
            }
        }))
    }
}

/// The registered rows that the list contradicts, and the ways on.
async fn contradictions(view: &View<'_>, list: &List) -> Result<Markup, DeskError> {
    let (msg, state) = (view.msg, &view.lottery.state);
    let shown = &list.contradicted[..list.contradicted.len().min(MAX_SHOWN_PROBLEMS)];
    let serials = Vec::from_iter(shown.iter().map(|(_, serial, ..)| *serial));
    let can_remove =
        is_correctable(state, view.now_ms) && serials.iter().all(|it| *it >= state.seen_rows);
    let notary = authors::name(view.session, &view.rules.notary).await?;
    let own = own_rows(view.desk, view.lottery, &serials);
    Ok(html! {
        (notice("no", &html! {
            p { strong { (msg.list_contradicts(untrusted_str(&list.name), count(list.contradicted.len() as u64))) } }
            p { (msg.if_list_is_wrong()) }
            @if can_remove {
                p { (msg.if_list_is_right(view.numbers(&serials))) " " (contact(msg, &view.settings, &notary)) }
            } @else { p { (msg.rows_cannot_be_removed()) } }
        }))
        div.wide tabindex="0" {
            table {
                thead { tr { th { (msg.receipt_number()) } th { (msg.line()) } th { (msg.problem()) } } }
                tbody { @for (line, serial, zh, en) in shown { tr {
                    @let number = number_of(state, *serial);
                    td { (widgets::fact("contradicted", number, &html! { (msg.number(number)) }))
                        @if let Some(row) = own.get(serial) { " " (untrusted(&row.person)) }
                    }
                    td { @if let Some(line) = line { (line) } }
                    td { (untrusted(msg.pick(zh, en))) }
                } } }
            }
        }
    })
}

/// The invalid lines, and what to do about each.
fn problems(view: &View<'_>, list: &List) -> Markup {
    let msg = view.msg;
    html! {
        (notice("no", &html! {
            p { strong { (msg.lines_to_correct(count(list.invalid_lines))) } }
            p { (msg.correct_and_choose()) }
        }))
        div.wide tabindex="0" {
            table {
                thead { tr { th { (msg.line()) } th { (msg.problem()) } th { (msg.what_to_do()) } } }
                tbody {
                    @for (line, zh, en) in list.problems.iter().take(MAX_SHOWN_PROBLEMS) {
                        @let (what, remedy) = split_problem(msg.pick(zh, en));
                        tr {
                            td { (line) }
                            td { (untrusted(what)) }
                            td { @if remedy.is_empty() { (msg.correct_line()) } @else { (untrusted(remedy)) } }
                        }
                    }
                }
            }
        }
        div.actions {
            a.button.second href=(address(view, PROBLEMS)) download { (msg.save_problems()) }
            @if !list.doubtful.is_empty() {
                (form(&view.address("confirm"), &html! {
                    button.second { (confirmation(msg, &list.doubtful)) }
                }))
            }
        }
    }
}

/// The notary's part in the registration.
async fn for_notary(view: &View<'_>) -> Result<Panel, DeskError> {
    let (msg, files, state) = (view.msg, &view.files, &view.lottery.state);
    let Some(tag) = view.roles.tag(&view.rules.notary_tag_key_commitment) else {
        return Ok(lacks_tag_key(view));
    };
    if files.has(RECEIVED) && !files.has(OUTER) {
        let body = html! {
            p { (msg.registrars_file_is_here()) }
            (view.button("blind", &msg.add_part(), &[tag]))
        };
        return Ok(Panel::task(msg.add_notarys_part(), body));
    }
    // The registrar has not used it yet, as long as the roster is the one for which it was made.
    if files.is_current(OUTER, Basis::Roster, state) && !view.is_drafted(EntryKind::RosterFreeze) {
        let (panel, body) = hand_over(view, OUTER, &view.rules.registrar).await?;
        return Ok(panel(msg.return_to_registrar(), body));
    }
    let by_file = html! {
        details #by-file {
            summary { (msg.by_file()) }
            @if files.has(OUTER) { p.actions { a.button.second href=(address(view, OUTER)) download { (msg.save_file()) } } }
            (receive(view))
        }
    };
    if state.rows == 0 || !files.has(OUTER) {
        let body = html! { p { (msg.registrar_is_next()) } (by_file) };
        return Ok(Panel::status(msg.step_list(), body));
    }
    let comparison = files.comparison(view.lottery);
    let is_due = view.is_drafted(EntryKind::RosterFreeze) && comparison != Comparison::Agrees;
    let body = html! {
        @match comparison {
            Comparison::Agrees => { p { strong { "✓ " (msg.comparison_agrees()) } } }
            Comparison::Differs(number) => {
                p { strong.red { (msg.comparison_differs(count(number))) } }
                (compare(view, tag))
            }
            Comparison::NotYet => { (compare(view, tag)) }
        }
        @if !view.is_drafted(EntryKind::RosterFreeze) { p { (msg.registrar_is_next()) } }
        (by_file)
    };
    let panel = if is_due { Panel::task } else { Panel::status };
    Ok(panel(msg.compare_rows(), body))
}

/// The forms with which the notary compares every row: the two files, and then their columns if the desk cannot
/// tell them.
fn compare(view: &View<'_>, tag: &Key) -> Markup {
    let (msg, files) = (view.msg, view.files.compared());
    let is_current = files.is_current(OPEN_RECEIPTS, Basis::Roster, &view.lottery.state);
    html! {
        p { (msg.compare_rows_hint()) }
        @if let Some(list) = List::read(&files).filter(|_| is_current) {
            (form(&view.address("compare"), &html! {
                (columns(view, &list))
                @if !list.doubtful.is_empty() {
                    label.box {
                        input type="checkbox" name="confirm" value="yes";
                        span { (confirmation(msg, &list.doubtful)) }
                    }
                }
                (passphrase(msg, &[tag]))
                button { (msg.compare_now()) }
            }))
        }
        (auto_form(&view.address("compared"), &html! {
            (widgets::list(msg, ListField::Applicants, &msg.registrars_list(), "", Need::Required))
            (file(msg, "receipts", &msg.open_receipts(), "", Need::Required))
            (passphrase(msg, &[tag]))
            button.second { (msg.read_list()) }
        }))
    }
}

/// Where files from other offices are dropped.
fn receive(view: &View<'_>) -> Markup {
    let msg = view.msg;
    let fields = html! {
        (file(msg, "files", &msg.received_file(), "", Need::Required))
        button.second { (msg.add()) }
    };
    auto_form("/", &fields)
}

/// The address of one of the lottery's files.
fn address(view: &View<'_>, name: &str) -> String {
    view.address(&format!("file/{name}"))
}

fn confirmation(msg: Messages, lines: &[u64]) -> String {
    let lines: Vec<String> = lines.iter().map(u64::to_string).collect();
    match &lines[..] {
        [line] => msg.confirm_line(line),
        _ => msg.confirm_lines(lines.join(", ")),
    }
}
