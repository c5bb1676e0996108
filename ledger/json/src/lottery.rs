//! The facts of a lottery, and of an applicant's result.
//!
//! Ranks, batches and tiers are counted from 0, as in the messages. Attempts, rounds and positions are
//! counted from 1, as people do.

use cairn_ledger::apps::lottery::caveat::Caveat;
use cairn_ledger::apps::lottery::check::{Checked, Verdict};
use cairn_ledger::apps::lottery::choices::{ChoiceHistory, Replacement, Source};
use cairn_ledger::apps::lottery::facts;
use cairn_ledger::apps::lottery::influence::Party;
use cairn_ledger::apps::lottery::others::OtherDraw;
use cairn_ledger::chain::Chain;
use cairn_ledger::data::checkpoint::CertifiedCheckpoint;
use cairn_ledger::verify::facts::{PrizeFacts, not_shown};
use cairn_proto::v1;
use serde::Serialize;
use serde_json::Value;

use crate::certificate::{CertificateFacts, NotShown};
use crate::write;

/// Which attempt of a lottery it is, who could have chosen the result, and the organiser's other lotteries.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct LotteryFacts {
    /// The attempt.
    #[serde(flatten)]
    pub attempt: AttemptFacts,
    /// Where the seed comes from: "public-beacon", "private-beacon" or "closed".
    pub seed_source: &'static str,
    /// Who together could know the result in advance.
    pub could_know: Vec<PartyFacts>,
    /// Who together could have chosen the result.
    pub could_choose: Vec<PartyFacts>,
    /// Whether one institution could have chosen the result. Null if the proof does not show that.
    pub one_institution_could_choose: Option<bool>,
    /// A sentence that states who could know or choose the result.
    pub influence: String,
    /// The organiser's other real lotteries that ran at the same time, or are not certified.
    pub other_lotteries: OtherLotteries,
    /// The number of units on the committed list.
    pub listed_units: Option<u32>,
    /// How often a period was extended because its first block was backdated.
    pub postponements: u64,
}

/// An attempt of a lottery.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct AttemptFacts {
    /// The attempt, from 1.
    pub attempt: u32,
    /// The earlier attempts.
    pub voided_attempts: Vec<VoidedAttempt>,
    /// Whether this is a test draw, which gives nobody a prize.
    pub test_draw: bool,
}

/// An attempt that the members have voided.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct VoidedAttempt {
    /// The attempt, from 1.
    pub attempt: u32,
    /// The reason, if the proof shows it.
    pub reason: Option<String>,
    /// Whether the attempt had a result, if the proof shows that.
    pub was_drawn: Option<bool>,
}

/// Somebody who has a part in the seed.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct PartyFacts {
    /// The kind of party, such as "institution" or "notary".
    pub party: &'static str,
    /// The party's name, if it is known.
    pub name: Option<String>,
}

/// The organiser's other lotteries.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct OtherLotteries {
    /// How many there are. Null if that is unknown.
    pub count: Option<u64>,
    /// The lotteries. Before edition 6, only those whose draws are not certified.
    pub lotteries: Vec<OtherLottery>,
    /// Before edition 6, the further lotteries that ran at the same time. Absent if none is known.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub concurrent: Vec<OtherLottery>,
}

/// Another lottery of the organiser.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct OtherLottery {
    /// The lottery's id.
    pub lottery_id: String,
    /// The lottery's title.
    pub title: String,
    /// Whether the lottery is drawn. Null if that is unknown.
    pub is_drawn: Option<bool>,
}

impl LotteryFacts {
    /// The facts as every front end shows them.
    pub fn of(facts: &facts::LotteryFacts) -> LotteryFacts {
        let party = |party: &Party| PartyFacts {
            party: party.key(),
            name: party.name().map(str::to_owned),
        };
        let other = |other: &OtherDraw| OtherLottery {
            lottery_id: other.id.to_string(),
            title: other.title.clone(),
            is_drawn: (other.is_drawn || other.is_uncertified).then_some(other.is_drawn),
        };
        let influence = &facts.influence;
        let is_earlier = facts.caveats.contains(&Caveat::ConcurrentDraws);
        let draws = facts.others.draws().iter();
        let (concurrent, listed): (Vec<_>, Vec<_>) =
            draws.partition(|draw| is_earlier && !draw.is_uncertified);
        LotteryFacts {
            attempt: AttemptFacts::of(facts),
            seed_source: influence.source.key(),
            could_know: influence.could_know.iter().map(party).collect(),
            could_choose: influence.could_choose.iter().map(party).collect(),
            one_institution_could_choose: influence.is_one_institution(),
            influence: influence.to_string(),
            other_lotteries: OtherLotteries {
                count: facts.others.count(),
                lotteries: listed.into_iter().map(other).collect(),
                concurrent: concurrent.into_iter().map(other).collect(),
            },
            listed_units: facts.listed_units,
            postponements: facts.postponements,
        }
    }
}

impl AttemptFacts {
    fn of(facts: &facts::LotteryFacts) -> AttemptFacts {
        let voided = facts.voided.iter().map(|voided| VoidedAttempt {
            attempt: voided.attempt,
            reason: voided.reason.clone(),
            was_drawn: voided.was_drawn,
        });
        AttemptFacts {
            attempt: facts.attempt,
            voided_attempts: voided.collect(),
            test_draw: facts.is_test_draw,
        }
    }
}

/// The verified result of one row in a lottery.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct ApplicantFacts {
    /// The kind of the proof.
    #[cfg_attr(test, schemars(extend("enum" = ["applicant"])))]
    pub kind: &'static str,
    /// The lottery.
    pub lottery_id: String,
    /// The row.
    pub serial: u64,
    /// The row's result.
    pub result: ApplicantResult,
    /// The tiers that the row entered, in order.
    pub tiers: Vec<u32>,
    /// The row's stored `PlaceState`.
    #[cfg_attr(test, schemars(with = "crate::AnyMessage"))]
    pub place: Value,
    /// The stored `LotteryState`, in brief.
    #[cfg_attr(test, schemars(with = "crate::AnyMessage"))]
    pub lottery: Value,
    /// The facts of the draw.
    #[serde(flatten)]
    pub draw: LotteryFacts,
    /// The certificate of the proof.
    pub certificate: CertificateFacts,
    /// What the proof does not show.
    pub not_shown: Vec<NotShown>,
}

impl ApplicantFacts {
    /// The result for a reader at `now_ms`. `is_opened`: it was also verified whose row it is.
    pub fn of(
        chain: &Chain,
        proof: &v1::ApplicantProof,
        checked: &Checked,
        checkpoint: &CertifiedCheckpoint,
        is_opened: bool,
        now_ms: u64,
    ) -> ApplicantFacts {
        let facts = facts::ApplicantFacts::of(chain, proof, checked);
        let prize = PrizeFacts::of(checked, checkpoint, now_ms);
        ApplicantFacts {
            kind: "applicant",
            lottery_id: hex::encode(&proof.lottery_id),
            serial: proof.serial,
            result: ApplicantResult::of(checked, &facts, prize),
            tiers: checked.tiers.clone(),
            place: write::typed(&checked.place),
            lottery: write::typed(&checked.lottery),
            draw: LotteryFacts::of(&facts.lottery),
            certificate: CertificateFacts::of(checkpoint),
            not_shown: NotShown::all(&not_shown::of_applicant(&facts, is_opened)),
        }
    }
}

/// An applicant's result.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct ApplicantResult {
    /// What became of the row.
    #[cfg_attr(test, schemars(extend("enum" = [
        "not-drawn-yet", "won", "promoted", "waiting", "not-won", "struck", "vacated", "renounced", "removed",
        "annulled", "voided"
    ])))]
    pub verdict: &'static str,
    /// The rank in the tier, from 0.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, schemars(with = "u64"))]
    pub rank: Option<u64>,
    /// The batch that publishes a winner, from 0.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, schemars(with = "u64"))]
    pub batch: Option<u64>,
    /// Whether that batch is published.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, schemars(with = "bool"))]
    pub published: Option<bool>,
    /// The rank in the order of choice, from 0.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, schemars(with = "u64"))]
    pub choice_rank: Option<u64>,
    /// The place on the waiting list, from 1.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, schemars(with = "u64"))]
    pub place_on_waiting_list: Option<u64>,
    /// When a correction removed the row.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, schemars(with = "u64"))]
    pub removed_at_ms: Option<u64>,
    /// Whether an annulled draw is the last.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, schemars(with = "bool"))]
    pub is_last_attempt: Option<bool>,
    /// The row's number on the office's list.
    pub number: u64,
    /// The tier of the rank, from 0.
    pub tier: u32,
    /// The tier's name.
    pub tier_name: String,
    /// The round, from 1, if the tiers are rounds.
    pub round: Option<u32>,
    /// The position in the order of choice, from 1.
    pub position: Option<u64>,
    /// Whether an objection against the row waits for a ruling.
    pub contested: bool,
    /// The prize cannot be struck before this time.
    pub contested_until_ms: Option<u64>,
    /// The state of the prize. Null if the row has none.
    #[cfg_attr(test, schemars(extend("enum" = [
        "uncertified", "off-ledger", "redeemable", "lapsed", "redeemed", "unknown", null
    ])))]
    pub prize: Option<&'static str>,
    /// The last moment to redeem the prize.
    pub redeem_until_ms: Option<u64>,
    /// When the prize was redeemed.
    pub redeemed_at_ms: Option<u64>,
    /// The attempt.
    #[serde(flatten)]
    pub attempt: AttemptFacts,
    /// The row's choice.
    #[serde(flatten)]
    pub choice: ChoiceFacts,
}

impl ApplicantResult {
    fn of(
        checked: &Checked,
        facts: &facts::ApplicantFacts,
        prize: Option<PrizeFacts>,
    ) -> ApplicantResult {
        let mut result = ApplicantResult {
            verdict: checked.verdict.key(),
            rank: checked.verdict.rank(),
            batch: None,
            published: None,
            choice_rank: checked.choice_rank,
            place_on_waiting_list: None,
            removed_at_ms: None,
            is_last_attempt: None,
            number: facts.number,
            tier: facts.tier,
            tier_name: facts.tier_name.clone(),
            round: facts.round,
            position: facts.position,
            contested: checked.is_contested(),
            contested_until_ms: checked.contested_until(),
            prize: prize.map(PrizeFacts::key),
            redeem_until_ms: prize.and_then(PrizeFacts::until_ms),
            redeemed_at_ms: prize.and_then(PrizeFacts::redeemed_at_ms),
            attempt: AttemptFacts::of(&facts.lottery),
            choice: ChoiceFacts::of(&facts.choice),
        };
        match checked.verdict {
            Verdict::Won {
                batch, published, ..
            } => {
                result.batch = Some(batch);
                result.published = Some(published);
            }
            Verdict::Waiting { place, .. } => result.place_on_waiting_list = Some(place),
            Verdict::Removed { at_ms } => result.removed_at_ms = Some(at_ms),
            Verdict::Annulled { is_last } => result.is_last_attempt = Some(is_last),
            _ => {}
        }
        result
    }
}

/// What was recorded about a row's choice.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct ChoiceFacts {
    /// The unit that the row has now.
    pub unit: Option<String>,
    /// The unit that the row chose first.
    pub first_unit: Option<String>,
    /// The row's position among those who chose: 1 if the row chose before all others.
    pub chose_as: Option<u64>,
    /// Each replacement of the row's unit.
    pub replacements: Vec<ReplacementFacts>,
    /// False if the lottery's edition does not record replacements.
    pub replacements_known: bool,
    /// The entry that recorded the winner as absent.
    pub absence: Option<SourceFacts>,
    /// The entry that recorded that the winner gave up the prize.
    pub renunciation: Option<SourceFacts>,
}

/// The replacement of a chosen unit.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct ReplacementFacts {
    /// The earlier unit.
    pub from: String,
    /// The new unit.
    pub to: String,
    /// Whether others had chosen in the meantime.
    pub after_others: bool,
    /// Whether a hearing came before the replacement.
    pub after_hearing: bool,
    /// The length of that hearing.
    pub hearing_ms: Option<u64>,
    /// The entry that recorded the replacement.
    #[serde(flatten)]
    pub source: SourceFacts,
}

/// The entry that recorded something, as far as the proof shows it.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct SourceFacts {
    /// The timestamp of the entry's block.
    pub at_ms: Option<u64>,
    /// The entry's index in the log.
    pub leaf_index: Option<u64>,
    /// The hash of the document that the entry refers to.
    pub document_hash: Option<String>,
}

impl ChoiceFacts {
    /// The facts as every front end shows them.
    pub fn of(choice: &ChoiceHistory) -> ChoiceFacts {
        let replacement = |replacement: &Replacement| ReplacementFacts {
            from: replacement.from.clone(),
            to: replacement.to.clone(),
            after_others: replacement.after_others,
            after_hearing: replacement.after_hearing,
            hearing_ms: replacement.hearing_ms,
            source: SourceFacts::of(&replacement.act),
        };
        ChoiceFacts {
            unit: choice.unit.clone(),
            first_unit: choice.first_unit.clone(),
            chose_as: choice.chose_as,
            replacements: choice.replacements.iter().map(replacement).collect(),
            replacements_known: choice.is_complete,
            absence: choice.absence.as_ref().map(SourceFacts::of),
            renunciation: choice.renunciation.as_ref().map(SourceFacts::of),
        }
    }
}

impl SourceFacts {
    fn of(source: &Source) -> SourceFacts {
        SourceFacts {
            at_ms: source.at_ms,
            leaf_index: source.leaf_index,
            document_hash: source.document_hash.map(|hash| hash.to_string()),
        }
    }
}
