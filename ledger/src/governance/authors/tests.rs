//! Authors that come, get other keys and lose them, in real blocks.
#![allow(clippy::unwrap_used)]

use cairn_proto::v1::{ActKind, EntryKind, Role};

use super::*;
use crate::apps::health_codes::code::{MANDATE_NAMESPACE, mandate_key};
use crate::crypto::bls::SeedSecret;
use crate::testing::{
    AUTHORITY, FREE_REGION, GOVERNMENT, INSTITUTE, Ledger, MEMBERS, NOTARY, OFFICES, STRANGER,
    has_document, public, with_offices,
};
use RejectReason as R;

/// A key that nobody has at first.
const NEW: u8 = 150;

fn ledger() -> Ledger {
    Ledger::of(with_offices())
}

fn station() -> v1::Author {
    v1::Author {
        public_key: public(STRANGER),
        name: "station".to_owned(),
        role: Role::PointOfSale as i32,
        ..Default::default()
    }
}

/// Handed in by just enough members.
fn decide(
    ledger: &mut Ledger,
    kind: EntryKind,
    about: &[u8],
    body: &impl prost::Message,
) -> Result<u64, RejectReason> {
    let draft = ledger.draft(kind, about, body);
    let entry = ledger.compose(draft, OFFICES[0], &[OFFICES[1], OFFICES[3]]);
    ledger.submit(entry)
}

fn register(ledger: &mut Ledger, author: &v1::Author) -> Result<u64, RejectReason> {
    decide(
        ledger,
        EntryKind::AuthorRegister,
        &author.public_key,
        author,
    )
}

fn rekey(ledger: &mut Ledger, id: u8, key: u8) -> Result<u64, RejectReason> {
    let body = v1::AuthorRekey {
        author: public(id),
        public_key: public(key),
    };
    decide(ledger, EntryKind::AuthorRekey, &public(id), &body)
}

fn revoke(ledger: &mut Ledger, id: u8) -> Result<u64, RejectReason> {
    let body = v1::AuthorRevoke { author: public(id) };
    decide(ledger, EntryKind::AuthorRevoke, &public(id), &body)
}

/// Whether an entry that is signed with these keys is recorded.
fn is_accepted(ledger: &mut Ledger, author: u8, n: u64) -> bool {
    let draft = ledger.evidence_draft(n);
    let entry = ledger.compose(draft, author, &[]);
    let block = ledger.block(vec![entry]);
    assert_eq!(block.outcomes.len() + block.dropped.len(), 1);
    has_document(ledger, n)
}

#[test]
fn an_author_comes_gets_another_key_and_loses_it() {
    let mut ledger = ledger();
    assert!(!is_accepted(&mut ledger, STRANGER, 1));
    register(&mut ledger, &station()).unwrap();
    assert!(is_accepted(&mut ledger, STRANGER, 2));
    rekey(&mut ledger, STRANGER, NEW).unwrap();
    assert!(!is_accepted(&mut ledger, STRANGER, 3));
    assert!(is_accepted(&mut ledger, NEW, 4));
    let signed: v1::EvidenceState = ledger
        .map(
            crate::apps::evidence::NAMESPACE,
            crate::testing::document(4).as_bytes(),
        )
        .unwrap();
    assert_eq!(signed.author, public(STRANGER));
    revoke(&mut ledger, STRANGER).unwrap();
    assert!(!is_accepted(&mut ledger, NEW, 5));
    assert_eq!(revoke(&mut ledger, STRANGER), Err(R::AuthorRevoked));
    // It is found, and gets a key again.
    rekey(&mut ledger, STRANGER, NEW + 1).unwrap();
    assert!(is_accepted(&mut ledger, NEW + 1, 6));
    assert!(!is_accepted(&mut ledger, NEW, 7));
}

#[test]
fn behind_a_revocation_in_the_same_block_the_key_is_nobodys() {
    let mut ledger = ledger();
    let body = v1::AuthorRevoke {
        author: public(NOTARY),
    };
    let draft = ledger.draft(EntryKind::AuthorRevoke, &public(NOTARY), &body);
    let revocation = ledger.compose(draft, OFFICES[0], &[OFFICES[1], OFFICES[3]]);
    let entries = vec![ledger.evidence(1), revocation, ledger.evidence(2)];
    let block = ledger.block(entries);
    assert_eq!((block.outcomes.len(), block.dropped.len()), (2, 1));
    assert!(has_document(&ledger, 1) && !has_document(&ledger, 2));
}

#[test]
fn a_new_key_keeps_mandates_and_the_power_to_grant_them() {
    let mut ledger = ledger();
    rekey(&mut ledger, AUTHORITY, NEW).unwrap();
    rekey(&mut ledger, NOTARY, NEW + 1).unwrap();
    let issue = v1::CodeIssue {
        region: FREE_REGION.to_owned(),
        codes: vec![7; 32].into(),
        valid_until_ms: ledger.now + 1_000_000,
        ..Default::default()
    };
    let draft = ledger.draft(EntryKind::CodeIssue, &[], &issue);
    let entry = ledger.compose(draft, NEW, &[]);
    ledger.submit(entry).unwrap();
    // The log of its acts goes on.
    let log = crate::apps::health_codes::code::acts::prove(&ledger.state, &public(AUTHORITY), 0..1)
        .unwrap();
    assert_eq!(log.acts[0].kind(), ActKind::CodesIssued);

    let given = v1::MandateRevoke {
        authority: public(AUTHORITY),
        region: FREE_REGION.to_owned(),
    };
    let draft = ledger.draft(EntryKind::MandateRevoke, &public(AUTHORITY), &given);
    let entry = ledger.compose(draft, NEW + 1, &[GOVERNMENT]);
    ledger.submit(entry).unwrap();
    let key = mandate_key(&public(AUTHORITY), FREE_REGION);
    let mandate: v1::MandateState = ledger.map(MANDATE_NAMESPACE, &key).unwrap();
    assert!(mandate.revoked);
}

#[test]
fn one_key_is_one_authors_for_ever() {
    let mut ledger = ledger();
    rekey(&mut ledger, INSTITUTE, NEW).unwrap();
    for taken in [INSTITUTE, NEW, NOTARY, MEMBERS[2]] {
        assert_eq!(rekey(&mut ledger, NOTARY, taken), Err(R::AuthorKeyTaken));
        let author = v1::Author {
            public_key: public(taken),
            ..station()
        };
        assert_eq!(register(&mut ledger, &author), Err(R::AuthorKeyTaken));
    }
    assert_eq!(rekey(&mut ledger, STRANGER, 151), Err(R::AuthorUnknown));
    assert_eq!(revoke(&mut ledger, NEW), Err(R::AuthorUnknown));
    let nameless = v1::Author {
        name: String::new(),
        ..station()
    };
    assert_eq!(register(&mut ledger, &nameless), Err(R::FieldOutOfRange));
}

#[test]
fn only_members_together_decide_and_cannot_shut_themselves_out() {
    let mut ledger = ledger();
    let author = station();
    let draft =
        |ledger: &Ledger| ledger.draft(EntryKind::AuthorRegister, &author.public_key, &author);
    let by_notary = ledger.compose(draft(&ledger), NOTARY, &[OFFICES[0], OFFICES[1]]);
    assert_eq!(ledger.submit(by_notary), Err(R::MembershipWrongOffice));
    let by_two = ledger.compose(draft(&ledger), OFFICES[0], &[OFFICES[1]]);
    assert_eq!(ledger.block(vec![by_two]).dropped.len(), 1);

    // Three of four decide: one may go, and no more.
    revoke(&mut ledger, OFFICES[2]).unwrap();
    for office in [OFFICES[0], OFFICES[1], OFFICES[3]] {
        assert_eq!(revoke(&mut ledger, office), Err(R::AuthorNeeded));
    }
    rekey(&mut ledger, OFFICES[2], NEW).unwrap();
    revoke(&mut ledger, OFFICES[1]).unwrap();
    let draft = ledger.draft(EntryKind::AuthorRegister, &author.public_key, &author);
    let entry = ledger.compose(draft, NEW, &[OFFICES[0], OFFICES[3]]);
    ledger.submit(entry).unwrap();
}

#[test]
fn a_seed_key_is_proven_and_has_one_name() {
    let mut ledger = ledger();
    let secret = SeedSecret::from_key_material(&[40; 32]).unwrap();
    let academy = v1::Author {
        seed_key: secret.public_key().to_vec().into(),
        seed_key_proof: bls::prove_possession(&secret).to_vec().into(),
        ..station()
    };
    let unproven = v1::Author {
        seed_key_proof: vec![1; 48].into(),
        ..academy.clone()
    };
    assert_eq!(register(&mut ledger, &unproven), Err(R::FieldOutOfRange));
    register(&mut ledger, &academy).unwrap();
    let second = v1::Author {
        public_key: public(NEW),
        ..academy
    };
    assert_eq!(register(&mut ledger, &second), Err(R::AuthorKeyTaken));
}
