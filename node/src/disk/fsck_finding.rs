//! Keeps what `fsck` has found in the state's records, until that state is replaced.
//!
//! Wrong records can have valid checksums, so the node would not notice them, and would begin no repair.

use std::path::Path;

use cairn_platform::own_file;

use super::data_folder::{self, write_durably};

const FILE: &str = "state-damage";

/// Records that the present state is damaged.
pub fn record(data: &Path, text: &str) {
    let lines = format!("{}\n{text}", stamp(data));
    if let Err(error) = write_durably(data, &data.join(FILE), &lines) {
        tracing::warn!(%error, "cannot record the damage in the data folder");
    }
}

/// Removes the record.
pub fn forget(data: &Path) {
    let _ = std::fs::remove_file(data.join(FILE));
}

/// What was found in the present state.
pub fn current(data: &Path) -> Option<String> {
    let lines = own_file::read_to_string(data.join(FILE)).ok()?;
    let (of_state, text) = lines.split_once('\n')?;
    if of_state != stamp(data) {
        forget(data);
        return None;
    }
    Some(text.trim_end().to_owned())
}

/// Changes when the state is replaced.
fn stamp(data: &Path) -> String {
    format!("{:?}", data_folder::stamp(&data.join("ledger/current")))
}
