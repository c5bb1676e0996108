//! The error that JavaScript receives as an exception.

/// Why data were rejected or could not be read.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Rejected(pub(crate) String);

impl std::fmt::Display for Rejected {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for Rejected {}

impl Rejected {
    pub(crate) fn new(reason: impl std::fmt::Display) -> Rejected {
        Rejected(reason.to_string())
    }
}
