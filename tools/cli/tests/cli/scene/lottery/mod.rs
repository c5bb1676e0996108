//! A lottery on a recorded ledger, step by step: each step is one entry, signed by those who have to.

pub mod housing;
pub mod office;
mod results;

use bytes::Bytes;
use cairn_ledger::apps::evidence;
use cairn_ledger::apps::lottery::roster::{TagKey, commitment, tag_key_commitment};
use cairn_ledger::apps::lottery::{
    ATTEMPT_NAMESPACE, NAMESPACE, UNCERTIFIED_NAMESPACE, attempt_key, beacon, others, recompute,
    seed,
};
use cairn_ledger::data::{map, records};
use cairn_ledger::hash::{self, Hash};
use cairn_proto::v1::{self, EntryKind};
use prost::Message;

use crate::fake::Ledger;
use crate::fake::genesis::{
    BEACON, MEMBERS, OFFICES, ORGANISER, REGISTRAR, private_beacon, public, seed_key,
};

const TITLE: &str = "苏州口罩 <b>Masks</b>";
pub const ROWS: u8 = 8;
const WINDOW_MS: u64 = 60_000;
/// What the registrar's and the notary's tag keys are made of.
pub const TAG_KEYS: [[u8; 32]; 2] = [[61; 32], [62; 32]];

/// Who stands in a row, and what opens it.
pub fn identity(row: u8) -> String {
    format!("{}", 1_000 + u32::from(row))
}

pub fn salt(row: u8) -> [u8; 32] {
    [row + 1; 32]
}

/// The byte that the holder's key is made of.
pub fn holder(row: u8) -> u8 {
    100 + row
}

/// A lottery on its way.
pub struct Lottery {
    pub ledger: Ledger,
    pub id: Hash,
    /// Its entries with their places in the log.
    pub entries: Vec<(u64, v1::SignedEntry)>,
    /// Who stands in each row, also in removed ones.
    pub people: Vec<u8>,
}

impl Lottery {
    /// All contribute, and there is no beacon.
    pub fn open(ledger: Ledger) -> Lottery {
        Lottery::opened(ledger, |rules| {
            rules.seed_profile = v1::SeedProfile::Closed.into();
        })
    }

    /// The round of the ledger's own beacon completes the seed.
    pub fn with_beacon(ledger: Ledger) -> Lottery {
        Lottery::opened(ledger, |rules| {
            rules.beacon = beacon::chain_hash(&private_beacon()).to_vec().into();
            rules.beacon_margin_ms = 20_000;
        })
    }

    /// With dice before the beacon's round, and two tiers.
    pub fn with_dice(ledger: Ledger) -> Lottery {
        Lottery::opened(ledger, |rules| {
            rules.beacon = beacon::chain_hash(&private_beacon()).to_vec().into();
            rules.beacon_margin_ms = 20_000;
            rules.with_dice = true;
            rules.tiers.push(v1::Tier {
                name: "families".to_owned(),
                quota: 1,
                waiting_list: 1,
                ..Default::default()
            });
        })
    }

    pub fn opened(mut ledger: Ledger, decide: fn(&mut v1::LotteryOpen)) -> Lottery {
        let members = &ledger.chain.members.members;
        let contributor = |member: &v1::Member| v1::Contributor {
            institution: member.institution.clone(),
            seed_key: member.seed_key.clone(),
        };
        let [registrar_key, notary_key] = TAG_KEYS.map(|key| tag_key_commitment(&key).to_bytes());
        let mut rules = v1::LotteryOpen {
            title: TITLE.to_owned(),
            tiers: vec![v1::Tier {
                name: "all".to_owned(),
                quota: 3,
                waiting_list: 3,
                ..Default::default()
            }],
            rows_per_batch: 2,
            notary: public(OFFICES[0]),
            registrar: public(REGISTRAR),
            institute: public(OFFICES[3]),
            contributors: members.iter().map(contributor).collect(),
            contribution_window_ms: WINDOW_MS,
            max_attempts: 2,
            identity_rule: "text".to_owned(),
            registrar_tag_key_commitment: registrar_key,
            notary_tag_key_commitment: notary_key,
            max_rows: 100,
            objection_window_ms: 1_000,
            ..Default::default()
        };
        decide(&mut rules);
        let signers = [ORGANISER, OFFICES[0]];
        let (leaf, entry) = ledger.submit(EntryKind::LotteryOpen, &signers, &[], &rules);
        Lottery {
            id: hash::plain(&entry.envelope),
            entries: vec![(leaf, entry)],
            people: Vec::new(),
            ledger,
        }
    }

    /// Records a step; the entry's id.
    fn step(&mut self, kind: EntryKind, signers: &[u8], body: &impl Message) -> Hash {
        let subject = self.id.to_bytes();
        let (leaf, entry) = self.ledger.submit(kind, signers, &subject, body);
        let id = hash::plain(&entry.envelope);
        self.entries.push((leaf, entry));
        id
    }

    pub fn state(&self) -> v1::LotteryState {
        let key = map::map_key(NAMESPACE, self.id.as_bytes());
        let value = map::get(&self.ledger.state, &key).unwrap();
        v1::LotteryState::decode(value.unwrap()).unwrap()
    }

    pub fn fill(&mut self) {
        // Where there are two tiers, every other row is in the second one.
        let tiers = match self.state().rules.unwrap().tiers.len() {
            1 => Vec::new(),
            _ => (0..u32::from(ROWS)).map(|row| row % 2).collect(),
        };
        let people: Vec<u8> = (0..ROWS).collect();
        self.register(&people, tiers);
    }

    /// Adds a row for each of these people.
    fn register(&mut self, people: &[u8], tiers: Vec<u32>) {
        let [registrar, notary] = TAG_KEYS.map(|key| TagKey::new(&key, &self.id));
        let committed =
            |row| commitment(&salt(row), identity(row).as_bytes(), &public(holder(row)));
        let tag = |row| notary.tag(&registrar.inner_tag(identity(row).as_bytes()));
        self.people.extend(people);
        let people = people.iter().copied();
        let chunk = v1::RosterChunk {
            lottery_id: self.id.to_bytes(),
            first_serial: self.state().rows,
            tiers,
            commitments: people.clone().flat_map(|row| committed(row).0).collect(),
            tags: people.clone().flat_map(tag).collect(),
            weights: people.map(|row| u32::from(row) + 1).collect(),
        };
        self.step(EntryKind::RosterChunk, &[REGISTRAR], &chunk);
    }

    pub fn freeze(&mut self) {
        let state = self.state();
        let freeze = v1::RosterFreeze {
            lottery_id: self.id.to_bytes(),
            roster_root: state.roster_root,
            count: state.rows,
        };
        self.step(EntryKind::RosterFreeze, &[REGISTRAR, OFFICES[0]], &freeze);
    }

    /// Dice that the notary threw, or digits that these serials called.
    pub fn roll(&mut self, digits: &[u8], callers: &[u64]) {
        let roll = v1::DiceRoll {
            lottery_id: self.id.to_bytes(),
            attempt: self.state().attempt,
            digits: digits.to_vec().into(),
            evidence_hash: self.document(b"recording"),
            callers: callers.to_vec(),
        };
        self.step(EntryKind::DiceRoll, &OFFICES[..1], &roll);
    }

    pub fn contribute(&mut self, members: &[u8]) {
        for n in members {
            let (state, chain_id) = (self.state(), &self.ledger.chain.id);
            let message = recompute::contribution_message(chain_id, &self.id, &state).unwrap();
            let contribution = v1::SeedContribution {
                lottery_id: self.id.to_bytes(),
                attempt: state.attempt,
                seed_key: seed_key(*n).public_key().to_vec().into(),
                signature: seed::sign_contribution(&seed_key(*n), &message)
                    .to_vec()
                    .into(),
            };
            self.step(EntryKind::SeedContribution, &OFFICES[1..2], &contribution);
        }
    }

    /// Everything up to the contributions of all members.
    pub fn contributed(mut self) -> Lottery {
        self.fill();
        self.freeze();
        if self.state().stage() == v1::LotteryStage::Frozen {
            self.roll(&[3, 1, 6, 2], &[]);
        }
        self.contribute(&MEMBERS);
        self
    }

    /// Contributions are over, and the chain shows it.
    pub fn close(&mut self) {
        self.ledger.now += WINDOW_MS;
        self.ledger.block(Vec::new());
    }

    pub fn beacon_round(&mut self) {
        let round = self.state().beacon_round;
        let body = v1::BeaconRound {
            lottery_id: self.id.to_bytes(),
            attempt: 1,
            round,
            signature: beacon::sign_round(&seed_key(BEACON), round).to_vec().into(),
        };
        self.step(EntryKind::BeaconRound, &OFFICES[1..2], &body);
    }

    /// A document that is recorded, once; it is no entry of the lottery.
    fn document(&mut self, text: &[u8]) -> Bytes {
        let hash = hash::plain(text).to_bytes();
        let known = map::get(
            &self.ledger.state,
            &map::map_key(evidence::NAMESPACE, &hash),
        );
        if known.unwrap().is_none() {
            let evidence = v1::Evidence {
                hash: hash.clone(),
                ..Default::default()
            };
            let signers = &OFFICES[1..2];
            self.ledger
                .submit(EntryKind::Evidence, signers, &hash, &evidence);
        }
        hash
    }

    /// Voided once, then with an objection and a promotion.
    pub fn whole(ledger: Ledger) -> Lottery {
        let mut lottery = Lottery::opened(ledger, |rules| {
            rules.seed_profile = v1::SeedProfile::Closed.into();
            rules.redemption_window_ms = 86_400_000;
        });
        lottery = lottery.contributed();
        lottery.publish(1);
        lottery.void();
        lottery.contribute(&MEMBERS);
        lottery.publish(2);
        let objection = lottery.object();
        lottery.rule(&objection);
        lottery.certify();
        lottery.promote();
        lottery
    }

    /// Drawn with the round of the ledger's own beacon.
    pub fn drawn_with_beacon(ledger: Ledger) -> Lottery {
        let mut lottery = Lottery::with_beacon(ledger).contributed();
        lottery.close();
        lottery.beacon_round();
        lottery
    }

    /// The public record, as `cairn lottery export` writes it.
    pub fn record(&self) -> v1::LotteryFile {
        let ledger = &self.ledger;
        let size = ledger.header().tree_size;
        let recorded = |(leaf, entry): &(u64, v1::SignedEntry)| {
            let inclusion = records::prove_entry(&ledger.state, *leaf, size).unwrap();
            v1::RecordedEntry {
                entry: Some(entry.clone()),
                inclusion: Some(inclusion),
            }
        };
        let voided = |void: &v1::AttemptVoid| {
            ledger.map_receipt(ATTEMPT_NAMESPACE, &attempt_key(&self.id, void.attempt))
        };
        v1::LotteryFile {
            authors: Vec::new(),
            uncertified: others::key(&self.state())
                .map(|key| ledger.map_receipt(UNCERTIFIED_NAMESPACE, key)),
            genesis: ledger.chain.bytes.clone(),
            lottery: Some(ledger.map_receipt(NAMESPACE, self.id.as_bytes())),
            attempts: self.state().voids.iter().map(voided).collect(),
            pages: vec![v1::LotteryPage {
                checkpoint: Some(ledger.checkpoint()),
                epoch_changes: vec![],
                entries: self.entries.iter().map(recorded).collect(),
            }],
        }
    }
}
