//! Transactions on real nodes.
//!
//! - `reads`: what the API returns, and to whom. `erasure`: where erased values must not be.

mod erasure;
mod reads;

use bytes::Bytes;
use cairn_ledger::apps::kv::{self, Put, Writer};
use cairn_ledger::entry::{self, Draft};
use cairn_ledger::hash::Hash;
use cairn_ledger::verify::{self, VerifiedName};
use cairn_proto::v1;
use cairn_proto::v1::kv_service_client::KvServiceClient;
use ed25519_dalek::SigningKey;
use tonic::Status;
use tonic::transport::Channel;

use crate::fixture::{Cluster, now_ms};

fn id_of(author: &SigningKey) -> Bytes {
    Bytes::copy_from_slice(author.verifying_key().as_bytes())
}

/// The first version of a name.
fn restricted(name: &str, value: &str) -> Put {
    Put {
        name: name.to_owned(),
        value: value.to_owned().into(),
        is_public: false,
        if_version: Some(0),
    }
}

fn public(name: &str, value: &str) -> Put {
    Put {
        is_public: true,
        ..restricted(name, value)
    }
}

/// The first of the signers is the author, and any other approves.
fn sign(cluster: &Cluster, mut draft: Draft, signers: &[SigningKey]) -> v1::SignedEntry {
    draft.not_after_ms = now_ms() + 600_000;
    let approvers = Vec::from_iter(&signers[1..]);
    entry::compose(&cluster.chain().id, draft, &signers[0], &approvers)
}

fn transaction(cluster: &Cluster, puts: &[Put], signers: &[SigningKey]) -> v1::SignedEntry {
    let author = Hash(signers[0].verifying_key().to_bytes());
    let writer = Writer::new(cluster.chain().id, author, &signers[0]);
    let prepare = |put: &Put| writer.prepare(put, put.if_version.unwrap() + 1).unwrap();
    let draft = kv::transaction(puts.iter().map(prepare).collect());
    sign(cluster, draft, signers)
}

/// The position of the write of this name.
fn position_of(entry: &v1::SignedEntry, name: &str) -> u16 {
    let has_name = |value: &Bytes| {
        let value: v1::NamedValue = prost::Message::decode(value.clone()).unwrap();
        value.name == name
    };
    let position = entry.values.iter().position(has_name).unwrap();
    position.try_into().unwrap()
}

/// The verified latest version of a name.
async fn get_value(
    cluster: &Cluster,
    channel: Channel,
    request: v1::GetValueRequest,
) -> Result<VerifiedName, Status> {
    let response = KvServiceClient::new(channel).get_value(request).await?;
    Ok(verify::kv(cluster.chain(), &response.into_inner().proof.unwrap()).unwrap())
}

fn value_request(author: &SigningKey, name: &str) -> v1::GetValueRequest {
    v1::GetValueRequest {
        author: id_of(author),
        name: name.to_owned(),
        min_tree_size: 0,
        local: false,
    }
}
