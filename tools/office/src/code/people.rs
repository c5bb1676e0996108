//! Finds people's codes among those that an office has issued, by the numbers of their documents.
//!
//! A file of codes has no whole numbers. Its masked numbers and check letters select a few candidates, and the proven
//! commitment of each one decides. Nodes are asked only for codes, so no identity leaves this computer.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::path::{Path, PathBuf};

use cairn_client::failure::Failure;
use cairn_client::session::Session;
use cairn_ledger::code::is_holder;
use cairn_proto::v1;
use csv::StringRecord;

use super::codes_file::{self, CODE, IDENTITY_CHECK, List, Listed, SALT, identity_check};
use super::states;
use crate::files::problems::Problems;
use crate::files::spreadsheet::unmarked;
use crate::files::table::{ListSource, Table, TableError};
use crate::files::{beside, entered};
use crate::print::mask::{Personal, mask};

/// A code that somebody has.
#[derive(Debug, Clone)]
pub struct Held {
    /// The code, with the line that the person was asked for with.
    pub listed: Listed,
    /// Its proven state.
    pub state: v1::CodeState,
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
}

/// A line, and the normalised number in it.
type Person = (u64, String);

/// A code whose file does not rule these people out. They are given by their indexes.
struct Candidate<'a> {
    code: [u8; 32],
    salt: [u8; 32],
    people: &'a [usize],
}

/// The codes in the `files` that belong to these people, in any region, in the order of their lines.
pub async fn find(
    session: &Session,
    files: &[PathBuf],
    people: &[Person],
) -> Result<Vec<Held>, Failure> {
    find_others(session, files, people, HashSet::new()).await
}

/// Like [`find`], without the `known` codes.
async fn find_others(
    session: &Session,
    files: &[PathBuf],
    people: &[Person],
    mut known: HashSet<[u8; 32]>,
) -> Result<Vec<Held>, Failure> {
    if people.is_empty() {
        return Ok(Vec::new());
    }
    let index = Index::of(people);
    let mut candidates = Vec::new();
    for file in files {
        candidates.extend(index.candidates(file)?);
    }
    candidates.retain(|it| known.insert(it.code));
    let codes = Vec::from_iter(candidates.iter().map(|it| it.code));
    let states = states::proven(session, &codes, 0).await?;
    let held = candidates
        .into_iter()
        .zip(states)
        .filter_map(|(it, state)| {
            let (state, code) = (state?, it.code);
            let mut possible = it.people.iter().map(|at| &people[*at]);
            let (line, _) =
                possible.find(|(_, number)| is_holder(&state.holder, &it.salt, number))?;
            let listed = Listed { code, line: *line };
            Some(Held { listed, state })
        });
    let mut held = Vec::from_iter(held);
    held.sort_by_key(|it| it.listed.line);
    Ok(held)
}

/// People by what a file of codes says about them. Files of earlier releases say less, so more codes are looked up.
struct Index(HashMap<String, Vec<usize>>);

impl Index {
    fn of(people: &[Person]) -> Index {
        let mut index = HashMap::<String, Vec<usize>>::new();
        for (at, (_, number)) in people.iter().enumerate() {
            let masked = beside::masked(number);
            let checked = masked.clone() + &identity_check(number);
            for key in [checked, masked, String::new()] {
                index.entry(key).or_default().push(at);
            }
        }
        Index(index)
    }

    fn candidates(&self, file: &Path) -> Result<Vec<Candidate<'_>>, Failure> {
        let failed = |error: TableError| error.failure(file);
        let table = codes_file::table(&ListSource::named(file).unchecked(), CODE)?.of_any_length();
        let code = table.column(CODE).map_err(failed)?;
        let [masked, check] = [beside::COLUMNS[1], IDENTITY_CHECK].map(|it| table.column(it).ok());
        // Such codes are bound to nobody.
        if masked.is_none() && !table.has(SALT) {
            return Ok(Vec::new());
        }
        let salt = table.column(SALT).map_err(failed)?;
        let (mut rows, mut row) = (table.body().map_err(failed)?, StringRecord::new());
        let (mut found, mut key, mut problems) = (Vec::new(), String::new(), Problems::default());
        while let Some(line) = rows.next_row(&mut row).map_err(failed)? {
            let field = |at: Option<usize>| at.and_then(|at| row.get(at)).unwrap_or_default();
            unmarked(field(masked)).clone_into(&mut key);
            key.push_str(field(check.filter(|_| !key.is_empty())));
            let Some(people) = self.0.get(&key) else {
                continue;
            };
            let read = |name, at| codes_file::hex_32(name, field(Some(at)));
            match (read(CODE, code), read(SALT, salt)) {
                (Ok(code), Ok(salt)) => found.push(Candidate { code, salt, people }),
                (Err(what), _) | (_, Err(what)) => problems.tell(line, || what),
            }
        }
        match problems.is_empty() {
            true => Ok(found),
            false => Err(problems.into_failure(file)),
        }
    }
}

/// The table below the row that names its codes, or else its identities. `column` names those, unless it is empty.
pub fn headed(table: Table, column: &str) -> Table {
    let table = List::headed(table);
    match identities(&table, column).filter(|_| !table.has(CODE)) {
        Some(column) => table.headed(&[&column]),
        None => table,
    }
}

fn identities(table: &Table, column: &str) -> Option<String> {
    match column {
        "" => codes_file::heading_of_identities(table),
        column => Some(column.to_owned()),
    }
}

/// The codes in a list, and all that its people have in the `region` according to the `files`. Invalid lines are added
/// to the problems. A person may be listed twice, as for two samples.
pub async fn matched(
    session: &Session,
    (list, column): (&ListSource, &str),
    files: &[PathBuf],
    region: &str,
    problems: &mut Problems,
) -> Result<Matched, Failure> {
    let path = &list.path;
    let table = headed(codes_file::table(list, CODE)?, column);
    let (mut codes, people) = match (table.has(CODE), identities(&table, column)) {
        (true, column) => {
            // The codes say who is meant, so an identity that cannot be read stops nothing.
            let read = |it: String| numbers(&table, &it, &mut Problems::default()).ok();
            let people = column.and_then(read).unwrap_or_default();
            (codes_file::listed(path, &table, problems)?, people)
        }
        (false, Some(column)) => {
            let people = numbers(&table, &column, problems).map_err(|error| error.failure(path))?;
            if people.is_empty() && problems.is_empty() {
                return Err(codes_file::nothing_in(path, &column));
            }
            (Vec::new(), people)
        }
        (false, None) => return Err(codes_file::unclear_identities(path, &table)),
    };
    let known = codes.iter().map(|it| it.code).collect();
    let mut held = find_others(session, files, &people, known).await?;
    held.retain(|it| it.state.region == region);
    codes.extend(held.iter().map(|it| it.listed));
    codes.sort_by_key(|it| it.line);
    let lines = BTreeSet::from_iter(codes.iter().map(|it| it.line));
    let unknown = people.iter().map(|(line, _)| *line);
    Ok(Matched {
        unknown: unknown.filter(|line| !lines.contains(line)).collect(),
        found: held.len(),
        list: List {
            file: path.clone(),
            codes,
        },
    })
}

/// Each person of a list once, with the first line.
fn numbers(
    table: &Table,
    column: &str,
    problems: &mut Problems,
) -> Result<Vec<Person>, TableError> {
    let (mut people, mut seen) = (Vec::new(), HashSet::new());
    codes_file::each(
        table,
        column,
        problems,
        entered::holder,
        |line, number, _| {
            if seen.insert(number.clone()) {
                people.push((line, number));
            }
        },
    )?;
    Ok(people)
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
    let table = headed(Table::open(&list.clone().unchecked(), None).ok()?, "");
    let is_names = |column: &String| Personal::of_column(column) == Some(Personal::Names);
    let name = table.header().iter().position(is_names);
    let identity = identities(&table, "").filter(|_| with_identity);
    let identity = identity.and_then(|it| table.column(&it).ok());
    name.or(identity)?;
    let (mut rows, mut row, mut found) = (table.body().ok()?, StringRecord::new(), BTreeMap::new());
    while let Some(line) = rows.next_row(&mut row).ok()?.filter(|line| *line <= last) {
        if lines.binary_search(&line).is_ok() {
            let field = |at: Option<usize>| at.and_then(|at| row.get(at)).unwrap_or_default();
            let text = format!("{} {}", field(name).trim(), mask(field(identity)));
            found.insert(line, text.trim().to_owned());
        }
    }
    Some(found)
}
