//! The key exchange of a handshake, and who may resume a session.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;
use std::sync::Arc;

use rcgen::CertifiedKey;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio_rustls::rustls::crypto::CryptoProvider;
use tokio_rustls::rustls::crypto::ring::kx_group::{SECP256R1, SECP384R1, X25519};
use tokio_rustls::rustls::pki_types::PrivateKeyDer;
use tokio_rustls::rustls::{ClientConfig, HandshakeKind, NamedGroup, RootCertStore};
use tokio_rustls::{TlsAcceptor, TlsConnector};

use crate::config::TlsFiles;
use crate::tls::{ClientCertificates, Tls, provider};

fn certificate(folder: &Path, name: &str) -> (CertifiedKey, TlsFiles) {
    let made = rcgen::generate_simple_self_signed(vec!["localhost".to_owned()]).unwrap();
    let files = TlsFiles {
        certificate: folder.join(format!("{name}.pem")),
        key: folder.join(format!("{name}.key")),
    };
    fs::write(&files.certificate, made.cert.pem()).unwrap();
    fs::write(&files.key, made.key_pair.serialize_pem()).unwrap();
    (made, files)
}

/// A client that keeps its sessions, and presents `own` when it is asked.
fn client(node: &CertifiedKey, own: &CertifiedKey) -> TlsConnector {
    let mut roots = RootCertStore::empty();
    roots.add(node.cert.der().clone()).unwrap();
    let key = PrivateKeyDer::Pkcs8(own.key_pair.serialize_der().into());
    let config = ClientConfig::builder_with_provider(Arc::new(provider()))
        .with_safe_default_protocol_versions()
        .unwrap()
        .with_root_certificates(roots)
        .with_client_auth_cert(vec![own.cert.der().clone()], key);
    TlsConnector::from(Arc::new(config.unwrap()))
}

/// How the server made the handshake. `None`: it refused the client.
async fn connect(client: &TlsConnector, server: &TlsAcceptor) -> Option<HandshakeKind> {
    let (near, far) = tokio::io::duplex(1 << 16);
    let serving = async {
        let mut stream = server.accept(far).await.ok()?;
        stream.shutdown().await.ok()?;
        Some((stream.get_ref().1.handshake_kind()?, stream))
    };
    let calling = async {
        let mut stream = client
            .connect("localhost".try_into().ok()?, near)
            .await
            .ok()?;
        // Tickets arrive after the handshake.
        stream.read_to_end(&mut Vec::new()).await.ok()
    };
    tokio::join!(serving, calling).0.map(|(kind, _)| kind)
}

#[tokio::test]
async fn a_session_is_resumed_however_many_clients_came_since() {
    let folder = tempfile::tempdir().unwrap();
    let (node, files) = certificate(folder.path(), "node");
    let server = Tls::load(files).unwrap().acceptor;
    let phone = client(&node, &node);
    assert_eq!(connect(&phone, &server).await, Some(HandshakeKind::Full));
    // More than the 256 sessions that a server without tickets keeps.
    for _ in 0..300 {
        connect(&client(&node, &node), &server).await.unwrap();
    }
    assert_eq!(connect(&phone, &server).await, Some(HandshakeKind::Resumed));
}

#[tokio::test]
async fn a_removed_auditor_cannot_return_with_an_old_session() {
    let folder = tempfile::tempdir().unwrap();
    let (node, files) = certificate(folder.path(), "node");
    let (auditor, listed) = certificate(folder.path(), "auditor");
    let listed = BTreeMap::from([("court".to_owned(), listed.certificate)]);
    let auditors = Arc::new(ClientCertificates::load("auditors", &listed).unwrap());
    let server = Tls::load(files)
        .unwrap()
        .acceptor_for(auditors.clone())
        .unwrap();
    let court = client(&node, &auditor);
    assert_eq!(connect(&court, &server).await, Some(HandshakeKind::Full));
    auditors.reload(&BTreeMap::new()).unwrap();
    assert_eq!(connect(&court, &server).await, None);
}

#[tokio::test]
async fn a_client_that_also_knows_p384_gets_a_cheap_key_exchange() {
    let folder = tempfile::tempdir().unwrap();
    let (node, files) = certificate(folder.path(), "node");
    let server = Tls::load(files).unwrap().acceptor;
    let mut roots = RootCertStore::empty();
    roots.add(node.cert.der().clone()).unwrap();
    for (kx_groups, expected) in [
        (vec![X25519, SECP256R1, SECP384R1], NamedGroup::X25519),
        (vec![SECP384R1, X25519, SECP256R1], NamedGroup::X25519),
        (vec![SECP384R1, SECP256R1], NamedGroup::secp256r1),
    ] {
        let offered = CryptoProvider {
            kx_groups,
            ..provider()
        };
        let config = ClientConfig::builder_with_provider(Arc::new(offered))
            .with_safe_default_protocol_versions()
            .unwrap()
            .with_root_certificates(roots.clone())
            .with_no_client_auth();
        let client = TlsConnector::from(Arc::new(config));
        let (near, far) = tokio::io::duplex(1 << 16);
        let calling = client.connect("localhost".try_into().unwrap(), near);
        let (served, _called) = tokio::join!(server.accept(far), calling);
        let group = served.unwrap().get_ref().1.negotiated_key_exchange_group();
        assert_eq!(group.unwrap().name(), expected);
    }
}
