//! Single requests between members, each on a stream of its own, with which nodes copy the inbox.
//!
//! They are rare and never urgent, so they have no lane. A member may refuse the protocol, and then gives
//! no response.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::{AsyncReadExt as _, AsyncWriteExt as _, StreamExt as _};
use libp2p::{Stream, StreamProtocol};
use tokio::sync::Semaphore;
use tokio::time::timeout;

use super::{Peers, member_link, read};

/// The longest request or answer.
const MAX_BYTES: u64 = 3 << 20;
/// The time for a request and its answer.
const DEADLINE: Duration = Duration::from_secs(15);
/// Requests that are answered at the same time. Further ones are dropped, because a connection with too many
/// streams is closed.
const MAX_RUNNING: usize = 8;

impl Peers {
    /// The other members that are connected.
    pub fn connected_members(&self) -> Vec<u64> {
        let allow_list = read(&self.allow_list);
        let peers = allow_list.peers.iter();
        let connected = peers.filter(|(_, peer)| peer.link.connected());
        connected.map(|(raft_id, _)| *raft_id).collect()
    }

    /// Sends a request to a member. `None`: no complete answer came in time. Each running request takes one of the
    /// connection's few streams, so callers limit their number.
    pub async fn exchange(&self, member: u64, request: &[u8]) -> Option<Bytes> {
        let peer = read(&self.allow_list).peers.get(&member)?.peer;
        let mut control = self.control.clone();
        let call = async {
            let opened = control.open_stream(peer, self.exchange_protocol());
            let mut stream = opened.await.ok()?;
            send(&mut stream, request).await?;
            receive(&mut stream).await
        };
        timeout(DEADLINE, call).await.ok()?
    }

    /// Answers the requests of members, for as long as this is polled.
    pub async fn answer_exchanges<F>(&self, answer: impl Fn(Bytes) -> F + Clone + Send + 'static)
    where
        F: Future<Output = Option<Vec<u8>>> + Send,
    {
        let Ok(mut incoming) = self.control.clone().accept(self.exchange_protocol()) else {
            return;
        };
        let running = Arc::new(Semaphore::new(MAX_RUNNING));
        while let Some((peer, mut stream)) = incoming.next().await {
            let member = member_link(&self.allow_list, &peer);
            let (Some(_), Ok(permit)) = (member, running.clone().try_acquire_owned()) else {
                continue;
            };
            let answer = answer.clone();
            tokio::spawn(timeout(DEADLINE, async move {
                let _permit = permit;
                let request = receive(&mut stream).await?;
                let answer = answer(request).await?;
                send(&mut stream, &answer).await
            }));
        }
    }

    fn exchange_protocol(&self) -> StreamProtocol {
        let name = format!("/cairn/1/{}/inbox", self.chain_prefix);
        StreamProtocol::try_from_owned(name).unwrap_or(StreamProtocol::new("/cairn/1/unnamed"))
    }
}

/// Writes the length (4, big-endian) and the bytes.
async fn send(stream: &mut Stream, bytes: &[u8]) -> Option<()> {
    let length = u32::try_from(bytes.len()).ok()?;
    stream.write_all(&length.to_be_bytes()).await.ok()?;
    stream.write_all(bytes).await.ok()?;
    stream.close().await.ok()
}

async fn receive(stream: &mut Stream) -> Option<Bytes> {
    let mut length = [0; 4];
    stream.read_exact(&mut length).await.ok()?;
    let length = u64::from(u32::from_be_bytes(length));
    let mut bytes = Vec::new();
    let mut limited = stream.take(length.min(MAX_BYTES));
    limited.read_to_end(&mut bytes).await.ok()?;
    (bytes.len() as u64 == length).then(|| bytes.into())
}
