//! Adds hints to errors of the TOML parser in a settings file.
//!
//! They cover keys that are in the wrong table.

use cairn_files::text_file::parse_toml;

use super::File;

/// Keys of tables, and their tables.
const IN_TABLES: [(&str, &str); 12] = [
    ("certificate", "tls"),
    ("key", "tls"),
    ("certificates", "auditors"),
    ("sources", "follow"),
    ("ca", "follow"),
    ("heartbeat_ms", "timing"),
    ("election_min_ms", "timing"),
    ("election_max_ms", "timing"),
    ("every_blocks", "snapshots"),
    ("every_mib", "snapshots"),
    ("log_mib", "snapshots"),
    ("after_erasure_seconds", "snapshots"),
];

/// What the parser's `message` most likely means, and what to do.
pub fn hint(message: &str) -> Option<String> {
    let key = message.strip_prefix("unknown field `")?.split('`').next()?;
    if is_top_level(key) {
        return Some(above_tables(key));
    }
    let (_, table) = IN_TABLES.iter().find(|(known, _)| *known == key)?;
    Some(format!("{key} belongs below the header [{table}]"))
}

/// The hint for a top-level setting that was written below a table header.
pub fn above_tables(key: &str) -> String {
    format!(
        "{key} is below a [table] header, so it belongs to that table: move it above the first header"
    )
}

/// Whether this is a setting outside of all tables. The parser lists them for a key that it does not know.
pub fn is_top_level(key: &str) -> bool {
    let listed = parse_toml::<File>("\"\" = 0").err();
    listed.is_some_and(|error| error.what.contains(&format!("`{key}`")))
}
