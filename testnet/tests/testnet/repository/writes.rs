//! A file that is read and then changed is locked first, with `Locked` or `Appender` of
//! `cairn-platform`. Code that writes files in another way is listed here, with the reason why two
//! processes lose nothing.

use std::collections::BTreeSet;
use std::path::Path;

use super::layers::without_tests;
use super::{crates, read, root, rust_files};

/// Calls that open a file for writing, or give it another name.
const OPENING: [&str; 8] = [
    "File::create",
    "File::options",
    "OpenOptions::new",
    "private_file()",
    "fs::write",
    "fs::copy",
    "fs::rename",
    "fs::hard_link",
];

/// Files and folders with such calls.
const MAY_OPEN: &[&str] = &[
    // The functions that all others use.
    "storage/platform/src/",
    "clients/rust/src/file.rs",
    "tools/office/src/files/private_file.rs",
    // Only new files, which fails if there is one.
    "storage/keys/src/file.rs",
    "node/src/commands/backup/store.rs",
    "node/src/disk/mod.rs",
    // Single lines, which the system appends.
    "node/src/api/audit_log.rs",
    // The locks of the data folder, and what is written under them.
    "node/src/disk/backup_lock.rs",
    "node/src/disk/data_folder.rs",
    "node/src/commands/backup/restore.rs",
    "node/src/commands/backup/uncertified.rs",
    "node/src/inbox/store.rs",
    "node/src/transparency/publisher.rs",
    "storage/src/rocks/",
    // Under the lock of the mirror's checkpoint.
    "tools/office/src/transparency/tlog/mirror.rs",
    // The lock of a monitor's copy, and a new copy under it. Events, which the system appends.
    "tools/monitor/src/copy/open.rs",
    "tools/monitor/src/deliver.rs",
    // The lock of the desk's folder, and uploads, which are new files in it.
    "tools/desk/src/lib.rs",
    "tools/desk/src/store/folder.rs",
    "tools/desk/src/ui/form.rs",
];

/// Calls that replace a whole file without a lock.
const REPLACING: [&str; 4] = [
    "file::write(",
    "file::write_lazily(",
    "file::replace(",
    "drafts::write(",
];

/// Files and folders with such calls.
const MAY_REPLACE: &[&str] = &[
    // The ledger's `file::write` only encodes.
    "ledger/src/",
    "node/src/replica/conflict.rs",
    // `drafts::write` itself.
    "clients/rust/src/drafts.rs",
    // Results, which do not depend on what the file contained.
    "tools/cli/src/commands/audit/report.rs",
    "tools/cli/src/commands/checkpoint.rs",
    "tools/cli/src/commands/entry/show.rs",
    "tools/cli/src/commands/lottery/present.rs",
    "tools/cli/src/commands/lottery/report.rs",
    "tools/cli/src/commands/pass/show.rs",
    "tools/cli/src/commands/proof/mod.rs",
    "tools/office/src/code/handout.rs",
    "tools/office/src/lottery/files/own_list.rs",
    "tools/office/src/lottery/files/receipt_file.rs",
    "tools/office/src/lottery/files/receipts.rs",
    "tools/office/src/lottery/files/tag_files.rs",
    "tools/office/src/lottery/queries/export.rs",
    "tools/office/src/lottery/steps/receipt_sheet.rs",
    "tools/office/src/transparency/equivocations.rs",
    // An opening whose result is unknown. Overlapping runs open two lotteries, like consecutive ones.
    "tools/cli/src/commands/lottery/open.rs",
    // In the desk's folder, which one process has locked.
    "tools/desk/src/pages/codes/tasks.rs",
    "tools/desk/src/store/",
];

/// Whether the code has one of the calls, or imports a function so that its calls would not be found.
fn calls(source: &str, wanted: &[&str]) -> bool {
    let code = without_tests(source);
    let lines = code.lines().filter(|line| !line.trim().starts_with("//"));
    let code: String = lines.flat_map(|line| [line.trim(), " "]).collect();
    let is_imported = |call: &str| {
        let Some((module, name)) = call.trim_end_matches('(').split_once("::") else {
            return false;
        };
        let imports = code.split(';').filter_map(|part| part.split_once("use "));
        let mut names = imports.filter_map(|(_, path)| path.split_once(&format!("{module}::")));
        names.any(|(_, names)| names.split(['{', '}', ',', ' ']).any(|word| word == name))
    };
    let is_called = |call: &str| {
        let mut found = code.match_indices(call);
        found.any(|(at, _)| !code[..at].ends_with(char::is_alphanumeric))
    };
    let mut wanted = wanted.iter();
    wanted.any(|call| is_called(call) || is_imported(call))
}

/// Compares the list with the files of the programs and packages that have one of the calls.
fn assert_only_in(allowed: &[&str], wanted: &[&str]) {
    let tools = ["testnet", "proto/generator", "node/load", "consensus/sim"];
    let mut shipped = crates();
    shipped.retain(|krate| !tools.iter().any(|tool| krate.starts_with(tool)));
    let is_test = |path: &Path| {
        let mut parts = path.iter().filter_map(|part| Path::new(part).file_stem());
        parts.any(|part| part == "tests" || part == "testing")
    };
    let mut unused: BTreeSet<&str> = allowed.iter().copied().collect();
    let mut others = Vec::new();
    for path in shipped.iter().flat_map(|krate| rust_files(krate, "src")) {
        let path = path.strip_prefix(root()).unwrap();
        if !is_test(path) && calls(&read(path), wanted) {
            match allowed.iter().find(|place| path.starts_with(place)) {
                Some(place) => unused.retain(|other| other != place),
                None => others.push(path.to_owned()),
            }
        }
    }
    assert!(
        others.is_empty(),
        "{others:#?} use one of {wanted:?}. Call `file::lock` before the file is read, and write it \
         with `update`; or add them to the list, with the reason why that is not needed"
    );
    assert!(unused.is_empty(), "remove from the list: {unused:#?}");
}

#[test]
fn files_are_opened_for_writing_only_in_the_listed_places() {
    assert_only_in(MAY_OPEN, &OPENING);
}

#[test]
fn files_are_replaced_without_a_lock_only_in_the_listed_places() {
    assert_only_in(MAY_REPLACE, &REPLACING);
}

#[test]
fn a_call_that_writes_is_found_also_behind_an_import() {
    for (source, is_found) in [
        ("std::fs::write(path, bytes)?;", true),
        ("use std::fs::{self, rename};", true),
        ("use std::fs::{self, File};", false),
        ("JournalFile::create(path)", false),
        ("// fs::write", false),
        ("#[cfg(test)]\nmod tests {\n    fs::write(a, b);\n}", false),
    ] {
        assert_eq!(calls(source, &OPENING), is_found, "{source}");
    }
    assert!(calls("use cairn_client::file::write;", &REPLACING));
}
