//! The core of Cairn as pure functions: formats, log and map, rules, `apply`, certificates and
//! verification.
//!
//! There is no clock, randomness, disk, thread or hash-map order here, and floating-point numbers
//! appear only in two messages. So the same inputs give the same bytes on every machine, also as
//! WebAssembly. Storage, transport and tokio belong to `storage`, `consensus` and `node`.
//!
//! # Source layout
//!
//! Each module is a layer, and uses only the layers listed before it.
//!
//! | module | content |
//! |---|---|
//! | [`hash`] | BLAKE3 and domain separation |
//! | [`crypto`] | signatures |
//! | [`encoding`] | byte and text forms |
//! | [`edition`] | what each edition of the rules changed |
//! | [`chain`] | the immutable facts of a ledger |
//! | [`entry`] | composing and signing entries |
//! | [`data`] | admission, headers, checkpoints, the Merkle log and map, the state |
//! | [`runtime`] | what a rule runs in |
//! | [`governance`] | the rules for members, authors and editions |
//! | [`apps`] | the rules for lotteries, health codes, registers and documents |
//! | [`engine`] | computes blocks |
//! | [`verify`] | verifies proofs, blocks, passes and snapshots |
//!
//! Unit tests are beside their modules. `testing` is their ledger in memory, and `tests` checks the
//! golden files in `ledger/vectors`.
//!
//! # The path of an entry
//!
//! 1. [`entry::compose_by`] builds and signs the entry, and [`data::admission`] checks it without the state.
//! 2. After Raft has ordered the entry, [`engine::apply::apply`] runs the rule that [`engine::kinds`] lists for it,
//!    appends it to the [`data::log`] and updates the [`data::map`].
//! 3. Members cosign the header of its block or a later one ([`data::checkpoint`]).
//! 4. [`data::records::prove_entry`] proves that the log contains the entry, and [`verify`] checks the receipt.
//!
//! A lottery's seed is computed in [`apps::lottery::seed`].

#![cfg_attr(not(test), warn(clippy::disallowed_methods))]

pub mod apps;
pub mod chain;
pub mod crypto;
pub mod data;
pub mod edition;
pub mod encoding;
pub mod engine;
pub mod entry;
pub mod governance;
pub mod hash;
pub mod runtime;
pub mod verify;

#[cfg(test)]
mod testing;
#[cfg(test)]
mod tests;
