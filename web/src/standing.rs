//! An applicant's result, verified with the applicant's receipt, and the redemption code of a
//! winner.
//!
//! The result comes from `cairn_ledger`, and the receipt opens exactly the row that the proof is
//! about. The secret in a receipt signs redemption codes and is never sent.

use cairn_ledger::apps::lottery::check::{CheckError, Checked, Opening, Verdict};
use cairn_ledger::apps::lottery::facts::ApplicantFacts;
use cairn_ledger::apps::lottery::holder::Presented;
use cairn_ledger::apps::lottery::journey::{self, Journey};
use cairn_ledger::apps::lottery::redemption_code::RedemptionCode;
use cairn_ledger::apps::lottery::roster;
use cairn_ledger::apps::lottery::rows::taking_part;
use cairn_ledger::data::checkpoint::CertifiedCheckpoint;
use cairn_ledger::encoding::canonical;
use cairn_ledger::hash::Hash;
use cairn_ledger::verify::facts::{PrizeFacts, not_shown};
use cairn_ledger::verify::{self, VerifyError};
use cairn_proto::v1;
use ed25519_dalek::SigningKey;
use prost::Message as _;
use wasm_bindgen::prelude::*;

use crate::certificate::Certificate;
use crate::error::Rejected;
use crate::facts::{ChoiceHistory, Facts};
use crate::ledger::Ledger;
use crate::lottery::{stage, title};
use crate::preparation::Preparation;
use crate::text::{escape, hash};

/// An applicant's receipt: it opens one row of the roster.
#[wasm_bindgen]
pub struct Receipt {
    chain_id: Hash,
    lottery_id: Hash,
    serial: u32,
    identity: String,
    salt: [u8; 32],
    holder_key: Vec<u8>,
    holder: Option<SigningKey>,
}

#[wasm_bindgen]
impl Receipt {
    /// Creates a receipt from the fields of its file; missing ones are empty.
    #[wasm_bindgen(constructor)]
    pub fn new(
        chain_id: &str,
        lottery_id: &str,
        serial: u32,
        identity: String,
        salt: &str,
        holder_key: &str,
        holder_secret: &str,
    ) -> Result<Receipt, JsError> {
        let key = |what, text: &str| match text {
            "" => Ok(None),
            text => hash(what, text).map(Some),
        };
        let secret = key("holder_secret", holder_secret)?;
        let holder_key = key("holder_key", holder_key)?;
        Ok(Receipt {
            chain_id: hash("chain_id", chain_id)?,
            lottery_id: hash("lottery_id", lottery_id)?,
            serial,
            identity,
            salt: hash("salt", salt)?.0,
            holder_key: holder_key.map_or(Vec::new(), |key| key.0.to_vec()),
            holder: secret.map(|secret| SigningKey::from_bytes(&secret.0)),
        })
    }

    /// The ledger's chain id: 64 hex digits.
    #[wasm_bindgen(getter, js_name = chainId)]
    pub fn chain_id(&self) -> String {
        self.chain_id.to_string()
    }

    /// The lottery's id: 64 hex digits.
    #[wasm_bindgen(getter, js_name = lotteryId)]
    pub fn lottery_id(&self) -> String {
        self.lottery_id.to_string()
    }

    /// The row's serial, from 0, with which a node is asked.
    #[wasm_bindgen(getter)]
    pub fn serial(&self) -> u32 {
        self.serial
    }

    /// Whether redemption codes can be made with it.
    #[wasm_bindgen(getter, js_name = hasSecret)]
    pub fn has_secret(&self) -> bool {
        self.holder.is_some()
    }

    /// The text of a redemption code for `shop`, an author's key, valid from now.
    pub fn code(&self, attempt: u32, shop: &str, now_ms: f64) -> Result<String, JsError> {
        let shop = hash("the shop's key", shop)?;
        let holder = self.holder.as_ref();
        let holder = holder.ok_or_else(|| Rejected::new("the receipt has no holder_secret"))?;
        let presented = Presented {
            chain_id: &self.chain_id,
            lottery_id: &self.lottery_id,
            attempt,
            serial: self.serial.into(),
            shop: shop.as_bytes(),
            signed_at_ms: now_ms as u64,
        };
        let identity_hash = roster::identity_hash(&self.salt, self.identity.as_bytes());
        Ok(RedemptionCode::sign(&presented, identity_hash, holder).to_text())
    }
}

/// An applicant's result.
#[wasm_bindgen(getter_with_clone)]
#[derive(Debug, Clone)]
pub struct ApplicantResult {
    /// The key of the verdict, such as "won" or "not-drawn-yet".
    #[wasm_bindgen(readonly)]
    pub verdict: String,
    /// When a correction removed the row.
    #[wasm_bindgen(readonly, js_name = removedAtMs)]
    pub removed_at_ms: Option<f64>,
    /// If the draw does not count ("annulled"): whether the rules allow no further attempt.
    #[wasm_bindgen(readonly, js_name = isLastAttempt)]
    pub is_last_attempt: bool,
    /// What to know about the lottery, and what the proof does not show.
    #[wasm_bindgen(readonly)]
    pub facts: Facts,
    /// The applicant's number, as people see it.
    #[wasm_bindgen(readonly)]
    pub number: f64,
    /// What came before the draw.
    #[wasm_bindgen(readonly)]
    pub preparation: Preparation,
    /// The rounds that the row entered, in order; none if there is no draw that counts, or if rounds do not
    /// follow each other.
    #[wasm_bindgen(readonly)]
    pub rounds: Vec<Round>,
    /// When the winner chooses; none without a prize, or if the lottery has no order of choice.
    #[wasm_bindgen(readonly)]
    pub choice: Option<Choice>,
    /// The drawn position in the order of choice, from 1. It stays if the row loses its prize.
    #[wasm_bindgen(readonly)]
    pub position: Option<f64>,
    /// What was recorded about the choice. It stays if the row loses its prize.
    #[wasm_bindgen(readonly)]
    pub history: ChoiceHistory,
    /// From 1, within the tier.
    #[wasm_bindgen(readonly)]
    pub rank: Option<f64>,
    /// The position on the waiting list, from 1.
    #[wasm_bindgen(readonly)]
    pub place: Option<f64>,
    /// The lottery's id: 64 hex digits.
    #[wasm_bindgen(readonly, js_name = lotteryId)]
    pub lottery_id: String,
    /// The lottery's title; that of a test draw says so first.
    #[wasm_bindgen(readonly)]
    pub title: String,
    /// The lottery's stage, as `Lottery.stage` names it.
    #[wasm_bindgen(readonly)]
    pub stage: String,
    /// The name of the last tier that the row entered, where there are several.
    #[wasm_bindgen(readonly)]
    pub tier: Option<String>,
    /// How many took part in that tier.
    #[wasm_bindgen(readonly)]
    pub entrants: f64,
    /// How many won.
    #[wasm_bindgen(readonly)]
    pub winners: f64,
    /// The state of the prize, if there is one: "uncertified", "off-ledger", "redeemable", "lapsed", "redeemed",
    /// or "unknown" if its time has run out since a proof from a file was made.
    #[wasm_bindgen(readonly)]
    pub prize: Option<String>,
    /// Until when it can be redeemed, since when it has lapsed, or when it was redeemed.
    #[wasm_bindgen(readonly, js_name = prizeMs)]
    pub prize_ms: Option<f64>,
    /// Whether an objection against the row is open.
    #[wasm_bindgen(readonly, js_name = isContested)]
    pub is_contested: bool,
    /// Whether prizes are redeemed at counters, so that one can lapse.
    #[wasm_bindgen(readonly, js_name = hasRedemption)]
    pub has_redemption: bool,
    /// The earliest time at which it can take the prize; none while results are missing.
    #[wasm_bindgen(readonly, js_name = contestedUntilMs)]
    pub contested_until_ms: Option<f64>,
    /// Whether a receipt opened the row. Otherwise the result is only about a number.
    #[wasm_bindgen(readonly)]
    pub opened: bool,
    /// The certificate of this result.
    #[wasm_bindgen(readonly)]
    pub certificate: Certificate,
}

/// A round that a row entered.
#[wasm_bindgen(getter_with_clone)]
#[derive(Debug, Clone, PartialEq)]
pub struct Round {
    /// The tier's name.
    #[wasm_bindgen(readonly)]
    pub name: String,
    /// How many were drawn.
    #[wasm_bindgen(readonly)]
    pub winners: f64,
    /// The row's rank, from 1; none if it was not drawn.
    #[wasm_bindgen(readonly)]
    pub rank: Option<f64>,
}

/// A winner's turn to choose.
#[wasm_bindgen(getter_with_clone)]
#[derive(Debug, Clone, PartialEq)]
pub struct Choice {
    /// How many choose in this order.
    #[wasm_bindgen(readonly)]
    pub choosers: f64,
    /// When it was the winner's turn, and the winner did not come; none once the winner has chosen.
    #[wasm_bindgen(readonly, js_name = absentAtMs)]
    pub absent_at_ms: Option<f64>,
}

/// A node's answer is judged as of its certificate: the device's clock may be wrong.
const AS_PROVEN: f64 = 0.0;

#[wasm_bindgen]
impl Ledger {
    /// The result of the applicant with this receipt, from a node's answer. None where the row is
    /// proven, and the receipt is not its receipt. Fails where the answer proves nothing. `now_ms` is for
    /// an answer that was stored.
    pub fn standing(
        &self,
        receipt: &Receipt,
        response: &[u8],
        now_ms: Option<f64>,
    ) -> Result<Option<ApplicantResult>, JsError> {
        let response = v1::GetApplicantProofResponse::decode(response).map_err(Rejected::new)?;
        let proof = response.proof.unwrap_or_default();
        Ok(self.applicant(proof, Some(receipt), now_ms.unwrap_or(AS_PROVEN))?)
    }

    /// The applicant's result from the proof in the receipt's file, in hex digits.
    #[wasm_bindgen(js_name = standingThen)]
    pub fn standing_from_proof(
        &self,
        receipt: &Receipt,
        proof: &str,
        now_ms: f64,
    ) -> Result<Option<ApplicantResult>, JsError> {
        let bytes = hex::decode(proof).map_err(Rejected::new)?;
        let proof = canonical::decode(&bytes).map_err(Rejected::new)?;
        Ok(self.applicant(proof, Some(receipt), now_ms)?)
    }

    /// The result of a number, without showing whose it is.
    #[wasm_bindgen(js_name = standingOf)]
    pub fn standing_of(
        &self,
        lottery: &str,
        serial: u32,
        response: &[u8],
        now_ms: Option<f64>,
    ) -> Result<ApplicantResult, JsError> {
        let response = v1::GetApplicantProofResponse::decode(response).map_err(Rejected::new)?;
        let proof = response.proof.unwrap_or_default();
        if hash("the lottery's id", lottery)?.0[..] != proof.lottery_id
            || proof.serial != serial.into()
        {
            return Err(Rejected::new("the node proved another number").into());
        }
        let standing = self.applicant(proof, None, now_ms.unwrap_or(AS_PROVEN))?;
        Ok(standing.ok_or_else(|| Rejected::new("the node did not prove the row"))?)
    }
}

impl Ledger {
    pub(crate) fn applicant(
        &self,
        mut proof: v1::ApplicantProof,
        receipt: Option<&Receipt>,
        now_ms: f64,
    ) -> Result<Option<ApplicantResult>, Rejected> {
        if let Some(receipt) = receipt {
            if receipt.chain_id != self.chain.id {
                let (theirs, ours) = (receipt.chain_id, self.chain.id);
                return Err(Rejected(format!(
                    "the receipt is of the ledger {theirs}, and this is {ours}"
                )));
            }
            let lottery = receipt.lottery_id.as_bytes().as_slice();
            if proof.lottery_id != lottery || proof.serial != receipt.serial.into() {
                return Err(Rejected::new(
                    "the proof is of another row than the receipt",
                ));
            }
        }
        let checkpoint = proof.checkpoint.as_ref();
        self.pinned.complete(&mut proof.epoch_changes, checkpoint);
        let opening = receipt.map(|receipt| Opening {
            salt: &receipt.salt,
            identity: &receipt.identity,
            holder_key: &receipt.holder_key,
        });
        let checked = verify::applicant(&self.chain, &proof, opening.as_ref());
        let (checked, checkpoint) = match checked {
            // Whether the row is on the roster is checked before.
            Err(VerifyError::Applicant(CheckError::Opening | CheckError::Identity(_))) => {
                return Ok(None);
            }
            checked => checked.map_err(Rejected::new)?,
        };
        let facts = ApplicantFacts::of(&self.chain, &proof, &checked);
        let prize = PrizeFacts::of(&checked, &checkpoint, now_ms as u64);
        let opened = opening.is_some();
        let standing = ApplicantResult::of(&proof, &checked, &checkpoint, &facts, prize, opened);
        Ok(Some(standing))
    }
}

impl ApplicantResult {
    fn of(
        proof: &v1::ApplicantProof,
        checked: &Checked,
        checkpoint: &CertifiedCheckpoint,
        facts: &ApplicantFacts,
        prize: Option<PrizeFacts>,
        opened: bool,
    ) -> ApplicantResult {
        let lottery = &checked.lottery;
        let rules = lottery.rules.clone().unwrap_or_default();
        let result = lottery.results.get(facts.tier as usize);
        let result = result.cloned().unwrap_or_default();
        let (place, removed_at_ms) = match facts.verdict {
            Verdict::Waiting { place, .. } => (Some(place), None),
            Verdict::Removed { at_ms } => (None, Some(at_ms)),
            _ => (None, None),
        };
        let prize_ms = prize.and_then(|prize| prize.until_ms().or(prize.redeemed_at_ms()));
        let journey = Journey::of(checked);
        ApplicantResult {
            verdict: facts.verdict.key().to_owned(),
            is_last_attempt: facts.verdict == Verdict::Annulled { is_last: true },
            removed_at_ms: removed_at_ms.map(|at| at as f64),
            facts: Facts::of(&facts.lottery, not_shown::of_applicant(facts, opened)),
            number: facts.number as f64,
            preparation: Preparation::of(lottery),
            rounds: journey.rounds.iter().map(Round::of).collect(),
            choice: journey.choice.as_ref().map(Choice::of),
            position: facts.position.map(|position| position as f64),
            history: ChoiceHistory::of(&facts.choice),
            rank: facts.verdict.rank().map(|rank| (rank + 1) as f64),
            place: place.map(|place| place as f64),
            lottery_id: hex::encode(&proof.lottery_id),
            title: title(&rules),
            stage: stage(lottery.stage()),
            tier: (rules.tiers.len() > 1).then(|| escape(&facts.tier_name)),
            entrants: match result.entrants {
                0 => taking_part(lottery) as f64,
                entrants => entrants as f64,
            },
            winners: result.winners as f64,
            prize: prize.map(|prize| prize.key().to_owned()),
            prize_ms: prize_ms.map(|at| at as f64),
            has_redemption: rules.redemption_window_ms > 0,
            is_contested: checked.is_contested(),
            contested_until_ms: checked.contested_until().map(|at| at as f64),
            opened,
            certificate: Certificate::of(checkpoint),
        }
    }
}

impl Round {
    fn of(round: &journey::Round<'_>) -> Round {
        let rank = round.rank.filter(|_| round.is_drawn);
        Round {
            name: escape(round.name),
            winners: round.prizes as f64,
            rank: rank.map(|rank| (rank + 1) as f64),
        }
    }
}

impl Choice {
    fn of(choice: &journey::Choice<'_>) -> Choice {
        Choice {
            choosers: choice.of as f64,
            absent_at_ms: choice.absent_at_ms.map(|at| at as f64),
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn people_count_from_1_and_read_a_rank_only_where_they_were_drawn() {
        let mut round = journey::Round {
            tier: 1,
            name: "all",
            prizes: 66,
            is_drawn: true,
            rank: Some(36),
        };
        assert_eq!(Round::of(&round).rank, Some(37.0));
        round.is_drawn = false;
        assert_eq!(Round::of(&round).rank, None);
    }

    #[test]
    fn the_code_for_the_counter_is_signed_with_the_receipts_secret_for_this_shop_and_moment() {
        let holder = SigningKey::from_bytes(&[7; 32]);
        let receipt = Receipt {
            chain_id: Hash([1; 32]),
            lottery_id: Hash([2; 32]),
            serial: 17,
            identity: "17".to_owned(),
            salt: [3; 32],
            holder_key: holder.verifying_key().to_bytes().to_vec(),
            holder: Some(holder),
        };
        let shop = Hash([4; 32]);
        let text = receipt.code(2, &shop.to_string(), 1_000.0).unwrap();
        let code = RedemptionCode::from_text(&text).unwrap();
        let presented = Presented {
            chain_id: &receipt.chain_id,
            lottery_id: &receipt.lottery_id,
            attempt: 2,
            serial: 17,
            shop: shop.as_bytes(),
            signed_at_ms: 1_000,
        };
        assert_eq!(code.signed_at_ms, 1_000);
        assert!(presented.is_signed_by(&receipt.holder_key, &code.signature));
    }
}
