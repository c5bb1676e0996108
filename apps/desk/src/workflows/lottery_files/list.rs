//! An office's list of applicants, and how it is read. `kept_lists` stores it, and `list_check` checks it.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use cairn_client::failure::Failure;
use cairn_lists::table::{ListSource, Reading, Table, TableError, may_be_secret};
use cairn_lists::totals::is_total;
use cairn_office::lottery::applicants::{Applicants, means_tickets};
use cairn_office::lottery::files::cohort::ColumnNames;
use cairn_office::lottery::queries::public_list::Personal;
use cairn_proto::v1;
use csv::StringRecord;
use serde::{Deserialize, Serialize};

use super::files::Files;
use crate::store::documents;
use crate::store::folder::Upload;
use crate::store::inputs::Inputs;
use crate::store::list_encoding::StoredEncoding;

/// The directory with the files of the lists.
const LISTS: &str = "lists";
/// Most lines that are offered to be skipped.
const MAX_TOTALS: usize = 200;
/// The most lines that a table on the page has.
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

/// The office's list.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct List {
    /// The name of the file that was chosen.
    pub name: String,
    /// The hash of that file, in hex.
    pub hash: String,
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
    /// Whether a registration has begun and not ended, so that some of its new people may be on the ledger.
    pub is_being_registered: bool,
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
    /// Its people who have no row on the ledger. None: it was not compared with the registered rows.
    pub added: Option<Added>,
    /// Number of corrections of the roster when it was checked.
    pub checked_after: usize,
    /// Pairs of lines that name one person.
    pub shared: Vec<(u64, u64)>,
    /// Lines that look like totals or notes, each with its text. `reading` says which are skipped.
    pub totals: Vec<(u64, String)>,
}

/// How a person wants a list to be read.
#[derive(Debug, Clone, Default)]
pub struct ColumnChoice {
    /// The column with the identities.
    pub identity: String,
    /// The column with the tiers, or empty.
    pub tier: String,
    /// The column with the number of tickets, or empty.
    pub tickets: String,
    /// What the values in the tier column mean.
    pub tier_values: BTreeMap<String, String>,
    /// The totals and notes that are skipped.
    pub skipped: Vec<u64>,
    /// Whether the doubtful lines are people.
    pub confirms_doubtful: bool,
}

/// The people of a list who have no row on the ledger.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Added {
    /// How many they are.
    pub count: u64,
    /// The first of them: each line with the name and the masked identity.
    pub people: Vec<(u64, String)>,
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
    /// Reads a file that was chosen, with the columns of the list `before` where it has them. Stores nothing.
    pub fn from_upload(upload: &Upload, before: &List, tiers: usize) -> Result<List, Failure> {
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
            hash: documents::hash_of(&upload.path)?.to_string(),
            reading: upload.reading.clone(),
            left_out,
            encoding: StoredEncoding::new(upload.encoding),
            identity: guess(&before.identity, &IDENTITIES),
            tier: match tiers {
                0 | 1 => String::new(),
                _ => guess(&before.tier, &TIERS),
            },
            tickets: tickets.cloned().unwrap_or_default(),
            tier_values: before.tier_values.clone(),
            ..List::default()
        };
        let failed = |error: TableError| error.failure(Path::new(&upload.name));
        if list.identity.is_empty() {
            table.headings().map_err(failed)?;
        }
        list.preview = Preview::of(&table).map_err(failed)?;
        Ok(list)
    }

    /// Finds the totals and the values of the tier column in the stored file.
    pub(super) fn inspect(&mut self, files: &Files) {
        self.find_totals(files);
        self.values = self.distinct_values(files);
    }

    /// The place of its file.
    pub fn path(&self, files: &Files) -> PathBuf {
        files.path(LISTS).join(&self.hash)
    }

    /// All that decides which people it has: the file, and how it is read. This is an input of other files.
    pub fn content(&self) -> String {
        let columns = [&self.identity, &self.tier, &self.tickets];
        let reading = (&self.encoding, &self.reading, &self.confirmed);
        serde_json::json!([self.hash, columns, self.tier_values, reading]).to_string()
    }

    /// The inputs of a file that is made from this list alone.
    pub fn inputs(&self) -> Inputs {
        Inputs::default().and(self.content())
    }

    /// Whether it was checked with its present columns, or with others.
    pub fn was_checked(&self) -> bool {
        !self.by_tier.is_empty()
    }

    /// Whether the last check has found nothing that keeps it from being registered.
    pub fn is_valid(&self) -> bool {
        self.people > 0
    }

    /// Takes the choice of columns. Returns whether somebody has to say first what the values in another
    /// column with tiers mean.
    pub fn choose(&mut self, files: &Files, choice: ColumnChoice, tiers: &[v1::Tier]) -> bool {
        self.people = 0;
        self.added = None;
        if self.identity == choice.identity {
            if choice.confirms_doubtful {
                self.confirmed.append(&mut self.doubtful);
            }
            let offered = self.totals.iter().map(|(line, _)| *line);
            let ticked = offered.filter(|line| choice.skipped.contains(line));
            self.reading = self.reading.clone().skipping(ticked);
        } else {
            self.identity = choice.identity;
            self.find_totals(files);
        }
        self.tickets = choice.tickets;
        self.tier_values = choice.tier_values;
        if self.tier == choice.tier {
            return false;
        }
        self.tier = choice.tier;
        self.values = self.distinct_values(files);
        !self.unclear(tiers).is_empty()
    }

    /// Values of the tier column that are no tier's name.
    pub fn unclear(&self, tiers: &[v1::Tier]) -> Vec<&String> {
        let is_known = |value: &String| tiers.iter().any(|tier| tier.name == *value);
        let values = self.values.iter();
        values.filter(|value| !is_known(value)).collect()
    }

    /// The first column whose name says that it has this about the applicants.
    pub fn column_like(&self, wanted: Personal) -> Option<&String> {
        self.preview.columns.iter().find(|name| {
            let is_others = OTHERS.iter().any(|it| name.to_lowercase().contains(it));
            !is_others && Personal::of_column(name) == Some(wanted)
        })
    }

    /// Whether this line counts as no applicant.
    pub fn is_skipped(&self, line: &u64) -> bool {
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
    pub(super) fn table(&self, files: &Files) -> Option<Table> {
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
        let path = self.path(files);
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
