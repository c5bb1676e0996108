//! What the steps of one entry have in common: the entry is signed, checked and submitted, and found
//! again if an interrupted run submitted it.
//!
//! In the wrong stage, nothing is submitted, and the failure names the missing step.

use bytes::Bytes;
use cairn_audit::lottery::state::Proven;
use cairn_client::evidence;
use cairn_client::failure::Failure;
use cairn_client::session::Session;
use cairn_client::sign::new_draft;
use cairn_client::single::{self, PreparedEntry};
use cairn_ledger::entry::Signer;
use cairn_ledger::hash::Hash;
use cairn_proto::v1::{self, EntryKind, LotteryStage, WaitFor};

/// A step that is recorded.
#[derive(Debug)]
pub struct Recorded {
    /// The lottery afterwards.
    pub lottery: Proven,
    /// Where the entry is recorded.
    pub status: v1::EntryStatus,
}

/// A recorded step that refers to a document.
#[derive(Debug)]
pub struct Cited {
    /// The entry, and the lottery afterwards.
    pub recorded: Recorded,
    /// BLAKE3 hash of the document.
    pub document_hash: Hash,
}

/// An entry about a lottery, before it is signed.
pub(super) struct Step<'a> {
    /// The lottery before the step.
    pub lottery: &'a Proven,
    /// The stage in which the rules accept the entry, if it is only one. An entry of an interrupted
    /// run may have ended it.
    pub stage: Option<LotteryStage>,
    pub kind: EntryKind,
    pub body: Bytes,
}

impl Step<'_> {
    /// Signs and submits the entry, and waits until it is certified. One that the rules would reject
    /// is not submitted.
    pub(crate) async fn submit(
        self,
        session: &Session,
        author: &dyn Signer,
        approvers: &[&dyn Signer],
    ) -> Result<v1::EntryStatus, Failure> {
        let entry = self.sign(session, author, approvers).await?;
        single::record(session, &entry).await
    }

    /// Like [`Step::submit`], for an entry that refers to a document, which is recorded first.
    pub(crate) async fn submit_citing(
        self,
        session: &Session,
        author: &dyn Signer,
        document: &Hash,
    ) -> Result<v1::EntryStatus, Failure> {
        let entry = self.sign(session, author, &[]).await?;
        if !entry.known {
            evidence::before_hash(session, &entry.entry, document, author).await?;
        }
        session.submit(&entry.entry, WaitFor::Certified).await
    }

    async fn sign(
        self,
        session: &Session,
        author: &dyn Signer,
        approvers: &[&dyn Signer],
    ) -> Result<PreparedEntry, Failure> {
        let draft = new_draft(&session.chain, self.kind, self.body);
        // An equal freeze from before a correction was undone by it.
        let corrected = self.lottery.state.corrections.last();
        let since = corrected.map_or(0, |corrected| corrected.leaf_index);
        let entry = single::sign(session, draft, author, approvers, since).await?;
        match self.stage {
            Some(stage) if !entry.known => self.lottery.expect_stage(stage)?,
            _ => {}
        }
        Ok(entry)
    }
}
