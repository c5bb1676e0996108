//! The steps of a lottery that end with a draft for a second office.

use cairn_client::drafts;
use cairn_client::session::connect;
use cairn_client::text::count;
use cairn_ledger::canonical;
use cairn_ledger::hash::Hash;
use cairn_office::entries;
use cairn_office::language::Both;
use cairn_office::lottery::choose::{self, Choosing, Drafted};
use cairn_office::lottery::correct::{self, Correction};
use cairn_office::lottery::ruling::{self, Ruling};
use cairn_office::lottery::state::Proven;
use cairn_office::lottery::{choices_file, freeze};
use cairn_proto::v1::{EntryKind, RulingDecision};

use super::list::in_its_encoding;
use super::roles::Roles;
use super::typed::{self, numbers};
use crate::desk::{Desk, parse_id};
use crate::error::DeskError;
use crate::store::folder::file_name;
use crate::store::{documents, draft_store, keys};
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
    /// The ruling that ends a hearing, and leaves the prize with the winner.
    Dismiss,
}

/// Drafts the entry of a step. Returns the draft's id.
pub async fn draft(
    desk: &Desk,
    id: &Hash,
    step: DraftStep,
    form: &Form,
) -> Result<Hash, DeskError> {
    let session = connect(&desk.connection()?).await?;
    let lottery = Proven::read(&session, id).await?;
    let rules = lottery.rules()?;
    let own = keys::authors(&session, &desk.keys()).await?;
    let roles = Roles::new(desk.keys(), own);
    let author = match step {
        DraftStep::Freeze => roles.office(&rules.registrar)?,
        DraftStep::Correct | DraftStep::Choose | DraftStep::Choice | DraftStep::Dismiss => {
            roles.office(&rules.notary)?
        }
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
        DraftStep::Dismiss => {
            let what = Ruling {
                lottery_id: *id,
                objection: parse_id(form.text("objection"))?,
                decision: RulingDecision::Dismissed,
                document: document()?,
            };
            ruling::propose(&session, &signer, &what, &out).await?;
            msg.dismisses()
        }
        DraftStep::Choose | DraftStep::Choice => {
            let choices = match step {
                DraftStep::Choice => vec![typed::choice(form)?],
                _ => {
                    let sheet = form.list(ListField::Choices);
                    let sheet = sheet.ok_or_else(DeskError::no_file)?;
                    in_its_encoding(|encoding| {
                        choices_file::read(&sheet.as_decided(), encoding, None)
                    })?
                }
            };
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
