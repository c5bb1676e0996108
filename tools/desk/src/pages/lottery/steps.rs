//! Takes a step of a lottery, as a form of its page asks for it.

use std::str::FromStr;
use std::sync::Arc;

use axum::extract::{Multipart, Path, State};
use axum::response::Response;
use cairn_client::drafts;
use cairn_client::session::{Session, connect};
use cairn_client::text::count;
use cairn_keys::Purpose;
use cairn_ledger::canonical;
use cairn_ledger::hash::Hash;
use cairn_ledger::lottery::rows::RowName;
use cairn_office::entries;
use cairn_office::language::Both;
use cairn_office::lottery::choose::{self, Choosing, Drafted};
use cairn_office::lottery::contribute::contribute;
use cairn_office::lottery::correct::{self, Correction};
use cairn_office::lottery::dice::{Digits, record_dice};
use cairn_office::lottery::state::Proven;
use cairn_office::lottery::{choices_file, freeze, tag_files};
use cairn_proto::v1::EntryKind;

use super::files::{Files, OPEN_RECEIPTS};
use super::jobs::{self, JobKind, export_job_key, job_key};
use super::list::List;
use super::public_list::Choice;
use super::roles::Roles;
use crate::desk::{Desk, Reply, parse_id};
use crate::error::DeskError;
use crate::store::folder::file_name;
use crate::store::keys::{self, no_key};
use crate::store::{documents, draft_store};
use crate::ui::form::Form;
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

/// Steps that need a second office's signature, and so end with a draft.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum DraftStep {
    Freeze,
    Correct,
    Choose,
}

/// Steps in which one office records one entry.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum EntryStep {
    Dice,
    Contribute,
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
    parts: Multipart,
) -> Response {
    let reply = async {
        let id = parse_id(&name)?;
        let form = Form::read(&desk.folder, parts).await?;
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
        Ok(Reply::Redirect(format!("/lottery/{id}")))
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
        JobStep::Draw => JobKind::Draw,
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
    if step == ListStep::Upload && tag_files::announced(&form.file("list")?.path).is_some() {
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
            List::replace(&files, form.file("list")?, tiers.len())?;
            Ok(None)
        }
        ListStep::UploadCompared => {
            let receipts = form.file("receipts")?;
            files.create()?;
            List::replace(&files, form.file("list")?, tiers.len())?;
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

/// Drafts the entry of a step. Returns the draft's id.
async fn draft(desk: &Desk, id: &Hash, step: DraftStep, form: &Form) -> Result<Hash, DeskError> {
    let session = connect(&desk.connection()?).await?;
    let lottery = Proven::read(&session, id).await?;
    let rules = lottery.rules()?;
    let own = keys::authors(&session, &desk.keys()).await?;
    let roles = Roles::new(desk.keys(), own);
    let author = match step {
        DraftStep::Freeze => roles.office(&rules.registrar)?,
        DraftStep::Correct | DraftStep::Choose => roles.office(&rules.notary)?,
    };
    let signer = author.key.signer(&form.passphrases())?;
    let out = draft_store::new_draft_path(&desk.folder);
    let document = || -> Result<_, DeskError> {
        Ok(documents::save(&desk.folder, form.file("document")?)?.path)
    };
    let (msg, mut note) = (desk.messages(), None);
    let name = match step {
        DraftStep::Freeze => {
            let (_, freeze) = freeze::proposal(&session, id).await?;
            let (kind, body) = (EntryKind::RosterFreeze, canonical::encode(&freeze));
            let entry = entries::propose(&session, kind, body, &signer).await?;
            session.check(&entry).await?;
            drafts::write_new(&out, &entry)?;
            msg.lock_list()
        }
        DraftStep::Correct => {
            let what = Correction {
                lottery_id: *id,
                rows: numbers(form.text("remove"))?,
                document: document()?,
            };
            correct::propose(&session, &signer, &what, &out).await?;
            msg.correct_list()
        }
        DraftStep::Choose => {
            let choices = choices_file::read(&form.file("choices")?.path, None, None)?;
            let what = Choosing {
                lottery_id: *id,
                choices,
                document: document()?,
            };
            let drafted = choose::propose(&session, &signer, &what, &out, &()).await?;
            note = choices_note(&drafted);
            msg.step_choices()
        }
    };
    let name = format!("{name}-{}.draft", file_name(&rules.title));
    let draft = draft_store::add(&desk.folder, &session.chain.id, &out, &name)?;
    if let Some(note) = note {
        draft_store::update_meta(&desk.folder, &draft, |meta| meta.note = (note.zh, note.en))?;
    }
    Ok(draft)
}

/// What the notary should know about a draft of choices.
fn choices_note(drafted: &Drafted) -> Option<Both> {
    let (mut zh, mut en) = (Vec::new(), Vec::new());
    if drafted.left > 0 {
        let left = count(drafted.left as u64);
        zh.push(format!(
            "一份草稿放不下全部选择，还有 {left} 位。这份记入账本后，再用同一份表格起草。"
        ));
        en.push(format!(
            "One draft has no room for all choices: {left} are left. Draft them with the same list once this one is recorded."
        ));
    }
    if !drafted.replaced.is_empty() {
        let units = drafted.replaced.join(", ");
        zh.push(format!("更正了已记录的房源：{units}。"));
        en.push(format!("It corrects units that are recorded: {units}."));
    }
    Some(Both::of(zh.concat(), en.join(" "))).filter(|note| !note.en.is_empty())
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

/// Numbers of applicants, however they are separated.
fn numbers(typed: &str) -> Result<Vec<RowName>, DeskError> {
    let parts = typed.split([',', '，', '、', ' ', ';', '；', '\n', '\t']);
    let parts = parts.filter(|part| !part.trim().is_empty());
    parts
        .map(|part| {
            let number = part.trim().parse().map(RowName::Number);
            number.map_err(|_| {
                DeskError::message(
                    format!("“{part}”不是编号。请用逗号分开编号，例如 18, 44。"),
                    format!(
                        "\"{part}\" is not a number. Separate numbers with commas, such as 18, 44."
                    ),
                )
            })
        })
        .collect()
}

/// Digits, with or without separators.
fn digits(typed: &str) -> Result<Vec<u8>, DeskError> {
    let typed = typed
        .chars()
        .filter(|c| !c.is_whitespace() && !",，、;；".contains(*c));
    let digits = typed.map(|c| c.to_digit(10).and_then(|digit| u8::try_from(digit).ok()));
    let digits: Option<Vec<u8>> = digits.collect();
    digits
        .ok_or_else(|| DeskError::message("数字只能是 0 到 9。", "Enter digits from 0 to 9 only."))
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

    #[test]
    fn numbers_are_read_as_people_separate_them() {
        let read = |typed| numbers(typed).unwrap().into_iter().map(RowName::value);
        for typed in ["18,44", "18，44", " 18 、44 ", "18\n44"] {
            assert_eq!(read(typed).collect::<Vec<u64>>(), [18, 44], "{typed:?}");
        }
        assert!(numbers("").unwrap().is_empty());
        assert!(numbers("18, x").is_err());
        assert_eq!(digits("3 1,4，0").unwrap(), [3, 1, 4, 0]);
        assert!(digits("3x").is_err());
    }
}
