//! Authors whose register writes need the signature of an approver.

use RejectReason::{
    ApprovalMissing, ApprovalUnexpected, AuthorRevoked, AuthorUnknown, BodyMalformed, SignerUnknown,
};

use super::scene::*;
use super::*;
use crate::data::admission;
use crate::engine::apply;
use crate::engine::genesis::GenesisError;
use crate::governance::epochs::Epochs;
use crate::verify::public_rules::{self, Verdict};

/// A write of each kind. The second one follows the first.
fn both_kinds(ledger: &Ledger, author: u8) -> [Draft; 2] {
    [
        named_value_draft(ledger, author, &public_row("a", 1, "one")),
        transaction_draft(
            ledger,
            author,
            &[public_row("a", 2, "two"), restricted_row("b", 1, "one")],
        ),
    ]
}

/// Asserts that nodes refuse the entry for this reason, and that a block leaves it out.
#[track_caller]
fn assert_left_out(ledger: &mut Ledger, entry: v1::SignedEntry, expected: RejectReason) {
    let admitted = admission::admit(&ledger.chain, entry.clone()).unwrap();
    let reason = apply::drop_reason(&ledger.chain, &ledger.state, &admitted, ledger.now);
    assert_eq!(reason.unwrap(), Some(expected));
    assert!(ledger.block(vec![entry]).outcomes.is_empty());
}

fn verified(ledger: &mut Ledger, author: u8) -> VerifiedName {
    let proof = proof_of(ledger, author, "a", Bodies::Public);
    verify::kv(&ledger.chain, &proof).unwrap()
}

fn approvals(name: &VerifiedName) -> Vec<Option<Bytes>> {
    name.versions
        .iter()
        .map(|version| version.approved_by.clone())
        .collect()
}

#[test]
fn both_kinds_need_exactly_the_approver_and_a_proof_names_it() {
    let mut ledger = edition_10();
    for draft in both_kinds(&ledger, LAB) {
        for (approvers, expected) in [
            (&[][..], ApprovalMissing),
            (&[HEALTH], ApprovalUnexpected),
            (&[LAB], ApprovalUnexpected),
            (&[NOTARY, HEALTH], ApprovalUnexpected),
        ] {
            let entry = signed(&ledger, draft.clone(), LAB, approvers);
            assert_left_out(&mut ledger, entry, expected);
        }
        // A copy without the approval does not use up the id.
        let complete = signed(&ledger, draft, LAB, &[NOTARY]);
        let mut stripped = complete.clone();
        stripped
            .signatures
            .retain(|signature| signature.public_key == public(LAB));
        assert_left_out(&mut ledger, stripped, ApprovalMissing);
        ledger.submit(complete).unwrap();
    }
    let name = verified(&mut ledger, LAB);
    assert_eq!(
        approvals(&name),
        [Some(public(NOTARY)), Some(public(NOTARY))]
    );
    let approver = name.approver.unwrap();
    assert_eq!(
        (approver.id, &approver.name[..]),
        (public(NOTARY), "author 2")
    );
}

#[test]
fn a_dry_run_names_the_awaited_approver_and_still_finds_a_conflict() {
    let ledger = edition_10();
    let [_, early] = both_kinds(&ledger, LAB);
    let admitted = admission::admit(&ledger.chain, signed(&ledger, early, LAB, &[])).unwrap();
    let dry_run = apply::dry_run(&ledger.chain, &ledger.state, &admitted, ledger.now).unwrap();
    assert_eq!(dry_run.awaited[0].authors, [public(NOTARY)]);
    assert_eq!(dry_run.rejection.unwrap().reason, VersionConflict);
}

#[test]
fn other_authors_and_other_kinds_have_no_approval() {
    let mut ledger = edition_10();
    for draft in both_kinds(&ledger, HEALTH) {
        let approved = signed(&ledger, draft.clone(), HEALTH, &[NOTARY]);
        assert_left_out(&mut ledger, approved, ApprovalUnexpected);
        ledger.submit(signed(&ledger, draft, HEALTH, &[])).unwrap();
    }
    let name = verified(&mut ledger, HEALTH);
    assert_eq!(approvals(&name), [None, None]);
    assert_eq!(name.approver, None);
    ledger
        .submit(ledger.compose(ledger.evidence_draft(1), LAB, &[]))
        .unwrap();
}

fn revoke(ledger: &mut Ledger, author: u8) {
    let body = v1::AuthorRevoke {
        author: public(author),
    };
    ledger
        .submit(by_members(
            ledger,
            EntryKind::AuthorRevoke,
            &body.author,
            &body,
        ))
        .unwrap();
}

#[test]
fn the_approver_outlasts_the_keys_of_both_authors() {
    const NEW_LAB_KEY: u8 = 151;
    let mut ledger = edition_10();
    let [first, second] = both_kinds(&ledger, LAB);
    ledger
        .submit(signed(&ledger, first, LAB, &[NOTARY]))
        .unwrap();
    revoke(&mut ledger, NOTARY);
    ledger.submit(rekey(&ledger, LAB, NEW_LAB_KEY)).unwrap();
    for (approvers, expected) in [(&[][..], ApprovalMissing), (&[NOTARY], SignerUnknown)] {
        let entry = signed(&ledger, second.clone(), NEW_LAB_KEY, approvers);
        assert_left_out(&mut ledger, entry, expected);
    }
    assert_eq!(shown(&verified(&mut ledger, LAB)), ["one"]);

    ledger.submit(rekey(&ledger, NOTARY, NEW_KEY)).unwrap();
    ledger
        .submit(signed(&ledger, second, NEW_LAB_KEY, &[NEW_KEY]))
        .unwrap();
    let name = verified(&mut ledger, LAB);
    assert_eq!(
        approvals(&name),
        [Some(public(NOTARY)), Some(public(NEW_KEY))]
    );
    assert_eq!(name.approver.unwrap().id, public(NOTARY));
}

#[test]
fn a_genesis_names_another_one_of_its_authors_and_only_in_edition_10() {
    let field_of = |edition, approver| {
        let genesis = genesis_with(edition, author(LAB, approver));
        match Chain::from_bytes(&canonical::encode(&genesis)) {
            Err(GenesisError::Field { place, .. }) => Some(place),
            other => other.map(|_| None).unwrap(),
        }
    };
    assert_eq!(field_of(10, public(NOTARY)), None);
    for (edition, approver) in [
        (9, public(NOTARY)),
        (10, public(LAB)),
        (10, public(STRANGER)),
        (10, public(NOTARY).slice(1..)),
    ] {
        assert!(field_of(edition, approver).unwrap().contains("approver"));
    }
}

fn register_author(ledger: &mut Ledger, n: u8, approver: u8) -> Result<u64, RejectReason> {
    let body = author(n, public(approver));
    ledger.submit(by_members(
        ledger,
        EntryKind::AuthorRegister,
        &body.public_key,
        &body,
    ))
}

#[test]
fn a_new_author_gets_a_registered_approver_that_has_a_key() {
    const NEW: u8 = 21;
    assert_eq!(
        register_author(&mut in_edition(9), NEW, NOTARY),
        Err(BodyMalformed)
    );
    let mut ledger = edition_10();
    revoke(&mut ledger, HEALTH);
    ledger.submit(rekey(&ledger, NOTARY, NEW_KEY)).unwrap();
    for (approver, expected) in [
        (NEW, AuthorUnknown),
        (STRANGER, AuthorUnknown),
        (NEW_KEY, AuthorUnknown),
        (HEALTH, AuthorRevoked),
    ] {
        assert_eq!(register_author(&mut ledger, NEW, approver), Err(expected));
    }
    register_author(&mut ledger, NEW, NOTARY).unwrap();
    let draft = transaction_draft(&ledger, NEW, &numbered_rows(1));
    let alone = signed(&ledger, draft.clone(), NEW, &[]);
    assert_left_out(&mut ledger, alone, ApprovalMissing);
    ledger
        .submit(signed(&ledger, draft, NEW, &[NEW_KEY]))
        .unwrap();
}

#[test]
fn an_auditor_without_bodies_notices_a_write_without_its_approval() {
    let ledger = edition_10();
    let epochs = Epochs::of_genesis(&ledger.chain);
    let header = ledger.tip().header;
    let violation = |draft: &Draft, approvers: &[u8]| {
        let entry = v1::SignedEntry {
            body: Bytes::new(),
            values: Vec::new(),
            ..signed(&ledger, draft.clone(), LAB, approvers)
        };
        match public_rules::check((&ledger.chain, &epochs), &ledger.state, (&header, 0), entry)
            .unwrap()
        {
            Verdict::Passes(..) => None,
            Verdict::Violates(rejection) => Some(rejection.reason),
            Verdict::LacksBody => panic!("the check needs no body"),
        }
    };
    for draft in both_kinds(&ledger, LAB) {
        assert_eq!(violation(&draft, &[NOTARY]), None);
        assert_eq!(violation(&draft, &[]), Some(ApprovalMissing));
        assert_eq!(violation(&draft, &[HEALTH]), Some(ApprovalUnexpected));
    }
}
