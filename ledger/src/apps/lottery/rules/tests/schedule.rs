//! The schedule says of every state what the rules accept next, and of nothing that they reject.

use proptest::prelude::*;
use proptest::test_runner::RngSeed;

use super::closed::closed_rules;
use super::*;
use crate::apps::lottery::publication::public_ranks;
use crate::apps::lottery::schedule::{Moment, Wait, waits_for};

const HEARING: u64 = 50_000;
/// From a block to its certificate.
const SIGNING: u64 = 100;
const CONTRIBUTORS: [u8; 3] = [1, 2, 3];

#[derive(Debug, Clone)]
pub(super) enum Op {
    /// Does what the schedule says.
    Follow,
    /// Nobody writes for a while.
    Pass(u64),
    /// Objects against the attempt as a whole, or against one row.
    Object(bool),
    /// Decides the oldest objection.
    Rule(bool),
    Void,
}

pub(super) fn op() -> impl Strategy<Value = Op> {
    prop_oneof![
        12 => Just(Op::Follow),
        3 => prop_oneof![Just(1), 0..MARGIN, 0..3 * WINDOW, Just(8 * 86_400_000)].prop_map(Op::Pass),
        1 => any::<bool>().prop_map(Op::Object),
        1 => any::<bool>().prop_map(Op::Rule),
        1 => Just(Op::Void),
    ]
}

/// A lottery with a filled roster. Each block contains the certificate of the one before.
pub(super) struct Walk {
    pub(super) ledger: Ledger,
    pub(super) id: Hash,
    /// Time and certificate of the newest block.
    newest: (u64, u64),
    open: Vec<Hash>,
}

impl Walk {
    fn new(closed: bool) -> Walk {
        Walk::in_edition(1, closed)
    }

    pub(super) fn in_edition(edition: u32, closed: bool) -> Walk {
        let rules = v1::LotteryOpen {
            objection_window_ms: HEARING,
            ..if closed { closed_rules() } else { rules() }
        };
        let (mut ledger, id) = opened_in(edition, &rules);
        ledger.accept(&chunk(&id, 0, &rows(0..ROWS)));
        let newest = (ledger.now, ledger.now + SIGNING);
        Walk {
            ledger,
            id,
            newest,
            open: Vec::new(),
        }
    }

    /// How many objections hold beyond this attempt.
    fn standing(&self) -> usize {
        let namespace = crate::apps::lottery::STANDING_NAMESPACE;
        let list: Option<v1::StandingObjections> = map_message(&self.ledger, namespace, &self.id.0);
        list.unwrap_or_default().objections.len()
    }

    fn moment(&self) -> Moment {
        Moment {
            ledger_ms: self.newest.0,
            now_ms: self.ledger.now,
        }
    }

    /// The newest block's certificate, which members renew until the next block contains it.
    fn certificate(&self) -> (u64, u64) {
        (self.newest.0, self.newest.1.max(self.ledger.now))
    }

    /// The next block, with this entry if there is one.
    fn block(&mut self, entry: Option<&Admitted>) -> Result<(), RejectReason> {
        let (header_ms, cosigned_ms) = self.certificate();
        self.ledger.certificate(header_ms, cosigned_ms);
        let outcome = entry.map_or(Ok(()), |entry| self.ledger.apply(entry));
        self.newest = (self.ledger.now, self.ledger.now + SIGNING);
        outcome
    }

    fn accepts(&self, entry: &Admitted) -> bool {
        self.ledger.would_accept(entry, self.certificate())
    }

    fn dice(&self, attempt: u32) -> Admitted {
        let body = v1::DiceRoll {
            attempt,
            ..dice_body(&self.id, &[1, 6, 3])
        };
        entry(EntryKind::DiceRoll, NOTARY, &[], &self.id.0, &body)
    }

    fn contribution(&self, n: u8) -> Admitted {
        contribution(&self.id, &contribution_body(&self.ledger, &self.id, n))
    }

    fn round(&self, lottery: &v1::LotteryState) -> Admitted {
        let body = v1::BeaconRound {
            attempt: lottery.attempt,
            ..round_body(&self.id, lottery.beacon_round.max(1))
        };
        entry(EntryKind::BeaconRound, AUTHORITY, &[], &self.id.0, &body)
    }

    /// The first batch that is not published.
    fn batch(&self, lottery: &v1::LotteryState) -> Option<Admitted> {
        let rules = lottery.rules.as_ref().unwrap();
        let (state, id, attempt) = (&self.ledger.state, &self.id, lottery.attempt);
        (0u32..).zip(&lottery.results).find_map(|(tier, result)| {
            let first = u64::from(result.batches_published * rules.rows_per_batch);
            let left = public_ranks(rules, result).checked_sub(first)?;
            let count = left.min(rules.rows_per_batch.into()) as usize;
            let serials = ranking_slice(state, id, attempt, tier, first, count).unwrap();
            let batch = batch_of(id, attempt, tier, result.batches_published, serials);
            (count > 0).then_some(batch)
        })
    }

    fn certify(&self, attempt: u32) -> Admitted {
        let body = v1::LotteryCertify {
            lottery_id: self.id.to_bytes(),
            attempt,
            document_hash: DEED.to_vec().into(),
        };
        entry(EntryKind::LotteryCertify, NOTARY, &[], &self.id.0, &body)
    }

    fn void(&self, attempt: u32, absentees: Vec<Bytes>) -> Admitted {
        let body = v1::LotteryVoid {
            absentees,
            ..void_body(&self.id, attempt, &PAPER.to_vec().into())
        };
        void(&self.id, &body)
    }

    fn object(&mut self, attempt: u32, whole: bool) {
        let serials = if whole { vec![] } else { vec![3] };
        let body = v1::Objection {
            lottery_id: self.id.to_bytes(),
            attempt,
            serials,
            document_hash: PAPER.to_vec().into(),
        };
        let objection = entry(EntryKind::Objection, NOTARY, &[], &self.id.0, &body);
        // Nothing is recorded twice.
        let known: Option<v1::ObjectionState> = map_message(
            &self.ledger,
            crate::apps::lottery::OBJECTION_NAMESPACE,
            &objection.id.0,
        );
        if known.is_none() && self.block(Some(&objection)).is_ok() {
            self.open.push(objection.id);
        }
    }

    fn rule(&mut self, attempt: u32, upheld: bool) -> Option<Result<(), RejectReason>> {
        let objection = *self.open.first()?;
        let decision = match upheld {
            true => v1::RulingDecision::Upheld,
            false => v1::RulingDecision::Dismissed,
        };
        let body = v1::Ruling {
            lottery_id: self.id.to_bytes(),
            attempt,
            objection: objection.to_bytes(),
            decision: decision as i32,
            document_hash: PAPER.to_vec().into(),
        };
        let ruling = entry(EntryKind::Ruling, NOTARY, &[REGISTRAR], &self.id.0, &body);
        let outcome = self.block(Some(&ruling));
        if outcome.is_ok() {
            self.open.remove(0);
        }
        Some(outcome)
    }

    /// Compares what the schedule says with what the rules accept in the next block.
    fn compare(&self) {
        let lottery = self.ledger.lottery(&self.id);
        let attempt = lottery.attempt;
        let wait = waits_for(&self.ledger.chain, &lottery, &self.moment()).unwrap();
        let certifies = self.accepts(&self.certify(attempt));
        assert_eq!(certifies, wait == Wait::Certificate, "{wait:?}");
        if let Wait::Void { from_ms } = wait {
            let can_void = self.newest.0 >= from_ms;
            let voids = self.accepts(&self.void(attempt, vec![]));
            assert!(voids || !can_void, "{wait:?}");
        }
        // In earlier editions, a tainted attempt goes on, although it can only be voided in the end.
        if lottery.tainted {
            let given = CONTRIBUTORS.map(|n| self.contribution(n));
            let useless = given.into_iter().chain([self.dice(attempt)]);
            let mut useless = useless.chain(self.batch(&lottery));
            let none = useless.all(|entry| !self.accepts(&entry));
            assert!(none || lottery.rules_version < 3, "{wait:?}");
            return;
        }
        let throws = self.accepts(&self.dice(attempt));
        assert_eq!(throws, wait == Wait::Dice, "{wait:?}");
        let publishes = self.batch(&lottery).is_some_and(|b| self.accepts(&b));
        assert_eq!(publishes, matches!(wait, Wait::Results { .. }), "{wait:?}");
        if lottery.stage() != LotteryStage::Contributing {
            return;
        }
        let draws = self.accepts(&self.round(&lottery));
        let expected = matches!(wait, Wait::Round { .. } | Wait::Draw);
        // The block that shows the close could contain the round, too, if anybody knew it so early.
        let shows = matches!(wait, Wait::Close { .. });
        assert!(draws == expected || shows, "{wait:?}");
        let awaited: Vec<Bytes> = match &wait {
            Wait::Contributions { awaited, .. } | Wait::Absentees { awaited, .. } => {
                awaited.iter().map(|c| c.seed_key.clone()).collect()
            }
            _ => vec![],
        };
        for n in CONTRIBUTORS {
            let takes = self.accepts(&self.contribution(n));
            assert_eq!(takes, awaited.contains(&seed_key(n)), "{n}: {wait:?}");
        }
        let drops = self.accepts(&self.void(attempt, awaited.into_iter().take(1).collect()));
        if let Wait::Absentees { .. } = wait {
            assert!(drops, "{wait:?}");
        }
    }

    /// Does what the schedule says, which the rules must accept.
    fn follow(&mut self) {
        let lottery = self.ledger.lottery(&self.id);
        let attempt = lottery.attempt;
        let wait = waits_for(&self.ledger.chain, &lottery, &self.moment()).unwrap();
        let context = format!("{wait:?}");
        let entry = match wait {
            Wait::Nothing => return,
            Wait::Registration => freeze(&self.id, &lottery.roster_root, lottery.rows),
            Wait::Dice => self.dice(attempt),
            Wait::Contributions { awaited, .. } | Wait::Absentees { awaited, .. }
                if !awaited.is_empty() =>
            {
                let next = |n: &u8| awaited[0].seed_key == seed_key(*n);
                self.contribution(CONTRIBUTORS.into_iter().find(next).unwrap())
            }
            Wait::Draw => self.round(&lottery),
            Wait::Results { .. } => self.batch(&lottery).unwrap(),
            Wait::Rulings { .. } => {
                assert_eq!(self.rule(attempt, false), Some(Ok(())), "{context}");
                return;
            }
            Wait::Certificate => self.certify(attempt),
            Wait::Void { from_ms } if self.newest.0 >= from_ms => self.void(attempt, vec![]),
            // Time, or a block of that time.
            _ => {
                let until = wait.until_ms().map_or(0, |until| until + 1);
                self.ledger.now = self.ledger.now.max(until);
                self.block(None).unwrap();
                return;
            }
        };
        assert_eq!(self.block(Some(&entry)), Ok(()), "{context}");
    }

    pub(super) fn step(&mut self, op: &Op) {
        self.ledger.now += 1;
        let attempt = self.ledger.lottery(&self.id).attempt;
        match *op {
            Op::Follow => self.follow(),
            Op::Pass(ms) => self.ledger.now += ms,
            Op::Object(whole) => self.object(attempt, whole),
            Op::Rule(upheld) => drop(self.rule(attempt, upheld)),
            Op::Void => drop(self.block(Some(&self.void(attempt, vec![])))),
        }
        let lottery = self.ledger.lottery(&self.id);
        if lottery.attempt != attempt && lottery.rules_version < 3 {
            self.open.clear();
        }
    }
}

proptest! {
    #![proptest_config(ProptestConfig {
        cases: 24,
        rng_seed: RngSeed::Fixed(24),
        ..ProptestConfig::default()
    })]

    #[test]
    fn whatever_happens_the_schedule_names_what_the_rules_accept(
        edition in prop_oneof![Just(1), Just(3)],
        closed in any::<bool>(),
        ops in proptest::collection::vec(op(), 1..24),
    ) {
        let mut walk = Walk::in_edition(edition, closed);
        for op in &ops {
            walk.compare();
            walk.step(op);
        }
        walk.compare();
    }

    #[test]
    fn editions_agree_until_an_attempt_is_tainted_or_a_void_meets_objections(
        closed in any::<bool>(),
        ops in proptest::collection::vec(op(), 1..24),
    ) {
        let mut walks = [2, 3].map(|edition| Walk::in_edition(edition, closed));
        for op in &ops {
            let standing = walks[1].standing();
            let before = walks[1].ledger.lottery(&walks[1].id);
            for walk in &mut walks {
                walk.step(op);
            }
            let [old, new] = walks.each_ref().map(|walk| walk.ledger.lottery(&walk.id));
            if new.tainted || (standing > 0 && new.voids.len() > before.voids.len()) {
                break;
            }
            prop_assert_eq!((old.rules_version, new.rules_version), (0, 3));
            prop_assert_eq!(old, v1::LotteryState { rules_version: 0, ..new });
        }
    }
}

#[test]
fn who_follows_the_schedule_gets_a_certified_lottery() {
    for closed in [true, false] {
        let mut walk = Walk::new(closed);
        for _ in 0..30 {
            walk.follow();
        }
        let lottery = walk.ledger.lottery(&walk.id);
        assert_eq!(lottery.stage(), LotteryStage::Certified);
        assert_eq!(lottery.attempt, 1);
    }
}

#[test]
fn after_the_close_it_depends_on_the_certificate_whether_the_round_still_draws() {
    let mut walk = Walk::new(false);
    walk.follow();
    walk.follow();
    let mut lottery = walk.ledger.lottery(&walk.id);
    let close_ms = lottery.contributions_close_ms;
    let round_ms = beacon::round_time_ms(&private_beacon(BEACON), lottery.beacon_round);
    let chain = &walk.ledger.chain;
    let at = |lottery: &v1::LotteryState, now_ms| {
        let ledger_ms = close_ms + 1;
        let moment = Moment { ledger_ms, now_ms };
        format!("{:?}", waits_for(chain, lottery, &moment).unwrap())
    };
    // A later block has to contain the certificate of this one, and in time.
    let before_ms = round_ms - MARGIN / 2;
    let [close, void] = [Wait::Close { before_ms }, Wait::Void { from_ms: round_ms }];
    assert_eq!(at(&lottery, close_ms + 1), format!("{close:?}"));
    assert_eq!(at(&lottery, before_ms), format!("{void:?}"));
    lottery.close_certified = true;
    let round = Wait::Round { at_ms: round_ms };
    assert_eq!(at(&lottery, before_ms), format!("{round:?}"));
    assert_eq!(at(&lottery, round_ms), "Draw");
}

#[test]
fn a_beacon_that_the_genesis_lacks_is_an_error_and_no_closed_lottery() {
    let (ledger, id) = contributing();
    let mut lottery = ledger.lottery(&id);
    lottery.rules.as_mut().unwrap().beacon = vec![9; 32].into();
    let moment = Moment {
        ledger_ms: ledger.now,
        now_ms: ledger.now,
    };
    let error = waits_for(&ledger.chain, &lottery, &moment).unwrap_err();
    assert!(matches!(error, RecomputeError::Incomplete(_)));
}
