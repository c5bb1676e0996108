//! An attacker with a member's network key cannot stop the ledger.

use std::collections::BTreeSet;
use std::time::Duration;

use bytes::Bytes;
use cairn_ledger::canonical;
use cairn_proto::v1;
use cairn_sim::raft_frames::Payload;
use cairn_sim::tampering;
use futures::{AsyncReadExt, AsyncWriteExt, StreamExt};
use libp2p::swarm::SwarmEvent;
use libp2p::swarm::dial_opts::DialOpts;
use libp2p::{Multiaddr, StreamProtocol, SwarmBuilder, noise, tcp, yamux};

use crate::cluster::{Cluster, network_key, now_ms};

const DAY_MS: u64 = 86_400_000;
/// The frame header: length, request id and frame type.
const HEAD: usize = 4 + 8 + 1;
const REJECTION: u8 = 2;

struct Thief {
    control: libp2p_stream::Control,
    protocols: String,
    others: Vec<u8>,
}

impl Thief {
    /// Connects to the others with the key of `member`, whose own node is down.
    async fn of(cluster: &Cluster, member: u8) -> Thief {
        let mut swarm = SwarmBuilder::with_existing_identity(network_key(member))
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
        let others: Vec<u8> = (1..=4).filter(|id| *id != member).collect();
        for other in &others {
            let at = cluster.ports(*other).peers;
            let at: Multiaddr = format!("/ip4/{}/tcp/{}", at.ip(), at.port())
                .parse()
                .unwrap();
            let dial = DialOpts::peer_id(network_key(*other).public().to_peer_id());
            swarm.dial(dial.addresses(vec![at]).build()).unwrap();
        }
        let mut connected = BTreeSet::new();
        while connected.len() < others.len() {
            if let SwarmEvent::ConnectionEstablished { peer_id, .. } =
                swarm.select_next_some().await
            {
                connected.insert(peer_id);
            }
        }
        let control = swarm.behaviour().new_control();
        tokio::spawn(async move { while swarm.next().await.is_some() {} });
        Thief {
            control,
            protocols: format!("/cairn/1/{}", hex::encode(&cluster.chain().id.0[..8])),
            others,
        }
    }

    /// Sends a request to all others, and returns their reasons for rejecting it.
    async fn send(&mut self, stream_name: &str, request: &Bytes) -> Vec<Option<String>> {
        let mut answers = Vec::new();
        for other in &self.others {
            let protocol = format!("{}/{stream_name}", self.protocols);
            let protocol = StreamProtocol::try_from_owned(protocol).unwrap();
            let peer = network_key(*other).public().to_peer_id();
            let mut stream = self.control.open_stream(peer, protocol).await.unwrap();
            let mut frame = vec![0; HEAD];
            frame.extend_from_slice(request);
            let length = u32::try_from(frame.len() - 4).unwrap();
            frame[..4].copy_from_slice(&length.to_be_bytes());
            stream.write_all(&frame).await.unwrap();
            stream.flush().await.unwrap();

            let mut head = [0; HEAD];
            stream.read_exact(&mut head).await.unwrap();
            let length = u32::from_be_bytes(*head.first_chunk().unwrap());
            let mut payload = vec![0; usize::try_from(length).unwrap() + 4 - HEAD];
            stream.read_exact(&mut payload).await.unwrap();
            let rejected = head[HEAD - 1] == REJECTION;
            answers.push(rejected.then(|| String::from_utf8_lossy(&payload).into_owned()));
        }
        answers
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
    let (mut thief, me) = (Thief::of(&cluster, follower).await, u64::from(follower));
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
    let (mut thief, me) = (Thief::of(&cluster, leader).await, u64::from(leader));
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
