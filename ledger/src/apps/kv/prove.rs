//! Makes the proofs of the values under a name, from a certified state.

use bytes::Bytes;
use cairn_proto::v1;
use prost::Message as _;

use super::{NAMESPACE, earlier_key, latest_key, name_hash};
use crate::data::map::{self, map_key};
use crate::data::records::erased::{ERASED_KINDS_NAMESPACE, ERASED_NAMESPACE};
use crate::data::records::{self, Bodies};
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
        Ok(v1::KvProof {
            author_proof: Some((self.prove)(&map_key(signers::NAMESPACE, &author))?),
            author,
            name,
            latest: Some(latest),
            pages: vec![self.page_from(&key, first.transpose()?, most)?],
        })
    }

    /// The page that begins with `version`. It is empty unless a later version has replaced that.
    pub fn page(self, name_hash: &Hash, version: u64) -> Result<v1::KvPage, StateError> {
        let first = map::message(self.state, NAMESPACE, &earlier_key(name_hash, version))?;
        self.page_from(name_hash, first, PAGE_VERSIONS)
    }

    /// The answer of `BatchGetValues`, for the first of these proofs of latest states.
    pub fn values(
        self,
        proofs: Vec<v1::MapProof>,
    ) -> Result<v1::BatchGetValuesResponse, StateError> {
        let (mut kept, mut versions, mut bytes) = (Vec::new(), Vec::new(), 0);
        for proof in proofs {
            if bytes >= PAGE_BYTES {
                break;
            }
            // Proofs are most of the answer for new names, and all of them should fit.
            bytes += proof.encoded_len() / 2;
            if !proof.value.is_empty() {
                let version = self.version(map::decode(proof.value.clone(), NAMESPACE, &[])?)?;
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

    fn version(&self, state: v1::KvState) -> Result<v1::KvVersion, StateError> {
        let entry = records::signed_entry(self.state, state.leaf_index, self.bodies)?;
        let entry = entry.ok_or_else(|| StateError::Corrupt {
            place: format!("the version at leaf {}", state.leaf_index),
            detail: "its entry is missing".to_owned(),
        })?;
        let erased = || (self.prove)(&map_key(ERASED_NAMESPACE, &state.entry_id));
        Ok(v1::KvVersion {
            erased: entry.body.is_empty().then(erased).transpose()?,
            entry: Some(entry),
            state: Some(state),
        })
    }

    fn page_from(
        self,
        key: &Hash,
        mut next: Option<v1::KvState>,
        most: usize,
    ) -> Result<v1::KvPage, StateError> {
        let (mut versions, mut bytes) = (Vec::new(), 0);
        while let Some(state) = next.take() {
            let before = state.version - 1;
            let version = self.version(state)?;
            bytes += version.encoded_len();
            versions.push(version);
            if before > 0 && versions.len() < most && bytes < PAGE_BYTES {
                // Proofs come from the cache of the map, which is cheaper than a read of the state.
                let earlier = earlier_key(key, before);
                let value = (self.prove)(&map_key(NAMESPACE, &earlier))?.value;
                if value.is_empty() {
                    return Err(StateError::Corrupt {
                        place: format!("the versions under {key}"),
                        detail: "a state is missing".to_owned(),
                    });
                }
                next = Some(map::decode(value, NAMESPACE, &earlier)?);
            }
        }
        self.page_of(versions)
    }

    fn page_of(self, versions: Vec<v1::KvVersion>) -> Result<v1::KvPage, StateError> {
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
