//! Files that lotteries and health codes share. Lists are in `cairn_lists`.
//!
//! - `json_file`: files with one JSON object.
//! - `beside`: the columns that match an output with the office's list.

pub(crate) mod beside;
pub(crate) mod json_file;
