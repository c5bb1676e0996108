//! The golden vectors in `ledger/vectors/files.json`: what people hand each other, with all that a
//! verifier is given beside it and what it must conclude. They are readable from any language, and
//! `docs/spec/formats.md` explains them.
//!
//! Whole lotteries and cities are needed to make them, which the tests of this crate have.
#![allow(clippy::unwrap_used)]

mod rejected;
mod signatures;
mod verdicts;

use cairn_proto::v1::{self, CodeStatus, EntryKind};
use prost::Message;
use serde_json::{Value, json};

use crate::apps::health_codes::intake::{Journal, Said};
use crate::apps::lottery::check::{Opening, Verdict as ApplicantVerdict};
use crate::apps::lottery::holder::Presented;
use crate::apps::lottery::redemption_code::RedemptionCode;
use crate::apps::lottery::roster::{self, Columns};
use crate::apps::lottery::tests::end_to_end::{self, Lottery};
use crate::apps::lottery::{self, ATTEMPT_NAMESPACE, attempt_key, prove, recompute};
use crate::chain::Chain;
use crate::data::checkpoint::{self, CertifiedCheckpoint};
use crate::data::records::{self, Bodies};
use crate::encoding::canonical;
use crate::hash::Hash;
use crate::testing::{self, Ledger, NOTARY, key, public, with_offices};
use crate::verify::health_codes::pass::gate::{Gate, GatePolicy, Verdict};
use crate::verify::health_codes::pass::testing::{City, HOUR, ID_CARD, NOW, SALT, code_of};
use crate::verify::health_codes::trust::Trust;
use crate::verify::{self, equivocation};

const LOTTERY_MAGIC: &[u8] = b"cairn-lottery-v1\n";

/// What a verifier concludes from what it is given.
type Reader = fn(&Value) -> Value;

const KINDS: [(&str, Reader); 6] = [
    ("applicant", read_applicant),
    ("lottery", read_lottery),
    ("redemption_code", read_redemption_code),
    ("pass", read_pass),
    ("equivocation", read_equivocations),
    ("journal", read_journal),
];

fn committed() -> Value {
    serde_json::from_str(include_str!("../../../vectors/files.json")).unwrap()
}

fn vectors() -> Value {
    let mut vectors = json!({
        // The path differs from this file's: the text is part of the released vectors.
        "source": "Made by ledger/src/vectors.rs and explained in docs/spec/formats.md. Files are text, \
                   or hexadecimal where they are bytes. The keys are public: never use them.",
    });
    let given = made();
    for (kind, read) in KINDS {
        let cases = given[kind].as_array().unwrap().iter();
        vectors[kind] = cases
            .map(|given| json!({"given": given, "concluded": read(given)}))
            .collect();
    }
    vectors
}

#[test]
fn verifiers_conclude_what_is_stated() {
    let json = committed();
    for (kind, read) in KINDS {
        let cases = json[kind].as_array().unwrap();
        assert!(!cases.is_empty());
        for case in cases {
            assert_eq!(read(&case["given"]), case["concluded"], "{kind}");
        }
    }
}

#[test]
fn the_same_files_are_written() {
    let (made, json) = (vectors(), committed());
    for (kind, _) in KINDS {
        assert_eq!(made[kind], json[kind], "{kind}");
    }
}

fn text(v: &Value) -> &str {
    v.as_str().unwrap()
}

fn bytes(v: &Value) -> Vec<u8> {
    hex::decode(text(v)).unwrap()
}

fn hash(v: &Value) -> Hash {
    Hash::from_slice(&bytes(v)).unwrap()
}

fn number(v: &Value) -> u64 {
    v.as_u64().unwrap()
}

fn utf8(file: &[u8]) -> &str {
    std::str::from_utf8(file).unwrap()
}

/// All that verifiers are given, by kind.
fn made() -> Value {
    let mut lottery = Lottery::whole();
    let ranking = lottery.ranking();
    let checkpoint = lottery.ledger.checkpoint(&[0, 1, 3]);
    let mut edition_3 = Lottery::whole_in(3);
    let later = edition_3.ledger.checkpoint(&[0, 1, 3]);
    let mut housing = Lottery::housing();
    let [first, second] = [0, 1].map(|round| housing.ranking_of(round));
    let latest = housing.ledger.checkpoint(&[0, 1, 3]);
    let record = |lottery: &Lottery, checkpoint: &v1::Checkpoint| {
        json!({
            "chain_id": lottery.ledger.chain.id.to_string(),
            "file": hex::encode(lottery_file(lottery, checkpoint)),
        })
    };
    // Ranks 0 and 1 have won, in each round of the housing draw, too.
    json!({
        "applicant": [
            applicant(&lottery, ranking[0], &checkpoint),
            applicant(&lottery, ranking[3], &checkpoint),
            applicant(&edition_3, edition_3.ranking()[0], &later),
            applicant(&housing, first[0], &latest),
            applicant(&housing, second[0], &latest),
            applicant(&housing, second[2], &latest),
            applicant(&housing, end_to_end::REMOVED.into(), &latest),
        ],
        "lottery": [
            record(&lottery, &checkpoint),
            record(&edition_3, &later),
            record(&housing, &latest),
        ],
        "redemption_code": [redemption_code(&lottery, ranking[0])],
        "pass": [pass()],
        "equivocation": [equivocations()],
        "journal": [journal()],
    })
}

fn certificate(checkpoint: &CertifiedCheckpoint) -> Value {
    let signers = checkpoint.signers();
    json!({
        "height": checkpoint.header().height,
        "header_hash": checkpoint.header_hash().to_string(),
        "signers": signers.map(|member| &member.institution).collect::<Vec<_>>(),
        "latest_as_of_ms": checkpoint.latest_as_of_ms(),
        "certified_by_ms": checkpoint.certified_by_ms(),
    })
}

fn applicant(lottery: &Lottery, serial: u64, checkpoint: &v1::Checkpoint) -> Value {
    let (ledger, id) = (&lottery.ledger, &lottery.id);
    let root = Hash::from_slice(&ledger.tip().header.map_root).unwrap();
    let proof = prove::prove_applicant(&ledger.state, &root, id, serial).unwrap();
    let file = v1::ProofFile {
        genesis: ledger.chain.bytes.clone(),
        applicant: Some(v1::ApplicantProof {
            checkpoint: Some(checkpoint.clone()),
            ..proof.unwrap()
        }),
        ..Default::default()
    };
    json!({
        "chain_id": ledger.chain.id.to_string(),
        "salt": hex::encode(end_to_end::SALT),
        "identity": end_to_end::identity(serial),
        "holder_key": hex::encode(public(end_to_end::holder(serial))),
        "file": utf8(&verify::write_file(&file)),
    })
}

fn read_applicant(given: &Value) -> Value {
    let file = text(&given["file"]).as_bytes();
    let (chain, file) = verify::read_file(&hash(&given["chain_id"]), file).unwrap();
    let proof = file.applicant.unwrap();
    let opening = Opening {
        salt: &hash(&given["salt"]).0,
        identity: text(&given["identity"]),
        holder_key: &bytes(&given["holder_key"]),
    };
    let (checked, checkpoint) = verify::applicant(&chain, &proof, Some(&opening)).unwrap();
    let standing = match checked.verdict {
        ApplicantVerdict::Won {
            rank,
            batch,
            published,
        } => json!({
            "verdict": "won",
            "tiers": checked.tiers,
            "rank": rank,
            "batch": batch,
            "published": published,
            "choice_rank": checked.choice_rank,
            "unit": checked.place.unit,
        }),
        ApplicantVerdict::Waiting { rank, place } => json!({
            "verdict": "waiting",
            "tiers": checked.tiers,
            "rank": rank,
            "place": place,
        }),
        ApplicantVerdict::Removed { at_ms } => json!({"verdict": "removed", "at_ms": at_ms}),
        other => panic!("{other:?}"),
    };
    json!({
        "lottery_id": hex::encode(&proof.lottery_id),
        "stage": checked.lottery.stage().as_str_name(),
        "attempt": checked.lottery.attempt,
        "serial": proof.serial,
        "standing": standing,
        "checkpoint": certificate(&checkpoint),
    })
}

fn lottery_file(lottery: &Lottery, checkpoint: &v1::Checkpoint) -> Vec<u8> {
    let (ledger, id) = (&lottery.ledger, &lottery.id);
    let size = ledger.tip().header.tree_size;
    let recorded = |leaf: u64| {
        let entry = records::signed_entry(&ledger.state, leaf, Bodies::All).unwrap()?;
        let envelope = v1::Envelope::decode(&entry.envelope[..]).unwrap();
        let ours = testing::id(&entry) == *id || envelope.subject == id.0[..];
        ours.then(|| v1::RecordedEntry {
            entry: Some(entry),
            inclusion: Some(records::prove_entry(&ledger.state, leaf, size).unwrap()),
        })
    };
    let receipt = |namespace, key: &[u8]| ledger.map_receipt(namespace, key, checkpoint.clone());
    let voids = lottery.state().voids;
    let voided =
        |void: &v1::AttemptVoid| receipt(ATTEMPT_NAMESPACE, &attempt_key(id, void.attempt));
    let file = v1::LotteryFile {
        genesis: ledger.chain.bytes.clone(),
        lottery: Some(receipt(lottery::NAMESPACE, &id.0)),
        attempts: voids.iter().map(voided).collect(),
        pages: vec![v1::LotteryPage {
            checkpoint: Some(checkpoint.clone()),
            epoch_changes: Vec::new(),
            entries: (0..size).filter_map(recorded).collect(),
        }],
        authors: Vec::new(),
        uncertified: None,
    };
    [LOTTERY_MAGIC, &canonical::encode(&file)].concat()
}

/// What each part proves and what all rows give; `cairn lottery recompute` also asks that no entry is
/// missing.
fn read_lottery(given: &Value) -> Value {
    let file = bytes(&given["file"]);
    let file = file.strip_prefix(LOTTERY_MAGIC).unwrap();
    let file: v1::LotteryFile = canonical::decode(file).unwrap();
    let chain = Chain::from_bytes(&file.genesis).unwrap();
    assert_eq!(chain.id, hash(&given["chain_id"]));
    let proven = |receipt: &v1::MapReceipt, namespace: &str| {
        let proven = verify::map_receipt(&chain, receipt).unwrap();
        assert_eq!(proven.namespace, namespace);
        let state: v1::LotteryState = canonical::decode(&proven.value.unwrap()).unwrap();
        (proven.key, state)
    };
    let (id, lottery) = proven(&file.lottery.unwrap(), lottery::NAMESPACE);
    let id = Hash::from_slice(&id).unwrap();
    let tiers = lottery.rules.as_ref().unwrap().tiers.len();
    let (mut entries, mut rows) = (Vec::new(), Vec::new());
    for page in file.pages {
        for recorded in page.entries {
            let entry = recorded.entry.unwrap();
            let receipt = v1::Receipt {
                envelope: entry.envelope,
                signatures: entry.signatures,
                inclusion: recorded.inclusion,
                checkpoint: page.checkpoint.clone(),
                epoch_changes: page.epoch_changes.clone(),
            };
            let proven = verify::receipt(&chain, &receipt, Some(&entry.body)).unwrap();
            let kind = proven.envelope.kind();
            entries.push(json!({
                "leaf_index": proven.leaf_index,
                "id": proven.id.to_string(),
                "kind": kind.as_str_name(),
            }));
            if kind == EntryKind::RosterChunk {
                let chunk = canonical::decode(&entry.body).unwrap();
                let columns = Columns::of(&chunk, tiers).unwrap();
                rows.extend((0..columns.len()).map(|at| columns.row(at).unwrap()));
            }
        }
    }
    assert!(entries.is_sorted_by_key(|entry| entry["leaf_index"].as_u64()));
    let rankings = recompute::recompute(&chain, &id, &lottery, rows).unwrap();
    let rankings = rankings.iter().map(|ranking| ranking.serials().collect());
    let winners = lottery.results.iter().map(|result| result.winners);
    let message = recompute::contribution_message(&chain.id, &id, &lottery).unwrap();
    assert_eq!(file.attempts.len(), lottery.voids.len());
    let attempts = file.attempts.iter().zip(&lottery.voids);
    let voided = attempts.map(|(receipt, void)| {
        let (key, state) = proven(receipt, ATTEMPT_NAMESPACE);
        assert_eq!(key, attempt_key(&id, void.attempt));
        json!({"attempt": state.attempt, "reason": void.reason})
    });
    json!({
        "lottery_id": id.to_string(),
        "stage": lottery.stage().as_str_name(),
        "attempt": lottery.attempt,
        "voided": voided.collect::<Vec<_>>(),
        "rows": lottery.rows,
        "removed": lottery.removed,
        "contribution_message": message.to_string(),
        "seed": hex::encode(&lottery.seed),
        "winners": winners.collect::<Vec<u64>>(),
        "rankings": rankings.collect::<Vec<Vec<u32>>>(),
        "entries": entries,
    })
}

fn redemption_code(lottery: &Lottery, serial: u64) -> Value {
    let signed_at_ms = lottery.ledger.now;
    let redemption = lottery.redemption(serial, signed_at_ms);
    let code = RedemptionCode {
        serial,
        signed_at_ms,
        identity_hash: Hash::from_slice(&redemption.identity_hash).unwrap(),
        holder_key: redemption.holder_key[..].try_into().unwrap(),
        signature: redemption.holder_signature[..].try_into().unwrap(),
    };
    json!({
        "chain_id": lottery.ledger.chain.id.to_string(),
        "lottery_id": lottery.id.to_string(),
        "attempt": redemption.attempt,
        "shop": hex::encode(public(end_to_end::SHOP)),
        "text": code.to_text(),
    })
}

fn read_redemption_code(given: &Value) -> Value {
    let code = RedemptionCode::from_text(text(&given["text"])).unwrap();
    let presented = Presented {
        chain_id: &hash(&given["chain_id"]),
        lottery_id: &hash(&given["lottery_id"]),
        attempt: number(&given["attempt"]) as u32,
        serial: code.serial,
        shop: &bytes(&given["shop"]),
        signed_at_ms: code.signed_at_ms,
    };
    assert!(presented.is_signed_by(&code.holder_key, &code.signature));
    let commitment = roster::commitment_of(&code.identity_hash, &code.holder_key);
    json!({
        "serial": code.serial,
        "signed_at_ms": code.signed_at_ms,
        "identity_hash": code.identity_hash.to_string(),
        "holder_key": hex::encode(code.holder_key),
        "commitment": commitment.to_string(),
    })
}

/// Of a city whose members have changed once, shown in time and too late.
fn pass() -> Value {
    let mut city = City::new("a");
    city.rotate(0, 120, NOW - 2 * HOUR);
    let trust = city.trust(NOW - HOUR);
    let header = city.header(NOW);
    let signers: Vec<_> = city.keys.iter().copied().zip(NOW..).collect();
    let checkpoint = city.certify(&header, &signers);
    let pass = city.pass(&code_of(0), &checkpoint).with_salt(SALT);
    let other_card = "110105194912310038";
    let shown = [
        (NOW + 60_000, None),
        (NOW + 60_000, Some(ID_CARD)),
        (NOW + 60_000, Some(other_card)),
        (NOW + 2 * HOUR, Some(ID_CARD)),
        (trust.not_after_ms() + HOUR, None),
    ];
    let policy = GatePolicy::default();
    json!({
        "chain_id": city.chain.id.to_string(),
        "trust": utf8(&trust.write()),
        "text": pass.to_text(),
        "policy": {
            "accept": CodeStatus::Green.as_str_name(),
            "max_age_ms": policy.max_age_ms,
            "clock_tolerance_ms": policy.clock_tolerance_ms,
        },
        "shown": shown.map(|(now_ms, id_card)| json!({"now_ms": now_ms, "id_card": id_card})),
    })
}

fn read_pass(given: &Value) -> Value {
    let trust = Trust::read(text(&given["trust"]).as_bytes()).unwrap();
    let own = trust.own();
    assert_eq!(own.chain().id, hash(&given["chain_id"]));
    let policy = GatePolicy {
        accept: vec![CodeStatus::from_str_name(text(&given["policy"]["accept"])).unwrap()],
        max_age_ms: number(&given["policy"]["max_age_ms"]),
        clock_tolerance_ms: number(&given["policy"]["clock_tolerance_ms"]),
        ..GatePolicy::default()
    };
    let mut proves = Value::Null;
    let mut verdict_of = |shown: &Value| {
        let mut gate = Gate::new(trust.clone(), policy.clone());
        let (now_ms, id_card) = (number(&shown["now_ms"]), shown["id_card"].as_str());
        let (proven, verdict) = match gate.judge(text(&given["text"]), now_ms, id_card) {
            Verdict::Accepted(proven) => (Some(proven), "accepted"),
            Verdict::Rejected { why, proven } => (proven, why.reason()),
        };
        if let Some(proven) = proven {
            proves = json!({
                "code": proven.code.to_string(),
                "state": hex::encode(canonical::encode(&proven.state)),
                "status": proven.state.status().as_str_name(),
                "region": proven.state.region,
                "valid_from_ms": proven.state.valid_from_ms,
                "valid_until_ms": proven.state.valid_until_ms,
                "height": proven.certified.height(),
                "header_hash": proven.certified.header_hash().to_string(),
                "latest_as_of_ms": proven.certified.latest_as_of_ms,
            });
        }
        verdict
    };
    let shown = given["shown"].as_array().unwrap().iter();
    let verdicts: Vec<&str> = shown.map(&mut verdict_of).collect();
    json!({
        "verdicts": verdicts,
        "proves": proves,
        "trust": {
            "epoch": own.epochs().newest().epoch,
            "checkpoint": certificate(own.newest()),
            "not_after_ms": trust.not_after_ms(),
        },
    })
}

/// Two certificates of one height; the second and the third member cosigned both.
fn equivocations() -> Value {
    let ledger = Ledger::of(with_offices());
    let chain = &ledger.chain;
    let certified = |entries, signers: [usize; 3]| {
        let mut proposal = ledger.proposal(entries);
        proposal.checkpoint = true;
        let header = ledger.apply(&proposal).unwrap().header_bytes;
        let checkpoint = ledger.certificate(header, &signers);
        checkpoint::certify(&chain.id, &chain.members, &checkpoint).unwrap()
    };
    let one = certified(vec![ledger.evidence(1)], [0, 1, 2]);
    let other = certified(Vec::new(), [1, 2, 3]);
    let file = v1::EquivocationFile {
        genesis: chain.bytes.clone(),
        equivocations: equivocation::between(&one, &other),
        epoch_changes: Vec::new(),
    };
    json!({
        "chain_id": chain.id.to_string(),
        "file": utf8(&equivocation::write_file(&file)),
    })
}

fn read_equivocations(given: &Value) -> Value {
    let file = text(&given["file"]).as_bytes();
    let (_, proven) = equivocation::verify_file(&hash(&given["chain_id"]), file).unwrap();
    let described = proven.iter().map(|proven| {
        json!({
            "institution": proven.member.institution,
            "cosign_key": hex::encode(&proven.member.cosign_key),
            "height": proven.height,
            "header_hashes": proven.hashes.map(|hash| hash.to_string()),
            "cosigned_at_ms": proven.cosigned_at_ms,
        })
    });
    described.collect()
}

/// Two facts, of which one is settled, and a third that was being written when the power failed.
fn journal() -> Value {
    let mut ledger = Ledger::new();
    let station = key(NOTARY);
    let (mut journal, mut file) = Journal::open(
        &station,
        &ledger.chain.id,
        testing::REGION.to_owned(),
        ledger.now,
    );
    let entries = [1, 2, 3].map(|document| ledger.evidence(document));
    let fact = |entry: &v1::SignedEntry| {
        Said::Fact(v1::IntakeFact {
            kind: EntryKind::Evidence.into(),
            body: entry.body.clone(),
        })
    };
    let leaf_index = ledger.submit(entries[0].clone()).unwrap();
    let content = [
        fact(&entries[0]),
        fact(&entries[1]),
        Said::HandedIn(v1::IntakeHandedIn {
            fact: 1,
            entry: Some(entries[0].clone()),
        }),
        Said::Settled(v1::IntakeSettled {
            fact: 1,
            entry_id: testing::id(&entries[0]).to_bytes(),
            height: ledger.tip().header.height,
            leaf_index,
            ..Default::default()
        }),
        fact(&entries[2]),
    ];
    for (content, at_ms) in content.into_iter().zip(ledger.now..) {
        file.extend(journal.add(&station, at_ms, content).unwrap());
    }
    file.truncate(file.len() - 10);
    json!({"file": hex::encode(file)})
}

fn read_journal(given: &Value) -> Value {
    let (journal, whole) = Journal::read(&bytes(&given["file"])).unwrap();
    let facts = journal.facts.iter().map(|fact| {
        let handed_in = fact.handed_in.as_ref().map(testing::id);
        let settled = fact.settled.as_ref().map(|settled| {
            json!({
                "entry_id": hex::encode(&settled.entry_id),
                "height": settled.height,
                "leaf_index": settled.leaf_index,
                "reason": settled.reason().as_str_name(),
            })
        });
        json!({
            "sequence": fact.sequence,
            "at_ms": fact.at_ms,
            "kind": fact.fact.kind().as_str_name(),
            "body": hex::encode(&fact.fact.body),
            "handed_in": handed_in.map(|id| id.to_string()),
            "settled": settled,
        })
    });
    json!({
        "chain_id": hex::encode(&journal.opened.chain_id),
        "station": hex::encode(&journal.opened.station),
        "region": journal.opened.region,
        "whole_bytes": whole,
        "head": journal.head.to_string(),
        "facts": facts.collect::<Vec<_>>(),
    })
}

mod by_hand {
    use super::*;

    #[test]
    #[ignore = "prints the vectors; run by hand when a format changes on purpose"]
    fn print_the_vectors() {
        println!("{:#}", vectors());
    }
}
