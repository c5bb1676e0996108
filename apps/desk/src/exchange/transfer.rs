//! One round with the nodes: fetches and files what is new, and sends what they lack.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::atomic::Ordering;

use cairn_client::failure::Failure;
use cairn_client::ids::parse_hash;
use cairn_client::inbox::{self, Credential};
use cairn_client::session::Session;
use cairn_client::system;
use cairn_files::own_file;
use cairn_ledger::entry::Signer;
use cairn_ledger::hash::Hash;

use super::{credentials, incoming, outgoing, status, tags};
use crate::desk::Desk;
use crate::error::DeskError;
use crate::store::draft_store::{DraftMeta, update_meta};
use crate::store::folder::{self, file_error};
use crate::store::keys::{self, Author};

/// How many ids are remembered of messages that the nodes no longer list.
const MAX_UNLISTED: usize = 1_000;

/// The ids of the messages at the nodes that are filed, in hex. For the author's own messages, the value is their
/// [`outgoing::summary`].
type Filed = BTreeMap<String, Option<String>>;

/// Sends a draft that `signer` has just made or signed. A failure is shown with the draft.
pub async fn send(desk: &Desk, session: &Session, signer: &dyn Signer) {
    // Without a delegation, the inbox asks for the key again.
    let _ = credentials::delegate(desk, &session.chain.id, signer);
    refresh(desk, session).await;
}

/// Sends a file with tags that was just made. [`tags::tags_are_sent`] says whether that has worked.
pub async fn send_tags(desk: &Desk, session: &Session, path: &Path) {
    if tags::queue(path).is_ok() {
        refresh(desk, session).await;
    }
}

/// Keeps a refusal or a withdrawal, or takes one back. It waits for a running round, whose message about the draft
/// would otherwise seem to be the later decision.
pub async fn decide(
    desk: &Desk,
    id: &Hash,
    change: impl FnOnce(&mut DraftMeta),
) -> Result<(), DeskError> {
    let _round = desk.exchanging.lock().await;
    Ok(update_meta(&desk.folder, id, |meta| {
        change(meta);
        meta.decided_ms = system::now_ms();
    })?)
}

/// Like [`try_refresh`], for pages that work without it. The inbox shows why it fails.
pub async fn refresh(desk: &Desk, session: &Session) {
    let _ = try_refresh(desk, session).await;
}

/// Files what has arrived for the office's keys, and sends what the nodes lack.
pub async fn try_refresh(desk: &Desk, session: &Session) -> Result<(), DeskError> {
    let own = keys::authors(session, &desk.keys()).await?;
    let _round = desk.exchanging.lock().await;
    let mut result = Ok(());
    for author in &own {
        if let Some(credential) = credentials::of(&desk.folder, &session.chain.id, &author.key) {
            result = result.and(round(desk, session, author, &credential).await);
        }
    }
    let to_sign = status::count_to_sign(desk, session, &own).await?;
    desk.to_sign.store(to_sign, Ordering::Relaxed);
    result
}

async fn round(
    desk: &Desk,
    session: &Session,
    author: &Author,
    credential: &Credential,
) -> Result<(), DeskError> {
    let filed = fetch(desk, session, author, credential).await?;
    let at_nodes: Vec<String> = filed.into_values().flatten().collect();
    let has_sent = outgoing::send(desk, session, author, credential, &at_nodes).await?;
    tags::send_queued(desk, session, author, credential).await?;
    if has_sent {
        // Of two offices that sign at the same time, at least one finds the other's signature now.
        fetch(desk, session, author, credential).await?;
    }
    Ok(())
}

async fn fetch(
    desk: &Desk,
    session: &Session,
    author: &Author,
    credential: &Credential,
) -> Result<Filed, DeskError> {
    let path = filed_path(desk, author);
    let before = own_file::read(&path).unwrap_or_default();
    let before: Filed = serde_json::from_slice(&before).unwrap_or_default();
    let known = before.keys().filter_map(|id| parse_hash(id).ok()).collect();
    let fetched = inbox::fetch(session, credential, &known).await?;

    // Others' messages stay known for a while, because a node that is behind may not list them.
    let mut filed = before.clone();
    let is_crowded = filed.len() > fetched.ids.len() + MAX_UNLISTED;
    filed.retain(|id, own| {
        parse_hash(id).is_ok_and(|id| fetched.ids.contains(&id)) || (own.is_none() && !is_crowded)
    });
    let mut result = Ok(());
    for message in &fetched.messages {
        let is_own = message.sender == author.id;
        match incoming::file(desk, session, message, is_own).await {
            Ok(()) => {
                let summary = is_own.then(|| outgoing::summary(author, &message.content));
                filed.insert(message.id.to_string(), summary);
            }
            // It is fetched again in the next round.
            Err(error) => result = result.and(Err(error)),
        }
    }
    if filed != before {
        save(&path, &filed)?;
    }
    result.map(|()| filed)
}

fn save(path: &Path, filed: &Filed) -> Result<(), Failure> {
    let text = serde_json::to_vec(filed).map_err(|error| file_error(path, &error))?;
    folder::write(path, &text)
}

fn filed_path(desk: &Desk, author: &Author) -> PathBuf {
    let name = format!("{}.filed", hex::encode(&author.id));
    desk.folder.inbox().join(name)
}
