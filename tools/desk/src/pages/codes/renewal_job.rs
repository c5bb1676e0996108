//! Renews the codes of a task.

use std::path::Path;

use cairn_client::session::Session;
use cairn_client::text::count;
use cairn_ledger::entry::Signer;
use cairn_office::code::renew::{self, Renew};
use cairn_office::language::Both;

use crate::error::DeskError;
use crate::job_runner::Job;
use crate::ui::messages::Messages;

/// Renews what is left of the codes, and says what became of all.
pub async fn run(
    session: &Session,
    signer: &dyn Signer,
    what: Renew,
    held_back_file: &Path,
    job: &Job,
) -> Result<Both, DeskError> {
    let result = renew::renew(session, signer, what, job).await?;
    let held_back = result.held_back.len() as u64;
    if held_back > 0 {
        result.write_held_back(held_back_file)?;
    }
    let told = |msg: Messages| {
        let valid = result.already_valid;
        let mut parts = vec![msg.codes_renewed(count(result.renewed))];
        parts.extend((valid > 0).then(|| msg.codes_already_valid(count(valid))));
        parts.extend((held_back > 0).then(|| msg.codes_not_renewed(count(held_back))));
        parts
    };
    let (zh, en) = (told(Messages::CHINESE), told(Messages::ENGLISH));
    Ok(Both::of(zh.concat(), en.join(" ")))
}
