//! TLS for clients. The TLS certificate and its key are read again whenever the files change.
//!
//! So a certificate can be renewed without a restart. If the new files do not match, the old
//! certificate stays in use and the problem is logged. Members use Noise among themselves. `files`
//! diagnoses unusable files.

mod files;

use std::collections::BTreeMap;
use std::fmt;
use std::path::PathBuf;
use std::sync::{Arc, PoisonError, RwLock};
use std::time::Duration;

use anyhow::anyhow;
use cairn_files::text_file::read_pem;
use cairn_net::certificates::{self, Unusable};
use tokio_rustls::TlsAcceptor;
use tokio_rustls::rustls::client::danger::HandshakeSignatureValid;
use tokio_rustls::rustls::crypto::{
    CryptoProvider, WebPkiSupportedAlgorithms, ring, verify_tls12_signature, verify_tls13_signature,
};
use tokio_rustls::rustls::pki_types::pem::PemObject as _;
use tokio_rustls::rustls::pki_types::{CertificateDer, PrivateKeyDer, UnixTime};
use tokio_rustls::rustls::server::danger::{ClientCertVerified, ClientCertVerifier};
use tokio_rustls::rustls::server::{
    ClientHello, NoServerSessionStorage, ResolvesServerCert, WantsServerCert,
};
use tokio_rustls::rustls::sign::CertifiedKey;
use tokio_rustls::rustls::{
    CertificateError, ConfigBuilder, DigitallySignedStruct, DistinguishedName, Error, ServerConfig,
    SignatureScheme,
};
use x509_parser::prelude::{FromDer as _, X509Certificate};

use crate::config::TlsFiles;

/// The interval at which the files are polled.
const POLL_INTERVAL: Duration = Duration::from_secs(5);
/// The ALPN protocols, in order of preference.
const PROTOCOLS: [&[u8]; 2] = [b"h2", b"http/1.1"];

/// The files' bytes.
type Contents = [Vec<u8>; 2];

impl TlsFiles {
    fn read(&self) -> anyhow::Result<Contents> {
        let read = |path: &PathBuf| read_pem(path).map_err(|error| anyhow!("tls: {error}"));
        Ok([read(&self.certificate)?, read(&self.key)?])
    }

    fn parse(&self, contents: &Contents) -> anyhow::Result<CertifiedKey> {
        let [certificate, key] = contents;
        let (certificate_at, key_at) = (self.certificate.display(), self.key.display());
        let chain = certificates::read(certificate)
            .map_err(|why| anyhow!("tls: {}", files::unusable(&self.certificate, why)))?;
        let read = PrivateKeyDer::from_pem_slice(key);
        let key = read.map_err(|error| anyhow!("tls: {}", files::no_key(&self.key, &error)))?;
        CertifiedKey::from_der(chain, key, &provider()).map_err(|error| match error {
            Error::InconsistentKeys(_) => {
                anyhow!("tls: {key_at} is not the key of {certificate_at}: {error}")
            }
            _ => anyhow!(
                "tls: the key in {key_at} is of a kind that this node cannot use ({error}): generate a key with \
                 openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 -out tls.key, and have a TLS \
                 certificate issued for it"
            ),
        })
    }
}

fn provider() -> CryptoProvider {
    #[allow(deprecated, reason = "see docs/internals/decisions.md, TLS uses ring")]
    CryptoProvider {
        // With P-384 in the list, rustls chooses it for every client that knows it. That key
        // exchange costs more than everything else in a handshake.
        kx_groups: vec![ring::kx_group::X25519, ring::kx_group::SECP256R1],
        ..ring::default_provider()
    }
}

/// The certificate that clients get now.
struct CurrentCertificate(RwLock<Arc<CertifiedKey>>);

impl fmt::Debug for CurrentCertificate {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("CurrentCertificate")
    }
}

impl ResolvesServerCert for CurrentCertificate {
    fn resolve(&self, _: ClientHello<'_>) -> Option<Arc<CertifiedKey>> {
        Some(
            self.0
                .read()
                .unwrap_or_else(PoisonError::into_inner)
                .clone(),
        )
    }
}

/// A holder's name, and the certificate or why TLS cannot use it.
type Listed = (String, Result<CertificateDer<'static>, String>);

/// The certificates of auditors, or of replicas. Exactly those that the operator lists are accepted, whoever issued
/// them, because institutions have no common CA.
#[derive(Debug)]
pub struct ClientCertificates {
    /// The table in the settings that lists them.
    key: &'static str,
    known: RwLock<Vec<Listed>>,
    algorithms: WebPkiSupportedAlgorithms,
}

impl ClientCertificates {
    /// Reads the certificates, which the table `key` lists by their holders' names.
    pub fn load(key: &'static str, files: &BTreeMap<String, PathBuf>) -> anyhow::Result<Self> {
        Ok(Self {
            key,
            known: RwLock::new(Self::read(key, files)?),
            algorithms: provider().signature_verification_algorithms,
        })
    }

    /// Reads the certificates again. Returns whether they have changed.
    pub fn reload(&self, files: &BTreeMap<String, PathBuf>) -> anyhow::Result<bool> {
        let new = Self::read(self.key, files)?;
        let mut known = self.known.write().unwrap_or_else(PoisonError::into_inner);
        let changed = *known != new;
        *known = new;
        Ok(changed)
    }

    fn read(key: &str, files: &BTreeMap<String, PathBuf>) -> anyhow::Result<Vec<Listed>> {
        let read = |(name, path): (&String, &PathBuf)| {
            let pem = read_pem(path)
                .map_err(|error| anyhow!("{key}: {error}; it is the TLS certificate of {name}"))?;
            let fault = |why| format!("{key}: {}", files::unusable(path, why));
            let certificate = match certificates::read(&pem) {
                Ok(mut chain) => Ok(chain.swap_remove(0)),
                // Such a certificate only locks out its holder. It must not stop a node that ran with it
                // before.
                Err(why @ Unusable::Version1) => Err(fault(why)),
                Err(why) => return Err(anyhow!(fault(why))),
            };
            Ok((name.clone(), certificate))
        };
        files.iter().map(read).collect()
    }

    /// The listed certificates with which their holders cannot connect, and why.
    pub fn faults(&self) -> Vec<String> {
        let known = self.known.read().unwrap_or_else(PoisonError::into_inner);
        known
            .iter()
            .filter_map(|(_, certificate)| certificate.clone().err())
            .collect()
    }

    /// Whose certificate this is.
    pub fn name_of(&self, presented: &CertificateDer<'_>) -> Option<String> {
        let known = self.known.read().unwrap_or_else(PoisonError::into_inner);
        let mut known = known.iter();
        let (name, _) = known.find(|(_, certificate)| certificate.as_ref() == Ok(presented))?;
        Some(name.clone())
    }
}

impl ClientCertVerifier for ClientCertificates {
    fn root_hint_subjects(&self) -> &[DistinguishedName] {
        &[]
    }

    fn verify_client_cert(
        &self,
        presented: &CertificateDer<'_>,
        _: &[CertificateDer<'_>],
        _: UnixTime,
    ) -> Result<ClientCertVerified, Error> {
        match self.name_of(presented) {
            Some(_) => Ok(ClientCertVerified::assertion()),
            None => Err(CertificateError::UnknownIssuer.into()),
        }
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        verify_tls12_signature(message, certificate, signed, &self.algorithms)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        verify_tls13_signature(message, certificate, signed, &self.algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.algorithms.supported_schemes()
    }
}

/// A configuration under which no session is resumed.
fn server_config(
    config: ConfigBuilder<ServerConfig, WantsServerCert>,
    current: &Arc<CurrentCertificate>,
) -> ServerConfig {
    let mut config = config.with_cert_resolver(current.clone());
    config.alpn_protocols = PROTOCOLS.map(<[u8]>::to_vec).into();
    config.session_storage = Arc::new(NoServerSessionStorage {});
    config.send_tls13_tickets = 0;
    config
}

/// TLS for listeners.
#[derive(Clone)]
pub struct Tls {
    /// Accepts any client.
    pub acceptor: TlsAcceptor,
    files: TlsFiles,
    read: Contents,
    current: Arc<CurrentCertificate>,
}

impl Tls {
    /// Loads the current certificate from the files.
    pub fn load(files: TlsFiles) -> anyhow::Result<Tls> {
        let read = files.read()?;
        let current = Arc::new(CurrentCertificate(RwLock::new(Arc::new(
            files.parse(&read)?,
        ))));
        let config = ServerConfig::builder_with_provider(Arc::new(provider()))
            .with_safe_default_protocol_versions()?
            .with_no_client_auth();
        let mut config = server_config(config, &current);
        // Clients keep their own sessions, so their number costs the node nothing. The tickets' key
        // is only in memory, and changes every six hours.
        config.ticketer = ring::Ticketer::new()?;
        config.send_tls13_tickets = 1;
        Ok(Tls {
            acceptor: Arc::new(config).into(),
            files,
            read,
            current,
        })
    }

    /// Checks that the certificate chains to one of these roots: see [`files::check_chain`].
    pub fn check_chain(&self, roots: &[CertificateDer<'_>]) -> Result<Option<String>, String> {
        let [certificate, _] = &self.read;
        let chain = certificates::read(certificate).unwrap_or_default();
        let at = self.files.certificate.display();
        let algorithms = provider().signature_verification_algorithms;
        files::check_chain(certificate, &chain, roots)
            .and_then(|warning| files::check_acceptable(&chain, algorithms).map(|()| warning))
            .map_err(|error| format!("{at}: {error}"))
    }

    /// An acceptor with this certificate that accepts only these clients.
    pub fn acceptor_for(&self, clients: Arc<ClientCertificates>) -> anyhow::Result<TlsAcceptor> {
        let config = ServerConfig::builder_with_provider(Arc::new(provider()))
            .with_safe_default_protocol_versions()?
            .with_client_cert_verifier(clients);
        // Without resumption, which would skip the check of the certificate and let a removed client in.
        Ok(Arc::new(server_config(config, &self.current)).into())
    }

    /// When the server certificate expires, in seconds since 1970.
    pub fn expires_at_s(&self) -> Option<i64> {
        let current = self
            .current
            .0
            .read()
            .unwrap_or_else(PoisonError::into_inner);
        let (_, certificate) = X509Certificate::from_der(current.cert.first()?).ok()?;
        Some(certificate.validity().not_after.timestamp())
    }

    /// Reloads the certificate whenever its files change. It never returns.
    pub async fn follow(mut self) {
        loop {
            tokio::time::sleep(POLL_INTERVAL).await;
            self.reload_if_changed();
        }
    }

    /// A certificate and its key may be replaced one after the other, so a mismatch is retried when
    /// either file changes again.
    fn reload_if_changed(&mut self) {
        let found = self.files.read().and_then(|read| {
            if read == self.read {
                return Ok(None);
            }
            self.read = read;
            self.files.parse(&self.read).map(Some)
        });
        match found {
            Ok(None) => {}
            Ok(Some(found)) => {
                *self
                    .current
                    .0
                    .write()
                    .unwrap_or_else(PoisonError::into_inner) = Arc::new(found);
                tracing::info!("tls: certificate reloaded");
            }
            Err(error) => {
                tracing::warn!("{error:#}; keeping the previous TLS certificate");
            }
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    mod handshakes;

    use std::fs;

    use super::*;

    fn write(files: &TlsFiles, certificate: &rcgen::Certificate, key: &rcgen::KeyPair) {
        fs::write(&files.certificate, certificate.pem()).unwrap();
        fs::write(&files.key, key.serialize_pem()).unwrap();
    }

    fn current(tls: &Tls) -> Vec<u8> {
        tls.current.0.read().unwrap().cert[0].to_vec()
    }

    #[test]
    fn an_unusable_file_is_named_and_never_quoted() {
        let directory = tempfile::tempdir().unwrap();
        let files = TlsFiles {
            certificate: directory.path().join("node.pem"),
            key: directory.path().join("node.key"),
        };
        let (certificate, key) = files::tests::issue("node", None);
        let refusal = |certificate: &[u8], key: &[u8]| {
            let error = files.parse(&[certificate.to_vec(), key.to_vec()]);
            let message = format!("{:#}", error.err().unwrap());
            message.replace(&format!("tls: {}/", directory.path().display()), "")
        };
        let convert = "To convert another format, see docs/reference/network.md, Convert a TLS certificate or key";
        let missing = "contains no unencrypted private key in PEM format";
        let damaged = "contains a PEM section that is damaged or encrypted";
        let pem = key.serialize_pem();
        for (content, reason) in [
            (key.serialize_der(), missing),
            (certificate.pem().into(), missing),
            (pem.replace("PRIVATE", "ENCRYPTED PRIVATE").into(), missing),
            // The parser's error for a key on one line contains that line.
            (pem.replace('\n', " ").into(), damaged),
            (pem.replace('\n', "").into(), damaged),
            (pem[..100].into(), damaged),
        ] {
            assert_eq!(
                refusal(certificate.pem().as_bytes(), &content),
                format!("node.key {reason}. {convert}")
            );
        }
        for content in [certificate.der().to_vec(), pem.replace('\n', " ").into()] {
            assert_eq!(
                refusal(&content, pem.as_bytes()),
                format!("node.pem {}. {convert}", Unusable::NoCertificate)
            );
        }
    }

    #[test]
    fn a_chain_is_read_with_a_byte_order_mark_and_in_any_order() {
        let folder = tempfile::tempdir().unwrap();
        let files = TlsFiles {
            certificate: folder.path().join("node.pem"),
            key: folder.path().join("node.key"),
        };
        let root = files::tests::issue("root", None);
        let middle = files::tests::issue("middle", Some(&root));
        let node = files::tests::issue("node", Some(&middle));
        let saved = |pem: String| format!("\u{feff}{}", pem.replace('\n', "\r\n"));
        fs::write(&files.key, saved(node.1.serialize_pem())).unwrap();
        let expected = [&node, &middle, &root].map(|(certificate, _)| certificate.der().clone());
        for order in [
            [&node, &middle, &root],
            [&middle, &node, &root],
            [&root, &middle, &node],
        ] {
            let pem = order.map(|(certificate, _)| saved(certificate.pem()));
            fs::write(&files.certificate, pem.concat()).unwrap();
            let tls = Tls::load(files.clone()).unwrap();
            assert_eq!(tls.current.0.read().unwrap().cert, expected);
            // The order is accepted, and only the last check finds that the test's certificate is an authority's.
            assert!(tls.check_chain(&[]).unwrap_err().contains("CA:TRUE"));
            let listed = [("auditor".to_owned(), files.certificate.clone())];
            let auditors = ClientCertificates::load("auditors", &listed.into()).unwrap();
            assert!(auditors.name_of(node.0.der()).is_some());
            assert!(auditors.name_of(middle.0.der()).is_none());
        }
    }

    #[test]
    fn a_new_certificate_is_shown_once_it_fits_its_key() {
        let folder = tempfile::tempdir().unwrap();
        let files = TlsFiles {
            certificate: folder.path().join("node.pem"),
            key: folder.path().join("node.key"),
        };
        let make = || rcgen::generate_simple_self_signed(vec!["localhost".to_owned()]).unwrap();
        let (first, second) = (make(), make());
        write(&files, &first.cert, &first.key_pair);
        let mut tls = Tls::load(files.clone()).unwrap();
        assert_eq!(current(&tls), first.cert.der().to_vec());
        let expires_at = tls.expires_at_s().unwrap();
        assert!(
            expires_at > 2_000_000_000,
            "rcgen's end in 4096: {expires_at}"
        );

        write(&files, &second.cert, &first.key_pair);
        tls.reload_if_changed();
        assert_eq!(
            current(&tls),
            first.cert.der().to_vec(),
            "half of it is there"
        );
        fs::remove_file(&files.key).unwrap();
        tls.reload_if_changed();
        assert_eq!(current(&tls), first.cert.der().to_vec());
        write(&files, &second.cert, &second.key_pair);
        tls.reload_if_changed();
        assert_eq!(current(&tls), second.cert.der().to_vec());

        write(&files, &first.cert, &second.key_pair);
        let error = format!("{:#}", Tls::load(files.clone()).err().unwrap());
        assert!(error.contains("is not the key of"), "{error}");
        fs::write(&files.certificate, "").unwrap();
        let error = format!("{:#}", Tls::load(files).err().unwrap());
        assert!(error.contains("contains no certificate"), "{error}");
    }
}
