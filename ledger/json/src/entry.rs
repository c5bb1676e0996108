//! The facts of a verified entry, and the status of an entry.

use bytes::Bytes;
use cairn_ledger::engine::kinds;
use cairn_ledger::verify::VerifiedEntry;
use cairn_ledger::verify::facts::{ValueStatus, not_shown};
use cairn_proto::v1::{self, RejectReason, SignaturePurpose};
use serde::Serialize;
use serde_json::Value;

use crate::certificate::{CertificateFacts, NotShown};
use crate::kv::{RegisterFacts, WriteFacts};
use crate::{words, write};

/// An entry that is proven to be recorded.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct EntryFacts {
    /// The entry.
    #[serde(flatten)]
    pub content: EntryContent,
    /// What the entry has written to a register.
    #[serde(flatten)]
    pub register: Option<RegisterFacts<WriteFacts>>,
    /// What the proof does not show.
    pub not_shown: Vec<NotShown>,
}

impl EntryFacts {
    /// `body` is verified, or empty.
    pub fn of(entry: &VerifiedEntry, body: &Bytes) -> EntryFacts {
        let has_body = body.len() as u64 == entry.envelope.body_len;
        EntryFacts {
            content: EntryContent::of(entry, body),
            register: RegisterFacts::of(
                Some(ValueStatus::MayBeReplaced),
                &entry.envelope,
                body,
                &[],
            ),
            not_shown: NotShown::all(&not_shown::of_receipt(entry.envelope.kind(), has_body)),
        }
    }
}

/// What an entry says, and who signed it.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct EntryContent {
    /// The kind of the proof.
    #[cfg_attr(test, schemars(extend("enum" = ["entry"])))]
    pub kind: &'static str,
    /// The entry's id.
    pub entry_id: String,
    /// The entry's index in the log.
    pub leaf_index: u64,
    /// The kind of the entry, such as "status-order".
    pub entry_kind: String,
    /// The entry's `Envelope`.
    #[cfg_attr(test, schemars(with = "crate::AnyMessage"))]
    pub envelope: Value,
    /// The author and the approvers.
    pub signers: Vec<SignerFacts>,
    /// The body. Null if it is restricted or erased.
    #[cfg_attr(test, schemars(with = "Option<crate::AnyMessage>"))]
    pub body: Option<Value>,
    /// The certificate of the proof.
    pub certificate: CertificateFacts,
}

/// A key that has signed an entry.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct SignerFacts {
    /// The key.
    pub public_key: String,
    /// Why the key has signed.
    #[cfg_attr(test, schemars(extend("enum" = ["author", "approval"])))]
    pub purpose: &'static str,
}

impl EntryContent {
    pub(crate) fn of(entry: &VerifiedEntry, body: &Bytes) -> EntryContent {
        let signers = entry.signers.iter().map(|(key, purpose)| SignerFacts {
            public_key: hex::encode(key),
            purpose: match purpose {
                SignaturePurpose::Approval => "approval",
                _ => "author",
            },
        });
        let kind = kinds::of(entry.envelope.kind());
        let kind = kind.filter(|_| body.len() as u64 == entry.envelope.body_len);
        EntryContent {
            kind: "entry",
            entry_id: entry.id.to_string(),
            leaf_index: entry.leaf_index,
            entry_kind: words::kind_word(entry.envelope.kind()),
            envelope: write::typed(&entry.envelope),
            signers: signers.collect(),
            body: kind.and_then(|kind| write::message((kind.body)(), body)),
            certificate: CertificateFacts::of(&entry.checkpoint),
        }
    }
}

/// The status of an entry, as the client libraries return it. They have verified the state "certified".
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Status {
    /// The entry's id.
    pub entry_id: String,
    /// A certified entry is recorded permanently. The state "unknown" means that the node knows nothing about the
    /// entry.
    #[cfg_attr(test, schemars(extend("enum" = ["unknown", "pending", "committed", "certified", "rejected"])))]
    pub state: String,
    /// The entry's index in the log, from 0. Meaningful only if the entry is committed or certified.
    pub leaf_index: u64,
    /// The height of the entry's block.
    pub height: u64,
    /// Why the entry was rejected, such as "EVIDENCE_EXISTS", or "".
    pub reason: String,
    /// The details of a rejection.
    pub detail: String,
    /// Whether this call of `record` or `submit` recorded the entry. False if an earlier call recorded it.
    pub is_new: bool,
}

impl Status {
    /// The status that a node has reported, and whether this call recorded the entry.
    pub fn of(status: &v1::EntryStatus, is_new: bool) -> Status {
        let reason = match RejectReason::try_from(status.reason) {
            Ok(RejectReason::Unspecified) => String::new(),
            Ok(reason) => reason.short_name().to_owned(),
            // A later release has more reasons.
            Err(_) => status.reason.to_string(),
        };
        Status {
            entry_id: hex::encode(&status.entry_id),
            state: words::word(status.state().short_name()),
            leaf_index: status.leaf_index,
            height: status.height,
            reason,
            detail: status.detail.clone(),
            is_new,
        }
    }
}
