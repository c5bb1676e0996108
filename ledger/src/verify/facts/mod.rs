//! What a verified proof means at a given time.
//!
//! Each question has one function here. The CLI, the HTTP API, the client libraries and the web UI only format the
//! results, so they cannot disagree. `cairn-json` defines the JSON form of the results.
//!
//! - A health code's status: [`CodeFacts`], and [`ReleaseFacts`] for its release by check-ins.
//! - A lottery: [`lottery()`]. An applicant: [`crate::apps::lottery::facts`], and [`PrizeFacts`] for the prize.
//! - A register: whether an entry's value still holds (`ValueStatus`), an author's [`Listing`], and its changes
//!   ([`watch`]). From edition 11, [`author_log`] shows that a listing or a watch is complete. Before that,
//!   [`indexes`] decides what does.
//! - The time for which a proof file is read: [`ReadingTime`].
//! - What a proof does not show: [`not_shown`].

pub mod author_log;
mod code;
pub mod indexes;
mod listing;
mod lottery;
pub mod not_shown;
mod register;
mod release;
mod time;
pub mod watch;

pub use code::{CodeFacts, EffectiveStatus, SetBy};
pub use listing::{Listed, Listing, RestsOn};
pub use lottery::{PrizeFacts, lottery};
pub use not_shown::NotShown;
pub use register::{AUTHOR_REVOKED, NamedVersions, ValueStatus};
pub use release::ReleaseFacts;
pub use time::ReadingTime;
