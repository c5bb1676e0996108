//! Tests that take several seconds each, or wait for timeouts on real sockets.

mod failover;
mod outputs;
