//! The inbox: what other offices send, each draft in plain words, and what can be done about it.
//!
//! - `drafts`: the pages, and signing, refusing and submitting.
//! - `explain`, `status`: what a draft does, and who still has to sign it.
//! - `warnings`: what an office has to know before it signs.
//! - `uploads`: sorts the files that other offices send.

pub mod drafts;
mod explain;
mod status;
pub mod uploads;
mod warnings;
