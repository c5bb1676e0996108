//! Entries that are the same when a program is run again, so that the ledger records them once.
//!
//! The nonce is derived from what the entry says and who says it, and the expiry is rounded. An
//! equal entry is the same one for at least half of its lifetime.

use super::{Draft, Signer};
use crate::chain::Chain;
use crate::hash::{self, Hash};

/// The first bytes of what the nonces are derived from.
const NONCE_CONTEXT: &[u8] = b"cairn client v1 nonce of a single entry\0";

/// Time in which a signed entry can be recorded.
const LIFETIME_MS: u64 = 600_000;

/// The lifetime of an entry that is signed and submitted at once: at most half of what the genesis
/// allows, which leaves room for clock differences.
pub fn lifetime_ms(chain: &Chain) -> u64 {
    LIFETIME_MS.min(chain.limits().max_entry_lifetime_ms / 2)
}

/// The expiries of an entry that would expire at `not_after_ms` and has `lifetime_ms` until then: that
/// of an equal entry that was signed before the expiry was rounded to the next step, and that of a
/// new one. They are multiples of half the lifetime, so that an entry never expires soon.
pub fn ends(not_after_ms: u64, lifetime_ms: u64) -> [u64; 2] {
    let step = (lifetime_ms / 2).max(1);
    let newest = not_after_ms - not_after_ms % step;
    [newest.saturating_sub(step), newest]
}

/// The nonce of an entry. `attempt` counts the equal entries that are over: what was rejected can only
/// be said again by another entry.
pub fn nonce(draft: &Draft, author: &dyn Signer, attempt: u32) -> [u8; 16] {
    let Hash(body) = hash::plain(&draft.body);
    let author = author.public_key();
    let (kind, visibility) = (draft.kind as i32, draft.visibility as i32);
    let parts = [
        NONCE_CONTEXT,
        &kind.to_be_bytes(),
        &visibility.to_be_bytes(),
        &attempt.to_be_bytes(),
        &author,
        &body,
    ];
    let Hash(hash) = hash::plain(&parts.concat());
    std::array::from_fn(|at| hash[at])
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;
    use cairn_proto::v1;
    use ed25519_dalek::SigningKey;

    use super::*;

    #[test]
    fn a_rounded_end_is_the_same_for_a_while_and_never_near() {
        let (life, step) = (600_000, 300_000);
        for now in (step * 9..step * 10).step_by(7) {
            assert_eq!(ends(now + life, life), [step * 10, step * 11]);
        }
        let last = step * 10 - 1;
        assert!(ends(last + life, life)[1] - last > step);
        assert_eq!(ends(6, 1), [5, 6], "a lifetime that cannot be halved");
    }

    #[test]
    fn only_an_equal_entry_of_the_same_author_has_the_same_nonce() {
        let draft = |kind, body: &'static [u8]| Draft {
            kind,
            visibility: v1::Visibility::Public,
            subject: Bytes::new(),
            nonce: [0; 16],
            not_after_ms: 0,
            body: Bytes::from_static(body),
            values: Vec::new(),
        };
        let [one, two] = [1, 2].map(|n| SigningKey::from_bytes(&[n; 32]));
        let (appeal, ruling) = (v1::EntryKind::Appeal, v1::EntryKind::Ruling);
        let first = nonce(&draft(appeal, b"a"), &one, 0);
        assert_eq!(nonce(&draft(appeal, b"a"), &one, 0), first);
        for other in [
            nonce(&draft(appeal, b"b"), &one, 0),
            nonce(&draft(ruling, b"a"), &one, 0),
            nonce(&draft(appeal, b"a"), &two, 0),
            nonce(&draft(appeal, b"a"), &one, 1),
        ] {
            assert_ne!(other, first);
        }
    }
}
