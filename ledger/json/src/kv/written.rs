//! The result of a put.

use cairn_ledger::apps::kv::value_id;
use cairn_ledger::hash::Hash;
use cairn_proto::v1;
use serde::{Serialize, Serializer};

/// A certified version of a name.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[non_exhaustive]
pub struct Written {
    /// The version number, starting at 1.
    pub version: u64,
    /// The id of the entry that wrote the version.
    #[serde(serialize_with = "in_hex")]
    #[cfg_attr(test, schemars(with = "String"))]
    pub entry_id: Hash,
    /// The entry's index in the log.
    pub leaf_index: u64,
    /// Whether this call recorded the version. False if the name already had the value, or if an earlier call with the
    /// same idempotency key recorded the version.
    pub is_new: bool,
    /// Whether a later version had already replaced this version. That is possible for a repetition with an idempotency
    /// key, and for an unchanged row of an imported file.
    pub is_replaced: bool,
    /// Whether the version is erased, in which case the call wrote nothing. To write the value again, specify the
    /// version that it replaces.
    pub is_erased: bool,
    /// The position of the write in the transaction, from 0. Null if the entry is a "named-value".
    pub position: Option<u16>,
}

impl Written {
    /// A version that this call has recorded.
    pub fn new(version: u64, entry_id: Hash, leaf_index: u64, position: Option<u16>) -> Written {
        Written {
            version,
            entry_id,
            leaf_index,
            is_new: true,
            is_replaced: false,
            is_erased: false,
            position,
        }
    }

    /// A version that another call has recorded.
    pub fn found(state: &v1::KvState) -> Written {
        let entry_id = Hash::from_slice(&state.entry_id).unwrap_or_default();
        let position = value_id(state).map(|id| id.position);
        Written {
            is_new: false,
            ..Written::new(state.version, entry_id, state.leaf_index, position)
        }
    }
}

fn in_hex<S: Serializer>(hash: &Hash, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.collect_str(hash)
}
