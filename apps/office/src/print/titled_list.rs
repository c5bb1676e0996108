//! A list for people to read, with a title above its columns: as a workbook, or as a page to print.
//!
//! Text is written as text, so no spreadsheet program runs a name as a formula or rounds a long number. Hidden
//! characters are made visible.

use std::io::Read as _;
use std::path::Path;

use cairn_client::language::Language;
use cairn_ledger::encoding::visible;
use maud::{DOCTYPE, PreEscaped, html};
use rust_xlsxwriter::{
    Format, FormatAlign, FormatBorder, IgnoreError, Workbook, Worksheet, XlsxError,
};

/// Rows of a list on one sheet. Spreadsheet programs have 1,048,576, with those of titles and notes.
const ROWS_PER_SHEET: usize = 1_000_000;
/// The row of the header, below the title and the line that says what the list shows.
const HEADER: u32 = 2;
/// The comment in the properties of every workbook that Cairn writes.
const MARK: &str = "Written by Cairn";
/// The properties of such a workbook are shorter than this.
const MAX_PROPERTIES_BYTES: u64 = 1 << 16;
/// The least and the most width of a column, in Latin letters.
const NARROWEST: usize = 10;
const WIDEST: usize = 44;
/// The least width of a table, which fills an A4 page.
const PAGE_WIDTH: usize = 80;
/// The number of A4 among the paper sizes of workbooks.
const A4: u8 = 9;

const STYLE: &str = "\
@page { size: A4; margin: 16mm 15mm 18mm; \
@bottom-center { content: counter(page) \" / \" counter(pages); font: 9pt sans-serif } }
body { font: 10.5pt/1.35 \"Noto Sans CJK SC\", \"Source Han Sans SC\", \"Microsoft YaHei\", sans-serif; color: #111; \
max-width: 180mm; margin: 0 auto }
table { border-collapse: collapse; width: 100%; margin-bottom: 3mm }
th, td { border: 0.5pt solid #555; padding: 0.6mm 2mm; text-align: center; overflow-wrap: anywhere }
tr { break-inside: avoid }
th { background: #f1f1ee }
thead td { border: 0; padding: 0 0 3mm }
h1 { font-size: 17pt; margin: 4mm 0 2mm }
p { font-size: 9.5pt; margin: 1mm 0; overflow-wrap: anywhere }
";

/// The content of a cell.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Value {
    /// A number of this program, by which people can sort.
    Number(u64),
    Text(String),
}

impl Value {
    fn shown(&self) -> String {
        match self {
            Value::Number(number) => number.to_string(),
            Value::Text(text) => visible::escape(text).into_owned(),
        }
    }
}

/// A list with its title, in one language.
#[derive(Debug)]
pub struct TitledList {
    pub(crate) language: Language,
    /// What kind of list it is, in a few words of this program. It names the sheet.
    pub(crate) kind: &'static str,
    pub(crate) title: String,
    /// The line below the title. Both are on every printed page.
    pub(crate) subtitle: String,
    pub(crate) header: Vec<String>,
    pub(crate) rows: Vec<Vec<Value>>,
    /// Sentences below the table.
    pub(crate) notes: Vec<String>,
}

impl TitledList {
    /// The number of lines below the header.
    pub fn lines(&self) -> usize {
        self.rows.len()
    }

    /// The list as a page to print, without scripts and external resources.
    pub fn html(&self) -> String {
        let lang = match self.language {
            Language::Chinese => "zh-Hans",
            Language::English => "en",
        };
        let title = visible::escape(&self.title);
        let page = html! {
            (DOCTYPE)
            html lang=(lang) {
                head {
                    meta charset="utf-8";
                    title { (title) }
                    style { (PreEscaped(STYLE)) }
                }
                body {
                    table {
                        // Browsers print the head of a table on every page.
                        thead {
                            tr {
                                td colspan=(self.header.len()) { h1 { (title) } p { (visible::escape(&self.subtitle)) } }
                            }
                            tr { @for name in &self.header { th { (visible::escape(name)) } } }
                        } "\n"
                        @for row in &self.rows { tr { @for value in row { td { (value.shown()) } } } "\n" }
                    }
                    @for note in &self.notes { p { (visible::escape(note)) } "\n" }
                }
            } "\n"
        };
        page.into_string()
    }

    /// The list as an `.xlsx` file that is set up for A4 paper.
    pub(crate) fn xlsx(&self) -> Result<Vec<u8>, XlsxError> {
        self.xlsx_in_parts(ROWS_PER_SHEET)
    }

    fn xlsx_in_parts(&self, rows_per_sheet: usize) -> Result<Vec<u8>, XlsxError> {
        #[expect(clippy::disallowed_methods, reason = "this is the one writer")]
        let mut workbook = Workbook::new();
        workbook.set_properties(&rust_xlsxwriter::DocProperties::new().set_comment(MARK));
        let widths = self.widths();
        // An empty list has a sheet, too.
        let parts = self.rows.chunks(rows_per_sheet);
        for (part, rows) in (1..).zip(parts.chain(self.rows.is_empty().then_some(&[][..]))) {
            let sheet = workbook.add_worksheet();
            sheet.set_name(match part {
                1 => self.kind.to_owned(),
                part => format!("{} {part}", self.kind),
            })?;
            self.fill(sheet, rows, &widths)?;
        }
        workbook.save_to_buffer()
    }

    fn fill(
        &self,
        sheet: &mut Worksheet,
        rows: &[Vec<Value>],
        widths: &[usize],
    ) -> Result<(), XlsxError> {
        // With this number format, a text also stays text when somebody edits its cell.
        let plain = Format::new().set_num_format("@").set_text_wrap();
        let plain = plain.set_align(FormatAlign::VerticalCenter);
        let centred = plain.clone().set_align(FormatAlign::Center);
        let text = centred.clone().set_border(FormatBorder::Thin);
        let number = text.clone().set_num_format("0");
        let name = text.clone().set_bold().set_background_color(0x00F1_F1EE);
        let title = centred.clone().set_bold().set_font_size(16);

        write_across(sheet, 0, (&self.title, 16), &title, widths)?;
        write_across(sheet, 1, (&self.subtitle, 11), &centred, widths)?;
        for ((column, text), width) in (0..).zip(&self.header).zip(widths) {
            sheet.write_string_with_format(HEADER, column, visible::escape(text), &name)?;
            sheet.set_column_width(column, *width as f64)?;
        }
        let mut last = HEADER;
        for values in rows {
            last += 1;
            for (column, value) in (0..).zip(values) {
                match value {
                    Value::Number(value) => {
                        sheet.write_number_with_format(last, column, *value as f64, &number)?
                    }
                    value => sheet.write_string_with_format(last, column, value.shown(), &text)?,
                };
            }
        }
        for (row, note) in (last + 2..).zip(&self.notes) {
            write_across(sheet, row, (note, 11), &plain, widths)?;
        }
        let as_text = IgnoreError::NumberStoredAsText;
        sheet.ignore_error_range(0, 0, last, last_column(widths), as_text)?;
        sheet.set_freeze_panes(HEADER + 1, 0)?;
        sheet.set_repeat_rows(0, HEADER)?;
        sheet.set_paper_size(A4).set_print_fit_to_pages(1, 0);
        sheet.set_footer("&C&P / &N");
        Ok(())
    }

    /// The width of each column.
    fn widths(&self) -> Vec<usize> {
        let mut widths: Vec<usize> = self.header.iter().map(|name| width(name)).collect();
        for row in &self.rows {
            for (most, value) in widths.iter_mut().zip(row) {
                *most = width(&value.shown()).max(*most);
            }
        }
        for width in &mut widths {
            *width = (*width + 3).clamp(NARROWEST, WIDEST);
        }
        let spare = PAGE_WIDTH.saturating_sub(widths.iter().sum()) / widths.len().max(1);
        widths.into_iter().map(|width| width + spare).collect()
    }
}

/// Writes a text of this size in points across all columns. Programs do not fit the height of merged cells.
fn write_across(
    sheet: &mut Worksheet,
    row: u32,
    (text, points): (&str, usize),
    format: &Format,
    widths: &[usize],
) -> Result<(), XlsxError> {
    let text = visible::escape(text);
    match last_column(widths) {
        0 => sheet.write_string_with_format(row, 0, &*text, format)?,
        last => sheet.merge_range(row, 0, row, last, &text, format)?,
    };
    // Widths are in letters of 11 points; a line is rarely filled to its end.
    let lines = (width(&text) * points).div_ceil(10 * widths.iter().sum::<usize>().max(1));
    sheet.set_row_height(row, (lines.max(1) * points * 3 / 2 + 6) as f64)?;
    Ok(())
}

fn last_column(widths: &[usize]) -> u16 {
    u16::try_from(widths.len().saturating_sub(1)).unwrap_or(u16::MAX)
}

/// How wide a text is, in Latin letters.
fn width(text: &str) -> usize {
    text.chars().map(|c| if c.is_ascii() { 1 } else { 2 }).sum()
}

/// Whether the file is a workbook that Cairn has written, and can write again.
pub fn is_own_workbook(path: &Path) -> bool {
    let properties = || {
        let mut archive = zip::ZipArchive::new(cairn_files::own_file::open(path).ok()?).ok()?;
        let part = archive.by_name("docProps/core.xml").ok()?;
        let mut text = String::new();
        part.take(MAX_PROPERTIES_BYTES)
            .read_to_string(&mut text)
            .ok()?;
        Some(text)
    };
    properties().is_some_and(|properties| properties.contains(MARK))
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use cairn_lists::table::{ListSource, Reading, Table};
    use csv::StringRecord;

    use super::*;

    fn list(names: &[&str]) -> TitledList {
        let row = |(number, name): (u64, &&str)| {
            vec![Value::Number(number), Value::Text((*name).to_owned())]
        };
        TitledList {
            language: Language::Chinese,
            kind: "名单",
            title: "=1+1 <b>".to_owned(),
            subtitle: "共 5 户".to_owned(),
            header: ["编号", "姓名"].map(str::to_owned).into(),
            rows: (1..).zip(names).map(row).collect(),
            notes: Vec::new(),
        }
    }

    /// The lines of a sheet, as the reader of lists sees them. It would refuse a formula without a result.
    fn lines(xlsx: &[u8], sheet: &str) -> Vec<String> {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("list.xlsx");
        std::fs::write(&path, xlsx).unwrap();
        let table = Table::read(&ListSource::new(&path, Reading::default().sheet(sheet))).unwrap();
        let table = table.headed(&["编号", "姓名"]);
        let (mut rows, mut row) = (table.body().unwrap(), StringRecord::new());
        let mut lines = Vec::new();
        while rows.next_row(&mut row).unwrap().is_some() {
            lines.push(row.iter().collect::<Vec<_>>().join("|"));
        }
        lines
    }

    #[test]
    fn text_from_others_stays_text() {
        let names = ["=SUM(A1)", "320502199001015490", "007", "<i>\u{202e}"];
        let list = list(&names);
        let expected = [
            "1|=SUM(A1)",
            "2|320502199001015490",
            "3|007",
            "4|<i>[U+202E]",
        ];
        assert_eq!(lines(&list.xlsx().unwrap(), "名单"), expected);
        let page = list.html();
        assert!(!page.contains("<i>") && !page.contains("<b>"), "{page}");
        assert!(page.contains("<td>&lt;i&gt;[U+202E]</td>"), "{page}");
    }

    #[test]
    fn a_long_list_goes_on_in_further_sheets_and_an_empty_one_has_its_header() {
        let xlsx = list(&["a", "b", "c"]).xlsx_in_parts(2).unwrap();
        assert_eq!(lines(&xlsx, "名单"), ["1|a", "2|b"]);
        assert_eq!(lines(&xlsx, "名单 2"), ["3|c"]);
        assert!(lines(&list(&[]).xlsx().unwrap(), "名单").is_empty());
    }
}
