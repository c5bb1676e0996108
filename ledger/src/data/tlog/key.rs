//! Public keys as transparency logs publish them: a name, a type, and an id made of both and the key.
//!
//! What is signed with them is in the module above.

use std::str::FromStr;

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use bytes::Bytes;
use ml_dsa::{EncodedSignature, EncodedVerifyingKey, MlDsa44, Signature, VerifyingKey};
use sha2::{Digest, Sha256};

use crate::crypto::ed25519;

/// Bytes of a public key for ML-DSA-44.
const ML_DSA_KEY: usize = 1312;
/// The most bytes of a name: its length is signed as one byte.
const MAX_NAME: usize = 255;

/// The types of signatures in a signed note: what stands before the key where its id is made.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum KeyType {
    /// Ed25519 over the text: the log's own.
    Log = 1,
    /// Ed25519 over a time and the text: a cosigner's.
    Cosigner = 4,
    /// ML-DSA-44 over names, a time, size and root: a cosigner's.
    MlDsaCosigner = 6,
}

/// A key with the name that it signs under.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NamedKey {
    /// Without spaces and without "+".
    pub name: String,
    pub(super) kind: KeyType,
    key: Bytes,
}

impl NamedKey {
    /// An Ed25519 key. `None`: it does not have 32 bytes.
    pub(super) fn ed25519(name: String, kind: KeyType, key: &Bytes) -> Option<NamedKey> {
        let key = key.clone();
        (key.len() == 32).then_some(NamedKey { name, kind, key })
    }

    /// Whether a cosigner signs with it, such as a witness, and not a log.
    pub fn is_cosigner(&self) -> bool {
        self.kind != KeyType::Log
    }

    /// The text by which tools are told of a key (signed-note, "Verifier keys").
    pub fn verifier_key(&self) -> String {
        let key = [&[self.kind as u8][..], &self.key].concat();
        let id = hex::encode(self.id());
        format!("{}+{id}+{}", self.name, BASE64_STANDARD.encode(key))
    }

    /// SHA-256(name ‖ "\n" ‖ type ‖ key), the first four bytes.
    pub(super) fn id(&self) -> [u8; 4] {
        let hash = Sha256::new()
            .chain_update(&self.name)
            .chain_update([b'\n', self.kind as u8])
            .chain_update(&self.key)
            .finalize();
        [hash[0], hash[1], hash[2], hash[3]]
    }

    /// The line of a signed note that has this key's signature.
    pub(super) fn line(&self, signature: &[u8]) -> String {
        let bytes = [&self.id()[..], signature].concat();
        format!("— {} {}\n", self.name, BASE64_STANDARD.encode(bytes))
    }

    pub(super) fn verifies(&self, message: &[u8], signature: &[u8]) -> bool {
        match self.kind {
            KeyType::Log | KeyType::Cosigner => ed25519::verify(&self.key, message, signature),
            KeyType::MlDsaCosigner => ml_dsa_verifies(&self.key, message, signature),
        }
    }
}

fn ml_dsa_verifies(key: &[u8], message: &[u8], signature: &[u8]) -> bool {
    let (Ok(key), Ok(signature)) = (
        EncodedVerifyingKey::<MlDsa44>::try_from(key),
        EncodedSignature::<MlDsa44>::try_from(signature),
    ) else {
        return false;
    };
    let signature = Signature::<MlDsa44>::decode(&signature);
    let key = VerifyingKey::<MlDsa44>::decode(&key);
    signature.is_some_and(|signature| key.verify_with_context(message, &[], &signature))
}

/// A key as its operator publishes it.
impl FromStr for NamedKey {
    type Err = String;

    fn from_str(text: &str) -> Result<NamedKey, String> {
        let usage = "is no verifier key: it looks like example.com/witness+1a2b3c4d+BASE64";
        let mut parts = text.splitn(3, '+');
        let (Some(name), Some(id), Some(key)) = (parts.next(), parts.next(), parts.next()) else {
            return Err(format!("\"{text}\" {usage}"));
        };
        let bytes = BASE64_STANDARD.decode(key).ok();
        let (kind, key) = match bytes.as_deref() {
            Some([1, key @ ..]) => (KeyType::Log, key),
            Some([4, key @ ..]) => (KeyType::Cosigner, key),
            Some([6, key @ ..]) => (KeyType::MlDsaCosigner, key),
            _ => return Err(format!("\"{text}\" {usage}, of type 1, 4 or 6")),
        };
        let (length, valid) = match kind {
            KeyType::MlDsaCosigner => (ML_DSA_KEY, true),
            KeyType::Log | KeyType::Cosigner => (32, ed25519::public_key(key).is_some()),
        };
        if key.len() != length {
            return Err(format!("\"{text}\" {usage}"));
        }
        let read = NamedKey {
            name: name.to_owned(),
            kind,
            key: Bytes::copy_from_slice(key),
        };
        let named = (1..=MAX_NAME).contains(&name.len()) && !name.contains(char::is_whitespace);
        if !named || hex::encode(read.id()) != id || !valid {
            return Err(format!(
                "\"{text}\" was copied wrongly: name, id and key do not belong together"
            ));
        }
        Ok(read)
    }
}
