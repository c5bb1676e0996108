//! Reads a list of values that are to be put under names. `cairn_client::kv` puts them.

use std::collections::BTreeMap;

use bytes::Bytes;
use cairn_client::failure::Failure;
use cairn_client::text::nearest;
use cairn_ledger::kv::Put;
use csv::StringRecord;

use crate::files::encoding::Encoding;
use crate::files::problems::Problems;
use crate::files::table::{ListSource, Table, TableError};

/// The columns that a list must have.
pub const COLUMNS: [&str; 2] = ["name", "value"];
/// An optional column. In an empty field, any version may be the latest.
const IF_VERSION: &str = "if_version";

/// Reads the list. Blanks around a name or a value do not count. Fails with all invalid lines.
pub fn read_list(
    list: &ListSource,
    encoding: Option<Encoding>,
    is_public: bool,
) -> Result<Vec<Put>, Failure> {
    let mut problems = Problems::default();
    let puts = rows(list, encoding, is_public, &mut problems);
    let puts = puts.map_err(|error| error.failure(&list.path))?;
    if !problems.is_empty() {
        return Err(problems.into_failure(&list.path));
    }
    if puts.is_empty() {
        let file = list.path.display();
        return Err(Failure::Failed(format!(
            "{file} has no row below its header, so nothing was put"
        )));
    }
    Ok(puts)
}

/// What to do about a column that looks like an instruction. If it were left out like others, an old value could
/// replace a newer one, or a restricted one could become public for ever.
fn mistaken(column: &str) -> Option<&'static str> {
    let column = column.to_lowercase();
    let is_like = |names: &[&str]| nearest(names.iter().copied(), &column).is_some();
    if column.contains("version") || column.contains("版本") || is_like(&[IF_VERSION]) {
        return Some("call it if_version, or remove it");
    }
    is_like(&["public", "restricted", "visibility", "公开", "是否公开"])
        .then_some("all values of a list have the same readers, so make a list for each kind")
}

fn rows(
    list: &ListSource,
    encoding: Option<Encoding>,
    is_public: bool,
    problems: &mut Problems,
) -> Result<Vec<Put>, TableError> {
    let table = Table::open(list, encoding)?.headed(&COLUMNS);
    let (name, value) = (table.main_column(COLUMNS[0])?, table.column(COLUMNS[1])?);
    let if_version = table
        .has(IF_VERSION)
        .then(|| table.column(IF_VERSION))
        .transpose()?;
    for (at, column) in table.header().iter().enumerate() {
        if let Some(advice) = mistaken(column).filter(|_| Some(at) != if_version) {
            problems.add(
                1,
                format_args!("the column \"{column}\" would not count: {advice}"),
            );
        }
    }
    let (mut puts, mut lines) = (Vec::new(), BTreeMap::new());
    let (mut rows, mut row) = (table.body_noting(name, problems)?, StringRecord::new());
    while let Some(line) = rows.next_row(&mut row)? {
        let field = |at: usize| row.get(at).unwrap_or_default().trim();
        let version = if_version.map(field).filter(|text| !text.is_empty());
        let Ok(if_version) = version.map(str::parse).transpose() else {
            problems.add(
                line,
                "if_version: a whole number, 0 for a new name, or empty",
            );
            continue;
        };
        let put = Put {
            name: field(name).to_owned(),
            value: Bytes::copy_from_slice(field(value).as_bytes()),
            is_public,
            if_version,
        };
        match (put.check(), lines.insert(put.name.clone(), line)) {
            (Err(why), _) => problems.add(line, why),
            (_, Some(before)) => problems.add(
                line,
                format_args!("the same name as in line {before}; a list has one value for each"),
            ),
            _ => puts.push(put),
        }
    }
    Ok(puts)
}
