//! Settings for tests of other modules.

use super::*;

/// All required settings.
pub const COMPLETE: &str = r#"
    genesis = "genesis.bin"
    data = "/var/lib/cairn"
    raft_id = 2
    listen = "127.0.0.1:7000"
    grpc = "127.0.0.1:7001"
    network_key = "keys/network.key"
    cosign_key = "keys/cosign.key"
    peers = [
        { raft_id = 1, address = "one.example:7000" },
        { raft_id = 2, address = "two.example:7000" },
    ]
"#;

/// A node's settings, with `more` in front.
pub fn config(more: &str) -> Config {
    let file = toml::from_str(&format!("{more}\n{COMPLETE}")).unwrap();
    resolve::resolve(Flags::default(), file, Path::new("node.toml")).unwrap()
}
