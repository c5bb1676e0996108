//! Checks the pending list: its lines, and how it differs from the rows that are registered.

use std::collections::BTreeMap;

use cairn_audit::lottery::state::Proven;
use cairn_client::bad_lines::BadLines;
use cairn_client::language::Bilingual;
use cairn_client::session::Session;
use cairn_client::text::count;
use cairn_lists::csv_writer::CsvWriter;
use cairn_lists::mask::mask;
use cairn_lists::problems::{MAX_SHOWN, Problems};
use cairn_office::lottery::queries::public_list::Personal;
use cairn_office::lottery::register::differences;
use csv::StringRecord;

use super::files::{Files, PROBLEMS, RECEIPTS};
use super::households;
use super::list::{Added, List, MAX_SHOWN_PROBLEMS};
use crate::error::DeskError;
use crate::store::folder::{self, file_error};

/// The most lines of each kind that are kept.
const MAX_PROBLEMS: usize = 10_000;

impl List {
    /// Checks every line, compares the list with the rows that are registered, and keeps what is wrong.
    pub async fn check(
        mut self,
        session: &Session,
        files: &Files,
        lottery: &Proven,
    ) -> Result<Bilingual, DeskError> {
        self.people = 0;
        let applicants = self.applicants(files);
        let (cohort, mut problems) = applicants.examine(lottery, MAX_PROBLEMS)?;
        self.contradicted.clear();
        self.added = None;
        self.checked_after = lottery.state.corrections.len();
        if lottery.state.rows > 0 && files.has(RECEIPTS) {
            let receipts = files.path(RECEIPTS);
            let found = differences(session, &lottery.id, &applicants, &cohort, &receipts).await?;
            self.added = Some(self.with_names(files, &found.added));
            // The person in an invalid line would seem to be missing.
            if problems.is_empty() {
                let rows = found.contradicted.into_iter().take(MAX_PROBLEMS);
                self.contradicted = rows
                    .map(|(line, serial, what)| (line, serial, what.zh, what.en))
                    .collect();
                problems = found.problems;
            }
        }
        let is_valid = problems.is_empty() && self.contradicted.is_empty();
        if is_valid {
            self.people = cohort.len() as u64;
        }
        self.by_tier = cohort.people_by_tier(lottery.rules()?.tiers.len());
        let rule = lottery.identity_rule()?;
        let table = is_valid.then(|| self.table(files)).flatten();
        let shared = table.and_then(|table| households::shared(&table, &self.identity, rule));
        self.shared = shared.into_iter().flatten().take(MAX_PROBLEMS).collect();
        self.keep_problems(files, &problems)?;
        self.save_pending(files)?;
        if !is_valid || !self.shared.is_empty() {
            // The page shows them.
            return Ok(Bilingual::new("", ""));
        }
        let people = count(self.people);
        Ok(Bilingual::new(
            format!("名单没有问题，共 {people} 人。"),
            format!("The list is valid: {people} people."),
        ))
    }

    /// Adds the names in these lines to their masked identities.
    fn with_names(&self, files: &Files, added: &[(u64, String)]) -> Added {
        let first = added.iter().take(MAX_PROBLEMS);
        let mut people: BTreeMap<u64, String> = first
            .map(|(line, identity)| (*line, mask(identity)))
            .collect();
        let mut add_names = || {
            let heading = self.column_like(Personal::Names)?;
            let table = self.table(files)?;
            let column = table.column(heading).ok()?;
            let mut rows = table.body().ok()?;
            let mut row = StringRecord::new();
            while let Some(line) = rows.next_row(&mut row).ok()? {
                if let Some((person, name)) = people.get_mut(&line).zip(row.get(column)) {
                    *person = format!("{name} {person}");
                }
            }
            Some(())
        };
        if !added.is_empty() {
            add_names();
        }
        Added {
            count: added.len() as u64,
            people: people.into_iter().collect(),
        }
    }

    /// Keeps the invalid lines for the page, and as a file.
    fn keep_problems(&mut self, files: &Files, problems: &Problems) -> Result<(), DeskError> {
        self.invalid_lines = problems.count() as u64;
        let listed = problems.gravest_first();
        let doubtful = problems.doubtful();
        // Nobody should confirm a line that the page does not show.
        let shown = listed
            .iter()
            .take(MAX_SHOWN_PROBLEMS)
            .map(|(line, _)| *line);
        let shown = shown.filter(|line| doubtful.contains(line));
        self.doubtful = shown.take(MAX_SHOWN).collect();
        let listed = listed.into_iter();
        self.problems = listed
            .map(|(line, what)| (*line, what.zh.clone(), what.en.clone()))
            .collect();
        files.remove(&[PROBLEMS]);
        if self.problems.is_empty() {
            return Ok(());
        }
        let path = files.path(PROBLEMS);
        let lines = List::problems_as_csv(&problems.bad_lines());
        folder::write(&path, &lines.map_err(|error| file_error(&path, &error))?)?;
        Ok(files.stamp(PROBLEMS, &self.inputs())?)
    }

    /// The invalid lines as a table for spreadsheet programs.
    fn problems_as_csv(bad_lines: &BadLines) -> std::io::Result<Vec<u8>> {
        let mut lines = CsvWriter::for_people(Vec::new())?;
        lines.row(["行 Line", "问题 Problem", "怎么办 What to do", "In English"])?;
        for bad in bad_lines.sorted() {
            let (what, remedy) = split_problem(&bad.zh);
            let line = bad.line.unwrap_or_default().to_string();
            lines.row([line.as_str(), what, remedy, &bad.en])?;
        }
        lines.finish()
    }
}

/// Splits a problem into what is wrong and what to do.
pub fn split_problem(problem: &str) -> (&str, &str) {
    let parts = problem
        .split_once('；')
        .or_else(|| problem.split_once("; "));
    parts.unwrap_or((problem, ""))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_problem_is_split_into_cause_and_remedy() {
        assert_eq!(
            split_problem("号码不对；请对照原件"),
            ("号码不对", "请对照原件")
        );
        assert_eq!(
            split_problem("a total; delete the line"),
            ("a total", "delete the line")
        );
        assert_eq!(split_problem("nothing else"), ("nothing else", ""));
    }
}
