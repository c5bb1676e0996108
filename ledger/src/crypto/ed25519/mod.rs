//! Ed25519: valid keys and signatures.
//!
//! A signature is valid if [`VerifyingKey::verify_strict`] accepts it with a key from [`public_key`]. For keys that
//! sign often, `key_cache` computes the same result faster, with Cairn's own code.
//!
//! Several signatures may share an inversion, but each is judged alone. Batch verification is not used: with the
//! cofactor (ZIP 215) a batch accepts signatures that other libraries reject; without it, its result can differ
//! from that of single verification.

mod key_cache;

use ed25519_dalek::{Signature, VerifyingKey};

pub(crate) use key_cache::{KeyCache, Signed};

/// Parses a public key of 32 bytes. It must be canonically encoded (RFC 8032, 5.1.3) and not of
/// small order: otherwise one key could have two encodings and count as two authors.
pub fn public_key(bytes: &[u8]) -> Option<VerifyingKey> {
    let bytes: &[u8; 32] = bytes.try_into().ok()?;
    if !y_below_p(bytes) {
        return None;
    }
    let key = VerifyingKey::from_bytes(bytes).ok()?;
    (!key.is_weak()).then_some(key)
}

/// Whether `signature` (64 bytes) is the signature of `message` by `key` (32 bytes).
pub(crate) fn verify(key: &[u8], message: &[u8], signature: &[u8]) -> bool {
    match (public_key(key), Signature::from_slice(signature)) {
        (Some(key), Ok(signature)) => key.verify_strict(message, &signature).is_ok(),
        _ => false,
    }
}

/// Whether the y coordinate, little-endian below the sign bit, is below p = 2^255 - 19.
fn y_below_p(bytes: &[u8; 32]) -> bool {
    bytes[0] < 0xed || bytes[31] & 0x7f != 0x7f || bytes[1..31].iter().any(|byte| *byte != 0xff)
}
