//! A document is recorded once, under its own hash, by anyone who is registered.
#![allow(clippy::unwrap_used)]

use bytes::Bytes;
use v1::EntryKind;

use super::*;
use crate::testing::*;

fn body() -> v1::Evidence {
    v1::Evidence {
        hash: document(1).to_bytes(),
        media_type: "video/mp4".to_owned(),
        title: "The draw".to_owned(),
        custodian: "The notary".to_owned(),
    }
}

fn submit(ledger: &mut Ledger, subject: &[u8], body: &v1::Evidence) -> Result<u64, RejectReason> {
    let draft = ledger.draft(EntryKind::Evidence, subject, body);
    let entry = ledger.compose(draft, INSTITUTE, &[]);
    ledger.submit(entry)
}

#[test]
fn the_first_record_of_a_document_wins() {
    let mut ledger = Ledger::new();
    ledger.block(vec![ledger.evidence(7)]);
    assert_eq!(submit(&mut ledger, &body().hash, &body()), Ok(1));
    let recorded_at = ledger.now;
    let state = v1::EvidenceState {
        leaf_index: 1,
        timestamp_ms: recorded_at,
        author: public(INSTITUTE),
    };
    let found = |ledger: &Ledger| ledger.map::<v1::EvidenceState>(NAMESPACE, &body().hash);
    assert_eq!(found(&ledger), Some(state.clone()));
    for author in [INSTITUTE, HEALTH] {
        let again = ledger.compose(ledger.evidence_draft(1), author, &[]);
        assert_eq!(ledger.submit(again), Err(RejectReason::EvidenceExists));
    }
    assert_eq!(found(&ledger), Some(state));
}

#[test]
fn twice_in_one_block_the_first_wins() {
    let mut ledger = Ledger::new();
    let applied = ledger.block(vec![ledger.evidence(1), ledger.evidence(1)]);
    let reasons: Vec<_> = applied.outcomes.iter().map(|o| o.rejected()).collect();
    assert_eq!(
        reasons,
        [RejectReason::Unspecified, RejectReason::EvidenceExists]
    );
}

#[test]
fn the_subject_is_the_documents_hash() {
    let mut ledger = Ledger::new();
    for subject in [&[][..], document(2).as_bytes()] {
        assert_eq!(
            submit(&mut ledger, subject, &body()),
            Err(RejectReason::SubjectMismatch)
        );
    }
}

#[test]
fn a_hash_has_32_bytes_and_texts_have_a_bound() {
    let mut ledger = Ledger::new();
    let too_long = "x".repeat(MAX_TEXT + 1);
    let (subject, range) = (RejectReason::SubjectMismatch, RejectReason::FieldOutOfRange);
    type Change<'a> = &'a dyn Fn(&mut v1::Evidence);
    let changes: [(Change<'_>, RejectReason); 6] = [
        (&|e| e.hash = Bytes::new(), subject),
        (&|e| e.hash = vec![1; 31].into(), subject),
        (&|e| e.hash = vec![1; 33].into(), subject),
        (&|e| e.media_type = too_long.clone(), range),
        (&|e| e.title = too_long.clone(), range),
        (&|e| e.custodian = too_long.clone(), range),
    ];
    for (change, reason) in changes {
        let mut body = body();
        change(&mut body);
        let decided = submit(&mut ledger, document(1).as_bytes(), &body);
        assert_eq!(decided, Err(reason));
    }
    let none = v1::Evidence {
        hash: Bytes::new(),
        ..body()
    };
    assert_eq!(submit(&mut ledger, &[], &none), Err(range));
    let mut longest = body();
    longest.title = "x".repeat(MAX_TEXT);
    assert_eq!(submit(&mut ledger, &longest.hash, &longest), Ok(0));
}
