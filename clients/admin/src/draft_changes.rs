//! What the inbox says about a draft that somebody is about to sign.
//!
//! A node refuses an outdated draft by itself. The signed messages add what is only a warning, and they show a
//! withdrawal even if only one node has it.

use std::collections::{BTreeMap, BTreeSet};

use cairn_client::failure::Failure;
use cairn_client::inbox::{self, Content, Credential, Received};
use cairn_client::session::Session;
use cairn_client::submit::entry_id;
use cairn_client::{authors, form};
use cairn_ledger::encoding::visible;
use cairn_ledger::engine::outdated::{self, DraftSummary, Outdated, SentDraft};
use cairn_proto::v1::{self, DraftAction};

/// What has happened around a draft.
#[derive(Debug, Default)]
pub struct Changes {
    /// Why the draft must not be signed.
    pub refusal: Option<Failure>,
    /// What a signer should know.
    pub warnings: Vec<String>,
}

/// Queries the nodes, and the inbox of `reader` if there is one. Whatever cannot be reached gives only a warning,
/// because the node that gets the complete draft checks again.
pub async fn since(
    session: &Session,
    reader: Option<&Credential>,
    entry: &v1::SignedEntry,
) -> Changes {
    let mut changes = Changes::default();
    match session.dry_run(entry).await {
        Err(failure) if failure.is_draft_outdated() => changes.refusal = Some(failure),
        Err(failure) if failure.is_retryable() => {
            let warning = format!("it is unknown whether this draft is outdated: {failure}");
            changes.warnings.push(warning);
            return changes;
        }
        _ => {}
    }
    if let Some(reader) = reader
        && let Err(failure) = changes.read_inbox(session, reader, entry).await
    {
        changes.warnings.push(format!(
            "the inbox was not read, so refusals and other drafts are unknown: {failure}"
        ));
    }
    changes
}

impl Changes {
    async fn read_inbox(
        &mut self,
        session: &Session,
        reader: &Credential,
        entry: &v1::SignedEntry,
    ) -> Result<(), Failure> {
        let Some(draft) = DraftSummary::of(entry) else {
            return Ok(());
        };
        if session.entry_status(&draft.id).await?.height > 0 {
            return Ok(());
        }
        let messages = inbox::fetch(session, reader, &BTreeSet::new())
            .await?
            .messages;
        self.warnings.extend(
            messages
                .iter()
                .filter_map(|message| refusal(message, entry)),
        );
        let related = related(session, &draft, &messages).await?;
        let sent = Vec::from_iter(related.iter().map(|(_, sent)| sent));
        let outdated = outdated::by_author(&session.chain, &draft, &sent);
        if let Some(outdated) = outdated {
            let author = authors::of_key(session, &draft.envelope.author).await?;
            let author_id = author.map(|author| author.id).unwrap_or_default();
            self.add(&draft, outdated, &author_id);
        }
        for (name, other) in &related {
            let is_reported = outdated == Some(Outdated::Superseded(other.draft.id));
            if other.draft.id != draft.id && !other.is_withdrawn && !is_reported {
                self.warnings.push(waiting(&draft, name, &other.draft));
            }
        }
        Ok(())
    }

    fn add(&mut self, draft: &DraftSummary, outdated: Outdated, author_id: &[u8]) {
        if draft.is_stopped_by(outdated, author_id) {
            let reason = outdated.reason();
            self.refusal = Some(Failure::refused(reason, format!("{outdated} ({reason})")));
        } else if draft.ends_key_of(author_id) {
            self.warnings.push(format!(
                "{outdated}, but with the key that the draft ends, which a thief may hold. The draft can still be \
                 recorded, so ask the author over another channel"
            ));
        } else {
            self.warnings.push(format!(
                "{outdated}, but a revocation applies until its author withdraws it"
            ));
        }
    }
}

/// The authors' messages about `draft`, and about undecided drafts that conflict with it, each with the author's name.
async fn related(
    session: &Session,
    draft: &DraftSummary,
    messages: &[Received],
) -> Result<Vec<(String, SentDraft)>, Failure> {
    // Two nodes may have different messages of one author about a draft. The later message counts.
    let mut latest = BTreeMap::new();
    for message in messages {
        let Content::Draft(content) = &message.content else {
            continue;
        };
        let Some(other) = content.entry.as_ref().and_then(DraftSummary::of) else {
            continue;
        };
        if other.envelope.author == message.sender_key
            && (other.id == draft.id || other.conflicts_with(draft))
        {
            let sent = SentDraft {
                draft: other,
                sent_ms: message.sent_ms,
                is_withdrawn: content.action() == DraftAction::Withdraw,
            };
            latest.insert(sent.draft.id, (message.sender_name.clone(), sent));
        }
    }
    let mut related = Vec::new();
    for (id, (name, sent)) in latest {
        let is_live = sent.draft.envelope.not_after_ms > cairn_client::system::now_ms();
        if is_live && session.entry_status(&id).await?.height == 0 {
            related.push((name, sent));
        }
    }
    Ok(related)
}

fn refusal(message: &Received, entry: &v1::SignedEntry) -> Option<String> {
    let Content::Draft(content) = &message.content else {
        return None;
    };
    let is_refusal =
        content.action() == DraftAction::Refuse && message.content.subject() == entry_id(entry);
    is_refusal.then(|| {
        let name = visible::escape(&message.sender_name);
        format!(
            "{name} has refused this draft: {}",
            visible::escape(&content.reason)
        )
    })
}

fn waiting(draft: &DraftSummary, author_name: &str, other: &DraftSummary) -> String {
    let name = visible::escape(author_name);
    let kind = form::kind_word(other.envelope.kind());
    let waits = format!(
        "the draft {} ({kind}) of {name} is about the same subject",
        other.id
    );
    if other.envelope.author == draft.envelope.author && !other.is_revocation() {
        format!("{waits}, and cannot be recorded once this draft is in the inbox")
    } else {
        format!("{waits}, and still waits for signatures")
    }
}
