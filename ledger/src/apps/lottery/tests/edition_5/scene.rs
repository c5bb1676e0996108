//! A housing draw on a ledger whose blocks each carry the certificate of the one before.

use bytes::Bytes;
use cairn_proto::v1::{self, ChoiceResult, EntryKind, RejectReason, RulingDecision, SeedProfile};
use prost::Message;

use crate::apps::lottery::check::Checked;
use crate::apps::lottery::facts::{ApplicantFacts, LotteryFacts};
use crate::apps::lottery::others::OtherDraws;
use crate::apps::lottery::recorded::Recorded;
use crate::apps::lottery::replay::{self, ReplayError};
use crate::apps::lottery::tests::end_to_end::{self, BEACON, bls, family};
use crate::apps::lottery::{NAMESPACE, beacon, close, index, prove, recompute, seed};
use crate::chain::Chain;
use crate::data::{admission, records};
use crate::encoding::canonical;
use crate::governance::epochs::Epochs;
use crate::hash::Hash;
use crate::testing::{
    self, GOVERNMENT, INSTITUTE, Ledger, MEMBERS, NOTARY, OFFICES, ORGANISER, REGISTRAR, public,
};
use crate::verify;

pub(crate) const HEARING: u64 = 60_000;
pub(crate) const WINDOW: u64 = 60_000;
pub(crate) const DAY: u64 = 86_400_000;
pub(crate) const FLATS: [&str; 5] = ["1-2801", "1-0101", "1-0102", "1-0103", "1-0104"];
const FAMILIES: u32 = 8;

pub(crate) type Outcome = Result<(), RejectReason>;

/// The name of the member with this index.
pub(crate) fn institution(index: usize) -> String {
    format!("institution {}", MEMBERS[index])
}

/// A ledger whose organiser, notary and registrar belong to the members with these indexes.
pub(crate) fn chain_with(edition: u32, offices: [usize; 3]) -> Chain {
    let mut genesis = end_to_end::chain(edition).genesis;
    for (office, member) in [ORGANISER, NOTARY, REGISTRAR].into_iter().zip(offices) {
        let mut authors = genesis.authors.iter_mut();
        let author = authors.find(|author| author.public_key == public(office));
        author.unwrap().name = institution(member);
    }
    genesis.beacons.extend(beacon::public());
    let beacons = &mut genesis.beacons;
    beacons.sort_by(|a, b| a.public_key.cmp(&b.public_key));
    Chain::from_bytes(&canonical::encode(&genesis)).unwrap()
}

/// Makes the members with these indexes the contributors.
pub(crate) fn set_contributors(chain: &Chain, rules: &mut v1::LotteryOpen, members: &[usize]) {
    let contributor = |index: &usize| v1::Contributor {
        institution: institution(*index),
        seed_key: chain.members.members[*index].seed_key.clone(),
    };
    rules.contributors = members.iter().map(contributor).collect();
}

pub(crate) fn choice(serial: u64, result: ChoiceResult, unit: &str) -> v1::UnitChoice {
    v1::UnitChoice {
        serial,
        result: result.into(),
        unit: unit.to_owned(),
    }
}

#[derive(Clone)]
pub(crate) struct Scene {
    pub ledger: Ledger,
    /// The rules for the next lottery: at first a closed one, without digits and notice.
    pub rules: v1::LotteryOpen,
    /// The lottery that entries are about.
    pub id: Hash,
    /// How far the next block's timestamp is behind the members' clocks.
    pub backdated_ms: u64,
    /// Whether the leader leaves certificates out.
    pub withholds: bool,
    pub newest: Option<v1::Checkpoint>,
}

impl Scene {
    /// Organiser, notary and registrar are the first three members; notary and registrar contribute.
    pub(crate) fn new(edition: u32) -> Scene {
        Scene::on(chain_with(edition, [0, 1, 2]))
    }

    pub(crate) fn on(chain: Chain) -> Scene {
        let mut rules = v1::LotteryOpen {
            seed_profile: SeedProfile::Closed.into(),
            beacon: Bytes::new(),
            beacon_margin_ms: 0,
            with_dice: false,
            representatives: 0,
            notice_ms: 0,
            ..end_to_end::housing_rules(&chain)
        };
        set_contributors(&chain, &mut rules, &[1, 2]);
        let mut scene = Scene {
            ledger: Ledger::of(chain),
            rules,
            id: Hash::ZERO,
            backdated_ms: 0,
            withholds: false,
            newest: None,
        };
        scene.block(vec![scene.ledger.evidence(1)]);
        scene
    }

    /// The next lottery has the private beacon.
    pub(crate) fn with_beacon(mut self) -> Scene {
        let beacon = testing::private_beacon(BEACON);
        self.rules.set_seed_profile(SeedProfile::Beacon);
        self.rules.beacon = beacon::chain_hash(&beacon).to_vec().into();
        self.rules.beacon_margin_ms = 20_000;
        self
    }

    /// The document that all entries cite.
    pub(crate) fn paper() -> Bytes {
        testing::document(1).to_bytes()
    }

    /// A checkpoint with these entries, which members cosign at once.
    pub(crate) fn block(&mut self, entries: Vec<v1::SignedEntry>) -> Vec<v1::Outcome> {
        let proposal = v1::Proposal {
            checkpoint: true,
            certificate: self.newest.clone().filter(|_| !self.withholds),
            ..self.ledger.proposal(entries)
        };
        let applied = self.ledger.run(&proposal);
        // After a backdated block, ledger time is right again.
        self.ledger.now += std::mem::take(&mut self.backdated_ms);
        let signers = MEMBERS[..3].iter().map(|n| (*n, self.ledger.now + 1));
        let chain_id = &self.ledger.chain.id;
        self.newest = Some(testing::certificate(
            chain_id,
            applied.header_bytes,
            signers,
        ));
        applied.outcomes
    }

    pub(crate) fn wait(&mut self, ms: u64) {
        self.ledger.now += ms;
    }

    fn sign(&self, kind: EntryKind, signers: &[u8], body: &impl Message) -> v1::SignedEntry {
        let subject = match kind {
            EntryKind::LotteryOpen | EntryKind::RulesChange => &[][..],
            _ => &self.id.0[..],
        };
        let draft = self.ledger.draft(kind, subject, body);
        self.ledger.compose(draft, signers[0], &signers[1..])
    }

    fn record(&mut self, entry: v1::SignedEntry) -> Result<Hash, RejectReason> {
        let id = testing::id(&entry);
        match self.block(vec![entry])[0].rejected() {
            RejectReason::Unspecified => Ok(id),
            reason => Err(reason),
        }
    }

    pub(crate) fn submit(
        &mut self,
        kind: EntryKind,
        signers: &[u8],
        body: &impl Message,
    ) -> Outcome {
        self.record(self.sign(kind, signers, body)).map(|_| ())
    }

    pub(crate) fn state(&self) -> v1::LotteryState {
        self.ledger.map(NAMESPACE, &self.id.0).unwrap()
    }

    /// The next block is the first one of the next edition.
    pub(crate) fn upgrade(&mut self) {
        let change = v1::RulesChange {
            rules_version: self.ledger.tip().header.rules_version + 1,
            from_height: self.ledger.tip().header.height + 2,
        };
        let changed = self.submit(EntryKind::RulesChange, &OFFICES[..3], &change);
        changed.unwrap();
    }

    pub(crate) fn opening(&self) -> v1::SignedEntry {
        self.sign(EntryKind::LotteryOpen, &[ORGANISER, NOTARY], &self.rules)
    }

    pub(crate) fn open(&mut self) -> Outcome {
        self.id = self.record(self.opening())?;
        Ok(())
    }

    /// Opens a lottery and fills its roster.
    pub(crate) fn register(&mut self) {
        self.open().unwrap();
        self.fill();
    }

    pub(crate) fn fill(&mut self) {
        let rows: Vec<_> = (0..FAMILIES).map(family).collect();
        let chunk = v1::RosterChunk {
            lottery_id: self.id.to_bytes(),
            commitments: rows.iter().flat_map(|row| row.commitment).collect(),
            tags: rows.iter().flat_map(|row| row.tag).collect(),
            tiers: rows.iter().map(|row| row.tier).collect(),
            ..Default::default()
        };
        let filled = self.submit(EntryKind::RosterChunk, &[REGISTRAR], &chunk);
        filled.unwrap();
    }

    pub(crate) fn freeze(&mut self) {
        let freeze = v1::RosterFreeze {
            lottery_id: self.id.to_bytes(),
            roster_root: self.state().roster_root,
            count: FAMILIES.into(),
        };
        let frozen = self.submit(EntryKind::RosterFreeze, &[REGISTRAR, NOTARY], &freeze);
        frozen.unwrap();
    }

    pub(crate) fn roll(&mut self) -> Outcome {
        let roll = v1::DiceRoll {
            lottery_id: self.id.to_bytes(),
            attempt: self.state().attempt,
            digits: vec![3, 6].into(),
            evidence_hash: Scene::paper(),
            callers: Vec::new(),
        };
        self.submit(EntryKind::DiceRoll, &[NOTARY], &roll)
    }

    pub(crate) fn contribute(&mut self, member: usize) -> Outcome {
        let (state, secret) = (self.state(), bls(member as u8 + 1));
        let message = recompute::contribution_message(&self.ledger.chain.id, &self.id, &state);
        let signature = seed::sign_contribution(&secret, &message.unwrap());
        let given = v1::SeedContribution {
            lottery_id: self.id.to_bytes(),
            attempt: state.attempt,
            seed_key: secret.public_key().to_vec().into(),
            signature: signature.to_vec().into(),
        };
        self.submit(EntryKind::SeedContribution, &[GOVERNMENT], &given)
    }

    /// Everybody who is awaited contributes, which draws a closed lottery.
    pub(crate) fn contribute_all(&mut self) {
        let state = self.state();
        for contributor in close::awaited(state.rules.as_ref().unwrap(), &state) {
            let member = (0..4).find(|index| institution(*index) == contributor.institution);
            self.contribute(member.unwrap()).unwrap();
        }
    }

    /// The leader's two blocks after the close.
    pub(crate) fn close(&mut self) {
        self.ledger.now = self.state().contributions_close_ms;
        self.block(Vec::new());
        self.block(Vec::new());
    }

    pub(crate) fn record_round(&mut self) -> Outcome {
        let state = self.state();
        let signature = beacon::sign_round(&bls(BEACON), state.beacon_round);
        let round = v1::BeaconRound {
            lottery_id: self.id.to_bytes(),
            attempt: state.attempt,
            round: state.beacon_round,
            signature: signature.to_vec().into(),
        };
        self.submit(EntryKind::BeaconRound, &[GOVERNMENT], &round)
    }

    /// Opens a closed lottery and draws it.
    pub(crate) fn draw(&mut self) -> Hash {
        self.register();
        self.freeze();
        self.contribute_all();
        self.id
    }

    pub(crate) fn void(&mut self, absentees: &[usize]) -> Outcome {
        let members = &self.ledger.chain.members.members;
        let mut absentees: Vec<Bytes> = (absentees.iter())
            .map(|index| members[*index].seed_key.clone())
            .collect();
        absentees.sort();
        let void = v1::LotteryVoid {
            lottery_id: self.id.to_bytes(),
            attempt: self.state().attempt,
            reason: "the hall's screen failed".to_owned(),
            evidence_hash: Scene::paper(),
            absentees,
        };
        self.submit(EntryKind::LotteryVoid, &OFFICES[..3], &void)
    }

    pub(crate) fn ranking(&self, tier: u32) -> Vec<u64> {
        let attempt = self.state().attempt;
        index::ranking_slice(&self.ledger.state, &self.id, attempt, tier, 0, 10).unwrap()
    }

    /// Publishes the winners of all results. The last batch is backdated by `last_backdated_ms`.
    pub(crate) fn publish_backdated(&mut self, last_backdated_ms: u64) {
        let state = self.state();
        for (tier, result) in (0u32..).zip(&state.results) {
            let batch = v1::BatchResult {
                lottery_id: self.id.to_bytes(),
                attempt: state.attempt,
                tier,
                batch: 0,
                serials: self.ranking(tier)[..result.winners as usize].to_vec(),
            };
            if tier as usize + 1 == state.results.len() {
                self.backdated_ms = last_backdated_ms;
            }
            let published = self.submit(EntryKind::BatchResult, &[INSTITUTE], &batch);
            published.unwrap();
        }
    }

    pub(crate) fn certify(&mut self) -> Outcome {
        let certificate = v1::LotteryCertify {
            lottery_id: self.id.to_bytes(),
            attempt: self.state().attempt,
            document_hash: Scene::paper(),
        };
        self.submit(EntryKind::LotteryCertify, &[NOTARY], &certificate)
    }

    /// Publishes and certifies the drawn lottery, and returns the order of choice.
    pub(crate) fn finish(&mut self) -> [u64; 4] {
        self.publish_backdated(0);
        self.wait(HEARING);
        self.certify().unwrap();
        self.ranking(2).try_into().unwrap()
    }

    pub(crate) fn choices(&mut self, choices: Vec<v1::UnitChoice>) -> Outcome {
        let given = v1::UnitChoices {
            lottery_id: self.id.to_bytes(),
            attempt: self.state().attempt,
            choices,
            document_hash: Scene::paper(),
        };
        self.submit(EntryKind::UnitChoices, &[NOTARY, REGISTRAR], &given)
    }

    pub(crate) fn choose(&mut self, serial: u64, unit: &str) -> Outcome {
        self.choices(vec![choice(serial, ChoiceResult::Chosen, unit)])
    }

    pub(crate) fn object(&mut self, serial: u64) -> Hash {
        let objection = v1::Objection {
            lottery_id: self.id.to_bytes(),
            attempt: self.state().attempt,
            serials: vec![serial],
            document_hash: Scene::paper(),
        };
        let entry = self.sign(EntryKind::Objection, &[NOTARY], &objection);
        self.record(entry).unwrap()
    }

    pub(crate) fn rule(&mut self, objection: Hash, decision: RulingDecision) -> Outcome {
        let ruling = v1::Ruling {
            lottery_id: self.id.to_bytes(),
            attempt: self.state().attempt,
            objection: objection.to_bytes(),
            decision: decision.into(),
            document_hash: Scene::paper(),
        };
        self.submit(EntryKind::Ruling, &[NOTARY, REGISTRAR], &ruling)
    }

    /// Gives the prize of `vacated` to the rows at these ranks of the waiting list.
    pub(crate) fn promote(&mut self, vacated: u64, ranks: std::ops::Range<usize>) -> Outcome {
        let promotion = v1::Promotion {
            lottery_id: self.id.to_bytes(),
            attempt: self.state().attempt,
            tier: 1,
            vacated: vec![vacated],
            serials: self.ranking(1)[ranks].to_vec(),
        };
        self.submit(EntryKind::Promotion, &[GOVERNMENT], &promotion)
    }

    pub(crate) fn proof(&self, serial: u64) -> v1::ApplicantProof {
        let root = self.ledger.tip().map_root().unwrap();
        let proof = prove::prove_applicant(&self.ledger.state, &root, &self.id, serial);
        v1::ApplicantProof {
            checkpoint: self.newest.clone(),
            ..proof.unwrap().unwrap()
        }
    }

    pub(crate) fn checked(&self, serial: u64) -> Checked {
        let verified = verify::applicant(&self.ledger.chain, &self.proof(serial), None);
        verified.unwrap().0
    }

    /// What the row's proof says.
    pub(crate) fn facts(&self, serial: u64) -> ApplicantFacts {
        let chain = &self.ledger.chain;
        ApplicantFacts::of(chain, &self.proof(serial), &self.checked(serial))
    }

    /// The entries of the lottery's record.
    pub(crate) fn entries(&self) -> Vec<Recorded> {
        let (ledger, id) = (&self.ledger, self.id);
        let entry = |leaf: u64| {
            let found = records::signed_entry(&ledger.state, leaf, records::Bodies::All);
            let entry = admission::parse(&ledger.chain, found.unwrap().unwrap()).unwrap();
            let is_own = entry.id == id || entry.envelope.subject == id.0[..];
            let recorded = Recorded::of(leaf, &entry, Bytes::copy_from_slice).unwrap();
            recorded.filter(|_| is_own)
        };
        let size = ledger.tip().header.tree_size;
        (0..size).filter_map(entry).collect()
    }

    /// What the record says.
    pub(crate) fn record_facts(&self) -> LotteryFacts {
        let (chain, others) = (&self.ledger.chain, OtherDraws::Unknown);
        LotteryFacts::of_record(chain, &self.state(), &self.entries(), &|_| None, others)
    }

    pub(crate) fn replay(&self, entries: &[Recorded]) -> Result<(), ReplayError> {
        self.replay_to(&self.state(), entries)
    }

    pub(crate) fn replay_to(
        &self,
        state: &v1::LotteryState,
        entries: &[Recorded],
    ) -> Result<(), ReplayError> {
        let ledger = &self.ledger;
        let voided = |void: &v1::AttemptVoid| {
            let found = prove::voided_attempt(&ledger.state, &self.id, void.attempt);
            found.unwrap().unwrap()
        };
        let voided: Vec<_> = state.voids.iter().map(voided).collect();
        let record = replay::Record {
            chain: &ledger.chain,
            id: &self.id,
            state,
            voided: &voided,
            entries,
            authors: &ledger.chain.genesis.authors,
            epochs: &Epochs::of_genesis(&ledger.chain),
            until_ms: ledger.tip().header.timestamp_ms,
            rules_version: state.rules_version,
        };
        record.replay_roster()?;
        record.replay_attempts()
    }

    /// Asserts that the whole record is accepted.
    #[track_caller]
    pub(crate) fn assert_replays(&self) {
        assert_eq!(self.replay(&self.entries()), Ok(()));
    }
}
