//! A request is cancelled when its connection closes or its deadline passes. That is no error of the
//! node that answers it, and operators' alerts must not fire.

use std::future::poll_fn;
use std::io;
use std::sync::{Arc, Mutex};
use std::task::Poll;
use std::time::Duration;

use cairn_consensus::{Inbound as _, Lane};
use cairn_sim::network::Delivery;
use cairn_sim::raft_frames::Kind;
use cairn_sim::run::simulate;
use cairn_sim::scenarios::catch_up::behind_the_purge;
use cairn_sim::world::{Setup, World};
use tracing_subscriber::filter::LevelFilter;
use tracing_subscriber::util::SubscriberInitExt as _;

#[derive(Clone, Default)]
struct CapturedLog(Arc<Mutex<Vec<u8>>>);

impl io::Write for CapturedLog {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.0.lock().unwrap().write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// Sends every request of a run again, and cancels it as soon as its handler waits.
async fn cancel_each_request(world: Arc<World>) -> String {
    let sent = Arc::new(Mutex::new(Vec::new()));
    let recorded = sent.clone();
    world
        .network
        .tamper_messages(Arc::new(move |from, to, lane, request| {
            let mut recorded = recorded.lock().unwrap();
            recorded.push((from, to, lane, request.clone()));
            Delivery::Unchanged
        }));
    behind_the_purge(world.clone()).await.unwrap();
    let sent = sent.lock().unwrap().clone();

    let log = CapturedLog::default();
    let writer = log.clone();
    let _capturing = tracing_subscriber::fmt()
        .with_max_level(LevelFilter::ERROR)
        .with_writer(move || writer.clone())
        .with_ansi(false)
        .set_default();
    let mut cancelled = Vec::new();
    for (from, to, lane, request) in sent {
        let core = world.core(to).unwrap();
        let mut handler = core.handle(from, lane, request.clone());
        if poll_fn(|context| Poll::Ready(handler.as_mut().poll(context).is_pending())).await {
            cancelled.push((lane, Kind::split(&request).map(|(kind, _)| kind)));
        }
        drop(handler);
        tokio::time::sleep(Duration::from_millis(1)).await;
    }
    assert!(cancelled.contains(&(Lane::Control, Some(Kind::RollbackCheck))));
    assert!(cancelled.iter().any(|(lane, _)| *lane == Lane::Snapshot));
    String::from_utf8(log.0.lock().unwrap().clone()).unwrap()
}

#[test]
fn a_cancelled_request_logs_no_error() {
    let (errors, _) = simulate(1, Setup::FOUR, cancel_each_request);
    assert!(errors.is_empty(), "{errors}");
}
