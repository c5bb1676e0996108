//! Tests that take several seconds each.

mod secrets;
mod walk;
