//! Evidence that all readers see the same log: its copy for other tools ([`tlog`]), and proofs against
//! members that cosigned two histories ([`equivocations`]).

pub mod equivocations;
pub mod tlog;
