//! Signatures. Other modules verify through these functions, so that validity has one definition.
//!
//! - `ed25519`: keys and signatures of authors and members.
//! - `bls`: signatures for seed contributions and beacon rounds.

pub mod bls;
pub mod ed25519;
