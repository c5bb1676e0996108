//! Names the people of a list for the review of an issue or an order. The ledger has only their codes.

use cairn_office::lottery::public_list::Personal;
use cairn_office::table::Table;
use csv::StringRecord;
use maud::{Markup, html};

use crate::store::folder::Upload;
use crate::ui::messages::Messages;
use crate::ui::widgets::untrusted;

/// So many people are named.
const MAX_NAMED: usize = 20;

/// The file's name, and the first people if it has a column of names.
pub fn named(msg: Messages, list: &Upload) -> (String, Markup) {
    let mut names = names(list).unwrap_or_default();
    if let Some(further) = names.get_mut(MAX_NAMED) {
        "…".clone_into(further);
    }
    let fact = html! {
        (untrusted(&list.name))
        @if !names.is_empty() { br; (untrusted(&names.join(&msg.comma()))) }
    };
    (msg.people_list(), fact)
}

fn names(list: &Upload) -> Option<Vec<String>> {
    let table = Table::open(&list.as_decided().unchecked(), None).ok()?;
    let is_names = |column: &String| Personal::of_column(column) == Some(Personal::Names);
    let column = table.header().iter().position(is_names)?;
    let (mut lines, mut line, mut names) = (table.body().ok()?, StringRecord::new(), Vec::new());
    while names.len() <= MAX_NAMED && lines.next_row(&mut line).ok()?.is_some() {
        names.extend(line.get(column).map(str::to_owned));
    }
    Some(names)
}
