//! A ledger with four members and known keys in a temporary folder, on the harness of `cairn-testnet`.
//!
//! - here: its files and addresses
//! - `keys`: the genesis, and everybody's keys
//! - `nodes`: the harness's processes, with a panic instead of an error
//! - `clients`, `members`: entries, and changes of members
//! - `replicas`: read replicas
//! - `checks`: verification of a node's answers

mod checks;
mod clients;
mod keys;
mod members;
mod nodes;
mod replicas;

use std::fs;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::Mutex;
use std::time::{Duration, Instant};

use cairn_keys::Purpose;
use cairn_ledger::canonical;
use cairn_ledger::chain::Chain;
use cairn_ledger::epochs::Epochs;
use cairn_proto::v1;
use cairn_testnet::{
    ClusterPlan, Layout, NodePlan, PortBlock, Ports, TestFolder, append_config, write_key,
};

pub use clients::{now_ms, order_to_yellow};
pub use keys::{REGION, author, authority, network_key, office};
pub use nodes::INSTALLED;

use keys::{genesis, member, secret};

/// Far longer than anything takes, also on a busy machine.
pub const TIMEOUT: Duration = Duration::from_secs(60);
/// The members of the genesis, and one newcomer.
const MAX_NODES: usize = 5;

/// Repeats `attempt` until it succeeds. Panics with its last error after [`TIMEOUT`].
pub async fn eventually<T>(mut attempt: impl AsyncFnMut() -> Result<T, String>) -> T {
    let began = Instant::now();
    loop {
        match attempt().await {
            Ok(value) => return value,
            Err(error) => assert!(began.elapsed() < TIMEOUT, "{error}"),
        }
        tokio::time::sleep(Duration::from_millis(25)).await;
    }
}

pub struct Cluster {
    /// Before the folder, so that the nodes are killed before it is deleted.
    nodes: cairn_testnet::Cluster,
    _folder: TestFolder,
    ports: Vec<Ports>,
    chain: Chain,
    epochs: Mutex<Epochs>,
}

impl Cluster {
    /// Writes genesis, keys and configurations; starts nothing.
    pub fn new() -> Cluster {
        Self::of(&genesis())
    }

    /// With these lines at the end of each configuration.
    pub fn with(settings: &str) -> Cluster {
        let cluster = Self::new();
        (1..=4).for_each(|id| cluster.set(id, settings));
        cluster
    }

    /// With blocks of up to so many bytes.
    pub fn with_blocks(max_block_bytes: u32) -> Cluster {
        let mut genesis = genesis();
        genesis.limits.as_mut().unwrap().max_block_bytes = max_block_bytes;
        Self::of(&genesis)
    }

    /// With so many cosignatures for a certificate.
    pub fn with_threshold(threshold: u32) -> Cluster {
        let mut genesis = genesis();
        let members = genesis.members.as_mut().unwrap();
        members.policy.as_mut().unwrap().threshold = threshold;
        Self::of(&genesis)
    }

    /// With this edition of the rules in the genesis.
    pub fn in_edition(rules_version: u32) -> Cluster {
        Self::of(&v1::Genesis {
            rules_version,
            ..genesis()
        })
    }

    fn of(genesis: &v1::Genesis) -> Cluster {
        let folder = TestFolder::new().unwrap();
        let layout = Layout::new(folder.path(), "test").unwrap();
        layout.create(&[]).unwrap();
        let bytes = canonical::encode(genesis);
        fs::write(layout.genesis(), &bytes).unwrap();
        let chain = Chain::from_bytes(&bytes).unwrap();
        let plan = ClusterPlan {
            chain_id: chain.id.to_string(),
            formed: false,
            nodes: Vec::new(),
        };
        let block = PortBlock::for_test(MAX_NODES).unwrap();
        let ports = block.nodes.clone();
        let program = Path::new(env!("CARGO_BIN_EXE_cairn-node"));
        let mut nodes = cairn_testnet::Cluster::new(&layout, program, plan, Some(block)).unwrap();
        nodes.kill_on_drop();
        let mut cluster = Cluster {
            nodes,
            _folder: folder,
            ports,
            epochs: Mutex::new(Epochs::of_genesis(&chain)),
            chain,
        };
        (1..=4).for_each(|id| cluster.add_node(id));
        cluster
    }

    /// Writes a node's keys and its configuration. All have the same list of peers: the genesis' members.
    fn add_node(&mut self, id: u8) {
        let (layout, raft_id) = (self.nodes.layout(), u64::from(id));
        layout.create(&[raft_id]).unwrap();
        write_key(
            &layout.network_key(raft_id),
            Purpose::Network,
            secret(1, id),
        )
        .unwrap();
        write_key(&layout.cosign_key(raft_id), Purpose::Cosign, secret(2, id)).unwrap();
        let member = member(id);
        let node = NodePlan {
            raft_id,
            role: member.role().as_str_name().to_owned(),
            institution: member.institution,
            ports: self.ports(id),
        };
        let peers = [1_u8, 2, 3, 4].map(|peer| (peer.into(), self.ports(peer).peers));
        node.write_config(layout, &peers).unwrap();
        self.nodes.add_node(node).unwrap();
    }

    /// Adds settings for a node that is not started yet.
    pub fn set(&self, id: u8, lines: &str) {
        append_config(self.nodes.layout(), id.into(), lines).unwrap();
    }

    /// The folder with a node's configuration and keys.
    pub fn folder(&self, id: u8) -> PathBuf {
        self.nodes.layout().node(id.into())
    }

    /// A node's data folder.
    pub fn data(&self, id: u8) -> PathBuf {
        self.nodes.layout().node_data(id.into())
    }

    /// A node's addresses. It listens on `offices` only if a test sets that.
    pub fn ports(&self, id: u8) -> Ports {
        let member = self.ports.get(usize::from(id) - 1).copied();
        member.unwrap_or_else(|| self.nodes.replica_ports(id.into()))
    }

    /// Where a node listens for clients.
    pub fn grpc(&self, id: u8) -> SocketAddr {
        self.ports(id).grpc
    }

    pub fn chain(&self) -> &Chain {
        &self.chain
    }
}
