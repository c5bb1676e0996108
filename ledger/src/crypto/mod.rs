//! Cryptographic primitives. Other modules hash and verify through these, so that validity has one
//! definition.
//!
//! - `hash`: BLAKE3 and domain separation.
//! - `ed25519`: keys and signatures of authors and members.
//! - `bls`: signatures for seed contributions and beacon rounds.

pub mod bls;
pub mod ed25519;
pub mod hash;
