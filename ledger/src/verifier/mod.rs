//! Verification of what others present, starting from the pinned chain id.
//!
//! - `verify`: receipts and other proofs.
//! - `blocks`: consecutive blocks, for complete lists of entries.
//! - `public_rules`: signers, approvals and mandates in blocks that are not replayed.
//! - `facts`: what a verified proof means at a given time.
//! - `pinned`: what a client knows of a ledger.
//! - `equivocation`: proofs that a member cosigned two headers of one height.
//! - `rollback`: proofs that members cosigned a lower block after a higher one.
//! - `foreign`: a complete state, such as a snapshot from another node.
//! - `health_codes`: passes, verified offline by gates.

pub mod blocks;
pub mod equivocation;
pub mod facts;
pub mod foreign;
pub(crate) mod health_codes;
pub mod pinned;
#[doc(hidden)]
pub mod public_rules;
#[doc(hidden)]
pub mod rollback;
pub mod verify;
