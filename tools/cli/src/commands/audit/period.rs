//! The flags that name an authority and a period.

use cairn_audit::code::acts::{self, Proven, Query};
use cairn_client::author_search::AuthorKey;
use cairn_client::json::duration::{Moment, parse_moment};
use cairn_client::session::{self, Session};
use cairn_proto::v1::Role;
use clap::Args;

use crate::exit::Failure;
use crate::global::Global;
use crate::output::{self, ledger_time, timestamp};
use crate::period::{self, End};

/// The authority and the period.
#[derive(Debug, Args)]
pub struct Period {
    /// The authority's id (64 hex digits) or registered name
    #[arg(value_name = "KEY|NAME")]
    authority: AuthorKey,
    #[arg(long, visible_alias = "since", value_name = "TIME", value_parser = parse_moment, help = period::START)]
    from: Option<Moment>,
    #[command(flatten)]
    end: End,
}

/// The acts of a period.
#[derive(Debug)]
pub struct Listed {
    /// The authority and the period that were asked for.
    pub asked: Query,
    /// The acts, and the proof that there are no more.
    pub proven: Proven,
}

impl Listed {
    /// Whether the period goes on after the newest block.
    pub fn ends_early(&self) -> bool {
        self.asked
            .to_ms
            .is_some_and(|to_ms| to_ms > self.proven.acts.to_ms)
            || self.asked.from_ms >= self.proven.acts.to_ms
    }
}

impl Period {
    /// Connects to the nodes. A period that has ended needs no recent certificate.
    pub async fn connect(&self, global: &Global) -> Result<Session, Failure> {
        let session = session::connect(&global.settings()?).await?;
        Ok(session.for_period_ending(self.end.to_ms()))
    }

    /// Fetches the acts of the period.
    pub async fn list(&self, session: &Session) -> Result<Listed, Failure> {
        let asked = Query {
            authority: crate::author::id(session, &self.authority, Role::Authority).await?,
            from_ms: period::start_ms(self.from),
            to_ms: self.end.to_ms(),
        };
        let listed = acts::proven(session, &asked).await;
        let proven = listed.map_err(|failure| self.end.advise(failure))?;
        Ok(Listed { asked, proven })
    }

    /// Says which part of the period the answer leaves out.
    pub fn note_ends(&self, listed: &Listed) {
        self.end.note();
        if listed.ends_early() {
            output::note(format_args!(
                "note: the list stops at the latest block, of {}, before the end of the period; \
                 that block was still the latest at {}",
                ledger_time(listed.proven.acts.as_of_ms),
                timestamp(listed.proven.checkpoint.latest_as_of_ms())
            ));
        }
    }
}
