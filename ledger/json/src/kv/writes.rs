//! What an entry has written to a register, and whether that may still hold.

use bytes::Bytes;
use cairn_ledger::apps::kv::recorded::{self, RecordedWrite, is_register_write};
use cairn_ledger::verify::facts::ValueStatus;
use cairn_proto::v1::{self, EntryKind};
use serde::Serialize;

use super::name::text;

/// The key of [`RegisterFacts::named_value`].
pub const KEY: &str = "named_value";
/// The key of [`RegisterFacts::transaction`].
pub const TRANSACTION_KEY: &str = "transaction";
/// The key of [`RegisterFacts::writes`].
pub const WRITES_KEY: &str = "writes";
/// What a reader is told of the value in a rejected entry.
pub const NEVER_HELD: &str = "this value never held: the rules rejected its entry";

/// The keys that an entry of a register has beside its fields.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct RegisterFacts<W = WriteFacts> {
    /// Present only for a "named-value".
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, schemars(with = "NamedValueFacts"))]
    pub named_value: Option<NamedValueFacts>,
    /// Present only for a transaction.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, schemars(with = "TransactionFacts"))]
    pub transaction: Option<TransactionFacts>,
    /// The writes to the author's register. Present only for a "named-value" or a transaction. Null if the
    /// transaction's body is missing.
    pub writes: Option<Vec<W>>,
}

impl RegisterFacts {
    /// `None` if the entry does not write to a register. `status` is `None` if the rules rejected the entry. `body`
    /// and `values` are verified, or empty.
    pub fn of(
        status: Option<ValueStatus>,
        envelope: &v1::Envelope,
        body: &Bytes,
        values: &[Bytes],
    ) -> Option<RegisterFacts> {
        if !is_register_write(envelope.kind()) {
            return None;
        }
        let standing = TransactionFacts {
            standing: status.map_or("rejected", ValueStatus::key),
            remark: status.map_or_else(|| NEVER_HELD.to_owned(), |status| status.to_string()),
            latest_version: match status {
                Some(ValueStatus::Replaced(version)) => Some(version),
                _ => None,
            },
        };
        let writes = recorded::writes(envelope, body, values);
        let mut facts = RegisterFacts {
            named_value: None,
            transaction: None,
            writes: writes
                .as_ref()
                .map(|writes| writes.iter().map(WriteFacts::of).collect()),
        };
        if envelope.kind() == EntryKind::NamedValue {
            let content = writes
                .iter()
                .flatten()
                .find_map(|write| write.content.as_ref());
            facts.named_value = Some(NamedValueFacts {
                standing,
                name: content.map(|content| content.name.clone()),
                version: content.map(|content| content.version),
                text: content.and_then(|content| text(&content.value)),
            });
        } else {
            facts.transaction = Some(standing);
        }
        Some(facts)
    }
}

/// Whether the values of an entry still hold.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct TransactionFacts {
    /// An entry does not show whether a value is still current: read the name for that. The value of a rejected entry
    /// never took effect.
    #[cfg_attr(test, schemars(extend("enum" = ["may-be-replaced", "rejected"])))]
    pub standing: &'static str,
    /// A sentence that explains the standing. Show it before the value.
    pub remark: String,
    /// Null, because an entry does not prove the latest version.
    pub latest_version: Option<u64>,
}

/// The value in a "named-value", and whether it still holds.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct NamedValueFacts {
    /// Whether the value still holds.
    #[serde(flatten)]
    pub standing: TransactionFacts,
    /// The name. Null without the body.
    pub name: Option<String>,
    /// The number of this version. Null without the body.
    pub version: Option<u64>,
    /// The value, if the body is shown and the value is valid UTF-8.
    pub text: Option<String>,
}

/// One write of an entry.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct WriteFacts {
    /// The hash of the author's id and the name.
    pub name_hash: String,
    /// The position of the write in the transaction, from 0. Null if the entry is a "named-value".
    pub position: Option<u16>,
    /// Whether everybody may read the name and the value.
    pub is_public: bool,
    /// Whether the write deletes the name. A deletion has no value.
    pub is_deletion: bool,
    /// The name. Null if it is withheld or erased, and in the receipt of a transaction.
    pub name: Option<String>,
    /// The version number. Null for a "named-value" whose body is missing.
    pub version: Option<u64>,
    /// The value in hex, if the name is shown.
    pub value: Option<String>,
    /// The value as text, if it is valid UTF-8.
    pub text: Option<String>,
    /// The reason for a deletion, if the author gave one and the name is shown.
    pub reason: Option<String>,
}

impl WriteFacts {
    /// The facts of a write.
    pub fn of(write: &RecordedWrite) -> WriteFacts {
        let content = write.content.as_ref();
        let value = content.filter(|_| !write.is_deletion);
        let reason = content.map(|content| content.reason.clone());
        WriteFacts {
            is_deletion: write.is_deletion,
            reason: reason.filter(|reason| write.is_deletion && !reason.is_empty()),
            name_hash: write.name_hash.to_string(),
            position: write.position,
            is_public: write.is_public,
            name: content.map(|content| content.name.clone()),
            version: write.version,
            value: value.map(|content| hex::encode(&content.value)),
            text: value.and_then(|content| text(&content.value)),
        }
    }
}
