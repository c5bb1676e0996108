//! Files that tell people about a lottery. They are written on the office's machine, and nothing is sent.
//!
//! - [`lists`]: titled lists of applicants, winners, the waiting list and choices.
//! - [`sms`]: the file for the office's own SMS service, with the numbers that `telephone` reads.

pub mod lists;
pub mod sms;
mod telephone;
