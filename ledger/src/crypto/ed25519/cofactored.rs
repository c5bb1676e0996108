//! Verifies signatures by the cofactored equation of RFC 8032, singly or in a batch.

use curve25519_dalek::edwards::{CompressedEdwardsY, EdwardsPoint};

use super::{KeyCache, SMALL_ORDER, Signed, scalars, y_below_p};

pub(super) fn verify(signed: &Signed<'_>) -> bool {
    let difference = || {
        let (key, r) = allowed_points(signed)?;
        let (s, k) = scalars(key, &signed.message, signed.signature)?;
        let key = CompressedEdwardsY(*key).decompress()?;
        let expected = EdwardsPoint::vartime_double_scalar_mul_basepoint(&k, &-key, &s);
        Some(expected - CompressedEdwardsY(*r).decompress()?)
    };
    difference().is_some_and(|point| point.is_small_order())
}

/// The result of [`verify`] for each signature. If the batch fails, each signature is verified again singly.
pub(super) fn verify_all(keys: &KeyCache, all: &[Signed<'_>]) -> Vec<bool> {
    let is_allowed = |signed: &Signed<'_>| allowed_points(signed).is_some();
    // A browser would have to load the tables and the code of batches.
    #[cfg(not(target_family = "wasm"))]
    {
        let allowed = Vec::from_iter(all.iter().filter(|signed| is_allowed(signed)));
        if allowed.len() > 1 && super::batch::holds_for_all(&allowed) {
            return all.iter().map(is_allowed).collect();
        }
    }
    // Honest signers make strict signatures, which the cache verifies in half the time.
    let is_strict =
        |signed: &Signed<'_>| keys.verify(signed.key, &signed.message, signed.signature);
    let is_valid = |signed| is_allowed(signed) && (is_strict(signed) || verify(signed));
    all.iter().map(is_valid).collect()
}

/// The encodings of A and R, unless one of them is not canonical or is a point of small order.
fn allowed_points<'a>(signed: &Signed<'a>) -> Option<(&'a [u8; 32], &'a [u8; 32])> {
    let key = signed.key.try_into().ok()?;
    let r = signed.signature.first_chunk()?;
    (is_allowed(key) && is_allowed(r)).then_some((key, r))
}

/// The sign bit is ignored. It is non-canonical only where x is zero, and both such points have small order.
fn is_allowed(point: &[u8; 32]) -> bool {
    let has_same_y =
        |other: &[u8; 32]| other[..31] == point[..31] && (other[31] ^ point[31]) & 0x7f == 0;
    y_below_p(point) && !SMALL_ORDER.iter().any(has_same_y)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use curve25519_dalek::scalar::Scalar;
    use ed25519_dalek::{Signer as _, SigningKey};
    use proptest::prelude::*;

    use super::*;

    /// The key and the signature of the one-byte message `number`.
    fn sign(author: u8, number: u8) -> ([u8; 32], [u8; 64]) {
        let key = SigningKey::from_bytes(&[author; 32]);
        (
            key.verifying_key().to_bytes(),
            key.sign(&[number]).to_bytes(),
        )
    }

    fn verdicts(signatures: &[([u8; 32], [u8; 64])]) -> Vec<bool> {
        let all = (0..)
            .zip(signatures)
            .map(|(number, (key, signature))| Signed {
                key,
                message: vec![number],
                signature,
            });
        verify_all(&KeyCache::default(), &Vec::from_iter(all))
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(32))]

        #[test]
        fn a_batch_rejects_exactly_the_changed_signatures(
            cases in prop::collection::vec((0..3u8, prop::option::weighted(0.1, 0..512usize)), 0..20),
        ) {
            let mut signatures = Vec::new();
            for (number, (author, flipped)) in (0..).zip(&cases) {
                let (key, mut signature) = sign(*author, number);
                if let Some(bit) = flipped {
                    signature[bit / 8] ^= 1 << (bit % 8);
                }
                signatures.push((key, signature));
            }
            let expected = Vec::from_iter(cases.iter().map(|(_, flipped)| flipped.is_none()));
            prop_assert_eq!(verdicts(&signatures), expected);
        }
    }

    #[test]
    fn valid_signatures_pass_as_one_batch() {
        let signatures = [sign(1, 0), sign(2, 0), sign(1, 0)];
        let all = signatures.each_ref().map(|(key, signature)| Signed {
            key,
            message: vec![0],
            signature,
        });
        assert!(super::super::batch::holds_for_all(&all.each_ref()));
    }

    #[test]
    fn errors_of_two_signatures_do_not_cancel_out() {
        let mut signatures = [sign(1, 0), sign(1, 1)];
        for ((_, signature), error) in signatures.iter_mut().zip([Scalar::ONE, -Scalar::ONE]) {
            let s = Scalar::from_bytes_mod_order(signature[32..].try_into().unwrap());
            signature[32..].copy_from_slice((s + error).as_bytes());
        }
        assert_eq!(verdicts(&signatures), [false, false]);
    }
}
