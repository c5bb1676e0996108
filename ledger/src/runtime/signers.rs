//! Keys of authors: which author a key belongs to, and which keys cannot be used any more.
//!
//! An author's id is the first key that it signed with. Bodies, mandates, member sets and the map
//! all refer to authors by this id, so an author who replaces its key keeps its name, its mandates
//! and its log of acts. A key belongs to one author for ever, and a replaced or revoked key signs
//! nothing again. Who decides about authors is in `authors` and `members`.

use bytes::Bytes;
use cairn_proto::v1;

use crate::crypto::ed25519;
use crate::data::admission::Admitted;
use crate::data::map;
use crate::data::policy::{is_name, is_role};
use crate::data::state::{StateError, StateRead};
use crate::encoding::canonical;
use crate::runtime::ctx::Ctx;
use crate::runtime::rule::AuthenticatedEntry;

/// The map's namespace of authors; the key is the author's id, the value its `Author`.
pub const NAMESPACE: &str = "author";
/// The map's namespace of all keys that authors ever signed with; the value is an `AuthorKey`.
pub const KEY_NAMESPACE: &str = "author key";
/// The map's namespace of authors' seed keys; the value is the author's id.
pub const SEED_KEY_NAMESPACE: &str = "author seed key";

/// The map's namespace of cosigning keys: key → the `raft_id` (8, big-endian) of the only node that
/// may use it. A node that replaces a lost one needs a new key: the sign guard of the old key was
/// on the lost disk, so the new node could unknowingly sign another history.
pub(crate) const COSIGN_KEY_NAMESPACE: &str = "cosign key";

/// Finds an error in an author, except in its seed key: the field and the problem.
pub(crate) fn problem(author: &v1::Author) -> Option<(&'static str, &'static str)> {
    if ed25519::public_key(&author.public_key).is_none() {
        return Some(("public_key", "is no sound Ed25519 key"));
    }
    if !is_name(&author.name) || !is_role(author.role) {
        return Some(("name or role", "must be set"));
    }
    None
}

impl Ctx<'_, '_> {
    /// The author with this id.
    pub(crate) fn author(&self, id: &[u8]) -> Result<Option<v1::Author>, StateError> {
        self.map_message(NAMESPACE, id)
    }

    /// The name of the author with this id, and the id.
    pub(crate) fn name_of(&self, id: &[u8]) -> Result<String, StateError> {
        let name = self.author(id)?.unwrap_or_default().name;
        Ok(format!("{name} ({})", hex::encode(id)))
    }
}

/// The entry with the authors that signed it, or `None` if a key is unknown, replaced or revoked.
pub(crate) fn authenticate<'a>(
    ctx: &Ctx<'_, '_>,
    entry: &'a Admitted,
) -> Result<Option<AuthenticatedEntry<'a>>, StateError> {
    let signer = |key: &[u8]| ctx.map_message(KEY_NAMESPACE, key).map(id_of);
    let Some(author) = signer(entry.author_key())? else {
        return Ok(None);
    };
    let mut approvals = Vec::new();
    for key in entry.approvals() {
        match signer(key)? {
            Some(approver) => approvals.push(approver),
            None => return Ok(None),
        }
    }
    Ok(Some(AuthenticatedEntry {
        id: entry.id,
        envelope: &entry.envelope,
        body: entry.body(),
        values: &entry.signed.values,
        write_tree: &entry.write_tree,
        author,
        approvals,
    }))
}

/// The id of the author that signs with `key`, by the map of `state`.
pub fn signer(state: &dyn StateRead, key: &[u8]) -> Result<Option<Bytes>, StateError> {
    Ok(id_of(map::message(state, KEY_NAMESPACE, key)?))
}

/// The author with this id, by the map of `state`.
pub fn author(state: &dyn StateRead, id: &[u8]) -> Result<Option<v1::Author>, StateError> {
    map::message(state, NAMESPACE, id)
}

fn id_of(key: Option<v1::AuthorKey>) -> Option<Bytes> {
    let in_use = key.filter(|key| !key.ended);
    in_use.map(|key| key.author)
}

/// Whether some author ever signed with `key`.
pub(crate) fn is_key(ctx: &Ctx<'_, '_>, key: &[u8]) -> Result<bool, StateError> {
    Ok(ctx.map_get(KEY_NAMESPACE, key)?.is_some())
}

/// The author that contributes to lotteries with `seed_key`.
pub(crate) fn contributor(
    ctx: &Ctx<'_, '_>,
    seed_key: &[u8],
) -> Result<Option<v1::Author>, StateError> {
    match ctx.map_get(SEED_KEY_NAMESPACE, seed_key)? {
        Some(id) => ctx.author(&id),
        None => Ok(None),
    }
}

/// Writes a new author, whose id is its key.
pub(crate) fn register_new(ctx: &mut Ctx<'_, '_>, author: &v1::Author) {
    let id = &author.public_key;
    ctx.map_put(NAMESPACE, id, canonical::encode(author));
    put_key(ctx, id, id, false);
    if !author.seed_key.is_empty() {
        ctx.map_put(SEED_KEY_NAMESPACE, &author.seed_key, id.clone());
    }
}

/// Records that `key` belongs to `author`.
pub(crate) fn put_key(ctx: &mut Ctx<'_, '_>, key: &[u8], author: &Bytes, ended: bool) {
    let owner = v1::AuthorKey {
        author: author.clone(),
        ended,
    };
    ctx.map_put(KEY_NAMESPACE, key, canonical::encode(&owner));
}

/// Whether `key` was never used for entries or headers. Each key has one purpose and one owner.
pub(crate) fn is_free(ctx: &Ctx<'_, '_>, key: &[u8]) -> Result<bool, StateError> {
    let cosigns = ctx.map_get(COSIGN_KEY_NAMESPACE, key)?.is_some();
    Ok(!cosigns && !is_key(ctx, key)?)
}
