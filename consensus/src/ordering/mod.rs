//! The write path: from a submitted entry to a proposal in the Raft log, which fixes its order.
//!
//! - `submit`: passes entries to the leader's queue, directly or by forwarding them.
//! - `sequencer`: on the leader, makes proposals from the queue, and requests checkpoints.

pub(crate) mod sequencer;
pub(crate) mod submit;
