//! Decodes the text of a list, or rejects a file that is not text.

use cairn_platform::text_file::{self, Charset};

use crate::files::workbook::markup;

/// The character encoding of a file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Encoding {
    /// UTF-8: "CSV UTF-8" in spreadsheet programs.
    Utf8,
    /// UTF-16: "Unicode text" in spreadsheet programs.
    Utf16,
    /// GB18030, the default of spreadsheet programs in China; includes GB2312 and GBK.
    Gb18030,
}

/// Why a file is not text.
#[derive(Debug, thiserror::Error)]
pub enum NoText {
    /// The file is a web page. Many programs export tables as such, and call them .xls.
    #[error(
        "this is a web page, whatever the file is called, not a CSV file; open it in a spreadsheet \
         program, with the columns formatted as text, and save the sheet as \"CSV UTF-8\""
    )]
    WebPage,
    /// The file is a document to print.
    #[error(
        "this is a PDF document, not a CSV file; ask for the list from which it was made, and save \
         that as \"CSV UTF-8\""
    )]
    Pdf,
    /// The bytes are not valid in the encoding.
    #[error("this is not valid {0} text; save it as \"CSV UTF-8\", or name its encoding")]
    Invalid(&'static str),
}

impl Encoding {
    /// The usual name of the encoding.
    pub(crate) fn name(self) -> &'static str {
        match self {
            Encoding::Utf8 => "UTF-8",
            Encoding::Utf16 => "UTF-16",
            Encoding::Gb18030 => "GB18030",
        }
    }
}

/// Decodes the text, and tells whether the encoding is a guess.
pub(crate) fn decode(bytes: Vec<u8>, named: Option<Encoding>) -> Result<(String, bool), NoText> {
    if bytes.starts_with(b"%PDF") {
        return Err(NoText::Pdf);
    }
    let marked = Charset::marked(&bytes);
    let charset = match (marked, named) {
        (Some(marked), _) => marked,
        (None, Some(Encoding::Utf8)) => Charset::Utf8,
        (None, Some(Encoding::Utf16)) => Charset::utf_16(&bytes),
        (None, Some(Encoding::Gb18030)) => Charset::Gb18030,
        (None, None) => text_file::detect(&bytes),
    };
    if is_web_page(&markup(&bytes)) {
        return Err(NoText::WebPage);
    }
    let invalid = NoText::Invalid(named.map_or(charset.name(), Encoding::name));
    let (bytes, charset, is_guess) = match charset {
        Charset::Utf8 => match String::from_utf8(bytes) {
            Ok(text) => return Ok((text_file::as_shown(text), false)),
            Err(_) if marked.is_some() || named.is_some() => return Err(invalid),
            Err(error) => (error.into_bytes(), Charset::Gb18030, true),
        },
        other => (bytes, other, false),
    };
    let text = text_file::decode_as(&bytes, charset).map_err(|_| invalid)?;
    Ok((text, is_guess))
}

fn is_web_page(text: &str) -> bool {
    let marks = [
        "<html",
        "<!doctype",
        "<table",
        "<?xml",
        "<meta",
        "<head",
        "mime-version:",
    ];
    // Exports are often only a part of a page, which may begin with any element.
    let is_part = ["</", "<table", "<tr", "<br", "<style"]
        .iter()
        .any(|tag| text.contains(tag));
    marks.iter().any(|mark| text.starts_with(mark)) || text.starts_with('<') && is_part
}
