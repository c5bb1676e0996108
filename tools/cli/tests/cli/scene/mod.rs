//! Ledgers with the entries that tests need.

pub mod city;
pub mod live;
pub mod lottery;
