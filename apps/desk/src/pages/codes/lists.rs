//! The list of an order or a renewal. It may have codes, people, or both.

use std::path::PathBuf;

use cairn_client::failure::Failure;
use cairn_client::system;
use cairn_client::text::count;
use cairn_lists::csv_writer::CsvWriter;
use cairn_lists::problems::Problems;
use cairn_office::code::people::{self as holders, Matched};
use maud::{Markup, html};

use super::people;
use super::tasks::Task;
use crate::cases::Case;
use crate::desk::Desk;
use crate::error::DeskError;
use crate::store::folder::{self, Folder, Upload, file_error};
use crate::ui::form::{Form, ListField};
use crate::ui::messages::Messages;
use crate::ui::widgets::{fact, notice};

/// A file that the clerk has chosen, with the codes of its people.
pub struct Chosen<'a> {
    /// The file.
    pub file: &'a Upload,
    /// Its codes.
    pub matched: Matched,
    column: &'a str,
}

impl<'a> Chosen<'a> {
    /// Finds the codes of a form's list. Fails if there is none.
    pub async fn of(desk: &Desk, form: &'a Form) -> Result<Chosen<'a>, DeskError> {
        let file = form.list(ListField::Codes).ok_or_else(DeskError::no_file)?;
        let (list, column, mut problems) =
            (file.as_decided(), form.text("column"), Problems::default());
        let (session, files) = (desk.session().await?, issued(&desk.folder));
        let region = form.text("region");
        let matched =
            holders::matched(&session, (&list, column), &files, region, &mut problems).await?;
        if !problems.is_empty() {
            return Err(problems.into_failure(&list.path).into());
        }
        if matched.list.codes.is_empty() {
            let names = people::first_names(&list, &matched.unknown);
            let told = |msg: Messages| {
                let (all, names) = (matched.unknown.len(), &names);
                let lines = [
                    msg.nobody_was_found(),
                    people::listed(msg, names, all),
                    msg.knows_only_own_codes(),
                ];
                lines.join("\n")
            };
            return Err(DeskError::message(
                told(Messages::CHINESE),
                told(Messages::ENGLISH),
            ));
        }
        Ok(Chosen {
            file,
            matched,
            column,
        })
    }

    /// Names the people without a code, for the review.
    pub fn unknown(&self, msg: Messages) -> Markup {
        let lines = &self.matched.unknown;
        let shown = &lines[..lines.len().min(people::MAX_SHOWN)];
        let mut names = people::in_lines(msg, &self.file.as_decided(), shown);
        names.extend((lines.len() > shown.len()).then(|| "…".to_owned()));
        not_found(msg, lines.len(), &names.join(&msg.comma()))
    }

    /// Warns of the damaged lines that the clerk has confirmed.
    pub fn confirmed_lines(&self, msg: Messages) -> Option<(String, Markup)> {
        people::confirmed(msg, &self.file.as_decided(), |table| {
            holders::headed(table, self.column)
        })
    }

    /// A new task with this list.
    pub fn task(&self, folder: &Folder, form: &Form) -> Result<Task, DeskError> {
        let unknown = &self.matched.unknown;
        let names = people::first_names(&self.file.as_decided(), unknown);
        let mut task = Task::new(folder, form, Some(self.file))?;
        (task.not_found, task.column) = ((unknown.len(), names), self.column.to_owned());
        if self.matched.found > 0 {
            task.keep_matched(folder, &self.matched.list.codes)?;
        }
        Ok(task)
    }
}

/// Says that so many people, with these names, have no code from this desk. Empty if there are none.
pub fn not_found(msg: Messages, people: usize, names: &str) -> Markup {
    html! {
        @if people > 0 {
            (notice("care", &html! {
                p { strong { (fact("not_found", people, &html! { (msg.were_not_found(count(people as u64))) })) } }
                p { (names) }
                p { (msg.knows_only_own_codes()) }
            }))
        }
    }
}

/// The files of the codes that this desk has issued to people.
pub fn issued(folder: &Folder) -> Vec<PathBuf> {
    let tasks = Task::all(folder);
    let files = tasks.iter().filter(|it| it.people(folder).is_some());
    files
        .map(|it| it.codes(folder))
        .filter(|it| it.exists())
        .collect()
}

/// A list of these people, as if the clerk had chosen it.
pub fn of_cases(folder: &Folder, people: &[&Case]) -> Result<Upload, Failure> {
    let path = folder.uploads().join(hex::encode(system::random::<8>()));
    let content = || {
        let mut out = CsvWriter::for_people(Vec::new())?;
        out.row(["code", "name"])?;
        for case in people {
            out.row([&hex::encode(case.code), &case.name])?;
        }
        out.finish()
    };
    folder::write(
        &path,
        &content().map_err(|error| file_error(&path, &error))?,
    )?;
    let mut file = Upload::new(String::new(), path);
    file.reading = file.as_decided().unchecked().reading;
    Ok(file)
}
