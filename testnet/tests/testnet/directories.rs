//! The testnet deletes only directories that it has created.

use std::fs;

use cairn_testnet::TestFolder;

use crate::{printed, testnet};

#[test]
fn no_command_touches_a_directory_that_the_testnet_did_not_create() {
    for (line, name) in [
        ("up tests --nodes 1", "tests"),
        ("down tests --delete", "tests"),
        ("demo", "demo"),
        ("chaos", "chaos"),
        ("scenario gate", "scenario"),
    ] {
        for other in ["keys/own.key", "commands.log", "cluster.json"] {
            let data = TestFolder::new().unwrap();
            let directory = data.path().join(name);
            let files = [directory.join("test_app.py"), directory.join(other)];
            for file in &files {
                fs::create_dir_all(file.parent().unwrap()).unwrap();
                fs::write(file, "mine").unwrap();
            }
            let output = testnet(data.path(), &Vec::from_iter(line.split(' ')));
            let message = printed(&output);
            assert_eq!(output.status.code(), Some(1), "{line}: {message}");
            assert!(message.contains("Choose another name"), "{line}: {message}");
            assert_eq!(fs::read_dir(&directory).unwrap().count(), files.len());
            for file in &files {
                assert_eq!(fs::read_to_string(file).unwrap(), "mine");
            }
        }
    }
}

#[test]
fn a_testnet_is_deleted_by_its_marker_or_by_its_complete_layout() {
    // The first one is a testnet of a release without markers, and the second one a failed first start.
    for lost in [".cairn-testnet", "cluster.json"] {
        let data = TestFolder::new().unwrap();
        let directory = data.path().join("local");
        let succeeds = |arguments: &[&str]| {
            let output = testnet(data.path(), arguments);
            assert!(output.status.success(), "{}", printed(&output));
        };
        succeeds(&["up", "--nodes", "1"]);
        succeeds(&["down"]);
        fs::remove_file(directory.join(lost)).unwrap();
        succeeds(&["down", "--delete"]);
        assert!(!directory.exists());
    }
}
