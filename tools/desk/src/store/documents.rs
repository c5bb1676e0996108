//! Documents that entries refer to. The ledger has only their hashes; here they have names.

use std::fs;
use std::path::PathBuf;

use cairn_client::failure::Failure;
use cairn_ledger::hash::Hash;
use cairn_office::evidence::document_hash;

use crate::store::folder::{Folder, Upload, file_error};

/// Keeps a document under its name, and returns where it is.
pub fn save(folder: &Folder, upload: &Upload) -> Result<PathBuf, Failure> {
    let dir = folder
        .documents()
        .join(document_hash(&upload.path)?.to_string());
    fs::create_dir_all(&dir).map_err(|error| file_error(&dir, &error))?;
    let path = dir.join(&upload.name);
    fs::rename(&upload.path, &path).map_err(|error| file_error(&path, &error))?;
    Ok(path)
}

/// The name of the document with this hash, if the office has it.
pub fn name(folder: &Folder, hash: &[u8]) -> Option<String> {
    let hash = Hash::from_slice(hash)?;
    let mut files = fs::read_dir(folder.documents().join(hash.to_string())).ok()?;
    let file = files.next()?.ok()?;
    Some(file.file_name().to_string_lossy().into_owned())
}
