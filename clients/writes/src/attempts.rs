//! Decides whether a submission that ends without a proven outcome has failed, or has an unknown outcome.
//!
//! A node refuses an entry by the state at that moment. A copy that an earlier attempt has left with another node can
//! still be recorded, so a refusal means "failed" only if no attempt has left such a copy.

use cairn_proto::status::is_temporary;

/// The temporary errors that a node returns only before it has queued or forwarded the entry.
const NOT_QUEUED: [&str; 4] = [
    "ALLOWANCE_SPENT",
    "MEMBERS_ONLY",
    "OVERLOADED",
    "REQUEST_TOO_SLOW",
];

/// What the attempts of one call to submit one entry have left behind. An attempt that did not get as far as sending
/// the entry needs no note.
#[derive(Debug, Clone, Copy, Default)]
pub struct Attempts {
    may_be_recorded: bool,
}

impl Attempts {
    /// Notes an attempt that a node has accepted, or that got no response.
    pub fn note_delivery(&mut self) {
        self.may_be_recorded = true;
    }

    /// Notes an attempt that ended with a node's error. `code` is the name of the gRPC code.
    pub fn note_error(&mut self, code: &str, reason: &str, has_retry_delay: bool) {
        if is_temporary(code, reason, has_retry_delay) && !NOT_QUEUED.contains(&reason) {
            self.note_delivery();
        }
    }

    /// Whether the entry may be recorded, now or later. If so, no error may be reported as a failure.
    pub fn may_be_recorded(self) -> bool {
        self.may_be_recorded
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn after(errors: &[(&str, &str)]) -> bool {
        let mut attempts = Attempts::default();
        for (code, reason) in errors {
            attempts.note_error(code, reason, false);
        }
        attempts.may_be_recorded()
    }

    #[test]
    fn a_refusal_is_a_failure_only_if_no_attempt_may_have_queued_the_entry() {
        let refusal = ("PERMISSION_DENIED", "SIGNER_UNKNOWN");
        assert!(!after(&[refusal, refusal]));
        assert!(!after(&[("RESOURCE_EXHAUSTED", "OVERLOADED"), refusal]));
        assert!(after(&[("UNAVAILABLE", "NO_QUORUM"), refusal, refusal]));
        assert!(after(&[("UNAVAILABLE", ""), refusal]));
        assert!(after(&[("INTERNAL", "A_REASON_OF_A_LATER_RELEASE")]));
    }
}
