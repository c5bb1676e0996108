//! The handlers of requests, one module for each subject. Each reads a form, calls `workflows` or `cairn_office`,
//! and renders a page.
//!
//! - `inbox`: drafts that wait for signatures, and files from other offices.
//! - `review`: what a signature does, before it is given.
//! - `content`: records in words.
//! - `entry`: a form for every kind of entry.
//! - `lottery`: the steps of a lottery, and the jobs that take them.
//! - `lottery_page`: a lottery together with the drafts about it.
//! - `codes`: health codes, orders and appeals.
//! - `question`: what a workbook hides.
//! - `refusal`: refusals that belong to a field.
//! - `settings`, `members`, `health`: nodes and keys, the ledger's members, and the office's own node.

pub mod codes;
pub mod content;
pub mod entry;
pub mod health;
pub mod inbox;
pub mod lottery;
pub mod lottery_page;
pub mod members;
pub mod question;
mod refusal;
pub mod review;
pub mod settings;
