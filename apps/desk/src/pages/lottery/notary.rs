//! The notary's panels before the list is locked: its part of the tags, and its comparison of every row.

use cairn_client::text::count;
use cairn_proto::v1::EntryKind;
use maud::{Markup, html};

use super::list_forms::{columns, confirmation, file_address, hand_over, lacks_tag_key, receive};
use super::view::{Panel, View};
use crate::error::DeskError;
use crate::store::keys::Key;
use crate::ui::bad_lines;
use crate::ui::form::ListField;
use crate::ui::widgets::{self, Need, auto_form, fact, file, form, notice, passphrase, untrusted};
use crate::workflows::lottery_files::basis::Basis;
use crate::workflows::lottery_files::comparison::Comparison;
use crate::workflows::lottery_files::files::{OPEN_RECEIPTS, OUTER, RECEIVED};
use crate::workflows::lottery_files::list::List;

/// The notary's part in the registration.
pub async fn panels(view: &View<'_>) -> Result<Vec<Panel>, DeskError> {
    let View { msg, files, .. } = view;
    let state = &view.lottery.state;
    let Some(tag) = view.roles.tag(&view.rules.notary_tag_key_commitment) else {
        return Ok(vec![lacks_tag_key(view)]);
    };
    let mut panels = Vec::new();
    let is_lock_drafted = view.is_drafted(EntryKind::RosterFreeze);
    if files.has(RECEIVED) && !files.has(OUTER) {
        let body = html! {
            p { (msg.registrars_file_is_here()) }
            (view.button("blind", &msg.add_part(), &[tag]))
        };
        // Beside a lock, the file is probably of a list that the registrar has discarded.
        let panel = if is_lock_drafted {
            Panel::status
        } else {
            Panel::task
        };
        panels.push(panel(msg.add_notarys_part(), body));
    } else if files.is_current(OUTER, &Basis::Roster.inputs(state)) && !is_lock_drafted {
        // The registrar has not used it yet, as long as the roster is the one for which it was made.
        let (panel, body) = hand_over(view, OUTER, &view.rules.registrar).await?;
        panels.push(panel(msg.return_to_registrar(), body));
    } else if state.rows == 0 || !files.has(RECEIVED) {
        let body = html! { p { (msg.registrar_is_next()) } (by_file(view)) };
        return Ok(vec![Panel::status(msg.step_list(), body)]);
    }
    if is_lock_drafted || panels.is_empty() {
        panels.insert(0, comparison(view, tag));
    }
    Ok(panels)
}

/// The result of the comparison, or its forms.
fn comparison(view: &View<'_>, tag: &Key) -> Panel {
    let msg = view.msg;
    let comparison = Comparison::read(&view.files, &view.lottery.state);
    let is_lock_drafted = view.is_drafted(EntryKind::RosterFreeze);
    let body = html! {
        @match comparison {
            Comparison::Agrees => {
                p { strong { "✓ " (fact("differences", 0, &html! { (msg.comparison_agrees()) })) } }
                details #compare-again { summary { (msg.compare_again()) } (compare(view, tag)) }
            }
            Comparison::Differs(number) => {
                @let (zh, en) = Comparison::findings(&view.files);
                (notice("no", &html! {
                    p { strong { (fact("differences", number, &html! { (msg.comparison_differs(count(number))) })) } }
                    p { (msg.rows_differ_hint()) }
                    ul { @for line in msg.pick(&zh, &en).lines() { li { (untrusted(line.trim())) } } }
                    (bad_lines::folded(msg, &Comparison::all_findings(&view.files)))
                }))
                (compare(view, tag))
            }
            Comparison::NotYet => { (compare(view, tag)) }
        }
        @if !is_lock_drafted { p { (msg.registrar_is_next()) } }
        (by_file(view))
    };
    let is_due = is_lock_drafted && comparison != Comparison::Agrees;
    let panel = if is_due { Panel::task } else { Panel::status };
    panel(msg.compare_rows(), body)
}

/// Sends and receives tags without the nodes.
fn by_file(view: &View<'_>) -> Markup {
    let msg = view.msg;
    html! {
        details #by-file {
            summary { (msg.by_file()) }
            @if view.files.has(OUTER) { p.actions { a.button.second href=(file_address(view, OUTER)) download { (msg.save_file()) } } }
            (receive(view))
        }
    }
}

/// The forms with which the notary compares every row: the two files, and then their columns if the desk cannot
/// tell them.
fn compare(view: &View<'_>, tag: &Key) -> Markup {
    let (msg, files) = (view.msg, view.files.compared());
    let is_current = files.is_current(OPEN_RECEIPTS, &Basis::Roster.inputs(&view.lottery.state));
    html! {
        p { (msg.compare_rows_hint()) }
        @if let Some(list) = List::pending(&files).filter(|_| is_current) {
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
