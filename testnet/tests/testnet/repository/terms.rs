//! All front ends use the words of `proto/cairn/v1/terms.toml`, and every cause of a failure has a Chinese text.

use std::collections::BTreeSet;
use std::path::PathBuf;

use super::layers::without_tests;
use super::{crates, files, read, root, rust_files};

const TABLE: &str = "proto/cairn/v1/terms.toml";

/// Files that have to contain replaced words.
const WITH_OLD_WORDS: [&str; 2] = [
    // The list of them.
    "clients/rust/src/terms/generated.rs",
    // Reports that were sealed with them.
    "apps/office/src/lottery/report/first_form.rs",
];

fn group(name: &str) -> toml::Table {
    let table: toml::Table = read(TABLE).parse().unwrap();
    table[name].as_table().unwrap().clone()
}

/// The Rust sources of all crates.
fn sources() -> Vec<PathBuf> {
    let all = crates().into_iter();
    all.flat_map(|krate| rust_files(&krate, "src")).collect()
}

/// A file's path from the top of the repository.
fn name_of(path: &std::path::Path) -> String {
    path.strip_prefix(root()).unwrap().display().to_string()
}

#[test]
fn no_source_uses_a_word_that_the_table_has_replaced() {
    let mut paths = sources();
    for (folder, ending) in [
        ("web/page", ""),
        ("docs", ".md"),
        ("proto/cairn", "labels.toml"),
    ] {
        paths.extend(files(&root().join(folder), ending));
    }
    assert!(paths.len() > 300, "{}", paths.len());
    let replaced = group("replaced");
    let mut found = Vec::new();
    for name in paths.iter().map(|path| name_of(path)) {
        if WITH_OLD_WORDS.contains(&name.as_str()) {
            continue;
        }
        let text = read(&name);
        for (line, text) in (1..).zip(without_tests(&text).lines()) {
            let old = replaced.iter().filter(|(old, _)| text.contains(*old));
            found.extend(old.map(|(old, new)| format!("{name}:{line}: write {new}, not {old}")));
        }
    }
    assert!(found.is_empty(), "{}", found.join("\n"));
}

/// The words in capitals between two of these marks.
fn capitals(text: &str, mark: char) -> impl Iterator<Item = &str> {
    let is_capital = |c: char| c.is_ascii_uppercase() || c == '_';
    let words = text.split(mark);
    words.filter(move |word| word.len() > 3 && word.chars().all(is_capital))
}

#[test]
fn every_cause_in_the_manual_has_a_chinese_text() {
    let manual = read("docs/reference/node.md");
    let errors = manual.split_once("\n## Errors\n").unwrap().1;
    let errors = errors.split("\n#").next().unwrap().lines();
    let of_nodes = errors.filter_map(|line| line.strip_prefix("| ")?.split('|').next());
    let mut keys: BTreeSet<&str> = of_nodes.flat_map(|cell| capitals(cell, '`')).collect();
    assert!(keys.len() > 40, "{keys:?}");
    let known = [group("cause"), group("reject_reason")];
    keys.retain(|key| {
        let key = key.to_lowercase().replace('_', "-");
        known.iter().all(|group| !group.contains_key(&key))
    });
    assert!(keys.is_empty(), "[cause] in {TABLE} lacks {keys:?}");
}

/// People would see such a key, and programs would not get it.
#[test]
fn no_client_writes_a_key_into_a_message_by_hand() {
    let (causes, reasons) = (group("cause"), group("reject_reason"));
    let keys = causes.keys().chain(reasons.keys());
    // `lottery redeem` names this one for people, and was released with the cause FAILED.
    let keys = keys.filter(|key| *key != "role-not-allowed");
    let keys = keys.map(|key| key.to_uppercase().replace('-', "_"));
    let written: Vec<String> = keys
        .flat_map(|key| [format!(" ({key})"), format!(" ({{{key}}})")])
        .collect();
    for name in sources().iter().map(|path| name_of(path)) {
        if ["apps/", "clients/", "tools/"]
            .iter()
            .any(|directory| name.starts_with(directory))
        {
            let source = read(&name);
            let source = without_tests(&source);
            let found = written.iter().find(|key| source.contains(*key));
            assert_eq!(found, None, "{name}: use Failure::with_key");
        }
    }
}
