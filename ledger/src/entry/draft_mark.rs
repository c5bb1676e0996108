//! Records in a draft's nonce which state of the ledger the draft was written for.
//!
//! No rule reads the mark. Nodes use it to refuse a draft whose subject has changed since (`engine::outdated`).
//!
//! ```text
//! nonce = "drft" ‖ tree size (6 bytes, big-endian) ‖ random (6 bytes)
//! ```

use cairn_proto::v1::EntryKind;

const MARK: &[u8; 4] = b"drft";
/// The tree size in the nonce of a draft whose author did not query a node.
const UNKNOWN_SIZE: u64 = (1 << 48) - 1;

/// What a nonce says about its entry.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Mark {
    /// Nothing.
    None,
    /// The entry is a draft with the usual lifetime, so its expiry shows when it was written.
    Draft,
    /// The entry is a draft, and its author knew the log up to this size.
    DraftAt(u64),
}

/// The kinds whose recorded entries can outdate a draft of `kind`. The list is empty for a revocation, which always
/// applies, and for kinds whose rules check the state that they replace.
pub fn outdated_by(kind: EntryKind) -> &'static [EntryKind] {
    match kind {
        EntryKind::AuthorRekey => &[EntryKind::AuthorRekey, EntryKind::AuthorRevoke],
        EntryKind::MandateGrant => &[EntryKind::MandateGrant, EntryKind::MandateRevoke],
        EntryKind::RegionRule => &[EntryKind::RegionRule],
        EntryKind::Recognition => &[EntryKind::Recognition, EntryKind::RecognitionRevoke],
        EntryKind::MembershipPreparation => &[EntryKind::MembershipPreparation],
        EntryKind::RulesChange => &[EntryKind::RulesChange],
        _ => &[],
    }
}

/// The nonce of a draft of this kind. `tree_size` is the size of the newest log that the author knows.
pub fn nonce(kind: EntryKind, tree_size: Option<u64>, random: [u8; 16]) -> [u8; 16] {
    let mut nonce = random;
    if !outdated_by(kind).is_empty() {
        let size = tree_size.unwrap_or(UNKNOWN_SIZE).min(UNKNOWN_SIZE);
        nonce[..4].copy_from_slice(MARK);
        nonce[4..10].copy_from_slice(&size.to_be_bytes()[2..]);
    }
    nonce
}

/// Reads the mark in a nonce.
pub fn read(nonce: &[u8]) -> Mark {
    let Some(size) = nonce.strip_prefix(MARK).and_then(|rest| rest.get(..6)) else {
        return Mark::None;
    };
    let mut bytes = [0; 8];
    bytes[2..].copy_from_slice(size);
    match u64::from_be_bytes(bytes) {
        UNKNOWN_SIZE => Mark::Draft,
        size => Mark::DraftAt(size),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_kind_that_can_be_outdated_gets_a_mark() {
        let mark = |kind, size| read(&nonce(kind, size, [7; 16]));
        for size in [0, 1, 1 << 40] {
            assert_eq!(
                mark(EntryKind::AuthorRekey, Some(size)),
                Mark::DraftAt(size)
            );
        }
        assert_eq!(mark(EntryKind::MandateGrant, None), Mark::Draft);
        assert_eq!(nonce(EntryKind::AuthorRevoke, Some(1), [7; 16]), [7; 16]);
    }
}
