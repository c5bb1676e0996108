//! What a node can ask the members before it has a number or any data. The members recognise it by its network key.
//!
//! Asking changes nothing on either side. The answers are not verified here.

use std::time::Duration;

use cairn_proto::v1;
use prost::Message;

use super::participation::needed;
use crate::network::{Lane, Network};
use crate::peers::request_kind::RequestKind;

/// Some of the changes of members that `member` has after the epoch `known_epoch`. There are none without an answer.
pub async fn changes_after(
    network: &dyn Network,
    member: u64,
    known_epoch: u64,
    deadline: Duration,
) -> Vec<v1::EpochChange> {
    let request = (RequestKind::Epochs, v1::EpochsRequest { known_epoch });
    let answer: Option<v1::EpochsResponse> = call(network, member, request, deadline).await;
    answer.unwrap_or_default().epoch_changes
}

/// What `member` knows of this node, such as its number and its last cosignature.
pub async fn about_this_node(
    network: &dyn Network,
    member: u64,
    deadline: Duration,
) -> Option<v1::RollbackCheckResponse> {
    let request = (RequestKind::RollbackCheck, v1::RollbackCheckRequest {});
    call(network, member, request, deadline).await
}

/// The number that so many of the `members` give this node that one of them alone cannot decide it.
pub fn agreed_number(numbers: &[u64], members: usize) -> Option<u64> {
    let is_agreed =
        |it: &u64| numbers.iter().filter(|other| *other == it).count() >= needed(members);
    numbers
        .iter()
        .copied()
        .filter(|it| *it != 0)
        .find(is_agreed)
}

async fn call<A: Message + Default>(
    network: &dyn Network,
    member: u64,
    (kind, request): (RequestKind, impl Message),
    deadline: Duration,
) -> Option<A> {
    let call = network.call(member, Lane::Control, kind.frame(&request.encode_to_vec()));
    A::decode(tokio::time::timeout(deadline, call).await.ok()?.ok()?).ok()
}
