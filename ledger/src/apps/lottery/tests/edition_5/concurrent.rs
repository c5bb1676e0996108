//! Edition 6: every result counts the organiser's lotteries that ran beside it, and its record is public.

use cairn_proto::v1::EntryKind;
use proptest::prelude::*;

use super::*;
use crate::apps::lottery::NAMESPACE;
use crate::apps::lottery::others::{self, OtherDraws};
use crate::apps::lottery::recorded::Act;
use crate::apps::lottery::replay::ReplayError;
use crate::apps::lottery::rules::MAX_NAMED_DRAWS;
use crate::hash::Hash;
use crate::testing::NOTARY;

fn others_of(scene: &mut Scene, id: Hash) -> OtherDraws {
    scene.id = id;
    scene.facts(0).lottery.others
}

fn named(scene: &mut Scene, id: Hash) -> Vec<Hash> {
    let others = others_of(scene, id);
    assert_eq!(others.count(), Some(others.draws().len() as u64));
    others.draws().iter().map(|draw| draw.id).collect()
}

fn frozen(scene: &mut Scene) -> Hash {
    scene.register();
    scene.freeze();
    scene.id
}

fn finish(scene: &mut Scene, id: Hash) {
    scene.id = id;
    scene.contribute_all();
    scene.finish();
}

#[test]
fn a_draw_that_two_contributors_abandon_or_that_is_certified_too_is_named_from_edition_6_on() {
    for edition in [5, 6] {
        let mut scene = Scene::new(edition);
        let [worse, better] = [(); 2].map(|()| frozen(&mut scene));
        finish(&mut scene, better);
        let expected = |id| Vec::from_iter((edition == 6).then_some(id));
        assert_eq!(named(&mut scene, better), expected(worse));
        let caveats = scene.facts(0).caveats;
        assert_eq!(caveats.contains(&Caveat::ConcurrentDraws), edition == 5);
        assert_eq!(caveats.contains(&Caveat::OtherDraws), edition == 6);
        finish(&mut scene, worse);
        assert_eq!(named(&mut scene, better), expected(worse));
        assert_eq!(named(&mut scene, worse), expected(better));
        scene.assert_replays();
        let later = frozen(&mut scene);
        assert_eq!(named(&mut scene, later), []);
        assert_eq!(named(&mut scene, worse), expected(better));
    }
}

#[test]
fn lotteries_that_are_running_at_the_change_of_rules_are_listed_before_one_opens() {
    let mut scene = Scene::new(5);
    let [done, early] = [(); 2].map(|()| frozen(&mut scene));
    finish(&mut scene, done);
    // More than one block lists.
    for _ in 0..16 {
        scene.block((0..16).map(|_| scene.opening()).collect());
    }
    scene.register();
    let late = scene.id;
    scene.upgrade();
    assert_eq!(scene.clone().open(), Err(RejectReason::LotteriesTooMany));
    // Before this lottery is listed.
    scene.freeze();
    let own = frozen(&mut scene);
    finish(&mut scene, early);
    scene.assert_replays();
    assert_eq!(named(&mut scene, own), [early, late]);
    scene
        .ledger
        .assert_pinned("01733f55dc533d171eade3b090afac2c7f1d789dab614f0ba4aa0b0112f60b57");
}

/// Opens a lottery with one attempt, and voids it so long after its freeze. Its close is never certified.
pub(super) fn voided(scene: &mut Scene, after_ms: u64) -> Hash {
    scene.rules.max_attempts = 1;
    let id = frozen(scene);
    scene.block(Vec::new());
    scene.wait(after_ms);
    for _ in 0..2 {
        scene.block(Vec::new());
    }
    scene.void(&[]).unwrap();
    scene.assert_replays();
    id
}

#[test]
fn a_voided_lottery_whose_result_could_be_computed_is_named_by_a_repetition_in_edition_7() {
    // With a beacon, nothing can be computed before the close.
    for (has_beacon, after_ms, is_exposed) in
        [(false, 0, true), (true, DAY, true), (true, 0, false)]
    {
        for [voided_in, repeated_in] in [[6, 6], [6, 7], [7, 7]] {
            let mut scene = Scene::new(voided_in);
            if has_beacon {
                scene = scene.with_beacon();
            }
            let first = voided(&mut scene, after_ms);
            let (state, voided_ms) = (scene.state(), scene.ledger.now);
            scene.wait(DAY);
            if repeated_in > voided_in {
                scene.upgrade();
            }
            let second = frozen(&mut scene);
            let expected = Vec::from_iter((is_exposed && repeated_in == 7).then_some(first));
            assert_eq!(named(&mut scene, second), expected);
            // Commands name the others.
            let is_omitted = others::omits_exposed(&scene.state(), &state, voided_ms);
            assert_eq!(is_omitted, is_exposed && repeated_in == 6);
            scene.assert_replays();
        }
    }
}

#[test]
fn a_record_is_rejected_that_cites_something_else_than_a_hash() {
    let mut scene = Scene::new(6);
    scene.draw();
    let objection = scene.object(1);
    scene
        .rule(objection, v1::RulingDecision::Dismissed)
        .unwrap();
    let mut entries = scene.entries();
    let last = entries.last_mut().unwrap();
    let Act::Ruling(ruling) = &mut last.act else {
        panic!("{:?}", last.act);
    };
    ruling.document_hash = vec![7; 65].into();
    last.body = crate::encoding::canonical::encode(&*ruling);
    let replayed = scene.replay(&entries);
    assert!(
        matches!(replayed, Err(ReplayError::Rejected { .. })),
        "{replayed:?}"
    );
}

#[test]
fn a_restricted_entry_of_a_record_is_invalid_from_edition_6_on() {
    for edition in [5, 6] {
        let mut scene = Scene::new(edition);
        frozen(&mut scene);
        let objection = v1::Objection {
            lottery_id: scene.id.to_bytes(),
            attempt: 1,
            serials: vec![1],
            document_hash: Scene::paper(),
        };
        let mut draft = (scene.ledger).draft(EntryKind::Objection, &scene.id.0, &objection);
        draft.visibility = v1::Visibility::Restricted;
        let entry = scene.ledger.compose(draft, NOTARY, &[]);
        let applied = scene.ledger.block(vec![entry]);
        assert_eq!(applied.outcomes[0].rejected == 0, edition == 5);
        assert!(applied.details[0].starts_with("visibility: public"));
    }
}

#[test]
fn a_record_is_rejected_whose_state_has_what_its_edition_lacks() {
    type Edit = fn(&mut v1::LotteryState);
    let edits: [(u32, Edit); 2] = [
        (4, |state| {
            state.postponements.push(v1::Postponement {
                from_ms: 1,
                until_ms: 2,
                tree_size: 4,
            })
        }),
        (5, |state| {
            state.concurrent = Some(v1::ConcurrentDraws {
                count: 1,
                ..Default::default()
            })
        }),
    ];
    for (edition, edit) in edits {
        let mut scene = Scene::new(edition);
        scene.draw();
        let mut state = scene.state();
        edit(&mut state);
        let replayed = scene.replay_to(&state, &scene.entries());
        assert!(
            matches!(replayed, Err(ReplayError::Differs { .. })),
            "{replayed:?}"
        );
    }
}

/// What the model knows of a lottery: the numbers of the steps that opened, froze and finished it.
#[derive(Debug, Clone, Copy)]
struct Run {
    id: Hash,
    is_real: bool,
    opened: usize,
    opened_ms: u64,
    frozen: Option<usize>,
    finished: Option<usize>,
}

/// Takes one of the lotteries a step further, or voids it.
fn advance(scene: &mut Scene, run: &mut Run, step: usize, voids: bool) {
    scene.id = run.id;
    match scene.state().stage() {
        LotteryStage::Open => {
            scene.freeze();
            run.frozen = Some(step);
        }
        LotteryStage::Contributing | LotteryStage::Drawing if voids => {
            let was_drawn = others::is_uncertified_draw(&scene.state());
            scene.void(&[]).unwrap();
            let has_ended = scene.state().stage() == LotteryStage::Voided;
            run.finished = (has_ended && !was_drawn).then_some(step);
        }
        LotteryStage::Contributing => scene.contribute_all(),
        LotteryStage::Drawing if run.is_real => {
            scene.finish();
            run.finished = Some(step);
        }
        _ => {}
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(12))]

    #[test]
    fn a_proof_counts_exactly_the_real_lotteries_that_were_frozen_and_unfinished_while_it_ran(
        steps in proptest::collection::vec((0..14usize, 0..6u8), 10..70),
    ) {
        let mut scene = Scene::new(6);
        let mut runs: Vec<Run> = Vec::new();
        for (step, (which, how)) in steps.into_iter().enumerate() {
            match runs.get_mut(which) {
                Some(run) => advance(&mut scene, run, step, how == 0),
                None => {
                    let is_real = how != 0;
                    scene.rules.test_draw = !is_real;
                    scene.rules.max_attempts = 1 + u32::from(how % 2);
                    scene.register();
                    let opened_ms = scene.ledger.now;
                    runs.push(Run { id: scene.id, is_real, opened: step, opened_ms, frozen: None, finished: None });
                }
            }
        }
        let state = |scene: &Scene, run: &Run| scene.ledger.map::<v1::LotteryState>(NAMESPACE, &run.id.0).unwrap();
        for own in runs.iter().filter(|run| run.is_real) {
            let is_beside = |other: &&Run| {
                other.is_real
                    && other.id != own.id
                    && other.frozen.is_some_and(|at| own.finished.is_none_or(|end| at < end))
                    && other.finished.is_none_or(|end| own.opened < end)
            };
            let beside: Vec<&Run> = runs.iter().filter(is_beside).collect();
            let others = others_of(&mut scene, own.id);
            prop_assert_eq!(others.count(), Some(beside.len() as u64));
            prop_assert!(others.draws().iter().all(|draw| beside.iter().any(|run| run.id == draw.id)));
            if runs.len() <= MAX_NAMED_DRAWS {
                prop_assert_eq!(others.draws().len(), beside.len());
            }
            // What commands find for lotteries of earlier editions includes all of them.
            for other in beside {
                let states = [own, other].map(|run| state(&scene, run));
                prop_assert!(others::ran_beside((&states[0], own.opened_ms), (&states[1], other.opened_ms)));
            }
            scene.assert_replays();
        }
    }
}
