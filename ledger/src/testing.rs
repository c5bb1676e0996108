//! A ledger for tests: four institutions, authors of each role, two mandates, blocks in memory.
//!
//! Keys come from fixed bytes, nonces from a counter: a test that fails fails again.
#![allow(clippy::unwrap_used)]

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::Bytes;
use cairn_proto::schema::Described;
use cairn_proto::v1::{self, CodeStatus, EntryKind, RejectReason, Role, Visibility};
use ed25519_dalek::SigningKey;
use prost::Message;

use crate::apps::evidence;
use crate::apps::lottery::{RosterTagCache, beacon};
use crate::chain::Chain;
use crate::crypto::bls::SeedSecret;
use crate::data::map::{self, MapCache};
use crate::data::records::{self, Bodies};
use crate::data::state::{MemoryState, StateError, StateRead};
use crate::data::{checkpoint, keyspace};
use crate::encoding::canonical;
use crate::engine::apply::{self, Applied, ApplyError, Caches, Place, Proposal, Rejection};
use crate::entry::{self, Draft};
use crate::governance::members;
use crate::hash::{self, Hash};
use crate::runtime::allowance;
use crate::verify::foreign::indexes;

// Authors, by the byte that their keys are made of.
pub(crate) const ORGANISER: u8 = 1;
pub(crate) const NOTARY: u8 = 2;
pub(crate) const REGISTRAR: u8 = 3;
pub(crate) const INSTITUTE: u8 = 4;
pub(crate) const AUTHORITY: u8 = 5;
pub(crate) const OTHER_AUTHORITY: u8 = 6;
pub(crate) const HEALTH: u8 = 7;
pub(crate) const OTHER_HEALTH: u8 = 8;
pub(crate) const GOVERNMENT: u8 = 9;
/// Registered nowhere.
pub(crate) const STRANGER: u8 = 99;
/// Members, in the order of the set.
pub(crate) const MEMBERS: [u8; 4] = [101, 102, 103, 104];

/// Their offices, under [`with_offices`].
pub(crate) const OFFICES: [u8; 4] = [111, 112, 113, 114];

pub(crate) const START: u64 = 1_700_000_000_000;
/// How long the entries of [`Ledger::draft`] may wait.
pub(crate) const ENTRY_TTL: u64 = 60_000;
pub(crate) const LIFETIME: u64 = 3_600_000;
pub(crate) const MAX_BLOCK_ENTRIES: u32 = 16;
pub(crate) const CHECKPOINT_EVERY_BLOCKS: u32 = 8;
pub(crate) const CHECKPOINT_EVERY_MS: u64 = 1_000;
pub(crate) const MAX_ENTRY_BYTES: u32 = 1 << 18;
/// Where Raft's log has each proposal of [`Ledger::apply`].
pub(crate) const PLACE: Place = Place { term: 1, index: 1 };
/// So few that parts overflow.
const WARM_BYTES: usize = 1 << 20;

/// [`AUTHORITY`] orders here for a time, with the approval of a health office.
pub(crate) const REGION: &str = "440100";
/// [`AUTHORITY`] and [`OTHER_AUTHORITY`] order here, alone and without limit.
pub(crate) const FREE_REGION: &str = "440300";
pub(crate) const MAX_DURATION: u64 = 100_000;

pub(crate) fn key(n: u8) -> SigningKey {
    SigningKey::from_bytes(&[n; 32])
}

pub(crate) fn public(n: u8) -> Bytes {
    Bytes::copy_from_slice(key(n).verifying_key().as_bytes())
}

pub(crate) fn genesis() -> v1::Genesis {
    let member = |(n, role): (u8, Role)| v1::Member {
        raft_id: u64::from(n),
        institution: format!("institution {n}"),
        role: role as i32,
        cosign_key: public(n),
        peer_id: vec![n; 38].into(),
        ..Default::default()
    };
    let author = |(n, role): (u8, Role)| v1::Author {
        public_key: public(n),
        name: format!("author {n}"),
        role: role as i32,
        ..Default::default()
    };
    let free = |authority| v1::Mandate {
        authority: public(authority),
        region: FREE_REGION.to_owned(),
        reasons: vec!["contact".to_owned()],
        statuses: vec![1, 2, 3],
        max_duration_ms: 0,
        approver_role: 0,
    };
    let approved = v1::Mandate {
        region: REGION.to_owned(),
        reasons: vec!["contact".to_owned(), "travel".to_owned()],
        statuses: vec![CodeStatus::Green as i32, CodeStatus::Yellow as i32],
        max_duration_ms: MAX_DURATION,
        approver_role: Role::Health as i32,
        ..free(AUTHORITY)
    };
    let mut mandates = vec![approved, free(AUTHORITY), free(OTHER_AUTHORITY)];
    mandates.sort_by(|a, b| (&a.authority, &a.region).cmp(&(&b.authority, &b.region)));
    let roles = [
        Role::Notary,
        Role::Government,
        Role::Government,
        Role::Institute,
    ];
    let mut authors: Vec<v1::Author> = [
        (ORGANISER, Role::Organiser),
        (NOTARY, Role::Notary),
        (REGISTRAR, Role::Registrar),
        (INSTITUTE, Role::Institute),
        (AUTHORITY, Role::Authority),
        (OTHER_AUTHORITY, Role::Authority),
        (HEALTH, Role::Health),
        (OTHER_HEALTH, Role::Health),
        (GOVERNMENT, Role::Government),
    ]
    .map(author)
    .into();
    authors.sort_by(|a, b| a.public_key.cmp(&b.public_key));
    let mut granters = vec![public(NOTARY), public(GOVERNMENT), public(INSTITUTE)];
    granters.sort();
    v1::Genesis {
        name: "test".to_owned(),
        created_at_ms: START,
        rules_version: 1,
        members: Some(v1::MemberSet {
            epoch: 0,
            members: MEMBERS.into_iter().zip(roles).map(member).collect(),
            policy: Some(v1::QuorumPolicy {
                threshold: 3,
                min_roles: 2,
                detect_only: false,
            }),
        }),
        limits: Some(v1::Limits {
            max_entry_bytes: MAX_ENTRY_BYTES,
            max_block_entries: MAX_BLOCK_ENTRIES,
            max_block_bytes: 8 << 20,
            max_entry_lifetime_ms: LIFETIME,
            checkpoint_every_blocks: CHECKPOINT_EVERY_BLOCKS,
            checkpoint_every_ms: CHECKPOINT_EVERY_MS,
        }),
        authors,
        mandates,
        mandate_policy: Some(v1::MandatePolicy {
            granters,
            required: 2,
        }),
        beacons: beacon::public().into(),
    }
}

/// A beacon that the tests run, with the seed key of this number: a round every 3 s since 2020.
pub(crate) fn private_beacon(n: u8) -> v1::BeaconChain {
    let secret = SeedSecret::from_key_material(&[n; 32]).unwrap();
    v1::BeaconChain {
        public_key: secret.public_key().to_vec().into(),
        genesis_time_s: 1_600_000_000,
        period_s: 3,
        id: format!("beacon-{n}"),
        private: true,
        ..Default::default()
    }
}

/// A chain in which each member has a governance key, so that members can change.
pub(crate) fn with_offices() -> Chain {
    let mut genesis = genesis();
    let set = genesis.members.as_mut().unwrap();
    for (member, n) in set.members.iter_mut().zip(OFFICES) {
        member.office_key = public(n);
        genesis.authors.push(v1::Author {
            public_key: public(n),
            name: member.institution.clone(),
            role: member.role,
            ..Default::default()
        });
    }
    let authors = &mut genesis.authors;
    authors.sort_by(|a, b| a.public_key.cmp(&b.public_key));
    Chain::from_bytes(&canonical::encode(&genesis)).unwrap()
}

pub(crate) fn chain() -> Chain {
    Chain::from_bytes(&canonical::encode(&genesis())).unwrap()
}

/// A state that notes the kind of each key that is read, and can fail after a number of reads.
pub(crate) struct Watched<'a> {
    state: &'a MemoryState,
    pub reads: RefCell<Vec<u8>>,
    most: usize,
}

impl<'a> Watched<'a> {
    pub(crate) fn new(state: &'a MemoryState) -> Self {
        Self::failing_after(usize::MAX, state)
    }

    pub(crate) fn failing_after(most: usize, state: &'a MemoryState) -> Self {
        let reads = RefCell::default();
        Self { state, reads, most }
    }

    fn note(&self, key: &[u8]) -> Result<(), StateError> {
        let mut reads = self.reads.borrow_mut();
        if reads.len() == self.most {
            return Err(StateError::Io("planted".to_owned()));
        }
        reads.push(key[0]);
        Ok(())
    }
}

impl StateRead for Watched<'_> {
    fn get(&self, key: &[u8]) -> Result<Option<Bytes>, StateError> {
        self.note(key)?;
        self.state.get(key)
    }

    fn scan(
        &self,
        prefix: &[u8],
        from: &[u8],
        limit: usize,
    ) -> Result<Vec<(Bytes, Bytes)>, StateError> {
        self.note(prefix)?;
        self.state.scan(prefix, from, limit)
    }
}

/// A ledger whose blocks come 10 ms apart.
#[derive(Debug, Clone)]
pub struct Ledger {
    pub chain: Chain,
    pub state: MemoryState,
    /// As on a node, the next block does not read from the state what this one has cached.
    pub cache: Arc<MapCache>,
    pub rosters: Arc<RosterTagCache>,
    pub now: u64,
    nonce: Cell<u64>,
}

impl Ledger {
    /// With its genesis block.
    pub(crate) fn new() -> Self {
        Self::of(chain())
    }

    /// A ledger of this chain, with its genesis block.
    pub(crate) fn of(chain: Chain) -> Self {
        let mut ledger = Self {
            now: chain.genesis.created_at_ms,
            state: MemoryState::default(),
            cache: Arc::new(MapCache::new(WARM_BYTES)),
            rosters: Arc::new(RosterTagCache::new(&[5; 32])),
            nonce: Cell::new(0),
            chain,
        };
        ledger.commit(apply::genesis_block(&ledger.chain).unwrap());
        ledger
    }

    /// An entry that could be recorded, with a nonce of its own.
    pub(crate) fn draft(&self, kind: EntryKind, subject: &[u8], body: &impl Message) -> Draft {
        self.nonce.set(self.nonce.get() + 1);
        let mut nonce = [0; 16];
        nonce[..8].copy_from_slice(&self.nonce.get().to_be_bytes());
        Draft {
            kind,
            visibility: Visibility::Public,
            subject: Bytes::copy_from_slice(subject),
            nonce,
            not_after_ms: self.now + ENTRY_TTL,
            body: canonical::encode(body),
            values: Vec::new(),
        }
    }

    pub(crate) fn compose(&self, draft: Draft, author: u8, approvers: &[u8]) -> v1::SignedEntry {
        let approvers: Vec<SigningKey> = approvers.iter().map(|n| key(*n)).collect();
        let approvers: Vec<&SigningKey> = approvers.iter().collect();
        entry::compose(&self.chain.id, draft, &key(author), &approvers)
    }

    /// Evidence of the document `n`, not signed yet.
    pub(crate) fn evidence_draft(&self, n: u64) -> Draft {
        let hash = document(n);
        let body = v1::Evidence {
            hash: hash.to_bytes(),
            media_type: "application/pdf".to_owned(),
            title: format!("document {n}"),
            custodian: String::new(),
        };
        self.draft(EntryKind::Evidence, hash.as_bytes(), &body)
    }

    /// Evidence of the document `n`.
    pub(crate) fn evidence(&self, n: u64) -> v1::SignedEntry {
        self.compose(self.evidence_draft(n), NOTARY, &[])
    }

    /// What a leader would propose next.
    pub(crate) fn proposal(&self, entries: Vec<v1::SignedEntry>) -> v1::Proposal {
        v1::Proposal {
            timestamp_ms: self.now + 10,
            checkpoint: false,
            certificate: None,
            entries,
            ..v1::Proposal::default()
        }
    }

    pub(crate) fn caches(&self) -> Caches<'_> {
        Caches {
            map: &self.cache,
            rosters: &self.rosters,
        }
    }

    /// The next block, not committed.
    pub(crate) fn apply(&self, proposal: &v1::Proposal) -> Result<Applied, ApplyError> {
        let proposal = Proposal::of(&self.chain, proposal.clone());
        apply::apply(&self.chain, &self.state, self.caches(), &proposal, PLACE)
    }

    pub(crate) fn commit(&mut self, applied: Applied) {
        self.now = applied.header.timestamp_ms;
        self.state.commit(applied.writes);
    }

    /// Applies and commits.
    pub(crate) fn run(&mut self, proposal: &v1::Proposal) -> Applied {
        let applied = self.apply(proposal).unwrap();
        self.commit(applied.clone());
        applied
    }

    /// The next block, of these entries.
    pub(crate) fn block(&mut self, entries: Vec<v1::SignedEntry>) -> Applied {
        self.run(&self.proposal(entries))
    }

    /// A block of one entry: its leaf, or why it was rejected. A rejection writes nothing of what the
    /// entry is about.
    pub(crate) fn submit(&mut self, entry: v1::SignedEntry) -> Result<u64, RejectReason> {
        let envelope = v1::Envelope::decode(&entry.envelope[..]).unwrap();
        let applied = self.block(vec![entry]);
        let [outcome] = &applied.outcomes[..] else {
            panic!("{} outcomes", applied.outcomes.len());
        };
        if outcome.rejected == 0 {
            return Ok(outcome.leaf_index);
        }
        let entry = [keyspace::BODY, keyspace::ENTRY, keyspace::OUTCOME];
        let written = written(&applied, &envelope.author);
        assert!(
            written.iter().all(|record| entry.contains(record)),
            "{written:?}"
        );
        Err(outcome.rejected())
    }

    /// Checks that a node which repairs its state gets exactly these records, from the essential ones.
    pub(crate) fn assert_completed(&self) {
        let completed = completed(&self.chain, self.state.pairs().clone()).unwrap();
        assert_eq!(completed.pairs(), self.state.pairs());
    }

    pub(crate) fn tip(&self) -> records::Tip {
        records::tip(&self.state).unwrap().unwrap()
    }

    /// Asserts the hash of the newest header, which covers all earlier blocks. If it changes although the
    /// test's entries are the same, a rule has changed, and that needs a new edition.
    #[track_caller]
    pub(crate) fn assert_pinned(&self, hash: &str) {
        assert_eq!(self.tip().header_hash.to_string(), hash);
    }

    pub(crate) fn map<M: Message + Default + Described>(
        &self,
        namespace: &str,
        raw: &[u8],
    ) -> Option<M> {
        let value = map::get(&self.state, &map::map_key(namespace, raw)).unwrap();
        value.map(|value| canonical::decode(&value).unwrap())
    }

    /// A block that is a checkpoint, cosigned by these members (by their place in the set).
    pub(crate) fn checkpoint(&mut self, signers: &[usize]) -> v1::Checkpoint {
        let mut proposal = self.proposal(vec![]);
        proposal.checkpoint = true;
        let header = self.run(&proposal).header_bytes;
        self.certificate(header, signers)
    }

    /// A header cosigned by these members, each a millisecond after the one before.
    pub(crate) fn certificate(&self, header: Bytes, signers: &[usize]) -> v1::Checkpoint {
        let at = |index: &usize| (MEMBERS[*index], self.now + 1 + *index as u64);
        certificate(&self.chain.id, header, signers.iter().map(at))
    }

    pub(crate) fn receipt(&self, leaf_index: u64, checkpoint: v1::Checkpoint) -> v1::Receipt {
        let header = v1::Header::decode(&checkpoint.header[..]).unwrap();
        let size = header.tree_size;
        let inclusion = records::prove_entry(&self.state, leaf_index, size).unwrap();
        let entry = records::signed_entry(&self.state, leaf_index, Bodies::None)
            .unwrap()
            .unwrap();
        v1::Receipt {
            envelope: entry.envelope,
            signatures: entry.signatures,
            inclusion: Some(inclusion),
            checkpoint: Some(checkpoint),
            epoch_changes: members::changes_up_to(&self.state, header.epoch).unwrap(),
        }
    }

    pub(crate) fn map_receipt(
        &self,
        namespace: &str,
        raw: &[u8],
        checkpoint: v1::Checkpoint,
    ) -> v1::MapReceipt {
        let header = v1::Header::decode(&checkpoint.header[..]).unwrap();
        let root = Hash::from_slice(&header.map_root).unwrap();
        let proof = map::prove(&self.state, &root, &map::map_key(namespace, raw)).unwrap();
        v1::MapReceipt {
            namespace: namespace.to_owned(),
            key: Bytes::copy_from_slice(raw),
            proof: Some(proof),
            checkpoint: Some(checkpoint),
            epoch_changes: members::changes_up_to(&self.state, header.epoch).unwrap(),
        }
    }
}

/// The keyspace that a block wrote to for its entries, beside the count of what `author` had recorded.
pub(crate) fn written(applied: &Applied, author: &[u8]) -> Vec<u8> {
    let key = map::map_key(allowance::NAMESPACE, author);
    let counted = keyspace::key(keyspace::MAP_VALUE, &[key.as_bytes()]);
    let keys = applied.writes.iter().map(|(key, _)| key);
    let mut keyspace: Vec<u8> = keys
        .filter(|key| **key != counted)
        .map(|key| key[0])
        .collect();
    // Those of every block, and of every change of the map.
    keyspace
        .retain(|record| ![keyspace::BLOCK, keyspace::TIP, keyspace::MAP_PAGE].contains(record));
    keyspace.dedup();
    keyspace
}

/// Why an entry was rejected. Whoever filled in a form wrongly is told the field.
#[track_caller]
pub(crate) fn reason(rejection: Rejection) -> RejectReason {
    let named =
        rejection.reason != RejectReason::FieldOutOfRange || rejection.detail.contains(": ");
    assert!(named, "{rejection:?}");
    rejection.reason
}

/// The hash of the document `n`.
pub(crate) fn document(n: u64) -> Hash {
    hash::plain(&n.to_be_bytes())
}

/// Whether the document `n` is on the ledger.
pub(crate) fn has_document(ledger: &Ledger, n: u64) -> bool {
    let state = ledger.map::<v1::EvidenceState>(evidence::NAMESPACE, document(n).as_bytes());
    state.is_some()
}

pub(crate) fn id(entry: &v1::SignedEntry) -> Hash {
    hash::plain(&entry.envelope)
}

/// A header cosigned by these keys at these times, in the order that a certificate asks for.
pub(crate) fn certificate(
    chain_id: &Hash,
    header: Bytes,
    signers: impl IntoIterator<Item = (u8, u64)>,
) -> v1::Checkpoint {
    let hash = checkpoint::header_hash(&header);
    let cosign = |(n, at)| checkpoint::cosign(&key(n), chain_id, &hash, at);
    let mut cosignatures: Vec<_> = signers.into_iter().map(cosign).collect();
    cosignatures.sort_by(|a, b| a.public_key.cmp(&b.public_key));
    v1::Checkpoint {
        header,
        cosignatures,
    }
}

/// What [`indexes::complete`] makes of the essential ones of these records.
pub(crate) fn completed(
    chain: &Chain,
    records: BTreeMap<Vec<u8>, Bytes>,
) -> Result<MemoryState, StateError> {
    struct Growing(RefCell<MemoryState>);
    impl StateRead for Growing {
        fn get(&self, key: &[u8]) -> Result<Option<Bytes>, StateError> {
            self.0.borrow().get(key)
        }

        fn scan(
            &self,
            prefix: &[u8],
            from: &[u8],
            limit: usize,
        ) -> Result<Vec<(Bytes, Bytes)>, StateError> {
            self.0.borrow().scan(prefix, from, limit)
        }
    }
    let state = Growing(RefCell::default());
    let store = |writes| {
        state.0.borrow_mut().commit(writes);
        Ok(())
    };
    store(
        records
            .into_iter()
            .filter(|(key, _)| indexes::is_essential(key))
            .collect(),
    )?;
    indexes::complete(chain, &state, &store)?;
    Ok(state.0.into_inner())
}
