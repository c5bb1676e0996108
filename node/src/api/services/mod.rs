//! The gRPC services: they turn requests into calls of consensus and reads of the certified state.
//!
//! - `ledger`: entries, receipts and proofs, with `submit` and `draft_check` for writes, `blocks` for streams,
//!   `map_reads`, `consistency` and `equivocations`.
//! - `lottery`, `code`, `kv`: reads of lotteries, health codes and registers; `index`: searches of entries.
//! - `replica`: the map and its changes, for replicas; `audit`: the whole state, for auditors.
//! - `admin`, `replica_admin`: the operator's calls, on a member and on a replica.
//! - `inbox`: drafts and other messages between institutions.
//! - `reader`: the certified view for a read, from which `cairn_reads` builds the response.
//! - `disk_reads`: how a short read waits for the disk without holding up others.
//! - `answers`: how every stream ends when the node stops.

pub mod admin;
mod answers;
pub mod audit;
mod blocks;
pub mod code;
mod consistency;
pub mod disk_reads;
pub mod draft_check;
mod equivocations;
pub mod inbox;
pub mod index;
pub mod kv;
pub mod ledger;
pub mod lottery;
mod map_reads;
mod reader;
pub mod replica;
pub mod replica_admin;
mod submit;
#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests;
