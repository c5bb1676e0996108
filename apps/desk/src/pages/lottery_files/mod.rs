//! What the office keeps about a lottery.
//!
//! - `files`: its folder. `basis` is the state from which a file or a banner was made.
//! - `list`, `own_rows`: the list of applicants, and single lines of it. `households` finds people in two lines.

pub mod basis;
pub mod files;
mod households;
pub mod list;
pub mod own_rows;
