//! The files that a lottery's steps read and write, and the data in them. Nothing here submits an entry.
//!
//! - Rules: `rules_file`.
//! - The office's list: [`applicants`] reads it into a [`cohort`], each row with `applicant_row`;
//!   `own_list` writes it again with more columns.
//! - Blinding: [`tag_key`], [`tag_files`].
//! - The roster: `openings` (salts, and the keys of `holder_keys`), `roster` (rows and their root).
//! - Receipts: all in [`receipts`], one in [`receipt_file`].
//! - Winners' choices: [`choices_file`], and the units of `offer`.
//! - The public record: [`record`].

mod applicant_row;
pub mod applicants;
pub mod choices_file;
pub mod cohort;
mod holder_keys;
mod offer;
pub(super) mod openings;
pub(super) mod own_list;
pub mod receipt_file;
pub mod receipts;
pub mod record;
pub(super) mod roster;
pub(super) mod rules_file;
pub mod tag_files;
pub mod tag_key;
