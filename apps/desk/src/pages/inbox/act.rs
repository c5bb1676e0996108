//! What an office does with a draft: it signs, refuses, withdraws, edits, renews or submits it.

use std::sync::Arc;

use axum::extract::{Path, State};
use axum::response::Response;
use cairn_admin::approvals;
use cairn_client::session::Session;
use cairn_client::submit::is_checked;
use cairn_client::{clock, drafts};
use cairn_keys::Purpose;
use cairn_ledger::hash::Hash;
use cairn_proto::v1::EntryKind;

use super::description;
use crate::desk::{Desk, Reply, parse_id};
use crate::error::DeskError;
use crate::exchange::{self, DraftStatus, OpenDraft, credentials};
use crate::pages::review::{self, Review};
use crate::store::draft_store::{self, StoredDraft};
use crate::store::keys::{self, Passphrases};
use crate::ui::form::{Form, Sent};
use crate::ui::messages::Messages;
use crate::ui::widgets::Tab;
use crate::workflows::codes::tasks;
use crate::workflows::drafts::{read_unless_withdrawn, refuse, remove, renew, signer};
use crate::workflows::lottery::lock;

/// Takes an action, and leads to the page that the field `back` names, or else to the draft.
pub async fn handle(
    State(desk): State<Arc<Desk>>,
    Path((name, action)): Path<(String, String)>,
    sent: Sent,
) -> Response {
    let reply = async {
        let form = desk.form(sent).await?;
        let id = parse_id(&name)?;
        let session = desk.session().await?;
        let item = StoredDraft::read(&desk.folder, &id)?;
        let is_unsettled = desk.outbox.unsettled().iter().any(|kept| kept.id == id);
        if is_unsettled && matches!(action.as_str(), "remove" | "edit") {
            return Err(DeskError::Message(Messages::both(
                Messages::may_still_be_recorded,
            )));
        }
        if matches!(action.as_str(), "submit" | "reconsider" | "renew") {
            lock::expect_wanted(&desk, &item.entry)?;
        }
        let own_page = format!("/draft/{id}");
        let mut next = own_page.clone();
        match action.as_str() {
            "sign" => sign(&desk, &session, &id, &form).await?,
            "submit" => {
                let item = read_unless_withdrawn(&desk, &session, &id).await?;
                exchange::submit(&desk, &item).await?;
            }
            "refuse" => refuse(&desk, &session, item, form.text("reason")).await?,
            "read-replaced" => {
                review::read_replaced(&desk, &session, &item.entry, &passphrases(&form)).await?
            }
            "reconsider" => {
                let author = drafts::envelope(&item.entry)?.author;
                let is_own = desk.keys().with(Purpose::Author, &author).is_some();
                exchange::decide(&desk, &id, |meta| {
                    meta.refused.clear();
                    // Only the author can take a withdrawal back.
                    meta.is_withdrawn &= !is_own;
                })
                .await?
            }
            "edit" => {
                let page = edit(&desk, &session, item).await?;
                exchange::refresh(&desk, &session).await;
                return Ok(Reply::Redirect(page));
            }
            "renew" => {
                next = format!(
                    "/draft/{}",
                    renew(&desk, &session, &id, &passphrases(&form)).await?
                )
            }
            "remove" => {
                remove(&desk, &session, item).await?;
                "/".clone_into(&mut next);
            }
            _ => return Err(DeskError::unknown_step()),
        }
        exchange::refresh(&desk, &session).await;
        let back = form.text("back");
        let is_other_page = back.starts_with('/') && back != own_page;
        // With two slashes, it would be the address of another host.
        let is_local = !back.starts_with("//") && !back.contains('\\');
        Ok(Reply::Redirect(match is_other_page && is_local {
            true => back.to_owned(),
            false => next,
        }))
    };
    desk.respond(Tab::Inbox, reply).await
}

/// Lets a key with a passphrase or in a token delegate, so that the desk can fetch its messages.
pub async fn unlock(State(desk): State<Arc<Desk>>, sent: Sent) -> Response {
    let reply = async {
        let form = desk.form(sent).await?;
        let session = desk.session().await?;
        let public = hex::decode(form.text("key")).unwrap_or_default();
        let signer = signer(&desk, &public, &passphrases(&form))?;
        credentials::delegate(&desk, &session.chain.id, &*signer)?;
        Ok(Reply::Redirect("/".to_owned()))
    };
    desk.respond(Tab::Inbox, reply).await
}

/// The passphrases in a form of the inbox. A draft has its buttons only below its review, and a delegation is no entry.
fn passphrases(form: &Form) -> Passphrases {
    form.passphrases().reviewed()
}

/// Signs what the page has shown: the address has its id, which covers all of its content. Submits it, if
/// nobody else has to sign.
async fn sign(desk: &Desk, session: &Session, id: &Hash, form: &Form) -> Result<(), DeskError> {
    // The page may have been open for a while, so all that would take its button away is checked again.
    let mut item = read_unless_withdrawn(desk, session, id).await?;
    let own = keys::authors(session, &desk.keys()).await?;
    // By a second click, or by another office that could sign as well.
    if let DraftStatus::Recorded(_) = DraftStatus::of(desk, session, &own, &item).await? {
        return Ok(());
    }
    let explanation = Review::of(desk, session, &item.entry).await?.explanation;
    if let Some(why) = explanation.blocker {
        return Err(DeskError::message(&why, &why));
    }
    if explanation.has_differences && !form.is_set("despite") {
        return Err(DeskError::Message(Messages::both(
            Messages::rows_differ_hint,
        )));
    }
    if explanation.lacks_comparison && !form.is_set("uncompared") {
        return Err(DeskError::Message(Messages::both(
            Messages::rows_are_not_compared,
        )));
    }
    let signer = signer(
        desk,
        &hex::decode(form.text("key")).unwrap_or_default(),
        &passphrases(form),
    )?;
    clock::check_now(session).await?;
    let entry = approvals::add(
        Some(session),
        &session.chain.id,
        item.entry.clone(),
        &signer,
    )
    .await?;
    let awaited = match is_checked(&entry) {
        true => session.check(&entry).await?,
        false => Vec::new(),
    };
    description::keep(desk, session, id, &entry, None).await?;
    draft_store::merge(&desk.folder, entry.clone())?;
    // Without a delegation, the inbox asks for the key again.
    let _ = credentials::delegate(desk, &session.chain.id, &*signer);
    // What was checked is submitted, whatever else has arrived meanwhile.
    item.entry = entry;
    match awaited.is_empty() {
        true => exchange::submit(desk, &item).await,
        false => Ok(()),
    }
}

/// Withdraws the office's own draft, and returns the address of its form with the earlier answers.
async fn edit(desk: &Desk, session: &Session, item: StoredDraft) -> Result<String, DeskError> {
    let own = keys::authors(session, &desk.keys()).await?;
    let draft = OpenDraft::of(desk, session, &own, item).await?;
    if !draft.can_be_edited() {
        return Err(DeskError::message(
            "这份草稿现在不能修改。请刷新页面。",
            "This draft cannot be edited now. Reload the page.",
        ));
    }
    let id = draft.id;
    exchange::decide(desk, &id, |meta| meta.is_withdrawn = true).await?;
    let Some(answers) = draft
        .meta
        .answers
        .filter(|_| draft.kind != EntryKind::LotteryOpen)
    else {
        return Ok(format!("/lotteries/new?edit={id}"));
    };
    tasks::forget_order(desk, &id)?;
    let page = match answers.address.rsplit_once('/') {
        Some((page, _)) if page == "/codes" || page.starts_with("/lottery/") => page,
        _ => &answers.address,
    };
    Ok(format!("{page}?answers={id}"))
}
