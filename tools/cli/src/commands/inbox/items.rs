//! What is in an author's inbox, and what each item waits for.

use std::collections::BTreeSet;

use cairn_admin::draft_state::{DraftState, Reader};
use cairn_admin::register_review;
use cairn_client::inbox::{self, Content, Credential, Received};
use cairn_client::session::Session;
use cairn_client::submit::{entry_id, rejection_label};
use cairn_client::{authors, drafts, form};
use cairn_ledger::hash::Hash;
use cairn_office::inbox::{SharedDraft, drafts_in};
use cairn_proto::v1::{self, RejectReason};
use serde::Serialize;

use crate::exit::Failure;
use crate::outcome::LISTED_ID;
use crate::output::{self, count, timestamp};

/// The fewest digits that name an item.
const SHORT_ID: usize = 8;

/// A draft, or tags with the message that brought them.
#[derive(Debug, Clone)]
pub enum Item {
    Draft(SharedDraft),
    Tags(Box<Received>, v1::TagsMessage),
}

impl Item {
    /// The entry's id, or that of the message with the tags.
    pub fn id(&self) -> Hash {
        match self {
            Item::Draft(draft) => entry_id(&draft.entry),
            Item::Tags(message, _) => message.id,
        }
    }

    /// The draft, if it is one.
    pub fn into_draft(self) -> Result<SharedDraft, Failure> {
        match self {
            Item::Draft(draft) => Ok(draft),
            Item::Tags(..) => Err(Failure::usage(
                "these are tags, not a draft; save them with: cairn inbox get",
            )),
        }
    }
}

/// All items: the drafts, then the tags, each the oldest first.
pub async fn all(session: &Session, credential: &Credential) -> Result<Vec<Item>, Failure> {
    let fetched = inbox::fetch(session, credential, &BTreeSet::new()).await?;
    for id in &fetched.invalid {
        output::note(format_args!(
            "note: the message {id} is omitted: the sender's key was replaced or revoked, or the message is invalid"
        ));
    }
    let drafts = drafts_in(session, &fetched.messages).await?;
    let tags = fetched
        .messages
        .into_iter()
        .filter_map(|message| match message.content.clone() {
            Content::Tags(tags) => Some(Item::Tags(Box::new(message), tags)),
            _ => None,
        });
    Ok(drafts.into_iter().map(Item::Draft).chain(tags).collect())
}

/// Reads an id, or its beginning.
pub fn parse_prefix(text: &str) -> Result<String, String> {
    let is_hex = text.bytes().all(|byte| byte.is_ascii_hexdigit());
    match is_hex && (SHORT_ID..=64).contains(&text.len()) {
        true => Ok(text.to_ascii_lowercase()),
        false => Err(format!("must be {SHORT_ID} to 64 hex digits")),
    }
}

/// The only item whose id begins with `prefix`.
pub fn find(mut items: Vec<Item>, prefix: &str) -> Result<Item, Failure> {
    items.retain(|item| item.id().to_string().starts_with(prefix));
    match (items.pop(), items.is_empty()) {
        (Some(item), true) => Ok(item),
        (Some(_), false) => Err(Failure::usage(format!(
            "several ids begin with {prefix}; get the full id from: cairn inbox list -o json"
        ))),
        (None, _) => Err(Failure::not_found(format!(
            "this key's inbox has nothing with the id {prefix}. Check that this is the key that \
             has to sign, such as a member's office key. A draft is deleted when it is recorded, \
             or after seven days. A draft with restricted values is also deleted when another \
             entry writes one of the same names. See: cairn inbox list"
        ))),
    }
}

/// An item, as it is printed.
#[derive(Debug, Serialize)]
pub struct ItemView {
    id: String,
    /// The kind of the entry, `inner-tags` or `outer-tags`.
    kind: String,
    from: String,
    sent: String,
    state: &'static str,
    /// The missing approvals, the reason of a rejection, or the lottery of tags.
    detail: String,
    /// The first names that the draft writes to a register, or deletes.
    #[serde(skip)]
    writes: Option<String>,
    /// To compare a draft by telephone.
    digits: Option<String>,
    refusals: Vec<Refusal>,
}

#[derive(Debug, Serialize)]
struct Refusal {
    by: String,
    reason: String,
}

impl ItemView {
    /// The titles of [`ItemView::row`].
    pub const HEADER: [&str; 6] = ["id", "kind", "from", "sent", "state", "detail"];

    /// Describes an item to its reader.
    pub async fn of(
        session: &Session,
        reader: &Reader<'_>,
        item: &Item,
    ) -> Result<ItemView, Failure> {
        let id = item.id().to_string();
        Ok(match item {
            Item::Tags(message, tags) => ItemView {
                id,
                kind: if tags.tags.is_empty() {
                    "inner-tags"
                } else {
                    "outer-tags"
                }
                .to_owned(),
                from: message.sender_name.clone(),
                sent: timestamp(message.sent_ms),
                state: "sent",
                detail: format!(
                    "{} rows of the lottery {}",
                    count(tags.inner_tags.len() as u64 / 32),
                    hex::encode(&tags.lottery_id)
                ),
                writes: None,
                digits: None,
                refusals: Vec::new(),
            },
            Item::Draft(draft) => {
                let envelope = drafts::envelope(&draft.entry)?;
                let author = authors::of_key(session, &envelope.author).await?;
                let (state, detail) = state(session, reader, draft).await?;
                let refusal = |(by, reason): (String, String)| Refusal { by, reason };
                let writes = register_review::of_draft(&draft.entry).unwrap_or_default();
                ItemView {
                    id,
                    writes: register_review::summary(writes),
                    kind: form::kind_word(envelope.kind()),
                    from: author.map(|author| author.author.name).unwrap_or_default(),
                    sent: timestamp(draft.sent_ms),
                    state,
                    detail,
                    digits: Some(drafts::digits(&draft.entry)),
                    refusals: draft.refusals.iter().cloned().map(refusal).collect(),
                }
            }
        })
    }

    /// A line of the table.
    pub fn row(&self) -> Vec<String> {
        let refusals = self.refusals.iter();
        let refusals = refusals.map(|it| format!("refused by {}: {}", it.by, it.reason));
        let writes = self.writes.iter().cloned();
        let details = writes
            .chain(refusals)
            .chain(Some(self.detail.clone()).filter(|it| !it.is_empty()));
        vec![
            self.id[..LISTED_ID].to_owned(),
            self.kind.clone(),
            self.from.clone(),
            self.sent.clone(),
            self.state.to_owned(),
            details.collect::<Vec<_>>().join("; "),
        ]
    }
}

/// What a draft waits for, in a word and in detail.
async fn state(
    session: &Session,
    reader: &Reader<'_>,
    draft: &SharedDraft,
) -> Result<(&'static str, String), Failure> {
    let state = DraftState::of(session, &draft.entry, draft.is_withdrawn, reader).await?;
    Ok(match state {
        DraftState::Recorded(leaf) => ("recorded", format!("leaf {leaf}")),
        DraftState::Committed => ("complete", "submitted, and not certified yet".to_owned()),
        DraftState::Rejected(reason, detail) => ("rejected", rejection_label(reason, &detail)),
        DraftState::Abandoned => ("withdrawn", String::new()),
        DraftState::Expired => (
            "expired",
            "its author can run: cairn inbox renew".to_owned(),
        ),
        DraftState::Outdated(failure) => ("outdated", failure.to_string()),
        DraftState::Blocked(RejectReason::VersionConflict, names) => ("blocked", names),
        DraftState::Invalid(failure) => ("blocked", failure.to_string()),
        DraftState::Blocked(reason, detail) => ("blocked", rejection_label(reason, &detail)),
        DraftState::Complete => ("complete", "record it with: cairn inbox sign".to_owned()),
        DraftState::Awaits { own_key, approvals } => {
            let awaited: Vec<String> = approvals.into_iter().map(|it| it.description).collect();
            let word = own_key.map_or("awaits-others", |_| "awaits-you");
            (word, format!("awaits {}", awaited.join("; ")))
        }
    })
}
