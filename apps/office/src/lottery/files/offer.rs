//! Reads the list of the units on offer, such as flats: a column `unit`, or one with a Chinese name for it.

use std::collections::BTreeMap;

use cairn_client::failure::Failure;
use cairn_client::language::Bilingual;
use cairn_client::text::nearest;
use cairn_ledger::apps::lottery::unit::plain_name;
use cairn_lists::entered::{self, made_a_date};
use cairn_lists::problems::Problems;
use cairn_lists::table::{ListSource, Table, TableError};
use cairn_lists::totals;
use csv::StringRecord;

/// Names of the column with the units.
pub(super) const UNITS: [&str; 5] = ["unit", "房号", "房源", "房源编号", "房屋编号"];
/// The numbers with which spreadsheet programs store the days from 2000 to 2050.
const DAYS: std::ops::RangeInclusive<u32> = 36_526..=55_153;

const TOTAL: Bilingual<&str> = Bilingual {
    zh: "这一行像是合计或备注，不是房源；请删掉这一行",
    en: "this looks like a total or a note, not like a unit; delete the line",
};

/// The units that winners can choose.
#[derive(Debug)]
pub struct Offer {
    /// What lists them, such as the name of a file.
    name: String,
    units: Vec<String>,
    /// Their indexes, by their plain names.
    places: BTreeMap<String, usize>,
}

impl Offer {
    /// Units that are in no file. Messages call them `name`.
    pub(crate) fn of(name: &str, units: &[String]) -> Offer {
        let places = units.iter().map(|unit| plain_name(unit)).zip(0..);
        Offer {
            name: name.to_owned(),
            units: units.to_vec(),
            places: places.collect(),
        }
    }

    /// Reads the units in a file. Fails with their lines if some are invalid or repeated, and if there are none.
    pub fn read(list: &ListSource) -> Result<Offer, Failure> {
        match Offer::examine(list)? {
            (offer, problems) if problems.is_empty() => Ok(offer),
            (_, problems) => Err(problems.into_failure(&list.path)),
        }
    }

    /// The table below the first row that names the column, in whatever language.
    pub fn headed(mut table: Table) -> Table {
        for name in UNITS {
            table = table.headed(&[name]);
            if table.has(name) {
                break;
            }
        }
        table.with_short_rows()
    }

    /// Like [`Offer::read`], but returns the invalid lines beside the valid units.
    pub(crate) fn examine(list: &ListSource) -> Result<(Offer, Problems), Failure> {
        let mut problems = Problems::default();
        let units = Table::read(list).and_then(|table| units_in(table, &mut problems));
        let units = units.map_err(|error| error.failure(&list.path))?;
        let name = list.path.display().to_string();
        if units.is_empty() && problems.is_empty() {
            let none = Bilingual::new("文件中没有房源；请检查文件", "the file contains no units");
            return Err(none.into_failure(Failure::failed).during(&name));
        }
        Ok((Offer::of(&name, &units), problems))
    }

    /// The units, in the order of their list.
    pub fn units(&self) -> &[String] {
        &self.units
    }

    /// Fails unless a unit is on offer. Its name can be written in another way.
    pub(super) fn expect(&self, unit: &str) -> Result<(), Bilingual> {
        if self.places.contains_key(&plain_name(unit)) {
            return Ok(());
        }
        let mut told = Bilingual::new(
            format!("房源清单中没有“{unit}”"),
            format!("the unit \"{unit}\" is not in {}", self.name),
        );
        if let Some(near) = nearest(self.units.iter().map(String::as_str), unit) {
            told.zh.push_str(&format!("；相近的有：{near}"));
            told.en.push_str(&format!("; there is: {near}"));
        }
        Err(told)
    }
}

/// The name that the table has for a column, or the first one if it lacks the column.
pub(super) fn name_in(table: &Table, names: &[&'static str]) -> &'static str {
    let found = names.iter().copied().find(|name| table.has(name));
    found.or(names.first().copied()).unwrap_or_default()
}

fn units_in(table: Table, problems: &mut Problems) -> Result<Vec<String>, TableError> {
    let table = Offer::headed(table);
    let column = table.column(name_in(&table, &UNITS))?;
    let (mut units, mut lines) = (Vec::new(), BTreeMap::new());
    let mut rows = table.body_noting(column, problems)?;
    let mut row = StringRecord::new();
    while let Some(line) = rows.next_row(&mut row)? {
        match entered::unit(rows.cell(&row, column)) {
            Ok(None) => {}
            Ok(Some(_)) if totals::is_total(&row, column) => {
                problems.add_bilingual(line, || TOTAL.into())
            }
            Ok(Some(unit)) => match *lines.entry(plain_name(&unit)).or_insert(line) {
                first if first == line => units.push((line, unit)),
                first => problems.add_bilingual(line, || same_unit(first)),
            },
            Err(what) => problems.add_bilingual(line, || what),
        }
    }
    note_days(
        units.iter().map(|(line, unit)| (*line, unit.as_str())),
        problems,
    );
    Ok(units.into_iter().map(|(_, unit)| unit).collect())
}

/// The problem with a unit that line `first` has, too.
fn same_unit(first: u64) -> Bilingual {
    Bilingual::new(
        format!(
            "与第 {first} 行是同一个房号；请更正其中一行。如果楼栋和房号分在两列，请合并成一列，例如“3栋1201”"
        ),
        format!(
            "the same unit as in line {first}; correct one of the lines, or, if buildings have a column of their own, join both columns, as in \"B3 1201\""
        ),
    )
}

/// Reports dates that have lost their format: 46093 among units such as 3-12. Alone, it could be a unit.
pub(super) fn note_days<'a>(
    units: impl Iterator<Item = (u64, &'a str)> + Clone,
    problems: &mut Problems,
) {
    let is_day = |unit: &str| unit.parse().is_ok_and(|day| DAYS.contains(&day));
    let mut others = units.clone().filter(|(_, unit)| !is_day(unit)).peekable();
    if others.peek().is_some() && others.all(|(_, unit)| unit.contains(['-', '/'])) {
        for (line, unit) in units.filter(|(_, unit)| is_day(unit)) {
            problems.add_bilingual(line, || made_a_date(unit));
        }
    }
}
