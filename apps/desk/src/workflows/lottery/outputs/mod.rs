//! The files that an office generates for people: secret receipts, lists, messages and the report.
//!
//! None of this changes the ledger, so its job runs beside the lottery's steps. A file is offered and served only
//! while its inputs are unchanged: the ledger's state, the registered list, the holder keys and the web UI's address.
//!
//! - `output`: the files, their names, and the inputs of each file.
//! - `public_list`: the choice of columns, and its preview.
//! - `writer`: generates the files.
//! - `earlier`: the files that earlier releases have generated.

mod earlier;
pub mod output;
pub mod public_list;
pub mod writer;

use cairn_audit::lottery::state::Proven;
use cairn_client::failure::Failure;

use crate::desk::Desk;
use crate::store::folder::file_error;
use crate::workflows::lottery_files::files::Files;
pub use earlier::complete_inputs;
use output::{Output, Sources};

/// Whether the files with which applicants get their holder keys have been made for the present list.
pub fn are_receipts_made(desk: &Desk, lottery: &Proven) -> bool {
    Sources::read(desk, &lottery.id).is_ok_and(|sources| {
        [Output::Receipts, Output::Links]
            .into_iter()
            .any(|output| sources.is_current(output, &lottery.state))
    })
}

/// Whether this desk has registered the list, and has yet to make the list for the public or the receipts.
pub fn are_due_in_notice(desk: &Desk, lottery: &Proven) -> bool {
    Sources::read(desk, &lottery.id).is_ok_and(|sources| {
        let are_made = sources.is_current(Output::PublicList, &lottery.state)
            && are_receipts_made(desk, lottery);
        sources.registered.is_some() && !are_made
    })
}

/// Deletes the files that can contain holder keys.
pub fn remove_secrets(files: &Files) -> Result<(), Failure> {
    for output in [Output::Receipts, Output::Links, Output::Sms] {
        let removed = output.remove(files);
        removed.map_err(|error| file_error(&files.path(output.name()), &error))?;
    }
    Ok(())
}
