//! Lists the evidence of equivocation that this node has stored.
//!
//! Pages are limited and ordered by member and height, so a listing can continue although records
//! are added.

use cairn_consensus::Core;
use cairn_proto::v1;
use cairn_reads::request::page_size;
use cairn_storage::EquivocationKey;
use tonic::{Code, Status};

use crate::api::errors::{self, Failure, reason};

/// Records of one page: about a kilobyte each.
pub(super) const MAX_PAGE: u32 = 100;

pub fn list(
    core: &Core,
    request: &v1::ListEquivocationsRequest,
) -> Result<v1::ListEquivocationsResponse, Status> {
    let size = page_size(request.page_size, MAX_PAGE, MAX_PAGE)?;
    let after = after(&request.page_token)?;
    // Reads one extra record to learn whether there is a next page.
    let found = core.equivocations_after(after, size + 1);
    let mut found = found.map_err(errors::state)?;
    let more = found.len() > size;
    found.truncate(size);
    let last = found.last().filter(|_| more);
    Ok(v1::ListEquivocationsResponse {
        next_page_token: last.map_or_else(String::new, |(of, _)| hex::encode(of.to_bytes())),
        equivocations: found.into_iter().map(|(_, record)| record).collect(),
    })
}

fn after(token: &str) -> Result<Option<EquivocationKey>, Status> {
    if token.is_empty() {
        return Ok(None);
    }
    let key = hex::decode(token).ok();
    let key = key.and_then(|bytes| EquivocationKey::from_slice(&bytes));
    key.map(Some).ok_or_else(|| {
        let message = "page_token was not issued by this method";
        Failure::new(Code::InvalidArgument, reason::PAGE_TOKEN_INVALID, message).into()
    })
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn a_token_names_a_member_and_a_height_or_nothing() {
        assert_eq!(after("").unwrap(), None);
        let key = EquivocationKey {
            raft_id: 3,
            height: 7,
        };
        let token = hex::encode(key.to_bytes());
        assert_eq!(after(&token).unwrap(), Some(key));
        for bad in ["x", "00", "7"] {
            assert!(after(bad).is_err(), "{bad}");
        }
    }
}
