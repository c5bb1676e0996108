//! Ends a waiting read when another thread closes its session or its watch.
//!
//! This is a flag that readers poll, and no lock or channel. A forked process can therefore use a closer that it has
//! inherited, whatever the other threads were doing at the fork.

use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use cairn_client::cause_key::SESSION_CLOSED;
use cairn_client::failure::Failure;
use pyo3::prelude::*;

use crate::runtime::{POLL_INTERVAL, UNLIMITED, seconds, wait};

/// Whether a session or a watch is closed.
#[pyclass(frozen, skip_from_py_object, module = "cairn._cairn")]
#[derive(Clone, Default)]
pub struct Closer {
    flag: Arc<AtomicBool>,
    parent: Option<Box<Closer>>,
}

#[pymethods]
impl Closer {
    #[new]
    fn new() -> Closer {
        Closer::default()
    }

    /// A closer that can be closed alone, and is also closed with this one.
    fn child(&self) -> Closer {
        Closer {
            flag: Arc::default(),
            parent: Some(Box::new(self.clone())),
        }
    }

    fn close(&self) {
        self.flag.store(true, Ordering::SeqCst);
    }

    #[getter]
    fn is_closed(&self) -> bool {
        self.flag.load(Ordering::SeqCst) || self.parent.as_deref().is_some_and(Closer::is_closed)
    }

    /// Pauses for so many seconds, and fails at a close.
    fn sleep(&self, py: Python<'_>, pause: f64) -> PyResult<()> {
        let pause = seconds(py, "the pause", pause)?;
        self.wait(py, UNLIMITED, async {
            tokio::time::sleep(pause).await;
            Ok(())
        })
    }
}

impl Closer {
    /// Like [`wait`], but drops `read` at a close. A write must not be dropped, because its outcome would be lost.
    pub fn wait<T: Send>(
        &self,
        py: Python<'_>,
        limit: Duration,
        read: impl Future<Output = Result<T, Failure>> + Send,
    ) -> PyResult<T> {
        wait(py, limit, async {
            let mut read = pin!(read);
            while !self.is_closed() {
                if let Ok(result) = tokio::time::timeout(POLL_INTERVAL, read.as_mut()).await {
                    return result;
                }
            }
            Err(Failure::failed("the session is closed").with_key(SESSION_CLOSED))
        })
    }
}
