//! Reads the files that LibreOffice saved (`libreoffice/check.py store`), and files that are no workbooks.

use std::io::{Cursor, Write as _};
use std::path::{Path, PathBuf};

use csv::StringRecord;

use crate::table::{Asked, ListSource, Part, Reading, Table, TableError};

const PEOPLE: [[&str; 2]; 10] = [
    ["测试甲", "690101196001011076"],
    ["测试𠮷", "000123"],
    ["测试丙", "A-301"],
    ["测试丁", "第302号"],
    ["测试戊", "43/01"],
    ["Test <&> _x0041_", "690101196001号"],
    ["测试庚", "B-303"],
    ["测试辛", "1.01"],
    ["测试壬", "2026年3月12日"],
    ["测试癸", "M42"],
];

fn saved(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR"))
        .join("libreoffice/saved")
        .join(name)
}

fn rows(table: Result<Table, TableError>) -> Result<Vec<Vec<String>>, String> {
    let table = table.map_err(|error| error.to_string())?;
    let mut rows = table.body().map_err(|error| error.to_string())?;
    let (mut row, mut all) = (StringRecord::new(), Vec::new());
    while rows.next_row(&mut row).unwrap().is_some() {
        all.push(row.iter().map(str::to_owned).collect());
    }
    Ok(all)
}

fn read(name: &str, reading: &Reading) -> Result<Vec<Vec<String>>, String> {
    rows(Table::read(&ListSource::new(saved(name), reading.clone())))
}

fn zip(parts: &[(&str, &str)]) -> Vec<u8> {
    let mut zip = zip::ZipWriter::new(Cursor::new(Vec::new()));
    for (name, content) in parts {
        zip.start_file(*name, zip::write::SimpleFileOptions::default())
            .unwrap();
        zip.write_all(content.as_bytes()).unwrap();
    }
    zip.finish().unwrap().into_inner()
}

fn compound(stream: &str, content: &[u8]) -> Vec<u8> {
    let mut file = cfb::CompoundFile::create(Cursor::new(Vec::new())).unwrap();
    file.create_stream(stream)
        .unwrap()
        .write_all(content)
        .unwrap();
    file.into_inner().into_inner()
}

#[test]
fn each_format_that_libreoffice_writes_is_read_or_refused() {
    let undecided = Reading::default();
    for extension in [
        "xlsx", "iso.xlsx", "xlsm", "xltx", "xls", "xlt", "ods", "ots", "csv",
    ] {
        let people = read(&format!("list.{extension}"), &undecided);
        assert_eq!(people.unwrap(), PEOPLE, "{extension}");
    }
    for extension in ["fods", "html", "xhtml", "xml", "uos", "dif", "slk", "dbf"] {
        let people = || {
            let table = Table::read(&saved(&format!("list.{extension}")).into())?;
            let table = table.headed(&["id"]);
            table.column("id")?;
            table.body().map(drop)
        };
        assert!(people().is_err(), "{extension}");
    }
}

#[test]
fn what_libreoffice_hides_is_asked_about() {
    for name in ["hiding.xlsx", "hiding.xls", "hiding.ods"] {
        let refusal = read(name, &Reading::default()).unwrap_err();
        assert!(refusal.contains("\"补报\" (hidden)"), "{name}: {refusal}");
        let sheet = Reading::default().sheet("名单");
        let refusal = read(name, &sheet).unwrap_err();
        for place in [
            "filtered out: line 3;",
            "struck out: line 4;",
            "hidden columns: column C;",
            "cannot be seen: cell A5;",
            "cannot be applied: cell B7",
        ] {
            assert!(refusal.contains(place), "{name}: {place}: {refusal}");
        }
        let parts = [
            Part::HiddenRows,
            Part::StruckRows,
            Part::HiddenColumns,
            Part::UnknownFormats,
        ];
        let decided = parts.into_iter().fold(sheet, Reading::leave_out);
        let people = read(name, &decided.include(Part::HiddenCells)).unwrap();
        assert_eq!(people, [&PEOPLE[..1], &PEOPLE[3..]].concat(), "{name}");
    }
}

#[test]
fn without_the_corrections_a_list_has_the_values_that_the_last_release_registered() {
    // That release asked about the texts in this list.
    let as_stored = Reading::default().leave_out(Part::UnknownFormats);
    let uncorrected = as_stored.leave_out(Part::Corrections);
    for name in ["list.xlsx", "list.xls"] {
        let people = read(name, &uncorrected).unwrap();
        let ids: Vec<&str> = people[1..6].iter().map(|row| &*row[1]).collect();
        assert_eq!(
            ids,
            ["000123", "A-", "302第号", "4301/1", "6.90101E+11号"],
            "{name}"
        );
    }
}

#[test]
fn a_file_that_is_no_workbook_gets_the_accepted_formats() {
    let slides = "<document><text/><body><presentation/></body></document>";
    let single_sheet = b"\x09\x08\x08\0\0\0\x10\0\0\0\0\0\x0a\0\0\0";
    for bytes in [
        zip(&[("word/document.xml", "")]),
        zip(&[("content.xml", slides)]),
        zip(&[("list.xlsx", "")]),
        compound("/WordDocument", b""),
        compound("/Book", single_sheet),
        single_sheet.into(),
        b"%PDF-1.7\n%\xe2\xe3\xcf\xd3\n".into(),
        b"\x89PNG\r\n\x1a\n".into(),
    ] {
        let told = Table::from_bytes(&bytes, None).unwrap_err().describe();
        assert!(told.en.contains(super::FORMATS.en), "{}", told.en);
        assert!(told.zh.contains(super::FORMATS.zh), "{}", told.zh);
    }
}

#[test]
fn text_of_excel_5_is_read_only_in_a_stated_encoding() {
    let record = |kind: u16, fields: &[u8]| {
        [
            &kind.to_le_bytes(),
            &(fields.len() as u16).to_le_bytes(),
            fields,
        ]
        .concat()
    };
    let with = |code_page: u16| {
        let label =
            |row: u8, text: &[u8]| record(0x204, &[&[row, 0, 0, 0, 0, 0, 2, 0], text].concat());
        let records = [
            record(0x809, &[0, 5, 5, 0]),
            record(0x42, &code_page.to_le_bytes()),
            record(0x85, &[30, 0, 0, 0, 0, 0, 1, b's']),
            record(0x0a, &[]),
            record(0x809, &[0, 5, 0x10, 0]),
            label(0, b"id"),
            label(1, b"\xbc\xd7"),
            record(0x0a, &[]),
        ];
        rows(Table::from_bytes(
            &compound("/Book", &records.concat()),
            None,
        ))
    };
    assert_eq!(with(936).unwrap(), [["甲"]]);
    assert!(with(0).unwrap_err().contains(super::FORMATS.en));
}

#[test]
fn rare_forms_of_cells_and_styles_are_read() {
    let xlsx = |styles: &str, cell: &str, more: &str| {
        let sheet = format!("<s><row><c t=\"str\"><v>id</v></c></row><row>{cell}</row>{more}</s>");
        let parts = [
            (
                "xl/workbook.xml",
                r#"<w><sheet name="s" id="s"/><sheet name="macros" id=""/></w>"#,
            ),
            (
                "xl/_rels/workbook.xml.rels",
                r#"<Relationship Id="s" Target="s.xml"/>"#,
            ),
            ("xl/styles.xml", styles),
            ("xl/s.xml", &sheet),
        ];
        rows(Table::from_bytes(&zip(&parts), None))
    };
    let styles = r#"<s><numFmts><numFmt numFmtId="164" formatCode="000;0;0;\A@"/></numFmts><cellXfs>
        <AlternateContent><Choice><xf/></Choice><Fallback><xf/></Fallback></AlternateContent>
        <xf numFmtId="164"/></cellXfs></s>"#;
    assert_eq!(
        xlsx(styles, r#"<c s="1"><v>7</v></c>"#, "").unwrap(),
        [["007"]]
    );
    assert_eq!(
        xlsx(styles, r#"<c s="1" t="e"><v>#N/A</v></c>"#, "").unwrap(),
        [["#N/A"]]
    );
    let rule = "<cfRule><dxf><font><strike/></font></dxf></cfRule><sqref>A2:A9</sqref>";
    assert!(
        xlsx(styles, "<c><v>7</v></c>", rule)
            .unwrap_err()
            .contains("A2:A9")
    );

    let content = "<spreadsheet><table><table-row><table-cell><h>id</h></table-cell></table-row><table-row>\
        <table-cell><p>甲<ruby-text>jia</ruby-text></p></table-cell></table-row></table></spreadsheet>";
    let ods = zip(&[("content.xml", content)]);
    assert_eq!(rows(Table::from_bytes(&ods, None)).unwrap(), [["甲"]]);
}

#[test]
fn no_name_or_cell_is_taken_for_a_question() {
    let text = "the sheet has hidden columns; say which sheet is the list";
    let failure = TableError::ColumnTwice(text.to_owned()).failure(Path::new(text));
    assert_eq!(Asked::by(&failure), Asked::default());
}
