//! Tests that no data are lost. They get no second attempt, which could hide a loss.

mod damaged_log;
mod old_copies;
mod power_loss;
mod put_back;
mod recovery;
mod self_repair;
