//! The entry for a value that is to be put.
//!
//! One author key always makes the same body for one version of one value. So a writer sees from the public
//! commitment whether a version has its value, also if it may not read restricted bodies.
//!
//! With a random salt, it would not recognise its own version after an unknown outcome. The cost is that whoever has
//! the key can test guesses after an erasure.

use bytes::Bytes;
use cairn_proto::v1::{self, EntryKind, RejectReason, Visibility};
use prost::Message as _;

use super::{check, name_hash};
use crate::edition::NAMED_VALUES;
use crate::encoding::canonical;
use crate::entry::{Draft, NotSigned, Signer};
use crate::hash::{self, Hash};

/// The prefix of the bytes that the author signs to derive a salt.
const SIGNATURE_TAG: &[u8] = b"cairn v1 kv salt";
/// The length of a restricted body is public, so it is a multiple of this.
const STEP: usize = 512;
/// The padding's tag and length, if that takes two bytes. It does from `LEAST_PADDING` on.
const PADDING_HEAD: usize = 3;
const LEAST_PADDING: usize = 128;

/// A value that is to be put under a name.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Put {
    /// The name. It can be guessed, also if the value is restricted.
    pub name: String,
    /// The value.
    pub value: Bytes,
    /// Whether everybody may read name and value, for ever. Otherwise they are restricted, and can be erased.
    pub is_public: bool,
    /// The version that has to be the latest one before; 0 for a new name. `None`: whichever is the latest.
    pub if_version: Option<u64>,
}

impl Put {
    /// Checks name and value. The error says what is wrong.
    pub fn check(&self) -> Result<(), String> {
        check(&self.name, &self.value)
    }

    /// Checks that a ledger with this edition of the rules has values under names. An error has the reason and the
    /// message for the caller.
    pub fn check_edition(edition: u32) -> Result<(), (RejectReason, String)> {
        if NAMED_VALUES.is_in(edition) {
            return Ok(());
        }
        let message = format!(
            "values under names need edition {} of the rules, and the ledger uses edition {edition}; \
             its members switch with: cairn rules propose",
            NAMED_VALUES.first_edition()
        );
        Err((RejectReason::EditionTooEarly, message))
    }

    /// The entry that makes this the given `version`, without nonce and expiry. `author` is the id of `key`.
    pub fn draft(
        &self,
        chain_id: &Hash,
        author: &[u8],
        key: &dyn Signer,
        version: u64,
    ) -> Result<Draft, NotSigned> {
        let subject = name_hash(author, &self.name);
        let mut body = v1::NamedValue {
            name_hash: subject.to_bytes(),
            name: self.name.clone(),
            version,
            value: self.value.clone(),
            ..Default::default()
        };
        if !self.is_public {
            let Hash(value) = hash::plain(&self.value);
            let version = version.to_be_bytes();
            let message = [SIGNATURE_TAG, &chain_id.0, &subject.0, &version, &value].concat();
            body.salt = hash::plain(&key.signature(&message)?).to_bytes();
            let unpadded = body.encoded_len() + PADDING_HEAD;
            let padded = (unpadded + LEAST_PADDING).next_multiple_of(STEP);
            body.padding = vec![0; padded - unpadded].into();
        }
        Ok(Draft {
            kind: EntryKind::NamedValue,
            visibility: match self.is_public {
                true => Visibility::Public,
                false => Visibility::Restricted,
            },
            subject: subject.to_bytes(),
            nonce: [0; 16],
            not_after_ms: 0,
            body: canonical::encode(&body),
        })
    }
}
