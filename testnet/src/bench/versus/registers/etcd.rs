//! Writes the register to a new cluster of etcd.

use std::path::Path;
use std::time::Instant;

use anyhow::ensure;
use bytes::Bytes;
use futures::{StreamExt as _, TryStreamExt as _, stream};
use tonic::client::Grpc;
use tonic::codegen::http::uri::PathAndQuery;
use tonic::transport::Endpoint;
use tonic_prost::ProstCodec;

use super::super::etcd::Etcd;
use super::{Figures, WRITES, Workload, measure};

/// Transactions under way. A stream of Cairn has about as many.
const IN_FLIGHT: usize = 32;

/// The fields of etcd's messages that the benchmark uses.
#[derive(Clone, prost::Message)]
struct TxnRequest {
    #[prost(message, repeated, tag = "1")]
    compare: Vec<Compare>,
    #[prost(message, repeated, tag = "2")]
    success: Vec<RequestOp>,
}

/// The defaults of the other fields ask whether the key's version is equal.
#[derive(Clone, prost::Message)]
struct Compare {
    #[prost(string, tag = "3")]
    key: String,
    #[prost(uint64, optional, tag = "4")]
    version: Option<u64>,
}

#[derive(Clone, prost::Message)]
struct RequestOp {
    #[prost(message, optional, tag = "2")]
    request_put: Option<PutRequest>,
}

#[derive(Clone, prost::Message)]
struct PutRequest {
    #[prost(string, tag = "1")]
    key: String,
    #[prost(bytes = "bytes", tag = "2")]
    value: Bytes,
}

#[derive(Clone, prost::Message)]
struct TxnResponse {
    #[prost(bool, tag = "2")]
    succeeded: bool,
}

fn transaction(names: &[String], values: &[Bytes], version: u64) -> TxnRequest {
    let compare = |name: &String| Compare {
        key: name.clone(),
        version: Some(version - 1),
    };
    let put = |(name, value): (&String, &Bytes)| RequestOp {
        request_put: Some(PutRequest {
            key: name.clone(),
            value: value.clone(),
        }),
    };
    TxnRequest {
        compare: names.iter().map(compare).collect(),
        success: names.iter().zip(values).map(put).collect(),
    }
}

pub(super) async fn run(directory: &Path, workload: &Workload) -> anyhow::Result<Figures> {
    let etcd = Etcd::start(directory)?;
    let (_, leader) = etcd.leader(false).await?;
    let channel = Endpoint::from_shared(format!("http://{}", leader.at))?
        .connect()
        .await?;
    let send = async |request: TxnRequest| {
        let mut client = Grpc::new(channel.clone());
        client.ready().await?;
        let path = PathAndQuery::from_static("/etcdserverpb.KV/Txn");
        let response = client
            .unary(tonic::Request::new(request), path, ProstCodec::default())
            .await?;
        let response: TxnResponse = response.into_inner();
        ensure!(response.succeeded, "a transaction had a conflict");
        Ok(())
    };
    let count = workload.names.len();
    let mut figures = Figures::new();
    for (round, version, values) in workload.rounds() {
        let chunks = workload.names.chunks(WRITES).zip(values.chunks(WRITES));
        let requests =
            Vec::from_iter(chunks.map(|(names, values)| transaction(names, values, version)));
        let write = async {
            let began = Instant::now();
            stream::iter(requests)
                .map(&send)
                .buffer_unordered(IN_FLIGHT)
                .try_collect::<()>()
                .await?;
            Ok(count as f64 / began.elapsed().as_secs_f64())
        };
        measure(
            &mut figures,
            &format!("{round} names"),
            &leader.pids,
            count,
            write,
        )
        .await?;
    }
    Ok(figures)
}
