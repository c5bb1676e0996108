//! Checks of the repository: its documents, layout, layers and build. They start no node.

mod docs;
mod features;
mod granters;
mod layers;
mod layout;
mod references;
mod remedies;
mod statics;
mod terms;
mod visibility;

use std::fs;
use std::path::{Path, PathBuf};

fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR")).parent().unwrap()
}

fn read(path: impl AsRef<Path>) -> String {
    let path = root().join(path);
    fs::read_to_string(&path).unwrap_or_else(|error| panic!("{}: {error}", path.display()))
}

/// The folders of all crates, from the workspace's members.
fn crates() -> Vec<String> {
    let manifest: toml::Table = read("Cargo.toml").parse().unwrap();
    manifest["workspace"]["members"].clone().try_into().unwrap()
}

/// All files below `folder` with this ending.
fn files(folder: &Path, ending: &str) -> Vec<PathBuf> {
    let mut found = Vec::new();
    let Ok(entries) = fs::read_dir(folder) else {
        return found;
    };
    for entry in entries {
        let path = entry.unwrap().path();
        if path.is_dir() {
            found.extend(files(&path, ending));
        } else if path.to_string_lossy().ends_with(ending) {
            found.push(path);
        }
    }
    found.sort();
    found
}

/// The Rust files below `part`, such as `src`, of a crate.
fn rust_files(krate: &str, part: &str) -> Vec<PathBuf> {
    files(&root().join(krate).join(part), ".rs")
}
