//! A small ledger for tests: its genesis, the keys of its members, and entries to record.

use std::sync::Arc;

use bytes::Bytes;
use cairn_ledger::chain::Chain;
use cairn_ledger::data::admission::{self, Admitted};
use cairn_ledger::data::checkpoint;
use cairn_ledger::encoding::canonical;
use cairn_ledger::entry::{self, Draft};
use cairn_ledger::hash;
use cairn_proto::v1;
use ed25519_dalek::SigningKey;

/// 2026-01-01: the time of the genesis and the beginning of every simulation.
pub const EPOCH_MS: u64 = 1_767_225_600_000;
/// Ten years, so that entries do not expire by any clock in the tests.
pub(crate) const LIFETIME_MS: u64 = 10 * 366 * 86_400_000;

/// A checkpoint is forced after this many blocks, or this many milliseconds.
pub const CHECKPOINT_EVERY: (u32, u64) = (100, 10_000);

/// A ledger for tests.
pub struct Ledger {
    pub chain: Arc<Chain>,
}

/// The key with this number.
pub(crate) fn key(number: u64) -> SigningKey {
    SigningKey::from_bytes(hash::plain(&number.to_be_bytes()).as_bytes())
}

pub(crate) fn public(key: &SigningKey) -> Bytes {
    Bytes::copy_from_slice(key.verifying_key().as_bytes())
}

pub(crate) const AUTHOR: u64 = 1_000;
/// The keys after this number are the members' governance keys.
pub(crate) const OFFICES: u64 = 2_000;
/// The offices that may erase bodies.
pub const GRANTERS: [u64; 2] = [1, 2];
pub(crate) const AUTHORITY: u64 = 1_500;
const REGION: &str = "lakeside";
/// Begins the title of a restricted document.
const SECRET: &str = "secret ";

fn add_authority(genesis: &mut v1::Genesis) {
    genesis.authors.push(v1::Author {
        public_key: public(&key(AUTHORITY)),
        name: "authority".to_owned(),
        role: v1::Role::Authority as i32,
        ..Default::default()
    });
    genesis
        .authors
        .sort_by(|a, b| a.public_key.cmp(&b.public_key));
    genesis.mandates = vec![v1::Mandate {
        authority: public(&key(AUTHORITY)),
        region: REGION.to_owned(),
        reasons: vec!["contact".to_owned()],
        statuses: vec![v1::CodeStatus::Yellow as i32],
        ..Default::default()
    }];
}

impl Ledger {
    /// Creates a ledger with this many members. `threshold` cosignatures certify; the default is
    /// the safe one.
    pub fn new(members: u64, threshold: Option<u32>) -> Self {
        Self::with_checkpoints(members, threshold, CHECKPOINT_EVERY)
    }

    /// Creates a ledger that forces checkpoints after this many blocks and milliseconds.
    pub fn with_checkpoints(members: u64, threshold: Option<u32>, every: (u32, u64)) -> Self {
        let roles = [v1::Role::Notary, v1::Role::Government, v1::Role::Institute];
        let member = |raft_id: u64| v1::Member {
            raft_id,
            institution: format!("institution {raft_id}"),
            role: roles[usize::try_from(raft_id % 3).unwrap()] as i32,
            cosign_key: public(&key(raft_id)),
            peer_id: Ledger::peer_id(raft_id),
            office_key: public(&key(OFFICES + raft_id)),
            ..v1::Member::default()
        };
        let office = |raft_id: u64| v1::Author {
            public_key: public(&key(OFFICES + raft_id)),
            name: format!("institution {raft_id}"),
            role: roles[usize::try_from(raft_id % 3).unwrap()] as i32,
            ..Default::default()
        };
        let mut authors: Vec<v1::Author> = (1..=members).map(office).collect();
        authors.push(v1::Author {
            public_key: public(&key(AUTHOR)),
            name: "client".to_owned(),
            role: v1::Role::Organiser as i32,
            ..Default::default()
        });
        authors.sort_by(|a, b| a.public_key.cmp(&b.public_key));
        let safe = u32::try_from(members.div_ceil(2) + 1).unwrap();
        let genesis = v1::Genesis {
            name: "simulation".to_owned(),
            created_at_ms: EPOCH_MS,
            rules_version: 1,
            members: Some(v1::MemberSet {
                epoch: 0,
                members: (1..=members).map(member).collect(),
                policy: Some(v1::QuorumPolicy {
                    threshold: threshold.unwrap_or(safe),
                    min_roles: 1,
                    detect_only: threshold.is_some(),
                }),
            }),
            limits: Some(v1::Limits {
                max_entry_bytes: 1 << 20,
                max_block_entries: 1_000,
                max_block_bytes: 4 << 20,
                max_entry_lifetime_ms: LIFETIME_MS,
                checkpoint_every_blocks: every.0,
                checkpoint_every_ms: every.1,
            }),
            authors,
            ..Default::default()
        };
        let chain = Chain::from_bytes(&canonical::encode(&genesis)).unwrap();
        Self {
            chain: Arc::new(chain),
        }
    }

    /// Makes member 1 a notary and all others departments, and requires both roles.
    pub fn with_lone_notary(self) -> Self {
        let mut genesis = self.chain.genesis.clone();
        let set = genesis.members.as_mut().unwrap();
        set.policy.as_mut().unwrap().min_roles = 2;
        for member in &mut set.members {
            member.set_role(if member.raft_id == 1 {
                v1::Role::Notary
            } else {
                v1::Role::Government
            });
            let mut authors = genesis.authors.iter_mut();
            authors
                .find(|it| it.public_key == member.office_key)
                .unwrap()
                .role = member.role;
        }
        let chain = Arc::new(Chain::from_bytes(&canonical::encode(&genesis)).unwrap());
        Self { chain }
    }

    /// The same ledger in this edition, with granters and an authority. Half of its documents are restricted.
    pub fn with_erasures(self, edition: u32) -> Self {
        let mut genesis = self.chain.genesis.clone();
        let mut granters = Vec::from(GRANTERS.map(|id| public(&key(OFFICES + id))));
        granters.sort();
        genesis.mandate_policy = Some(v1::MandatePolicy {
            granters,
            required: 2,
        });
        genesis.rules_version = edition;
        add_authority(&mut genesis);
        let chain = Arc::new(Chain::from_bytes(&canonical::encode(&genesis)).unwrap());
        Self { chain }
    }

    /// Whether a client's document with this number is restricted.
    pub(crate) fn is_secret(&self, number: u64) -> bool {
        self.chain.genesis.mandate_policy.is_some() && number.is_multiple_of(2)
    }

    /// The client and the number of each restricted document whose body is in `bytes`.
    pub(crate) fn secrets_in(bytes: &[u8]) -> impl Iterator<Item = (u64, u64)> {
        let number =
            |at: usize| u64::from_str_radix(str::from_utf8(bytes.get(at..at + 16)?).ok()?, 16).ok();
        let found = memchr::memmem::find_iter(bytes, SECRET).map(|at| at + SECRET.len());
        found.filter_map(move |at| number(at).zip(number(at + 16)))
    }

    /// The number of the keys of a member's node.
    pub(crate) fn keys_of(member: &v1::Member) -> u64 {
        u64::from_be_bytes(member.peer_id[..].try_into().unwrap())
    }

    /// The number under which a member's office signs.
    pub(crate) fn office_of(member: &v1::Member) -> u64 {
        member
            .institution
            .rsplit(' ')
            .next()
            .unwrap()
            .parse()
            .unwrap()
    }

    /// A member's cosigning key.
    pub fn cosign_key(&self, raft_id: u64) -> SigningKey {
        key(raft_id)
    }

    /// The peer id of a member's node.
    pub fn peer_id(raft_id: u64) -> Bytes {
        Bytes::copy_from_slice(&raft_id.to_be_bytes())
    }

    /// The description of a new member with this number.
    #[allow(dead_code)] // Not every test that uses this fixture changes members.
    pub fn newcomer(&self, raft_id: u64) -> v1::Member {
        v1::Member {
            raft_id: 0,
            institution: format!("institution {raft_id}"),
            role: v1::Role::Institute as i32,
            cosign_key: public(&key(raft_id)),
            peer_id: Ledger::peer_id(raft_id),
            office_key: public(&key(OFFICES + raft_id)),
            ..v1::Member::default()
        }
    }

    /// New members with the next numbers, as many as the genesis has.
    #[allow(dead_code)] // Not every test that uses this fixture changes members.
    pub fn successors(&self) -> v1::MemberSet {
        let before = &self.chain.members;
        let first = before.members.len() as u64 + 1;
        let numbers = (first..).take(before.members.len());
        v1::MemberSet {
            epoch: 1,
            members: numbers
                .map(|raft_id| v1::Member {
                    raft_id,
                    ..self.newcomer(raft_id)
                })
                .collect(),
            policy: before.policy,
        }
    }

    /// A restart with these members after the certified block, signed with the governance keys of
    /// `signers`.
    #[allow(dead_code)] // Not every test that uses this fixture changes members.
    pub fn restart(
        &self,
        base: &v1::Checkpoint,
        next: &v1::MemberSet,
        signers: &[u64],
        now_ms: u64,
    ) -> v1::SignedEntry {
        let header: v1::Header = canonical::decode(&base.header).unwrap();
        let body = canonical::encode(&v1::MembershipRestart {
            base_hash: checkpoint::header_hash(&base.header).to_bytes(),
            next_members: Some(next.clone()),
            restarted_at_ms: now_ms,
            base_height: header.height,
            base_timestamp_ms: header.timestamp_ms,
        });
        let draft = Draft {
            kind: v1::EntryKind::MembershipRestart,
            visibility: v1::Visibility::Public,
            subject: Bytes::new(),
            nonce: [7; 16],
            not_after_ms: EPOCH_MS + LIFETIME_MS / 2,
            body,
            values: Vec::new(),
        };
        let keys: Vec<SigningKey> = signers.iter().map(|id| key(OFFICES + id)).collect();
        let approvers: Vec<&SigningKey> = keys[1..].iter().collect();
        entry::compose(&self.chain.id, draft, &keys[0], &approvers)
    }

    /// A membership change, signed with the governance keys of `signers`.
    #[allow(dead_code)] // Not every test that uses this fixture changes members.
    pub fn change(&self, next: &v1::MemberSet, signers: &[u64]) -> Admitted {
        let body = canonical::encode(&v1::MembershipChange {
            next_members: Some(next.clone()),
        });
        self.signed_by_members(v1::EntryKind::MembershipChange, body, signers, next.epoch)
    }

    /// An entry without a subject, signed with the governance keys of `signers`.
    pub fn signed_by_members(
        &self,
        kind: v1::EntryKind,
        body: Bytes,
        signers: &[u64],
        nonce: u64,
    ) -> Admitted {
        self.with_subject(kind, Bytes::new(), body, signers, nonce)
    }

    /// The revocation of the author whose key has this number, signed with the governance keys of `signers`.
    pub fn revocation(&self, author: u64, signers: &[u64]) -> Admitted {
        let subject = public(&key(author));
        let body = canonical::encode(&v1::AuthorRevoke {
            author: subject.clone(),
        });
        self.with_subject(v1::EntryKind::AuthorRevoke, subject, body, signers, author)
    }

    pub(crate) fn with_subject(
        &self,
        kind: v1::EntryKind,
        subject: Bytes,
        body: Bytes,
        signers: &[u64],
        nonce: u64,
    ) -> Admitted {
        let draft = Draft {
            kind,
            visibility: v1::Visibility::Public,
            subject,
            nonce: u128::from(nonce).to_be_bytes(),
            not_after_ms: EPOCH_MS + LIFETIME_MS / 2,
            body,
            values: Vec::new(),
        };
        let keys: Vec<SigningKey> = signers.iter().map(|id| key(OFFICES + id)).collect();
        let approvers: Vec<&SigningKey> = keys[1..].iter().collect();
        let signed = entry::compose(&self.chain.id, draft, &keys[0], &approvers);
        admission::admit(&self.chain, signed).unwrap()
    }

    /// Issues so many health codes, which differ for each `number`.
    pub(crate) fn codes(&self, number: u64, count: u64) -> Admitted {
        let code = |at: u64| hash::plain(&[number, at].map(u64::to_be_bytes).concat()).0;
        let mut codes = Vec::from_iter((0..count).map(code));
        codes.sort_unstable();
        let body = canonical::encode(&v1::CodeIssue {
            region: REGION.to_owned(),
            codes: codes.concat().into(),
            valid_until_ms: EPOCH_MS + LIFETIME_MS,
            ..Default::default()
        });
        let draft = Draft {
            kind: v1::EntryKind::CodeIssue,
            visibility: v1::Visibility::Restricted,
            subject: Bytes::new(),
            nonce: [0; 16],
            not_after_ms: 0,
            body,
            values: Vec::new(),
        };
        self.signed_alone(draft, AUTHORITY, number)
    }

    fn signed_alone(&self, mut draft: Draft, author: u64, nonce: u64) -> Admitted {
        (draft.nonce, draft.not_after_ms) =
            (u128::from(nonce).to_be_bytes(), EPOCH_MS + LIFETIME_MS / 2);
        let signed = entry::compose(&self.chain.id, draft, &key(author), &[]);
        admission::admit(&self.chain, signed).unwrap()
    }

    /// A document entry, which differs for each pair of numbers. All public ones have the same length.
    pub fn evidence(&self, client: u64, number: u64) -> Admitted {
        self.evidence_of(AUTHOR, client, number)
    }

    /// [`Ledger::evidence`], signed with the key that has the number `author`.
    pub fn evidence_of(&self, author: u64, client: u64, number: u64) -> Admitted {
        admission::admit(&self.chain, self.document(author, client, number)).unwrap()
    }

    /// [`Ledger::evidence`], without the cost of its admission.
    pub(crate) fn signed_evidence(&self, client: u64, number: u64) -> v1::SignedEntry {
        self.document(AUTHOR, client, number)
    }

    fn document(&self, author: u64, client: u64, number: u64) -> v1::SignedEntry {
        let (visibility, title) = if self.is_secret(number) {
            (
                v1::Visibility::Restricted,
                format!("{SECRET}{client:016x}{number:016x}"),
            )
        } else {
            (v1::Visibility::Public, "a document".to_owned())
        };
        let nonce = [client.to_be_bytes(), number.to_be_bytes()].concat();
        let document = hash::plain(&nonce);
        let body = canonical::encode(&v1::Evidence {
            hash: document.to_bytes(),
            media_type: "text/plain".to_owned(),
            title,
            custodian: "a client".to_owned(),
        });
        let draft = Draft {
            kind: v1::EntryKind::Evidence,
            visibility,
            subject: document.to_bytes(),
            nonce: nonce.try_into().unwrap(),
            not_after_ms: EPOCH_MS + LIFETIME_MS / 2,
            body,
            values: Vec::new(),
        };
        entry::compose(&self.chain.id, draft, &key(author), &[])
    }
}
