//! Idempotency keys: a name under which a program's entry is recorded at most once, at any time.
//!
//! The id of an entry depends on its expiry, so a program that repeats a request later signs another
//! entry. With a key, both have the same nonce. From edition 5 on, a nonce that begins with "once" is
//! accepted once for each signing key, and the map has the id of the entry that used it.

use cairn_proto::v1::{self, RejectReason};

use super::ctx::Ctx;
use super::rejection::{Decided, Rejection};
use super::rule::AuthenticatedEntry;
use crate::data::state::StateError;
use crate::edition::IDEMPOTENCY_KEYS;
use crate::entry::{Draft, NotSigned, Signer};
use crate::hash::{self, Domain, Hash};

static PUT: Domain = Domain::new("cairn v1 put idempotency key");

/// The map's namespace: the id of an entry, under its [`raw_key`].
pub const NAMESPACE: &str = "idempotency key";
/// The first edition of the rules that has idempotency keys.
pub(crate) const SINCE: u32 = IDEMPOTENCY_KEYS.first_edition();
/// What to tell a caller whose key is empty, which usually means that a variable was not set.
pub const EMPTY_KEY: &str =
    "the idempotency key is empty: identify the request, for example by its case number";

/// The first bytes of a nonce that stands for a key.
const MARK: &[u8; 4] = b"once";
/// The prefix of the bytes that the author signs to derive a nonce.
const SIGNATURE_TAG: &[u8] = b"cairn v1 idempotency key";

/// The nonce that stands for an idempotency key.
///
/// Nonces are public, and a key may be a case number or point to a person. So the nonce is derived from
/// the author's signature of the key, which nobody else can compute.
pub fn nonce(chain_id: &Hash, author: &dyn Signer, key: &str) -> Result<[u8; 16], NotSigned> {
    let message = [SIGNATURE_TAG, &chain_id.as_bytes()[..], key.as_bytes()].concat();
    Ok(marked(hash::plain(&author.signature(&message)?)))
}

/// The nonce of one entry of a put with an idempotency key. `group` and `number` tell the entries of a list apart.
///
/// The nonce does not depend on the signing key, so a repetition finds the entry after a rotation. In return, anybody
/// can test a guess of the idempotency key, as with a name.
pub fn nonce_of_put(author_id: &Hash, key: &str, group: u64, number: u32) -> [u8; 16] {
    let group = group.to_be_bytes();
    let number = number.to_be_bytes();
    marked(PUT.hash_parts(&[&author_id.0, &group, &number, key.as_bytes()]))
}

/// Whether a nonce stands for an idempotency key.
pub fn is_keyed(nonce: &[u8]) -> bool {
    nonce.starts_with(MARK)
}

fn marked(Hash(hash): Hash) -> [u8; 16] {
    let mut nonce = [0; 16];
    nonce[..4].copy_from_slice(MARK);
    nonce[4..].copy_from_slice(&hash[..12]);
    nonce
}

/// The key in the map, from the public key that signs as the author, and the nonce.
pub fn raw_key(author: &[u8], nonce: &[u8]) -> Vec<u8> {
    [author, nonce].concat()
}

/// The draft with the `nonce` of a key. Its expiry is earlier by a `random` part of the lifetime, so that calls at
/// the same moment sign different entries, and each learns whether its own was recorded.
pub fn keyed(draft: &Draft, nonce: [u8; 16], lifetime_ms: u64, random: [u8; 4]) -> Draft {
    let earlier_ms = u64::from(u32::from_be_bytes(random)) % (lifetime_ms / 2).max(1);
    Draft {
        nonce,
        not_after_ms: draft.not_after_ms.saturating_sub(earlier_ms),
        ..draft.clone()
    }
}

/// Checks that a ledger with this edition of the rules would notice a key that is used again. An error has the
/// reason and the message for the caller.
pub fn check_edition(edition: u32) -> Result<(), (RejectReason, String)> {
    if IDEMPOTENCY_KEYS.is_in(edition) {
        return Ok(());
    }
    let message = format!(
        "idempotency keys need edition {SINCE} of the rules, and the ledger uses edition {edition} \
         (EDITION_TOO_EARLY); until it has switched, sign the entry, store it, and submit that one each time"
    );
    Err((RejectReason::EditionTooEarly, message))
}

/// Checks that a draft says the same as the entry `id` that used its key, so that it repeats that request.
pub fn check_repeated(
    id: &Hash,
    recorded: &v1::Envelope,
    draft: &Draft,
) -> Result<(), (RejectReason, String)> {
    let is_same = (recorded.kind(), recorded.visibility()) == (draft.kind, draft.visibility)
        && recorded.body_hash == hash::plain(&draft.body).to_bytes();
    if is_same {
        return Ok(());
    }
    let message = format!(
        "the idempotency key belongs to the entry {id}, which has another kind, body or visibility \
         (IDEMPOTENCY_KEY_USED); nothing was recorded. Repeat a call with the same fields, and use a new key for a \
         new request"
    );
    Err((RejectReason::IdempotencyKeyUsed, message))
}

/// Decides about an entry by its `rule`, unless its key was used. Only an accepted entry uses its key.
pub(crate) fn once<'a, 's>(
    ctx: &mut Ctx<'a, 's>,
    entry: &AuthenticatedEntry<'_>,
    rule: impl FnOnce(&mut Ctx<'a, 's>) -> Result<Decided, StateError>,
) -> Result<Decided, StateError> {
    let envelope = entry.envelope;
    if !IDEMPOTENCY_KEYS.is_in(ctx.edition) || !is_keyed(&envelope.nonce) {
        return rule(ctx);
    }
    let raw = raw_key(&envelope.author, &envelope.nonce);
    if let Some(earlier) = ctx.map_get(NAMESPACE, &raw)? {
        let earlier = Hash::from_slice(&earlier).unwrap_or_default();
        let detail = format!("by the entry {earlier}");
        let reason = RejectReason::IdempotencyKeyUsed;
        return Ok(Err(Rejection::new(reason, detail)));
    }
    let decided = rule(ctx)?;
    if decided.is_ok() {
        ctx.map_put(NAMESPACE, &raw, entry.id.to_bytes());
    }
    Ok(decided)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use bytes::Bytes;

    use super::*;
    use crate::chain::Chain;
    use crate::data::map;
    use crate::encoding::canonical;
    use crate::testing::{self, LIFETIME, Ledger, NOTARY, REGISTRAR, id, key};

    fn ledger_of(rules_version: u32) -> Ledger {
        let genesis = v1::Genesis {
            rules_version,
            ..testing::genesis()
        };
        Ledger::of(Chain::from_bytes(&canonical::encode(&genesis)).unwrap())
    }

    fn evidence(ledger: &Ledger, document: u64, author: u8, name: &str) -> v1::SignedEntry {
        let draft = Draft {
            nonce: nonce(&ledger.chain.id, &key(author), name).unwrap(),
            ..ledger.evidence_draft(document)
        };
        ledger.compose(draft, author, &[])
    }

    fn used_by(ledger: &Ledger, name: &str) -> Option<Bytes> {
        let nonce = nonce(&ledger.chain.id, &key(NOTARY), name).unwrap();
        let raw = raw_key(&testing::public(NOTARY), &nonce);
        map::get(&ledger.state, &map::map_key(NAMESPACE, &raw)).unwrap()
    }

    #[test]
    fn the_nonce_of_a_key_is_that_of_the_format() {
        let nonce = nonce(&Hash([7; 32]), &key(1), "case 17").unwrap();
        assert_eq!(hex::encode(nonce), "6f6e63655666ebbd510841452eeb3f6d");
    }

    #[test]
    fn a_key_is_accepted_once_also_in_one_block_and_after_the_first_entry_has_expired() {
        let mut ledger = ledger_of(SINCE);
        let [first, second] = [1, 2].map(|n| evidence(&ledger, n, NOTARY, "case 17"));
        let block = ledger.block(vec![first.clone(), second]);
        let reasons: Vec<_> = block.outcomes.iter().map(v1::Outcome::rejected).collect();
        let used = RejectReason::IdempotencyKeyUsed;
        assert_eq!(reasons, [RejectReason::Unspecified, used]);

        ledger.now += 2 * LIFETIME;
        let later = evidence(&ledger, 3, NOTARY, "case 17");
        assert_eq!(ledger.submit(later), Err(used));
        assert_eq!(used_by(&ledger, "case 17"), Some(id(&first).to_bytes()));
        for (document, author, name) in [(4, NOTARY, "case 18"), (5, REGISTRAR, "case 17")] {
            let other = evidence(&ledger, document, author, name);
            ledger.submit(other).unwrap();
        }
        ledger.assert_pinned("c461b77d87d901f5ef9b3e04e97ba78c6591e996182a585d04cf957f5486aaca");
    }

    #[test]
    fn a_rejected_entry_does_not_use_its_key() {
        let mut ledger = ledger_of(SINCE);
        ledger.submit(ledger.evidence(1)).unwrap();
        let known = evidence(&ledger, 1, NOTARY, "case 17");
        assert_eq!(ledger.submit(known), Err(RejectReason::EvidenceExists));
        let corrected = evidence(&ledger, 2, NOTARY, "case 17");
        ledger.submit(corrected).unwrap();
    }

    #[test]
    fn earlier_editions_give_a_nonce_no_meaning() {
        let mut ledger = ledger_of(SINCE - 1);
        for document in [1, 2] {
            let entry = evidence(&ledger, document, NOTARY, "case 17");
            ledger.submit(entry).unwrap();
        }
        assert_eq!(used_by(&ledger, "case 17"), None);
    }
}
