//! Names that [`crate::log`] had in the release `dda5ebe`.

use super::{LogError, TileCache, inclusion_paths, read_path};
use crate::crypto::hash::Hash;
use crate::data::state::StateRead;

/// The former name of [`TileCache`].
#[deprecated(note = "use `TileCache`")]
pub type KeptTiles = TileCache;

/// Like [`inclusion_paths`], for one leaf.
#[deprecated(note = "use `inclusion_paths`")]
pub fn inclusion_proof_with(
    state: &dyn StateRead,
    kept: &TileCache,
    index: u64,
    size: u64,
) -> Result<Vec<Hash>, LogError> {
    let paths = inclusion_paths(state, kept, &[index], size)?;
    Ok(read_path(&paths[0]).expect("a path that was just made is well-formed"))
}
