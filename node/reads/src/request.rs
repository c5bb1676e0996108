//! The fields of requests, page tokens, and the space in a response.
//!
//! Page tokens contain the tree size of the first page, so a listing is not changed by new entries.

use cairn_ledger::hash::Hash;
use tonic::{Code, Status};

use crate::errors::{Failure, invalid, not_reached, reason};

/// The space for lists in an answer. gRPC clients accept 4 MiB by default.
pub const MAX_LIST_BYTES: usize = 3 << 20;
/// The space for membership changes beside a proof, enough for about two hundred.
pub const MAX_CHANGES_BYTES: usize = 512 << 10;
/// Tag and length of an item, or of an entry and its outcome.
const ITEM_HEAD: usize = 8;

/// The remaining space for a list in an answer.
pub struct ByteBudget {
    left: usize,
    empty: bool,
}

impl ByteBudget {
    /// A budget of `bytes`.
    pub fn new(bytes: usize) -> ByteBudget {
        ByteBudget {
            left: bytes,
            empty: true,
        }
    }

    /// Whether an item of this size fits; if so, it is counted. The first item always fits, so that
    /// a listing can continue.
    pub fn try_take(&mut self, bytes: usize) -> bool {
        let bytes = bytes + ITEM_HEAD;
        let fits = self.empty || bytes <= self.left;
        if fits {
            self.left = self.left.saturating_sub(bytes);
            self.empty = false;
        }
        fits
    }
}

/// Fails if a list in a request has more than `max` items.
pub fn check_length<T>(field: &str, items: &[T], max: usize) -> Result<(), Status> {
    if items.len() > max {
        return Err(invalid(field, format!("must have at most {max} items")));
    }
    Ok(())
}

/// A field of 32 bytes.
pub fn hash(field: &str, bytes: &[u8]) -> Result<Hash, Status> {
    Hash::from_slice(bytes).ok_or_else(|| {
        let hint = match bytes.len() {
            // 64 hex digits are also valid Base64, of 48 bytes.
            48 => "; in the JSON of gRPC clients such as grpcurl, write it in Base64, not in hex digits",
            _ => "",
        };
        invalid(field, format!("must be 32 bytes, has {}{hint}", bytes.len()))
    })
}

/// The page size: `requested`, or `default` for 0. A size above `max` is an error.
pub fn page_size(requested: u32, default: u32, max: u32) -> Result<usize, Status> {
    let size = match requested {
        0 => default,
        requested if requested <= max => requested,
        _ => return Err(invalid("page_size", format!("must be at most {max}"))),
    };
    usize::try_from(size).map_err(|_| invalid("page_size", "is too large for this machine"))
}

/// The cursor of a listing: its next position, and the tree size at its first page.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Page {
    /// The listing ends here.
    pub tree_size: u64,
    /// The next position.
    pub next: u64,
}

impl Page {
    /// Parses a page token. An empty one starts a new listing.
    pub fn from_token(token: &str, tree_size: u64) -> Result<Page, Status> {
        if token.is_empty() {
            return Ok(Page { tree_size, next: 0 });
        }
        let bad = |message| -> Status {
            Failure::new(Code::InvalidArgument, reason::PAGE_TOKEN_INVALID, message).into()
        };
        let foreign = || bad("page_token was not issued by this method");
        let bytes = hex::decode(token).map_err(|_| foreign())?;
        let (size, next) = bytes.split_first_chunk::<8>().ok_or_else(foreign)?;
        let next: [u8; 8] = next.try_into().map_err(|_| foreign())?;
        let page = Page {
            tree_size: u64::from_be_bytes(*size),
            next: u64::from_be_bytes(next),
        };
        if page.tree_size > tree_size {
            // Either the token is from a node that is ahead of this one, or it is invalid.
            let message = "page_token refers to a tree larger than this node's certified view";
            return Err(not_reached(message).into());
        }
        Ok(page)
    }

    /// The token of the next page, if there is one.
    pub fn token_if(&self, more: bool, next: u64) -> String {
        if more {
            Page::token(self.tree_size, next)
        } else {
            String::new()
        }
    }

    /// The token of the page that begins at `next`.
    pub fn token(tree_size: u64, next: u64) -> String {
        hex::encode([tree_size.to_be_bytes(), next.to_be_bytes()].concat())
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn page_tokens_come_back_as_given_and_nothing_else_does() {
        let page = Page::from_token("", 9).unwrap();
        assert_eq!((page.tree_size, page.next), (9, 0));
        let token = Page::token(9, 4);
        let page = Page::from_token(&token, 30).unwrap();
        assert_eq!((page.tree_size, page.next), (9, 4));
        for bad in ["x", "00", &token[2..], &format!("{token}00")] {
            assert!(Page::from_token(bad, 30).is_err(), "{bad}");
        }
        let ahead = Page::from_token(&token, 8).unwrap_err();
        assert_eq!(ahead.code(), Code::Unavailable);
    }

    #[test]
    fn page_sizes_are_bounded() {
        assert_eq!(page_size(0, 100, 1000).unwrap(), 100);
        assert_eq!(page_size(1000, 100, 1000).unwrap(), 1000);
        assert!(page_size(1001, 100, 1000).is_err());
    }
}
