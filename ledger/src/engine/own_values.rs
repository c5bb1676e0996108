//! Lets an author, and its approver, read that author's restricted values.
//!
//! The author signs a request for some values, which only one member's node accepts, for five minutes.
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
use crate::data::records::{self, Bodies, served_values};
use crate::data::state::{StateError, StateRead};
use crate::entry::{NotSigned, Signer};
use crate::hash::Hash;
use crate::runtime::signers;

const TAG: &[u8] = b"cairn v1 kv own bodies";
/// The tag of a request with positions. Without a tag of its own, it could be read as one with more leaves.
const TAG_WITH_POSITIONS: &[u8] = b"cairn v1 kv own values";

/// Where a version is: the leaf of its entry, and the position of its write, which is 0 for a `NAMED_VALUE`.
pub type Location = (u64, u32);

/// The request for the values at these locations, for the node of `member`.
pub fn request(
    chain_id: &Hash,
    key: &dyn Signer,
    member: u64,
    at_ms: u64,
    locations: &[Location],
) -> Result<v1::BatchGetOwnBodiesRequest, NotSigned> {
    let (leaf_indexes, mut positions): (Vec<u64>, Vec<u32>) = locations.iter().copied().unzip();
    // Nodes from before transactions know only the request without positions.
    if positions.iter().all(|position| *position == 0) {
        positions.clear();
    }
    let mut request = v1::BatchGetOwnBodiesRequest {
        leaf_indexes,
        positions,
        member,
        at_ms,
        public_key: Bytes::copy_from_slice(&key.public_key()),
        signature: Bytes::new(),
    };
    let signature = key.signature(&signed_bytes(chain_id, &request))?;
    request.signature = Bytes::copy_from_slice(&signature);
    Ok(request)
}

/// tag ‖ chain id ‖ key ‖ member ‖ time ‖ each leaf (8), followed by its position (4) if the request has positions.
fn signed_bytes(chain_id: &Hash, request: &v1::BatchGetOwnBodiesRequest) -> Vec<u8> {
    let has_positions = !request.positions.is_empty();
    let tag = if has_positions {
        TAG_WITH_POSITIONS
    } else {
        TAG
    };
    let mut bytes = [tag, chain_id.as_bytes(), &request.public_key].concat();
    bytes.extend(request.member.to_be_bytes());
    bytes.extend(request.at_ms.to_be_bytes());
    for (leaf, position) in locations(request) {
        bytes.extend(leaf.to_be_bytes());
        if has_positions {
            bytes.extend(position.to_be_bytes());
        }
    }
    bytes
}

/// The locations that a request asks for.
pub fn locations(request: &v1::BatchGetOwnBodiesRequest) -> impl Iterator<Item = Location> {
    let positions = request
        .positions
        .iter()
        .copied()
        .chain(std::iter::repeat(0));
    request.leaf_indexes.iter().copied().zip(positions)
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
    for location in locations(request) {
        if request.member != member || bytes >= PAGE_BYTES {
            break;
        }
        let value = value_for(state, &author, location)?;
        let value = value.ok_or(Denied::NotInvolved(
            "a key reads only the values that its own author has put or approved",
        ))?;
        bytes += value.len();
        bodies.push(value);
    }
    Ok((author, v1::BatchGetOwnBodiesResponse { member, bodies }))
}

/// The value at a location, which is empty if it is erased. `None`: there is none that `reader` has put or approved.
fn value_for(
    state: &dyn StateRead,
    reader: &Bytes,
    (leaf, position): Location,
) -> Result<Option<Bytes>, StateError> {
    let entry = records::signed_entry(state, leaf, Bodies::None)?.unwrap_or_default();
    let mut has_signed = false;
    for signature in &entry.signatures {
        let owner: Option<v1::AuthorKey> =
            map::message(state, signers::KEY_NAMESPACE, &signature.public_key)?;
        has_signed |= owner.is_some_and(|owner| owner.author == *reader);
    }
    let kind = v1::Envelope::decode(entry.envelope)
        .unwrap_or_default()
        .kind();
    match (kind, u16::try_from(position)) {
        (EntryKind::NamedValue, Ok(0)) if has_signed => {
            Ok(records::signed_entry(state, leaf, Bodies::All)?.map(|entry| entry.body))
        }
        (EntryKind::Transaction, Ok(position)) if has_signed => {
            served_values::unless_erased(state, leaf, position)
        }
        _ => Ok(None),
    }
}

/// The locations of the versions whose values a page lacks.
pub fn lacking(page: &v1::KvPage) -> Vec<Location> {
    let versions = page.versions.iter();
    let lacking = versions.filter(|version| version.erased.is_some());
    let states = lacking.filter_map(|version| version.state.as_ref());
    states
        .map(|state| (state.leaf_index, state.position))
        .collect()
}

/// Adds values, so that the page is the one that an auditor gets. Nothing is verified here.
pub fn add(page: &mut v1::KvPage, values: &BTreeMap<Location, Bytes>) {
    for version in &mut page.versions {
        let Some(state) = &version.state else {
            continue;
        };
        let value = values.get(&(state.leaf_index, state.position));
        let Some(value) = value.filter(|value| !value.is_empty()) else {
            continue;
        };
        match &mut version.entry {
            Some(entry) if state.count == 0 => entry.body = value.clone(),
            _ => version.value = value.clone(),
        }
        version.erased = None;
    }
    if lacking(page).is_empty() {
        page.erased_kinds = None;
    }
}
