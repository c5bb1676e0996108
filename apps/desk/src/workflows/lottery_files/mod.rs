//! What the office keeps about a lottery.
//!
//! - `files`: the lottery's directory. `basis` is the state from which a file or a banner was generated.
//! - `list`: a list of applicants, and how it is read. `kept_lists` stores the registered list and the pending one.
//! - `list_check`: what is wrong with the pending list. `households` finds people in two lines.
//! - `own_rows`: single lines of the registered list.
//! - `comparison`: what the notary's comparison has found.

pub mod basis;
pub mod comparison;
pub mod files;
mod households;
pub mod kept_lists;
pub mod list;
pub mod list_check;
pub mod own_rows;
