//! Faults of connections that no retry fixes: a certificate that one side does not accept,
//! and TLS on one side only.

use std::error::Error;
use std::io;

use tokio_rustls::rustls::{self, CertificateError};
use tonic::Status;

use crate::cause::Cause;

/// A fault that remains until somebody changes the settings.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Fault {
    pub cause: Cause,
    pub message: String,
}

/// The permanent fault behind an error of the connection to `node`, if there is one.
pub(crate) fn permanent_fault(node: &str, status: &Status) -> Option<Fault> {
    let (cause, message) = find(status.source()?)?;
    let address = node.rsplit("://").next().unwrap_or(node);
    let message = match cause {
        Cause::OnlyTls if node.starts_with("http://") => {
            format!("it uses TLS; write https://{address}")
        }
        // A frame that is too long has other causes over TLS.
        Cause::OnlyTls => return None,
        Cause::NoTls => format!("it does not use TLS; write http://{address}"),
        _ => message,
    };
    Some(Fault { cause, message })
}

fn find(error: &(dyn Error + 'static)) -> Option<(Cause, String)> {
    if let Some(tls) = error.downcast_ref::<rustls::Error>() {
        return match tls {
            rustls::Error::InvalidCertificate(why) => Some(server_certificate_fault(why)),
            // What came back is no TLS.
            rustls::Error::InvalidMessage(_) => Some((Cause::NoTls, String::new())),
            _ => None,
        };
    }
    // The first bytes of a TLS alert, read as the length of an HTTP/2 frame.
    let http2 = error.downcast_ref::<h2::Error>();
    if http2.is_some_and(|error| error.reason() == Some(h2::Reason::FRAME_SIZE_ERROR)) {
        return Some((Cause::OnlyTls, String::new()));
    }
    let io = error.downcast_ref::<io::Error>();
    if let Some(rejected) = io.and_then(|error| rejected(&error.to_string())) {
        return Some(rejected);
    }
    // An error inside an I/O error is not its source.
    let inner = io.and_then(io::Error::get_ref);
    let found = inner.and_then(|inner| find(inner));
    found.or_else(|| error.source().and_then(find))
}

/// What the node's TLS alert says about the client's certificate. HTTP/2 keeps only the text of an alert.
fn rejected(error: &str) -> Option<(Cause, String)> {
    if error.ends_with("alert: CertificateRequired") {
        let message = "it serves only clients with a certificate that its operator has listed";
        return Some((Cause::NoClientCertificate, message.to_owned()));
    }
    let message = "it does not accept this client certificate; its operator has to list the certificate \
                   under auditors in node.toml";
    let unknown = error.ends_with("alert: UnknownCA");
    unknown.then(|| (Cause::BadCertificate, message.to_owned()))
}

fn server_certificate_fault(why: &CertificateError) -> (Cause, String) {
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
        _ => (Cause::Untrusted, invalid),
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    fn status(error: impl Error + Send + Sync + 'static) -> Status {
        Status::from_error(Box::new(io::Error::other(error)))
    }

    #[test]
    fn only_what_no_retry_fixes_is_a_permanent_fault() {
        let untrusted = rustls::Error::InvalidCertificate(CertificateError::UnknownIssuer);
        let cause = |node, status: &Status| permanent_fault(node, status).map(|fault| fault.cause);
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
        let fault = permanent_fault("https://a:1", &status(renewed)).unwrap();
        assert_eq!(fault.cause, Cause::Untrusted);
        assert!(fault.message.contains("replaced"), "{}", fault.message);
        for (alert, expected) in [
            ("CertificateRequired", Cause::NoClientCertificate),
            ("UnknownCA", Cause::BadCertificate),
        ] {
            let alert = io::Error::other(format!("received fatal alert: {alert}"));
            assert_eq!(cause("https://a:1", &status(alert)), Some(expected));
        }
        let too_long = || status(h2::Error::from(h2::Reason::FRAME_SIZE_ERROR));
        assert_eq!(cause("http://a:1", &too_long()), Some(Cause::OnlyTls));
        assert_eq!(cause("https://a:1", &too_long()), None);
        let refused = io::Error::from(io::ErrorKind::ConnectionRefused);
        assert_eq!(cause("http://a:1", &status(refused)), None);
        assert_eq!(cause("http://a:1", &Status::unavailable("no leader")), None);
    }
}
