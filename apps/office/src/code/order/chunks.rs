//! Submits the changes of an order in chunks, which the ledger accepts only in order.

use bytes::Bytes;
use cairn_audit::code::states;
use cairn_client::failure::Failure;
use cairn_client::session::Session;
use cairn_client::sign::{new_draft, sign_draft};
use cairn_client::submit::in_order::Sequence;
use cairn_client::system;
use cairn_ledger::apps::health_codes::code::MAX_CHUNK_CODES;
use cairn_ledger::encoding::canonical;
use cairn_ledger::entry::{Draft, Signer};
use cairn_ledger::hash::Hash;
use cairn_proto::v1::{self, EntryKind, Visibility};

use super::changes::Change;

/// The chunks of an order.
pub(crate) struct Chunks<'a> {
    pub session: &'a Session,
    pub order_id: Hash,
    pub visibility: Visibility,
    pub authority: &'a dyn Signer,
    /// The changes, in ascending order of codes.
    pub changes: &'a [Change],
    /// Index of the first change in the next chunk.
    next: usize,
    /// The newest proven state of the order. Empty if the order is not recorded yet.
    pub proven: v1::OrderState,
    /// Height of the block as of which it is proven.
    pub height: u64,
}

impl<'a> Chunks<'a> {
    pub(crate) fn new(
        session: &'a Session,
        order_id: Hash,
        visibility: Visibility,
        authority: &'a dyn Signer,
        changes: &'a [Change],
    ) -> Self {
        Chunks {
            session,
            order_id,
            visibility,
            authority,
            changes,
            next: 0,
            proven: v1::OrderState::default(),
            height: 0,
        }
    }
}

impl Sequence for Chunks<'_> {
    fn total(&self) -> u64 {
        self.changes.len() as u64
    }

    async fn resume(&mut self, session: &Session) -> Result<u64, Failure> {
        // A node that is behind may not know the order yet.
        let (state, checkpoint) = states::order(session, &self.order_id).await?;
        self.height = checkpoint.header().height;
        self.proven = state.unwrap_or_default();
        let received = self.proven.received;
        self.next = usize::try_from(received).unwrap_or(usize::MAX);
        Ok(received.into())
    }

    fn next_entry(&mut self) -> Result<Option<(v1::SignedEntry, u64)>, Failure> {
        let first = self.next;
        let rest = self.changes.get(first..).unwrap_or_default();
        let changes = &rest[..rest.len().min(MAX_CHUNK_CODES)];
        let first_change = u32::try_from(first).ok();
        let Some(first_change) = first_change.filter(|_| !changes.is_empty()) else {
            return Ok(None);
        };
        let codes: Vec<u8> = changes.iter().flat_map(|(code, _)| *code).collect();
        let body = canonical::encode(&v1::StatusChunk {
            order_id: self.order_id.to_bytes(),
            first_change,
            codes: codes.into(),
            expected_sequences: changes.iter().map(|(_, sequence)| *sequence).collect(),
            blind: Bytes::copy_from_slice(&system::random::<32>()),
        });
        self.next += changes.len();
        let draft = Draft {
            visibility: self.visibility,
            ..new_draft(&self.session.chain, EntryKind::StatusChunk, body)
        };
        let entry = sign_draft(&self.session.chain, draft, self.authority, &[])?;
        Ok(Some((entry, changes.len() as u64)))
    }
}
