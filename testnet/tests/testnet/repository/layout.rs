//! A newcomer finds code by the README's table of folders and by each crate's map of modules.

use std::collections::BTreeSet;
use std::fs;

use super::{crates, read, root, rust_files};

#[test]
fn the_readme_lists_each_of_at_most_twelve_folders() {
    let readme = read("README.md");
    let rows = readme.lines().filter_map(|row| row.strip_prefix("| [`"));
    let listed: BTreeSet<String> = rows
        .filter_map(|row| Some(row.split_once("/`]")?.0.to_owned()))
        .collect();
    let entries = fs::read_dir(root()).unwrap().map(Result::unwrap);
    let folders: BTreeSet<String> = entries
        .filter(|entry| entry.path().is_dir())
        .map(|entry| entry.file_name().into_string().unwrap())
        .filter(|name| !name.starts_with('.') && !["target", "node_modules"].contains(&&name[..]))
        .collect();
    assert_eq!(listed, folders);
    assert!(folders.len() <= 12, "{folders:?}");
}

#[test]
fn each_crate_has_a_map_of_its_modules() {
    let mut missing = Vec::new();
    for krate in crates() {
        let roots = ["lib.rs", "main.rs"].map(|name| root().join(&krate).join("src").join(name));
        let source = read(roots.iter().find(|path| path.exists()).unwrap());
        let map: String = source.lines().filter(|l| l.starts_with("//!")).collect();
        let modules = source.lines().filter_map(|line| {
            let line = line.strip_prefix("pub ").unwrap_or(line);
            line.strip_prefix("mod ")?.strip_suffix(';')
        });
        for name in modules.filter(|name| !["tests", "testing"].contains(name)) {
            if !map.contains(&format!("`{name}`")) && !map.contains(&format!("`{name}/`")) {
                missing.push(format!("{krate}: {name}"));
            }
        }
    }
    assert!(missing.is_empty(), "not in their crate's map: {missing:#?}");
}

/// Each program is linked separately, and compiles the helpers that it shares again.
#[test]
fn a_crate_has_at_most_one_program_of_integration_tests() {
    for krate in crates() {
        let tests = root().join(&krate).join("tests");
        let mut programs = rust_files(&krate, "tests");
        programs.retain(|path| path.parent() == Some(&tests) || path.ends_with("main.rs"));
        assert!(programs.len() <= 1, "make these one: {programs:#?}");
    }
}

#[test]
fn no_crate_includes_source_files_by_path() {
    for path in crates().iter().flat_map(|krate| rust_files(krate, "src")) {
        assert!(!read(&path).contains("#[path"), "{}", path.display());
    }
}
