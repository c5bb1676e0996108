//! Finds a node's `raft_id` if the settings have none. They are often written before the genesis, which
//! assigns the ids.

use std::path::Path;

use anyhow::Context as _;
use cairn_ledger::chain::Chain;

use super::{ConfigError, keys};
use crate::disk::data_folder;

/// The `raft_id` of the member that owns the data folder, or else of the one that the genesis lists
/// with this cosigning key. The folder comes first, because keys get rotated.
pub(super) fn find(data: &Path, genesis: &Path, cosign_key: &Path) -> Result<u64, ConfigError> {
    if let Some(raft_id) = data_folder::owner(data) {
        return Ok(raft_id);
    }
    let invalid = |cause: String| ConfigError::Invalid {
        key: "raft_id",
        detail: format!("it is not set, and cannot be looked up: {cause}"),
    };
    let unusable = |key, detail| ConfigError::Invalid { key, detail };
    let chain = read_genesis(genesis).map_err(|error| unusable("genesis", format!("{error:#}")))?;
    let key =
        keys::cosign(cosign_key).map_err(|error| unusable("cosign_key", error.to_string()))?;
    let mut members = chain.members.members.iter();
    let own = members.find(|member| member.cosign_key[..] == key.verifying_key().as_bytes()[..]);
    own.map(|member| member.raft_id).ok_or_else(|| {
        invalid(format!(
            "{} has no data, and the genesis lists no member with the key {}. If this node has run before, \
             mount its disk; for cairn-node recover, set raft_id; if it is to join, set raft_id and joining = true",
            data.display(),
            cosign_key.display()
        ))
    })
}

/// The ledger of the genesis in `path`.
pub(super) fn read_genesis(path: &Path) -> anyhow::Result<Chain> {
    let bytes = cairn_platform::own_file::read(path)
        .with_context(|| format!("cannot read the genesis {}", path.display()))?;
    Chain::from_bytes(&bytes).with_context(|| {
        format!(
            "{} is not a genesis file that this version can read",
            path.display()
        )
    })
}
