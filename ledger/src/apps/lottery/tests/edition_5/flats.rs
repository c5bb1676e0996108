//! Flats: the list, replacements, absences and renunciations, and records that leave them out.

use cairn_proto::v1::{ChoiceResult, RulingDecision};

use super::*;
use crate::apps::lottery::choices::{self, ChoiceHistory, Hearing};
use crate::apps::lottery::rules::MAX_RECORDED_CHOICES;

const HEARING_REQUIRED: Outcome = Err(RejectReason::HearingRequired);

fn certified(edition: u32) -> (Scene, [u64; 4]) {
    let mut scene = Scene::new(edition);
    scene.draw();
    let order = scene.finish();
    (scene, order)
}

/// The first family has the best flat. The second one did not come, and chose after all others.
fn chosen(edition: u32) -> (Scene, [u64; 4]) {
    let (mut scene, [first, second, third, last]) = certified(edition);
    scene.choose(first, "1-2801").unwrap();
    let absent = choice(second, ChoiceResult::Absent, "");
    scene.choices(vec![absent]).unwrap();
    scene.choose(third, "1-0104").unwrap();
    scene.choose(last, "1-0101").unwrap();
    scene.choose(second, "1-0102").unwrap();
    (scene, [first, second, third, last])
}

fn moves(history: &ChoiceHistory) -> Vec<(&str, &str, bool, bool)> {
    let all = history.replacements.iter();
    all.map(|r| (&*r.from, &*r.to, r.after_others, r.after_hearing))
        .collect()
}

#[test]
fn a_flat_is_moved_only_after_a_hearing_and_proof_and_record_say_so() {
    let (mut scene, [first, ..]) = chosen(5);
    assert_eq!(scene.choose(first, "1-0103"), HEARING_REQUIRED);
    let objection = scene.object(first);
    let checked = scene.checked(first);
    let until_ms = checked.contested_until().unwrap();
    let hearing = choices::hearing(&checked.lottery, &checked.place, scene.ledger.now);
    assert_eq!(hearing, Hearing::Running { until_ms });
    scene.ledger.now = until_ms - 11;
    assert_eq!(scene.clone().choose(first, "1-0103"), HEARING_REQUIRED);
    scene.wait(1);
    scene.choose(first, "1-0103").unwrap();
    // Another change has to wait for another period.
    assert_eq!(scene.choose(first, "1-0105"), HEARING_REQUIRED);
    scene.rule(objection, RulingDecision::Dismissed).unwrap();

    let told = scene.facts(first).choice;
    assert_eq!(told.first_unit.as_deref(), Some("1-2801"));
    assert_eq!(told.unit.as_deref(), Some("1-0103"));
    assert_eq!(moves(&told), [("1-2801", "1-0103", true, true)]);
    assert_eq!(told.replacements[0].act.at_ms, Some(until_ms));
    let recorded = choices::of_record(&scene.state(), &scene.entries());
    assert_eq!(moves(&recorded[&first]), moves(&told));
    scene.assert_replays();
}

#[test]
fn a_dismissed_objection_is_no_hearing() {
    let (mut scene, [first, ..]) = chosen(5);
    let objection = scene.object(first);
    scene.rule(objection, RulingDecision::Dismissed).unwrap();
    scene.wait(HEARING);
    assert_eq!(scene.choose(first, "1-0103"), HEARING_REQUIRED);
}

#[test]
fn a_typing_error_is_corrected_until_the_next_family_chooses() {
    let (mut scene, [first, second, ..]) = certified(5);
    scene.choose(first, "1-2810").unwrap();
    scene.choose(first, "1-2801").unwrap();
    let both = vec![
        choice(second, ChoiceResult::Chosen, "1-0101"),
        choice(first, ChoiceResult::Chosen, "1-0102"),
    ];
    assert_eq!(scene.choices(both), HEARING_REQUIRED);
    scene.choose(second, "1-0101").unwrap();
    // Another spelling of the same flat takes nothing away.
    scene.choose(first, "1 2801").unwrap();
    let told = scene.facts(first).choice;
    assert_eq!(moves(&told), [("1-2810", "1-2801", false, false)]);
    for n in 1..MAX_RECORDED_CHOICES {
        scene.choose(second, &format!("2-{n}")).unwrap();
    }
    let refused = scene.choose(second, "3-1");
    assert_eq!(refused, Err(RejectReason::ChoiceNotPossible));
    scene.assert_replays();
}

#[test]
fn an_absence_stays_after_the_family_has_chosen() {
    for edition in [4, 5] {
        let (scene, [_, second, ..]) = chosen(edition);
        let facts = scene.facts(second);
        assert_eq!(facts.position, Some(2));
        assert_eq!(facts.choice.unit.as_deref(), Some("1-0102"));
        assert!(facts.choice.absence.unwrap().at_ms.is_some());
        assert_eq!(facts.choice.chose_as, (edition == 5).then_some(4));
        let recorded = &choices::of_record(&scene.state(), &scene.entries())[&second];
        assert!(recorded.absence.unwrap().leaf_index.is_some());
        assert_eq!(recorded.chose_as, Some(4));
    }
}

#[test]
fn in_edition_4_the_record_shows_a_moved_flat_and_the_proof_says_that_it_cannot() {
    let (mut scene, [first, .., last]) = chosen(4);
    // A lottery keeps its edition.
    scene.upgrade();
    scene.choose(first, "1-0103").unwrap();
    scene.choose(last, "1-2801").unwrap();
    let facts = scene.facts(first);
    assert!(facts.caveats.contains(&Caveat::Replacements));
    assert_eq!(facts.choice.first_unit, None);
    let recorded = choices::of_record(&scene.state(), &scene.entries());
    let (lost, got) = (moves(&recorded[&first]), moves(&recorded[&last]));
    assert_eq!(lost, [("1-2801", "1-0103", true, false)]);
    assert_eq!(got, [("1-0101", "1-2801", true, false)]);

    let mut entries = scene.entries();
    entries.truncate(entries.len() - 2);
    assert_eq!(scene.replay(&entries), Ok(()));
    let caveats = scene.record_facts().caveats;
    assert!(caveats.contains(&Caveat::RecordIncomplete));
}

#[test]
fn a_renunciation_needs_a_hearing_and_stays_when_the_prize_is_passed_on() {
    let (mut scene, [first, ..]) = chosen(5);
    let renounced = vec![choice(first, ChoiceResult::Renounced, "")];
    assert_eq!(scene.choices(renounced.clone()), HEARING_REQUIRED);
    scene.object(first);
    scene.wait(HEARING);
    scene.choices(renounced).unwrap();
    let leaf_index = scene.ledger.tip().header.tree_size - 1;
    scene.promote(first, 2..3).unwrap();

    let facts = scene.facts(first);
    assert!(matches!(facts.verdict, Verdict::Vacated { .. }));
    assert!(facts.caveats.contains(&Caveat::Renunciation));
    let renunciation = facts.choice.renunciation.unwrap();
    assert_eq!(renunciation.leaf_index, Some(leaf_index));
    let document_hash = renunciation.document_hash.unwrap();
    assert_eq!(document_hash.to_bytes(), Scene::paper());
    assert_eq!(facts.choice.first_unit.as_deref(), Some("1-2801"));
    assert_eq!(facts.choice.unit, None);
    scene.assert_replays();
    scene
        .ledger
        .assert_pinned("c2f71bcb52cc1f105810c338829aea32028241a7d3cc1c42df9d50186596ea95");
}

#[test]
fn a_record_that_lacks_any_entry_is_rejected() {
    let (mut scene, [first, second, third, last]) = certified(5);
    scene.choose(first, "1-2810").unwrap();
    scene.choose(first, "1-2801").unwrap();
    for serial in [second, third, last] {
        let renounced = choice(serial, ChoiceResult::Renounced, "");
        scene.choices(vec![renounced]).unwrap();
    }
    scene.promote(second, 2..3).unwrap();
    scene.promote(third, 3..4).unwrap();
    // Nobody is left on the waiting list.
    scene.promote(last, 4..4).unwrap();
    let objection = scene.object(first);
    scene.wait(HEARING);
    scene.rule(objection, RulingDecision::Upheld).unwrap();

    scene.assert_replays();
    let whole = scene.entries();
    for at in 0..whole.len() {
        let mut entries = whole.clone();
        let kind = entries.remove(at).envelope.kind();
        assert!(scene.replay(&entries).is_err(), "{at}: {kind:?}");
        assert!(scene.replay(&whole[..at]).is_err(), "from {at}: {kind:?}");
    }
    let caveats = scene.record_facts().caveats;
    assert!(!caveats.contains(&Caveat::RecordIncomplete));
    let struck = &choices::of_record(&scene.state(), &whole)[&first];
    assert_eq!((&struck.unit, moves(struck).len()), (&None, 1));
    assert_eq!(moves(&scene.facts(first).choice), moves(struck));
}

#[test]
fn only_flats_of_the_list_are_chosen_and_each_once() {
    let mut scene = Scene::new(5);
    scene.rules.units = FLATS.map(str::to_owned).into();
    scene.draw();
    // The list also holds for a later attempt.
    scene.void(&[]).unwrap();
    scene.contribute_all();
    let [first, second, ..] = scene.finish();
    assert_eq!(scene.facts(first).lottery.listed_units, Some(5));
    assert_eq!(scene.choose(first, "9-999"), Err(RejectReason::UnitUnknown));
    scene.choose(first, "1-2801").unwrap();
    let with_word = scene.choose(second, "1-2801室");
    assert_eq!(with_word, Err(RejectReason::UnitUnknown));
    let wide = scene.choose(second, "１－２８０１");
    assert_eq!(wide, Err(RejectReason::UnitTaken));
    scene.assert_replays();
    scene
        .ledger
        .assert_pinned("f1c9f04bec0e1b9e04146d69e33299a6f38489745865d2dafa11a2d16bc660bf");
}

#[test]
fn a_list_has_distinct_names_and_needs_an_order_of_choice_and_edition_5() {
    let open = |edition, units: &[&str], order_of_choice| {
        let mut scene = Scene::new(edition);
        scene.rules.units = units.iter().map(|unit| (*unit).to_owned()).collect();
        scene.rules.order_of_choice = order_of_choice;
        scene.open()
    };
    let refused = Err(RejectReason::FieldOutOfRange);
    assert_eq!(open(5, &["1-1a", "1 1A"], true), refused);
    assert_eq!(open(5, &["1-1", " "], true), refused);
    assert_eq!(open(5, &["1-1"], false), refused);
    assert_eq!(open(4, &["1-1"], true), Err(RejectReason::BodyMalformed));
}
