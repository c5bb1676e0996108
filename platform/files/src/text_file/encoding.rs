//! Decodes text. No encoding is ever guessed, because a wrong guess could be recorded permanently.

use std::borrow::Cow;

use encoding_rs::{Encoding, UTF_8};

use super::Flaw;

/// The text, without a byte order mark and with `\n` as line ending.
///
/// A byte order mark decides the encoding. Without a mark, the encoding is the `specified` one, or else UTF-8.
pub fn decode<'a>(
    bytes: impl Into<Cow<'a, [u8]>>,
    specified: Option<&'static Encoding>,
) -> Result<String, Flaw> {
    let bytes = bytes.into();
    let is_marked = Encoding::for_bom(&bytes).is_some();
    let (text, encoding, has_errors) = specified.unwrap_or(UTF_8).decode(&bytes);
    // UTF-16 without a mark is often valid UTF-8, with a zero byte beside each Latin letter.
    if !is_marked && specified.is_none() && text.contains('\0') {
        let line = line_of('\0', &text);
        return Err(Flaw::ZeroByte { line });
    }
    if has_errors {
        let line = line_of(char::REPLACEMENT_CHARACTER, &text);
        return Err(Flaw::Encoding { line, encoding });
    }
    let text = match text {
        Cow::Owned(text) => text,
        // The bytes are UTF-8 already, so a large list needs no copy.
        Cow::Borrowed(_) => String::from_utf8(bytes.into_owned()).unwrap_or_default(),
    };
    Ok(as_shown(text))
}

/// The first line with this character, counted from 1.
fn line_of(character: char, text: &str) -> usize {
    let before = text.split(character).next().unwrap_or_default();
    before.matches(['\r', '\n']).count() - before.matches("\r\n").count() + 1
}

/// A text that is UTF-8 already, without a byte order mark and with `\n` as line ending. It is changed in
/// place, because a list may take much of the memory.
fn as_shown(mut text: String) -> String {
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
    use encoding_rs::{GB18030, UTF_16BE, UTF_16LE, WINDOWS_1252};

    use super::*;

    fn utf_16(text: &str, order: fn(u16) -> [u8; 2]) -> Vec<u8> {
        text.encode_utf16().flat_map(order).collect()
    }

    #[test]
    fn a_mark_decides_and_then_the_specified_encoding() {
        let text = "a = \"摇号\"\n\nb = 1\n";
        for end in ["\n", "\r\n", "\r"] {
            let plain = text.replace('\n', end);
            let marked = format!("\u{feff}{plain}");
            for (bytes, specified) in [
                (plain.clone().into_bytes(), None),
                (marked.clone().into_bytes(), None),
                (marked.clone().into_bytes(), Some(GB18030)),
                (utf_16(&marked, u16::to_le_bytes), None),
                (utf_16(&marked, u16::to_be_bytes), Some(UTF_16LE)),
                (utf_16(&plain, u16::to_le_bytes), Some(UTF_16LE)),
                (utf_16(&plain, u16::to_be_bytes), Some(UTF_16BE)),
                (GB18030.encode(&plain).0.into_owned(), Some(GB18030)),
                (GB18030.encode(&marked).0.into_owned(), Some(GB18030)),
            ] {
                assert_eq!(decode(&bytes, specified).as_deref(), Ok(text), "{bytes:x?}");
            }
        }
        let western = decode(&b"caf\xe9\x92s"[..], Some(WINDOWS_1252));
        assert_eq!(western.as_deref(), Ok("café’s"));
    }

    #[test]
    fn invalid_bytes_are_reported_with_their_line() {
        let bytes = GB18030.encode("a\r\nb\r摇号\n").0;
        let expected = Flaw::Encoding {
            line: 3,
            encoding: UTF_8,
        };
        assert_eq!(decode(bytes, None), Err(expected));
    }

    #[test]
    fn utf_16_without_a_mark_is_not_taken_for_utf_8() {
        for order in [u16::to_le_bytes, u16::to_be_bytes] {
            let bytes = utf_16("name,value\n", order);
            assert_eq!(decode(bytes, None), Err(Flaw::ZeroByte { line: 1 }));
        }
        // Some programs pad fields with zero bytes.
        let padded = decode(&b"a\0\0\n"[..], Some(UTF_8));
        assert_eq!(padded.as_deref(), Ok("a\0\0\n"));
    }
}
