//! The list for the public: the choice of its columns, and the preview from which the file is made.
//!
//! No column is published unless somebody has seen it in the preview. Names, and numbers of documents and telephones, are
//! masked whatever was chosen.

use cairn_client::failure::Failure;
use cairn_client::language::Language;
use cairn_office::lottery::queries::public_list::{Columns, Personal, PublicList};
use cairn_proto::v1;
use serde::{Deserialize, Serialize};

use super::output::{Output, Sources};
use crate::error::DeskError;
use crate::workflows::lottery_files::files::Files;
use crate::workflows::lottery_files::list::List;

/// The columns of the list that was made last.
const KEPT: &str = "public-columns.json";
/// The first lines of the list, until the list is made.
const PREVIEW: &str = "public-preview.json";
/// Lines that a preview shows.
const LINES: usize = 10;

/// The columns that somebody chose.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Choice {
    /// The columns that are masked.
    pub masked: Vec<String>,
    /// The columns that are shown as they are.
    pub whole: Vec<String>,
}

impl Choice {
    /// This choice, if it is that of the preview.
    pub fn previewed(
        self,
        sources: &Sources,
        state: &v1::LotteryState,
    ) -> Result<Choice, DeskError> {
        match Preview::current(sources, state).is_some_and(|preview| preview.choice == self) {
            true => Ok(self),
            false => Err(DeskError::message(
                "请先选择要公示的列，并查看预览。",
                "Choose the columns and read the preview first.",
            )),
        }
    }

    /// What offices usually publish: masked names and identities, and the tier.
    pub fn usual(list: &List) -> Choice {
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
        self.masked.is_empty() && self.whole.is_empty()
    }

    /// The columns, as the office's step takes them.
    pub fn columns(&self) -> Columns {
        let chosen = Columns::only(&self.whole).and_masked(&self.masked);
        chosen.masking_personal()
    }
}

/// The beginning of the file that a choice leads to.
#[derive(Debug, Serialize, Deserialize)]
pub struct Preview {
    /// The chosen columns.
    pub choice: Choice,
    /// The number of people in the whole list.
    pub people: usize,
    /// The headings.
    pub header: Vec<String>,
    /// The first lines.
    pub lines: Vec<Vec<String>>,
    /// Columns that were chosen whole, but are masked.
    pub masked_anyway: Vec<String>,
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

    /// The last preview, also if it is outdated.
    pub fn read(files: &Files) -> Option<Preview> {
        files.read_json(PREVIEW)
    }
}
