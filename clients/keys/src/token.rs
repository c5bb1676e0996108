//! Keys in USB tokens and other devices with a PKCS#11 module. Their key file has no secret: one line,
//! `cairn-author-token-v1 <public key> <module>`, which says where to find the key.

use std::path::PathBuf;

const NAME: &str = "cairn-author-token-v1";

/// An author key in a token.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TokenKey {
    /// The Ed25519 public key.
    pub public: [u8; 32],
    /// The token's PKCS#11 module, a library of its manufacturer.
    pub module: PathBuf,
}

impl TokenKey {
    /// The text of the key file.
    pub(crate) fn render(&self) -> String {
        let (public, module) = (hex::encode(self.public), self.module.display());
        format!("{NAME} {public} {module}\n")
    }

    /// Parses a key file. None if it names no token.
    pub(crate) fn parse(text: &[u8]) -> Option<TokenKey> {
        let text = std::str::from_utf8(text).ok()?.trim_end();
        let (public, module) = text
            .strip_prefix(NAME)?
            .strip_prefix(' ')?
            .split_once(' ')?;
        let mut key = TokenKey {
            public: [0; 32],
            module: PathBuf::from(module),
        };
        hex::decode_to_slice(public, &mut key.public).ok()?;
        key.module.is_absolute().then_some(key)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_key_file_names_the_key_and_its_module() {
        let key = TokenKey {
            public: [7; 32],
            module: PathBuf::from("/usr/lib/some token/module.so"),
        };
        assert_eq!(TokenKey::parse(key.render().as_bytes()), Some(key.clone()));
        for invalid in [
            key.render().replace("07", "x7"),
            key.render().replace(" /", " "),
            NAME.to_owned(),
        ] {
            assert_eq!(TokenKey::parse(invalid.as_bytes()), None, "{invalid}");
        }
    }
}
