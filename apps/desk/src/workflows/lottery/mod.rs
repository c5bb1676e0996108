//! The work of an office in a lottery.
//!
//! Each lottery has a directory for its files. A job reads only these files, so the desk can resume the job after a
//! restart.
//!
//! - `jobs`: the steps that run in the background.
//! - `list_steps`, `lock`: choosing and discarding a list; no lock while a list is pending.
//! - `tags`: the files that the registrar and the notary exchange.
//! - `proposals`: what comes before a draft of choices or a void.
//! - `outputs`: lists, secret receipts and reports for people. `holder_keys` deletes the keys in them.
//! - `scans`: a counter's own redemptions, until the goods are handed over. `hand_overs` has the redemptions from
//!   then on.
//! - `digits`, `beacon`, `roles`: digits before they are recorded, the office's source of the round, and its keys.
//! - `migration`: the lists that earlier releases have stored.

pub mod beacon;
pub mod digits;
pub mod hand_overs;
pub mod holder_keys;
pub mod jobs;
pub mod list_steps;
pub mod lock;
pub mod migration;
pub mod outputs;
pub mod proposals;
pub mod roles;
pub mod scans;
pub mod tags;
