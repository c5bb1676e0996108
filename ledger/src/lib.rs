//! The core of Cairn as pure functions: formats, log and map, rules, `apply`, certificates and
//! verification.
//!
//! There is no clock, randomness, disk, thread or hash-map order here, and floating-point numbers
//! appear only in two messages. So the same inputs give the same bytes on every machine, also as
//! WebAssembly. Storage, transport and tokio belong to `storage`, `consensus` and `node`.
//!
//! # Source layout
//!
//! Each folder is a layer, and uses only the layers listed before it. The folders are private:
//! their public modules are exported here, so `data/entry/` is `cairn_ledger::entry`.
//!
//! | folder | purpose | modules |
//! |---|---|---|
//! | `crypto` | hashes and signatures | [`hash`], [`ed25519`], [`bls`] |
//! | `encoding` | byte and text forms | [`canonical`], [`file`](mod@file), [`base45`], [`visible`], [`duration`] |
//! | `data` | entries, blocks, Merkle trees, the state | [`entry`], [`admission`], `disclosure`, [`inbox`], [`chain`], `edition`, [`header`], [`checkpoint`], [`policy`], [`log`], [`map`], [`tlog`], [`state`], [`keyspace`], `records` |
//! | `runtime` | what a rule runs in | `rule`, `ctx`, `rejection`, [`signers`], [`allowance`], [`idempotency`], `roster_tags` |
//! | `governance` | members, authors, rules versions | [`members`], [`epochs`], [`authors`], [`upgrade`] |
//! | `apps` | the applications | [`lottery`]; health codes: [`code`], [`intake`]; [`evidence`]; [`kv`]; [`spelling`] |
//! | `engine` | computes blocks | [`genesis`], [`kinds`], [`apply`], [`inbox_access`], `own_values` |
//! | `verifier` | checks what others present | [`verify`], [`blocks`], `public_rules`, [`facts`], [`pinned`], [`equivocation`], `rollback`, [`foreign`]; health codes: [`pass`], [`trust`] |
//!
//! Unit tests are beside their modules. `testing` is their ledger in memory, and `tests` checks the
//! golden files in `ledger/vectors`.
//!
//! # The path of an entry
//!
//! 1. [`entry::sign`] signs it, and [`admission`] checks it without the state.
//! 2. After Raft has ordered it, [`apply::apply`] runs the rule that [`kinds`] lists for it, appends
//!    it to the [`log`] and updates the [`map`].
//! 3. Members cosign the header of its block or a later one ([`checkpoint`]).
//! 4. [`apply::prove_entry`] (in `data/records/prove.rs`) proves that the log contains it, and [`verify`]
//!    checks the receipt.
//!
//! A lottery's seed is made in [`lottery::seed`]. [`lottery`] has a map of its own modules.

#![cfg_attr(not(test), warn(clippy::disallowed_methods))]

mod apps;
mod crypto;
mod data;
mod encoding;
mod engine;
mod governance;
mod runtime;
mod verifier;

pub use apps::health_codes::{code, intake};
pub use apps::{evidence, kv, lottery, spelling};
pub use crypto::{bls, ed25519, hash};
pub use data::{
    address, admission, chain, checkpoint, entry, header, inbox, keyspace, log, map, policy, state,
    tlog,
};
#[doc(hidden)]
pub use data::{disclosure, edition};
pub use encoding::{base45, canonical, duration, file, visible};
pub use engine::{apply, genesis, inbox_access, kinds};
#[doc(hidden)]
pub use engine::{index, own_values};
pub use governance::{authors, epochs, members, upgrade};
pub use runtime::{allowance, idempotency, signers};
pub use verifier::health_codes::{pass, trust};
pub use verifier::{blocks, equivocation, facts, foreign, pinned, verify};
#[doc(hidden)]
pub use verifier::{public_rules, rollback};

#[cfg(test)]
mod testing;
#[cfg(test)]
mod tests;
