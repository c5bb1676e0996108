//! Keeps what a draft said when the office signed it.
//!
//! An explanation also uses the ledger's present state and the office's files, which change. Once a draft is over,
//! the kept description is shown instead.

use cairn_audit::values::{Recorded, Values};
use cairn_client::drafts;
use cairn_client::session::Session;
use cairn_ledger::hash::Hash;
use cairn_proto::v1;
use maud::{PreEscaped, html};

use crate::desk::Desk;
use crate::error::DeskError;
use crate::exchange::{DraftStatus, OpenDraft};
use crate::pages::review::{Explanation, explain};
use crate::store::draft_store::{self, Description, DraftMeta};
use crate::ui::messages::Messages;

/// Explains a draft, and keeps its description if the office sees it for the first time.
pub async fn of(
    desk: &Desk,
    session: &Session,
    draft: &OpenDraft,
) -> Result<Explanation, DeskError> {
    let msg = desk.messages();
    let leaf = match draft.status {
        DraftStatus::Recorded(leaf) => Some(leaf),
        _ => None,
    };
    let mut explanation = explain(desk, msg, session, &draft.entry, leaf).await?;
    match kept(msg, &draft.meta) {
        None => keep(desk, session, &draft.id, &draft.entry, leaf).await?,
        Some(kept) if draft.status.is_final() => {
            // The desk wrote this HTML itself, into a file that only its user can change.
            let fact = |(name, html): &(String, String)| (name.clone(), PreEscaped(html.clone()));
            explanation.title.clone_from(&kept.title);
            explanation.facts = kept.facts.iter().map(fact).collect();
        }
        Some(_) => {}
    }
    // Whether a value still holds changes, so that is never kept.
    if let Some(leaf) = leaf
        && let Some(now) = Values::new(session)
            .of_one(&Recorded::at_leaf(
                &drafts::envelope(&draft.entry)?,
                &draft.entry,
                leaf,
            ))
            .await?
    {
        let label = msg.pick("现状", "Now");
        let remarks = now.remarks().into_iter();
        let facts = remarks.map(|remark| {
            (
                label.to_owned(),
                html! { strong { (remark.in_language(msg.0)) } },
            )
        });
        explanation.facts.splice(..0, facts);
    }
    Ok(explanation)
}

/// Keeps the description of an open draft, if the office sees it for the first time.
pub async fn keep_first(
    desk: &Desk,
    session: &Session,
    draft: &OpenDraft,
) -> Result<(), DeskError> {
    match draft.meta.description {
        Some(_) => Ok(()),
        None => keep(desk, session, &draft.id, &draft.entry, None).await,
    }
}

/// The kept title of a draft, if there is one.
pub fn title(msg: Messages, meta: &DraftMeta) -> Option<&str> {
    // Earlier versions kept only the title.
    let earlier = Some(msg.pick(&meta.title.0, &meta.title.1)).filter(|title| !title.is_empty());
    kept(msg, meta).map(|kept| &kept.title[..]).or(earlier)
}

/// Keeps the present description of a draft. `leaf` is its place in the log, if it is recorded.
pub async fn keep(
    desk: &Desk,
    session: &Session,
    id: &Hash,
    entry: &v1::SignedEntry,
    leaf: Option<u64>,
) -> Result<(), DeskError> {
    let describe = |explanation: Explanation| Description {
        title: explanation.title,
        facts: (explanation.facts.into_iter())
            .map(|(name, html)| (name, html.into_string()))
            .collect(),
    };
    let both = [
        describe(explain(desk, Messages::CHINESE, session, entry, leaf).await?),
        describe(explain(desk, Messages::ENGLISH, session, entry, leaf).await?),
    ];
    Ok(draft_store::update_meta(&desk.folder, id, |meta| {
        meta.description = Some(both)
    })?)
}

fn kept(msg: Messages, meta: &DraftMeta) -> Option<&Description> {
    let [zh, en] = meta.description.as_ref()?;
    Some(match msg.0 {
        cairn_client::language::Language::Chinese => zh,
        cairn_client::language::Language::English => en,
    })
}
