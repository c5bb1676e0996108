//! Encodings of messages, bytes and text.
//!
//! - `canonical`: the only byte form of a message that may be hashed or signed.
//! - `file`: text files for proofs, drafts and trust files.
//! - `base45`: bytes in QR codes.
//! - `visible`: escapes text from others before it is shown.
//! - `duration`: formats durations for people.

pub mod base45;
pub mod canonical;
pub mod duration;
pub mod file;
pub mod visible;
