//! Whether clients should be sent to this node: it is a member, has a certified view, takes part in
//! consensus, and lacks no blocks; or it is a replica with a recent view. The gRPC health service and `/readyz` report it.

use std::time::Duration;

use cairn_consensus::{Core, Lag};
use cairn_ledger::governance::epochs::MembershipStatus;
use tokio_util::sync::CancellationToken;
use tonic_health::ServingStatus;
use tonic_health::pb::health_server::{Health, HealthServer};
use tonic_health::server::HealthReporter;

use crate::backend::Backend;
use crate::monitoring::watchdog;

/// The interval at which readiness is polled. No event says that a replica's view is stale, or that consensus hangs.
const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// Why clients should be sent to other nodes.
pub fn not_ready_reason(backend: &Backend) -> Option<String> {
    match backend {
        Backend::Member(core) => of_member(core),
        Backend::Replica(replica) => replica.not_ready_reason(),
    }
}

/// `None` if the node is ready: it has a view, takes part in consensus, and lacks no blocks. A lost
/// quorum does not count, because no other node has newer data then.
fn of_member(core: &Core) -> Option<String> {
    if let Some(stall) = watchdog::stall() {
        return Some(stall.reason());
    }
    match core.membership_status() {
        MembershipStatus::Member => {}
        MembershipStatus::NotListed => return Some("this node is not a member yet".to_owned()),
        MembershipStatus::Removed { height } => {
            return Some(format!("the members removed this node in block {height}"));
        }
        MembershipStatus::KeysReplaced { height } => {
            return Some(format!(
                "the members replaced this node's keys in block {height}"
            ));
        }
    }
    if core.stopped().borrow().is_some() {
        return Some("this node has stopped taking part".to_owned());
    }
    if core.view().is_none() {
        return Some("there is no certified checkpoint to serve reads from".to_owned());
    }
    match *core.lag().borrow() {
        Lag::None if !*core.is_starting().borrow() => None,
        Lag::None | Lag::Unknown => {
            let reason =
                "this node has just started, and is comparing its blocks with the other members'";
            Some(reason.to_owned())
        }
        Lag::Blocks(missing) => Some(format!(
            "this node lacks {missing} blocks that other members have, and is fetching them"
        )),
    }
}

/// The end of a "not found" message, if other nodes may have what this one lacks.
pub fn other_nodes_hint(core: &Core) -> String {
    let reason = of_member(core);
    reason.map_or_else(String::new, |reason| {
        format!("; {reason}: try another node")
    })
}

/// A health service that answers NOT_SERVING until [`follow_health`] runs. tonic's would begin with
/// SERVING for the whole server, and would not know the `services`.
pub async fn health_service(
    services: &[&str],
) -> (HealthReporter, HealthServer<impl Health + use<>>) {
    let (health, service) = tonic_health::server::health_reporter();
    report(&health, services, ServingStatus::NotServing).await;
    (health, service)
}

async fn report(health: &HealthReporter, services: &[&str], status: ServingStatus) {
    // The empty name is the whole server.
    health.set_service_status("", status).await;
    for service in services {
        health.set_service_status(*service, status).await;
    }
}

/// Keeps the health service up to date: SERVING while the node is ready. A node that diverged, lost
/// its disk or is behind still answers, but load balancers should avoid it.
pub async fn follow_health(
    backend: Backend,
    health: HealthReporter,
    services: Vec<&'static str>,
    stop: CancellationToken,
) {
    let mut certified = backend.certified();
    let mut stopped = backend.stopped();
    let mut is_starting = backend.is_starting();
    let mut member = backend.core().map(|core| (core.lag(), core.epochs()));
    let mut reported = false;
    loop {
        let serving = not_ready_reason(&backend).is_none() && !stop.is_cancelled();
        let status = if serving {
            ServingStatus::Serving
        } else {
            ServingStatus::NotServing
        };
        // Setting the status wakes all watchers even if it is unchanged, so it is set only on a change.
        if reported != serving {
            reported = serving;
            report(&health, &services, status).await;
        }
        if stop.is_cancelled() {
            return;
        }
        let of_role = async {
            match &mut member {
                Some((lag, epochs)) => tokio::select! {
                    changed = lag.changed() => changed,
                    changed = epochs.changed() => changed,
                },
                None => std::future::pending().await,
            }
        };
        tokio::select! {
            changed = certified.changed() => if changed.is_err() { return },
            changed = stopped.changed() => if changed.is_err() { return },
            changed = is_starting.changed() => if changed.is_err() { return },
            changed = of_role => if changed.is_err() { return },
            () = tokio::time::sleep(POLL_INTERVAL) => {}
            () = stop.cancelled() => {}
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use tonic_health::pb::HealthCheckRequest;
    use tonic_health::pb::health_client::HealthClient;

    use super::*;

    #[tokio::test]
    async fn nothing_is_serving_before_the_first_report() {
        let (_, service) = health_service(&["cairn.v1.LedgerService"]).await;
        let mut client = HealthClient::new(service);
        for name in ["", "cairn.v1.LedgerService"] {
            let service = name.to_owned();
            let answer = client.check(HealthCheckRequest { service }).await.unwrap();
            let status = answer.into_inner().status();
            assert_eq!(status, ServingStatus::NotServing.into(), "{name:?}");
        }
    }
}
