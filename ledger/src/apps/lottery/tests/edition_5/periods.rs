//! A leader that backdates the block with which a period begins, or leaves out certificates.

use cairn_proto::v1::RulingDecision;
use proptest::prelude::*;
use proptest::test_runner::RngSeed;

use super::*;
use crate::apps::lottery::periods::{MAX_POSTPONEMENTS, TOLERANCE_MS};
use crate::engine::apply;

/// An entry that has to wait for the end of a period.
type Ends = Box<dyn Fn(&mut Scene) -> Outcome>;
/// Begins a period of a minute in a block that is backdated by a day.
type Begins = fn(&mut Scene) -> Ends;

const PERIODS: [(RejectReason, Begins); 8] = [
    (RejectReason::NoticePeriod, |scene| {
        (scene.rules.notice_ms, scene.rules.with_dice) = (WINDOW, true);
        frozen(scene, DAY);
        Box::new(Scene::roll)
    }),
    (RejectReason::NoticePeriod, |scene| {
        scene.rules.notice_ms = WINDOW;
        frozen(scene, DAY);
        Box::new(|scene| scene.contribute(1))
    }),
    (RejectReason::NoticePeriod, |scene| {
        (scene.rules.notice_ms, scene.rules.with_dice) = (WINDOW, true);
        frozen(scene, 0);
        scene.backdated_ms = DAY;
        scene.void(&[]).unwrap();
        Box::new(Scene::roll)
    }),
    (RejectReason::VoidNotAbsent, |scene| {
        frozen(scene, DAY);
        Box::new(|scene| scene.void(&[1]))
    }),
    (RejectReason::ObjectionsOpen, |scene| {
        scene.draw();
        scene.publish_backdated(DAY);
        Box::new(Scene::certify)
    }),
    (RejectReason::RulingEarly, |scene| {
        scene.draw();
        let [first, ..] = scene.finish();
        scene.backdated_ms = DAY;
        let objection = scene.object(first);
        Box::new(move |scene| scene.rule(objection, RulingDecision::Upheld))
    }),
    (RejectReason::PromotionNotFree, |scene| {
        redeemable(scene, DAY);
        Box::new(|scene| scene.promote(scene.ranking(1)[0], 2..3))
    }),
    (RejectReason::PromotionNotFree, |scene| {
        redeemable(scene, 0);
        scene.wait(WINDOW);
        scene.backdated_ms = DAY;
        scene.promote(scene.ranking(1)[0], 2..3).unwrap();
        Box::new(|scene| scene.promote(scene.ranking(1)[2], 3..4))
    }),
];

fn frozen(scene: &mut Scene, backdated_ms: u64) {
    scene.register();
    scene.backdated_ms = backdated_ms;
    scene.freeze();
}

fn redeemable(scene: &mut Scene, backdated_ms: u64) {
    (
        scene.rules.order_of_choice,
        scene.rules.redemption_window_ms,
    ) = (false, WINDOW);
    scene.draw();
    scene.publish_backdated(0);
    scene.wait(HEARING);
    scene.backdated_ms = backdated_ms;
    scene.certify().unwrap();
}

/// Asserts that the period lasts a minute from the certificate of its first block.
#[track_caller]
fn assert_lasts(mut scene: Scene, reason: RejectReason, ends: &Ends) {
    let mut without_certificate = Scene {
        withholds: true,
        ..scene.clone()
    };
    without_certificate.wait(DAY);
    assert_eq!(ends(&mut without_certificate), Err(reason));
    scene.wait(WINDOW - 20);
    assert_eq!(ends(&mut scene), Err(reason));
    scene.wait(20);
    assert_eq!(ends(&mut scene), Ok(()), "{reason:?}");
    assert_eq!(scene.facts(0).lottery.postponements, 1);
    scene.assert_replays();
}

#[test]
fn a_backdated_block_shortens_no_period() {
    for (reason, begins) in PERIODS {
        let mut old = Scene::new(4);
        assert_eq!(begins(&mut old)(&mut old), Ok(()), "{reason:?}");
        assert!(old.facts(0).caveats.contains(&Caveat::LedgerTime));
        let mut scene = Scene::new(5);
        let ends = begins(&mut scene);
        assert_lasts(scene, reason, &ends);
    }
}

#[test]
fn a_backdated_objection_does_not_shorten_a_hearing() {
    let mut scene = Scene::new(5);
    scene.draw();
    let [first, second, ..] = scene.finish();
    scene.choose(first, "1-2801").unwrap();
    scene.choose(second, "1-0101").unwrap();
    scene.backdated_ms = DAY;
    scene.object(first);
    let ends: Ends = Box::new(move |scene| scene.choose(first, "1-0103"));
    assert_lasts(scene, RejectReason::HearingRequired, &ends);
}

#[test]
fn contributions_do_not_close_before_they_begin() {
    let mut old = Scene::new(4).with_beacon();
    frozen(&mut old, DAY);
    assert_eq!(old.contribute(1), Err(RejectReason::ContributionLate));

    for with_dice in [false, true] {
        let mut scene = Scene::new(5).with_beacon();
        scene.rules.with_dice = with_dice;
        frozen(&mut scene, if with_dice { 0 } else { DAY });
        if with_dice {
            scene.backdated_ms = DAY;
            scene.roll().unwrap();
        }
        let (certified_ms, first_round) = (scene.ledger.now + 1, scene.state().beacon_round);
        scene.contribute_all();
        let state = scene.state();
        assert_eq!(state.contributions_close_ms, certified_ms + WINDOW);
        assert!(state.beacon_round > first_round);
        scene.close();
        scene.record_round().unwrap();
        scene.assert_replays();
    }
}

#[test]
fn a_clock_that_is_a_little_behind_postpones_nothing() {
    for (behind_ms, postponements) in [(TOLERANCE_MS - 1, 0), (TOLERANCE_MS, 1)] {
        let mut scene = Scene::new(5).with_beacon();
        frozen(&mut scene, behind_ms);
        scene.block(Vec::new());
        assert_eq!(scene.state().postponements.len(), postponements);
    }
}

#[test]
fn a_leader_cannot_make_a_state_grow_without_end() {
    let mut scene = Scene::new(5);
    scene.draw();
    scene.finish();
    for _ in 0..=MAX_POSTPONEMENTS {
        scene.backdated_ms = DAY;
        scene.object(0);
    }
    scene.block(Vec::new());
    assert_eq!(scene.state().postponements.len(), MAX_POSTPONEMENTS);
}

#[test]
fn a_leader_cannot_keep_two_rounds_to_choose_from() {
    let mut scene = Scene::new(5).with_beacon();
    frozen(&mut scene, 0);
    let (of_freeze, first_round) = (scene.newest.clone(), scene.state().beacon_round);
    // It has the close certified in time, but puts no certificate into the chain.
    scene.withholds = true;
    scene.contribute_all();
    scene.close();
    let of_close = scene.newest.clone();
    scene.withholds = false;
    scene.wait(DAY);
    // Whichever it shows after the round, that round does not count.
    for shown in [[&of_freeze, &of_close], [&of_close, &of_freeze]] {
        let mut scene = scene.clone();
        for certificate in shown {
            scene.newest = certificate.clone();
            scene.block(Vec::new());
        }
        let state = scene.state();
        assert!(state.beacon_round > first_round && !state.close_certified);
        scene.assert_replays();
    }
}

#[test]
fn the_rules_ask_for_the_blocks_that_certify_a_close() {
    let wanted = |scene: &Scene| {
        let ledger = &scene.ledger;
        apply::block_wanted_at(&ledger.chain, &ledger.state, &ledger.tip().header).unwrap()
    };
    let mut scene = Scene::new(5).with_beacon();
    scene.register();
    assert_eq!(wanted(&scene), None);
    scene.freeze();
    assert_eq!(wanted(&scene), Some(0));
    scene.block(Vec::new());
    let close_ms = scene.state().contributions_close_ms;
    assert_eq!(wanted(&scene), Some(close_ms + 1));

    let mut late = scene.clone();
    late.ledger.now = close_ms + 15_000;
    late.block(Vec::new());
    late.ledger.now = wanted(&late).unwrap();
    assert!(late.ledger.now >= close_ms + 20_000);
    late.block(Vec::new());
    late.block(Vec::new());
    assert_eq!(wanted(&late), None);
    assert!(!late.state().close_certified);

    scene.ledger.now = close_ms;
    scene.block(Vec::new());
    assert_eq!(wanted(&scene), Some(0));
    scene.block(Vec::new());
    assert_eq!(wanted(&scene), None);
    scene.wait(30 * DAY);
    scene.record_round().unwrap();
}

/// Tries what the lottery's stage allows, or another entry. The rules may reject it.
fn step(scene: &mut Scene, action: u8, objections: &mut Vec<crate::hash::Hash>) {
    let state = scene.state();
    let _ = match (state.stage(), action) {
        (LotteryStage::Voided, _) | (_, 0) => {
            scene.block(Vec::new());
            Ok(())
        }
        (LotteryStage::Frozen | LotteryStage::Contributing | LotteryStage::Certified, 1) => {
            objections.push(scene.object(scene.ranking(2).first().copied().unwrap_or(7)));
            Ok(())
        }
        (_, 2) if !objections.is_empty() => scene.rule(objections[0], RulingDecision::Upheld),
        (LotteryStage::Contributing, 3) => scene.void(&[]),
        (LotteryStage::Frozen, _) => scene.roll(),
        (LotteryStage::Contributing, _) if state.close_certified => scene.record_round(),
        (LotteryStage::Contributing, _) => scene.contribute(1 + usize::from(action % 2)),
        (LotteryStage::Drawing, _) => {
            scene.publish_backdated(scene.backdated_ms);
            Ok(())
        }
        (LotteryStage::Complete, _) if state.objections_open > 0 => {
            scene.rule(objections.pop().unwrap(), RulingDecision::Dismissed)
        }
        (LotteryStage::Complete, _) => scene.certify(),
        _ => {
            let serial = scene.ranking(2)[usize::from(action % 2)];
            scene.choose(serial, &format!("1-{}", scene.ledger.now))
        }
    };
}

proptest! {
    #![proptest_config(ProptestConfig {
        cases: 48,
        rng_seed: RngSeed::Fixed(5),
        failure_persistence: None,
        ..ProptestConfig::default()
    })]

    #[test]
    fn whatever_the_leader_does_with_times_and_certificates_the_record_is_accepted(
        (has_beacon, with_dice, has_notice) in any::<(bool, bool, bool)>(),
        steps in prop::collection::vec(
            (
                0..12u8,
                prop_oneof![Just(0), Just(WINDOW / 2), Just(WINDOW)],
                prop_oneof![3 => Just(0), 1 => Just(2 * TOLERANCE_MS), 1 => Just(3 * WINDOW)],
                proptest::bool::weighted(0.2),
            ),
            30,
        ),
    ) {
        let mut scene = Scene::new(5);
        if has_beacon {
            scene = scene.with_beacon();
            scene.rules.beacon_margin_ms = 10 * WINDOW;
        }
        scene.rules.with_dice = with_dice;
        scene.rules.notice_ms = if has_notice { WINDOW } else { 0 };
        frozen(&mut scene, steps[0].2);
        let mut objections = Vec::new();
        for (action, wait_ms, backdated_ms, withholds) in steps {
            scene.wait(wait_ms);
            (scene.backdated_ms, scene.withholds) = (backdated_ms, withholds);
            step(&mut scene, action, &mut objections);
        }
        prop_assert_eq!(scene.replay(&scene.entries()), Ok(()));
    }
}
