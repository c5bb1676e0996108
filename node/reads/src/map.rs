//! Any key of the map.

use cairn_ledger::verify::map_keys::{self, KeyError};
use cairn_proto::v1;
use tonic::Status;

use crate::errors::{ReadError, invalid};
use crate::request::hash;
use crate::view::CertifiedView;

/// The longest raw key in the map is two hashes and a region.
pub const MAX_KEY: usize = 1024;

/// Refuses a key that the map cannot have, because its absence would be proven.
pub fn check_key(request: &v1::GetMapProofRequest) -> Result<(), Status> {
    let v1::GetMapProofRequest { namespace, key, .. } = request;
    map_keys::check(namespace, key).map_err(|error| match error {
        KeyError::Namespace(_) => invalid("namespace", error),
        KeyError::Length { .. } => hash("key", key)
            .err()
            .unwrap_or_else(|| invalid("key", error)),
    })?;
    if key.len() > MAX_KEY {
        return Err(invalid("key", format!("has more than {MAX_KEY} bytes")));
    }
    Ok(())
}

/// The value of a key, or the proof that the key has no value.
pub fn get_map_proof(
    view: &dyn CertifiedView,
    request: &v1::GetMapProofRequest,
) -> Result<v1::GetMapProofResponse, ReadError> {
    check_key(request)?;
    let receipt = view.map_receipt(&request.namespace, &request.key)?;
    Ok(v1::GetMapProofResponse {
        receipt: Some(receipt),
    })
}
