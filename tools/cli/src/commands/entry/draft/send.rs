//! Drafts a decision of several offices, and sends it to them through the inbox, or writes it to a file.

use bytes::Bytes;
use cairn_admin::entries;
use cairn_client::session::Session;
use cairn_client::submit::entry_id;
use cairn_client::{inbox, key_file};
use cairn_office::inbox as office;
use cairn_proto::v1;
use serde::Serialize;

use super::view::DraftView;
use super::{Confirmation, Context, confirm_view, propose};
use crate::drafts::{Decision, Proposal};
use crate::exit::Failure;
use crate::global::Global;
use crate::outcome::Outcome;
use crate::output;

/// The review of a draft, and what became of it.
#[derive(Debug, Serialize)]
struct SentView {
    #[serde(flatten)]
    draft: DraftView,
    #[serde(flatten)]
    outcome: Outcome,
}

/// Shows an entry, signs it, and sends it to the other offices. If it needs no other signature, it is recorded.
pub async fn decide(
    global: &Global,
    session: &Session,
    kind: v1::EntryKind,
    body: Bytes,
    decision: &Decision,
) -> Result<(), Failure> {
    if let Some(out) = &decision.out {
        let draft = Proposal {
            key: decision.key.clone(),
            out: out.clone(),
        };
        return propose(global, session, kind, body, &draft).await;
    }
    let key = key_file::author(&decision.key)?;
    let credential = inbox::sign_in(session, &*key)?;
    let entry = match office::waiting_draft(session, &credential, kind, &body).await? {
        Some(entry) => {
            output::note(
                "note: the same change is already waiting in the inbox, so that draft is \
                 used",
            );
            entry
        }
        None => entries::propose(session, kind, body, &key).await?,
    };
    // Nobody should have to read a draft that the rules reject.
    entries::approvals(session, &entry).await?;
    let mut context = Context::proven(session, &entry).await?;
    context
        .add_changes(session, Some(&credential), &entry)
        .await;
    context.expect_current()?;
    let id = entry_id(&entry);
    let draft = DraftView::of(&context, &entry)?.summarised("cairn inbox show ID");
    confirm_view(global, &draft, &Confirmation { yes: decision.yes })?;
    let signed = office::sign(session, &credential, entry, &*key).await?;
    let view = SentView {
        draft,
        outcome: Outcome::of(&id, signed),
    };
    output::print(global, &view, |view| {
        // Otherwise the review was printed before the question.
        let mut lines = if decision.yes {
            view.draft.table()
        } else {
            Vec::new()
        };
        lines.extend(view.outcome.table());
        lines
    });
    Ok(())
}
