//! Who can compute and choose the seed, and what people are told about it.

use std::collections::BTreeSet;

use proptest::prelude::*;
use proptest::sample::subsequence;
use proptest::test_runner::RngSeed;

use super::*;
use crate::apps::lottery::influence::{Influence, Party, SeedSource};
use crate::apps::lottery::tests::end_to_end::{BEACON, bls};
use crate::apps::lottery::{beacon, seed};
use crate::hash::Hash;
use crate::testing::{NOTARY, OFFICES, REGISTRAR, public};
use crate::verify;

fn closed(edition: u32, offices: [usize; 3], contributors: &[usize]) -> Scene {
    let mut scene = Scene::on(chain_with(edition, offices));
    set_contributors(&scene.ledger.chain, &mut scene.rules, contributors);
    scene
}

#[test]
fn a_closed_lottery_needs_two_institutions_and_one_that_does_not_make_the_roster() {
    let refused = Err(RejectReason::FieldOutOfRange);
    for contributors in [&[2][..], &[3], &[0, 2]] {
        assert_eq!(closed(5, [0, 1, 2], contributors).open(), refused);
        assert_eq!(closed(4, [0, 1, 2], contributors).open(), Ok(()));
    }
    // Three institutions are enough.
    assert_eq!(closed(5, [0, 1, 2], &[1, 2]).open(), Ok(()));
}

#[test]
fn dropping_absentees_does_not_leave_the_seed_to_one_institution() {
    for (edition, absent, stage) in [
        (5, &[1][..], LotteryStage::Contributing),
        (5, &[1, 3], LotteryStage::Voided),
        (4, &[1, 3], LotteryStage::Contributing),
    ] {
        let mut scene = closed(edition, [0, 1, 2], &[1, 2, 3]);
        scene.register();
        scene.freeze();
        scene.wait(WINDOW);
        scene.void(absent).unwrap();
        assert_eq!(scene.state().stage(), stage, "{edition} {absent:?}");
        scene.assert_replays();
    }
}

#[test]
fn an_old_lottery_says_that_its_registrar_could_choose_alone() {
    let mut scene = closed(4, [0, 1, 2], &[2]);
    scene.draw();
    let facts = scene.record_facts();
    assert!(facts.caveats.contains(&Caveat::OneInstitution));
    let sentence = facts.influence.to_string();
    assert!(sentence.starts_with("institution 103 alone could have chosen"));
    let facts = scene.facts(0);
    assert!(facts.caveats.contains(&Caveat::ClosedSeed));
    let influence = facts.lottery.influence;
    let unnamed = [Party::Contributors, Party::Registrar];
    assert_eq!(influence.could_choose, unnamed);
    assert_eq!(influence.is_one_institution(), None);
}

#[test]
fn offices_keep_their_lottery_when_their_keys_are_replaced() {
    let mut scene = Scene::new(6);
    scene.register();
    let new_keys = [150, 151];
    for (office, key) in [REGISTRAR, NOTARY].into_iter().zip(new_keys) {
        let rekey = v1::AuthorRekey {
            author: public(office),
            public_key: public(key),
        };
        let kind = v1::EntryKind::AuthorRekey;
        let draft = scene.ledger.draft(kind, &rekey.author, &rekey);
        let entry = scene.ledger.compose(draft, OFFICES[0], &OFFICES[1..3]);
        let outcomes = scene.block(vec![entry]);
        assert_eq!(outcomes[0].rejected(), RejectReason::Unspecified);
    }
    let state = scene.state();
    let freeze = v1::RosterFreeze {
        lottery_id: scene.id.to_bytes(),
        roster_root: state.roster_root,
        count: state.rows,
    };
    let frozen = scene.submit(v1::EntryKind::RosterFreeze, &new_keys, &freeze);
    assert_eq!(frozen, Ok(()));
}

#[test]
fn with_a_public_beacon_nobody_is_named() {
    let mut scene = Scene::new(5).with_beacon();
    scene.rules.beacon = beacon::chain_hash(&beacon::public()[0]).to_vec().into();
    scene.register();
    let influence = scene.facts(0).lottery.influence;
    assert_eq!(influence.source, SeedSource::PublicBeacon);
    assert!(influence.could_know.is_empty() && influence.could_choose.is_empty());
    assert_eq!(influence.is_one_institution(), Some(false));
}

#[test]
fn a_proof_whose_beacon_the_genesis_lacks_is_rejected() {
    let mut scene = Scene::new(4).with_beacon();
    scene.register();
    let (mut chain, proof) = (scene.ledger.chain.clone(), scene.proof(0));
    assert!(verify::applicant(&chain, &proof, None).is_ok());
    chain.genesis.beacons.clear();
    let error = verify::applicant(&chain, &proof, None).unwrap_err();
    assert!(error.to_string().contains("not in the genesis"), "{error}");
}

/// Stands for the holder of the beacon's key, beside the members 0 to 3.
const HOLDER: usize = 4;

/// Whether these parties get the seed of the drawn lottery from their own keys. They use only what they
/// know before the freeze, or set themselves; the digits count as known.
fn computes(scene: &Scene, parties: &BTreeSet<usize>) -> bool {
    let state = scene.state();
    let rules = state.rules.as_ref().unwrap();
    let frozen = seed::Frozen {
        chain_id: &scene.ledger.chain.id,
        lottery_id: &scene.id,
        attempt: state.attempt,
        roster_root: &Hash::from_slice(&state.roster_root).unwrap(),
        count: state.rows,
        dice: &state.dice,
    };
    let message = seed::contribution_message(&frozen);
    let signature = |contributor: &v1::Contributor| {
        let mut secrets = parties.iter().map(|party| bls(*party as u8 + 1));
        let own = secrets.find(|secret| secret.public_key()[..] == contributor.seed_key[..]);
        let mut given = state.contributions.iter();
        let is_given = given.any(|given| given.seed_key == contributor.seed_key);
        let own = own.filter(|_| is_given);
        own.map_or(Vec::new(), |own| {
            seed::sign_contribution(&own, &message).to_vec()
        })
    };
    let signatures: Vec<Vec<u8>> = rules.contributors.iter().map(signature).collect();
    let signatures: Vec<&[u8]> = signatures.iter().map(Vec::as_slice).collect();
    let randomness = beacon::randomness(&beacon::sign_round(&bls(BEACON), state.beacon_round));
    let round = seed::Beacon {
        chain_hash: &rules.beacon,
        round: state.beacon_round,
        randomness: &randomness,
    };
    let round = (parties.contains(&HOLDER) && !rules.beacon.is_empty()).then_some(&round);
    seed::seed(&frozen, &signatures, round).0[..] == state.seed[..]
}

fn numbers(parties: &[Party]) -> BTreeSet<usize> {
    let number = |party: &Party| match party {
        Party::BeaconHolder => HOLDER,
        named => (0..4)
            .find(|index| Some(&*institution(*index)) == named.name())
            .unwrap(),
    };
    parties.iter().map(number).collect()
}

/// Draws the lottery without the `absent` contributors. False if the rules do not allow that.
fn drawn_without(scene: &mut Scene, present: &[usize], absent: &[usize]) -> bool {
    if scene.open().is_err() {
        return false;
    }
    scene.fill();
    scene.freeze();
    let begin = |scene: &mut Scene| {
        if scene.rules.with_dice {
            scene.roll().unwrap();
        }
    };
    begin(scene);
    let is_closed = scene.rules.beacon.is_empty();
    if is_closed && !absent.is_empty() {
        scene.wait(WINDOW);
        scene.void(absent).unwrap();
        if scene.state().stage() == LotteryStage::Voided {
            return false;
        }
        begin(scene);
    }
    for member in present {
        scene.contribute(*member).unwrap();
    }
    if !is_closed {
        scene.close();
        scene.record_round().unwrap();
    }
    true
}

proptest! {
    #![proptest_config(ProptestConfig {
        cases: 96,
        rng_seed: RngSeed::Fixed(51),
        failure_persistence: None,
        ..ProptestConfig::default()
    })]

    #[test]
    fn whoever_can_compute_the_seed_is_named_and_in_a_closed_lottery_is_not_alone(
        edition in prop_oneof![1 => Just(4), 2 => Just(5)],
        offices in [0..4usize, 0..4usize, 0..4usize],
        contributors in subsequence(vec![0usize, 1, 2, 3], 1..=4),
        away in subsequence(vec![0usize, 1, 2, 3], 0..=2),
        is_closed in proptest::bool::weighted(0.7),
        with_dice in any::<bool>(),
    ) {
        let mut scene = closed(edition, offices, &contributors);
        if !is_closed {
            scene = scene.with_beacon();
        }
        scene.rules.with_dice = with_dice;
        let (absent, present): (Vec<usize>, Vec<usize>) =
            contributors.iter().partition(|member| away.contains(member));
        if !drawn_without(&mut scene, &present, &absent) {
            return Ok(());
        }
        // Keys only help, so those without whom the others fail are the one least set.
        let all: BTreeSet<usize> = (0..=HOLDER).collect();
        prop_assert!(computes(&scene, &all));
        let is_needed = |party: &usize| !computes(&scene, &(&all - &BTreeSet::from([*party])));
        let needed: BTreeSet<usize> = all.iter().copied().filter(is_needed).collect();
        prop_assert!(computes(&scene, &needed));
        let [organiser, notary, registrar] = offices;
        let last_input = if with_dice { notary } else { registrar };
        let choosing = &needed | &BTreeSet::from([last_input]);

        let mut told: Vec<Influence> = vec![scene.record_facts().influence];
        let of_proof = scene.facts(0).lottery.influence;
        if edition == 5 {
            told.push(of_proof);
        } else {
            let chooser = if with_dice { Party::Notary } else { Party::Registrar };
            prop_assert!(of_proof.could_choose.ends_with(&[Party::Contributors, chooser]));
            prop_assert_eq!(of_proof.could_know.contains(&Party::BeaconHolder), !is_closed);
        }
        for influence in told {
            prop_assert_eq!(&numbers(&influence.could_know), &needed);
            prop_assert_eq!(&numbers(&influence.could_choose), &choosing);
            let sentence = influence.to_string();
            for party in &choosing {
                let name = match *party {
                    HOLDER => "holder of the beacon's key".to_owned(),
                    member => institution(member),
                };
                prop_assert!(sentence.contains(&name), "{}", sentence);
            }
        }
        if is_closed && edition == 5 {
            prop_assert!(needed.len() >= 2);
            prop_assert!(!computes(&scene, &BTreeSet::from([organiser, registrar])));
        }
        prop_assert_eq!(scene.replay(&scene.entries()), Ok(()));
    }
}
