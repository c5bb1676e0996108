//! The messages of the inbox on disk, one file each, and how many of them an author may have.
//!
//! A file is named after its message's id, and is synced before the message counts as stored. A file that is
//! incomplete or damaged is deleted when it is read; the node then fetches the message from another member.

use std::collections::BTreeMap;
use std::fs;
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use bytes::Bytes;
use cairn_files::{create_private_folder, own_file, private_file, sync_folder};
use cairn_ledger::data::inbox::{
    self, Content, LIFETIME_MS, MAX_AUTHOR_BYTES, MAX_AUTHOR_MESSAGES, Message,
};
use cairn_ledger::engine::inbox_access::{Caller, Readers};
use cairn_ledger::engine::outdated::SentDraft;
use cairn_ledger::hash::{self, Hash};
use cairn_proto::v1::StoredInboxMessage;
use prost::Message as _;

use super::restricted::RestrictedDraft;

/// How much may be stored.
#[derive(Debug, Clone, Copy)]
pub struct Limits {
    /// Messages and bytes of one author. With withdrawals, which contain their drafts, an author may have twice as much.
    pub author: (usize, usize),
    /// Messages and bytes of all authors.
    pub node: (usize, usize),
}

impl Limits {
    /// The same on all nodes, so that each can hold what another has accepted.
    pub const DEFAULT: Limits = Limits {
        author: (MAX_AUTHOR_MESSAGES, MAX_AUTHOR_BYTES),
        node: (50_000, 512 << 20),
    };
}

/// Why a message was not stored.
#[derive(Debug, thiserror::Error)]
pub enum StoreError {
    /// The sender has reached its limit.
    #[error(
        "an author may have {0} messages with {1} bytes in the inbox; a draft makes room when it is recorded or \
         withdrawn, or after seven days"
    )]
    AuthorLimit(usize, usize),
    /// The node has reached its limit.
    #[error("the inbox of this node is full; send files by mail")]
    NodeLimit,
    /// The sender has sent a message about the same subject with a later time.
    #[error("a later message of this author has replaced this one")]
    Replaced,
    /// The draft has restricted values, and can no longer be recorded.
    #[error(
        "the inbox no longer keeps this draft: it has restricted values, and it was recorded or rejected, or another \
         entry has written one of its names"
    )]
    Obsolete,
    /// The disk failed.
    #[error("cannot write to the inbox: {0}")]
    Io(#[from] io::Error),
}

/// The kind of a message's content.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Kind {
    Draft,
    Tags,
    Card,
}

/// What is kept of a message in memory.
#[derive(Debug, Clone)]
pub struct Summary {
    pub kind: Kind,
    /// The id of the draft or the lottery.
    pub subject: Hash,
    pub sender_key: Bytes,
    pub restricted: Option<RestrictedDraft>,
    /// The draft, if its own author has sent this message.
    own_draft: Option<Arc<SentDraft>>,
    id: Hash,
    sender: Bytes,
    sent_ms: u64,
    bytes: usize,
    readers: Readers,
}

impl Summary {
    /// The summary of `stored`, which contains `message`.
    pub fn of(message: &Message, stored: &StoredInboxMessage) -> Summary {
        // Copies, because a part of a decoded message would keep all of it in memory.
        let copy = |bytes: &Bytes| Bytes::copy_from_slice(bytes);
        Summary {
            kind: match message.content {
                Content::Draft(_) => Kind::Draft,
                Content::Tags(_) => Kind::Tags,
                Content::Card(_) => Kind::Card,
            },
            subject: message.content.subject(),
            sender_key: copy(&message.sender_key),
            restricted: match &message.content {
                Content::Draft(draft) => draft.entry.as_ref().and_then(RestrictedDraft::of),
                Content::Tags(_) | Content::Card(_) => None,
            },
            own_draft: SentDraft::of(message).map(Arc::new),
            id: message.id,
            sender: copy(&stored.sender),
            sent_ms: message.sent_ms,
            bytes: stored.encoded_len(),
            readers: Readers::of(&StoredInboxMessage {
                readers: stored.readers.iter().map(copy).collect(),
                reader_roles: stored.reader_roles.clone(),
                ..StoredInboxMessage::default()
            }),
        }
    }

    /// Whether its lifetime is over.
    pub fn is_expired(&self, now_ms: u64) -> bool {
        self.sent_ms.saturating_add(LIFETIME_MS) <= now_ms
    }

    /// The draft that the message withdraws, if any.
    fn withdrawn(&self) -> Option<&SentDraft> {
        self.own_draft.as_deref().filter(|sent| sent.is_withdrawn)
    }

    /// Of two messages with the same topic, only the later one is kept.
    fn topic(&self) -> (&Bytes, Kind, Hash) {
        (&self.sender, self.kind, self.subject)
    }

    fn order(&self) -> (u64, Hash) {
        (self.sent_ms, self.id)
    }
}

/// All messages of a node.
#[derive(Debug)]
pub struct Store {
    folder: PathBuf,
    limits: Limits,
    index: Mutex<BTreeMap<Hash, Summary>>,
    /// The authors' messages about their own drafts, by the author's key and the message's id. Every submission
    /// looks here, so it must not scan the index.
    own_drafts: Mutex<BTreeMap<(Bytes, Hash), Arc<SentDraft>>>,
    /// Held while a message is added, so that readers of the index never wait for the disk.
    adding: Mutex<()>,
}

impl Store {
    /// Reads the messages in `folder`, and creates it if there is none.
    pub fn open(folder: &Path, chain_id: &Hash, limits: Limits) -> io::Result<Store> {
        if !folder.is_dir() {
            create_private_folder(folder)?;
            folder.parent().map(sync_folder).transpose()?;
        }
        let store = Store {
            folder: folder.to_owned(),
            limits,
            index: Mutex::default(),
            own_drafts: Mutex::default(),
            adding: Mutex::default(),
        };
        let mut found = Vec::new();
        for file in fs::read_dir(folder)? {
            let name = file?.file_name();
            let id = hex::decode(name.as_encoded_bytes()).unwrap_or_default();
            let stored = Hash::from_slice(&id).and_then(|id| store.read_file(&id));
            found.extend(stored.and_then(|stored| {
                let message = inbox::open(chain_id, stored.message.as_ref()?).ok()?;
                Some(Summary::of(&message, &stored))
            }));
        }
        // After a crash, a replaced message may still be there.
        found.sort_by_key(Summary::order);
        let mut latest = BTreeMap::new();
        for summary in found {
            let topic = (summary.sender.clone(), summary.kind as u8, summary.subject);
            if let Some(replaced) = latest.insert(topic, summary.id) {
                store.remove(&replaced);
            }
            store.insert(summary);
        }
        Ok(store)
    }

    /// Stores a message, in place of the sender's earlier one with the same topic. At a limit, the sender's
    /// obsolete messages make room, and so do withdrawals of drafts that have expired.
    pub fn put(
        &self,
        new: Summary,
        stored: &StoredInboxMessage,
        is_obsolete: impl Fn(&Summary) -> bool,
    ) -> Result<(), StoreError> {
        let _adding = lock(&self.adding);
        let earlier = (lock(&self.index).values())
            .find(|old| old.topic() == new.topic())
            .map(Summary::order);
        match earlier {
            Some((_, id)) if id == new.id => return Ok(()),
            Some(order) if order > new.order() => return Err(StoreError::Replaced),
            _ => {}
        }
        if self.check_room(&new).is_err() {
            let has_expired = |sent: &SentDraft| sent.draft.envelope.not_after_ms < new.sent_ms;
            self.remove_if(|old| {
                old.sender == new.sender
                    && (is_obsolete(old) || old.withdrawn().is_some_and(has_expired))
            });
            self.check_room(&new)?;
        }
        if let Err(error) = self.write_file(&new.id, stored) {
            self.remove(&new.id);
            return Err(error.into());
        }
        self.insert(new);
        if let Some((_, replaced)) = earlier {
            self.remove(&replaced);
        }
        Ok(())
    }

    fn check_room(&self, new: &Summary) -> Result<(), StoreError> {
        let index = lock(&self.index);
        let fits = |(messages, bytes), counts: &dyn Fn(&Summary) -> bool| {
            let kept = index.values().filter(|old| old.topic() != new.topic());
            let sizes = kept.filter(|old| counts(old)).map(|old| old.bytes);
            let used = sizes.fold((1, new.bytes), |(n, sum), size| (n + 1, sum + size));
            used.0 <= messages && used.1 <= bytes
        };
        let Limits { author, node } = self.limits;
        let is_own = |old: &Summary| old.sender == new.sender;
        let has_room = if new.withdrawn().is_some() {
            // A withdrawal that replaces its draft needs no further room, and must never fail.
            index.values().any(|old| old.topic() == new.topic())
                || fits((2 * author.0, 2 * author.1), &is_own)
        } else {
            fits(author, &|old| is_own(old) && old.withdrawn().is_none())
                && fits((2 * author.0, 2 * author.1), &is_own)
        };
        if !has_room {
            return Err(StoreError::AuthorLimit(author.0, author.1));
        }
        match fits(node, &|_| true) {
            true => Ok(()),
            false => Err(StoreError::NodeLimit),
        }
    }

    /// The ids of all messages, sorted.
    pub fn ids(&self) -> Vec<Hash> {
        lock(&self.index).keys().copied().collect()
    }

    /// The ids of the messages that `caller` may read, the oldest first.
    pub fn list(&self, caller: &Caller, now_ms: u64) -> Vec<Hash> {
        let is_listed = |one: &&Summary| one.readers.contain(caller) && !one.is_expired(now_ms);
        let mut listed: Vec<(u64, Hash)> = (lock(&self.index).values())
            .filter(is_listed)
            .map(Summary::order)
            .collect();
        listed.sort_unstable();
        listed.into_iter().map(|(_, id)| id).collect()
    }

    /// Everybody who may read a message about this draft.
    pub fn readers_of_draft(&self, draft: &Hash) -> Readers {
        let mut readers = Readers::default();
        for one in lock(&self.index).values() {
            if (one.kind, &one.subject) == (Kind::Draft, draft) {
                readers.add(&one.readers);
            }
        }
        readers
    }

    /// The messages that the author with this key has sent about its own drafts.
    pub fn drafts_of(&self, key: &Bytes) -> Vec<Arc<SentDraft>> {
        let range = (key.clone(), Hash::ZERO)..=(key.clone(), Hash([u8::MAX; 32]));
        let drafts = lock(&self.own_drafts);
        drafts.range(range).map(|(_, sent)| sent.clone()).collect()
    }

    /// The message with this id, if it is stored and intact.
    pub fn read(&self, id: &Hash) -> Option<StoredInboxMessage> {
        let is_stored = lock(&self.index).contains_key(id);
        is_stored.then(|| self.read_file(id))?
    }

    /// The summary of the message with this id, if it is stored.
    pub fn summary(&self, id: &Hash) -> Option<Summary> {
        lock(&self.index).get(id).cloned()
    }

    /// Deletes the messages for which `is_obsolete` is true.
    pub fn remove_if(&self, is_obsolete: impl Fn(&Summary) -> bool) {
        for id in self.ids() {
            if self
                .summary(&id)
                .is_some_and(|summary| is_obsolete(&summary))
            {
                self.remove(&id);
            }
        }
    }

    fn insert(&self, summary: Summary) {
        let mut index = lock(&self.index);
        if let Some(sent) = summary.own_draft.clone() {
            lock(&self.own_drafts).insert((summary.sender_key.clone(), summary.id), sent);
        }
        index.insert(summary.id, summary);
    }

    fn remove(&self, id: &Hash) {
        let mut index = lock(&self.index);
        if let Some(summary) = index.remove(id) {
            lock(&self.own_drafts).remove(&(summary.sender_key, *id));
        }
        drop(index);
        // If this fails, the file is found and deleted after the next start.
        let _ = fs::remove_file(self.path(id));
    }

    /// A file has the hash of the stored message, which also covers its readers, and then the message.
    fn write_file(&self, id: &Hash, stored: &StoredInboxMessage) -> io::Result<()> {
        let bytes = stored.encode_to_vec();
        #[expect(clippy::disallowed_methods, reason = "the data folder is locked")]
        let mut file = private_file().open(self.path(id))?;
        file.write_all(hash::plain(&bytes).as_bytes())?;
        file.write_all(&bytes)?;
        file.sync_all()?;
        sync_folder(&self.folder)
    }

    fn read_file(&self, id: &Hash) -> Option<StoredInboxMessage> {
        let bytes = match own_file::read(self.path(id)) {
            Ok(bytes) => bytes,
            Err(error) if error.kind() == io::ErrorKind::NotFound => Vec::new(),
            Err(error) => {
                tracing::warn!(%id, %error, "cannot read a message of the inbox");
                return None;
            }
        };
        let parts = bytes.split_first_chunk::<32>();
        let intact = parts.filter(|(sum, rest)| hash::plain(rest).0 == **sum);
        let stored = intact.and_then(|(_, rest)| StoredInboxMessage::decode(rest).ok());
        if stored.is_none() {
            self.remove(id);
        }
        stored
    }

    fn path(&self, id: &Hash) -> PathBuf {
        self.folder.join(id.to_string())
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use cairn_ledger::data::inbox::Credential;
    use cairn_ledger::encoding::canonical;
    use cairn_proto::v1::{self, DraftAction, Role, TagsMessage};
    use ed25519_dalek::SigningKey;

    use super::*;

    const CHAIN: Hash = Hash([7; 32]);
    const LIMITS: Limits = Limits {
        author: (3, 10_000),
        node: (4, 100_000),
    };

    fn author(n: u8) -> Caller {
        let (id, role) = (vec![n; 32].into(), Role::Notary);
        Caller { id, role }
    }

    /// Stores tags of `sender` for a lottery, which only the sender may read.
    fn put(
        store: &Store,
        (sender, lottery): (u8, u8),
        sent_ms: u64,
        rows: usize,
    ) -> Result<Hash, StoreError> {
        let tags = Content::Tags(TagsMessage {
            lottery_id: vec![lottery; 32].into(),
            inner_tags: vec![0; 32 * rows].into(),
            tags: Bytes::new(),
        });
        let key = Credential::own(Box::new(SigningKey::from_bytes(&[sender; 32])));
        let signed = key.message(&CHAIN, sent_ms, tags).unwrap();
        let message = inbox::open(&CHAIN, &signed).unwrap();
        let stored = StoredInboxMessage {
            message: Some(signed),
            sender: author(sender).id,
            readers: vec![author(sender).id],
            reader_roles: Vec::new(),
        };
        let summary = Summary::of(&message, &stored);
        store.put(summary, &stored, |old| old.is_expired(sent_ms))?;
        Ok(message.id)
    }

    #[test]
    fn number_size_and_lifetime_are_limited_for_each_author() {
        let folder = tempfile::tempdir().unwrap();
        let store = Store::open(folder.path(), &CHAIN, LIMITS).unwrap();
        let is_limited = |put| matches!(put, Err(StoreError::AuthorLimit(3, 10_000)));
        put(&store, (1, 1), 1, 200).unwrap();
        assert!(is_limited(put(&store, (1, 2), 2, 200)), "size");
        put(&store, (1, 2), 2, 1).unwrap();
        put(&store, (1, 3), 3, 1).unwrap();
        assert!(is_limited(put(&store, (1, 4), 4, 1)), "number");
        // At its limit, an author can still replace a message, and others are not affected.
        put(&store, (1, 1), 5, 200).unwrap();
        put(&store, (2, 1), 6, 1).unwrap();
        let full = put(&store, (3, 1), 7, 1);
        assert!(matches!(full, Err(StoreError::NodeLimit)), "{full:?}");

        assert_eq!(store.list(&author(1), LIFETIME_MS + 1).len(), 3);
        assert_eq!(store.list(&author(1), LIFETIME_MS + 3).len(), 1);
        assert_eq!(store.list(&author(3), 0), []);
        put(&store, (1, 4), LIFETIME_MS + 3, 1).unwrap();
        assert_eq!(fs::read_dir(folder.path()).unwrap().count(), 3);
    }

    #[test]
    fn a_withdrawn_draft_makes_room_and_its_withdrawal_survives_a_restart() {
        let folder = tempfile::tempdir().unwrap();
        let limits = Limits {
            node: (100, 100_000),
            ..LIMITS
        };
        let store = Store::open(folder.path(), &CHAIN, limits).unwrap();
        let key = SigningKey::from_bytes(&[1; 32]);
        let author_key = Bytes::copy_from_slice(key.verifying_key().as_bytes());
        let credential = Credential::own(Box::new(key));
        let send = |nonce: u8, action: DraftAction, sent_ms: u64| {
            let envelope = canonical::encode(&v1::Envelope {
                author: author_key.clone(),
                nonce: vec![nonce; 16].into(),
                not_after_ms: 100,
                ..v1::Envelope::default()
            });
            let content = Content::Draft(v1::DraftMessage {
                entry: Some(v1::SignedEntry {
                    envelope,
                    ..v1::SignedEntry::default()
                }),
                action: action.into(),
                reason: String::new(),
            });
            let signed = credential.message(&CHAIN, sent_ms, content).unwrap();
            let message = inbox::open(&CHAIN, &signed).unwrap();
            let stored = StoredInboxMessage {
                message: Some(signed),
                sender: author(1).id,
                ..StoredInboxMessage::default()
            };
            store.put(Summary::of(&message, &stored), &stored, |_| false)
        };
        for first in [0, 3] {
            for nonce in first..first + 3 {
                send(nonce, DraftAction::Share, 1).unwrap();
            }
            assert!(send(9, DraftAction::Share, 1).is_err());
            for nonce in first..first + 3 {
                send(nonce, DraftAction::Withdraw, 2).unwrap();
            }
        }
        assert!(
            send(9, DraftAction::Share, 3).is_err(),
            "withdrawals are limited too"
        );
        let restarted = Store::open(folder.path(), &CHAIN, limits).unwrap();
        let sent = restarted.drafts_of(&author_key);
        assert_eq!(sent.iter().filter(|sent| sent.is_withdrawn).count(), 6);
        send(9, DraftAction::Share, 101).unwrap();
        assert_eq!(store.drafts_of(&author_key).len(), 1);
    }

    #[test]
    fn a_restart_keeps_the_latest_messages_and_drops_damaged_files() {
        let folder = tempfile::tempdir().unwrap();
        let open = || Store::open(folder.path(), &CHAIN, LIMITS).unwrap();
        let store = open();
        let replaced = put(&store, (1, 1), 1, 1).unwrap();
        let its_file = fs::read(store.path(&replaced)).unwrap();
        let latest = put(&store, (1, 1), 2, 1).unwrap();
        let late = put(&store, (1, 1), 1, 1);
        assert!(matches!(late, Err(StoreError::Replaced)), "{late:?}");
        // A crash came before the replaced file was deleted, and while another was written.
        fs::write(store.path(&replaced), &its_file).unwrap();
        let cut = put(&store, (1, 2), 3, 1).unwrap();
        fs::write(store.path(&cut), &its_file[..its_file.len() / 2]).unwrap();
        // One bit of the readers has changed.
        let flipped = store.path(&put(&store, (2, 1), 4, 1).unwrap());
        let mut bytes = fs::read(&flipped).unwrap();
        *bytes.last_mut().unwrap() ^= 1;
        fs::write(&flipped, bytes).unwrap();

        let store = open();
        assert_eq!(store.ids(), [latest]);
        assert!(store.read(&latest).is_some());
        assert_eq!(fs::read_dir(folder.path()).unwrap().count(), 1);
    }
}
