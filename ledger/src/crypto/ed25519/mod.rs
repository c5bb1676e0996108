//! Ed25519: valid keys and signatures.
//!
//! A *strict* signature is one that [`VerifyingKey::verify_strict`] accepts with a key from [`public_key`]. For keys
//! that sign often, `key_cache` computes the same result faster, with Cairn's own code.
//!
//! Strict signatures cannot be verified in a batch, because a batch may accept a signature whose R has a component of
//! small order. So from edition 11, the signatures of entries follow the `cofactored` equation, with which a `batch` and
//! a single check always agree. All other signatures are strict.

#[cfg(not(target_family = "wasm"))]
mod batch;
mod cofactored;
mod key_cache;

use std::sync::LazyLock;

use curve25519_dalek::constants::EIGHT_TORSION;
use curve25519_dalek::scalar::Scalar;
use ed25519_dalek::{Signature, VerifyingKey};
use sha2::{Digest as _, Sha512};

pub(crate) use key_cache::KeyCache;

/// The canonical encodings of the points of small order.
static SMALL_ORDER: LazyLock<[[u8; 32]; 8]> =
    LazyLock::new(|| EIGHT_TORSION.map(|point| point.compress().0));

/// The equation that a signature has to satisfy. A strict signature satisfies both.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Equation {
    /// \[S\]B = R + \[k\]A.
    Strict,
    /// \[8\]\[S\]B = \[8\]R + \[8\]\[k\]A.
    Cofactored,
}

impl Equation {
    /// Whether one signature is valid.
    pub(crate) fn verify(self, signed: &Signed<'_>) -> bool {
        match self {
            Equation::Strict => verify(signed.key, &signed.message, signed.signature),
            Equation::Cofactored => cofactored::verify(signed),
        }
    }

    /// Like [`Self::verify`] for each signature, but faster.
    pub(crate) fn verify_all(self, keys: &KeyCache, all: &[Signed<'_>]) -> Vec<bool> {
        match self {
            Equation::Strict => keys.verify_all(all),
            Equation::Cofactored => cofactored::verify_all(keys, all),
        }
    }
}

/// A signature with its key and its message.
pub(crate) struct Signed<'a> {
    pub(crate) key: &'a [u8],
    pub(crate) message: Vec<u8>,
    pub(crate) signature: &'a [u8],
}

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

/// Whether `signature` (64 bytes) is a strict signature of `message` by `key` (32 bytes).
pub(crate) fn verify(key: &[u8], message: &[u8], signature: &[u8]) -> bool {
    match (public_key(key), Signature::from_slice(signature)) {
        (Some(key), Ok(signature)) => key.verify_strict(message, &signature).is_ok(),
        _ => false,
    }
}

/// The scalars S and k of a signature. `None` if the signature has another length, or S is not canonical.
fn scalars(key: &[u8; 32], message: &[u8], signature: &[u8]) -> Option<(Scalar, Scalar)> {
    let (r, s) = signature.split_first_chunk::<32>()?;
    let s = Option::from(Scalar::from_canonical_bytes(s.try_into().ok()?))?;
    let hash = Sha512::new().chain_update(r).chain_update(key);
    let k = Scalar::from_bytes_mod_order_wide(&hash.chain_update(message).finalize().into());
    Some((s, k))
}

/// Whether the y coordinate, little-endian below the sign bit, is below p = 2^255 - 19.
fn y_below_p(bytes: &[u8; 32]) -> bool {
    bytes[0] < 0xed || bytes[31] & 0x7f != 0x7f || bytes[1..31].iter().any(|byte| *byte != 0xff)
}
