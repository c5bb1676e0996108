//! The checkpoint that nodes publish as a signed note.

use cairn_client::failure::Failure;
use cairn_client::history::prove_extension;
use cairn_client::session::Session;
use cairn_ledger::data::policy;
use cairn_ledger::data::tlog::{self, TreeHead};

/// Fetches and verifies the newest published checkpoint: enough members signed it, and its log is
/// that of a certified header, or a prefix of it.
pub(super) async fn published(session: &Session) -> Result<(TreeHead, String), Failure> {
    let note = session.page("/checkpoint").await?;
    let invalid = |what: &str| {
        let node = session.node();
        Failure::invalid_proof(format!("{node} published a checkpoint that {what}"))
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
        return Err(Failure::quorum_not_met(message.to_string()));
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
