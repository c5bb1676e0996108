//! What holds now in a register: whether an entry's value is the latest one, and the values of several names.

use std::fmt;

use bytes::Bytes;
use cairn_proto::v1::{self, EntryKind};

use crate::apps::kv::recorded::is_register_write;
use crate::data::checkpoint::CertifiedCheckpoint;
use crate::verify::{Approver, Version};

/// What a reader is told of an author whose key is revoked.
pub const AUTHOR_REVOKED: &str = "this author's key is revoked, so nobody keeps its values up to date; if the key \
                                  was stolen, the thief may have put some of them";

/// Whether the value in a recorded entry still holds. Whoever shows such a value says this first.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ValueStatus {
    /// It is proven to be the latest version of its name.
    Latest,
    /// The version with this number is proven to have replaced it.
    Replaced(u64),
    /// Only the entry is proven.
    MayBeReplaced,
}

impl ValueStatus {
    /// The standing of the entry at this leaf, or `None` if it puts no value. `latest` is the proven latest state
    /// under the name hash of one of its writes, if the reader has asked for it.
    pub fn of(kind: EntryKind, leaf_index: u64, latest: Option<&v1::KvState>) -> Option<Self> {
        is_register_write(kind).then_some(match latest {
            Some(latest) if latest.leaf_index == leaf_index => ValueStatus::Latest,
            Some(latest) if latest.leaf_index > leaf_index => ValueStatus::Replaced(latest.version),
            // An earlier version is the answer of a node that is behind.
            _ => ValueStatus::MayBeReplaced,
        })
    }

    /// The name for programs.
    pub fn key(self) -> &'static str {
        match self {
            ValueStatus::Latest => "latest",
            ValueStatus::Replaced(_) => "replaced",
            ValueStatus::MayBeReplaced => "may-be-replaced",
        }
    }
}

impl fmt::Display for ValueStatus {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            ValueStatus::Latest => f.write_str("this is the latest version of its name"),
            ValueStatus::Replaced(version) => write!(
                f,
                "this value no longer holds: version {version} has replaced it"
            ),
            ValueStatus::MayBeReplaced => f.write_str(
                "this value may no longer hold: a later version, such as a revocation, may have replaced it",
            ),
        }
    }
}

/// The latest versions of several names of one author, as they were under one certificate.
#[derive(Debug, Clone, PartialEq)]
pub struct NamedVersions {
    /// The author's id.
    pub author: Bytes,
    /// The author's name.
    pub author_name: String,
    /// Whether the author's key is revoked.
    pub author_revoked: bool,
    /// The author that has to co-sign every value.
    pub approver: Option<Approver>,
    /// Each name with its latest version, in the order of the request. `None`: the name was never written.
    pub values: Vec<(String, Option<Version>)>,
    /// The certificate.
    pub checkpoint: CertifiedCheckpoint,
}
