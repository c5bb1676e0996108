//! Lotteries, one step at a time: what the office has to do next, and whom it waits for.
//!
//! - `rules`: the form that opens a lottery. `rules_answers` reads it, and `rules_mistakes` says which field is wrong.
//! - `overview`, `winners`, `choices`: the list of lotteries and a lottery's page; who has a prize; the table of all
//!   choices, with hearings.
//! - `counter`: where a shop redeems prizes. `holder_keys`: the registrar deletes the keys for that.
//! - `next`: the panels about what happens now, which come from `registration`, `notary`, `left_out`, `seed`,
//!   `disputes` and `hall`. `list_forms` and `list_notes` have what the first three share. `tasks` lists those that
//!   wait for the office.
//! - `view`: what all of these are built from. `messages` has their texts.
//! - `steps`, `drafts`: what a submitted form does. `typed` reads its fields.
//! - `outputs`: lists, secret receipts and reports for people.

pub mod choices;
pub mod counter;
mod disputes;
mod drafts;
mod hall;
mod holder_keys;
mod left_out;
mod list_forms;
mod list_notes;
mod messages;
mod next;
mod notary;
pub mod outputs;
pub mod overview;
mod registration;
pub mod rules;
mod rules_answers;
mod rules_mistakes;
mod seed;
pub mod steps;
mod tasks;
mod typed;
pub mod view;
mod winners;

pub use tasks::tasks;
