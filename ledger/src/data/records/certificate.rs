//! Reads the certificate that a block carries.

use cairn_proto::v1;
use prost::Message as _;

use super::corrupt;
use crate::data::keyspace;
use crate::data::state::{StateError, StateRead};
use crate::encoding::canonical;

/// The number of `Block.proposal`.
const PROPOSAL: u32 = 2;
/// The number of `Proposal.certificate`.
const CERTIFICATE: u32 = 3;

/// The certificate in the proposal of the block at `height`. The block's outcomes may be long, and are not decoded.
pub(crate) fn in_block(
    state: &dyn StateRead,
    height: u64,
) -> Result<Option<v1::Checkpoint>, StateError> {
    let block = state.get(&keyspace::key(keyspace::BLOCK, &[&height.to_be_bytes()]))?;
    let proposal = block.and_then(|block| canonical::elements(&block, PROPOSAL).next());
    let found = proposal.and_then(|proposal| canonical::elements(&proposal, CERTIFICATE).next());
    let decoded = found.map(v1::Checkpoint::decode).transpose();
    decoded.map_err(|error| corrupt(&format!("block {height}"), error))
}
