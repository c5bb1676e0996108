//! The notice period: the time after the freeze in which the roster is public and can be corrected.

use cairn_proto::v1::{self, LotteryStage};

use super::periods;

/// Until when the frozen roster is public before the seed can begin; `None` if it is not frozen, or the
/// rules have no notice period.
pub fn notice_until(lottery: &v1::LotteryState) -> Option<u64> {
    let notice_ms = lottery.rules.as_ref()?.notice_ms;
    let has_notice = notice_ms > 0 && lottery.frozen_at_ms > 0;
    has_notice.then(|| periods::end(lottery, lottery.frozen_at_ms, notice_ms))
}

/// Whether the roster can be corrected at `now_ms`: the rules have a notice period, and the seed has not
/// begun.
pub fn is_correctable(lottery: &v1::LotteryState, now_ms: u64) -> bool {
    let rules = lottery.rules.as_ref();
    let has_notice = rules.is_some_and(|rules| rules.notice_ms > 0);
    has_notice
        && match lottery.stage() {
            LotteryStage::Open | LotteryStage::Frozen => true,
            // Without digits, the time alone begins the seed.
            LotteryStage::Contributing => {
                notice_until(lottery).is_some_and(|until_ms| now_ms < until_ms)
            }
            _ => false,
        }
}
