//! Proven facts about health codes and their authorities.
//!
//! - A code: its `states`, its `history` and `renewals`, and its `newest_appeal`.
//! - An authority: its `mandate`, its `acts`, the `orders` among them, and `spikes` in their number.
//! - `days`: the calendar by which a region counts.

pub mod acts;
pub mod days;
pub mod history;
pub mod mandate;
pub mod newest_appeal;
pub mod orders;
pub mod renewals;
pub mod spikes;
pub mod states;
