//! The public part of a key, as others need it.

use std::fmt::Display;
use std::path::Path;

use cairn_keys::{Purpose, Secret};
use cairn_ledger::apps::lottery::roster;
use cairn_ledger::crypto::bls::{self, SeedSecret};
use ed25519_dalek::SigningKey;
use libp2p_identity::Keypair;

use crate::failure::Failure;

/// The public part of a key. What a purpose does not have is absent.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct PublicPart {
    /// Hex: Ed25519, or BLS12-381 in G2 for seed keys. None for tag keys.
    pub public_key: Option<String>,
    /// The node's peer id. Only of network keys.
    pub peer_id: Option<String>,
    /// Proves that its sender has the secret, in hex. Only of seed keys.
    pub proof_of_possession: Option<String>,
    /// The hash that a lottery's rules contain. Only of tag keys.
    pub commitment: Option<String>,
}

impl PublicPart {
    /// Computes the public part of the key in `file`, which only messages name.
    pub fn of(purpose: Purpose, secret: Secret, file: &Path) -> Result<PublicPart, Failure> {
        let invalid = |error: &dyn Display| {
            let file = file.display();
            Failure::failed(format!("{file} contains no valid {purpose} key: {error}"))
        };
        let mut part = PublicPart::default();
        match purpose {
            Purpose::Author | Purpose::Cosign => {
                part.public_key = Some(ed25519(&secret));
            }
            Purpose::Network => {
                part.public_key = Some(ed25519(&secret));
                let pair = Keypair::ed25519_from_bytes(*secret).map_err(|e| invalid(&e))?;
                part.peer_id = Some(pair.public().to_peer_id().to_base58());
            }
            Purpose::Seed => {
                let secret = SeedSecret::from_bytes(&secret[..]).map_err(|e| invalid(&e))?;
                part.public_key = Some(hex::encode(secret.public_key()));
                part.proof_of_possession = Some(hex::encode(bls::prove_possession(&secret)));
            }
            Purpose::Tag => {
                part.commitment = Some(roster::tag_key_commitment(&secret).to_string());
            }
        }
        Ok(part)
    }
}

fn ed25519(secret: &Secret) -> String {
    hex::encode(SigningKey::from_bytes(secret).verifying_key().as_bytes())
}
