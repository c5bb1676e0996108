//! Finds days on which an authority changed unusually many health codes.
//!
//! The counts are from a complete, proven list of acts. They do not explain the reason for a high
//! count.

use std::collections::BTreeMap;

use cairn_ledger::apps::health_codes::code::acts::tally;
use cairn_proto::v1::OrderCounter;

use crate::code::acts::Acts;
use crate::code::days::Days;

/// What is unusual.
#[derive(Debug, Clone, Copy)]
pub struct Unusual {
    /// At least this many times the changes of the median day.
    pub times: u64,
    /// At least this many changes.
    pub least: u64,
}

/// The unusual days of a period.
#[derive(Debug)]
pub struct Spikes {
    /// The unusual days, for each reason.
    pub found: Vec<Spike>,
    /// Number of days in the period.
    pub days: u64,
}

/// A day with unusually many changes.
#[derive(Debug, PartialEq, Eq)]
pub struct Spike {
    /// The day, counted from 1970.
    pub day: u64,
    /// The reason of the orders.
    pub reason: String,
    /// What the authority did for this reason on that day.
    pub counter: OrderCounter,
    /// Changes on the median of the period's other days, or 0 if it has none. Days without changes count.
    pub median: u64,
}

type Counters = BTreeMap<(u64, String), OrderCounter>;

/// Finds the unusual days among the acts since `from_ms`. 0: since the first act.
pub fn spikes(acts: &Acts, from_ms: u64, days_of: &Days, unusual: Unusual) -> Spikes {
    let first_act = acts.acts.first().map_or(acts.to_ms, |act| act.timestamp_ms);
    // Days before the first act count only if the caller asked for them.
    let first = days_of.day_of(match from_ms {
        0 => first_act,
        from => from,
    });
    // The period ends before `to_ms`, which may be the first moment of the next day.
    let last = days_of.day_of(acts.to_ms.saturating_sub(1));
    let days = last.saturating_sub(first) + 1;
    let counters = tally(&acts.acts, |time_ms| days_of.day_of(time_ms));
    Spikes {
        found: of_counters(&counters, days, unusual),
        days,
    }
}

/// The unusual days for each reason, in a period of `days` days.
fn of_counters(counters: &Counters, days: u64, unusual: Unusual) -> Vec<Spike> {
    let mut by_reason: BTreeMap<&str, Vec<u64>> = BTreeMap::new();
    for ((_, reason), counter) in counters {
        by_reason.entry(reason).or_default().push(counter.changed);
    }
    // Without the day itself, which in a period of one or two days would be its own median.
    let median = |reason: &str, own: u64| {
        let mut changed = by_reason.get(reason).cloned().unwrap_or_default();
        changed.resize(changed.len().max(usize::try_from(days).unwrap_or(0)), 0);
        changed.sort_unstable();
        if let Ok(at) = changed.binary_search(&own) {
            changed.remove(at);
        }
        changed.get(changed.len() / 2).copied().unwrap_or(0)
    };
    let all = counters.iter().map(|((day, reason), counter)| Spike {
        day: *day,
        reason: reason.clone(),
        counter: *counter,
        median: median(reason, counter.changed),
    });
    let Unusual { times, least } = unusual;
    let is_outlier = |spike: &Spike| {
        let changed = spike.counter.changed;
        changed >= least && changed >= times * spike.median.max(1)
    };
    all.filter(is_outlier).collect()
}

#[cfg(test)]
mod tests {
    use cairn_proto::v1;

    use super::*;

    const UNUSUAL: Unusual = Unusual {
        times: 5,
        least: 100,
    };

    fn counters(changed: &[u64]) -> Counters {
        let day = |(day, changed): (usize, &u64)| {
            let counter = OrderCounter {
                orders: 1,
                changed: *changed,
                rejected: 0,
            };
            ((day as u64, "contact".to_owned()), counter)
        };
        changed.iter().enumerate().map(day).collect()
    }

    #[test]
    fn a_day_stands_out_of_the_others_and_not_of_itself() {
        let found =
            |changed: &[u64]| of_counters(&counters(changed), changed.len() as u64, UNUSUAL);
        assert!(found(&[100, 110, 90, 120, 130]).is_empty());
        let spikes = found(&[100, 110, 1_317, 120, 130]);
        assert_eq!(spikes.len(), 1);
        assert_eq!((spikes[0].counter.changed, spikes[0].median), (1_317, 120));
        assert_eq!(found(&[1_317]).len(), 1, "nothing shows that it is usual");
        assert_eq!(found(&[5, 1_317]).len(), 1);
        assert!(found(&[1, 2, 50, 2, 1]).is_empty(), "few are no spike");
    }

    #[test]
    fn days_without_changes_count() {
        assert_eq!(of_counters(&counters(&[1_317]), 30, UNUSUAL).len(), 1);
        assert!(of_counters(&counters(&[1_317, 1_200]), 2, UNUSUAL).is_empty());
    }

    #[test]
    fn an_act_after_midnight_in_the_region_is_of_its_next_day() {
        let days_of = Days::Region {
            name: "here".to_owned(),
            offset_ms: 8 * 3_600_000,
        };
        let midnight = days_of.begin_ms(20_000);
        let act = |timestamp_ms| v1::AuthorityAct {
            kind: v1::ActKind::TookEffect.into(),
            timestamp_ms,
            codes: 500,
            ..Default::default()
        };
        let acts = Acts {
            acts: vec![act(midnight - 1), act(midnight)],
            to_ms: days_of.begin_ms(20_001),
            height: 1,
            as_of_ms: midnight,
        };
        let unusual = Unusual { times: 1, least: 1 };
        let spikes = spikes(&acts, 0, &days_of, unusual);
        let days: Vec<u64> = spikes.found.iter().map(|spike| spike.day).collect();
        assert_eq!((&days[..], spikes.days), (&[19_999, 20_000][..], 2));
    }
}
