//! Plain HTTP for browsers and load balancers, on the same port as gRPC.
//!
//! `/healthz` says that the process answers and its consensus does not hang, and
//! `/readyz` whether clients should be sent here.

use axum::Router;
use axum::http::StatusCode;
use axum::routing::get;
use cairn_consensus::{Core, Cosigners, Quorum};

use crate::api::limits::pools::{SchedulingDelay, Work};
use crate::api::readiness::not_ready_reason;
use crate::backend::Backend;
use crate::monitoring::watchdog;

/// `/healthz` and `/readyz`, for a listener with the load `delay`.
pub fn routes(backend: Backend, delay: SchedulingDelay) -> Router {
    let ready = move || {
        let reason = not_ready_reason(&backend);
        // A thread that hangs may hold a lock that this needs.
        let lost = backend
            .core()
            .filter(|_| reason.is_none())
            .and_then(lost_quorum);
        std::future::ready(readiness(reason, lost, &delay))
    };
    Router::new()
        .route("/healthz", get(async || liveness()))
        .route("/readyz", get(ready))
}

/// Fails only if a restart may help.
fn liveness() -> (StatusCode, String) {
    match watchdog::stall().filter(|stall| stall.hangs) {
        Some(stall) => (
            StatusCode::SERVICE_UNAVAILABLE,
            format!("{}\n", stall.reason()),
        ),
        None => (StatusCode::OK, "ok\n".to_owned()),
    }
}

/// Says that too few members answer to record entries, or to certify them.
fn lost_quorum(core: &Core) -> Option<String> {
    let voters = core.quorum().borrow().filter(Quorum::is_lost);
    let cosigners = || Some(core.cosigners().filter(Cosigners::is_lost)?.to_string());
    voters.map(|lost| lost.to_string()).or_else(cosigners)
}

/// A busy node still reports that it is ready: if all nodes are busy, sending everybody to the
/// others would only move the load. The same holds for one without a quorum, which answers reads.
fn readiness(
    not_ready_reason: Option<String>,
    lost: Option<String>,
    delay: &SchedulingDelay,
) -> (StatusCode, String) {
    if let Some(reason) = not_ready_reason {
        return (
            StatusCode::SERVICE_UNAVAILABLE,
            format!("not ready: {reason}\n"),
        );
    }
    if let Some(lost) = lost {
        return (StatusCode::OK, format!("ready for reads: {lost}\n"));
    }
    let state = if delay.rejects(Work::Read) {
        "ready, and full: entries are accepted, reads are rejected\n"
    } else if delay.rejects(Work::Export) {
        "ready, and busy: blocks and listings are rejected\n"
    } else {
        "ready\n"
    };
    (StatusCode::OK, state.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_busy_node_says_so_and_is_ready_all_the_same() {
        let delay = SchedulingDelay::default();
        let (code, text) = readiness(Some("it is behind".to_owned()), None, &delay);
        assert_eq!(code, StatusCode::SERVICE_UNAVAILABLE);
        assert_eq!(text, "not ready: it is behind\n");
        let lost = Quorum {
            answering: 2,
            members: 4,
            needed: 3,
        };
        let (code, text) = readiness(None, Some(lost.to_string()), &delay);
        assert!(
            code == StatusCode::OK && text.contains("2 of 4"),
            "reads go on"
        );
        for (us, word) in [(0, "ready\n"), (200_000, "busy"), (2_100_000, "full")] {
            delay.0.set(us);
            let (code, text) = readiness(None, None, &delay);
            assert!(code == StatusCode::OK && text.contains(word), "{text}");
        }
    }
}
