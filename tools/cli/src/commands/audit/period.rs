//! The flags that name an authority and a period.

use cairn_client::author_search::AuthorKey;
use cairn_client::duration::{Moment, parse_moment};
use cairn_client::session::Session;
use cairn_office::audit::acts::Asked;
use cairn_office::code::days::Days;
use cairn_proto::v1::Role;
use clap::Args;

use crate::exit::Failure;

/// An authority may act in several regions, so days are those of the reader.
pub const DAYS: Days = Days::Machine;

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
    /// End of the period (default: the newest checkpoint)
    #[arg(long, value_name = "TIME", value_parser = parse_moment)]
    to: Option<Moment>,
}

impl Period {
    /// The authority, and the period in milliseconds since 1970.
    pub async fn to_query(&self, session: &Session) -> Result<Asked, Failure> {
        Ok(Asked {
            authority: self.authority.id(session, Role::Authority).await?,
            from_ms: self.from.map_or(0, |from| DAYS.resolve(from)),
            to_ms: self.to.map(|to| DAYS.resolve(to)),
        })
    }
}
