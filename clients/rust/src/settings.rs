//! What a session needs to know: which nodes to ask, and which ledger to trust.

use std::time::Duration;

use cairn_ledger::hash::Hash;

/// The timeout of a call, unless the caller sets another one.
pub const TIMEOUT: Duration = Duration::from_secs(60);

/// Settings of a session.
#[derive(Debug, Clone)]
pub struct Settings {
    /// Addresses of nodes: `HOST:PORT`, `https://HOST:PORT` or `unix:PATH`. The first that answers
    /// is used.
    pub nodes: Vec<String>,
    /// How nodes named with `https://` are contacted.
    pub tls: Tls,
    /// The chain id of the ledger to trust: the hash of its genesis.
    pub pin: Hash,
    /// Overall timeout of a call, with all its retries.
    pub timeout: Duration,
}

/// Certificates for TLS.
#[derive(Debug, Clone, Default)]
pub struct Tls {
    /// The CA certificate to trust (PEM). None: the system's CAs.
    pub authority: Option<Vec<u8>>,
    /// The client certificate and its private key (PEM), with which an auditor identifies itself.
    pub identity: Option<(Vec<u8>, Vec<u8>)>,
}

impl Settings {
    /// Settings for these nodes of the ledger `pin`, with the system's CAs and [`TIMEOUT`].
    pub fn new(pin: Hash, nodes: impl IntoIterator<Item = impl Into<String>>) -> Settings {
        Settings {
            nodes: nodes.into_iter().map(Into::into).collect(),
            tls: Tls::default(),
            pin,
            timeout: TIMEOUT,
        }
    }

    /// The same settings for `node` alone, with a timeout of at most `within`.
    pub fn alone(&self, node: &str, within: Duration) -> Settings {
        Settings {
            nodes: vec![node.to_owned()],
            timeout: self.timeout.min(within),
            ..self.clone()
        }
    }
}
