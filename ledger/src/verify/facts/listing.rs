//! An author's present values, and why none is missing.
//!
//! From edition 11, each name has a number, and the author's log has the number of names. So a listing is complete if
//! it meets every number in turn. Earlier names have no number, and rest on the members' indexes or on the whole log.

use std::collections::BTreeMap;

use bytes::Bytes;
use cairn_proto::v1;

use super::author_log::{self, Behind};
use crate::apps::kv::value_id;
use crate::data::checkpoint::CertifiedCheckpoint;
use crate::edition::TRANSACTIONS;
use crate::hash::Hash;
use crate::verify::{Approver, Content, VerifiedValue, VerifyError, Version};

/// The present values of an author. Each is proven to be the latest one of its name.
#[derive(Debug, Clone, PartialEq)]
pub struct Listing {
    /// The author's id.
    pub author: Bytes,
    /// The author's name.
    pub author_name: String,
    /// Whether the author's key is revoked.
    pub author_revoked: bool,
    /// The author that had to co-sign every value. [`Listing::new`] leaves its name for the caller to prove.
    pub approver: Option<Approver>,
    /// What all listed names begin with.
    pub prefix: String,
    /// The latest versions whose values were shown, by name.
    pub values: BTreeMap<String, Listed>,
    /// The number of further names, with any prefix, whose latest versions are restricted and were not shown.
    pub withheld: u64,
    /// The number of further names, with any prefix, whose latest versions are erased.
    pub erased: u64,
    /// The number of further names, with any prefix, that are deleted.
    pub deleted: u64,
    /// The weakest evidence that no name is missing.
    pub rests_on: RestsOn,
    /// The author's log proves that no name is missing that was created from this leaf on. `None`: the listing does not use
    /// that log, because the ledger has none yet or the caller has chosen another source.
    pub proven_from_leaf: Option<u64>,
    /// Whether the names are from one node's index of public names. Other names are then neither listed nor counted.
    pub is_public_only: bool,
    /// The institutions whose indexes were used.
    pub indexes: Vec<String>,
    /// Until when all of this was the latest state, in milliseconds since 1970.
    pub latest_as_of_ms: u64,
    /// The number of names from `proven_from_leaf` on.
    numbered_names: u64,
    /// How many of those were added.
    added_names: u64,
}

/// The latest version of a name in a listing. It shares no memory with a response, because there can be millions.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Listed {
    /// The value.
    pub value: Box<[u8]>,
    /// The number of the version.
    pub version: u64,
    /// Whether everybody may read the value.
    pub is_public: bool,
    /// The hash of the version's `NamedValue`.
    pub commitment: Hash,
    /// The id of the entry that wrote it.
    pub entry_id: Hash,
    /// The leaf of that entry.
    pub leaf_index: u64,
    /// The position of the write in its transaction. `None`: the entry is a `NAMED_VALUE`.
    pub position: Option<u16>,
    /// The time of the entry's block, in milliseconds since 1970.
    pub timestamp_ms: u64,
    /// The key with which the author signed it.
    pub signed_by: Hash,
    /// The key with which the author's approver co-signed it.
    pub approved_by: Option<Hash>,
}

impl Listed {
    fn new(latest: &Version, value: &[u8]) -> Listed {
        let hash = |bytes: &Bytes| Hash::from_slice(bytes).unwrap_or_default();
        let state = &latest.state;
        Listed {
            value: value.into(),
            version: state.version,
            is_public: latest.is_public,
            commitment: hash(&state.commitment),
            entry_id: hash(&state.entry_id),
            leaf_index: state.leaf_index,
            position: value_id(state).map(|id| id.position),
            timestamp_ms: state.timestamp_ms,
            signed_by: hash(&latest.signed_by),
            approved_by: latest.approved_by.as_ref().map(hash),
        }
    }
}

/// What shows that a listing lacks no name. The strongest comes first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum RestsOn {
    /// It is proven, by the author's log or by the whole log.
    Log,
    /// The signed answers of two institutions' indexes were united.
    TwoIndexes,
    /// For some or all of the log, only one institution's index answered.
    OneIndex,
}

impl RestsOn {
    /// What a search rests on to which the indexes of so many institutions have responded.
    pub fn from_indexes(institutions: usize) -> RestsOn {
        if institutions < 2 {
            RestsOn::OneIndex
        } else {
            RestsOn::TwoIndexes
        }
    }

    /// Says why no `item`, such as "name", is missing. `indexes` are the institutions that have responded. The author's
    /// log covers the part from `proven_from_leaf` on.
    pub fn completeness(
        self,
        item: &str,
        indexes: &[String],
        proven_from_leaf: Option<u64>,
    ) -> String {
        let indexes = indexes.join(", ");
        let condition = match self {
            RestsOn::Log => return format!("it is proven that no {item} is missing"),
            RestsOn::TwoIndexes => "two institutions leave it out of their indexes",
            RestsOn::OneIndex => "one institution leaves it out of its index",
        };
        let unproven = format!("no {item} is missing unless {condition} ({indexes})");
        match proven_from_leaf {
            Some(leaf) => format!(
                "it is proven that no {item} from leaf {leaf} on is missing, where edition 11 began; before that leaf, \
                 {unproven}"
            ),
            None => unproven,
        }
    }

    /// The name for programs.
    pub fn key(self) -> &'static str {
        match self {
            RestsOn::Log => "log",
            RestsOn::TwoIndexes => "two-indexes",
            RestsOn::OneIndex => "one-index",
        }
    }
}

impl Listing {
    /// A listing without names.
    pub fn new(id: Bytes, author: v1::Author, prefix: &str) -> Listing {
        Listing {
            author: id,
            author_name: author.name,
            author_revoked: author.public_key.is_empty(),
            approver: (!author.approver.is_empty()).then(|| Approver {
                id: author.approver,
                name: String::new(),
            }),
            prefix: prefix.to_owned(),
            values: BTreeMap::new(),
            withheld: 0,
            erased: 0,
            deleted: 0,
            proven_from_leaf: None,
            is_public_only: false,
            numbered_names: 0,
            added_names: 0,
            rests_on: RestsOn::Log,
            indexes: Vec::new(),
            latest_as_of_ms: u64::MAX,
        }
    }

    /// The size of the log at which a listing that begins with `checkpoint` reads all values, so that it never has
    /// half of a transaction. `None`: the edition has no transactions, and its nodes may be unable to read at a size.
    pub fn snapshot_size(checkpoint: &CertifiedCheckpoint) -> Option<u64> {
        let header = checkpoint.header();
        TRANSACTIONS
            .is_in(header.rules_version)
            .then_some(header.tree_size)
    }

    /// Takes the proofs of where the authors' logs start, and of the last page of this author's log. The listing must
    /// read all values at the size of that page's certificate.
    pub fn count_names(
        &mut self,
        start: &VerifiedValue,
        last_page: &VerifiedValue,
    ) -> Result<(), Behind> {
        let start_leaf = author_log::start(start)?.leaf_index;
        self.numbered_names = author_log::last_page(&self.author, last_page)?.names;
        self.proven_from_leaf = Some(start_leaf);
        Ok(())
    }

    /// The number of names that [`Self::add_next`] has added.
    pub fn added_names(&self) -> u64 {
        self.added_names
    }

    /// The number of names that [`Self::add_next`] still has to add.
    pub fn missing_names(&self) -> u64 {
        self.numbered_names - self.added_names
    }

    /// Whether a proven version is the author's: an index may name any hash. Fails if the version is the author's, and
    /// lacks the approval that it needs. `owners` has the proven author's id for each of the version's keys.
    pub fn is_own(
        &self,
        latest: &Version,
        owners: &BTreeMap<Bytes, Bytes>,
    ) -> Result<bool, VerifyError> {
        let owner = |key| {
            owners
                .get(key)
                .ok_or(VerifyError::Missing("author of a key"))
        };
        if *owner(&latest.signed_by)? != self.author {
            return Ok(false);
        }
        let approved_by = latest.approved_by.as_ref().map(owner).transpose()?;
        if approved_by != self.approver.as_ref().map(|approver| &approver.id) {
            return Err(VerifyError::Missing(
                "approval of a version by the author's approver",
            ));
        }
        Ok(true)
    }

    /// Adds the latest version of one of the author's names, unless [`Self::add_next`] has to add that name.
    pub fn add(&mut self, latest: Version) {
        if latest.state.name_number == 0 || self.proven_from_leaf.is_none() {
            self.insert(latest);
        }
    }

    /// Adds the latest version of the name with the next number. Fails for any other name, because the node has then
    /// omitted, repeated or moved a name. `owners` is as for [`Self::is_own`].
    pub fn add_next(
        &mut self,
        latest: Option<Version>,
        owners: &BTreeMap<Bytes, Bytes>,
    ) -> Result<(), VerifyError> {
        let is_next = |latest: &Version| {
            self.missing_names() > 0 && latest.state.name_number == self.added_names + 1
        };
        match latest.filter(is_next) {
            Some(latest) if self.is_own(&latest, owners)? => {
                self.added_names += 1;
                self.insert(latest);
                Ok(())
            }
            _ => Err(VerifyError::Missing("next name of the register")),
        }
    }

    /// Notes that the names come from one node's index of public names. Call this even if the index has no name.
    pub fn use_public_index(&mut self) {
        self.rests_on = RestsOn::OneIndex;
        self.is_public_only = true;
    }

    /// Adds the latest version of a name from that index, if the name still has a public value.
    pub fn add_public(&mut self, latest: Version) {
        if latest.is_public && !latest.content.is_deleted() {
            self.insert(latest);
        }
    }

    fn insert(&mut self, latest: Version) {
        match &latest.content {
            Content::Deleted(_) => self.deleted += 1,
            Content::Withheld => self.withheld += 1,
            Content::Erased(_) => self.erased += 1,
            Content::Present(value) if latest.name.starts_with(&self.prefix) => {
                let listed = Listed::new(&latest, value);
                self.values.insert(latest.name, listed);
            }
            Content::Present(_) => {}
        }
    }

    /// Says what the completeness rests on.
    pub fn completeness(&self) -> String {
        if self.is_public_only {
            return "not proven: one node's index has supplied the names, and only public values are listed and counted"
                .to_owned();
        }
        (self.rests_on).completeness("name", &self.indexes, self.proven_from_leaf)
    }
}
