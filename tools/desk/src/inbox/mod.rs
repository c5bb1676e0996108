//! The inbox: what other offices send, each draft in plain words, and what can be done about it.

pub mod arrivals;
pub mod explain;
pub mod pages;
mod stand;
