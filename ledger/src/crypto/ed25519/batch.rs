//! Verifies many signatures by the cofactored equation at once, with ed25519-zebra.
//!
//! That library also accepts points of small order and non-canonical encodings, so the caller rejects those first.

use std::convert::Infallible;

use ed25519_zebra::batch::Verifier;
use ed25519_zebra::{Signature, VerificationKeyBytes};
use rand_core::{TryCryptoRng, TryRng, utils};

use super::Signed;

/// Whether the cofactored equation holds for all signatures, and every S is below the order of the group.
pub(super) fn holds_for_all(all: &[&Signed<'_>]) -> bool {
    let mut batch = Verifier::new();
    for signed in all {
        let key = VerificationKeyBytes::try_from(signed.key);
        let (Ok(key), Ok(signature)) = (key, Signature::from_slice(signed.signature)) else {
            return false;
        };
        batch.queue((key, signature, &signed.message));
    }
    batch.verify(Coefficients::from_batch(all)).is_ok()
}

/// The coefficients of a batch. They are derived from the whole batch, so no signer can choose signatures whose errors
/// cancel out, and the rules need no randomness.
struct Coefficients(blake3::OutputReader);

impl Coefficients {
    fn from_batch(all: &[&Signed<'_>]) -> Coefficients {
        // One long input is hashed in SIMD lanes, and many short inputs are not.
        let mut bytes = Vec::new();
        for signed in all {
            for part in [signed.key, signed.signature, &signed.message] {
                bytes.extend_from_slice(&(part.len() as u64).to_be_bytes());
                bytes.extend_from_slice(part);
            }
        }
        let mut hasher =
            blake3::Hasher::new_derive_key("cairn coefficients of a batch of signatures");
        Coefficients(hasher.update(&bytes).finalize_xof())
    }
}

impl TryRng for Coefficients {
    type Error = Infallible;

    fn try_next_u32(&mut self) -> Result<u32, Infallible> {
        utils::next_word_via_fill(self)
    }

    fn try_next_u64(&mut self) -> Result<u64, Infallible> {
        utils::next_word_via_fill(self)
    }

    fn try_fill_bytes(&mut self, bytes: &mut [u8]) -> Result<(), Infallible> {
        self.0.fill(bytes);
        Ok(())
    }
}

impl TryCryptoRng for Coefficients {}
