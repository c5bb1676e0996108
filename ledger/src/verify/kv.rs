//! Verifies the proof of the values under a name.
//!
//! The map proves the state of the latest version, and each state has the hash of the one before. A state has the id
//! of its entry, which commits to the value: as its body, or through the path of a write in a transaction. So no
//! version can be left out, changed or added. A state also has the key of the approval, which the id does not cover.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;

use bytes::Bytes;
use cairn_proto::schema::Described;
use cairn_proto::v1::{self, EntryKind, SignaturePurpose, Visibility};
use prost::Message;

use super::{VerifyError, certified, check_body};
use crate::apps::kv::decide::Latest;
use crate::apps::kv::{
    NAMESPACE, check_name, earlier_key, erasure_key, latest_key, link, name_hash,
};
use crate::chain::Chain;
use crate::data::checkpoint::CertifiedCheckpoint;
use crate::data::map::{self, map_key};
use crate::data::records::erased::{self, ERASED_KINDS_NAMESPACE, ERASED_NAMESPACE, Position};
use crate::data::{admission, log, transaction};
use crate::encoding::canonical;
use crate::hash::{self, Hash};
use crate::runtime::signers;

/// The latest version under a name and some before it, or the proven absence of any.
#[derive(Debug, Clone, PartialEq)]
pub struct VerifiedName {
    /// The author's id.
    pub author: Bytes,
    /// The author's name. `None`: no author has this id.
    pub author_name: Option<String>,
    /// Whether the author's key is revoked.
    pub author_revoked: bool,
    /// The author that had to co-sign every version, and has.
    pub approver: Option<Approver>,
    /// The name.
    pub name: String,
    /// Consecutive versions; the last one is the latest. Empty: the name has none.
    pub versions: Vec<Version>,
    /// The certificate under which that is so.
    pub checkpoint: CertifiedCheckpoint,
}

/// The author that must co-sign another author's register writes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Approver {
    /// The approver's id.
    pub id: Bytes,
    /// The approver's name.
    pub name: String,
}

impl VerifiedName {
    /// The latest version, if the name has any.
    pub fn latest(&self) -> Option<&Version> {
        self.versions.last()
    }

    /// Whether the name has no other versions.
    pub fn has_all_versions(&self) -> bool {
        let first = self.versions.first();
        first.is_none_or(|first| first.state.version == 1)
    }
}

/// One version under a name.
#[derive(Debug, Clone, PartialEq)]
pub struct Version {
    /// Its number, its entry, its time and its commitment.
    pub state: v1::KvState,
    /// The key with which the author signed it.
    pub signed_by: Bytes,
    /// The key with which the author's approver co-signed it.
    pub approved_by: Option<Bytes>,
    /// Whether everybody may read its value.
    pub is_public: bool,
    /// Its value, or why the proof lacks it.
    pub content: Content,
    /// The name. Empty if it is withheld or erased.
    pub name: String,
}

impl Version {
    /// What decides a write after it.
    pub fn as_latest(&self) -> Latest<'_> {
        Latest {
            state: &self.state,
            signed_by: &self.signed_by,
            is_public: self.is_public,
            is_erased: matches!(self.content, Content::Erased(_)),
            value: self.content.value().map(|value| &value[..]),
        }
    }
}

/// What a proof shows of a version's value.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Content {
    /// The value.
    Present(Bytes),
    /// It is restricted and not erased, and the node has not shown it.
    Withheld,
    /// The erasure at this leaf covers it.
    Erased(u64),
    /// The version deletes the name. That is public, even if the name is restricted.
    Deleted(DeletionReason),
}

/// What a proof shows of the reason for a deletion. The name is shown exactly if the reason is.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum DeletionReason {
    /// The reason, which is empty if the author gave none.
    Given(String),
    /// It is restricted and not erased, and the node has not shown it.
    Withheld,
    /// The erasure at this leaf covers it.
    Erased(u64),
}

impl Content {
    /// The content of a write whose `NamedValue` is shown.
    pub fn shown(value: &v1::NamedValue, is_deletion: bool) -> Content {
        if is_deletion {
            Content::Deleted(DeletionReason::Given(value.reason.clone()))
        } else {
            Content::Present(value.value.clone())
        }
    }

    /// The content of a write whose `NamedValue` is erased by the entry at a leaf, or else withheld.
    pub fn missing(erased_by: Option<u64>, is_deletion: bool) -> Content {
        if is_deletion {
            Content::Deleted(erased_by.map_or(DeletionReason::Withheld, DeletionReason::Erased))
        } else {
            erased_by.map_or(Content::Withheld, Content::Erased)
        }
    }

    /// The name for programs.
    pub fn key(&self) -> &'static str {
        match self {
            Content::Present(_) => "present",
            Content::Withheld => "withheld",
            Content::Erased(_) => "erased",
            Content::Deleted(_) => "deleted",
        }
    }

    /// The value, if it is present.
    pub fn value(&self) -> Option<&Bytes> {
        match self {
            Content::Present(value) => Some(value),
            _ => None,
        }
    }

    /// Whether the version deletes the name.
    pub fn is_deleted(&self) -> bool {
        matches!(self, Content::Deleted(_))
    }

    /// The reason for a deletion, if there is one and it is shown.
    pub fn reason(&self) -> Option<&str> {
        match self {
            Content::Deleted(DeletionReason::Given(reason)) if !reason.is_empty() => Some(reason),
            _ => None,
        }
    }

    /// Whether the value, or the name and the reason of a deletion, are withheld.
    pub fn is_withheld(&self) -> bool {
        matches!(
            self,
            Content::Withheld | Content::Deleted(DeletionReason::Withheld)
        )
    }

    /// The leaf of the erasure that covers the value, or the name and the reason of a deletion.
    pub fn erased_by(&self) -> Option<u64> {
        match self {
            Content::Erased(leaf) | Content::Deleted(DeletionReason::Erased(leaf)) => Some(*leaf),
            _ => None,
        }
    }
}

/// Verifies the proof of the values under a name.
pub fn kv(chain: &Chain, proof: &v1::KvProof) -> Result<VerifiedName, VerifyError> {
    let first = proof.pages.first().ok_or(VerifyError::Missing("page"))?;
    let name = own_kv(chain, certify(chain, first)?, proof)?;
    for page in &proof.pages {
        // `own_kv` has verified the certificate of this header.
        let certified = page
            .checkpoint
            .as_ref()
            .map(|checkpoint| checkpoint.header.clone());
        let header = v1::Header::decode(certified.unwrap_or_default()).unwrap_or_default();
        for given in &page.versions {
            verify_signature(&header, given)?;
        }
    }
    Ok(name)
}

/// Like [`kv`], for the node that has made the proof. It has verified the `checkpoint` of the first page, and the
/// authors' signatures when it recorded their entries. Those are most of the work.
pub fn own_kv(
    chain: &Chain,
    checkpoint: CertifiedCheckpoint,
    proof: &v1::KvProof,
) -> Result<VerifiedName, VerifyError> {
    let key = latest_key(&name_hash(&proof.author, &proof.name));
    versions_from(chain, checkpoint, proof, &key)
}

/// Verifies the versions of a proof whose newest state is under this `key` of the map.
pub(super) fn versions_from(
    chain: &Chain,
    checkpoint: CertifiedCheckpoint,
    proof: &v1::KvProof,
    key: &Hash,
) -> Result<VerifiedName, VerifyError> {
    // With an id of another length, a part of it could pass for a part of the name.
    require(proof.author.len() == 32, "author's id of 32 bytes")?;
    // The absence of a name with a hidden character could pass for that of the name without it.
    require(check_name(&proof.name).is_ok(), "valid name")?;
    let author = map_key(signers::NAMESPACE, &proof.author);
    let author: Option<v1::Author> = proven(&checkpoint, &author, proof.author_proof.as_ref())?;
    let approver = approver(&checkpoint, author.as_ref(), proof.approver_proof.as_ref())?;
    let subject = name_hash(&proof.author, &proof.name);
    let latest: Option<v1::KvState> = proven(&checkpoint, key, proof.latest.as_ref())?;

    // The hash that the next state must have. Empty: there is no further one.
    let mut expected = latest.map(|it| link(&it).to_bytes()).unwrap_or_default();
    let mut versions = Vec::new();
    for (at, page) in proof.pages.iter().enumerate() {
        let is_of_absence = at == 0 && expected.is_empty();
        require(
            is_of_absence || !page.versions.is_empty(),
            "version on a page",
        )?;
        let lacks_body = page.versions.iter().any(|it| it.erased.is_some());
        require(
            lacks_body || page.erased_kinds.is_none(),
            "use for an erasure",
        )?;
        let own = (at > 0).then(|| certify(chain, page)).transpose()?;
        let under = own.as_ref().unwrap_or(&checkpoint);
        for given in &page.versions {
            let state = given.state.clone().unwrap_or_default();
            require(
                expected == link(&state).0[..],
                "unbroken chain of versions from the latest one back",
            )?;
            let after = versions.last().map(|after: &Version| after.state.version);
            let is_numbered = after.is_none_or(|after| Some(after) == state.version.checked_add(1))
                && state.version > 0
                && (state.version == 1) == state.previous.is_empty();
            require(is_numbered, "consecutive numbers of versions")?;
            expected = state.previous.clone();
            let entry = VersionEntry::read(chain, given, &state)?;
            match (&approver, &entry.approved_by) {
                (Some(_), None) => return Err(VerifyError::Missing("approval of a version")),
                (None, Some(_)) => return Err(VerifyError::Missing("use for an approval")),
                _ => versions.push(version(under, &subject, page, given, &entry, state)?),
            }
        }
    }
    versions.reverse();
    Ok(VerifiedName {
        author: proof.author.clone(),
        author_revoked: (author.as_ref()).is_some_and(|author| author.public_key.is_empty()),
        author_name: author.map(|author| author.name),
        approver,
        name: proof.name.clone(),
        versions,
        checkpoint,
    })
}

fn approver(
    checkpoint: &CertifiedCheckpoint,
    author: Option<&v1::Author>,
    proof: Option<&v1::MapProof>,
) -> Result<Option<Approver>, VerifyError> {
    let Some(id) = author
        .map(|author| &author.approver)
        .filter(|id| !id.is_empty())
    else {
        require(proof.is_none(), "use for an approver")?;
        return Ok(None);
    };
    let record: Option<v1::Author> = proven(checkpoint, &map_key(signers::NAMESPACE, id), proof)?;
    let name = record.ok_or(VerifyError::Missing("approver"))?.name;
    Ok(Some(Approver {
        id: id.clone(),
        name,
    }))
}

/// Verifies an answer of `BatchGetValues` under the certified checkpoint of its page. Returns the latest version of
/// each of the first names, and of one at least. A version has an approval exactly if its state names one. The
/// response has no author's record, so it does not show who the approver is.
///
/// With `at_tree_size`, the versions are those that were the latest when the log had that size.
pub fn latest_values(
    chain: &Chain,
    checkpoint: &CertifiedCheckpoint,
    name_hashes: &[Hash],
    at_tree_size: Option<u64>,
    answer: &v1::BatchGetValuesResponse,
) -> Result<Vec<Option<Version>>, VerifyError> {
    let page = answer.page.as_ref().ok_or(VerifyError::Missing("page"))?;
    let has_proofs = (1..=name_hashes.len()).contains(&answer.proofs.len());
    require(has_proofs, "proof for the first names")?;
    let size = at_tree_size.unwrap_or(checkpoint.header().tree_size);
    let is_covered = size <= checkpoint.header().tree_size;
    require(is_covered, "checkpoint that covers the requested size")?;
    let mut versions = page.versions.iter();
    // Many versions share a transaction, whose signatures are most of the work.
    let mut entries = BTreeMap::new();
    let proofs = Vec::from_iter(name_hashes.iter().map(latest_key).zip(&answer.proofs));
    let verified = map::verify_all(checkpoint.map_root(), &proofs);
    let latest = |((subject, proof), verified)| {
        let state: Result<Option<v1::KvState>, _> = match decode_proven(verified) {
            Err(error) => next_state(checkpoint, subject, proof, size)?
                .map(Some)
                .ok_or(error),
            latest => latest,
        };
        let Some(mut state) = state? else {
            return Ok(None);
        };
        if state.leaf_index >= size && state.previous.is_empty() {
            return Ok(None);
        }
        let given = versions.next().ok_or(VerifyError::Missing("version"))?;
        if state.leaf_index >= size {
            let before = given.state.clone().unwrap_or_default();
            let is_last = state.previous == link(&before).0[..] && before.leaf_index < size;
            require(is_last, "last version before the requested size")?;
            state = before;
        }
        let entry = match entries.entry(state.entry_id.clone()) {
            Entry::Occupied(known) if state.count > 0 => known.into_mut(),
            unknown => {
                let entry = VersionEntry::read(chain, given, &state)?;
                verify_signature(checkpoint.header(), given)?;
                unknown.insert_entry(entry).into_mut()
            }
        };
        version(checkpoint, subject, page, given, entry, state).map(Some)
    };
    let names = name_hashes.iter().zip(&answer.proofs);
    names.zip(verified).map(latest).collect()
}

/// The earlier state of a name that `proof` proves. Only a state that is not in the first `tree_size` leaves counts.
fn next_state(
    checkpoint: &CertifiedCheckpoint,
    subject: &Hash,
    proof: &v1::MapProof,
    tree_size: u64,
) -> Result<Option<v1::KvState>, VerifyError> {
    match v1::KvState::decode(&proof.value[..]) {
        Ok(claimed) if claimed.version > 0 && claimed.leaf_index >= tree_size => {
            let key = map_key(NAMESPACE, &earlier_key(subject, claimed.version));
            proven(checkpoint, &key, Some(proof))
        }
        _ => Ok(None),
    }
}

fn certify(chain: &Chain, page: &v1::KvPage) -> Result<CertifiedCheckpoint, VerifyError> {
    certified(chain, &page.epoch_changes, page.checkpoint.as_ref())
}

pub(super) fn verify_signature(
    header: &v1::Header,
    given: &v1::KvVersion,
) -> Result<(), VerifyError> {
    let entry = given.entry.as_ref().ok_or(VerifyError::Missing("entry"))?;
    admission::verify_recorded_signatures(header, &entry.envelope, &entry.signatures)?;
    Ok(())
}

/// The entry of one or more versions. Its signatures are not verified.
struct VersionEntry {
    envelope: v1::Envelope,
    approved_by: Option<Bytes>,
}

impl VersionEntry {
    /// Checks that `given` has the entry that `state` names.
    fn read(
        chain: &Chain,
        given: &v1::KvVersion,
        state: &v1::KvState,
    ) -> Result<VersionEntry, VerifyError> {
        let entry = given.entry.as_ref().ok_or(VerifyError::Missing("entry"))?;
        require(
            state.entry_id == hash::plain(&entry.envelope).0[..],
            "entry of a version",
        )?;
        let envelope = admission::check_envelope(&chain.id, &entry.envelope)?;
        admission::check_signers(&envelope, &entry.signatures)?;
        require(entry.signatures.len() <= 2, "use for an approval")?;
        let is_bare = entry.values.is_empty() && (state.count == 0 || entry.body.is_empty());
        require(is_bare, "use for the other writes of a transaction")?;
        let mut signatures = entry.signatures.iter();
        let approval =
            signatures.find(|signature| signature.purpose() == SignaturePurpose::Approval);
        // Copied, because a version can be kept for much longer than its response.
        let approved_by = approval.map(|approval| Bytes::copy_from_slice(&approval.public_key));
        require(
            approved_by.as_deref().unwrap_or_default() == state.approved_by,
            "approval by the key that the state names",
        )?;
        Ok(VersionEntry {
            envelope,
            approved_by,
        })
    }
}

/// Verifies that `entry` has written the version `state` under the name hash `subject`, and what its value is.
fn version(
    checkpoint: &CertifiedCheckpoint,
    subject: &Hash,
    page: &v1::KvPage,
    given: &v1::KvVersion,
    entry: &VersionEntry,
    state: v1::KvState,
) -> Result<Version, VerifyError> {
    // An older checkpoint would prove that the value was not erased before it existed.
    let is_covered = state.leaf_index < checkpoint.header().tree_size;
    require(is_covered, "checkpoint that covers a version")?;
    let envelope = &entry.envelope;
    let (encoded, is_public) = if state.count == 0 {
        let body = named_value_body(subject, given, envelope, &state)?;
        (body, envelope.visibility() == Visibility::Public)
    } else {
        (
            transaction_value(subject, given, envelope, &state)?,
            !state.restricted,
        )
    };
    let mut name = String::new();
    let content = if encoded.is_empty() {
        require(!is_public, "value of a public version")?;
        Content::missing(erased_by(checkpoint, page, given, &state)?, state.deleted)
    } else {
        require(given.erased.is_none(), "use for an erasure")?;
        let value = canonical::decode::<v1::NamedValue>(encoded).map_err(|_| VerifyError::Body)?;
        // So the signature shows the order of the values, whatever the members have certified.
        require(value.version == state.version, "body of this version")?;
        let content = Content::shown(&value, state.deleted);
        name = value.name;
        content
    };
    Ok(Version {
        state,
        signed_by: envelope.author.clone(),
        approved_by: entry.approved_by.clone(),
        is_public,
        content,
        name,
    })
}

/// The verified body of a `NAMED_VALUE`, or nothing.
fn named_value_body<'a>(
    subject: &Hash,
    given: &'a v1::KvVersion,
    envelope: &v1::Envelope,
    state: &v1::KvState,
) -> Result<&'a [u8], VerifyError> {
    let is_about = envelope.kind() == EntryKind::NamedValue && envelope.subject == subject.0[..];
    require(is_about, "entry about this name")?;
    require(!state.deleted, "transaction of a deletion")?;
    require(
        state.commitment == envelope.body_hash,
        "entry with the commitment of its version",
    )?;
    require(
        given.path.is_empty() && given.value.is_empty(),
        "use for the path of a write",
    )?;
    let body = given.entry.as_ref().map_or(&[][..], |entry| &entry.body);
    if !body.is_empty() {
        check_body(envelope, body)?;
    }
    Ok(body)
}

/// The verified value of a write in a transaction, or nothing.
fn transaction_value<'a>(
    subject: &Hash,
    given: &'a v1::KvVersion,
    envelope: &v1::Envelope,
    state: &v1::KvState,
) -> Result<&'a [u8], VerifyError> {
    require(
        envelope.kind() == EntryKind::Transaction
            && state.count as usize <= transaction::MAX_WRITES,
        "transaction of a version",
    )?;
    let leaf = transaction::leaf_hash(&v1::Write {
        name_hash: subject.to_bytes(),
        version: state.version,
        commitment: state.commitment.clone(),
        restricted: state.restricted,
        deleted: state.deleted,
    });
    let root = Hash::from_slice(&envelope.subject).unwrap_or_default();
    let included = log::read_path(&given.path).and_then(|path| {
        transaction::TREE.verify_inclusion(
            &leaf,
            state.position.into(),
            state.count.into(),
            &path,
            &root,
        )
    });
    require(included.is_ok(), "path from a write to its transaction")?;
    if !given.value.is_empty() && state.commitment != hash::plain(&given.value).0[..] {
        return Err(VerifyError::Body);
    }
    Ok(&given.value)
}

/// The leaf of the erasure that covers a restricted value which the proof lacks. `None`: the value is only withheld.
fn erased_by(
    checkpoint: &CertifiedCheckpoint,
    page: &v1::KvPage,
    given: &v1::KvVersion,
    state: &v1::KvState,
) -> Result<Option<u64>, VerifyError> {
    let named = map_key(ERASED_NAMESPACE, &erasure_key(state));
    let named: Option<v1::ErasedState> = proven(checkpoint, &named, given.erased.as_ref())?;
    let kinds = map_key(ERASED_KINDS_NAMESPACE, &[]);
    let kinds: Option<v1::ErasedKinds> = proven(checkpoint, &kinds, page.erased_kinds.as_ref())?;
    let covers =
        |kind: &v1::ErasedKind| erased::covers_values(kind, Position::Leaf(state.leaf_index));
    let of_kind = kinds.unwrap_or_default().kinds.into_iter().find(covers);
    let leaf = named.map(|named| named.leaf_index);
    Ok(leaf.or(of_kind.map(|kind| kind.leaf_index)))
}

pub(super) fn require(holds: bool, lacking: &'static str) -> Result<(), VerifyError> {
    holds.then_some(()).ok_or(VerifyError::Missing(lacking))
}

pub(super) fn proven<M: Message + Default + Described>(
    checkpoint: &CertifiedCheckpoint,
    key: &Hash,
    proof: Option<&v1::MapProof>,
) -> Result<Option<M>, VerifyError> {
    let proof = proof.ok_or(VerifyError::Missing("map proof"))?;
    decode_proven(map::verify(checkpoint.map_root(), key, proof))
}

fn decode_proven<M: Message + Default + Described>(
    verified: Result<Option<Bytes>, map::ProofError>,
) -> Result<Option<M>, VerifyError> {
    let value = verified.map_err(VerifyError::Map)?;
    let value = value.map(|value| canonical::decode(&value)).transpose();
    value.map_err(|_| VerifyError::Missing("readable value of the map"))
}
