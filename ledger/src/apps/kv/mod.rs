//! Registers: a key-value store for each author, for example for licences. The keys are called names.
//!
//! A name belongs to an author's id, so it survives a key rotation, and nobody else can write it. Only the next
//! version is accepted. The value stays in its entry, where it can be restricted and erased: as the body of a
//! `NAMED_VALUE`, or beside the body of a [transaction](crate::data::transaction). The map has a state for each
//! version, with the hash of the state before, so the latest state proves the whole history.
//!
//! A deletion is a version too. It has the name and a reason instead of a value, and erases nothing.
//!
//! An index could not be proven, and a tree for each name would be a third kind of proof. The cost is a key for each
//! version, and that a history is read from the latest version back.
//!
//! `rules` accepts or rejects writes. For clients, `decide` determines what a write does, `confusable` finds new names
//! that look like existing names, `guessable` finds personal data in names, and `put` creates the entries. `recorded`
//! reads the writes of an entry of either kind. `prove` creates the proofs, and [`crate::verify::kv`] verifies them.
//! `past` proves past values.

pub mod confusable;
pub mod decide;
pub mod guessable;
pub mod past;
pub mod prove;
mod put;
pub mod recorded;
pub(crate) mod rules;

use cairn_proto::v1::{self, RejectReason};

pub use put::{Prepared, Put, Writer, fitting, transaction, transaction_with};
pub use rules::check_values;

use crate::data::map;
use crate::data::records::erased::ValueId;
use crate::encoding::{canonical, visible};
use crate::hash::{Domain, Hash};

static NAME: Domain = Domain::new("cairn v1 kv name");
static STATE: Domain = Domain::new("cairn v1 kv state");

/// The map's namespace of versions; the key is [`name_hash`] for the latest one, and [`earlier_key`] for the others.
pub const NAMESPACE: &str = "kv";
/// The longest name, in bytes.
pub const MAX_NAME: usize = 200;
/// The longest value, in bytes.
pub const MAX_VALUE: usize = 65_536;
/// The longest reason for a deletion, in bytes.
pub const MAX_REASON: usize = 1_000;

/// The hash under which the ledger knows this name of the author with this id.
pub fn name_hash(author: &[u8], name: &str) -> Hash {
    NAME.hash_parts(&[author, name.as_bytes()])
}

/// The key of a version that is not the latest one: name hash (32) ‖ version (8, big-endian).
pub fn earlier_key(name_hash: &Hash, version: u64) -> Vec<u8> {
    [&name_hash.0[..], &version.to_be_bytes()].concat()
}

/// The value of [`v1::KvState::previous`] in the state that follows this one.
pub(crate) fn link(state: &v1::KvState) -> Hash {
    link_of_encoded(&canonical::encode(state))
}

fn link_of_encoded(state: &[u8]) -> Hash {
    STATE.hash(state)
}

/// Checks that a text can be a name. Readers check it, too: of any other text, the ledger would prove that it has no
/// value.
pub fn check_name(name: &str) -> Result<(), String> {
    if !(1..=MAX_NAME).contains(&name.len()) {
        let length = name.len();
        return Err(format!("name: 1 to {MAX_NAME} bytes, not {length}"));
    }
    if name.trim() != name || name.contains(visible::is_hidden) {
        let wanted =
            "name: no blank at either end, and no control characters or others that are not seen";
        return Err(wanted.to_owned());
    }
    Ok(())
}

/// Checks that a client may return an author's values as the present ones. An error has the reason and the message
/// for the caller.
pub fn check_author(is_revoked: bool, allow_revoked: bool) -> Result<(), (RejectReason, String)> {
    if is_revoked && !allow_revoked {
        let message = "the author's key is revoked, so its values may be out of date, or put by a thief. They are \
                       read only on request";
        return Err((RejectReason::AuthorRevoked, message.to_owned()));
    }
    Ok(())
}

/// The cause with which [`check_erasable`] fails.
pub const LEDGER_CANNOT_ERASE: &str = "LEDGER_CANNOT_ERASE";

/// Checks that the ledger can erase a restricted value, which is why people put personal data as restricted. A genesis
/// without granters stays without them in every edition. An error is the message for the caller.
pub fn check_erasable(genesis: &v1::Genesis) -> Result<(), &'static str> {
    if genesis.mandate_policy.is_none() {
        return Err(
            "nothing was put: this ledger has no granters, so a restricted value could never be erased",
        );
    }
    Ok(())
}

fn check(name: &str, value: &[u8]) -> Result<(), String> {
    check_name(name)?;
    match value.len() {
        1..=MAX_VALUE => Ok(()),
        length => Err(format!("value: 1 to {MAX_VALUE} bytes, not {length}")),
    }
}

fn check_deletion(name: &str, reason: &str) -> Result<(), String> {
    check_name(name)?;
    if reason.len() > MAX_REASON || reason.contains(visible::is_hidden) {
        return Err(format!(
            "reason: one line of at most {MAX_REASON} bytes, without control characters or invisible characters"
        ));
    }
    Ok(())
}

/// The value of a version that a transaction has written. `None`: the version is the body of a `NAMED_VALUE`.
pub fn value_id(state: &v1::KvState) -> Option<ValueId> {
    (state.count > 0).then(|| ValueId {
        entry_id: Hash::from_slice(&state.entry_id).unwrap_or_default(),
        position: state.position as u16,
    })
}

/// The key under which the map records an erasure that names this version.
pub fn erasure_key(state: &v1::KvState) -> Vec<u8> {
    value_id(state).map_or_else(|| state.entry_id.to_vec(), |id| id.to_bytes().to_vec())
}

/// Where the map has the latest version of a name.
pub fn latest_key(name_hash: &Hash) -> Hash {
    map::map_key(NAMESPACE, &name_hash.0)
}

#[cfg(test)]
mod tests;
