//! Limits the memory and time of answers that clients have not read yet.
//!
//! The bytes of a large answer count from its creation until they are sent, against the share of
//! the client's address and the listener's budget. Clients that do not read are disconnected. Small
//! answers only keep the place of their call, which limits their number. So large answers of one
//! client never block small ones of others.

use std::future::poll_fn;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use bytes::Bytes;
use http_body::{Body as HttpBody, Frame};
use tokio::sync::{OwnedSemaphorePermit, Semaphore, oneshot};
use tonic::Status;
use tonic::body::Body;
use tonic::codegen::http::HeaderMap;

use super::address::ADDRESS_BYTES;
use super::connections::Connection;
use crate::api::errors::overloaded;

/// Budget of a listener for large answers that were not read yet.
const LISTENER_BYTES: usize = 64 << 20;
/// The size up to which an answer is small. A proof with its certificate has two to five kilobytes.
pub const SMALL: usize = 8 << 10;
/// Small answers are sent in parts of this size. HTTP/2 writes shorter parts together with those of
/// other calls; longer ones are written separately, which costs more than the rest of the call.
const CHUNK: usize = 1_000;
/// Large responses that are already complete are sent in parts of this size. HTTP/1.1 copies each part, so
/// a long one would not count any more before the client has read it.
const LARGE_CHUNK: usize = 16 << 10;
/// A large answer has to be read within this time: 4 MiB at 1.1 MBit/s.
const READ_TIMEOUT: Duration = Duration::from_secs(30);

/// The budget of one listener.
#[derive(Debug, Clone)]
pub struct Budget(Arc<Semaphore>);

impl Default for Budget {
    fn default() -> Self {
        Self(Arc::new(Semaphore::new(LISTENER_BYTES)))
    }
}

type Ready = Option<Result<Frame<Bytes>, Status>>;

impl Budget {
    /// Wraps `body` so that it is counted. The part that is ready is encoded now: otherwise a
    /// client that does not read would keep it in memory uncounted. `permit` is held until the end
    /// of the answer.
    pub async fn count(
        &self,
        body: Body,
        connection: Connection,
        permit: Option<OwnedSemaphorePermit>,
    ) -> Body {
        if body.is_end_stream() {
            return body;
        }
        let mut answer = CountedBody {
            body,
            first: None,
            rest: Bytes::new(),
            rejected: false,
            budget: self.clone(),
            connection,
            _permit: permit,
        };
        let first = poll_fn(|cx| Poll::Ready(Pin::new(&mut answer).poll_frame(cx))).await;
        if let Poll::Ready(first) = first {
            answer.first = Some(first);
        }
        Body::new(answer)
    }

    /// Counts a response that is already complete. Unlike [`Budget::count`], this fails before anything
    /// is sent.
    pub fn count_complete(&self, data: Bytes, connection: &Connection) -> Result<Body, Status> {
        let is_small = data.len() <= SMALL;
        let rest = if is_small {
            unsent(data, connection)
        } else {
            self.hold(data, connection)?
        };
        Ok(Body::new(CountedBody {
            body: Body::empty(),
            first: None,
            rest,
            rejected: false,
            budget: self.clone(),
            connection: connection.clone(),
            _permit: None,
        }))
    }

    /// Counts `data` until it is dropped.
    fn hold(&self, data: Bytes, connection: &Connection) -> Result<Bytes, Status> {
        // The charge is capped, so that one response always fits, however large blocks are.
        let bytes = u32::try_from(data.len().min(ADDRESS_BYTES)).unwrap_or(u32::MAX);
        let take = |budget: &Arc<Semaphore>| budget.clone().try_acquire_many_owned(bytes);
        let own = take(&connection.limits().answers);
        let own =
            own.map_err(|_| overloaded("too many of your responses are unread; read them first"))?;
        let listeners = take(&self.0);
        let listeners =
            listeners.map_err(|_| overloaded("this node has too many unread responses"))?;
        let (held, read) = oneshot::channel();
        let connection = connection.clone();
        tokio::spawn(async move {
            if tokio::time::timeout(READ_TIMEOUT, read).await.is_err() {
                connection.end();
            }
        });
        Ok(Bytes::from_owner(Held {
            data,
            _bytes: [own, listeners],
            _unread: held,
        }))
    }
}

/// Bytes that count against the budgets until they are dropped.
struct Held {
    data: Bytes,
    _bytes: [OwnedSemaphorePermit; 2],
    _unread: oneshot::Sender<()>,
}

impl AsRef<[u8]> for Held {
    fn as_ref(&self) -> &[u8] {
        &self.data
    }
}

/// Keeps the call's place until `data` is dropped. HTTP/2 buffers a small answer after its call has ended.
fn unsent(data: Bytes, connection: &Connection) -> Bytes {
    struct Unsent {
        data: Bytes,
        _call: Connection,
    }
    impl AsRef<[u8]> for Unsent {
        fn as_ref(&self) -> &[u8] {
            &self.data
        }
    }
    let _call = connection.clone();
    Bytes::from_owner(Unsent { data, _call })
}

/// An answer's body, counted.
struct CountedBody {
    body: Body,
    /// The part that was ready when the response was created.
    first: Option<Ready>,
    /// The unsent rest of the current message.
    rest: Bytes,
    rejected: bool,
    budget: Budget,
    connection: Connection,
    /// Held until the response ends.
    _permit: Option<OwnedSemaphorePermit>,
}

impl CountedBody {
    fn next_chunk(&mut self) -> Bytes {
        let max = if self.rest.len() > SMALL {
            LARGE_CHUNK
        } else {
            CHUNK
        };
        self.rest.split_to(self.rest.len().min(max))
    }
}

impl HttpBody for CountedBody {
    type Data = Bytes;
    type Error = Status;

    fn poll_frame(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Ready> {
        let answer = &mut *self;
        if let Some(first) = answer.first.take() {
            return Poll::Ready(first);
        }
        if !answer.rest.is_empty() {
            answer.connection.mark_used();
            return Poll::Ready(Some(Ok(Frame::data(answer.next_chunk()))));
        }
        if answer.rejected {
            return Poll::Ready(None);
        }
        let frame = match ready!(Pin::new(&mut answer.body).poll_frame(cx)) {
            Some(Ok(frame)) => frame,
            end => return Poll::Ready(end),
        };
        answer.connection.mark_used();
        let frame = match frame.into_data() {
            Ok(data) if data.len() <= SMALL => {
                answer.rest = unsent(data, &answer.connection);
                Frame::data(answer.next_chunk())
            }
            Ok(data) => match answer.budget.hold(data, &answer.connection) {
                Ok(data) => Frame::data(data),
                Err(status) => {
                    answer.rejected = true;
                    let mut trailers = HeaderMap::new();
                    status.add_header(&mut trailers)?;
                    Frame::trailers(trailers)
                }
            },
            Err(trailers) => trailers,
        };
        Poll::Ready(Some(Ok(frame)))
    }

    fn is_end_stream(&self) -> bool {
        let sent = self.first.is_none() && self.rest.is_empty();
        sent && (self.rejected || self.body.is_end_stream())
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::super::calls::{ConnectionCalls, ListenerCalls, Supply};
    use super::*;

    /// A body that returns all its bytes in one frame.
    struct SingleFrame(Option<Bytes>);

    impl HttpBody for SingleFrame {
        type Data = Bytes;
        type Error = Status;

        fn poll_frame(mut self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<Ready> {
            Poll::Ready(self.0.take().map(|data| Ok(Frame::data(data))))
        }
    }

    fn client() -> Connection {
        Connection::alone()
    }

    async fn answer(
        budget: &Budget,
        connection: &Connection,
        bytes: usize,
    ) -> Result<Bytes, Status> {
        let body = Body::new(SingleFrame(Some(vec![7; bytes].into())));
        let mut body = budget.count(body, connection.clone(), None).await;
        let frame = poll_fn(|cx| Pin::new(&mut body).poll_frame(cx)).await;
        let frame = frame.unwrap()?;
        frame
            .into_data()
            .map_err(|end| Status::from_header_map(end.trailers_ref().unwrap()).unwrap())
    }

    #[tokio::test]
    async fn bytes_count_until_nobody_holds_them() {
        let (budget, connection) = (Budget::default(), client());
        let half = answer(&budget, &connection, ADDRESS_BYTES / 2)
            .await
            .unwrap();
        let other = answer(&budget, &connection, ADDRESS_BYTES / 2)
            .await
            .unwrap();
        let rejected = answer(&budget, &connection, SMALL + 1).await.unwrap_err();
        assert_eq!(rejected.code(), tonic::Code::ResourceExhausted);
        assert!(
            answer(&budget, &connection, SMALL).await.is_ok(),
            "small ones are free"
        );
        assert!(
            answer(&budget, &client(), SMALL + 1).await.is_ok(),
            "others have their own"
        );
        // The bytes stay counted while any part of them is unsent.
        let part = half.slice(..1);
        drop(half);
        assert!(answer(&budget, &connection, SMALL + 1).await.is_err());
        drop(part);
        assert!(answer(&budget, &connection, SMALL + 1).await.is_ok());
        drop(other);
        assert_eq!(
            connection.limits().answers.available_permits(),
            ADDRESS_BYTES
        );
        assert_eq!(budget.0.available_permits(), LISTENER_BYTES);
    }

    #[tokio::test]
    async fn a_small_answer_keeps_the_place_of_its_call_until_it_is_sent() {
        let listener = Arc::new(ListenerCalls::new(Default::default(), Default::default()));
        let calls = ConnectionCalls::new(Arc::new(Supply::of_address()), listener);
        let call = client().with_place(calls.admit().unwrap());
        let _others: Vec<_> = std::iter::from_fn(|| calls.admit().ok()).collect();
        let unsent = answer(&Budget::default(), &call, 100).await.unwrap();
        drop(call);
        assert!(calls.admit().is_err());
        drop(unsent);
        assert!(calls.admit().is_ok());
    }

    #[tokio::test]
    async fn all_addresses_together_have_the_listeners_budget() {
        let budget = Budget::default();
        let mut held = Vec::new();
        while let Ok(bytes) = answer(&budget, &client(), ADDRESS_BYTES).await {
            held.push(bytes);
        }
        assert_eq!(held.len(), LISTENER_BYTES / ADDRESS_BYTES);
    }

    #[tokio::test(start_paused = true)]
    async fn who_does_not_read_is_disconnected_and_who_did_stays() {
        let (budget, reader, other) = (Budget::default(), client(), client());
        drop(answer(&budget, &reader, SMALL + 1).await.unwrap());
        let _unread = answer(&budget, &other, SMALL + 1).await.unwrap();
        other.ended().await;
        let still = tokio::time::timeout(READ_TIMEOUT * 2, reader.ended()).await;
        assert!(still.is_err());
    }
}
