//! Undoes what web pages, word processors and input methods do to a text without showing it.

use super::Flaw;

/// Characters that look like TOML's punctuation, each with the character that it resembles.
const LOOKALIKES: [(char, char); 21] = [
    ('，', ','),
    ('、', ','),
    ('“', '"'),
    ('”', '"'),
    ('„', '"'),
    ('＂', '"'),
    ('‘', '\''),
    ('’', '\''),
    ('＝', '='),
    ('：', ':'),
    ('．', '.'),
    ('。', '.'),
    ('［', '['),
    ('］', ']'),
    ('【', '['),
    ('】', ']'),
    ('｛', '{'),
    ('｝', '}'),
    ('＃', '#'),
    ('－', '-'),
    ('–', '-'),
];

/// Whether a character has zero width, and may be copied along with text.
fn is_invisible(character: char) -> bool {
    matches!(
        character,
        '\u{ad}'
            | '\u{200b}'..='\u{200f}'
            | '\u{202a}'..='\u{202e}'
            | '\u{2060}'..='\u{206f}'
            | '\u{feff}'
    )
}

/// Whether a character looks like a space, but is not one for parsers.
fn is_other_blank(character: char) -> bool {
    character.is_whitespace() && !character.is_ascii()
}

/// The text of a TOML file as its author sees it, with the same line numbers.
///
/// Outside strings, all kinds of blanks become ordinary ones, and invisible characters are removed.
/// A string loses only the invisible characters at its ends: inside, they may belong to a script.
pub(crate) fn toml(text: &str) -> Result<String, Flaw> {
    let mut seen = String::with_capacity(text.len());
    let mut rest = text;
    while let Some(character) = rest.chars().next() {
        let mut len = character.len_utf8();
        match character {
            '#' => {
                len = rest.find('\n').unwrap_or(rest.len());
                seen.push_str(&rest[..len]);
            }
            '"' | '\'' => len = push_string(rest, &mut seen)?,
            _ if is_other_blank(character) => seen.push(' '),
            _ if is_invisible(character) => {}
            _ => match lookalike(character, &seen) {
                Some(flaw) => return Err(flaw),
                None => seen.push(character),
            },
        }
        rest = &rest[len..];
    }
    Ok(seen)
}

/// The flaw, if `found` is a lookalike. It follows the text `before`.
fn lookalike(found: char, before: &str) -> Option<Flaw> {
    let (_, meant) = *LOOKALIKES.iter().find(|(like, _)| *like == found)?;
    let line = before.matches('\n').count() + 1;
    Some(Flaw::Lookalike { line, found, meant })
}

/// Copies the string with which `text` begins, and returns its length there.
fn push_string(text: &str, seen: &mut String) -> Result<usize, Flaw> {
    let bytes = text.as_bytes();
    let quote = bytes[0];
    let marks = if bytes.starts_with(&[quote; 3]) { 3 } else { 1 };
    let mut at = marks;
    while at < bytes.len() && (marks == 3 || bytes[at] != b'\n') {
        if bytes[at..].starts_with(&bytes[..marks]) {
            // A string of several lines may end with quotation marks of its own.
            while marks == 3 && bytes.get(at + marks) == Some(&quote) {
                at += 1;
            }
            let content = text[marks..at].trim_matches(is_invisible);
            seen.extend([&text[..marks], content, &text[..marks]]);
            return Ok(at + marks);
        }
        let is_escape = quote == b'"' && bytes[at] == b'\\';
        at += if is_escape { 2 } else { 1 };
    }
    let open = &text[..at.min(text.len())];
    let is_closing = |flaw: &Flaw| matches!(flaw, Flaw::Lookalike { meant, .. } if *meant == char::from(quote) && marks == 1);
    let mut lookalikes = open.chars().rev().filter_map(|c| lookalike(c, seen));
    if let Some(flaw) = lookalikes.find(is_closing) {
        return Err(flaw);
    }
    // The parser reports that the string is not closed.
    seen.push_str(open);
    Ok(open.len())
}

/// The content of a PEM file as parsers expect it: UTF-8, without invisible characters and without
/// blanks around its lines. A file that is not PEM stays as it is.
pub fn pem(bytes: &[u8]) -> Vec<u8> {
    // Text around the certificates may be in any encoding.
    let (text, ..) = encoding_rs::UTF_8.decode(bytes);
    let seen = text.chars().filter(|c| *c != '\0' && !is_invisible(*c));
    let seen = seen.map(|c| if is_other_blank(c) { ' ' } else { c });
    let seen: String = seen.collect();
    if !seen.contains("-----BEGIN ") {
        return bytes.to_vec();
    }
    // Files that lack a last line ending are often joined.
    let seen = seen.replace("----------BEGIN ", "-----\n-----BEGIN ");
    let lines = seen.split(['\r', '\n']).map(str::trim);
    let lines = lines.filter(|line| !line.is_empty());
    let text: String = lines.flat_map(|line| [line, "\n"]).collect();
    text.into_bytes()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_cannot_be_seen_does_not_count() {
        for (pasted, seen) in [
            ("a\u{a0}=\u{a0}\"b\"\u{3000}\n", "a = \"b\" \n"),
            ("\u{feff}a\u{200b} = 1\u{200e}0", "a = 10"),
            ("a = '\u{202a}C:\\b\\'\u{a0}", "a = 'C:\\b\\' "),
            ("a = \"\"\"b\"\"\"\"\u{a0}", "a = \"\"\"b\"\"\"\" "),
        ] {
            assert_eq!(toml(pasted).as_deref(), Ok(seen), "{pasted:?}");
        }
    }

    #[test]
    fn strings_and_comments_keep_their_characters() {
        for text in [
            "a = \"甲，\u{a0}“乙”\\\"，\u{200d}丙\" # 注：\"，\n",
            "a = '''\n“甲”，'\n''' # ，",
            "a = \"\"\nb = ''\nc = \"open\nd = 1",
            "a = \"\\摇",
            "a = \"\\",
        ] {
            assert_eq!(toml(text).as_deref(), Ok(text));
        }
    }

    #[test]
    fn lookalikes_are_named_with_their_line() {
        for (text, line, found, meant) in [
            ("a = 1\nb = “c”", 2, '“', '"'),
            ("a = '''\n\n'''\nb = \"c，”\n", 4, '”', '"'),
            ("a = [1，2]", 1, '，', ','),
        ] {
            assert_eq!(toml(text), Err(Flaw::Lookalike { line, found, meant }));
        }
    }

    #[test]
    fn certificates_are_found_however_they_were_saved() {
        let one = "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n";
        let marked = format!("\u{feff}{}", one.replace('\n', " \r\n  "));
        for bytes in [
            marked.repeat(2).into_bytes(),
            one.trim_end().repeat(2).into_bytes(),
            one.replace(' ', "\u{a0}").repeat(2).into_bytes(),
            (one.repeat(2).encode_utf16().flat_map(u16::to_le_bytes)).collect(),
            (marked.repeat(2).encode_utf16().flat_map(u16::to_le_bytes)).collect(),
        ] {
            assert_eq!(pem(&bytes), one.repeat(2).into_bytes());
        }
        assert_eq!(pem(b"\x30\x82\r\n\0"), b"\x30\x82\r\n\0");
    }
}
