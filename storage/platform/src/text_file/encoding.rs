//! Decodes text in the encodings that editors and spreadsheet programs write.

use encoding_rs::{DecoderResult, Encoding, GB18030, UTF_8, UTF_16BE, UTF_16LE};

use super::Flaw;

/// A character encoding.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Charset {
    /// UTF-8.
    Utf8,
    /// UTF-16, with the low byte first: "Unicode" on Windows.
    Utf16Le,
    /// UTF-16, with the high byte first.
    Utf16Be,
    /// GB18030, which includes GB2312 and GBK: "ANSI" on Windows in China.
    Gb18030,
}

impl Charset {
    /// The usual name.
    pub fn name(self) -> &'static str {
        match self {
            Charset::Utf8 => "UTF-8",
            Charset::Utf16Le | Charset::Utf16Be => "UTF-16",
            Charset::Gb18030 => "GB18030",
        }
    }

    /// The encoding whose byte order mark begins `bytes`.
    pub fn marked(bytes: &[u8]) -> Option<Charset> {
        use Charset::{Gb18030, Utf8, Utf16Be, Utf16Le};
        let mut all = [Utf8, Utf16Le, Utf16Be, Gb18030].into_iter();
        all.find(|charset| bytes.starts_with(charset.mark()))
    }

    /// The kind of UTF-16 that `bytes` have, if they are UTF-16. The first zero byte is the high byte of a
    /// Latin letter or of a line ending.
    pub fn utf_16(bytes: &[u8]) -> Charset {
        match bytes.iter().position(|byte| *byte == 0) {
            Some(at) if at.is_multiple_of(2) => Charset::Utf16Be,
            _ => Charset::Utf16Le,
        }
    }

    fn mark(self) -> &'static [u8] {
        match self {
            Charset::Utf8 => b"\xef\xbb\xbf",
            Charset::Utf16Le => b"\xff\xfe",
            Charset::Utf16Be => b"\xfe\xff",
            Charset::Gb18030 => b"\x84\x31\x95\x33",
        }
    }

    pub(super) fn encoding(self) -> &'static Encoding {
        match self {
            Charset::Utf8 => UTF_8,
            Charset::Utf16Le => UTF_16LE,
            Charset::Utf16Be => UTF_16BE,
            Charset::Gb18030 => GB18030,
        }
    }
}

/// The encoding that a byte order mark or zero bytes reveal, or else UTF-8.
pub fn detect(bytes: &[u8]) -> Charset {
    if let Some(marked) = Charset::marked(bytes) {
        return marked;
    }
    if !bytes.contains(&0) {
        return Charset::Utf8;
    }
    // In UTF-16, each line ending has a zero byte, and each Latin letter. Some programs also fill up
    // fields with them.
    let zeros = bytes.iter().filter(|byte| **byte == 0).count();
    match zeros < bytes.len() / 8 && std::str::from_utf8(bytes).is_ok() {
        true => Charset::Utf8,
        false => Charset::utf_16(bytes),
    }
}

/// The text in the encoding that [`detect`] finds.
///
/// GB18030 without a mark is refused. Text in most other encodings is valid GB18030, too, and a wrong
/// guess could be recorded for good.
pub fn decode(bytes: &[u8]) -> Result<String, Flaw> {
    decode_as(bytes, detect(bytes))
}

/// The text, without a byte order mark and with `\n` as line ending.
pub fn decode_as(bytes: &[u8], charset: Charset) -> Result<String, Flaw> {
    let mut rest = bytes.strip_prefix(charset.mark()).unwrap_or(bytes);
    let mut decoder = charset.encoding().new_decoder_without_bom_handling();
    let mut text = String::with_capacity(rest.len() + 4);
    loop {
        let (result, read) = decoder.decode_to_string_without_replacement(rest, &mut text, true);
        rest = &rest[read..];
        match result {
            DecoderResult::InputEmpty => return Ok(as_shown(text)),
            DecoderResult::OutputFull => text.reserve_exact(rest.len() * 3 / 2 + 8),
            DecoderResult::Malformed(..) => {
                let line = as_shown(text).matches('\n').count() + 1;
                return Err(Flaw::Encoding { line, charset });
            }
        }
    }
}

/// A text that is UTF-8 already, without a byte order mark and with `\n` as line ending. It is changed in
/// place, because a list may take much of the memory.
pub fn as_shown(mut text: String) -> String {
    if text.starts_with('\u{feff}') {
        text.remove(0);
    }
    if !text.contains('\r') {
        return text;
    }
    let mut bytes = text.into_bytes();
    let mut is_after_return = false;
    bytes.retain_mut(|byte| {
        let is_kept = !(is_after_return && *byte == b'\n');
        is_after_return = *byte == b'\r';
        if is_after_return {
            *byte = b'\n';
        }
        is_kept
    });
    // Only ASCII characters have changed, so this cannot fail.
    String::from_utf8(bytes).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_is_read_with_every_mark_and_line_ending() {
        let text = "a = \"摇号\"\n\nb = 1\n";
        for end in ["\n", "\r\n", "\r"] {
            let plain = text.replace('\n', end);
            let marked = format!("\u{feff}{plain}");
            let mut files = vec![GB18030.encode(&marked).0.into_owned()];
            for text in [plain, marked] {
                files.push(text.encode_utf16().flat_map(u16::to_le_bytes).collect());
                files.push(text.encode_utf16().flat_map(u16::to_be_bytes).collect());
                files.push(text.into_bytes());
            }
            for bytes in files {
                assert_eq!(decode(&bytes).as_deref(), Ok(text), "{bytes:x?}");
            }
        }
    }

    #[test]
    fn an_encoding_is_never_guessed() {
        let bytes = GB18030.encode("a\r\nb\r摇号\n").0;
        let (line, charset) = (3, Charset::Utf8);
        assert_eq!(decode(&bytes), Err(Flaw::Encoding { line, charset }));
        let named = decode_as(&bytes, Charset::Gb18030);
        assert_eq!(named.as_deref(), Ok("a\nb\n摇号\n"));
    }
}
