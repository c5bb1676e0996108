//! Waits for a node's index of public names, which the node builds only on request.

use std::net::SocketAddr;
use std::time::{Duration, Instant};

use bytes::Bytes;
use cairn_proto::v1;
use cairn_proto::v1::index_service_client::IndexServiceClient;
use tonic::Code;

/// Enough for tens of millions of names.
const TIMEOUT: Duration = Duration::from_secs(1_200);
const PAUSE: Duration = Duration::from_millis(100);

/// Asks for the author's names until the node lists them. Returns how long that took.
pub async fn wait_until_indexed(node: SocketAddr, author: Bytes) -> anyhow::Result<Duration> {
    let mut client = IndexServiceClient::connect(format!("http://{node}")).await?;
    let request = v1::ListPublicNamesRequest {
        author,
        ..Default::default()
    };
    let began = Instant::now();
    loop {
        match client.list_public_names(request.clone()).await {
            Ok(_) => return Ok(began.elapsed()),
            Err(status) if status.code() == Code::Unavailable && began.elapsed() < TIMEOUT => {
                tokio::time::sleep(PAUSE).await;
            }
            Err(status) => return Err(status.into()),
        }
    }
}
