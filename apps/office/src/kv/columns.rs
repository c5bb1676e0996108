//! Finds the columns of a list, and takes the name and the value out of a row.

use bytes::Bytes;
use cairn_lists::spreadsheet::MARK;
use cairn_lists::table::{Subject, Table, TableError};
use csv::StringRecord;
use serde_json::Value;

pub(super) const NAME: &str = "name";
pub(super) const VALUE: &str = "value";
/// The column of values in a listing of restricted ones.
pub(super) const RESTRICTED_VALUE: &str = "restricted_value";
/// An optional column. In an empty field, any version may be the latest.
pub(super) const IF_VERSION: &str = "if_version";
/// The column that makes a list a listing. An empty field stands for a new name.
pub(super) const LISTED_VERSION: &str = "listed_version";

/// The headings of the columns that a person has named.
#[derive(Debug, Clone, Default)]
pub struct Headings {
    /// That of the names, if it is not `name`.
    pub name: Option<String>,
    /// Those of the value, if it is not `value`. Several are the keys of a JSON object, in this order.
    pub values: Vec<String>,
}

impl Headings {
    /// The heading of the names.
    pub(super) fn name(&self) -> &str {
        self.name.as_deref().unwrap_or(NAME)
    }
}

/// Where a list has its columns.
#[derive(Debug)]
pub(super) struct Columns {
    pub name: usize,
    /// Each with its heading, as the person has spelled it.
    pub values: Vec<(String, usize)>,
    pub if_version: Option<usize>,
    pub listed_version: Option<usize>,
}

impl Columns {
    /// Finds the header and the columns.
    pub(crate) fn find(table: Table, headings: &Headings) -> Result<(Table, Columns), TableError> {
        let mut wanted = vec![headings.name()];
        wanted.extend(headings.values.iter().map(String::as_str));
        wanted.extend(headings.values.is_empty().then_some(VALUE));
        let mut table = table.headed(&wanted);
        if headings.values.is_empty() && !table.has(VALUE) && table.has(RESTRICTED_VALUE) {
            wanted[1] = RESTRICTED_VALUE;
            table = table.headed(&wanted);
        }
        let places = wanted.iter().map(|heading| table.column(heading));
        let places = places.collect::<Result<Vec<_>, _>>()?;
        let optional = |heading| {
            let place = table.has(heading).then(|| table.column(heading));
            let place = place.transpose();
            place.map(|place| place.filter(|at| !places.contains(at)))
        };
        let values = wanted.iter().zip(&places).skip(1);
        let columns = Columns {
            name: places[0],
            values: Vec::from_iter(values.map(|(heading, at)| ((*heading).to_owned(), *at))),
            if_version: optional(IF_VERSION)?,
            listed_version: optional(LISTED_VERSION)?,
        };
        let subject = match columns.listed_version {
            Some(_) => Subject::Listing,
            None => Subject::Register,
        };
        Ok((table.about(subject), columns))
    }

    /// Whether the column is read.
    pub(crate) fn uses(&self, at: usize) -> bool {
        [Some(self.name), self.if_version, self.listed_version].contains(&Some(at))
            || self.values.iter().any(|(_, place)| *place == at)
    }

    /// The text of a field that a listing has marked. It counts exactly, and is not checked. Blanks before the mark
    /// are not part of it.
    pub(crate) fn marked<'r>(&self, row: &'r StringRecord, at: usize) -> Option<&'r str> {
        let field = self.listed_version.and(row.get(at))?;
        field.trim_start().strip_prefix(MARK)
    }

    /// The text of a field. Blanks around it count only if it is marked.
    pub(crate) fn text<'r>(&self, row: &'r StringRecord, at: usize) -> &'r str {
        let marked = self.marked(row, at);
        marked.unwrap_or_else(|| row.get(at).unwrap_or_default().trim())
    }

    /// The value of a row. It is empty if all of its fields are.
    pub(crate) fn value(&self, row: &StringRecord) -> Bytes {
        if let [(_, at)] = self.values[..] {
            return Bytes::copy_from_slice(self.text(row, at).as_bytes());
        }
        let fields = (self.values.iter()).map(|(key, at)| (key.as_str(), self.text(row, *at)));
        if fields.clone().all(|(_, text)| text.is_empty()) {
            return Bytes::new();
        }
        // A map would sort the keys.
        let pairs = fields.map(|(key, text)| format!("{}:{}", Value::from(key), Value::from(text)));
        format!("{{{}}}", Vec::from_iter(pairs).join(",")).into()
    }
}
