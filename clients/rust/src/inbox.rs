//! The inbox: sends drafts and other messages through the nodes, and fetches the messages of other authors.
//!
//! A node cannot forge a message. A node could withhold a message, so the client also queries a second node. Every
//! message that [`fetch`] returns, and every draft in such a message, was signed by an author that the certified map
//! proves. The nodes decide who may read a message.

use std::collections::BTreeSet;

use cairn_ledger::apps::lottery;
use cairn_ledger::data::{admission, inbox};
use cairn_ledger::engine::inbox_access;
use cairn_ledger::entry::Signer;
use cairn_ledger::hash::Hash;
use cairn_proto::v1::inbox_service_client::InboxServiceClient;
use cairn_proto::v1::{self, DraftAction, RejectReason};
use ed25519_dalek::SigningKey;
use tonic::{Response, Status};
use tonic_types::StatusExt as _;

pub use cairn_ledger::data::inbox::{Content, Credential};

use crate::failure::{Failure, FailureKind};
use crate::nodes::Channel;
use crate::nodes::Link;
use crate::session::Session;
use crate::{authors, drafts, system};

/// How long the credential of [`sign_in`] is valid.
const SIGN_IN_MS: u64 = 3_600_000;
/// How often a query is sent to one address: enough to meet one member again among all behind a load balancer.
const QUERY_ATTEMPTS: usize = 64;

/// A verified message.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct Received {
    /// The message's id.
    pub id: Hash,
    /// The id of the author who sent it.
    pub sender: bytes::Bytes,
    /// The key with which the sender signs entries.
    pub sender_key: bytes::Bytes,
    /// The sender's registered name.
    pub sender_name: String,
    /// When it was sent, by the sender's clock.
    pub sent_ms: u64,
    /// The content of the message.
    pub content: Content,
}

/// The messages that a node has for an author.
#[derive(Debug, Default)]
#[non_exhaustive]
pub struct Fetched {
    /// The ids of all messages that were known or are now in `messages`.
    pub ids: BTreeSet<Hash>,
    /// The messages that were not known, the oldest first.
    pub messages: Vec<Received>,
    /// The ids of messages that were omitted because they are forged or malformed, or because the sender is no longer
    /// registered.
    pub invalid: Vec<Hash>,
}

/// Creates a credential that is valid for an hour. The author's key signs once, so a token needs no further
/// confirmation.
pub fn sign_in(session: &Session, author: &dyn Signer) -> Result<Credential, Failure> {
    let key = SigningKey::from_bytes(&system::random());
    let end_ms = system::now_ms() + SIGN_IN_MS;
    let delegation = inbox::delegate(&session.chain.id, author, &key.public_key(), end_ms)?;
    let author_key = author.public_key().to_vec().into();
    Ok(Credential::delegated(Box::new(key), author_key, delegation))
}

/// The content of a message about a draft. `reason` is for refusals.
pub fn about_draft(entry: &v1::SignedEntry, action: DraftAction, reason: &str) -> Content {
    Content::Draft(v1::DraftMessage {
        entry: Some(entry.clone()),
        action: action.into(),
        reason: reason.to_owned(),
    })
}

/// Sends a message. The message replaces the author's earlier message about the same subject, so a retry is safe.
pub async fn send(
    session: &Session,
    from: &Credential,
    content: Content,
) -> Result<v1::SendMessageResponse, Failure> {
    let message = from.message(&session.chain.id, system::now_ms(), content)?;
    inbox::open(&session.chain.id, &message).map_err(|error| {
        let reason = inbox_access::Denied::from(error.clone()).reason();
        Failure::refused(
            reason,
            format!("not sent: {error}; send it as a file instead ({reason})"),
        )
    })?;
    let request = &v1::SendMessageRequest {
        message: Some(message),
    };
    let (what, nodes) = ("sending to the inbox", &session.selector().nodes);
    let send = move |link| async move {
        let mut client = InboxServiceClient::new(nodes.member_channel(link).await?.channel);
        #[expect(clippy::disallowed_methods, reason = "the channel is a member's")]
        let call = client.send_message(request.clone());
        let answer = call.await;
        let answer = answer.inspect_err(|status| nodes.note_error(link, status));
        answer.map(Response::into_inner)
    };
    let sent = session.opinions(what, send, |_, _| true).await;
    let sent = sent.map_err(not_an_absence)?.all;
    let sent = sent.into_iter().map(|(_, answer)| answer);
    Ok(sent.max_by_key(|it| it.copies).unwrap_or_default())
}

/// Fetches and verifies the author's messages, except for the `known` ones.
pub async fn fetch(
    session: &Session,
    of: &Credential,
    known: &BTreeSet<Hash>,
) -> Result<Fetched, Failure> {
    const WHAT: &str = "reading the inbox";
    let list = move |link| async move {
        #[expect(clippy::disallowed_methods, reason = "the channel is a member's")]
        let listed = query(session, link, of, |mut client, query| async move {
            client
                .list_messages(v1::ListMessagesRequest { query })
                .await
        });
        let ids = listed.await?.ids.into_iter();
        Ok::<BTreeSet<Hash>, Status>(ids.filter_map(|id| Hash::from_slice(&id)).collect())
    };
    let lists = session.opinions(WHAT, list, BTreeSet::eq).await;
    let lists = lists.map_err(not_an_absence)?.all;
    let listed: BTreeSet<Hash> = lists.into_iter().flat_map(|(_, ids)| ids).collect();
    let mut fetched = Fetched::default();
    for id in listed {
        if known.contains(&id) {
            fetched.ids.insert(id);
            continue;
        }
        let get = move |link| async move {
            #[expect(clippy::disallowed_methods, reason = "the channel is a member's")]
            let answer = query(session, link, of, |mut client, query| async move {
                let id = id.to_bytes();
                client
                    .get_message(v1::GetMessageRequest { query, id })
                    .await
            });
            Ok::<_, Status>(answer.await?.message)
        };
        let answers = session.opinions(WHAT, get, Option::eq).await;
        let answers = answers.map_err(not_an_absence)?.all;
        // It may have been replaced since it was listed.
        let copies: Vec<_> = answers.into_iter().filter_map(|(_, copy)| copy).collect();
        let mut valid = None;
        for signed in &copies {
            if valid.is_none() {
                valid = verify(session, signed).await?.filter(|it| it.id == id);
            }
        }
        match valid {
            Some(message) => {
                fetched.ids.insert(id);
                fetched.messages.push(message);
            }
            None if copies.is_empty() => {}
            None => fetched.invalid.push(id),
        }
    }
    fetched.messages.sort_by_key(|message| message.sent_ms);
    Ok(fetched)
}

async fn verify(
    session: &Session,
    signed: &v1::SignedInboxMessage,
) -> Result<Option<Received>, Failure> {
    let Ok(message) = inbox::open(&session.chain.id, signed) else {
        return Ok(None);
    };
    let Some(sender) = authors::of_key(session, &message.sender_key).await? else {
        return Ok(None);
    };
    let is_valid = match &message.content {
        Content::Draft(draft) => {
            let entry = draft.entry.clone().unwrap_or_default();
            drafts::envelope(&entry).is_ok()
                && admission::admit(&session.chain, entry).is_ok_and(|entry| {
                    draft.action() != DraftAction::Withdraw
                        || entry.author_key() == message.sender_key
                })
        }
        Content::Tags(tags) => {
            let session = session.at_any_age();
            let state = session.map_message(lottery::NAMESPACE, &tags.lottery_id);
            let state: Option<v1::LotteryState> = state.await?;
            let rules = state.and_then(|state| state.rules);
            rules.is_some_and(|rules| *inbox_access::tags_sender(&rules, tags) == sender.id)
        }
        Content::Card(_) => true,
    };
    Ok(is_valid.then_some(Received {
        id: message.id,
        sender: sender.id,
        sender_key: message.sender_key,
        sender_name: sender.author.name,
        sent_ms: message.sent_ms,
        content: message.content,
    }))
}

/// Adds the signatures from another copy of a draft, as far as the rules accept them. For example, two offices may
/// each have approved a draft for which the rules permit only one of the two approvals.
pub async fn combine(
    session: &Session,
    mut draft: v1::SignedEntry,
    other: &v1::SignedEntry,
) -> Result<v1::SignedEntry, Failure> {
    if draft.envelope != other.envelope {
        return Ok(draft);
    }
    for signature in &other.signatures {
        let has = |known: &v1::Signature| known.public_key == signature.public_key;
        if draft.signatures.iter().any(has) {
            continue;
        }
        let mut both = draft.clone();
        both.signatures.push(signature.clone());
        both.signatures
            .sort_by_key(|one| (one.public_key.clone(), one.purpose));
        match session.dry_run(&both).await {
            Ok(answer) if answer.reason() == RejectReason::ApprovalUnexpected => {}
            Ok(_) => draft = both,
            Err(failure) if failure.refused_for().is_some() => {}
            Err(failure) => return Err(failure),
        }
    }
    Ok(draft)
}

/// Whether a draft can no longer be submitted, by this machine's clock.
pub fn is_expired(draft: &v1::SignedEntry) -> Result<bool, Failure> {
    Ok(drafts::envelope(draft)?.not_after_ms <= system::now_ms())
}

/// Makes a call with a query that is signed for the node that gets it, so that nobody can repeat it elsewhere.
async fn query<T, F>(
    session: &Session,
    link: Link,
    of: &Credential,
    call: impl Fn(InboxServiceClient<Channel>, Option<v1::InboxQuery>) -> F,
) -> Result<T, Status>
where
    F: Future<Output = Result<Response<T>, Status>>,
{
    let nodes = &session.selector().nodes;
    let mut node = nodes.member_channel(link).await?;
    let mut attempt = 0;
    loop {
        let (chain, now_ms) = (&session.chain.id, system::now_ms());
        // A query for any node would let this node read the inbox at the others.
        let member = node.member.ok_or_else(|| {
            Status::failed_precondition(
                "the node does not state its member; a proxy may remove the header cairn-member",
            )
        })?;
        let query = of.query_at_member(chain, now_ms, member);
        let query = query.map_err(|error| Status::failed_precondition(error.to_string()))?;
        let answer = call(InboxServiceClient::new(node.channel.clone()), Some(query)).await;
        attempt += 1;
        match answer.inspect_err(|status| nodes.note_error(link, status)) {
            // A load balancer has passed the call to another member, this once or from now on.
            Err(status) if is_invalid(&status) && attempt < QUERY_ATTEMPTS => {
                if attempt == QUERY_ATTEMPTS / 2 {
                    nodes.role(link).forget();
                    node = nodes.member_channel(link).await?;
                }
            }
            answer => return answer.map(Response::into_inner),
        }
    }
}

fn is_invalid(status: &Status) -> bool {
    let info = status.get_details_error_info();
    info.is_some_and(|info| info.reason == "MESSAGE_INVALID")
}

/// No honest node responds to a request of the inbox with "not found", and callers would take that for a "no".
fn not_an_absence(failure: Failure) -> Failure {
    match failure.kind() {
        FailureKind::NotFound => failure.into_kind(FailureKind::Failed),
        _ => failure,
    }
}
