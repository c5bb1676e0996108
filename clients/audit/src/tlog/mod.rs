//! The log in the formats of C2SP, for other transparency-log tools.
//!
//! Data are returned only if they lead to a checkpoint that enough members signed.

mod checkpoint;
mod mirror;

use cairn_client::failure::Failure;
use cairn_client::ids::EntryKey;
use cairn_client::session::{Session, ledger_client};
use cairn_ledger::data::log::{self, TreeId};
use cairn_ledger::data::tlog;
use cairn_ledger::hash::Hash;
use cairn_proto::v1;

use checkpoint::published;

pub use mirror::{Mirrored, mirror, verify_mirror};

/// The members' keys and the required number of signatures, as a C2SP tlog-policy.
pub async fn policy(session: &Session) -> Result<String, Failure> {
    let newest = session.checkpoint().await?;
    let members = session.members_of(newest.header().epoch);
    Ok(tlog::policy(
        &session.chain.id,
        &members.unwrap_or_default(),
    ))
}

/// A proof that an entry is in the log, as a C2SP tlog-proof.
pub async fn proof(session: &Session, entry: EntryKey) -> Result<String, Failure> {
    session.with_each_node(|| proof_once(session, entry)).await
}

async fn proof_once(session: &Session, entry: EntryKey) -> Result<String, Failure> {
    // The receipt also proves that the entry exists, and gives its leaf index.
    let (receipt, entry) = session.receipt(entry).await?;
    let (head, note) = published(session).await?;
    if entry.leaf_index >= head.size {
        return Err(Failure::not_found(format!(
            "leaf {} is not covered by the published checkpoint yet; try again in a second",
            entry.leaf_index
        )));
    }
    let request = v1::GetInclusionProofRequest {
        key: Some(v1::get_inclusion_proof_request::Key::LeafIndex(
            entry.leaf_index,
        )),
        tree_size: head.size,
    };
    let answer = session.retry("requesting an inclusion proof", async |channel| {
        ledger_client(channel)
            .get_inclusion_proof(request.clone())
            .await
    });
    let proof = answer.await?.into_inner().proof.unwrap_or_default();
    let inclusion = receipt.inclusion.unwrap_or_default();
    let parent = Hash::from_slice(&inclusion.parent_hash).unwrap_or_default();
    let leaf = log::entry_leaf_hash(&parent, &receipt.envelope, &receipt.signatures);
    let (index, with) = (entry.leaf_index, TreeId::LEDGER.hash());
    let path = log::read_path(&proof.path);
    let path = path.and_then(|path| {
        with.verify_inclusion(&leaf, index, head.size, &path, &head.root)?;
        Ok(path)
    });
    let path =
        path.map_err(|error| Failure::invalid_proof(error.to_string()).during(session.node()))?;
    Ok(tlog::proof(index, &path, &note))
}
