//! What a draft waits for. The desk and the command only put this into words.

use bytes::Bytes;
use cairn_client::failure::Failure;
use cairn_client::inbox::is_expired;
use cairn_client::session::Session;
use cairn_client::submit::entry_id;
use cairn_proto::v1::{self, EntryState, RejectReason, Role};

use crate::register_review;

/// The office that looks at a draft.
#[derive(Debug)]
pub struct Reader<'a> {
    /// Its registered author keys.
    pub keys: Vec<AuthorKey<'a>>,
    /// Whether it can sign before the draft's document is recorded. Desks submit both together.
    pub signs_before_document: bool,
}

/// A key, with its author's id and role.
#[derive(Debug)]
pub struct AuthorKey<'a> {
    /// The public key.
    pub public: &'a [u8],
    /// The author's id.
    pub id: &'a [u8],
    /// The author's role.
    pub role: Role,
}

/// The state of a draft.
#[derive(Debug)]
pub enum DraftState {
    /// It is proven to be at this leaf.
    Recorded(u64),
    /// A node says that it waits for its certificate.
    Committed,
    /// The ledger rejected it, which is final.
    Rejected(RejectReason, String),
    /// It was given up, and the ledger has not decided about it.
    Abandoned,
    /// Nobody can submit it any more.
    Expired,
    /// No node takes it, for example because a signer's key was replaced.
    Invalid(Failure),
    /// Its author has withdrawn or replaced it, or its subject has changed since it was written.
    Outdated(Failure),
    /// The rules would reject it now, and perhaps not later.
    Blocked(RejectReason, String),
    /// It lacks approvals.
    Awaits {
        /// The index of the reader's first key whose signature is needed.
        own_key: Option<usize>,
        /// The approvals that the rules require.
        approvals: Vec<Approval>,
    },
    /// Everybody has signed.
    Complete,
}

/// An approval that a draft lacks.
#[derive(Debug)]
pub struct Approval {
    /// How many signatures.
    pub count: usize,
    /// The ids of the authors who can give them, if the rules name authors.
    pub authors: Vec<Bytes>,
    /// The role that can give them, if the rules name one.
    pub role: Role,
    /// The node's description, in English. Earlier versions give nothing else.
    pub description: String,
}

impl Approval {
    /// Whether this author can give it. Where a node does not say so, any can be meant: a node checks the
    /// signature before the draft keeps it.
    pub fn can_be_given_by(&self, id: &[u8], role: Role) -> bool {
        if self.authors.is_empty() {
            self.role == Role::Unspecified || self.role == role
        } else {
            self.authors.iter().any(|author| author == id)
        }
    }
}

impl DraftState {
    /// Asks the ledger about a draft.
    pub async fn of(
        session: &Session,
        entry: &v1::SignedEntry,
        is_abandoned: bool,
        reader: &Reader<'_>,
    ) -> Result<DraftState, Failure> {
        let status = session.entry_status(&entry_id(entry)).await?;
        match status.state() {
            EntryState::Certified => return Ok(Self::Recorded(status.leaf_index)),
            EntryState::Committed => return Ok(Self::Committed),
            EntryState::Rejected => return Ok(Self::Rejected(status.reason(), status.detail)),
            _ if is_abandoned => return Ok(Self::Abandoned),
            _ if is_expired(entry)? => return Ok(Self::Expired),
            _ => {}
        }
        let dry_run = match session.dry_run(entry).await {
            Err(failure) if failure.is_draft_outdated() => return Ok(Self::Outdated(failure)),
            Err(failure) if failure.refused_for().is_some() => return Ok(Self::Invalid(failure)),
            dry_run => dry_run?,
        };
        match dry_run.reason() {
            RejectReason::Unspecified => {}
            RejectReason::DocumentNotRecorded if reader.signs_before_document => {}
            reason @ RejectReason::VersionConflict => {
                let names = register_review::conflicts(session, entry).await?;
                return Ok(Self::Blocked(reason, names.unwrap_or(dry_run.detail)));
            }
            reason => return Ok(Self::Blocked(reason, dry_run.detail)),
        }
        if dry_run.awaited.is_empty() {
            return Ok(Self::Complete);
        }
        let mut missing = dry_run.missing.into_iter();
        let approval = |description| {
            let missing = missing.next().unwrap_or_default();
            Approval {
                count: missing.count.max(1) as usize,
                authors: missing
                    .authors
                    .chunks(32)
                    .map(Bytes::copy_from_slice)
                    .collect(),
                role: missing.role(),
                description,
            }
        };
        let approvals: Vec<Approval> = dry_run.awaited.into_iter().map(approval).collect();
        let own_key = reader.keys.iter().position(|key| {
            let has_signed = entry
                .signatures
                .iter()
                .any(|it| it.public_key == key.public);
            !has_signed
                && approvals
                    .iter()
                    .any(|it| it.can_be_given_by(key.id, key.role))
        });
        Ok(Self::Awaits { own_key, approvals })
    }
}
