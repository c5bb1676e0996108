//! Turns verified entries into the events of one author's register.
//!
//! An erasure lists entry ids, or only a kind, and its body may be withheld. So the reader remembers the author's
//! restricted versions, and asks the map about them where the erasure's body does not say enough.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use cairn_proto::v1::{self, EntryKind, SignaturePurpose};
use prost::Message;

use super::{ChangedVersion, Event, MapKey, Step, WatchError};
use crate::apps::kv::recorded::{self, RecordedWrite};
use crate::data::records::erased::{
    self, ERASED_KINDS_NAMESPACE, ERASED_NAMESPACE, Position, ValueId,
};
use crate::data::transaction;
use crate::engine::own_values::Location;
use crate::hash::{self, Hash};
use crate::runtime::signers::KEY_NAMESPACE;
use crate::verify::{Content, VerifiedEntry};

/// An entry as a node sent it, with what its proof shows.
#[derive(Debug)]
pub(super) struct Fetched {
    pub verified: VerifiedEntry,
    pub served: v1::Entry,
    /// Whether its restricted values were requested with the author's key.
    pub has_own_values: bool,
}

impl Fetched {
    fn body(&self) -> Bytes {
        let signed = self.served.entry.as_ref();
        signed.map(|signed| signed.body.clone()).unwrap_or_default()
    }

    fn lacks(&self, what: &'static str) -> WatchError {
        let leaf = self.verified.leaf_index;
        WatchError::Unproven { leaf, what }
    }

    fn writes(&self) -> Result<Vec<RecordedWrite>, WatchError> {
        let signed = self.served.entry.as_ref();
        let values = signed.map_or(&[][..], |signed| &signed.values);
        let writes = recorded::writes(&self.verified.envelope, &self.body(), values);
        let is_complete = |write: &RecordedWrite| !write.is_public || write.content.is_some();
        let writes = writes.filter(|writes| writes.iter().all(is_complete));
        writes.ok_or_else(|| self.lacks("its public values"))
    }

    /// Verifies and adds a restricted value. The erased ones are empty.
    pub fn add_value(&mut self, position: u32, value: &Bytes) -> Result<(), WatchError> {
        if value.is_empty() {
            return Ok(());
        }
        let invalid = self.lacks("the value that it commits to");
        let envelope = &self.verified.envelope;
        let signed = self.served.entry.get_or_insert_default();
        let (commitment, slot) = if envelope.kind() == EntryKind::Transaction {
            let write = transaction::write_at(&signed.body, position as u16);
            let commitment = write.unwrap_or_default().commitment;
            (commitment, signed.values.get_mut(position as usize))
        } else {
            (envelope.body_hash.clone(), Some(&mut signed.body))
        };
        let slot = slot.filter(|_| commitment == hash::plain(value).0[..]);
        *slot.ok_or(invalid)? = value.clone();
        Ok(())
    }

    fn is_claimed_erased(&self, write: &RecordedWrite) -> bool {
        match write.position {
            Some(position) => self.served.erased_values.contains(&position.into()),
            None => self.served.body_erased,
        }
    }
}

/// Why an entry has no result yet. The reader is unchanged.
pub(super) enum Stop {
    /// The caller has to fetch something.
    Needs(Box<Step>),
    /// The caller has to fetch the entry's restricted values.
    NeedsOwnValues,
    /// The entry is an erasure, and the restricted versions before the cursor are not known.
    NeedsEarlierVersions,
    Failed(WatchError),
}

impl From<WatchError> for Stop {
    fn from(error: WatchError) -> Stop {
        Stop::Failed(error)
    }
}

/// A restricted version whose erasure was not delivered.
#[derive(Debug)]
struct Restricted {
    name_hash: Hash,
    version: Option<u64>,
    leaf_index: u64,
    entry_id: Hash,
    position: Option<u16>,
    is_deletion: bool,
}

impl Restricted {
    fn new(entry: &VerifiedEntry, write: &RecordedWrite) -> Restricted {
        Restricted {
            name_hash: write.name_hash,
            version: write.version,
            leaf_index: entry.leaf_index,
            entry_id: entry.id,
            position: write.position,
            is_deletion: write.is_deletion,
        }
    }

    fn value_id(&self) -> Option<ValueId> {
        let entry_id = self.entry_id;
        self.position.map(|position| ValueId { entry_id, position })
    }

    fn erasure_key(&self) -> MapKey {
        let key = match self.value_id() {
            Some(id) => Bytes::copy_from_slice(&id.to_bytes()),
            None => self.entry_id.to_bytes(),
        };
        (ERASED_NAMESPACE, key)
    }

    fn erased_at(&self, erasure_leaf: u64) -> ChangedVersion {
        ChangedVersion {
            name_hash: self.name_hash,
            name: None,
            version: self.version,
            leaf_index: self.leaf_index,
            entry_id: self.entry_id,
            position: self.position,
            is_public: false,
            content: Content::missing(Some(erasure_leaf), self.is_deletion),
        }
    }
}

/// Reads entries in the order of the log.
#[derive(Debug)]
pub(super) struct Reader {
    pub author: Hash,
    /// The id of the author's approver, or empty.
    approver: Bytes,
    prefix: String,
    reads_own: bool,
    /// Whether restricted versions before the cursor are missing in `restricted`, as they are after a resume.
    pub lacks_earlier_versions: bool,
    /// In the order of the log.
    restricted: Vec<Restricted>,
    /// The proven author of each key. A key belongs to one author for ever.
    owners: BTreeMap<Bytes, Bytes>,
    /// Other proven values of the map: the erased kinds, and what concerns the present entry.
    proven: BTreeMap<MapKey, Option<Bytes>>,
}

impl Reader {
    pub fn new(author: Hash, record: &v1::Author, prefix: &str, reads_own: bool) -> Reader {
        Reader {
            author,
            approver: record.approver.clone(),
            prefix: prefix.to_owned(),
            reads_own,
            lacks_earlier_versions: false,
            restricted: Vec::new(),
            owners: BTreeMap::new(),
            proven: BTreeMap::new(),
        }
    }

    /// The leaf of the first restricted version that is remembered.
    pub fn first_restricted(&self) -> Option<u64> {
        self.restricted.first().map(|version| version.leaf_index)
    }

    pub fn add_proven(&mut self, key: MapKey, value: Option<Bytes>) {
        if key.0 == KEY_NAMESPACE {
            let owner: Option<v1::AuthorKey> = decode(value.as_ref());
            let owner = owner.unwrap_or_default().author;
            // Copied, or each would keep its response in memory.
            self.owners.insert(
                Bytes::copy_from_slice(&key.1),
                Bytes::copy_from_slice(&owner),
            );
        } else {
            let value = value.as_deref().map(Bytes::copy_from_slice);
            self.proven.insert(key, value);
        }
    }

    /// Forgets the restricted versions, which the caller then reads again from the first one on.
    pub fn forget_versions(&mut self) {
        self.restricted.clear();
        self.lacks_earlier_versions = false;
    }

    /// Forgets what the map said about erasures, because that changes.
    pub fn forget_proven(&mut self) {
        self.proven.clear();
    }

    /// Forgets the proofs for single values. That of the erased kinds holds for the whole round.
    pub fn end_entry(&mut self) {
        self.proven.retain(|key, _| *key == kinds_key());
    }

    /// The restricted values that an entry of the author lacks, if the reader has to request them.
    pub fn own_values_of(&self, entry: &Fetched) -> Vec<Location> {
        let verified = &entry.verified;
        if !self.reads_own || entry.has_own_values || !self.is_own_write(verified).unwrap_or(false)
        {
            return Vec::new();
        }
        let writes = entry.writes().unwrap_or_default();
        let missing = writes.iter().filter(|write| write.content.is_none());
        missing
            .map(|write| (verified.leaf_index, write.position.unwrap_or(0).into()))
            .collect()
    }

    /// The event of the next entry, if it concerns the register.
    pub fn read(&mut self, entry: &Fetched) -> Result<Option<Event>, Stop> {
        let envelope = &entry.verified.envelope;
        let is_about_author = envelope.subject == self.author.0[..];
        match envelope.kind() {
            EntryKind::AuthorRekey if is_about_author => Ok(Some(Event::KeyChange)),
            EntryKind::AuthorRevoke if is_about_author => Ok(Some(Event::Revocation)),
            EntryKind::BodyErasure => self.read_erasure(entry),
            _ if self.is_own_write(&entry.verified)? => self.read_write(entry),
            _ => Ok(None),
        }
    }

    /// Remembers the restricted versions of an entry that was delivered before the watch resumed.
    pub fn reread(&mut self, entry: &Fetched) -> Result<(), Stop> {
        if self.is_own_write(&entry.verified)? {
            self.remember(&entry.verified, &entry.writes()?);
        } else if entry.verified.envelope.kind() == EntryKind::BodyErasure {
            let erasure = decode(Some(&entry.body())).unwrap_or_default();
            self.take_listed(&erasure, entry.verified.leaf_index);
        }
        Ok(())
    }

    /// An index also finds the entries that the author has only approved, and a node may claim any author.
    fn is_own_write(&self, entry: &VerifiedEntry) -> Result<bool, Stop> {
        Ok(recorded::is_register_write(entry.envelope.kind())
            && *self.owner(&entry.envelope.author)? == self.author.0[..])
    }

    fn owner(&self, key: &Bytes) -> Result<&Bytes, Stop> {
        let needs = || Stop::Needs(Step::Map(vec![(KEY_NAMESPACE, key.clone())]).into());
        self.owners.get(key).ok_or_else(needs)
    }

    fn approval(&self, entry: &Fetched) -> Result<Option<Bytes>, Stop> {
        if self.approver.is_empty() {
            return Ok(None);
        }
        for (key, purpose) in &entry.verified.signers {
            if *purpose == SignaturePurpose::Approval && *self.owner(key)? == self.approver {
                return Ok(Some(key.clone()));
            }
        }
        Err(entry.lacks("the approval of the author's approver").into())
    }

    fn read_write(&mut self, entry: &Fetched) -> Result<Option<Event>, Stop> {
        let verified = &entry.verified;
        let writes = entry.writes()?;
        let approved_by = self.approval(entry)?;
        let missing = || writes.iter().filter(|write| write.content.is_none());
        if !self.own_values_of(entry).is_empty() {
            return Err(Stop::NeedsOwnValues);
        }
        // A proof for each withheld value would be slow. If a node denies an erasure, the erasure's own event follows.
        let may_be_erased =
            |write: &RecordedWrite| self.reads_own || entry.is_claimed_erased(write);
        let asked = missing().filter(|write| may_be_erased(write));
        let asked = Vec::from_iter(asked.map(|write| Restricted::new(verified, write)));
        if !asked.is_empty() {
            // One proof covers all values that were erased by kind.
            self.require([kinds_key()])?;
            let of_kind = self.erased_kind();
            let uncovered = asked
                .iter()
                .filter(|version| !of_kind.is_some_and(|kind| covers(&kind, version)));
            self.require(uncovered.map(Restricted::erasure_key))?;
        }

        let mut versions = Vec::new();
        for write in &writes {
            let content = match &write.content {
                Some(content) if !content.name.starts_with(&self.prefix) => continue,
                Some(content) => Content::shown(content, write.is_deletion),
                None if may_be_erased(write) => {
                    self.missing_value(&Restricted::new(verified, write))?
                }
                None => Content::missing(None, write.is_deletion),
            };
            versions.push(ChangedVersion {
                name_hash: write.name_hash,
                name: write.content.as_ref().map(|content| content.name.clone()),
                version: write.version,
                leaf_index: verified.leaf_index,
                entry_id: verified.id,
                position: write.position,
                is_public: write.is_public,
                content,
            });
        }
        self.remember(verified, &writes);
        Ok((!versions.is_empty()).then(|| Event::Write {
            versions,
            signed_by: verified.envelope.author.clone(),
            approved_by,
        }))
    }

    fn remember(&mut self, entry: &VerifiedEntry, writes: &[RecordedWrite]) {
        let restricted = writes.iter().filter(|write| !write.is_public);
        self.restricted
            .extend(restricted.map(|write| Restricted::new(entry, write)));
    }

    fn missing_value(&self, version: &Restricted) -> Result<Content, WatchError> {
        let of_kind = self.erased_kind().filter(|kind| covers(kind, version));
        match (self.named_by(version)).or(of_kind.map(|kind| kind.leaf_index)) {
            None if self.reads_own => Err(WatchError::Withheld(version.leaf_index)),
            erased_by => Ok(Content::missing(erased_by, version.is_deletion)),
        }
    }

    fn read_erasure(&mut self, entry: &Fetched) -> Result<Option<Event>, Stop> {
        let leaf = entry.verified.leaf_index;
        let erasure: Option<v1::BodyErasure> = decode(Some(&entry.body()));
        let kind = erasure.as_ref().map(v1::BodyErasure::kind);
        if !matches!(
            kind,
            None | Some(EntryKind::Unspecified | EntryKind::NamedValue)
        ) {
            return Ok(None);
        }
        if self.lacks_earlier_versions {
            return Err(Stop::NeedsEarlierVersions);
        }
        if self.restricted.is_empty() {
            return Ok(None);
        }
        let versions = match erasure {
            Some(erasure) if erasure.kind == 0 => self.take_listed(&erasure, leaf),
            Some(_) => {
                self.require([kinds_key()])?;
                self.take_of_kind(leaf)
            }
            None => {
                let keys = self.restricted.iter().map(Restricted::erasure_key);
                self.require(keys.chain([kinds_key()]))?;
                let mut versions = self.take_named(leaf);
                versions.extend(self.take_of_kind(leaf));
                versions
            }
        };
        Ok((!versions.is_empty()).then_some(Event::Erasure { versions }))
    }

    /// Removes and returns the versions that the body of an erasure lists.
    fn take_listed(&mut self, erasure: &v1::BodyErasure, leaf: u64) -> Vec<ChangedVersion> {
        let entry_ids = BTreeSet::from_iter(erasure.entry_ids.as_chunks::<32>().0);
        let value_ids = BTreeSet::from_iter(ValueId::listed_in(erasure));
        self.take(leaf, |version| {
            entry_ids.contains(&version.entry_id.0)
                || version.value_id().is_some_and(|id| value_ids.contains(&id))
        })
    }

    /// Removes and returns the versions that the map shows as named by the erasure at `leaf`.
    fn take_named(&mut self, leaf: u64) -> Vec<ChangedVersion> {
        let named = self.restricted.iter();
        let named = named.filter(|version| self.named_by(version) == Some(leaf));
        let keys = BTreeSet::from_iter(named.map(Restricted::erasure_key));
        self.take(leaf, |version| keys.contains(&version.erasure_key()))
    }

    /// Removes and returns the versions that are erased by kind. The map keeps only the newest such erasure, which
    /// covers all that the one at `leaf` did.
    fn take_of_kind(&mut self, leaf: u64) -> Vec<ChangedVersion> {
        match self.erased_kind().filter(|kind| kind.leaf_index >= leaf) {
            Some(kind) => self.take(kind.leaf_index, |version| covers(&kind, version)),
            None => Vec::new(),
        }
    }

    fn take(
        &mut self,
        erasure_leaf: u64,
        is_erased: impl Fn(&Restricted) -> bool,
    ) -> Vec<ChangedVersion> {
        let erased = self.restricted.extract_if(.., |version| is_erased(version));
        erased
            .map(|version| version.erased_at(erasure_leaf))
            .collect()
    }

    /// Stops unless all these keys are proven.
    fn require(&self, keys: impl IntoIterator<Item = MapKey>) -> Result<(), Stop> {
        let keys = keys.into_iter();
        let missing = Vec::from_iter(keys.filter(|key| !self.proven.contains_key(key)));
        if missing.is_empty() {
            return Ok(());
        }
        Err(Stop::Needs(Step::Map(missing).into()))
    }

    fn named_by(&self, version: &Restricted) -> Option<u64> {
        let named: v1::ErasedState = decode(self.proven.get(&version.erasure_key())?.as_ref())?;
        Some(named.leaf_index)
    }

    fn erased_kind(&self) -> Option<v1::ErasedKind> {
        let all: v1::ErasedKinds = decode(self.proven.get(&kinds_key())?.as_ref())?;
        let mut kinds = all.kinds.into_iter();
        kinds.find(|erased| erased.kind() == EntryKind::NamedValue)
    }
}

fn kinds_key() -> MapKey {
    (ERASED_KINDS_NAMESPACE, Bytes::new())
}

fn covers(kind: &v1::ErasedKind, version: &Restricted) -> bool {
    erased::covers_values(kind, Position::Leaf(version.leaf_index))
}

/// `None` if the bytes are absent or empty. Fields of later editions are skipped, so that they hide no erasure.
fn decode<M: Message + Default>(bytes: Option<&Bytes>) -> Option<M> {
    M::decode(bytes.filter(|bytes| !bytes.is_empty())?.clone()).ok()
}
