//! Nodes that leave an entry out of a list, or change one.

use cairn_client::text::timestamp;
use cairn_ledger::encoding::canonical;
use cairn_proto::v1::{self, SignaturePurpose};
use futures::StreamExt as _;
use serde_json::Value;

use super::{Story, column, document, list};
use crate::command::{cairn, fails, json};
use crate::fake::Node;
use crate::fake::genesis::{CREATED_MS, OFFICES};
use crate::scene::codes::DAY;

type Lie = fn(&mut v1::Block);

fn entries(block: &mut v1::Block) -> &mut Vec<v1::SignedEntry> {
    &mut block.proposal.get_or_insert_default().entries
}

/// A node that changes each block in this way.
fn liar(story: &Story, lie: Lie) -> Node {
    let node = story.node();
    node.hook(move |backend, request: v1::StreamBlocksRequest| {
        let changed = backend.stream_blocks(request)?.map(move |message| {
            let mut message = message?;
            message.block.iter_mut().for_each(lie);
            Ok(message)
        });
        Ok(changed.boxed())
    });
    node
}

const LIES: [(&str, Lie); 6] = [
    ("hides a rejected entry", |block| {
        if let Some(at) = block.outcomes.iter().position(|it| it.rejected != 0) {
            block.outcomes.remove(at);
            entries(block).remove(at);
        }
    }),
    ("hides the last of several entries", |block| {
        block.outcomes.truncate(2);
        entries(block).truncate(2);
    }),
    ("hides approvals", |block| {
        for entry in entries(block) {
            let signatures = &mut entry.signatures;
            signatures.retain(|it| it.purpose() == SignaturePurpose::Author);
        }
    }),
    ("drops the signature of a rejected entry", |block| {
        if let Some(at) = block.outcomes.iter().position(|it| it.rejected != 0) {
            entries(block)[at].signatures.clear();
        }
    }),
    ("changes a body", |block| {
        if let Some(entry) = entries(block).get_mut(2) {
            entry.body = "other".into();
        }
    }),
    ("moves a block to another time", |block| {
        let mut header: v1::Header = canonical::decode(&block.header).unwrap();
        header.timestamp_ms += u64::from(block.outcomes.len() == 3);
        block.header = canonical::encode(&header);
    }),
];

#[test]
fn a_false_block_is_an_error_and_another_node_continues_the_list() {
    let story = Story::new();
    let honest = story.node();
    let all = list(&honest, &["--rejected"]);
    let folder = tempfile::tempdir().unwrap();
    let out = folder.path().join("report.html");
    for (what, lie) in LIES {
        let liar = liar(&story, lie);
        let error = fails(&liar.args(&["entry", "list", "--rejected"]), 10);
        assert!(error.contains("did not prove block"), "{what}: {error}");
        fails(
            &liar.args(&["audit", "report", "--out", out.to_str().unwrap()]),
            10,
        );
        assert!(!out.exists(), "{what}");
        let both = honest.args(&["entry", "list", "--rejected", "--node", &liar.url]);
        assert_eq!(json(&both), Value::from(all.clone()), "{what}");
    }
}

#[test]
fn a_node_cannot_move_the_beginning_of_a_list() {
    let story = Story::new();
    let (node, since) = (story.node(), timestamp(CREATED_MS + DAY));
    node.hook(|backend, request: v1::ListEntriesRequest| {
        let mut answer = backend.list_entries(request)?;
        answer.entries[0].timestamp_ms = 0;
        answer.entries[0].height += 3;
        Ok(answer)
    });
    for flags in [["--since", &since], ["--from", "1"]] {
        let error = fails(&node.args(&["entry", "list", flags[0], flags[1]]), 10);
        assert!(error.contains("not before the wanted entries"), "{error}");
    }
}

#[test]
fn blocks_of_another_history_count_only_as_a_fork() {
    let mut story = Story::new();
    let mut other = story.ledger.clone();
    let hidden = document(&mut story.ledger, "hidden", OFFICES[0]);
    story.ledger.record(hidden);
    other.block(Vec::new());
    for (has_certificates, code) in [(false, 10), (true, 12)] {
        let (node, other) = (story.node(), other.clone());
        node.hook(move |backend, request: v1::StreamBlocksRequest| {
            let true_ledger = std::mem::replace(&mut backend.ledger, other.clone());
            if !has_certificates {
                backend.ledger.checkpoints.clear();
            }
            let blocks = backend.stream_blocks(request);
            backend.ledger = true_ledger;
            blocks
        });
        fails(&node.args(&["entry", "list"]), code);
        // Nothing is printed before a certificate proves it.
        let args = node.args(&["entry", "list", "--format", "jsonl"]);
        let done = cairn(&args).assert().code(code);
        assert_eq!(done.get_output().stdout.is_empty(), !has_certificates);
    }
    assert!(column(&list(&story.node(), &[]), "leaf_index").ends_with("10 11"));
}
