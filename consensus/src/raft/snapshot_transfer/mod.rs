//! Transfers a snapshot from the leader to a member that is far behind: `send` and `receive`, and
//! here the messages between them.

pub(crate) mod receive;
pub(crate) mod send;
