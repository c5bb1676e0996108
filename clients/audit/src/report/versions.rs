//! Fetches and verifies the history of a name, and the time by which each version was recorded.
//!
//! The history shows only ledger times, which the leader sets. The proven time of a version is in the receipt of its
//! entry, so a report comes with both kinds of proof.

use bytes::Bytes;
use cairn_client::failure::Failure;
use cairn_client::ids::EntryKey;
use cairn_client::kv::{self, ReadOptions, VerifiedName, Version};
use cairn_client::progress::Progress;
use cairn_client::session::Session;
use cairn_ledger::hash::Hash;
use cairn_ledger::verify;
use cairn_proto::v1;
use futures::{StreamExt as _, TryStreamExt as _, stream};

/// The file with the proof of all versions.
pub(super) const HISTORY_FILE: &str = "history.proof";
/// The number of receipts that are requested at once.
const IN_FLIGHT: usize = 8;

/// The proven versions of a name.
#[derive(Debug)]
pub(super) struct Versions {
    pub name: VerifiedName,
    /// The newest versions, in ascending order.
    pub listed: Vec<Dated>,
    pub proofs: Vec<(String, v1::ProofFile)>,
}

/// A version with its proven time.
#[derive(Debug)]
pub(super) struct Dated {
    pub version: Version,
    pub certified_by_ms: u64,
}

/// The file with the receipt of a version.
pub(super) fn receipt_file(version: u64) -> String {
    format!("version-{version}.proof")
}

/// Whether a report could give this name to one of its proofs.
pub fn is_proof_name(file_name: &str) -> bool {
    let digits = file_name.trim_matches(|letter: char| !letter.is_ascii_digit());
    file_name == HISTORY_FILE
        || digits
            .parse()
            .is_ok_and(|version| receipt_file(version) == file_name)
}

/// Proves all versions, and the times of the newest `max_listed`. The latest version is always listed.
pub(super) async fn fetch(
    session: &Session,
    author: &Hash,
    name: &str,
    max_listed: u64,
    progress: &dyn Progress,
) -> Result<Versions, Failure> {
    let mut options = ReadOptions::default();
    options.with_history = true;
    // The acts of a revoked author are still audited. The report begins with a warning.
    options.allow_revoked = true;
    let proven = kv::read(session, author, name, options).await?;
    let all = &proven.name.versions;
    let max_listed = usize::try_from(max_listed).unwrap_or(usize::MAX).max(1);
    let newest = &all[all.len().saturating_sub(max_listed)..];

    let mut listed = Vec::new();
    let mut proofs = vec![(HISTORY_FILE.to_owned(), proven.file)];
    progress.begin("receipts");
    let requests =
        stream::iter(newest.iter().cloned()).map(|version| with_receipt(session, version));
    let mut receipts = requests.buffered(IN_FLIGHT);
    while let Some((dated, file)) = receipts.try_next().await? {
        proofs.push((receipt_file(dated.version.state.version), file));
        listed.push(dated);
        progress.at(listed.len() as u64, newest.len() as u64);
    }
    drop(receipts);
    Ok(Versions {
        name: proven.name,
        listed,
        proofs,
    })
}

async fn with_receipt(
    session: &Session,
    version: Version,
) -> Result<(Dated, v1::ProofFile), Failure> {
    let leaf = version.state.leaf_index;
    let (receipt, entry) = session.earliest_receipt(EntryKey::Leaf(leaf)).await?;
    if version.state.entry_id != entry.id.0[..] {
        let expected = hex::encode(&version.state.entry_id);
        return Err(Failure::fork(format!(
            "the entries {expected} and {} are both certified as leaf {leaf}",
            entry.id
        )));
    }
    let dated = Dated {
        version,
        certified_by_ms: entry.checkpoint.certified_by_ms(),
    };
    // The history has the values, so no receipt is restricted.
    Ok((
        dated,
        verify::entry_file(&session.chain, receipt, Bytes::new()),
    ))
}
