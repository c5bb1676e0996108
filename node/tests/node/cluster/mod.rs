//! The few tests with real nodes that every run of `tools/test` has.

mod catch_up;
