//! The genesis of the fake ledger, with fixed keys.

use bytes::Bytes;
use cairn_ledger::chain::Chain;
use cairn_ledger::crypto::bls::{self, SeedSecret};
use cairn_ledger::encoding::canonical;
use cairn_proto::v1::{self, CodeStatus, Role};
use ed25519_dalek::SigningKey;

pub const CREATED_MS: u64 = 1_700_000_000_000;

// Whose key it is, by the byte that it is made of.
/// Members' cosigning keys and office keys.
pub const MEMBERS: [u8; 4] = [1, 2, 3, 4];
pub const OFFICES: [u8; 4] = [11, 12, 13, 14];
pub const ORGANISER: u8 = 20;
pub const REGISTRAR: u8 = 21;
pub const AUTHORITY: u8 = 22;
/// The first key of the authority, and so its id, in `Ledger::set_up`.
pub const FORMER_AUTHORITY: u8 = 122;
pub const HEALTH: u8 = 23;
pub const SHOP: u8 = 24;
/// The seed key of the ledger's own beacon.
pub const BEACON: u8 = 50;

/// The authority orders here with the approval of a health office.
pub const REGION: &str = "suzhou";
/// The authority needs no approval here.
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

pub fn mandate(region: &str, approver: Role) -> v1::Mandate {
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

pub fn chain(name: &str, rules_version: u32, created_at_ms: u64) -> Chain {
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
        name: name.to_owned(),
        created_at_ms,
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
