//! The program `cairn-node`. All but its allocator is in the library of this crate.

#![cfg_attr(not(test), warn(clippy::disallowed_methods))]

use std::process::ExitCode;

/// Applying a block of 100,000 changes allocates and frees some hundred thousand buffers of about 1
/// kB. With jemalloc this takes 30 % less time than with glibc, and with mimalloc twice as long.
#[global_allocator]
static ALLOCATOR: tikv_jemallocator::Jemalloc = tikv_jemallocator::Jemalloc;

fn main() -> ExitCode {
    cairn_node::main()
}
