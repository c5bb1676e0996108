//! Names the people of a list for the review of an issue or an order. The ledger has only their codes.

use std::collections::BTreeMap;

use cairn_office::lottery::public_list::Personal;
use cairn_office::table::{ListSource, Table};
use csv::StringRecord;
use maud::{Markup, html};

use crate::store::folder::Upload;
use crate::ui::messages::Messages;
use crate::ui::widgets::{untrusted, untrusted_str};

/// So many people are named.
pub const MAX_NAMED: usize = 20;

/// The file's name, and the first people if it has a column of names.
pub fn named(msg: Messages, list: &Upload) -> (String, Markup) {
    named_without(msg, &list.name, list.as_decided(), |_| false)
}

/// Like [`named`], without the lines that are left out.
pub fn named_without(
    msg: Messages,
    file: &str,
    list: ListSource,
    is_left_out: impl Fn(u64) -> bool,
) -> (String, Markup) {
    let names = names(list, MAX_NAMED + 1, |line| !is_left_out(line));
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

/// The people in these lines, which ascend, each by name and line. A name alone could mean several.
pub fn in_lines(msg: Messages, list: ListSource, lines: &[u64]) -> Vec<String> {
    let names =
        names(list, lines.len(), |line| lines.binary_search(&line).is_ok()).unwrap_or_default();
    let person = |line: &u64| match names.get(line) {
        Some(name) => msg.with_name(untrusted_str(name), msg.line_of_list(line)),
        None => msg.line_of_list(line),
    };
    lines.iter().map(person).collect()
}

/// The names in the first lines that are wanted. None if the list has no column of names.
fn names(
    list: ListSource,
    most: usize,
    is_wanted: impl Fn(u64) -> bool,
) -> Option<BTreeMap<u64, String>> {
    let table = Table::open(&list.unchecked(), None).ok()?;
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
