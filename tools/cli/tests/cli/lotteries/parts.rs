//! The parts that a node sends of a lottery's record merge into the record that the CLI assembles.

use std::collections::BTreeSet;

use cairn_ledger::chain::NEWEST_RULES;
use cairn_proto::v1;
use cairn_proto::v1::lottery_service_client::LotteryServiceClient;
use prost::Message as _;
use tokio::runtime::Runtime;

use super::{with, written};
use crate::command::json;
use crate::fake::{Ledger, Node};
use crate::scene::lottery::Lottery;

async fn merged_parts(node: &Node, lottery: &Lottery) -> v1::LotteryFile {
    let mut client = LotteryServiceClient::connect(node.url.clone())
        .await
        .unwrap();
    let mut request = v1::GetLotteryRecordRequest {
        lottery_id: lottery.id.to_bytes(),
        start_leaf: 0,
    };
    let mut record = v1::LotteryFile::default();
    loop {
        let response = client.get_lottery_record(request.clone()).await;
        let response = response.unwrap().into_inner();
        let part = response.record.unwrap();
        assert_eq!(part.lottery.is_some(), response.next_leaf == 0);
        record.merge(&part.encode_to_vec()[..]).unwrap();
        if response.next_leaf == 0 {
            return record;
        }
        assert!(response.next_leaf > request.start_leaf);
        request.start_leaf = response.next_leaf;
    }
}

/// The record with all entries on one page, and with each author once.
fn normalised(mut record: v1::LotteryFile) -> (v1::LotteryFile, BTreeSet<Vec<u8>>) {
    let later = record.pages.split_off(1);
    let entries = later.into_iter().flat_map(|page| page.entries);
    record.pages[0].entries.extend(entries);
    let authors = std::mem::take(&mut record.authors);
    let authors = authors.iter().map(v1::MapReceipt::encode_to_vec);
    (record, authors.collect())
}

#[test]
fn the_parts_of_a_record_have_what_an_export_has_and_the_draw_is_repeated_from_them() {
    // The proofs of edition 5 omit a lottery that runs at the same time.
    let mut other = Lottery::open(Ledger::in_edition(5));
    other.fill();
    other.freeze();
    let folder = tempfile::tempdir().unwrap();
    for ledger in [other.ledger, Ledger::in_edition(NEWEST_RULES).set_up()] {
        let lottery = Lottery::whole(ledger);
        let node = Node::start(&lottery.ledger);
        let record = Runtime::new()
            .unwrap()
            .block_on(merged_parts(&node, &lottery));
        assert!(record.pages.len() > 1 && !record.authors.is_empty());
        let from = written(folder.path(), &lottery, &record);
        assert_eq!(json(&with(&["lottery", "recompute"], &from))["ok"], true);

        let id = lottery.id.to_string();
        let path = folder.path().join(&id);
        json(&node.args(&["lottery", "export", &id, "--out", path.to_str().unwrap()]));
        let exported = std::fs::read(path).unwrap();
        let exported = exported.strip_prefix(b"cairn-lottery-v1\n").unwrap();
        let exported = v1::LotteryFile::decode(exported).unwrap();
        assert_eq!(normalised(record), normalised(exported));
    }
}
