//! Tests that take several seconds each.

mod walk;
