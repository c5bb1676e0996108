//! What a node does if one of its threads or tasks panics.
//!
//! Every panic is logged as an error. Tokio and the other threads go on after it, so a member would
//! continue with a part of its consensus missing. It therefore stops taking part: it serves reads, and
//! its status has the reason. It does not restart by itself, because the same entry or message could
//! make it panic again, and reads would end, too.
//!
//! A panic in a client's call or in one connection ends only that. Otherwise a stranger who found a
//! bug there could stop all members.

use std::backtrace::{Backtrace, BacktraceStatus};
use std::panic::{self, PanicHookInfo};
use std::sync::OnceLock;

use cairn_consensus::{StopCause, StopSignal};
use tracing::Level;

use crate::peers;

/// The threads without which a member cannot take part.
const CONSENSUS_THREADS: [&str; 5] = ["raft", "raft-sync", "tail-marker", "verify", "apply"];

/// The most bytes of a reason in the status. The log has all of the message.
const MAX_REASON_BYTES: usize = 800;

static MEMBER: OnceLock<StopSignal> = OnceLock::new();

/// Installs a panic hook that writes panics to the log.
pub(super) fn log() {
    panic::set_hook(Box::new(|info| {
        if !tracing::enabled!(Level::ERROR) {
            crate::log::print_error(&anyhow::anyhow!("{info}"));
        }
        report(info, MEMBER.get());
        if std::thread::current().name() == Some("main") {
            crate::log::drain();
        }
    }));
}

/// Registers the member that a panic in consensus stops.
pub(super) fn stop(member: StopSignal) {
    // A process runs one member.
    let _ = MEMBER.set(member);
}

fn report(info: &PanicHookInfo<'_>, member: Option<&StopSignal>) {
    let thread = std::thread::current();
    let thread = thread.name().unwrap_or("unnamed");
    let place = info.location().map(ToString::to_string).unwrap_or_default();
    let panic = info.payload_as_str().unwrap_or("no message");
    let backtrace = Backtrace::capture();
    let captured = backtrace.status() == BacktraceStatus::Captured;
    let backtrace = captured.then(|| backtrace.to_string());
    tracing::error!(
        thread,
        place,
        panic,
        backtrace,
        "a thread panicked; this is a bug"
    );
    if let Some(member) = member
        && CONSENSUS_THREADS.contains(&thread)
        && !peers::is_connection_task()
    {
        let reason = format!("the thread {thread} panicked at {place}: {panic}");
        let reason = &reason[..reason.floor_char_boundary(MAX_REASON_BYTES)];
        member.stop(StopCause::Panic, reason);
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use cairn_proto::v1;

    use super::*;
    use crate::log::testing::CapturedLog;
    use crate::monitoring::faults;
    use crate::server::member::runtime;

    /// Runs `task` on a thread with this name. Returns the line that it logs.
    fn logged(name: &str, task: impl Future<Output = ()> + Send + 'static) -> serde_json::Value {
        let out = CapturedLog::default();
        let log = tracing_subscriber::fmt().with_writer(out.clone()).json();
        let run = move || {
            let _logging = tracing::subscriber::set_default(log.finish());
            runtime()
                .unwrap()
                .block_on(async { tokio::spawn(task).await })
        };
        let thread = std::thread::Builder::new().name(name.to_owned());
        thread.spawn(run).unwrap().join().unwrap().unwrap_err();
        serde_json::from_str(&out.text()).unwrap()
    }

    #[test]
    fn every_panic_is_logged_and_one_in_consensus_stops_the_member() {
        let member = StopSignal::default();
        log();
        stop(member.clone());
        let planted = || async { panic!("planted") };

        let line = logged("grpc", planted());
        assert_eq!(line["level"], "ERROR");
        assert_eq!(line["fields"]["panic"], "planted");
        let place = line["fields"]["place"].as_str().unwrap();
        assert!(place.starts_with(file!()), "{place}");
        logged("raft", peers::connection_task(planted()));
        assert_eq!(member.cause(), None);

        logged("apply", planted());
        assert_eq!(member.cause(), Some(StopCause::Panic));
        let status = v1::GetNodeStatusResponse {
            stopped: member.reason().unwrap(),
            ..v1::GetNodeStatusResponse::default()
        };
        let shown = faults::texts(&faults::of_node(&status)).join("\n");
        let expected = format!("the thread apply panicked at {place}: planted");
        assert!(shown.contains(&expected), "{shown}");
    }
}
