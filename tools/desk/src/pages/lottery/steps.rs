//! Takes a step of a lottery, as a form of its page asks for it.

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
use cairn_proto::v1::{self, EntryKind, Visibility};

use super::files::{Files, OPEN_RECEIPTS};
use super::jobs::{self, JobKind, export_job_key, job_key};
use super::list::List;
use super::roles::Roles;
use crate::desk::{Desk, Reply, parse_id};
use crate::error::DeskError;
use crate::store::documents;
use crate::store::draft_store::{self, StoredDraft};
use crate::store::folder::file_name;
use crate::store::keys::{self, no_key};
use crate::ui::form::Form;
use crate::ui::widgets::Tab;

/// Takes a step, and leads to the page that shows what came of it.
pub async fn handle_step(
    State(desk): State<Arc<Desk>>,
    Path((name, step)): Path<(String, String)>,
    parts: Multipart,
) -> Response {
    let reply = async {
        let id = parse_id(&name)?;
        let form = Form::read(&desk.folder, parts).await?;
        let draft = match step.as_str() {
            "freeze" | "correct" | "choose" => Some(draft(&desk, &id, &step, &form).await?),
            "stop" => {
                desk.jobs.stop(&job_key(&id));
                None
            }
            "dice" | "contribute" => {
                single(&desk, id, &step, form).await?;
                None
            }
            _ => {
                let step = prepare_job(&desk, &id, &step, &form).await?;
                if let Some(step) = step {
                    let job = jobs::start(&desk, id, step, form.passphrases())?;
                    job.wait_briefly().await;
                }
                None
            }
        };
        Ok(Reply::Redirect(match draft {
            Some(draft) => format!("/draft/{draft}"),
            None => format!("/lottery/{id}"),
        }))
    };
    desk.respond(Tab::Lotteries, reply).await
}

/// Steps that read only files. Returns the long step that follows.
async fn prepare_job(
    desk: &Arc<Desk>,
    id: &Hash,
    step: &str,
    form: &Form,
) -> Result<Option<JobKind>, DeskError> {
    let files = Files::of(desk, id)?;
    let compared = files.compared();
    Ok(Some(match step {
        "list" if tag_files::announced(&form.file("list")?.path).is_some() => {
            return Err(DeskError::message(
                "这是公证处和登记单位交换的文件，不是名单。请把它放到收件箱。",
                "This is a file that notary and registrar exchange, not a list. Add it to the inbox.",
            ));
        }
        "list" | "compared" | "columns" | "compare" | "confirm" => {
            // Steps that run read the list, too.
            desk.jobs.ensure_idle(&job_key(id))?;
            desk.jobs.ensure_idle(&export_job_key(id))?;
            let lottery = Proven::read(&*desk.session().await?, id).await?;
            let tiers = &lottery.rules()?.tiers;
            desk.jobs.clear_outcome(&job_key(id));
            return update_list(&files, &compared, step, form, tiers);
        }
        "tags" => JobKind::Tags,
        "blind" => JobKind::Blind,
        "register" => JobKind::Register,
        "receipts" => JobKind::Receipts,
        "public-list" => JobKind::PublicList(form.all("omit").to_vec()),
        "draw" => JobKind::Draw,
        "publish" => JobKind::Publish,
        "certify" => JobKind::Certify(documents::save(&desk.folder, form.file("document")?)?),
        "winners" => JobKind::Winners,
        "report" => JobKind::Report,
        _ => return Err(DeskError::unknown_step()),
    }))
}

/// Chooses a list and its columns. Returns the step that reads it, if enough is known about it.
fn update_list(
    files: &Files,
    compared: &Files,
    step: &str,
    form: &Form,
    tiers: &[v1::Tier],
) -> Result<Option<JobKind>, DeskError> {
    let (files, next) = match step {
        "compared" | "compare" => (compared, JobKind::Compare),
        _ => (files, JobKind::Check),
    };
    let mut list = List::read(files).unwrap_or_default();
    match step {
        "list" => {
            List::replace(files, form.file("list")?, tiers.len())?;
            return Ok(None);
        }
        "compared" => {
            let receipts = form.file("receipts")?;
            files.create()?;
            List::replace(files, form.file("list")?, tiers.len())?;
            files.move_in(receipts, OPEN_RECEIPTS)?;
            return Ok(None);
        }
        "confirm" => list.confirmed.append(&mut list.doubtful),
        _ => {
            let is_unclear = list.choose(files, form, tiers);
            list.write(files)?;
            return Ok(Some(next).filter(|_| !is_unclear));
        }
    }
    list.write(files)?;
    Ok(Some(next))
}

/// Steps that need a second signature. Returns the draft's id.
async fn draft(desk: &Desk, id: &Hash, step: &str, form: &Form) -> Result<Hash, DeskError> {
    let session = connect(&desk.connection()?).await?;
    let lottery = Proven::read(&session, id).await?;
    let rules = lottery.rules()?;
    let own = keys::authors(&session, &desk.keys()).await?;
    let roles = Roles::new(desk.keys(), own);
    let author = match step {
        "freeze" => roles.office(&rules.registrar)?,
        _ => roles.office(&rules.notary)?,
    };
    let signer = author.key.signer(&form.passphrases())?;
    let out = draft_store::new_draft_path(&desk.folder);
    let document =
        || -> Result<_, DeskError> { Ok(documents::save(&desk.folder, form.file("document")?)?) };
    let (msg, mut note) = (desk.messages(), None);
    let name = match step {
        "freeze" => {
            let (_, freeze) = freeze::proposal(&session, id).await?;
            let (kind, body) = (EntryKind::RosterFreeze, canonical::encode(&freeze));
            let entry = entries::compose(&session, kind, Visibility::Public, body, &signer).await?;
            session.check(&entry).await?;
            drafts::write_new(&out, &entry)?;
            msg.lock_list()
        }
        "correct" => {
            let what = Correction {
                lottery_id: *id,
                rows: numbers(form.text("remove"))?,
                document: document()?,
            };
            correct::propose(&session, &signer, &what, &out).await?;
            msg.correct_list()
        }
        _ => {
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
        let mut item = StoredDraft::read(&desk.folder, &draft)?;
        item.meta.note = (note.zh, note.en);
        item.write(&desk.folder)?;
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

/// Steps that one office takes alone.
async fn single(desk: &Arc<Desk>, id: Hash, step: &str, form: Form) -> Result<(), DeskError> {
    let connection = desk.connection()?;
    let (ours, passphrases) = (desk.clone(), form.passphrases());
    let job = match step {
        "dice" => {
            let digits = Digits {
                digits: digits(form.text("digits"))?,
                callers: numbers(form.text("callers"))?,
            };
            let recording = documents::save(&desk.folder, form.file("document")?)?;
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
        _ => {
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
