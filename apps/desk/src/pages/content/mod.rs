//! What the ledger records, in words: for the review of a signature, and for the pages about the same things.
//!
//! - `body_view`: the content of an entry of any kind. `fields` has what it shares with forms.
//! - `visibility`: who may read it.
//! - `summary`, `about`: the rules of a lottery, and who could have chosen its result.
//! - `members`: the members, and a change of them.

pub mod about;
pub mod body_view;
pub mod chances;
pub mod fields;
pub mod members;
pub mod summary;
pub mod visibility;
