//! The facts of a lottery and of an applicant's result as JSON.
//!
//! Ranks, batches and tiers are counted from 0, as in the messages. Attempts, rounds and positions are
//! counted from 1, as people do.

use cairn_ledger::apps::lottery::caveat::Caveat;
use cairn_ledger::apps::lottery::check::{Checked, Verdict};
use cairn_ledger::apps::lottery::choices::{ChoiceHistory, Replacement, Source};
use cairn_ledger::apps::lottery::facts::{ApplicantFacts, LotteryFacts, Voided};
use cairn_ledger::apps::lottery::influence::Party;
use cairn_ledger::apps::lottery::others::OtherDraw;
use cairn_ledger::verify::facts::PrizeFacts;
use serde_json::{Value, json};

use crate::joined;

/// Which attempt it is, who could have chosen the result, and the organiser's other lotteries.
pub fn facts(facts: &LotteryFacts) -> Value {
    let party = |party: &Party| json!({ "party": party.key(), "name": party.name() });
    let parties = |parties: &[Party]| parties.iter().map(party).collect::<Value>();
    let other = |other: &OtherDraw| {
        let id = other.id.to_string();
        let is_drawn = (other.is_drawn || other.is_uncertified).then_some(other.is_drawn);
        json!({ "lottery_id": id, "title": other.title, "is_drawn": is_drawn })
    };
    let (influence, others) = (&facts.influence, &facts.others);
    // Before edition 6, `lotteries` has always been the uncertified draws. A node may name further ones.
    let is_earlier = facts.caveats.contains(&Caveat::ConcurrentDraws);
    let draws = others.draws().iter();
    let (concurrent, listed): (Vec<_>, Vec<_>) =
        draws.partition(|it| is_earlier && !it.is_uncertified);
    let mut more = json!({
        "seed_source": influence.source.key(),
        "could_know": parties(&influence.could_know),
        "could_choose": parties(&influence.could_choose),
        "one_institution_could_choose": influence.is_one_institution(),
        "influence": influence.to_string(),
        "other_lotteries": {
            "count": others.count(),
            "lotteries": listed.into_iter().map(other).collect::<Value>(),
        },
        "listed_units": facts.listed_units,
        "postponements": facts.postponements,
    });
    if !concurrent.is_empty() {
        more["other_lotteries"]["concurrent"] = concurrent.into_iter().map(other).collect();
    }
    joined(attempt(facts), more)
}

fn attempt(facts: &LotteryFacts) -> Value {
    let voided = |one: &Voided| json!({ "attempt": one.attempt, "reason": one.reason, "was_drawn": one.was_drawn });
    json!({
        "attempt": facts.attempt,
        "voided_attempts": facts.voided.iter().map(voided).collect::<Value>(),
        "test_draw": facts.is_test_draw,
    })
}

/// An applicant's result.
pub(crate) fn result(
    checked: &Checked,
    facts: &ApplicantFacts,
    prize: Option<PrizeFacts>,
) -> Value {
    let more = json!({
        "number": facts.number,
        "tier": facts.tier,
        "tier_name": facts.tier_name,
        "round": facts.round,
        "position": facts.position,
        "contested": checked.is_contested(),
        "contested_until_ms": checked.contested_until(),
        "prize": prize.map(PrizeFacts::key),
        "redeem_until_ms": prize.and_then(PrizeFacts::until_ms),
        "redeemed_at_ms": prize.and_then(PrizeFacts::redeemed_at_ms),
    });
    let parts = [attempt(&facts.lottery), choice(&facts.choice), more];
    parts.into_iter().fold(verdict(checked), joined)
}

/// What was recorded about a row's choice.
pub fn choice(choice: &ChoiceHistory) -> Value {
    let replacement = |replacement: &Replacement| {
        let units = json!({
            "from": replacement.from,
            "to": replacement.to,
            "after_others": replacement.after_others,
            "after_hearing": replacement.after_hearing,
            "hearing_ms": replacement.hearing_ms,
        });
        joined(units, source(&replacement.act))
    };
    json!({
        "unit": choice.unit,
        "first_unit": choice.first_unit,
        "chose_as": choice.chose_as,
        "replacements": choice.replacements.iter().map(replacement).collect::<Value>(),
        "replacements_known": choice.is_complete,
        "absence": choice.absence.as_ref().map(source),
        "renunciation": choice.renunciation.as_ref().map(source),
    })
}

/// The entry that recorded something, as far as the proof names it.
fn source(source: &Source) -> Value {
    json!({
        "at_ms": source.at_ms,
        "leaf_index": source.leaf_index,
        "document_hash": source.document_hash.map(|hash| hash.to_string()),
    })
}

/// The verdict, with only the keys that it has.
pub(crate) fn verdict(checked: &Checked) -> Value {
    let mut shown = match checked.verdict {
        Verdict::Won {
            batch, published, ..
        } => json!({ "batch": batch, "published": published }),
        Verdict::Waiting { place, .. } => json!({ "place_on_waiting_list": place }),
        Verdict::Removed { at_ms } => json!({ "removed_at_ms": at_ms }),
        Verdict::Annulled { is_last } => json!({ "is_last_attempt": is_last }),
        _ => json!({}),
    };
    shown["verdict"] = checked.verdict.key().into();
    if let Some(rank) = checked.verdict.rank() {
        shown["rank"] = rank.into();
    }
    if let Some(rank) = checked.choice_rank {
        shown["choice_rank"] = rank.into();
    }
    shown
}
