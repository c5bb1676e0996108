//! Finds the codes of the people in a list, for the commands that take `--issued`.

use std::path::{Path, PathBuf};

use cairn_client::session;
use cairn_client::text::many;
use cairn_lists::problems::Problems;
use cairn_lists::table::ListSource;
use cairn_office::code::codes_file::List;
use cairn_office::code::people;
use clap::Args;

use crate::exit::Failure;
use crate::global::Global;
use crate::list::Workbook;
use crate::output;

/// The flags with which `--from` can name people instead of codes.
#[derive(Debug, Args)]
pub struct Issued {
    /// A file that cairn code issue --holders has written; can be repeated. --from then needs only identity
    /// numbers, and all of a person's codes in these files count
    #[arg(long, value_name = "FILE")]
    issued: Vec<PathBuf>,
    /// Column of --from with the identity numbers, if its name does not say so
    #[arg(long, value_name = "NAME", requires = "issued")]
    identity_column: Option<String>,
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
            let list = List::read_noting(&workbook.warning(from, List::headed), problems)?;
            return Ok(Found {
                list,
                not_found: None,
                remainder: None,
            });
        }
        let column = self.identity_column.as_deref().unwrap_or_default();
        let list = workbook.warning(from, |table| people::headed(table, column));
        let session = session::connect(&global.settings()?).await?;
        let matched =
            people::matched(&session, (&list, column), &self.issued, region, problems).await?;
        let lines = Vec::from_iter(matched.unknown.iter().map(|line| (*line, String::new())));
        let what = format!("no code of {region} in --issued");
        note_people(&list, &what, &lines);
        if matched.list.codes.is_empty() && problems.is_empty() {
            let from = from.display();
            return Err(Failure::failed(format!(
                "{from}: no code was found for anybody, so nothing was submitted"
            )));
        }
        Ok(Found {
            remainder: matched.remainder(),
            list: matched.list,
            not_found: Some(matched.unknown),
        })
    }
}

/// Names people of a list, each with a remark that may be empty. The lines ascend.
pub fn note_people(list: &ListSource, what: &str, people: &[(u64, String)]) {
    if people.is_empty() {
        return;
    }
    let names = people::names(list, &Vec::from_iter(people.iter().map(|(line, _)| *line)));
    let told = people.iter().map(|(line, remark)| {
        let name = names.get(line).map_or("", String::as_str);
        let parts = [&format!("line {line}"), name, remark];
        Vec::from_iter(parts.into_iter().filter(|it| !it.is_empty())).join(": ")
    });
    let (all, told) = (many(people.len() as u64, "line"), Vec::from_iter(told));
    output::note(format_args!(
        "note: {}: {all} with {what}\n  {}",
        list.path.display(),
        told.join("\n  ")
    ));
}
