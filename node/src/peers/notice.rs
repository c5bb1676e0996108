//! Tells the node of a former member why it is no longer accepted.
//!
//! A node that was stopped while the members removed it, or replaced its network key, cannot learn of
//! that from blocks. So when it connects, it is sent the certified changes of members, which are
//! public, and is disconnected. Nothing that it sends is read.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use cairn_ledger::data::policy::MAX_MEMBERS;
use cairn_ledger::governance::epochs::Epochs;
use cairn_proto::v1;
use futures::{AsyncReadExt as _, AsyncWriteExt as _};
use libp2p::{PeerId, Stream, StreamProtocol};
use prost::Message as _;

use super::link::{Command, DialFailure, Link, LinkState};

/// The longest notice: some hundred changes of the largest member set.
const MAX_BYTES: u64 = 4 << 20;
/// A former member stays connected for at most this time.
const DEADLINE: Duration = Duration::from_secs(5);

pub(super) fn protocol(chain_prefix: &str) -> StreamProtocol {
    let name = format!("/cairn/1/{chain_prefix}/notice");
    StreamProtocol::try_from_owned(name).unwrap_or(StreamProtocol::new("/cairn/1/unnamed"))
}

/// The notice: all changes of members.
pub(super) fn encode(epochs: &Epochs) -> Bytes {
    let epoch_changes = epochs.changes_after(0).to_vec();
    v1::EpochsResponse { epoch_changes }.encode_to_vec().into()
}

/// The most recently retired network keys. Their number is limited, because each may hold
/// connections.
pub(super) fn former_peers(epochs: &Epochs) -> Vec<PeerId> {
    let newest = epochs.newest();
    let is_current = |id: &Bytes| newest.members.iter().any(|member| member.peer_id == id);
    let earlier = (0..newest.epoch)
        .rev()
        .filter_map(|epoch| epochs.set(epoch));
    let ids = earlier
        .flat_map(|set| &set.members)
        .map(|member| &member.peer_id);
    let mut former = Vec::new();
    for peer in ids
        .filter(|id| !is_current(id))
        .flat_map(|id| PeerId::from_bytes(id))
    {
        if former.len() < MAX_MEMBERS && !former.contains(&peer) {
            former.push(peer);
        }
    }
    former
}

/// Sends the notice on each connection of a former member, and then closes the connection.
pub(super) async fn send(
    mut control: libp2p_stream::Control,
    protocol: StreamProtocol,
    link: Arc<Link>,
    notice: Bytes,
) {
    let mut state = link.watch();
    while state.wait_for(LinkState::connected).await.is_ok() {
        let ended = state.borrow().ended;
        let deliver = async {
            let mut stream = control
                .open_stream(link.peer, protocol.clone())
                .await
                .ok()?;
            stream.write_all(&notice).await.ok()?;
            stream.close().await.ok()?;
            // The other side closes the stream when it has read everything.
            stream.read(&mut [0]).await.ok()
        };
        // The node may refuse the notice. It is disconnected anyway.
        let _ = tokio::time::timeout(DEADLINE, deliver).await;
        if link
            .commands
            .send(Command::Disconnect(link.peer))
            .await
            .is_err()
        {
            return;
        }
        let closed = async { state.wait_for(|state| state.ended > ended).await.is_ok() };
        let _ = tokio::time::timeout(DEADLINE, closed).await;
    }
}

/// Reads a notice of the member behind `link`.
pub(super) async fn receive(mut stream: Stream, link: &Link) -> Option<Vec<v1::EpochChange>> {
    let mut bytes = Vec::new();
    let mut limited = (&mut stream).take(MAX_BYTES);
    let read = tokio::time::timeout(DEADLINE, limited.read_to_end(&mut bytes));
    read.await.ok()?.ok()?;
    let notice = v1::EpochsResponse::decode(&bytes[..]).ok()?;
    link.state
        .send_modify(|state| state.failed = Some(DialFailure::Dismissed));
    // The sender waits for this before it disconnects.
    let _ = tokio::time::timeout(DEADLINE, stream.close()).await;
    Some(notice.epoch_changes)
}
