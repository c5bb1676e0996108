//! A register as a list in a file. `cairn_client::kv` puts and lists the values.
//!
//! - `read` reads the list to put and the previous one, with `columns` (what a row's name and value are), `headings`
//!   (columns that must not be omitted) and `doubts` (lines that a person has to look at).
//! - `listing` writes the present values as a list that `read` accepts.
//! - `approval` sends the drafts of a put to the author's approver.

pub mod approval;
mod columns;
mod doubts;
mod headings;
mod listing;
mod read;

pub use columns::Headings;
pub use listing::{ListingFile, Unlisted, check_complete, why_unlisted};
pub use read::{JOIN_COLUMNS, List, Previous};
