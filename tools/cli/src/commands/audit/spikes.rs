//! `cairn audit spikes`: finds days on which an authority changed unusually many health codes.

use cairn_audit::code::spikes::{self, Unusual};
use cairn_client::text::{date, many};
use cairn_ledger::apps::health_codes::code::DAY_MS;
use clap::Args;
use serde::Serialize;

use super::period::Period;
use crate::exit::Failure;
use crate::global::Global;
use crate::output::{self, count, ledger_time};
use crate::period::DAYS;

/// `cairn audit spikes`
#[derive(Debug, Args)]
pub struct Spikes {
    #[command(flatten)]
    period: Period,
    /// Report days with at least N times as many changes as the median day
    #[arg(
        long,
        value_name = "N",
        default_value = "5",
        value_parser = clap::value_parser!(u64).range(1..=1_000_000)
    )]
    times: u64,
    /// Report only days with at least this many changes
    #[arg(long, value_name = "N", default_value = "100")]
    least: u64,
}

/// A day with unusually many changes, as it is printed.
#[derive(Debug, Serialize)]
struct SpikeView {
    day: String,
    reason: String,
    orders: u64,
    changed: u64,
    rejected: u64,
    /// Changes on the median of the period's other days. Days without changes count.
    middle: u64,
    /// Whose day it is.
    days_of: String,
}

impl SpikeView {
    fn of(spike: &spikes::Spike) -> SpikeView {
        SpikeView {
            day: date(spike.day * DAY_MS),
            reason: spike.reason.clone(),
            orders: spike.counter.orders,
            changed: spike.counter.changed,
            rejected: spike.counter.rejected,
            middle: spike.median,
            days_of: DAYS.label(DAYS.begin_ms(spike.day)),
        }
    }
}

impl Spikes {
    /// Prints the unusual days.
    pub async fn run(self, global: &Global) -> Result<(), Failure> {
        let session = self.period.connect(global).await?;
        let listed = self.period.list(&session).await?;
        let (acts, from_ms) = (&listed.proven.acts, listed.asked.from_ms);
        let unusual = Unusual {
            times: self.times,
            least: self.least,
        };
        let spikes::Spikes { found, days } = spikes::spikes(acts, from_ms, &DAYS, unusual);
        let found: Vec<SpikeView> = found.iter().map(SpikeView::of).collect();
        let header = [
            "day",
            "reason",
            "orders",
            "changed",
            "rejected",
            "median day",
        ];
        output::rows(global, &found, &header, |spike| {
            vec![
                spike.day.clone(),
                spike.reason.clone(),
                count(spike.orders),
                count(spike.changed),
                count(spike.rejected),
                count(spike.middle),
            ]
        });
        output::note(format_args!(
            "unusual: {} of {}; counted: {}, all of them up to {}; days of {}",
            count(found.len() as u64),
            many(days, "day"),
            many(acts.acts.len() as u64, "act"),
            ledger_time(acts.to_ms),
            DAYS.label(acts.to_ms)
        ));
        self.period.note_ends(&listed);
        Ok(())
    }
}
