//! The inbox: what other offices send, each draft in plain words, and what can be done about it.

pub mod drafts;
pub mod explain;
mod status;
pub mod uploads;
