//! Names files that are no lists, and lists in formats that are not read.

use cairn_client::language::Bilingual;

use super::error::WorkbookError;

/// Number of bytes at the beginning of a file in which its marks are searched.
const BEGINNING: usize = 8 << 10;

/// A list that a spreadsheet program can convert.
const fn convertible(zh: &'static str, en: &'static str) -> WorkbookError {
    WorkbookError::OtherFormat(Bilingual { zh, en })
}

const fn no_list(zh: &'static str, en: &'static str) -> WorkbookError {
    WorkbookError::NoWorkbook(Bilingual { zh, en })
}

pub(super) const OLD_EXCEL: WorkbookError = convertible(
    "Excel 4 或更早格式的工作表",
    "a sheet in the format of Excel 4 or earlier",
);
pub(super) const NO_CODE_PAGE: WorkbookError = convertible(
    "没有写明文字编码的 Excel 5 或 95 工作簿",
    "a workbook of Excel 5 or 95 that does not state the encoding of its text",
);
const DOCUMENT: WorkbookError = no_list("文字处理文档", "a document of a word processor");
const SLIDES: WorkbookError = no_list("演示文稿", "a presentation");
const PICTURE: WorkbookError = no_list("图片", "a picture");
const ARCHIVE: WorkbookError = no_list("压缩包", "an archive of files");
const OFFICE: WorkbookError = no_list("其他类型的办公文档", "an office document of another kind");
const DATABASE: WorkbookError = no_list("数据库文件", "a database");

/// What a file is that is neither a ZIP file nor a compound file. None if it may be a list as text.
pub(crate) fn by_beginning(bytes: &[u8]) -> Option<WorkbookError> {
    let has = |at: usize, mark: &[u8]| bytes.get(at..).is_some_and(|it| it.starts_with(mark));
    Some(match bytes {
        [0x09, 0 | 2 | 4 | 8, 4..=20, 0, ..] => OLD_EXCEL,
        [0, 0, 2 | 0x1a, 0, 0..=6, 4 | 0x10, ..] => {
            convertible("Lotus 1-2-3 工作表", "a sheet of Lotus 1-2-3")
        }
        // The version and the day of the last change. Bytes 12 and 13 are reserved.
        [
            3 | 4 | 0x30..=0x32 | 0x83 | 0x8b | 0xf5,
            _,
            1..=12,
            1..=31,
            _,
            _,
            _,
            0,
            _,
            _,
            _,
            _,
            0,
            0,
            ..,
        ] => convertible("dBASE 数据表（.dbf）", "a table of dBASE (.dbf)"),
        [0xff, 0xd8, 0xff, ..] | [0x89, b'P', b'N', b'G', ..] => PICTURE,
        _ if has(0, b"GIF89a") || has(0, b"II*\0") || has(0, b"MM\0*") || has(8, b"WEBPVP8") => {
            PICTURE
        }
        [0x1f, 0x8b, ..] | [b'7', b'z', 0xbc, 0xaf, ..] | [0xfd, b'7', b'z', ..] => ARCHIVE,
        _ if has(0, b"Rar!\x1a") || has(0, b"PK\x05\x06") || has(257, b"ustar\0") => ARCHIVE,
        _ if has(0, b"SQLite format 3\0") || has(4, b"Standard Jet") || has(4, b"Standard ACE") => {
            DATABASE
        }
        _ if has(0, b"{\\rtf") => DOCUMENT,
        _ => return by_markup(&markup(bytes)),
    })
}

/// The beginning of a text in lower case, as far as it is ASCII. Markup is that in every encoding.
pub(crate) fn markup(bytes: &[u8]) -> String {
    let ascii = bytes
        .iter()
        .take(BEGINNING)
        .filter(|byte| matches!(byte, 1..0x80));
    let text: String = ascii
        .map(|byte| char::from(byte.to_ascii_lowercase()))
        .collect();
    text.trim_start().to_owned()
}

fn by_markup(text: &str) -> Option<WorkbookError> {
    let mut lines = text.lines();
    let (first, second) = (lines.next()?, lines.next().unwrap_or_default());
    // A list may have the header ID;Phone, so the next record counts, too.
    let is_record = ["p;p", "p;f", "b;y", "b;x", "c;x", "c;y", "f;"]
        .iter()
        .any(|it| second.starts_with(it));
    let is_xml = text.starts_with("<?xml") && !text.contains("<html");
    let has = |mark: &str| text.starts_with('<') && !text.contains("<html") && text.contains(mark);
    Some(match (first, second) {
        ("table", "0,1") => convertible(
            "DIF 格式的表格",
            "a sheet in the Data Interchange Format (.dif)",
        ),
        _ if first.starts_with("id;p") && is_record => {
            convertible("SYLK 格式的表格", "a sheet in the format SYLK (.slk)")
        }
        _ if has("<workbook") && has("urn:schemas-microsoft-com:office:spreadsheet") => {
            convertible("Excel 2003 的 XML 表格", "an XML spreadsheet of Excel 2003")
        }
        _ if has("<office:document") && has("opendocument.spreadsheet") => convertible(
            "单一 XML 文件形式的 OpenDocument 表格（.fods）",
            "a flat OpenDocument spreadsheet (.fods)",
        ),
        _ if has("<uof:uof") => convertible(
            "标文通（UOF）文件",
            "a file in the Uniform Office Format (.uos)",
        ),
        _ if is_xml => no_list("XML 文件", "an XML document"),
        _ if is_json(text) => no_list("JSON 文件", "a JSON document"),
        _ => return None,
    })
}

/// Whether a text begins with an object, or with an array of objects or arrays.
fn is_json(text: &str) -> bool {
    let start: String = text
        .chars()
        .filter(|c| !c.is_whitespace())
        .take(3)
        .collect();
    ["{\"", "[{\"", "[[\""]
        .iter()
        .any(|it| start.starts_with(it))
}

/// What a ZIP file without a workbook is. `has` tells whether it has a part.
pub(super) fn by_parts(has: impl Fn(&str) -> bool) -> WorkbookError {
    let apple = no_list(
        "Apple Numbers、Pages 或 Keynote 文件",
        "a document of Apple's Numbers, Pages or Keynote",
    );
    let known = [
        ("word/document.xml", DOCUMENT),
        ("ppt/presentation.xml", SLIDES),
        ("Index/Document.iwa", apple),
        ("OFD.xml", no_list("OFD 版式文件", "an OFD document")),
        ("[Content_Types].xml", OFFICE),
    ];
    let found = known.into_iter().find(|(part, _)| has(part));
    found.map_or(ARCHIVE, |(_, what)| what)
}

/// What an OpenDocument file without sheets is, by the element in its body.
pub(super) fn by_body(element: &str) -> WorkbookError {
    match element {
        "text" => DOCUMENT,
        "presentation" => SLIDES,
        "drawing" => PICTURE,
        "database" => DATABASE,
        _ => OFFICE,
    }
}

/// What a compound file without a workbook is. `has` tells whether it has a stream.
pub(super) fn by_streams(has: impl Fn(&str) -> bool) -> WorkbookError {
    let known = [
        ("/WordDocument", DOCUMENT),
        ("/PowerPoint Document", SLIDES),
        (
            "/__properties_version1.0",
            no_list("电子邮件", "an e-mail message"),
        ),
    ];
    let found = known.into_iter().find(|(stream, _)| has(stream));
    found.map_or(OFFICE, |(_, what)| what)
}
