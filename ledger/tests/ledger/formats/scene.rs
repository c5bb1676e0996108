//! The ledger whose bytes the vectors show: its genesis, three entries, a change of members and a restart.

use bytes::Bytes;
use cairn_ledger::apps::health_codes::code;
use cairn_ledger::apps::lottery::beacon;
use cairn_ledger::chain::Chain;
use cairn_ledger::crypto::bls::{self, SeedSecret};
use cairn_ledger::data::state::MemoryState;
use cairn_ledger::data::{checkpoint, map, records};
use cairn_ledger::encoding::canonical;
use cairn_ledger::engine::apply::{self, Applied, Place};
use cairn_ledger::entry::{self, Draft};
use cairn_ledger::governance::members;
use cairn_ledger::hash::{self, Hash};
use cairn_proto::v1::{self, CodeStatus, EntryKind, Role, Visibility};
use ed25519_dalek::SigningKey;

/// When the ledger begins.
pub const NOW_MS: u64 = 1_763_800_000_000;
const LIFETIME_MS: u64 = 86_400_000;
/// Where Raft's log has the proposals.
pub const PLACE: Place = Place {
    term: 3,
    index: 300,
};

/// The secret key with 32 bytes `number`.
pub fn key(number: u8) -> SigningKey {
    SigningKey::from_bytes(&[number; 32])
}

/// Its public key.
pub fn public(number: u8) -> Bytes {
    Bytes::copy_from_slice(key(number).verifying_key().as_bytes())
}

/// Four members as in a default testnet, with offices 0x21 to 0x24; authors 0x11 to 0x13, one mandate.
pub fn genesis() -> v1::Genesis {
    let institutions = [
        ("Notary office", Role::Notary),
        ("Health department", Role::Government),
        ("Commerce department", Role::Government),
        ("Institute", Role::Institute),
    ];
    let member = |(number, (institution, role)): (u8, &(&str, Role))| {
        let secret = SeedSecret::from_key_material(&[number; 32]).unwrap();
        v1::Member {
            raft_id: number.into(),
            institution: (*institution).to_owned(),
            role: *role as i32,
            cosign_key: public(number),
            peer_id: vec![number; 38].into(),
            seed_key: secret.public_key().to_vec().into(),
            seed_key_proof: bls::prove_possession(&secret).to_vec().into(),
            office_key: public(0x20 + number),
            address: String::new(),
        }
    };
    let author = |(number, name, role): (u8, &str, Role)| v1::Author {
        public_key: public(number),
        name: name.to_owned(),
        role: role as i32,
        ..Default::default()
    };
    let mut authors: Vec<v1::Author> = [
        (0x11, "Notary office", Role::Notary),
        (0x12, "Disease control", Role::Authority),
        (0x13, "Health commission", Role::Health),
    ]
    .map(author)
    .into();
    let office = |(n, (name, role)): (u8, &(&str, Role))| author((0x20 + n, name, *role));
    authors.extend((1u8..).zip(&institutions).map(office));
    authors.sort_by(|a, b| a.public_key.cmp(&b.public_key));
    v1::Genesis {
        name: "vectors".to_owned(),
        created_at_ms: NOW_MS,
        rules_version: 1,
        members: Some(v1::MemberSet {
            epoch: 0,
            members: (1u8..).zip(&institutions).map(member).collect(),
            policy: Some(v1::QuorumPolicy {
                threshold: 3,
                min_roles: 2,
                detect_only: false,
            }),
        }),
        limits: Some(v1::Limits {
            max_entry_bytes: 1 << 20,
            max_block_entries: 4096,
            max_block_bytes: 4 << 20,
            max_entry_lifetime_ms: LIFETIME_MS,
            checkpoint_every_blocks: 64,
            checkpoint_every_ms: 1000,
        }),
        authors,
        mandates: vec![v1::Mandate {
            authority: public(0x12),
            region: "suzhou".to_owned(),
            reasons: vec!["exposure".to_owned()],
            statuses: vec![CodeStatus::Yellow as i32, CodeStatus::Red as i32],
            max_duration_ms: 14 * LIFETIME_MS,
            approver_role: Role::Health as i32,
        }],
        mandate_policy: Some(v1::MandatePolicy {
            granters: vec![public(0x13)],
            required: 1,
        }),
        beacons: beacon::public().into(),
    }
}

fn evidence(document: &[u8]) -> Draft {
    let hash = hash::plain(document).to_bytes();
    Draft {
        kind: EntryKind::Evidence,
        visibility: Visibility::Public,
        subject: hash.clone(),
        nonce: [7; 16],
        not_after_ms: NOW_MS + 60_000,
        body: canonical::encode(&v1::Evidence {
            hash,
            media_type: "text/plain".to_owned(),
            title: "Minutes of the draw".to_owned(),
            custodian: "Notary office".to_owned(),
        }),
        values: Vec::new(),
    }
}

fn codes() -> Draft {
    Draft {
        kind: EntryKind::CodeIssue,
        visibility: Visibility::Restricted,
        subject: Bytes::new(),
        nonce: [8; 16],
        not_after_ms: NOW_MS + 60_000,
        body: canonical::encode(&v1::CodeIssue {
            region: "suzhou".to_owned(),
            codes: [[0x21; 32], [0x22; 32]].concat().into(),
            valid_until_ms: NOW_MS + 30 * LIFETIME_MS,
            holders: Bytes::new(),
            ..Default::default()
        }),
        values: Vec::new(),
    }
}

/// Approved, so that there are two signatures; too late, so that it is rejected.
pub fn late_order() -> Draft {
    let root = code::changes_root([([0x21; 32], 1)]);
    Draft {
        kind: EntryKind::StatusOrder,
        visibility: Visibility::Public,
        subject: Bytes::new(),
        nonce: [9; 16],
        not_after_ms: NOW_MS + 1,
        body: canonical::encode(&v1::StatusOrder {
            region: "suzhou".to_owned(),
            reason: "exposure".to_owned(),
            legal_basis: "article 12".to_owned(),
            status: CodeStatus::Yellow as i32,
            lapses_at_ms: NOW_MS + LIFETIME_MS,
            on_lapse: CodeStatus::Green as i32,
            evidence_commitment: vec![0x31; 32].into(),
            appeal_contact: "12345".to_owned(),
            count: 1,
            changes_root: root.to_bytes(),
            mode: v1::OrderMode::AllOrNothing as i32,
            operator: "desk 7".to_owned(),
            rule_version: "2022-06".to_owned(),
            corrects: Bytes::new(),
        }),
        values: Vec::new(),
    }
}

/// The state after one block with three entries, the last of them rejected.
pub struct Ledger {
    pub chain: Chain,
    pub state: MemoryState,
    pub block: Applied,
    pub entries: Vec<v1::SignedEntry>,
}

impl Ledger {
    pub fn new(genesis: &v1::Genesis) -> Ledger {
        let chain = Chain::from_bytes(&canonical::encode(genesis)).unwrap();
        let mut state = MemoryState::default();
        state.commit(apply::genesis_block(&chain).unwrap().writes);
        let entries = vec![
            entry::compose(&chain.id, evidence(b"minutes"), &key(0x11), &[]),
            entry::compose(&chain.id, codes(), &key(0x12), &[]),
            entry::compose(&chain.id, late_order(), &key(0x12), &[&key(0x13)]),
        ];
        let proposal = v1::Proposal {
            timestamp_ms: NOW_MS + 5_000,
            checkpoint: true,
            certificate: None,
            entries: entries.clone(),
            ..v1::Proposal::default()
        };
        let block = apply::replay(&chain, &state, &proposal, PLACE).unwrap();
        assert_eq!(block.outcomes.len(), 3);
        state.commit(block.writes.clone());
        Ledger {
            chain,
            state,
            block,
            entries,
        }
    }

    pub fn certificate(&self, members: &[u8]) -> v1::Checkpoint {
        let cosign = |number: &u8| {
            let at = NOW_MS + 5_000 + 100 * u64::from(*number);
            checkpoint::cosign(&key(*number), &self.chain.id, &self.block.header_hash, at)
        };
        let mut cosignatures: Vec<_> = members.iter().map(cosign).collect();
        cosignatures.sort_by(|a, b| a.public_key.cmp(&b.public_key));
        v1::Checkpoint {
            header: self.block.header_bytes.clone(),
            cosignatures,
        }
    }

    pub fn receipt(&self, leaf_index: u64) -> v1::Receipt {
        let size = self.block.header.tree_size;
        let inclusion = records::prove_entry(&self.state, leaf_index, size).unwrap();
        let signed = &self.entries[leaf_index as usize];
        v1::Receipt {
            envelope: signed.envelope.clone(),
            signatures: signed.signatures.clone(),
            inclusion: Some(inclusion),
            checkpoint: Some(self.certificate(&[1, 2, 4])),
            epoch_changes: vec![],
        }
    }

    pub fn map_receipt(&self, namespace: &str, raw: &[u8]) -> v1::MapReceipt {
        let root = Hash::from_slice(&self.block.header.map_root).unwrap();
        let proof = map::prove(&self.state, &root, &map::map_key(namespace, raw)).unwrap();
        v1::MapReceipt {
            namespace: namespace.to_owned(),
            key: Bytes::copy_from_slice(raw),
            proof: Some(proof),
            checkpoint: Some(self.certificate(&[1, 2, 4])),
            epoch_changes: vec![],
        }
    }

    /// The notary office's cosigning key becomes 5, by an entry of three offices; the change, and a
    /// receipt for the entry itself under a checkpoint of the next epoch.
    pub fn changed(&self) -> (v1::SignedEntry, v1::EpochChange, v1::Receipt) {
        let mut next = self.chain.members.clone();
        next.epoch = 1;
        next.members[0].cosign_key = public(5);
        let draft = Draft {
            kind: EntryKind::MembershipChange,
            subject: Bytes::new(),
            body: canonical::encode(&v1::MembershipChange {
                next_members: Some(next),
            }),
            ..evidence(b"")
        };
        let offices = [&key(0x22), &key(0x24)];
        let entry = entry::compose(&self.chain.id, draft, &key(0x21), &offices);
        let mut after = Ledger {
            chain: self.chain.clone(),
            state: self.state.clone(),
            block: self.block.clone(),
            entries: self.entries.clone(),
        };
        after.run(None, vec![entry.clone()]);
        assert_eq!(after.block.outcomes[0].rejected, 0);
        let certificate = after.certificate(&[1, 2, 4]);
        after.run(Some(certificate), Vec::new());
        after.with_newest(entry, &[5, 2, 4])
    }

    /// All nodes are lost, and four others go on, as three offices signed; an entry that they recorded, what
    /// shows the way there, and the entry's receipt.
    pub fn restarted(&self) -> (v1::SignedEntry, v1::EpochChange, v1::Receipt) {
        let mut next = self.chain.members.clone();
        next.epoch = 1;
        for (member, number) in next.members.iter_mut().zip(5_u8..) {
            member.raft_id = number.into();
            member.cosign_key = public(number);
        }
        let draft = Draft {
            kind: EntryKind::MembershipRestart,
            subject: Bytes::new(),
            body: canonical::encode(&v1::MembershipRestart {
                base_hash: self.block.header_hash.to_bytes(),
                next_members: Some(next),
                restarted_at_ms: self.block.header.timestamp_ms + 1_000,
                base_height: self.block.header.height,
                base_timestamp_ms: self.block.header.timestamp_ms,
            }),
            ..evidence(b"")
        };
        let offices = [&key(0x22), &key(0x24)];
        let restart = entry::compose(&self.chain.id, draft, &key(0x21), &offices);
        let base = self.certificate(&[1, 2, 4]);
        let block = apply::restart(&self.chain, &self.state, &base, &restart).unwrap();
        let mut after = Ledger {
            chain: self.chain.clone(),
            state: self.state.clone(),
            block,
            entries: self.entries.clone(),
        };
        after.state.commit(after.block.writes.clone());
        let entry = entry::compose(&self.chain.id, evidence(b"after"), &key(0x11), &[]);
        after.run(None, vec![entry.clone()]);
        after.with_newest(entry, &[5, 6, 8])
    }

    /// Keeps the entry at the newest leaf. Returns it with the change that leads to its epoch, and its receipt,
    /// whose checkpoint these members signed.
    fn with_newest(
        &mut self,
        entry: v1::SignedEntry,
        signers: &[u8],
    ) -> (v1::SignedEntry, v1::EpochChange, v1::Receipt) {
        let leaf = self.block.header.tree_size - 1;
        self.entries[leaf as usize] = entry.clone();
        let changes = members::changes_up_to(&self.state, 1).unwrap();
        let receipt = v1::Receipt {
            checkpoint: Some(self.certificate(signers)),
            epoch_changes: changes.clone(),
            ..self.receipt(leaf)
        };
        (entry, changes[0].clone(), receipt)
    }

    fn run(&mut self, certificate: Option<v1::Checkpoint>, entries: Vec<v1::SignedEntry>) {
        let proposal = v1::Proposal {
            timestamp_ms: self.block.header.timestamp_ms + 1_000,
            checkpoint: true,
            certificate,
            entries,
            ..v1::Proposal::default()
        };
        self.block = apply::replay(&self.chain, &self.state, &proposal, PLACE).unwrap();
        self.state.commit(self.block.writes.clone());
    }

    /// Keys that were never written, proven absent by another leaf and by an empty subtree.
    pub fn absent(&self) -> [v1::MapReceipt; 2] {
        let by = |empty: bool| {
            let mut receipts = (0u8..=255).map(|n| self.map_receipt("code", &[n; 32]));
            let fits = |receipt: &v1::MapReceipt| {
                let proof = receipt.proof.as_ref().unwrap();
                proof.value.is_empty() && proof.other_key.is_empty() == empty
            };
            receipts.find(fits).unwrap()
        };
        [by(false), by(true)]
    }
}
