//! A ledger with fixed keys and times, recorded in memory one block after the other.
//!
//! The same steps always produce the same bytes.

use bytes::Bytes;
use cairn_ledger::apply::{self, Applied, Place};
use cairn_ledger::bls::{self, SeedSecret};
use cairn_ledger::canonical;
use cairn_ledger::chain::Chain;
use cairn_ledger::checkpoint::cosign;
use cairn_ledger::entry::{Draft, compose};
use cairn_ledger::hash::Hash;
use cairn_ledger::state::MemoryState;
use cairn_ledger::{map, members};
use cairn_proto::v1::{self, CodeStatus, EntryKind, Role};
use ed25519_dalek::SigningKey;
use prost::Message;

pub const CREATED_MS: u64 = 1_700_000_000_000;
/// How long an entry may wait.
const PATIENCE_MS: u64 = 60_000;

// Whose key it is, by the byte that it is made of.
/// Members' cosigning keys and office keys.
pub const MEMBERS: [u8; 4] = [1, 2, 3, 4];
pub const OFFICES: [u8; 4] = [11, 12, 13, 14];
pub const ORGANISER: u8 = 20;
pub const REGISTRAR: u8 = 21;
pub const AUTHORITY: u8 = 22;
pub const HEALTH: u8 = 23;
pub const SHOP: u8 = 24;
/// The seed key of the ledger's own beacon.
pub const BEACON: u8 = 50;

/// The authority orders here with the approval of a health office.
pub const REGION: &str = "suzhou";
/// Here alone.
pub const FREE_REGION: &str = "nanjing";

pub fn key(n: u8) -> SigningKey {
    SigningKey::from_bytes(&[n; 32])
}

pub fn public(n: u8) -> Bytes {
    Bytes::copy_from_slice(key(n).verifying_key().as_bytes())
}

pub fn seed_key(n: u8) -> SeedSecret {
    SeedSecret::from_key_material(&[n; 32]).unwrap()
}

pub fn private_beacon() -> v1::BeaconChain {
    v1::BeaconChain {
        public_key: seed_key(BEACON).public_key().to_vec().into(),
        genesis_time_s: CREATED_MS / 1_000,
        period_s: 3,
        id: "ours".to_owned(),
        private: true,
        ..Default::default()
    }
}

fn author(n: u8, name: &str, role: Role) -> v1::Author {
    v1::Author {
        public_key: public(n),
        name: name.to_owned(),
        role: role.into(),
        ..Default::default()
    }
}

fn mandate(region: &str, approver: Role) -> v1::Mandate {
    let statuses = [CodeStatus::Green, CodeStatus::Yellow, CodeStatus::Red];
    v1::Mandate {
        authority: public(AUTHORITY),
        region: region.to_owned(),
        reasons: vec!["exposure".to_owned()],
        statuses: statuses.map(i32::from).into(),
        max_duration_ms: 0,
        approver_role: approver.into(),
    }
}

fn member(n: u8, role: Role) -> v1::Member {
    v1::Member {
        raft_id: n.into(),
        institution: format!("Institution {n}"),
        role: role.into(),
        cosign_key: public(n),
        peer_id: vec![n; 38].into(),
        seed_key: seed_key(n).public_key().to_vec().into(),
        seed_key_proof: bls::prove_possession(&seed_key(n)).to_vec().into(),
        office_key: public(OFFICES[usize::from(n - 1)]),
        address: String::new(),
    }
}

fn chain(rules_version: u32) -> Chain {
    let roles = [
        Role::Notary,
        Role::Government,
        Role::Government,
        Role::Institute,
    ];
    let members = MEMBERS.into_iter().zip(roles);
    let members: Vec<v1::Member> = members.map(|(n, role)| member(n, role)).collect();
    let offices = members.iter().zip(OFFICES);
    let offices = offices.map(|(member, n)| author(n, &member.institution, member.role()));
    let mut authors: Vec<v1::Author> = offices.collect();
    authors.extend([
        author(ORGANISER, "Organiser", Role::Organiser),
        author(REGISTRAR, "Registrar", Role::Registrar),
        author(AUTHORITY, "Authority", Role::Authority),
        author(HEALTH, "Health office", Role::Health),
        author(SHOP, "Shop", Role::PointOfSale),
    ]);
    authors.sort_by(|a, b| a.public_key.cmp(&b.public_key));
    let mut granters: Vec<Bytes> = OFFICES.map(public).into();
    granters.sort();
    let genesis = v1::Genesis {
        name: "a test".to_owned(),
        created_at_ms: CREATED_MS,
        rules_version,
        members: Some(v1::MemberSet {
            epoch: 0,
            members,
            policy: Some(v1::QuorumPolicy {
                threshold: 3,
                min_roles: 2,
                detect_only: false,
            }),
        }),
        limits: Some(v1::Limits {
            max_entry_bytes: 1 << 20,
            max_block_entries: 100,
            max_block_bytes: 1 << 22,
            max_entry_lifetime_ms: 86_400_000,
            checkpoint_every_blocks: 100,
            checkpoint_every_ms: 10_000,
        }),
        authors,
        mandates: vec![
            mandate(FREE_REGION, Role::Unspecified),
            mandate(REGION, Role::Health),
        ],
        mandate_policy: Some(v1::MandatePolicy {
            granters,
            required: 2,
        }),
        beacons: vec![private_beacon()],
    };
    Chain::from_bytes(&canonical::encode(&genesis)).unwrap()
}

/// The ledger; each of its blocks is a checkpoint, cosigned by all members of the genesis.
#[derive(Clone)]
pub struct Recorded {
    pub chain: Chain,
    pub state: MemoryState,
    pub now: u64,
    /// By height.
    pub checkpoints: Vec<v1::Checkpoint>,
    /// What nodes keep against members.
    pub equivocations: Vec<v1::Equivocation>,
    nonce: u64,
    last: Applied,
}

impl Recorded {
    pub fn new() -> Recorded {
        Recorded::in_edition(1)
    }

    /// With this edition of the rules from the start.
    pub fn in_edition(rules_version: u32) -> Recorded {
        let chain = chain(rules_version);
        let last = apply::genesis_block(&chain).unwrap();
        let mut state = MemoryState::default();
        state.commit(last.writes.clone());
        let mut ledger = Recorded {
            chain,
            state,
            now: CREATED_MS,
            checkpoints: Vec::new(),
            equivocations: Vec::new(),
            nonce: 0,
            last,
        };
        ledger.checkpoints.push(ledger.certify());
        ledger
    }

    /// An entry that nobody has signed yet.
    pub fn draft(&mut self, kind: EntryKind, subject: &[u8], body: &impl Message) -> Draft {
        self.nonce += 1;
        let mut nonce = [0; 16];
        nonce[8..].copy_from_slice(&self.nonce.to_be_bytes());
        Draft {
            kind,
            visibility: v1::Visibility::Public,
            subject: Bytes::copy_from_slice(subject),
            nonce,
            not_after_ms: self.now + PATIENCE_MS,
            body: canonical::encode(body),
        }
    }

    /// By the first of the signers, approved by the others.
    pub fn sign(&self, draft: Draft, signers: &[u8]) -> v1::SignedEntry {
        let keys: Vec<SigningKey> = signers.iter().map(|n| key(*n)).collect();
        let approvers: Vec<&SigningKey> = keys[1..].iter().collect();
        compose(&self.chain.id, draft, &keys[0], &approvers)
    }

    /// The next block.
    pub fn block(&mut self, entries: Vec<v1::SignedEntry>) -> Vec<v1::Outcome> {
        self.now += 10;
        let proposal = v1::Proposal {
            timestamp_ms: self.now,
            checkpoint: true,
            certificate: self.checkpoints.last().cloned(),
            entries,
            ..v1::Proposal::default()
        };
        self.last = apply::replay(&self.chain, &self.state, &proposal, Place::default()).unwrap();
        self.state.commit(self.last.writes.clone());
        self.checkpoints.push(self.certify());
        self.last.outcomes.clone()
    }

    /// Records an entry in a block of its own; its place in the log.
    pub fn record(&mut self, entry: v1::SignedEntry) -> u64 {
        let [outcome] = &self.block(vec![entry])[..] else {
            panic!("the block left the entry out");
        };
        let reason = outcome.rejected();
        assert_eq!(reason, v1::RejectReason::Unspecified, "{outcome:?}");
        outcome.leaf_index
    }

    /// The same for an entry that says this, in public; with the entry.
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

    fn certify(&self) -> v1::Checkpoint {
        let at = self.last.header.timestamp_ms + 1;
        let sign = |n: u8| cosign(&key(n), &self.chain.id, &self.last.header_hash, at);
        let mut cosignatures: Vec<_> = MEMBERS.map(sign).into();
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

    /// Its certificate.
    pub fn checkpoint(&self) -> v1::Checkpoint {
        self.checkpoints.last().cloned().unwrap()
    }

    /// How those came in who made it.
    pub fn epoch_changes(&self) -> Vec<v1::EpochChange> {
        members::changes_up_to(&self.state, self.header().epoch).unwrap()
    }

    /// What the map holds under a key, certified.
    pub fn receipt(&self, namespace: &str, key: &[u8]) -> v1::MapReceipt {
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
}
