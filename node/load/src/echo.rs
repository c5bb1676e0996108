//! An echo server for comparison: a gRPC server that does no work, with answers as large as a
//! node's.

use std::convert::Infallible;
use std::future::{Ready, ready};
use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::pin::Pin;
use std::task::{Context, Poll};

use bytes::Bytes;
use tokio::sync::oneshot;
use tonic::body::Body;
use tonic::codegen::{Service, http};
use tonic::server::{Grpc, NamedService, UnaryService};
use tonic::transport::server::TcpIncoming;
use tonic::transport::{Identity, Server, ServerTlsConfig};
use tonic::{Request, Response, Status};
use tonic_prost::ProstCodec;

/// The server, until this is dropped.
#[derive(Debug)]
pub struct Echo {
    /// Where it listens.
    pub address: SocketAddr,
    _stop: oneshot::Sender<()>,
}

impl Echo {
    /// Starts the server on a new thread, which first calls `on_start`. It answers `CodeStatusService`
    /// with `bytes` bytes, over TLS if certificate and key are given.
    pub fn start(
        bytes: usize,
        identity: Option<Identity>,
        on_start: impl FnOnce() + Send + 'static,
    ) -> io::Result<Echo> {
        let runtime = tokio::runtime::Builder::new_current_thread()
            .enable_all()
            .build()?;
        let incoming = {
            let _guard = runtime.enter();
            TcpIncoming::bind((Ipv4Addr::LOCALHOST, 0).into())?
        };
        let address = incoming.local_addr()?;
        let mut server = Server::builder();
        if let Some(identity) = identity {
            // tonic uses the provider of the process. An earlier echo may have installed it.
            let _ = crate::tls::provider().install_default();
            let tls = ServerTlsConfig::new().identity(identity);
            server = server.tls_config(tls).map_err(io::Error::other)?;
        }
        let (_stop, stopped) = oneshot::channel();
        // A message of a few thousand bytes also has a field tag and a length.
        let answer = Answer(Bytes::from(vec![7; bytes]));
        std::thread::spawn(move || {
            on_start();
            let served = server.add_service(answer).serve_with_incoming_shutdown(
                incoming.with_nodelay(Some(true)),
                async {
                    let _ = stopped.await;
                },
            );
            // Clients notice that the server has ended, and do not need the reason.
            let _ = runtime.block_on(served);
        });
        Ok(Echo { address, _stop })
    }
}

#[derive(Debug, Clone)]
struct Answer(Bytes);

impl NamedService for Answer {
    const NAME: &'static str = "cairn.v1.CodeStatusService";
}

impl Service<http::Request<Body>> for Answer {
    type Response = http::Response<Body>;
    type Error = Infallible;
    type Future = Pin<Box<dyn Future<Output = Result<Self::Response, Infallible>> + Send>>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, request: http::Request<Body>) -> Self::Future {
        let answer = self.clone();
        Box::pin(async move {
            let codec = ProstCodec::<Bytes, ()>::default();
            Ok(Grpc::new(codec).unary(answer, request).await)
        })
    }
}

impl UnaryService<()> for Answer {
    type Response = Bytes;
    type Future = Ready<Result<Response<Bytes>, Status>>;

    fn call(&mut self, _: Request<()>) -> Self::Future {
        ready(Ok(Response::new(self.0.clone())))
    }
}
