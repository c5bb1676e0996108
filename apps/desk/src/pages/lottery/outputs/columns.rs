//! The forms that choose the columns of the list for the public, and its preview.

use cairn_client::text::count;
use maud::{Markup, html};

use crate::ui::form::Form;
use crate::ui::messages::Messages;
use crate::ui::widgets::{form, untrusted, untrusted_str};
use crate::workflows::lottery::outputs::public_list::{Choice, Preview};
use crate::workflows::lottery_files::files::Files;
use crate::workflows::lottery_files::list::List;

/// The fields that name the columns, and what they lead to.
const MASKED: &str = "masked";
const WHOLE: &str = "whole";

/// The choice in a form.
pub fn choice_in(form: &Form) -> Choice {
    let shown = |how: &str| {
        let columns = form.all("column").iter().zip(form.all("shown"));
        let columns = columns.filter(|(_, shown)| *shown == how);
        columns.map(|(name, _)| name.clone()).collect()
    };
    Choice {
        masked: shown(MASKED),
        whole: shown(WHOLE),
    }
}

/// Shows a preview, with the button that makes the file at `action`.
pub fn show(msg: Messages, preview: &Preview, action: &str) -> Markup {
    html! {
        div.follows #preview {
            p { strong { (msg.preview_heading()) } }
            p { (msg.preview_extent(preview.lines.len(), count(preview.people as u64))) }
            @if !preview.masked_anyway.is_empty() {
                p { (msg.masked_all_the_same()) " " strong { (untrusted(&preview.masked_anyway.join(&msg.comma()))) } }
            }
            div.wide tabindex="0" {
                table {
                    thead { tr { @for name in &preview.header { th { (untrusted(name)) } } } }
                    tbody { @for line in &preview.lines { tr { @for value in line { td { (untrusted(value)) } } } } }
                }
            }
            (form(action, &html! {
                (fields(&preview.choice))
                button { (msg.write_public_list()) }
            }))
        }
    }
}

/// The button that asks for the preview at `action`, with the columns of the last list or else the usual ones.
pub fn usual(msg: Messages, files: &Files, list: &List, action: &str) -> Markup {
    let is_there =
        |choice: &Choice| pairs(choice).all(|(name, _)| list.preview.columns.contains(name));
    let choice = Choice::kept(files).filter(is_there);
    let choice = choice.unwrap_or_else(|| Choice::usual(list));
    let names: Vec<&str> = pairs(&choice).map(|(name, _)| name.as_str()).collect();
    let content = html! {
        (fields(&choice))
        @if !names.is_empty() { p.hint { (msg.usual_columns(untrusted_str(&names.join(&msg.comma())))) } }
        button.second { (msg.preview_usual()) }
    };
    form(action, &content)
}

/// The form that chooses among the columns of a list, and asks for the preview at `action`.
pub fn choose(msg: Messages, files: &Files, list: &List, action: &str) -> Markup {
    let before = Preview::read(files).map(|preview| preview.choice);
    let before = before.or_else(|| Choice::kept(files));
    let was = |name: &String, how: &str| {
        let mut chosen = before.iter().flat_map(pairs);
        chosen.any(|(column, shown)| column == name && shown == how)
    };
    let columns = list.preview.columns.iter().filter(|name| !name.is_empty());
    form(
        action,
        &html! {
            fieldset {
                legend { (msg.own_columns()) }
                p.hint { (msg.own_columns_hint()) }
                @for name in columns {
                    label.field {
                        span { (untrusted(name)) }
                        input type="hidden" name="column" value=(name);
                        select name="shown" {
                            option value="" { (msg.column_is_hidden()) }
                            option value=(MASKED) selected[was(name, MASKED)] { (msg.column_is_masked()) }
                            @if *name != list.identity {
                                option value=(WHOLE) selected[was(name, WHOLE)] { (msg.column_is_whole()) }
                            }
                        }
                    }
                }
            }
            button.second { (msg.preview_columns()) }
        },
    )
}

/// The fields with which a form sends this choice.
fn fields(choice: &Choice) -> Markup {
    html! {
        @for (name, shown) in pairs(choice) {
            input type="hidden" name="column" value=(name);
            input type="hidden" name="shown" value=(shown);
        }
    }
}

/// Each column with how it is shown.
fn pairs(choice: &Choice) -> impl Iterator<Item = (&String, &'static str)> {
    let masked = choice.masked.iter().map(|name| (name, MASKED));
    masked.chain(choice.whole.iter().map(|name| (name, WHOLE)))
}
