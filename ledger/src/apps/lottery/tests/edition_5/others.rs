//! Draws that were repeated: other lotteries of the organiser, and voided attempts.

use super::*;
use crate::apps::lottery::check::CheckError;
use crate::apps::lottery::others::OtherDraws;
use crate::apps::lottery::rules::MAX_NAMED_DRAWS;
use crate::engine::apply;
use crate::hash::Hash;
use crate::verify::{self, VerifyError};

/// The other draws that a proof names, and whether the ledger has drawn each.
fn named(scene: &Scene) -> Vec<(Hash, bool)> {
    let others = scene.facts(0).lottery.others;
    assert_eq!(others.count(), Some(others.draws().len() as u64));
    let draws = others.draws().iter();
    draws.map(|draw| (draw.id, draw.is_drawn)).collect()
}

#[test]
fn each_of_two_real_draws_names_the_other_until_it_is_certified() {
    let mut scene = Scene::new(5);
    scene.rules.test_draw = true;
    scene.draw();
    scene.rules.test_draw = false;
    let abandoned = scene.draw();
    assert_eq!(scene.facts(0).lottery.others.count(), Some(0));
    let better = scene.draw();
    scene.id = abandoned;
    assert_eq!(named(&scene), [(better, true)]);
    scene.id = better;
    scene.finish();
    assert_eq!(named(&scene), [(abandoned, true)]);
    assert!(scene.facts(0).caveats.contains(&Caveat::OtherDraws));
    scene.id = abandoned;
    assert_eq!(named(&scene), []);
}

#[test]
fn a_draw_counts_as_soon_as_somebody_can_compute_it() {
    let mut scene = Scene::new(5);
    scene.register();
    scene.freeze();
    scene.contribute(1).unwrap();
    let withheld = scene.id;
    // A void does not undo what the last contributor has seen.
    scene.void(&[]).unwrap();
    assert_eq!(scene.state().seen_rows, 8);
    scene = scene.with_beacon();
    scene.register();
    scene.freeze();
    scene.contribute_all();
    scene.close();
    let without_round = scene.id;
    scene.register();
    assert_eq!(named(&scene), [(withheld, false), (without_round, false)]);
    scene
        .ledger
        .assert_pinned("5b4feac87c30031f7458d7d1282f184d63e7be563df51d6deb3055c558425a70");
}

#[test]
fn draws_that_are_displaced_from_the_list_are_still_counted() {
    let mut scene = Scene::new(5);
    let ids: Vec<Hash> = (0..MAX_NAMED_DRAWS + 2).map(|_| scene.draw()).collect();
    for id in [ids[0], ids[5]] {
        scene.id = id;
        let count = scene.facts(0).lottery.others.count();
        assert_eq!(count, Some(ids.len() as u64 - 1));
    }
    scene.id = ids[0];
    scene.finish();
    scene.id = ids[5];
    let others = scene.facts(0).lottery.others;
    assert_eq!(others.draws().len(), MAX_NAMED_DRAWS - 1);
    assert_eq!(others.count(), Some(ids.len() as u64 - 2));
}

#[test]
fn a_node_cannot_leave_out_the_list_or_show_an_older_one() {
    let mut scene = Scene::new(5);
    let own = scene.draw();
    let older = scene.proof(0).uncertified;
    scene.draw();
    scene.id = own;
    let with = |uncertified| {
        let proof = v1::ApplicantProof {
            uncertified,
            ..scene.proof(0)
        };
        verify::applicant(&scene.ledger.chain, &proof, None).unwrap_err()
    };
    assert_eq!(with(None), CheckError::Malformed("uncertified").into());
    let error = with(older);
    assert!(matches!(
        error,
        VerifyError::Applicant(CheckError::Lottery(_))
    ));
}

#[test]
fn draws_from_before_the_change_of_rules_are_listed_before_a_lottery_opens() {
    let mut scene = Scene::new(4);
    scene.draw();
    scene.finish();
    let early = scene.draw();
    // More than one block lists.
    for _ in 0..16 {
        scene.block((0..16).map(|_| scene.opening()).collect());
    }
    let late = scene.draw();
    let facts = scene.facts(0);
    assert_eq!(facts.lottery.others, OtherDraws::Unknown);
    assert!(facts.caveats.contains(&Caveat::OtherDrawsUnknown));
    scene.register();
    scene.freeze();
    let under_way = scene.id;

    scene.upgrade();
    let mut too_early = scene.clone();
    assert_eq!(too_early.open(), Err(RejectReason::LotteriesTooMany));
    let ledger = &too_early.ledger;
    let wanted = apply::block_wanted_at(&ledger.chain, &ledger.state, &ledger.tip().header);
    assert_eq!(wanted, Ok(Some(0)));
    // The first contribution comes before this lottery is listed, the second one after it.
    scene.contribute_all();
    scene.assert_replays();
    scene.register();
    let own = scene.id;
    assert_eq!(named(&scene), [early, late, under_way].map(|id| (id, true)));
    scene.id = late;
    scene.finish();
    scene.id = own;
    assert_eq!(named(&scene), [(early, true), (under_way, true)]);
    scene
        .ledger
        .assert_pinned("ab73ddbd217dca09bc7951b7172c53d0337e7f917b6b6b12bbd5d910e1be91e3");
}

#[test]
fn every_result_says_which_attempts_were_voided() {
    for edition in [4, 5] {
        let mut scene = Scene::new(edition);
        scene.draw();
        assert_eq!(scene.facts(0).lottery.voided, []);
        scene.void(&[]).unwrap();
        scene.contribute_all();
        let facts = scene.facts(0).lottery;
        let [voided] = &facts.voided[..] else {
            panic!("{facts:?}")
        };
        assert_eq!((facts.attempt, voided.attempt), (2, 1));
        assert_eq!(voided.was_drawn, (edition == 5).then_some(true));
        assert_eq!(voided.reason.is_some(), edition == 5);
        scene.void(&[]).unwrap();
        let facts = scene.facts(0);
        assert_eq!(facts.verdict, Verdict::Voided);
        assert_eq!(facts.lottery.voided.len(), 2);
        scene.assert_replays();
    }
}
