//! Puts the facts of an applicant and of a lottery into sentences.

use cairn_ledger::apps::lottery::check::{Checked, Verdict};
use cairn_ledger::apps::lottery::facts::{ApplicantFacts, LotteryFacts};
use cairn_ledger::apps::lottery::rows::RowName;
use cairn_ledger::apps::lottery::standing::Prize;
use cairn_ledger::verify::facts::PrizeFacts;
use cairn_office::lottery::told;
use cairn_proto::v1;

use crate::output::{count, ledger_time};

/// The attempt, who could have chosen the result, and the organiser's other lotteries.
pub fn lottery(id: &[u8], facts: &LotteryFacts) -> Vec<String> {
    let mut attempt = told::attempt(facts).en;
    let drawn = facts
        .voided
        .iter()
        .filter(|one| one.was_drawn != Some(false));
    for voided in drawn {
        let (id, number) = (hex::encode(id), voided.attempt);
        attempt += &format!("; see: cairn lottery results {id} --attempt {number}");
    }
    let more = [
        Some(told::influence(&facts.influence)),
        told::others(&facts.others),
        told::postponements(facts),
    ];
    let more = more.into_iter().flatten().map(|sentence| sentence.en);
    [attempt].into_iter().chain(more).collect()
}

/// What is proven of the row.
pub fn row(
    proof: &v1::ApplicantProof,
    checked: &Checked,
    facts: &ApplicantFacts,
    prize: Option<PrizeFacts>,
) -> Vec<String> {
    let lottery = hex::encode(&proof.lottery_id);
    let row = RowName::of(&checked.lottery, proof.serial);
    let roster = match checked.lottery.stage() {
        v1::LotteryStage::Open => "roster so far",
        _ => "frozen roster",
    };
    let mut said = vec![format!("{row} is in the {roster} of lottery {lottery}")];
    if facts.lottery.is_test_draw {
        said.push("it is a test draw, which gives nobody a prize".to_owned());
    }
    said.push(verdict(&checked.lottery, facts));
    if let Some(round) = facts.round {
        said.push(format!(
            "that rank is in round {round}, {}",
            facts.tier_name
        ));
    }
    if let Some(position) = facts.position {
        let position = count(position);
        said.push(format!("it has position {position} in the order of choice"));
    }
    if let Some(unit) = &facts.choice.unit {
        said.push(
            match facts.choice.replacements.is_empty() && facts.choice.is_complete {
                true => format!("it chose {unit}"),
                false => format!("the unit that is now recorded for it is {unit}"),
            },
        );
    }
    let mut events = told::choice(&facts.choice).into_iter().map(|one| one.en);
    // An absence comes first, and its clause has no subject.
    if facts.choice.absence.is_some() {
        said.extend(events.next().map(|absence| format!("it {absence}")));
    }
    said.extend(events);
    said.extend(contested(checked));
    said.extend(prize.and_then(|prize| redemption(checked, prize)));
    said
}

fn verdict(lottery: &v1::LotteryState, facts: &ApplicantFacts) -> String {
    let is_test = facts.lottery.is_test_draw;
    let rank = count(facts.verdict.rank().unwrap_or(0) + 1);
    let rank = format!("rank {rank} of the draw");
    match facts.verdict {
        Verdict::NotDrawnYet { .. } => "the lottery is not drawn yet".to_owned(),
        Verdict::Won {
            batch, published, ..
        } => {
            let published = match published {
                true => "published",
                false => "not yet published",
            };
            let won = if is_test { "it was drawn" } else { "it won" };
            format!("{won}: {rank}, batch {}, {published}", batch + 1)
        }
        Verdict::Annulled { .. } => {
            "this draw does not count: an objection against it was upheld, and members void it"
                .to_owned()
        }
        Verdict::Voided => "the lottery was voided: nobody won".to_owned(),
        Verdict::Promoted { .. } => {
            let got = if is_test { "moved up" } else { "got a prize" };
            format!("it {got} from the waiting list: {rank}")
        }
        Verdict::Waiting { place, .. } => {
            let place = count(place);
            format!("it did not win: {rank}, number {place} on the waiting list")
        }
        Verdict::NotWon { .. } => format!("it did not win: {rank}, behind the waiting list"),
        Verdict::Struck { .. } => format!("it was struck, because an objection was upheld: {rank}"),
        Verdict::Vacated { .. } => {
            let why = told::why_vacated(lottery, &facts.choice);
            let why = why.unwrap_or("struck, renounced or not redeemed in time");
            format!("its prize was {why}: {rank}")
        }
        Verdict::Renounced { .. } => {
            format!("two institutions recorded that its winner gave up the prize: {rank}")
        }
        Verdict::Removed { at_ms } => {
            let at = ledger_time(at_ms);
            format!("a correction removed it from the roster at {at}, so it is not drawn")
        }
    }
}

fn contested(checked: &Checked) -> Option<String> {
    checked.is_contested().then(|| {
        let since = ledger_time(checked.place.contested_since_ms);
        let until = match checked.contested_until() {
            Some(until) => ledger_time(until),
            None => "all results are published and the time to respond is over".to_owned(),
        };
        format!(
            "it is contested since {since}: an objection waits for a ruling, and the prize cannot \
             be struck before {until}"
        )
    })
}

fn redemption(checked: &Checked, prize: PrizeFacts) -> Option<String> {
    Some(match prize {
        PrizeFacts::Shown(Prize::OffLedger) => return None,
        PrizeFacts::Shown(Prize::Uncertified) => {
            "the notary has not certified the result yet".to_owned()
        }
        PrizeFacts::Shown(Prize::Redeemable { until_ms }) => {
            format!("the prize can be redeemed until {}", ledger_time(until_ms))
        }
        PrizeFacts::Shown(Prize::Lapsed { since_ms }) => format!(
            "the prize was not redeemed until {}, so it may go to the waiting list",
            ledger_time(since_ms)
        ),
        PrizeFacts::Shown(Prize::Redeemed { at_ms }) => format!(
            "the prize was redeemed at {}, at the point of sale {}",
            ledger_time(at_ms),
            hex::encode(&checked.place.shop)
        ),
        PrizeFacts::Unknown { until_ms } => format!(
            "the prize had to be redeemed until {}; this proof is too old to show whether it was",
            ledger_time(until_ms)
        ),
    })
}
