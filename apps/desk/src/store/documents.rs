//! Documents that entries refer to. The ledger has only their hashes; here they have names.
//!
//! A document is in a folder that is named after the hash that it had when it was chosen.

use std::fs;
use std::path::{Path, PathBuf};

use cairn_client::evidence::document_hash;
use cairn_client::failure::Failure;
use cairn_client::file::folder_of;
use cairn_client::ids::parse_hash;
use cairn_ledger::hash::{self, Hash};

use crate::store::folder::{self, Folder, Upload, file_error};

/// A document that somebody chose.
#[derive(Debug)]
pub struct Document {
    /// The office's copy.
    pub path: PathBuf,
    /// The hash of what was chosen, whatever has become of the copy.
    pub hash: Hash,
}

impl Document {
    /// The document that [`save`] put at this path.
    pub fn at(path: &Path) -> Result<Document, Failure> {
        let name = folder_of(path).file_name().unwrap_or_default();
        let hash = parse_hash(&name.to_string_lossy());
        Ok(Document {
            path: path.to_owned(),
            hash: hash.map_err(|_| file_error(path, &"its hash is unknown: choose it again"))?,
        })
    }

    /// Whether the copy is still what was chosen.
    pub fn is_intact(&self) -> bool {
        document_hash(&self.path).is_ok_and(|hash| hash == self.hash)
    }
}

/// The present hash of a file that the desk made. An upload has its [`Document::hash`] instead.
pub fn hash_of(own_file: &Path) -> Result<Hash, Failure> {
    document_hash(own_file)
}

/// Keeps a document under its name. An empty file, such as a scan that failed, proves nothing and is refused.
pub fn save(folder: &Folder, upload: &Upload) -> Result<Document, Failure> {
    let saved = upload.document.get().copied();
    let hash = saved.map_or_else(|| document_hash(&upload.path), Ok)?;
    if hash == hash::plain(&[]) {
        let name = &upload.name;
        let failure = Failure::usage(format!("{name} is empty: choose the document again"));
        return Err(failure.in_chinese(format!("“{name}”是空文件。请重新选择文件。")));
    }
    let dir = folder.documents().join(hash.to_string());
    let path = dir.join(&upload.name);
    if saved.is_none() {
        folder::create(&dir)?;
        upload.move_to(&path)?;
        upload.document.get_or_init(|| hash);
    }
    Ok(Document { path, hash })
}

/// The name of the document with this hash, if the office has it.
pub fn name(folder: &Folder, hash: &[u8]) -> Option<String> {
    let hash = Hash::from_slice(hash)?;
    let mut files = fs::read_dir(folder.documents().join(hash.to_string())).ok()?;
    let file = files.next()?.ok()?;
    Some(file.file_name().to_string_lossy().into_owned())
}
