//! The verified state of a lottery, for display.

use std::sync::Arc;

use cairn_ledger::apps::lottery::facts::LotteryFacts;
use cairn_ledger::apps::lottery::others::OtherDraws;
use cairn_ledger::apps::lottery::places::{list_end, objections_until, reached};
use cairn_ledger::apps::lottery::recompute::seed_beacon;
use cairn_ledger::apps::lottery::rows::{number_of, serial_of, taking_part};
use cairn_ledger::apps::lottery::schedule::{self, Moment};
use cairn_ledger::apps::lottery::{NAMESPACE, beacon, close, publication, rounds};
use cairn_ledger::chain::Chain;
use cairn_ledger::data::checkpoint::CertifiedCheckpoint;
use cairn_ledger::edition;
use cairn_ledger::encoding::canonical;
use cairn_ledger::hash::{Hash, plain};
use cairn_ledger::verify::facts::not_shown;
use cairn_proto::v1::{self, LotteryStage};
use prost::Message as _;
use wasm_bindgen::prelude::*;

use crate::certificate::Certificate;
use crate::error::Rejected;
use crate::facts::Facts;
use crate::ledger::Ledger;
use crate::preparation::Preparation;
use crate::text::{escape, hash};

/// A lottery under a certificate.
#[wasm_bindgen]
#[derive(Debug, Clone)]
pub struct Lottery {
    pub(crate) id: Hash,
    pub(crate) state: v1::LotteryState,
    /// The hash of the state.
    revision: Hash,
    rules: v1::LotteryOpen,
    beacon: Option<v1::BeaconChain>,
    pub(crate) chain: Arc<Chain>,
    /// As of when the state is proven.
    pub(crate) moment: Moment,
    /// The notary's name.
    notary: String,
    certificate: Certificate,
}

/// What the ledger had under a lottery's id.
#[wasm_bindgen(getter_with_clone)]
#[derive(Debug, Clone)]
pub struct Lookup {
    /// None where the certified map proves that there was none.
    #[wasm_bindgen(readonly)]
    pub lottery: Option<Lottery>,
    /// As of when.
    #[wasm_bindgen(readonly)]
    pub certificate: Certificate,
}

/// What a lottery waits for.
#[wasm_bindgen(getter_with_clone)]
#[derive(Debug, Clone)]
pub struct Wait {
    /// "registration", "notice", "dice", "contributions", "absentees", "close",
    /// "round", "draw", "results", "objections", "rulings", "certificate", "choices", "void" or "nothing".
    #[wasm_bindgen(readonly)]
    pub what: String,
    /// The names of the contributors who are awaited.
    #[wasm_bindgen(readonly)]
    pub awaited: Vec<String>,
    /// The time that is waited for.
    #[wasm_bindgen(readonly, js_name = untilMs)]
    pub until_ms: Option<f64>,
    /// While winners choose: how many had their turn.
    #[wasm_bindgen(readonly)]
    pub turns: Option<f64>,
    /// Of how many.
    #[wasm_bindgen(readonly)]
    pub choosers: Option<f64>,
}

/// An institution that contributes to the seed.
#[wasm_bindgen(getter_with_clone)]
#[derive(Debug, Clone)]
pub struct Contributor {
    /// Its name.
    #[wasm_bindgen(readonly)]
    pub name: String,
    /// When its contribution was recorded; none where it is awaited, or did not come.
    #[wasm_bindgen(readonly, js_name = givenAtMs)]
    pub given_at_ms: Option<f64>,
}

/// A group that is drawn by itself, or the order of choice.
#[wasm_bindgen(getter_with_clone)]
#[derive(Debug, Clone)]
pub struct Tier {
    /// Its name; empty for the order of choice.
    #[wasm_bindgen(readonly)]
    pub name: String,
    /// The name of the group that those enter who are not drawn in this one.
    #[wasm_bindgen(readonly)]
    pub next: Option<String>,
    /// How many win at most; 0 for the order of choice.
    #[wasm_bindgen(readonly)]
    pub quota: f64,
    /// How many take part; 0 before the draw.
    #[wasm_bindgen(readonly)]
    pub entrants: f64,
    /// How many won; 0 before the draw.
    #[wasm_bindgen(readonly)]
    pub winners: f64,
    /// How many of the winners are published.
    #[wasm_bindgen(readonly)]
    pub published: f64,
    /// How many ranks have got a prize, by the draw or from the waiting list.
    #[wasm_bindgen(readonly)]
    pub reached: f64,
    /// The first rank after the waiting list.
    #[wasm_bindgen(readonly, js_name = listEnd)]
    pub list_end: f64,
    /// The ranks below this one had their turn to choose.
    #[wasm_bindgen(readonly, js_name = chosenThrough)]
    pub chosen_through: f64,
}

#[wasm_bindgen]
impl Lottery {
    /// The lottery's id: 64 hex digits.
    #[wasm_bindgen(getter)]
    pub fn id(&self) -> String {
        self.id.to_string()
    }

    /// The organiser's title. That of a test draw says so first.
    #[wasm_bindgen(getter)]
    pub fn title(&self) -> String {
        title(&self.rules)
    }

    /// Who answers questions, in the organiser's words; none if the rules name nobody.
    #[wasm_bindgen(getter)]
    pub fn contact(&self) -> Option<String> {
        let contact = &self.rules.contact;
        (!contact.is_empty()).then(|| escape(contact))
    }

    /// "open", "frozen", "contributing", "drawing", "complete", "certified" or "voided".
    #[wasm_bindgen(getter)]
    pub fn stage(&self) -> String {
        stage(self.state.stage())
    }

    /// The current attempt, from 1.
    #[wasm_bindgen(getter)]
    pub fn attempt(&self) -> u32 {
        self.state.attempt
    }

    /// Voided attempts, and who could have chosen the result. The organiser's other draws need another proof.
    #[wasm_bindgen(getter)]
    pub fn facts(&self) -> Facts {
        let facts = LotteryFacts::of(&self.chain, &self.state, &|_| None, OtherDraws::Unknown);
        Facts::of(&facts, not_shown::of_lottery(&facts))
    }

    /// Rows of the list so far, also those that corrections removed.
    #[wasm_bindgen(getter)]
    pub fn rows(&self) -> f64 {
        self.state.rows as f64
    }

    /// Applicants so far.
    #[wasm_bindgen(getter)]
    pub fn people(&self) -> f64 {
        taking_part(&self.state) as f64
    }

    /// The number that people see for a serial.
    #[wasm_bindgen(js_name = numberOf)]
    pub fn number_of(&self, serial: f64) -> f64 {
        number_of(&self.state, serial as u64) as f64
    }

    /// The serial that people know by this number; none if the list begins after it.
    #[wasm_bindgen(js_name = serialOf)]
    pub fn serial_of(&self, number: f64) -> Option<f64> {
        serial_of(&self.state, number as u64).map(|serial| serial as f64)
    }

    /// Who gives the first digits of the seed: "notary", who throws dice, "applicants" or "nobody".
    #[wasm_bindgen(getter, js_name = digitsFrom)]
    pub fn digits_from(&self) -> String {
        let who = match (self.rules.with_dice, self.rules.representatives) {
            (false, _) => "nobody",
            (true, 0) => "notary",
            (true, _) => "applicants",
        };
        who.to_owned()
    }

    /// What came before the draw.
    #[wasm_bindgen(getter)]
    pub fn preparation(&self) -> Preparation {
        Preparation::of(&self.state)
    }

    /// Whose contributions make the seed; those that were dropped are left out.
    #[wasm_bindgen(getter)]
    pub fn contributors(&self) -> Vec<Contributor> {
        let given = |key: &[u8]| self.state.contributions.iter().find(|c| c.seed_key == key);
        close::expected(&self.rules, &self.state)
            .map(|contributor| Contributor {
                name: escape(&contributor.institution),
                given_at_ms: given(&contributor.seed_key).map(|c| c.timestamp_ms as f64),
            })
            .collect()
    }

    /// When contributions begin to count; none while that is not determined.
    #[wasm_bindgen(getter, js_name = contributionsFromMs)]
    pub fn contributions_from_ms(&self) -> Option<f64> {
        schedule::seed_begins(&self.state).map(|at| at as f64)
    }

    /// For how long they count.
    #[wasm_bindgen(getter, js_name = contributionWindowMs)]
    pub fn contribution_window_ms(&self) -> f64 {
        self.rules.contribution_window_ms as f64
    }

    /// What the lottery waited for at the time of the certificate. What it waits for later is not known
    /// without a newer one.
    #[wasm_bindgen(js_name = waitsFor)]
    pub fn waits_for(&self) -> Result<Wait, JsError> {
        let wait = schedule::waits_for(&self.chain, &self.state, &self.moment);
        Ok(Wait::of(&wait?))
    }

    /// The name of the notary who supervises it.
    #[wasm_bindgen(getter)]
    pub fn notary(&self) -> String {
        self.notary.clone()
    }

    /// When all results were published.
    #[wasm_bindgen(getter, js_name = completedAtMs)]
    pub fn completed_at_ms(&self) -> Option<f64> {
        let at = self.state.completed_at_ms;
        (at > 0).then_some(at as f64)
    }

    /// The ids of organiser, notary, registrar and institute.
    #[wasm_bindgen(getter)]
    pub fn offices(&self) -> Vec<String> {
        let rules = &self.rules;
        let all = [
            &self.state.organiser,
            &rules.notary,
            &rules.registrar,
            &rules.institute,
        ];
        all.iter().map(hex::encode).collect()
    }

    /// A text that changes whenever the state does.
    #[wasm_bindgen(getter)]
    pub fn revision(&self) -> String {
        self.revision.to_string()
    }

    /// Whether every choice changes the state. Before edition 5, a late one does not.
    #[wasm_bindgen(getter, js_name = countsChoices)]
    pub fn counts_choices(&self) -> bool {
        edition::COUNTED_ENTRIES.applies_to(&self.state)
    }

    /// Objections in this attempt.
    #[wasm_bindgen(getter)]
    pub fn objections(&self) -> u32 {
        self.state.objections
    }

    /// Objections without a ruling.
    #[wasm_bindgen(getter, js_name = objectionsOpen)]
    pub fn objections_open(&self) -> u32 {
        self.state.objections_open
    }

    /// When the beacon's round comes out that was chosen before anybody could know it; none without a beacon.
    #[wasm_bindgen(getter, js_name = roundAtMs)]
    pub fn round_at_ms(&self) -> Option<f64> {
        let beacon = self
            .beacon
            .as_ref()
            .filter(|_| self.state.beacon_round > 0)?;
        Some(beacon::round_time_ms(beacon, self.state.beacon_round) as f64)
    }

    /// Whether the draw took place: whoever has the roster can repeat it.
    #[wasm_bindgen(getter, js_name = isDrawn)]
    pub fn is_drawn(&self) -> bool {
        !self.state.seed.is_empty()
    }

    /// The seed in hex; empty before the draw.
    #[wasm_bindgen(getter)]
    pub fn seed(&self) -> String {
        hex::encode(&self.state.seed)
    }

    /// What is drawn, in this order. The last one is the order of choice, if there is one.
    #[wasm_bindgen(getter)]
    pub fn tiers(&self) -> Vec<Tier> {
        let tiers = 0..self.rules.tiers.len() as u32;
        let order = rounds::choice_tier(&self.rules);
        tiers.chain(order).map(|tier| self.tier(tier)).collect()
    }

    /// Whether the rules leave time for objections.
    #[wasm_bindgen(getter, js_name = hearsObjections)]
    pub fn hears_objections(&self) -> bool {
        self.rules.objection_window_ms > 0
    }

    /// While objections are heard: until when.
    #[wasm_bindgen(getter, js_name = heardUntilMs)]
    pub fn heard_until_ms(&self) -> Option<f64> {
        let until = objections_until(&self.state);
        let until = until.filter(|_| self.state.stage() == LotteryStage::Complete);
        until.map(|until| until as f64)
    }

    /// When the notary certified it.
    #[wasm_bindgen(getter, js_name = certifiedAtMs)]
    pub fn certified_at_ms(&self) -> Option<f64> {
        let at = self.state.certified_at_ms;
        (at > 0).then_some(at as f64)
    }

    /// The entry that opened it: all that belongs to it comes after.
    #[wasm_bindgen(getter, js_name = openedBy)]
    pub fn opened_by(&self) -> f64 {
        self.state.open_leaf_index as f64
    }

    /// The certificate under which the state is proven.
    #[wasm_bindgen(getter)]
    pub fn certificate(&self) -> Certificate {
        self.certificate.clone()
    }
}

impl Lottery {
    fn tier(&self, tier: u32) -> Tier {
        let terms = |tier: u32| self.rules.tiers.get(tier as usize);
        let next = rounds::next_tier(&self.rules, tier).and_then(terms);
        let result = self.state.results.get(tier as usize);
        let published = |r: &v1::TierResult| publication::published_ranks(&self.rules, r);
        Tier {
            name: terms(tier).map_or(String::new(), |terms| escape(&terms.name)),
            next: next.map(|next| escape(&next.name)),
            quota: terms(tier).map_or(0.0, |terms| terms.quota.into()),
            entrants: result.map_or(0.0, |r| r.entrants as f64),
            winners: result.map_or(0.0, |r| r.winners as f64),
            published: result.map_or(0.0, |r| published(r).min(r.winners) as f64),
            reached: result.map_or(0.0, |r| reached(r) as f64),
            list_end: terms(tier)
                .zip(result)
                .map_or(0.0, |(t, r)| list_end(t, r) as f64),
            chosen_through: result.map_or(0.0, |r| r.chosen_through as f64),
        }
    }
}

impl Wait {
    pub(crate) fn of(wait: &schedule::Wait<'_>) -> Wait {
        use schedule::Wait as W;
        let (what, awaited) = match wait {
            W::Registration => ("registration", None),
            W::Notice { .. } => ("notice", None),
            W::Dice => ("dice", None),
            W::Contributions { awaited, .. } => ("contributions", Some(awaited)),
            W::Absentees { awaited, .. } => ("absentees", Some(awaited)),
            W::Close { .. } => ("close", None),
            W::Round { .. } => ("round", None),
            W::Draw => ("draw", None),
            W::Results { .. } => ("results", None),
            W::Objections { .. } => ("objections", None),
            W::Rulings { .. } => ("rulings", None),
            W::Certificate => ("certificate", None),
            W::Choices { .. } => ("choices", None),
            W::Void { .. } => ("void", None),
            W::Nothing => ("nothing", None),
        };
        let awaited = awaited.into_iter().flatten();
        Wait {
            what: what.to_owned(),
            awaited: awaited.map(|c| escape(&c.institution)).collect(),
            until_ms: wait.until_ms().map(|at| at as f64),
            turns: match wait {
                W::Choices { through, .. } => Some(*through as f64),
                _ => None,
            },
            choosers: match wait {
                W::Choices { of, .. } => Some(*of as f64),
                _ => None,
            },
        }
    }
}

#[wasm_bindgen]
impl Ledger {
    /// The lottery in a node's answer.
    pub fn lottery(&self, id: &str, response: &[u8]) -> Result<Lookup, JsError> {
        let id = hash("the lottery's id", id)?;
        let proven = self.map_value(response, NAMESPACE, id.as_bytes())?;
        let value = proven.value.as_deref();
        let lottery = value.map(|value| self.to_lottery(id, value, &proven.checkpoint));
        Ok(Lookup {
            lottery: lottery.transpose()?,
            certificate: Certificate::of(&proven.checkpoint),
        })
    }
}

impl Ledger {
    pub(crate) fn to_lottery(
        &self,
        id: Hash,
        value: &[u8],
        checkpoint: &CertifiedCheckpoint,
    ) -> Result<Lottery, Rejected> {
        let state: v1::LotteryState = canonical::decode(value).map_err(Rejected::new)?;
        let rules = state.rules.clone();
        let rules = rules.ok_or_else(|| Rejected::new("the lottery has no rules"))?;
        let beacon = seed_beacon(&self.chain, &rules).map_err(Rejected::new)?;
        Ok(Lottery {
            revision: plain(value),
            beacon: beacon.cloned(),
            chain: self.chain.clone(),
            moment: Moment::of(checkpoint, checkpoint.latest_as_of_ms()),
            notary: self.name(&rules.notary),
            certificate: Certificate::of(checkpoint),
            id,
            state,
            rules,
        })
    }
}

/// The ids in a node's list of lotteries, oldest first: a hint where to look, which proves nothing.
#[wasm_bindgen(js_name = lotteryIds)]
pub fn lottery_ids(response: &[u8]) -> Result<Vec<String>, JsError> {
    let response = v1::ListLotteriesResponse::decode(response).map_err(Rejected::new)?;
    let lotteries = response.lotteries.iter();
    Ok(lotteries.map(|one| hex::encode(&one.lottery_id)).collect())
}

/// Their titles, in the same order and as unproven: to search in.
#[wasm_bindgen(js_name = lotteryTitles)]
pub fn lottery_titles(response: &[u8]) -> Result<Vec<String>, JsError> {
    let response = v1::ListLotteriesResponse::decode(response).map_err(Rejected::new)?;
    let states = response.lotteries.into_iter().map(|one| one.lottery);
    let rules = states.map(|state| state.and_then(|state| state.rules).unwrap_or_default());
    Ok(rules.map(|rules| title(&rules)).collect())
}

/// The token for the next page of the list; empty after the last one.
#[wasm_bindgen(js_name = moreLotteries)]
pub fn more_lotteries(response: &[u8]) -> Result<String, JsError> {
    let response = v1::ListLotteriesResponse::decode(response).map_err(Rejected::new)?;
    Ok(response.next_page_token)
}

/// A lottery's title. That of a test draw begins with words in both languages, so that no list, window or
/// photograph shows it as a real one.
pub(crate) fn title(rules: &v1::LotteryOpen) -> String {
    let title = escape(&rules.title);
    match rules.test_draw {
        true => format!("测试摇号 TEST DRAW · {title}"),
        false => title,
    }
}

pub(crate) fn stage(stage: LotteryStage) -> String {
    stage.short_name().to_ascii_lowercase()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_title_of_a_test_draw_says_so_first_in_both_languages() {
        let mut rules = v1::LotteryOpen {
            title: "Homes".to_owned(),
            ..Default::default()
        };
        assert_eq!(title(&rules), "Homes");
        rules.test_draw = true;
        assert_eq!(title(&rules), "测试摇号 TEST DRAW · Homes");
    }
}
