//! The keys that sign the desk's requests to the inbox.
//!
//! A signing key without a passphrase signs them itself. One with a passphrase, or in a token, is only available
//! at a click. It then delegates to a key in the office's folder, which can use the inbox but signs no entry.

use std::path::PathBuf;

use cairn_client::failure::Failure;
use cairn_client::inbox::Credential;
use cairn_client::system;
use cairn_files::own_file;
use cairn_keys::Purpose;
use cairn_ledger::data::inbox::{self, MAX_DELEGATION_MS};
use cairn_ledger::entry::Signer;
use cairn_ledger::hash::Hash;
use cairn_proto::v1;
use ed25519_dalek::SigningKey;
use serde::{Deserialize, Serialize};

use crate::desk::Desk;
use crate::store::folder::{self, Folder, file_error};
use crate::store::keys::{Key, Passphrases};

/// How long a delegation is valid. A day is left for a clock that is set back.
const LIFETIME_MS: u64 = MAX_DELEGATION_MS - 86_400_000;

/// A delegated key, as its file has it.
#[derive(Serialize, Deserialize)]
struct Delegated {
    chain_id: [u8; 32],
    secret: [u8; 32],
    not_after_ms: u64,
    signature: Vec<u8>,
}

impl Delegated {
    /// The delegation of this author key, if it is valid for at least `for_ms`.
    fn read(folder: &Folder, chain_id: &Hash, public: &[u8], for_ms: u64) -> Option<Delegated> {
        let found: Delegated =
            serde_json::from_slice(&own_file::read(path(folder, public)).ok()?).ok()?;
        let left_ms = found.not_after_ms.checked_sub(system::now_ms())?;
        let is_valid =
            found.chain_id == chain_id.0 && (for_ms..=MAX_DELEGATION_MS).contains(&left_ms);
        is_valid.then_some(found)
    }
}

/// What signs requests for this author key. `None`: somebody has to unlock the key first.
pub fn of(folder: &Folder, chain_id: &Hash, key: &Key) -> Option<Credential> {
    if !key.is_locked {
        return Some(Credential::own(key.signer(&Passphrases::default()).ok()?));
    }
    let delegated = Delegated::read(folder, chain_id, &key.public, 60_000)?;
    let inbox_key = SigningKey::from_bytes(&delegated.secret);
    let delegation = v1::InboxDelegation {
        inbox_key: inbox_key.public_key().to_vec().into(),
        not_after_ms: delegated.not_after_ms,
        signature: delegated.signature.into(),
    };
    let author_key = key.public.clone();
    Some(Credential::delegated(
        Box::new(inbox_key),
        author_key,
        delegation,
    ))
}

/// Lets a locked key delegate, unless its delegation still has half of its time.
pub fn delegate(desk: &Desk, chain_id: &Hash, author: &dyn Signer) -> Result<(), Failure> {
    let (public, keys) = (author.public_key(), desk.keys());
    let is_locked = keys
        .with(Purpose::Author, &public)
        .is_some_and(|key| key.is_locked);
    if !is_locked || Delegated::read(&desk.folder, chain_id, &public, LIFETIME_MS / 2).is_some() {
        return Ok(());
    }
    let (secret, not_after_ms) = (system::random(), system::now_ms() + LIFETIME_MS);
    let inbox_key = SigningKey::from_bytes(&secret).public_key();
    let delegation = inbox::delegate(chain_id, author, &inbox_key, not_after_ms)?;
    let delegated = Delegated {
        chain_id: chain_id.0,
        secret,
        not_after_ms,
        signature: delegation.signature.into(),
    };
    let path = path(&desk.folder, &public);
    let text = serde_json::to_vec(&delegated).map_err(|error| file_error(&path, &error))?;
    folder::write(&path, &text)
}

fn path(folder: &Folder, public: &[u8]) -> PathBuf {
    let name = format!("{}.delegation", hex::encode(public));
    folder.inbox().join(name)
}
