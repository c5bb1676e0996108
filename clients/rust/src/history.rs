//! Whether certified checkpoints belong to one history.
//!
//! The log of a later checkpoint has to extend the log of an earlier one. Two certified headers that
//! exclude each other are a fork: it requires that members of at least two institutions cosigned
//! both, unless the policy only detects forks.

use cairn_ledger::data::checkpoint::{CertifiedCheckpoint, header_hash};
use cairn_ledger::data::log::{self, TreeId};
use cairn_ledger::hash::Hash;
use cairn_proto::v1;

use crate::failure::Failure;
use crate::session::{Session, ledger_client};

/// How a later checkpoint relates to an earlier one.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Relation {
    /// Its log is proven to extend the log of the earlier one.
    Extends,
    /// No history contains both.
    Contradicts,
}

/// Proves that the log of `new` extends the log of `old`. The node of `session` must have `new`.
pub async fn relation(
    session: &Session,
    old: &CertifiedCheckpoint,
    new: &CertifiedCheckpoint,
) -> Result<Relation, Failure> {
    if exclude_each_other(old, new) {
        return Ok(Relation::Contradicts);
    }
    let (old_size, new_size) = (old.header().tree_size, new.header().tree_size);
    if old_size == 0 || old_size == new_size {
        return Ok(Relation::Extends);
    }
    let (old, new) = ((old_size, old.log_root()), (new_size, new.log_root()));
    prove_extension(session, old, new).await?;
    Ok(Relation::Extends)
}

/// Proves that one log extends another. Each is given by its size and its root.
pub async fn prove_extension(
    session: &Session,
    old: (u64, &Hash),
    new: (u64, &Hash),
) -> Result<(), Failure> {
    let work = || prove_extension_once(session, old, new);
    session.with_each_node(work).await
}

async fn prove_extension_once(
    session: &Session,
    (old_size, old_root): (u64, &Hash),
    (new_size, new_root): (u64, &Hash),
) -> Result<(), Failure> {
    let request = v1::GetConsistencyProofRequest { old_size, new_size };
    let answer = session.retry("asking for a consistency proof", async |channel| {
        ledger_client(channel).get_consistency_proof(request).await
    });
    let proof = answer.await?.into_inner().proof.unwrap_or_default();
    let verified = log::read_path(&proof.path).and_then(|path| {
        let with = TreeId::LEDGER.hash();
        with.verify_consistency(old_size, old_root, new_size, new_root, &path)
    });
    verified.map_err(|error| {
        let node = session.node();
        Failure::invalid_proof(format!(
            "{node} did not prove that its log of {new_size} entries extends the certified log of \
             {old_size}: {error}"
        ))
    })
}

/// Whether two checkpoints visibly exclude each other, without a consistency proof. `old` must not be
/// higher than `new`.
pub fn exclude_each_other(old: &CertifiedCheckpoint, new: &CertifiedCheckpoint) -> bool {
    let same_block = old.header_hash() == new.header_hash();
    contradict(old.header(), new.header(), same_block)
}

fn contradict(old: &v1::Header, new: &v1::Header, same_block: bool) -> bool {
    let (old_size, new_size) = (old.tree_size, new.tree_size);
    (old.height == new.height && !same_block)
        || new_size < old_size
        || (old_size == new_size && old.log_root != new.log_root)
}

/// The checkpoint that the node certified instead of the given block. None if it has the same
/// block.
pub async fn contradicting(
    session: &Session,
    certified: &CertifiedCheckpoint,
) -> Result<Option<CertifiedCheckpoint>, Failure> {
    let work = || contradicting_once(session, certified);
    session.with_each_node(work).await
}

async fn contradicting_once(
    session: &Session,
    certified: &CertifiedCheckpoint,
) -> Result<Option<CertifiedCheckpoint>, Failure> {
    let height = certified.header().height;
    let answer = session.retry("asking for a block", async |channel| {
        let request = v1::GetBlockRequest { height };
        ledger_client(channel).get_block(request).await
    });
    let answer = answer.await?.into_inner();
    if let Some(checkpoint) = &answer.checkpoint {
        let theirs = session.certify(checkpoint).await?;
        if theirs.header().height == height && theirs.header_hash() != certified.header_hash() {
            return Ok(Some(theirs));
        }
    }
    let block = answer.block.unwrap_or_default();
    if header_hash(&block.header) == certified.header_hash() {
        return Ok(None);
    }
    let node = session.node();
    Err(Failure::invalid_proof(format!(
        "{node} has another block at height {height} than the certified one, but no certificate \
         for it"
    )))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn header(height: u64, tree_size: u64, root: u8) -> v1::Header {
        v1::Header {
            height,
            tree_size,
            log_root: vec![root; 32].into(),
            ..Default::default()
        }
    }

    #[test]
    fn two_certified_headers_that_no_chain_has_are_a_fork() {
        for (old, new, same, fork) in [
            (header(3, 10, 1), header(3, 10, 1), true, false),
            (header(3, 10, 1), header(3, 10, 1), false, true),
            (header(3, 10, 1), header(4, 12, 2), false, false),
            (header(3, 10, 1), header(4, 10, 1), false, false),
            (header(3, 10, 1), header(4, 10, 2), false, true),
            // A log never gets shorter.
            (header(3, 10, 1), header(4, 9, 2), false, true),
        ] {
            assert_eq!(contradict(&old, &new, same), fork, "{old:?} {new:?}");
        }
    }
}
