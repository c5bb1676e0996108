//! What is written is read again as the same bytes, whatever the message contains.

use cairn_ledger::encoding::canonical;
use cairn_ledger::engine::kinds;
use cairn_proto::http::ROUTES;
use cairn_proto::schema::{Described as _, Field, Kind, Schema};
use cairn_proto::v1;
use proptest::prelude::*;
use prost::Message as _;
use prost::encoding::encode_varint;
use serde_json::{Value, json};

use crate::write::{self, Unshown};
use crate::{DELIMITED, VARINT, read};

/// Makes messages from a seed.
struct Made(u64);

impl Made {
    /// A number below `end`.
    fn below(&mut self, end: u64) -> u64 {
        // Xorshift.
        self.0 ^= self.0 << 13;
        self.0 ^= self.0 >> 7;
        self.0 ^= self.0 << 17;
        self.0 % end
    }

    /// Canonical bytes of a message.
    fn message(&mut self, schema: &Schema, depth: u32) -> Vec<u8> {
        let mut out = Vec::new();
        let mut chosen = false;
        for field in schema.fields {
            let often = match (field.repeated, self.below(3)) {
                (_, 0) => 0,
                (true, more) => more,
                (false, _) => 1,
            };
            // A request has one of its choices.
            let often = if field.choice && chosen { 0 } else { often };
            chosen |= field.choice && often > 0;
            self.field(&mut out, field, often, depth);
        }
        out
    }

    fn field(&mut self, out: &mut Vec<u8>, field: &Field, often: u64, depth: u32) {
        let number = |made: &mut Self| match field.kind {
            Kind::Bool => 1,
            Kind::Enum(of) => {
                let known: Vec<i32> = of.values.iter().map(|value| value.number).collect();
                let at = made.below(known.len() as u64);
                known[usize::try_from(at).unwrap()]
                    .max(1)
                    .cast_unsigned()
                    .into()
            }
            Kind::Uint32 => made.below(1 << 32).max(1),
            _ => made.below(u64::MAX).max(1),
        };
        if !matches!(field.kind, Kind::Message(_) | Kind::Bytes | Kind::String) {
            let mut numbers: Vec<u64> = (0..often).map(|_| number(self)).collect();
            if !field.repeated {
                for number in numbers {
                    encode_varint(u64::from(field.tag) << 3 | VARINT, out);
                    encode_varint(number, out);
                }
            } else if often > 0 {
                if field.ascending {
                    numbers.sort_unstable();
                }
                let mut packed = Vec::new();
                numbers
                    .into_iter()
                    .for_each(|n| encode_varint(n, &mut packed));
                put(out, field, &packed);
            }
            return;
        }
        let mut contents: Vec<Vec<u8>> = (0..often)
            .map(|_| match field.kind {
                Kind::Message(_) if depth == 0 => Vec::new(),
                Kind::Message(schema) => self.message(schema, depth - 1),
                Kind::String => format!("\u{6e56} \"{}\"\n", self.below(1_000)).into_bytes(),
                _ => match (field.holds, self.below(2)) {
                    (Some(schema), 1) if depth > 0 => self.message(schema, depth - 1),
                    _ => (0..=self.below(40))
                        .map(|_| self.below(256) as u8)
                        .collect(),
                },
            })
            .filter(|content| {
                field.repeated || matches!(field.kind, Kind::Message(_)) || !content.is_empty()
            })
            .collect();
        if field.ascending {
            contents.sort();
        }
        contents.iter().for_each(|content| put(out, field, content));
    }
}

fn put(out: &mut Vec<u8>, field: &Field, content: &[u8]) {
    encode_varint(u64::from(field.tag) << 3 | DELIMITED, out);
    encode_varint(content.len() as u64, out);
    out.extend_from_slice(content);
}

fn again(schema: &'static Schema, bytes: &[u8]) -> Result<Vec<u8>, String> {
    let Some(Value::Object(fields)) = write::message(schema, bytes) else {
        return Err("it cannot be shown".to_owned());
    };
    read::message(schema, fields)
}

proptest! {
    #[test]
    fn every_message_comes_back(seed in 1u64..) {
        let bodies = kinds::all().map(|kind| (kind.body)());
        let sent = ROUTES.iter().flat_map(|route| [route.request, route.answer]);
        for schema in bodies.chain(sent) {
            let bytes = Made(seed).message(schema, 4);
            prop_assert_eq!(again(schema, &bytes), Ok(bytes), "{}", schema.name);
        }
    }
}

#[test]
fn an_entry_is_shown_with_its_body_and_read_with_either() {
    let body = v1::Evidence {
        hash: vec![7; 32].into(),
        ..Default::default()
    };
    let body = canonical::encode(&body);
    let envelope = v1::Envelope {
        kind: v1::EntryKind::Evidence.into(),
        ..Default::default()
    };
    let entry = v1::SignedEntry {
        envelope: canonical::encode(&envelope),
        body: body.clone(),
        ..Default::default()
    };
    let schema = v1::SignedEntry::schema();
    let mut shown = write::message(schema, &entry.encode_to_vec()).unwrap();
    assert_eq!(shown["envelope"]["kind"], "evidence");
    assert_eq!(shown["body"]["hash"], "07".repeat(32));
    let read = |shown: &Value| read::message(schema, shown.as_object().unwrap().clone());
    assert_eq!(read(&shown), Ok(entry.encode_to_vec()));
    shown["body"] = hex::encode(&body).into();
    assert_eq!(read(&shown), Ok(entry.encode_to_vec()));
    shown["body"] = json!({"titel": "x"});
    assert!(
        read(&shown)
            .unwrap_err()
            .starts_with("body.titel is not a field")
    );
}

#[test]
fn a_message_with_too_many_values_is_not_shown() {
    let schema = v1::BatchGetInclusionProofsRequest::schema();
    let request = v1::BatchGetInclusionProofsRequest {
        leaf_indexes: vec![1; 100],
    };
    let bytes = request.encode_to_vec();
    let shown = |most| write::limited(schema, &bytes, most);
    assert_eq!(shown(50), Err(Unshown::TooManyValues));
    assert_eq!(shown(200).unwrap()["leaf_indexes"][99], 1);
    let cut = write::limited(schema, &bytes[..9], 200);
    assert_eq!(cut, Err(Unshown::Invalid));
}

#[test]
fn an_answer_of_a_later_version_is_read_without_what_is_new() {
    let answer = json!({"status": {"state": "pending", "newer": 5}, "more": []});
    let schema = v1::SubmitEntryResponse::schema();
    let answer = read::answer(schema, answer.as_object().unwrap().clone());
    let answer = v1::SubmitEntryResponse::decode(&answer.unwrap()[..]).unwrap();
    assert_eq!(answer.status.unwrap().state(), v1::EntryState::Pending);
}

#[test]
fn a_choice_is_sent_also_with_its_default_value() {
    let read = |fields: Value| {
        let fields = fields.as_object().unwrap().clone();
        let bytes = read::message(v1::GetEntryRequest::schema(), fields).unwrap();
        v1::GetEntryRequest::decode(&bytes[..]).unwrap().key
    };
    let leaf = v1::get_entry_request::Key::LeafIndex(0);
    assert_eq!(read(json!({"leaf_index": 0})), Some(leaf));
    assert_eq!(read(json!({})), None);
}

#[test]
fn only_an_accepted_entry_has_a_leaf_index() {
    for (reason, expected) in [
        (v1::RejectReason::Unspecified, Some(&json!(0))),
        (v1::RejectReason::EvidenceExists, None),
    ] {
        let status = v1::EntryStatus {
            reason: reason.into(),
            ..Default::default()
        };
        let shown = write::message(v1::EntryStatus::schema(), &status.encode_to_vec()).unwrap();
        assert_eq!(shown.get("leaf_index"), expected);

        let outcome = v1::Outcome {
            rejected: reason.into(),
            ..Default::default()
        };
        let shown = write::message(v1::Outcome::schema(), &outcome.encode_to_vec()).unwrap();
        assert_eq!(shown.get("leaf_index"), expected);
    }
}

/// Asserts that `found` has all that `stated` has. Objects may have further keys.
fn assert_states(found: &Value, stated: &Value) {
    match stated {
        Value::Object(fields) => {
            for (key, value) in fields {
                assert_states(found.get(key).expect(key), value);
            }
        }
        Value::Array(items) => {
            assert_eq!(found.as_array().map(Vec::len), Some(items.len()));
            for (at, item) in items.iter().enumerate() {
                assert_states(&found[at], item);
            }
        }
        _ => assert_eq!(found, stated),
    }
}

/// The verifier in Python has the same test, so both use the same keys.
#[test]
fn proofs_of_transactions_state_what_the_vectors_conclude() {
    let vectors: Value = serde_json::from_str(include_str!("../../vectors/kv-10.json")).unwrap();
    let chain_id = hex::decode(vectors["chain_id"].as_str().unwrap()).unwrap();
    let chain_id = cairn_ledger::hash::Hash::from_slice(&chain_id).unwrap();
    for group in ["valid", "receipts"] {
        for case in vectors[group].as_array().unwrap() {
            let file = case["file"].as_str().unwrap().as_bytes();
            let facts = crate::proof::verify(&chain_id, file, None).unwrap();
            assert_states(&facts, &case["concluded"]);
        }
    }
}
