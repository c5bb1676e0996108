//! A ledger in memory, recorded one block after the other.
//!
//! With a fixed genesis, the same steps always produce the same bytes.

use std::sync::atomic::{AtomicU32, Ordering};

use bytes::Bytes;
use cairn_client::system::now_ms;
use cairn_ledger::chain::{Chain, NEWEST_RULES};
use cairn_ledger::data::checkpoint::cosign;
use cairn_ledger::data::state::MemoryState;
use cairn_ledger::data::{admission, map, records};
use cairn_ledger::encoding::canonical;
use cairn_ledger::engine::apply::{self, Applied, Place};
use cairn_ledger::entry::{Draft, compose};
use cairn_ledger::governance::members;
use cairn_ledger::hash::Hash;
use cairn_proto::v1::{self, EntryKind, EntryState};
use ed25519_dalek::SigningKey;
use prost::Message;

use super::genesis::{
    AUTHORITY, CREATED_MS, FORMER_AUTHORITY, MEMBERS, OFFICES, chain, key, public,
};

/// How long an entry may wait for its block.
const LIFETIME_MS: u64 = 60_000;

/// The ledger; each of its blocks is a checkpoint, cosigned by all members.
#[derive(Clone)]
pub struct Ledger {
    pub chain: Chain,
    pub state: MemoryState,
    /// The leader's clock, which moves only with blocks, or when a test sets it.
    pub now: u64,
    /// By height.
    pub checkpoints: Vec<v1::Checkpoint>,
    /// What nodes keep against members.
    pub equivocations: Vec<v1::Equivocation>,
    /// The kind whose drafts are restricted.
    pub restricted: Option<EntryKind>,
    nonce: u64,
    /// The keys of the members.
    cosigners: Vec<u8>,
    pub last: Applied,
}

impl Ledger {
    /// With a fixed genesis from 2023, in the first edition of the rules.
    pub fn new() -> Ledger {
        Ledger::in_edition(1)
    }

    /// With this edition of the rules from the start.
    pub fn in_edition(rules_version: u32) -> Ledger {
        Ledger::of(chain("a test", rules_version, CREATED_MS))
    }

    /// Created now, with the newest rules, for commands that go by this machine's clock. Each one
    /// has another chain id.
    pub fn current() -> Ledger {
        static CREATED: AtomicU32 = AtomicU32::new(0);
        let name = format!("test {}", CREATED.fetch_add(1, Ordering::Relaxed));
        Ledger::of(chain(&name, NEWEST_RULES, now_ms()))
    }

    /// The same offices and mandates as this new ledger, as institutions get them: the genesis has only the
    /// members, all others are registered afterwards, and the authority has changed its key.
    pub fn set_up(self) -> Ledger {
        let mut genesis = self.chain.genesis.clone();
        let (mandates, offices) = (std::mem::take(&mut genesis.mandates), OFFICES.map(public));
        let later = genesis
            .authors
            .extract_if(.., |it| !offices.contains(&it.public_key));
        let later: Vec<v1::Author> = later.collect();
        let mut ledger = Ledger::of(Chain::from_bytes(&canonical::encode(&genesis)).unwrap());
        let id = public(FORMER_AUTHORITY);
        for mut author in later {
            if author.public_key == public(AUTHORITY) {
                author.public_key = id.clone();
            }
            ledger.submit(
                EntryKind::AuthorRegister,
                &OFFICES,
                &author.public_key,
                &author,
            );
        }
        for mandate in mandates {
            let authority = id.clone();
            ledger.submit(
                EntryKind::MandateGrant,
                &OFFICES[..2],
                &id,
                &v1::Mandate {
                    authority,
                    ..mandate
                },
            );
        }
        let rekey = v1::AuthorRekey {
            author: id.clone(),
            public_key: public(AUTHORITY),
        };
        ledger.submit(EntryKind::AuthorRekey, &OFFICES, &id, &rekey);
        ledger
    }

    /// With only the genesis block of this chain.
    pub fn of(chain: Chain) -> Ledger {
        let last = apply::genesis_block(&chain).unwrap();
        let mut state = MemoryState::default();
        state.commit(last.writes.clone());
        let mut ledger = Ledger {
            now: chain.genesis.created_at_ms,
            chain,
            state,
            checkpoints: Vec::new(),
            equivocations: Vec::new(),
            restricted: None,
            nonce: 0,
            cosigners: MEMBERS.to_vec(),
            last,
        };
        ledger.certify();
        ledger
    }

    /// An entry that nobody has signed yet.
    pub fn draft(&mut self, kind: EntryKind, subject: &[u8], body: &impl Message) -> Draft {
        self.nonce += 1;
        let mut nonce = [0; 16];
        nonce[8..].copy_from_slice(&self.nonce.to_be_bytes());
        Draft {
            kind,
            visibility: match self.restricted == Some(kind) {
                true => v1::Visibility::Restricted,
                false => v1::Visibility::Public,
            },
            subject: Bytes::copy_from_slice(subject),
            nonce,
            not_after_ms: self.now + LIFETIME_MS,
            body: canonical::encode(body),
            values: Vec::new(),
        }
    }

    /// By the first of the signers, approved by the others.
    pub fn sign(&self, draft: Draft, signers: &[u8]) -> v1::SignedEntry {
        let keys: Vec<SigningKey> = signers.iter().map(|n| key(*n)).collect();
        let approvers: Vec<&SigningKey> = keys[1..].iter().collect();
        compose(&self.chain.id, draft, &keys[0], &approvers)
    }

    /// Adds a block, 10 ms after the one before. Entries that it leaves out have no outcome.
    pub fn block(&mut self, entries: Vec<v1::SignedEntry>) -> Vec<v1::Outcome> {
        self.block_at(self.now + 10, entries)
    }

    /// Adds an empty block that is certified at this time.
    pub fn advance_to(&mut self, certified_ms: u64) {
        self.block_at(certified_ms - 1, Vec::new());
    }

    /// Adds a block at this time, unless the leader's clock is already past it.
    pub fn block_at(&mut self, at_ms: u64, entries: Vec<v1::SignedEntry>) -> Vec<v1::Outcome> {
        self.now = self.now.max(at_ms);
        let proposal = v1::Proposal {
            timestamp_ms: self.now,
            checkpoint: true,
            certificate: self.checkpoints.last().cloned(),
            entries,
            ..v1::Proposal::default()
        };
        self.last = apply::replay(&self.chain, &self.state, &proposal, Place::default()).unwrap();
        self.state.commit(self.last.writes.clone());
        self.certify();
        self.last.outcomes.clone()
    }

    /// Records an entry in a block of its own, and returns its leaf index.
    pub fn record(&mut self, entry: v1::SignedEntry) -> u64 {
        let [outcome] = &self.block(vec![entry])[..] else {
            panic!("the block left the entry out");
        };
        let reason = outcome.rejected();
        assert_eq!(reason, v1::RejectReason::Unspecified, "{outcome:?}");
        outcome.leaf_index
    }

    /// Signs and records a public entry, and returns it with its leaf index.
    pub fn submit(
        &mut self,
        kind: EntryKind,
        signers: &[u8],
        subject: &[u8],
        body: &impl Message,
    ) -> (u64, v1::SignedEntry) {
        let draft = self.draft(kind, subject, body);
        let entry = self.sign(draft, signers);
        (self.record(entry.clone()), entry)
    }

    /// Records a change of members, and the first block that the new ones certify.
    pub fn change_members(&mut self, edit: impl FnOnce(&mut v1::MemberSet)) {
        let mut next = members::newest(&self.state).unwrap().unwrap();
        next.epoch += 1;
        edit(&mut next);
        let next_members = Some(next);
        let body = v1::MembershipChange { next_members };
        let draft = self.draft(EntryKind::MembershipChange, &[], &body);
        self.record_change(self.sign(draft, &OFFICES));
    }

    /// The same for a change that is signed already.
    pub fn record_change(&mut self, change: v1::SignedEntry) {
        self.record(change);
        let next = members::newest(&self.state).unwrap().unwrap();
        let cosigns = |n: &u8| next.members.iter().any(|it| it.cosign_key == public(*n));
        self.cosigners = (0..=u8::MAX).filter(cosigns).collect();
        self.block(Vec::new());
    }

    /// Renews the newest certificate, as members do on an idle ledger.
    pub fn renew(&mut self) {
        let at_ms = now_ms().max(self.certified_ms()) + 1;
        *self.checkpoints.last_mut().unwrap() = self.certificate(&self.cosigners, at_ms);
    }

    fn certify(&mut self) {
        let checkpoint = self.certificate(&self.cosigners, self.certified_ms());
        self.checkpoints.push(checkpoint);
    }

    /// When the members cosign the newest block.
    pub fn certified_ms(&self) -> u64 {
        self.header().timestamp_ms + 1
    }

    /// A copy whose newest block is cosigned by these members at this time instead.
    pub fn cosigned(&self, members: &[u8], at_ms: u64) -> Ledger {
        let mut copy = self.clone();
        *copy.checkpoints.last_mut().unwrap() = self.certificate(members, at_ms);
        copy
    }

    fn certificate(&self, members: &[u8], at_ms: u64) -> v1::Checkpoint {
        let sign = |n: &u8| cosign(&key(*n), &self.chain.id, &self.last.header_hash, at_ms);
        let mut cosignatures: Vec<_> = members.iter().map(sign).collect();
        cosignatures.sort_by(|a, b| a.public_key.cmp(&b.public_key));
        v1::Checkpoint {
            header: self.last.header_bytes.clone(),
            cosignatures,
        }
    }

    /// The newest header.
    pub fn header(&self) -> &v1::Header {
        &self.last.header
    }

    /// The newest certificate.
    pub fn checkpoint(&self) -> v1::Checkpoint {
        self.checkpoints.last().cloned().unwrap()
    }

    /// The changes of members that lead to the newest certificate.
    pub fn epoch_changes(&self) -> Vec<v1::EpochChange> {
        members::changes_up_to(&self.state, self.header().epoch).unwrap()
    }

    /// What the map holds under a key, certified.
    pub fn map_receipt(&self, namespace: &str, key: &[u8]) -> v1::MapReceipt {
        let root = Hash::from_slice(&self.header().map_root).unwrap();
        let proof = map::prove(&self.state, &root, &map::map_key(namespace, key)).unwrap();
        v1::MapReceipt {
            namespace: namespace.to_owned(),
            key: Bytes::copy_from_slice(key),
            proof: Some(proof),
            checkpoint: Some(self.checkpoint()),
            epoch_changes: self.epoch_changes(),
        }
    }

    /// The receipt of a leaf, under the certificate of its block.
    pub fn receipt(&self, leaf: u64) -> v1::Receipt {
        let (entry, height) = records::read_signed(&self.state, leaf).unwrap().unwrap();
        let checkpoint = self.checkpoints[usize::try_from(height).unwrap()].clone();
        let header: v1::Header = canonical::decode(&checkpoint.header).unwrap();
        v1::Receipt {
            envelope: entry.envelope,
            signatures: entry.signatures,
            inclusion: Some(records::prove_entry(&self.state, leaf, header.tree_size).unwrap()),
            checkpoint: Some(checkpoint),
            epoch_changes: members::changes_up_to(&self.state, header.epoch).unwrap(),
        }
    }

    /// The envelopes of all accepted entries, in order.
    pub fn envelopes(&self) -> Vec<Bytes> {
        let leaves = 0..self.header().tree_size;
        leaves.map(|leaf| self.receipt(leaf).envelope).collect()
    }

    pub fn status(&self, id: &Hash) -> v1::EntryStatus {
        let mut status = v1::EntryStatus {
            entry_id: id.to_bytes(),
            state: EntryState::Unknown.into(),
            ..Default::default()
        };
        if let Some(outcome) = records::entry_outcome(&self.state, id).unwrap() {
            status.set_state(match outcome.rejected {
                0 => EntryState::Certified,
                _ => EntryState::Rejected,
            });
            status.height = outcome.height;
            status.reason = outcome.rejected;
            status.leaf_index = outcome.leaf_index;
        }
        status
    }

    /// What the rules would decide about an entry at this time.
    pub fn dry_run(&self, entry: v1::SignedEntry, at_ms: u64) -> v1::CheckEntryResponse {
        let entry = admission::admit(&self.chain, entry).unwrap();
        apply::dry_run(&self.chain, &self.state, &entry, at_ms)
            .unwrap()
            .into()
    }
}

impl Ledger {
    /// Records unrelated documents of the last office, ten in each block, without moving the time.
    pub fn grow(&mut self, blocks: u64) {
        for _ in 0..blocks {
            let first = self.header().tree_size;
            let documents = (first..first + 10).map(|number| {
                let hash = cairn_ledger::hash::plain(&number.to_be_bytes()).to_bytes();
                let body = v1::Evidence {
                    hash,
                    ..Default::default()
                };
                let draft = self.draft(EntryKind::Evidence, &body.hash, &body);
                self.sign(draft, &OFFICES[3..])
            });
            let documents = documents.collect();
            self.block_at(self.now, documents);
            assert_eq!(self.header().tree_size, first + 10);
        }
    }
}
