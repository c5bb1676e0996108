//! When the periods of a lottery end.
//!
//! A period begins with a block, whose timestamp the leader sets. Followers refuse timestamps in the
//! future, but cannot tell an old proposal from a backdated one. The times of cosignatures can: they
//! show by when the block existed. So, in lotteries opened from edition 5 on, a period does not end
//! before the chain contains a certificate of its first block, and it is postponed if that certificate
//! is much later than the block's timestamp. `rules::periods` records both.
//!
//! A time in the entry would not do, because it could come from the leader's own institution.

use cairn_proto::v1;

/// How much later than its timestamp a block can be certified without a postponement. Members accept a
/// leader whose clock is as far behind.
pub(crate) const TOLERANCE_MS: u64 = 10_000;
/// The most postponements of one lottery: its state and every applicant's proof contain them. Further
/// periods count from their blocks' timestamps.
pub const MAX_POSTPONEMENTS: usize = 256;

/// From when a period counts that began in a block of `since_ms`.
pub(crate) fn start(lottery: &v1::LotteryState, since_ms: u64) -> u64 {
    let all = lottery.postponements.iter();
    let covering = all.filter(|postponement| postponement.from_ms <= since_ms);
    covering.fold(since_ms, |start, postponement| {
        start.max(postponement.until_ms)
    })
}

/// When a period of `length_ms` ends that began in a block of `since_ms`. A length of 0 means that the
/// rules have no such period, so nothing is postponed.
pub(crate) fn end(lottery: &v1::LotteryState, since_ms: u64, length_ms: u64) -> u64 {
    match length_ms {
        0 => since_ms,
        _ => start(lottery, since_ms).saturating_add(length_ms),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_periods_that_began_in_the_span_are_postponed() {
        let lottery = v1::LotteryState {
            postponements: vec![v1::Postponement {
                from_ms: 100,
                until_ms: 500,
                tree_size: 0,
            }],
            ..Default::default()
        };
        let ends = [99, 100, 499, 501].map(|since| end(&lottery, since, 10));
        assert_eq!(ends, [109, 510, 510, 511]);
        assert_eq!(end(&lottery, 100, 0), 100);
    }
}
