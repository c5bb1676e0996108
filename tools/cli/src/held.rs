//! A checkpoint that the user kept from an earlier visit, and what a newer one adds to it.

use std::path::Path;

use cairn_client::file::{self, text_file};
use cairn_client::json::saved::{self, SavedError};
use cairn_client::session::Session;
use cairn_ledger::data::checkpoint::CertifiedCheckpoint;
use cairn_ledger::encoding::canonical;
use cairn_ledger::encoding::file::FileError;
use cairn_ledger::governance::epochs;
use cairn_ledger::verify::health_codes::trust::Trust;
use cairn_ledger::verify::{self, ProofFileError, rollback};
use cairn_proto::v1;
use serde::Serialize;

use crate::exit::Failure;
use crate::output::{count, entries, line, many, timestamp};

/// Reads a checkpoint: as `checkpoint show --out` writes it, or that of a proof file, of saved responses, or of the
/// trust file in a gate's evidence. It is not verified.
pub fn read(path: &Path) -> Result<v1::Checkpoint, Failure> {
    let context = format!("{} is not a checkpoint", path.display());
    let bytes = read_proof(path)?;
    if let Ok(trust) = Trust::read(&bytes) {
        return Ok(trust.own().newest().to_proto());
    }
    let not_canonical = match canonical::decode(&bytes) {
        Ok(checkpoint) => return Ok(checkpoint),
        Err(error) => error.to_string(),
    };
    let proof = match saved::json_text(&bytes) {
        Some(text) => saved::read(text).map(|saved| saved.file).map_err(unusable),
        None => verify::decode_file(&bytes).map_err(|error| match error {
            ProofFileError::File(FileError::Other(_)) => Failure::invalid_proof(not_canonical),
            error => Failure::invalid_proof(error.to_string()),
        }),
    };
    let proof = proof.map_err(|failure| failure.during(&context))?;
    let checkpoint = saved::certificates(&proof)
        .first()
        .and_then(|(checkpoint, _)| checkpoint.cloned());
    checkpoint
        .ok_or_else(|| Failure::invalid_proof("the proof contains no checkpoint").during(&context))
}

/// The failure for saved responses that prove nothing. A response that is merely missing is no invalid proof.
pub fn unusable(error: SavedError) -> Failure {
    match error {
        SavedError::Incomplete(message) => Failure::usage(message),
        error => Failure::invalid_proof(error.to_string()),
    }
}

/// Fails if the two certificates prove a rollback.
pub fn check_no_rollback(a: &CertifiedCheckpoint, b: &CertifiedCheckpoint) -> Result<(), Failure> {
    rollback::between(a, b).map_or(Ok(()), |found| {
        Err(Failure::fork(format!(
            "{found}. Keep both checkpoints (cairn checkpoint show --out FILE, with a new file for \
             each node), and notify the members"
        )))
    })
}

/// The failure if `held` does not verify because the members went back to before the change that led to it.
pub fn rollback_across_change(
    session: &Session,
    held: &v1::Checkpoint,
    newest: &CertifiedCheckpoint,
) -> Option<Failure> {
    let known = epochs::Epochs::follow(&session.chain, &session.epoch_changes()).ok()?;
    let institutions = rollback::across_change(&session.chain, &known, held, newest)?;
    Some(Failure::fork(format!(
        "a rollback, or wrong clocks: the held checkpoint follows a change of members that the \
         nodes no longer have; {} cosigned it, and later cosigned block {}. Keep the file, and \
         notify the members",
        institutions.join(", "),
        newest.header().height
    )))
}

/// The bytes of a proof or of saved responses. Windows PowerShell saves output as UTF-16, which is converted to UTF-8.
pub fn read_proof(path: &Path) -> Result<Vec<u8>, Failure> {
    let mut bytes = file::read(path, file::FileKind::Proof)?;
    let name = path.display();
    if matches!(bytes[..], [0xff, 0xfe, ..] | [0xfe, 0xff, ..]) {
        let text = text_file::decode(bytes, None);
        let text = text.map_err(|flaw| Failure::invalid_proof(format!("{name}: {flaw}")))?;
        bytes = text.into_bytes();
    }
    if bytes.starts_with(b"HTTP/") {
        return Err(Failure::usage(format!(
            "{name} begins with HTTP headers: remove them, or run curl without -i"
        )));
    }
    Ok(bytes)
}

/// A held checkpoint that a newer one is proven to extend.
#[derive(Debug, Serialize)]
pub struct Held {
    file: String,
    /// Always true: otherwise the command fails.
    extends: bool,
    height: u64,
    tree_size: u64,
    header_hash: String,
    latest_as_of: String,
    epoch: u64,
    new_blocks: u64,
    new_entries: u64,
    /// Changes of members since then, with restarts.
    member_changes: u64,
    /// For each restart since then, the block from which other members continued.
    restarts_after: Vec<u64>,
}

impl Held {
    /// Describes what `newer` adds. `changes` are the verified changes of members from the genesis on.
    pub fn extended(
        path: &Path,
        held: &CertifiedCheckpoint,
        newer: &CertifiedCheckpoint,
        changes: &[v1::EpochChange],
    ) -> Held {
        let (old, new) = (held.header(), newer.header());
        let since = (0..new.epoch).zip(changes);
        let since = since.filter(|(epoch, _)| *epoch >= old.epoch);
        let restarts =
            since.filter_map(|(_, change)| epochs::restart_of(change.restart.as_ref()?).ok());
        // The block with a change is the last one that the former members certify.
        let epoch_after = |header: &v1::Header| {
            header.epoch + u64::from(header.next_members_hash != header.members_hash)
        };
        Held {
            file: path.display().to_string(),
            extends: true,
            height: old.height,
            tree_size: old.tree_size,
            header_hash: held.header_hash().to_string(),
            latest_as_of: timestamp(held.latest_as_of_ms()),
            epoch: old.epoch,
            new_blocks: new.height.saturating_sub(old.height),
            new_entries: new.tree_size.saturating_sub(old.tree_size),
            member_changes: epoch_after(new).saturating_sub(epoch_after(old)),
            restarts_after: restarts.map(|restart| restart.base_height).collect(),
        }
    }

    /// What was checked, as lines of a table.
    pub fn lines(&self) -> Vec<(String, String)> {
        let Held {
            file, latest_as_of, ..
        } = self;
        let (height, size) = (count(self.height), entries(self.tree_size));
        let members = match self.member_changes {
            0 => "members unchanged".to_owned(),
            changes => format!(
                "{} of members: see cairn member show",
                many(changes, "change")
            ),
        };
        let (new, blocks) = (
            many(self.new_entries, "new entry"),
            many(self.new_blocks, "block"),
        );
        let mut lines = vec![
            line(
                "extends",
                format!(
                    "block {height} in {file}, of {latest_as_of}; its log of {size} is unchanged"
                ),
            ),
            line("since then", format!("{new} in {blocks}; {members}")),
        ];
        lines.extend(self.restarts_after.iter().map(|height| {
            let text = format!(
                "after block {}, a disaster recovery continued from a backup; later blocks of the former \
                 members, if there were any, are lost",
                count(*height)
            );
            line("disaster recovery", text)
        }));
        lines
    }
}

/// A view, and the held checkpoint if the user named one.
#[derive(Debug, Serialize)]
pub struct WithHeld<T> {
    /// The view.
    #[serde(flatten)]
    pub view: T,
    /// What the newer checkpoint adds to the held one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub held: Option<Held>,
}
