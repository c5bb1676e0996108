//! Linearizable reads, which see every write that was certified before the read began.
//!
//! The node does the work: unless a request is `local`, the node confirms with the other members that its state is the
//! newest. A session passes its choice in each request, and never changes the choice after a failure.

use std::sync::atomic::Ordering;

use cairn_ledger::data::checkpoint::CertifiedCheckpoint;
use cairn_ledger::edition::LINEARIZABLE_READS;
use tonic::{Code, Status};
use tonic_types::{ErrorDetails, StatusExt as _};

use crate::session::Session;

/// The reason with which a node reports that it could not confirm its state.
pub(super) const READ_NOT_CONFIRMED: &str = "READ_NOT_CONFIRMED";

impl Session {
    /// Returns the same session with local reads, which work without a quorum, but can miss recent writes.
    #[must_use]
    pub fn local(&self) -> Session {
        Session {
            is_local: true,
            ..self.clone()
        }
    }

    /// Returns the same session with linearizable reads, whatever the settings say.
    #[must_use]
    pub fn linearizable(&self) -> Session {
        Session {
            is_local: false,
            ..self.clone()
        }
    }

    /// Whether this session reads locally.
    pub fn is_local(&self) -> bool {
        self.is_local
    }

    /// Accepts the verified checkpoint of a response that has to be linearizable, unless this session reads locally.
    ///
    /// All later reads of the session cover that checkpoint, so a job with many reads needs only one linearizable read.
    pub(crate) fn accept_linearizable(
        &self,
        checkpoint: &CertifiedCheckpoint,
    ) -> Result<(), Status> {
        if self.is_local {
            return Ok(());
        }
        self.record_checkpoint(checkpoint);
        let header = checkpoint.header();
        if LINEARIZABLE_READS.is_in(header.rules_version) {
            self.cover_from_now_on(header.tree_size);
        } else if LINEARIZABLE_READS.is_in(self.edition.load(Ordering::Relaxed)) {
            // Such a node has ignored the request's choice, because it has missed the change of the edition.
            let message = format!(
                "the node is still at edition {}, so its response may lack recent writes",
                header.rules_version
            );
            let details = ErrorDetails::with_error_info(READ_NOT_CONFIRMED, "cairn", []);
            return Err(Status::with_error_details(
                Code::Unavailable,
                message,
                details,
            ));
        }
        Ok(())
    }
}
