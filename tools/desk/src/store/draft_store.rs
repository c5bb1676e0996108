//! Drafts that the office keeps, from other offices and its own, as files in the office's folder.
//!
//! A draft is filed under its entry's id, which covers all that it says. If it comes again with more
//! signatures, they are added.

use std::fs;
use std::path::{Path, PathBuf};

use cairn_client::failure::Failure;
use cairn_client::session::parse_hash;
use cairn_client::submit::entry_id;
use cairn_client::{drafts, system};
use cairn_ledger::hash::Hash;
use cairn_proto::v1;
use serde::{Deserialize, Serialize};

use crate::store::folder::{self, Folder, file_error};

/// A draft in the inbox.
#[derive(Debug, Clone)]
pub struct StoredDraft {
    /// The id of the entry.
    pub id: Hash,
    /// The entry.
    pub entry: v1::SignedEntry,
    /// What the office knows about it.
    pub meta: DraftMeta,
}

/// What the office knows about a draft.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct DraftMeta {
    /// The name of the file in which it came, for the file that is forwarded.
    pub file: String,
    /// When it came.
    pub at_ms: u64,
    /// Why the office does not sign it. Empty: it has not refused.
    pub refused: String,
    /// Whether it is recorded, so that nobody has to ask again.
    pub is_recorded: bool,
    /// What it does, in Chinese and in English, once it is recorded.
    pub title: (String, String),
    /// What the office should know about its own draft, in both languages.
    pub note: (String, String),
}

impl StoredDraft {
    /// Reads the draft with this id.
    pub fn read(folder: &Folder, id: &Hash) -> Result<StoredDraft, Failure> {
        let entry = drafts::read(&draft_path(folder, id))?;
        if entry_id(&entry) != *id {
            let message = format!(
                "{} contains another draft",
                draft_path(folder, id).display()
            );
            return Err(Failure::Failed(message));
        }
        let meta = fs::read(meta_path(folder, id)).ok();
        let meta = meta.and_then(|text| serde_json::from_slice(&text).ok());
        Ok(StoredDraft {
            id: *id,
            entry,
            meta: meta.unwrap_or_default(),
        })
    }

    /// Writes the draft and what is known about it.
    pub fn write(&self, folder: &Folder) -> Result<(), Failure> {
        drafts::write(&draft_path(folder, &self.id), &self.entry)?;
        let path = meta_path(folder, &self.id);
        let text = serde_json::to_vec(&self.meta).map_err(|error| file_error(&path, &error))?;
        folder::write(&path, &text)
    }
}

/// Files the draft in the file at `path`, which came as `name`. Returns its id.
pub fn add(folder: &Folder, chain_id: &Hash, path: &Path, name: &str) -> Result<Hash, Failure> {
    let id = save(folder, chain_id, drafts::read(path)?, name)?;
    let _ = fs::remove_file(path);
    Ok(id)
}

/// Files a draft under this name. Returns its id.
pub fn save(
    folder: &Folder,
    chain_id: &Hash,
    entry: v1::SignedEntry,
    name: &str,
) -> Result<Hash, Failure> {
    let ledger = drafts::envelope(&entry)?.chain_id;
    if ledger != chain_id.as_bytes()[..] {
        let message = format!("this draft is for another ledger: {}", hex::encode(ledger));
        return Err(Failure::Failed(message));
    }
    let id = entry_id(&entry);
    let mut item = StoredDraft::read(folder, &id).unwrap_or(StoredDraft {
        id,
        entry: entry.clone(),
        meta: DraftMeta {
            file: name.to_owned(),
            at_ms: system::now_ms(),
            ..DraftMeta::default()
        },
    });
    for signature in entry.signatures {
        if !item.entry.signatures.contains(&signature) {
            item.entry.signatures.push(signature);
        }
    }
    let order = |signature: &v1::Signature| (signature.public_key.clone(), signature.purpose);
    item.entry.signatures.sort_by_key(order);
    item.write(folder)?;
    Ok(id)
}

/// All drafts, the newest first.
pub fn all(folder: &Folder) -> Vec<StoredDraft> {
    let files = fs::read_dir(folder.inbox()).into_iter().flatten().flatten();
    let ids = files.filter_map(|file| {
        let name = file.file_name().into_string().ok()?;
        parse_hash(name.strip_suffix(".draft")?).ok()
    });
    let mut items: Vec<StoredDraft> = ids
        .filter_map(|id| StoredDraft::read(folder, &id).ok())
        .collect();
    items.sort_by_key(|item| std::cmp::Reverse(item.meta.at_ms));
    items
}

/// Removes a draft from this desk.
pub fn remove(folder: &Folder, id: &Hash) -> Result<(), Failure> {
    let _ = fs::remove_file(meta_path(folder, id));
    let path = draft_path(folder, id);
    fs::remove_file(&path).map_err(|error| file_error(&path, &error))
}

/// A file for a draft that a step is about to write.
pub fn new_draft_path(folder: &Folder) -> PathBuf {
    let name = hex::encode(system::random::<8>());
    folder.uploads().join(format!("{name}.draft"))
}

fn draft_path(folder: &Folder, id: &Hash) -> PathBuf {
    folder.inbox().join(format!("{id}.draft"))
}

fn meta_path(folder: &Folder, id: &Hash) -> PathBuf {
    folder.inbox().join(format!("{id}.json"))
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use bytes::Bytes;
    use cairn_ledger::entry;
    use ed25519_dalek::SigningKey;

    use super::*;

    #[test]
    fn a_draft_that_comes_again_brings_signatures_and_cannot_change() {
        let home = tempfile::tempdir().unwrap();
        let folder = Folder::open(home.path()).unwrap();
        let chain = Hash([5; 32]);
        let key = |n: u8| SigningKey::from_bytes(&[n; 32]);
        let made = |body: &'static [u8]| entry::Draft {
            kind: v1::EntryKind::LotteryVoid,
            visibility: v1::Visibility::Public,
            subject: Bytes::new(),
            nonce: [1; 16],
            not_after_ms: 1,
            body: Bytes::from_static(body),
        };
        let file = |entry: &v1::SignedEntry| {
            let path = new_draft_path(&folder);
            drafts::write(&path, entry).unwrap();
            path
        };
        let first = entry::compose(&chain, made(b"\x10\x01"), &key(1), &[]);
        let id = add(&folder, &chain, &file(&first), "a.draft").unwrap();
        let mut signed = first.clone();
        drafts::sign(&chain, &mut signed, &key(2)).unwrap();
        assert_eq!(add(&folder, &chain, &file(&signed), "b.draft").unwrap(), id);
        // An older copy takes nothing away.
        add(&folder, &chain, &file(&first), "a.draft").unwrap();
        let item = StoredDraft::read(&folder, &id).unwrap();
        assert_eq!((item.entry, item.meta.file.as_str()), (signed, "a.draft"));

        let other = entry::compose(&chain, made(b"\x10\x02"), &key(1), &[]);
        let other = add(&folder, &chain, &file(&other), "a.draft").unwrap();
        assert_ne!(other, id);
        assert_eq!(all(&folder).len(), 2);
        // Somebody replaces the file that was read by another draft.
        fs::copy(draft_path(&folder, &other), draft_path(&folder, &id)).unwrap();
        let replaced = StoredDraft::read(&folder, &id).unwrap_err().to_string();
        assert!(replaced.contains("another draft"), "{replaced}");
        let elsewhere = add(&folder, &Hash([6; 32]), &file(&first), "a.draft").unwrap_err();
        assert!(
            elsewhere.to_string().contains("another ledger"),
            "{elsewhere}"
        );
    }
}
