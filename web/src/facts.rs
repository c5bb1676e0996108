//! The facts of `cairn_ledger` about a lottery and about a winner's choice, in types that JavaScript can read.
//!
//! Nothing is derived here. Keys are those of the JSON of all other front ends, and of `web/page/terms.ts`.

use cairn_ledger::apps::lottery::facts::{self, LotteryFacts};
use cairn_ledger::apps::lottery::others::OtherDraws;
use cairn_ledger::apps::lottery::{choices, influence};
use cairn_ledger::verify::facts::{NotShown, not_shown};
use wasm_bindgen::prelude::*;

use crate::text::escape;

/// What to know about a lottery beside its result.
#[wasm_bindgen(getter_with_clone)]
#[derive(Debug, Clone)]
pub struct Facts {
    /// The present attempt, from 1.
    #[wasm_bindgen(readonly)]
    pub attempt: u32,
    /// The attempts that members voided, oldest first.
    #[wasm_bindgen(readonly)]
    pub voided: Vec<Voided>,
    /// What completes the seed: "public-beacon", "private-beacon" or "closed".
    #[wasm_bindgen(readonly, js_name = seedSource)]
    pub seed_source: String,
    /// Who together could have chosen the result; nobody with a public beacon.
    #[wasm_bindgen(readonly, js_name = couldChoose)]
    pub could_choose: Vec<Party>,
    /// Whether that is one institution alone; none if the proof does not show it.
    #[wasm_bindgen(readonly, js_name = isOneInstitution)]
    pub is_one_institution: Option<bool>,
    /// The organiser's other real draws that are not certified, as far as this proof shows them.
    #[wasm_bindgen(readonly)]
    pub others: Others,
    /// How many flats were listed before the draw; none without such a list.
    #[wasm_bindgen(readonly, js_name = listedUnits)]
    pub listed_units: Option<u32>,
    /// The keys of what this proof does not show.
    #[wasm_bindgen(readonly, js_name = notShown)]
    pub not_shown: Vec<String>,
    /// Those of what no proof shows.
    #[wasm_bindgen(readonly, js_name = neverShown)]
    pub never_shown: Vec<String>,
}

/// An attempt that members voided.
#[wasm_bindgen(getter_with_clone)]
#[derive(Debug, Clone)]
pub struct Voided {
    /// Its number, from 1.
    #[wasm_bindgen(readonly)]
    pub attempt: u32,
    /// Why; none if the proof does not show it.
    #[wasm_bindgen(readonly)]
    pub reason: Option<String>,
    /// Whether its result was on the ledger; none if the proof does not show it.
    #[wasm_bindgen(readonly, js_name = wasDrawn)]
    pub was_drawn: Option<bool>,
}

/// Somebody who has a part in the seed.
#[wasm_bindgen(getter_with_clone)]
#[derive(Debug, Clone)]
pub struct Party {
    /// "institution", or a task such as "registrar".
    #[wasm_bindgen(readonly)]
    pub key: String,
    /// The name of an institution.
    #[wasm_bindgen(readonly)]
    pub name: Option<String>,
}

/// What two institutions recorded about a winner's choice.
#[wasm_bindgen(getter_with_clone)]
#[derive(Debug, Clone)]
pub struct ChoiceHistory {
    /// The flat that the winner has now.
    #[wasm_bindgen(readonly)]
    pub unit: Option<String>,
    /// The one that the winner chose; none if the proof does not show it.
    #[wasm_bindgen(readonly, js_name = firstUnit)]
    pub first_unit: Option<String>,
    /// Oldest first.
    #[wasm_bindgen(readonly)]
    pub replacements: Vec<Replacement>,
    /// That the winner did not come. It stays after a later choice.
    #[wasm_bindgen(readonly)]
    pub absence: Option<Source>,
    /// That the winner gave up the prize.
    #[wasm_bindgen(readonly)]
    pub renunciation: Option<Source>,
    /// 1 if the winner chose before all others.
    #[wasm_bindgen(readonly, js_name = choseAs)]
    pub chose_as: Option<f64>,
    /// Whether the proof would show every replacement.
    #[wasm_bindgen(readonly, js_name = isComplete)]
    pub is_complete: bool,
}

/// A flat that two institutions replaced by another one.
#[wasm_bindgen(getter_with_clone)]
#[derive(Debug, Clone)]
pub struct Replacement {
    /// The flat that the winner had.
    #[wasm_bindgen(readonly)]
    pub from: String,
    /// The flat that the winner got.
    #[wasm_bindgen(readonly)]
    pub to: String,
    /// Whether the winner could be heard first.
    #[wasm_bindgen(readonly, js_name = afterHearing)]
    pub after_hearing: bool,
    /// How long that hearing had to last.
    #[wasm_bindgen(readonly, js_name = hearingMs)]
    pub hearing_ms: Option<f64>,
    /// The entry.
    #[wasm_bindgen(readonly)]
    pub source: Source,
}

/// The entry that recorded something, as far as the proof names it.
#[wasm_bindgen]
#[derive(Debug, Clone, Copy)]
pub struct Source {
    /// The ledger time.
    #[wasm_bindgen(readonly, js_name = atMs)]
    pub at_ms: Option<f64>,
    /// Its place in the log.
    #[wasm_bindgen(readonly)]
    pub leaf: Option<f64>,
}

impl Facts {
    /// `limits` is all that the proof of these facts does not show.
    pub(crate) fn of(facts: &LotteryFacts, limits: Vec<NotShown>) -> Facts {
        let never = not_shown::of_checkpoint();
        let keys = |limits: &[NotShown]| limits.iter().map(|one| one.key().to_owned()).collect();
        let own: Vec<NotShown> = limits
            .into_iter()
            .filter(|one| !never.contains(one))
            .collect();
        let influence = &facts.influence;
        Facts {
            attempt: facts.attempt,
            voided: facts.voided.iter().map(Voided::of).collect(),
            seed_source: influence.source.key().to_owned(),
            could_choose: influence.could_choose.iter().map(Party::of).collect(),
            is_one_institution: influence.is_one_institution(),
            others: Others::of(&facts.others),
            listed_units: facts.listed_units,
            not_shown: keys(&own),
            never_shown: keys(&never),
        }
    }
}

impl Voided {
    fn of(voided: &facts::Voided) -> Voided {
        Voided {
            attempt: voided.attempt,
            reason: voided.reason.as_deref().map(escape),
            was_drawn: voided.was_drawn,
        }
    }
}

impl Party {
    fn of(party: &influence::Party) -> Party {
        Party {
            key: party.key().to_owned(),
            name: party.name().map(escape),
        }
    }
}

impl ChoiceHistory {
    pub(crate) fn of(history: &choices::ChoiceHistory) -> ChoiceHistory {
        ChoiceHistory {
            unit: history.unit.as_deref().map(escape),
            first_unit: history.first_unit.as_deref().map(escape),
            replacements: history.replacements.iter().map(Replacement::of).collect(),
            absence: history.absence.as_ref().map(Source::of),
            renunciation: history.renunciation.as_ref().map(Source::of),
            chose_as: history.chose_as.map(|number| number as f64),
            is_complete: history.is_complete,
        }
    }
}

impl Replacement {
    fn of(replacement: &choices::Replacement) -> Replacement {
        Replacement {
            from: escape(&replacement.from),
            to: escape(&replacement.to),
            after_hearing: replacement.after_hearing,
            hearing_ms: replacement.hearing_ms.map(|ms| ms as f64),
            source: Source::of(&replacement.act),
        }
    }
}

impl Source {
    fn of(source: &choices::Source) -> Source {
        Source {
            at_ms: source.at_ms.map(|at| at as f64),
            leaf: source.leaf_index.map(|leaf| leaf as f64),
        }
    }
}

/// What is known about the other draws.
#[wasm_bindgen(getter_with_clone)]
#[derive(Debug, Clone)]
pub struct Others {
    /// How many there are; none if that is unknown.
    #[wasm_bindgen(readonly)]
    pub count: Option<f64>,
    /// Those that the proof names.
    #[wasm_bindgen(readonly)]
    pub draws: Vec<OtherDraw>,
}

/// One of them.
#[wasm_bindgen(getter_with_clone)]
#[derive(Debug, Clone)]
pub struct OtherDraw {
    /// Its id: 64 hex digits.
    #[wasm_bindgen(readonly)]
    pub id: String,
    /// Its title.
    #[wasm_bindgen(readonly)]
    pub title: String,
    /// Whether somebody can know a result of it that no notary has certified.
    #[wasm_bindgen(readonly, js_name = isUncertified)]
    pub is_uncertified: bool,
}

impl Others {
    pub(crate) fn of(others: &OtherDraws) -> Others {
        let draws = others.draws().iter().map(|draw| OtherDraw {
            id: draw.id.to_string(),
            title: escape(&draw.title),
            is_uncertified: draw.is_uncertified,
        });
        Others {
            count: others.count().map(|count| count as f64),
            draws: draws.collect(),
        }
    }
}
