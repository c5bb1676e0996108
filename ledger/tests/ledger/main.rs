//! Checks the golden vectors from outside the crate: through its public API, and with two
//! independent verifiers.
#![allow(clippy::unwrap_used)]

mod formats;
mod independent;
mod python;
