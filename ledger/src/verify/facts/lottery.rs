//! Joins the facts of lotteries to the proofs that they come from, and to the time.

use cairn_proto::v1;

use crate::apps::lottery::check::Checked;
use crate::apps::lottery::facts::LotteryFacts;
use crate::apps::lottery::others::OtherDraws;
use crate::apps::lottery::schedule::Moment;
use crate::apps::lottery::standing::{self, Prize};
use crate::apps::lottery::{BRIEF_NAMESPACE, NAMESPACE};
use crate::chain::Chain;
use crate::data::checkpoint::CertifiedCheckpoint;
use crate::encoding::canonical;
use crate::verify::VerifiedValue;

/// The facts of a verified value, if it is a lottery's state. Such a proof says nothing about the
/// organiser's other lotteries.
pub fn lottery(chain: &Chain, value: &VerifiedValue) -> Option<LotteryFacts> {
    let is_state = [NAMESPACE, BRIEF_NAMESPACE].contains(&value.namespace.as_str());
    let bytes = value.value.as_deref().filter(|_| is_state)?;
    let state: v1::LotteryState = canonical::decode(bytes).ok()?;
    Some(LotteryFacts::of(
        chain,
        &state,
        &|_| None,
        OtherDraws::Unknown,
    ))
}

/// What a proof shows of an applicant's prize.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PrizeFacts {
    /// Its state when the proof was the latest.
    Shown(Prize),
    /// It had to be redeemed by a time that has passed since the proof was made.
    Unknown {
        /// The last moment to redeem it.
        until_ms: u64,
    },
}

impl PrizeFacts {
    /// The prize of a verified row, for a reader at `now_ms`. `None` if the row has none.
    pub fn of(
        checked: &Checked,
        checkpoint: &CertifiedCheckpoint,
        now_ms: u64,
    ) -> Option<PrizeFacts> {
        // An old proof does not show that a prize lapsed: it may have been redeemed since.
        let proven = Moment::of(checkpoint, checkpoint.latest_as_of_ms());
        Some(match standing::prize(checked, proven.next_block_ms())? {
            Prize::Redeemable { until_ms } if until_ms < now_ms => PrizeFacts::Unknown { until_ms },
            prize => PrizeFacts::Shown(prize),
        })
    }

    /// The name for programs.
    pub fn key(self) -> &'static str {
        match self {
            PrizeFacts::Shown(Prize::Uncertified) => "uncertified",
            PrizeFacts::Shown(Prize::OffLedger) => "off-ledger",
            PrizeFacts::Shown(Prize::Redeemable { .. }) => "redeemable",
            PrizeFacts::Shown(Prize::Lapsed { .. }) => "lapsed",
            PrizeFacts::Shown(Prize::Redeemed { .. }) => "redeemed",
            PrizeFacts::Unknown { .. } => "unknown",
        }
    }

    /// The last moment to redeem the prize, if it was not redeemed and there is one.
    pub fn until_ms(self) -> Option<u64> {
        match self {
            PrizeFacts::Shown(
                Prize::Redeemable { until_ms } | Prize::Lapsed { since_ms: until_ms },
            )
            | PrizeFacts::Unknown { until_ms } => Some(until_ms),
            PrizeFacts::Shown(_) => None,
        }
    }

    /// When the prize was redeemed, in ledger time.
    pub fn redeemed_at_ms(self) -> Option<u64> {
        match self {
            PrizeFacts::Shown(Prize::Redeemed { at_ms }) => Some(at_ms),
            _ => None,
        }
    }
}
