//! Texts for people that all front ends share.
//!
//! - [`terms`]: the names of stages, roles, results and reasons.
//! - [`beacon`]: what a beacon is, and who knows its rounds.
//! - [`missing`]: why an entry has no body.

pub mod beacon;
pub mod missing;
pub mod terms;
