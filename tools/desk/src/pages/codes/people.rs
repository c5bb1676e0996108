//! Names the people of a list for the review of an issue or an order. The ledger has only their codes.

use std::collections::BTreeMap;
use std::io;

use cairn_office::CsvWriter;
use cairn_office::code::codes_file::{List, Listed};
use cairn_office::lottery::public_list::Personal;
use cairn_office::table::{ListSource, Reading, Table};
use csv::StringRecord;
use maud::{Markup, html};

use crate::store::folder::Upload;
use crate::ui::messages::Messages;
use crate::ui::widgets::{fact, untrusted, untrusted_str};

/// So many people are named.
pub const MAX_NAMED: usize = 20;

/// The file's name, and the first people if it has a column of names.
pub fn named(msg: Messages, list: &Upload) -> (String, Markup) {
    named_among(msg, &list.name, list.as_decided(), |_| true)
}

/// Like [`named`], for some lines.
pub fn named_among(
    msg: Messages,
    file: &str,
    list: ListSource,
    is_wanted: impl Fn(u64) -> bool,
) -> (String, Markup) {
    let names = names(list, MAX_NAMED + 1, is_wanted);
    let mut names = Vec::from_iter(names.unwrap_or_default().into_values());
    if let Some(further) = names.get_mut(MAX_NAMED) {
        "…".clone_into(further);
    }
    let fact = html! {
        (untrusted(file))
        @if !names.is_empty() && !file.is_empty() { br; }
        (untrusted(&names.join(&msg.comma())))
    };
    (msg.people_list(), fact)
}

/// Warns of the damaged lines that the clerk has confirmed. `headed` finds the header.
pub fn confirmed(
    msg: Messages,
    list: &ListSource,
    headed: impl FnOnce(Table) -> Table,
) -> Option<(String, Markup)> {
    if list.reading == Reading::default() {
        return None;
    }
    let told = headed(Table::open(list, None).ok()?).confirmed()?;
    let lines = html! { @for line in told.told(msg.0).lines() { strong.red { (untrusted(line.trim())) } br; } };
    Some((msg.remarks(), fact("confirmed_lines", "", &lines)))
}

/// The people in these lines, which ascend.
pub fn in_lines(msg: Messages, list: ListSource, lines: &[u64]) -> Vec<String> {
    let names = names_in(list, lines);
    let name = |line: &u64| names.get(line).map_or("", String::as_str);
    lines
        .iter()
        .map(|line| person(msg, *line, name(line)))
        .collect()
}

/// The first of so many people, by their lines.
pub fn listed(msg: Messages, names: &BTreeMap<u64, String>, all: usize) -> String {
    let mut people = Vec::from_iter(names.iter().map(|(line, name)| person(msg, *line, name)));
    people.extend((all > names.len()).then(|| "…".to_owned()));
    people.join(&msg.comma())
}

/// A name alone could mean several people.
fn person(msg: Messages, line: u64, name: &str) -> String {
    match name {
        "" => msg.line_of_list(line),
        name => msg.with_name(untrusted_str(name), msg.line_of_list(line)),
    }
}

/// The names in these lines, which ascend.
pub fn names_in(list: ListSource, lines: &[u64]) -> BTreeMap<u64, String> {
    if lines.is_empty() {
        return BTreeMap::new();
    }
    names(list, lines.len(), |line| lines.binary_search(&line).is_ok()).unwrap_or_default()
}

/// A list that can be chosen again for an order or a renewal. Each of the `rows`, which ascend, has a code with its
/// line and name, and the values of further `columns`.
pub fn file(
    list: ListSource,
    columns: &[&str],
    rows: &[(Listed, Vec<String>)],
) -> io::Result<Vec<u8>> {
    let names = names_in(list, &Vec::from_iter(rows.iter().map(|(it, _)| it.line)));
    let mut out = CsvWriter::for_people(Vec::new())?;
    out.row([&["code", "list_line"], columns, &["name"]].concat())?;
    for (listed, values) in rows {
        out.push(&hex::encode(listed.code));
        out.push(&listed.line.to_string());
        let name = names.get(&listed.line).map_or("", String::as_str);
        out.row(values.iter().map(String::as_str).chain([name]))?;
    }
    out.finish()
}

/// The names in the first lines that are wanted. None if the list has no column of names.
fn names(
    list: ListSource,
    most: usize,
    is_wanted: impl Fn(u64) -> bool,
) -> Option<BTreeMap<u64, String>> {
    let table = List::headed(Table::open(&list.unchecked(), None).ok()?);
    let is_names = |column: &String| Personal::of_column(column) == Some(Personal::Names);
    let column = table.header().iter().position(is_names)?;
    let (mut rows, mut row, mut names) = (table.body().ok()?, StringRecord::new(), BTreeMap::new());
    while names.len() < most
        && let Some(line) = rows.next_row(&mut row).ok()?
    {
        let name = row.get(column).filter(|_| is_wanted(line));
        names.extend(name.map(|name| (line, name.to_owned())));
    }
    Some(names)
}
