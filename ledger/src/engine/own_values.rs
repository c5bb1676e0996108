//! Lets an author read its own restricted values.
//!
//! The author signs a request for the bodies at some leaves, which only one member's node accepts, for five minutes.
//! There is no delegation, because a desk keeps the key of its inbox without a passphrase.

use std::collections::BTreeMap;

use bytes::Bytes;
use cairn_proto::v1::{self, EntryKind};
use prost::Message as _;

use super::inbox_access::Denied;
use crate::apps::kv::prove::PAGE_BYTES;
use crate::crypto::ed25519;
use crate::data::inbox::{CLOCK_TOLERANCE_MS, InboxError};
use crate::data::map;
use crate::data::records::{self, Bodies};
use crate::data::state::StateRead;
use crate::entry::{NotSigned, Signer};
use crate::hash::Hash;
use crate::runtime::signers;

const TAG: &[u8] = b"cairn v1 kv own bodies";

/// The request for the bodies at these leaves, for the node of `member`.
pub fn request(
    chain_id: &Hash,
    key: &dyn Signer,
    member: u64,
    at_ms: u64,
    leaves: &[u64],
) -> Result<v1::BatchGetOwnBodiesRequest, NotSigned> {
    let mut request = v1::BatchGetOwnBodiesRequest {
        leaf_indexes: leaves.to_vec(),
        member,
        at_ms,
        public_key: Bytes::copy_from_slice(&key.public_key()),
        signature: Bytes::new(),
    };
    let signature = key.signature(&signed_bytes(chain_id, &request))?;
    request.signature = Bytes::copy_from_slice(&signature);
    Ok(request)
}

/// tag ‖ chain id ‖ key ‖ member ‖ time ‖ leaves.
fn signed_bytes(chain_id: &Hash, request: &v1::BatchGetOwnBodiesRequest) -> Vec<u8> {
    let mut bytes = [TAG, chain_id.as_bytes(), &request.public_key].concat();
    let numbers = [request.member, request.at_ms];
    let numbers = numbers.iter().chain(&request.leaf_indexes);
    bytes.extend(numbers.flat_map(|number| number.to_be_bytes()));
    bytes
}

/// The id of the author that has signed the request, and the answer of the node of `member`. A request for another
/// member gets no bodies, but the number to sign for.
pub fn answer(
    chain_id: &Hash,
    state: &dyn StateRead,
    request: &v1::BatchGetOwnBodiesRequest,
    member: u64,
    now_ms: u64,
) -> Result<(Bytes, v1::BatchGetOwnBodiesResponse), Denied> {
    let author = signers::signer(state, &request.public_key)?.ok_or(Denied::UnknownKey)?;
    if request.at_ms.abs_diff(now_ms) > CLOCK_TOLERANCE_MS {
        return Err(Denied::Clock);
    }
    let signed = signed_bytes(chain_id, request);
    if !ed25519::verify(&request.public_key, &signed, &request.signature) {
        return Err(InboxError::Signature.into());
    }
    let (mut bodies, mut bytes) = (Vec::new(), 0);
    for leaf in &request.leaf_indexes {
        if request.member != member || bytes >= PAGE_BYTES {
            break;
        }
        let entry = records::signed_entry(state, *leaf, Bodies::All)?.unwrap_or_default();
        let envelope = v1::Envelope::decode(entry.envelope).unwrap_or_default();
        let key: Option<v1::AuthorKey> =
            map::message(state, signers::KEY_NAMESPACE, &envelope.author)?;
        if envelope.kind() != EntryKind::NamedValue || key.is_none_or(|key| key.author != author) {
            return Err(Denied::NotInvolved(
                "a key reads only the values that its own author has put",
            ));
        }
        bytes += entry.body.len();
        bodies.push(entry.body);
    }
    Ok((author, v1::BatchGetOwnBodiesResponse { member, bodies }))
}

/// The leaves of the versions whose bodies a page lacks.
pub fn lacking(page: &v1::KvPage) -> Vec<u64> {
    let versions = page.versions.iter();
    let lacking = versions.filter(|version| version.erased.is_some());
    let states = lacking.filter_map(|version| version.state.as_ref());
    states.map(|state| state.leaf_index).collect()
}

/// Adds bodies, by their leaves, so that the page is the one that an auditor gets. Nothing is verified here.
pub fn add(page: &mut v1::KvPage, bodies: &BTreeMap<u64, Bytes>) {
    for version in &mut page.versions {
        let body = version.state.as_ref();
        let body = body.and_then(|state| bodies.get(&state.leaf_index));
        if let (Some(body), Some(entry)) = (body, &mut version.entry)
            && !body.is_empty()
        {
            entry.body = body.clone();
            version.erased = None;
        }
    }
    if lacking(page).is_empty() {
        page.erased_kinds = None;
    }
}
