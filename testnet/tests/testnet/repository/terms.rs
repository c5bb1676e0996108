//! All front ends use the words of `proto/cairn/v1/terms.toml`, and the desk can give every reason in Chinese.

use std::collections::BTreeSet;
use std::path::PathBuf;

use super::layers::without_tests;
use super::{crates, files, read, root, rust_files};

const TABLE: &str = "proto/cairn/v1/terms.toml";

/// Files that have to contain replaced words.
const WITH_OLD_WORDS: [&str; 2] = [
    // The list of them.
    "tools/office/src/text/terms/generated.rs",
    // Reports that were sealed with them.
    "tools/office/src/lottery/report/first_form.rs",
];

/// Files and folders with the steps that the desk takes.
const BEHIND_THE_DESK: &[&str] = &[
    "clients/rust/src/clock.rs",
    "clients/rust/src/drafts.rs",
    "tools/desk/src/pages/lottery/jobs.rs",
    "tools/desk/src/store",
    "tools/desk/src/ui",
    "tools/office/src/code/appeal.rs",
    "tools/office/src/code/codes_file.rs",
    "tools/office/src/code/handout.rs",
    "tools/office/src/code/issue.rs",
    "tools/office/src/evidence.rs",
    "tools/office/src/files/problems.rs",
    "tools/office/src/lottery/announce",
    "tools/office/src/lottery/files/applicants.rs",
    "tools/office/src/lottery/files/choices_file",
    "tools/office/src/lottery/queries/audit_roster.rs",
    "tools/office/src/lottery/queries/choices",
    "tools/office/src/lottery/queries/public_list",
    "tools/office/src/lottery/queries/winners.rs",
    "tools/office/src/lottery/row_name.rs",
    "tools/office/src/lottery/state.rs",
    "tools/office/src/lottery/steps/certify.rs",
    "tools/office/src/lottery/steps/choose.rs",
    "tools/office/src/lottery/steps/close.rs",
    "tools/office/src/lottery/steps/contribute.rs",
    "tools/office/src/lottery/steps/correct.rs",
    "tools/office/src/lottery/steps/dice.rs",
    "tools/office/src/lottery/steps/draw.rs",
    "tools/office/src/lottery/steps/freeze.rs",
    "tools/office/src/lottery/steps/objections.rs",
    "tools/office/src/lottery/steps/publish.rs",
    "tools/office/src/lottery/steps/register.rs",
    "tools/office/src/lottery/steps/reregister.rs",
    "tools/office/src/lottery/steps/round.rs",
    "tools/office/src/lottery/steps/tag.rs",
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
fn every_cause_of_a_failure_has_a_chinese_text() {
    let manual = read("docs/reference/node.md");
    let errors = manual.split_once("\n## Errors\n").unwrap().1;
    let errors = errors.split("\n#").next().unwrap().lines();
    let of_nodes = errors.filter_map(|line| line.strip_prefix("| ")?.split('|').next());
    let mut keys: BTreeSet<&str> = of_nodes.flat_map(|cell| capitals(cell, '`')).collect();
    let client = ["cause_key", "failure"].map(|name| read(format!("clients/rust/src/{name}.rs")));
    let client = client.each_ref().map(|source| without_tests(source));
    keys.extend(client.iter().flat_map(|source| capitals(source, '"')));
    // It is the end of other keys.
    keys.remove("_NOT_FOUND");
    assert!(keys.len() > 60, "{keys:?}");
    let known = [group("cause"), group("reject_reason")];
    keys.retain(|key| {
        let key = key.to_lowercase().replace('_', "-");
        known.iter().all(|group| !group.contains_key(&key))
    });
    assert!(keys.is_empty(), "[cause] in {TABLE} lacks {keys:?}");
}

#[test]
fn every_refusal_behind_the_desk_has_a_chinese_text() {
    let names: Vec<String> = sources().iter().map(|path| name_of(path)).collect();
    let mut lacking = Vec::new();
    for part in BEHIND_THE_DESK {
        let names: Vec<&String> = names.iter().filter(|name| name.starts_with(part)).collect();
        assert!(!names.is_empty(), "{part} is not there");
        for name in names.into_iter().filter(|name| !name.ends_with("tests.rs")) {
            let text = read(name);
            let text = without_tests(&text);
            let count = |what: &str| text.matches(what).count();
            let made = ["Failed", "Usage", "NotFound"].map(|kind| {
                // The second is a pattern.
                count(&format!("Failure::{kind}(")) - count(&format!("Failure::{kind}(_)"))
            });
            let in_english = made.iter().sum::<usize>() + count("problems.add(");
            if in_english > count(".in_chinese(") {
                lacking.push(name.as_str());
            }
        }
    }
    assert!(
        lacking.is_empty(),
        "add Failure::in_chinese to each refusal in {lacking:?}"
    );
}
