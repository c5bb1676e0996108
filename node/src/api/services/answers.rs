//! The type of every stream of answers, so that none ends with `OK` because the node stops.
//!
//! A client could not tell such an end from a complete stream, and would not ask another node.

use std::pin::Pin;
use std::task::{Context, Poll};

use futures::stream::{self, BoxStream};
use futures::{Stream, StreamExt as _};
use tokio_util::sync::CancellationToken;
use tonic::Status;

use crate::api::errors;

/// A response stream that ends normally only when it is complete.
pub struct Answers<T>(BoxStream<'static, Result<T, Status>>);

impl<T: Send + 'static> Answers<T> {
    /// Wraps `answers`, so that `stop` ends the stream with `NODE_STOPPING`.
    pub fn until(
        stop: &CancellationToken,
        answers: impl Stream<Item = Result<T, Status>> + Send + 'static,
    ) -> Answers<T> {
        let stopped = Box::pin(stop.clone().cancelled_owned());
        let answers = stream::unfold(Some((answers.boxed(), stopped)), |state| async move {
            let (mut answers, mut stopped) = state?;
            tokio::select! {
                biased;
                () = &mut stopped => Some((Err(errors::stopping()), None)),
                answer = answers.next() => Some((answer?, Some((answers, stopped)))),
            }
        });
        Answers(answers.boxed())
    }
}

impl<T> Stream for Answers<T> {
    type Item = Result<T, Status>;

    fn poll_next(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<Self::Item>> {
        self.0.poll_next_unpin(cx)
    }
}
