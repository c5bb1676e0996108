//! The link that an authority hands out with a health code: `PAGE/#/code/LEDGER-CODE-SALT`.
//!
//! All parts are hex digits, which survive a scanner with Caps Lock. `LEDGER` is the beginning of the
//! chain id. `-SALT` is absent if the code is bound to no identity document. Browsers do not send what
//! follows the `#` to a server.

use crate::hash::Hash;

/// What stands between the address of the page and the content of the link.
const ROUTE: &str = "/code/";

/// The content of a holder's link.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct HolderLink {
    /// The first bytes of the chain id. They detect a link that is opened on the wrong page.
    ledger: [u8; 4],
    /// The health code.
    pub code: Hash,
    /// The salt that opens the commitment to the holder's identity document.
    pub salt: Option<[u8; 32]>,
}

impl HolderLink {
    /// The link for a code of this ledger.
    pub fn new(chain_id: &Hash, code: Hash, salt: Option<[u8; 32]>) -> HolderLink {
        let [a, b, c, d, ..] = chain_id.0;
        let ledger = [a, b, c, d];
        HolderLink { ledger, code, salt }
    }

    /// Reads a whole link, or its [`content`](HolderLink::content). `None` for anything else.
    pub fn parse(text: &str) -> Option<HolderLink> {
        let text = text.trim().to_ascii_lowercase();
        let content = text.rsplit(ROUTE).next()?;
        let mut parts = content.split('-');
        let (ledger, code) = (bytes(parts.next()?)?, Hash(bytes(parts.next()?)?));
        let salt = match parts.next() {
            Some(salt) => Some(bytes(salt)?),
            None => None,
        };
        let link = HolderLink { ledger, code, salt };
        parts.next().is_none().then_some(link)
    }

    /// Whether the link was made for this ledger.
    pub fn is_of(&self, chain_id: &Hash) -> bool {
        chain_id.0.starts_with(&self.ledger)
    }

    /// The last part of the link: `LEDGER-CODE-SALT`.
    pub fn content(&self) -> String {
        let salt = self.salt.map(|salt| format!("-{}", Hash(salt)));
        let ledger = u32::from_be_bytes(self.ledger);
        format!("{ledger:08x}-{}{}", self.code, salt.unwrap_or_default())
    }

    /// The whole link, for the page for browsers at this address.
    pub fn url(&self, page: &str) -> String {
        format!("{}/#{ROUTE}{}", page.trim_end_matches('/'), self.content())
    }

    /// The first six digits of the code, by which people tell the codes of a family apart.
    pub fn label(&self) -> String {
        let [a, b, c, ..] = self.code.0;
        format!("{a:02X}{b:02X}{c:02X}")
    }
}

fn bytes<const N: usize>(digits: &str) -> Option<[u8; N]> {
    let mut bytes = [0; N];
    hex::decode_to_slice(digits, &mut bytes).ok()?;
    Some(bytes)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_link_is_read_in_any_case_and_not_if_it_is_cut() {
        let chain = Hash([0x0a; 32]);
        for salt in [None, Some([0xcd; 32])] {
            let link = HolderLink::new(&chain, Hash([0xab; 32]), salt);
            let url = link.url("https://city.example/code/");
            assert!(url.starts_with("https://city.example/code/#/code/0a0a0a0a-abab"));
            for text in [url.to_uppercase(), url.replace('#', "%23"), link.content()] {
                assert_eq!(HolderLink::parse(&text), Some(link), "{text}");
            }
            for text in [&url[..url.len() - 1], &format!("{url}-00"), ""] {
                assert_eq!(HolderLink::parse(text), None, "{text}");
            }
            assert!(link.is_of(&chain) && !link.is_of(&Hash([0x0b; 32])));
            assert_eq!(link.label(), "ABABAB");
        }
    }
}
