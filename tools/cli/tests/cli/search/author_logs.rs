//! From edition 11 on, one node proves that a list of an author's entries is complete, and skips other blocks.

use cairn_client::system::now_ms;
use cairn_proto::v1::{self, EntryKind};
use futures::StreamExt as _;
use serde_json::{Value, json};

use super::indexes::hiding;
use super::{LATE, LATE_NAME, change_authors, column, document, id};
use crate::command::{cairn, fails};
use crate::fake::genesis::{MEMBERS, OFFICES};
use crate::fake::{Ledger, Node};
use crate::scene::codes::DAY;

/// Records a document of the late author after 160 unrelated entries, and returns the height of its block.
fn note(ledger: &mut Ledger, text: &str) -> u64 {
    ledger.grow(16);
    let entry = document(ledger, text, LATE[1]);
    ledger.record(entry);
    ledger.header().height
}

fn start(ledger: &Ledger) -> Node {
    Node::start(&ledger.cosigned(&MEMBERS, now_ms() + DAY))
}

/// The object that `cairn entry list` prints, and the last line of its notes.
fn list(node: &Node, flags: &[&str]) -> (Value, String) {
    let arguments = [&["entry", "list", "--as-object", "-o", "json"], flags].concat();
    let output = cairn(&node.args(&arguments)).output().unwrap();
    let notes = String::from_utf8(output.stderr).unwrap();
    assert!(output.status.success(), "{flags:?}: {notes}");
    let last_line = notes.lines().last().unwrap().to_owned();
    (serde_json::from_slice(&output.stdout).unwrap(), last_line)
}

fn leaves(listed: &Value) -> String {
    column(listed["entries"].as_array().unwrap(), "leaf_index")
}

/// The leaves of the late author, from a scan of all blocks.
fn scanned(node: &Node) -> String {
    leaves(&list(node, &["--signer", &id(LATE[0]), "--rejected"]).0)
}

#[test]
fn the_only_node_cannot_omit_an_entry_of_an_author() {
    let mut ledger = Ledger::in_edition(11);
    change_authors(&mut ledger);
    let earlier = ledger.cosigned(&MEMBERS, now_ms() + DAY);
    let height = note(&mut ledger, "note");
    ledger.grow(8);
    let expected = scanned(&start(&ledger));
    assert_eq!(expected.split(' ').count(), 3);
    let late = id(LATE[0]);
    for author in [late.as_str(), LATE_NAME] {
        let node = hiding(start(&ledger));
        let (listed, last_line) = list(&node, &["--signer", author]);
        assert_eq!(leaves(&listed), expected);
        assert_eq!(listed["proven_from_leaf"], 0);
        assert!(last_line.contains("proven to be complete"), "{last_line}");
        let streams = node.requests::<v1::StreamBlocksRequest>();
        for skipped in [height - 3, ledger.header().height] {
            let mut streams = streams.iter();
            assert!(
                streams
                    .all(|stream| !(stream.first_height..=stream.last_height).contains(&skipped))
            );
        }
    }

    let search = ["entry", "list", "--signer", &late];
    let old_log = start(&ledger);
    old_log.hook(move |backend, request: v1::GetMapProofRequest| {
        let newest = std::mem::replace(&mut backend.ledger, earlier.clone());
        let response = backend.get_map_proof(request);
        backend.ledger = newest;
        response
    });
    let output = cairn(&old_log.args(&search)).assert().failure();
    assert!(output.get_output().stdout.is_empty());

    let empty_block = start(&ledger);
    empty_block.hook(move |backend, request: v1::StreamBlocksRequest| {
        let changed = backend.stream_blocks(request)?.map(move |message| {
            let mut message = message?;
            let block = message.block.get_or_insert_default();
            if block.outcomes.len() == 1 {
                block.outcomes.clear();
                block.proposal.get_or_insert_default().entries.clear();
            }
            Ok(message)
        });
        Ok(changed.boxed())
    });
    let error = fails(&empty_block.args(&search), 10);
    assert!(error.contains("did not prove block"), "{error}");
}

#[test]
fn the_part_before_edition_11_rests_on_indexes_or_on_all_blocks() {
    let mut ledger = Ledger::in_edition(10);
    change_authors(&mut ledger);
    let change = v1::RulesChange {
        rules_version: 11,
        from_height: ledger.header().height + 2,
    };
    ledger.submit(EntryKind::RulesChange, &OFFICES, &[], &change);
    let first_leaf = ledger.header().tree_size;
    note(&mut ledger, "note");
    let node = start(&ledger);
    let expected = scanned(&node);
    let late = id(LATE[0]);

    let (listed, last_line) = list(&node, &["--signer", LATE_NAME]);
    assert_eq!(leaves(&listed), expected);
    assert_eq!(listed["proven_from_leaf"], first_leaf);
    assert!(
        last_line.ends_with("all earlier blocks of the period were read"),
        "{last_line}"
    );

    // Both indexes omit the last entry, which the author's log has.
    let first = hiding(start(&ledger));
    let second = hiding(start(&ledger).of_member(2));

    let (listed, last_line) = list(
        &first,
        &["--signer", &late, "--index", "--node", &second.url],
    );
    assert_eq!(leaves(&listed), expected);
    assert_eq!(listed["indexes"], json!(["Institution 1", "Institution 2"]));
    assert_eq!(listed["proven_from_leaf"], first_leaf);
    assert!(
        last_line.contains(&format!("from leaf {first_leaf} on")),
        "{last_line}"
    );

    // Indexes could omit an author with the same name.
    let other = start(&ledger).of_member(2);
    let (listed, _) = list(
        &node,
        &["--signer", LATE_NAME, "--index", "--node", &other.url],
    );
    assert_eq!(leaves(&listed), expected);
    assert!(listed["proven_from_leaf"].is_null());
}
