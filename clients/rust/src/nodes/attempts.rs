//! What happened at each node during the failed attempts of a call.
//!
//! Of each node, the most informative event is kept: a reason that the node gave says more than a broken
//! connection, and that says more than silence.

use cairn_net::tls_fault::causes;
use tonic::{Code, Status};
use tonic_types::StatusExt as _;

use crate::nodes::faults::Fault;
use crate::nodes::members_only::is_from_replica;
use crate::nodes::not_grpc::NotGrpc;

/// The failed attempts of one call.
#[derive(Debug, Default)]
pub(crate) struct AttemptLog(Vec<Attempt>);

#[derive(Debug)]
struct Attempt {
    node: String,
    weight: Priority,
    text: String,
    /// The reason that the node gave.
    reason: Option<String>,
    /// Why further attempts are useless.
    permanent: Option<Fault>,
}

/// How informative an event is.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Priority {
    /// A replica always refuses such a call, so the cause of a failure is at the members.
    Replica,
    Silence,
    Connection,
    Answer,
    Reason,
}

impl AttemptLog {
    /// Notes what happened at a node, with the permanent `fault` behind it, if there is one.
    pub(crate) fn note(&mut self, node: &str, status: &Status, fault: Option<Fault>) {
        let reason = status.get_details_error_info().map(|info| info.reason);
        let weight = if is_from_replica(status) {
            Priority::Replica
        } else if reason.is_some() {
            Priority::Reason
        } else if is_silence(status) {
            Priority::Silence
        } else if std::error::Error::source(status).is_some() {
            Priority::Connection
        } else {
            Priority::Answer
        };
        let text = match (&fault, &reason) {
            (Some(fault), _) => fault.message.clone(),
            (None, Some(reason)) => format!("{} ({reason})", status.message()),
            (None, None) if weight == Priority::Silence => "no response in time".to_owned(),
            (None, None) => {
                NotGrpc::behind(status).map_or_else(|| error_message(status), |it| it.to_string())
            }
        };
        let new = Attempt {
            node: node.to_owned(),
            weight,
            // Each node has one line.
            text: text.replace('\n', " "),
            reason,
            permanent: fault,
        };
        match self.0.iter_mut().find(|known| known.node == node) {
            Some(known) if known.weight <= new.weight => *known = new,
            Some(known) => known.permanent = new.permanent,
            None => self.0.push(new),
        }
    }

    /// Why further attempts are useless, if they are at each of this many nodes.
    pub(crate) fn permanent_fault(&self, nodes: usize) -> Option<&Fault> {
        let all = self.0.len() == nodes && self.0.iter().all(|attempt| attempt.permanent.is_some());
        let first = self.0.first().filter(|_| all);
        first.and_then(|attempt| attempt.permanent.as_ref())
    }

    /// The first of the most informative attempts.
    fn main(&self) -> Option<&Attempt> {
        self.0.iter().rev().max_by_key(|attempt| attempt.weight)
    }

    /// The node's reason that [`Self::describe`] names as the cause.
    pub(crate) fn reason(&self) -> Option<&str> {
        self.main()?.reason.as_deref()
    }

    /// Describes the attempts, and their `outcome` such as "no result within 60 s". Of several nodes, the
    /// cause comes first, and then a line for each.
    pub(crate) fn describe(&self, outcome: Option<&str>) -> String {
        let (cause, lines) = match self.main() {
            None => ("no node was queried", String::new()),
            Some(Attempt { node, text, .. }) if self.0.len() == 1 => {
                return match outcome {
                    Some(outcome) => format!("{outcome}; {node}: {text}"),
                    None => format!("{node}: {text}"),
                };
            }
            Some(main) => {
                let is_silence = main.weight <= Priority::Connection && outcome.is_some();
                let line = |attempt: &Attempt| format!("\n  {}: {}", attempt.node, attempt.text);
                let cause = if is_silence {
                    "no node responds"
                } else {
                    &main.text
                };
                (cause, self.0.iter().map(line).collect())
            }
        };
        match outcome {
            Some(outcome) => format!("{cause}; {outcome}{lines}"),
            None => format!("{cause}{lines}"),
        }
    }
}

/// Whether a call, or a ping of its connection, got no response in time.
pub(crate) fn is_silence(status: &Status) -> bool {
    let is_timeout = matches!(status.code(), Code::Cancelled | Code::DeadlineExceeded);
    let mut http_errors = causes(status).filter_map(|cause| cause.downcast_ref::<hyper::Error>());
    status.get_details_error_info().is_none()
        && (is_timeout || http_errors.any(hyper::Error::is_timeout))
}

/// The error message of a node or of its connection.
pub(crate) fn error_message(status: &Status) -> String {
    let mut text = status.message().to_owned();
    let mut source = std::error::Error::source(status);
    while let Some(error) = source {
        let more = error.to_string();
        if !text.contains(&more) {
            text = format!("{text}: {more}");
        }
        source = error.source();
    }
    text
}

#[cfg(test)]
mod tests {
    use tonic_types::ErrorDetails;

    use super::*;

    fn no_leader() -> Status {
        let details = ErrorDetails::with_error_info("NO_LEADER", "cairn", []);
        Status::with_error_details(Code::Unavailable, "no leader is known", details)
    }

    #[test]
    fn the_reason_that_a_node_gave_outlasts_a_later_timeout() {
        let mut attempts = AttemptLog::default();
        attempts.note("a", &Status::cancelled("Timeout expired"), None);
        assert_eq!(attempts.describe(None), "a: no response in time");
        attempts.note("a", &no_leader(), None);
        attempts.note("a", &Status::cancelled("Timeout expired"), None);
        assert_eq!(attempts.describe(None), "a: no leader is known (NO_LEADER)");
        assert_eq!(attempts.permanent_fault(1), None);
    }

    #[test]
    fn of_several_nodes_the_cause_comes_first_and_each_has_a_line() {
        let mut attempts = AttemptLog::default();
        attempts.note("a", &Status::cancelled("Timeout expired"), None);
        attempts.note("b", &Status::cancelled("Timeout expired"), None);
        let silent = "no node responds; late\n  a: no response in time\n  b: no response in time";
        assert_eq!(attempts.describe(Some("late")), silent);
        attempts.note("b", &no_leader(), None);
        attempts.note("c", &Status::unavailable("it\nstops"), None);
        assert_eq!(
            attempts.describe(Some("late")),
            "no leader is known (NO_LEADER); late\n  a: no response in time\n  b: no leader is known \
             (NO_LEADER)\n  c: it stops"
        );
    }
}
