//! Names that [`crate::apply`] had in the release `dda5ebe`.
#![allow(deprecated)]

use cairn_proto::v1::RejectReason;

use super::{DroppedEntry, Rejection, drop_reason, dry_run};
use crate::data::admission::Admitted;
use crate::data::chain::Chain;
use crate::data::state::{StateError, StateRead};

/// The former name of [`DroppedEntry`].
#[deprecated(note = "use `DroppedEntry`")]
pub type LeftOut = DroppedEntry;

/// A [`DryRun`](super::DryRun) that has the missing approvals only as text.
#[deprecated(note = "use `DryRun`")]
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Foreseen {
    /// Why the entry would be rejected, apart from missing approvals.
    pub rejection: Option<Rejection>,
    /// Whose approvals are missing.
    pub awaited: Vec<String>,
}

/// Like [`dry_run`], with the missing approvals as text.
#[deprecated(note = "use `dry_run`")]
pub fn foresee(
    chain: &Chain,
    state: &dyn StateRead,
    entry: &Admitted,
    now_ms: u64,
) -> Result<Foreseen, StateError> {
    let result = dry_run(chain, state, entry, now_ms)?;
    Ok(Foreseen {
        rejection: result.rejection,
        awaited: result.awaited.into_iter().map(|it| it.whose).collect(),
    })
}

/// The former name of [`drop_reason`].
#[deprecated(note = "use `drop_reason`")]
pub fn left_out(
    chain: &Chain,
    state: &dyn StateRead,
    entry: &Admitted,
    now_ms: u64,
) -> Result<Option<RejectReason>, StateError> {
    drop_reason(chain, state, entry, now_ms)
}
