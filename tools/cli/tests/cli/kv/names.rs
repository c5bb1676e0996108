//! Where a listing gets its names, and what it costs.

use bytes::Bytes;
use cairn_client::kv::{Content, Listed, Listing, Version};
use cairn_ledger::apps::kv::name_hash;
use cairn_ledger::data::log::{self, TreeId};
use cairn_ledger::engine::index::names;

use super::lists::{column, has_all, table};
use super::watching::{LABORATORY, id, record_approved_result, write};
use super::*;
use crate::fake::Traffic;

fn list_line(author: u8, flags: &str) -> String {
    format!("kv list --author {} {flags}", id(author))
        .trim_end()
        .to_owned()
}

#[test]
fn a_listing_receives_no_more_bytes_after_further_versions() {
    let received = |versions| {
        let mut ledger = Ledger::current();
        for version in 1..=versions {
            write(&mut ledger, &[("a", version), ("b", version)]);
        }
        let traffic = Traffic::default();
        let node = traffic.beside(&Node::start(&ledger), 1);
        let listing = json(&node.args(&words(&list_line(HEALTH, "--trust-one-index"))));
        assert_eq!(column(&listing, "text"), format!("v{versions} v{versions}"));
        traffic.take()
    };
    let few = received(2);
    let many = received(40);
    assert!(many < few * 5 / 4, "{few} bytes, and then {many}");
}

#[test]
fn a_false_index_neither_hides_a_name_nor_adds_one_of_another_author() {
    let mut ledger = edition_10();
    record_under(&mut ledger, HEALTH, "a", "old", 1);
    write(&mut ledger, &[("b", 1), ("x!", 1)]);
    record_approved_result(&mut ledger);
    let honest = Node::start(&ledger).of_member(2);
    let live = Live::of(ledger.clone());
    live.node.hook(|backend, request: v1::ListNamesRequest| {
        let mut response = backend.list_names(request.clone())?;
        response.name_hashes.remove(0);
        let foreign = ["batch", "batch!", "absent"]
            .map(|name| name_hash(&public(LABORATORY), name).to_bytes());
        response.name_hashes.extend(foreign);
        let ledger = &backend.ledger;
        let root = log::root(&ledger.state, &TreeId::LEDGER, request.tree_size).unwrap();
        Ok(names::sign(
            &key(backend.member),
            &ledger.chain.id,
            &root,
            &request,
            response,
        ))
    });
    let shown = |node: &Node, flags: &str| {
        let listing = json(&node.args(&words(&list_line(HEALTH, flags))));
        json!([
            column(&listing, "name"),
            listing["withheld"],
            listing["rests_on"]
        ])
    };
    assert_eq!(shown(&live.node, ""), json!(["a b", 1, "log"]));
    assert_eq!(
        shown(&live.node, "--trust-one-index"),
        json!(["b", 1, "one-index"])
    );
    let both = format!("--node {}", honest.url);
    assert_eq!(shown(&live.node, &both), json!(["a b", 1, "two-indexes"]));
    let own = format!("{both} --read-own --key {}", live.key("health"));
    assert_eq!(shown(&live.node, &own), json!(["a b", 0, "two-indexes"]));
    assert_eq!(
        shown(&Node::start(&ledger).without_index(), ""),
        json!(["a b", 1, "log"])
    );
}

#[test]
fn reads_name_the_approver() {
    let mut ledger = Ledger::current();
    record_approved_result(&mut ledger);
    let mut authors = ledger.chain.genesis.authors.iter();
    let name = authors
        .find(|author| author.public_key == public(HEALTH))
        .unwrap()
        .name
        .clone();
    let live = Live::of(ledger);
    for command in ["list --trust-one-index", "get batch", "history batch"] {
        let line = format!("kv {command} --author {}", id(LABORATORY));
        has_all(
            &table(&live, &line, 0),
            &["approver", &format!("{name} ({})", id(HEALTH))],
        );
        assert_eq!(live.run(&words(&line))["approver_name"], name);
    }
    assert_eq!(
        live.run(&words(&list_line(HEALTH, "--trust-one-index")))["approver"],
        Value::Null
    );
}

fn version_in(response: &Bytes) -> Version {
    Version {
        state: v1::KvState {
            commitment: response.slice(..32),
            entry_id: response.slice(..32),
            previous: response.slice(..32),
            ..Default::default()
        },
        signed_by: response.slice(..32),
        approved_by: None,
        is_public: true,
        content: Content::Present(response.slice(..5)),
        name: NAME.to_owned(),
    }
}

#[test]
fn a_listing_keeps_at_most_200_bytes_beside_a_name_and_its_value() {
    let response = Bytes::from(vec![1; 4_096]);
    let mut listing = Listing::new(public(HEALTH), v1::Author::default(), "");
    listing.add(version_in(&response));
    assert_eq!(*listing.values[NAME].value, [1; 5]);
    assert!(
        response.is_unique(),
        "the listing keeps the response in memory"
    );
    assert!(size_of::<(String, Listed)>() <= 200);
}

#[test]
fn a_listed_version_needs_the_approval_of_the_authors_own_approver() {
    let author = v1::Author {
        approver: public(HEALTH),
        ..Default::default()
    };
    let listing = Listing::new(public(LABORATORY), author, "");
    let owners = [LABORATORY, HEALTH, AUTHORITY]
        .map(|author| (public(author), public(author)))
        .into();
    let is_own = |approver: Option<u8>| {
        let latest = Version {
            approved_by: approver.map(public),
            ..version_in(&public(LABORATORY))
        };
        listing.is_own(&latest, &owners).ok()
    };
    assert_eq!(
        [Some(HEALTH), Some(AUTHORITY), None].map(is_own),
        [Some(true), None, None]
    );
}
