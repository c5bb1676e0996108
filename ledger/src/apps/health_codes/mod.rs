//! Health codes on the ledger. Passes and gates are in `verify::health_codes`.
//!
//! - `code`: the status of codes, the rules that change it, and the acts of authorities.
//! - `intake`: the offline journal of a field team.

pub mod code;
pub mod intake;
