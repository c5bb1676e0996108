//! The nodes behind a name with several addresses.
//!
//! The system's choice would be the first address that accepts a connection, even if its node hangs, is behind or
//! lies. So each gets a connection of its own. Requests and TLS still use the name.

use std::fmt;
use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use futures::future::BoxFuture;
use hyper_util::client::legacy::connect::HttpConnector;
use hyper_util::client::legacy::connect::dns::Name;
use tokio::net::lookup_host;
use tonic::codegen::http::Uri;

use crate::nodes::endpoints::CONNECT_TIMEOUT;

/// The most nodes of one name. Each takes a share of a call's time.
pub(crate) const MAX_HOSTS: usize = 8;

/// The addresses of one node: at most one of each version of IP.
type Addresses = Vec<SocketAddr>;

/// One of several nodes of a name.
#[derive(Debug, Clone)]
pub(crate) struct Host {
    /// All of them, when the name was first looked up.
    all: Arc<[Addresses]>,
    place: usize,
}

/// The nodes of the name in `url`. Empty unless it has several, and they are found in time.
pub(crate) async fn behind(url: &str, within: Duration) -> Vec<Host> {
    let uri = url.parse::<Uri>().ok().filter(|_| url.starts_with("http"));
    let Some(name) = uri
        .as_ref()
        .and_then(Uri::host)
        .filter(|it| !it.starts_with('['))
    else {
        return Vec::new();
    };
    match tokio::time::timeout(within, lookup_host((name, 0))).await {
        Ok(Ok(found)) => of(&Vec::from_iter(found)),
        _ => Vec::new(),
    }
}

/// The nodes with these addresses, if they are several.
pub(crate) fn of(found: &[SocketAddr]) -> Vec<Host> {
    let all: Arc<[Addresses]> = group(found).into_iter().take(MAX_HOSTS).collect();
    let places = (0..all.len()).filter(|_| all.len() > 1);
    places
        .map(|place| Host {
            all: all.clone(),
            place,
        })
        .collect()
}

/// Pairs addresses of IPv4 and IPv6, because a machine with both is one node, and many clients reach only one.
fn group(found: &[SocketAddr]) -> Vec<Addresses> {
    let mut nodes: Vec<Addresses> = Vec::new();
    for address in found {
        if nodes.iter().any(|node| node.contains(address)) {
            continue;
        }
        let lacks = |node: &&mut Addresses| node.iter().all(|it| it.is_ipv4() != address.is_ipv4());
        match nodes.iter_mut().find(lacks) {
            Some(node) => node.push(*address),
            None => nodes.push(vec![*address]),
        }
    }
    nodes
}

impl Host {
    /// Connects to this node, whatever the system would choose.
    pub(crate) fn connector(&self) -> HttpConnector<Host> {
        let mut connector = HttpConnector::new_with_resolver(self.clone());
        connector.enforce_http(false);
        connector.set_nodelay(true);
        connector.set_connect_timeout(Some(CONNECT_TIMEOUT));
        connector
    }

    /// Where this node is if the name has these addresses now. A container gets another one at each start.
    fn among(&self, found: &[SocketAddr]) -> Addresses {
        let mut own = self.all[self.place].clone();
        own.retain(|address| found.contains(address));
        if !own.is_empty() {
            return own;
        }
        let is_known = |address: &SocketAddr| self.all.iter().any(|node| node.contains(address));
        let mut new: Addresses = found.iter().copied().filter(|it| !is_known(it)).collect();
        new.sort();
        let nodes = group(if new.is_empty() { found } else { &new });
        // Nodes that have moved take the new addresses in turn.
        let has_moved = |node: &&Addresses| !node.iter().any(|it| found.contains(it));
        let turn = self.all[..self.place].iter().filter(has_moved).count();
        nodes.into_iter().cycle().nth(turn).unwrap_or_default()
    }
}

/// Looks the name up for each connection.
impl tower::Service<Name> for Host {
    type Response = std::vec::IntoIter<SocketAddr>;
    type Error = io::Error;
    type Future = BoxFuture<'static, io::Result<Self::Response>>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, name: Name) -> Self::Future {
        let host = self.clone();
        Box::pin(async move {
            let found = Vec::from_iter(lookup_host((name.as_str(), 0)).await?);
            Ok(host.among(&found).into_iter())
        })
    }
}

impl fmt::Display for Host {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.all[self.place][0].ip().fmt(f)
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    fn addresses(text: &str) -> Addresses {
        let address = |ip: &str| SocketAddr::new(ip.parse().unwrap(), 0);
        text.split_whitespace().map(address).collect()
    }

    #[test]
    fn a_machine_with_both_versions_of_ip_is_one_node() {
        assert!(of(&addresses("::1 127.0.0.1 127.0.0.1")).is_empty());
        let nodes = group(&addresses("::1 ::2 127.0.0.1 127.0.0.2 127.0.0.3"));
        assert_eq!(
            nodes,
            ["::1 127.0.0.1", "::2 127.0.0.2", "127.0.0.3"].map(addresses)
        );
    }

    #[test]
    fn a_node_keeps_its_address_while_the_name_has_it_and_then_takes_a_new_one() {
        let hosts = of(&addresses("127.0.0.1 127.0.0.2 127.0.0.3"));
        for (now, expected) in [
            (
                "127.0.0.3 127.0.0.1 127.0.0.2",
                "127.0.0.1 127.0.0.2 127.0.0.3",
            ),
            (
                "127.0.0.9 127.0.0.2 127.0.0.8",
                "127.0.0.8 127.0.0.2 127.0.0.9",
            ),
            ("127.0.0.2", "127.0.0.2 127.0.0.2 127.0.0.2"),
            ("", ""),
        ] {
            let found = hosts.iter().flat_map(|host| host.among(&addresses(now)));
            assert_eq!(Vec::from_iter(found), addresses(expected), "{now}");
        }
    }
}
