//! Every entry is stored here before it is sent, until it is known what became of it.
//!
//! Usually the step that sends an entry sees its outcome, and the file is gone at once. If the answer is lost, the
//! members certify nothing, or the desk ends, the entry is *left over*. [`Outbox::settle`] sends it again, which is
//! safe because the ledger records an entry only once, and replaces it by a note for the clerk.
//!
//! Redemptions are different. One that is recorded stays until the goods are handed over, and none is sent again,
//! because its winner may have gone to another shop. The counter settles them.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use cairn_client::failure::{Failure, FailureKind};
use cairn_client::ids::parse_hash;
use cairn_client::session::Session;
use cairn_client::submit::{entry_id, is_checked};
use cairn_client::{drafts, system};
use cairn_files::own_file;
use cairn_ledger::encoding::canonical;
use cairn_ledger::hash::Hash;
use cairn_proto::v1::{self, EntryKind, EntryState, WaitFor};
use serde::{Deserialize, Serialize};

use crate::store::folder::{self, Folder, file_error};

/// A file with this ending has a time in microseconds (8 bytes, big-endian), and the signed entry.
const ENTRY: &str = "entry";
/// A file with this ending has a [`Note`].
const NOTE: &str = "json";

/// The entries whose outcome is not settled.
#[derive(Debug)]
pub struct Outbox {
    folder: PathBuf,
    /// Those that were here when the desk started.
    earlier: BTreeSet<Hash>,
    state: Arc<Mutex<State>>,
    settling: tokio::sync::Mutex<()>,
}

#[derive(Debug, Default)]
struct State {
    /// The entries that a session is still busy with, each with the number of that session and its kind.
    sending: BTreeMap<Hash, (u64, EntryKind)>,
    sessions: u64,
    /// The time of the newest entry. No two have the same, because chunks have to be sent in their order.
    newest_us: u64,
}

/// An entry that is left over.
#[derive(Debug, Clone)]
pub struct Kept {
    /// Its id.
    pub id: Hash,
    /// The entry.
    pub entry: v1::SignedEntry,
    /// Its envelope.
    pub envelope: v1::Envelope,
    /// Whether the desk was restarted since it was sent.
    pub is_from_earlier_run: bool,
    sent_us: u64,
}

impl Kept {
    /// When it was first sent.
    pub fn sent_ms(&self) -> u64 {
        self.sent_us / 1_000
    }
}

/// What became of an entry that was left over. It has nothing of the entry's body.
#[derive(Debug, Serialize, Deserialize)]
pub struct Note {
    /// The entry's id, in hex.
    pub id: String,
    /// Its kind.
    pub kind: i32,
    /// When it was first sent.
    pub sent_ms: u64,
    /// Its outcome.
    pub outcome: Outcome,
}

/// A final outcome.
#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Outcome {
    /// It is at this leaf.
    Recorded(u64),
    /// The rules rejected it for this reason.
    Rejected(i32),
    /// No block can contain it any more.
    Expired,
}

impl Outbox {
    /// The outbox in the office's folder.
    pub fn open(folder: &Folder) -> Outbox {
        let mut outbox = Outbox {
            folder: folder.outbox(),
            earlier: BTreeSet::new(),
            state: Arc::default(),
            settling: tokio::sync::Mutex::default(),
        };
        outbox.earlier = outbox.ids(ENTRY).into_iter().collect();
        outbox
    }

    /// The same session, which stores its entries here. Those without an outcome are left over when it ends.
    pub fn attach(&self, session: Session) -> Session {
        let mut state = lock(&self.state);
        state.sessions += 1;
        session.with_outbox(Arc::new(Sender {
            number: state.sessions,
            folder: self.folder.clone(),
            state: self.state.clone(),
        }))
    }

    /// The redemptions that are left over, the oldest first.
    pub fn redemptions(&self) -> Vec<Kept> {
        self.left_over(true)
    }

    /// All other entries that are left over, the oldest first.
    pub fn unsettled(&self) -> Vec<Kept> {
        self.left_over(false)
    }

    /// The notes that the clerk has not dismissed, the oldest first.
    pub fn notes(&self) -> Vec<Note> {
        let read =
            |id: Hash| serde_json::from_slice(&own_file::read(self.path(&id, NOTE)).ok()?).ok();
        let mut notes: Vec<Note> = self.ids(NOTE).into_iter().filter_map(read).collect();
        notes.sort_by_key(|note| note.sent_ms);
        notes
    }

    /// Deletes an entry, or the note about it.
    pub fn forget(&self, id: &Hash) {
        for ending in [ENTRY, NOTE] {
            let _ = fs::remove_file(self.path(id, ending));
        }
    }

    /// Finds out what became of the [unsettled](Outbox::unsettled) entries. The session must not be attached. Ends at
    /// the first entry about which no node knows enough.
    pub async fn settle(&self, session: &Session) -> Result<(), Failure> {
        if self.unsettled().is_empty() {
            return Ok(());
        }
        let _settling = self.settling.lock().await;
        for kept in self.unsettled() {
            let Some(outcome) = outcome(session, &kept).await? else {
                continue;
            };
            // The step of a chunk shows how far it has come.
            if is_checked(&kept.entry) {
                let note = Note {
                    id: kept.id.to_string(),
                    kind: kept.envelope.kind,
                    sent_ms: kept.sent_ms(),
                    outcome,
                };
                let path = self.path(&kept.id, NOTE);
                let text = serde_json::to_vec(&note).map_err(|error| file_error(&path, &error))?;
                folder::write(&path, &text)?;
            }
            let _ = fs::remove_file(self.path(&kept.id, ENTRY));
        }
        Ok(())
    }

    fn left_over(&self, are_redemptions: bool) -> Vec<Kept> {
        let mut ids = self.ids(ENTRY);
        ids.retain(|id| !lock(&self.state).sending.contains_key(id));
        let mut all: Vec<Kept> = ids.into_iter().filter_map(|id| self.read(id)).collect();
        all.retain(|kept| (kept.envelope.kind() == EntryKind::Redemption) == are_redemptions);
        all.sort_by_key(|kept| kept.sent_us);
        all
    }

    fn read(&self, id: Hash) -> Option<Kept> {
        let bytes = own_file::read(self.path(&id, ENTRY)).ok()?;
        let (sent_us, entry) = bytes.split_first_chunk::<8>()?;
        let entry: v1::SignedEntry = canonical::decode(entry).ok()?;
        Some(Kept {
            id,
            envelope: drafts::envelope(&entry).ok()?,
            entry,
            is_from_earlier_run: self.earlier.contains(&id),
            sent_us: u64::from_be_bytes(*sent_us),
        })
    }

    fn ids(&self, ending: &str) -> Vec<Hash> {
        let files = fs::read_dir(&self.folder).into_iter().flatten().flatten();
        let ids = files.filter_map(|file| {
            let name = file.file_name().into_string().ok()?;
            parse_hash(name.strip_suffix(ending)?.strip_suffix('.')?).ok()
        });
        ids.collect()
    }

    fn path(&self, id: &Hash, ending: &str) -> PathBuf {
        self.folder.join(format!("{id}.{ending}"))
    }
}

/// The outcome of an entry, which is sent again if it has none. None if the nodes refuse it now: an earlier copy may
/// be on its way, so only a block after its end shows that it was not recorded.
async fn outcome(session: &Session, kept: &Kept) -> Result<Option<Outcome>, Failure> {
    let ledger_ms = session
        .at_any_age()
        .checkpoint()
        .await?
        .header()
        .timestamp_ms;
    let mut status = session.entry_status(&kept.id).await?;
    match status.state() {
        EntryState::Certified | EntryState::Rejected => {}
        EntryState::Unknown if ledger_ms > kept.envelope.not_after_ms => {
            return Ok(Some(Outcome::Expired));
        }
        _ => match session.decide(&kept.entry, WaitFor::Certified).await {
            Ok(decided) => status = decided,
            Err(failure)
                if matches!(failure.kind(), FailureKind::Unknown | FailureKind::NotFound) =>
            {
                return Err(failure);
            }
            Err(_) => return Ok(None),
        },
    }
    Ok(Some(match status.state() {
        EntryState::Rejected => Outcome::Rejected(status.reason),
        _ => Outcome::Recorded(status.leaf_index),
    }))
}

/// The part of one session in the outbox.
#[derive(Debug)]
struct Sender {
    number: u64,
    folder: PathBuf,
    state: Arc<Mutex<State>>,
}

impl Sender {
    fn path(&self, id: &Hash) -> PathBuf {
        self.folder.join(format!("{id}.{ENTRY}"))
    }

    /// Deletes an entry that its step has seen the end of. A redemption stays if it `may_be_recorded`.
    fn finish(&self, id: &Hash, may_be_recorded: bool) {
        let mut state = lock(&self.state);
        let kind = state.sending.get(id).map(|(_, kind)| *kind);
        if kind.is_some_and(|kind| !(may_be_recorded && kind == EntryKind::Redemption)) {
            let _ = fs::remove_file(self.path(id));
            state.sending.remove(id);
        }
    }
}

impl cairn_client::outbox::Outbox for Sender {
    fn keep(&self, entry: &v1::SignedEntry) -> Result<(), Failure> {
        let (id, kind) = (entry_id(entry), drafts::envelope(entry)?.kind());
        let sent_us = {
            let mut state = lock(&self.state);
            state.sending.insert(id, (self.number, kind));
            state.newest_us = (state.newest_us + 1).max(system::now_ms() * 1_000);
            state.newest_us
        };
        let path = self.path(&id);
        if path.exists() {
            return Ok(());
        }
        let content = [&sent_us.to_be_bytes()[..], &canonical::encode(entry)[..]].concat();
        folder::write(&path, &content)
    }

    fn decided(&self, status: &v1::EntryStatus) {
        match (Hash::from_slice(&status.entry_id), status.state()) {
            (Some(id), EntryState::Certified) => self.finish(&id, true),
            (Some(id), EntryState::Rejected) => self.finish(&id, false),
            _ => {}
        }
    }

    fn refused(&self, id: &Hash) {
        // A node that did not answer may have taken it before.
        self.finish(id, true);
    }
}

impl Drop for Sender {
    fn drop(&mut self) {
        let mut state = lock(&self.state);
        state
            .sending
            .retain(|_, (number, _)| *number != self.number);
    }
}

fn lock(state: &Mutex<State>) -> MutexGuard<'_, State> {
    state.lock().unwrap_or_else(PoisonError::into_inner)
}
