//! The office's list of applicants: which columns matter, and what is wrong with its lines.

use std::collections::BTreeMap;
use std::path::Path;

use cairn_audit::lottery::state::Proven;
use cairn_client::failure::Failure;
use cairn_client::language::Bilingual;
use cairn_client::session::Session;
use cairn_client::text::count;
use cairn_files::own_file;
use cairn_lists::csv_writer::CsvWriter;
use cairn_lists::problems::MAX_SHOWN;
use cairn_lists::table::{ListSource, Reading, Table, TableError, may_be_secret};
use cairn_lists::totals::is_total;
use cairn_office::lottery::applicants::{Applicants, means_tickets};
use cairn_office::lottery::files::cohort::ColumnNames;
use cairn_office::lottery::queries::public_list::Personal;
use cairn_office::lottery::register::differences;
use cairn_proto::v1;
use csv::StringRecord;
use maud::{Markup, html};
use serde::{Deserialize, Serialize};

use super::files::{Files, INNER, RECEIPTS, RETURNED};
use super::households;
use crate::error::DeskError;
use crate::store::folder::{self, Upload, file_error};
use crate::store::list_encoding::StoredEncoding;
use crate::ui::form::Form;
use crate::ui::messages::{Messages, messages};
use crate::ui::widgets::{fact, notice, untrusted};

/// The list, whatever its format.
const LIST: &str = "list";
/// What is known about it.
const ABOUT: &str = "list.json";
/// The invalid lines, to be sent back.
pub const PROBLEMS: &str = "problems.csv";
/// The first lines of the list for the public, until that is made.
pub const PREVIEW: &str = "public-preview.json";
/// Most lines that are offered to be skipped.
const MAX_TOTALS: usize = 200;
/// Most invalid lines that are kept.
const MAX_PROBLEMS: usize = 10_000;
/// So many of them are on the page.
pub const MAX_SHOWN_PROBLEMS: usize = 200;
/// Most values of the tier column that are assigned one by one.
const MAX_TIER_VALUES: usize = 50;

/// Names that columns with identities often have.
const IDENTITIES: [&str; 9] = [
    "身份证号",
    "身份证号码",
    "证件号码",
    "证件号",
    "公民身份号码",
    "id",
    "id number",
    "identity",
    "passport",
];
/// Names that columns with tiers often have.
const TIERS: [&str; 6] = ["组别", "类别", "分组", "家庭类别", "tier", "group"];

/// Parts of the names of columns that are about somebody else than the applicant.
const OTHERS: [&str; 7] = [
    "配偶",
    "共同",
    "紧急",
    "代理",
    "经办",
    "spouse",
    "emergency",
];

messages! {
    totals_to_skip() "这些行像是合计或备注，勾选的不算申请人" "These lines look like totals or notes. Those that are ticked are skipped";
    two_lines(first, second) "第 {first} 行和第 {second} 行" "lines {first} and {second}";
    lines_share_a_person(pairs) "有 {pairs} 处，同一个证件号码出现在两行里：" "Pairs of lines that have the same ID number in them: {pairs}.";
    register_shared_lines() "这些行是不同的申请，都要登记" "These lines are separate applications, and all of them take part";
    household_may_be_twice() "可能是同一个家庭申请了两次，例如申请人和配偶对调。如果不允许，请改正名单后重新选择。" "One household may have applied twice, for example with applicant and spouse exchanged. If that is not allowed, correct the list, and choose it again.";
    line_reads(line) "第 {line} 行：" "Line {line}: ";
    line_is_skipped(line) "已跳过第 {line} 行：" "Line {line} is skipped: ";
}

/// The office's list.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct List {
    /// The name of the file that was chosen.
    pub name: String,
    /// What was decided about its hidden parts, if it is a workbook.
    pub reading: Reading,
    /// What is left out of it for that reason, in Chinese and in English.
    pub left_out: Vec<(String, String)>,
    /// The column with the identities.
    pub identity: String,
    /// The column with the tiers. Empty: everybody is in the only one.
    pub tier: String,
    /// The column with the number of tickets. Empty: everybody has one.
    pub tickets: String,
    /// What the values in the tier column mean.
    pub tier_values: BTreeMap<String, String>,
    /// Lines that are right, although they do not look like it.
    pub confirmed: Vec<u64>,
    /// The encoding of the file.
    encoding: StoredEncoding,
    /// The number of people. 0 while the list was not checked, or has invalid lines.
    pub people: u64,
    /// How many there are in each tier.
    pub by_tier: Vec<u64>,
    /// Number of corrections of the roster when a list was last registered. None: none was.
    pub registered: Option<usize>,
    /// Whether this list was chosen after that, and is not registered yet.
    pub is_new: bool,
    /// Its first lines, for the choice of columns.
    #[serde(rename = "offer")]
    pub preview: Preview,
    /// The different values of the tier column, if they are few.
    pub values: Vec<String>,
    /// The invalid lines: the line's number, and what is wrong in both languages.
    pub problems: Vec<(u64, String, String)>,
    /// The number of all invalid lines.
    #[serde(rename = "wrong")]
    pub invalid_lines: u64,
    /// Lines that only have to be confirmed.
    pub doubtful: Vec<u64>,
    /// Registered rows that it contradicts: the line, if it has one, the serial, and what differs in both languages.
    pub contradicted: Vec<(Option<u64>, u64, String, String)>,
    /// Number of corrections of the roster when it was checked.
    pub checked_after: usize,
    /// Pairs of lines that name one person.
    pub shared: Vec<(u64, u64)>,
    /// Lines that look like totals or notes, each with its text. `reading` says which are skipped.
    totals: Vec<(u64, String)>,
}

/// The first lines of a list, for the choice of columns.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct Preview {
    /// The names of the columns.
    pub columns: Vec<String>,
    /// The first line below them.
    pub example: Vec<String>,
}

impl Preview {
    fn of(table: &Table) -> Result<Preview, TableError> {
        let mut first = StringRecord::new();
        table.body()?.next_row(&mut first)?;
        // The file may have codes or links instead of applicants.
        let shown = |cell| if may_be_secret(cell) { "…" } else { cell };
        Ok(Preview {
            columns: table.header().to_vec(),
            example: first.iter().map(shown).map(str::to_owned).collect(),
        })
    }
}

impl List {
    /// The list of a lottery, if there is one.
    pub fn read(files: &Files) -> Option<List> {
        let text = own_file::read(files.path(ABOUT)).ok()?;
        serde_json::from_slice(&text).ok()
    }

    /// Writes what is known about it.
    pub fn write(&self, files: &Files) -> Result<(), Failure> {
        let path = files.path(ABOUT);
        let text = serde_json::to_vec(self).map_err(|error| file_error(&path, &error))?;
        folder::write(&path, &text)
    }

    /// Takes a new list, with the columns of the one before where it has them.
    pub fn replace(files: &Files, upload: &Upload, tiers: usize) -> Result<(), Failure> {
        let before = List::read(files).unwrap_or_default();
        let table = Table::read(&upload.as_decided().unchecked());
        let table = table.map_err(|error| error.failure(Path::new(&upload.name)))?;
        let left_out = table.notes().into_iter().map(|note| (note.zh, note.en));
        let left_out = left_out.collect();
        let is_named = |table: &Table, name: &String| !name.is_empty() && table.has(name);
        let table = match is_named(&table, &before.identity) {
            true => table.headed(&[&before.identity]),
            false => find_header(table),
        };
        let guess = |before: &String, names: &[&str]| match is_named(&table, before) {
            true => before.clone(),
            false => {
                let found = names.iter().find(|name| table.has(name));
                let column = found.and_then(|name| table.column(name).ok());
                let column = column.and_then(|at| table.header().get(at));
                column.cloned().unwrap_or_default()
            }
        };
        let tickets = if is_named(&table, &before.tickets) {
            Some(&before.tickets)
        } else {
            table.header().iter().find(|heading| means_tickets(heading))
        };
        let mut list = List {
            name: upload.name.clone(),
            reading: upload.reading.clone(),
            left_out,
            encoding: StoredEncoding::new(upload.encoding),
            identity: guess(&before.identity, &IDENTITIES),
            tier: match tiers {
                0 | 1 => String::new(),
                _ => guess(&before.tier, &TIERS),
            },
            tickets: tickets.cloned().unwrap_or_default(),
            tier_values: before.tier_values,
            registered: before.registered,
            is_new: true,
            ..List::default()
        };
        // Before the list is replaced, so that one that cannot be read changes nothing.
        let failed = |error: TableError| error.failure(Path::new(&upload.name));
        if list.identity.is_empty() {
            table.headings().map_err(failed)?;
        }
        list.preview = Preview::of(&table).map_err(failed)?;
        drop(table);
        files.move_in(upload, LIST)?;
        files.remove(&[INNER, RETURNED, PROBLEMS, PREVIEW]);
        list.find_totals(files);
        list.values = list.distinct_values(files);
        list.write(files)
    }

    /// Whether its people are on the ledger, whose roster has been corrected so many times.
    pub fn is_registered(&self, corrections: usize) -> bool {
        !self.is_new && self.registered == Some(corrections)
    }

    /// Takes the choice of columns. Returns whether somebody has to say first what the values in another
    /// column with tiers mean.
    pub fn choose(&mut self, files: &Files, form: &Form, tiers: &[v1::Tier]) -> bool {
        if self.identity == form.text("identity") {
            if form.is_set("confirm") {
                self.confirmed.append(&mut self.doubtful);
            }
            let offered = self.totals.iter().map(|(line, _)| *line);
            let ticked = offered.filter(|line| form.all("skip").contains(&line.to_string()));
            self.reading = self.reading.clone().skipping(ticked);
        } else {
            form.text("identity").clone_into(&mut self.identity);
            self.people = 0;
            self.find_totals(files);
        }
        form.text("tickets").clone_into(&mut self.tickets);
        let meant = form.all("value").iter().zip(form.all("means"));
        let meant = meant.filter(|(_, means)| !means.is_empty());
        self.tier_values = meant.map(|(a, b)| (a.clone(), b.clone())).collect();
        if self.tier == form.text("tier") {
            return false;
        }
        form.text("tier").clone_into(&mut self.tier);
        self.values = self.distinct_values(files);
        !self.unclear(tiers).is_empty()
    }

    /// Values of the tier column that are no tier's name.
    pub fn unclear(&self, tiers: &[v1::Tier]) -> Vec<&String> {
        let is_known = |value: &String| tiers.iter().any(|tier| tier.name == *value);
        let values = self.values.iter();
        values.filter(|value| !is_known(value)).collect()
    }

    /// Who is in two lines, and what is left out of the list.
    pub fn notes(&self, msg: Messages) -> Markup {
        let pairs = self.shared.iter().take(MAX_SHOWN_PROBLEMS);
        let pairs = Vec::from_iter(pairs.map(|(first, second)| msg.two_lines(first, second)));
        html! {
            @if !pairs.is_empty() {
                (notice("care", &html! {
                    p { strong { (fact("shared", self.shared.len(), &html! { (msg.lines_share_a_person(count(self.shared.len() as u64))) })) } }
                    p { (pairs.join(&msg.comma())) }
                    p { (msg.household_may_be_twice()) }
                }))
            }
            (self.hidden_parts(msg))
            @for (line, text) in self.totals.iter().filter(|(line, _)| self.is_skipped(line)) {
                p.hint { (msg.line_is_skipped(line)) (untrusted(text)) }
            }
        }
    }

    /// The same for the form that chooses the columns, where people decide which lines are skipped.
    pub fn decisions(&self, msg: Messages) -> Markup {
        html! {
            (self.hidden_parts(msg))
            @if !self.totals.is_empty() {
                fieldset {
                    legend { (msg.totals_to_skip()) }
                    @for (line, text) in &self.totals {
                        label.box {
                            input type="checkbox" name="skip" value=(line) checked[self.is_skipped(line)];
                            span { (msg.line_reads(line)) (untrusted(text)) }
                        }
                    }
                }
            }
        }
    }

    /// The first column whose name says that it has this about the applicants.
    pub fn column_like(&self, wanted: Personal) -> Option<&String> {
        self.preview.columns.iter().find(|name| {
            let is_others = OTHERS.iter().any(|it| name.to_lowercase().contains(it));
            !is_others && Personal::of_column(name) == Some(wanted)
        })
    }

    fn hidden_parts(&self, msg: Messages) -> Markup {
        html! { @for (zh, en) in &self.left_out { p.hint { (untrusted(msg.pick(zh, en))) } } }
    }

    fn is_skipped(&self, line: &u64) -> bool {
        self.reading.skipped().contains(line)
    }

    /// Finds the lines that look like totals or notes. Those without anything that could be an identity are
    /// skipped from the start; pages show them. The check reports a list that cannot be read.
    fn find_totals(&mut self, files: &Files) {
        self.reading = self.reading.clone().skipping([]);
        let read = || {
            let table = self.table(files)?;
            let column = table.column(&self.identity).ok()?;
            let (mut rows, mut row) = (table.body().ok()?, StringRecord::new());
            let (mut totals, mut skipped) = (Vec::new(), Vec::new());
            while totals.len() < MAX_TOTALS
                && let Some(line) = rows.next_row(&mut row).ok()?
            {
                if !is_total(&row, column) {
                    continue;
                }
                let identity = row.get(column).unwrap_or_default().trim();
                let is_count = identity.parse::<u64>().is_ok_and(|count| count < line);
                let is_word = is_total(&StringRecord::from(vec![identity]), 0);
                if identity.is_empty() || is_count || is_word {
                    skipped.push(line);
                }
                let mut cells: Vec<&str> = row.iter().filter(|cell| !cell.is_empty()).collect();
                // A merged cell counts for each of its columns.
                cells.dedup();
                totals.push((line, cells.join(" ")));
            }
            Some((totals, skipped))
        };
        let (totals, skipped) = read().unwrap_or_default();
        (self.totals, self.reading) = (totals, self.reading.clone().skipping(skipped));
    }

    /// The list below its header, for the form. [`List::check`] names its doubtful lines.
    fn table(&self, files: &Files) -> Option<Table> {
        let table = Table::read(&self.source(files).unchecked()).ok()?;
        let wanted = [&self.identity, &self.tier].into_iter();
        let wanted: Vec<&str> = wanted
            .filter(|it| !it.is_empty())
            .map(String::as_str)
            .collect();
        Some(table.headed(&wanted))
    }

    /// The file, and what was decided about it.
    fn source(&self, files: &Files) -> ListSource {
        let path = files.path(LIST);
        let encoding = self.encoding.for_file(&path);
        let reading = self.reading.clone().confirming(self.confirmed.clone());
        let list = ListSource::new(path, reading).with_encoding(encoding);
        // What passed the check of an earlier release may be registered, and must stay readable.
        match self.people {
            0 => list,
            _ => list.unchecked(),
        }
    }

    fn distinct_values(&self, files: &Files) -> Vec<String> {
        if self.tier.is_empty() {
            return Vec::new();
        }
        let read = || {
            let table = self.table(files)?;
            let column = table.column(&self.tier).ok()?;
            let (mut rows, mut row) = (table.body().ok()?, StringRecord::new());
            let mut values = Vec::<String>::new();
            while rows.next_row(&mut row).ok()?.is_some() {
                let value = row.get(column).unwrap_or_default().trim();
                if !value.is_empty() && !values.iter().any(|known| known == value) {
                    values.push(value.to_owned());
                }
                if values.len() > MAX_TIER_VALUES {
                    return None;
                }
            }
            Some(values)
        };
        read().unwrap_or_default()
    }

    /// The list as the steps of the office read it.
    pub fn applicants(&self, files: &Files) -> Applicants {
        let named = |name: &String| Some(name.clone()).filter(|name| !name.is_empty());
        Applicants {
            columns: ColumnNames {
                identity: self.identity.clone(),
                tier: named(&self.tier),
                tier_values: self.tier_values.clone(),
                weight: named(&self.tickets),
                holder_key: None,
            },
            columns_are_confirmed: true,
            list: self.source(files),
        }
    }

    /// Checks every line, compares the list with the rows that are registered, and keeps what is wrong.
    pub async fn check(
        mut self,
        session: &Session,
        files: &Files,
        lottery: &Proven,
    ) -> Result<Bilingual, DeskError> {
        let tiers = lottery.rules()?.tiers.len();
        self.people = 0;
        let (cohort, mut problems) = self.applicants(files).examine(lottery, MAX_PROBLEMS)?;
        self.contradicted.clear();
        self.checked_after = lottery.state.corrections.len();
        if problems.is_empty() && lottery.state.rows > 0 && files.has(RECEIPTS) {
            let (applicants, receipts) = (self.applicants(files), files.path(RECEIPTS));
            let found = differences(session, &lottery.id, &applicants, &cohort, &receipts).await?;
            let rows = found.contradicted.into_iter().take(MAX_PROBLEMS);
            self.contradicted = rows
                .map(|(line, serial, what)| (line, serial, what.zh, what.en))
                .collect();
            problems = found.unchanged;
        }
        let is_valid = problems.is_empty() && self.contradicted.is_empty();
        self.invalid_lines = problems.count() as u64;
        let (listed, doubtful) = (problems.gravest_first(), problems.doubtful());
        // Nobody should confirm a line that the page does not show.
        let shown = listed.iter().take(MAX_SHOWN_PROBLEMS).map(|it| it.0);
        let shown = shown.filter(|line| doubtful.contains(line));
        self.doubtful = shown.take(MAX_SHOWN).collect();
        let listed = listed.into_iter();
        self.problems = listed
            .map(|(line, what)| (*line, what.zh.clone(), what.en.clone()))
            .collect();
        self.people = match is_valid {
            true => cohort.len() as u64,
            false => 0,
        };
        self.by_tier = cohort.people_by_tier(tiers);
        let (rule, table) = (
            lottery.identity_rule()?,
            self.table(files).filter(|_| is_valid),
        );
        let shared = table.and_then(|it| households::shared(&it, &self.identity, rule));
        self.shared = shared.into_iter().flatten().take(MAX_PROBLEMS).collect();
        files.remove(&[PROBLEMS]);
        if !self.problems.is_empty() {
            let path = files.path(PROBLEMS);
            let lines = self.problems_as_csv();
            folder::write(&path, &lines.map_err(|error| file_error(&path, &error))?)?;
        }
        self.write(files)?;
        let people = count(self.people);
        Ok(match is_valid && self.shared.is_empty() {
            true => Bilingual::new(
                format!("名单没有问题，共 {people} 人。"),
                format!("The list is valid: {people} people."),
            ),
            // The page shows them.
            false => Bilingual::new("", ""),
        })
    }

    /// The invalid lines as a table for spreadsheet programs.
    fn problems_as_csv(&self) -> std::io::Result<Vec<u8>> {
        let mut lines = CsvWriter::for_people(Vec::new())?;
        lines.row(["行 Line", "问题 Problem", "怎么办 What to do", "In English"])?;
        for (line, zh, en) in &self.problems {
            let (what, remedy) = split_problem(zh);
            lines.row([line.to_string().as_str(), what, remedy, en.as_str()])?;
        }
        lines.finish()
    }
}

/// The table below the row that most likely names the columns.
fn find_header(mut table: Table) -> Table {
    for name in IDENTITIES {
        if table.has(name) {
            return table;
        }
        table = table.headed(&[name]);
    }
    table
}

/// Splits a problem into what is wrong and what to do.
pub fn split_problem(problem: &str) -> (&str, &str) {
    let parts = problem
        .split_once('；')
        .or_else(|| problem.split_once("; "));
    parts.unwrap_or((problem, ""))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_problem_is_split_into_cause_and_remedy() {
        assert_eq!(
            split_problem("号码不对；请对照原件"),
            ("号码不对", "请对照原件")
        );
        assert_eq!(
            split_problem("a total; delete the line"),
            ("a total", "delete the line")
        );
        assert_eq!(split_problem("nothing else"), ("nothing else", ""));
    }
}
