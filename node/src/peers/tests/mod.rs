//! These tests wait for timeouts on real sockets.

mod slow;
