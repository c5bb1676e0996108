//! Progress of long jobs, for callers that show it.

/// Is told how far a job is, and what people should know before it goes on.
pub trait Progress: Send + Sync {
    /// Another part of the job begins, which counts `what`.
    fn begin(&self, _what: &'static str) {}

    /// `done` of `total` units are done. May be called often, and again with the same numbers.
    fn at(&self, done: u64, total: u64);

    /// A warning or another remark, in a sentence.
    fn note(&self, text: &str);
}

/// Shows nothing.
impl Progress for () {
    fn at(&self, _: u64, _: u64) {}

    fn note(&self, _: &str) {}
}
