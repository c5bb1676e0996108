//! A library says what is wrong, and leaves flags and commands to the CLI.

use super::layers::without_tests;
use super::{crates, read, rust_files};

/// The flag or the command of the CLI that a line of code mentions. `groups` are the CLI's first words.
fn mention<'a>(line: &'a str, groups: &[&str]) -> Option<&'a str> {
    let words = Vec::from_iter(line.split([' ', '"', '(', ')', ',', ':', '`']));
    let is_flag = |word: &str| {
        word.strip_prefix("--")
            .is_some_and(|name| name.starts_with(|first: char| first.is_ascii_lowercase()))
    };
    let command = words
        .windows(2)
        .find(|pair| pair[0] == "cairn" && groups.contains(&pair[1]));
    words
        .iter()
        .copied()
        .find(|word| is_flag(word))
        .or(command.map(|pair| pair[1]))
}

#[test]
fn no_library_mentions_a_flag_or_a_command_of_the_cli() {
    let reference = read("docs/reference/cairn.md");
    let groups = Vec::from_iter(
        reference
            .lines()
            .filter_map(|line| line.strip_prefix("## cairn ")),
    );
    assert_eq!(
        mention("\"see: cairn member list\"", &groups),
        Some("member")
    );
    assert_eq!(mention("\"add --ease\"", &groups), Some("--ease"));
    assert_eq!(mention("b\"cairn v1 header\"", &groups), None);

    let libraries = [
        "ledger",
        "clients/",
        "apps/lists",
        "apps/office",
        "platform/",
    ];
    let crates = crates();
    let crates = crates
        .iter()
        .filter(|krate| libraries.iter().any(|prefix| krate.starts_with(prefix)));
    let mut found = Vec::new();
    for file in crates.flat_map(|krate| rust_files(krate, "src")) {
        // A printed report tells its reader how to check it, and released forms keep their bytes.
        let is_exempt = |part: &std::ffi::OsStr| {
            ["report", "tests", "tests.rs"]
                .iter()
                .any(|name| part == *name)
        };
        if file.iter().any(is_exempt) {
            continue;
        }
        let source = without_tests(&read(&file));
        let code = source
            .lines()
            .filter(|line| !line.trim_start().starts_with("//"));
        found.extend(
            code.filter_map(|line| {
                Some(format!("{}: {}", file.display(), mention(line, &groups)?))
            }),
        );
    }
    assert!(
        found.is_empty(),
        "add a Remedy or an Intent instead: {found:#?}"
    );
}
