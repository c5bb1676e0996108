//! A lottery with a beacon for the test ledger: the authors that it needs, and its entries up to the
//! freeze.

use std::sync::Arc;

use bytes::Bytes;
use cairn_ledger::apps::lottery::beacon;
use cairn_ledger::chain::Chain;
use cairn_ledger::crypto::bls::{self, SeedSecret};
use cairn_ledger::data::admission::{self, Admitted};
use cairn_ledger::encoding::canonical;
use cairn_ledger::entry::{self, Draft};
use cairn_ledger::hash::Hash;
use cairn_proto::v1::{self, EntryKind};
use prost::Message;

use crate::fixture::{AUTHOR, EPOCH_MS, LIFETIME_MS, Ledger, OFFICES, key, public};

/// The period for contributions.
pub const WINDOW_MS: u64 = 60_000;
/// The least time from their close to the beacon's round.
pub const MARGIN_MS: u64 = 20_000;

pub const REGISTRAR: u64 = AUTHOR + 1;
// The governance keys of the members with these roles.
const INSTITUTE: u64 = OFFICES + 2;
const NOTARY: u64 = OFFICES + 3;

impl Ledger {
    /// The same ledger in this edition of the rules, with a registrar, a beacon, and a seed key for its
    /// first member.
    pub fn with_lotteries(self, edition: u32) -> Ledger {
        let mut genesis = self.chain.genesis.clone();
        genesis.rules_version = edition;
        genesis.beacons = beacon::public().into();
        let secret = SeedSecret::from_key_material(&[1; 32]).unwrap();
        let member = &mut genesis.members.as_mut().unwrap().members[0];
        member.seed_key = secret.public_key().to_vec().into();
        member.seed_key_proof = bls::prove_possession(&secret).to_vec().into();
        let authors = &mut genesis.authors;
        authors.push(v1::Author {
            public_key: public(&key(REGISTRAR)),
            name: "registrar".to_owned(),
            role: v1::Role::Registrar as i32,
            ..Default::default()
        });
        authors.sort_by(|a, b| a.public_key.cmp(&b.public_key));
        Ledger {
            chain: Arc::new(Chain::from_bytes(&canonical::encode(&genesis)).unwrap()),
        }
    }

    /// The entry that opens the lottery. Its id is the lottery's.
    pub fn opening(&self) -> Admitted {
        let member = &self.chain.members.members[0];
        let rules = v1::LotteryOpen {
            title: "Masks".to_owned(),
            tiers: vec![v1::Tier {
                name: "all".to_owned(),
                quota: 1,
                ..Default::default()
            }],
            rows_per_batch: 1,
            notary: public(&key(NOTARY)),
            registrar: public(&key(REGISTRAR)),
            institute: public(&key(INSTITUTE)),
            contributors: vec![v1::Contributor {
                institution: member.institution.clone(),
                seed_key: member.seed_key.clone(),
            }],
            contribution_window_ms: WINDOW_MS,
            beacon_margin_ms: MARGIN_MS,
            beacon: beacon::chain_hash(&beacon::public()[0]).to_vec().into(),
            max_attempts: 1,
            identity_rule: "text".to_owned(),
            registrar_tag_key_commitment: vec![1; 32].into(),
            notary_tag_key_commitment: vec![2; 32].into(),
            max_rows: 1,
            ..Default::default()
        };
        self.signed(EntryKind::LotteryOpen, &[], &rules, &[AUTHOR, NOTARY])
    }

    /// The entry with the lottery's only row.
    pub fn roster(&self, id: &Hash) -> Admitted {
        let chunk = v1::RosterChunk {
            lottery_id: id.to_bytes(),
            commitments: vec![3; 32].into(),
            tags: vec![4; 32].into(),
            ..Default::default()
        };
        self.signed(EntryKind::RosterChunk, &id.0, &chunk, &[REGISTRAR])
    }

    /// The entry that freezes the roster, and so begins the period for contributions.
    pub fn freeze(&self, id: &Hash, lottery: &v1::LotteryState) -> Admitted {
        let freeze = v1::RosterFreeze {
            lottery_id: id.to_bytes(),
            roster_root: lottery.roster_root.clone(),
            count: lottery.rows,
        };
        self.signed(
            EntryKind::RosterFreeze,
            &id.0,
            &freeze,
            &[REGISTRAR, NOTARY],
        )
    }

    fn signed(
        &self,
        kind: EntryKind,
        subject: &[u8],
        body: &impl Message,
        signers: &[u64],
    ) -> Admitted {
        let draft = Draft {
            kind,
            visibility: v1::Visibility::Public,
            subject: Bytes::copy_from_slice(subject),
            nonce: [0; 16],
            not_after_ms: EPOCH_MS + LIFETIME_MS / 2,
            body: canonical::encode(body),
            values: Vec::new(),
        };
        let keys: Vec<_> = signers.iter().map(|number| key(*number)).collect();
        let approvers: Vec<_> = keys[1..].iter().collect();
        let signed = entry::compose(&self.chain.id, draft, &keys[0], &approvers);
        admission::admit(&self.chain, signed).unwrap()
    }
}
