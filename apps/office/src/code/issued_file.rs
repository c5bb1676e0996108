//! Searches a file of issued codes for the rows that may belong to some people.
//!
//! The masked number and the check letters of a row only make the search quick. They rule a person out only if they
//! have the form in which Cairn writes them, so a cell that somebody has edited hides no code.

use std::collections::HashMap;
use std::path::Path;

use cairn_client::failure::Failure;
use cairn_client::language::Bilingual;
use cairn_ledger::apps::spelling::plain;
use cairn_lists::problems::Problems;
use cairn_lists::spreadsheet::unmarked;
use cairn_lists::table::{ListSource, TableError};
use csv::StringRecord;

use super::codes_file::{self, CODE, IDENTITY_CHECK, Person, SALT, hex_32, identity_check};
use crate::files::beside;

/// The most rows that are kept although they seem to be nobody's. One request proves as many codes.
pub(super) const MAX_OTHER_ROWS: usize = 1_000;
/// The length of a code or a salt in hex.
const HEX_DIGITS: usize = 64;

/// A row of a file of issued codes.
pub(super) struct Row<'a> {
    pub file: &'a Path,
    pub line: u64,
    pub code: [u8; 32],
    /// None if the file has no salts.
    pub salt: Option<[u8; 32]>,
    /// The indexes of the people whom the row does not rule out.
    pub people: &'a [usize],
    /// The holder's line in the list of that issue. None unless the row has all columns in their usual form.
    pub list_line: Option<u64>,
}

/// The rows of some files.
#[derive(Default)]
pub(super) struct Rows<'a> {
    /// The rows that may belong to one of the people.
    pub candidates: Vec<Row<'a>>,
    /// The first rows that rule all of the people out. At most one more than [`MAX_OTHER_ROWS`].
    pub others: Vec<Row<'a>>,
    /// The first rows of the files without salts. The codes of such a file should be bound to nobody.
    pub unsalted: Vec<Row<'a>>,
    /// The number of rows in each file, by the file's first code. A copy of a file has the same first code.
    pub lengths: HashMap<[u8; 32], u64>,
}

/// People by what a file of codes says about them. Files of earlier releases say less, so more codes are looked up.
pub(super) struct Index(HashMap<String, Vec<usize>>);

impl Index {
    pub(crate) fn of(people: &[Person]) -> Index {
        let mut index = HashMap::<String, Vec<usize>>::new();
        for (at, (_, number)) in people.iter().enumerate() {
            let masked = beside::masked(number).to_ascii_uppercase();
            let checked = masked.clone() + &identity_check(number);
            for key in [checked, masked, String::new()] {
                index.entry(key).or_default().push(at);
            }
        }
        Index(index)
    }

    /// Adds the rows of a file. Fails with the lines that may belong to one of the people and cannot be read.
    pub(crate) fn read<'a>(&'a self, file: &'a Path, found: &mut Rows<'a>) -> Result<(), Failure> {
        let failed = |error: TableError| error.failure(file);
        let table = codes_file::issued_table(&ListSource::from(file).unchecked())?;
        let code_column = table.column(CODE).map_err(failed)?;
        let [line_column, masked_column] = beside::COLUMNS.map(|name| table.column(name).ok());
        let check_column = table.column(IDENTITY_CHECK).ok();
        let has_holders = masked_column.is_some() || table.has(SALT);
        let salt_column = has_holders.then(|| table.column(SALT));
        let salt_column = salt_column.transpose().map_err(failed)?;

        let mut rows = table.body().map_err(failed)?;
        let mut record = StringRecord::new();
        let mut problems = Problems::default();
        let max_unsalted = found.unsalted.len() + MAX_OTHER_ROWS;
        let mut length = 0;
        let mut first_code = None;
        while let Some(line) = rows.next_row(&mut record).map_err(failed)? {
            length += 1;
            let field =
                |column: Option<usize>| column.and_then(|at| record.get(at)).unwrap_or_default();
            first_code = first_code.or_else(|| hex_32(CODE, field(Some(code_column))).ok());
            let masked = masked_number(field(masked_column));
            let check = masked
                .as_ref()
                .and_then(|_| check_letters(field(check_column)));
            let key = masked.unwrap_or_default() + check.as_deref().unwrap_or_default();
            let people = self.0.get(&key).map_or(&[][..], Vec::as_slice);
            let read_row = || -> Result<Row<'a>, Bilingual> {
                let salt = salt_column.map(|column| hex_32(SALT, field(Some(column))));
                Ok(Row {
                    file,
                    line,
                    code: hex_32(CODE, field(Some(code_column)))?,
                    salt: salt.transpose()?,
                    people,
                    list_line: check
                        .as_ref()
                        .and_then(|_| field(line_column).trim().parse().ok()),
                })
            };
            if !has_holders {
                found.unsalted.extend(read_row().ok());
                if found.unsalted.len() == max_unsalted {
                    break;
                }
            } else if has_another_code(&record, field(Some(code_column)), field(salt_column)) {
                problems.add_bilingual(line, || {
                    Bilingual::new(
                        "这一行里还有另一行的内容；请检查引号和换行",
                        "this line contains another row; look for a stray quotation mark or a missing line break",
                    )
                });
            } else if !people.is_empty() {
                match read_row() {
                    Ok(row) => found.candidates.push(row),
                    // Files may have been joined.
                    Err(_) if rows.cell(&record, code_column).is_header => {}
                    Err(what) => problems.add_bilingual(line, || what),
                }
            } else if found.others.len() <= MAX_OTHER_ROWS {
                found.others.extend(read_row().ok());
            }
        }
        // No issue writes a file without codes.
        if length == 0 {
            return Err(codes_file::nothing_in(file, CODE));
        }
        found.lengths.extend(first_code.map(|code| (code, length)));
        if problems.is_empty() {
            return Ok(());
        }
        Err(problems.into_failure(file))
    }
}

/// The masked number in a cell, in upper case. None if Cairn would not mask a number in this way.
fn masked_number(cell: &str) -> Option<String> {
    let masked = plain(unmarked(&plain(cell))).to_ascii_uppercase();
    let (start, end) = masked.split_once("****")?;
    let has_usual_ends =
        matches!((start.len(), end.len()), (3, 4)) || start.len() == end.len() && end.len() <= 4;
    let is_number = start
        .bytes()
        .chain(end.bytes())
        .all(|byte| byte.is_ascii_alphanumeric());
    (has_usual_ends && is_number).then_some(masked)
}

/// The check letters in a cell, in lower case. None if the cell has anything else.
fn check_letters(cell: &str) -> Option<String> {
    let letters = plain(cell).to_ascii_lowercase();
    matches!(letters.as_bytes(), [b'a'..=b'p', b'a'..=b'p']).then_some(letters)
}

/// Whether a row has swallowed the code and the salt of another one. A column with the holder's link repeats only the
/// row's own values.
fn has_another_code(record: &StringRecord, code: &str, salt: &str) -> bool {
    let long_fields = record.iter().filter(|field| field.len() >= HEX_DIGITS);
    let runs = long_fields.flat_map(|field| field.split(|c: char| !c.is_ascii_hexdigit()));
    let foreign =
        runs.filter(|run| run.len() >= HEX_DIGITS && !code.contains(run) && !salt.contains(run));
    foreign.count() >= 2
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    const NUMBER: &str = "11010519491231002X";

    /// The number of candidates in a file whose only row ends with these cells.
    fn candidates(cells: &str) -> Result<usize, Failure> {
        let directory = tempfile::tempdir().unwrap();
        let file = directory.path().join("codes.csv");
        let header = "code,salt,list_line,masked_identity,identity_check";
        let row = format!("{}, {} ,2,{cells}", "1a".repeat(32), "2b".repeat(32));
        std::fs::write(&file, format!("{header}\n{row}\n{header}\n")).unwrap();
        let index = Index::of(&[(2, NUMBER.to_owned())]);
        let mut rows = Rows::default();
        index.read(&file, &mut rows)?;
        Ok(rows.candidates.len())
    }

    #[test]
    fn only_cells_in_their_usual_form_rule_a_person_out() {
        let check = identity_check(NUMBER);
        for masked in [
            "1101****002X",
            " 1101****002x\u{a0}",
            "'1101****002X",
            "１１０１＊＊＊＊００２Ｘ",
            "1101***002X",
            "1101**********002X",
            "1101****02X",
            "#VALUE!",
            "",
            NUMBER,
        ] {
            for check in [
                &check,
                &format!(" {check} "),
                &check.to_uppercase(),
                "",
                "?",
            ] {
                assert_eq!(
                    candidates(&format!("{masked},{check}")).unwrap(),
                    1,
                    "{masked},{check}"
                );
            }
        }
        let other_check = if check == "aa" { "ab" } else { "aa" };
        for cells in [
            format!("1101****0038,{check}"),
            format!("1101****002X,{other_check}"),
        ] {
            assert_eq!(candidates(&cells).unwrap(), 0, "{cells}");
        }
    }

    #[test]
    fn a_row_that_has_swallowed_another_is_named() {
        let cells = format!(
            "3205****0011,\"aa\n{},{},3,1101****002X,bb\"",
            "3c".repeat(32),
            "4d".repeat(32)
        );
        let error = candidates(&cells).unwrap_err().to_string();
        assert!(
            error.contains("line 2: this line contains another row"),
            "{error}"
        );
    }
}
