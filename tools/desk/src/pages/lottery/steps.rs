//! Takes a step of a lottery, as a form of its page asks for it.

use std::str::FromStr;
use std::sync::Arc;

use axum::extract::{Path, State};
use axum::response::Response;
use cairn_client::session::{Session, connect};
use cairn_keys::Purpose;
use cairn_ledger::hash::Hash;
use cairn_office::language::Both;
use cairn_office::lottery::contribute::contribute;
use cairn_office::lottery::dice::{Digits, record_dice};
use cairn_office::lottery::round::Source;
use cairn_office::lottery::state::Proven;
use cairn_office::lottery::{objections, tag_files};

use super::drafts::{DraftStep, draft};
use super::files::{Files, OPEN_RECEIPTS, ROUND};
use super::jobs::{self, JobKind, export_job_key, job_key};
use super::list::List;
use super::public_list::Choice;
use super::roles::Roles;
use super::typed::{digits, numbers, winner};
use crate::desk::{Desk, Reply, parse_id};
use crate::error::DeskError;
use crate::store::documents;
use crate::store::keys::{self, no_key};
use crate::ui::form::{Form, ListField, Sent};
use crate::ui::widgets::Tab;

/// A step, as the last part of its address names it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Step {
    Draft(DraftStep),
    Entry(EntryStep),
    List(ListStep),
    Job(JobStep),
    /// Stops a job that only waits.
    Stop,
}

/// Steps in which one office records one entry.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum EntryStep {
    Dice,
    Contribute,
    /// The objection with which a hearing begins.
    Hear,
}

/// Steps that change a list of applicants, or how it is read.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum ListStep {
    /// The registrar uploads its list.
    Upload,
    /// The registrar chooses the columns.
    Columns,
    /// The registrar confirms that doubtful lines are people.
    Confirm,
    /// The notary uploads the registrar's list and receipts.
    UploadCompared,
    /// The notary chooses the columns, and compares the rows.
    Compare,
}

/// Steps that start the [`JobKind`] of the same name.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum JobStep {
    Tags,
    Blind,
    Register,
    Receipts,
    PublicPreview,
    PublicList,
    Draw,
    Publish,
    Certify,
    Winners,
    Report,
}

impl FromStr for Step {
    type Err = DeskError;

    fn from_str(name: &str) -> Result<Step, DeskError> {
        Ok(match name {
            "freeze" => Step::Draft(DraftStep::Freeze),
            "correct" => Step::Draft(DraftStep::Correct),
            "choose" => Step::Draft(DraftStep::Choose),
            "choice" => Step::Draft(DraftStep::Choice),
            "dismiss" => Step::Draft(DraftStep::Dismiss),
            "hear" => Step::Entry(EntryStep::Hear),
            "dice" => Step::Entry(EntryStep::Dice),
            "contribute" => Step::Entry(EntryStep::Contribute),
            "list" => Step::List(ListStep::Upload),
            "columns" => Step::List(ListStep::Columns),
            "confirm" => Step::List(ListStep::Confirm),
            "compared" => Step::List(ListStep::UploadCompared),
            "compare" => Step::List(ListStep::Compare),
            "tags" => Step::Job(JobStep::Tags),
            "blind" => Step::Job(JobStep::Blind),
            "register" => Step::Job(JobStep::Register),
            "receipts" => Step::Job(JobStep::Receipts),
            "public-preview" => Step::Job(JobStep::PublicPreview),
            "public-list" => Step::Job(JobStep::PublicList),
            "draw" => Step::Job(JobStep::Draw),
            "publish" => Step::Job(JobStep::Publish),
            "certify" => Step::Job(JobStep::Certify),
            "winners" => Step::Job(JobStep::Winners),
            "report" => Step::Job(JobStep::Report),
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
        let step: Step = step.parse()?;
        match step {
            Step::Draft(step) => {
                let draft = draft(&desk, &id, step, &form).await?;
                return Ok(Reply::Redirect(format!("/draft/{draft}")));
            }
            Step::Entry(step) => record(&desk, id, step, form).await?,
            Step::List(step) => {
                if let Some(kind) = update_list(&desk, &id, step, &form).await? {
                    start_job(&desk, id, kind, &form).await?;
                }
            }
            Step::Job(step) => {
                start_job(&desk, id, job_kind(&desk, &id, step, &form)?, &form).await?;
            }
            Step::Stop => desk.jobs.stop(&job_key(&id)),
        }
        Ok(Reply::Redirect(match step {
            Step::Entry(EntryStep::Hear) => format!("/lottery/{id}/choices"),
            _ => format!("/lottery/{id}"),
        }))
    };
    desk.respond(Tab::Lotteries, reply).await
}

async fn start_job(
    desk: &Arc<Desk>,
    id: Hash,
    kind: JobKind,
    form: &Form,
) -> Result<(), DeskError> {
    let job = jobs::start(desk, id, kind, form.passphrases())?;
    job.wait_briefly().await;
    Ok(())
}

/// The job of a step, with what it needs from the form.
fn job_kind(desk: &Desk, id: &Hash, step: JobStep, form: &Form) -> Result<JobKind, DeskError> {
    Ok(match step {
        JobStep::Tags => JobKind::Tags,
        JobStep::Blind => JobKind::Blind,
        JobStep::Register => JobKind::Register,
        JobStep::Receipts => JobKind::Receipts,
        JobStep::PublicPreview => JobKind::PublicPreview(Choice::of(form)),
        JobStep::PublicList => JobKind::PublicList(Choice::previewed(&Files::of(desk, id)?, form)?),
        JobStep::Draw => {
            desk.jobs.ensure_idle(&job_key(id))?;
            let files = Files::of(desk, id)?;
            files.remove(&[ROUND]);
            if let Some(round) = form.files("round").first() {
                // Here, so that a message names the file as the person knows it.
                Source::file(&round.path)?;
                files.move_in(round, ROUND)?;
            }
            JobKind::Draw
        }
        JobStep::Publish => JobKind::Publish,
        JobStep::Certify => {
            JobKind::Certify(documents::save(&desk.folder, form.file("document")?)?.path)
        }
        JobStep::Winners => JobKind::Winners,
        JobStep::Report => JobKind::Report,
    })
}

/// Replaces a list, or changes how it is read. Returns the job that reads it, if enough is known about it.
async fn update_list(
    desk: &Desk,
    id: &Hash,
    step: ListStep,
    form: &Form,
) -> Result<Option<JobKind>, DeskError> {
    let files = Files::of(desk, id)?;
    let upload = form.list(ListField::Applicants);
    if upload.is_some_and(|list| tag_files::announced(&list.path).is_some()) {
        return Err(DeskError::message(
            "这是公证处和登记单位交换的文件，不是名单。请把它放到收件箱。",
            "This is a file that notary and registrar exchange, not a list. Add it to the inbox.",
        ));
    }
    // Running jobs read the list, too.
    desk.jobs.ensure_idle(&job_key(id))?;
    desk.jobs.ensure_idle(&export_job_key(id))?;
    let lottery = Proven::read(&*desk.session().await?, id).await?;
    let tiers = &lottery.rules()?.tiers;
    desk.jobs.clear_outcome(&job_key(id));
    let (files, next) = match step {
        ListStep::Upload | ListStep::Columns | ListStep::Confirm => (files, JobKind::Check),
        ListStep::UploadCompared | ListStep::Compare => (files.compared(), JobKind::Compare),
    };
    let mut list = List::read(&files).unwrap_or_default();
    match step {
        ListStep::Upload => {
            List::replace(&files, upload.ok_or_else(DeskError::no_file)?, tiers.len())?;
            Ok(None)
        }
        ListStep::UploadCompared => {
            let receipts = form.file("receipts")?;
            files.create()?;
            List::replace(&files, upload.ok_or_else(DeskError::no_file)?, tiers.len())?;
            files.move_in(receipts, OPEN_RECEIPTS)?;
            Ok(None)
        }
        ListStep::Confirm => {
            list.confirmed.append(&mut list.doubtful);
            list.write(&files)?;
            Ok(Some(next))
        }
        ListStep::Columns | ListStep::Compare => {
            let is_unclear = list.choose(&files, form, tiers);
            list.write(&files)?;
            Ok(Some(next).filter(|_| !is_unclear))
        }
    }
}

/// Records the entry of a step.
async fn record(desk: &Arc<Desk>, id: Hash, step: EntryStep, form: Form) -> Result<(), DeskError> {
    let connection = desk.connection()?;
    let (ours, passphrases) = (desk.clone(), form.passphrases());
    let job = match step {
        EntryStep::Dice => {
            let digits = Digits {
                digits: digits(form.text("digits"))?,
                callers: numbers(form.text("callers"))?,
            };
            let recording = documents::save(&desk.folder, form.file("document")?)?.path;
            let title = Both::of("正在记录数字", "Recording the digits");
            desk.jobs.start(&job_key(&id), title, async move |_| {
                let session = connect(&connection).await?;
                let notary = Proven::read(&session, &id).await?.rules()?.notary.clone();
                let roles = roles(&ours, &session).await?;
                let notary = roles.office(&notary)?.key.signer(&passphrases)?;
                record_dice(&session, &id, &notary, &digits, &recording).await?;
                Ok(Both::of("数字已记入账本。", "The digits are recorded."))
            })?
        }
        EntryStep::Hear => {
            let winner = winner(&form)?;
            let reasons = documents::save(&desk.folder, form.file("document")?)?.path;
            let title = Both::of("正在记录异议", "Recording the objection");
            desk.jobs.start(&job_key(&id), title, async move |_| {
                let session = connect(&connection).await?;
                let notary = Proven::read(&session, &id).await?.rules()?.notary.clone();
                let roles = roles(&ours, &session).await?;
                let notary = roles.office(&notary)?.key.signer(&passphrases)?;
                objections::object(&session, &id, &notary, &[winner], &reasons).await?;
                Ok(Both::of(
                    "异议已记入账本，申辩期开始。请通知这一户。",
                    "The objection is recorded, and the hearing has begun. Tell the winner.",
                ))
            })?
        }
        EntryStep::Contribute => {
            let title = Both::of("正在提供随机数", "Contributing to the seed");
            desk.jobs.start(&job_key(&id), title, async move |_| {
                let session = connect(&connection).await?;
                let lottery = Proven::read(&session, &id).await?;
                let roles = roles(&ours, &session).await?;
                let named = roles.contributes(&lottery.rules()?.contributors);
                let (key, _) = named.ok_or_else(|| no_key(Purpose::Seed))?;
                let seed = key.seed(&passphrases)?;
                let author = roles.any().ok_or_else(|| no_key(Purpose::Author))?;
                let author = author.key.signer(&passphrases)?;
                contribute(&session, &id, &seed, &author).await?;
                Ok(Both::of("已参与。", "Your office has contributed."))
            })?
        }
    };
    job.wait_briefly().await;
    Ok(())
}

async fn roles(desk: &Desk, session: &Session) -> Result<Roles, DeskError> {
    let own_keys = desk.keys();
    let authors = keys::authors(session, &own_keys).await?;
    Ok(Roles::new(own_keys, authors))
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
