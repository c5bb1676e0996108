//! Faults of connections that no retry fixes: a certificate that one side does not accept,
//! TLS on one side only, a server that is no node, and a replica where the call needs a member.

use std::error::Error;
use std::io::{self, ErrorKind};
use std::time::Duration;

use cairn_net::tls_fault::{TlsFault, causes, flaw};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;
use tokio_rustls::rustls::CertificateError;
use tonic::Status;
use tonic::codegen::http::{StatusCode, Uri};

use crate::cause::Cause;
use crate::nodes::members_only::is_from_replica;
use crate::nodes::not_grpc::NotGrpc;

/// How long a server may take to show what it speaks.
const PROBE_TIMEOUT: Duration = Duration::from_secs(1);
/// The first bytes of a client of HTTP/2.
const PREFACE: &[u8] = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";

/// The first message of libp2p, which the port for members repeats.
const PEER_GREETING: &[u8] = b"\x13/multistream/1.0.0\n";
const PEER_PORT: &str = "the port is wrong: it is the one at which members connect to each other, as the genesis lists \
                         it. Ask the node's operator for the port for clients, which is usually 7401";

/// A fault that remains until somebody changes the settings.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Fault {
    /// `None` if it is not known whose settings are wrong.
    pub cause: Option<Cause>,
    pub message: String,
}

/// What is known about an error beyond its status.
pub(crate) enum Diagnosis {
    Permanent(Fault),
    /// A proxy that speaks HTTP/1 reports a trouble that may pass.
    Passing(NotGrpc),
}

/// Finds out what is behind an error of the connection to `node`.
pub(crate) async fn diagnose(node: &str, status: &Status) -> Option<Diagnosis> {
    let permanent = |cause, message| Diagnosis::Permanent(Fault { cause, message });
    if is_from_replica(status) {
        return Some(permanent(None, status.message().to_owned()));
    }
    if let Some(answer) = NotGrpc::behind(status) {
        return (answer.is_permanent()).then(|| permanent(None, answer.to_string()));
    }
    let Some((cause, message)) = find(status.source()?) else {
        return is_peer_port(node, status)
            .await
            .then(|| permanent(None, PEER_PORT.to_owned()));
    };
    let address = node.rsplit("://").next().unwrap_or(node);
    let message = match cause {
        Cause::OnlyTls if node.starts_with("http://") => {
            let first = tokio::time::timeout(PROBE_TIMEOUT, first_bytes(node, PREFACE)).await;
            return other_protocol(address, &first.ok()??);
        }
        // A frame that is too long has other causes over TLS.
        Cause::OnlyTls => return None,
        Cause::NoTls => {
            format!("its response is not TLS; if it serves without TLS, write http://{address}")
        }
        _ => message,
    };
    Some(permanent(Some(cause), message))
}

/// Whether a connection broke because `node` is the port for members. That closes it without a word, as a node that
/// has just ended does.
async fn is_peer_port(node: &str, status: &Status) -> bool {
    let is_closed = |cause: &(dyn Error + 'static)| {
        let kind = cause.downcast_ref::<io::Error>().map(io::Error::kind);
        let http2 = || Some(cause.downcast_ref::<h2::Error>()?.get_io()?.kind());
        matches!(
            kind.or_else(http2),
            Some(ErrorKind::ConnectionReset | ErrorKind::BrokenPipe | ErrorKind::UnexpectedEof)
        )
    };
    if !causes(status).any(is_closed) {
        return false;
    }
    let first = tokio::time::timeout(PROBE_TIMEOUT, first_bytes(node, PEER_GREETING)).await;
    first.is_ok_and(|first| first.is_some_and(|first| first.starts_with(PEER_GREETING)))
}

/// How the server at `node` answers a `greeting`. To a client of HTTP/2, every other protocol looks like a frame that
/// is too long.
async fn first_bytes(node: &str, greeting: &[u8]) -> Option<Vec<u8>> {
    let url: Uri = node.parse().ok()?;
    let mut stream = TcpStream::connect(url.authority()?.as_str()).await.ok()?;
    stream.write_all(greeting).await.ok()?;
    let mut first = Vec::new();
    stream.read_buf(&mut first).await.ok()?;
    Some(first)
}

fn other_protocol(address: &str, first: &[u8]) -> Option<Diagnosis> {
    // An alert of TLS 1.0 or later.
    if first.starts_with(&[21, 3]) {
        let message = format!("it uses TLS; write https://{address}");
        let cause = Some(Cause::OnlyTls);
        return Some(Diagnosis::Permanent(Fault { cause, message }));
    }
    let status = StatusCode::from_bytes(first.strip_prefix(b"HTTP/1.")?.get(2..5)?).ok()?;
    let message = format!(
        "it responded with status {status} of HTTP/1, and gRPC needs HTTP/2; check the address, and the settings of \
         the proxy"
    );
    // A server that knows no HTTP/2 may also say 501 or 505.
    Some(match status.as_u16() {
        429 | 502..=504 => Diagnosis::Passing(NotGrpc(Some(status))),
        _ => Diagnosis::Permanent(Fault {
            cause: None,
            message,
        }),
    })
}

fn find(error: &(dyn Error + 'static)) -> Option<(Cause, String)> {
    match TlsFault::find(error) {
        Some(TlsFault::ServerCertificate(why)) => Some(server_certificate_fault(why)),
        Some(TlsFault::NotTls) => Some((Cause::NoTls, String::new())),
        Some(TlsFault::NoClientCertificate) => {
            let message =
                "it serves only clients with a TLS certificate that its operator has listed";
            Some((Cause::NoClientCertificate, message.to_owned()))
        }
        Some(TlsFault::UnknownClientCertificate) => {
            let message = "it does not accept this client certificate; its operator has to list the certificate \
                           under auditors in node.toml";
            Some((Cause::BadCertificate, message.to_owned()))
        }
        // Perhaps the first bytes of a TLS alert, read as the length of an HTTP/2 frame.
        None => causes(error)
            .filter_map(|cause| cause.downcast_ref::<h2::Error>())
            .any(|http2| http2.reason() == Some(h2::Reason::FRAME_SIZE_ERROR))
            .then(|| (Cause::OnlyTls, String::new())),
    }
}

fn server_certificate_fault(why: &CertificateError) -> (Cause, String) {
    if let Some(flaw) = flaw(why) {
        let message =
            format!("its TLS certificate is not valid, and its operator has to replace it: {flaw}");
        return (Cause::BadCertificate, message);
    }
    let invalid = format!("its TLS certificate is not valid: {why}");
    match why {
        CertificateError::UnknownIssuer => {
            let message = "its TLS certificate is from a CA that is not trusted here, or its file lacks an \
                           intermediate certificate, which its operator sees with cairn-node doctor";
            (Cause::Untrusted, message.to_owned())
        }
        // Only the issuer's name was found. Its key, or even the kind of the key, is another one.
        CertificateError::BadSignature
        | CertificateError::UnsupportedSignatureAlgorithmForPublicKeyContext { .. } => {
            let message = "its TLS certificate is not signed by the certificate of the same name that is \
                           trusted here, which was probably replaced; ask its operator for the new one";
            (Cause::Untrusted, message.to_owned())
        }
        CertificateError::NotValidForName | CertificateError::NotValidForNameContext { .. } => {
            let message = format!("{invalid}; write a name that the certificate has");
            (Cause::BadCertificate, message)
        }
        CertificateError::Expired | CertificateError::ExpiredContext { .. } => {
            let message = format!("{invalid}; its operator has to renew it");
            (Cause::BadCertificate, message)
        }
        CertificateError::NotValidYet | CertificateError::NotValidYetContext { .. } => {
            let message = format!("{invalid}; check this machine's clock");
            (Cause::BadCertificate, message)
        }
        CertificateError::InvalidPurpose | CertificateError::InvalidPurposeContext { .. } => {
            let message = format!("{invalid}; its operator has to replace it");
            (Cause::BadCertificate, message)
        }
        _ => (Cause::Untrusted, invalid),
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use futures::FutureExt as _;
    use tokio_rustls::rustls;

    use super::*;

    fn status(error: impl Error + Send + Sync + 'static) -> Status {
        Status::from_error(Box::new(io::Error::other(error)))
    }

    #[test]
    fn only_what_no_retry_fixes_is_a_permanent_fault() {
        let untrusted = rustls::Error::InvalidCertificate(CertificateError::UnknownIssuer);
        let fault = |node, status: &Status| match diagnose(node, status).now_or_never().unwrap() {
            Some(Diagnosis::Permanent(fault)) => Some(fault),
            _ => None,
        };
        let cause = |node, status: &Status| fault(node, status)?.cause;
        let found = cause("https://a:1", &status(untrusted));
        assert_eq!(found, Some(Cause::Untrusted));
        // No other CA helps where the certificate itself does not fit.
        for why in [CertificateError::NotValidForName, CertificateError::Expired] {
            let found = cause(
                "https://a:1",
                &status(rustls::Error::InvalidCertificate(why)),
            );
            assert_eq!(found, Some(Cause::BadCertificate));
        }
        let renewed = rustls::Error::InvalidCertificate(CertificateError::BadSignature);
        let found = fault("https://a:1", &status(renewed)).unwrap();
        assert_eq!(found.cause, Some(Cause::Untrusted));
        assert!(found.message.contains("replaced"), "{}", found.message);
        for (alert, expected) in [
            ("CertificateRequired", Cause::NoClientCertificate),
            ("UnknownCA", Cause::BadCertificate),
        ] {
            let alert = io::Error::other(format!("received fatal alert: {alert}"));
            assert_eq!(cause("https://a:1", &status(alert)), Some(expected));
        }
        let too_long = || status(h2::Error::from(h2::Reason::FRAME_SIZE_ERROR));
        assert_eq!(cause("https://a:1", &too_long()), None);
        let refused = io::Error::from(io::ErrorKind::ConnectionRefused);
        assert_eq!(cause("http://a:1", &status(refused)), None);
        assert_eq!(cause("http://a:1", &Status::unavailable("no leader")), None);
    }
}
