//! Classifies the errors of TLS connections. Callers add the advice, which depends on their settings.

use std::error::Error;
use std::io;

use tokio_rustls::rustls::{self, AlertDescription, CertificateError};

/// Why a client's TLS connection failed.
#[derive(Debug, Clone, Copy)]
pub enum TlsFault<'a> {
    /// The client does not accept the server's certificate.
    ServerCertificate(&'a CertificateError),
    /// The server's answer is not TLS.
    NotTls,
    /// The server requires a certificate, and the client has sent none.
    NoClientCertificate,
    /// The server does not accept the client's certificate.
    UnknownClientCertificate,
}

impl<'a> TlsFault<'a> {
    /// Looks for a fault in `error` and its causes.
    pub fn find(error: &'a (dyn Error + 'static)) -> Option<Self> {
        causes(error).find_map(|cause| match cause.downcast_ref::<rustls::Error>() {
            Some(rustls::Error::InvalidCertificate(why)) => Some(Self::ServerCertificate(why)),
            Some(rustls::Error::InvalidMessage(_)) => Some(Self::NotTls),
            _ if is_alert(cause, AlertDescription::CertificateRequired) => {
                Some(Self::NoClientCertificate)
            }
            _ if is_alert(cause, AlertDescription::UnknownCA) => {
                Some(Self::UnknownClientCertificate)
            }
            _ => None,
        })
    }
}

/// What is wrong with a server's certificate itself, for the faults that rustls does not put into words. No choice of
/// trusted authorities helps against them.
pub fn flaw(why: &CertificateError) -> Option<&'static str> {
    let CertificateError::Other(other) = why else {
        return None;
    };
    Some(match other.0.downcast_ref()? {
        webpki::Error::CaUsedAsEndEntity => {
            "it is marked as that of an authority (CA:TRUE), and a server's must not be. With openssl req, add \
             -addext basicConstraints=critical,CA:FALSE"
        }
        webpki::Error::EndEntityUsedAsCa => "its issuer is not marked as an authority (CA:TRUE)",
        webpki::Error::UnsupportedCertVersion => "it is not of X.509 version 3",
        webpki::Error::UnsupportedCriticalExtension => "it has an unknown critical extension",
        _ => return None,
    })
}

/// `error` and its causes, including those inside I/O errors, which `source` skips.
pub fn causes<'a>(
    error: &'a (dyn Error + 'static),
) -> impl Iterator<Item = &'a (dyn Error + 'static)> {
    std::iter::successors(Some(error), |&error| {
        match error
            .downcast_ref::<io::Error>()
            .and_then(io::Error::get_ref)
        {
            Some(inner) => Some(inner as &(dyn Error + 'static)),
            None => error.source(),
        }
    })
}

/// The crate h2 keeps only the text of an alert, so this compares it with the text that rustls makes.
fn is_alert(error: &dyn Error, alert: AlertDescription) -> bool {
    error.to_string() == rustls::Error::AlertReceived(alert).to_string()
}
