//! The table of kinds decides who may read a body: front ends do not, and the documents agree with it.

use std::path::Path;

use cairn_ledger::kinds::{self, Kind};
use cairn_proto::v1::Visibility;

use super::{crates, read, root, rust_files};

/// The lines that choose a visibility, with their numbers. Match patterns only read one, and unit
/// tests at the end of a file may choose.
fn choices(source: &str) -> Vec<(usize, &str)> {
    let code = source.split("\nmod tests {").next().unwrap_or_default();
    let lines = (1..).zip(code.lines());
    lines.filter(|(_, line)| chooses(line)).collect()
}

fn chooses(line: &str) -> bool {
    let code = line.split("//").next().unwrap_or_default();
    let value = code.rsplit("=>").next().unwrap_or_default();
    let mut names = value.match_indices("Visibility::");
    let named = names.any(|(at, _)| !value[..at].ends_with(char::is_alphanumeric));
    let has = |texts: [&str; 2]| texts.iter().any(|text| code.contains(text));
    named
        || has([
            r#"default_value = "public""#,
            r#"default_value = "restricted""#,
        ])
        || (code.contains("chosen_visibility(") && has(["Some(true)", "Some(false)"]))
}

#[test]
fn no_front_end_chooses_a_visibility_by_itself() {
    let mut front_ends = crates();
    front_ends.retain(|krate| krate.starts_with("clients/") || krate.starts_with("tools/"));
    assert!(front_ends.len() >= 6, "{front_ends:?}");
    let is_test = |path: &Path| path.ends_with("tests.rs") || path.ends_with("testing.rs");
    let sources = front_ends.iter().flat_map(|krate| rust_files(krate, "src"));
    let mut found = Vec::new();
    for path in sources.filter(|path| !is_test(path)) {
        let name = path.strip_prefix(root()).unwrap().display();
        for (number, line) in choices(&read(&path)) {
            found.push(format!("{name}:{number}: {}", line.trim()));
        }
    }
    assert!(
        found.is_empty(),
        "use submit::new_draft, submit::sign_new or entries::propose, or give what the user chose \
         to kinds::chosen_visibility:\n{}",
        found.join("\n")
    );
}

#[test]
fn a_choice_of_visibility_is_told_from_reading_one() {
    for (source, count) in [
        ("draft(chain, kind, Visibility::Public, body)", 1),
        ("true => v1::Visibility::Restricted,", 1),
        ("use v1::Visibility::*;", 1),
        (r#"#[arg(long, default_value = "restricted")]"#, 1),
        ("chosen_visibility(kind, Some(true))", 1),
        (r#"v1::Visibility::Public => "public","#, 0),
        ("flag == BodyVisibility::Public", 0),
        ("chosen_visibility(kind, public)", 0),
        ("#[cfg(test)]\nmod tests {\nVisibility::Public\n}", 0),
    ] {
        assert_eq!(choices(source).len(), count, "{source}");
    }
}

/// A kind as the documents write it, such as `code-issue` with its quotes.
fn quoted(kind: &Kind) -> String {
    let name = kind.kind.as_str_name().trim_start_matches("ENTRY_KIND_");
    format!("`{}`", name.to_lowercase().replace('_', "-"))
}

#[test]
fn the_table_of_who_sees_what_agrees_with_the_table_of_kinds() {
    let page = read("docs/security.md");
    let (_, section) = page.split_once("\n## Who sees what\n").unwrap();
    let lines = section.lines().take_while(|line| !line.starts_with("## "));
    let rows: Vec<Vec<&str>> = lines
        .filter_map(|line| line.strip_prefix('|'))
        .map(|row| row.split('|').map(str::trim).collect())
        .collect();
    assert_eq!(
        rows[0][1..4],
        ["kinds of entries", "by default", "erasable"]
    );
    let others = rows.iter().find(|row| row[1] == "all others");
    for kind in kinds::all() {
        let name = quoted(kind);
        let row = rows.iter().find(|row| row[1].contains(&name));
        let row = row.or(others).unwrap();
        let visibility = match kinds::default_visibility(kind.kind) {
            Visibility::Public => "public",
            _ => "restricted",
        };
        assert_eq!(
            (row[2], row[3].starts_with("yes")),
            (visibility, kind.erasable),
            "docs/security.md about {name}: its default, and whether it is erasable"
        );
    }
    let named = rows.iter().flat_map(|row| row[1].split(", "));
    for name in named.filter(|name| name.starts_with('`')) {
        let exists = kinds::all().any(|kind| quoted(kind) == name);
        assert!(exists, "docs/security.md: there is no kind {name}");
    }
}
