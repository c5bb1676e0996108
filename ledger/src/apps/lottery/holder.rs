//! The signature with which a winner redeems a prize at a certain shop.
//!
//! The holder key is part of the row's commitment, which is opened with the salted hash of the
//! identity, so nobody learns the identity. The signature covers chain, lottery, attempt, serial,
//! shop and time, so it cannot be used elsewhere or later. `rules` checks whether the row won and
//! whether the redemption period is open.

use cairn_proto::v1;
use ed25519_dalek::{Signer, SigningKey};

use super::roster::{MAX_WEIGHT, Row, commitment_of};
use crate::crypto::ed25519;
use crate::hash::Hash;

/// The prefix of the signed bytes.
const REDEMPTION_TAG: &[u8] = b"cairn v1 redemption";

/// The data that a holder signs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Presented<'a> {
    /// The ledger.
    pub chain_id: &'a Hash,
    /// The lottery.
    pub lottery_id: &'a Hash,
    /// The certified attempt.
    pub attempt: u32,
    /// The winner's row.
    pub serial: u64,
    /// The author key of the point of sale.
    pub shop: &'a [u8],
    /// The holder's clock, milliseconds since 1970.
    pub signed_at_ms: u64,
}

impl Presented<'_> {
    /// The signed bytes: tag ‖ chain id ‖ lottery id ‖ attempt (4) ‖ serial (8) ‖ shop (32) ‖ time
    /// (8), big-endian.
    pub(super) fn message(&self) -> Vec<u8> {
        [
            REDEMPTION_TAG,
            self.chain_id.as_bytes(),
            self.lottery_id.as_bytes(),
            &self.attempt.to_be_bytes(),
            &self.serial.to_be_bytes(),
            self.shop,
            &self.signed_at_ms.to_be_bytes(),
        ]
        .concat()
    }

    /// The holder's signature.
    pub fn sign(&self, holder: &SigningKey) -> [u8; 64] {
        holder.sign(&self.message()).to_bytes()
    }

    /// Whether `signature` is the holder's.
    pub fn is_signed_by(&self, holder_key: &[u8], signature: &[u8]) -> bool {
        ed25519::verify(holder_key, &self.message(), signature)
    }
}

/// The row that a redemption refers to, or `None` if a field has a wrong length or the holder key
/// is invalid.
pub(crate) fn row_of(redemption: &v1::Redemption) -> Option<Row> {
    let identity_hash = Hash::from_slice(&redemption.identity_hash)?;
    ed25519::public_key(&redemption.holder_key)?;
    let row = Row {
        commitment: commitment_of(&identity_hash, &redemption.holder_key).0,
        tag: Hash::from_slice(&redemption.tag)?.0,
        tier: redemption.tier,
        weight: redemption.weight,
    };
    (1..=MAX_WEIGHT).contains(&row.weight).then_some(row)
}
