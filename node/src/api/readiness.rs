//! Whether clients should be sent to this node: it is a member, has a certified view, takes part in
//! consensus, and lacks no blocks. The gRPC health service and `/readyz` report it.

use cairn_consensus::{Core, Lag};
use cairn_ledger::epochs::Standing;
use tokio_util::sync::CancellationToken;
use tonic_health::ServingStatus;

/// Why clients should be sent to other nodes. `None`: there is a view to answer from, the node takes
/// part, and it lacks no blocks. Without a quorum, there is nothing newer elsewhere.
pub fn not_ready_reason(core: &Core) -> Option<String> {
    match core.standing() {
        Standing::Member => {}
        Standing::NotListed => return Some("this node is no member yet".to_owned()),
        Standing::Removed { height } => {
            return Some(format!("the members removed this node in block {height}"));
        }
        Standing::KeysReplaced { height } => {
            return Some(format!(
                "the members replaced this node's keys in block {height}"
            ));
        }
    }
    if core.stopped().borrow().is_some() {
        return Some("this node has stopped taking part".to_owned());
    }
    if core.view().is_none() {
        return Some("there is no certified checkpoint to answer from".to_owned());
    }
    match *core.lag().borrow() {
        Lag::None => None,
        Lag::Unknown => {
            let reason =
                "this node has just started, and compares its blocks with the other members'";
            Some(reason.to_owned())
        }
        Lag::Blocks(missing) => Some(format!(
            "this node lacks {missing} blocks that other members have, and fetches them"
        )),
    }
}

/// The end of a "not found" message, if other nodes may have what this one lacks.
pub fn other_nodes_hint(core: &Core) -> String {
    let reason = not_ready_reason(core);
    reason.map_or_else(String::new, |reason| {
        format!("; {reason}: ask another node")
    })
}

/// Keeps the health service up to date: SERVING while the node is ready. A node that diverged, lost
/// its disk or is behind still answers, but load balancers should avoid it.
pub async fn follow_health(
    core: Core,
    health: tonic_health::server::HealthReporter,
    services: &'static [&'static str],
    stop: CancellationToken,
) {
    let mut certified = core.certified();
    let mut stopped = core.stopped();
    let mut lag = core.lag();
    let mut epochs = core.epochs();
    let mut reported = None;
    loop {
        let serving = not_ready_reason(&core).is_none() && !stop.is_cancelled();
        let status = if serving {
            ServingStatus::Serving
        } else {
            ServingStatus::NotServing
        };
        // Whoever watches is woken each time that it is set, changed or not.
        if reported != Some(serving) {
            reported = Some(serving);
            // The empty name is the whole server.
            health.set_service_status("", status).await;
            for service in services {
                health.set_service_status(*service, status).await;
            }
        }
        if stop.is_cancelled() {
            return;
        }
        tokio::select! {
            changed = certified.changed() => if changed.is_err() { return },
            changed = stopped.changed() => if changed.is_err() { return },
            changed = lag.changed() => if changed.is_err() { return },
            changed = epochs.changed() => if changed.is_err() { return },
            () = stop.cancelled() => {}
        }
    }
}
