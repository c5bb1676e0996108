//! Exports the public record of a lottery to one file.
//!
//! The record is verified and recomputed before it is written. Anybody can verify the file offline
//! with the chain id.

use std::path::Path;

use cairn_audit::lottery::history::History;
use cairn_audit::lottery::record::{self, Record};
use cairn_client::failure::Failure;
use cairn_client::file;
use cairn_client::progress::Progress;
use cairn_client::session::Session;
use cairn_ledger::hash::Hash;

use super::fetch::fetch;

/// A record that was written.
#[derive(Debug)]
pub struct Exported {
    /// The record.
    pub record: Record,
    /// Length of the file.
    pub bytes: usize,
}

/// Writes the record of the lottery `id` to `path`. The progress counts blocks.
#[expect(
    clippy::disallowed_methods,
    reason = "a result, which does not depend on the old content"
)]
pub async fn export(
    session: &Session,
    id: &Hash,
    path: &Path,
    progress: &dyn Progress,
) -> Result<Exported, Failure> {
    let file = fetch(session, id, progress).await?;
    let bytes = record::encode(&file);
    let record =
        Record::of(&session.chain, file).map_err(|failure| failure.during(session.node()))?;
    History::of(&session.chain, &record)?;
    file::replace(path, &bytes)
        .map_err(|error| Failure::failed(format!("cannot write {}: {error}", path.display())))?;
    Ok(Exported {
        record,
        bytes: bytes.len(),
    })
}
