//! The list of an order or a renewal. It may have codes, people, or both.

use cairn_client::failure::Failure;
use cairn_client::text::count;
use cairn_lists::csv_writer::CsvWriter;
use cairn_lists::problems::Problems;
use cairn_office::code::list_checks::IssueRecord;
use cairn_office::code::people_list::{self, Matched, PeopleList};
use maud::{Markup, html};

use super::answers;
use super::{people, questions};
use crate::cases::Code;
use crate::desk::Desk;
use crate::error::DeskError;
use crate::pages::refusal;
use crate::store::folder::{self, Folder, Upload, file_error};
use crate::ui::form::{Form, ListField};
use crate::ui::messages::Messages;
use crate::ui::widgets::{fact, notice};
use crate::workflows::codes::tasks::Task;

/// The field of the list.
pub const FIELD: ListField = ListField::Codes;

/// A file that the clerk has chosen, with the codes of its people.
pub struct Chosen<'a> {
    /// The file, without the people whose results do not count.
    pub file: Upload,
    /// Its codes. There may be none.
    pub matched: Matched,
    form: &'a Form,
}

impl<'a> Chosen<'a> {
    /// Finds the codes of a form's list, once the clerk has decided about what else the list says.
    pub async fn of(desk: &Desk, form: &'a Form) -> Result<Chosen<'a>, DeskError> {
        let file = form.list(FIELD);
        let file = file.ok_or_else(|| refusal::at(FIELD.name(), Messages::list_is_missing))?;
        let list = PeopleList {
            source: &file.as_decided(),
            column: form.text("column"),
            decisions: &questions::decisions(form),
        };
        let session = desk.session().await?;
        let issues = issued(&desk.folder);
        let mut problems = Problems::default();
        let matched = list
            .matched(&session, &issues, form.text("region"), &mut problems)
            .await;
        if !problems.is_empty() {
            let failure = problems.into_failure(&file.path);
            return Err(questions::ask(desk, form, FIELD, failure.into()));
        }
        let matched = matched.map_err(|error| questions::ask(desk, form, FIELD, error))?;
        Ok(Chosen {
            file: questions::without(file, &matched.uncounted),
            matched,
            form,
        })
    }

    /// Fails if nobody on the list has a code.
    pub fn expect_codes(&self) -> Result<(), DeskError> {
        if !self.matched.list.codes.is_empty() {
            return Ok(());
        }
        let unknown = &self.matched.unknown;
        let names = people::first_names(&self.file.as_decided(), unknown);
        Err(refusal::at(FIELD.name(), |msg| {
            let lines = [
                msg.nobody_was_found(),
                people::listed(msg, &names, unknown.len()),
                msg.knows_only_own_codes(),
            ];
            lines.join("\n")
        }))
    }

    /// Names the people without a code, for the review.
    pub fn unknown(&self, msg: Messages) -> Markup {
        let lines = &self.matched.unknown;
        let shown = &lines[..lines.len().min(people::MAX_SHOWN)];
        let mut names = people::in_lines(msg, &self.file.as_decided(), shown);
        names.extend((lines.len() > shown.len()).then(|| "…".to_owned()));
        not_found(msg, lines.len(), &names.join(&msg.comma()))
    }

    /// What the clerk has decided about the list, for the review.
    pub fn decided(&self, msg: Messages) -> Vec<(String, Markup)> {
        let mut facts = questions::decided(msg, self.form, &self.file);
        facts.extend(people::confirmed(msg, &self.file.as_decided(), |table| {
            people_list::headed(table, self.form.text("column"))
        }));
        facts
    }

    /// A new task with this list.
    pub fn task(&self, folder: &Folder) -> Result<Task, DeskError> {
        let unknown = &self.matched.unknown;
        let names = people::first_names(&self.file.as_decided(), unknown);
        let mut task = answers::new_task(folder, self.form, Some(&self.file))?;
        task.not_found = (unknown.len(), names);
        task.column = self.form.text("column").to_owned();
        if self.matched.found > 0 || !unknown.is_empty() {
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

/// What this desk has kept of its issues to people.
pub fn issued(folder: &Folder) -> Vec<IssueRecord> {
    let tasks = Task::all(folder);
    tasks
        .iter()
        .filter_map(|task| task.record(folder))
        .collect()
}

/// A list of these codes with their holders' names, as if the clerk had chosen it.
pub fn of_people(folder: &Folder, people: &[(Code, &str)]) -> Result<Upload, Failure> {
    let mut file = Upload::arriving(folder, "people.csv")?;
    let path = file.path.clone();
    let content = || {
        let mut out = CsvWriter::for_people(Vec::new())?;
        out.row(["code", "name"])?;
        for (code, name) in people {
            out.row([hex::encode(code).as_str(), name])?;
        }
        out.finish()
    };
    folder::write(
        &path,
        &content().map_err(|error| file_error(&path, &error))?,
    )?;
    file.name.clear();
    file.reading = file.as_decided().unchecked().reading;
    Ok(file)
}
