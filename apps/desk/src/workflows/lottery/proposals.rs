//! What the desk checks and prepares before it drafts choices or a void.

use cairn_audit::lottery::state::Proven;
use cairn_client::session::Session;
use cairn_client::submit::reject_reason;
use cairn_client::text::timestamp;
use cairn_client::{drafts, terms};
use cairn_ledger::apps::lottery::rows::number_of;
use cairn_ledger::entry::Signer;
use cairn_ledger::hash::Hash;
use cairn_office::lottery::files::choices_file::Choice;
use cairn_office::lottery::{choose, close, void};
use cairn_proto::v1::{self, EntryKind, RejectReason};

use crate::desk::Desk;
use crate::error::DeskError;
use crate::exchange;
use crate::store::documents::{self, Document};
use crate::store::draft_store;
use crate::store::folder::{self, Upload};

/// The next entry for these choices, and the number of choices that do not fit into it.
///
/// Fails if a winner in it has an open draft, or if one click would replace a flat:
/// both happen when a second tab still shows the turn.
pub async fn choices(
    desk: &Desk,
    session: &Session,
    lottery: &Proven,
    choices: &[Choice],
    document: Hash,
    is_one_click: bool,
) -> Result<(v1::UnitChoices, usize), DeskError> {
    let (kind, state) = (EntryKind::UnitChoices, &lottery.state);
    let (body, left) = choose::proposal(session, lottery, choices, document).await?;
    exchange::refresh(desk, session).await;
    for draft in exchange::open_drafts(desk, session, &lottery.id).await? {
        if draft.kind != kind || !draft.is_pending() {
            continue;
        }
        let earlier: v1::UnitChoices = drafts::body_of(&draft.entry, kind)?;
        let is_drafted = |serial: &u64| earlier.choices.iter().any(|it| it.serial == *serial);
        if let Some(serial) = body.choices.iter().map(|it| it.serial).find(is_drafted) {
            let number = number_of(state, serial);
            return Err(DeskError::message(
                format!(
                    "{number} 号已经有一份草稿在等签名，没有再起草。要改的话，请先撤回那一份。"
                ),
                format!(
                    "A draft for number {number} waits for its signature, so no other was made. To change it, withdraw that one first."
                ),
            ));
        }
    }
    for choice in body.choices.iter().filter(|_| is_one_click) {
        let unit = lottery.place(session, choice.serial).await?.unit;
        if !unit.is_empty() {
            let number = number_of(state, choice.serial);
            return Err(DeskError::message(
                format!(
                    "{number} 号已经选定 {unit}，没有再起草。记错了的，请到“全部选房情况”更换。"
                ),
                format!(
                    "Number {number} has chosen {unit} already, so nothing was drafted. If that is wrong, replace it under \"All turns and choices\"."
                ),
            ));
        }
    }
    Ok((body, left))
}

/// An idle ledger shows a missed close only after more blocks, and rejects its void until then. This makes them.
pub async fn show_missed_close(
    session: &Session,
    lottery: &Proven,
    void: &v1::SignedEntry,
    member: &dyn Signer,
) -> Result<(), DeskError> {
    let is_pending = session.check(void).await.is_err_and(|failure| {
        failure.refused_for() == Some(reject_reason(RejectReason::VoidRoundPending))
    });
    if is_pending && void::shown_from_ms(session, lottery)?.is_some() {
        // It fails, because the close was missed.
        let _ = close::close(session, &lottery.id, member, &()).await;
    }
    Ok(())
}

/// Writes and keeps the minutes of one choice, because the ledger wants a document for each.
pub fn minutes(
    desk: &Desk,
    lottery: &Proven,
    notary: &str,
    choice: &Choice,
    at_ms: u64,
) -> Result<Document, DeskError> {
    let (msg, number) = (desk.messages(), choice.row.value());
    let result = terms::choice(choice.result).in_language(msg.0);
    let lines = [
        msg.minutes_of_choice(),
        format!("{} ({})", lottery.rules()?.title, lottery.id),
        format!("{} {result} {}", msg.number(number), choice.unit),
        format!("{notary} {}\n", timestamp(at_ms)),
    ];
    let file = Upload::new(
        format!("{}-{number}.txt", msg.minutes_of_choice()),
        draft_store::new_draft_path(&desk.folder).with_extension("txt"),
    );
    folder::write(&file.path, lines.join("\n").as_bytes())?;
    Ok(documents::save(&desk.folder, &file)?)
}
