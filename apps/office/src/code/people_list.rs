//! Reads a list of people for an issue, an order, a renewal or a check-in. It may have codes, identities, or both.
//!
//! The file is read once, so it may be a pipe. A list is returned only after its [`list_checks`](super::list_checks).

use std::collections::hash_map::Entry;
use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};

use cairn_client::failure::Failure;
use cairn_client::session::Session;
use cairn_client::text::many;
use cairn_lists::entered;
use cairn_lists::mask::mask;
use cairn_lists::problems::Problems;
use cairn_lists::table::{ListSource, Table, TableError};
use csv::StringRecord;

use super::codes_file::{self, CODE, List, Person};
use super::list_checks::{
    Conflict, Counted, Decisions, IssueRecord, ListError, Names, People, Question, Results,
    name_columns, name_in,
};
use super::people::find;

/// A list, and how it is read.
#[derive(Debug, Clone, Copy)]
pub struct PeopleList<'a> {
    /// The file.
    pub source: &'a ListSource,
    /// The heading of its column of identities. Empty: the column is found by its heading.
    pub column: &'a str,
    /// What a person has decided about it.
    pub decisions: &'a Decisions,
}

/// The people of a list for an issue.
#[derive(Debug, Default)]
pub struct Holders {
    /// The people whose result counts, or all if the list has no results.
    pub people: Vec<Person>,
    /// Their names.
    pub names: Names,
    /// The lines of the others.
    pub uncounted: BTreeSet<u64>,
}

/// The codes of a list for an order or a renewal.
#[derive(Debug)]
pub struct Matched {
    /// In the order of their lines. A line can have several.
    pub list: List,
    /// How many of them the list itself does not have.
    pub found: usize,
    /// The lines of the people for whom there is no code.
    pub unknown: Vec<u64>,
    /// The lines of the people whose result does not count.
    pub uncounted: BTreeSet<u64>,
    /// The confirmed lines whose name is not that of the code's holder.
    pub misnamed: Vec<Conflict>,
}

impl Matched {
    /// Says how many people have no code. None if everybody has one.
    pub fn remainder(&self) -> Option<String> {
        (!self.unknown.is_empty()).then(|| {
            format!(
                "{}: no code was found for {}; check the identity numbers, add the files of other issues, \
                 or ask the offices that may have issued the codes",
                self.list.file.display(),
                many(self.unknown.len() as u64, "line")
            )
        })
    }
}

/// The identities in a list. A person may be listed twice, as for two samples.
#[derive(Default)]
struct Identities {
    /// Each person once, with the first line.
    people: Vec<Person>,
    /// For each further row of a person, the line of the first one.
    first_lines: HashMap<u64, u64>,
}

impl PeopleList<'_> {
    /// The people who are to get codes. Invalid lines and duplicates fail. The caller compares the names once it has
    /// found who has a code already.
    pub fn holders(self) -> Result<Holders, ListError> {
        let table = codes_file::table(self.source, self.column)?;
        let mut people = codes_file::holders_in(&self.source.path, &table, self.column)?;
        let first_lines = HashMap::new();
        let rows = self.rows(&table, self.column, &first_lines)?;
        let uncounted = self.uncounted(&rows)?;
        people.retain(|(line, _)| !uncounted.contains(line));
        Ok(Holders {
            people,
            names: Names::read(&rows).map_err(|error| self.failure(error))?,
            uncounted,
        })
    }

    /// The codes in the list's column `code`. Invalid lines are added to the problems.
    pub fn codes(self, problems: &mut Problems) -> Result<Matched, ListError> {
        let file = self.source.path.clone();
        let table = codes_file::table(self.source, CODE)?;
        let mut codes = codes_file::listed(&file, &table, problems)?;
        let uncounted = self.uncounted(&self.rows(&table, CODE, &HashMap::new())?)?;
        codes.retain(|listed| !uncounted.contains(&listed.line));
        Ok(Matched {
            list: List { file, codes },
            found: 0,
            unknown: Vec::new(),
            misnamed: Vec::new(),
            uncounted,
        })
    }

    /// The codes in the list, and all that its people have in the `region` according to the `issues`. Invalid lines
    /// are added to the problems.
    pub async fn matched(
        self,
        session: &Session,
        issues: &[IssueRecord],
        region: &str,
        problems: &mut Problems,
    ) -> Result<Matched, ListError> {
        let file = self.source.path.clone();
        let table = headed(codes_file::table(self.source, CODE)?, self.column);
        let column = identity_column(&table, self.column);
        let (main, mut codes, mut identities) = if has_codes(&table, column.is_some()) {
            // The codes say who is meant, so an identity that cannot be read stops nothing.
            let read = |column: String| identities(&table, &column, &mut Problems::default()).ok();
            let identities = Identities {
                first_lines: HashMap::new(),
                ..column.and_then(read).unwrap_or_default()
            };
            let codes = codes_file::listed(&file, &table, problems)?;
            (CODE.to_owned(), codes, identities)
        } else {
            let column = column.ok_or_else(|| codes_file::unclear_identities(&file, &table))?;
            let identities =
                identities(&table, &column, problems).map_err(|error| self.failure(error))?;
            if identities.people.is_empty() && problems.is_empty() {
                return Err(codes_file::nothing_in(&file, &column).into());
            }
            (column, Vec::new(), identities)
        };
        let rows = self.rows(&table, &main, &identities.first_lines)?;
        let uncounted = self.uncounted(&rows)?;
        let names = Names::read(&rows).map_err(|error| self.failure(error))?;
        drop(table);
        codes.retain(|listed| !uncounted.contains(&listed.line));
        identities
            .people
            .retain(|(line, _)| !uncounted.contains(line));

        let known = HashSet::<[u8; 32]>::from_iter(codes.iter().map(|listed| listed.code));
        let mut held = find(session, issues, &identities.people).await?;
        held.retain(|code| code.state.region == region && !known.contains(&code.listed.code));
        codes.extend(held.iter().map(|code| code.listed));
        codes.sort_by_key(|listed| listed.line);
        let conflicts = names.conflicts(&codes, issues, &BTreeSet::new())?;
        let (misnamed, conflicts): (Vec<_>, Vec<_>) = conflicts
            .into_iter()
            .partition(|conflict| self.decisions.confirmed_names.contains(&conflict.line));
        if !conflicts.is_empty() {
            return Err(ListError::Undecided(file, Question::Names(conflicts)));
        }
        let lines = BTreeSet::from_iter(codes.iter().map(|listed| listed.line));
        let unknown = identities.people.iter().map(|(line, _)| *line);
        Ok(Matched {
            unknown: unknown.filter(|line| !lines.contains(line)).collect(),
            found: held.len(),
            misnamed,
            list: List { file, codes },
            uncounted,
        })
    }

    fn rows<'t>(
        self,
        table: &'t Table,
        main: &str,
        first_lines: &'t HashMap<u64, u64>,
    ) -> Result<People<'t>, Failure> {
        Ok(People {
            table,
            main: table.column(main).map_err(|error| self.failure(error))?,
            first_lines,
        })
    }

    fn uncounted(self, rows: &People<'_>) -> Result<BTreeSet<u64>, ListError> {
        let results = Results::read(rows).map_err(|error| self.failure(error))?;
        if results.groups.is_empty() && matches!(self.decisions.results, Counted::Only(_)) {
            let message = format!(
                "{}: no column looks like test results, so nothing was submitted; give that column the heading \
                 \"result\"",
                self.source.path.display()
            );
            return Err(Failure::usage(message).into());
        }
        let uncounted = results.uncounted(&self.decisions.results);
        uncounted.ok_or_else(|| {
            ListError::Undecided(self.source.path.clone(), Question::Results(results))
        })
    }

    fn failure(self, error: TableError) -> Failure {
        error.failure(&self.source.path)
    }
}

/// The table below the row that names its codes, or else its identities. `column` names those, unless it is empty.
pub fn headed(table: Table, column: &str) -> Table {
    let table = List::headed(table);
    match identity_column(&table, column).filter(|_| !has_codes(&table, true)) {
        Some(column) => table.headed(&[&column]),
        None => table,
    }
}

/// Whether a table has a column of health codes. Beside identities, a column `code` without any health code is
/// something else, such as the numbers of samples.
fn has_codes(table: &Table, has_identities: bool) -> bool {
    let has_a_code = || -> Result<bool, TableError> {
        let column = table.column(CODE)?;
        let mut rows = table.body_noting(column, &mut Problems::default())?;
        let mut row = StringRecord::new();
        while rows.next_row(&mut row)?.is_some() {
            if codes_file::code(rows.cell(&row, column)).is_ok() {
                return Ok(true);
            }
        }
        Ok(false)
    };
    // Reading the codes then says what is wrong with the table.
    table.has(CODE) && (!has_identities || has_a_code().unwrap_or(true))
}

fn identity_column(table: &Table, column: &str) -> Option<String> {
    match column {
        "" => codes_file::heading_of_identities(table),
        column => Some(column.to_owned()),
    }
}

fn identities(
    table: &Table,
    column: &str,
    problems: &mut Problems,
) -> Result<Identities, TableError> {
    let mut found = Identities::default();
    let mut lines = HashMap::new();
    let take = |line, number: String, _: &mut Problems| match lines.entry(number) {
        Entry::Occupied(first) => {
            found.first_lines.insert(line, *first.get());
        }
        Entry::Vacant(new) => {
            found.people.push((line, new.key().clone()));
            new.insert(line);
        }
    };
    codes_file::each(table, column, problems, entered::holder, take)?;
    Ok(found)
}

/// Each person of a list that has passed its checks before, with the first line.
pub fn people_in(list: &ListSource, column: &str) -> Result<Vec<Person>, Failure> {
    let table = headed(codes_file::table(list, CODE)?, column);
    let Some(column) = identity_column(&table, column) else {
        return Ok(Vec::new());
    };
    let found = identities(&table, &column, &mut Problems::default());
    Ok(found.map_err(|error| error.failure(&list.path))?.people)
}

/// The names in these lines of a list, which ascend. Empty if it has no column of names, or cannot be read again.
pub fn names(list: &ListSource, lines: &[u64]) -> BTreeMap<u64, String> {
    cells(list, lines, false).unwrap_or_default()
}

/// Like [`names`], each with its masked identity, for pages on which no list is at hand.
pub fn described(list: &ListSource, lines: &[u64]) -> BTreeMap<u64, String> {
    cells(list, lines, true).unwrap_or_default()
}

fn cells(list: &ListSource, lines: &[u64], with_identity: bool) -> Option<BTreeMap<u64, String>> {
    let last = *lines.last()?;
    let table = headed(Table::read(&list.clone().unchecked()).ok()?, "");
    let names = name_columns(&table);
    let identity = identity_column(&table, "").filter(|_| with_identity);
    let identity = identity.and_then(|column| table.column(&column).ok());
    if names.is_empty() && identity.is_none() {
        return None;
    }
    let mut rows = table.body().ok()?;
    let mut row = StringRecord::new();
    let mut found = BTreeMap::new();
    while let Some(line) = rows.next_row(&mut row).ok()?.filter(|line| *line <= last) {
        if lines.binary_search(&line).is_ok() {
            let number = identity.and_then(|at| row.get(at)).unwrap_or_default();
            let text = format!("{} {}", name_in(&row, &names), mask(number));
            found.insert(line, text.trim().to_owned());
        }
    }
    Some(found)
}
