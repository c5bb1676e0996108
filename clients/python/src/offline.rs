//! What needs no node: hashes, signed entries as files, and proofs.

use std::io::Write as _;
use std::path::{Path, PathBuf};

use cairn_client::file::{self, own_file};
use cairn_client::ids::parse_hash;
use cairn_client::result_kind::{ResultKind, expect_replaceable};
use cairn_client::{drafts, private_file, proofs};
use cairn_json::{proof, write};
use cairn_ledger::apps::kv::{name_hash, recorded};
use cairn_ledger::apps::lottery::check::Opening;
use cairn_ledger::data::admission;
use cairn_ledger::encoding::canonical;
use cairn_ledger::entry;
use cairn_ledger::hash::{self, Hash};
use cairn_ledger::verify::facts::ReadingTime;
use cairn_ledger::verify::open_file;
use cairn_proto::v1;
use pyo3::exceptions::PyFileExistsError;
use pyo3::prelude::*;
use serde_json::{Map, Value};

use crate::key::Key;
use crate::runtime::{exception, of_file, raised, usage};

/// An id of 64 hex digits; `what` names it.
pub fn id(py: Python<'_>, what: &str, text: &str) -> PyResult<Hash> {
    parse_hash(text).map_err(|why| usage(py, &format!("{what} {why}")))
}

/// The keys and values of a dictionary, from its JSON.
pub fn dictionary(py: Python<'_>, json: &str) -> PyResult<Map<String, Value>> {
    serde_json::from_str(json)
        .map_err(|error| usage(py, &format!("the dictionary is invalid: {error}")))
}

/// What a proof file proves, as JSON. `opening` is the salt, the identity and the holder key.
#[pyfunction]
pub fn verify(
    py: Python<'_>,
    file: &[u8],
    chain_id: &str,
    opening: Option<(String, String, String)>,
    requested_ms: Option<u64>,
    clock_ms: u64,
) -> PyResult<String> {
    let pinned = id(py, "the chain id", chain_id)?;
    let opened = match &opening {
        None => None,
        Some((salt, identity, holder_key)) => {
            let key = hex::decode(holder_key);
            let key = key.map_err(|_| usage(py, "the holder key must be hex digits"))?;
            Some((id(py, "the salt", salt)?, identity, key))
        }
    };
    let opening = opened.as_ref().map(|(salt, identity, key)| Opening {
        salt: &salt.0,
        identity,
        holder_key: key,
    });
    let time = ReadingTime::new(requested_ms, clock_ms);
    let proven = py.detach(|| proof::verify_at(&pinned, file, opening.as_ref(), time));
    let proven = proven.map_err(|why| {
        let reason = if why.is_newer() {
            "NEWER_VERSION"
        } else {
            "INVALID_PROOF"
        };
        exception(py, "InvalidProof", &why.to_string(), reason)
    });
    Ok(proven?.to_string())
}

/// BLAKE3 of a document, as its evidence has it.
#[pyfunction]
pub fn hash_bytes(document: &[u8]) -> String {
    hash::plain(document).to_string()
}

/// The hash under which an author's register has a name.
#[pyfunction]
pub fn hash_name(py: Python<'_>, author: &str, name: &str) -> PyResult<String> {
    let author = id(py, "the author's id", author)?;
    Ok(name_hash(&author.0, name).to_string())
}

/// BLAKE3 of a file of any size.
#[pyfunction]
pub fn hash_file(py: Python<'_>, path: PathBuf) -> PyResult<String> {
    let hashed = py.detach(|| {
        let mut hasher = blake3::Hasher::new();
        hasher.update_reader(own_file::open(&path)?)?;
        Ok::<_, std::io::Error>(hasher.finalize())
    });
    let hashed = hashed.map_err(|error| of_file(&error, &path))?;
    Ok(hashed.to_hex().to_string())
}

/// The entry with these canonical bytes.
pub fn decoded(py: Python<'_>, entry: &[u8]) -> PyResult<v1::SignedEntry> {
    let decoded = canonical::decode(entry);
    decoded.map_err(|error| usage(py, &format!("this is no signed entry: {error}")))
}

/// The bytes of the entry in a draft file.
#[pyfunction]
pub fn read_entry(py: Python<'_>, draft: &[u8]) -> PyResult<Vec<u8>> {
    let entry = entry::read_draft(draft);
    let entry = entry.map_err(|error| usage(py, &format!("this is no draft: {error}")))?;
    let envelope = drafts::envelope(&entry).map_err(|failure| raised(py, &failure))?;
    let chain_id = Hash::from_slice(&envelope.chain_id).unwrap_or_default();
    let signed = admission::verify_signatures(&chain_id, &entry.envelope, &entry.signatures);
    signed.map_err(|error| {
        usage(
            py,
            &format!("the draft was changed after it was signed: {error}"),
        )
    })?;
    Ok(canonical::encode(&entry).to_vec())
}

/// Writes the draft file of an entry. Only its owner can read one with restricted values.
#[pyfunction]
#[expect(
    clippy::disallowed_methods,
    reason = "the caller's entry, which does not depend on the old content"
)]
pub fn save_draft(py: Python<'_>, path: PathBuf, entry: &[u8]) -> PyResult<()> {
    let entry = decoded(py, entry)?;
    expect_replaceable(&path, &[ResultKind::DRAFT]).map_err(|failure| exists(&failure))?;
    let is_lost = |old: v1::SignedEntry| old.signatures.len() > 1 && old.envelope != entry.envelope;
    if path.is_file() && drafts::read(&path).is_ok_and(is_lost) {
        let name = path.display();
        return Err(exists(&format!(
            "{name} is another draft that others have signed; choose another file"
        )));
    }
    let envelope: v1::Envelope = canonical::decode(&entry.envelope).unwrap_or_default();
    if recorded::is_register_write(envelope.kind()) {
        return drafts::write(&path, &entry).map_err(|failure| raised(py, &failure));
    }
    write_file(&path, &entry::write_draft(&entry))
}

/// Writes a proof file. Only its owner can read one with a health code or restricted content.
#[pyfunction]
#[expect(
    clippy::disallowed_methods,
    reason = "a result, which does not depend on the old content"
)]
pub fn save_proof(py: Python<'_>, path: PathBuf, content: &[u8], chain_id: &str) -> PyResult<()> {
    expect_replaceable(&path, &[ResultKind::PROOF]).map_err(|failure| exists(&failure))?;
    let proof = open_file(&id(py, "the chain id", chain_id)?, content);
    if file::is_stream(&path) || proof.is_ok_and(|proof| !proofs::is_private(&proof)) {
        return write_file(&path, content);
    }
    // A link stays, and its target is replaced.
    let target = path.canonicalize().unwrap_or_else(|_| path.clone());
    private_file::write(&target, |out| out.write_all(content))
        .map_err(|error| not_written(&error, &path))
}

/// Writes a file, unless that would replace one that cannot be created again.
#[expect(
    clippy::disallowed_methods,
    reason = "a result, which does not depend on the old content"
)]
fn write_file(path: &Path, content: &[u8]) -> PyResult<()> {
    file::replace(path, content).map_err(|error| not_written(&error, path))
}

fn exists(message: &dyn std::fmt::Display) -> PyErr {
    pyo3::exceptions::PyFileExistsError::new_err(message.to_string())
}

fn not_written(error: &std::io::Error, path: &Path) -> PyErr {
    match error.raw_os_error() {
        Some(_) => of_file(error, path),
        None => PyFileExistsError::new_err(format!("{}: {error}", path.display())),
    }
}

/// An entry as JSON.
#[pyfunction]
pub fn show_entry(py: Python<'_>, entry: &[u8]) -> PyResult<String> {
    decoded(py, entry)?;
    Ok(write::draft(entry).unwrap_or_default().to_string())
}

/// The entry with one more approval.
#[pyfunction]
pub fn approve(py: Python<'_>, entry: &[u8], chain_id: &str, key: &Key) -> PyResult<Vec<u8>> {
    let mut entry = decoded(py, entry)?;
    let pinned = id(py, "the chain id", chain_id)?;
    drafts::envelope(&entry).map_err(|failure| raised(py, &failure))?;
    let signed = drafts::sign(&pinned, &mut entry, &key.0);
    signed.map_err(|failure| raised(py, &failure))?;
    Ok(canonical::encode(&entry).to_vec())
}
