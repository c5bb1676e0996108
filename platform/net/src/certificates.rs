//! Reads a holder's certificate and its chain. Nodes, replicas and clients all use [`read`], so a file
//! means the same to the one who presents it and to the one who lists it.

use tokio_rustls::rustls::pki_types::CertificateDer;
use tokio_rustls::rustls::pki_types::pem::PemObject as _;
use x509_parser::prelude::{FromDer as _, X509Certificate, X509Version};

/// Why TLS cannot use a file. Each message continues a sentence that names the file.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum Unusable {
    /// It has no certificate, or a damaged one.
    #[error("contains no certificate in PEM format, which begins with -----BEGIN CERTIFICATE-----")]
    NoCertificate,
    /// `openssl x509 -req` makes these if it gets no extensions.
    #[error(
        "contains a certificate of X.509 version 1, and TLS needs version 3; have it issued again with an \
         extension, such as basicConstraints=CA:FALSE in the file that openssl x509 -req takes as -extfile"
    )]
    Version1,
}

/// The certificates in `pem`, at least one, beginning with the holder's.
pub fn read(pem: &[u8]) -> Result<Vec<CertificateDer<'static>>, Unusable> {
    let chain = CertificateDer::pem_slice_iter(pem).collect::<Result<_, _>>();
    let chain = holder_first(chain.map_err(|_| Unusable::NoCertificate)?);
    let holder = chain.first().map(|der| X509Certificate::from_der(der));
    match holder {
        None => return Err(Unusable::NoCertificate),
        Some(Ok((_, holder))) if holder.version() == X509Version::V1 => {
            return Err(Unusable::Version1);
        }
        Some(_) => {}
    }
    Ok(chain)
}

/// A chain as PEM, which is the only form that tonic takes.
pub fn to_pem(chain: &[CertificateDer<'_>]) -> String {
    let block = |der: &CertificateDer<'_>| pem::encode(&pem::Pem::new("CERTIFICATE", der.to_vec()));
    chain.iter().map(block).collect()
}

/// Puts the holder's certificate first, and each issuer's behind the one that it issued, if the file
/// begins with an issuer's. Authorities send chains in either order.
fn holder_first(mut chain: Vec<CertificateDer<'static>>) -> Vec<CertificateDer<'static>> {
    let issued = |issuer: &CertificateDer<'_>, other: &CertificateDer<'_>| match [issuer, other]
        .map(|der| X509Certificate::from_der(der))
    {
        [Ok((_, issuer)), Ok((_, other))] => {
            let name = issuer.subject().as_raw();
            name == other.issuer().as_raw() && name != other.subject().as_raw()
        }
        _ => false,
    };
    let is_holder = |one: &CertificateDer<'_>| !chain.iter().any(|other| issued(one, other));
    let mut next = chain.iter().position(is_holder).filter(|at| *at > 0);
    let mut ordered = Vec::new();
    while let Some(at) = next {
        let last = chain.remove(at);
        next = chain.iter().position(|issuer| issued(issuer, &last));
        ordered.push(last);
    }
    ordered.extend(chain);
    ordered
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use rcgen::{BasicConstraints, Certificate, CertificateParams, DnType, IsCa, KeyPair};

    use super::*;

    fn issue(name: &str, issuer: Option<&(Certificate, KeyPair)>) -> (Certificate, KeyPair) {
        let (key, mut params) = (KeyPair::generate().unwrap(), CertificateParams::default());
        params.distinguished_name.push(DnType::CommonName, name);
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        let certificate = match issuer {
            None => params.self_signed(&key),
            Some((issuer, signer)) => params.signed_by(&key, issuer, signer),
        };
        (certificate.unwrap(), key)
    }

    #[test]
    fn the_holder_comes_first_in_whatever_order_the_file_is() {
        let root = issue("root", None);
        let middle = issue("middle", Some(&root));
        let holder = issue("holder", Some(&middle));
        let all = [holder.0, middle.0, root.0];
        let expected: Vec<_> = all.iter().map(|one| one.der().clone()).collect();
        for order in [[0, 1, 2], [1, 0, 2], [1, 2, 0], [2, 0, 1], [2, 1, 0]] {
            let chain = read(order.map(|at| all[at].pem()).concat().as_bytes()).unwrap();
            assert_eq!(chain, expected, "{order:?}");
            assert_eq!(read(to_pem(&chain).as_bytes()).unwrap(), expected);
        }
        assert_eq!(read(b"text"), Err(Unusable::NoCertificate));
    }

    #[test]
    fn version_1_is_named() {
        let mut der = issue("holder", None).0.der().to_vec();
        let version = der.windows(5).position(|bytes| bytes == [0xa0, 3, 2, 1, 2]);
        der[version.unwrap() + 4] = 0;
        assert_eq!(
            read(to_pem(&[der.into()]).as_bytes()),
            Err(Unusable::Version1)
        );
    }
}
