//! The configuration of a session: which nodes to query, and which ledger to trust.

use std::sync::Arc;
use std::time::Duration;

use cairn_ledger::hash::Hash;
use cairn_proto::v1;

use crate::age::MAX_AGE;
use crate::failed_nodes::FailedNodes;
use crate::outbox::Outbox;

/// The default timeout of a call.
pub const TIMEOUT: Duration = Duration::from_secs(60);

/// The longest timeout. Applications pass the largest integer for "no limit", which would overflow a deadline.
pub const MAX_TIMEOUT: Duration = Duration::from_secs(365 * 24 * 60 * 60);

/// Marks a replica in [`Settings::nodes`]. No address has a space.
pub(crate) const REPLICA: &str = "replica ";

/// Settings of a session.
#[derive(Debug, Clone)]
pub struct Settings {
    /// The endpoints of nodes: `HOST:PORT`, `https://HOST:PORT` or `unix:PATH`. The session uses the first node that
    /// responds with a recent certificate. [`Settings::with_replicas`] adds replicas.
    pub nodes: Vec<String>,
    /// The TLS configuration for endpoints that start with `https://`.
    pub tls: Tls,
    /// The chain id of the ledger to trust, which is the hash of the ledger's genesis.
    pub pin: Hash,
    /// The overall timeout of a call, including all retries. A timeout above [`MAX_TIMEOUT`] is reduced to that.
    pub timeout: Duration,
    /// The maximum age of the certificate in a response about the current state, such as the latest value of a name.
    /// An older response fails with the cause key `OLD_ANSWER`. `None` accepts any age.
    pub max_age: Option<Duration>,
    /// Requests local reads, which work without a quorum, but can miss recent writes. By default, reads of registers
    /// and of a document's absence are linearizable. A `max_age` above [`MAX_AGE`], or of `None`, implies local reads.
    pub local: bool,
    /// Collects the nodes whose responses were false or had no proof. Clones of the settings share the collection.
    pub failed_nodes: FailedNodes,
    /// Receives a human-readable message if a call has been retried for several seconds, once for each session.
    pub show_waiting: Option<fn(&str)>,
    /// Is told of every entry that a session submits.
    pub outbox: Option<Arc<dyn Outbox>>,
}

/// TLS certificates.
#[derive(Debug, Clone, Default)]
pub struct Tls {
    /// The CA certificate to trust (PEM). `None` selects the system's CAs.
    pub authority: Option<Vec<u8>>,
    /// The client's TLS certificate and private key (PEM), with which an auditor authenticates over mutual TLS.
    pub identity: Option<(Vec<u8>, Vec<u8>)>,
}

impl Settings {
    /// Settings for these nodes of the ledger `pin`, with the system's CAs, [`TIMEOUT`] and [`MAX_AGE`].
    pub fn new(pin: Hash, nodes: impl IntoIterator<Item = impl Into<String>>) -> Settings {
        Settings {
            nodes: nodes.into_iter().map(Into::into).collect(),
            tls: Tls::default(),
            pin,
            timeout: TIMEOUT,
            max_age: Some(MAX_AGE),
            local: false,
            failed_nodes: FailedNodes::default(),
            show_waiting: None,
            outbox: None,
        }
    }

    /// Whether reads are local. A caller who accepts an old response expects one during an outage.
    pub(crate) fn reads_locally(&self) -> bool {
        self.local || self.max_age.is_none_or(|max_age| max_age > MAX_AGE)
    }

    /// Calls `show` with a warning if the response of a node was false or had no proof, at most once in ten minutes
    /// for each node.
    pub fn show_failed(mut self, show: impl Fn(&str) + Send + Sync + 'static) -> Settings {
        self.failed_nodes = FailedNodes::new(show);
        self
    }

    /// Adds the endpoints of read replicas, which the session queries before the other nodes. The session never sends
    /// bodies of entries or inbox requests to these endpoints, even if they claim to be members.
    pub fn with_replicas(
        mut self,
        replicas: impl IntoIterator<Item = impl Into<String>>,
    ) -> Settings {
        let marked = replicas
            .into_iter()
            .map(|it| format!("{REPLICA}{}", it.into()));
        self.nodes.splice(..0, marked);
        self
    }

    /// The same settings without the replicas.
    pub fn without_replicas(&self) -> Settings {
        let mut settings = self.clone();
        settings.nodes.retain(|node| !node.starts_with(REPLICA));
        settings
    }

    /// The same settings for `node` alone, with a timeout of at most `within`.
    pub fn alone(&self, node: &str, within: Duration) -> Settings {
        Settings {
            nodes: vec![node.to_owned()],
            timeout: self.timeout.min(within),
            ..self.clone()
        }
    }

    /// Suggests an address for each member whose node is not in the settings yet, together with the member's
    /// institution.
    ///
    /// The ledger records only the addresses at which members connect to each other. Each suggestion combines such a
    /// host with the scheme and the port of the first node in the settings, so a person has to confirm it.
    pub fn other_members(&self, members: &v1::MemberSet) -> Vec<(String, String)> {
        let nodes = self.without_replicas().nodes;
        let named = nodes.iter().filter(|node| !node.starts_with("unix:"));
        let named: Vec<_> = named.map(|node| parts(node)).collect();
        let Some((scheme, _, port)) = named.first() else {
            return Vec::new();
        };
        let suggest = |member: &v1::Member| {
            let (_, host, _) = parts(&member.address);
            let is_named = named.iter().any(|named| named.1.eq_ignore_ascii_case(host));
            let address = format!("{scheme}{host}{port}");
            (!host.is_empty() && !is_named).then(|| (member.institution.clone(), address))
        };
        members.members.iter().filter_map(suggest).collect()
    }
}

/// Splits an address into `https://`, the host, and `:7401`. Each may be empty.
fn parts(address: &str) -> (&str, &str, &str) {
    let address = address.trim_end_matches('/');
    let (scheme, rest) = address.split_at(address.find("://").map_or(0, |at| at + 3));
    let colon = rest.rfind(':').filter(|_| !rest.ends_with(']'));
    let (host, port) = rest.split_at(colon.unwrap_or(rest.len()));
    (scheme, host, port)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn other_members_are_suggested_with_the_port_of_the_first_node() {
        let member = |address: &str| v1::Member {
            address: address.to_owned(),
            ..Default::default()
        };
        let members = v1::MemberSet {
            members: ["a:7400", "b:7400", "[::1]:7400", ""].map(member).into(),
            ..Default::default()
        };
        let suggested = |named: &str| {
            let found = Settings::new(Hash::default(), [named]).other_members(&members);
            let addresses: Vec<_> = found.into_iter().map(|(_, address)| address).collect();
            addresses.join(" ")
        };
        assert_eq!(suggested("A:7401"), "b:7401 [::1]:7401");
        assert_eq!(suggested("https://[::1]/"), "https://a https://b");
        assert_eq!(suggested("unix:/run/admin.sock"), "");
    }
}
