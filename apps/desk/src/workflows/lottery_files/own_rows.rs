//! The lines of the office's own list behind the numbers that a draft names.

use std::collections::BTreeMap;
use std::path::Path;

use cairn_audit::lottery::state::Proven;
use cairn_lists::mask::mask;
use cairn_lists::table::Table;
use cairn_office::lottery::files::receipts::Lines;
use cairn_office::lottery::queries::public_list::Personal;
use csv::StringRecord;

use super::files::{Files, OPEN_RECEIPTS, RECEIPTS};
use super::kept_lists::RegisteredList;
use super::list::List;
use crate::desk::Desk;

/// What the office's list says about somebody.
pub struct OwnRow {
    /// The whole line, or the identity if the list no longer has it.
    pub line: String,
    /// The name and the masked identity, for a screen that others may see.
    pub person: String,
}

/// These rows by their serials. Nothing unless the office has registered these people, or compared their list.
pub fn own_rows(desk: &Desk, lottery: &Proven, serials: &[u64]) -> BTreeMap<u64, OwnRow> {
    let Ok(files) = Files::of(desk, &lottery.id) else {
        return BTreeMap::new();
    };
    let (list, files, receipts) = if files.has(RECEIPTS) {
        let registered = RegisteredList::read(&files);
        (
            registered.map(|registered| registered.list().clone()),
            files,
            RECEIPTS,
        )
    } else {
        (
            List::pending(&files.compared()),
            files.compared(),
            OPEN_RECEIPTS,
        )
    };
    let mut rows = identities(&files.path(receipts), lottery, serials).unwrap_or_default();
    if let Some(list) = list.filter(|_| !rows.is_empty()) {
        find_lines(&files, &list, lottery, &mut rows);
    }
    rows.into_values().collect()
}

/// Rows with their serials, by identity.
type Rows = BTreeMap<String, (u64, OwnRow)>;

fn identities(receipts: &Path, lottery: &Proven, serials: &[u64]) -> Option<Rows> {
    let mut receipts = Lines::open(receipts, &lottery.id).ok()?;
    let mut rows = Rows::new();
    while let Some(receipt) = receipts.next_receipt().ok()? {
        if serials.contains(&receipt.serial) {
            let row = OwnRow {
                line: receipt.identity.clone(),
                person: mask(&receipt.identity),
            };
            rows.insert(receipt.identity, (receipt.serial, row));
        }
    }
    Some(rows)
}

fn find_lines(files: &Files, list: &List, lottery: &Proven, rows: &mut Rows) -> Option<()> {
    let rule = lottery.identity_rule().ok()?;
    let applicants = list.applicants(files);
    let table = Table::read(&applicants.list.unchecked()).ok()?;
    let table = table.headed(&[&list.identity]);
    let column = table.column(&list.identity).ok()?;
    let name = list
        .column_like(Personal::Names)
        .and_then(|name| table.column(name).ok());
    let (mut lines, mut line) = (table.body().ok()?, StringRecord::new());
    while lines.next_row(&mut line).ok()?.is_some() {
        let identity = rule.spell(line.get(column).unwrap_or_default()).ok();
        if let Some((_, row)) = identity.and_then(|identity| rows.get_mut(&*identity)) {
            let cells: Vec<&str> = line.iter().filter(|cell| !cell.is_empty()).collect();
            row.line = cells.join(" · ");
            if let Some(name) = name.and_then(|at| line.get(at)) {
                row.person = format!("{name} {}", row.person);
            }
        }
    }
    Some(())
}
