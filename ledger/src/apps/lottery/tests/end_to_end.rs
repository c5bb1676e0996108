//! Lotteries in real blocks: signed entries, headers, certificates that proposals carry. One has a
//! missed close, a void by members, a second attempt, and a prize that is handed out; the other one is a
//! housing draw with a corrected list, two rounds and chosen flats.
#![allow(clippy::unwrap_used)]

use cairn_proto::v1::{self, EntryKind, LotteryStage, RejectReason, Role};
use prost::Message;

use crate::apps::lottery::holder::Presented;
use crate::apps::lottery::{NAMESPACE, beacon, index, prove, recompute, roster, seed};
use crate::chain::Chain;
use crate::crypto::bls::{self, SeedSecret};
use crate::data::log::{self, TreeId};
use crate::encoding::canonical;
use crate::engine::kinds;
use crate::hash::{self, Hash};
use crate::testing::{
    self, GOVERNMENT, INSTITUTE, Ledger, MEMBERS, NOTARY, OFFICES, ORGANISER, REGISTRAR, key,
    private_beacon, public,
};

pub(crate) const SHOP: u8 = 120;
pub(super) const BEACON: u8 = 50;
const ROWS: u32 = 6;
const MARGIN: u64 = 20_000;
/// Families on the first list of the housing draw.
const FAMILIES: u32 = 8;
/// The family that a correction removes from it.
pub(crate) const REMOVED: u32 = 1;
const NOTICE: u64 = 3 * 86_400_000;
const HEARING: u64 = 60_000;

pub(super) fn bls(n: u8) -> SeedSecret {
    SeedSecret::from_key_material(&[n; 32]).unwrap()
}

fn seed_key(n: u8) -> bytes::Bytes {
    bls(n).public_key().to_vec().into()
}

/// Members with seed and office keys, and a shop.
pub(super) fn chain(edition: u32) -> Chain {
    let mut genesis = testing::with_offices().genesis;
    genesis.rules_version = edition;
    for (n, member) in (1u8..).zip(&mut genesis.members.as_mut().unwrap().members) {
        member.seed_key = seed_key(n);
        member.seed_key_proof = bls::prove_possession(&bls(n)).to_vec().into();
    }
    genesis.authors.push(v1::Author {
        public_key: public(SHOP),
        name: "pharmacy".to_owned(),
        role: Role::PointOfSale as i32,
        ..Default::default()
    });
    genesis
        .authors
        .sort_by(|a, b| a.public_key.cmp(&b.public_key));
    genesis.beacons = vec![private_beacon(BEACON)];
    Chain::from_bytes(&canonical::encode(&genesis)).unwrap()
}

fn rules(chain: &Chain) -> v1::LotteryOpen {
    let contributor = |member: &v1::Member| v1::Contributor {
        institution: member.institution.clone(),
        seed_key: member.seed_key.clone(),
    };
    v1::LotteryOpen {
        title: "Masks".to_owned(),
        tiers: vec![v1::Tier {
            name: "all".to_owned(),
            quota: 2,
            waiting_list: 2,
            ..Default::default()
        }],
        rows_per_batch: 10,
        notary: public(NOTARY),
        registrar: public(REGISTRAR),
        institute: public(INSTITUTE),
        contributors: chain.members.members.iter().map(contributor).collect(),
        contribution_window_ms: 60_000,
        beacon_margin_ms: MARGIN,
        beacon: beacon::chain_hash(&private_beacon(BEACON)).to_vec().into(),
        max_attempts: 2,
        identity_rule: "text: number".to_owned(),
        registrar_tag_key_commitment: vec![1; 32].into(),
        notary_tag_key_commitment: vec![2; 32].into(),
        max_rows: 40,
        redemption_window_ms: 600_000,
        contact: match chain.genesis.rules_version {
            1 | 2 => String::new(),
            _ => "notary, 010-1234 5678".to_owned(),
        },
        ..Default::default()
    }
}

/// Two rounds: for families without a home, and for all others together with whoever was not drawn.
pub(super) fn housing_rules(chain: &Chain) -> v1::LotteryOpen {
    let tier = |name: &str, then, waiting_list| v1::Tier {
        name: name.to_owned(),
        quota: 2,
        waiting_list,
        then,
    };
    v1::LotteryOpen {
        title: "Homes".to_owned(),
        tiers: vec![tier("no home", 2, 0), tier("all", 0, 2)],
        with_dice: true,
        representatives: 2,
        notice_ms: NOTICE,
        order_of_choice: true,
        objection_window_ms: HEARING,
        redemption_window_ms: 0,
        first_number: 1,
        ..rules(chain)
    }
}

pub(crate) const SALT: [u8; 32] = [77; 32];

pub(crate) fn identity(serial: u64) -> String {
    format!("member {serial}")
}

/// The number of the key that holds the row of `serial`.
pub(crate) fn holder(serial: u64) -> u8 {
    serial as u8 + 200
}

fn identity_hash(serial: u32) -> Hash {
    roster::identity_hash(&SALT, identity(serial.into()).as_bytes())
}

fn row(serial: u32) -> roster::Row {
    let holder = public(holder(serial.into()));
    roster::Row {
        commitment: roster::commitment_of(&identity_hash(serial), &holder).0,
        tag: hash::plain(&serial.to_be_bytes()).0,
        tier: 0,
        weight: 1,
    }
}

/// A row of the housing draw. Families with an even serial have no home.
pub(super) fn family(serial: u32) -> roster::Row {
    roster::Row {
        tier: serial % 2,
        ..row(serial)
    }
}

pub struct Lottery {
    pub ledger: Ledger,
    pub id: Hash,
}

impl Lottery {
    fn submit(
        &mut self,
        kind: EntryKind,
        author: u8,
        approvers: &[u8],
        body: &impl Message,
    ) -> Result<u64, RejectReason> {
        let draft = self.ledger.draft(kind, &self.id.0, body);
        let entry = self.ledger.compose(draft, author, approvers);
        self.ledger.submit(entry)
    }

    pub(crate) fn state(&self) -> v1::LotteryState {
        self.ledger.map(NAMESPACE, &self.id.0).unwrap()
    }

    fn open(chain: Chain, rules: &v1::LotteryOpen) -> Self {
        let mut ledger = Ledger::of(chain);
        let draft = ledger.draft(EntryKind::LotteryOpen, &[], rules);
        let open = ledger.compose(draft, ORGANISER, &[NOTARY]);
        let id = testing::id(&open);
        ledger.submit(open).unwrap();
        Self { ledger, id }
    }

    fn register(&mut self, rows: &[roster::Row]) {
        let mut tiers: Vec<u32> = rows.iter().map(|r| r.tier).collect();
        if tiers.iter().all(|tier| *tier == 0) {
            tiers.clear();
        }
        let chunk = v1::RosterChunk {
            lottery_id: self.id.to_bytes(),
            first_serial: self.state().rows,
            commitments: rows.iter().flat_map(|r| r.commitment).collect(),
            tags: rows.iter().flat_map(|r| r.tag).collect(),
            tiers,
            ..Default::default()
        };
        let chunked = self.submit(EntryKind::RosterChunk, REGISTRAR, &[], &chunk);
        chunked.unwrap();
    }

    fn freeze(&mut self) {
        let state = self.state();
        let freeze = v1::RosterFreeze {
            lottery_id: self.id.to_bytes(),
            roster_root: state.roster_root,
            count: state.rows,
        };
        let frozen = self.submit(EntryKind::RosterFreeze, REGISTRAR, &[NOTARY], &freeze);
        frozen.unwrap();
    }

    /// Opened, filled and frozen; Contributing, since there are no dice.
    fn contributing(edition: u32) -> Self {
        let chain = chain(edition);
        let rules = rules(&chain);
        let mut lottery = Self::open(chain, &rules);
        let rows: Vec<roster::Row> = (0..ROWS).map(row).collect();
        lottery.register(&rows);
        lottery.freeze();
        lottery
    }

    /// Records the document `n`, and returns its hash.
    fn record(&mut self, n: u64) -> bytes::Bytes {
        let document = self.ledger.evidence(n);
        self.ledger.submit(document).unwrap();
        testing::document(n).to_bytes()
    }

    fn contribute(&mut self, n: u8) {
        let state = self.state();
        let message =
            recompute::contribution_message(&self.ledger.chain.id, &self.id, &state).unwrap();
        let body = v1::SeedContribution {
            lottery_id: self.id.to_bytes(),
            attempt: state.attempt,
            seed_key: seed_key(n),
            signature: seed::sign_contribution(&bls(n), &message).to_vec().into(),
        };
        let kind = EntryKind::SeedContribution;
        self.submit(kind, GOVERNMENT, &[], &body).unwrap();
    }

    /// A checkpoint 10 ms after `stamped`, cosigned at `cosigned` by three members' clocks, and a
    /// block that carries its certificate.
    fn certified(&mut self, stamped: u64, cosigned: u64) {
        self.ledger.now = stamped;
        let mut proposal = self.ledger.proposal(vec![]);
        proposal.checkpoint = true;
        let header = self.ledger.run(&proposal).header_bytes;
        let signers = MEMBERS[..3].iter().map(|n| (*n, cosigned));
        let certificate = testing::certificate(&self.ledger.chain.id, header, signers);
        let mut carrier = self.ledger.proposal(vec![]);
        carrier.certificate = Some(certificate);
        self.ledger.run(&carrier);
    }

    fn record_round(&mut self) -> Result<u64, RejectReason> {
        let state = self.state();
        let body = v1::BeaconRound {
            lottery_id: self.id.to_bytes(),
            attempt: state.attempt,
            round: state.beacon_round,
            signature: beacon::sign_round(&bls(BEACON), state.beacon_round)
                .to_vec()
                .into(),
        };
        self.submit(EntryKind::BeaconRound, GOVERNMENT, &[], &body)
    }

    fn round_ms(&self) -> u64 {
        beacon::round_time_ms(&private_beacon(BEACON), self.state().beacon_round)
    }

    fn void(&mut self, approvers: &[u8]) -> Result<u64, RejectReason> {
        let body = v1::LotteryVoid {
            lottery_id: self.id.to_bytes(),
            attempt: self.state().attempt,
            reason: "the close was not certified in time".to_owned(),
            ..Default::default()
        };
        self.submit(EntryKind::LotteryVoid, OFFICES[0], approvers, &body)
    }

    /// Drawn, after three have contributed in time.
    fn draw(&mut self) {
        for n in [1, 2, 4] {
            self.contribute(n);
        }
        let close = self.state().contributions_close_ms;
        self.certified(close, close + 20);
        assert!(self.state().close_certified);
        self.ledger.now = self.round_ms();
        self.record_round().unwrap();
    }

    pub(crate) fn ranking(&self) -> Vec<u64> {
        self.ranking_of(0)
    }

    pub(crate) fn ranking_of(&self, tier: u32) -> Vec<u64> {
        let attempt = self.state().attempt;
        index::ranking_slice(&self.ledger.state, &self.id, attempt, tier, 0, 10).unwrap()
    }

    fn publish(&mut self, serials: Vec<u64>) -> Result<u64, RejectReason> {
        let batch = self.batch(serials);
        self.submit(EntryKind::BatchResult, INSTITUTE, &[], &batch)
    }

    fn batch(&self, serials: Vec<u64>) -> v1::BatchResult {
        v1::BatchResult {
            lottery_id: self.id.to_bytes(),
            attempt: self.state().attempt,
            tier: 0,
            batch: 0,
            serials,
        }
    }

    fn certify(&mut self) {
        let document_hash = self.record(6);
        let certify = v1::LotteryCertify {
            lottery_id: self.id.to_bytes(),
            attempt: self.state().attempt,
            document_hash,
        };
        let kind = EntryKind::LotteryCertify;
        self.submit(kind, NOTARY, &[], &certify).unwrap();
    }

    /// One whose first attempt was voided and whose second one is certified.
    pub(crate) fn whole() -> Self {
        Self::whole_in(1)
    }

    /// The same on a ledger that begins with this edition of the rules.
    pub(crate) fn whole_in(edition: u32) -> Self {
        let mut lottery = Self::contributing(edition);
        let round_ms = lottery.round_ms();
        lottery.certified(round_ms, round_ms + 11);
        lottery.void(&[OFFICES[1], OFFICES[3]]).unwrap();
        lottery.draw();
        lottery.publish(lottery.ranking()[..2].to_vec()).unwrap();
        lottery.certify();
        lottery
    }

    /// A certified housing draw under edition 4 of the rules. The list was corrected, applicants called
    /// digits, and winners chose flats in the drawn order. The last one did not come.
    pub(crate) fn housing() -> Self {
        let chain = chain(4);
        let rules = housing_rules(&chain);
        let mut lottery = Self::open(chain, &rules);
        let families: Vec<roster::Row> = (0..FAMILIES).map(family).collect();
        lottery.register(&families);
        lottery.freeze();
        lottery.correct();
        // The same family, now in the right tier.
        let again = roster::Row {
            tag: row(REMOVED).tag,
            ..family(FAMILIES)
        };
        lottery.register(&[again]);
        lottery.freeze();
        lottery.ledger.now += NOTICE;
        lottery.call_digits();
        lottery.draw();
        lottery.publish_rounds();
        lottery.ledger.now += HEARING;
        lottery.certify();
        lottery.choose();
        lottery
    }

    fn correct(&mut self) {
        let document_hash = self.record(7);
        let correction = v1::RosterCorrection {
            lottery_id: self.id.to_bytes(),
            attempt: 1,
            removed: vec![REMOVED.into()],
            document_hash,
        };
        let kind = EntryKind::RosterCorrection;
        let corrected = self.submit(kind, NOTARY, &[REGISTRAR], &correction);
        corrected.unwrap();
    }

    fn call_digits(&mut self) {
        let evidence_hash = self.record(8);
        let roll = v1::DiceRoll {
            lottery_id: self.id.to_bytes(),
            attempt: 1,
            digits: vec![0, 7].into(),
            evidence_hash,
            callers: vec![FAMILIES.into(), 0],
        };
        let called = self.submit(EntryKind::DiceRoll, NOTARY, &[], &roll);
        called.unwrap();
    }

    /// Publishes the winners of both rounds, and the order of choice.
    fn publish_rounds(&mut self) {
        for tier in 0..3u32 {
            let winners = self.state().results[tier as usize].winners as usize;
            let serials = self.ranking_of(tier)[..winners].to_vec();
            let batch = v1::BatchResult {
                tier,
                ..self.batch(serials)
            };
            let published = self.submit(EntryKind::BatchResult, INSTITUTE, &[], &batch);
            published.unwrap();
        }
    }

    fn choose(&mut self) {
        let document_hash = self.record(9);
        let choice = |(serial, unit): (u64, &str)| v1::UnitChoice {
            serial,
            result: match unit.is_empty() {
                true => v1::ChoiceResult::Absent.into(),
                false => v1::ChoiceResult::Chosen.into(),
            },
            unit: unit.to_owned(),
        };
        let order = self.ranking_of(2).into_iter();
        let choices = order.zip(["3-1201", "3-1202", "5-301", ""]);
        let choices = v1::UnitChoices {
            lottery_id: self.id.to_bytes(),
            attempt: 1,
            choices: choices.map(choice).collect(),
            document_hash,
        };
        let chosen = self.submit(EntryKind::UnitChoices, NOTARY, &[REGISTRAR], &choices);
        chosen.unwrap();
    }

    /// What the shop hands in for the holder of `serial`.
    pub(crate) fn redemption(&self, serial: u64, signed_at_ms: u64) -> v1::Redemption {
        let tree = TreeId::roster(&self.id);
        let leaf = |serial: u64| Some(row(serial as u32).leaf_hash());
        let state = &self.ledger.state;
        let path = log::inclusion_proof_from(state, &tree, serial, ROWS.into(), leaf).unwrap();
        let shop = public(SHOP);
        let attempt = self.state().attempt;
        let presented = Presented {
            chain_id: &self.ledger.chain.id,
            lottery_id: &self.id,
            attempt,
            serial,
            shop: &shop,
            signed_at_ms,
        };
        let holder = holder(serial);
        let signature = presented.sign(&key(holder));
        v1::Redemption {
            lottery_id: self.id.to_bytes(),
            attempt,
            serial,
            identity_hash: identity_hash(serial as u32).to_bytes(),
            holder_key: public(holder),
            tag: row(serial as u32).tag.to_vec().into(),
            tier: 0,
            weight: 1,
            path: path.into_iter().map(Hash::to_bytes).collect(),
            signed_at_ms,
            holder_signature: signature.to_vec().into(),
        }
    }

    fn redeem(&mut self, serial: u64, signed_at_ms: u64) -> Result<u64, RejectReason> {
        let body = self.redemption(serial, signed_at_ms);
        self.submit(EntryKind::Redemption, SHOP, &[], &body)
    }
}

#[test]
fn a_missed_close_is_voided_by_members_and_the_second_attempt_ends_in_a_prize() {
    let mut lottery = Lottery::contributing(1);
    lottery.contribute(1);
    // A leader that lets the round come out before it stamps the close: the members' own clocks in
    // the certificate tell, and the pinned round is not taken.
    let close = lottery.state().contributions_close_ms;
    let round_ms = lottery.round_ms();
    lottery.certified(close, round_ms - MARGIN / 2);
    assert!(!lottery.state().close_certified);
    let not_shown = Err(RejectReason::BeaconCloseNotCertified);
    assert_eq!(lottery.record_round(), not_shown);
    let members = [OFFICES[1], OFFICES[3]];
    let rejected = lottery.void(&members);
    assert_eq!(rejected, Err(RejectReason::VoidRoundPending));
    // When the chain shows that the time has passed, the members end the attempt.
    lottery.certified(round_ms, round_ms + 11);
    lottery.void(&members).unwrap();
    let state = lottery.state();
    assert_eq!(
        (state.attempt, state.stage()),
        (2, LotteryStage::Contributing)
    );

    lottery.draw();
    let state = lottery.state();
    let chain = &lottery.ledger.chain;
    recompute::recompute(chain, &lottery.id, &state, (0..ROWS).map(row)).unwrap();
    let seed_with = |dice: &[u8]| {
        let dice = dice.to_vec().into();
        recompute::seed_with_dice(&chain.id, &lottery.id, &state, dice).unwrap()
    };
    assert_eq!(seed_with(&state.dice).0[..], state.seed[..]);
    assert_ne!(seed_with(&[6]).0[..], state.seed[..]);
    let ranking = lottery.ranking();
    let differs = |lottery: &Lottery, serials: &[u64]| {
        let batch = lottery.batch(serials.to_vec());
        prove::first_difference(&lottery.ledger.state, &lottery.id, &batch).unwrap()
    };
    let (wrong, right) = ([ranking[0], ranking[2]], &ranking[..2]);
    assert_eq!(differs(&lottery, &wrong), Some(1));
    let rejected = lottery.publish(wrong.to_vec());
    assert_eq!(rejected, Err(RejectReason::BatchMismatch));
    assert_eq!(differs(&lottery, right), None);
    let explain = kinds::explainer(EntryKind::BatchResult, RejectReason::BatchMismatch).unwrap();
    let detail = |serials: &[u64]| {
        let body = canonical::encode(&lottery.batch(serials.to_vec()));
        explain(&lottery.ledger.state, &body).unwrap()
    };
    assert_eq!(
        detail(&wrong),
        "batch 1 of tier 0 differs from the draw at rank 2"
    );
    assert_eq!(detail(right), "");
    lottery.publish(right.to_vec()).unwrap();
    lottery.certify();

    let now = lottery.ledger.now;
    lottery.redeem(ranking[0], now).unwrap();
    let again = lottery.redeem(ranking[0], now + 5);
    assert_eq!(again, Err(RejectReason::RedemptionTwice));
    let loser = lottery.redeem(ranking[2], now + 5);
    assert_eq!(loser, Err(RejectReason::RedemptionNotAWinner));
}

#[test]
fn who_strips_an_approval_of_a_void_leaves_no_trace_and_the_full_one_is_taken() {
    let mut lottery = Lottery::contributing(1);
    let round_ms = lottery.round_ms();
    lottery.certified(round_ms, round_ms + 11);
    let body = v1::LotteryVoid {
        lottery_id: lottery.id.to_bytes(),
        attempt: 1,
        reason: "the close was not certified in time".to_owned(),
        ..Default::default()
    };
    let draft = lottery
        .ledger
        .draft(EntryKind::LotteryVoid, &lottery.id.0, &body);
    let full = lottery
        .ledger
        .compose(draft, OFFICES[0], &[OFFICES[1], OFFICES[3]]);
    let mut stripped = full.clone();
    let author = v1::SignaturePurpose::Author as i32;
    let last = stripped
        .signatures
        .iter()
        .rposition(|s| s.purpose != author);
    stripped.signatures.remove(last.unwrap());
    let applied = lottery.ledger.block(vec![stripped]);
    assert!(applied.outcomes.is_empty());
    lottery.ledger.submit(full).unwrap();
    assert_eq!(lottery.state().attempt, 2);
}
