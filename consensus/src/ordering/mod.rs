//! The write path: from a submitted entry to a proposal in the Raft log, which fixes its order.
//!
//! - `submit`: passes entries to the leader's queue, directly or by forwarding them.
//! - `recent_reads`: the reads that entries share while they are admitted.
//! - `member_check`: on the leader, refuses changes of members that would stop the ledger.
//! - `sequencer`: on the leader, makes proposals from the queue, and requests checkpoints.
//! - `collect`: how long the sequencer waits for more entries.

mod collect;
mod member_check;
pub(crate) mod recent_reads;
pub(crate) mod sequencer;
pub(crate) mod submit;
