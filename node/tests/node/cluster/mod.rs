//! A ledger with four members in a temporary folder: its files and addresses.

mod checks;
mod clients;
mod keys;
mod members;
mod nodes;

use std::fs;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::process::Child;
use std::sync::Mutex;
use std::time::Duration;

use bytes::Bytes;
use cairn_ledger::canonical;
use cairn_ledger::chain::Chain;
use cairn_ledger::epochs::Epochs;
use cairn_proto::v1;

pub use clients::{Client, now_ms, order_to_yellow};
pub use keys::{REGION, author, authority, network_key, office};
pub use nodes::{INSTALLED, PURGED, free_address, run_to_end};

use keys::{genesis, secret, write_key};

const TIMEOUT: Duration = Duration::from_secs(40);

struct Node {
    config: PathBuf,
    log: PathBuf,
    listen: SocketAddr,
    grpc: SocketAddr,
    metrics: SocketAddr,
    process: Option<Child>,
}

impl Node {
    /// Writes a member's keys and its configuration, with `more` at the end.
    fn write(folder: &Path, id: u8, listen: SocketAddr, peers: &str, more: &str) -> Node {
        let own = folder.join(id.to_string());
        fs::create_dir(&own).unwrap();
        write_key(&own.join("network.key"), "network", secret(1, id));
        write_key(&own.join("cosign.key"), "cosign", secret(2, id));
        let (grpc, metrics) = (free_address(), free_address());
        let config = own.join("node.toml");
        let text = format!(
            "genesis = \"../genesis.bin\"\ndata = \"data\"\nraft_id = {id}\n\
             listen = \"{listen}\"\ngrpc = \"{grpc}\"\n\
             metrics = \"{metrics}\"\n\
             network_key = \"network.key\"\ncosign_key = \"cosign.key\"\n\
             peers = [{peers}]\n{more}\n"
        );
        fs::write(&config, text).unwrap();
        Node {
            log: own.join("log"),
            listen,
            config,
            grpc,
            metrics,
            process: None,
        }
    }
}

pub struct Cluster {
    folder: tempfile::TempDir,
    chain: Chain,
    epochs: Mutex<Epochs>,
    /// The members' line in every configuration.
    peers: String,
    nodes: Vec<Node>,
}

fn index(id: u8) -> usize {
    usize::from(id) - 1
}

impl Cluster {
    /// Writes genesis, keys and configurations; starts nothing.
    pub fn new() -> Cluster {
        Self::with("")
    }

    /// The same, with more at the end of each configuration.
    pub fn with(more: &str) -> Cluster {
        Self::of(&genesis(), more)
    }

    /// The same, with blocks of up to so many bytes.
    pub fn with_blocks(max_block_bytes: u32) -> Cluster {
        let mut genesis = genesis();
        genesis.limits.as_mut().unwrap().max_block_bytes = max_block_bytes;
        Self::of(&genesis, "")
    }

    fn of(genesis: &v1::Genesis, more: &str) -> Cluster {
        let folder = tempfile::tempdir().unwrap();
        let bytes = canonical::encode(genesis);
        let chain = Chain::from_bytes(&bytes).unwrap();
        fs::write(folder.path().join("genesis.bin"), &bytes).unwrap();
        let listen: Vec<SocketAddr> = (1..=4).map(|_| free_address()).collect();
        let peers: Vec<String> = (1..=4)
            .zip(&listen)
            .map(|(id, at)| format!("{{ raft_id = {id}, address = \"{at}\" }}"))
            .collect();
        let peers = peers.join(", ");
        let nodes = (1..=4).zip(&listen);
        let nodes = nodes.map(|(id, at)| Node::write(folder.path(), id, *at, &peers, more));
        let nodes = nodes.collect();
        Cluster {
            nodes,
            folder,
            epochs: Mutex::new(Epochs::of_genesis(&chain)),
            peers,
            chain,
        }
    }

    /// Another setting for a node that is not started yet.
    pub fn set(&self, id: u8, line: &str) {
        let path = &self.nodes[index(id)].config;
        let text = fs::read_to_string(path).unwrap();
        fs::write(path, format!("{line}\n{text}")).unwrap();
    }

    /// The same with what has to stand at the end of the file, as tables do.
    pub fn set_table(&self, id: u8, table: &str) {
        let path = &self.nodes[index(id)].config;
        let text = fs::read_to_string(path).unwrap();
        fs::write(path, format!("{text}\n{table}")).unwrap();
    }

    /// Starts all nodes, forms the cluster and waits for the first certificate.
    pub async fn form(&mut self) {
        (1..=4).for_each(|id| self.start(id));
        let (code, text) = run_to_end(self, "init", 1, &["--wait", "20"]);
        assert_eq!(code, Some(0), "{text}");
        self.caught_up(2, 0).await;
        self.leader().await;
    }

    /// The file of a node's key.
    pub fn key(&self, id: u8, purpose: &str) -> String {
        let config = &self.nodes[index(id)].config;
        let path = config.with_file_name(format!("{purpose}.key"));
        path.to_str().unwrap().to_owned()
    }

    /// The node's data folder.
    pub fn data(&self, id: u8) -> PathBuf {
        self.nodes[index(id)].config.with_file_name("data")
    }

    /// Where a node listens for clients.
    pub fn grpc(&self, id: u8) -> SocketAddr {
        self.nodes[index(id)].grpc
    }

    /// Where a node listens for the others.
    pub fn peer_address(&self, id: u8) -> SocketAddr {
        self.nodes[index(id)].listen
    }

    /// Where a node listens for its operator.
    pub fn socket(&self, id: u8) -> String {
        format!("unix:{}", self.data(id).join("admin.sock").display())
    }

    /// The ledger.
    pub fn chain(&self) -> &Chain {
        &self.chain
    }

    /// The genesis' canonical bytes.
    pub fn genesis(&self) -> Bytes {
        self.chain.bytes.clone()
    }
}
