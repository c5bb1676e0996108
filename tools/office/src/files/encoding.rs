//! Decodes the text of a list, or rejects a file that is not text.

use encoding_rs::{GB18030, UTF_8, UTF_16BE, UTF_16LE};

/// The byte order mark of GB18030.
const GB18030_MARK: &[u8] = b"\x84\x31\x95\x33";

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
pub(crate) fn decode(bytes: &[u8], named: Option<Encoding>) -> Result<(String, bool), NoText> {
    if bytes.starts_with(b"%PDF") {
        return Err(NoText::Pdf);
    }
    let marked = match bytes.starts_with(GB18030_MARK) {
        true => Some((GB18030, GB18030_MARK.len())),
        false => encoding_rs::Encoding::for_bom(bytes),
    };
    // In UTF-16, each line ending has a zero byte, and each Latin letter. Some programs also fill up
    // fields with them.
    let zeros = bytes.iter().filter(|byte| **byte == 0).count();
    let is_filled = zeros < bytes.len() / 8 && std::str::from_utf8(bytes).is_ok();
    let zero = bytes.iter().position(|byte| *byte == 0);
    let zero = zero.filter(|_| !is_filled);
    let encoding = match (marked, named, zero) {
        (Some((encoding, _)), _, _) => encoding,
        (None, Some(Encoding::Utf16), zero) => utf_16(zero),
        (None, None, Some(zero)) => utf_16(Some(zero)),
        (None, Some(Encoding::Gb18030), _) => GB18030,
        (None, _, _) => UTF_8,
    };
    let mark = marked.map_or(0, |(_, len)| len);
    let decode = |encoding: &'static encoding_rs::Encoding| {
        encoding.decode_without_bom_handling_and_without_replacement(&bytes[mark..])
    };
    // Markup is ASCII in every encoding.
    if is_web_page(&encoding.decode(&bytes[..bytes.len().min(1 << 10)]).0) {
        return Err(NoText::WebPage);
    }
    if let Some(text) = decode(encoding) {
        return Ok((text.into_owned(), false));
    }
    let guess = (marked, named) == (None, None) && encoding == UTF_8;
    match decode(GB18030).filter(|_| guess) {
        Some(text) => Ok((text.into_owned(), true)),
        None => Err(NoText::Invalid(
            named.map_or(encoding.name(), Encoding::name),
        )),
    }
}

fn is_web_page(beginning: &str) -> bool {
    let text = beginning.trim_start().to_ascii_lowercase();
    let marks = [
        "<html",
        "<!doctype",
        "<table",
        "<?xml",
        "<meta",
        "<head",
        "mime-version:",
    ];
    marks.iter().any(|mark| text.starts_with(mark))
}

/// Detects the byte order by the position of the first zero byte, which is the high byte of a Latin
/// letter or a line ending.
fn utf_16(zero: Option<usize>) -> &'static encoding_rs::Encoding {
    match zero {
        Some(at) if at.is_multiple_of(2) => UTF_16BE,
        _ => UTF_16LE,
    }
}
