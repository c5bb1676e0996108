//! The prizes that this counter has handed over, in a file of their lottery.

use std::io::ErrorKind;
use std::path::PathBuf;

use cairn_client::drafts;
use cairn_client::failure::Failure;
use cairn_files::own_file;
use cairn_ledger::hash::Hash;
use cairn_proto::v1::{self, EntryKind};
use serde::{Deserialize, Serialize};

use crate::desk::Desk;
use crate::store::folder::{self, file_error};

/// A prize that was handed over.
#[derive(Debug, Serialize, Deserialize)]
pub struct HandOver {
    /// The id of its redemption, in hex.
    pub id: String,
    /// The winner's row.
    pub serial: u64,
    /// When the counter said so.
    pub at_ms: u64,
}

/// All of them, the oldest first.
pub fn all(desk: &Desk, lottery: &Hash) -> Result<Vec<HandOver>, Failure> {
    let path = path(desk, lottery)?;
    match own_file::read(&path) {
        Ok(text) => serde_json::from_slice(&text).map_err(|error| file_error(&path, &error)),
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(Vec::new()),
        Err(error) => Err(file_error(&path, &error)),
    }
}

/// Moves a redemption from the outbox to the list. The caller holds the lock of the counter's state.
pub fn add(desk: &Desk, lottery: &Hash, id: &Hash, at_ms: u64) -> Result<(), Failure> {
    let Some(kept) = desk
        .outbox
        .redemptions()
        .into_iter()
        .find(|it| it.id == *id)
    else {
        return Ok(());
    };
    let body: v1::Redemption = drafts::body_of(&kept.entry, EntryKind::Redemption)?;
    let (mut all, path) = (all(desk, lottery)?, path(desk, lottery)?);
    all.retain(|it| it.id != id.to_string());
    all.push(HandOver {
        id: id.to_string(),
        serial: body.serial,
        at_ms,
    });
    let text = serde_json::to_vec(&all).map_err(|error| file_error(&path, &error))?;
    folder::write(&path, &text)?;
    desk.outbox.forget(id);
    Ok(())
}

fn path(desk: &Desk, lottery: &Hash) -> Result<PathBuf, Failure> {
    Ok(desk.folder.lottery(lottery)?.join("handed-over.json"))
}
