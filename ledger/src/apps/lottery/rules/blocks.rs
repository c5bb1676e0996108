//! When lotteries need a block although nobody submits an entry.

use cairn_proto::v1;

use super::{listing, rules_of};
use crate::apps::lottery::{
    CONTRIBUTING_NAMESPACE, NAMESPACE, UNCONFIRMED_NAMESPACE, beacon, close, recompute,
};
use crate::chain::Chain;
use crate::data::map;
use crate::data::state::{StateError, StateRead};

/// From when on a lottery needs a block after the one of `header`, which is certified: 0 for at once,
/// `None` if none does.
pub(crate) fn block_wanted_at(
    chain: &Chain,
    state: &dyn StateRead,
    header: &v1::Header,
) -> Result<Option<u64>, StateError> {
    let unconfirmed: Option<v1::UnconfirmedPeriods> =
        map::message(state, UNCONFIRMED_NAMESPACE, &[])?;
    if unconfirmed.is_some_and(|list| !list.periods.is_empty()) || listing::wants_blocks(state)? {
        return Ok(Some(0));
    }
    let contributing: Option<v1::ContributingLotteries> =
        map::message(state, CONTRIBUTING_NAMESPACE, &[])?;
    let mut times = Vec::new();
    for id in contributing.unwrap_or_default().lottery_ids {
        let lottery: Option<v1::LotteryState> = map::message(state, NAMESPACE, &id)?;
        let lottery = lottery.ok_or_else(|| super::not_in_map(&id))?;
        let rules = rules_of(&lottery)?;
        let beacon = recompute::beacon_of(chain, rules)?;
        let round_ms = beacon::round_time_ms(beacon, lottery.beacon_round);
        times.push(match header.timestamp_ms {
            // A checkpoint after the close.
            at if at <= lottery.contributions_close_ms => {
                lottery.contributions_close_ms.saturating_add(1)
            }
            // A block that carries its certificate.
            at if at < close::show_before_ms(rules, round_ms) => 0,
            // The close was missed. Once the chain shows that, the attempt can be voided.
            _ => round_ms,
        });
    }
    Ok(times.into_iter().min())
}
