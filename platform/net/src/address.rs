//! Decides whether the address of a node means TLS.
//!
//! An address without a scheme means TLS unless its host is loopback, because requests contain health codes and
//! restricted values. Clear text across a network needs an explicit `http://`. The decision depends only on the
//! text of the address, never on what a name resolves to.

use std::net::IpAddr;

/// Adds the scheme to a bare `HOST:PORT`, which may be followed by a path. Any other text is returned unchanged.
pub fn with_scheme(address: &str) -> String {
    match bare_host(address) {
        Some(host) if is_loopback(host) => format!("http://{address}"),
        Some(_) => format!("https://{address}"),
        None => address.to_owned(),
    }
}

/// Whether this address has no scheme, and means TLS.
pub fn implies_tls(address: &str) -> bool {
    bare_host(address).is_some_and(|host| !is_loopback(host))
}

/// Whether `host` is `localhost` or a loopback address. An IPv6 address may be in brackets.
pub fn is_loopback(host: &str) -> bool {
    let address = host.trim_matches(['[', ']']).parse::<IpAddr>();
    host.eq_ignore_ascii_case("localhost") || address.is_ok_and(|address| address.is_loopback())
}

/// The host of `HOST:PORT` or `HOST:PORT/PATH`. `None` for a URL, a socket, or text without a port.
fn bare_host(address: &str) -> Option<&str> {
    let authority = address.split('/').next()?;
    let (host, port) = authority.rsplit_once(':')?;
    (host != "unix" && port.parse::<u16>().is_ok()).then_some(host)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_bare_address_means_tls_unless_it_is_loopback() {
        for address in [
            "notary.example:7401",
            "notary.example:7401/ledger",
            "192.0.2.1:7401",
            "[2001:db8::1]:7401",
            "0.0.0.0:7401",
            "localhost.example:7401",
            "127.0.0.1.example:7401",
            "127.0.0.1:1@notary.example:7401",
        ] {
            assert_eq!(with_scheme(address), format!("https://{address}"));
            assert!(implies_tls(address), "{address}");
        }
        for address in [
            "127.0.0.1:7401",
            "127.0.0.11:7401/ledger",
            "[::1]:7401",
            "LocalHost:7401",
        ] {
            assert_eq!(with_scheme(address), format!("http://{address}"));
            assert!(!implies_tls(address), "{address}");
        }
    }

    #[test]
    fn other_addresses_are_unchanged() {
        for address in [
            "http://notary.example:7401",
            "https://127.0.0.1:7401",
            "unix:/run/cairn/admin.sock",
            "unix:7401",
            "notary.example",
            "",
        ] {
            assert_eq!(with_scheme(address), address);
            assert!(!implies_tls(address), "{address}");
        }
    }
}
