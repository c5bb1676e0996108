//! Renews the codes of a task.

use std::path::Path;

use cairn_audit::code::days::Days;
use cairn_audit::code::states;
use cairn_client::language::Bilingual;
use cairn_client::session::Session;
use cairn_client::text::{count, date};
use cairn_ledger::apps::health_codes::code::DAY_MS;
use cairn_ledger::entry::Signer;
use cairn_lists::table::ListSource;
use cairn_office::code::renew::{self, Renew};
use cairn_proto::v1::CodeStatus;

use super::list_file;
use crate::error::DeskError;
use crate::job_runner::Job;
use crate::store::folder::{self, file_error};
use crate::ui::messages::Messages;

/// Renews what is left of the codes, and says what became of all.
pub async fn run(
    session: &Session,
    signer: &dyn Signer,
    what: Renew,
    (list, held_back_file): (ListSource, &Path),
    job: &Job,
) -> Result<Bilingual, DeskError> {
    let days = Days::of_region(session, &what.region).await?;
    let result = renew::renew(session, signer, what, job).await?;
    let held_back = result.held_back.len() as u64;
    if held_back > 0 {
        let codes = Vec::from_iter(result.held_back.iter().map(|it| it.listed.code));
        let states = states::proven(session, &codes, 0).await?;
        let rows = result.held_back.iter().zip(states).map(|(it, state)| {
            // The first whole day without the restriction. Only a release or an order ends any other one.
            let state = state.filter(|it| it.on_lapse() == CodeStatus::Green);
            let day = state.map(|it| date((days.day_of(it.lapses_at_ms) + 1) * DAY_MS));
            (
                it.listed,
                vec![it.status_key().to_owned(), day.unwrap_or_default()],
            )
        });
        let content = list_file::content(&list, &["status", "renew_from"], &Vec::from_iter(rows));
        let content = content.map_err(|error| file_error(held_back_file, &error))?;
        folder::write(held_back_file, &content)?;
    }
    let told = |msg: Messages| {
        let valid = result.already_valid;
        let mut parts = vec![msg.codes_renewed(count(result.renewed))];
        parts.extend((valid > 0).then(|| msg.codes_already_valid(count(valid))));
        parts.extend((held_back > 0).then(|| msg.codes_not_renewed(count(held_back))));
        parts
    };
    let (zh, en) = (told(Messages::CHINESE), told(Messages::ENGLISH));
    Ok(Bilingual::new(zh.concat(), en.join(" ")))
}
