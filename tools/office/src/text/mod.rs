//! Texts for people that all front ends share.
//!
//! - [`language`]: a text in Chinese and in English.
//! - [`terms`]: the names of stages, roles, results and reasons.
//! - [`beacon`]: what a beacon is, and who knows its rounds.
//! - [`missing`]: why an entry has no body.

pub mod beacon;
pub mod language;
pub mod missing;
pub mod terms;
