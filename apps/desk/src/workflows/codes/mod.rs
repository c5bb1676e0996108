//! The work of an authority on health codes.
//!
//! - `tasks`: codes that are issued and orders, with their directories and jobs. `ending` abandons a task.
//! - `renewal_job`: gives the codes of a task a later end.
//! - `watch`: compares codes with the orders in force, whose history is in `seen`.
//! - `latecomers`: the people who get their code after an order.
//! - `appellants`: finds the code for an appeal.
//! - `list_file`: lists that can be chosen again for an order or a renewal.

pub mod appellants;
pub mod ending;
pub mod latecomers;
pub mod list_file;
mod renewal_job;
pub mod seen;
pub mod tasks;
pub mod watch;
