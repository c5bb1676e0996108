//! Prints the results as a table.

use std::time::Duration;

use cairn_load::Tally;

use crate::steps::thousands;

/// Column names of [`print_row`].
pub fn print_header() {
    println!(
        "{:<46}{:>9}{:>9}{:>9}{:>9}{:>9}{:>9}{:>9}",
        "", "offered", "accepted", "rejected", "in time", "answered", "p50 ms", "p99 ms"
    );
}

/// What came of one group in `time`; `remark` stands behind it.
pub fn print_row(name: &str, tally: &Tally, time: Duration, remark: &str) {
    let a_second = |count: u64| thousands((count as f64 / time.as_secs_f64()).round() as u64);
    let ms = |share: f64| match tally.percentile(share) {
        Some(time) => format!("{:.1}", time.as_secs_f64() * 1_000.0),
        None => "-".to_owned(),
    };
    println!(
        "{name:<46}{:>9}{:>9}{:>9}{:>9}{:>9}{:>9}{:>9}  {remark}",
        a_second(tally.due + tally.retries),
        a_second(tally.sent),
        a_second(tally.rejected),
        a_second(tally.within),
        percent(tally.served()),
        ms(0.5),
        ms(0.99),
    );
    if tally.lost_connections > 0 {
        println!(
            "  {} connections failed or were ended, and {} calls with them",
            thousands(tally.lost_connections),
            thousands(tally.disconnected)
        );
    }
}

/// What the node, the other nodes and the generator took of a processor, and what anything else did:
/// where that is much, the figures say little.
pub fn print_busy([node, others, generator, unknown]: [f64; 4]) {
    println!(
        "  processors: the node {}, other nodes {}; the generator {}; anything else {}",
        percent(node),
        percent(others),
        percent(generator),
        percent(unknown)
    );
}

/// A share as text; small ones and those near the whole with a decimal.
pub fn percent(share: f64) -> String {
    let percent = share * 100.0;
    match percent {
        0.05..9.95 | 90.0..99.95 => format!("{percent:.1} %"),
        _ => format!("{percent:.0} %"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_nearly_nothing_or_nearly_all_is_not_rounded_away() {
        let shares = [0.0, 0.004, 0.5, 0.994, 1.0, 3.0].map(percent);
        assert_eq!(shares, ["0 %", "0.4 %", "50 %", "99.4 %", "100 %", "300 %"]);
    }
}
