//! Turns the addresses and certificates in the settings into endpoints.
//!
//! `cairn_net::address` decides whether an address means TLS. A connection never falls back to clear text.

use std::time::Duration;

use cairn_files::text_file;
use cairn_net::address::with_scheme;
use cairn_net::certificates::{self, Unusable};
use tokio_rustls::rustls::crypto::ring;
use tokio_rustls::rustls::pki_types::pem::PemObject as _;
use tokio_rustls::rustls::pki_types::{CertificateDer, PrivateKeyDer};
use tokio_rustls::rustls::sign::CertifiedKey;
use tonic::Status;
use tonic::transport::{Certificate, ClientTlsConfig, Endpoint, Identity};

use crate::cause::Cause;
use crate::failure::Failure;
use crate::nodes::attempts::error_message;
use crate::remedy::Remedy;
use crate::settings::{REPLICA, Settings, Tls};

/// Timeout for a connection; after it, the next node is tried.
pub(crate) const CONNECT_TIMEOUT: Duration = Duration::from_secs(3);
/// A connection with a call in progress is pinged after this much silence. Only a ping tells a slow call from a
/// connection that a firewall or a proxy has forgotten.
const PING_INTERVAL: Duration = Duration::from_secs(5);
/// A connection is dropped if a ping gets no response for this long. A ping can queue behind a large request.
const PING_TIMEOUT: Duration = Duration::from_secs(10);
/// HTTP/2 flow-control window, in bytes.
const WINDOW: u32 = 8 << 20;

/// The URL and the endpoint of each node, at least one.
pub(crate) fn of(settings: &Settings) -> Result<Vec<(String, Endpoint)>, Failure> {
    let Tls {
        authority,
        identity,
    } = &settings.tls;
    let authority = authority.as_deref().map(read_authority).transpose()?;
    let identity = identity.as_ref().map(read_identity).transpose()?;
    if settings.nodes.is_empty() {
        let nothing = Failure::usage("no node is specified");
        return Err(nothing.because(Cause::NoNode));
    }
    let all = settings.nodes.iter().map(|named| {
        let named = named.strip_prefix(REPLICA).unwrap_or(named);
        let url = url_of(named)?;
        let endpoint = Endpoint::from_shared(url.clone()).map_err(|_| no_address(named))?;
        let endpoint = match url.starts_with("https://") {
            true => over_tls(endpoint, named, authority.clone(), identity.clone())?,
            false if authority.is_some() => return Err(tls_required(named)),
            false => endpoint,
        };
        let endpoint = endpoint
            .connect_timeout(CONNECT_TIMEOUT)
            // Together at most half of a call's timeout, which leaves the other half for a new connection.
            .http2_keep_alive_interval(PING_INTERVAL.min(settings.timeout / 6))
            .keep_alive_timeout(PING_TIMEOUT.min(settings.timeout / 3))
            .initial_stream_window_size(WINDOW)
            .initial_connection_window_size(WINDOW)
            .tcp_nodelay(true);
        Ok((url, endpoint))
    });
    all.collect()
}

/// Reads the CA certificate. Without this check, a file without one would trust nobody.
fn read_authority(pem: &[u8]) -> Result<Certificate, Failure> {
    let pem = text_file::pem(pem);
    if !matches!(CertificateDer::pem_slice_iter(&pem).next(), Some(Ok(_))) {
        let message = format!(
            "the file with the CA certificate {}",
            Unusable::NoCertificate
        );
        return Err(Failure::failed(message).because(Cause::NoAuthority));
    }
    Ok(Certificate::from_pem(pem))
}

/// Reads the client certificate and its key. Without these checks, a mistake in them would seem to be a
/// fault of the connection.
fn read_identity((certificate, key): &(Vec<u8>, Vec<u8>)) -> Result<Identity, Failure> {
    let (certificate, key) = (text_file::pem(certificate), text_file::pem(key));
    let chain = certificates::read(&certificate).map_err(|why| {
        let cause = match why {
            Unusable::NoCertificate => Cause::NoClientCertificate,
            Unusable::Version1 => Cause::BadCertificate,
        };
        Failure::failed(format!("the file with the client certificate {why}")).because(cause)
    })?;
    let Ok(private) = PrivateKeyDer::from_pem_slice(&key) else {
        let message = "the file with the key of the client certificate contains no private key in \
                       PEM format, or it is encrypted";
        return Err(Failure::failed(message.to_owned()).because(Cause::NoClientKey));
    };
    let identity = Identity::from_pem(certificates::to_pem(&chain), key);
    #[allow(deprecated, reason = "see docs/internals/decisions.md, TLS uses ring")]
    match CertifiedKey::from_der(chain, private, &ring::default_provider()) {
        Ok(_) => Ok(identity),
        Err(error) => {
            let message = format!(
                "the client certificate cannot be used with this key ({error}); specify the key that the \
                 certificate was issued for"
            );
            Err(Failure::failed(message).because(Cause::BadCertificate))
        }
    }
}

/// Configures TLS: trusts `authority`, or the system's CAs if there is none.
fn over_tls(
    endpoint: Endpoint,
    named: &str,
    authority: Option<Certificate>,
    identity: Option<Identity>,
) -> Result<Endpoint, Failure> {
    let tls = ClientTlsConfig::new();
    let tls = match identity {
        Some(identity) => tls.identity(identity),
        None => tls,
    };
    let tls = match authority {
        Some(authority) => tls.ca_certificate(authority),
        None => tls.with_native_roots(),
    };
    endpoint.tls_config(tls).map_err(|error| {
        let error = error_message(&Status::from_error(error.into()));
        let address = named.rsplit("://").next().unwrap_or(named);
        Failure::failed(format!(
            "{named}: TLS cannot be set up: {error}; if the node serves without TLS, write http://{address}"
        ))
        .because(Cause::NoAuthority)
    })
}

fn tls_required(named: &str) -> Failure {
    let address = named.rsplit("://").next().unwrap_or(named);
    Failure::usage(format!(
        "a CA certificate is for TLS, but the address {named} is without TLS; write \
         https://{address}, or omit the CA certificate"
    ))
    .with_remedy(Remedy::OmitAuthority)
}

/// Converts the address of a node to a URL: `HOST:PORT`, `http://HOST:PORT`, `https://HOST[:PORT]`,
/// each perhaps with the path below which a proxy serves it, or `unix:PATH` for the operator's socket.
fn url_of(named: &str) -> Result<String, Failure> {
    if named
        .strip_prefix("unix:")
        .is_some_and(|path| !path.is_empty())
    {
        if !cairn_files::HAS_SOCKETS {
            return Err(Failure::usage(format!(
                "{named} is a Unix socket, which only processes on the node's own machine can use; \
                 write HOST:PORT, such as notary.example:7401"
            )));
        }
        return Ok(named.to_owned());
    }
    let complete = with_scheme(named);
    let (scheme, address) = complete
        .split_once("://")
        .ok_or_else(|| no_address(named))?;
    let scheme = scheme.to_lowercase();
    let url = format!("{scheme}://{}", address.trim_end_matches('/'));
    let uri: tonic::codegen::http::Uri = url.parse().map_err(|_| no_address(named))?;
    match (scheme.as_str(), uri.port(), uri.host()) {
        _ if url.contains(['?', '#']) => Err(no_address(named)),
        ("http", Some(_), _) | ("https", _, Some(_)) => Ok(url),
        _ => Err(no_address(named)),
    }
}

fn no_address(named: &str) -> Failure {
    Failure::usage(format!(
        "{named} is not a valid address of a node; write HOST:PORT, such as 127.0.0.1:7401, or \
         https://HOST:PORT"
    ))
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn nodes_are_named_as_people_name_hosts() {
        for (named, url) in [
            ("127.0.0.1:7401", "http://127.0.0.1:7401"),
            ("notary.example:7401", "https://notary.example:7401"),
            ("http://notary.example:7401", "http://notary.example:7401"),
            ("[::1]:7401", "http://[::1]:7401"),
            ("HTTP://a:1/", "http://a:1"),
            ("https://a:1", "https://a:1"),
            ("a:1/ledger/", "https://a:1/ledger"),
            ("unix:/run/cairn/admin.sock", "unix:/run/cairn/admin.sock"),
            ("HTTPS://notary.example", "https://notary.example"),
        ] {
            assert_eq!(url_of(named).unwrap(), url);
        }
        for named in [
            "",
            "notary.example",
            "7401",
            "http://",
            "https://",
            "ftp://a:1",
            "unix:",
            "a b:1",
            "a:1/?b",
        ] {
            let error = url_of(named).unwrap_err().to_string();
            assert!(error.contains("write HOST:PORT"), "{error}");
        }
    }
}
