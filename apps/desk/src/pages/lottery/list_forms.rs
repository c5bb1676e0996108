//! The forms and tables that the panels about a list share.

use cairn_client::authors;
use cairn_client::text::count;
use cairn_ledger::apps::lottery::rows::number_of;
use maud::{Markup, html};

use super::list_notes;
use super::view::{Panel, View};
use crate::error::DeskError;
use crate::exchange;
use crate::ui::form::ListField;
use crate::ui::messages::Messages;
use crate::ui::widgets::{
    self, Need, auto_form, contact, field, file, form, notice, untrusted, untrusted_str,
};
use crate::workflows::lottery_files::files::PROBLEMS;
use crate::workflows::lottery_files::kept_lists::RegisteredList;
use crate::workflows::lottery_files::list::{List, MAX_SHOWN_PROBLEMS};
use crate::workflows::lottery_files::list_check::split_problem;
use crate::workflows::lottery_files::own_rows::own_rows;

/// The form that chooses a list.
pub fn choose_list(view: &View<'_>) -> Markup {
    let msg = view.msg;
    let fields = html! {
        (widgets::list(msg, ListField::Applicants, &msg.list(), &msg.list_hint(), Need::Required))
        button { (msg.read_list()) }
    };
    auto_form(&view.address("list"), &fields)
}

/// The same form, folded away.
pub fn another_list(view: &View<'_>) -> Markup {
    html! { details #another { summary { (view.msg.another_list()) } (choose_list(view)) } }
}

/// Which columns of a list matter.
pub fn columns(view: &View<'_>, list: &List) -> Markup {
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
    let was_checked = list.was_checked();
    html! {
        p { strong { (untrusted(&list.name)) } }
        (list_notes::decisions(msg, list))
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

/// The form that chooses the columns of the pending list, and checks it.
pub fn columns_form(view: &View<'_>, list: &List) -> Markup {
    let fields = html! { (columns(view, list)) button { (view.msg.check_list()) } };
    form(&view.address("columns"), &fields)
}

/// The button that deletes the pending list, unless its registration has begun.
pub fn discard(view: &View<'_>, list: &List) -> Markup {
    let msg = view.msg;
    if !list.can_be_discarded(&view.lottery.state) {
        return html! { p.hint { (msg.registration_is_unfinished()) } };
    }
    html! {
        @if let Some(registered) = RegisteredList::read(&view.files) {
            p.hint { (msg.registered_list_stays(untrusted_str(&registered.list().name))) }
        }
        (on_pending(view, list, "discard", &msg.discard_list()))
    }
}

/// The button of a step that is refused if another list has become pending meanwhile.
pub fn on_pending(view: &View<'_>, list: &List, step: &str, label: &str) -> Markup {
    let fields =
        html! { input type="hidden" name="hash" value=(list.hash); button.second { (label) } };
    form(&view.address(step), &fields)
}

/// The table of the registered rows that the list contradicts.
pub fn contradictions(view: &View<'_>, list: &List) -> Markup {
    let msg = view.msg;
    let shown = &list.contradicted[..list.contradicted.len().min(MAX_SHOWN_PROBLEMS)];
    let serials = Vec::from_iter(shown.iter().map(|(_, serial, ..)| *serial));
    let own = own_rows(view.desk, view.lottery, &serials);
    html! {
        div.wide tabindex="0" {
            table {
                thead { tr { th { (msg.receipt_number()) } th { (msg.line()) } th { (msg.problem()) } } }
                tbody { @for (line, serial, zh, en) in shown { tr {
                    @let number = number_of(&view.lottery.state, *serial);
                    td { (widgets::fact("contradicted", number, &html! { (msg.number(number)) }))
                        @if let Some(row) = own.get(serial) { " " (untrusted(&row.person)) }
                    }
                    td { @if let Some(line) = line { (line) } }
                    td { (untrusted(msg.pick(zh, en))) }
                } } }
            }
        }
    }
}

/// The invalid lines, and what to do about each.
pub fn problems(view: &View<'_>, list: &List) -> Markup {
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
            a.button.second href=(file_address(view, PROBLEMS)) download { (msg.save_problems()) }
            @if !list.doubtful.is_empty() {
                (form(&view.address("confirm"), &html! {
                    button.second { (confirmation(msg, &list.doubtful)) }
                }))
            }
        }
    }
}

/// Says that a file of tags has gone to the author with this id. If the nodes did not take it, sending it is a
/// task.
pub async fn hand_over(
    view: &View<'_>,
    name: &str,
    to: &[u8],
) -> Result<(fn(String, Markup) -> Panel, Markup), DeskError> {
    let msg = view.msg;
    let to = contact(msg, &view.settings, &authors::name(view.session, to).await?);
    let by_file = html! {
        p { (msg.send_file_to()) " " (to) }
        p.actions { a.button href=(file_address(view, name)) download { (msg.save_file()) } }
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

/// The task of an office that lacks its tag key.
pub fn lacks_tag_key(view: &View<'_>) -> Panel {
    let why = html! { p { strong { (view.msg.tag_key_missing()) } } };
    Panel::task(view.msg.step_list(), notice("no", &why))
}

/// Where files from other offices are dropped.
pub fn receive(view: &View<'_>) -> Markup {
    let msg = view.msg;
    let fields = html! {
        (file(msg, "files", &msg.received_file(), "", Need::Required))
        button.second { (msg.add()) }
    };
    auto_form("/", &fields)
}

/// The address of one of the lottery's files.
pub fn file_address(view: &View<'_>, name: &str) -> String {
    view.address(&format!("file/{name}"))
}

/// The label with which somebody confirms these doubtful lines.
pub fn confirmation(msg: Messages, lines: &[u64]) -> String {
    let lines: Vec<String> = lines.iter().map(u64::to_string).collect();
    match &lines[..] {
        [line] => msg.confirm_line(line),
        _ => msg.confirm_lines(lines.join(&msg.comma())),
    }
}
