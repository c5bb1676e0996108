//! The lines of the registrar's own list behind the numbers that a draft names.

use std::collections::BTreeMap;

use cairn_office::lottery::receipts::Lines;
use cairn_office::lottery::state::Proven;
use cairn_office::table::Table;
use csv::StringRecord;

use super::files::{Files, RECEIPTS};
use super::list::List;
use crate::desk::Desk;

/// The serials with their lines, or with their identities if the list no longer has them. Nothing if the
/// office did not register these people.
pub fn own_rows(desk: &Desk, lottery: &Proven, serials: &[u64]) -> Vec<(u64, String)> {
    let Ok(files) = Files::of(desk, &lottery.id) else {
        return Vec::new();
    };
    let mut rows = identities(&files, lottery, serials).unwrap_or_default();
    if !rows.is_empty() {
        find_lines(&files, lottery, &mut rows);
    }
    let mut rows: Vec<(u64, String)> = rows.into_values().collect();
    rows.sort();
    rows
}

/// The serial and the text of rows, by identity.
type Rows = BTreeMap<String, (u64, String)>;

fn identities(files: &Files, lottery: &Proven, serials: &[u64]) -> Option<Rows> {
    let mut receipts = Lines::open(&files.path(RECEIPTS), &lottery.id).ok()?;
    let mut rows = Rows::new();
    while let Some(receipt) = receipts.next_receipt().ok()? {
        if serials.contains(&receipt.serial) {
            rows.insert(receipt.identity.clone(), (receipt.serial, receipt.identity));
        }
    }
    Some(rows)
}

fn find_lines(files: &Files, lottery: &Proven, rows: &mut Rows) -> Option<()> {
    let (list, rule) = (List::read(files)?, lottery.identity_rule().ok()?);
    let applicants = list.applicants(files);
    let table = Table::read(&applicants.csv, applicants.encoding).ok()?;
    let table = table.headed(&[&list.identity]);
    let column = table.column(&list.identity).ok()?;
    let (mut lines, mut line) = (table.body().ok()?, StringRecord::new());
    while lines.next_row(&mut line).ok()?.is_some() {
        let identity = rule.spell(line.get(column).unwrap_or_default()).ok();
        if let Some((_, text)) = identity.and_then(|identity| rows.get_mut(&*identity)) {
            let cells: Vec<&str> = line.iter().filter(|cell| !cell.is_empty()).collect();
            *text = cells.join(" · ");
        }
    }
    Some(())
}
