//! Tests that take several seconds each.

mod histories;
mod membership;
mod registers;
