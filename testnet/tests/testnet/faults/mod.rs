//! Tests that no data are lost. They get no second attempt, which could hide a loss.

pub mod chaos;
mod demo;
