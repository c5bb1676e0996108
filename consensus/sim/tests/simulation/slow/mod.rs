//! Tests that take several seconds each.

mod membership;
mod registers;
