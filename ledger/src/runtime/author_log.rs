//! Authors' logs: the map lists the accepted entries that each author has signed or approved, from edition 11 on.
//!
//! With such a log, one untrusted node can prove that a list of an author's entries is complete. The last page also
//! counts the author's names, which does the same for a listing of the register.
//!
//! A log is stored in pages of [`PAGE`] entries. A single running hash would be smaller, but a reader would then have
//! to fetch the whole log to check any part of it. A page has the leaves themselves, so a watch needs only proofs of
//! the map. Each page also has the hash of the previous page, so a file needs only one such proof.

use bytes::Bytes;
use cairn_proto::v1::{self, EntryKind};

use crate::data::state::StateError;
use crate::edition::AUTHOR_LOGS;
use crate::encoding::canonical;
use crate::hash::{Domain, Hash};
use crate::runtime::ctx::Ctx;
use crate::runtime::rule::AuthenticatedEntry;

static ENTRY: Domain = Domain::new("cairn v1 author log entry");
static LINK: Domain = Domain::new("cairn v1 author log page");

/// The map's namespace of the logs. The key is the author's id for the last page, [`page_key`] for the others, and
/// empty for the `AuthorLogStart`.
pub const NAMESPACE: &str = "author log";
/// The entries of a full page. The last page is rewritten in each block that has an entry of the author, so it is small.
pub const PAGE: u64 = 64;
/// The id of the log of *notices*: the rare entries that concern other authors than their signers. No author can have
/// this id, because it is no sound key.
pub const NOTICES: Hash = Hash::ZERO;
/// The kinds of the notices that can concern a register. The other notices register authors.
pub(crate) const NOTICES_OF_REGISTERS: [EntryKind; 3] = [
    EntryKind::AuthorRekey,
    EntryKind::AuthorRevoke,
    EntryKind::BodyErasure,
];

/// The key of a page that is not the last one: id (32) ‖ page number (8, big-endian).
pub fn page_key(id: &[u8], number: u64) -> Vec<u8> {
    [id, &number.to_be_bytes()].concat()
}

/// The number of a page, from 0.
pub fn page_number(page: &v1::AuthorLogPage) -> u64 {
    page.count.saturating_sub(1) / PAGE
}

/// The value of [`v1::AuthorLogPage::previous`] in the page that follows this one.
pub fn link(page: &v1::AuthorLogPage) -> Hash {
    LINK.hash(&canonical::encode(page))
}

/// The running hash of a page after one more entry. It is [`Hash::ZERO`] before the first entry of each page.
pub fn next_hash(hash: &Hash, timestamp_ms: u64, is_approval: bool, leaf_hash: &Hash) -> Hash {
    let time = timestamp_ms.to_be_bytes();
    ENTRY.hash(&[&hash.0[..], &time, &[is_approval.into()], &leaf_hash.0].concat())
}

/// Records where the logs begin, if this is the first block that has them.
pub(crate) fn begin(ctx: &mut Ctx<'_, '_>, parent: &v1::Header) {
    if AUTHOR_LOGS.is_in(ctx.edition) && !AUTHOR_LOGS.is_in(parent.rules_version) {
        let start = v1::AuthorLogStart {
            leaf_index: parent.tree_size,
            timestamp_ms: ctx.timestamp_ms,
        };
        ctx.map_put(NAMESPACE, &[], canonical::encode(&start));
    }
}

/// Adds an accepted entry to the logs of all authors that have signed it.
pub(crate) fn add_entry(
    ctx: &mut Ctx<'_, '_>,
    entry: &AuthenticatedEntry<'_>,
    leaf_hash: &Hash,
) -> Result<(), StateError> {
    if !AUTHOR_LOGS.is_in(ctx.edition) {
        return Ok(());
    }
    let kind = entry.envelope.kind();
    append(ctx, &entry.author, kind, false, leaf_hash)?;
    for approver in entry.approvals.iter().filter(|id| **id != entry.author) {
        append(ctx, approver, kind, true, leaf_hash)?;
    }
    if kind == EntryKind::AuthorRegister || NOTICES_OF_REGISTERS.contains(&kind) {
        append(ctx, &NOTICES.0, kind, false, leaf_hash)?;
    }
    Ok(())
}

/// Gives the next numbers to the states of names that the author is creating.
pub(crate) fn number_names(
    ctx: &mut Ctx<'_, '_>,
    author: &Bytes,
    created: Vec<&mut v1::KvState>,
) -> Result<(), StateError> {
    if created.is_empty() || !AUTHOR_LOGS.is_in(ctx.edition) {
        return Ok(());
    }
    let mut page = last_page(ctx, author)?;
    for state in created {
        page.names += 1;
        state.name_number = page.names;
    }
    ctx.map_put(NAMESPACE, author, canonical::encode(&page));
    Ok(())
}

fn last_page(ctx: &Ctx<'_, '_>, id: &[u8]) -> Result<v1::AuthorLogPage, StateError> {
    Ok(ctx.map_message(NAMESPACE, id)?.unwrap_or_default())
}

fn append(
    ctx: &mut Ctx<'_, '_>,
    id: &[u8],
    kind: EntryKind,
    is_approval: bool,
    leaf_hash: &Hash,
) -> Result<(), StateError> {
    let mut page = last_page(ctx, id)?;
    if page.leaf_indexes.len() as u64 == PAGE {
        let key = page_key(id, page_number(&page));
        ctx.map_put(NAMESPACE, &key, canonical::encode(&page));
        page = v1::AuthorLogPage {
            count: page.count,
            previous: link(&page).to_bytes(),
            names: page.names,
            ..v1::AuthorLogPage::default()
        };
    }
    let hash = Hash::from_slice(&page.entries_hash).unwrap_or(Hash::ZERO);
    page.entries_hash = next_hash(&hash, ctx.timestamp_ms, is_approval, leaf_hash).to_bytes();
    page.count += 1;
    page.leaf_indexes.push(ctx.leaf_index);
    page.kinds.push(kind.into());
    ctx.map_put(NAMESPACE, id, canonical::encode(&page));
    Ok(())
}
