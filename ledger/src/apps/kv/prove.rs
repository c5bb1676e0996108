//! Makes the proofs of the values under a name, from a certified state.

use std::collections::BTreeSet;

use bytes::Bytes;
use cairn_proto::v1;
use prost::Message as _;

use super::{NAMESPACE, earlier_key, erasure_key, latest_key, name_hash, value_id};
use crate::data::map::{self, map_key};
use crate::data::records::erased::{self, ERASED_KINDS_NAMESPACE, ERASED_NAMESPACE, Position};
use crate::data::records::{self, Bodies, values};
use crate::data::state::{StateError, StateRead};
use crate::hash::Hash;
use crate::runtime::signers;

/// The most versions of a page.
pub const PAGE_VERSIONS: usize = 1_000;
/// The version that exceeds this size is the last one of its page.
pub const PAGE_BYTES: usize = 1 << 20;

/// A certified state, as one caller may see it.
pub struct Source<'a> {
    /// The state.
    pub state: &'a dyn StateRead,
    /// Proves a key of its map.
    pub prove: &'a dyn Fn(&Hash) -> Result<v1::MapProof, StateError>,
    /// Its certificate.
    pub checkpoint: v1::Checkpoint,
    /// The changes of members up to that.
    pub epoch_changes: Vec<v1::EpochChange>,
    /// The bodies that the caller may read.
    pub bodies: Bodies,
}

impl Source<'_> {
    /// The proof of a name, with up to `most` versions.
    pub fn proof(
        self,
        author: Bytes,
        name: String,
        most: usize,
    ) -> Result<v1::KvProof, StateError> {
        let key = name_hash(&author, &name);
        let latest = (self.prove)(&latest_key(&key))?;
        let first = (!latest.value.is_empty()).then(|| latest.value.clone());
        let first = first.map(|value| map::decode(value, NAMESPACE, &key.0));
        let versions = self.versions_from(&key, first.transpose()?, most)?;
        self.proof_with(author, name, latest, versions)
    }

    /// The proof of these versions. `newest` proves the state of the first one.
    pub(super) fn proof_with(
        self,
        author: Bytes,
        name: String,
        newest: v1::MapProof,
        versions: Vec<v1::KvVersion>,
    ) -> Result<v1::KvProof, StateError> {
        let prove_author = |id: &[u8]| (self.prove)(&map_key(signers::NAMESPACE, id));
        let author_proof = prove_author(&author)?;
        let record: v1::Author =
            map::decode(author_proof.value.clone(), signers::NAMESPACE, &author)?;
        let approver = Some(&record.approver[..]).filter(|approver| !approver.is_empty());
        Ok(v1::KvProof {
            author_proof: Some(author_proof),
            approver_proof: approver.map(prove_author).transpose()?,
            author,
            name,
            latest: Some(newest),
            pages: vec![self.page_of(versions)?],
        })
    }

    /// The page that begins with `version`. It is empty unless a later version has replaced that.
    pub fn page(self, name_hash: &Hash, version: u64) -> Result<v1::KvPage, StateError> {
        let first = map::message(self.state, NAMESPACE, &earlier_key(name_hash, version))?;
        let versions = self.versions_from(name_hash, first, PAGE_VERSIONS)?;
        self.page_of(versions)
    }

    /// The response of `BatchGetValues` for the first of these names. `proofs` are those of their latest states.
    pub fn values(
        self,
        name_hashes: &[Hash],
        proofs: Vec<v1::MapProof>,
        at_tree_size: Option<u64>,
    ) -> Result<v1::BatchGetValuesResponse, StateError> {
        let (mut kept, mut versions, mut bytes) = (Vec::new(), Vec::new(), 0);
        let mut sent_leaves = BTreeSet::new();
        for (name_hash, mut proof) in name_hashes.iter().zip(proofs) {
            if bytes >= PAGE_BYTES {
                break;
            }
            let mut state: Option<v1::KvState> = None;
            if !proof.value.is_empty() {
                state = Some(map::decode(proof.value.clone(), NAMESPACE, &name_hash.0)?);
            }
            if let Some((latest, size)) = state.as_ref().zip(at_tree_size)
                && latest.leaf_index >= size
            {
                let latest = latest.version;
                state = self.state_at(name_hash, latest, size)?;
                let next = state.as_ref().map_or(1, |state| state.version + 1);
                if next < latest {
                    proof = (self.prove)(&map_key(NAMESPACE, &earlier_key(name_hash, next)))?;
                }
            }
            // Proofs are most of the answer for new names, and all of them should fit.
            bytes += proof.encoded_len() / 2;
            if let Some(state) = state {
                let is_first_of_entry = sent_leaves.insert(state.leaf_index);
                let version = self.version(state, is_first_of_entry)?;
                bytes += version.encoded_len();
                versions.push(version);
            }
            kept.push(proof);
        }
        let page = v1::KvPage {
            epoch_changes: Vec::new(),
            ..self.page_of(versions)?
        };
        Ok(v1::BatchGetValuesResponse {
            proofs: kept,
            page: Some(page),
        })
    }

    /// The last version before `latest` that is in the first `tree_size` leaves, by binary search.
    fn state_at(
        &self,
        name_hash: &Hash,
        latest: u64,
        tree_size: u64,
    ) -> Result<Option<v1::KvState>, StateError> {
        let mut found = None;
        let mut candidates = 1..latest;
        while !candidates.is_empty() {
            let middle = candidates.start.midpoint(candidates.end);
            let state = self.earlier_state(name_hash, middle)?;
            if state.leaf_index < tree_size {
                candidates.start = middle + 1;
                found = Some(state);
            } else {
                candidates.end = middle;
            }
        }
        Ok(found)
    }

    /// The state of a version that a later version has replaced.
    pub(super) fn earlier_state(
        &self,
        name_hash: &Hash,
        version: u64,
    ) -> Result<v1::KvState, StateError> {
        // Proofs come from the cache of the map, which is cheaper than a read of the state.
        let key = earlier_key(name_hash, version);
        let value = (self.prove)(&map_key(NAMESPACE, &key))?.value;
        if value.is_empty() {
            return Err(StateError::Corrupt {
                place: format!("the versions under {name_hash}"),
                detail: "a state is missing".to_owned(),
            });
        }
        map::decode(value, NAMESPACE, &key)
    }

    /// A transaction is included only `with_transaction`. A `NAMED_VALUE` always is, because its body is the value.
    pub(super) fn version(
        &self,
        state: v1::KvState,
        with_transaction: bool,
    ) -> Result<v1::KvVersion, StateError> {
        let mut version = v1::KvVersion::default();
        let has_value = if let Some(id) = value_id(&state) {
            let values::Located { place, path } = values::locate(self.state, &state)?;
            let is_erased = || {
                let recorded_at = Position::Leaf(state.leaf_index);
                erased::value_erased_by(id, recorded_at, &erased::map_of(self.state))
                    .map(|erasure| erasure.is_some())
            };
            if !state.restricted || (self.bodies == Bodies::All && !is_erased()?) {
                version.value = values::read(self.state, &place, id.position)?;
            }
            if with_transaction {
                version.entry = Some(values::entry_without_body(self.state, &place)?);
            }
            version.path = path;
            !version.value.is_empty()
        } else {
            let entry = records::signed_entry(self.state, state.leaf_index, self.bodies)?;
            let entry = entry.ok_or_else(|| StateError::Corrupt {
                place: format!("the version at leaf {}", state.leaf_index),
                detail: "its entry is missing".to_owned(),
            })?;
            !version.entry.insert(entry).body.is_empty()
        };
        if !has_value {
            version.erased = Some((self.prove)(&map_key(
                ERASED_NAMESPACE,
                &erasure_key(&state),
            ))?);
        }
        version.state = Some(state);
        Ok(version)
    }

    fn versions_from(
        &self,
        key: &Hash,
        mut next: Option<v1::KvState>,
        most: usize,
    ) -> Result<Vec<v1::KvVersion>, StateError> {
        let (mut versions, mut bytes) = (Vec::new(), 0);
        while let Some(state) = next.take() {
            let before = state.version - 1;
            let version = self.version(state, true)?;
            bytes += version.encoded_len();
            versions.push(version);
            if before > 0 && versions.len() < most && bytes < PAGE_BYTES {
                next = Some(self.earlier_state(key, before)?);
            }
        }
        Ok(versions)
    }

    pub(super) fn page_of(self, versions: Vec<v1::KvVersion>) -> Result<v1::KvPage, StateError> {
        let lacks_body = versions.iter().any(|version| version.erased.is_some());
        let kinds = || (self.prove)(&map_key(ERASED_KINDS_NAMESPACE, &[]));
        Ok(v1::KvPage {
            versions,
            erased_kinds: lacks_body.then(kinds).transpose()?,
            checkpoint: Some(self.checkpoint),
            epoch_changes: self.epoch_changes,
        })
    }
}

/// The version with which the page after this one begins. 0: there is none.
pub fn next_version(page: &v1::KvPage) -> u64 {
    let last = page.versions.last().and_then(|last| last.state.as_ref());
    last.map_or(0, |state| state.version.saturating_sub(1))
}
