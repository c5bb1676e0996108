//! How a call ends: with an outcome for each value, or stopped before that.

pub use cairn_json::kv::Written;
use cairn_ledger::apps::kv::decide::{Action, Decision, Outcome, Write};
use cairn_ledger::entry::NotSigned;
use cairn_ledger::hash::Hash;
use cairn_ledger::verify::Content;
use cairn_proto::v1::{self, RejectReason};

/// The actual or predicted outcome for one value of a call.
#[derive(Debug, Clone)]
pub struct Row {
    /// The outcome.
    pub decision: Decision,
    /// The value of the latest version that the decision rests on. Only [`Goal::Plan`](crate::Goal::Plan) keeps it.
    pub latest: Option<Content>,
    /// Whether the latest value could not be compared, because it is withheld and an earlier key has signed it.
    pub is_uncompared: bool,
    /// The version that has the value, if it is recorded and known.
    pub written: Option<Written>,
    /// The number of the latest version that the call has seen.
    pub(crate) latest_version: u64,
    /// Whether that version is public.
    pub(crate) is_latest_public: bool,
    /// The version that the value was to get, if another entry has taken that version. Otherwise 0.
    pub(crate) lost_version: u64,
}

impl Row {
    pub(crate) fn new(decision: Decision) -> Row {
        Row {
            decision,
            latest: None,
            is_uncompared: false,
            written: None,
            latest_version: 0,
            is_latest_public: false,
            lost_version: 0,
        }
    }

    /// A row that is not written, and that has no comparison.
    pub(crate) fn skipped() -> Row {
        Row::new(Decision {
            outcome: Outcome::Skipped,
            version: 0,
            is_final: true,
            remark: None,
        })
    }

    /// Whether the value is still to be submitted.
    pub(crate) fn is_due(&self) -> bool {
        self.decision.outcome.is_written() && self.written.is_none()
    }

    /// Whether this call, or an earlier call with its idempotency key, has recorded the value.
    pub(crate) fn is_recorded(&self) -> bool {
        let outcome = self.decision.outcome;
        outcome == Outcome::Repeated || (outcome.is_written() && self.written.is_some())
    }
}

/// The result of a call that has decided every value. [`Report::refusal`] says whether the call has succeeded.
#[derive(Debug)]
pub struct Report {
    /// The id of the author.
    pub author: Hash,
    /// The id of the author's approver.
    pub approver: Option<Hash>,
    /// The outcome of each value, in the caller's order.
    pub rows: Vec<Row>,
    /// Whether a refused row has kept all others from being recorded.
    pub is_stopped: bool,
    /// The signed entries, if the call was to sign drafts.
    pub drafts: Vec<v1::SignedEntry>,
    /// For a plan: about how many bytes of the author's quota the values need.
    pub quota_bytes: u64,
}

/// Why values were not put.
#[derive(Debug, Clone)]
pub struct Refusal {
    /// The outcome of those values.
    pub outcome: Outcome,
    /// The stable name of that outcome, such as `VERSION_CONFLICT`.
    pub reason: &'static str,
    /// What is wrong, and what to do.
    pub message: String,
    /// The names of those values.
    pub names: Vec<String>,
}

impl Report {
    /// The refusal with which the call fails, if a value was refused. `writes` are those of the call.
    pub fn refusal(&self, writes: &[Write]) -> Option<Refusal> {
        let mut refused = Outcome::REFUSED.into_iter();
        refused.find_map(|outcome| self.refusal_with(writes, outcome))
    }

    fn refusal_with(&self, writes: &[Write], outcome: Outcome) -> Option<Refusal> {
        let rows = writes.iter().zip(&self.rows);
        let (names, remarks): (Vec<_>, Vec<_>) = rows
            .filter(|(_, row)| row.decision.outcome == outcome)
            .map(|(write, row)| {
                let remark = row.decision.remark.clone().unwrap_or_default();
                (write.put.name.clone(), remark)
            })
            .unzip();
        let reason = outcome.refusal().filter(|_| !names.is_empty())?;
        let is_one_value = matches!(writes, [only] if only.action == Action::Put);
        let message = if outcome == Outcome::Conflicting && self.is_stopped && !is_one_value {
            Outcome::transaction_failure(&remarks)
        } else {
            outcome.failure(&remarks, writes.len())
        };
        Some(Refusal {
            outcome,
            reason,
            message,
            names,
        })
    }
}

/// A call that ended before it had decided every value.
#[derive(Debug)]
pub struct Stopped {
    /// Why the call ended.
    pub cause: StopCause,
    /// If false, the call has failed: it has recorded nothing, and never will.
    pub is_outcome_unknown: bool,
    /// The entries that may be recorded.
    pub entry_ids: Vec<Hash>,
    /// What to tell the caller before the cause, which may speak of a single entry.
    pub context: Option<&'static str>,
}

/// Why a call has stopped.
#[derive(Debug)]
pub enum StopCause {
    /// A request has failed. The driver reports the first such error.
    Request,
    /// The call cannot continue.
    Error(PutError),
}

/// An error that the call itself has found.
#[derive(Debug)]
pub enum PutError {
    /// The caller's request is invalid.
    Invalid(String),
    /// The ledger would not accept the values.
    Refused {
        /// The stable name of the cause, such as `SIGNER_UNKNOWN`.
        reason: &'static str,
        /// What is wrong, and what to do.
        message: String,
    },
    /// The key did not sign.
    NotSigned(NotSigned),
    /// The responses do not settle the outcome.
    Undecided(String),
}

impl PutError {
    pub(crate) fn refused((reason, message): (RejectReason, String)) -> PutError {
        PutError::Refused {
            reason: reason.short_name(),
            message,
        }
    }
}

impl From<NotSigned> for PutError {
    fn from(error: NotSigned) -> PutError {
        PutError::NotSigned(error)
    }
}
