//! Reads the list that an office keeps while winners choose: a CSV file with the columns `number`,
//! `unit` and, if somebody did not come or renounced, `result`.
//!
//! The columns and results can also have the Chinese names of the tables below. Lines with neither
//! a unit nor a result belong to winners whose turn is still to come, and are skipped. Whether a
//! choice counts is decided later.
//!
//! A second file can list the units on offer, in a column `unit`. Then other units are rejected.

use std::collections::BTreeMap;
use std::path::Path;

use cairn_client::cause::Cause;
use cairn_client::failure::Failure;
use cairn_client::text::nearest;
use cairn_ledger::lottery::rows::RowName;
use cairn_ledger::lottery::unit::plain_name;
use cairn_ledger::spelling::plain;
use cairn_proto::v1::ChoiceResult::{self, Absent, Chosen, Renounced};
use csv::StringRecord;

use crate::files::encoding::Encoding;
use crate::files::problems::Problems;
use crate::files::spreadsheet::corruption;
use crate::files::table::{Table, TableError};

/// Names of the column with the winners' numbers.
const NUMBERS: [&str; 6] = ["number", "编号", "号码", "申请编号", "登记编号", "摇号编号"];
/// Names of the column with what was chosen.
const UNITS: [&str; 5] = ["unit", "房号", "房源", "房源编号", "房屋编号"];
/// Names of the column with results.
const RESULTS: [&str; 4] = ["result", "结果", "选房结果", "选择结果"];
/// What that column can say. An empty field beside a unit means that it was chosen.
const RESULT_NAMES: [(&str, ChoiceResult); 13] = [
    ("chosen", Chosen),
    ("已选", Chosen),
    ("已选房", Chosen),
    ("选定", Chosen),
    ("absent", Absent),
    ("缺席", Absent),
    ("未到", Absent),
    ("未到场", Absent),
    ("过号", Absent),
    ("renounced", Renounced),
    ("放弃", Renounced),
    ("弃权", Renounced),
    ("书面放弃", Renounced),
];
/// How spreadsheet programs name months in dates.
const MONTHS: [&str; 12] = [
    "Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec",
];

/// What a winner did at the turn to choose.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Choice {
    /// The winner.
    pub row: RowName,
    /// What the winner did.
    pub result: ChoiceResult,
    /// What was chosen, such as the number of a flat. Empty for other results.
    pub unit: String,
    /// Its line, if it is from a file.
    pub line: Option<u64>,
}

impl Choice {
    /// A choice that is in no file.
    pub fn new(row: RowName, result: ChoiceResult, unit: &str) -> Choice {
        Choice {
            row,
            result,
            unit: plain(unit).into_owned(),
            line: None,
        }
    }
}

/// The units that winners can choose.
#[derive(Debug)]
pub struct Offer {
    /// The name of the file that lists them.
    file: String,
    /// The units as the file writes them, by their plain names.
    units: BTreeMap<String, String>,
}

impl Offer {
    /// Reads the units in a file.
    pub fn read(path: &Path, encoding: Option<Encoding>) -> Result<Offer, Failure> {
        let units = Table::read(path, encoding).and_then(units_in);
        Ok(Offer {
            file: path.display().to_string(),
            units: units.map_err(|error| unreadable(path, &error))?,
        })
    }

    /// Fails if a unit was chosen that is not on offer. Its name can be written in another way.
    pub fn check(&self, choice: &Choice) -> Result<(), String> {
        let unit = &choice.unit;
        if choice.result != Chosen || self.units.contains_key(&plain_name(unit)) {
            return Ok(());
        }
        let near = nearest(self.units.values().map(String::as_str), unit);
        let near = near.map_or(String::new(), |near| format!("; there is: {near}"));
        Err(format!("the unit \"{unit}\" is not in {}{near}", self.file))
    }
}

/// Reads the column with the units on offer.
fn units_in(mut table: Table) -> Result<BTreeMap<String, String>, TableError> {
    for name in UNITS {
        table = table.headed(&[name]);
        if table.has(name) {
            break;
        }
    }
    let unit = table.main_column(name_in(&table, &UNITS))?;
    let mut units = BTreeMap::new();
    let mut rows = table.body()?;
    let mut row = StringRecord::new();
    while rows.next_row(&mut row)?.is_some() {
        let written = row.get(unit).unwrap_or_default().trim();
        if !written.is_empty() {
            units.insert(plain_name(written), written.to_owned());
        }
    }
    Ok(units)
}

/// Reads the choices in a file, in its order. Invalid lines fail, with their line numbers, and so do
/// units that are not on offer.
pub fn read(
    path: &Path,
    encoding: Option<Encoding>,
    offer: Option<&Offer>,
) -> Result<Vec<Choice>, Failure> {
    let mut problems = Problems::default();
    let table = Table::read(path, encoding);
    let choices = table.and_then(|table| read_with_problems(table, offer, &mut problems));
    let choices = choices.map_err(|error| unreadable(path, &error))?;
    match problems.is_empty() {
        true => Ok(choices),
        false => Err(problems.into_failure(path)),
    }
}

/// The failure for a file that cannot be read.
fn unreadable(path: &Path, error: &TableError) -> Failure {
    let failure = Failure::Failed(format!("{}: {error}", path.display()));
    match error {
        TableError::Guessed { .. } => failure.because(Cause::Guessed(Encoding::Gb18030.name())),
        _ => failure,
    }
}

/// Reads the valid lines, and adds the others to `problems`.
fn read_with_problems(
    table: Table,
    offer: Option<&Offer>,
    problems: &mut Problems,
) -> Result<Vec<Choice>, TableError> {
    let table = headed(table);
    let number = table.main_column(name_in(&table, &NUMBERS))?;
    let unit = table.column(name_in(&table, &UNITS))?;
    let result = name_in(&table, &RESULTS);
    let result = table.has(result).then(|| table.column(result));
    let result = result.transpose()?;
    let mut choices = Vec::new();
    let mut rows = table.body()?;
    let mut row = StringRecord::new();
    while let Some(line) = rows.next_row(&mut row)? {
        let field = |at: usize| row.get(at).unwrap_or_default().trim();
        let result_text = result.map_or("", field);
        let read = choice(field(number), field(unit), result_text);
        let offered = match (&read, offer) {
            (Ok(Some(choice)), Some(offer)) => offer.check(choice),
            _ => Ok(()),
        };
        match offered.and(read) {
            Ok(choice) => choices.extend(choice.map(|choice| Choice {
                line: Some(line),
                ..choice
            })),
            Err(why) => problems.add(line, why),
        }
    }
    Ok(choices)
}

/// The table below the first row that names both columns, in whatever language.
fn headed(mut table: Table) -> Table {
    for number in NUMBERS {
        for unit in UNITS {
            table = table.headed(&[number, unit]);
            if table.has(number) && table.has(unit) {
                return table;
            }
        }
    }
    table
}

/// The name that the table has for a column, or the first one if it lacks the column.
fn name_in(table: &Table, names: &[&'static str]) -> &'static str {
    let found = names.iter().copied().find(|name| table.has(name));
    found.or(names.first().copied()).unwrap_or_default()
}

/// What a line says. None if the winner's turn is still to come.
fn choice(number: &str, unit: &str, result_text: &str) -> Result<Option<Choice>, String> {
    if unit.is_empty() && result_text.is_empty() {
        return Ok(None);
    }
    if let Some(what) = [number, unit].into_iter().find_map(corruption) {
        return Err(what.to_string());
    }
    if is_date(unit) {
        return Err(format!(
            "a spreadsheet program has made the date \"{unit}\" of this unit; format the column as \
             text, and enter the unit again"
        ));
    }
    let typed = plain(number).parse::<u64>();
    let typed = typed.map_err(|_| format!("\"{number}\" is not the number of an applicant"))?;
    let word = plain(result_text).to_lowercase();
    let known = RESULT_NAMES.iter().find(|(known, _)| *known == word);
    let result = match known {
        Some((_, result)) => *result,
        None if word.is_empty() => Chosen,
        None => {
            return Err(format!(
                "the result \"{result_text}\" is not known; write chosen, absent or renounced"
            ));
        }
    };
    match (result == Chosen, unit.is_empty()) {
        (true, true) => Err("the unit that was chosen is missing".to_owned()),
        (false, false) => Err(format!(
            "\"{result_text}\" and a unit contradict each other"
        )),
        _ => Ok(Some(Choice::new(RowName::Number(typed), result, unit))),
    }
}

/// Whether this is a date, which spreadsheet programs make of units such as 3-12 and 3-2001.
fn is_date(unit: &str) -> bool {
    let in_chinese = unit.contains('月') && unit.ends_with('日');
    in_chinese || unit.split('-').any(|part| MONTHS.contains(&part))
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use std::fs;

    use super::*;

    fn from(text: &str) -> Result<Vec<Choice>, String> {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("choices.csv");
        fs::write(&path, text).unwrap();
        read(&path, None, None).map_err(|failure| failure.to_string())
    }

    fn listed(line: u64, number: u64, result: ChoiceResult, unit: &str) -> Choice {
        Choice {
            line: Some(line),
            ..Choice::new(RowName::Number(number), result, unit)
        }
    }

    #[test]
    fn a_list_is_read_as_an_office_writes_it() {
        let expected = [
            listed(3, 18, Chosen, "3-1201"),
            listed(4, 44, Absent, ""),
            listed(5, 7, Renounced, ""),
        ];
        for text in [
            "Choices,\nnumber,unit,result\n18,3-1201,\n44,,absent\n7,,Renounced\n201,,\n",
            "选房记录,,\n编号,姓名,房号,选房结果\n１８,甲一,３-1201,已选\n44,乙二,,未到场\n7,丙三,,放弃\n\
             201,丁四,,\n合计,,,\n",
        ] {
            assert_eq!(from(text).unwrap(), expected, "{text}");
        }
        // Without anybody who was absent, the column is not needed.
        let short = from("unit;number\n3-1201;18\n").unwrap();
        assert_eq!(short, [listed(2, 18, Chosen, "3-1201")]);
    }

    #[test]
    fn only_units_on_offer_can_be_chosen() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("flats.csv");
        for text in [
            "unit,area\n3-1201,80\n3-1202a,95\n",
            "房源表\n房号\n3-1201\n3-1202a\n",
        ] {
            fs::write(&path, text).unwrap();
            let offer = Offer::read(&path, None).unwrap();
            let check = |result: ChoiceResult, unit: &str| {
                offer.check(&Choice::new(RowName::Number(1), result, unit))
            };
            assert_eq!(check(Chosen, "３\u{2013}1202A"), Ok(()));
            assert_eq!(check(Absent, ""), Ok(()));
            let error = check(Chosen, "3-12O1").unwrap_err();
            assert!(error.ends_with("flats.csv; there is: 3-1201"), "{error}");
            let error = check(Chosen, "99-typo").unwrap_err();
            assert!(error.ends_with("flats.csv"), "{error}");
        }
    }

    #[test]
    fn all_invalid_lines_are_reported() {
        let text = "number,unit,result\n18,,chosen\n44,3-1,absent\nx,3-2,\n7,3-3,maybe\n8,Mar-01,\n\
                    9,3月12日,\n10,3-4,\n";
        let error = from(text).unwrap_err();
        for expected in [
            "6 bad lines",
            "line 2: the unit that was chosen is missing",
            "line 3: \"absent\" and a unit",
            "line 4: \"x\" is not the number",
            "line 5: the result \"maybe\"",
            "line 6: a spreadsheet program has made the date \"Mar-01\"",
            "line 7: a spreadsheet program has made the date",
        ] {
            assert!(error.contains(expected), "{error}");
        }
        let error = from("编号,姓名\n18,甲一\n").unwrap_err();
        assert!(error.contains("no column \"unit\""), "{error}");
    }
}
