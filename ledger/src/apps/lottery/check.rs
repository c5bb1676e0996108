//! Verifies one applicant's result, given only a certified map root.
//!
//! It checks that the row is in the roster and the lottery's state is in the map. It computes the
//! row's ticket in each tier that it entered and compares it with the tier's cut-off, and checks that
//! the rank is in the ranking and the state of the prize in the map. All of them must agree. The
//! certificate is verified in `checkpoint`, and the whole ranking in `recompute`.

use cairn_proto::v1::{self, LotteryStage, PlaceStatus};
use prost::Message;

use super::identity::{IdentityError, IdentityRule};
use super::places::{list_end, reached, response_deadline};
use super::roster::{self, Row};
use super::{
    BRIEF_NAMESPACE, Missing, NAMESPACE, PLACE_NAMESPACE, REMOVED_NAMESPACE, UNCERTIFIED_NAMESPACE,
    others, place_key, recompute, rounds, row_key,
};
use crate::data::log::{self, TreeHash};
use crate::data::map;
use crate::edition;
use crate::hash::Hash;

/// An applicant's private data, which open the commitment in the row.
#[derive(Debug, Clone, Copy)]
pub struct Opening<'a> {
    /// The salt from the applicant's receipt.
    pub salt: &'a [u8; 32],
    /// The identity in any spelling; it is normalised by the lottery's identity rule.
    pub identity: &'a str,
    /// The applicant's Ed25519 key, or empty.
    pub holder_key: &'a [u8],
}

/// The result of an applicant.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Verdict {
    /// The row is in the roster, and the draw has not taken place yet.
    NotDrawnYet {
        /// The present stage of the lottery.
        stage: LotteryStage,
    },
    /// The row is among the winners.
    Won {
        /// The rank within the tier, from 0.
        rank: u64,
        /// The batch that publishes this rank, from 0.
        batch: u64,
        /// Whether that batch has been published.
        published: bool,
    },
    /// The row was on the waiting list and received a prize by promotion.
    Promoted {
        /// The rank within the tier, from 0.
        rank: u64,
    },
    /// The row is on the waiting list.
    Waiting {
        /// The rank within the tier, from 0.
        rank: u64,
        /// The position on the waiting list. Number 1 is next, unless its row is struck.
        place: u64,
    },
    /// The rank is after the end of the waiting list.
    NotWon {
        /// The rank within the tier, from 0.
        rank: u64,
    },
    /// The row was struck after an objection, so it cannot receive a prize.
    Struck {
        /// The rank within the tier, from 0.
        rank: u64,
    },
    /// The row lost its prize: it was struck or given up, or the prize was not redeemed in time.
    Vacated {
        /// The rank within the tier, from 0.
        rank: u64,
    },
    /// Two institutions recorded that the row gave up its prize in writing.
    Renounced {
        /// The rank within the tier, from 0.
        rank: u64,
    },
    /// A correction removed the row from the roster, so it does not take part.
    Removed {
        /// The ledger time.
        at_ms: u64,
    },
    /// An objection against the attempt as a whole was upheld, so its draw does not count, whatever it
    /// gave to the row. Members will void the attempt.
    Annulled {
        /// Whether the rules allow no further attempt.
        is_last: bool,
    },
    /// The last attempt was voided, so nobody won.
    Voided,
}

impl Verdict {
    /// A stable name for programs.
    pub fn key(&self) -> &'static str {
        match self {
            Verdict::NotDrawnYet { .. } => "not-drawn-yet",
            Verdict::Won { .. } => "won",
            Verdict::Promoted { .. } => "promoted",
            Verdict::Waiting { .. } => "waiting",
            Verdict::NotWon { .. } => "not-won",
            Verdict::Struck { .. } => "struck",
            Verdict::Vacated { .. } => "vacated",
            Verdict::Renounced { .. } => "renounced",
            Verdict::Removed { .. } => "removed",
            Verdict::Annulled { .. } => "annulled",
            Verdict::Voided => "voided",
        }
    }

    /// The rank within the tier, from 0; `None` if nothing is drawn, or the draw does not count.
    pub fn rank(&self) -> Option<u64> {
        match *self {
            Verdict::NotDrawnYet { .. }
            | Verdict::Removed { .. }
            | Verdict::Annulled { .. }
            | Verdict::Voided => None,
            Verdict::Won { rank, .. }
            | Verdict::Promoted { rank }
            | Verdict::Waiting { rank, .. }
            | Verdict::NotWon { rank }
            | Verdict::Struck { rank }
            | Verdict::Vacated { rank }
            | Verdict::Renounced { rank } => Some(rank),
        }
    }
}

/// A verified applicant's proof.
#[derive(Debug, Clone, PartialEq)]
pub struct Checked {
    /// The result of the applicant.
    pub verdict: Verdict,
    /// The lottery's state in the map, in brief.
    pub lottery: v1::LotteryState,
    /// The applicant's row.
    pub row: Row,
    /// The state of the row's prize since the draw; the default value if nothing has happened.
    pub place: v1::PlaceState,
    /// The tiers that the row entered, in order; none before the draw. The rank is that in the last one.
    pub tiers: Vec<u32>,
    /// The rank in the order of choice, from 0; `None` if the row did not win, or there is no order.
    pub choice_rank: Option<u64>,
}

impl Checked {
    /// The tier of the rank: the last one that the row entered. Before the draw, the one in which the row
    /// was registered.
    pub fn tier(&self) -> u32 {
        self.tiers.last().copied().unwrap_or(self.row.tier)
    }

    /// Whether an objection against the row waits for a ruling. One that ends with the attempt does not.
    pub fn is_contested(&self) -> bool {
        let ends =
            self.lottery.tainted && !edition::OBJECTIONS_OUTLIVE_VOID.applies_to(&self.lottery);
        self.place.objections_open > 0 && !ends
    }

    /// Until when no prize can be struck because of an open objection against the row, so that
    /// those concerned can respond. `None` if there is none, or while results are missing: the period
    /// begins when all are published.
    pub fn contested_until(&self) -> Option<u64> {
        let published = [LotteryStage::Complete, LotteryStage::Certified];
        let rules = self.lottery.rules.as_ref();
        let has_begun = published.contains(&self.lottery.stage())
            || rules.is_some_and(|rules| rules.objection_window_ms == 0);
        let since = self.place.contested_since_ms;
        (self.is_contested() && has_begun).then(|| response_deadline(&self.lottery, since))
    }

    /// Whether the proof leaves open if the draw counts. For lotteries opened before edition 3 of the
    /// rules, it says so only if the node adds the lottery's whole state.
    pub(crate) fn may_be_annulled(&self) -> bool {
        let lottery = &self.lottery;
        let undecided = [LotteryStage::Drawing, LotteryStage::Complete].contains(&lottery.stage());
        undecided && !edition::TAINT_IN_BRIEF.applies_to(lottery) && !lottery.tainted
    }
}

/// Why an applicant's proof is invalid. Ask another node, and keep this proof as evidence.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum CheckError {
    /// A field has a wrong length, is missing, or is present without need.
    #[error("the proof is malformed: {0}")]
    Malformed(&'static str),
    /// The lottery's state is not under the map root.
    #[error("the lottery's state is not proven: {0}")]
    Lottery(map::ProofError),
    /// The map root proves that there is no such lottery.
    #[error("there is no such lottery under this checkpoint")]
    NoSuchLottery,
    /// The lottery's whole state, which shows that the draw does not count, is not under the map root.
    #[error("the lottery's whole state is not proven: {0}")]
    WholeLottery(map::ProofError),
    /// Whether the row was removed from the roster is not under the map root.
    #[error("whether the row takes part is not proven: {0}")]
    Removed(map::ProofError),
    /// The row is not in the roster.
    #[error("the row is not in the roster: {0}")]
    Roster(log::ProofError),
    /// The identity is invalid under the lottery's identity rule.
    #[error(transparent)]
    Identity(#[from] IdentityError),
    /// Salt, identity or holder key are not those of this row.
    #[error("salt, identity and holder key do not open this row's commitment")]
    Opening,
    /// The rank is not in the ranking.
    #[error("the rank is not in the ranking: {0}")]
    Ranking(log::ProofError),
    /// The state of the prize is not in the map.
    #[error("what became of the prize is not proven: {0}")]
    Place(map::ProofError),
    /// The ticket, the cut-off, the rank and the state of the prize do not agree.
    #[error(
        "ticket, rank and the state of the prize contradict each other: the ranking is not the draw's"
    )]
    Contradiction,
}

impl From<Missing> for CheckError {
    fn from(missing: Missing) -> Self {
        CheckError::Malformed(missing.0)
    }
}

/// Verifies `proof` against the map root of a certified checkpoint. With an `opening`, it also
/// verifies that the row is that applicant's; otherwise the result is only about a serial.
pub fn check_applicant(
    map_root: &Hash,
    proof: &v1::ApplicantProof,
    opening: Option<&Opening<'_>>,
) -> Result<Checked, CheckError> {
    let row = row_of(proof)?;
    let mut lottery = lottery_of(map_root, proof)?;
    add_taint(map_root, proof, &mut lottery)?;
    check_uncertified(map_root, proof, &lottery)?;
    check_roster(proof, &row, &lottery)?;
    if let Some(opening) = opening {
        let rules = lottery.rules.as_ref();
        let rule = rules.and_then(|rules| IdentityRule::named(&rules.identity_rule));
        let rule = rule.ok_or(CheckError::Malformed("identity_rule"))?;
        let identity = rule.spell(opening.identity)?;
        let opened = roster::commitment(opening.salt, identity.as_bytes(), opening.holder_key);
        if opened.0 != row.commitment {
            return Err(CheckError::Opening);
        }
    }
    let removed = removal_of(map_root, proof, &lottery)?;
    let result = if let Some(removed) = removed {
        not_ranked(
            proof,
            Verdict::Removed {
                at_ms: removed.at_ms,
            },
        )?
    } else if lottery.seed.is_empty() {
        let stage = lottery.stage();
        not_ranked(proof, Verdict::NotDrawnYet { stage })?
    } else {
        drawn(proof, &row, &lottery, place_of(map_root, proof, &lottery)?)?
    };
    let verdict = match (result.verdict, lottery.stage()) {
        (removed @ Verdict::Removed { .. }, _) => removed,
        (_, LotteryStage::Voided) => Verdict::Voided,
        _ if lottery.tainted => Verdict::Annulled {
            is_last: is_last_attempt(&lottery),
        },
        (stands, _) => stands,
    };
    Ok(Checked {
        verdict,
        lottery,
        row,
        place: result.place,
        tiers: result.tiers,
        choice_rank: result.choice_rank,
    })
}

/// What the draw gave to a row, and what became of it.
struct RowResult {
    verdict: Verdict,
    place: v1::PlaceState,
    tiers: Vec<u32>,
    choice_rank: Option<u64>,
}

fn row_of(proof: &v1::ApplicantProof) -> Result<Row, CheckError> {
    let hash = |bytes: &[u8]| Hash::from_slice(bytes).map(|h| h.0);
    Ok(Row {
        commitment: hash(&proof.commitment).ok_or(CheckError::Malformed("commitment"))?,
        tag: hash(&proof.tag).ok_or(CheckError::Malformed("tag"))?,
        tier: proof.tier,
        weight: proof.weight,
    })
}

fn lottery_of(map_root: &Hash, proof: &v1::ApplicantProof) -> Result<v1::LotteryState, CheckError> {
    if proof.lottery_id.len() != 32 {
        return Err(CheckError::Malformed("lottery_id"));
    }
    let map_proof = proof.lottery.as_ref();
    let map_proof = map_proof.ok_or(CheckError::Malformed("lottery"))?;
    let key = map::map_key(BRIEF_NAMESPACE, &proof.lottery_id);
    let value = map::verify(map_root, &key, map_proof).map_err(CheckError::Lottery)?;
    let value = value.ok_or(CheckError::NoSuchLottery)?;
    v1::LotteryState::decode(&value[..]).map_err(|_| CheckError::Malformed("lottery's state"))
}

/// Adds to a state in brief of an earlier edition what only the whole state says: that an objection
/// against the attempt was upheld.
fn add_taint(
    map_root: &Hash,
    proof: &v1::ApplicantProof,
    lottery: &mut v1::LotteryState,
) -> Result<(), CheckError> {
    let Some(map_proof) = &proof.whole_lottery else {
        return Ok(());
    };
    let key = map::map_key(NAMESPACE, &proof.lottery_id);
    let value = map::verify(map_root, &key, map_proof).map_err(CheckError::WholeLottery)?;
    let whole = v1::LotteryState::decode(&value.unwrap_or_default()[..]);
    let whole = whole.map_err(|_| CheckError::Malformed("lottery's whole state"))?;
    lottery.tainted = whole.tainted;
    if let (Some(rules), Some(whole)) = (&mut lottery.rules, whole.rules) {
        rules.max_attempts = whole.max_attempts;
    }
    Ok(())
}

/// Checks the list of the organiser's uncertified draws. A node cannot leave it out.
fn check_uncertified(
    map_root: &Hash,
    proof: &v1::ApplicantProof,
    lottery: &v1::LotteryState,
) -> Result<(), CheckError> {
    let malformed = CheckError::Malformed("uncertified");
    let (key, map_proof) = match (others::key(lottery), &proof.uncertified) {
        (None, None) => return Ok(()),
        (Some(key), Some(map_proof)) => (map::map_key(UNCERTIFIED_NAMESPACE, key), map_proof),
        _ => return Err(malformed),
    };
    let value = map::verify(map_root, &key, map_proof).map_err(CheckError::Lottery)?;
    let list = v1::UncertifiedDraws::decode(value.unwrap_or_default());
    list.map(|_| ()).map_err(|_| malformed)
}

fn is_last_attempt(lottery: &v1::LotteryState) -> bool {
    let rules = lottery.rules.as_ref();
    rules.is_some_and(|rules| lottery.attempt >= rules.max_attempts)
}

fn check_roster(
    proof: &v1::ApplicantProof,
    row: &Row,
    lottery: &v1::LotteryState,
) -> Result<(), CheckError> {
    let root = Hash::from_slice(&lottery.roster_root);
    let root = root.ok_or(CheckError::Malformed("roster root"))?;
    let inclusion = proof.roster_inclusion.as_ref();
    let inclusion = inclusion.ok_or(CheckError::Malformed("roster_inclusion"))?;
    if inclusion.leaf_index != proof.serial || !inclusion.parent_hash.is_empty() {
        return Err(CheckError::Malformed("roster_inclusion.leaf_index"));
    }
    let path = log::read_path(&inclusion.path).map_err(CheckError::Roster)?;
    TreeHash::Blake3
        .verify_inclusion(&row.leaf_hash(), proof.serial, lottery.rows, &path, &root)
        .map_err(CheckError::Roster)
}

/// Whether a correction removed the row. If any row was removed, the proof must say it about this one.
fn removal_of(
    map_root: &Hash,
    proof: &v1::ApplicantProof,
    lottery: &v1::LotteryState,
) -> Result<Option<v1::RemovedRow>, CheckError> {
    let any = lottery.corrections.iter().any(|c| c.removed > 0);
    let map_proof = match &proof.removed {
        None if !any => return Ok(None),
        Some(map_proof) if any => map_proof,
        _ => return Err(CheckError::Malformed("removed")),
    };
    let id = Hash::from_slice(&proof.lottery_id).ok_or(CheckError::Malformed("lottery_id"))?;
    let key = map::map_key(REMOVED_NAMESPACE, &row_key(&id, proof.serial));
    let value = map::verify(map_root, &key, map_proof).map_err(CheckError::Removed)?;
    let removed = value.map(v1::RemovedRow::decode).transpose();
    removed.map_err(|_| CheckError::Malformed("removed row"))
}

/// The result of a row that is in no ranking.
fn not_ranked(proof: &v1::ApplicantProof, verdict: Verdict) -> Result<RowResult, CheckError> {
    let has_rank = proof.rank != 0 || proof.ranking_inclusion.is_some() || proof.place.is_some();
    if has_rank || proof.choice_rank != 0 || proof.choice_inclusion.is_some() {
        return Err(CheckError::Malformed("rank of a row that was not drawn"));
    }
    Ok(RowResult {
        verdict,
        place: v1::PlaceState::default(),
        tiers: Vec::new(),
        choice_rank: None,
    })
}

fn place_of(
    map_root: &Hash,
    proof: &v1::ApplicantProof,
    lottery: &v1::LotteryState,
) -> Result<v1::PlaceState, CheckError> {
    let id = Hash::from_slice(&proof.lottery_id).ok_or(CheckError::Malformed("lottery_id"))?;
    let map_proof = proof.place.as_ref().ok_or(CheckError::Malformed("place"))?;
    let key = place_key(&id, lottery.attempt, proof.serial);
    let key = map::map_key(PLACE_NAMESPACE, &key);
    let value = map::verify(map_root, &key, map_proof).map_err(CheckError::Place)?;
    let place = value.map(v1::PlaceState::decode).transpose();
    place
        .map(Option::unwrap_or_default)
        .map_err(|_| CheckError::Malformed("place's state"))
}

fn drawn(
    proof: &v1::ApplicantProof,
    row: &Row,
    lottery: &v1::LotteryState,
    place: v1::PlaceState,
) -> Result<RowResult, CheckError> {
    let serial = u32::try_from(proof.serial).map_err(|_| CheckError::Malformed("serial"))?;
    if row.weight > roster::MAX_WEIGHT {
        return Err(CheckError::Malformed("weight"));
    }
    let way = rounds::way(lottery, serial, row.tier, row.weight)?;
    let tier = way
        .tiers
        .last()
        .and_then(|tier| usize::try_from(*tier).ok());
    let result = tier.and_then(|tier| lottery.results.get(tier));
    let result = result.ok_or(CheckError::Malformed("tier"))?;
    check_rank(
        proof.serial,
        proof.rank,
        proof.ranking_inclusion.as_ref(),
        result,
    )?;
    if way.won != (proof.rank < result.winners) {
        return Err(CheckError::Contradiction);
    }
    let rules = lottery.rules.as_ref();
    let rules = rules.ok_or(CheckError::Malformed("rules"))?;
    let terms = tier.and_then(|tier| rules.tiers.get(tier));
    let terms = terms.ok_or(CheckError::Malformed("tier"))?;
    Ok(RowResult {
        verdict: verdict(rules, terms, result, proof.rank, &place)?,
        choice_rank: choice_rank(proof, rules, lottery, way.won)?,
        tiers: way.tiers,
        place,
    })
}

/// What the row at this rank of the last tier that it entered has, in a draw that counts. Fails if the state of
/// its prize contradicts the rank.
pub fn verdict(
    rules: &v1::LotteryOpen,
    terms: &v1::Tier,
    result: &v1::TierResult,
    rank: u64,
    place: &v1::PlaceState,
) -> Result<Verdict, CheckError> {
    let won = rank < result.winners;
    let reached = reached(result);
    match place.status() {
        PlaceStatus::Struck => return Ok(Verdict::Struck { rank }),
        PlaceStatus::Vacated if rank < reached => return Ok(Verdict::Vacated { rank }),
        PlaceStatus::Renounced if rank < reached => return Ok(Verdict::Renounced { rank }),
        // A promotion skips only struck rows, and never applies to winners.
        PlaceStatus::Unspecified if won || rank >= reached => {}
        PlaceStatus::Promoted if !won && rank < reached => {}
        PlaceStatus::Redeemed if rank < reached => {}
        _ => return Err(CheckError::Contradiction),
    }
    if won {
        let batch = rank.checked_div(u64::from(rules.rows_per_batch));
        let batch = batch.ok_or(CheckError::Malformed("rows_per_batch"))?;
        return Ok(Verdict::Won {
            rank,
            batch,
            published: batch < u64::from(result.batches_published),
        });
    }
    let end = list_end(terms, result);
    Ok(match rank.checked_sub(reached) {
        None => Verdict::Promoted { rank },
        Some(ahead) if rank < end => Verdict::Waiting {
            rank,
            place: ahead + 1,
        },
        Some(_) => Verdict::NotWon { rank },
    })
}

/// The winner's rank in the order of choice, if the lottery has one.
fn choice_rank(
    proof: &v1::ApplicantProof,
    rules: &v1::LotteryOpen,
    lottery: &v1::LotteryState,
    won: bool,
) -> Result<Option<u64>, CheckError> {
    let Some(order) = rounds::choice_tier(rules).filter(|_| won) else {
        let absent = proof.choice_rank == 0 && proof.choice_inclusion.is_none();
        return match absent {
            true => Ok(None),
            false => Err(CheckError::Malformed("choice_rank")),
        };
    };
    let result = lottery.results.get(order as usize);
    let result = result.ok_or(CheckError::Malformed("order of choice"))?;
    let (rank, inclusion) = (proof.choice_rank, proof.choice_inclusion.as_ref());
    check_rank(proof.serial, rank, inclusion, result)?;
    Ok(Some(rank))
}

/// Checks that the serial has this rank in the ranking.
fn check_rank(
    serial: u64,
    rank: u64,
    inclusion: Option<&v1::InclusionProof>,
    result: &v1::TierResult,
) -> Result<(), CheckError> {
    let root = Hash::from_slice(&result.ranking_root);
    let root = root.ok_or(CheckError::Malformed("ranking root"))?;
    let inclusion = inclusion.ok_or(CheckError::Malformed("inclusion in the ranking"))?;
    if inclusion.leaf_index != rank || !inclusion.parent_hash.is_empty() {
        return Err(CheckError::Malformed("leaf_index in the ranking"));
    }
    let path = log::read_path(&inclusion.path).map_err(CheckError::Ranking)?;
    let leaf = recompute::ranking_leaf(serial);
    TreeHash::Blake3
        .verify_inclusion(&leaf, rank, result.entrants, &path, &root)
        .map_err(CheckError::Ranking)
}
