//! Reads metrics in Prometheus's text format.

use std::net::SocketAddr;

use anyhow::Context as _;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;

/// The work of the state's database, which does not depend on the machine's speed.
pub const ROCKSDB: [&str; 3] = [
    "cairn_state_reads_total",
    "cairn_state_flushed_bytes_total",
    "cairn_state_compacted_bytes_total",
];

/// The values of these metrics, which must be whole numbers, from one scrape of `at`.
pub async fn read<const N: usize>(at: SocketAddr, names: [&str; N]) -> anyhow::Result<[u64; N]> {
    let mut connection = TcpStream::connect(at).await?;
    let request = b"GET /metrics HTTP/1.0\r\n\r\n";
    connection.write_all(request).await?;
    let mut answer = String::new();
    connection.read_to_string(&mut answer).await?;
    let mut values = [0; N];
    for (value, name) in values.iter_mut().zip(names) {
        let mut pairs = answer.lines().filter_map(|line| line.split_once(' '));
        let found = pairs.find(|(metric, _)| *metric == name);
        let (_, text) = found.with_context(|| format!("{at} has no metric {name}"))?;
        *value = text.parse()?;
    }
    Ok(values)
}
