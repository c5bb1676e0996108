//! Serves the public listener on several threads (the setting `read_threads`).
//!
//! Each thread has a socket of its own on the same port (`SO_REUSEPORT`), and the kernel spreads new
//! connections over the sockets. A connection stays on its thread, with its TLS handshake and its
//! short reads, so no call changes threads. The threads share all limits.

use std::io;
use std::net::TcpListener;
use std::num::NonZeroUsize;
use std::sync::Arc;

use socket2::{Domain, Socket, Type};
use tokio::runtime::Builder;
use tokio::sync::oneshot;
use tokio_util::sync::CancellationToken;

use super::limits::pools::SchedulingDelay;
use super::listener::{self, Acceptor, Caller, Listener};

/// The listen backlog of a socket. During a surge, clients wait here for up to a third of a second;
/// further ones try again after a second.
pub const BACKLOG: i32 = 1_024;

/// The sockets of one port, one for each thread.
#[derive(Debug)]
pub struct ReadSockets {
    first: TcpListener,
    others: Vec<TcpListener>,
}

impl ReadSockets {
    /// Replaces `bound` with a socket for each thread. Binding `bound` first proves that the port
    /// was free: with `SO_REUSEPORT` alone, two nodes would share it without an error.
    pub fn replace(bound: TcpListener, threads: NonZeroUsize) -> io::Result<ReadSockets> {
        if threads == NonZeroUsize::MIN {
            return Ok(ReadSockets {
                first: bound,
                others: Vec::new(),
            });
        }
        let address = bound.local_addr()?;
        drop(bound);
        let open = || {
            let socket = Socket::new(Domain::for_address(address), Type::STREAM, None)?;
            socket.set_reuse_address(true)?;
            socket.set_reuse_port(true)?;
            socket.set_nonblocking(true)?;
            socket.bind(&address.into())?;
            socket.listen(BACKLOG)?;
            io::Result::Ok(TcpListener::from(socket))
        };
        Ok(ReadSockets {
            first: open()?,
            others: (1..threads.get())
                .map(|_| open())
                .collect::<Result<_, _>>()?,
        })
    }

    /// The address that all sockets have.
    pub fn local_addr(&self) -> io::Result<std::net::SocketAddr> {
        self.first.local_addr()
    }

    /// An acceptor for the calling thread, which must have a runtime.
    pub fn into_acceptor(self) -> io::Result<impl Acceptor> {
        Ok(SharedPort {
            first: tokio::net::TcpListener::from_std(self.first)?,
            others: self.others,
        })
    }
}

struct SharedPort {
    first: tokio::net::TcpListener,
    others: Vec<TcpListener>,
}

impl Acceptor for SharedPort {
    type Stream = tokio::net::TcpStream;

    fn next_connection(&self) -> impl Future<Output = io::Result<(Self::Stream, Caller)>> + Send {
        self.first.next_connection()
    }

    fn take_other_sockets(&mut self) -> Vec<TcpListener> {
        std::mem::take(&mut self.others)
    }
}

/// Serves `acceptor` on this thread, and each of its other sockets on a new one, until `stop` and
/// the end of their calls. If this future is dropped, the threads end at once.
pub(super) async fn serve(
    mut acceptor: impl Acceptor,
    listener: Arc<Listener>,
    delay: SchedulingDelay,
    stop: CancellationToken,
) -> io::Result<()> {
    let others = acceptor.take_other_sockets();
    listener.slots.scale_to(others.len() + 1);
    let start = |socket| start_thread(socket, listener.clone(), delay.clone(), stop.clone());
    let threads: Vec<_> = others.into_iter().map(start).collect::<Result<_, _>>()?;
    // Spawned as a task, because the runtime schedules tasks fairly, but polls its main future more often.
    tokio::spawn(listener::serve(acceptor, listener, stop)).await?;
    for ended in threads {
        ended.await.map_err(io::Error::other)?;
    }
    Ok(())
}

/// Returns a channel that tells when the thread has ended. Dropping it ends the thread.
fn start_thread(
    socket: TcpListener,
    listener: Arc<Listener>,
    delay: SchedulingDelay,
    stop: CancellationToken,
) -> io::Result<oneshot::Receiver<()>> {
    let runtime = Builder::new_current_thread().enable_all().build()?;
    let socket = {
        let _context = runtime.enter();
        tokio::net::TcpListener::from_std(socket)?
    };
    let (mut ends, ended) = oneshot::channel();
    let thread = std::thread::Builder::new().name("grpc".to_owned());
    thread.spawn(move || {
        runtime.spawn(delay.measure());
        let served = runtime.spawn(listener::serve(socket, listener, stop));
        let finished = runtime.block_on(async {
            tokio::select! {
                served = served => served.is_ok(),
                () = ends.closed() => false,
            }
        });
        // The runtime is dropped first, because its tasks keep the databases open.
        drop(runtime);
        if finished {
            let _ = ends.send(());
        }
    })?;
    Ok(ended)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use std::collections::HashSet;

    use axum::routing::get;
    use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
    use tonic::service::Routes;

    use super::*;
    use crate::api::Callers;
    use crate::api::dispatch::Dispatcher;

    fn sockets(threads: usize) -> ReadSockets {
        let bound = TcpListener::bind("127.0.0.1:0").unwrap();
        bound.set_nonblocking(true).unwrap();
        ReadSockets::replace(bound, NonZeroUsize::new(threads).unwrap()).unwrap()
    }

    #[test]
    fn a_second_node_cannot_take_the_shared_port() {
        let sockets = sockets(3);
        let second = TcpListener::bind(sockets.local_addr().unwrap());
        assert_eq!(second.unwrap_err().kind(), io::ErrorKind::AddrInUse);
    }

    #[tokio::test]
    async fn every_thread_answers_and_all_end_with_the_node() {
        let thread = get(async || format!("{:?}", std::thread::current().id()));
        let pages = axum::Router::new().route("/thread", thread);
        let dispatcher = Dispatcher::new(Callers::Public, Routes::default(), pages, Arc::default());
        let listener = Arc::new(Listener {
            slots: Arc::default(),
            tls: None,
            clients: None,
            public: None,
            dispatcher: Arc::new(dispatcher),
        });
        let (sockets, stop) = (sockets(3), CancellationToken::new());
        let address = sockets.local_addr().unwrap();
        let acceptor = sockets.into_acceptor().unwrap();
        let served = serve(
            acceptor,
            listener.clone(),
            SchedulingDelay::default(),
            stop.clone(),
        );
        let served = tokio::spawn(served);

        // The kernel picks a socket by the client's port: 100 connections miss one of three
        // sockets with a probability below 10^-17.
        let mut threads = HashSet::new();
        for _ in 0..100 {
            let mut client = tokio::net::TcpStream::connect(address).await.unwrap();
            let request = b"GET /thread HTTP/1.0\r\n\r\n";
            client.write_all(request).await.unwrap();
            let mut answer = String::new();
            client.read_to_string(&mut answer).await.unwrap();
            threads.insert(answer.split_once("\r\n\r\n").unwrap().1.to_owned());
        }
        assert_eq!(threads.len(), 3, "{threads:?}");

        stop.cancel();
        served.await.unwrap().unwrap();
        assert_eq!(Arc::strong_count(&listener), 1);
    }
}
