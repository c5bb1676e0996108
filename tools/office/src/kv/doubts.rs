//! Decides which rows of a register's list a person has to look at, beside those that any table finds damaged.

use cairn_ledger::spelling::entered::Flaw;
use csv::StringRecord;

use super::columns::Columns;
use crate::files::entered::{Cell, Instead};
use crate::files::spreadsheet::{corruption, corruption_of_text};
use crate::files::table::Rows;
use crate::files::totals::Nobody;

/// What the `row` that was read last seems to be, if it is about no name.
pub(super) fn nobody(rows: &Rows<'_>, row: &StringRecord, columns: &Columns) -> Option<Nobody> {
    let version = columns.listed_version.map(|at| columns.text(row, at));
    let is_listed = version.is_some_and(|version| version.parse::<u64>().is_ok());
    let name = rows.cell(row, columns.name);
    Nobody::of(row, columns.name, name).filter(|_| !is_listed || name.text.trim().is_empty())
}

/// Says what such a row is.
pub(super) fn described(nobody: Nobody) -> &'static str {
    match nobody {
        Nobody::Header => "this repeats the header",
        Nobody::Title => "this looks like the title of a section",
        Nobody::Total => "this looks like a total or a note",
    }
}

/// What a spreadsheet program seems to have done to the name or the value in the `row` that was read last.
pub(super) fn damage(rows: &Rows<'_>, row: &StringRecord, columns: &Columns) -> Option<String> {
    let is_checked = |at: usize| columns.marked(row, at).is_none();
    let name = Cell {
        text: columns.text(row, columns.name),
        ..rows.cell(row, columns.name)
    };
    if let Some(what) = damage_of_name(name).filter(|_| is_checked(columns.name)) {
        return Some(format!("the name: {what}"));
    }
    let mut values = columns.values.iter().filter(|(_, at)| is_checked(*at));
    values.find_map(|(heading, at)| {
        let what = corruption_of_text(columns.text(row, *at))?;
        Some(format!("the column \"{heading}\": {}", what.en))
    })
}

/// Unlike an identity, a name can be any word.
pub(super) fn damage_of_name(name: Cell<'_>) -> Option<String> {
    match Instead::of(name) {
        Some(Instead::Lost(Flaw::Date) | Instead::Like(Flaw::Date)) => Some(Flaw::Date.to_string()),
        _ => {
            let what = corruption_of_text(name.text).or_else(|| corruption(name.text));
            what.map(|what| what.en.to_owned())
        }
    }
}

/// What makes a name differ from one that looks the same, and that a reader would type.
pub(super) fn look_alike(name: &str) -> Option<String> {
    let found = name.chars().find_map(|character| {
        let what = match character {
            '\u{fe00}'..='\u{fe0f}' | '\u{e0100}'..='\u{e01ef}' => "a variation selector",
            '\u{ff01}'..='\u{ff5e}' => "a full-width form",
            '\u{300}'..='\u{36f}' => "an accent as a character of its own",
            _ if character.is_whitespace() && character != ' ' => "an unusual space",
            _ => return None,
        };
        Some(format!("{what} (U+{:04X})", u32::from(character)))
    });
    found.or_else(|| {
        name.contains("  ")
            .then(|| "two spaces in a row".to_owned())
    })
}
