//! What the checker reports.

use std::fmt;

/// The ways in which a history can break the contract.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Rule {
    /// A write succeeded, but its entry is not in the log.
    LostWrite,
    /// A write with an expected version succeeded without an entry of its own.
    NotOwnEntry,
    /// A request's entry differs from the request, or was accepted although a condition did not hold.
    WrongEntry,
    /// A request took effect twice.
    WrittenTwice,
    /// The log has an entry for which no client was told "succeeded" or "unknown".
    FailedWriteTookEffect,
    /// A response matches no state of the log.
    ImpossibleResponse,
    /// A response matches only states that were replaced before the call began.
    StaleResponse,
    /// A write took effect before the call began.
    EarlyWrite,
}

/// A broken rule, with the calls and entries that show it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Violation {
    /// The rule.
    pub rule: Rule,
    evidence: Vec<String>,
}

impl Violation {
    pub(crate) fn new(rule: Rule, evidence: impl IntoIterator<Item = String>) -> Self {
        let evidence = evidence.into_iter().collect();
        Violation { rule, evidence }
    }
}

impl fmt::Display for Violation {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str(match self.rule {
            Rule::LostWrite => "a write succeeded, but its entry is not in the log",
            Rule::NotOwnEntry => "a write succeeded without an entry of its own",
            Rule::WrongEntry => "an entry does something other than its client requested",
            Rule::WrittenTwice => "one request took effect twice",
            Rule::FailedWriteTookEffect => {
                "a write took effect, but its client was not told \"succeeded\" or \"unknown\""
            }
            Rule::ImpossibleResponse => "a response matches no state of the log",
            Rule::StaleResponse => "a response misses a write that had already taken effect",
            Rule::EarlyWrite => "a write took effect before its call began",
        })?;
        self.evidence
            .iter()
            .try_for_each(|line| write!(out, "\n  {line}"))
    }
}

impl std::error::Error for Violation {}
