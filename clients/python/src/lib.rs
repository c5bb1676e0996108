//! The native part of the Python client library `cairn-ledger`.
//!
//! It forwards calls to `cairn-client`, `cairn-admin`, `cairn-audit` and `cairn-json`. Results are JSON text or bytes;
//! the public types are in `clients/python/python/cairn`.
//!
//! - What Python calls: `ledger` (a session with nodes), `kv` (registers), `listing`, `inbox`, `follow` (readers of
//!   the log and of a register), `offline` (offline functions), `passes`, `key`, `closer` (ends a read that waits).
//! - Below them: `runtime` runs asynchronous calls, and turns failures into exceptions.

#![cfg_attr(not(test), warn(clippy::disallowed_methods))]

mod closer;
mod follow;
mod inbox;
mod key;
mod kv;
mod ledger;
mod listing;
mod offline;
mod passes;
mod runtime;

use pyo3::prelude::*;

/// The module `cairn._cairn`.
#[pymodule]
mod _cairn {
    #[pymodule_export]
    use crate::closer::Closer;
    #[pymodule_export]
    use crate::follow::{PageReader, Watch};
    #[pymodule_export]
    use crate::key::Key;
    #[pymodule_export]
    use crate::ledger::Session;
    #[pymodule_export]
    use crate::listing::{Listing, Pages};
    #[pymodule_export]
    use crate::offline::{
        approve, hash_bytes, hash_file, hash_name, read_entry, save_draft, save_proof, show_entry,
        verify,
    };
    #[pymodule_export]
    use crate::passes::{Gate, make_pass};
    #[pymodule_export]
    use crate::runtime::Interrupter;
}
