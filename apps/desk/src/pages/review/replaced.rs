//! The restricted values that a draft replaces. Nodes show them only to the register's author and its approver.
//!
//! The desk keeps them in memory, for the last draft only, so that an erasure leaves no copy in its directory.

use cairn_admin::register_review::{self, Replaces};
use cairn_client::session::Session;
use cairn_client::submit::entry_id;
use cairn_client::{authors, drafts};
use cairn_proto::v1;
use maud::{Markup, html};

use super::{Explanation, register};
use crate::desk::Desk;
use crate::error::DeskError;
use crate::store::keys::{self, Author, Passphrases};
use crate::ui::widgets::{self, notice, passphrase};

/// Adds the values to the explanation of a draft. If the office's key is locked, returns a form that asks for its
/// passphrase instead.
pub async fn add(
    desk: &Desk,
    session: &Session,
    entry: &v1::SignedEntry,
    explanation: &mut Explanation,
) -> Result<Markup, DeskError> {
    let msg = desk.messages();
    let mut writes = register_review::with_replaced(session, entry).await?;
    if !writes.iter().any(register_review::replaces_withheld) {
        return Ok(html! {});
    }
    let Some(reader) = reader(desk, session, entry).await? else {
        return Ok(html! {});
    };
    let id = entry_id(entry);
    let is_read = desk
        .replaced
        .lock()
        .await
        .as_ref()
        .is_some_and(|(draft, _)| *draft == id);
    if !is_read && reader.key.is_locked {
        let fields = html! {
            p { (msg.replaced_needs_key()) }
            (passphrase(msg, &[&reader.key]))
            button.second { (msg.show_replaced()) }
        };
        return Ok(widgets::form(
            &format!("/draft/{id}/read-replaced"),
            &fields,
        ));
    }
    if !is_read && let Err(error) = read(desk, session, entry, &Passphrases::default()).await {
        return match error {
            DeskError::Failed(failure) if failure.is_false_response() => Err(failure.into()),
            _ => Ok(notice(
                "unknown",
                &html! { p { (msg.replaced_were_not_read()) } },
            )),
        };
    }
    if let Some((_, read)) = desk
        .replaced
        .lock()
        .await
        .as_ref()
        .filter(|(draft, _)| *draft == id)
    {
        // The new proof decides whether a version is still the latest one, and whether it is erased.
        for (write, read) in writes.iter_mut().zip(read) {
            if register_review::replaces_withheld(write)
                && matches!(read.replaces, Replaces::Version(_))
            {
                write.replaces = read.replaces.clone();
            }
        }
    }
    let rows = register::rows(msg, &writes, false);
    for (fact, row) in explanation.facts.iter_mut().zip(rows) {
        *fact = row;
    }
    Ok(html! {})
}

/// Requests the values with the office's key. That signs no entry.
pub async fn read(
    desk: &Desk,
    session: &Session,
    entry: &v1::SignedEntry,
    passphrases: &Passphrases,
) -> Result<(), DeskError> {
    let reader = reader(desk, session, entry).await?;
    let signer = reader
        .ok_or_else(DeskError::unknown_step)?
        .key
        .signer(passphrases)?;
    let mut writes = register_review::with_replaced(session, entry).await?;
    register_review::read_withheld(session, entry, &mut writes, &*signer).await?;
    *desk.replaced.lock().await = Some((entry_id(entry), writes));
    Ok(())
}

/// The office's key to which nodes show the register of the draft's author.
async fn reader(
    desk: &Desk,
    session: &Session,
    entry: &v1::SignedEntry,
) -> Result<Option<Author>, DeskError> {
    let Some(writer) = authors::of_key(session, &drafts::envelope(entry)?.author).await? else {
        return Ok(None);
    };
    let mut own = keys::authors(session, &desk.keys()).await?.into_iter();
    Ok(own.find(|author| author.id == writer.id || author.id == writer.author.approver))
}
