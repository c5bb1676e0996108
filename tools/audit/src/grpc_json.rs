//! Reads answers of a node in the JSON of Protocol Buffers, which grpcurl prints.
//!
//! A file may have several answers, one after the other. They are told apart by their fields. Nothing is
//! verified here.

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use bytes::Bytes;
use cairn_ledger::data::log::entry_leaf_hash;
use cairn_ledger::data::log::{TreeId, read_path};
use cairn_ledger::hash::Hash;
use cairn_proto::schema::{Described, Field, Kind, Schema};
use cairn_proto::v1;
use prost::Message;
use prost::encoding::{WireType, encode_key, encode_varint};
use serde_json::{Map, Value};

/// The methods whose answers contain a proof.
const METHODS: &str = "GetReceipt, GetInclusionProof, GetMapProof, GetApplicantProof, GetValue, ListVersions or GetCheckpoint";

/// The answers in a file.
#[derive(Debug, Default)]
pub struct Answers {
    /// Any proof but a checkpoint, with the genesis of `GetGenesis` and the body of `GetEntry`. The answer of
    /// `GetInclusionProof` becomes a receipt.
    pub file: v1::ProofFile,
    /// What `GetCheckpoint` returned.
    pub checkpoint: Option<v1::GetCheckpointResponse>,
    /// What `GetEpochChanges` returned.
    pub epoch_changes: Vec<v1::EpochChange>,
}

/// Reads the answers. Exactly one of them must be a proof. The error says what is wrong, and where.
pub fn read(text: &str) -> Result<Answers, String> {
    let (mut answers, mut proofs) = (Answers::default(), 0);
    let (mut entry, mut inclusion) = (None, None);
    for value in serde_json::Deserializer::from_str(text).into_iter::<Value>() {
        let value = value.map_err(|error| format!("this is not valid JSON: {error}"))?;
        let has = |pointer: &str| value.pointer(pointer).is_some();
        let file = &mut answers.file;
        if has("/genesis") {
            file.genesis = message::<v1::GetGenesisResponse>(&value)?.genesis;
        } else if has("/entry") {
            entry = message::<v1::GetEntryResponse>(&value)?
                .entry
                .and_then(|it| it.entry);
            file.body = entry.as_ref().map(|it| it.body.clone()).unwrap_or_default();
        } else if has("/proof/parentHash") || has("/proof/parent_hash") {
            inclusion = Some(message::<v1::GetInclusionProofResponse>(&value)?);
            proofs += 1;
        } else if has("/epochChanges") || has("/epoch_changes") || value == Value::from(Map::new())
        {
            let changes = message::<v1::GetEpochChangesResponse>(&value)?.epoch_changes;
            answers.epoch_changes.extend(changes);
        } else {
            answers.add_proof(&value)?;
            proofs += 1;
        }
    }
    if let Some(inclusion) = inclusion {
        let lacking =
            "a path alone proves nothing: append the answer of GetEntry for the same entry";
        let other = answers.checkpoint.take().map(|it| it.checkpoint);
        proofs -= usize::from(other.is_some());
        answers.file.receipt = Some(receipt(entry.ok_or(lacking)?, inclusion, other.flatten())?);
    }
    match proofs {
        1 => Ok(answers),
        _ => Err(format!(
            "it has {proofs} proofs, but must have one: the answer of {METHODS}"
        )),
    }
}

/// The answer has the node's newest checkpoint. If the path was asked for an earlier size, it leads to the `other` one.
fn receipt(
    entry: v1::SignedEntry,
    answer: v1::GetInclusionProofResponse,
    other: Option<v1::Checkpoint>,
) -> Result<v1::Receipt, &'static str> {
    let inclusion = answer.proof.unwrap_or_default();
    let leads_to = |checkpoint: &v1::Checkpoint| {
        let header = v1::Header::decode(&checkpoint.header[..]).ok()?;
        let leaf = entry_leaf_hash(
            &Hash::from_slice(&inclusion.parent_hash)?,
            &entry.envelope,
            &entry.signatures,
        );
        let (path, root) = (
            read_path(&inclusion.path).ok()?,
            Hash::from_slice(&header.log_root)?,
        );
        let with = TreeId::LEDGER.hash();
        with.verify_inclusion(&leaf, inclusion.leaf_index, header.tree_size, &path, &root)
            .ok()
    };
    let mut checkpoints = other.into_iter().chain(answer.checkpoint);
    let checkpoint = checkpoints.find(|checkpoint| leads_to(checkpoint).is_some()).ok_or(
        "the path leads from the entry to no checkpoint in the file; if it was asked for an earlier tree_size, append \
         the answer of GetCheckpoint that has this size",
    )?;
    Ok(v1::Receipt {
        checkpoint: Some(checkpoint),
        envelope: entry.envelope,
        signatures: entry.signatures,
        inclusion: Some(inclusion),
        epoch_changes: Vec::new(),
    })
}

impl Answers {
    fn add_proof(&mut self, value: &Value) -> Result<(), String> {
        let has = |pointer: &str| value.pointer(pointer).is_some();
        if has("/receipt/namespace") {
            self.file.map_receipt = message::<v1::GetMapProofResponse>(value)?.receipt;
        } else if has("/receipt") {
            self.file.receipt = message::<v1::GetReceiptResponse>(value)?.receipt;
        } else if has("/proof/checkpoint") {
            self.file.applicant = message::<v1::GetApplicantProofResponse>(value)?.proof;
        } else if has("/proof/pages") {
            self.file.kv = message::<v1::ListVersionsResponse>(value)?.proof;
        } else if has("/proof") || has("/proofs") {
            return Err(
                "a path alone proves nothing: GetReceipt returns an inclusion proof with its \
                        entry, and GetCheckpoint with old_size a consistency proof with its \
                        checkpoint"
                    .to_owned(),
            );
        } else if has("/checkpoint") {
            self.checkpoint = Some(message(value)?);
        } else {
            return Err(format!("this JSON is no answer of {METHODS}"));
        }
        Ok(())
    }

    /// The checkpoint of the proof.
    pub fn proof_checkpoint(&self) -> Option<&v1::Checkpoint> {
        let file = &self.file;
        let checkpoints = [
            file.receipt.as_ref().map(|it| &it.checkpoint),
            file.map_receipt.as_ref().map(|it| &it.checkpoint),
            file.applicant.as_ref().map(|it| &it.checkpoint),
            file.kv
                .as_ref()
                .and_then(|it| it.pages.first())
                .map(|it| &it.checkpoint),
            self.checkpoint.as_ref().map(|it| &it.checkpoint),
        ];
        checkpoints.into_iter().flatten().flatten().next()
    }
}

fn message<M: Message + Default + Described>(value: &Value) -> Result<M, String> {
    let bytes = encoded(M::schema(), value, M::schema().name)?;
    M::decode(Bytes::from(bytes)).map_err(|error| error.to_string())
}

fn encoded(schema: &Schema, value: &Value, path: &str) -> Result<Vec<u8>, String> {
    let fields = value.as_object();
    let mut out = Vec::new();
    for (name, value) in fields.ok_or_else(|| format!("{path} must be an object"))? {
        let path = format!("{path}.{name}");
        // Names are written as `leafIndex` or as `leaf_index`.
        let plain = |name: &str| name.replace('_', "").to_lowercase();
        let field = schema
            .fields
            .iter()
            .find(|it| plain(it.name) == plain(name));
        let field = field.ok_or_else(|| {
            format!("{path} is no field, or is newer than this program: try a later version")
        })?;
        let values = match value {
            Value::Null => &[],
            Value::Array(values) if field.repeated => &values[..],
            value => std::slice::from_ref(value),
        };
        for value in values {
            encode_field(field, value, &path, &mut out)?;
        }
    }
    Ok(out)
}

fn encode_field(field: &Field, value: &Value, path: &str, out: &mut Vec<u8>) -> Result<(), String> {
    let must_be = |what: &str| format!("{path} must be {what}");
    let text = value.as_str();
    let content = match field.kind {
        Kind::Message(inner) => encoded(inner, value, path)?,
        Kind::String => text.ok_or_else(|| must_be("a string"))?.into(),
        Kind::Bytes => {
            let bytes = text.and_then(|text| BASE64_STANDARD.decode(text).ok());
            bytes.ok_or_else(|| must_be("Base64"))?
        }
        ref kind => {
            let number = number(kind, value).ok_or_else(|| must_be("a number or a known value"))?;
            encode_key(field.tag, WireType::Varint, out);
            encode_varint(number, out);
            return Ok(());
        }
    };
    encode_key(field.tag, WireType::LengthDelimited, out);
    encode_varint(content.len() as u64, out);
    out.extend(content);
    Ok(())
}

fn number(kind: &Kind, value: &Value) -> Option<u64> {
    let number = match (kind, value) {
        (Kind::Bool, value) => value.as_bool()?.into(),
        (Kind::Enum(of), Value::String(name)) => {
            // The table has the names without the enum's prefix.
            let known = of.values.iter();
            let known = known.filter(|known| name.ends_with(&format!("_{}", known.name)));
            u64::try_from(known.max_by_key(|known| known.name.len())?.number).ok()?
        }
        (_, Value::String(digits)) => digits.parse().ok()?,
        (_, value) => value.as_u64()?,
    };
    (matches!(kind, Kind::Uint64) || number <= u32::MAX.into()).then_some(number)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn both_spellings_of_names_and_numbers_are_read() {
        for inclusion in [
            r#"{"leafIndex": "7"}"#,
            r#"{"leaf_index": 7, "path": null}"#,
        ] {
            let text = format!(
                r#"{{"genesis": "AQI="}} {{}} {{"receipt": {{"inclusion": {inclusion},
                   "signatures": [{{"purpose": "SIGNATURE_PURPOSE_APPROVAL"}}, {{"purpose": 1}}]}}}}"#
            );
            let file = read(&text).unwrap().file;
            let receipt = file.receipt.unwrap();
            let purposes: Vec<i32> = receipt.signatures.iter().map(|it| it.purpose).collect();
            assert_eq!(file.genesis, [1, 2][..]);
            assert_eq!(
                (receipt.inclusion.unwrap().leaf_index, purposes),
                (7, vec![2, 1])
            );
        }
    }

    #[test]
    fn an_error_says_what_is_wrong_and_where() {
        for (text, expected) in [
            (
                r#"{"receipt": {"envelope": "?"}}"#,
                "receipt.envelope must be Base64",
            ),
            (r#"{"receipt": {"later": 1}}"#, "receipt.later is no field"),
            (
                r#"{"proof": {"path": []}, "checkpoint": {}}"#,
                "GetReceipt returns",
            ),
            (r#"{"proof": {"parentHash": ""}}"#, "answer of GetEntry"),
            (r#"{"receipt": {}} {"receipt": {}}"#, "has 2 proofs"),
            (r#"{"genesis": ""}"#, "has 0 proofs"),
            (r#"{"status": {}}"#, "no answer of GetReceipt"),
            (r#"{"receipt": "#, "not valid JSON"),
        ] {
            let error = read(text).unwrap_err();
            assert!(error.contains(expected), "{text}: {error}");
        }
    }
}
