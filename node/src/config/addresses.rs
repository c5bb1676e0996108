//! Addresses in settings: where to listen, and networks of proxies.

use std::net::{IpAddr, SocketAddr};
use std::str::FromStr;

use ipnet::IpNet;
use serde::{Deserialize, Deserializer};

/// An IP address and a port to listen on.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ListenAddress(pub SocketAddr);

impl FromStr for ListenAddress {
    type Err = String;

    fn from_str(text: &str) -> Result<ListenAddress, String> {
        text.trim().parse().map(ListenAddress).map_err(|_| {
            format!(
                "\"{text}\" is not an address to listen on: write IP:PORT, such as 0.0.0.0:7401 for all \
                 networks, or 127.0.0.1:7401 for this machine alone"
            )
        })
    }
}

impl<'de> Deserialize<'de> for ListenAddress {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = String::deserialize(deserializer)?;
        text.parse().map_err(serde::de::Error::custom)
    }
}

/// One address, or a network.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Network(pub IpNet);

impl<'de> Deserialize<'de> for Network {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = String::deserialize(deserializer)?;
        let address = text.parse::<IpAddr>().map(IpNet::from);
        address
            .or_else(|_| text.parse::<IpNet>())
            .map(Network)
            .map_err(|_| {
                serde::de::Error::custom(format!(
                    "\"{text}\" is neither an IP address nor a network, such as 10.0.0.9 or 10.0.0.0/8"
                ))
            })
    }
}

/// The first two settings that listen on the same port.
pub fn same_port(all: &[(&'static str, SocketAddr)]) -> Option<(&'static str, &'static str, u16)> {
    let pairs = all
        .iter()
        .enumerate()
        .flat_map(|(number, one)| all.iter().skip(number + 1).map(move |other| (one, other)));
    let mut taken = pairs.filter(|((_, one), (_, other))| overlap(*one, *other));
    let ((one, at), (other, _)) = taken.next()?;
    Some((*other, *one, at.port()))
}

fn overlap(one: SocketAddr, other: SocketAddr) -> bool {
    let (a, b) = (one.ip(), other.ip());
    // [::] also accepts IPv4.
    let all = |ip: IpAddr, of: IpAddr| ip.is_unspecified() && (ip.is_ipv6() || of.is_ipv4());
    one.port() != 0 && one.port() == other.port() && (a == b || all(a, b) || all(b, a))
}
