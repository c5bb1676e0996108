//! Reads a lottery's state, and verifies it under a certified checkpoint.

use std::time::Duration;

use cairn_client::age::is_old;
use cairn_client::authors::AuthorNames;
use cairn_client::cause::Cause;
use cairn_client::failure::{Failure, FailureKind};
use cairn_client::nodes::Backoff;
use cairn_client::progress::Progress;
use cairn_client::session::Session;
use cairn_client::text::ledger_time;
use cairn_client::{terms, wait};
use cairn_ledger::apps::lottery::beacon::round_time_ms;
use cairn_ledger::apps::lottery::identity::IdentityRule;
use cairn_ledger::apps::lottery::others::OtherDraws;
use cairn_ledger::apps::lottery::schedule::{self, Moment, Wait};
use cairn_ledger::apps::lottery::{NAMESPACE, PLACE_NAMESPACE, close, place_key};
use cairn_ledger::chain::Chain;
use cairn_ledger::data::checkpoint::CertifiedCheckpoint;
use cairn_ledger::encoding::canonical;
use cairn_ledger::hash::Hash;
use cairn_ledger::verify::VerifiedValue;
use cairn_proto::v1::{self, LotteryStage, SeedProfile};

use crate::lottery::beacon::{self, Beacon};

/// How long a node may be behind after a step, while it catches up.
const CATCH_UP: Duration = Duration::from_secs(3);

/// A lottery's state, proven by a certified map root.
#[derive(Debug)]
pub struct Proven {
    /// The lottery's id, which is the id of the entry that opened it.
    pub id: Hash,
    /// The state in the map.
    pub state: v1::LotteryState,
    /// The beacon that the rules name, from the genesis. None in a closed lottery.
    beacon: Option<v1::BeaconChain>,
    /// The checkpoint that certifies the state.
    pub checkpoint: CertifiedCheckpoint,
    /// The proof of the state.
    pub receipt: v1::MapReceipt,
    /// The organiser's other draws, as far as the record with this state proves them.
    pub others: OtherDraws,
}

impl Proven {
    /// Reads the lottery's state from a node.
    pub async fn read(session: &Session, id: &Hash) -> Result<Proven, Failure> {
        let (receipt, value) = session.map_receipt(NAMESPACE, id.as_bytes()).await?;
        Proven::of(&session.chain, *id, receipt, value)
    }

    /// Extracts the lottery's state from a verified receipt.
    pub fn of(
        chain: &Chain,
        id: Hash,
        receipt: v1::MapReceipt,
        value: VerifiedValue,
    ) -> Result<Proven, Failure> {
        let Some(bytes) = value.value else {
            let height = value.checkpoint.header().height;
            let absent = Failure::not_found(format!(
                "there is no lottery {id}; the certified map of block {height} proves it"
            ))
            .in_chinese("账本上没有这次摇号。");
            return Err(absent.because(Cause::NoLottery));
        };
        let state: v1::LotteryState = canonical::decode(&bytes).map_err(|error| {
            Failure::invalid_proof(format!("the state of lottery {id} is malformed: {error}"))
        })?;
        let newest = value.checkpoint.header().rules_version;
        if state.rules_version > newest {
            return Err(Failure::invalid_proof(format!(
                "the state of lottery {id} specifies edition {} of the rules, but its block has edition {newest}",
                state.rules_version
            )));
        }
        let rules = state.rules.as_ref();
        let beacon = rules
            .map(|rules| beacon::completing(chain, rules))
            .transpose();
        let beacon = beacon.map_err(|failure| failure.during(&format!("lottery {id}")))?;
        Ok(Proven {
            id,
            state,
            beacon: beacon.flatten().cloned(),
            checkpoint: value.checkpoint,
            receipt,
            others: OtherDraws::Unknown,
        })
    }

    /// Reads the lottery, which must be in `stage`.
    pub async fn read_in(
        session: &Session,
        id: &Hash,
        stage: LotteryStage,
    ) -> Result<Proven, Failure> {
        let lottery = Proven::read_from(session, id, stage).await?;
        lottery.expect_stage(stage)?;
        Ok(lottery)
    }

    /// Reads the lottery, which must have reached `stage`. Waits a moment for a node that is
    /// behind, for example after a restart.
    pub async fn read_from(
        session: &Session,
        id: &Hash,
        stage: LotteryStage,
    ) -> Result<Proven, Failure> {
        let mut backoff = Backoff::new(CATCH_UP);
        loop {
            let found = Proven::read(session, id).await;
            let behind = match &found {
                Ok(lottery) => !has_reached(&lottery.state, stage),
                Err(failure) => failure.kind() == FailureKind::NotFound,
            };
            if !behind {
                return found;
            }
            if !backoff.pause().await {
                let lottery = found?;
                lottery.expect_stage(stage)?;
                return Ok(lottery);
            }
        }
    }

    /// Reads the state until `holds` returns true. `what` was recorded, and has this effect.
    pub async fn wait_until(
        session: &Session,
        id: &Hash,
        what: &str,
        holds: impl Fn(&v1::LotteryState) -> bool,
    ) -> Result<Proven, Failure> {
        let read = || async {
            match Proven::read(session, id).await {
                Ok(lottery) => Ok(holds(&lottery.state).then_some(lottery)),
                // A node that is behind may not know the lottery yet.
                Err(failure) if failure.kind() == FailureKind::NotFound => Ok(None),
                Err(failure) => Err(failure),
            }
        };
        wait::certified(session, what, read)
            .await
            .map_err(|failure| {
                let failure = failure.during(&format!("lottery {id}"));
                match (failure.kind(), failure.cause()) {
                    (FailureKind::NotFound, None) => failure.because(Cause::StateOf(*id)),
                    _ => failure,
                }
            })
    }

    /// The lottery's rules.
    pub fn rules(&self) -> Result<&v1::LotteryOpen, Failure> {
        let rules = self.state.rules.as_ref();
        rules.ok_or_else(|| self.incomplete("rules"))
    }

    /// How identities are normalised. Fails if this program does not know the rule.
    pub fn identity_rule(&self) -> Result<IdentityRule, Failure> {
        let rule = &self.rules()?.identity_rule;
        IdentityRule::named(rule).ok_or_else(|| {
            Failure::failed(format!(
                "this binary does not support the lottery's identity rule \"{rule}\"; install a newer version"
            ))
            .in_chinese("这个版本的程序不认识这次摇号识别申请人的方式。请安装新版本。")
        })
    }

    /// The proven state of a row's prize in this attempt.
    pub async fn place(&self, session: &Session, serial: u64) -> Result<v1::PlaceState, Failure> {
        let key = place_key(&self.id, self.state.attempt, serial);
        let place = session.map_message(PLACE_NAMESPACE, &key).await?;
        Ok(place.unwrap_or_default())
    }

    /// The proven states of the prizes of these rows, in the same order. The progress counts them.
    pub async fn places(
        &self,
        session: &Session,
        serials: &[u64],
        progress: &dyn Progress,
    ) -> Result<Vec<v1::PlaceState>, Failure> {
        let mut places = Vec::with_capacity(serials.len());
        for serial in serials {
            places.push(self.place(session, *serial).await?);
            progress.at(places.len() as u64, serials.len() as u64);
        }
        Ok(places)
    }

    /// The beacon that completes the seed.
    pub fn beacon(&self) -> Result<&v1::BeaconChain, Failure> {
        let beacon = self.beacon.as_ref();
        beacon.ok_or_else(|| self.incomplete("beacon"))
    }

    /// The beacon in words, with the round once it is pinned. None in a closed lottery.
    pub fn describe_beacon(&self) -> Option<Beacon> {
        let round = self.state.beacon_round;
        self.beacon.as_ref().map(|beacon| Beacon::of(beacon, round))
    }

    /// When the pinned round is published, in milliseconds since 1970.
    pub fn round_time_ms(&self) -> Result<u64, Failure> {
        Ok(round_time_ms(self.beacon()?, self.state.beacon_round))
    }

    /// Whether a beacon's round completes the seed. In a closed lottery, the last contribution
    /// does.
    pub fn with_beacon(&self) -> Result<bool, Failure> {
        Ok(self.rules()?.seed_profile() == SeedProfile::Beacon)
    }

    /// Since when there is no newer answer, if that is long ago: the node is behind, or members
    /// certify nothing. What happened since is unknown.
    pub fn old_since_ms(&self, now_ms: u64) -> Option<u64> {
        let since_ms = self.checkpoint.latest_as_of_ms();
        is_old(since_ms, now_ms).then_some(since_ms)
    }

    /// What it waits for at `now_ms`; or, if the answer is old, what it waited for then.
    pub fn waits_for(&self, chain: &Chain, now_ms: u64) -> Result<Wait<'_>, Failure> {
        let now_ms = self.old_since_ms(now_ms).unwrap_or(now_ms);
        let moment = Moment::of(&self.checkpoint, now_ms);
        let wait = schedule::waits_for(chain, &self.state, &moment);
        wait.map_err(|error| Failure::invalid_proof(format!("lottery {}: {error}", self.id)))
    }

    /// Those whose contribution is still to come, or did not come.
    pub fn awaited(&self) -> Result<Vec<&v1::Contributor>, Failure> {
        Ok(close::awaited(self.rules()?, &self.state))
    }

    /// Fails if nobody has won: the current attempt was not drawn, or was voided.
    pub fn expect_winners(&self) -> Result<(), Failure> {
        if !self.state.seed.is_empty() && self.state.stage() != LotteryStage::Voided {
            return Ok(());
        }
        let id = self.id;
        let message = format!(
            "lottery {id} has no winners: its current attempt was not drawn, or was voided"
        );
        let none = Failure::not_found(message)
            .in_chinese("还没有中签者：这一次还没有摇号，或已作废。")
            .because(Cause::StateOf(id));
        Err(none)
    }

    /// Like [`Proven::expect_winners`], but also fails if an objection against the whole draw was upheld.
    pub fn expect_result(&self) -> Result<(), Failure> {
        self.expect_winners()?;
        if !self.state.tainted {
            return Ok(());
        }
        let id = self.id;
        let message =
            format!("lottery {id} has no winners: an objection against the whole draw was upheld");
        let none = Failure::not_found(message)
            .in_chinese("对整次摇号的异议成立，这次摇号无效，没有中签者。");
        Err(none)
    }

    /// Fails if the notice period goes on in `stage`, whose step would begin the seed.
    pub fn expect_notice_over(&self, stage: LotteryStage, now_ms: u64) -> Result<(), Failure> {
        // As in `waits_for`, so that no step is refused that a front end offers.
        let now_ms = Moment::of(&self.checkpoint, now_ms).next_block_ms();
        let until = schedule::notice_until(&self.state).filter(|until_ms| now_ms < *until_ms);
        let Some(until_ms) = until.filter(|_| self.state.stage() == stage) else {
            return Ok(());
        };
        let (id, until) = (self.id, ledger_time(until_ms));
        let message = format!(
            "the notice period of lottery {id} lasts until {until}: the roster is public and can be \
             corrected, and the seed cannot begin before. Run the same command again after that"
        );
        Err(Failure::failed(message).in_chinese("公示期还没有结束。请等公示期满再做这一步。"))
    }

    /// Fails if the lottery is in another stage.
    pub fn expect_stage(&self, wanted: LotteryStage) -> Result<(), Failure> {
        if self.state.stage() == wanted {
            return Ok(());
        }
        let (id, is) = (self.id, stage_label(self.state.stage()));
        let zh = format!(
            "这次摇号现在的阶段是“{}”，这一步要在“{}”时才能做。",
            terms::stage(self.state.stage()).zh,
            terms::stage(wanted).zh
        );
        let wanted = stage_label(wanted);
        let message = format!("lottery {id} is {is}, but this step needs it to be {wanted}");
        let failure = Failure::failed(message)
            .in_chinese(zh)
            .because(Cause::StateOf(id));
        Err(failure)
    }

    fn incomplete(&self, part: &str) -> Failure {
        let id = self.id;
        Failure::invalid_proof(format!("the proven state of lottery {id} has no {part}"))
    }
}

/// The name of the author with this id or key, if it is proven.
pub fn name_in(names: &AuthorNames, key: &[u8]) -> Option<String> {
    let name = names.get(key);
    (!name.is_empty()).then(|| name.to_owned())
}

/// The organiser's other draws: those that the map has `listed`, and those that were found. Nothing proves
/// that all were found, so without a list and without any the answer is unknown.
pub fn found_draws(id: &Hash, listed: Option<OtherDraws>, found: &[Proven]) -> OtherDraws {
    let found = || found.iter().map(|other| (other.id, &other.state));
    let uncertified = listed.unwrap_or_else(|| match OtherDraws::among(Some(id), found()) {
        none if none.draws().is_empty() => OtherDraws::Unknown,
        some => some,
    });
    uncertified.and(found())
}

/// Whether this attempt is in `stage` or further, or came that far before it was voided.
pub fn has_reached(state: &v1::LotteryState, stage: LotteryStage) -> bool {
    last_stage(state) as i32 >= stage as i32
}

/// Whether `attempt` has reached `stage`, or has ended.
pub fn has_passed(state: &v1::LotteryState, attempt: u32, stage: LotteryStage) -> bool {
    state.attempt > attempt || has_reached(state, stage)
}

/// The stage, or for a voided attempt the last one before the void, which follows from the
/// remaining state.
fn last_stage(state: &v1::LotteryState) -> LotteryStage {
    match state.stage() {
        LotteryStage::Voided if state.completed_at_ms > 0 => LotteryStage::Complete,
        LotteryStage::Voided if !state.seed.is_empty() => LotteryStage::Drawing,
        LotteryStage::Voided if state.contributions_close_ms > 0 => LotteryStage::Contributing,
        LotteryStage::Voided => LotteryStage::Frozen,
        stage => stage,
    }
}

/// Number of winners of all tiers. The order of choice ranks the same rows once more.
pub fn winners(state: &v1::LotteryState) -> u64 {
    let tiers = state.rules.as_ref().map_or(0, |rules| rules.tiers.len());
    let results = state.results.iter().take(tiers);
    results.map(|result| result.winners).sum()
}

/// What people call a ranking: it is that of a tier, or the order of choice.
pub fn ranking_label(rules: &v1::LotteryOpen, tier: u32) -> &str {
    let terms = usize::try_from(tier).ok();
    let terms = terms.and_then(|tier| rules.tiers.get(tier));
    terms.map_or("order of choice", |terms| terms.name.as_str())
}

/// The name of a stage.
pub fn stage_label(stage: LotteryStage) -> &'static str {
    match stage {
        LotteryStage::Unspecified => "unknown",
        LotteryStage::Open => "open",
        LotteryStage::Frozen => "frozen",
        LotteryStage::Contributing => "contributing",
        LotteryStage::Drawing => "drawing",
        LotteryStage::Complete => "complete",
        LotteryStage::Certified => "certified",
        LotteryStage::Voided => "voided",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_voided_attempt_is_no_further_than_it_came() {
        let mut state = v1::LotteryState::default();
        state.set_stage(LotteryStage::Voided);
        assert!(has_reached(&state, LotteryStage::Frozen));
        assert!(!has_reached(&state, LotteryStage::Contributing));
        state.contributions_close_ms = 1;
        assert!(has_reached(&state, LotteryStage::Contributing));
        assert!(!has_reached(&state, LotteryStage::Drawing));
        state.seed = vec![1; 32].into();
        assert!(has_reached(&state, LotteryStage::Drawing));
        state.completed_at_ms = 1;
        assert!(has_reached(&state, LotteryStage::Complete));
        assert!(!has_reached(&state, LotteryStage::Certified));
    }

    #[test]
    fn the_order_of_choice_has_a_name_and_counts_nobody_twice() {
        let tier = |name: &str| v1::Tier {
            name: name.to_owned(),
            ..Default::default()
        };
        let rules = v1::LotteryOpen {
            tiers: vec![tier("no home"), tier("everybody")],
            order_of_choice: true,
            ..Default::default()
        };
        let labels = [0, 1, 2].map(|tier| ranking_label(&rules, tier));
        assert_eq!(labels, ["no home", "everybody", "order of choice"]);
        let result = |winners| v1::TierResult {
            winners,
            ..Default::default()
        };
        let state = v1::LotteryState {
            rules: Some(rules),
            results: [30, 66, 96].map(result).into(),
            ..Default::default()
        };
        assert_eq!(winners(&state), 96);
    }

    #[test]
    fn an_attempt_that_is_over_has_passed_every_stage() {
        let mut state = v1::LotteryState {
            attempt: 2,
            ..Default::default()
        };
        state.set_stage(LotteryStage::Contributing);
        assert!(has_passed(&state, 1, LotteryStage::Certified));
        assert!(!has_passed(&state, 2, LotteryStage::Drawing));
    }
}
