//! An attacker with a member's network key cannot stop the ledger.

use std::collections::BTreeSet;
use std::io;
use std::net::SocketAddr;
use std::time::Duration;

use bytes::Bytes;
use cairn_ledger::encoding::canonical;
use cairn_proto::v1;
use cairn_sim::raft_frames::Payload;
use cairn_sim::tampering;
use futures::{AsyncReadExt, AsyncWriteExt, StreamExt};
use libp2p::swarm::SwarmEvent;
use libp2p::swarm::dial_opts::DialOpts;
use libp2p::{Multiaddr, PeerId, StreamProtocol, SwarmBuilder, noise, tcp, yamux};
use tokio::task::JoinSet;

use crate::fixture::{Cluster, network_key, now_ms};

const DAY_MS: u64 = 86_400_000;
/// The frame header: length, request id and frame type.
const HEAD: usize = 4 + 8 + 1;
const REJECTION: u8 = 2;

struct Thief {
    member: u8,
    /// The other members, and where they listen.
    others: Vec<(PeerId, SocketAddr)>,
    protocols: String,
    /// The connections, which close when the task of their swarm is dropped with its set.
    connected: Option<(libp2p_stream::Control, JoinSet<()>)>,
}

impl Thief {
    /// Has the key of `member`, whose own node is down.
    fn of(cluster: &Cluster, member: u8) -> Thief {
        let peer = |id| {
            (
                network_key(id).public().to_peer_id(),
                cluster.ports(id).peers,
            )
        };
        Thief {
            member,
            others: (1..=4).filter(|id| *id != member).map(peer).collect(),
            protocols: format!("/cairn/1/{}", hex::encode(&cluster.chain().id.0[..8])),
            connected: None,
        }
    }

    async fn connect(&self) -> (libp2p_stream::Control, JoinSet<()>) {
        let mut swarm = SwarmBuilder::with_existing_identity(network_key(self.member))
            .with_tokio()
            .with_tcp(
                tcp::Config::default(),
                noise::Config::new,
                yamux::Config::default,
            )
            .unwrap()
            .with_behaviour(|_| libp2p_stream::Behaviour::new())
            .unwrap()
            .with_swarm_config(|config| {
                config.with_idle_connection_timeout(Duration::from_secs(60))
            })
            .build();
        for (peer, at) in &self.others {
            let at: Multiaddr = format!("/ip4/{}/tcp/{}", at.ip(), at.port())
                .parse()
                .unwrap();
            let dial = DialOpts::peer_id(*peer).addresses(vec![at]);
            swarm.dial(dial.build()).unwrap();
        }
        let mut connected = BTreeSet::new();
        while connected.len() < self.others.len() {
            match swarm.select_next_some().await {
                SwarmEvent::ConnectionEstablished { peer_id, .. } => connected.insert(peer_id),
                SwarmEvent::OutgoingConnectionError { error, .. } => panic!("{error}"),
                _ => continue,
            };
        }
        let (control, mut task) = (swarm.behaviour().new_control(), JoinSet::new());
        task.spawn(async move { while swarm.next().await.is_some() {} });
        (control, task)
    }

    /// Sends a request to all others, and returns their reasons for rejecting it.
    ///
    /// A node closes a second connection of one member while the first still seems alive, as it can
    /// just after a kill. The thief then connects again, as a member would.
    async fn send(&mut self, stream_name: &str, request: &Bytes) -> Vec<Option<String>> {
        let mut errors = Vec::new();
        while errors.len() < 5 {
            match self.send_once(stream_name, request).await {
                Ok(answers) => return answers,
                Err(error) => errors.push(error),
            }
            self.connected = None;
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
        panic!("{stream_name}: {errors:?}");
    }

    async fn send_once(
        &mut self,
        stream_name: &str,
        request: &Bytes,
    ) -> io::Result<Vec<Option<String>>> {
        if self.connected.is_none() {
            self.connected = Some(self.connect().await);
        }
        let (control, _) = self.connected.as_mut().unwrap();
        let mut answers = Vec::new();
        for (peer, _) in &self.others {
            let protocol = format!("{}/{stream_name}", self.protocols);
            let protocol = StreamProtocol::try_from_owned(protocol).unwrap();
            let opened = control.open_stream(*peer, protocol).await;
            let mut stream = opened.map_err(io::Error::other)?;
            let mut frame = vec![0; HEAD];
            frame.extend_from_slice(request);
            let length = u32::try_from(frame.len() - 4).unwrap();
            frame[..4].copy_from_slice(&length.to_be_bytes());
            stream.write_all(&frame).await?;
            stream.flush().await?;

            let mut head = [0; HEAD];
            stream.read_exact(&mut head).await?;
            let length = u32::from_be_bytes(*head.first_chunk().unwrap());
            let mut payload = vec![0; usize::try_from(length).unwrap() + 4 - HEAD];
            stream.read_exact(&mut payload).await?;
            let rejected = head[HEAD - 1] == REJECTION;
            answers.push(rejected.then(|| String::from_utf8_lossy(&payload).into_owned()));
        }
        Ok(answers)
    }

    async fn is_rejected(&mut self, stream_name: &str, request: &Bytes) {
        let answers = self.send(stream_name, request).await;
        assert!(
            answers.iter().all(Option::is_some),
            "{stream_name}: {answers:?}"
        );
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn frames_under_a_stolen_network_key_neither_end_the_ledger_nor_its_leader() {
    let mut cluster = Cluster::new();
    cluster.form().await;
    cluster.certified(1, cluster.evidence(1)).await;
    let leader = cluster.leader().await;
    let (follower, other) = (leader % 4 + 1, (leader + 1) % 4 + 1);
    let term = cluster.status(leader).await.term;

    // With a follower's key: sends the highest possible terms, and a time that is a day ahead in the leader's
    // own term.
    cluster.kill(follower);
    let (mut thief, me) = (Thief::of(&cluster, follower), u64::from(follower));
    for last in [(1 << 62) - 1, u64::MAX] {
        let vote = tampering::vote(now_ms(), (last, me), (last, last));
        thief.is_rejected("control", &vote).await;
        let append = tampering::append(now_ms(), (last, me), None, Payload::Blank);
        thief.is_rejected("append", &append).await;
        let copy = tampering::snapshot((last, last), 4);
        thief.is_rejected("snapshot", &copy).await;
    }
    let early = canonical::encode(&v1::Proposal {
        timestamp_ms: now_ms() + DAY_MS,
        ..v1::Proposal::default()
    });
    let early = tampering::append(now_ms(), (term, me), None, Payload::Normal(&early));
    thief.is_rejected("append", &early).await;
    tokio::time::sleep(Duration::from_secs(3)).await;
    let status = cluster.status(other).await;
    assert_eq!((status.term, status.leader), (term, u64::from(leader)));
    let second = cluster.certified(other, cluster.evidence(2)).await;
    drop(thief);
    cluster.start(follower).await;
    cluster.caught_up(follower, second.height).await;

    // With the leader's key: makes itself the only voter, and disappears.
    let newest = cluster.verified_checkpoint(leader).await;
    cluster.kill(leader);
    let (mut thief, me) = (Thief::of(&cluster, leader), u64::from(leader));
    // Tries each index at which their logs may end: one per block, and a few for other entries. An
    // append at a committed index changes nothing.
    let mut rejected = BTreeSet::new();
    for last in newest.height..newest.height + 8 {
        let nodes = (1..=4).map(|id| (id, ())).collect();
        let alone = Payload::Membership((vec![vec![me]], nodes));
        let last = Some((newest.term, last));
        let alone = tampering::append(now_ms(), (newest.term, me), last, alone);
        rejected.extend(thief.send("append", &alone).await.into_iter().flatten());
    }
    assert!(!rejected.is_empty());
    for why in rejected {
        assert!(why.contains("matches no membership change"), "{why}");
    }
    drop(thief);
    let third = cluster.certified(other, cluster.evidence(3)).await;

    // None of the forged entries was stored.
    cluster.start(leader).await;
    cluster.caught_up(leader, third.height).await;
    for id in 1..=4 {
        cluster.stop(id).await;
    }
    cluster.start_all().await;
    cluster.certified(other, cluster.evidence(4)).await;
    assert!(cluster.status(other).await.term < 1_000);
}
