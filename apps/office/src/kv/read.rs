//! Reads the list whose values are put, and the previous one with which it is compared.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use bytes::Bytes;
use cairn_client::cause::{Cause, Intent};
use cairn_client::failure::Failure;
use cairn_client::kv::{Basis, Outcome, Put, Row, Write};
use cairn_client::remedy::Remedy;
use cairn_ledger::apps::kv::check_name;
use cairn_ledger::encoding::visible::is_hidden;
use cairn_lists::problems::Problems;
use cairn_lists::table::{ListSource, Part, Reading, Rows, Table, TableError};
use csv::StringRecord;

use super::columns::{Columns, Headings, IF_VERSION, LISTED_VERSION, RESTRICTED_VALUE};
use super::{doubts, headings};
use crate::code::codes_file;
use crate::lottery::files::receipts;

/// So many bad lines are shown, and offered for skipping. A ministry's register has dozens of section titles.
const MAX_SHOWN: usize = 100;

/// How to get names for a register whose key has several columns.
pub const JOIN_COLUMNS: &str = "the name has to be unique for each row. If that takes several columns, add a \
    column that joins them, for example with the formula =A2&\"/\"&B2, and take the names from that column";

/// A list that can be put.
#[derive(Debug)]
pub struct List {
    /// Its rows.
    pub writes: Vec<Write>,
    /// The headings of the columns that are not read.
    pub left_out: Vec<String>,
    /// What its reader should be told.
    pub notes: Vec<String>,
}

impl List {
    /// Reads the list. Fails with the lines that are invalid, or doubtful and not confirmed.
    pub fn read(list: &ListSource, headings: &Headings, is_public: bool) -> Result<List, Failure> {
        let file = list.path.display();
        let unread = |error: TableError| error.failure(&list.path);
        let (table, columns) = open(list, headings)?;
        let left_out = left_out(&table, &columns, is_public);
        let left_out = left_out.map_err(|failure| failure.during(&file.to_string()))?;

        let mut reader = Reader::new(&columns, &list.reading, is_public);
        let rows = table.body_noting(columns.name, &mut reader.problems);
        let mut rows = rows.map_err(unread)?;
        let mut row = StringRecord::new();
        while let Some(line) = rows.next_row(&mut row).map_err(unread)? {
            reader.take(line, &rows, &row);
        }
        if !reader.problems.is_empty() {
            return Err(reader.into_problems().into_failure(&list.path));
        }
        if reader.writes.is_empty() {
            return Err(Failure::failed(format!(
                "{file} has no row below its header, so nothing was put"
            )));
        }
        let notes = table.notes().into_iter();
        let notes = notes.map(|note| format!("note: {file}: {}", note.en));
        let warnings = table.confirmed().map(|confirmed| confirmed.en);
        let warnings = warnings.into_iter().chain(reader.warning());
        let warnings = warnings.map(|warning| format!("warning: {file}: {warning}"));
        Ok(List {
            notes: notes.chain(warnings).collect(),
            writes: reader.writes,
            left_out,
        })
    }

    /// Lets the rows without another basis replace whatever value is the latest. They bring back no deleted name.
    pub fn overwrite(&mut self) {
        for write in &mut self.writes {
            if write.basis == Basis::Unstated {
                write.basis = Basis::Overwrite;
            }
        }
    }

    /// Adds the remedies to the `failure` of these `rows`, if a row was refused only for lack of a basis.
    pub fn with_remedies(&self, failure: Failure, rows: &[Row]) -> Failure {
        let lacks_basis = self.writes.iter().zip(rows).any(|(write, row)| {
            write.basis == Basis::Unstated
                && write.put.if_version.is_none()
                && row.decision.outcome == Outcome::Conflicting
        });
        if !lacks_basis || failure.refused_for() != Outcome::Conflicting.refusal() {
            return failure;
        }
        let explained = failure.map(|message| {
            format!(
                "{message}. To put only what has changed since your last list, specify that list, too. \
                 Without it, a row could undo a later change, such as a revocation"
            )
        });
        explained
            .with_remedy(Remedy::SpecifyPreviousList)
            .because(Cause::NeedsIntent(Intent::Overwrite))
    }
}

/// The list that was put before.
#[derive(Debug, Default)]
pub struct Previous {
    /// `None`: the name had several values, and nothing says which was put.
    values: BTreeMap<String, Option<Bytes>>,
    /// Its names, without those in rows such as totals.
    pub names: BTreeSet<String>,
}

impl Previous {
    /// Reads the list without a question about its lines. Nothing of it is put: where it is misread,
    /// it differs from the ledger, and the row of the new list is held back.
    pub fn read(list: ListSource, headings: &Headings) -> Result<Previous, Failure> {
        let list = list.unchecked();
        let unread = |error: TableError| error.failure(&list.path);
        let (table, columns) = open(&list, headings)?;
        let mut rows = table.body().map_err(unread)?;
        let mut row = StringRecord::new();
        let mut previous = Previous::default();
        while rows.next_row(&mut row).map_err(unread)?.is_some() {
            let name = columns.text(&row, columns.name);
            let value = columns.value(&row);
            if check_name(name).is_err() || value.is_empty() {
                continue;
            }
            let known = previous.values.entry(name.to_owned());
            let known = known.or_insert_with(|| Some(value.clone()));
            known.take_if(|known| *known != value);
            if doubts::nobody(&rows, &row, &columns).is_none() {
                previous.names.insert(name.to_owned());
            }
        }
        Ok(previous)
    }

    /// What a value under this name is meant to replace.
    pub fn basis(&self, name: &str) -> Basis {
        Basis::Previous(self.values.get(name).cloned().flatten())
    }
}

fn open(list: &ListSource, headings: &Headings) -> Result<(Table, Columns), Failure> {
    let table = Table::read(list).map_err(|error| error.failure(&list.path))?;
    let first = table.header().first().map_or("", String::as_str);
    let names = table.header().iter().map(String::as_str);
    receipts::refuse(first.as_bytes())
        .and(codes_file::refuse(names))
        .map_err(|what| {
            Failure::failed(format!("{}: {what}; nothing was put", list.path.display()))
        })?;
    let found = Columns::find(table, headings);
    found.map_err(|error| match error {
        TableError::ColumnMissing { .. } => {
            error.failure(&list.path).with_remedy(Remedy::ChooseColumns)
        }
        _ => error.failure(&list.path),
    })
}

/// The headings of the columns that are not read, or why the list cannot be put with these columns.
fn left_out(table: &Table, columns: &Columns, is_public: bool) -> Result<Vec<String>, Failure> {
    if is_public && table.has(RESTRICTED_VALUE) {
        let message =
            format!("the column {RESTRICTED_VALUE} has restricted values, so nothing was put");
        return Err(Failure::failed(message).with_remedy(Remedy::RestrictValues));
    }
    let mut places = BTreeSet::new();
    if let Some((heading, _)) = columns.values.iter().find(|(_, at)| !places.insert(at)) {
        return Err(Failure::failed(format!(
            "the column \"{heading}\" is specified twice as a part of the value; specify it once"
        )));
    }
    let mut left_out = Vec::new();
    for (at, heading) in table.header().iter().enumerate() {
        if heading.is_empty() || columns.uses(at) {
            continue;
        }
        if let Some(advice) = headings::advice(heading) {
            let message =
                format!("the column \"{heading}\" would be ignored, so nothing was put: {advice}");
            return Err(Failure::failed(message).with_remedy(Remedy::AddValueColumn));
        }
        left_out.push(heading.clone());
    }
    Ok(left_out)
}

/// Collects the rows of a list, and what is wrong with them.
struct Reader<'a> {
    columns: &'a Columns,
    reading: &'a Reading,
    is_public: bool,
    writes: Vec<Write>,
    /// The line of each name.
    lines: HashMap<String, u64>,
    problems: Problems,
    /// The bad lines that may be right, and those that have no data.
    to_confirm: Vec<u64>,
    /// Lines that look like totals or notes, but have a value.
    with_values: Vec<u64>,
    to_skip: BTreeSet<u64>,
    has_repeated_names: bool,
    confirmed: Problems,
}

impl<'a> Reader<'a> {
    fn new(columns: &'a Columns, reading: &'a Reading, is_public: bool) -> Reader<'a> {
        Reader {
            columns,
            reading,
            is_public,
            writes: Vec::new(),
            lines: HashMap::new(),
            problems: Problems::up_to(MAX_SHOWN),
            to_confirm: Vec::new(),
            with_values: Vec::new(),
            to_skip: BTreeSet::new(),
            has_repeated_names: false,
            confirmed: Problems::default(),
        }
    }

    fn take(&mut self, line: u64, rows: &Rows<'_>, row: &StringRecord) {
        let is_confirmed =
            self.reading.leaves_out(Part::LineChecks) || self.reading.confirmed().contains(&line);
        let write = self.write(row);
        let nobody = doubts::nobody(rows, row, self.columns);
        if let Some(nobody) = nobody.filter(|_| !is_confirmed || write.is_err()) {
            let what = doubts::described(nobody);
            let may_have_data = doubts::may_have_data(nobody, rows, row, self.columns);
            self.with_values
                .extend((may_have_data && write.is_ok()).then_some(line));
            let problem = match (write, may_have_data) {
                (Ok(_), true) => format!(
                    "{what}, but it has a value; if it is a name, confirm the line, and otherwise remove it from the file"
                ),
                (Ok(_), false) => format!("{what}; skip the line, or confirm it if this is a name"),
                (Err(why), true) => why,
                (Err(_), false) => format!("{what}; it cannot be put, so skip the line"),
            };
            self.to_skip.extend((!may_have_data).then_some(line));
            return self.problems.add(line, problem);
        }
        let write = match write {
            Ok(write) => write,
            Err(why) => return self.problems.add(line, why),
        };
        let name = &write.put.name;
        if let Some(before) = self.lines.insert(name.clone(), line) {
            let what =
                format!("the same name as in line {before}; a list has one value for each name");
            self.has_repeated_names = true;
            return self.problems.add(line, what);
        }
        let doubt = nobody.map(|nobody| doubts::described(nobody).to_owned());
        match doubt.or_else(|| doubts::damage(rows, row, self.columns)) {
            Some(what) if is_confirmed => self.confirmed.add(line, what),
            Some(what) => {
                self.to_confirm.push(line);
                self.problems.add(line, what);
            }
            None => {}
        }
        self.writes.push(write);
    }

    fn write(&self, row: &StringRecord) -> Result<Write, String> {
        let columns = self.columns;
        let version = |heading: &str, place: Option<usize>| {
            let text = place.map(|at| columns.text(row, at));
            let number = text.filter(|text| !text.is_empty());
            // Data tools write 1.0 if a column of whole numbers has empty cells.
            let number = number.map(|text| text.strip_suffix(".0").unwrap_or(text).parse::<u64>());
            let invalid = |_| format!("{heading}: a whole number, 0 for a new name, or empty");
            number.transpose().map_err(invalid)
        };
        let put = Put {
            name: columns.text(row, columns.name).to_owned(),
            value: columns.value(row),
            is_public: self.is_public,
            if_version: version(IF_VERSION, columns.if_version)?,
        };
        if put.name.is_empty() {
            return Err("the name is empty; fill it in".to_owned());
        }
        if put.value.is_empty() {
            let filled = row.iter().filter(|field| !field.trim().is_empty());
            let what = if filled.count() == 1 {
                "the value is empty; fill it in, or skip the line if it is only a title"
            } else {
                "the value is empty; fill it in"
            };
            return Err(what.to_owned());
        }
        if let Some(hidden) = put.name.chars().find(|character| is_hidden(*character)) {
            return Err(format!(
                "the name contains the invisible character U+{:04X}; type the name again, or check the file's \
                 encoding",
                u32::from(hidden)
            ));
        }
        put.check()?;
        let basis = match columns.listed_version {
            None => Basis::Unstated,
            place => Basis::Listed(version(LISTED_VERSION, place)?.unwrap_or(0)),
        };
        Ok(Write {
            basis,
            ..Write::from(put)
        })
    }

    /// The bad lines, with their remedies.
    fn into_problems(self) -> Problems {
        let mut problems = self.problems;
        let shown = problems.messages().iter().map(|(line, _)| line);
        let to_skip = shown.filter(|line| self.to_skip.contains(line));
        let to_skip = Vec::from_iter(to_skip.copied());
        if self.has_repeated_names {
            problems.advise(JOIN_COLUMNS);
        }
        if !to_skip.is_empty() {
            problems.offer(Remedy::SkipLines(to_skip));
        }
        if let Some(line) = self.with_values.first() {
            problems.offer(Remedy::ConfirmLine(*line));
        }
        if !self.to_confirm.is_empty() {
            problems.because(Cause::Doubtful(self.to_confirm));
        }
        problems
    }

    fn warning(&self) -> Option<String> {
        (!self.confirmed.is_empty()).then(|| {
            let lines = self.confirmed.lines().en;
            format!("these lines are read as they stand because they were confirmed:{lines}")
        })
    }
}
