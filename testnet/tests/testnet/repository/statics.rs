//! The desk's state belongs to `Desk`, so that it ends with the desk, and two desks in a process share none.

use super::layers::without_tests;
use super::{read, rust_files};

/// Every static counts, because the name of a type does not show whether it has a lock inside.
fn declares_static(line: &str) -> bool {
    let code = line.split(['/', '"']).next().unwrap();
    code.split([' ', '(', '{']).any(|word| word == "static")
}

#[test]
fn the_desk_has_no_statics() {
    assert!(declares_static(
        "pub(crate) static LAST: Cache = Cache::new();"
    ));
    assert!(!declares_static(
        "const A: &'static str = B; // a static text"
    ));
    let files = rust_files("apps/desk", "src");
    assert!(!files.is_empty());
    for file in files {
        let source = without_tests(&read(&file));
        let found = source.lines().find(|line| declares_static(line));
        assert_eq!(found, None, "{file:?}: use a field of Desk, or a const");
    }
}
