//! The list for the public: the choice of its columns, and the preview from which the file is made.
//!
//! No column is published unless somebody has seen it in the preview. Names, and numbers of documents and telephones, are
//! masked whatever was chosen.

use cairn_client::failure::Failure;
use cairn_client::language::Language;
use cairn_client::text::count;
use cairn_office::lottery::queries::public_list::{Columns, Personal, PublicList};
use cairn_proto::v1;
use maud::{Markup, html};
use serde::{Deserialize, Serialize};

use super::output::{Output, Sources};
use crate::error::DeskError;
use crate::ui::form::Form;
use crate::ui::messages::Messages;
use crate::ui::widgets::{form, untrusted, untrusted_str};
use crate::workflows::lottery_files::files::Files;
use crate::workflows::lottery_files::list::List;

/// The columns of the list that was made last.
const KEPT: &str = "public-columns.json";
/// The first lines of the list, until the list is made.
const PREVIEW: &str = "public-preview.json";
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
    pub fn previewed(
        sources: &Sources,
        state: &v1::LotteryState,
        form: &Form,
    ) -> Result<Choice, DeskError> {
        let choice = Choice::of(form);
        match Preview::current(sources, state).is_some_and(|preview| preview.choice == choice) {
            true => Ok(choice),
            false => Err(DeskError::message(
                "请先选择要公示的列，并查看预览。",
                "Choose the columns and read the preview first.",
            )),
        }
    }

    /// What offices usually publish: masked names and identities, and the tier.
    fn usual(list: &List) -> Choice {
        let mut masked: Vec<String> = list
            .column_like(Personal::Names)
            .into_iter()
            .cloned()
            .collect();
        masked.push(list.identity.clone());
        masked.dedup();
        let whole = [&list.tier, &list.tickets].into_iter();
        Choice {
            masked,
            whole: whole.filter(|name| !name.is_empty()).cloned().collect(),
        }
    }

    /// Keeps the choice for the lists of results, and for the list after a correction.
    pub fn keep(&self, files: &Files) -> Result<(), Failure> {
        files.write_json(KEPT, self)
    }

    /// The choice with which the list was made last.
    pub fn kept(files: &Files) -> Option<Choice> {
        files.read_json(KEPT)
    }

    /// Whether the list has only numbers.
    pub fn is_empty(&self) -> bool {
        self.pairs().next().is_none()
    }

    /// The fields with which a form sends this choice.
    fn fields(&self) -> Markup {
        html! {
            @for (name, shown) in self.pairs() {
                input type="hidden" name="column" value=(name);
                input type="hidden" name="shown" value=(shown);
            }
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
    /// The preview of a list that was made with this choice.
    pub fn of(choice: Choice, list: &PublicList, language: Language) -> Preview {
        let masked = list.columns().iter().filter(|column| column.is_masked);
        let masked = masked.map(|column| column.name.clone());
        Preview {
            people: list.summary().people,
            header: list.header_in(language),
            lines: list.lines().take(LINES).collect(),
            masked_anyway: masked.filter(|name| choice.whole.contains(name)).collect(),
            choice,
        }
    }

    /// Keeps it, with the inputs of the list that it shows.
    pub fn write(&self, sources: &Sources, state: &v1::LotteryState) -> Result<(), Failure> {
        sources.files.write_json(PREVIEW, self)?;
        sources
            .files
            .stamp(PREVIEW, &sources.inputs(Output::PublicList, state))
    }

    /// Removes the one that is kept.
    pub fn remove(files: &Files) {
        files.remove(&[PREVIEW]);
    }

    /// The preview that waits for its file, unless the roster or the list has changed since.
    pub fn current(sources: &Sources, state: &v1::LotteryState) -> Option<Preview> {
        let inputs = sources.inputs(Output::PublicList, state);
        Preview::read(&sources.files).filter(|_| sources.files.is_current(PREVIEW, &inputs))
    }

    fn read(files: &Files) -> Option<Preview> {
        files.read_json(PREVIEW)
    }

    /// Shows it, with the button that makes the file at `action`.
    pub fn show(&self, msg: Messages, action: &str) -> Markup {
        html! {
            div.follows #preview {
                p { strong { (msg.preview_heading()) } }
                p { (msg.preview_extent(self.lines.len(), count(self.people as u64))) }
                @if !self.masked_anyway.is_empty() {
                    p { (msg.masked_all_the_same()) " " strong { (untrusted(&self.masked_anyway.join(&msg.comma()))) } }
                }
                div.wide tabindex="0" {
                    table {
                        thead { tr { @for name in &self.header { th { (untrusted(name)) } } } }
                        tbody { @for line in &self.lines { tr { @for value in line { td { (untrusted(value)) } } } } }
                    }
                }
                (form(action, &html! {
                    (self.choice.fields())
                    button { (msg.write_public_list()) }
                }))
            }
        }
    }
}

/// The button that asks for the preview at `action`, with the columns of the last list or else the usual ones.
pub fn usual(msg: Messages, files: &Files, list: &List, action: &str) -> Markup {
    let is_there = |choice: &Choice| {
        choice
            .pairs()
            .all(|(name, _)| list.preview.columns.contains(name))
    };
    let choice = Choice::kept(files).filter(is_there);
    let choice = choice.unwrap_or_else(|| Choice::usual(list));
    let names: Vec<&str> = choice.pairs().map(|(name, _)| name.as_str()).collect();
    let fields = html! {
        (choice.fields())
        @if !names.is_empty() { p.hint { (msg.usual_columns(untrusted_str(&names.join(&msg.comma())))) } }
        button.second { (msg.preview_usual()) }
    };
    form(action, &fields)
}

/// The form that chooses among the columns of a list, and asks for the preview at `action`.
pub fn choose(msg: Messages, files: &Files, list: &List, action: &str) -> Markup {
    let before = Preview::read(files).map(|preview| preview.choice);
    let before = before.or_else(|| Choice::kept(files));
    let was = |name: &String, how: &str| {
        let mut pairs = before.iter().flat_map(Choice::pairs);
        pairs.any(|(column, shown)| column == name && shown == how)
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
