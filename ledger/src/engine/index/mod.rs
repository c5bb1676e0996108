//! The index of accepted entries by kind, subject and signer, and the signature on search results.
//!
//! The index is not part of the state: each node builds the index locally, and no root covers it. A *term* is the
//! hash of a kind, alone or with a subject or an author's id. The record `i` ‖ term (16) ‖ group (8) has a bit for
//! each of the group's 64 leaves. So a busy author costs one record for 64 entries.
//!
//! A transaction is not indexed under each of its names, because the map already has the leaf of every version.
//! `names` has the second table, of the names that each author has created. `public_names` has the third table,
//! for listings of a prefix.

pub mod names;
pub mod public_names;

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use bytes::Bytes;
use cairn_proto::v1::{self, EntryKind};
use ed25519_dalek::{Signer as _, SigningKey};
use prost::Message as _;

use super::kinds;
use crate::apps::kv;
use crate::crypto::ed25519;
use crate::data::disclosure::is_in_lottery_record;
use crate::data::log::{self, TreeId};
use crate::data::state::{Overlay, StateError, StateRead, Writes};
use crate::data::{map, records};
use crate::hash::{self, Hash};
use crate::runtime::signers::KEY_NAMESPACE;

/// The leaves of one record.
pub const GROUP: u64 = u64::BITS as u64;
/// The leaves in an answer that is not the last one.
pub const PAGE: usize = 1_000;
/// The most signers in a request. Each costs a scan for each kind.
pub const MAX_SIGNERS: usize = 16;

const ANSWER_TAG: &[u8] = b"cairn v1 index answer";

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
enum With {
    Anything,
    Subject(Bytes),
    Signer(Bytes),
}

/// The beginning of the keys of a term.
fn term(kind: i32, with: &With) -> Vec<u8> {
    let (tag, value): (u8, &[u8]) = match with {
        With::Anything => (0, &[]),
        With::Subject(subject) => (1, subject),
        With::Signer(id) => (2, id),
    };
    let hash = hash::plain(&[&kind.to_be_bytes()[..], &[tag], value].concat());
    [b"i", &hash.0[..16]].concat()
}

fn corrupt(detail: impl ToString) -> StateError {
    StateError::Corrupt {
        place: "the index of entries".to_owned(),
        detail: detail.to_string(),
    }
}

/// Finds the authors of keys, and reads each key once.
#[derive(Default)]
struct Owners(BTreeMap<Bytes, Bytes>);

impl Owners {
    /// A key belongs to one author for ever, so it does not matter when this is read.
    fn id_of(&mut self, state: &dyn StateRead, key: &Bytes) -> Result<Bytes, StateError> {
        if !self.0.contains_key(key) {
            let owner: Option<v1::AuthorKey> = map::message(state, KEY_NAMESPACE, key)?;
            self.0.insert(key.clone(), owner.unwrap_or_default().author);
        }
        Ok(self.0[key].clone())
    }
}

/// The sorted records of both tables for these leaves, which begin with a group.
pub fn records(state: &dyn StateRead, leaves: Range<u64>) -> Result<Writes, StateError> {
    let entries = Vec::from_iter(leaves.clone().zip(records::scan_accepted(state, leaves)?));
    let mut records = term_records(state, &entries)?;
    records.extend(names::records(state, &entries)?);
    records.sort_unstable();
    Ok(records)
}

fn term_records(
    state: &dyn StateRead,
    entries: &[(u64, v1::SignedEntry)],
) -> Result<Writes, StateError> {
    let mut bitmaps = BTreeMap::<_, u64>::new();
    let mut owners = Owners::default();
    for (leaf, signed) in entries {
        let v1::Envelope { kind, subject, .. } =
            v1::Envelope::decode(signed.envelope.clone()).map_err(corrupt)?;
        let mut add =
            |with| *bitmaps.entry((leaf / GROUP, kind, with)).or_default() |= 1 << (leaf % GROUP);
        add(With::Anything);
        if !subject.is_empty() {
            add(With::Subject(subject));
        }
        for signature in &signed.signatures {
            add(With::Signer(owners.id_of(state, &signature.public_key)?));
        }
    }
    let records = bitmaps.into_iter().map(|((group, kind, with), bits)| {
        let key = [&term(kind, &with)[..], &group.to_be_bytes()].concat();
        (key, Bytes::copy_from_slice(&bits.to_be_bytes()))
    });
    Ok(records.collect())
}

/// An index, and the state that it belongs to.
pub struct Index<'a> {
    /// The records of the first `indexed` leaves, which end with a group. Later leaves are read from the state.
    pub records: &'a dyn StateRead,
    /// The number of these leaves.
    pub indexed: u64,
    /// The state.
    pub state: &'a dyn StateRead,
}

/// A search that finds at least the entries of a [lottery's record](crate::apps::lottery::record).
pub fn lottery_record(lottery_id: &Hash) -> v1::ListLeavesRequest {
    let kinds = kinds::all().map(|row| row.kind);
    let kinds = kinds.filter(|kind| is_in_lottery_record(*kind));
    v1::ListLeavesRequest {
        kinds: kinds.map(i32::from).collect(),
        subject: lottery_id.to_bytes(),
        ..Default::default()
    }
}

impl Index<'_> {
    /// The signed answer to `request`, for the log of `size` leaves.
    pub fn answer(
        &self,
        request: &v1::ListLeavesRequest,
        size: u64,
        chain_id: &Hash,
        key: &SigningKey,
    ) -> Result<v1::ListLeavesResponse, StateError> {
        let leaf_indexes = self.find(request, request.start_leaf..size)?;
        let log_root = log::root(self.state, &TreeId::LEDGER, size)?;
        Ok(sign(key, chain_id, &log_root, request, leaf_indexes))
    }

    /// Whether `request` asks for register writes only of the kind `NAMED_VALUE`, although a transaction in the log of
    /// `size` leaves meets its conditions. The caller would take a replaced value for the latest one.
    pub fn omits_transaction(
        &self,
        request: &v1::ListLeavesRequest,
        size: u64,
    ) -> Result<bool, StateError> {
        let asks_for = |kind: EntryKind| request.kinds.contains(&kind.into());
        if !asks_for(EntryKind::NamedValue) || asks_for(EntryKind::Transaction) {
            return Ok(false);
        }
        let transactions = v1::ListLeavesRequest {
            kinds: vec![EntryKind::Transaction.into()],
            ..request.clone()
        };
        Ok(!self
            .find(&transactions, request.start_leaf..size)?
            .is_empty())
    }

    /// The entries that are not indexed yet, before the leaf `end`.
    fn unindexed(&self, end: u64) -> Result<Vec<(u64, v1::SignedEntry)>, StateError> {
        let leaves = self.indexed..end;
        Ok(leaves
            .clone()
            .zip(records::scan_accepted(self.state, leaves)?)
            .collect())
    }

    /// The first page of the leaves `within` that meet the conditions of `request`.
    pub fn find(
        &self,
        request: &v1::ListLeavesRequest,
        within: Range<u64>,
    ) -> Result<Vec<u64>, StateError> {
        let mut all = Overlay::new(self.records);
        all.extend(term_records(self.state, &self.unindexed(within.end)?)?);
        let is_wanted = |kind: &i32| request.kinds.is_empty() || request.kinds.contains(kind);
        let conditions = match (&request.subject[..], &request.signers[..]) {
            ([], []) => vec![With::Anything],
            ([], ids) => ids.iter().cloned().map(With::Signer).collect(),
            _ => vec![With::Subject(request.subject.clone())],
        };
        let own = self
            .with_id(&request.subject)?
            .filter(|(leaf, kind)| within.contains(leaf) && is_wanted(kind));
        let mut found = BTreeSet::from_iter(own.map(|(leaf, _)| leaf));
        for kind in kinds::all().map(|row| row.kind.into()).filter(is_wanted) {
            for with in &conditions {
                found.extend(leaves_of(&all, &term(kind, with), &within)?);
            }
        }
        let wants_transactions = is_wanted(&EntryKind::Transaction.into());
        if let Some(name_hash) = Hash::from_slice(&request.subject).filter(|_| wants_transactions) {
            // A name can have millions of versions that are no transactions. So versions are read only from the
            // ledger's first transaction on, and only as far as this page reaches.
            let any_transaction = term(EntryKind::Transaction.into(), &With::Anything);
            if let Some(&start) = leaves_of(&all, &any_transaction, &within)?.first() {
                let end = found.iter().nth(PAGE - 1).copied().unwrap_or(within.end);
                found.extend(self.transactions_of(&name_hash, &(start..end))?);
            }
        }
        Ok(found.into_iter().take(PAGE).collect())
    }

    /// The leaves of the first transactions that write a name: all of them, or a page.
    fn transactions_of(
        &self,
        name_hash: &Hash,
        within: &Range<u64>,
    ) -> Result<Vec<u64>, StateError> {
        let Some(latest) = map::message::<v1::KvState>(self.state, kv::NAMESPACE, &name_hash.0)?
        else {
            return Ok(Vec::new());
        };
        let state_of = |version: u64| {
            if version == latest.version {
                return Ok(latest.clone());
            }
            let state = map::message(
                self.state,
                kv::NAMESPACE,
                &kv::earlier_key(name_hash, version),
            )?;
            state.ok_or_else(|| corrupt("the state of a version is missing"))
        };
        // Later versions have later leaves, so the first one in the range is found by bisection.
        let mut candidates = 1..latest.version + 1;
        while !candidates.is_empty() {
            let middle = candidates.start.midpoint(candidates.end);
            if state_of(middle)?.leaf_index < within.start {
                candidates.start = middle + 1;
            } else {
                candidates.end = middle;
            }
        }
        let mut leaves = Vec::new();
        for version in candidates.start..=latest.version {
            let state: v1::KvState = state_of(version)?;
            if state.leaf_index >= within.end || leaves.len() == PAGE {
                break;
            }
            if state.count > 0 {
                leaves.push(state.leaf_index);
            }
        }
        Ok(leaves)
    }

    /// The leaf and the kind of the accepted entry with this id.
    fn with_id(&self, id: &[u8]) -> Result<Option<(u64, i32)>, StateError> {
        let outcome = Hash::from_slice(id).map(|id| records::entry_outcome(self.state, &id));
        let Some(outcome) = outcome.transpose()?.flatten().filter(|it| it.rejected == 0) else {
            return Ok(None);
        };
        let leaf = outcome.leaf_index;
        Ok(records::ids_and_kinds(self.state, leaf..leaf + 1)?
            .pop()
            .map(|(_, kind)| (leaf, kind.into())))
    }
}

/// The first leaves of a term: all of them, or at least a page.
fn leaves_of(
    index: &dyn StateRead,
    term: &[u8],
    within: &Range<u64>,
) -> Result<Vec<u64>, StateError> {
    let number = |bytes: &[u8]| bytes.try_into().map(u64::from_be_bytes).map_err(corrupt);
    let (from, mut leaves) = (
        [term, &(within.start / GROUP).to_be_bytes()].concat(),
        Vec::new(),
    );
    // The first record may have only earlier leaves.
    for (key, bits) in index.scan(term, &from, PAGE + 1)? {
        let (first, bits) = (number(&key[term.len()..])? * GROUP, number(&bits)?);
        leaves.extend(
            (first..first + GROUP)
                .filter(|leaf| bits >> (leaf % GROUP) & 1 == 1 && within.contains(leaf)),
        );
        if leaves.len() >= PAGE {
            break;
        }
    }
    Ok(leaves)
}

fn signed_message(
    chain_id: &Hash,
    log_root: &Hash,
    request: &v1::ListLeavesRequest,
    leaves: &[u64],
) -> Vec<u8> {
    let request = hash::plain(&request.encode_to_vec());
    let mut message = [ANSWER_TAG, &chain_id.0, &log_root.0, &request.0].concat();
    message.extend(leaves.iter().flat_map(|leaf| leaf.to_be_bytes()));
    message
}

/// Signs an answer with a cosigning key. So one node, or the network, cannot pose as two institutions.
pub fn sign(
    key: &SigningKey,
    chain_id: &Hash,
    log_root: &Hash,
    request: &v1::ListLeavesRequest,
    leaf_indexes: Vec<u64>,
) -> v1::ListLeavesResponse {
    let signature = key.sign(&signed_message(chain_id, log_root, request, &leaf_indexes));
    v1::ListLeavesResponse {
        leaf_indexes,
        public_key: Bytes::copy_from_slice(key.verifying_key().as_bytes()),
        signature: Bytes::copy_from_slice(&signature.to_bytes()),
    }
}

/// The member that has given this answer, if it is one to `request` about the log with this root.
pub fn verify<'a>(
    members: &'a v1::MemberSet,
    chain_id: &Hash,
    log_root: &Hash,
    request: &v1::ListLeavesRequest,
    answer: &v1::ListLeavesResponse,
) -> Option<&'a v1::Member> {
    let (leaves, within) = (&answer.leaf_indexes, request.start_leaf..request.tree_size);
    let is_valid = leaves.len() <= PAGE
        && leaves.is_sorted_by(|a, b| a < b)
        && leaves.iter().all(|leaf| within.contains(leaf))
        && ed25519::verify(
            &answer.public_key,
            &signed_message(chain_id, log_root, request, leaves),
            &answer.signature,
        );
    members
        .members
        .iter()
        .find(|member| is_valid && member.cosign_key == answer.public_key)
}

#[cfg(test)]
mod tests;
