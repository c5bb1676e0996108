//! Where a member's node listens for the other members: `host:port`, or a multiaddr of TCP.
//!
//! This is the one parser for cards, plans, drafts, rules and settings. It looks up no names, and
//! does not depend on a version of Unicode, because rules use it.

use std::fmt;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};

use cairn_proto::v1;

/// A host and a TCP port.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Address {
    /// A name in lower case, or an IP address in its usual form.
    host: String,
    port: u16,
}

/// Why a text is no address.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error(
    "\"{}\" is not an address: {problem}; write host:port, such as 10.0.0.7:7601, node.example:7601 or [2001:db8::7]:7601",
    .text.escape_debug()
)]
pub struct BadAddress {
    text: String,
    problem: &'static str,
}

/// Why the addresses of a member set cannot work.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum MemberAddressError {
    /// Other members cannot dial it.
    #[error("{institution}: {error}")]
    Bad {
        /// The member's name.
        institution: String,
        /// What is wrong with its address.
        error: BadAddress,
    },
    /// Two members have the same one.
    #[error("{one} and {other} have the same address, {address}; each node needs its own")]
    Duplicate {
        /// The name of one member.
        one: String,
        /// The name of the other.
        other: String,
        /// Their address.
        address: Address,
    },
}

impl Address {
    /// Parses an address that other members will dial.
    pub fn to_dial(text: &str) -> Result<Address, BadAddress> {
        let address = Address::to_listen(text)?;
        let problem = if address.port == 0 {
            "port 0 cannot be dialled"
        } else if address.ip().is_some_and(|ip| ip.is_unspecified()) {
            "this IP address is only for listening; others need the machine's own"
        } else {
            return Ok(address);
        };
        Err(bad(text, problem))
    }

    /// Parses an address to listen on. It may have port 0, or stand for all interfaces.
    pub fn to_listen(text: &str) -> Result<Address, BadAddress> {
        let problem = if text.contains("://") {
            "it has a scheme"
        } else if text.contains('：') {
            "it has a full-width colon"
        } else if !text.is_ascii() {
            "it has characters that are not ASCII; write an international name as xn--…"
        } else {
            match Address::recorded(text) {
                None => "it has no port from 1 to 65535",
                Some(address) => match address.host_problem(text) {
                    None => return Ok(address),
                    Some(problem) => problem,
                },
            }
        };
        Err(bad(text, problem))
    }

    /// Reads whatever has a host and a port. Ledgers may have certified addresses that
    /// [`Address::to_dial`] refuses, and some of those work.
    pub fn recorded(text: &str) -> Option<Address> {
        let (host, port) = match text.strip_prefix('/') {
            Some(multiaddr) => match multiaddr.split('/').collect::<Vec<_>>()[..] {
                ["ip4", ip, "tcp", port] if ip.parse::<Ipv4Addr>().is_ok() => (ip, port),
                ["ip6", ip, "tcp", port] if ip.parse::<Ipv6Addr>().is_ok() => (ip, port),
                ["dns" | "dns4" | "dns6", name, "tcp", port] => (name, port),
                _ => return None,
            },
            None => text.rsplit_once(':')?,
        };
        let inner = host.strip_prefix('[').and_then(|h| h.strip_suffix(']'));
        let host = inner.unwrap_or(host);
        let host = match host.parse::<IpAddr>() {
            Ok(ip) => ip.to_string(),
            // The name of an interface keeps its case.
            Err(_) if host.contains('%') => host.to_owned(),
            Err(_) => host.to_ascii_lowercase(),
        };
        let port = port.parse().ok()?;
        (!host.is_empty()).then_some(Address { host, port })
    }

    /// The host: a name or an IP address.
    pub fn host(&self) -> &str {
        &self.host
    }

    /// The TCP port.
    pub fn port(&self) -> u16 {
        self.port
    }

    /// The host as an IP address. An IPv6 address may name its interface: `fe80::1%eth0`.
    fn ip(&self) -> Option<IpAddr> {
        match self.host.split_once('%') {
            Some((ip, _)) => ip.parse::<Ipv6Addr>().ok().map(IpAddr::from),
            None => self.host.parse().ok(),
        }
    }

    fn host_problem(&self, text: &str) -> Option<&'static str> {
        if let Some(ip) = self.ip() {
            let is_ambiguous = ip.is_ipv6() && !text.starts_with(['[', '/']);
            return is_ambiguous.then_some("an IPv6 address needs brackets");
        }
        let name = self.host.strip_suffix('.').unwrap_or(&self.host);
        let in_names = |byte: u8| byte.is_ascii_alphanumeric() || b"-_".contains(&byte);
        let is_label = |label: &str| (1..=63).contains(&label.len()) && label.bytes().all(in_names);
        let last = name.rsplit('.').next().unwrap_or(name);
        if text.starts_with('[') || !name.split('.').all(is_label) {
            Some("its host is neither a name nor an IP address")
        } else if last.bytes().all(|byte| byte.is_ascii_digit()) {
            Some("its IP address is invalid")
        } else {
            None
        }
    }
}

fn bad(text: &str, problem: &'static str) -> BadAddress {
    BadAddress {
        text: text.to_owned(),
        problem,
    }
}

impl From<SocketAddr> for Address {
    fn from(address: SocketAddr) -> Address {
        Address {
            host: address.ip().to_string(),
            port: address.port(),
        }
    }
}

impl fmt::Display for Address {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.host.contains(':') {
            true => write!(f, "[{}]:{}", self.host, self.port),
            false => write!(f, "{}:{}", self.host, self.port),
        }
    }
}

/// Checks the addresses of `members` that are new since `before`. A member may have none. A bad
/// address that a member already has prevents no other change.
pub fn check_members(
    members: &[v1::Member],
    before: &[v1::Member],
) -> Result<(), MemberAddressError> {
    let is_old = |member: &v1::Member| {
        let mut before = before.iter();
        before.any(|old| old.raft_id == member.raft_id && old.address == member.address)
    };
    for (place, member) in members.iter().enumerate() {
        if member.address.is_empty() || is_old(member) {
            continue;
        }
        let institution = member.institution.clone();
        let address = match Address::to_dial(&member.address) {
            Ok(address) => address,
            Err(error) => return Err(MemberAddressError::Bad { institution, error }),
        };
        let has_it = |(other_place, other): &(usize, &v1::Member)| {
            *other_place != place && Address::recorded(&other.address).as_ref() == Some(&address)
        };
        if let Some((_, other)) = members.iter().enumerate().find(has_it) {
            return Err(MemberAddressError::Duplicate {
                one: institution,
                other: other.institution.clone(),
                address,
            });
        }
    }
    Ok(())
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn both_forms_are_read() {
        for (text, shown) in [
            ("10.0.0.7:7000", "10.0.0.7:7000"),
            ("Node_1.Example:7000", "node_1.example:7000"),
            ("localhost:7000", "localhost:7000"),
            ("[0:0::1]:7000", "[::1]:7000"),
            ("[fe80::1%eth0]:7000", "[fe80::1%eth0]:7000"),
            ("/ip4/10.0.0.7/tcp/7000", "10.0.0.7:7000"),
            ("/ip6/::1/tcp/7000", "[::1]:7000"),
            ("/dns4/node.example/tcp/7000", "node.example:7000"),
        ] {
            assert_eq!(Address::to_dial(text).unwrap().to_string(), shown);
        }
    }

    #[test]
    fn what_cannot_be_dialled_is_refused_with_its_cause() {
        for (text, cause) in [
            ("", "no port"),
            ("127.0.0.1", "no port"),
            ("host:99999", "no port"),
            ("/ip4/1.2.3.4/udp/1", "no port"),
            ("http://127.0.0.1:17601", "scheme"),
            ("127.0.0.1：17601", "full-width colon"),
            ("１0.0.0.1:17601", "not ASCII"),
            ("10.0.0.7:7000\u{a0}", "not ASCII"),
            ("::1:17601", "brackets"),
            ("127.0.0.300:17601", "IP address is invalid"),
            ("10.0.7:17601", "IP address is invalid"),
            ("127.0.0.1:0", "port 0"),
            ("0.0.0.0:7601", "only for listening"),
            ("[::]:7601", "only for listening"),
            ("node example:7000", "neither"),
            ("node..example:7000", "neither"),
            ("10.0.0.7:7000,10.0.0.8:7000", "neither"),
        ] {
            let error = Address::to_dial(text).unwrap_err().to_string();
            assert!(error.contains(cause), "{error}");
        }
        assert!(Address::to_listen("0.0.0.0:0").is_ok());
        assert_eq!(
            Address::recorded("::1:17601").unwrap().to_string(),
            "[::1]:17601"
        );
    }

    #[test]
    fn only_new_addresses_are_checked() {
        let members = |addresses: &[&str]| -> Vec<v1::Member> {
            let member = |(raft_id, address): (u64, &&str)| v1::Member {
                raft_id,
                address: (*address).to_owned(),
                ..Default::default()
            };
            (1..).zip(addresses).map(member).collect()
        };
        let old = members(&["no port", "a:1", "a:1", ""]);
        assert!(matches!(
            check_members(&old, &[]),
            Err(MemberAddressError::Bad { .. })
        ));
        assert_eq!(
            check_members(&members(&["no port", "a:1", "a:1", "b:1"]), &old),
            Ok(())
        );
        let same = check_members(&members(&["/dns/A/tcp/1", "a:1", "a:1", ""]), &old);
        assert!(matches!(same, Err(MemberAddressError::Duplicate { .. })));
    }

    proptest! {
        #[test]
        fn an_accepted_address_is_read_again_from_how_it_is_shown(text in r"[\[/]?[a-cA1-3:.%]{1,9}\]?:[0-9]{1,5}") {
            if let Ok(address) = Address::to_dial(&text) {
                prop_assert_eq!(Address::to_dial(&address.to_string()), Ok(address));
            }
        }
    }
}
