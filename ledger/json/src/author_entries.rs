//! The facts of the complete list of an author's entries.

use cairn_ledger::verify::{AuthorEntry, VerifiedAuthorEntries};
use serde::Serialize;

use crate::certificate::{CertificateFacts, NotShown};
use crate::words;

/// All accepted entries that an author has signed or approved in a period of ledger time.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct AuthorEntriesFacts {
    /// The kind of the proof.
    #[cfg_attr(test, schemars(extend("enum" = ["author-entries"])))]
    pub kind: &'static str,
    /// The author's id.
    pub author: String,
    /// The author's name.
    pub author_name: String,
    /// Whether the author's key is revoked now.
    pub author_revoked: bool,
    /// The start of the covered period, in milliseconds since 1970.
    pub from_ms: u64,
    /// The end of the covered period (exclusive). Null if the list ends with the certificate.
    pub to_ms: Option<u64>,
    /// The first leaf of edition 11, if the requested period began earlier. The list does not cover earlier entries.
    pub proven_from_leaf: Option<u64>,
    /// The entries, in log order.
    pub entries: Vec<AuthorEntryFacts>,
    /// The certificate of the proof.
    pub certificate: CertificateFacts,
    /// What the proof does not show.
    pub not_shown: Vec<NotShown>,
}

/// An entry that the author has signed or approved.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct AuthorEntryFacts {
    /// The entry's index in the log.
    pub leaf_index: u64,
    /// The timestamp of the entry's block, in milliseconds since 1970.
    pub timestamp_ms: u64,
    /// The entry's id.
    pub entry_id: String,
    /// The kind of the entry, such as "transaction".
    pub entry_kind: String,
    /// Whether the author has only approved another author's entry.
    pub is_approval: bool,
    /// The key of the entry's own author.
    pub signed_by: String,
    /// The subject in the entry's envelope, or empty.
    pub subject: String,
    /// The hash of the entry's body.
    pub body_hash: String,
}

impl AuthorEntriesFacts {
    /// The facts of a verified list.
    pub fn of(list: &VerifiedAuthorEntries) -> AuthorEntriesFacts {
        AuthorEntriesFacts {
            kind: "author-entries",
            author: hex::encode(&list.author),
            author_name: list.author_name.clone(),
            author_revoked: list.author_revoked,
            from_ms: list.from_ms,
            to_ms: list.to_ms,
            proven_from_leaf: list.proven_from_leaf,
            entries: list.entries.iter().map(AuthorEntryFacts::of).collect(),
            certificate: CertificateFacts::of(&list.checkpoint),
            not_shown: NotShown::all(&list.not_shown()),
        }
    }
}

impl AuthorEntryFacts {
    fn of(entry: &AuthorEntry) -> AuthorEntryFacts {
        let envelope = &entry.envelope;
        AuthorEntryFacts {
            leaf_index: entry.leaf_index,
            timestamp_ms: entry.timestamp_ms,
            entry_id: entry.id.to_string(),
            entry_kind: words::kind_word(envelope.kind()),
            is_approval: entry.is_approval,
            signed_by: hex::encode(&envelope.author),
            subject: hex::encode(&envelope.subject),
            body_hash: hex::encode(&envelope.body_hash),
        }
    }
}
