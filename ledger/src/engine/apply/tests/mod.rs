//! What gets an outcome, and what leaves no trace.
#![allow(clippy::unwrap_used)]

mod blocks;

use v1::{EntryKind, Role};

use super::*;
use crate::data::admission;
use crate::data::records::{Bodies, EntryOutcome, entry_outcome, read_block, read_entry};
use crate::testing::*;
use crate::{entry, verify};

fn outcome(ledger: &Ledger, entry: &v1::SignedEntry) -> Option<EntryOutcome> {
    entry_outcome(&ledger.state, &id(entry)).unwrap()
}

#[test]
fn accepted_entries_get_the_next_leaves_and_receipts_that_verify() {
    let mut ledger = Ledger::new();
    let mut accepted = Vec::new();
    for block in 0..5 {
        let entries: Vec<_> = (0..4).map(|n| ledger.evidence(4 * block + n)).collect();
        // The same document again is rejected, and takes no leaf.
        let rejected = ledger.evidence(4 * block);
        let [a, b, c, d] = &entries[..] else {
            unreachable!()
        };
        let mixed = [a, &rejected, b, c, &rejected, d].map(Clone::clone);
        let applied = ledger.block(mixed.to_vec());
        assert_eq!(applied.outcomes.len(), 5);
        assert_eq!(applied.outcomes[1].rejected(), RejectReason::EvidenceExists);
        accepted.extend(entries);
        assert_eq!(applied.header.tree_size, accepted.len() as u64);
    }
    let leaves: Vec<Hash> = accepted
        .iter()
        .map(|entry| {
            // A leaf binds the header before its block, and with it every state that led there.
            let height = outcome(&ledger, entry).unwrap().height;
            let before = header_at(&ledger.state, height - 1).unwrap().unwrap();
            let parent = checkpoint::header_hash(&before);
            log::entry_leaf_hash(&parent, &entry.envelope, &entry.signatures)
        })
        .collect();
    assert_eq!(
        ledger.tip().header.log_root,
        TreeHash::Sha256.root_of(&leaves).0[..]
    );

    let certified = ledger.checkpoint(&[0, 1, 2, 3]);
    for (index, entry) in (0..).zip(&accepted) {
        let receipt = ledger.receipt(index, certified.clone());
        let verified = verify::receipt(&ledger.chain, &receipt, Some(&entry.body)).unwrap();
        assert_eq!((verified.id, verified.leaf_index), (id(entry), index));
        let found = outcome(&ledger, entry).unwrap();
        assert_eq!((found.rejected, found.leaf_index), (0, index));
        let read = read_entry(&ledger.state, index, Bodies::All)
            .unwrap()
            .unwrap();
        assert_eq!(
            (read.entry.as_ref(), read.height),
            (Some(entry), found.height)
        );
    }
    assert_eq!(read_entry(&ledger.state, 20, Bodies::All).unwrap(), None);
}

#[test]
fn the_outcomes_root_binds_every_outcome_in_order() {
    let mut ledger = Ledger::new();
    let entries = vec![ledger.evidence(1), ledger.evidence(1), ledger.evidence(2)];
    let applied = ledger.block(entries.clone());
    let leaf = |entry: &v1::SignedEntry, reason: u32, index: u64| {
        TreeHash::Blake3.leaf(
            &[
                &id(entry).0[..],
                &reason.to_be_bytes(),
                &index.to_be_bytes(),
            ]
            .concat(),
        )
    };
    let leaves = [
        leaf(&entries[0], 0, 0),
        leaf(&entries[1], RejectReason::EvidenceExists as u32, 0),
        leaf(&entries[2], 0, 1),
    ];
    assert_eq!(
        applied.header.outcomes_root,
        TreeHash::Blake3.root_of(&leaves).0[..]
    );
}

#[test]
fn an_entry_counts_up_to_its_not_after_and_no_further_ahead_than_the_limit() {
    let mut ledger = Ledger::new();
    let at = ledger.now + 10;
    let entry = |n, not_after_ms| {
        let draft = entry::Draft {
            not_after_ms,
            ..ledger.evidence_draft(n)
        };
        ledger.compose(draft, NOTARY, &[])
    };
    let entries = vec![
        entry(0, at),
        entry(1, at - 1),
        entry(2, at + LIFETIME),
        entry(3, at + LIFETIME + 1),
        entry(4, u64::MAX),
    ];
    let applied = ledger.block(entries);
    assert_eq!(applied.header.timestamp_ms, at);
    let reasons: Vec<_> = applied.outcomes.iter().map(|o| o.rejected()).collect();
    assert_eq!(
        reasons,
        [
            RejectReason::Unspecified,
            RejectReason::Expired,
            RejectReason::Unspecified,
            RejectReason::NotAfterTooFar,
            RejectReason::NotAfterTooFar,
        ]
    );
}

#[test]
fn a_leader_that_holds_an_entry_back_makes_it_expire() {
    let mut ledger = Ledger::new();
    let entry = ledger.evidence(1);
    let mut proposal = ledger.proposal(vec![entry]);
    proposal.timestamp_ms = ledger.now + ENTRY_TTL + 1;
    let applied = ledger.run(&proposal);
    assert_eq!(applied.outcomes[0].rejected(), RejectReason::Expired);
    assert!(!has_document(&ledger, 1));
}

#[test]
fn a_body_that_is_not_canonical_is_rejected_in_every_kind() {
    let kinds = (1..=32).filter_map(|n| EntryKind::try_from(n).ok());
    // A malformed transaction is not even admitted.
    let kinds = kinds.filter(|kind| *kind != EntryKind::Transaction);
    let mut genesis = chain().genesis;
    genesis.rules_version = NEWEST_RULES;
    let newest = Chain::from_bytes(&canonical::encode(&genesis)).unwrap();
    let mut seen = 0;
    for kind in kinds {
        let mut ledger = Ledger::of(newest.clone());
        let mut draft = ledger.draft(kind, &[], &v1::Evidence::default());
        // No message has a field 31.
        draft.body = Bytes::from_static(&[0xf8, 0x01, 0x01]);
        let entry = ledger.compose(draft, AUTHORITY, &[]);
        assert_eq!(
            ledger.submit(entry),
            Err(RejectReason::BodyMalformed),
            "{kind:?}"
        );
        seen += 1;
    }
    assert_eq!(seen, 20);
}

#[test]
fn an_outcome_is_for_ever_and_recorded_once() {
    let mut ledger = Ledger::new();
    // Rejected now; ten seconds later it would be accepted.
    let draft = entry::Draft {
        not_after_ms: ledger.now + LIFETIME + 5_000,
        ..ledger.evidence_draft(1)
    };
    let early = ledger.compose(draft, NOTARY, &[]);
    let good = ledger.evidence(2);
    let applied = ledger.block(vec![
        early.clone(),
        good.clone(),
        early.clone(),
        good.clone(),
    ]);
    assert_eq!(applied.outcomes.len(), 2);
    let before = [outcome(&ledger, &early), outcome(&ledger, &good)];
    assert_eq!(
        before[0].unwrap().rejected,
        RejectReason::NotAfterTooFar as i32
    );
    assert_eq!(before[1].unwrap().rejected, 0);

    ledger.now += 10_000;
    let again = ledger.proposal(vec![early.clone(), good.clone()]);
    let nothing = ledger.proposal(vec![]);
    assert!(ledger.apply(&again) == ledger.apply(&nothing));
    ledger.run(&again);
    assert_eq!([outcome(&ledger, &early), outcome(&ledger, &good)], before);
    assert!(!has_document(&ledger, 1));
}

/// The envelope changed and signed anew, so that nothing but the change is wrong.
fn with_envelope(ledger: &Ledger, change: impl FnOnce(&mut v1::Envelope)) -> v1::SignedEntry {
    let mut entry = ledger.evidence(1);
    let mut envelope: v1::Envelope = canonical::decode(&entry.envelope).unwrap();
    change(&mut envelope);
    entry.envelope = canonical::encode(&envelope);
    sign_anew(ledger, entry)
}

fn sign_anew(ledger: &Ledger, mut entry: v1::SignedEntry) -> v1::SignedEntry {
    let author = v1::SignaturePurpose::Author;
    let signed = entry::sign(&key(NOTARY), &ledger.chain.id, author, &entry.envelope);
    entry.signatures = vec![signed];
    entry
}

/// What no node may record, with every signature valid.
fn malformed(ledger: &Ledger) -> Vec<(&'static str, v1::SignedEntry)> {
    let change = |change: fn(&mut v1::SignedEntry)| {
        let mut entry = ledger.compose(ledger.evidence_draft(1), NOTARY, &[HEALTH]);
        change(&mut entry);
        entry
    };
    let mut not_canonical = ledger.evidence(1);
    not_canonical.envelope = [&not_canonical.envelope[..], &[0x78, 0x01]].concat().into();
    let mut large = ledger.evidence_draft(1);
    large.body = vec![0; MAX_ENTRY_BYTES as usize].into();
    vec![
        (
            "a stranger",
            ledger.compose(ledger.evidence_draft(1), STRANGER, &[]),
        ),
        (
            "a stranger's approval",
            ledger.compose(ledger.evidence_draft(1), NOTARY, &[STRANGER]),
        ),
        (
            "wrong chain",
            with_envelope(ledger, |e| e.chain_id = Hash::ZERO.to_bytes()),
        ),
        ("no kind", with_envelope(ledger, |e| e.kind = 0)),
        (
            "short nonce",
            with_envelope(ledger, |e| e.nonce = vec![1; 15].into()),
        ),
        (
            "no not_after",
            with_envelope(ledger, |e| e.not_after_ms = 0),
        ),
        ("no visibility", with_envelope(ledger, |e| e.visibility = 0)),
        (
            "short subject",
            with_envelope(ledger, |e| e.subject = vec![1; 31].into()),
        ),
        (
            "wrong body length",
            with_envelope(ledger, |e| e.body_len += 1),
        ),
        (
            "wrong body hash",
            with_envelope(ledger, |e| e.body_hash = vec![1; 32].into()),
        ),
        (
            "another author",
            with_envelope(ledger, |e| e.author = public(HEALTH)),
        ),
        ("not canonical", sign_anew(ledger, not_canonical)),
        ("too large", ledger.compose(large, NOTARY, &[])),
        ("another body", change(|e| e.body = vec![1; 9].into())),
        ("no signatures", change(|e| e.signatures.clear())),
        ("not ascending", change(|e| e.signatures.reverse())),
        (
            "twice the same",
            change(|e| e.signatures[1] = e.signatures[0].clone()),
        ),
        ("an empty entry", v1::SignedEntry::default()),
    ]
}

/// What is wrong only with the signatures.
fn badly_signed(ledger: &Ledger) -> Vec<(&'static str, v1::SignedEntry)> {
    let change = |change: fn(&mut [u8])| {
        let mut entry = ledger.evidence(1);
        let mut bytes = entry.signatures[0].signature.to_vec();
        change(&mut bytes);
        entry.signatures[0].signature = bytes.into();
        entry
    };
    let author = v1::SignaturePurpose::Author;
    let mut replayed = ledger.evidence(1);
    let signed = entry::sign(&key(NOTARY), &Hash::ZERO, author, &replayed.envelope);
    replayed.signatures = vec![signed];
    // What a health office signed as an author, shown as its approval.
    let mut other_office = ledger.compose(order_to_approve(ledger), AUTHORITY, &[HEALTH]);
    let as_author = entry::sign(
        &key(HEALTH),
        &ledger.chain.id,
        author,
        &other_office.envelope,
    );
    for signature in &mut other_office.signatures {
        if signature.public_key == as_author.public_key {
            signature.signature = as_author.signature.clone();
        }
    }
    vec![
        ("a bit of R", change(|s| s[0] ^= 1)),
        ("a bit of S", change(|s| s[32] ^= 1)),
        ("zeros", change(|s| s.fill(0))),
        ("for another chain", replayed),
        ("for another office", other_office),
    ]
}

#[test]
fn what_is_malformed_unknown_or_badly_signed_leaves_no_trace() {
    let ledger = Ledger::new();
    let good = ledger.evidence(2);
    let left = |applied: Applied| (applied.header, applied.writes);
    let without = ledger.apply(&ledger.proposal(vec![good.clone()])).unwrap();
    let without = left(without);
    let all = malformed(&ledger).into_iter().chain(badly_signed(&ledger));
    for (what, bad) in all {
        let with = ledger.proposal(vec![bad.clone(), good.clone(), bad]);
        assert!(left(ledger.apply(&with).unwrap()) == without, "{what}");
    }
}

/// An order that needs the approval of a health office.
fn order_to_approve(ledger: &Ledger) -> entry::Draft {
    let body = v1::StatusOrder {
        region: REGION.to_owned(),
        reason: "contact".to_owned(),
        legal_basis: "article 12".to_owned(),
        status: v1::CodeStatus::Yellow as i32,
        lapses_at_ms: ledger.now + 1_000,
        on_lapse: v1::CodeStatus::Green as i32,
        evidence_commitment: vec![3; 32].into(),
        appeal_contact: "12345".to_owned(),
        count: 1,
        changes_root: vec![4; 32].into(),
        mode: v1::OrderMode::AllOrNothing as i32,
        operator: "desk 7".to_owned(),
        rule_version: "2022-06".to_owned(),
        corrects: Bytes::new(),
    };
    ledger.draft(EntryKind::StatusOrder, &[], &body)
}

#[test]
fn who_strips_or_adds_an_approval_cannot_spend_the_entrys_id() {
    let mut ledger = Ledger::new();
    let draft = order_to_approve(&ledger);
    let approved_by = |approvers: &[u8]| ledger.compose(draft.clone(), AUTHORITY, approvers);
    let traces = |entries: &[&v1::SignedEntry]| {
        let entries = entries.iter().map(|entry| (*entry).clone()).collect();
        let applied = ledger.apply(&ledger.proposal(entries)).unwrap();
        (applied.header, applied.writes)
    };
    let without = traces(&[]);
    let full = approved_by(&[HEALTH]);
    let mut unsigned = full.clone();
    unsigned.signatures.clear();
    let stripped = approved_by(&[]);
    let exchanged = approved_by(&[NOTARY]);
    let added = approved_by(&[HEALTH, NOTARY]);
    for altered in [unsigned, stripped, exchanged, added] {
        assert_eq!(id(&altered), id(&full));
        assert!(traces(&[&altered]) == without);
        assert!(traces(&[&altered, &full]) == traces(&[&full]));
    }
    assert_eq!(ledger.submit(full), Ok(0));
}

#[test]
fn an_admitted_entry_stands_in_only_for_an_identical_copy() {
    let ledger = Ledger::new();
    let edition = ledger.tip().header.rules_version;
    let apply_beside = |admitted: &Admitted, entries: Vec<v1::SignedEntry>| {
        let payload = canonical::encode(&ledger.proposal(entries));
        let proposal = Proposal::read(&ledger.chain, &payload, &|_| Some(admitted.clone()));
        apply(
            &ledger.chain,
            &ledger.state,
            ledger.caches(),
            &proposal,
            PLACE,
        )
        .unwrap()
    };
    let good = ledger.evidence(1);
    let admitted = admission::admit_in(edition, &ledger.chain, good.clone()).unwrap();
    let nothing = apply_beside(&admitted, vec![]);
    for (what, entry) in malformed(&ledger) {
        assert!(
            apply_beside(&admitted, vec![entry]).writes == nothing.writes,
            "{what}"
        );
    }
    for (what, entry) in badly_signed(&ledger) {
        assert!(
            apply_beside(&admitted, vec![entry.clone()]) == nothing,
            "{what}"
        );
        // The signatures of an admitted entry are not verified again.
        let unverified = Admitted {
            equation: admitted.equation,
            ..admission::parse(&ledger.chain, entry.clone()).unwrap()
        };
        assert_eq!(
            apply_beside(&unverified, vec![entry]).outcomes.len(),
            1,
            "{what}"
        );
    }
    let entries = vec![good.clone(), good, ledger.evidence(2)];
    assert_eq!(
        apply_beside(&admitted, entries.clone()),
        ledger.apply(&ledger.proposal(entries)).unwrap()
    );
}

#[test]
fn a_rejected_entry_writes_nothing_but_itself_its_outcome_and_its_authors_count() {
    let mut ledger = Ledger::new();
    ledger.block(vec![ledger.evidence(1)]);
    let mut expired = ledger.evidence_draft(2);
    expired.not_after_ms = ledger.now;
    let mut malformed = ledger.evidence_draft(3);
    malformed.body = Bytes::from_static(&[1]);
    let entries = vec![
        ledger.evidence(1),
        ledger.compose(expired, NOTARY, &[]),
        ledger.compose(malformed, NOTARY, &[]),
        ledger.compose(
            ledger.draft(EntryKind::Evidence, &[], &v1::Evidence::default()),
            NOTARY,
            &[],
        ),
    ];
    let before = ledger.tip().header;
    let applied = ledger.block(entries);
    assert!(applied.outcomes.iter().all(|o| o.rejected != 0));
    assert_eq!(applied.outcomes.len(), 4);
    assert_eq!(applied.header.log_root, before.log_root);
    let written = written(&applied, &public(NOTARY));
    assert_eq!(
        written,
        [keyspace::BODY, keyspace::ENTRY, keyspace::OUTCOME]
    );
}

#[test]
fn a_body_that_is_not_shown_is_not_read() {
    let mut ledger = Ledger::new();
    let mut restricted = ledger.evidence_draft(1);
    restricted.visibility = v1::Visibility::Restricted;
    let restricted = ledger.compose(restricted, NOTARY, &[]);
    let public = ledger.evidence(2);
    let height = ledger.block(vec![restricted, public]).header.height;
    for (bodies, shown) in [
        (Bodies::All, [true, true]),
        (Bodies::Public, [false, true]),
        (Bodies::None, [false, false]),
    ] {
        let state = Watched::new(&ledger.state);
        let block = read_block(&state, height, bodies).unwrap().unwrap();
        let read = |record| {
            state
                .reads
                .borrow()
                .iter()
                .filter(|read| **read == record)
                .count()
        };
        assert_eq!(
            read(keyspace::BODY),
            shown.iter().filter(|shown| **shown).count()
        );
        let entries = block.proposal.unwrap().entries;
        for (leaf, (entry, shown)) in (0..).zip(entries.iter().zip(shown)) {
            assert_eq!(entry.body.is_empty(), !shown, "{bodies:?}");
            let alone = read_entry(&state, leaf, bodies).unwrap().unwrap();
            assert_eq!(alone.entry.as_ref(), Some(entry));
        }
    }
}

#[test]
fn a_dry_run_names_the_field_and_whose_approval_is_missing() {
    let ledger = Ledger::new();
    let run = |draft: entry::Draft, approvers: &[u8]| {
        let entry = ledger.compose(draft, AUTHORITY, approvers);
        let entry = admission::admit(&ledger.chain, entry).unwrap();
        dry_run(&ledger.chain, &ledger.state, &entry, ledger.now).unwrap()
    };
    assert_eq!(run(order_to_approve(&ledger), &[HEALTH]), DryRun::default());
    let alone = run(order_to_approve(&ledger), &[]);
    assert_eq!(alone.rejection, None);
    let [health] = &alone.awaited[..] else {
        panic!("{alone:?}");
    };
    assert_eq!(health.whose, "an author with the role Health");
    assert_eq!((health.role, health.count), (Role::Health, 1));
    // What else speaks against it is said although nobody has approved yet.
    let mut order: v1::StatusOrder = canonical::decode(&order_to_approve(&ledger).body).unwrap();
    order.reason = "protest".to_owned();
    let outside = run(ledger.draft(EntryKind::StatusOrder, &[], &order), &[]);
    let rejection = outside.rejection.unwrap();
    assert_eq!(rejection.reason, RejectReason::OutsideMandate);
    assert!(rejection.detail.contains("contact"), "{rejection:?}");
    assert_eq!(outside.awaited.len(), 1);
    order.operator = String::new();
    let invalid = run(ledger.draft(EntryKind::StatusOrder, &[], &order), &[HEALTH]);
    let rejection = invalid.rejection.unwrap();
    assert!(rejection.detail.starts_with("operator: "), "{rejection:?}");
}

#[test]
fn a_dry_run_names_a_field_with_its_default_value_also_in_bulk() {
    let ledger = Ledger::new();
    let run = |draft: entry::Draft, body: &[u8]| {
        let body = Bytes::copy_from_slice(body);
        let entry = ledger.compose(entry::Draft { body, ..draft }, AUTHORITY, &[]);
        let entry = admission::admit(&ledger.chain, entry).unwrap();
        dry_run(&ledger.chain, &ledger.state, &entry, ledger.now).unwrap()
    };
    let chunk = v1::StatusChunk {
        order_id: vec![7; 32].into(),
        ..Default::default()
    };
    let draft = || ledger.draft(EntryKind::StatusChunk, &chunk.order_id, &chunk);
    let body = canonical::encode(&chunk);
    assert_eq!(run(draft(), &body), DryRun::default());
    let rejection = run(draft(), &[&body[..], &[0x10, 0]].concat()).rejection;
    let rejection = rejection.unwrap();
    assert_eq!(rejection.reason, RejectReason::BodyMalformed);
    assert!(
        rejection.detail.contains("StatusChunk.first_change"),
        "{rejection:?}"
    );
}
