//! What a rule runs in, and what all rules share. The rules are in `governance` and `apps`.
//!
//! - `rule`: the signature of a rule, and its row in the table of kinds.
//! - `ctx`: what a rule can read and write, and the caches.
//! - `rejection`: how a rule rejects an entry.
//! - `signers`: which author a key belongs to.
//! - `allowance`: the hourly quotas of authors.
//! - `author_log`: the list of each author's entries.
//! - `idempotency`: keys under which an entry is recorded at most once.
//! - `roster_tags`: finds duplicates in rosters. Only lotteries use it, but `ctx` holds its cache.

pub mod allowance;
pub mod author_log;
pub(crate) mod ctx;
pub mod idempotency;
pub(crate) mod rejection;
pub(crate) mod roster_tags;
pub(crate) mod rule;
pub mod signers;
