//! Lotteries, one step at a time: what the office has to do next, and whom it waits for.
//!
//! The files of a lottery are in a folder of their own. A job reads only these files, so the desk can
//! continue it after a restart.
//!
//! - `rules`: the form that opens a lottery.
//! - `overview`, `about`, `choices`: the list of lotteries and a lottery's page; who could have chosen the result;
//!   the table of all choices, with hearings.
//! - `next`: the panels about what happens now, which come from `registration`, `seed`, `disputes` and `hall`.
//!   `tasks` lists those that wait for the office.
//! - `view`, `prizes`: what all of these are made from. `messages` has their texts.
//! - `steps`, `drafts`, `jobs`: what a submitted form does, at once or in the background. `typed` reads its fields.
//! - `outputs`: lists, receipts and reports for people.
//! - `files`, `list`, `own_rows`, `digits`, `beacon`, `roles`: the office's files of a lottery, its list of
//!   applicants and single lines of it, digits before they are recorded, its source of the round, and its keys.
//! - `basis`: the state from which a file or a banner was made.

pub mod about;
pub mod basis;
mod beacon;
pub mod choices;
mod digits;
mod disputes;
mod drafts;
pub mod files;
mod hall;
pub mod jobs;
mod list;
mod messages;
mod next;
pub mod outputs;
pub mod overview;
mod own_rows;
mod prizes;
mod registration;
mod roles;
pub mod rules;
mod seed;
pub mod steps;
mod tasks;
mod typed;
pub mod view;

pub use own_rows::own_rows;
pub use tasks::{adopt_tags, receive_tags, tasks};
