//! A newcomer finds code by the README's table of folders and by each crate's map of modules.

use std::collections::BTreeSet;
use std::fs;

use super::{crates, read, root};

#[test]
fn the_readme_lists_each_folder() {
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
}

#[test]
fn each_crate_has_a_map_of_its_modules() {
    let mut missing = Vec::new();
    for krate in crates() {
        let roots = ["lib.rs", "main.rs"].map(|name| root().join(&krate).join("src").join(name));
        let source = read(roots.iter().find(|path| path.exists()).unwrap());
        let map: String = source.lines().filter(|l| l.starts_with("//")).collect();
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
