//! Gates, proofs and the monitor.
