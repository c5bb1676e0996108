//! Faster verification for keys that sign often, with cached multiples of these keys.
//!
//! The result is always the same as that of [`super::verify`]. \[S\]B - \[k\]A is computed from
//! cached multiples of B and A instead of 256 doublings (the comb method of Lim and Lee, CRYPTO
//! '94, with signed digits). Keys and signatures are public, so the computation need not take
//! constant time.

use std::collections::HashMap;
use std::iter::successors;
use std::sync::{Arc, LazyLock, Mutex, MutexGuard, PoisonError};

use curve25519_dalek::constants::ED25519_BASEPOINT_POINT;
use curve25519_dalek::edwards::{CompressedEdwardsY, EdwardsPoint};
use curve25519_dalek::scalar::Scalar;
use curve25519_dalek::traits::Identity as _;

use super::{SMALL_ORDER, Signed, scalars};

/// The number of signatures after which a key's multiples are computed. This takes as long as
/// verifying two or three signatures.
const PRECOMPUTE_AFTER: u32 = 32;
/// The most keys with cached multiples, 220 KiB each.
const MAX_KEYS: usize = 128;
/// The most keys whose signatures are counted.
const MAX_COUNTED_KEYS: usize = 16 * MAX_KEYS;
/// The most signatures that are known to be valid. One checkpoint has one of each member.
const MAX_VALID_SIGNATURES: usize = 1_024;

/// The multiples of the base point: 640 KiB, computed once.
static BASE: LazyLock<Multiples> = LazyLock::new(|| Multiples::of(&ED25519_BASEPOINT_POINT, 8));

/// Verifies signatures and counts them by key.
#[derive(Default)]
pub(crate) struct KeyCache(Mutex<CacheState>);

#[derive(Default)]
struct CacheState {
    /// Counts lookups of keys, and serves as the cache's clock.
    now: u64,
    /// For keys without multiples: the number of their signatures, and since when they are counted.
    signed: HashMap<[u8; 32], (u32, u64)>,
    /// With the time of their last use.
    multiples: HashMap<[u8; 32], (Arc<Multiples>, u64)>,
    /// Valid signatures with their key and message.
    valid: HashMap<Vec<u8>, ([u8; 32], Vec<u8>)>,
}

impl std::fmt::Debug for KeyCache {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("KeyCache")
    }
}

impl KeyCache {
    /// Like [`KeyCache::verify`] for each signature, but faster: encoding a point needs an inversion, and the
    /// points of all signatures share one.
    pub(crate) fn verify_all(&self, all: &[Signed<'_>]) -> Vec<bool> {
        let mut valid = Vec::with_capacity(all.len());
        let (mut places, mut points) = (Vec::new(), Vec::new());
        for (place, signed) in all.iter().enumerate() {
            let key = signed.key.try_into().ok();
            let multiples = key.and_then(|key| Some((key, self.multiples(key)?)));
            valid.push(match multiples {
                None => self.verify(signed.key, &signed.message, signed.signature),
                Some((key, multiples)) => {
                    if let Some(point) = multiples.point(key, &signed.message, signed.signature) {
                        places.push(place);
                        points.push(point);
                    }
                    false
                }
            });
        }
        let encoded = EdwardsPoint::compress_batch_alloc(&points);
        for (place, encoded) in places.into_iter().zip(encoded) {
            valid[place] = is_commitment(all[place].signature, &encoded);
        }
        valid
    }

    /// Like [`super::verify`], but faster for keys that sign often.
    pub(crate) fn verify(&self, key: &[u8], message: &[u8], signature: &[u8]) -> bool {
        let Ok(known) = key.try_into() else {
            return false;
        };
        if let Some(multiples) = self.multiples(known) {
            return multiples.verify(known, message, signature);
        }
        let valid = super::verify(key, message, signature);
        if valid && self.should_precompute(known) {
            self.precompute(known);
        }
        valid
    }

    /// Like [`KeyCache::verify`], for a signature that is verified several times: if it is valid, this is
    /// computed once.
    pub(crate) fn verify_once(&self, key: &[u8], message: &[u8], signature: &[u8]) -> bool {
        let known = self.lock().valid.get(signature).is_some_and(|valid| {
            let (valid_key, valid_message) = valid;
            valid_key == key && valid_message == message
        });
        if known {
            return true;
        }
        let valid = self.verify(key, message, signature);
        if let (true, Ok(key)) = (valid, key.try_into()) {
            let valid = &mut self.lock().valid;
            if valid.len() >= MAX_VALID_SIGNATURES {
                valid.clear();
            }
            valid.insert(signature.to_vec(), (key, message.to_vec()));
        }
        valid
    }

    fn lock(&self) -> MutexGuard<'_, CacheState> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn multiples(&self, key: &[u8; 32]) -> Option<Arc<Multiples>> {
        let state = &mut *self.lock();
        state.now += 1;
        let (multiples, used) = state.multiples.get_mut(key)?;
        *used = state.now;
        Some(multiples.clone())
    }

    /// Counts a signature of `key`, and returns whether its multiples should be computed now. In a full
    /// cache, they only replace those of a key that did not sign meanwhile. Otherwise more than
    /// [`MAX_KEYS`] busy keys would replace each other all the time.
    fn should_precompute(&self, key: &[u8; 32]) -> bool {
        let state = &mut *self.lock();
        if state.signed.len() >= MAX_COUNTED_KEYS && !state.signed.contains_key(key) {
            state.signed.clear();
        }
        let (count, since) = state.signed.entry(*key).or_insert((0, state.now));
        *count += 1;
        if *count < PRECOMPUTE_AFTER {
            return false;
        }
        let since = *since;
        state.signed.remove(key);
        state.multiples.len() < MAX_KEYS || state.multiples.values().any(|(_, used)| *used < since)
    }

    /// Computes and caches the multiples of a valid key.
    pub(crate) fn precompute(&self, key: &[u8; 32]) {
        let Some(decoded) = super::public_key(key) else {
            return;
        };
        let multiples = Arc::new(Multiples::of(&decoded.to_edwards(), 6));
        let kept = &mut *self.lock();
        if kept.multiples.len() >= MAX_KEYS {
            let oldest = kept.multiples.iter().min_by_key(|(_, (_, used))| *used);
            if let Some(oldest) = oldest.map(|(key, _)| *key) {
                kept.multiples.remove(&oldest);
            }
        }
        kept.multiples.insert(*key, (multiples, kept.now));
    }
}

/// The multiples d·2^(bits·i)·P for each digit position i and each digit d up to half of the digit
/// range. The other half are negative digits.
struct Multiples {
    bits: usize,
    places: Vec<Vec<EdwardsPoint>>,
}

impl Multiples {
    fn of(point: &EdwardsPoint, bits: usize) -> Multiples {
        let place = |first: &EdwardsPoint| -> Vec<EdwardsPoint> {
            let multiples = successors(Some(*first), |last| Some(last + first));
            multiples.take(1 << (bits - 1)).collect()
        };
        let next = |place: &Vec<EdwardsPoint>| place.last().map(|half| half + half);
        let places = successors(Some(place(point)), |before| {
            next(before).as_ref().map(place)
        });
        Multiples {
            bits,
            places: places.take(256usize.div_ceil(bits)).collect(),
        }
    }

    /// Does the checks of `verify_strict` for a key that is canonical and not of small order.
    fn verify(&self, key: &[u8; 32], message: &[u8], signature: &[u8]) -> bool {
        let point = self.point(key, message, signature);
        point.is_some_and(|point| is_commitment(signature, &point.compress()))
    }

    /// \[S\]B - \[k\]A, which is the point R of a valid signature. `None` if the signature has another
    /// length, or S is not canonical.
    fn point(&self, key: &[u8; 32], message: &[u8], signature: &[u8]) -> Option<EdwardsPoint> {
        let (s, k) = scalars(key, message, signature)?;
        // This must not be computed as A times -k: if A has a component of small order, the result
        // differs.
        let product = self.add_to(EdwardsPoint::identity(), &k);
        Some(BASE.add_to(-product, &s))
    }

    /// `sum` + \[scalar\]P.
    fn add_to(&self, sum: EdwardsPoint, scalar: &Scalar) -> EdwardsPoint {
        let bytes = scalar.as_bytes();
        let byte = |at: usize| bytes.get(at).copied().unwrap_or_default();
        let range = 1 << self.bits;
        // A scalar is below 2^253, so the last digit has no carry.
        let mut carry = 0;
        // Few multiples are in the processor's cache. Copied first, they are all fetched at the same time.
        let mut terms = Vec::with_capacity(self.places.len());
        for (place, multiples) in self.places.iter().enumerate() {
            let bit = place * self.bits;
            let word = u32::from_le_bytes([0, 1, 2, 3].map(|at| byte(bit / 8 + at)));
            let digit = ((word >> (bit % 8)) as usize & (range - 1)) + carry;
            let negative = digit > range / 2;
            let size = if negative { range - digit } else { digit };
            carry = usize::from(negative);
            let point = size.checked_sub(1).and_then(|at| multiples.get(at));
            terms.extend(point.map(|point| (negative, *point)));
        }
        terms.iter().fold(sum, |sum, term| match term {
            (true, point) => sum - point,
            (false, point) => sum + point,
        })
    }
}

/// Whether a signature begins with R = `point`, which must not be of small order. R need not be decoded: it is
/// compared with the point's canonical encoding.
fn is_commitment(signature: &[u8], point: &CompressedEdwardsY) -> bool {
    signature.starts_with(&point.0) && !SMALL_ORDER.contains(&point.0)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use curve25519_dalek::constants::EIGHT_TORSION;
    use ed25519_dalek::{Signer as _, SigningKey};
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn kept_multiples_add_up_to_the_product(
            factor in any::<[u8; 32]>(), scalar in any::<[u8; 32]>(), torsion in 0..8usize, bits in 2..=8usize,
        ) {
            let point = Scalar::from_bytes_mod_order(factor) * ED25519_BASEPOINT_POINT + EIGHT_TORSION[torsion];
            let scalar = Scalar::from_bytes_mod_order(scalar);
            let sum = Multiples::of(&point, bits).add_to(EIGHT_TORSION[1], &scalar);
            prop_assert_eq!(sum, EIGHT_TORSION[1] + scalar * point);
        }
    }

    #[test]
    fn the_least_and_the_greatest_scalar_have_their_digits() {
        for bits in 2..=8 {
            let base = Multiples::of(&ED25519_BASEPOINT_POINT, bits);
            for scalar in [Scalar::ZERO, Scalar::ONE, -Scalar::ONE] {
                let sum = base.add_to(EdwardsPoint::identity(), &scalar);
                assert_eq!(sum, scalar * ED25519_BASEPOINT_POINT);
            }
        }
    }

    #[test]
    fn frequent_signers_are_cached_with_equal_results_and_the_cache_is_bounded() {
        let keys = KeyCache::default();
        for secret in 0..MAX_KEYS + 2 {
            let mut seed = [7; 32];
            seed[..8].copy_from_slice(&secret.to_le_bytes());
            let secret = SigningKey::from_bytes(&seed);
            let key = secret.verifying_key().to_bytes();
            let signature = secret.sign(b"this").to_bytes();
            for _ in 0..PRECOMPUTE_AFTER {
                assert!(keys.multiples(&key).is_none());
                assert!(!keys.verify(&key, b"that", &signature));
                assert!(keys.verify(&key, b"this", &signature));
            }
            assert!(keys.multiples(&key).is_some());
            assert!(!keys.verify(&key, b"that", &signature));
            assert!(keys.verify(&key, b"this", &signature));
        }
        assert_eq!(keys.lock().multiples.len(), MAX_KEYS);
        assert!(keys.lock().signed.is_empty());
    }

    #[test]
    fn a_cached_key_rejects_another_keys_signature_and_every_flipped_bit() {
        let keys = KeyCache::default();
        let secret = SigningKey::from_bytes(&[1; 32]);
        let key = secret.verifying_key().to_bytes();
        let other = SigningKey::from_bytes(&[2; 32]).verifying_key().to_bytes();
        for cached in [&key, &other] {
            keys.precompute(cached);
            assert!(keys.multiples(cached).is_some());
        }
        for bit in 0..512_usize {
            let message = bit.to_le_bytes();
            let mut signature = secret.sign(&message).to_bytes();
            assert!(keys.verify(&key, &message, &signature));
            assert!(!keys.verify(&other, &message, &signature));
            signature[bit / 8] ^= 1 << (bit % 8);
            assert!(!keys.verify(&key, &message, &signature));
        }
    }

    #[test]
    fn busy_keys_do_not_replace_each_other() {
        let keys = KeyCache::default();
        let secrets = (0..MAX_KEYS + 8).map(|n| SigningKey::from_bytes(&[n as u8; 32]));
        let signed: Vec<_> = secrets
            .map(|secret| {
                (
                    secret.verifying_key().to_bytes(),
                    secret.sign(b"this").to_bytes(),
                )
            })
            .collect();
        for _ in 0..3 * PRECOMPUTE_AFTER {
            for (key, signature) in &signed {
                assert!(keys.verify(key, b"this", signature));
            }
        }
        for (place, (key, _)) in signed.iter().enumerate() {
            assert_eq!(keys.multiples(key).is_some(), place < MAX_KEYS);
        }
    }

    #[test]
    fn a_signature_known_to_be_valid_is_so_for_its_key_and_message_only() {
        let keys = KeyCache::default();
        let secret = SigningKey::from_bytes(&[7; 32]);
        let key = secret.verifying_key().to_bytes();
        let other = SigningKey::from_bytes(&[8; 32]).verifying_key().to_bytes();
        for number in 0..2 * MAX_VALID_SIGNATURES {
            let message = number.to_le_bytes();
            let signature = secret.sign(&message).to_bytes();
            assert!(!keys.verify_once(&key, b"that", &signature));
            for _ in 0..2 {
                assert!(keys.verify_once(&key, &message, &signature));
                assert!(!keys.verify_once(&key, b"that", &signature));
                assert!(!keys.verify_once(&other, &message, &signature));
                assert!(!keys.verify_once(&key[1..], &message, &signature));
                assert!(!keys.verify_once(&key, &message, &signature[1..]));
            }
            assert!(keys.lock().valid.len() <= MAX_VALID_SIGNATURES);
        }
    }
}
