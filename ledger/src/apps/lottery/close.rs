//! The close of contributions: who is awaited, until when a contribution counts, and how a
//! certificate shows that the close came before anyone could know the beacon's round.
//!
//! In a closed lottery, which has no beacon, contributions count until nobody is awaited. Rules,
//! auditors and the schedule use these functions. Who may sign which entry is in `rules`.

use cairn_proto::v1::{self, LotteryStage, SeedProfile};

use super::beacon;

/// How long a void must wait for a beacon round that should be public. Beacons that stopped have
/// always recovered within a day; after a week it is safe to assume that nobody has seen the round.
pub(crate) const ROUND_PATIENCE_MS: u64 = 7 * 86_400_000;

/// Contributors who have not contributed to this attempt, and were not named as absent in an
/// earlier one.
pub fn awaited<'a>(
    rules: &'a v1::LotteryOpen,
    lottery: &v1::LotteryState,
) -> Vec<&'a v1::Contributor> {
    let given = |key: &[u8]| lottery.contributions.iter().any(|c| c.seed_key == key);
    let expected = expected(rules, lottery);
    expected.filter(|c| !given(&c.seed_key)).collect()
}

/// The contributors of this attempt: all in the rules but those who were named as absent in an
/// earlier one.
pub fn expected<'a>(
    rules: &'a v1::LotteryOpen,
    lottery: &v1::LotteryState,
) -> impl Iterator<Item = &'a v1::Contributor> {
    let all = rules.contributors.iter();
    all.filter(|c| !lottery.dropped.contains(&c.seed_key))
}

/// The institutions whose contributions are in the seed of this attempt, each once. A closed lottery
/// waits for all that it expects; with a beacon, only those count that have contributed.
pub(super) fn in_seed(rules: &v1::LotteryOpen, lottery: &v1::LotteryState) -> Vec<String> {
    let mut names = Vec::new();
    for contributor in expected(rules, lottery) {
        let mut given = lottery.contributions.iter();
        let counts = rules.seed_profile() == SeedProfile::Closed
            || given.any(|given| given.seed_key == contributor.seed_key);
        if counts && !names.contains(&contributor.institution) {
            names.push(contributor.institution.clone());
        }
    }
    names
}

/// Whether a closed lottery waits for one institution only, which can therefore compute the seed.
pub(super) fn one_institution_knows(lottery: &v1::LotteryState) -> bool {
    lottery.rules.as_ref().is_some_and(|rules| {
        let awaited = awaited(rules, lottery);
        let mut names = awaited.iter().map(|contributor| &contributor.institution);
        rules.seed_profile() == SeedProfile::Closed
            && lottery.stage() == LotteryStage::Contributing
            && (names.next()).is_some_and(|first| names.all(|name| name == first))
    })
}

/// Whether a contribution in a block of `now_ms` counts.
pub(crate) fn takes_contributions(
    rules: &v1::LotteryOpen,
    lottery: &v1::LotteryState,
    now_ms: u64,
) -> bool {
    rules.seed_profile() == SeedProfile::Closed || now_ms <= lottery.contributions_close_ms
}

/// Whether a void in a block of `now_ms` may name contributors as absent: only a closed lottery
/// waits for them, and only after the period in the rules.
pub(crate) fn may_drop(rules: &v1::LotteryOpen, lottery: &v1::LotteryState, now_ms: u64) -> bool {
    rules.seed_profile() == SeedProfile::Closed
        && lottery.stage() == LotteryStage::Contributing
        && now_ms > lottery.contributions_close_ms
}

/// What a certificate says about the close.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Shown {
    /// Contributions were closed before anyone could know the round, whatever time the leader set.
    InTime,
    /// Nothing. A later certificate may still show it.
    NotYet,
    /// The round was already public. No later certificate can show it, and the attempt can only be
    /// voided.
    TooLate,
}

/// What the certificate of a block of `header_ms` says, which existed by `certified_by_ms`.
pub(crate) fn shown_by(
    (beacon, rules): (&v1::BeaconChain, &v1::LotteryOpen),
    lottery: &v1::LotteryState,
    header_ms: u64,
    certified_by_ms: u64,
) -> Shown {
    let round_ms = beacon::round_time_ms(beacon, lottery.beacon_round);
    let in_time = certified_by_ms < show_before_ms(rules, round_ms);
    if header_ms > lottery.contributions_close_ms && in_time {
        Shown::InTime
    } else if header_ms < round_ms {
        Shown::NotYet
    } else {
        Shown::TooLate
    }
}

/// Before when a certificate of the close must have been signed: in the first half of the margin
/// before the round.
pub fn show_before_ms(rules: &v1::LotteryOpen, round_ms: u64) -> u64 {
    round_ms.saturating_sub(rules.beacon_margin_ms / 2)
}

/// Whether at `now_ms` the beacon's round may be public but is not recorded. It must be recorded
/// before a void, unless the close was shown too late for it.
pub(crate) fn round_is_pending(
    beacon: &v1::BeaconChain,
    lottery: &v1::LotteryState,
    now_ms: u64,
) -> bool {
    let round_ms = beacon::round_time_ms(beacon, lottery.beacon_round);
    lottery.stage() == LotteryStage::Contributing
        && now_ms > lottery.contributions_close_ms
        && now_ms < round_ms.saturating_add(ROUND_PATIENCE_MS)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_who_neither_contributed_nor_was_dropped_is_awaited() {
        let contributor = |n: u8| v1::Contributor {
            seed_key: vec![n; 96].into(),
            ..Default::default()
        };
        let rules = v1::LotteryOpen {
            contributors: (1..=3).map(contributor).collect(),
            ..Default::default()
        };
        let lottery = v1::LotteryState {
            contributions: vec![v1::Contribution {
                seed_key: vec![1; 96].into(),
                ..Default::default()
            }],
            dropped: vec![vec![3; 96].into()],
            ..Default::default()
        };
        assert_eq!(awaited(&rules, &lottery), [&rules.contributors[1]]);
    }

    #[test]
    fn a_certificate_shows_the_close_only_in_the_first_half_of_the_margin() {
        let [beacon] = beacon::public();
        let rules = v1::LotteryOpen {
            beacon_margin_ms: 20_000,
            ..Default::default()
        };
        let round_ms = beacon::round_time_ms(&beacon, 100);
        let close_ms = round_ms - 20_000;
        let lottery = v1::LotteryState {
            contributions_close_ms: close_ms,
            beacon_round: 100,
            ..Default::default()
        };
        let shown = |header_ms, by_ms| shown_by((&beacon, &rules), &lottery, header_ms, by_ms);
        assert_eq!(shown(close_ms, close_ms + 1), Shown::NotYet);
        assert_eq!(shown(close_ms + 1, round_ms - 10_001), Shown::InTime);
        assert_eq!(shown(close_ms + 1, round_ms - 10_000), Shown::NotYet);
        assert_eq!(shown(round_ms, round_ms), Shown::TooLate);
    }
}
