//! Which ranks of a draw are published, and how far that is.
//!
//! The institute publishes each tier in batches, in order of rank: only the winners, or every rank
//! if the rules ask for a full ranking. Whether a batch is correct is decided in `rules`.

use cairn_proto::v1;

/// How many ranks of a tier are published in the end.
pub fn public_ranks(rules: &v1::LotteryOpen, result: &v1::TierResult) -> u64 {
    match rules.full_ranking {
        true => result.entrants,
        false => result.winners,
    }
}

/// The number of batches that publish these ranks.
pub fn batches(rules: &v1::LotteryOpen, result: &v1::TierResult) -> u64 {
    public_ranks(rules, result).div_ceil(rows_per_batch(rules))
}

/// How many ranks of a tier have been published so far.
pub fn published_ranks(rules: &v1::LotteryOpen, result: &v1::TierResult) -> u64 {
    let ranks = rows_per_batch(rules).saturating_mul(result.batches_published.into());
    ranks.min(public_ranks(rules, result))
}

/// Whether the results of all tiers are published.
pub(crate) fn is_complete(rules: &v1::LotteryOpen, results: &[v1::TierResult]) -> bool {
    let is_published = |r: &v1::TierResult| published_ranks(rules, r) == public_ranks(rules, r);
    !results.is_empty() && results.iter().all(is_published)
}

fn rows_per_batch(rules: &v1::LotteryOpen) -> u64 {
    // No lottery opens with 0; this avoids a division by zero in states that nobody verified.
    rules.rows_per_batch.max(1).into()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn winners_are_published_or_every_rank_if_the_rules_say_so() {
        let mut rules = v1::LotteryOpen {
            rows_per_batch: 3,
            ..Default::default()
        };
        let mut result = v1::TierResult {
            entrants: 20,
            winners: 5,
            ..Default::default()
        };
        let planned = |rules: &v1::LotteryOpen, result: &v1::TierResult| {
            (public_ranks(rules, result), batches(rules, result))
        };
        assert_eq!(planned(&rules, &result), (5, 2));
        result.batches_published = 1;
        assert_eq!(published_ranks(&rules, &result), 3);
        assert!(!is_complete(&rules, &[result.clone()]));
        result.batches_published = 2;
        assert_eq!(published_ranks(&rules, &result), 5);
        assert!(is_complete(&rules, &[result.clone()]));

        rules.full_ranking = true;
        assert_eq!(planned(&rules, &result), (20, 7));
        assert!(!is_complete(&rules, &[result]));
        assert!(!is_complete(&rules, &[]));
    }
}
