//! The inbox: messages between institutions, which nodes keep for some days outside of the ledger.
//!
//! Who may send and read a message is decided in `cairn_ledger::engine::inbox_access`, by the node that receives it
//! from the sender. The other nodes trust that node's list of readers, because that node's operator can read the
//! message anyway.
//!
//! - `store`: the messages on disk, and their limits.
//! - `restricted`: when a draft with restricted values of a register is deleted.
//! - `replication`: copies them between the members' nodes.

mod replication;
mod restricted;
mod store;

use std::io;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use cairn_consensus::Core;
use cairn_ledger::chain::Chain;
use cairn_ledger::data::inbox::{self, CLOCK_TOLERANCE_MS, LIFETIME_MS};
use cairn_ledger::data::records;
use cairn_ledger::engine::inbox_access::{self, Caller, Denied};
use cairn_ledger::engine::outdated::SentDraft;
use cairn_ledger::hash::Hash;
use cairn_ledger::runtime::signers;
use cairn_proto::v1;
use cairn_storage::View;
use tokio::task::spawn_blocking;

use replication::RequestSlots;
pub use store::StoreError;
use store::{Kind, Limits, Store, Summary};

use crate::peers::Peers;

/// The interval at which obsolete messages are deleted.
const SWEEP_INTERVAL: Duration = Duration::from_secs(20);

/// Why a call of the inbox failed.
#[derive(Debug, thiserror::Error)]
pub enum InboxFailure {
    /// The node has no certified state, or stops.
    #[error("this node cannot respond now; try another node")]
    NotReady,
    /// The request is not accepted.
    #[error(transparent)]
    Denied(#[from] Denied),
    /// The message was not stored, or cannot be read.
    #[error(transparent)]
    Store(#[from] StoreError),
}

/// The inbox of a member's node.
pub struct Inbox {
    /// The member's `raft_id`.
    member: u64,
    core: Core,
    chain: Arc<Chain>,
    peers: Arc<Peers>,
    store: Store,
    slots: RequestSlots,
}

impl Inbox {
    /// Reads the messages in the data folder.
    pub fn open(
        data: &Path,
        core: Core,
        chain: Arc<Chain>,
        peers: Arc<Peers>,
    ) -> io::Result<Arc<Inbox>> {
        let store = Store::open(&data.join("inbox"), &chain.id, Limits::DEFAULT)?;
        Ok(Arc::new(Inbox {
            member: core.status().raft_id,
            core,
            chain,
            peers,
            store,
            slots: RequestSlots::default(),
        }))
    }

    /// Copies messages between the nodes and deletes old ones, for as long as this is polled.
    pub async fn run(self: Arc<Self>) {
        let sweep = async {
            loop {
                let pause = match self.sweep().await {
                    Ok(()) => SWEEP_INTERVAL,
                    // Just after its start, a node has no certified state.
                    Err(_) => Duration::from_secs(1),
                };
                tokio::time::sleep(pause).await;
            }
        };
        tokio::join!(sweep, self.answer_members(), self.follow_members());
    }

    /// Stores a message, and offers it to the other members.
    pub async fn send(
        self: &Arc<Self>,
        signed: v1::SignedInboxMessage,
    ) -> Result<v1::SendMessageResponse, InboxFailure> {
        let accepted = self.blocking(move |inbox| inbox.accept(signed));
        let (stored, sent_ms) = accepted.await?;
        Ok(v1::SendMessageResponse {
            copies: 1 + self.offer(stored).await,
            kept_until_ms: sent_ms + LIFETIME_MS,
        })
    }

    /// The ids of the messages that the author of the query may read, the oldest first.
    pub fn list(&self, query: &v1::InboxQuery) -> Result<Vec<Hash>, InboxFailure> {
        Ok(self.store.list(&self.caller(query)?, self.core.now_ms()))
    }

    /// A message, if there is one with this id that the author of the query may read.
    pub async fn get(
        self: &Arc<Self>,
        query: &v1::InboxQuery,
        id: Hash,
    ) -> Result<Option<v1::SignedInboxMessage>, InboxFailure> {
        if !self.list(query)?.contains(&id) {
            return Ok(None);
        }
        let stored = self.blocking(move |inbox| Ok(inbox.read(&id)));
        Ok(stored.await?.and_then(|stored| stored.message))
    }

    /// The messages that the author with this key has sent about its own drafts.
    pub fn drafts_of(&self, key: &Bytes) -> Vec<Arc<SentDraft>> {
        self.store.drafts_of(key)
    }

    /// A stored message. Restricted values are withheld as soon as their draft is obsolete, because they may be erased
    /// before the next sweep.
    fn read(&self, id: &Hash) -> Option<v1::StoredInboxMessage> {
        let summary = self.store.summary(id)?;
        if summary.restricted.is_some() && self.is_obsolete(&*self.view().ok()?, &summary) {
            return None;
        }
        self.store.read(id)
    }

    fn caller(&self, query: &v1::InboxQuery) -> Result<Caller, InboxFailure> {
        let (view, now_ms) = (self.view()?, self.core.now_ms());
        let caller = inbox_access::caller_at(&self.chain.id, &*view, query, now_ms, self.member);
        Ok(caller?)
    }

    fn accept(
        &self,
        signed: v1::SignedInboxMessage,
    ) -> Result<(v1::StoredInboxMessage, u64), InboxFailure> {
        let (view, now_ms) = (self.view()?, self.core.now_ms());
        let earlier = |draft: &Hash| self.store.readers_of_draft(draft);
        let (message, stored) = inbox_access::admit(&self.chain, &*view, signed, now_ms, &earlier)?;
        let summary = Summary::of(&message, &stored);
        if summary.restricted.is_some() && self.is_obsolete(&view, &summary) {
            return Err(StoreError::Obsolete.into());
        }
        self.put(&view, summary, &stored)?;
        Ok((stored, message.sent_ms))
    }

    /// Stores a message from another member, unless it is forged, obsolete or over a limit.
    fn accept_copy(&self, stored: &v1::StoredInboxMessage) -> Option<()> {
        let view = self.view().ok()?;
        let message = inbox::open(&self.chain.id, stored.message.as_ref()?).ok()?;
        let sender = signers::signer(&*view, &message.sender_key).ok()??;
        let summary = Summary::of(&message, stored);
        let is_early = message.sent_ms > self.core.now_ms() + 2 * CLOCK_TOLERANCE_MS;
        if sender != stored.sender || is_early || self.is_obsolete(&view, &summary) {
            return None;
        }
        self.put(&view, summary, stored).ok()
    }

    fn put(
        &self,
        view: &View,
        summary: Summary,
        stored: &v1::StoredInboxMessage,
    ) -> Result<(), StoreError> {
        let is_obsolete = |summary: &Summary| self.is_obsolete(view, summary);
        self.store.put(summary, stored, is_obsolete)
    }

    /// Deletes obsolete messages.
    pub async fn sweep(self: &Arc<Self>) -> Result<(), InboxFailure> {
        self.blocking(|inbox| {
            let view = inbox.view()?;
            (inbox.store).remove_if(|summary| inbox.is_obsolete(&view, summary));
            Ok(())
        })
        .await
    }

    /// Whether a message is too old, its key was replaced or revoked, or the ledger has decided its draft. A
    /// draft with restricted values is also obsolete once it is superseded.
    fn is_obsolete(&self, view: &View, summary: &Summary) -> bool {
        let is_decided = || matches!(records::entry_outcome(view, &summary.subject), Ok(Some(_)));
        summary.is_expired(self.core.now_ms())
            || matches!(signers::signer(view, &summary.sender_key), Ok(None))
            || (summary.kind == Kind::Draft && is_decided())
            || summary
                .restricted
                .as_ref()
                .is_some_and(|draft| draft.is_superseded(view))
    }

    fn view(&self) -> Result<Arc<View>, InboxFailure> {
        self.core.view().ok_or(InboxFailure::NotReady)
    }

    /// Runs work that waits for the disk on another thread.
    async fn blocking<T: Send + 'static>(
        self: &Arc<Self>,
        work: impl FnOnce(&Inbox) -> Result<T, InboxFailure> + Send + 'static,
    ) -> Result<T, InboxFailure> {
        let inbox = self.clone();
        let done = spawn_blocking(move || work(&inbox)).await;
        done.unwrap_or(Err(InboxFailure::NotReady))
    }
}
