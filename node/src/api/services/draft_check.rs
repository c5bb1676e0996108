//! Refuses a client's draft that must not be recorded, although a block would take it.
//!
//! `cairn_ledger::engine::outdated` decides. Entries that other members forward are not checked here.

use std::sync::Arc;

use cairn_consensus::Core;
use cairn_ledger::chain::Chain;
use cairn_ledger::data::admission::Admitted;
use cairn_ledger::data::inbox::CLOCK_TOLERANCE_MS;
use cairn_ledger::data::records;
use cairn_ledger::engine::outdated::{self, DraftSummary, Outdated};
use cairn_ledger::engine::{apply, index};
use cairn_ledger::entry::draft_mark;
use cairn_proto::v1::{EntryState, RejectReason};
use tonic::{Code, Status};

use crate::api::errors::{self, Failure};
use crate::inbox::Inbox;
use crate::index::Index;

/// What a member's node knows about drafts.
#[derive(Clone)]
pub struct DraftCheck {
    pub core: Core,
    pub chain: Arc<Chain>,
    pub inbox: Arc<Inbox>,
    pub index: Arc<Index>,
}

impl DraftCheck {
    /// Fails if the entry is an outdated draft. An entry that was submitted before passes, so that a repetition
    /// learns the outcome.
    pub fn refuse_outdated(&self, entry: &Admitted) -> Result<(), Status> {
        let Some(outdated) = self.find(entry)? else {
            return Ok(());
        };
        self.refuse(entry, outdated.reason(), outdated.to_string())
    }

    /// Fails if a block could reject the entry for its lifetime before noticing that an approval is missing.
    pub fn refuse_unapproved(&self, entry: &Admitted) -> Result<(), Status> {
        let now_ms = self.core.now_ms();
        let left_ms = entry.envelope.not_after_ms.saturating_sub(now_ms);
        let longest_ms = self.chain.limits().max_entry_lifetime_ms;
        // The ledger's time can differ from this node's, and an entry can stay in the queue for a minute.
        let margin_ms = CLOCK_TOLERANCE_MS / 4;
        if (margin_ms..longest_ms.saturating_sub(margin_ms)).contains(&left_ms) {
            return Ok(());
        }
        let state = self.core.applied_state().map_err(errors::state)?;
        if !apply::lacks_approval(&self.chain, &state, entry, now_ms).map_err(errors::state)? {
            return Ok(());
        }
        let (reason, message) = if left_ms == 0 {
            (
                RejectReason::Expired,
                "the draft has expired without all of its approvals",
            )
        } else {
            (RejectReason::ApprovalMissing, "the draft lacks an approval")
        };
        self.refuse(entry, reason.short_name(), message.to_owned())
    }

    fn find(&self, entry: &Admitted) -> Result<Option<Outdated>, Status> {
        let sent = self.inbox.drafts_of(&entry.envelope.author);
        if sent.is_empty() && draft_mark::outdated_by(entry.envelope.kind()).is_empty() {
            return Ok(None);
        }
        let Some(draft) = DraftSummary::of(&entry.signed) else {
            return Ok(None);
        };
        let now_ms = self.core.now_ms();
        // The next block follows the applied state, so a change counts before it is certified.
        let state = self.core.applied_state().map_err(errors::state)?;
        let found = outdated::in_inbox(&self.chain, &state, &draft, &sent, now_ms);
        let found = found.map_err(errors::state)?;
        if found.is_some() || !outdated::needs_index(&draft, now_ms) {
            return Ok(found);
        }
        let view = self.core.view().ok_or_else(errors::no_view)?;
        let found = self.index.search(
            &view,
            view.checkpoint().header().tree_size,
            |certified, _, _| {
                // Read after the index, so that it has every entry that the index has.
                let state = self.core.applied_state()?;
                let tree_size = records::tip(&state)?.map_or(0, |tip| tip.header.tree_size);
                let applied = index::Index {
                    records: certified.records,
                    indexed: certified.indexed,
                    state: &state,
                };
                outdated::on_ledger(&self.chain, &applied, tree_size, &draft)
            },
        );
        found.ok_or_else(cairn_reads::errors::index_not_ready)
    }

    fn refuse(&self, entry: &Admitted, reason: &str, message: String) -> Result<(), Status> {
        let status = self.core.entry_status(&entry.id).map_err(errors::state)?;
        if status.state() != EntryState::Unknown {
            return Ok(());
        }
        let failure = Failure::new(Code::FailedPrecondition, reason, message);
        Err(failure.with("entry_id", entry.id.to_string()).into())
    }
}
