//! The log in the formats of C2SP, for other transparency-log tools.
//!
//! Data are returned only if they lead to a checkpoint that enough members signed.

mod mirror;

use cairn_client::failure::Failure;
use cairn_client::history::prove_extension;
use cairn_client::session::{EntryKey, Session, ledger_client};
use cairn_ledger::hash::Hash;
use cairn_ledger::log::{self, TreeId};
use cairn_ledger::policy;
use cairn_ledger::tlog::{self, TreeHead};
use cairn_proto::v1;

pub use mirror::{Mirrored, mirror};

/// The members' keys and the required number of signatures, as a C2SP tlog-policy.
pub async fn policy(session: &Session) -> Result<String, Failure> {
    let newest = session.checkpoint().await?;
    let members = session.members_of(newest.header().epoch);
    Ok(tlog::policy(
        &session.chain.id,
        &members.unwrap_or_default(),
    ))
}

/// Fetches and verifies the newest published checkpoint: enough members signed it, and its log is
/// that of a certified header, or a prefix of it.
async fn published(session: &Session) -> Result<(TreeHead, String), Failure> {
    let note = session.page("/checkpoint").await?;
    let invalid = |what: &str| {
        let node = session.node();
        Failure::InvalidProof(format!("{node} published a checkpoint that {what}"))
    };
    let note = String::from_utf8(note.to_vec()).map_err(|_| invalid("is not text"))?;
    let read = tlog::read_note(&session.chain.id, &note);
    let (head, lines) = read.ok_or_else(|| invalid("is not of this ledger's log"))?;
    let newest = session.checkpoint().await?;
    // The members may have changed since the checkpoint was signed.
    let signed = (0..=newest.header().epoch).rev().any(|epoch| {
        let members = session.members_of(epoch).unwrap_or_default();
        let signers = tlog::signers(&head, &lines, &members);
        signers.is_some_and(|signers| policy::satisfies(&members, &signers))
    });
    if !signed {
        let message = invalid("too few members signed, or that has an invalid signature");
        return Err(Failure::QuorumNotMet(message.to_string()));
    }
    // Members that were removed since may still have signed. The certificate is from the current
    // members.
    let published = (head.size, &head.root);
    let certified = (newest.header().tree_size, newest.log_root());
    let (old, new) = if published.0 < certified.0 {
        (published, certified)
    } else {
        (certified, published)
    };
    prove_extension(session, old, new).await?;
    Ok((head, note))
}

/// A proof that an entry is in the log, as a C2SP tlog-proof.
pub async fn proof(session: &Session, entry: EntryKey) -> Result<String, Failure> {
    // The receipt also proves that the entry exists, and gives its leaf index.
    let (receipt, entry) = session.receipt(entry).await?;
    let (head, note) = published(session).await?;
    if entry.leaf_index >= head.size {
        return Err(Failure::NotFound(format!(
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
    let answer = session.retry("asking for an inclusion proof", async |channel| {
        ledger_client(channel)
            .get_inclusion_proof(request.clone())
            .await
    });
    let proof = answer.await?.into_inner().proof.unwrap_or_default();
    let inclusion = receipt.inclusion.unwrap_or_default();
    let parent = Hash::from_slice(&inclusion.parent_hash).unwrap_or_default();
    let leaf = cairn_ledger::entry::leaf_hash(&parent, &receipt.envelope, &receipt.signatures);
    let (index, with) = (entry.leaf_index, TreeId::LEDGER.hash());
    let path = log::read_path(&proof.path);
    let path = path.and_then(|path| {
        with.verify_inclusion(&leaf, index, head.size, &path, &head.root)?;
        Ok(path)
    });
    let path =
        path.map_err(|error| Failure::InvalidProof(error.to_string()).during(session.node()))?;
    Ok(tlog::proof(index, &path, &note))
}
