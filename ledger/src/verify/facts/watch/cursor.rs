//! The position from which a watch resumes, and its text.
//!
//! Programs store cursors, so every later release has to read this format. The text is the hex digits of
//! format (1) ‖ `next_leaf` ‖ `restricted_from` ‖ `tree_size` ‖ `timestamp_ms` (8 each, big-endian) ‖ `log_root` (32) ‖
//! check (8). The check is the beginning of the BLAKE3 hash of the scope and the bytes before it.

use super::WatchError;
use crate::hash::{self, Hash};

const FORMAT: u8 = 1;
const CHECK_LEN: usize = 8;

/// The hash of what a watch follows. A cursor of another ledger, author or prefix would skip changes.
pub(super) fn scope(chain_id: &Hash, author: &Hash, prefix: &str) -> Hash {
    hash::plain(&[&chain_id.0[..], &author.0, prefix.as_bytes()].concat())
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct Cursor {
    /// All changes before this leaf are delivered.
    pub next_leaf: u64,
    /// Before this leaf, the author has no version whose erasure may still have to be delivered.
    pub restricted_from: u64,
    /// The size of a certified log that covers the delivered changes. Every later log has to extend it.
    pub tree_size: u64,
    /// The time of that log's block.
    pub timestamp_ms: u64,
    /// The root of that log.
    pub log_root: Hash,
}

impl Cursor {
    pub fn encode(&self, scope: &Hash) -> String {
        let mut bytes = vec![FORMAT];
        for number in [
            self.next_leaf,
            self.restricted_from,
            self.tree_size,
            self.timestamp_ms,
        ] {
            bytes.extend(number.to_be_bytes());
        }
        bytes.extend(self.log_root.0);
        let check = hash::plain(&[&scope.0[..], &bytes].concat());
        bytes.extend(&check.0[..CHECK_LEN]);
        hex::encode(bytes)
    }

    pub fn decode(text: &str, scope: &Hash) -> Result<Cursor, WatchError> {
        let mut bytes = [0; 1 + 4 * 8 + 32 + CHECK_LEN];
        hex::decode_to_slice(text, &mut bytes).map_err(|_| WatchError::InvalidCursor)?;
        let numbers = bytes[1..33].as_chunks::<8>().0;
        let cursor = Cursor {
            next_leaf: u64::from_be_bytes(numbers[0]),
            restricted_from: u64::from_be_bytes(numbers[1]),
            tree_size: u64::from_be_bytes(numbers[2]),
            timestamp_ms: u64::from_be_bytes(numbers[3]),
            log_root: Hash::from_slice(&bytes[33..65]).unwrap_or_default(),
        };
        let is_ordered =
            cursor.restricted_from <= cursor.next_leaf && cursor.next_leaf <= cursor.tree_size;
        if !is_ordered || !cursor.encode(scope).eq_ignore_ascii_case(text) {
            return Err(WatchError::InvalidCursor);
        }
        Ok(cursor)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_cursor_is_read_only_unchanged_and_in_its_scope() {
        let chain_id = Hash([1; 32]);
        let author = Hash([2; 32]);
        let own = scope(&chain_id, &author, "licence/");
        let cursor = Cursor {
            next_leaf: 7,
            restricted_from: 3,
            tree_size: 9,
            timestamp_ms: 256,
            log_root: Hash([0xab; 32]),
        };
        let text = cursor.encode(&own);
        let fields = "010000000000000007000000000000000300000000000000090000000000000100";
        assert!(text.starts_with(&format!("{fields}{}", "ab".repeat(32))));
        assert_eq!(Cursor::decode(&text, &own), Ok(cursor));

        let invalid = Err(WatchError::InvalidCursor);
        for other in [
            scope(&author, &author, "licence/"),
            scope(&chain_id, &chain_id, "licence/"),
            scope(&chain_id, &author, ""),
        ] {
            assert_eq!(Cursor::decode(&text, &other), invalid);
        }
        for changed in ["", &text[2..], &text.replacen('7', "8", 1)] {
            assert_eq!(Cursor::decode(changed, &own), invalid);
        }
    }
}
