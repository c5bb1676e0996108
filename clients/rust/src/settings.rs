//! What a session needs to know: which nodes to ask, and which ledger to trust.

use std::time::Duration;

use cairn_ledger::hash::Hash;
use cairn_proto::v1;

use crate::age::MAX_AGE;
use crate::failed_nodes::FailedNodes;

/// The timeout of a call, unless the caller sets another one.
pub const TIMEOUT: Duration = Duration::from_secs(60);

/// Marks a replica in [`Settings::nodes`]. No address has a space.
pub(crate) const REPLICA: &str = "replica ";

/// Settings of a session.
#[derive(Debug, Clone)]
pub struct Settings {
    /// Addresses of nodes: `HOST:PORT`, `https://HOST:PORT` or `unix:PATH`. The first that answers
    /// with a recent certificate is used. [`Settings::with_replicas`] adds replicas.
    pub nodes: Vec<String>,
    /// How nodes named with `https://` are contacted.
    pub tls: Tls,
    /// The chain id of the ledger to trust: the hash of its genesis.
    pub pin: Hash,
    /// Overall timeout of a call, with all its retries.
    pub timeout: Duration,
    /// How old the certificate of a response about the present may be, such as the latest value of a name. An older
    /// response fails with the cause key `OLD_ANSWER`. `None` accepts any age.
    pub max_age: Option<Duration>,
    /// Where sessions report the nodes whose responses were false or had no proof. Clones of the settings share it.
    pub failed_nodes: FailedNodes,
    /// Gets a sentence for people if a call has been retried for some seconds, once for each session.
    pub show_waiting: Option<fn(&str)>,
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
    /// Settings for these nodes of the ledger `pin`, with the system's CAs, [`TIMEOUT`] and [`MAX_AGE`].
    pub fn new(pin: Hash, nodes: impl IntoIterator<Item = impl Into<String>>) -> Settings {
        Settings {
            nodes: nodes.into_iter().map(Into::into).collect(),
            tls: Tls::default(),
            pin,
            timeout: TIMEOUT,
            max_age: Some(MAX_AGE),
            failed_nodes: FailedNodes::default(),
            show_waiting: None,
        }
    }

    /// Calls `show` with a warning if the response of a node was false or had no proof, at most once in ten minutes
    /// for each node.
    pub fn show_failed(mut self, show: impl Fn(&str) + Send + Sync + 'static) -> Settings {
        self.failed_nodes = FailedNodes::new(show);
        self
    }

    /// Adds the addresses of read replicas, which are asked before the other nodes. They get no bodies of entries
    /// and no requests of the inbox, whatever they say of themselves.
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

    /// Addresses to suggest for members whose nodes are not named yet, each with its institution.
    ///
    /// The ledger records only where members dial each other. These are their hosts, with the scheme and the port of
    /// the first node in the settings, so a person has to confirm them.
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
