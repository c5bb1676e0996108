//! Creates holder keys for applicants who do not have their own.
//!
//! The secrets are random, and not derived from the applicant's salt. Applicants show the salt to
//! prove their row, for example to a court, and the notary has it for the audit. If the secret
//! could be derived from it, each of them could redeem the prize.

use cairn_client::system;
use ed25519_dalek::SigningKey;
use rayon::prelude::*;

/// Context for deriving the secrets in rehearsals, so that they differ from the salts.
const REHEARSAL: &str = "cairn rehearsal, holder secrets";

/// A new holder key.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Made {
    /// The secret key, which only the applicant may get.
    pub secret: [u8; 32],
    /// The Ed25519 public key, which is part of the row.
    pub public: [u8; 32],
}

/// Creates the keys for these serials on all cores, because a key takes a hundred times as long as
/// the rest of a row. With a `seed`, the keys are always the same, for rehearsals.
pub(crate) fn make(serials: &[u64], seed: Option<&[u8; 32]>) -> Vec<Made> {
    let seed = seed.map(|seed| blake3::derive_key(REHEARSAL, seed));
    let serials = serials.par_iter();
    serials.map(|serial| one(*serial, seed.as_ref())).collect()
}

fn one(serial: u64, seed: Option<&[u8; 32]>) -> Made {
    let secret = match seed {
        Some(seed) => *blake3::keyed_hash(seed, &serial.to_be_bytes()).as_bytes(),
        None => system::random(),
    };
    let public = SigningKey::from_bytes(&secret).verifying_key().to_bytes();
    Made { secret, public }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn every_row_has_a_key_of_its_own_that_its_secret_makes() {
        let serials: Vec<u64> = (0..100).collect();
        let made = make(&serials, None);
        let distinct: BTreeSet<_> = made.iter().map(|made| made.public).collect();
        assert_eq!(distinct.len(), 100);
        for made in made {
            let key = SigningKey::from_bytes(&made.secret);
            assert_eq!(key.verifying_key().to_bytes(), made.public);
        }
        assert!(make(&[], None).is_empty());
    }

    #[test]
    fn rehearsals_repeat_their_keys_and_show_no_salt() {
        let made = make(&[7, 9], Some(&[5; 32]));
        assert_eq!(made[1], make(&[9], Some(&[5; 32]))[0]);
        assert_ne!(made, make(&[7, 9], Some(&[6; 32])));
        let salt = blake3::keyed_hash(&[5; 32], &7u64.to_be_bytes());
        assert_ne!(made[0].secret, *salt.as_bytes());
    }
}
