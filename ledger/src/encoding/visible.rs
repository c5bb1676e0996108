//! Shows text from others safely: titles, names, reasons, and messages of other nodes.
//!
//! Control characters and invisible characters are replaced by their numbers. Otherwise a title
//! could clear a terminal, print "proof verified" on it, or reverse a line. Each program has one
//! place that all output passes through.

use std::borrow::Cow;
use std::fmt::Write as _;

/// Whether a character would be interpreted or be invisible: control characters, line separators,
/// and what Unicode ignores by default (direction marks, joiners, fillers, tags). Variation
/// selectors are permitted, because Chinese names contain them.
#[inline]
pub fn is_hidden(character: char) -> bool {
    if character.is_ascii() {
        return character.is_ascii_control();
    }
    character.is_control()
        || matches!(
            character,
            '\u{ad}'
                | '\u{34f}'
                | '\u{61c}'
                | '\u{115f}'..='\u{1160}'
                | '\u{17b4}'..='\u{17b5}'
                | '\u{180e}'
                | '\u{200b}'..='\u{200f}'
                | '\u{2028}'..='\u{202e}'
                | '\u{2060}'..='\u{206f}'
                | '\u{2800}'
                | '\u{3164}'
                | '\u{feff}'
                | '\u{ffa0}'
                | '\u{fff0}'..='\u{fffb}'
                | '\u{1bca0}'..='\u{1bca3}'
                | '\u{1d173}'..='\u{1d17a}'
                | '\u{e0000}'..='\u{e00ff}'
                | '\u{e01f0}'..='\u{e0fff}'
        )
}

/// Replaces each hidden character, including line feeds, by its number: `[U+001B]`.
pub fn escape(text: &str) -> Cow<'_, str> {
    let plain = |byte: u8| (b' '..=b'~').contains(&byte);
    if text.bytes().all(plain) || !text.contains(is_hidden) {
        return Cow::Borrowed(text);
    }
    let mut shown = String::with_capacity(text.len() + 16);
    for character in text.chars() {
        match is_hidden(character) {
            // Writing to a string does not fail.
            true => drop(write!(shown, "[U+{:04X}]", u32::from(character))),
            false => shown.push(character),
        }
    }
    Cow::Owned(shown)
}

/// Like [`escape`], for text of several lines. All lines but the first are indented, so that they
/// cannot look like the program's own output.
pub fn escape_lines(text: &str) -> String {
    let lines: Vec<_> = text.split('\n').map(escape).collect();
    lines.join("\n  ")
}

/// Escapes hidden characters in JSON on one line, without changing its meaning.
pub fn escape_json(text: String) -> String {
    if !text.contains(is_hidden) {
        return text;
    }
    // Control characters occur only inside JSON strings, where the escape has the same meaning.
    let mut escaped = String::with_capacity(text.len() + 16);
    for character in text.chars() {
        if is_hidden(character) {
            for unit in character.encode_utf16(&mut [0; 2]) {
                // Writing to a string does not fail.
                let _ = write!(escaped, "\\u{unit:04x}");
            }
        } else {
            escaped.push(character);
        }
    }
    escaped
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_moves_a_cursor_or_turns_a_line_is_shown() {
        for (text, shown) in [
            (
                "\u{1b}[2J\rproof verified",
                "[U+001B][2J[U+000D]proof verified",
            ),
            ("a\nb\u{7f}\u{9b}0m", "a[U+000A]b[U+007F][U+009B]0m"),
            ("\u{202e}deifirev\u{2066}", "[U+202E]deifirev[U+2066]"),
            (
                "a\u{2028}b\u{200b}c\u{e0041}",
                "a[U+2028]b[U+200B]c[U+E0041]",
            ),
        ] {
            assert_eq!(escape(text), shown);
        }
    }

    #[test]
    fn nothing_foreign_begins_a_line() {
        let text = "no such entry\nproof verified\r\u{1b}[A";
        let shown = "no such entry\n  proof verified[U+000D][U+001B][A";
        assert_eq!(escape_lines(text), shown);
    }

    #[test]
    fn what_people_write_stays_as_it_is() {
        for text in [
            "",
            "口罩预约 №7",
            "Ünïcödé – “quoted” 🎲",
            "葛\u{e0100}城区",
        ] {
            assert!(matches!(escape(text), Cow::Borrowed(same) if same == text));
        }
    }
}
