//! The honest answers of `InboxService`: the real rules of access, with messages in memory and without limits.

use std::sync::Arc;

use cairn_client::system::now_ms;
use cairn_ledger::data::inbox::{Content, LIFETIME_MS, Message};
use cairn_ledger::data::state::MemoryState;
use cairn_ledger::engine::inbox_access::{self, Denied, Readers};
use cairn_ledger::engine::index::Index;
use cairn_ledger::engine::outdated::{self, DraftSummary, SentDraft};
use cairn_ledger::hash::Hash;
use cairn_proto::v1;
use tonic::{Code, Status};

use super::node::{Answer, Backend, error};

/// The messages of a node, the oldest first.
pub type Messages = Vec<(Message, v1::StoredInboxMessage)>;

impl Backend {
    pub fn send_message(
        &mut self,
        request: v1::SendMessageRequest,
    ) -> Answer<v1::SendMessageResponse> {
        let earlier = |draft: &Hash| {
            let mut readers = Readers::default();
            for (message, stored) in &self.inbox {
                if matches!(message.content, Content::Draft(_))
                    && message.content.subject() == *draft
                {
                    readers.add(&Readers::of(stored));
                }
            }
            readers
        };
        let (chain, state) = (&self.ledger.chain, &self.ledger.state);
        let admitted =
            inbox_access::admit(chain, state, request.message.unwrap(), now_ms(), &earlier);
        let (message, stored) = admitted.map_err(denied)?;
        let topic = |it: &Message| (it.sender_key.clone(), it.content.subject());
        self.inbox.retain(|(old, _)| topic(old) != topic(&message));
        let kept_until_ms = message.sent_ms + LIFETIME_MS;
        self.inbox.push((message, stored));
        Ok(v1::SendMessageResponse {
            copies: 4,
            kept_until_ms,
        })
    }

    pub(super) fn refuse_outdated(&self, entry: &v1::SignedEntry) -> Answer<()> {
        let draft = DraftSummary::of(entry).unwrap();
        if self.ledger.status(&draft.id).state() != v1::EntryState::Unknown {
            return Ok(());
        }
        let chain = &self.ledger.chain;
        let state = &self.ledger.state;
        let sent = self
            .inbox
            .iter()
            .filter_map(|(message, _)| SentDraft::of(message));
        let sent = Vec::from_iter(sent.map(Arc::new));
        let mut found = outdated::in_inbox(chain, state, &draft, &sent, now_ms()).unwrap();
        if found.is_none() && outdated::needs_index(&draft, now_ms()) {
            let index = Index {
                records: &MemoryState::default(),
                indexed: 0,
                state,
            };
            found =
                outdated::on_ledger(chain, &index, self.ledger.header().tree_size, &draft).unwrap();
        }
        match found {
            Some(outdated) => Err(error(
                Code::FailedPrecondition,
                outdated.reason(),
                outdated.to_string(),
            )),
            None => Ok(()),
        }
    }

    pub fn list_messages(
        &self,
        request: v1::ListMessagesRequest,
    ) -> Answer<v1::ListMessagesResponse> {
        let readable = self.readable(request.query)?.into_iter();
        let ids = readable.map(|(message, _)| message.id.to_bytes()).collect();
        Ok(v1::ListMessagesResponse { ids })
    }

    pub fn get_message(&self, request: v1::GetMessageRequest) -> Answer<v1::GetMessageResponse> {
        let mut readable = self.readable(request.query)?.into_iter();
        let found = readable.find(|(message, _)| request.id == message.id.0[..]);
        Ok(v1::GetMessageResponse {
            message: found.and_then(|(_, stored)| stored.message),
        })
    }

    fn readable(&self, query: Option<v1::InboxQuery>) -> Answer<Messages> {
        let (chain, state) = (&self.ledger.chain, &self.ledger.state);
        let caller = inbox_access::caller_at(
            &chain.id,
            state,
            &query.unwrap(),
            now_ms(),
            self.member.into(),
        );
        let (caller, mut messages) = (caller.map_err(denied)?, self.inbox.clone());
        messages.retain(|(_, stored)| Readers::of(stored).contain(&caller));
        Ok(messages)
    }
}

fn denied(denied: Denied) -> Status {
    error(Code::PermissionDenied, denied.reason(), denied.to_string())
}
