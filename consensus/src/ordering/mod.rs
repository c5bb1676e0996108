//! The write path: from a submitted entry to a proposal in the Raft log, which fixes its order.
//!
//! - `admission`: what a call hands in, and why an entry is not admitted.
//! - `submit`: passes entries to the leader's queue, directly or by forwarding them.
//! - `forward`: sends entries to the leader, and checks its refusals.
//! - `outbox`: combines the forwarded entries of many calls into one request.
//! - `group`: lets calls that arrive together share work.
//! - `overdue`: passes entries that no block has included yet to the other members, which forward them too.
//! - `recent_reads`: the reads that entries share while they are admitted.
//! - `member_check`: on the leader, refuses changes of members that would stop the ledger.
//! - `sequencer`: on the leader, creates proposals from the queue, and requests checkpoints.
//! - `collect`: how long the sequencer waits for more entries.

pub(crate) mod admission;
mod collect;
mod forward;
pub(crate) mod group;
mod member_check;
pub(crate) mod outbox;
mod overdue;
pub(crate) mod recent_reads;
pub(crate) mod sequencer;
pub(crate) mod submit;
