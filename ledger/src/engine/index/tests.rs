//! The index finds what a scan of the log finds.

#![allow(clippy::unwrap_used)]

use proptest::prelude::*;

use super::*;
use crate::data::state::MemoryState;
use crate::testing::{INSTITUTE, Ledger, NOTARY};

#[test]
fn all_pages_together_are_what_a_scan_finds_however_far_the_index_is_built() {
    let mut ledger = Ledger::new();
    for block in 0..240 {
        // Each block repeats a document of the one before, which is rejected.
        let entry = |n: u64| {
            ledger.compose(
                ledger.evidence_draft(n),
                [NOTARY, INSTITUTE][block as usize % 2],
                &[],
            )
        };
        let entries = (5 * block..=5 * block + 5).map(entry).collect();
        ledger.block(entries);
    }
    let (state, all) = (&ledger.state, ledger.tip().header.tree_size);
    assert_eq!(all, 1_201);
    let read = |leaf| {
        records::read_signed(state, leaf)
            .unwrap()
            .unwrap()
            .0
            .envelope
    };
    let entries: Vec<_> = (0..all)
        .map(read)
        .map(|bytes| (hash::plain(&bytes), v1::Envelope::decode(bytes).unwrap()))
        .collect();
    proptest!(ProptestConfig::with_cases(100), |(groups in 0..=all / GROUP, start in 0..150u64, size in 900..=all, like in 0..all as usize, by in 0..5)| {
        let mut stored = MemoryState::default();
        stored.commit(records(state, 0..groups * GROUP).unwrap());
        let index = Index { records: &stored, indexed: groups * GROUP, state };
        let (mut request, (id, envelope)) = (v1::ListLeavesRequest::default(), &entries[like]);
        match by {
            0 => request.kinds = vec![envelope.kind],
            1 => request.kinds = vec![v1::EntryKind::Appeal.into()],
            2 => request.subject = envelope.subject.clone(),
            3 => request.subject = id.to_bytes(),
            _ => request.signers = vec![envelope.author.clone()],
        }
        let expected = (start..size).filter(|leaf| match by {
            0 | 1 => by == 0,
            2 | 3 => *leaf as usize == like,
            _ => entries[*leaf as usize].1.author == envelope.author,
        });
        let mut found = index.find(&request, start..size).unwrap();
        if found.len() == PAGE {
            found.extend(index.find(&request, found[PAGE - 1] + 1..size).unwrap());
        }
        prop_assert_eq!(found, expected.collect::<Vec<_>>());
    });
}

#[test]
fn an_answer_holds_only_for_its_request_its_log_and_a_member() {
    let (key, id, root) = (
        SigningKey::from_bytes(&[1; 32]),
        Hash([2; 32]),
        Hash([3; 32]),
    );
    let request = v1::ListLeavesRequest {
        tree_size: 9,
        ..Default::default()
    };
    let signed = |leaves: &[u64]| sign(&key, &id, &root, &request, leaves.to_vec());
    let (answer, mut members) = (signed(&[1, 5]), v1::MemberSet::default());
    assert_eq!(verify(&members, &id, &root, &request, &answer), None);
    members.members.push(v1::Member {
        cosign_key: answer.public_key.clone(),
        ..Default::default()
    });
    assert!(verify(&members, &id, &root, &request, &answer).is_some());
    assert_eq!(verify(&members, &id, &id, &request, &answer), None);
    let other = v1::ListLeavesRequest {
        kinds: vec![1],
        ..request.clone()
    };
    assert_eq!(verify(&members, &id, &root, &other, &answer), None);
    let shortened = v1::ListLeavesResponse {
        leaf_indexes: vec![1],
        ..answer
    };
    for wrong in [shortened, signed(&[5, 1]), signed(&[1, 9])] {
        assert_eq!(verify(&members, &id, &root, &request, &wrong), None);
    }
}
