//! Checks what a list says about a person besides the identity. No step ignores such data: the user has to decide
//! first.
//!
//! - `results`: a column that looks like the result of a test. Only the people whose result counts are included.
//! - `names`: a name that differs from the one with which the code was issued. The row may have shifted.
//!
//! A list without such a column or name passes without a question.

mod names;
mod results;

use std::collections::{BTreeSet, HashMap};
use std::path::PathBuf;

use cairn_client::failure::Failure;
use cairn_client::remedy::Remedy;
use cairn_client::text::many;
use cairn_lists::problems::{MAX_SHOWN, Problems};
use cairn_lists::table::{Table, TableError};
use csv::StringRecord;

pub use names::{Conflict, IssueRecord, Names};
pub(super) use names::{name_columns, name_in};
pub use results::{ResultGroup, Results};

/// What a person has decided about a list.
#[derive(Debug, Clone, Default)]
pub struct Decisions {
    /// Which results count, if the list has any.
    pub results: Counted,
    /// The lines whose identity is right although their name differs from the record.
    pub confirmed_names: BTreeSet<u64>,
}

/// The test results whose people a step includes.
#[derive(Debug, Clone, Default)]
pub enum Counted {
    /// Nobody has decided.
    #[default]
    Undecided,
    /// Everybody is included, whatever the result.
    All,
    /// Only people with one of these results are included.
    Only(Vec<String>),
}

/// What a person has to decide before a list is used.
#[derive(Debug, Clone)]
pub enum Question {
    /// Which of these results count?
    Results(Results),
    /// Are the identities in these lines right?
    Names(Vec<Conflict>),
}

/// Why a list is not used.
#[derive(Debug)]
pub enum ListError {
    /// The list in this file needs a decision.
    Undecided(PathBuf, Question),
    /// Anything else.
    Failed(Failure),
}

impl From<Failure> for ListError {
    fn from(failure: Failure) -> ListError {
        ListError::Failed(failure)
    }
}

impl From<ListError> for Failure {
    /// A question becomes a refusal with its remedy.
    fn from(error: ListError) -> Failure {
        let (file, question) = match error {
            ListError::Failed(failure) => return failure,
            ListError::Undecided(file, question) => (file, question),
        };
        let (key, summary, lines, remedy) = match question {
            Question::Results(results) => {
                let group = |group: &ResultGroup| {
                    format!("\"{}\": {}", group.result, many(group.people, "line"))
                };
                (
                    "TEST_RESULTS",
                    format!("the column \"{}\" looks like test results", results.column),
                    Vec::from_iter(results.groups.iter().map(group)),
                    Remedy::ChooseResults,
                )
            }
            Question::Names(conflicts) => {
                let conflict = |conflict: &Conflict| {
                    let recorded = conflict.recorded.as_deref().unwrap_or("another name");
                    let Conflict { line, listed, .. } = conflict;
                    format!("line {line}: {listed}, but the code was issued to {recorded}")
                };
                (
                    "NAME_DIFFERS",
                    format!(
                        "the name differs from the record in {}",
                        many(conflicts.len() as u64, "line")
                    ),
                    Vec::from_iter(conflicts.iter().map(conflict)),
                    Remedy::ConfirmNames,
                )
            }
        };
        let shown = lines[..lines.len().min(MAX_SHOWN)].join("\n  ");
        let more = match lines.len().saturating_sub(MAX_SHOWN) {
            0 => String::new(),
            more => format!("\n  and {more} more"),
        };
        Failure::failed(format!(
            "{}: {summary}, so nothing was submitted\n  {shown}{more}",
            file.display()
        ))
        .with_key(key)
        .with_remedy(remedy)
    }
}

/// The rows of a list, by person.
pub(super) struct People<'a> {
    pub table: &'a Table,
    /// The index of the column that says who a row is about.
    pub main: usize,
    /// For each further row of a person, the line of the first one.
    pub first_lines: &'a HashMap<u64, u64>,
}

impl People<'_> {
    /// Calls `take` with each row, its line, and the first line of its person. Reading the main column has reported
    /// the damaged lines already.
    fn each_row(&self, mut take: impl FnMut(&StringRecord, u64, u64)) -> Result<(), TableError> {
        let mut rows = self
            .table
            .body_noting(self.main, &mut Problems::default())?;
        let mut row = StringRecord::new();
        while let Some(line) = rows.next_row(&mut row)? {
            take(&row, line, *self.first_lines.get(&line).unwrap_or(&line));
        }
        Ok(())
    }
}
