//! The index of the names that each author has created, so that a listing does not read every version.
//!
//! The record `n` ‖ the author's id (32) ‖ leaf (8) has the hashes of the names whose first versions are in that
//! entry. As with leaves, nothing proves that a response is complete, so the member signs it.

use bytes::Bytes;
use cairn_proto::v1::{self, EntryKind};
use ed25519_dalek::{Signer as _, SigningKey};
use prost::Message as _;

use super::{Index, Owners, corrupt};
use crate::apps::kv;
use crate::crypto::ed25519;
use crate::data::log::{self, TreeId};
use crate::data::map;
use crate::data::records::values;
use crate::data::state::{StateError, StateRead, Writes};
use crate::data::transaction::MAX_WRITES;
use crate::hash::{self, Hash};

/// The entry with which a response reaches so many names is its last one.
const PAGE: usize = if cfg!(test) { 5 } else { 10_000 };
/// The most names in a response.
pub const MAX_NAMES: usize = PAGE - 1 + MAX_WRITES;
/// The records of one scan. Each can have 32 kB.
const SCAN: usize = 256;

const RESPONSE_TAG: &[u8] = b"cairn v1 index names";

fn prefix(author: &[u8]) -> Vec<u8> {
    [b"n", author].concat()
}

fn key(author: &[u8], leaf: u64) -> Vec<u8> {
    [&prefix(author)[..], &leaf.to_be_bytes()].concat()
}

/// The records for these accepted entries, each given with its leaf.
pub(super) fn records(
    state: &dyn StateRead,
    entries: &[(u64, v1::SignedEntry)],
) -> Result<Writes, StateError> {
    let mut owners = Owners::default();
    let mut records = Vec::new();
    for (leaf, entry) in entries {
        let envelope = v1::Envelope::decode(entry.envelope.clone()).map_err(corrupt)?;
        let names = created_by(state, *leaf, &envelope)?;
        if !names.is_empty() {
            records.push((key(&owners.id_of(state, &envelope.author)?, *leaf), names));
        }
    }
    Ok(records)
}

/// The concatenated hashes of the names that the entry at `leaf` has created.
fn created_by(
    state: &dyn StateRead,
    leaf: u64,
    envelope: &v1::Envelope,
) -> Result<Bytes, StateError> {
    let mut names = Vec::new();
    match envelope.kind() {
        EntryKind::Transaction => {
            for write in values::writes_at_leaf(state, leaf)?
                .iter()
                .filter(|write| write.version == 1)
            {
                names.extend_from_slice(&write.name_hash);
            }
        }
        EntryKind::NamedValue if first_leaf(state, &envelope.subject)? == leaf => {
            names.extend_from_slice(&envelope.subject);
        }
        _ => {}
    }
    Ok(names.into())
}

/// The leaf of a name's first version. The body of a `NAMED_VALUE` has its version, but may be erased.
fn first_leaf(state: &dyn StateRead, name_hash: &[u8]) -> Result<u64, StateError> {
    let read = |key: &[u8]| {
        let found: Option<v1::KvState> = map::message(state, kv::NAMESPACE, key)?;
        found.ok_or_else(|| corrupt("the state of a version is missing"))
    };
    let latest = read(name_hash)?;
    if latest.version == 1 {
        return Ok(latest.leaf_index);
    }
    let name_hash = Hash::from_slice(name_hash).unwrap_or_default();
    Ok(read(&kv::earlier_key(&name_hash, 1))?.leaf_index)
}

/// A response that is being filled, entry by entry.
#[derive(Default)]
struct Page(v1::ListNamesResponse);

impl Page {
    /// Adds the names of the entry at `leaf`, and returns whether there is room for further entries.
    fn add(&mut self, leaf: u64, names: &Bytes) -> bool {
        let hashes = names.as_chunks::<32>().0.iter();
        self.0
            .name_hashes
            .extend(hashes.map(|hash| names.slice_ref(hash)));
        let has_room = self.0.name_hashes.len() < PAGE;
        if !has_room {
            self.0.next_leaf = leaf + 1;
        }
        has_room
    }
}

impl Index<'_> {
    /// The signed response to `request`, for the log of `size` leaves.
    pub fn list_names(
        &self,
        request: &v1::ListNamesRequest,
        size: u64,
        chain_id: &Hash,
        key: &SigningKey,
    ) -> Result<v1::ListNamesResponse, StateError> {
        let mut page = Page::default();
        if self.add_indexed_names(request, size, &mut page)? {
            self.add_unindexed_names(request, size, &mut page)?;
        }
        let mut response = page.0;
        if response.next_leaf >= size {
            response.next_leaf = 0;
        }
        let log_root = log::root(self.state, &TreeId::LEDGER, size)?;
        Ok(sign(key, chain_id, &log_root, request, response))
    }

    /// Returns whether the page has room left.
    fn add_indexed_names(
        &self,
        request: &v1::ListNamesRequest,
        size: u64,
        page: &mut Page,
    ) -> Result<bool, StateError> {
        let prefix = prefix(&request.author);
        let mut next = request.start_leaf;
        loop {
            let records = self
                .records
                .scan(&prefix, &key(&request.author, next), SCAN)?;
            for (key, names) in &records {
                let leaf = u64::from_be_bytes(key[prefix.len()..].try_into().map_err(corrupt)?);
                // The index may have advanced since `indexed` was read.
                if leaf >= size.min(self.indexed) {
                    return Ok(true);
                }
                if !page.add(leaf, names) {
                    return Ok(false);
                }
                next = leaf + 1;
            }
            if records.len() < SCAN {
                return Ok(true);
            }
        }
    }

    fn add_unindexed_names(
        &self,
        request: &v1::ListNamesRequest,
        size: u64,
        page: &mut Page,
    ) -> Result<(), StateError> {
        let mut owners = Owners::default();
        for (leaf, entry) in self.unindexed(size)? {
            let envelope = v1::Envelope::decode(entry.envelope).map_err(corrupt)?;
            let is_wanted = leaf >= request.start_leaf
                && owners.id_of(self.state, &envelope.author)? == request.author;
            if is_wanted && !page.add(leaf, &created_by(self.state, leaf, &envelope)?) {
                break;
            }
        }
        Ok(())
    }
}

/// tag ‖ chain id ‖ log root ‖ BLAKE3 of the request ‖ `next_leaf` (8) ‖ BLAKE3 of the concatenated name hashes.
fn signed_message(
    chain_id: &Hash,
    log_root: &Hash,
    request: &v1::ListNamesRequest,
    response: &v1::ListNamesResponse,
) -> Vec<u8> {
    let request = hash::plain(&request.encode_to_vec());
    let names = hash::plain(&response.name_hashes.concat());
    let next_leaf = response.next_leaf.to_be_bytes();
    [
        RESPONSE_TAG,
        &chain_id.0,
        &log_root.0,
        &request.0,
        &next_leaf,
        &names.0,
    ]
    .concat()
}

/// Signs the names and `next_leaf` of a response with a cosigning key.
pub fn sign(
    key: &SigningKey,
    chain_id: &Hash,
    log_root: &Hash,
    request: &v1::ListNamesRequest,
    response: v1::ListNamesResponse,
) -> v1::ListNamesResponse {
    let signature = key.sign(&signed_message(chain_id, log_root, request, &response));
    v1::ListNamesResponse {
        public_key: Bytes::copy_from_slice(key.verifying_key().as_bytes()),
        signature: Bytes::copy_from_slice(&signature.to_bytes()),
        ..response
    }
}

/// The member that has given this response, if it is one to `request` about the log with this root. The request must
/// have a `tree_size`. A response that is not the last one makes progress, so a listing ends.
pub fn verify<'a>(
    members: &'a v1::MemberSet,
    chain_id: &Hash,
    log_root: &Hash,
    request: &v1::ListNamesRequest,
    response: &v1::ListNamesResponse,
) -> Option<&'a v1::Member> {
    let names = &response.name_hashes;
    let is_last = response.next_leaf == 0;
    let continues = (request.start_leaf + 1..request.tree_size).contains(&response.next_leaf)
        && names.len() >= PAGE;
    let message = signed_message(chain_id, log_root, request, response);
    let is_valid = (is_last || continues)
        && names.len() <= MAX_NAMES
        && names.iter().all(|name| name.len() == 32)
        && ed25519::verify(&response.public_key, &message, &response.signature);
    let mut members = members.members.iter();
    members.find(|member| is_valid && member.cosign_key == response.public_key)
}
