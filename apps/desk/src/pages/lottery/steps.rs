//! Takes a step of a lottery, as a form of its page asks for it.

use std::str::FromStr;
use std::sync::Arc;

use axum::extract::{Path, State};
use axum::response::Response;
use cairn_audit::lottery::state::Proven;
use cairn_ledger::apps::lottery::rows::RowName;
use cairn_ledger::encoding::canonical;
use cairn_ledger::hash::Hash;
use cairn_office::lottery::round::Source;
use cairn_office::lottery::row_name::serials_in;
use cairn_proto::v1::{self, EntryKind};

use super::drafts::{DraftStep, draft};
use super::typed::{self, numbers};
use crate::desk::{Desk, Reply, parse_id};
use crate::error::{AtField as _, DeskError};
use crate::pages::review::{self, Proposal};
use crate::store::documents::{self, Document};
use crate::store::keys::Passphrases;
use crate::ui::form::{Form, Sent};
use crate::ui::widgets::Tab;
use crate::workflows::lottery::beacon::save_relay;
use crate::workflows::lottery::digits::Entered;
use crate::workflows::lottery::holder_keys;
use crate::workflows::lottery::jobs::{self, JobKind, job_key, waiting_job_key};
use crate::workflows::lottery::list_steps::{self, ListStep};
use crate::workflows::lottery::roles::Roles;
use crate::workflows::lottery_files::files::{Files, ROUND};
use cairn_office::lottery::dice::Digits;

/// A step, as the last part of its address names it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Step {
    Draft(DraftStep),
    List(ListAction),
    Job(JobStep),
    /// Keeps digits for their review.
    Digits,
    /// The registrar deletes the holder keys that it has made.
    DeleteKeys,
    /// Stops a job that only waits.
    Stop,
}

/// Steps that become the [`ListStep`] of the same name.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum ListAction {
    Upload,
    Columns,
    Confirm,
    Recheck,
    Discard,
    Restore,
    UploadCompared,
    Compare,
}

/// Steps that start the [`JobKind`] of the same name.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum JobStep {
    Tags,
    Blind,
    Register,
    Dice,
    Contribute,
    Object,
    Promote,
    Draw,
    Publish,
    Certify,
}

impl FromStr for Step {
    type Err = DeskError;

    fn from_str(name: &str) -> Result<Step, DeskError> {
        Ok(match name {
            "freeze" => Step::Draft(DraftStep::Freeze),
            "correct" => Step::Draft(DraftStep::Correct),
            "choose" => Step::Draft(DraftStep::Choose),
            "choice" => Step::Draft(DraftStep::Choice),
            "rule" => Step::Draft(DraftStep::Rule),
            "void" => Step::Draft(DraftStep::Void),
            "digits" => Step::Digits,
            "list" => Step::List(ListAction::Upload),
            "columns" => Step::List(ListAction::Columns),
            "confirm" => Step::List(ListAction::Confirm),
            "compared" => Step::List(ListAction::UploadCompared),
            "compare" => Step::List(ListAction::Compare),
            "tags" => Step::Job(JobStep::Tags),
            "blind" => Step::Job(JobStep::Blind),
            "register" => Step::Job(JobStep::Register),
            "dice" => Step::Job(JobStep::Dice),
            "contribute" => Step::Job(JobStep::Contribute),
            "object" => Step::Job(JobStep::Object),
            "promote" => Step::Job(JobStep::Promote),
            "draw" => Step::Job(JobStep::Draw),
            "publish" => Step::Job(JobStep::Publish),
            "certify" => Step::Job(JobStep::Certify),
            "delete-keys" => Step::DeleteKeys,
            "recheck" => Step::List(ListAction::Recheck),
            "discard" => Step::List(ListAction::Discard),
            "restore" => Step::List(ListAction::Restore),
            "stop" => Step::Stop,
            _ => return Err(DeskError::unknown_step()),
        })
    }
}

/// Takes a step, and leads to the page that shows what came of it.
pub async fn handle_step(
    State(desk): State<Arc<Desk>>,
    Path((name, step)): Path<(String, String)>,
    sent: Sent,
) -> Response {
    let reply = async {
        let id = parse_id(&name)?;
        let form = desk.form(sent).await?;
        match step.parse()? {
            Step::Draft(step) => {
                draft(&desk, &id, step, &form).await?;
                desk.jobs.clear_outcome(&job_key(&id));
            }
            Step::Digits => {
                let lottery = read(&desk, &id).await?;
                entered_digits(&desk, &lottery, &form)?
                    .write(&Files::of(&desk, &id)?, &lottery.state)?;
                desk.jobs.clear_outcome(&job_key(&id));
            }
            Step::List(action) => {
                let step = list_step(action, &form)?;
                if let Some(job) = list_steps::take(&desk, &id, step, form.passphrases()).await? {
                    job.wait_briefly().await;
                }
            }
            Step::Job(step) => {
                let kind = job_kind(&desk, &id, step, &form).await?;
                let passphrases = reviewed(&desk, &id, &kind, &form).await?;
                start_job(&desk, id, kind, passphrases).await?;
                desk.checks.close(&form);
            }
            Step::DeleteKeys => {
                holder_keys::delete(&desk, &read(&desk, &id).await?, form.is_set("handed-out"))?
            }
            Step::Stop => desk.jobs.stop(&waiting_job_key(&id)),
        }
        Ok(Reply::Redirect(format!("/lottery/{id}")))
    };
    desk.respond(Tab::Lotteries, reply).await
}

fn list_step(action: ListAction, form: &Form) -> Result<ListStep<'_>, DeskError> {
    Ok(match action {
        ListAction::Upload => ListStep::Upload(typed::applicants(form)?),
        ListAction::Columns => ListStep::Columns(typed::columns(form)),
        ListAction::Confirm => ListStep::Confirm,
        ListAction::Recheck => ListStep::Recheck,
        ListAction::Discard => ListStep::Discard(form.text("hash")),
        ListAction::Restore => ListStep::Restore(form.text("hash")),
        ListAction::UploadCompared => ListStep::UploadCompared {
            list: typed::applicants(form)?,
            receipts: form.file("receipts")?,
        },
        ListAction::Compare => ListStep::Compare(typed::columns(form)),
    })
}

/// The digits in a form, if the rules would accept them.
fn entered_digits(desk: &Desk, lottery: &Proven, form: &Form) -> Result<Entered, DeskError> {
    let given = Digits {
        digits: typed::digits(form.text("digits")).at("digits")?,
        callers: numbers(form.text("callers")).at("callers")?,
    };
    Entered::new(desk, lottery, given, form.files("document").first())
}

async fn start_job(
    desk: &Arc<Desk>,
    id: Hash,
    kind: JobKind,
    passphrases: Passphrases,
) -> Result<(), DeskError> {
    let job = if matches!(kind, JobKind::Tags | JobKind::Register) {
        // A second tab must not replace the list while the job starts.
        let _drafting = desk.drafting.lock().await;
        jobs::start(desk, id, kind, passphrases)?
    } else {
        jobs::start(desk, id, kind, passphrases)?
    };
    job.wait_briefly().await;
    Ok(())
}

/// The passphrases for a job. One that signs what the notary has entered is confirmed first; the others are one click.
async fn reviewed(
    desk: &Desk,
    id: &Hash,
    job: &JobKind,
    form: &Form,
) -> Result<Passphrases, DeskError> {
    let (JobKind::Object(_, document) | JobKind::Certify(document)) = job else {
        return Ok(review::passphrases_on_page(form));
    };
    let (session, lottery) = (desk.session().await?, read(desk, id).await?);
    let (lottery_id, attempt) = (id.to_bytes(), lottery.state.attempt);
    let document_hash = Document::at(document)?.hash.to_bytes();
    let (kind, body) = if let JobKind::Object(numbers, _) = job {
        let rows = Vec::from_iter(numbers.iter().copied().map(RowName::Number));
        let serials = serials_in(&lottery, &rows).at("numbers")?;
        let body = v1::Objection {
            lottery_id,
            attempt,
            serials,
            document_hash,
        };
        (EntryKind::Objection, canonical::encode(&body))
    } else {
        let body = v1::LotteryCertify {
            lottery_id,
            attempt,
            document_hash,
        };
        (EntryKind::LotteryCertify, canonical::encode(&body))
    };
    let roles = Roles::read(desk, &session).await?;
    let notary = roles.office(&lottery.rules()?.notary)?;
    review::confirmed(desk, &session, form, Proposal::new(kind, body, notary)).await
}

/// The job of a step, with what it needs from the form.
async fn job_kind(
    desk: &Desk,
    id: &Hash,
    step: JobStep,
    form: &Form,
) -> Result<JobKind, DeskError> {
    Ok(match step {
        JobStep::Tags => {
            list_steps::expect_ready_for_notary(&Files::of(desk, id)?, form.is_set("shared"))?;
            JobKind::Tags
        }
        JobStep::Blind => JobKind::Blind,
        JobStep::Register => JobKind::Register,
        JobStep::Dice => JobKind::Dice(entered_digits(desk, &read(desk, id).await?, form)?),
        JobStep::Contribute => JobKind::Contribute,
        JobStep::Object => {
            let rows = numbers(form.text("numbers")).at("numbers")?;
            // An empty field alone must not contest the whole draw.
            if rows.is_empty() != form.is_set("whole") {
                return Err(DeskError::message(
                    "请填写异议针对的编号；针对整次摇号的，请不填编号并勾选。",
                    "Enter the numbers that the objection is against, or leave them out and tick the whole draw.",
                ).at("numbers"));
            }
            let document = documents::save(&desk.folder, form.file("document")?)
                .at("document")?
                .path;
            JobKind::Object(rows.into_iter().map(RowName::value).collect(), document)
        }
        JobStep::Promote => {
            JobKind::Promote(form.number("tier").ok_or_else(DeskError::unknown_step)?)
        }
        JobStep::Draw => {
            desk.jobs.ensure_idle(&waiting_job_key(id))?;
            let files = Files::of(desk, id)?;
            if form.is_set("relay") {
                save_relay(&files, read(desk, id).await?.beacon()?, form.text("relay"))
                    .at("relay")?;
            }
            files.remove(&[ROUND]);
            if let Some(round) = form.files("round").first() {
                // Here, so that a message names the file as the person knows it.
                Source::file(&round.path).at("round")?;
                files.move_in(round, ROUND)?;
            }
            JobKind::Draw
        }
        JobStep::Publish => JobKind::Publish,
        JobStep::Certify => JobKind::Certify(
            documents::save(&desk.folder, form.file("document")?)
                .at("document")?
                .path,
        ),
    })
}

async fn read(desk: &Desk, id: &Hash) -> Result<Proven, DeskError> {
    Ok(Proven::read(&*desk.session().await?, id).await?)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn an_unknown_step_is_an_error() {
        assert_eq!(
            "choose".parse::<Step>().unwrap(),
            Step::Draft(DraftStep::Choose)
        );
        for name in ["", "Choose", "chose"] {
            let error = name.parse::<Step>().unwrap_err();
            assert_eq!(error.headline().en, "There is no such step.");
        }
    }
}
