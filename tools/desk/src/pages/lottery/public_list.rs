//! The list for the public: the choice of its columns, and the preview from which the file is made.
//!
//! No column is published unless somebody chooses it. Names, and numbers of documents and telephones, are
//! masked whatever was chosen.

use cairn_client::failure::Failure;
use cairn_client::text::count;
use cairn_office::lottery::public_list::{Columns, PublicList};
use cairn_platform::own_file;
use maud::{Markup, html};
use serde::{Deserialize, Serialize};

use super::files::{Files, PREVIEW};
use super::list::List;
use crate::error::DeskError;
use crate::store::folder::{self, file_error};
use crate::ui::form::Form;
use crate::ui::messages::Messages;
use crate::ui::widgets::{form, untrusted};

/// Lines that a preview shows.
const LINES: usize = 10;
/// The fields that name the columns, and what they lead to.
const MASKED: &str = "masked";
const WHOLE: &str = "whole";

/// The columns that somebody chose.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Choice {
    masked: Vec<String>,
    whole: Vec<String>,
}

impl Choice {
    /// The choice in a form.
    pub fn of(form: &Form) -> Choice {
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

    /// The choice in a form, if it is that of the preview.
    pub fn previewed(files: &Files, form: &Form) -> Result<Choice, DeskError> {
        let choice = Choice::of(form);
        match Preview::read(files).is_some_and(|preview| preview.choice == choice) {
            true => Ok(choice),
            false => Err(DeskError::message(
                "请先选择要公示的列，并查看预览。",
                "Choose the columns and read the preview first.",
            )),
        }
    }

    /// The columns, as the office's step takes them.
    pub fn columns(&self) -> Columns {
        let chosen = Columns::only(&self.whole).and_masked(&self.masked);
        chosen.masking_personal()
    }

    /// Each column with how it is shown.
    fn pairs(&self) -> impl Iterator<Item = (&String, &'static str)> {
        let masked = self.masked.iter().map(|name| (name, MASKED));
        masked.chain(self.whole.iter().map(|name| (name, WHOLE)))
    }
}

/// The beginning of the file that a choice leads to.
#[derive(Debug, Serialize, Deserialize)]
pub struct Preview {
    choice: Choice,
    people: usize,
    header: Vec<String>,
    lines: Vec<Vec<String>>,
    /// Columns that were chosen whole, but are masked.
    masked_anyway: Vec<String>,
}

impl Preview {
    /// Keeps the preview of a list that was made with this choice.
    pub fn write(files: &Files, choice: Choice, list: &PublicList) -> Result<(), Failure> {
        let masked = list.columns().iter().filter(|column| column.is_masked);
        let masked = masked.map(|column| column.name.clone());
        let preview = Preview {
            people: list.summary().people,
            header: list.header(),
            lines: list.lines().take(LINES).collect(),
            masked_anyway: masked.filter(|name| choice.whole.contains(name)).collect(),
            choice,
        };
        let path = files.path(PREVIEW);
        let text = serde_json::to_vec(&preview).map_err(|error| file_error(&path, &error))?;
        folder::write(&path, &text)
    }

    /// The preview that waits for its file, if there is one.
    pub fn read(files: &Files) -> Option<Preview> {
        serde_json::from_slice(&own_file::read(files.path(PREVIEW)).ok()?).ok()
    }

    /// Shows it, with the button that makes the file at `action`.
    pub fn show(&self, msg: Messages, action: &str) -> Markup {
        html! {
            section.next #preview {
                h2 { (msg.public_preview()) }
                p { (msg.preview_lines(self.lines.len(), count(self.people as u64))) }
                @if !self.masked_anyway.is_empty() {
                    p { (msg.masked_anyway()) " " strong { (untrusted(&self.masked_anyway.join(&msg.comma()))) } }
                }
                div.wide tabindex="0" {
                    table {
                        thead { tr { @for name in &self.header { th { (untrusted(name)) } } } }
                        tbody { @for line in &self.lines { tr { @for value in line { td { (untrusted(value)) } } } } }
                    }
                }
                (form(action, &html! {
                    @for (name, shown) in self.choice.pairs() {
                        input type="hidden" name="column" value=(name);
                        input type="hidden" name="shown" value=(shown);
                    }
                    button { (msg.make_public_list()) }
                }))
            }
        }
    }
}

/// The form that chooses among the columns of a list, and asks for the preview at `action`.
pub fn choose(msg: Messages, files: &Files, list: &List, action: &str) -> Markup {
    let before = Preview::read(files).map(|preview| preview.choice);
    let was = |name: &String, how: &str| {
        let mut pairs = before.iter().flat_map(Choice::pairs);
        pairs.any(|(column, shown)| column == name && shown == how)
    };
    let columns = list.preview.columns.iter().filter(|name| !name.is_empty());
    form(
        action,
        &html! {
            fieldset {
                legend { (msg.columns_to_publish()) }
                p.hint { (msg.columns_to_publish_hint()) }
                @for name in columns {
                    label.field {
                        span { (untrusted(name)) }
                        input type="hidden" name="column" value=(name);
                        select name="shown" {
                            option value="" { (msg.not_published()) }
                            option value=(MASKED) selected[was(name, MASKED)] { (msg.published_masked()) }
                            @if *name != list.identity {
                                option value=(WHOLE) selected[was(name, WHOLE)] { (msg.published_whole()) }
                            }
                        }
                    }
                }
            }
            button { (msg.show_preview()) }
        },
    )
}
