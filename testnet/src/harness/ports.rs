//! Ports on loopback for a cluster.
//!
//! The ports of a cluster are consecutive. They are below the range from which the system takes
//! ports for outgoing connections, so a killed node finds its ports free again.

use std::net::{Ipv4Addr, SocketAddr, TcpListener};

use anyhow::{Context as _, bail};

/// The first block, unless [`FIRST`] says otherwise: gRPC from 7401, for offices from 7451, peers from
/// 7601, metrics from 7701.
const FIRST_BASE: u16 = 7_400;
/// The variable that names another first block, where those from 7400 on are somebody else's.
const FIRST: &str = "CAIRN_TESTNET_PORTS";
/// Blocks do not overlap.
const STEP: u16 = 400;
/// Linux gives outgoing connections ports from 32,768 on.
const LAST: u16 = 32_000;

/// One node's addresses.
#[derive(Debug, Clone, Copy, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct Ports {
    /// For clients.
    pub grpc: SocketAddr,
    /// For offices and gates.
    pub offices: SocketAddr,
    /// For the other nodes.
    pub peers: SocketAddr,
    /// For collectors.
    pub metrics: SocketAddr,
}

impl Ports {
    fn of(base: u16, number: u16) -> Ports {
        let at = |offset| SocketAddr::from((Ipv4Addr::LOCALHOST, base + offset + number));
        Ports {
            grpc: at(0),
            offices: at(50),
            peers: at(200),
            metrics: at(300),
        }
    }

    fn free(&self) -> bool {
        let all = [self.grpc, self.offices, self.peers, self.metrics];
        all.iter().all(|at| TcpListener::bind(at).is_ok())
    }
}

/// Ports for `count` nodes.
pub fn choose(count: usize) -> anyhow::Result<Vec<Ports>> {
    choose_beside(&[], count)
}

/// The same, of another block than that of `others`, which nobody listens on yet.
pub fn choose_beside(others: &[Ports], count: usize) -> anyhow::Result<Vec<Ports>> {
    let numbers = 1..=u16::try_from(count)?;
    let first = match std::env::var(FIRST) {
        Ok(text) => {
            let number = text
                .parse()
                .ok()
                .filter(|port| (1_024..LAST).contains(port));
            number.with_context(|| {
                format!("{FIRST} must be a port from 1024 to {LAST}, as in 18000")
            })?
        }
        Err(_) => FIRST_BASE,
    };
    for base in (first..LAST).step_by(STEP.into()) {
        let block: Vec<_> = numbers.clone().map(|n| Ports::of(base, n)).collect();
        let theirs = block.iter().any(|ports| others.contains(ports));
        if !theirs && block.iter().all(Ports::free) {
            return Ok(block);
        }
    }
    bail!("no free block of ports between {first} and {LAST} on 127.0.0.1")
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn a_taken_port_moves_the_whole_block() {
        let first = choose(4).unwrap();
        let _taken = TcpListener::bind(first[2].offices).unwrap();
        let next = choose(4).unwrap();
        assert_ne!(first[0], next[0]);
        assert_ne!(first[3], next[3]);
        let beside = choose_beside(&next, 3).unwrap();
        assert!(beside.iter().all(|ports| !next.contains(ports)));
    }
}
