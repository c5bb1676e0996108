//! What auditors find out. Nodes are not trusted: results are verified here, and complete lists are
//! proven to be complete.

pub mod acts;
mod bodies;
pub mod history;
pub mod orders;
pub mod replay;
pub mod spikes;

pub use bodies::Bodies;
