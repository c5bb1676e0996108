//! Offline verification of health codes. Their rules are in `apps::health_codes`.
//!
//! - `pass`: a code's status with its proof in one QR code, and the gate that accepts or rejects it.
//! - `trust`: the member sets and checkpoints that a gate verifies passes against.

pub mod pass;
pub mod trust;
