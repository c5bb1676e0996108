//! TLS for simulated clients.

use std::sync::Arc;

use tokio_rustls::TlsConnector;
use tokio_rustls::rustls::client::Resumption;
use tokio_rustls::rustls::client::danger::{
    HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier,
};
use tokio_rustls::rustls::crypto::{CryptoProvider, ring};
use tokio_rustls::rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use tokio_rustls::rustls::{
    ClientConfig, DigitallySignedStruct, Error, NamedGroup, SignatureScheme,
};

/// Starts a new TLS session for each connection, like clients that connect for the first time.
/// Certificates are not checked: no secrets are sent, and checking would cost more than the node's
/// part of the handshake.
pub fn tls() -> Result<TlsConnector, Error> {
    connector(Resumption::disabled())
}

/// Resumes a TLS session for each connection, like clients that come back within some hours. All
/// connections share their tickets; rustls keeps eight of a server, so use at most that many at once.
pub fn resuming_tls() -> Result<TlsConnector, Error> {
    connector(Resumption::default())
}

/// Prefers X25519, as browsers and phones do. By itself, rustls prefers P-384, which is much slower.
pub(crate) fn provider() -> CryptoProvider {
    #[allow(deprecated, reason = "see docs/internals/decisions.md, TLS uses ring")]
    let mut provider = ring::default_provider();
    provider
        .kx_groups
        .sort_by_key(|group| group.name() != NamedGroup::X25519);
    provider
}

fn connector(resumption: Resumption) -> Result<TlsConnector, Error> {
    let mut config = ClientConfig::builder_with_provider(Arc::new(provider()))
        .with_safe_default_protocol_versions()?
        .dangerous()
        .with_custom_certificate_verifier(Arc::new(NoCertVerifier))
        .with_no_client_auth();
    config.alpn_protocols = vec![b"h2".to_vec()];
    config.resumption = resumption;
    Ok(TlsConnector::from(Arc::new(config)))
}

#[derive(Debug)]
struct NoCertVerifier;

impl ServerCertVerifier for NoCertVerifier {
    fn verify_server_cert(
        &self,
        _: &CertificateDer<'_>,
        _: &[CertificateDer<'_>],
        _: &ServerName<'_>,
        _: &[u8],
        _: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        _: &[u8],
        _: &CertificateDer<'_>,
        _: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        Ok(HandshakeSignatureValid::assertion())
    }

    fn verify_tls13_signature(
        &self,
        _: &[u8],
        _: &CertificateDer<'_>,
        _: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        Ok(HandshakeSignatureValid::assertion())
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        #[allow(deprecated, reason = "see docs/internals/decisions.md, TLS uses ring")]
        let algorithms = ring::default_provider().signature_verification_algorithms;
        algorithms.supported_schemes()
    }
}
