//! What all pages are made of.
//!
//! - `messages`: the texts, in Chinese and in English.
//! - `widgets`: the frame of a page, and shared pieces of HTML.
//! - `bad_lines`: all bad lines of a list that was refused.
//! - `intents`: the controls that override a refusal.
//! - `task`: a step that the inbox lists.
//! - `form`: the fields and files of a submitted form.
//! - `questions`: forms that wait for a decision about a list; `encodings` is the question about its encoding.
//! - `checks`: forms that wait while the person checks their answers.

pub mod bad_lines;
pub mod checks;
pub mod encodings;
pub mod form;
mod intents;
pub mod messages;
pub mod questions;
pub mod task;
pub mod widgets;
