//! The steps of a lottery, and the files that they read and write.
//!
//! | module | content |
//! |---|---|
//! | `steps` | what institutions and winners do: open, register, freeze, draw, publish, redeem |
//! | [`report`] | the report that the notary seals |
//! | [`announce`] | titled lists for the public, and the file for an SMS service |
//! | `queries` | reading and checking: results, one applicant, the roster, the public record |
//! | `files` | rules, lists of applicants, tags, receipts |
//! | [`told`] | the ledger's facts about a lottery, as sentences in Chinese and English |
//! | `likeness` | names of units that probably mean one flat |
//! | [`row_name`] | the serials and numbers by which people name rows |
//! | [`state`] | a lottery's proven state, from which nearly everything starts |
//!
//! A module uses only those below it. The folders `steps`, `queries` and `files` are private: their
//! public modules are exported here.

pub mod announce;
mod files;
mod likeness;
mod queries;
pub mod report;
pub mod row_name;
pub mod state;
mod steps;
#[cfg(test)]
mod testing;
pub mod told;

pub use files::{
    applicants, choices_file, cohort, receipt_file, receipts, record, tag_files, tag_key,
};
#[doc(hidden)]
pub use queries::chances;
pub use queries::{
    applicant, audit_roster, check, choices, compare_roster, counter, export, fetch, history,
    ledger_rows, list, listed, pending, public_list, results, units, watch, winners,
};
#[doc(hidden)]
pub use steps::general_form;
pub use steps::{
    certify, choose, close, contribute, correct, dice, draw, freeze, hazards, issue, objections,
    open, present, promote, publish, receipt_sheet, redeem, register, rehearsal, round, ruling,
    step, tag, void,
};
