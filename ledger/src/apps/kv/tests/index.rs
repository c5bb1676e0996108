//! The index lists the names and finds the versions that a simple model has.

use std::collections::BTreeMap;

use proptest::prelude::*;

use super::scene::*;
use super::*;
use crate::data::log::{self, TreeId};
use crate::data::state::MemoryState;
use crate::engine::index::{self, GROUP, Index, PAGE, names};
use crate::hash;

const AUTHORS: [u8; 2] = [HEALTH, INSTITUTE];
const NAMES: u8 = 90;

/// An accepted entry of the model.
#[derive(Debug)]
struct Leaf {
    author: u8,
    kind: EntryKind,
    /// Name hashes and versions, ascending.
    writes: Vec<(Hash, u64)>,
}

/// Two registers with entries of both kinds, conflicts, and a change of key.
fn grown() -> (Ledger, Vec<Leaf>) {
    let mut ledger = edition_10();
    let mut leaves = Vec::new();
    let mut versions = BTreeMap::new();
    for step in 0..170u64 {
        if step == 80 {
            ledger.submit(rekey(&ledger, HEALTH, NEW_KEY)).unwrap();
            leaves.push(Leaf {
                author: OFFICES[0],
                kind: EntryKind::AuthorRekey,
                writes: Vec::new(),
            });
        }
        let dice = hash::plain(&step.to_be_bytes()).0;
        let author = AUTHORS[usize::from(dice[0] % 2)];
        let is_conflict = dice[1].is_multiple_of(8);
        let count = dice[2] % 8;
        let row = |n: u8| {
            let name = ((dice[3] % NAMES + n) % NAMES).to_string();
            let latest = versions
                .get(&name_hash(&public(author), &name))
                .unwrap_or(&0);
            restricted_row(&name, latest + 1 + u64::from(is_conflict), "value")
        };
        let (draft, rows) = if count < 3 {
            (named_value_draft(&ledger, author, &row(0)), vec![row(0)])
        } else {
            let rows = Vec::from_iter((2..count).map(row));
            (transaction_draft(&ledger, author, &rows), rows)
        };
        let kind = draft.kind;
        let by = if author == HEALTH && step >= 80 {
            NEW_KEY
        } else {
            author
        };
        let applied = ledger.block(vec![signed(&ledger, draft, by, &[])]);
        assert_eq!(applied.outcomes[0].rejected != 0, is_conflict);
        if !is_conflict {
            let write = |row: &Row| (name_hash(&public(author), &row.put.name), row.version);
            let mut writes = Vec::from_iter(rows.iter().map(write));
            writes.sort_unstable();
            versions.extend(writes.iter().copied());
            leaves.push(Leaf {
                author,
                kind,
                writes,
            });
        }
    }
    // The index must not depend on bodies.
    let all = of_kind(&ledger, EntryKind::NamedValue);
    erase(&mut ledger, all).unwrap();
    (ledger, leaves)
}

fn records_of(ledger: &Ledger, indexed: u64) -> MemoryState {
    let mut records = MemoryState::default();
    records.commit(index::records(&ledger.state, 0..indexed).unwrap());
    records
}

#[test]
fn all_pages_of_names_together_are_the_first_versions_however_far_the_index_is_built() {
    let (ledger, leaves) = grown();
    let all = leaves.len() as u64;
    assert!(all > 2 * GROUP);
    let chain = &ledger.chain;
    let cases = (0..=all / GROUP, 0..all / 2, 1..=all, 0..AUTHORS.len());
    proptest!(ProptestConfig::with_cases(60), |((groups, start, size, who) in cases)| {
        let records = records_of(&ledger, groups * GROUP);
        let index = Index { records: &records, indexed: groups * GROUP, state: &ledger.state };
        let log_root = log::root(&ledger.state, &TreeId::LEDGER, size).unwrap();
        let mut request = v1::ListNamesRequest { author: public(AUTHORS[who]), start_leaf: start, tree_size: size };
        let mut found = Vec::new();
        loop {
            let response = index.list_names(&request, size, &chain.id, &key(MEMBERS[0])).unwrap();
            prop_assert!(names::verify(&chain.members, &chain.id, &log_root, &request, &response).is_some());
            found.extend(response.name_hashes);
            if response.next_leaf == 0 {
                break;
            }
            request.start_leaf = response.next_leaf;
        }
        let searched = leaves.iter().take(size as usize).skip(start as usize);
        let writes = searched.filter(|leaf| leaf.author == AUTHORS[who]).flat_map(|leaf| &leaf.writes);
        let created = writes.filter(|(_, version)| *version == 1).map(|(name_hash, _)| name_hash.to_bytes());
        prop_assert_eq!(found, Vec::from_iter(created));
    });
}

#[test]
fn public_names_are_listed_by_prefix_once_they_are_indexed_and_restricted_names_never_are() {
    let mut ledger = edition_10();
    let author = public(HEALTH);
    let first = named_value_of(&ledger, &public_row("b/first", 1, "value"));
    ledger.submit(first).unwrap();
    let rows = [
        restricted_row("b/secret", 1, "value"),
        restricted_row("b/opened", 1, "value"),
    ];
    record(&mut ledger, &rows);
    record(&mut ledger, &numbered_rows(30));
    let abandoned = ledger.clone();
    record(
        &mut ledger,
        &[
            public_row("b/opened", 2, "value"),
            public_row("a", 1, "value"),
        ],
    );
    let approved = transaction_draft(&ledger, LAB, &[public_row("b/other", 1, "value")]);
    ledger
        .submit(signed(&ledger, approved, LAB, &[NOTARY]))
        .unwrap();

    let list =
        |ledger: &Ledger, records: &MemoryState, author: &Bytes, prefix: &str, after: &str| {
            let index = Index {
                records,
                indexed: 0,
                state: &ledger.state,
            };
            let request = v1::ListPublicNamesRequest {
                author: author.clone(),
                prefix: prefix.to_owned(),
                after: after.to_owned(),
                tree_size: 0,
            };
            let found = index
                .list_public_names(&request, ledger.tip().header.tree_size)
                .unwrap();
            (found.names.map(|names| names.join(" ")), found.is_behind)
        };
    let index_batch = |ledger: &Ledger, records: &mut MemoryState| {
        let index = Index {
            records: &*records,
            indexed: 0,
            state: &ledger.state,
        };
        let batch = index.public_name_records(&author).unwrap();
        assert!(batch.iter().all(|(key, _)| !contains(key, "secret")));
        records.commit(batch);
    };
    let names = |names: &str| Some(names.to_owned());
    let mut records = MemoryState::default();
    assert_eq!(list(&ledger, &records, &author, "b/", ""), (None, true));
    index_batch(&ledger, &mut records);
    assert_eq!(
        list(&ledger, &records, &author, "b/", ""),
        (names("b/first b/opened"), true)
    );
    index_batch(&ledger, &mut records);
    assert_eq!(
        list(&ledger, &records, &author, "b/", ""),
        (names("b/first b/opened"), false)
    );
    assert_eq!(
        list(&ledger, &records, &author, "b/", "b/first").0,
        names("b/opened")
    );
    assert_eq!(
        list(&ledger, &records, &public(LAB), "", "").0,
        names("b/other")
    );
    assert_eq!(
        list(&ledger, &records, &public(NOTARY), "", "").0,
        names("")
    );

    // Another history has other names at leaves that the stored position has passed.
    let mut other = abandoned;
    for name in ["c/1", "c/2"] {
        record(&mut other, &[public_row(name, 1, "value")]);
    }
    index_batch(&other, &mut records);
    assert_eq!(
        list(&other, &records, &author, "c/", "").0,
        names("c/1 c/2")
    );
}

#[test]
fn a_search_by_name_hash_finds_every_version_or_says_that_it_would_omit_one() {
    let (ledger, leaves) = grown();
    let all = leaves.len() as u64;
    let kinds = [EntryKind::NamedValue, EntryKind::Transaction];
    let kinds = prop::sample::subsequence(kinds.to_vec(), 0..=2);
    let cases = (0..=all / GROUP, 0..all / 2, all / 2..=all, 0..NAMES, kinds);
    proptest!(ProptestConfig::with_cases(200), |((groups, start, size, name, kinds) in cases)| {
        let records = records_of(&ledger, groups * GROUP);
        let index = Index { records: &records, indexed: groups * GROUP, state: &ledger.state };
        let subject = name_hash(&public(HEALTH), &name.to_string());
        let request = v1::ListLeavesRequest {
            kinds: kinds.iter().map(|kind| (*kind).into()).collect(),
            subject: subject.to_bytes(),
            start_leaf: start,
            ..Default::default()
        };
        let kind_at = |leaf: &u64| leaves[*leaf as usize].kind;
        let writes_name = |leaf: &u64| leaves[*leaf as usize].writes.iter().any(|(name_hash, _)| *name_hash == subject);
        let versions = Vec::from_iter((start..size).filter(writes_name));
        let expected = versions.iter().copied().filter(|leaf| kinds.is_empty() || kinds.contains(&kind_at(leaf)));
        let response = index.answer(&request, size, &ledger.chain.id, &key(MEMBERS[0])).unwrap();
        prop_assert_eq!(response.leaf_indexes, Vec::from_iter(expected));
        let has_transaction = versions.iter().any(|leaf| kind_at(leaf) == EntryKind::Transaction);
        let omits = kinds == [EntryKind::NamedValue] && has_transaction;
        prop_assert_eq!(index.omits_transaction(&request, size).unwrap(), omits);
    });
}

#[test]
fn a_search_does_not_read_the_versions_from_before_the_first_transaction() {
    let mut ledger = edition_10();
    let singles = 17 * GROUP;
    for first in (1..=singles).step_by(16) {
        let entry = |version| named_value_of(&ledger, &public_row("a", version, "value"));
        let entries = (first..first + 16).map(entry).collect();
        ledger.block(entries);
    }
    record(&mut ledger, &[public_row("a", singles + 1, "value")]);
    let records = records_of(&ledger, singles);
    let state = Watched::new(&ledger.state);
    let index = Index {
        records: &records,
        indexed: singles,
        state: &state,
    };
    let search = |start_leaf, kinds| {
        let request = v1::ListLeavesRequest {
            kinds,
            subject: name_hash(&public(HEALTH), "a").to_bytes(),
            start_leaf,
            ..Default::default()
        };
        let response = index.answer(&request, singles + 1, &ledger.chain.id, &key(MEMBERS[0]));
        response.unwrap().leaf_indexes
    };
    let page = PAGE as u64;
    assert_eq!(search(0, Vec::new()), Vec::from_iter(0..page));
    assert_eq!(search(page, Vec::new()), Vec::from_iter(page..=singles));
    assert_eq!(search(0, vec![EntryKind::Transaction.into()]), [singles]);
    assert!(state.reads.borrow().len() < 200);
}

#[test]
fn a_list_of_names_holds_only_for_its_request_its_log_and_a_member() {
    let chain = chain();
    let log_root = Hash([3; 32]);
    let request = v1::ListNamesRequest {
        author: public(HEALTH),
        start_leaf: 2,
        tree_size: 9,
    };
    let sign = |by, count: usize, next_leaf| {
        let response = v1::ListNamesResponse {
            name_hashes: (0..count).map(|n| document(n as u64).to_bytes()).collect(),
            next_leaf,
            ..Default::default()
        };
        names::sign(&key(by), &chain.id, &log_root, &request, response)
    };
    let is_valid =
        |log_root: &Hash, request: &v1::ListNamesRequest, response: &v1::ListNamesResponse| {
            names::verify(&chain.members, &chain.id, log_root, request, response).is_some()
        };
    let good = sign(MEMBERS[0], 6, 4);
    assert!(is_valid(&log_root, &request, &good));
    assert!(!is_valid(&Hash::ZERO, &request, &good));
    let other = v1::ListNamesRequest {
        author: public(NOTARY),
        ..request.clone()
    };
    assert!(!is_valid(&log_root, &other, &good));

    let mut changed = [(); 3].map(|()| good.clone());
    changed[0].name_hashes.pop();
    changed[1].next_leaf = 0;
    let joined = changed[2].name_hashes.split_off(4).concat();
    changed[2].name_hashes.push(joined.into());
    let signed_but_invalid = [
        sign(STRANGER, 6, 4),
        sign(MEMBERS[0], 6, 2),
        sign(MEMBERS[0], 6, 9),
        sign(MEMBERS[0], 1, 4),
        sign(MEMBERS[0], names::MAX_NAMES + 1, 0),
    ];
    for (case, response) in changed.iter().chain(&signed_but_invalid).enumerate() {
        assert!(!is_valid(&log_root, &request, response), "case {case}");
    }
}
