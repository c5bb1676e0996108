//! Key files with a passphrase: one line, `cairn-<purpose>-key-v2 <public> <salt> <sealed>`.
//!
//! Argon2id makes a key of the passphrase and the salt, with which ChaCha20-Poly1305 seals the secret. The
//! public part is readable, and protected against changes. Nodes do not read these files, because nobody
//! is there to type a passphrase when they start.

use argon2::{Algorithm, Argon2, Params, Version};
use chacha20poly1305::aead::{Aead as _, KeyInit as _, Payload};
use chacha20poly1305::{ChaCha20Poly1305, Nonce};
use zeroize::Zeroizing;

use super::{Purpose, Secret};

/// Argon2id's cost: 64 MiB, three passes, one lane. A guess takes about 0.2 s on one core.
const COST: (u32, u32, u32) = (64 * 1024, 3, 1);
/// A fixed nonce is safe, because each file has its own salt and thus its own key.
const NONCE: [u8; 12] = [0; 12];
/// Length of the salt in bytes.
const SALT: usize = 16;

/// A key that a passphrase protects.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Locked {
    /// What the key is used for.
    pub purpose: Purpose,
    /// The public part: a public key, or the commitment of a tag key.
    pub public: Vec<u8>,
    salt: [u8; SALT],
    sealed: Vec<u8>,
}

impl Locked {
    /// Protects a key. None if there is too little memory.
    pub fn new(
        purpose: Purpose,
        secret: &Secret,
        public: &[u8],
        passphrase: &str,
        salt: [u8; SALT],
    ) -> Option<Locked> {
        let mut locked = Locked {
            purpose,
            public: public.to_vec(),
            salt,
            sealed: Vec::new(),
        };
        let associated_data = locked.associated_data();
        let payload = Payload {
            msg: &secret[..],
            aad: associated_data.as_bytes(),
        };
        let cipher = cipher(passphrase, &salt)?;
        locked.sealed = cipher.encrypt(&Nonce::from(NONCE), payload).ok()?;
        Some(locked)
    }

    /// The secret. None if the passphrase is wrong, or the file was changed.
    pub fn unlock(&self, passphrase: &str) -> Option<Secret> {
        // Release 0.1.0 locked keys with the byte order mark of a passphrase file as part of the passphrase.
        let marked = || Zeroizing::new(["\u{feff}", passphrase].concat());
        self.open(passphrase).or_else(|| self.open(&marked()))
    }

    fn open(&self, passphrase: &str) -> Option<Secret> {
        let associated_data = self.associated_data();
        let payload = Payload {
            msg: &self.sealed[..],
            aad: associated_data.as_bytes(),
        };
        let cipher = cipher(passphrase, &self.salt)?;
        let opened = Zeroizing::new(cipher.decrypt(&Nonce::from(NONCE), payload).ok()?);
        let mut secret = Zeroizing::new([0; 32]);
        secret.copy_from_slice(opened.get(..32)?);
        Some(Secret::new(secret))
    }

    /// The associated data, which the cipher authenticates together with the secret.
    fn associated_data(&self) -> String {
        format!(
            "cairn-{}-key-v2 {}",
            self.purpose,
            hex::encode(&self.public)
        )
    }

    /// The text of the key file.
    pub(crate) fn render(&self) -> String {
        let (associated_data, salt) = (self.associated_data(), hex::encode(self.salt));
        format!("{associated_data} {salt} {}\n", hex::encode(&self.sealed))
    }

    /// Parses a key file. `None` if it is not a key file with a passphrase.
    pub(crate) fn parse(text: &[u8]) -> Option<Locked> {
        let mut fields = std::str::from_utf8(text).ok()?.trim_end().split(' ');
        let name = fields.next()?.strip_prefix("cairn-")?;
        let purpose = name.strip_suffix("-key-v2")?.parse().ok()?;
        let public = hex::decode(fields.next()?).ok()?;
        let mut salt = [0; SALT];
        hex::decode_to_slice(fields.next()?, &mut salt).ok()?;
        let sealed = hex::decode(fields.next()?).ok()?;
        let locked = Locked {
            purpose,
            public,
            salt,
            sealed,
        };
        fields.next().is_none().then_some(locked)
    }
}

fn cipher(passphrase: &str, salt: &[u8]) -> Option<ChaCha20Poly1305> {
    let (memory, passes, lanes) = COST;
    let params = Params::new(memory, passes, lanes, Some(32)).ok()?;
    let mut key = Zeroizing::new([0; 32]);
    let argon2 = Argon2::new(Algorithm::Argon2id, Version::V0x13, params);
    let made = argon2.hash_password_into(passphrase.as_bytes(), salt, &mut key[..]);
    made.ok()?;
    ChaCha20Poly1305::new_from_slice(&key[..]).ok()
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn only_the_passphrase_opens_a_file_that_nobody_changed() {
        let secret = Secret::new(Zeroizing::new([7; 32]));
        let locked = Locked::new(Purpose::Author, &secret, &[9; 32], "湖滨 2026", [1; SALT]);
        let text = locked.unwrap().render();
        assert!(text.starts_with("cairn-author-key-v2 0909"), "{text}");
        let read = Locked::parse(text.as_bytes()).unwrap();
        assert_eq!(read.unlock("湖滨 2026"), Some(secret));
        assert_eq!(read.unlock("湖滨 2027"), None);
        for changed in [text.replace("0909", "0908"), text.replace("author", "tag")] {
            let changed = Locked::parse(changed.as_bytes()).unwrap();
            assert_eq!(changed.unlock("湖滨 2026"), None);
        }
        for invalid in [
            "cairn-author-key-v2 09 01 02\n",
            "cairn-author-key-v1 09\n",
            "",
        ] {
            assert_eq!(Locked::parse(invalid.as_bytes()), None, "{invalid}");
        }
        assert_eq!(
            Locked::parse(format!("{} 00", text.trim()).as_bytes()),
            None
        );
    }
}
