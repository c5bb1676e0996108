//! Finds the author of the signing key, and checks that the ledger supports the call.

use bytes::Bytes;
use cairn_ledger::apps::kv::decide::Action;
use cairn_ledger::apps::kv::{self, Put, Writer};
use cairn_ledger::chain::Chain;
use cairn_ledger::data::checkpoint::CertifiedCheckpoint;
use cairn_ledger::entry::Signer;
use cairn_ledger::hash::Hash;
use cairn_ledger::runtime::signers;
use cairn_proto::v1::{self, RejectReason};

use super::{PutCall, Task, decoded};
use crate::options::Mode;
use crate::report::PutError;
use crate::request::Request;
use crate::rotation::{self, Found, Search};

/// What the ledger says about the author of a call.
pub(super) struct Author<'a> {
    pub id: Hash,
    pub approver: Option<Hash>,
    pub writer: Writer<'a>,
    /// The edition under which the author writes.
    pub edition: u32,
    /// The call's key, and then the author's other keys if the call has an idempotency key.
    pub keys: Vec<Bytes>,
    /// Whether the call's key was replaced or revoked. Such a call can only report what an earlier call has recorded.
    pub has_key_ended: bool,
}

impl<'a> Author<'a> {
    /// The author before the first response. An id is the author's first key.
    pub fn unknown(chain: &Chain, key: &'a dyn Signer) -> Author<'a> {
        let id = Hash(key.public_key());
        Author {
            id,
            approver: None,
            writer: Writer::new(chain.id, id, key),
            edition: 0,
            keys: vec![id.to_bytes()],
            has_key_ended: false,
        }
    }
}

impl PutCall<'_> {
    pub(super) fn signer_request(&self) -> Request {
        Request::Map {
            namespace: signers::KEY_NAMESPACE,
            key: self.key.public_key().to_vec(),
            freshness: self.freshness,
        }
    }

    pub(super) fn take_signer(
        &mut self,
        value: Option<&Bytes>,
        checkpoint: &CertifiedCheckpoint,
    ) -> Result<(), PutError> {
        if value.is_none() && !self.freshness.is_current {
            // The key may be newer than the response.
            self.freshness.is_current = true;
            self.queue.push_back(Task::FindSigner);
            return Ok(());
        }
        // This machine's clock may be behind.
        self.began_ms = self.began_ms.max(checkpoint.latest_as_of_ms() + 1);
        self.author.edition = checkpoint.header().rules_version;
        Put::check_edition(self.author.edition).map_err(PutError::refused)?;
        if value.is_none() {
            return Err(self.signer_unknown());
        }
        let key: v1::AuthorKey = decoded("the author's key", value)?;
        let has_idempotency_key = self.options.idempotency_key.is_some();
        if key.ended && !has_idempotency_key {
            return Err(self.signer_unknown());
        }
        self.check_supported()?;

        let id = Hash::from_slice(&key.author).unwrap_or_default();
        self.author.id = id;
        self.author.writer = Writer::new(self.chain.id, id, self.key);
        self.author.has_key_ended = key.ended;
        self.queue.push_back(Task::FindAuthor);
        let has_other_keys = key.ended || id.0 != self.key.public_key();
        if has_idempotency_key && has_other_keys {
            self.queue.push_back(Task::FindKeys);
        }
        Ok(())
    }

    pub(super) fn author_request(&self) -> Request {
        Request::Map {
            namespace: signers::NAMESPACE,
            key: self.author.id.0.to_vec(),
            freshness: self.freshness_of_history(),
        }
    }

    pub(super) fn take_author(&mut self, value: Option<&Bytes>) -> Result<(), PutError> {
        let author: v1::Author = decoded("the author", value)?;
        self.author.approver = Hash::from_slice(&author.approver);
        Ok(())
    }

    pub(super) fn keys_request(&self) -> Request {
        let search = Search::for_rotations(&self.author.id);
        Request::Search(search, self.freshness_of_history())
    }

    pub(super) fn take_keys(&mut self, rotations: &[Found]) {
        let keys = rotation::keys(&self.author.id, rotations).into_iter();
        let own = self.key.public_key();
        // A recent key is the most likely one to have signed an earlier call.
        let others = keys.rev().filter(|key| *key != own[..]);
        self.author.keys.extend(others);
    }

    pub(super) fn signer_unknown(&self) -> PutError {
        let key = Hash(self.key.public_key());
        let message = format!("the key {key} belongs to no author, or was replaced or revoked");
        PutError::refused((RejectReason::SignerUnknown, message))
    }

    fn check_supported(&self) -> Result<(), PutError> {
        if self.writes.iter().any(|write| write.action != Action::Put) {
            Put::check_deletions(self.author.edition).map_err(PutError::refused)?;
        }
        if self.options.mode == Mode::Transaction {
            Put::check_transactions(self.author.edition).map_err(PutError::refused)?;
        }
        let mut writes = self.writes.iter();
        let has_restricted =
            writes.any(|write| write.action == Action::Put && !write.put.is_public);
        if has_restricted && !self.options.allow_unerasable {
            kv::check_erasable(&self.chain.genesis).map_err(|message| PutError::Refused {
                reason: kv::LEDGER_CANNOT_ERASE,
                message: message.to_owned(),
            })?;
        }
        Ok(())
    }
}
