//! Who signs an entry: a key in memory, or one that never leaves its place, such as a token.

use ed25519_dalek::{Signer as _, SigningKey};

/// Why nothing was signed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{message}")]
pub struct NotSigned {
    /// The reason in English.
    pub message: String,
    /// The reason in Chinese, if the signer has one.
    pub chinese: Option<String>,
}

impl NotSigned {
    /// An error with an English message only.
    pub fn new(message: impl Into<String>) -> NotSigned {
        NotSigned {
            message: message.into(),
            chinese: None,
        }
    }
}

/// A key of an author, wherever it is. A call may take as long as a person needs, for example to
/// confirm on a device.
pub trait Signer: Send + Sync {
    /// The public key.
    fn public_key(&self) -> [u8; 32];

    /// The Ed25519 signature of these bytes.
    fn signature(&self, message: &[u8]) -> Result<[u8; 64], NotSigned>;
}

impl Signer for SigningKey {
    fn public_key(&self) -> [u8; 32] {
        self.verifying_key().to_bytes()
    }

    fn signature(&self, message: &[u8]) -> Result<[u8; 64], NotSigned> {
        Ok(self.sign(message).to_bytes())
    }
}

impl<S: Signer + ?Sized> Signer for Box<S> {
    fn public_key(&self) -> [u8; 32] {
        (**self).public_key()
    }

    fn signature(&self, message: &[u8]) -> Result<[u8; 64], NotSigned> {
        (**self).signature(message)
    }
}
