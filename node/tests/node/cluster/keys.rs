//! The genesis, and everybody's keys.

use bytes::Bytes;
use cairn_ledger::bls::{self, SeedSecret};
use cairn_proto::v1;
use ed25519_dalek::SigningKey;

use super::now_ms;

/// Distinct seeds by purpose and member.
pub(super) fn secret(purpose: u8, id: u8) -> [u8; 32] {
    let mut bytes = [purpose; 32];
    bytes[0] = id;
    bytes
}

pub fn author() -> SigningKey {
    SigningKey::from_bytes(&secret(3, 1))
}

/// The authority that may issue orders for codes in [`REGION`].
pub fn authority() -> SigningKey {
    SigningKey::from_bytes(&secret(6, 1))
}

pub const REGION: &str = "suzhou";

pub fn office(id: u8) -> SigningKey {
    SigningKey::from_bytes(&secret(5, id))
}

pub fn network_key(id: u8) -> libp2p::identity::Keypair {
    libp2p::identity::Keypair::ed25519_from_bytes(secret(1, id)).unwrap()
}

pub(super) fn member(id: u8) -> v1::Member {
    let network = network_key(id);
    let cosign = SigningKey::from_bytes(&secret(2, id));
    let seed_secret = SeedSecret::from_key_material(&secret(4, id)).unwrap();
    let role = match id {
        1 => v1::Role::Notary,
        4 => v1::Role::Institute,
        _ => v1::Role::Government,
    };
    v1::Member {
        raft_id: id.into(),
        institution: format!("Institution {id}"),
        role: role.into(),
        cosign_key: cosign.verifying_key().to_bytes().to_vec().into(),
        peer_id: network.public().to_peer_id().to_bytes().into(),
        seed_key: seed_secret.public_key().to_vec().into(),
        seed_key_proof: bls::prove_possession(&seed_secret).to_vec().into(),
        office_key: public(&office(id)),
        address: String::new(),
    }
}

pub(super) fn genesis() -> v1::Genesis {
    let office = |id: u8| v1::Author {
        public_key: member(id).office_key,
        name: member(id).institution,
        role: member(id).role,
        ..Default::default()
    };
    let mut authors: Vec<v1::Author> = (1..=4).map(office).collect();
    authors.push(v1::Author {
        public_key: public(&author()),
        name: "Notary's clerk".to_owned(),
        role: v1::Role::Notary.into(),
        ..Default::default()
    });
    authors.push(v1::Author {
        public_key: public(&authority()),
        name: "Authority".to_owned(),
        role: v1::Role::Authority.into(),
        ..Default::default()
    });
    authors.sort_by(|a, b| a.public_key.cmp(&b.public_key));
    let mut granters: Vec<Bytes> = (1..=4).map(|id| member(id).office_key).collect();
    granters.sort();
    v1::Genesis {
        name: "process test".to_owned(),
        created_at_ms: now_ms() - 1_000,
        rules_version: 1,
        members: Some(v1::MemberSet {
            epoch: 0,
            members: (1..=4).map(member).collect(),
            policy: Some(v1::QuorumPolicy {
                threshold: 3,
                min_roles: 2,
                detect_only: false,
            }),
        }),
        limits: Some(v1::Limits {
            max_entry_bytes: 1 << 20,
            max_block_entries: 4_096,
            max_block_bytes: 4 << 20,
            max_entry_lifetime_ms: 3_600_000,
            checkpoint_every_blocks: 64,
            checkpoint_every_ms: 5_000,
        }),
        authors,
        mandates: vec![v1::Mandate {
            authority: public(&authority()),
            region: REGION.to_owned(),
            reasons: vec!["contact".to_owned()],
            statuses: vec![1, 2],
            ..Default::default()
        }],
        mandate_policy: Some(v1::MandatePolicy {
            granters,
            required: 2,
        }),
        ..Default::default()
    }
}

fn public(key: &SigningKey) -> Bytes {
    Bytes::copy_from_slice(key.verifying_key().as_bytes())
}
