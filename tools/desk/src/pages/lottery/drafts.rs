//! The steps of a lottery that end with a draft for a second office.

use std::path::{Path, PathBuf};

use cairn_client::session::{Session, connect};
use cairn_client::submit::reject_reason;
use cairn_client::text::{count, timestamp};
use cairn_client::{drafts, system};
use cairn_ledger::canonical;
use cairn_ledger::entry::Signer;
use cairn_ledger::hash::Hash;
use cairn_office::language::Both;
use cairn_office::lottery::choices_file::{self, Choice};
use cairn_office::lottery::choose::{self, Choosing, Drafted};
use cairn_office::lottery::correct::{self, Correction};
use cairn_office::lottery::ruling::{self, Ruling};
use cairn_office::lottery::state::Proven;
use cairn_office::lottery::void::{self, Void};
use cairn_office::lottery::{close, freeze};
use cairn_office::table::Reading;
use cairn_office::{entries, evidence, terms};
use cairn_proto::v1::{EntryKind, RejectReason, RulingDecision};

use super::files::Files;
use super::list::{List, in_its_encoding};
use super::roles::Roles;
use super::typed::{self, numbers};
use crate::desk::{Desk, parse_id};
use crate::error::DeskError;
use crate::exchange;
use crate::store::folder::{self, Upload, file_name};
use crate::store::{documents, draft_store};
use crate::ui::form::{Form, ListField};

/// Steps that need a second office's signature, and so end with a draft.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DraftStep {
    /// The lock of the list.
    Freeze,
    /// A correction of the list.
    Correct,
    /// Choices from a sheet.
    Choose,
    /// One winner's choice, or a change of it.
    Choice,
    /// The ruling on an objection.
    Rule,
    /// The end of the attempt.
    Void,
}

/// Drafts the entry of a step, and sends it to those who have to sign it.
pub async fn draft(desk: &Desk, id: &Hash, step: DraftStep, form: &Form) -> Result<(), DeskError> {
    let session = connect(&desk.connection()?).await?;
    let lottery = Proven::read(&session, id).await?;
    let (rules, roles) = (lottery.rules()?, Roles::read(desk, &session).await?);
    let author = match step {
        DraftStep::Freeze => roles.office(&rules.registrar)?,
        DraftStep::Void => roles.member(&session, &lottery).ok_or_else(|| {
            DeskError::message(
                "只有成员机构能提出作废。",
                "Only members can propose a void.",
            )
        })?,
        _ => roles.office(&rules.notary)?,
    };
    let signer = author.key.signer(&form.passphrases())?;
    let out = draft_store::new_draft_path(&desk.folder);
    let document = || -> Result<_, DeskError> {
        Ok(documents::save(&desk.folder, form.file("document")?)?.path)
    };
    let optional = || {
        form.files("document")
            .first()
            .map(|_| document())
            .transpose()
    };
    let (msg, mut note) = (desk.messages(), None);
    let name = match step {
        DraftStep::Freeze => {
            expect_no_new_list(&Files::of(desk, id)?)?;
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
        DraftStep::Rule => {
            let (decision, name) = match form.text("decision") {
                "upheld" => (RulingDecision::Upheld, msg.upholds()),
                "dismissed" => (RulingDecision::Dismissed, msg.dismisses()),
                _ => return Err(DeskError::unknown_step()),
            };
            let what = Ruling {
                lottery_id: *id,
                objection: parse_id(form.text("objection"))?,
                decision,
                document: document()?,
            };
            ruling::propose(&session, &signer, &what, &out).await?;
            name
        }
        DraftStep::Void => {
            let what = Void {
                lottery_id: *id,
                reason: form.text("reason").to_owned(),
                document: optional()?,
                absent: form.all("absent").to_vec(),
            };
            note = propose_void(&session, &signer, &what, &out).await?;
            msg.step_void()
        }
        DraftStep::Choose | DraftStep::Choice => {
            let (choices, document) = match step {
                DraftStep::Choice => {
                    let choice = typed::choice(form)?;
                    let written = || minutes(desk, &lottery, &author.name, &choice);
                    let document = optional()?.map_or_else(written, Ok)?;
                    (vec![choice], document)
                }
                _ => {
                    let sheet = form.list(ListField::Choices);
                    let sheet = sheet.ok_or_else(DeskError::no_file)?.as_decided();
                    let read = |encoding| choices_file::read(&sheet, encoding, None);
                    (in_its_encoding(read)?, document()?)
                }
            };
            let what = Choosing {
                lottery_id: *id,
                choices,
                document,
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
    exchange::send(desk, &session, &*signer).await;
    Ok(())
}

/// Fails if the registrar has chosen a list that is not registered. The page offers no lock then, but it may have
/// been open for a while.
fn expect_no_new_list(files: &Files) -> Result<(), DeskError> {
    match List::read(files).is_some_and(|list| list.is_new) {
        false => Ok(()),
        true => Err(DeskError::message(
            "新选的名单还没有登记，现在锁定会漏掉其中的改动。请先登记。",
            "The list that you chose is not registered yet, and a lock would leave its changes out. Register it first.",
        )),
    }
}

/// Writes the draft of a void to `out`. Returns a warning, if it ends more than the attempt.
async fn propose_void(
    session: &Session,
    member: &dyn Signer,
    what: &Void,
    out: &Path,
) -> Result<Option<Both>, DeskError> {
    let (lottery, void) = void::proposal(session, what).await?;
    let body = canonical::encode(&void);
    let entry = entries::propose(session, EntryKind::LotteryVoid, body, member).await?;
    let is_pending = session.check(&entry).await.is_err_and(|failure| {
        failure.refused_for() == Some(reject_reason(RejectReason::VoidRoundPending))
    });
    if is_pending && void::shown_from_ms(session, &lottery)?.is_some() {
        // An idle ledger shows a missed close only after more blocks. This step makes them, and then fails.
        let _ = close::close(session, &what.lottery_id, member, &()).await;
    }
    if let Some(document) = &what.document {
        evidence::before(session, &entry, document, member).await?;
    }
    entries::write_draft(session, &entry, out).await?;
    Ok(void::warning(session, &lottery, &void).await?)
}

/// Writes and keeps the minutes of one choice, because the ledger wants a document for each.
fn minutes(
    desk: &Desk,
    lottery: &Proven,
    notary: &str,
    choice: &Choice,
) -> Result<PathBuf, DeskError> {
    let (msg, number) = (desk.messages(), choice.row.value());
    let result = terms::choice(choice.result).in_language(msg.0);
    let lines = [
        msg.minutes_of_choice(),
        format!("{} ({})", lottery.rules()?.title, lottery.id),
        format!("{} {result} {}", msg.number(number), choice.unit),
        format!("{notary} {}\n", timestamp(system::now_ms())),
    ];
    let file = Upload {
        name: format!("{}-{number}.txt", msg.minutes_of_choice()),
        path: draft_store::new_draft_path(&desk.folder).with_extension("txt"),
        reading: Reading::default(),
    };
    folder::write(&file.path, lines.join("\n").as_bytes())?;
    Ok(documents::save(&desk.folder, &file)?.path)
}

/// What the notary should know about a draft of choices.
fn choices_note(drafted: &Drafted) -> Option<Both> {
    let left = count(drafted.left as u64);
    (drafted.left > 0).then(|| {
        Both::of(
            format!("一份草稿放不下全部选择，还有 {left} 位。这份记入账本后，再用同一份表格起草。"),
            format!(
                "One draft has no room for all choices: {left} are left. Draft them with the same list once this one is recorded."
            ),
        )
    })
}
