//! Reading and writing people's files, whatever they are for. Nothing here asks a node.
//!
//! - Lists: [`table`] reads them, with `workbook` for workbooks, and `reading` (what a person has decided).
//! - Their values: [`entered`] decides what can be an identity or a unit, with `spreadsheet` (what such programs
//!   do to values), `shape` (several values in one) and [`totals`] (rows that name nobody); [`holders`] (numbers
//!   of identity documents).
//! - Their errors: [`problems`] collects invalid lines, `identity_problem` describes invalid identities.
//! - Other input: [`scanner`], `toml_file`, `json_file`.
//! - Output: [`private_file`], `csv_writer`, and `beside` (columns that match an output with a list).
//!
//! All text is decoded in `cairn_platform::text_file`.

pub(super) mod beside;
pub(super) mod csv_writer;
pub mod entered;
pub mod holders;
pub(super) mod identity_problem;
pub(super) mod json_file;
pub mod private_file;
pub mod problems;
pub(super) mod reading;
pub mod scanner;
mod shape;
pub(super) mod spreadsheet;
pub mod table;
pub(super) mod toml_file;
pub mod totals;
mod workbook;
