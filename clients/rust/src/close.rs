//! Ends a session, a watch or a stream from another thread or task.

use std::sync::Arc;

use tokio::sync::watch;

use crate::cause_key::SESSION_CLOSED;
use crate::failure::Failure;

/// A handle that closes a session, a watch or a stream. Clones close the same object.
#[derive(Debug, Clone, Default)]
pub struct Closer(Arc<watch::Sender<bool>>);

impl Closer {
    /// Ends the calls in progress. Those calls and all later calls fail with the cause key `SESSION_CLOSED`.
    ///
    /// This method does not block, and needs no runtime.
    pub fn close(&self) {
        self.0.send_replace(true);
    }

    /// Whether [`Closer::close`] has been called.
    pub fn is_closed(&self) -> bool {
        *self.0.borrow()
    }

    /// Runs `work` until it finishes or this handle is closed.
    ///
    /// A close drops `work`, so do not pass a write: its caller would not learn that the outcome is unknown.
    pub async fn run<T>(
        &self,
        work: impl Future<Output = Result<T, Failure>>,
    ) -> Result<T, Failure> {
        tokio::select! {
            biased;
            () = self.closed() => Err(failure()),
            result = work => result,
        }
    }

    /// Waits for the close.
    pub(crate) async fn closed(&self) {
        // Waiting fails only without a sender, and `self` is one.
        let _ = self.0.subscribe().wait_for(|is_closed| *is_closed).await;
    }
}

/// The failure of a call after a close.
pub(crate) fn failure() -> Failure {
    Failure::failed("the session or the watch was closed")
        .with_key(SESSION_CLOSED)
        .in_chinese("连接已经关闭。请重新打开本页。")
}
