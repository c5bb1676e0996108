//! What a listing or a watch may rely on to be complete.

use cairn_ledger::data::checkpoint::CertifiedCheckpoint;
use cairn_ledger::engine::index;
use cairn_ledger::verify::facts::indexes;
use cairn_proto::v1;
use wasm_bindgen::prelude::*;

use crate::Answer;
use crate::ledger::Known;

/// The cause and the message of the error, if the log is too long to read in place of the indexes. Otherwise nothing.
#[wasm_bindgen(js_name = checkUnread)]
pub fn check_unread(start_leaf: f64, tree_size: f64) -> Vec<String> {
    match indexes::check_unread(start_leaf as u64, tree_size as u64) {
        Ok(()) => Vec::new(),
        Err(error) => vec![indexes::TOO_FEW_INDEXES.to_owned(), error.to_string()],
    }
}

/// The number of institutions whose indexes have to respond to a search under this checkpoint.
pub(crate) fn required(
    known: &Known,
    checkpoint: Option<&CertifiedCheckpoint>,
    trust_one_index: bool,
) -> Result<usize, JsError> {
    let epochs = known.pinned.epochs();
    let members = checkpoint.and_then(|checkpoint| epochs.set(checkpoint.header().epoch));
    let members = members.ok_or_else(|| JsError::new("the members are not known"))?;
    Ok(indexes::required(members, trust_one_index))
}

/// The institution that has signed a response of `ListLeaves` under this checkpoint.
pub(crate) fn signer_of_leaves(
    known: &Known,
    checkpoint: &CertifiedCheckpoint,
    request: &v1::ListLeavesRequest,
    response: &str,
) -> Result<String, JsError> {
    let response = Answer::<v1::ListLeavesResponse>::read(response)?;
    let chain_id = &known.pinned.chain().id;
    let root = checkpoint.log_root();
    let members = known.pinned.epochs().set(checkpoint.header().epoch);
    let member = members
        .and_then(|members| index::verify(members, chain_id, root, request, &response.message));
    let unsigned = || response.unproven("no member has signed the response of the index", false);
    Ok(member.ok_or_else(unsigned)?.institution.clone())
}
