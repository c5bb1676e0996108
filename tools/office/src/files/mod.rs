//! Reading and writing people's files, whatever they are for. Nothing here asks a node.
//!
//! - Lists: [`table`] reads them, with [`encoding`] for text and `workbook` for workbooks.
//! - Their values: `spreadsheet` (what such programs do to them), [`totals`] (rows that name nobody),
//!   [`holders`] (numbers of identity documents).
//! - Their errors: [`problems`] collects invalid lines, `identity_problem` describes invalid identities.
//! - Other input: [`scanner`], `toml_file`.
//! - Output: [`private_file`].

pub mod encoding;
pub mod holders;
pub(super) mod identity_problem;
pub mod private_file;
pub mod problems;
pub mod scanner;
pub(super) mod spreadsheet;
pub mod table;
pub(super) mod toml_file;
pub mod totals;
mod workbook;
