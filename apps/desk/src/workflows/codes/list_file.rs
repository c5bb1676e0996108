//! Writes lists of health codes.

use std::io;

use cairn_lists::csv_writer::CsvWriter;
use cairn_lists::table::ListSource;
use cairn_office::code::codes_file::Listed;
use cairn_office::code::people_list::names;

/// A list that can be chosen again for an order or a renewal. Each of the `rows`, which ascend, has a code with its
/// line and name, and the values of further `columns`.
pub fn content(
    list: &ListSource,
    columns: &[&str],
    rows: &[(Listed, Vec<String>)],
) -> io::Result<Vec<u8>> {
    let names = names(list, &Vec::from_iter(rows.iter().map(|(it, _)| it.line)));
    let mut out = CsvWriter::for_people(Vec::new())?;
    out.row([&["code", "list_line"], columns, &["name"]].concat())?;
    for (listed, values) in rows {
        out.push(&hex::encode(listed.code));
        out.push(&listed.line.to_string());
        let name = names.get(&listed.line).map_or("", String::as_str);
        out.row(values.iter().map(String::as_str).chain([name]))?;
    }
    out.finish()
}
