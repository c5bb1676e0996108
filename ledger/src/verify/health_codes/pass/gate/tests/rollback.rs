//! Passes of a block that members cosigned again after they had certified a higher one.

use super::super::super::certify::MAX_WARM;
use super::*;

/// A city whose code 0 turned red a minute ago.
struct Story {
    city: City,
    /// The trust file of a day ago.
    trust: Trust,
    /// The green pass from before the order.
    before: Pass,
    /// The same block, cosigned again now.
    rolled_back: Pass,
    red: Pass,
}

fn story() -> Story {
    let mut city = City::new("a");
    let trust = city.trust(NOW - DAY);
    let header = city.header(NOW - 2 * MINUTE);
    let pass_at = |at_ms: u64| {
        let signers: Vec<_> = city.keys.iter().map(|key| (*key, at_ms)).collect();
        city.pass(&code_of(0), &city.certify(&header, &signers))
    };
    let (before, rolled_back) = (pass_at(NOW - MINUTE), pass_at(NOW));
    let red = city.pass_of(of_status(CodeStatus::Red), NOW - MINUTE);
    Story {
        city,
        trust,
        before,
        rolled_back,
        red,
    }
}

#[track_caller]
fn assert_rolled_back(gate: &mut Gate, pass: &Pass) {
    let why = rejection_of(gate, pass, NOW);
    assert_eq!(why.reason(), "FORK");
    assert!(why.to_string().contains("a rollback, or wrong clocks"));
}

#[test]
fn a_pass_below_the_trust_file_is_rejected_and_the_gate_stays_open() {
    let mut story = story();
    let mut gate = Gate::new(story.city.trust(NOW - MINUTE), exact());
    assert_rolled_back(&mut gate, &story.rolled_back);
    passes(&mut gate, &story.before, NOW);
    passes(&mut gate, &story.city.pass_of(green(), NOW), NOW);
}

#[test]
fn a_pass_that_was_accepted_is_rejected_after_a_higher_one_was_seen() {
    let story = story();
    let mut gate = Gate::new(story.trust, exact());
    passes(&mut gate, &story.rolled_back, NOW);
    let red = Rejection::Status(CodeStatus::Red);
    assert_eq!(rejection_of(&mut gate, &story.red, NOW), red);
    assert_rolled_back(&mut gate, &story.rolled_back);
    assert_eq!(rejection_of(&mut gate, &story.red, NOW), red);
    passes(&mut gate, &story.before, NOW);
}

#[test]
fn other_passes_do_not_push_the_highest_certificate_out() {
    let mut story = story();
    let mut gate = Gate::new(story.trust, exact());
    rejection_of(&mut gate, &story.red, NOW);
    let old = story.city.header(NOW - DAY);
    let old = v1::Header {
        height: 1,
        tree_size: 0,
        ..old
    };
    for n in 0..MAX_WARM as u64 {
        let signers: Vec<_> = story
            .city
            .keys
            .iter()
            .map(|key| (*key, NOW - DAY - n))
            .collect();
        let pass = story
            .city
            .pass(&code_of(1), &story.city.certify(&old, &signers));
        assert_eq!(rejection_of(&mut gate, &pass, NOW).reason(), "TOO_OLD");
    }
    assert_rolled_back(&mut gate, &story.rolled_back);
    // Another block at the height of the highest one.
    story.city.height -= 2;
    let forked = story.city.pass_of(green(), NOW);
    assert_eq!(rejection_of(&mut gate, &forked, NOW).reason(), "FORK");
}

#[test]
fn a_lower_block_from_clocks_that_were_ahead_does_not_close_the_gate() {
    let mut city = City::new("a");
    let header = city.header(NOW - MINUTE);
    let signers: Vec<_> = city.keys.iter().map(|key| (*key, NOW + DAY)).collect();
    let ahead = city.pass(&code_of(0), &city.certify(&header, &signers));
    let mut gate = Gate::new(city.trust(NOW - MINUTE), exact());
    assert_rolled_back(&mut gate, &ahead);
    passes(&mut gate, &city.pass_of(green(), NOW), NOW);
}

#[test]
fn a_pass_below_a_change_of_members_in_the_trust_file_is_rejected() {
    let mut story = story();
    story.city.rotate(0, 120, NOW - MINUTE);
    let mut gate = Gate::new(story.city.trust(NOW), GatePolicy::default());
    assert_rolled_back(&mut gate, &story.rolled_back);
    passes(&mut gate, &story.before, NOW);
}

#[test]
fn a_pass_below_a_proof_in_the_trust_file_is_rejected_also_if_it_was_accepted_before() {
    let mut story = story();
    let (id, mut fork) = (story.city.chain.id, story.city.clone());
    let rejection = story.city.reject("440300", &id, &id, NOW - MINUTE);
    let mut gate = Gate::new(story.city.trust(NOW), exact());
    passes(&mut gate, &story.rolled_back, NOW);
    let mut file = gate.trust().file().clone();
    file.rejections = vec![rejection];
    gate.renew(Trust::of(file).unwrap());
    assert_rolled_back(&mut gate, &story.rolled_back);
    passes(&mut gate, &story.before, NOW);
    // Another block at the height of the proof.
    let forked = fork.pass_of(green(), NOW - MINUTE);
    assert_eq!(rejection_of(&mut gate, &forked, NOW).reason(), "FORK");
}
