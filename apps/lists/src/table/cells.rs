//! Lists every cell of a workbook, so that it can be compared with what another program shows.

use serde_json::{Value, json};

use super::{Reading, Table, TableError, open};
use crate::workbook::{self, Cell, Marks, Sheet};

/// The sheets with content. Null for a file that is read as text.
pub fn cells_as_json(bytes: &[u8], reading: Reading) -> Result<Value, TableError> {
    if !workbook::is_workbook(bytes) {
        return Table::from_bytes(bytes, None).map(|_| Value::Null);
    }
    let book = match open(bytes, reading) {
        Err(TableError::Empty) => return Ok(json!([])),
        other => other?.book,
    };
    let cell = |sheet: &Sheet, cell: &Cell| {
        json!({
            "row": cell.row,
            "column": cell.column,
            "text": book.text(cell),
            "is_hidden": sheet.hides_row(cell.row) || sheet.hides_column(cell.column),
            "is_struck": cell.marks.has(Marks::STRUCK),
            "is_date": cell.marks.has(Marks::DATE),
            "is_copy": cell.marks.has(Marks::CONTINUED),
            "is_asked": cell.marks.has(Marks::UNSEEN | Marks::UNCOMPUTED | Marks::UNFORMATTED),
        })
    };
    let sheets = book.sheets.iter().map(|sheet| {
        json!({
            "name": sheet.name,
            "is_hidden": sheet.is_hidden,
            "conditional": sheet.conditional,
            "cells": sheet.cells().iter().map(|it| cell(sheet, it)).collect::<Value>(),
        })
    });
    Ok(sheets.collect())
}
