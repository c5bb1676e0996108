//! Values under names: each author's own register, such as of licences.
//!
//! A name belongs to an author's id, so it outlasts a change of key, and nobody else can write it. Only the next
//! version is accepted. The value stays in the entry's body, where it can be restricted and erased. The map has a
//! state for each version, with the hash of the state before, so the latest one proves the whole history.
//!
//! An index could not be proven, and a tree for each name would be a third kind of proof. The cost is a key for each
//! version, and that a history is read from the latest version back.
//!
//! `decide` says what a write does, `confusable` finds new names that look like existing ones, `put` makes the
//! bodies, `prove` makes the proofs, and [`crate::verify::kv`] verifies them.

pub mod confusable;
pub mod decide;
pub mod prove;
mod put;

use cairn_proto::v1::{self, RejectReason, Visibility};

pub use put::Put;

use crate::data::map;
use crate::encoding::{canonical, visible};
use crate::hash::{Domain, Hash};
use crate::runtime::ctx::Ctx;
use crate::runtime::rejection::{Decided, RuleError, require, require_field, require_with};
use crate::runtime::rule::{AuthenticatedEntry, Kind, decoded, kind, no_approvals};

static NAME: Domain = Domain::new("cairn v1 kv name");
static STATE: Domain = Domain::new("cairn v1 kv state");

/// The map's namespace of versions; the key is [`name_hash`] for the latest one, and [`earlier_key`] for the others.
pub const NAMESPACE: &str = "kv";
/// The longest name, in bytes.
pub const MAX_NAME: usize = 200;
/// The longest value, in bytes.
pub const MAX_VALUE: usize = 65_536;
const MAX_PADDING: usize = 1_024;

pub(crate) static KINDS: [Kind; 1] = [
    kind!(NamedValue: NamedValue, Restricted, about name_hash => put)
        .checking(|body| check_fields(&decoded(body)?))
        .erasable()
        .reading(|name_hash, _| vec![map::map_key(NAMESPACE, name_hash)]),
];

/// The subject of all entries under this name of the author with this id.
pub fn name_hash(author: &[u8], name: &str) -> Hash {
    NAME.hash_parts(&[author, name.as_bytes()])
}

/// The key of a version that is not the latest one: name hash (32) ‖ version (8, big-endian).
pub fn earlier_key(name_hash: &Hash, version: u64) -> Vec<u8> {
    [&name_hash.0[..], &version.to_be_bytes()].concat()
}

/// The value of [`v1::KvState::previous`] in the state that follows this one.
pub(crate) fn link(state: &v1::KvState) -> Hash {
    STATE.hash(&canonical::encode(state))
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

fn check_fields(given: &v1::NamedValue) -> Decided {
    // The details of a rejection are public, and the lengths in those of `check` would not be.
    require_field(
        check(&given.name, &given.value).is_ok(),
        format_args!(
            "name: 1 to {MAX_NAME} bytes that are seen, without a blank at either end; value: 1 to {MAX_VALUE} bytes"
        ),
    )
}

fn put(
    ctx: &mut Ctx<'_, '_>,
    entry: &AuthenticatedEntry<'_>,
    given: v1::NamedValue,
) -> Result<(), RuleError> {
    check_fields(&given)?;
    let (salt, padding) = (&given.salt, &given.padding);
    let is_salted = match entry.envelope.visibility() {
        Visibility::Public => salt.is_empty() && padding.is_empty(),
        _ => salt.len() == 32 && padding.len() <= MAX_PADDING && padding.iter().all(|it| *it == 0),
    };
    require_field(
        is_salted,
        format_args!(
            "salt, padding: 32 bytes and at most {MAX_PADDING} zeros if the body is restricted, or else absent"
        ),
    )?;
    no_approvals(entry)?;
    let key = name_hash(&entry.author, &given.name);
    require_with(
        given.name_hash == key.0[..],
        RejectReason::SubjectMismatch,
        "name_hash must be that of the author's id and the name",
    )?;
    let latest: Option<v1::KvState> = ctx.map_message(NAMESPACE, &key.0)?;
    let next = latest.as_ref().map_or(1, |latest| latest.version + 1);
    require(given.version == next, RejectReason::VersionConflict)?;

    if let Some(latest) = &latest {
        let earlier = earlier_key(&key, latest.version);
        ctx.map_put(NAMESPACE, &earlier, canonical::encode(latest));
    }
    let state = v1::KvState {
        version: next,
        entry_id: entry.id.to_bytes(),
        leaf_index: ctx.leaf_index,
        timestamp_ms: ctx.timestamp_ms,
        commitment: entry.envelope.body_hash.clone(),
        previous: latest.map(|it| link(&it).to_bytes()).unwrap_or_default(),
    };
    ctx.map_put(NAMESPACE, &key.0, canonical::encode(&state));
    Ok(())
}

/// Where the map has the latest version of a name.
pub fn latest_key(name_hash: &Hash) -> Hash {
    map::map_key(NAMESPACE, &name_hash.0)
}

#[cfg(test)]
mod tests;
