//! Reads the lists of people that `cairn code` takes, and finds their codes with `--issued`.

use std::path::{Path, PathBuf};

use cairn_client::remedy::Remedy;
use cairn_client::session;
use cairn_client::text::many;
use cairn_lists::problems::Problems;
use cairn_lists::table::ListSource;
use cairn_office::code::codes_file::List;
use cairn_office::code::list_checks::{Counted, Decisions, IssueRecord};
use cairn_office::code::people_list::{self, PeopleList};
use clap::Args;

use crate::exit::Failure;
use crate::global::Global;
use crate::list::Workbook;
use crate::output;
use crate::remedies;

/// The flags that say which test results of a list count.
#[derive(Debug, Args)]
pub struct ResultFlags {
    /// If the list has a column of test results, include only the people with this result. Can be repeated
    #[arg(long, value_name = "TEXT")]
    result: Vec<String>,
    /// If the list has a column of test results, include everyone regardless of the result
    #[arg(long, conflicts_with = "result")]
    any_result: bool,
}

impl ResultFlags {
    /// The decisions about a list, with these confirmed lines.
    pub fn decisions(&self, confirmed_names: &[u64]) -> Decisions {
        let results = if self.any_result {
            Counted::All
        } else if self.result.is_empty() {
            Counted::Undecided
        } else {
            Counted::Only(self.result.clone())
        };
        Decisions {
            results,
            confirmed_names: confirmed_names.iter().copied().collect(),
        }
    }

    /// Reads the column "code" of a list. Invalid lines are added to the problems.
    pub fn codes(&self, source: &ListSource, problems: &mut Problems) -> Result<List, Failure> {
        let list = PeopleList {
            source,
            column: "",
            decisions: &self.decisions(&[]),
        };
        let matched = list.codes(problems)?;
        note_uncounted(source, matched.uncounted.len());
        Ok(matched.list)
    }
}

/// The flags with which `--from` can name people instead of codes.
#[derive(Debug, Args)]
pub struct Issued {
    /// A file written by cairn code issue --holders. Can be repeated. --from then needs only identity
    /// numbers, and the command uses all health codes that a person has in these files
    #[arg(long, value_name = "FILE")]
    issued: Vec<PathBuf>,
    /// The column of --from that contains the identity numbers, if the command does not recognise the heading
    #[arg(long, value_name = "NAME", requires = "issued")]
    identity_column: Option<String>,
    /// Comma-separated line numbers in --from whose identity number is correct, even though the health code
    /// was issued to a different name
    #[arg(long, value_name = "LINES", value_delimiter = ',', requires = "issued")]
    confirm_names: Vec<u64>,
    #[command(flatten)]
    results: ResultFlags,
}

/// The codes of a list.
pub struct Found {
    /// The codes.
    pub list: List,
    /// The lines of the people for whom there is none. None without `--issued`.
    pub not_found: Option<Vec<u64>>,
    /// What is left to do for those people.
    pub remainder: Option<String>,
}

impl Issued {
    /// Reads the list, and connects if it has to find people. Invalid lines are added to the problems.
    pub async fn codes(
        &self,
        global: &Global,
        (from, workbook): (&Path, &Workbook),
        region: &str,
        problems: &mut Problems,
    ) -> Result<Found, Failure> {
        if self.issued.is_empty() {
            let source = workbook.warning(from, List::headed);
            return Ok(Found {
                list: self.results.codes(&source, problems)?,
                not_found: None,
                remainder: None,
            });
        }
        let column = self.identity_column.as_deref().unwrap_or_default();
        let source = workbook.warning(from, |table| people_list::headed(table, column));
        let list = PeopleList {
            source: &source,
            column,
            decisions: &self.results.decisions(&self.confirm_names),
        };
        let issues = Vec::from_iter(self.issued.iter().cloned().map(IssueRecord::from));
        let session = session::connect(&global.settings()?).await?;
        let matched = list.matched(&session, &issues, region, problems).await?;
        note_uncounted(&source, matched.uncounted.len());
        let lines = Vec::from_iter(matched.unknown.iter().map(|line| (*line, String::new())));
        let what = format!("no code of {region} in --issued");
        // Somebody has to look after each of these people, so all are named.
        note_people(&source, &what, &lines, lines.len());
        if matched.list.codes.is_empty() && problems.is_empty() {
            let from = from.display();
            return Err(Failure::failed(format!(
                "{from}: no code was found for anybody, so nothing was submitted"
            )));
        }
        Ok(Found {
            remainder: matched.remainder().map(|text| {
                format!(
                    "{text}; {}",
                    remedies::advice(&Remedy::SpecifyEarlierIssues)
                )
            }),
            list: matched.list,
            not_found: Some(matched.unknown),
        })
    }
}

/// Reports how many lines of a list `--result` has omitted, even with `--quiet`, because the result does not show them.
pub fn note_uncounted(list: &ListSource, lines: usize) {
    if lines > 0 {
        output::note(format_args!(
            "note: {}: omitted {} with another result",
            list.path.display(),
            many(lines as u64, "line")
        ));
    }
}

/// Counts people of a list, and names up to `max_named` of them, each with a remark that may be empty. The lines ascend.
pub fn note_people(list: &ListSource, what: &str, people: &[(u64, String)], max_named: usize) {
    if people.is_empty() {
        return;
    }
    let named = &people[..people.len().min(max_named)];
    let names = people_list::names(list, &Vec::from_iter(named.iter().map(|(line, _)| *line)));
    let mut lines = Vec::from_iter(named.iter().map(|(line, remark)| {
        let name = names.get(line).map_or("", String::as_str);
        let parts = [&format!("line {line}"), name, remark];
        Vec::from_iter(parts.into_iter().filter(|part| !part.is_empty())).join(": ")
    }));
    if people.len() > named.len() {
        let more = people.len() - named.len();
        lines.push(format!("and {more} more; -o json lists all lines"));
    }
    output::note(format_args!(
        "note: {}: {} with {what}\n  {}",
        list.path.display(),
        many(people.len() as u64, "line"),
        lines.join("\n  ")
    ));
}
