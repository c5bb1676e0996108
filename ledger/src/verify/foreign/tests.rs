//! A whole state is taken as it is, and with any one record that blocks commit to changed, missing
//! or added it is rejected.
#![allow(clippy::unwrap_used)]

use std::collections::BTreeMap;

use bytes::Bytes;
use cairn_proto::v1;
use prost::Message as _;

use super::*;
use crate::data::state::MemoryState;
use crate::data::{checkpoint, keyspace};
use crate::encoding::canonical;
use crate::testing::*;

const SECRET: [u8; 32] = [7; 32];

/// A ledger with accepted and rejected entries, and the certificate of its last block.
fn grown() -> (Ledger, CertifiedCheckpoint) {
    let mut ledger = Ledger::new();
    for block in 0..20u64 {
        // Blocks share a document with the one before, so that one entry of each is rejected.
        let entries = (0..7).map(|n| ledger.evidence(6 * block + n)).collect();
        ledger.block(entries);
    }
    let proto = ledger.checkpoint(&[0, 1, 3]);
    let certified = checkpoint::certify(&ledger.chain.id, &ledger.chain.members, &proto).unwrap();
    (ledger, certified)
}

fn with(pairs: &BTreeMap<Vec<u8>, Bytes>) -> MemoryState {
    let mut state = MemoryState::default();
    state.commit(pairs.clone().into_iter().collect());
    state
}

#[test]
fn a_whole_state_is_taken_and_any_changed_missing_or_added_record_is_rejected() {
    let (ledger, certified) = grown();
    let check = |state: &MemoryState| check(&ledger.chain, state, &certified, &SECRET);
    let checked = check(&ledger.state).unwrap();
    assert_eq!((checked.blocks, checked.entries), (22, 140));
    assert!(checked.leaves > 100 && checked.keys > 100, "{checked:?}");

    let bound = [
        keyspace::MAP_VALUE,
        keyspace::MAP_PAGE,
        keyspace::TILE,
        keyspace::ENTRY,
        keyspace::BODY,
        keyspace::LEAF,
        keyspace::OUTCOME,
        keyspace::TIP,
    ];
    let whole = ledger.state.pairs();
    for (key, value) in whole.iter().filter(|(key, _)| bound.contains(&key[0])) {
        let mut changed = whole.clone();
        let mut bytes = value.to_vec();
        let last = bytes.len() - 1;
        bytes[last] ^= 1;
        changed.insert(key.clone(), bytes.into());
        assert!(check(&with(&changed)).is_err(), "changed {key:02x?}");
        changed.remove(key);
        assert!(check(&with(&changed)).is_err(), "without {key:02x?}");
    }
    // A block's own record also keeps the proposal, which only a replay can judge; its header and
    // outcomes are bound.
    for height in 0..22u64 {
        let key = keyspace::key(keyspace::BLOCK, &[&height.to_be_bytes()]);
        let mut block = v1::Block::decode(whole[&key].clone()).unwrap();
        let mut header = block.header.to_vec();
        let last = header.len() - 1;
        header[last] ^= 1;
        let mut changed = whole.clone();
        let other = v1::Block {
            header: header.into(),
            ..block.clone()
        };
        changed.insert(key.clone(), canonical::encode(&other));
        assert!(check(&with(&changed)).is_err(), "header {height}");
        if block.outcomes.pop().is_some() {
            changed.insert(key, canonical::encode(&block));
            assert!(check(&with(&changed)).is_err(), "outcome of {height}");
        }
    }
    for (record, raw) in [
        (keyspace::MAP_VALUE, vec![0xff; 32]),
        (keyspace::ENTRY, vec![0xff; 12]),
        (keyspace::BODY, vec![0xff; 12]),
        (keyspace::LEAF, vec![0xff; 8]),
        (keyspace::OUTCOME, vec![0xff; 32]),
        (keyspace::BLOCK, vec![0xff; 8]),
    ] {
        let mut more = whole.clone();
        more.insert(keyspace::key(record, &[&raw]), Bytes::from_static(b"more"));
        assert!(
            check(&with(&more)).is_err(),
            "more in {}",
            char::from(record)
        );
    }
}

#[test]
fn no_record_can_hide_between_the_parts() {
    let (ledger, certified) = grown();
    assert!(
        Plan::new(&ledger.chain, &ledger.state, None, &SECRET)
            .unwrap()
            .costs()
            .len()
            > 30
    );
    let whole = ledger.state.pairs();
    let ordered = whole
        .keys()
        .filter(|key| b"vebloh".contains(&key[0]))
        .step_by(3);
    let near = ordered.flat_map(|key| {
        [1, 2, 8, 9]
            .map(|len| key[..len].to_vec())
            .into_iter()
            .chain([[key, &[0][..]].concat()])
    });
    for key in std::collections::BTreeSet::from_iter(near.filter(|key| !whole.contains_key(key))) {
        let mut more = crate::data::state::Overlay::new(&ledger.state);
        more.put(key.clone(), "more");
        assert!(
            check(&ledger.chain, &more, &certified, &SECRET).is_err(),
            "{key:02x?}"
        );
    }
}

#[test]
fn a_state_of_another_height_or_genesis_is_rejected() {
    let (mut ledger, certified) = grown();
    let other = Chain::from_bytes(&canonical::encode(&v1::Genesis {
        name: "another".to_owned(),
        ..genesis()
    }))
    .unwrap();
    assert!(check(&other, &ledger.state, &certified, &SECRET).is_err());
    ledger.checkpoint(&[]);
    assert!(check(&ledger.chain, &ledger.state, &certified, &SECRET).is_err());
}
