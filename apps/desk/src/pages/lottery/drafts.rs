//! The steps of a lottery that end with a draft for a second office.

use cairn_admin::entries;
use cairn_audit::lottery::state::Proven;
use cairn_client::evidence;
use cairn_client::language::Bilingual;
use cairn_client::session::Session;
use cairn_client::text::count;
use cairn_ledger::encoding::canonical;
use cairn_ledger::hash::Hash;
use cairn_office::lottery::files::choices_file::{self, Choice};
use cairn_office::lottery::void::{self, Void};
use cairn_office::lottery::{correct, freeze};
use cairn_proto::v1::{self, ChoiceResult, EntryKind, RulingDecision};

use super::typed::{self, numbers};
use crate::desk::{Desk, parse_id};
use crate::error::{AtField as _, DeskError};
use crate::pages::review::{self, Proposal};
use crate::store::documents::{self};
use crate::store::draft_store;
use crate::store::folder::file_name;
use crate::ui::form::{Form, ListField};
use crate::workflows::lottery::lock;
use crate::workflows::lottery::proposals::{self, minutes, show_missed_close};
use crate::workflows::lottery::roles::Roles;

/// The field of the form with the buttons of the day of choice.
pub const AT_TURN: &str = "at-turn";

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

/// The entry of a step, before it is signed.
struct Unsigned {
    kind: EntryKind,
    body: bytes::Bytes,
    /// The document that it refers to.
    document: Option<Hash>,
    /// What its file is called.
    name: String,
    /// Whether its page has the review above its button.
    is_one_click: bool,
    /// What the office should know about its draft.
    note: Option<Bilingual>,
}

impl Unsigned {
    fn of(kind: EntryKind, body: bytes::Bytes, document: Option<Hash>, name: String) -> Unsigned {
        Unsigned {
            kind,
            body,
            document,
            name,
            is_one_click: false,
            note: None,
        }
    }
}

/// Drafts the entry of a step after its review, and sends it to those who have to sign it.
pub async fn draft(desk: &Desk, id: &Hash, step: DraftStep, form: &Form) -> Result<(), DeskError> {
    let _drafting = desk.drafting.lock().await;
    let session = desk.connect().await?;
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
    let Unsigned {
        kind,
        body,
        document,
        name,
        is_one_click,
        note,
    } = unsigned(desk, &session, &lottery, step, form, &author.name).await?;
    let passphrases = match is_one_click {
        true => review::passphrases_on_page(form),
        false => {
            review::confirmed(
                desk,
                &session,
                form,
                Proposal::new(kind, body.clone(), author),
            )
            .await?
        }
    };
    let signer = author.key.signer(&passphrases)?;
    let entry = entries::propose(&session, kind, body, &signer).await?;
    if step == DraftStep::Void {
        show_missed_close(&session, &lottery, &entry, &*signer).await?;
    }
    match document {
        Some(document) => evidence::before_hash(&session, &entry, &document, &signer).await?,
        None => drop(session.check(&entry).await?),
    }
    let name = format!("{name}-{}.draft", file_name(&rules.title));
    let draft = review::send_draft(desk, &session, form, entry, &name, &*signer).await?;
    if let Some(note) = note {
        draft_store::update_meta(&desk.folder, &draft, |meta| meta.note = (note.zh, note.en))?;
    }
    Ok(())
}

/// What a form would sign for the office with this name.
async fn unsigned(
    desk: &Desk,
    session: &Session,
    lottery: &Proven,
    step: DraftStep,
    form: &Form,
    office: &str,
) -> Result<Unsigned, DeskError> {
    let (msg, id) = (desk.messages(), &lottery.id);
    let attached = form.files("document").first();
    let attached = attached
        .map(|file| documents::save(&desk.folder, file))
        .transpose()
        .at("document")?;
    let required = || {
        attached
            .as_ref()
            .map(|it| it.hash)
            .ok_or_else(|| DeskError::no_file().at("document"))
    };
    Ok(match step {
        DraftStep::Freeze => {
            lock::expect_no_pending_list(desk, id)?;
            let body = canonical::encode(&freeze::proposal(session, id).await?.1);
            Unsigned {
                is_one_click: true,
                ..Unsigned::of(EntryKind::RosterFreeze, body, None, msg.lock_list())
            }
        }
        DraftStep::Correct => {
            let rows = numbers(form.text("remove")).at("remove")?;
            let document = required()?;
            let body =
                canonical::encode(&correct::proposal(lottery, &rows, document).at("remove")?);
            Unsigned::of(
                EntryKind::RosterCorrection,
                body,
                Some(document),
                msg.correct_list(),
            )
        }
        DraftStep::Rule => {
            let (decision, name) = match form.text("decision") {
                "upheld" => (RulingDecision::Upheld, msg.upholds()),
                "dismissed" => (RulingDecision::Dismissed, msg.dismisses()),
                _ => return Err(DeskError::unknown_step()),
            };
            let body = canonical::encode(&v1::Ruling {
                lottery_id: id.to_bytes(),
                attempt: lottery.state.attempt,
                objection: parse_id(form.text("objection"))?.to_bytes(),
                decision: decision.into(),
                document_hash: required()?.to_bytes(),
            });
            Unsigned::of(EntryKind::Ruling, body, Some(required()?), name)
        }
        DraftStep::Void => {
            let what = Void {
                lottery_id: *id,
                reason: form.text("reason").to_owned(),
                document: attached.as_ref().map(|it| it.path.clone()),
                absent: form.all("absent").to_vec(),
                too_few_contributors: form.is_set("too-few"),
            };
            let (_, void) = void::proposal(session, &what).await?;
            let document = Hash::from_slice(&void.evidence_hash);
            Unsigned::of(
                EntryKind::LotteryVoid,
                canonical::encode(&void),
                document,
                msg.step_void(),
            )
        }
        DraftStep::Choose => {
            let field = ListField::Choices.name();
            let read = choices_file::read(&form.file(field)?.as_decided(), None).at(field)?;
            choices(desk, session, lottery, &read, required()?, false)
                .await
                .at(field)?
        }
        DraftStep::Choice => {
            let choice = typed::choice(form)?;
            let is_one_click = form.is_set(AT_TURN) && choice.result != ChoiceResult::Renounced;
            let document = match &attached {
                Some(document) => document.hash,
                None if is_one_click => minutes(desk, lottery, office, &choice, form.at_ms)?.hash,
                None => {
                    return Err(DeskError::message(
                        "这一步不能撤销，须附上签字的文件。",
                        "This step cannot be undone, and needs the signed paper. Attach it.",
                    )
                    .at("document"));
                }
            };
            choices(desk, session, lottery, &[choice], document, is_one_click).await?
        }
    })
}

/// The next entry for these choices.
async fn choices(
    desk: &Desk,
    session: &Session,
    lottery: &Proven,
    choices: &[Choice],
    document: Hash,
    is_one_click: bool,
) -> Result<Unsigned, DeskError> {
    let (body, left) =
        proposals::choices(desk, session, lottery, choices, document, is_one_click).await?;
    let name = desk.messages().step_choices();
    Ok(Unsigned {
        is_one_click,
        note: choices_note(left),
        ..Unsigned::of(
            EntryKind::UnitChoices,
            canonical::encode(&body),
            Some(document),
            name,
        )
    })
}

/// What the notary should know about a draft of choices.
fn choices_note(left: usize) -> Option<Bilingual> {
    (left > 0).then(|| {
        let left = count(left as u64);
        Bilingual::new(
            format!("一份草稿放不下全部选择，还有 {left} 位。这份记入账本后，再用同一份表格起草。"),
            format!(
                "One draft has no room for all choices: {left} are left. Draft them with the same list once this one is recorded."
            ),
        )
    })
}
