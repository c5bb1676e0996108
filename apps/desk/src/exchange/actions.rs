//! The button that takes a draft one step further, wherever the draft is shown, and the job that records it.

use cairn_client::language::Bilingual;
use cairn_client::single;
use cairn_ledger::hash::Hash;
use cairn_office::inbox::is_renewable;
use maud::{Markup, html};

use super::status::{DraftStatus, OpenDraft};
use crate::desk::Desk;
use crate::error::DeskError;
use crate::store::draft_store::StoredDraft;
use crate::ui::messages::Messages;
use crate::ui::widgets::{self, passphrase, untrusted};

/// What the office can do about a draft with one click. The forms lead to the page `back`. `confirmation` has
/// fields that a signature needs.
pub fn draft_actions(
    msg: Messages,
    draft: &OpenDraft,
    back: &str,
    confirmation: &Markup,
) -> Markup {
    let form = |action: &str, body: Markup| {
        let address = format!("/draft/{}/{action}", draft.id);
        widgets::form(
            &address,
            &html! { input type="hidden" name="back" value=(back); (body) },
        )
    };
    let is_shared = draft.meta.is_shared && draft.own_key.is_some();
    let remove = match is_shared && !draft.status.is_final() {
        true => form("remove", html! { button.second { (msg.withdraw_draft()) } }),
        false => form("remove", html! { button.second { (msg.remove_draft()) } }),
    };
    html! {
        @if draft.can_be_edited() {
            (form("edit", html! { button.second[draft.can_be_signed()] { (msg.edit_draft()) } }))
        }
        @match (&draft.status, &draft.own_key) {
            (DraftStatus::AwaitsUs(author, others), _) => {
                (form("sign", html! {
                    input type="hidden" name="key" value=(hex::encode(&author.key.public));
                    (confirmation)
                    (passphrase(msg, &[&author.key]))
                    button { @if others.is_empty() { (msg.sign_and_submit()) } @else { (msg.sign()) } }
                }))
            }
            (DraftStatus::Complete, _) => { (form("submit", html! { button { (msg.submit()) } })) }
            (DraftStatus::Refused, _) => { (form("reconsider", html! { button.second { (msg.reconsider()) } })) }
            (DraftStatus::Withdrawn, Some(_)) => { (form("reconsider", html! { button.second { (msg.send_draft_again()) } })) }
            (DraftStatus::Expired, Some(key)) if draft.meta.renewed_as.is_empty() => {
                @if is_renewable(draft.kind) {
                    (form("renew", html! { (passphrase(msg, &[key])) button { (msg.renew_draft()) } }))
                } @else {
                    p.actions { a.button href="/codes" { (msg.renew_on_codes_page()) } }
                }
                (remove)
            }
            (DraftStatus::Recorded(_), _) => {}
            // A draft that the office has signed for another one is not its own to withdraw.
            (DraftStatus::AwaitsOthers(_) | DraftStatus::RefusedBy(_), None) if draft.meta.is_shared => {}
            _ => { (remove) }
        }
    }
}

/// Whether a draft that awaits others has reached them, or has to be sent as a file.
pub fn delivery(msg: Messages, draft: &OpenDraft) -> Markup {
    let not_sent = draft.meta.not_sent.as_ref();
    match draft.meta.is_shared && not_sent.is_none() {
        true => widgets::fact("delivery", "sent", &html! { (msg.draft_is_delivered()) }),
        false => html! {
            (widgets::fact("delivery", "file", &html! { strong { (msg.draft_is_not_delivered()) } }))
            @if let Some((zh, en)) = not_sent { " " (untrusted(msg.pick(zh, en))) }
        },
    }
}

/// Records a draft that has all signatures, and waits a moment for the result.
pub async fn submit(desk: &Desk, item: &StoredDraft) -> Result<(), DeskError> {
    let connector = desk.connector()?;
    let entry = item.entry.clone();
    let title = Bilingual::new("正在记入账本", "Recording the entry");
    let job = desk.jobs.start(&job_key(&item.id), title, async move |_| {
        let session = connector.connect().await?.at_any_age();
        let entry = single::look_up(&session, entry).await?;
        single::record(&session, &entry).await?;
        // The page says it.
        Ok(Bilingual::new("", ""))
    })?;
    job.wait_briefly().await;
    Ok(())
}

/// The key of the job that records a draft.
pub fn job_key(id: &Hash) -> String {
    format!("draft/{id}")
}
