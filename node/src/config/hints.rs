//! Says what is wrong with a settings file where the TOML parser only says that something is.
//!
//! It covers what editors and input methods write by themselves, such as full-width commas, and lines
//! that stand in the wrong table.

use std::ops::Range;

use super::File;

/// Characters that look like those of TOML, and those.
const LOOKALIKES: [(char, &str); 20] = [
    ('，', ","),
    ('、', ","),
    ('“', "\""),
    ('”', "\""),
    ('„', "\""),
    ('＂', "\""),
    ('‘', "'"),
    ('’', "'"),
    ('＝', "="),
    ('：', ":"),
    ('．', "."),
    ('。', "."),
    ('［', "["),
    ('］', "]"),
    ('【', "["),
    ('】', "]"),
    ('｛', "{"),
    ('｝', "}"),
    ('＃', "#"),
    ('\u{3000}', " "),
];

/// Keys of tables, and their tables.
const IN_TABLES: [(&str, &str); 8] = [
    ("certificate", "tls"),
    ("key", "tls"),
    ("certificates", "auditors"),
    ("heartbeat_ms", "timing"),
    ("election_min_ms", "timing"),
    ("election_max_ms", "timing"),
    ("every_blocks", "snapshots"),
    ("every_mib", "snapshots"),
];

/// The file's text. `Err`: it is not UTF-8; what to do.
pub fn text(bytes: Vec<u8>) -> Result<String, String> {
    String::from_utf8(bytes).map_err(|error| {
        let bytes = error.as_bytes();
        if bytes.starts_with(&[0xff, 0xfe]) || bytes.starts_with(&[0xfe, 0xff]) {
            return "the file is UTF-16: save it as UTF-8".to_owned();
        }
        let before = bytes.iter().take(error.utf8_error().valid_up_to());
        let line = before.filter(|byte| **byte == b'\n').count() + 1;
        format!(
            "line {line} is not UTF-8, as after a comment typed in another encoding: save the file as UTF-8, \
             or convert it, such as with iconv -f GB18030 -t UTF-8"
        )
    })
}

/// What the parser's `message` about the part `at` of `text` most likely means, and what to do.
pub fn hint(text: &str, message: &str, at: Option<Range<usize>>) -> Option<String> {
    if let Some(key) = message
        .strip_prefix("unknown field `")
        .and_then(|rest| rest.split('`').next())
    {
        if is_top_level(key) {
            return Some(above_tables(key));
        }
        let (_, table) = IN_TABLES.iter().find(|(known, _)| *known == key)?;
        return Some(format!("{key} belongs below a line with [{table}]"));
    }
    let at = at?;
    let begin = text.get(..at.start)?.rfind('\n').map_or(0, |end| end + 1);
    let end = text.get(at.end..)?.find('\n');
    let end = end.map_or(text.len(), |end| at.end + end);
    let lines = text.get(begin..end)?.lines();
    // What stands behind # is a comment, where any character is right.
    let mut typed = lines.flat_map(|line| line.split('#').next().unwrap_or_default().chars());
    let (found, meant) = typed.find_map(|c| LOOKALIKES.iter().find(|(like, _)| *like == c))?;
    Some(format!(
        "the character {found:?} only looks like {meant:?}: type the latter"
    ))
}

/// What to do with a setting below a line with a table's name.
pub fn above_tables(key: &str) -> String {
    format!(
        "{key} stands below a line in [ ], so it belongs to that table: move it above the first such line"
    )
}

/// Whether this is a setting outside of all tables. The parser lists them for a key that it does not know.
pub fn is_top_level(key: &str) -> bool {
    let listed = toml::from_str::<File>("\"\" = 0").err();
    listed.is_some_and(|error| error.message().contains(&format!("`{key}`")))
}
