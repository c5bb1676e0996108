//! The context of a rule: time and height of the block, the state, and the map with the changes
//! that the block has made so far.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::mem;

use bytes::Bytes;
use cairn_proto::v1::{EntryKind, RejectReason, Role};
use prost::Message;

use crate::chain::Chain;
use crate::data::map::{self, MapCache};
use crate::data::state::{Overlay, StateError, put_all};
use crate::edition::{Edition, Feature};
use crate::hash::Hash;
use crate::runtime::rejection::{Decided, Rejection, RuleError};
use crate::runtime::roster_tags::RosterTagCache;

/// In-memory caches that a node keeps between blocks. No result depends on them.
#[derive(Debug, Clone, Copy)]
pub struct Caches<'a> {
    /// The cache of the map.
    pub map: &'a MapCache,
    /// The tags of open rosters.
    pub rosters: &'a RosterTagCache,
}

/// Owns the caches that only rules use, so that a node need not know which there are.
#[derive(Debug)]
pub struct RuleCaches {
    rosters: RosterTagCache,
}

impl RuleCaches {
    /// Creates empty caches. `secret` must be random, or authors could choose data that makes
    /// lookups slow. Results do not depend on it.
    pub fn new(secret: &[u8; 32]) -> RuleCaches {
        RuleCaches {
            rosters: RosterTagCache::new(secret),
        }
    }

    /// These caches together with the map's, which a node shares with its readers.
    pub fn with_map<'a>(&'a self, map: &'a MapCache) -> Caches<'a> {
        Caches {
            map,
            rosters: &self.rosters,
        }
    }
}

/// Empty caches for a single block, for callers that keep none.
pub(crate) struct EmptyCaches {
    map: MapCache,
    rules: RuleCaches,
}

impl EmptyCaches {
    pub(crate) fn new() -> EmptyCaches {
        EmptyCaches {
            map: MapCache::new(0),
            rules: RuleCaches::new(&[0; 32]),
        }
    }

    pub(crate) fn caches(&self) -> Caches<'_> {
        self.rules.with_map(&self.map)
    }
}

/// The context in which the entries of one block are decided.
pub(crate) struct Ctx<'a, 's> {
    /// The ledger.
    pub chain: &'a Chain,
    /// The block's time, milliseconds since 1970.
    pub timestamp_ms: u64,
    /// The block's height.
    pub height: u64,
    /// The edition of the rules for this block ([`crate::governance::upgrade`]).
    pub edition: Edition,
    /// The leaf index that the current entry gets if it is accepted.
    pub leaf_index: u64,
    /// The position that the current entry gets among the recorded entries of the block.
    pub position: u32,
    /// Indexes, and the changes by earlier entries of this block.
    pub state: &'a mut Overlay<'s>,
    /// The tags of open rosters that this node has cached.
    pub rosters: &'a RosterTagCache,
    cache: &'a MapCache,
    map_root: Hash,
    map_changes: BTreeMap<Hash, Bytes>,
    /// Results of single reads: the same few authors sign most entries of a block.
    map_found: RefCell<BTreeMap<Hash, Option<Bytes>>>,
    purpose: Purpose,
    erasable: fn(EntryKind, Edition) -> bool,
}

/// Approvals that an entry lacks.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Awaited {
    /// Whose, in words.
    pub whose: String,
    /// The ids of the authors who can give them. Empty: every author with the role can.
    pub authors: Vec<Bytes>,
    /// The role of these authors. Unspecified: the ids name them.
    pub role: Role,
    /// The least number that is missing.
    pub count: u32,
}

/// The purpose for which an entry is decided.
#[derive(Debug)]
enum Purpose {
    /// A real block. `work` counts the cost of computing beyond reading the entry, as in
    /// [`crate::runtime::allowance`]. `tolerated` says why a later edition would reject the current entry.
    Block { work: u64, tolerated: String },
    /// A dry run before the entry is submitted. It avoids expensive work and collects missing
    /// approvals. `is_early` says that a rule has rejected it which blocks do not apply.
    DryRun {
        awaited: Vec<Awaited>,
        is_early: bool,
    },
}

impl<'a, 's> Ctx<'a, 's> {
    /// Creates the context for a block on top of `state`, whose map has this root.
    pub(crate) fn new(
        chain: &'a Chain,
        timestamp_ms: u64,
        height: u64,
        state: &'a mut Overlay<'s>,
        map_root: Hash,
        caches: Caches<'a>,
    ) -> Self {
        Self {
            chain,
            timestamp_ms,
            height,
            edition: chain.genesis.rules_version.into(),
            leaf_index: 0,
            position: 0,
            state,
            rosters: caches.rosters,
            cache: caches.map,
            map_root,
            map_changes: BTreeMap::new(),
            map_found: RefCell::default(),
            purpose: Purpose::Block {
                work: 0,
                tolerated: String::new(),
            },
            erasable: |_, _| false,
        }
    }

    /// Adds the information which kinds of bodies may be erased, which the erasure rule needs.
    pub(crate) fn with_kinds(self, erasable: fn(EntryKind, Edition) -> bool) -> Self {
        Self { erasable, ..self }
    }

    /// Whether bodies of this kind may be erased in this block.
    pub(crate) fn is_erasable(&self, kind: EntryKind) -> bool {
        (self.erasable)(kind, self.edition)
    }

    /// Turns this into a dry run, which avoids the expensive work of a block.
    pub(crate) fn into_dry_run(self) -> Self {
        let (awaited, is_early) = (Vec::new(), false);
        Self {
            purpose: Purpose::DryRun { awaited, is_early },
            ..self
        }
    }

    /// Whether this is a dry run.
    pub(crate) fn is_dry_run(&self) -> bool {
        matches!(self.purpose, Purpose::DryRun { .. })
    }

    /// Enforces the result of a rule that `feature` introduced. In an earlier edition, a dry run enforces it
    /// too, so that commands and nodes refuse the entry. A block has to accept it, and only notes why.
    pub(crate) fn enforce_since(
        &mut self,
        feature: Feature,
        decided: Result<(), RuleError>,
    ) -> Result<(), RuleError> {
        let Err(RuleError::Rejected(rejection)) = &decided else {
            return decided;
        };
        match &mut self.purpose {
            _ if feature.is_in(self.edition) => {}
            Purpose::DryRun { is_early, .. } => *is_early = true,
            Purpose::Block { tolerated, .. } => {
                tolerated.clone_from(&rejection.detail);
                return Ok(());
            }
        }
        decided
    }

    /// In a block that lacks `feature`, notes why the entry would not have this effect with it. Unlike
    /// [`Ctx::enforce_since`], it lets nodes admit the entry, so that released commands keep working.
    pub(crate) fn note_before(&mut self, feature: Feature, why: &str) {
        if let Purpose::Block { tolerated, .. } = &mut self.purpose
            && !feature.is_in(self.edition)
        {
            why.clone_into(tolerated);
        }
    }

    /// Why a later edition would reject an entry since the last call. Empty if it would not.
    pub(crate) fn take_tolerated(&mut self) -> String {
        match &mut self.purpose {
            Purpose::Block { tolerated, .. } => mem::take(tolerated),
            Purpose::DryRun { .. } => String::new(),
        }
    }

    /// Whether this dry run ended at a rule that blocks do not apply.
    pub(crate) fn is_rejected_early(&self) -> bool {
        matches!(self.purpose, Purpose::DryRun { is_early: true, .. })
    }

    /// Reports that an approval is missing. A block leaves the entry out.
    pub(crate) fn report_missing_approval(&mut self, approval: Awaited) -> Decided {
        match &mut self.purpose {
            Purpose::Block { .. } => Err(Rejection::new(
                RejectReason::ApprovalMissing,
                approval.whose,
            )),
            Purpose::DryRun { awaited, .. } => {
                awaited.push(approval);
                Ok(())
            }
        }
    }

    /// The approvals that a dry run found missing.
    pub(crate) fn awaited(self) -> Vec<Awaited> {
        match self.purpose {
            Purpose::DryRun { awaited, .. } => awaited,
            Purpose::Block { .. } => Vec::new(),
        }
    }

    /// Counts work of this cost. A rule calls this before the work, after all cheaper checks and
    /// the approvals.
    pub(crate) fn charge_work(&mut self, weight: u64) -> Result<(), RuleError> {
        match &mut self.purpose {
            Purpose::Block { work, .. } => {
                *work += weight;
                Ok(())
            }
            Purpose::DryRun { .. } => Err(RuleError::DryRunEnds),
        }
    }

    /// Like [`Ctx::charge_work`], for work that is cheap enough for a dry run.
    pub(crate) fn charge_light_work(&mut self, weight: u64) {
        if let Purpose::Block { work, .. } = &mut self.purpose {
            *work += weight;
        }
    }

    /// The cost of the work since the last call.
    pub(crate) fn take_work(&mut self) -> u64 {
        match &mut self.purpose {
            Purpose::Block { work, .. } => mem::take(work),
            Purpose::DryRun { .. } => 0,
        }
    }

    /// The map's value under `namespace` and `raw`.
    pub(crate) fn map_get(&self, namespace: &str, raw: &[u8]) -> Result<Option<Bytes>, StateError> {
        let key = map::map_key(namespace, raw);
        if let Some(value) = self.map_changes.get(&key) {
            return Ok(Some(value.clone()));
        }
        if let Some(found) = self.map_found.borrow().get(&key) {
            return Ok(found.clone());
        }
        // The cached pages also tell that a key is absent, for which the disk would search many tables.
        let mut found = self.cache.get_many(self.state, &self.map_root, &[key])?;
        let found = found.pop().flatten();
        self.map_found.borrow_mut().insert(key, found.clone());
        Ok(found)
    }

    /// The map's values of many keys, each made with [`map::map_key`], in one read and in their
    /// order.
    pub(crate) fn map_get_many(&self, keys: &[Hash]) -> Result<Vec<Option<Bytes>>, StateError> {
        let mut found = self.cache.get_many(self.state, &self.map_root, keys)?;
        if !self.map_changes.is_empty() {
            for (key, slot) in keys.iter().zip(&mut found) {
                if let Some(value) = self.map_changes.get(key) {
                    *slot = Some(value.clone());
                }
            }
        }
        Ok(found)
    }

    /// The map's message under `namespace` and `raw`.
    pub(crate) fn map_message<M: Message + Default>(
        &self,
        namespace: &str,
        raw: &[u8],
    ) -> Result<Option<M>, StateError> {
        let value = self.map_get(namespace, raw)?;
        value
            .map(|value| map::decode(value, namespace, raw))
            .transpose()
    }

    /// Sets the map's value under `namespace` and `raw`. Values must not be empty, because an empty
    /// value in a proof means absence.
    pub(crate) fn map_put(&mut self, namespace: &str, raw: &[u8], value: Bytes) {
        assert!(!value.is_empty(), "a rule wrote an empty value");
        self.map_changes.insert(map::map_key(namespace, raw), value);
    }

    /// Frees memory for a rule that is about to change the values of these keys.
    pub(crate) fn make_room<'k>(&self, keys: impl ExactSizeIterator<Item = &'k Hash>) {
        self.cache.make_room(keys);
    }

    /// Sets the map's values of many keys, each made with [`map::map_key`].
    pub(crate) fn map_put_many(&mut self, changes: Vec<(Hash, Bytes)>) {
        let valid = changes.iter().all(|(_, value)| !value.is_empty());
        assert!(valid, "a rule wrote an empty value");
        put_all(&mut self.map_changes, changes);
    }

    /// The changes that the block makes in the map.
    pub(crate) fn into_map_changes(self) -> BTreeMap<Hash, Bytes> {
        self.map_changes
    }
}
