//! Reads the list that an office keeps while winners choose: a CSV file with the columns `number`,
//! `unit` and, if somebody did not come or renounced, `result`.
//!
//! The columns and results can also have the Chinese names of the tables below. Lines with neither
//! a unit nor a result belong to winners whose turn is still to come, and are skipped. Whether a
//! choice counts is decided later.
//!
//! A second file can list the units on offer, in a column `unit`. Then other units are rejected.

use cairn_client::failure::Failure;
use cairn_client::language::Bilingual;
use cairn_ledger::apps::lottery::rows::RowName;
use cairn_ledger::apps::spelling::plain;
use cairn_lists::entered::{self, Cell};
use cairn_lists::problems::Problems;
use cairn_lists::spreadsheet::corruption;
use cairn_lists::table::{ListSource, Table, TableError};
use cairn_proto::v1::ChoiceResult::{self, Absent, Chosen, Renounced};
use csv::StringRecord;

use super::applicant_row::number;
use super::offer::{UNITS, name_in, note_days};

pub use super::offer::Offer;

/// Names of the column with the winners' numbers.
const NUMBERS: [&str; 6] = ["number", "编号", "号码", "申请编号", "登记编号", "摇号编号"];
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

const NO_UNIT: Bilingual<&str> = Bilingual {
    zh: "没有填写所选的房号；请补上",
    en: "the unit that was chosen is missing",
};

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

    /// Like [`Choice::new`], for what somebody has typed. Fails if `unit` cannot be the name of one.
    pub fn checked(row: RowName, result: ChoiceResult, unit: &str) -> Result<Choice, Failure> {
        let unit = match entered::unit(Cell::typed(unit)) {
            Ok(None) if result == Chosen => Err(NO_UNIT.into()),
            unit => unit,
        };
        let unit = unit.map_err(|what| what.into_failure(Failure::usage))?;
        Ok(Choice::new(row, result, &unit.unwrap_or_default()))
    }
}

impl Offer {
    /// Fails if a unit was chosen that is not on offer. Its name can be written in another way.
    pub fn check(&self, choice: &Choice) -> Result<(), Bilingual> {
        match choice.result {
            Chosen => self.expect(&choice.unit),
            _ => Ok(()),
        }
    }
}

/// Reads the choices in a file, in its order. Invalid lines fail, with their line numbers, and so do
/// units that are not on offer.
pub fn read(list: &ListSource, offer: Option<&Offer>) -> Result<Vec<Choice>, Failure> {
    match examine(list, offer)? {
        (choices, problems) if problems.is_empty() => Ok(choices),
        (_, problems) => Err(problems.into_failure(&list.path)),
    }
}

/// Like [`read`], but returns the invalid lines beside the valid choices.
pub(crate) fn examine(
    list: &ListSource,
    offer: Option<&Offer>,
) -> Result<(Vec<Choice>, Problems), Failure> {
    let mut problems = Problems::default();
    let table = Table::read(list);
    let choices = table.and_then(|table| read_with_problems(table, offer, &mut problems));
    Ok((
        choices.map_err(|error| error.failure(&list.path))?,
        problems,
    ))
}

/// Reads the valid lines, and adds the others to `problems`.
fn read_with_problems(
    table: Table,
    offer: Option<&Offer>,
    problems: &mut Problems,
) -> Result<Vec<Choice>, TableError> {
    let table = headed(table);
    let number = table.column(name_in(&table, &NUMBERS))?;
    let unit = table.column(name_in(&table, &UNITS))?;
    let result = name_in(&table, &RESULTS);
    let result = table.has(result).then(|| table.column(result));
    let result = result.transpose()?;
    let mut choices = Vec::new();
    let mut rows = table.body_noting(number, problems)?;
    let mut row = StringRecord::new();
    while let Some(line) = rows.next_row(&mut row)? {
        let field = |at: usize| row.get(at).unwrap_or_default().trim();
        let result_text = result.map_or("", field);
        let read = choice(rows.cell(&row, number), rows.cell(&row, unit), result_text);
        let offered = match (&read, offer) {
            (Ok(Some(choice)), Some(offer)) => offer.check(choice),
            _ => Ok(()),
        };
        match offered.and(read) {
            Ok(choice) => choices.extend(choice.map(|choice| Choice {
                line: Some(line),
                ..choice
            })),
            Err(why) => problems.add_bilingual(line, || why),
        }
    }
    if offer.is_none() {
        let chosen = choices.iter().filter(|choice| choice.result == Chosen);
        let units = chosen.map(|choice| (choice.line.unwrap_or(0), choice.unit.as_str()));
        note_days(units, problems);
    }
    Ok(choices)
}

/// The table below the first row that names both columns, in whatever language.
pub fn headed(table: Table) -> Table {
    let mut table = table.with_short_rows();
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

/// What a line says. None if the winner's turn is still to come.
fn choice(
    winner: Cell<'_>,
    unit: Cell<'_>,
    result_text: &str,
) -> Result<Option<Choice>, Bilingual> {
    let unit = entered::unit(unit)?;
    // A dash stands for "nothing yet" in this column, too.
    let has_result = entered::unit(Cell::typed(result_text)) != Ok(None);
    if unit.is_none() && !has_result {
        return Ok(None);
    }
    let written = winner.text.trim();
    if let Some(what) = corruption(written) {
        return Err(what.into());
    }
    let typed = number(&plain(written)).filter(|_| !winner.is_date);
    let typed = typed.ok_or_else(|| {
        Bilingual::new(
            format!("“{written}”不是申请人的编号；请更正"),
            format!("\"{written}\" is not the number of an applicant"),
        )
    })?;
    let word = plain(result_text).to_lowercase();
    let known = RESULT_NAMES.iter().find(|(known, _)| *known == word);
    let result = match known {
        Some((_, result)) => *result,
        None if !has_result => Chosen,
        None => {
            return Err(Bilingual::new(
                format!("不认识“{result_text}”这一结果；请写“已选”“未到场”或“放弃”"),
                format!(
                    "the result \"{result_text}\" is not known; write chosen, absent or renounced"
                ),
            ));
        }
    };
    match (result == Chosen, unit) {
        (true, None) => Err(NO_UNIT.into()),
        (false, Some(_)) => Err(Bilingual::new(
            format!("“{result_text}”与房号互相矛盾；请删掉其中一个"),
            format!("\"{result_text}\" and a unit contradict each other"),
        )),
        (_, unit) => {
            let row = RowName::Number(typed as u64);
            Ok(Some(Choice::new(row, result, &unit.unwrap_or_default())))
        }
    }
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
        read(&path.into(), None).map_err(|failure| failure.to_string())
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
            let offer = Offer::read(&(&path).into()).unwrap();
            let check = |result: ChoiceResult, unit: &str| {
                offer
                    .check(&Choice::new(RowName::Number(1), result, unit))
                    .map_err(|what| what.en)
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
    fn what_is_no_unit_is_not_recorded_as_one() {
        assert_eq!(from("number,unit,result\n3,-,\n1,/,-\n").unwrap(), []);
        let text = "编号,房号\n3,放弃\n1,2026/3/12\n编号,房号\n4,无\n5,46093\n6,3-12\n";
        let error = from(text).unwrap_err();
        for expected in [
            "5 bad lines",
            "line 2: this is a result, not a flat",
            "line 3: a spreadsheet program has made the date",
            "line 4: this repeats the header",
            "line 5: this stands for a missing value",
            "line 6: a spreadsheet program has made the date \"46093\"",
        ] {
            assert!(error.contains(expected), "{error}");
        }
        assert_eq!(from("number,unit\n1,41201\n2.0,31201\n").unwrap().len(), 2);
        let typed = |unit| Choice::checked(RowName::Number(1), Chosen, unit);
        assert!(typed("absent").is_err() && typed("-").is_err() && typed("3-12").is_ok());
    }

    #[test]
    fn a_list_of_units_has_each_of_them_once() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("flats.csv");
        let read = |text: &str| {
            fs::write(&path, text).unwrap();
            Offer::read(&(&path).into()).map_err(|failure| failure.to_string())
        };
        let offer = read("unit,area\n3-2,1\n-,\n１-1,2\n").unwrap();
        assert_eq!(offer.units(), ["3-2", "1-1"]);
        let error = read("房号,面积\n3-1a,1\n3 1A,2\n3月12日,3\n合计,6\n").unwrap_err();
        for expected in [
            "3: the same unit as in line 2",
            "4: a spreadsheet",
            "5: this looks like a total",
        ] {
            assert!(error.contains(expected), "{error}");
        }
        assert!(read("unit\n").unwrap_err().contains("contains no units"));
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
