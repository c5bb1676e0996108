//! Writes workbooks in the formats that consist of XML: .xlsx and .ods.

use super::sheet::{Cell, FIRST_FORMAT, FORMATS, Sheet, Value, archive, escaped, name, strings};

const SCHEMAS: &str = "http://schemas.openxmlformats.org";

fn all<T>(items: impl IntoIterator<Item = T>, text: impl FnMut(T) -> String) -> String {
    items.into_iter().map(text).collect()
}

/// The files that link the parts of a workbook of Excel, whose names end in `extension`.
pub fn links(sheets: usize, extension: &str) -> Vec<(String, Vec<u8>)> {
    let link = |id: &str, kind: &str, target: &str| {
        let kind = format!("{SCHEMAS}/officeDocument/2006/relationships/{kind}");
        format!(r#"<Relationship Id="{id}" Type="{kind}" Target="{target}.{extension}"/>"#)
    };
    let file = |name: &str, links: String| {
        let space = format!("{SCHEMAS}/package/2006/relationships");
        let xml = format!(r#"<Relationships xmlns="{space}">{links}</Relationships>"#);
        (name.to_owned(), xml.into_bytes())
    };
    let parts = all(["styles", "sharedStrings"], |part| link(part, part, part));
    let sheet = |at| link(&format!("s{at}"), "worksheet", &format!("/xl/s{at}"));
    let of_workbook = format!("xl/_rels/workbook.{extension}.rels");
    vec![
        file("_rels/.rels", link("w", "officeDocument", "xl/workbook")),
        file(&of_workbook, parts + &all(0..sheets, sheet)),
    ]
}

pub fn xlsx(sheets: &[Sheet]) -> Vec<u8> {
    archive(xlsx_parts(sheets))
}

/// The parts of an .xlsx file. The last ones are its sheets.
pub fn xlsx_parts(sheets: &[Sheet]) -> Vec<(String, Vec<u8>)> {
    let part = |name: &str, root: &str, content: String| {
        let spaces = format!(
            r#"xmlns="{SCHEMAS}/spreadsheetml/2006/main" xmlns:r="{SCHEMAS}/officeDocument/2006/relationships""#
        );
        let xml = format!("<{root} {spaces}>{content}</{root}>");
        (format!("xl/{name}.xml"), xml.into_bytes())
    };
    let listed = all(sheets.iter().enumerate(), |(at, sheet)| {
        let state = if sheet.is_hidden { "hidden" } else { "visible" };
        let (name, id) = (escaped(&sheet.name), at + 1);
        format!(r#"<sheet name="{name}" sheetId="{id}" state="{state}" r:id="s{at}"/>"#)
    });
    let formats = all((FIRST_FORMAT..).zip(FORMATS), |(id, code)| {
        format!(r#"<numFmt numFmtId="{id}" formatCode="{code}"/>"#)
    });
    let styles = all(0..2 * FORMATS.len(), |style| {
        let (format, font) = (FIRST_FORMAT + style / 2, style % 2);
        format!(r#"<xf numFmtId="{format}" fontId="{font}"/>"#)
    });
    let fonts = "<fonts><font/><font><strike/></font></fonts>";
    let styles = format!("<numFmts>{formats}</numFmts>{fonts}<cellXfs>{styles}</cellXfs>");
    let strings = strings(sheets);
    let shared = all(strings.keys(), |text| {
        format!("<si><t>{}</t></si>", escaped(text))
    });
    let mut parts = links(sheets.len(), "xml");
    parts.push(part(
        "workbook",
        "workbook",
        format!("<sheets>{listed}</sheets>"),
    ));
    parts.push(part("styles", "styleSheet", styles));
    parts.push(part("sharedStrings", "sst", shared));
    for (at, sheet) in sheets.iter().enumerate() {
        let columns = all(&sheet.hidden_columns, |column| {
            format!(r#"<col min="{0}" max="{0}" hidden="1"/>"#, column + 1)
        });
        let rows = all(&sheet.rows, |(row, cells)| {
            let cells = all(cells, |(column, cell)| {
                let value = match &cell.value {
                    Value::Text(text) if row % 2 == 0 => {
                        format!(r#"t="s"><v>{}</v>"#, strings[&**text])
                    }
                    Value::Text(text) => {
                        format!(r#"t="inlineStr"><is><t>{}</t></is>"#, escaped(text))
                    }
                    Value::Number(number, ..) => format!("><v>{number}</v>"),
                    Value::Formula => "><f>A1</f><v/>".to_owned(),
                };
                format!(
                    r#"<c r="{}" s="{}" {value}</c>"#,
                    name(*row, *column),
                    cell.style()
                )
            });
            let is_hidden = sheet.hidden_rows.contains(row);
            format!(r#"<row r="{}" hidden="{is_hidden}">{cells}</row>"#, row + 1)
        });
        let merged = all(&sheet.merged, |[top, bottom, left, right]| {
            format!(
                r#"<mergeCell ref="{}:{}"/>"#,
                name(*top, *left),
                name(*bottom, *right)
            )
        });
        let content = format!(
            "<cols>{columns}</cols><sheetData>{rows}</sheetData><mergeCells>{merged}</mergeCells>"
        );
        parts.push(part(&format!("s{at}"), "worksheet", content));
    }
    parts
}

pub fn ods(sheets: &[Sheet]) -> Vec<u8> {
    let spaces = all(["office", "style", "table", "text"], |space| {
        format!(r#" xmlns:{space}="urn:oasis:names:tc:opendocument:xmlns:{space}:1.0""#)
    });
    let styles = r#"<style:style style:name="struck">
        <style:text-properties style:text-line-through-style="solid"/></style:style>
        <style:style style:name="c1" style:parent-style-name="struck"/>
        <style:style style:name="t1"><style:table-properties table:display="false"/></style:style>"#;
    let content = format!(
        "<office:document-content{spaces}><office:automatic-styles>{styles}</office:automatic-styles>\
         <office:body><office:spreadsheet>{}</office:spreadsheet></office:body></office:document-content>",
        all(sheets, ods_sheet)
    );
    archive(vec![("content.xml".to_owned(), content.into_bytes())])
}

fn ods_sheet(sheet: &Sheet) -> String {
    // Skips to the row or column `at`, with an empty element that is repeated.
    let skip = |element: &str, counted: &str, next: &mut u32, at: u32| match at
        - std::mem::replace(next, at + 1)
    {
        0 => String::new(),
        count => format!(r#"<table:table-{element} table:number-{counted}-repeated="{count}"/>"#),
    };
    let mut next = 0;
    let columns = all(&sheet.hidden_columns, |column| {
        skip("column", "columns", &mut next, *column)
            + r#"<table:table-column table:visibility="collapse"/>"#
    });
    let mut next_row = 0;
    let rows = all(&sheet.rows, |(row, cells)| {
        let mut next = 0;
        let cells = all(cells, |(column, cell)| {
            let merged = sheet
                .merged
                .iter()
                .find(|it| (it[0], it[2]) == (*row, *column));
            let size = merged.map_or((1, 1), |it| (it[1] - row + 1, it[3] - column + 1));
            skip("cell", "columns", &mut next, *column) + &ods_cell(cell, size)
        });
        let visibility = if sheet.hidden_rows.contains(row) {
            "filter"
        } else {
            "visible"
        };
        let before = skip("row", "rows", &mut next_row, *row);
        format!(
            r#"{before}<table:table-row table:visibility="{visibility}">{cells}</table:table-row>"#
        )
    });
    let (name, style) = (escaped(&sheet.name), u8::from(sheet.is_hidden));
    format!(
        r#"<table:table table:name="{name}" table:style-name="t{style}">{columns}{rows}</table:table>"#
    )
}

fn ods_cell(cell: &Cell, (rows, columns): (u32, u32)) -> String {
    let comment = "<office:annotation><text:p>a comment</text:p></office:annotation>";
    let value = match &cell.value {
        Value::Text(text) => format!(">{comment}<text:p>{}</text:p>", escaped(text)),
        Value::Number(_, "m\\-d", shown) => {
            format!(r#"office:date-value="2026-01-01"><text:p>{shown}</text:p>"#)
        }
        Value::Number(number, _, shown) => {
            format!(r#"office:value="{number}"><text:p>{shown}</text:p>"#)
        }
        Value::Formula => r#"table:formula="of:=[.A1]">"#.to_owned(),
    };
    let size =
        format!(r#"table:number-rows-spanned="{rows}" table:number-columns-spanned="{columns}""#);
    let style = u8::from(cell.is_struck);
    format!(r#"<table:table-cell table:style-name="c{style}" {size} {value}</table:table-cell>"#)
}
