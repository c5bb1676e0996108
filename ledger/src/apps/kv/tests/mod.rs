//! The rule and the proofs of a `NAMED_VALUE`, and `ledger/vectors/kv-8.json`. The other modules test editions 10
//! and 11, with the helpers of `scene`.
#![allow(clippy::unwrap_used)]

mod admission;
mod approvers;
mod author_logs;
mod deletions;
mod erasure;
mod index;
mod past_values;
mod proofs;
mod salts;
mod scene;
mod transactions;
mod vectors_10;

use RejectReason::{FieldOutOfRange, SubjectMismatch, VersionConflict};
use bytes::Bytes;
use cairn_proto::v1::EntryKind;
use prost::Message as _;
use serde_json::{Value, json};

use super::prove::{PAGE_VERSIONS, Source, next_version};
use super::*;
use crate::chain::Chain;
use crate::data::records::Bodies;
use crate::engine::own_values;
use crate::entry::Draft;
use crate::testing::*;
use crate::verify::{self, VerifiedName};

const PATH: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/vectors/kv-8.json");
const LICENCE: &str = "licence/17";
/// The key that HEALTH gets.
const NEW_KEY: u8 = 150;

fn in_edition(rules_version: u32) -> Ledger {
    let genesis = v1::Genesis {
        rules_version,
        ..with_offices().genesis
    };
    Ledger::of(Chain::from_bytes(&canonical::encode(&genesis)).unwrap())
}

fn value(text: &str, is_public: bool) -> Put {
    Put {
        name: LICENCE.to_owned(),
        value: Bytes::copy_from_slice(text.as_bytes()),
        is_public,
        if_version: None,
    }
}

/// An entry for a name of HEALTH, signed with the key `by`.
fn changed(
    ledger: &Ledger,
    put: &Put,
    version: u64,
    by: u8,
    change: impl Fn(&mut v1::NamedValue),
) -> v1::SignedEntry {
    let made = put
        .draft(&ledger.chain.id, &public(HEALTH), &key(by), version)
        .unwrap();
    let mut body = v1::NamedValue::decode(made.body).unwrap();
    change(&mut body);
    let draft = Draft {
        visibility: made.visibility,
        ..ledger.draft(made.kind, &body.name_hash, &body)
    };
    ledger.compose(draft, by, &[])
}

fn entry(ledger: &Ledger, put: &Put, version: u64, by: u8) -> v1::SignedEntry {
    changed(ledger, put, version, by, |_| ())
}

fn source<T>(
    ledger: &Ledger,
    checkpoint: &v1::Checkpoint,
    bodies: Bodies,
    read: impl FnOnce(Source<'_>) -> T,
) -> T {
    let root = Hash::from_slice(&ledger.tip().header.map_root).unwrap();
    read(Source {
        state: &ledger.state,
        prove: &|key| map::prove(&ledger.state, &root, key),
        checkpoint: checkpoint.clone(),
        epoch_changes: Vec::new(),
        bodies,
    })
}

fn proof(ledger: &mut Ledger, name: &str, bodies: Bodies, most: usize) -> v1::KvProof {
    let checkpoint = ledger.checkpoint(&[0, 1, 2]);
    let read = |source: Source<'_>| source.proof(public(HEALTH), name.to_owned(), most);
    source(ledger, &checkpoint, bodies, read).unwrap()
}

fn shown(name: &VerifiedName) -> Vec<String> {
    let show = |version: &verify::Version| match version.content.value() {
        Some(value) => String::from_utf8_lossy(value).into_owned(),
        None => version.content.key().to_owned(),
    };
    name.versions.iter().map(show).collect()
}

/// A ledger, and each of its blocks as the vectors have it.
struct Recorded {
    ledger: Ledger,
    steps: Vec<Value>,
}

impl Recorded {
    /// Adds a block with this entry. `None`: the block leaves it out.
    fn step(&mut self, entry: v1::SignedEntry) -> Option<Result<Hash, RejectReason>> {
        let applied = self.ledger.block(vec![entry.clone()]);
        let rejected = applied.outcomes.first().map(v1::Outcome::rejected);
        let outcome = rejected.map(|reason| match reason {
            RejectReason::Unspecified => Ok(id(&entry)),
            reason => Err(reason),
        });
        self.steps.push(json!({
            "entry": hex::encode(canonical::encode(&entry)),
            "rejected": outcome.and_then(Result::err).map(|reason| reason.short_name()),
            "is_left_out": outcome.is_none(),
            "height": applied.header.height,
            "timestamp_ms": applied.header.timestamp_ms,
            "header_hash": applied.header_hash.to_string(),
        }));
        outcome
    }

    fn put(
        &mut self,
        text: &str,
        is_public: bool,
        version: u64,
        by: u8,
    ) -> Result<Hash, RejectReason> {
        let entry = entry(&self.ledger, &value(text, is_public), version, by);
        self.step(entry).unwrap()
    }

    fn erase(&mut self, erasure: v1::BodyErasure) {
        let erasure = v1::BodyErasure {
            legal_basis: "article 47".to_owned(),
            ..erasure
        };
        let draft = self.ledger.draft(EntryKind::BodyErasure, &[], &erasure);
        let entry = self.ledger.compose(draft, NOTARY, &[GOVERNMENT]);
        self.step(entry).unwrap().unwrap();
    }
}

/// Five versions: public, erased with its kind, erased by its id, restricted, and public under a new key.
fn register() -> (Ledger, Vec<Value>) {
    let mut made = Recorded {
        ledger: in_edition(8),
        steps: Vec::new(),
    };
    assert_eq!(made.put("valid", true, 2, HEALTH), Err(VersionConflict));
    made.put("valid", true, 1, HEALTH).unwrap();
    assert_eq!(made.put("forged", true, 2, NOTARY), Err(SubjectMismatch));
    assert_eq!(made.put("late", true, 1, HEALTH), Err(VersionConflict));
    made.put("suspended", false, 2, HEALTH).unwrap();
    made.erase(v1::BodyErasure {
        kind: EntryKind::NamedValue.into(),
        through_height: made.ledger.tip().header.height,
        before_ms: made.ledger.now + 1,
        ..Default::default()
    });
    let entry_ids = made.put("valid", false, 3, HEALTH).unwrap().to_bytes();
    made.erase(v1::BodyErasure {
        entry_ids,
        ..Default::default()
    });
    made.put("suspended", false, 4, HEALTH).unwrap();
    let rekey = v1::AuthorRekey {
        author: public(HEALTH),
        public_key: public(NEW_KEY),
    };
    let draft = made
        .ledger
        .draft(EntryKind::AuthorRekey, &public(HEALTH), &rekey);
    let rekey = made.ledger.compose(draft, OFFICES[0], &OFFICES[1..3]);
    made.step(rekey).unwrap().unwrap();
    let of_old_key = entry(&made.ledger, &value("stolen", true), 5, HEALTH);
    assert_eq!(made.step(of_old_key), None);
    made.put("revoked", true, 5, NEW_KEY).unwrap();
    (made.ledger, made.steps)
}

#[test]
fn only_the_present_key_reads_its_authors_bodies_and_only_at_one_member_and_time() {
    let (mut ledger, _) = register();
    let mut proof = proof(&mut ledger, LICENCE, Bodies::Public, PAGE_VERSIONS);
    let leaves = own_values::lacking(&proof.pages[0]);
    let (chain_id, now) = (ledger.chain.id, ledger.now);
    let signed = |by, leaves: &[own_values::Location]| {
        own_values::request(&chain_id, &key(by), 2, now, leaves).unwrap()
    };
    let answer = |ledger: &Ledger, request: &v1::BatchGetOwnBodiesRequest, member, now| {
        let answer = own_values::answer(&chain_id, &ledger.state, request, member, now);
        answer
            .map(|(_, answer)| answer.bodies)
            .map_err(|denied| denied.reason())
    };
    let good = signed(NEW_KEY, &leaves);
    let bodies = answer(&ledger, &good, 2, now).unwrap();
    own_values::add(
        &mut proof.pages[0],
        &leaves.iter().copied().zip(bodies).collect(),
    );
    let name = verify::kv(&ledger.chain, &proof).unwrap();
    assert_eq!(
        shown(&name).join(" "),
        "valid erased erased suspended revoked"
    );

    assert_eq!(answer(&ledger, &good, 3, now), Ok(Vec::new()));
    assert_eq!(
        answer(&ledger, &good, 2, now + 300_001),
        Err("MESSAGE_TIME_WRONG")
    );
    let changes: [fn(&mut v1::BatchGetOwnBodiesRequest); 4] = [
        |request| request.member = 3,
        |request| request.at_ms += 1,
        |request| request.leaf_indexes.truncate(1),
        |request| request.public_key = public(NOTARY),
    ];
    for change in changes {
        let mut request = good.clone();
        change(&mut request);
        assert_eq!(
            answer(&ledger, &request, request.member, now),
            Err("MESSAGE_INVALID")
        );
    }
    let other_kind = ledger.compose(ledger.evidence_draft(1), NEW_KEY, &[]);
    let other_kind = ledger.submit(other_kind).unwrap();
    for (request, reason) in [
        (signed(HEALTH, &leaves), "SIGNER_UNKNOWN"),
        (signed(STRANGER, &leaves), "SIGNER_UNKNOWN"),
        (signed(NOTARY, &leaves), "SENDER_NOT_INVOLVED"),
        (signed(NEW_KEY, &[(other_kind, 0)]), "SENDER_NOT_INVOLVED"),
    ] {
        assert_eq!(answer(&ledger, &request, 2, now), Err(reason));
    }
    let revoke = v1::AuthorRevoke {
        author: public(HEALTH),
    };
    let draft = ledger.draft(EntryKind::AuthorRevoke, &revoke.author, &revoke);
    ledger
        .submit(ledger.compose(draft, OFFICES[0], &OFFICES[1..3]))
        .unwrap();
    assert_eq!(answer(&ledger, &good, 2, now), Err("SIGNER_UNKNOWN"));
}

#[test]
fn a_batch_proves_only_the_latest_versions_of_the_names_that_were_asked_for() {
    let (mut ledger, _) = register();
    let older =
        proof(&mut ledger, LICENCE, Bodies::Public, PAGE_VERSIONS).pages[0].versions[4].clone();
    let checkpoint = ledger.checkpoint(&[0, 1, 2]);
    let names = ["licence/18", LICENCE].map(|name| name_hash(&public(HEALTH), name));
    let good = source(&ledger, &checkpoint, Bodies::Public, |source| {
        let proofs = names
            .iter()
            .map(|name| (source.prove)(&latest_key(name)).unwrap());
        let proofs = proofs.collect();
        source.values(&names, proofs, None).unwrap()
    });
    let certified = verify::kv(
        &ledger.chain,
        &source(&ledger, &checkpoint, Bodies::Public, |source| {
            source.proof(public(HEALTH), LICENCE.to_owned(), 1).unwrap()
        }),
    )
    .unwrap();
    let verified = |answer: &v1::BatchGetValuesResponse| {
        verify::latest_values(&ledger.chain, &certified.checkpoint, &names, None, answer)
    };
    assert_eq!(
        verified(&good).unwrap(),
        [None, certified.latest().cloned()]
    );
    let mut lies = [(); 4].map(|()| good.clone());
    lies[0].proofs.clear();
    lies[1].proofs[1] = good.proofs[0].clone();
    lies[2].page.as_mut().unwrap().versions = vec![older];
    lies[3].page.as_mut().unwrap().versions.clear();
    assert_eq!(lies.map(|lie| verified(&lie).is_err()), [true; 4]);
}

#[test]
fn no_absence_is_proven_for_a_name_that_only_looks_like_another() {
    let mut ledger = in_edition(8);
    let revoked = entry(&ledger, &value("revoked", true), 1, HEALTH);
    ledger.submit(revoked).unwrap();
    for (ending, is_valid) in [("0", true), ("\u{200b}", false), (" ", false)] {
        let name = format!("{LICENCE}{ending}");
        let proof = proof(&mut ledger, &name, Bodies::Public, PAGE_VERSIONS);
        assert_eq!(verify::kv(&ledger.chain, &proof).is_ok(), is_valid);
    }
}

#[test]
fn of_two_writers_in_one_block_the_first_wins_and_a_later_version_can_follow_at_once() {
    let mut ledger = in_edition(8);
    let entries = [("a", 1), ("b", 1), ("c", 2)];
    let entries =
        entries.map(|(text, version)| entry(&ledger, &value(text, true), version, HEALTH));
    let outcomes = ledger.block(entries.into()).outcomes;
    let reasons = Vec::from_iter(outcomes.iter().map(v1::Outcome::rejected));
    assert_eq!(
        reasons,
        [
            RejectReason::Unspecified,
            VersionConflict,
            RejectReason::Unspecified
        ]
    );
    let proof = proof(&mut ledger, LICENCE, Bodies::Public, PAGE_VERSIONS);
    assert_eq!(
        shown(&verify::kv(&ledger.chain, &proof).unwrap()),
        ["a", "c"]
    );
    ledger.assert_completed();
}

#[test]
fn an_earlier_edition_does_not_know_the_kind() {
    let mut ledger = in_edition(7);
    let entry = entry(&ledger, &value("valid", true), 1, HEALTH);
    assert!(ledger.block(vec![entry]).outcomes.is_empty());
    assert!(Put::check_edition(7).is_err() && Put::check_edition(8).is_ok());
}

#[test]
fn fields_stay_within_their_limits_and_only_a_restricted_body_is_salted() {
    type Change = fn(&mut v1::NamedValue);
    let mut ledger = in_edition(8);
    let invalid: [(bool, Change); 10] = [
        (true, |it| it.name.clear()),
        (true, |it| it.name.push(' ')),
        (true, |it| it.name.insert(1, '\u{200b}')),
        (true, |it| it.name = "n".repeat(MAX_NAME + 1)),
        (true, |it| it.value.clear()),
        (true, |it| it.value = vec![1; MAX_VALUE + 1].into()),
        (true, |it| it.salt = vec![1; 32].into()),
        (false, |it| it.salt.clear()),
        (false, |it| it.padding = vec![1].into()),
        (false, |it| {
            it.padding = vec![0; rules::MAX_PADDING + 1].into()
        }),
    ];
    for (at, (is_public, change)) in invalid.into_iter().enumerate() {
        let entry = changed(&ledger, &value("valid", is_public), 1, HEALTH, change);
        assert_eq!(ledger.submit(entry), Err(FieldOutOfRange), "case {at}");
    }
    let largest = Put {
        name: format!("许可 {}", "n".repeat(MAX_NAME - 7)),
        value: vec![0xff; MAX_VALUE].into(),
        ..value("", false)
    };
    ledger.submit(entry(&ledger, &largest, 1, HEALTH)).unwrap();
}

#[test]
fn neither_the_length_nor_the_hash_of_a_restricted_body_tells_its_value() {
    let body = |text: &str, by, version| {
        let draft = value(text, false).draft(&Hash::ZERO, &public(HEALTH), &key(by), version);
        draft.unwrap().body
    };
    for length in 1..1_100 {
        let padded = body(&"v".repeat(length), HEALTH, 1).len();
        assert!(
            padded % 512 == 0 && (padded == 512 || length > 290),
            "{length}: {padded}"
        );
    }
    let salt = |body: Bytes| v1::NamedValue::decode(body).unwrap().salt;
    let first = salt(body("valid", HEALTH, 1));
    assert_eq!(salt(body("valid", HEALTH, 1)), first);
    for other in [
        body("valid", NOTARY, 1),
        body("valid", HEALTH, 2),
        body("void", HEALTH, 1),
    ] {
        assert_ne!(salt(other), first);
    }
}

#[test]
fn no_bit_of_a_proof_can_change() {
    let (mut ledger, _) = register();
    let good = proof(&mut ledger, LICENCE, Bodies::Public, 2);
    let bytes = good.encode_to_vec();
    // Each verification takes five signatures, so this takes one bit of each byte.
    for at in 0..bytes.len() {
        let mut flipped = bytes.clone();
        flipped[at] ^= 1 << (at % 8);
        if let Ok(proof) = canonical::decode::<v1::KvProof>(&flipped) {
            assert!(verify::kv(&ledger.chain, &proof).is_err(), "byte {at}");
        }
    }
}

/// What a dishonest node could make of a complete history, with true parts.
fn lies(
    all: &v1::KvProof,
    older: &v1::KvProof,
    absent: &v1::KvProof,
) -> Vec<(&'static str, v1::KvProof)> {
    let lie = |why, change: &dyn Fn(&mut v1::KvProof)| {
        let mut proof = all.clone();
        change(&mut proof);
        (why, proof)
    };
    vec![
        lie("the latest version is left out", &|it| {
            drop(it.pages[0].versions.remove(0))
        }),
        lie("a version in between is left out", &|it| {
            drop(it.pages[0].versions.remove(1))
        }),
        lie("two versions are exchanged", &|it| {
            it.pages[0].versions.swap(1, 4)
        }),
        lie("version 1 is there twice", &|it| {
            it.pages[0].versions.push(all.pages[0].versions[4].clone())
        }),
        lie("there is no version", &|it| {
            (it.pages[0].versions, it.pages[0].erased_kinds) = (Vec::new(), None);
        }),
        lie("a page is empty", &|it| {
            it.pages.extend(absent.pages.clone())
        }),
        lie("the absence is that of another name", &|it| {
            (it.latest, it.pages) = (absent.latest.clone(), absent.pages.clone());
        }),
        lie("the author is another one", &|it| {
            it.author = public(NOTARY)
        }),
        lie("a public value is withheld", &|it| {
            it.pages[0].versions[0].entry.as_mut().unwrap().body.clear();
        }),
        lie("a value is that of another version", &|it| {
            let first = it.pages[0].versions[4].entry.clone().unwrap().body;
            it.pages[0].versions[0].entry.as_mut().unwrap().body = first;
        }),
        lie("an entry is that of another version", &|it| {
            it.pages[0].versions[0].entry = it.pages[0].versions[4].entry.clone();
        }),
        lie("an erasure by id is left out", &|it| {
            it.pages[0].versions[2].erased = None
        }),
        lie("the erasure of the kind is left out", &|it| {
            it.pages[0].erased_kinds = None
        }),
        lie("a page is under a checkpoint before its versions", &|it| {
            let versions = vec![it.pages[0].versions.pop().unwrap()];
            it.pages.push(v1::KvPage {
                versions,
                ..older.pages[0].clone()
            });
        }),
    ]
}

fn vectors() -> Value {
    let older = proof(&mut in_edition(8), LICENCE, Bodies::Public, 1);
    let (mut ledger, steps) = register();
    let all = proof(&mut ledger, LICENCE, Bodies::Public, PAGE_VERSIONS);
    let absent = proof(&mut ledger, "licence/18", Bodies::Public, 1);
    let latest = proof(&mut ledger, LICENCE, Bodies::Public, 1);
    let mut paged = proof(&mut ledger, LICENCE, Bodies::All, 2);
    let (checkpoint, key) = (
        ledger.checkpoint(&[1, 2, 3]),
        name_hash(&public(HEALTH), LICENCE),
    );
    let next = next_version(&paged.pages[0]);
    paged
        .pages
        .push(source(&ledger, &checkpoint, Bodies::All, |it| it.page(&key, next)).unwrap());

    let file = |proof: &v1::KvProof| {
        let file = verify::write_file(&verify::kv_file(&ledger.chain, proof.clone()));
        String::from_utf8(file.to_vec()).unwrap()
    };
    let valid = [
        (&all, "valid erased erased withheld revoked", true),
        (&paged, "valid erased erased suspended revoked", true),
        (&latest, "revoked", false),
        (&absent, "", true),
    ];
    let valid = valid.map(|(proof, expected, has_all)| {
        let name = verify::kv(&ledger.chain, proof).unwrap();
        assert_eq!(
            (shown(&name).join(" "), name.has_all_versions()),
            (expected.to_owned(), has_all)
        );
        let version = |it: &verify::Version| {
            json!({
                "version": it.state.version,
                "state": it.content.key(),
                "value": it.content.value().map(hex::encode),
                "commitment": hex::encode(&it.state.commitment),
            })
        };
        let concluded = json!({
            "author": hex::encode(&name.author),
            "author_name": name.author_name,
            "name": name.name,
            "versions": Vec::from_iter(name.versions.iter().map(version)),
            "has_all_versions": has_all,
        });
        json!({ "file": file(proof), "concluded": concluded })
    });
    let invalid = lies(&all, &older, &absent).into_iter().map(|(why, proof)| {
        assert!(verify::kv(&ledger.chain, &proof).is_err(), "{why}");
        json!({ "why": why, "file": file(&proof) })
    });
    json!({
        "source": "Explained in docs/spec/formats.md. The keys are public: never use them.",
        "chain_id": ledger.chain.id.to_string(),
        "name_hash": key.to_string(),
        "steps": steps,
        "valid": valid,
        "invalid": Vec::from_iter(invalid),
    })
}

#[test]
fn a_history_has_all_versions_across_erasures_and_keys_and_no_lie_verifies() {
    let committed = std::fs::read_to_string(PATH).unwrap();
    assert_eq!(
        vectors(),
        serde_json::from_str::<Value>(&committed).unwrap()
    );
}

mod by_hand {
    use super::*;

    #[test]
    #[ignore = "writes the vectors; run by hand when a format changes on purpose"]
    fn write_the_vectors() {
        std::fs::write(PATH, format!("{:#}\n", vectors())).unwrap();
    }
}
