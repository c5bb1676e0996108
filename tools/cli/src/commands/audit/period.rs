//! The flags that name an authority and a period.

use cairn_client::author_search::AuthorKey;
use cairn_client::duration::{Moment, parse_moment};
use cairn_client::session::Session;
use cairn_client::text::date;
use cairn_ledger::checkpoint::CertifiedCheckpoint;
use cairn_ledger::code::DAY_MS;
use cairn_office::audit::acts::{self, Acts, Asked};
use cairn_office::code::days::Days;
use cairn_proto::v1::Role;
use clap::Args;

use crate::exit::Failure;
use crate::output::{self, ledger_time, timestamp};

/// An authority may act in several regions, so days are those of the reader.
pub const DAYS: Days = Days::Machine;

const INCLUDE: &str = "to include the last day, use --through instead of --to";

/// The authority and the period.
#[derive(Debug, Args)]
pub struct Period {
    /// The authority's id, 64 hex digits, or its registered name
    #[arg(value_name = "KEY|NAME")]
    authority: AuthorKey,
    /// Start of the period: a day in this machine's time zone, 2026-06-01, or a time,
    /// 2026-06-01T08:30:00+08:00 (default: the first act)
    #[arg(long, value_name = "TIME", value_parser = parse_moment)]
    from: Option<Moment>,
    /// End of the period, which is not part of it: a day here is left out (default: the newest
    /// checkpoint)
    #[arg(long, value_name = "TIME", value_parser = parse_moment)]
    to: Option<Moment>,
    /// Last day of the period, which is part of it: 2026-06-30
    #[arg(long, value_name = "DAY", value_parser = parse_day, conflicts_with = "to")]
    through: Option<u64>,
}

fn parse_day(text: &str) -> Result<u64, String> {
    match parse_moment(text) {
        Ok(Moment::Day(day)) => Ok(day),
        _ => Err("must be a date, 2026-06-30; for a time, use --to".to_owned()),
    }
}

/// The acts of a period.
#[derive(Debug)]
pub struct Listed {
    /// The authority and the period that were asked for.
    pub asked: Asked,
    /// The acts.
    pub acts: Acts,
    /// The checkpoint that proves that there are no more.
    pub checkpoint: CertifiedCheckpoint,
}

impl Listed {
    /// Whether the period goes on after the newest block.
    pub fn ends_early(&self) -> bool {
        self.asked
            .to_ms
            .is_some_and(|to_ms| to_ms > self.acts.to_ms)
            || self.asked.from_ms >= self.acts.to_ms
    }
}

impl Period {
    /// Fetches the acts of the period.
    pub async fn list(&self, session: &Session) -> Result<Listed, Failure> {
        let after_last = self.through.map(|day| Moment::Day(day + 1));
        let asked = Asked {
            authority: self.authority.id(session, Role::Authority).await?,
            from_ms: self.from.map_or(0, |from| DAYS.resolve(from)),
            to_ms: self.to.or(after_last).map(|to| DAYS.resolve(to)),
        };
        let listed = acts::proven(session, &asked).await;
        let (acts, checkpoint) = listed.map_err(|failure| match (failure.kind(), self.to) {
            (Failure::Usage(_), Some(Moment::Day(_))) => {
                failure.map(|message| format!("{message}; {INCLUDE}"))
            }
            _ => failure,
        })?;
        Ok(Listed {
            asked,
            acts,
            checkpoint,
        })
    }

    /// Says which part of the period the answer leaves out.
    pub fn note_ends(&self, listed: &Listed) {
        if let Some(Moment::Day(day)) = self.to {
            let day = date(day * DAY_MS);
            output::note(format_args!("note: {day} is not included; {INCLUDE}"));
        }
        if listed.ends_early() {
            output::note(format_args!(
                "note: the answer ends with the newest block, of {}, before the period does; that \
                 block was still the newest at {}",
                ledger_time(listed.acts.as_of_ms),
                timestamp(listed.checkpoint.latest_as_of_ms())
            ));
        }
    }
}
