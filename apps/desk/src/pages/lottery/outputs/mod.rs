//! The files that an office makes for people: receipts, lists, messages and the report.
//!
//! None of this changes the ledger, so its job runs beside the lottery's steps. A file is offered and served only
//! while the ledger has the state from which it was made.
//!
//! - `output`: the files, their names, and what each is made from.
//! - `section`: the part of the lottery's page; `public_list` has the choice of columns and its preview.
//! - `requests`: forms and downloads. `writer` makes the files.
//! - `texts`: what all of them say.

mod output;
mod public_list;
mod requests;
mod section;
mod texts;
mod writer;

use std::sync::Arc;

use axum::Router;
use axum::routing::get;
use cairn_client::failure::Failure;
use cairn_proto::v1;

use crate::desk::Desk;
use crate::pages::lottery_files::files::Files;
use crate::store::folder::file_error;
use output::Output;

pub use section::section;

/// The addresses of forms and files.
pub fn routes() -> Router<Arc<Desk>> {
    let both = get(requests::download).post(requests::make);
    Router::new().route("/lottery/{id}/output/{name}", both)
}

/// Whether the files with which applicants get their holder keys have been made for the present list.
pub fn are_receipts_made(files: &Files, state: &v1::LotteryState) -> bool {
    Output::Receipts.is_current(files, state) || Output::Links.is_current(files, state)
}

/// Whether this desk has registered the list, and has yet to make the list for the public or the receipts.
pub fn are_due_in_notice(files: &Files, state: &v1::LotteryState) -> bool {
    writer::registered_list(files).is_some()
        && !(Output::PublicList.is_current(files, state) && are_receipts_made(files, state))
}

/// Deletes the files that can contain holder keys.
pub fn remove_secrets(files: &Files) -> Result<(), Failure> {
    for output in [Output::Receipts, Output::Links, Output::Sms] {
        let removed = output.remove(files);
        removed.map_err(|error| file_error(&files.path(output.name()), &error))?;
    }
    Ok(())
}
