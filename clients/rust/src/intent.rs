//! Stops a step before an irreversible effect that the caller has not asked for.
//!
//! A step that would publish, erase, ease a restriction or undo someone's change does not warn. It fails before
//! anything is signed, unless the caller has stated that intent.

use crate::cause::Cause;
use crate::failure::Failure;

/// An effect that a step has only if the caller asks for it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Intent {
    /// The [cause key](Failure::cause_key) of the refusal, such as `SECOND_CODES`.
    pub key: &'static str,
    /// The name of the option that states the intent, such as `second-codes`. The CLI has a flag of this name.
    pub option: &'static str,
}

impl Intent {
    /// The failure for a caller that has not stated this intent. `effect` says what the step would have done.
    pub fn refusal(self, effect: impl Into<String>) -> Failure {
        Failure::Failed(effect.into()).because(Cause::NeedsIntent(self))
    }
}
