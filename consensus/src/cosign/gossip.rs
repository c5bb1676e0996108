//! Sends cosignatures: each member sends its newest one to each other member, until that one
//! answers.
//!
//! There is one task per peer, and one message at a time. A newer cosignature replaces an older
//! one. The answer contains the peer's own cosignature of the same height, so one successful
//! message makes up for lost ones. It also contains the time of the peer's clock, so messages are
//! sent even if nothing is new. `peers::links` records how long answers take.

use std::sync::Arc;
use std::time::Duration;

use cairn_proto::v1;
use prost::Message as _;
use tokio::time::Instant;

use crate::cosign::{CosignError, Cosigner};
use crate::network::{Lane, Network, NetworkError};
use crate::peers::links::Links;
use crate::peers::request_kind::RequestKind;
use crate::stop::{StopCause, StopSignal};

/// The interval at which a peer receives the same cosignature again. It is shorter than the time
/// after which followers replace a leader, so all others know of a changed clock before that.
const RESEND_INTERVAL: Duration = Duration::from_secs(1);
/// The shortest and the longest pause between attempts. It doubles after each failure.
const BACKOFF: (Duration, Duration) = (Duration::from_millis(50), Duration::from_secs(1));

/// Sends every new cosignature to `peer`, until the runtime ends.
pub(crate) async fn send_to(
    peer: u64,
    cosigner: Arc<Cosigner>,
    network: Arc<dyn Network>,
    links: Arc<Links>,
    failed: StopSignal,
) {
    let mut notices = cosigner.notice();
    let mut pause = BACKOFF.0;
    let mut delivered = None;
    loop {
        let newest = notices.borrow_and_update().clone();
        let Some(newest) = newest.filter(|newest| Some(newest) != delivered.as_ref()) else {
            match tokio::time::timeout(RESEND_INTERVAL, notices.changed()).await {
                Ok(Ok(())) => {}
                Ok(Err(_)) => return,
                Err(_) => delivered = None,
            }
            continue;
        };
        let request = RequestKind::Cosignature.frame(&newest.encode_to_vec());
        let sent_at = Instant::now();
        let call = network.call(peer, Lane::Control, request);
        match tokio::time::timeout(links.limits.deadline(), call).await {
            Ok(Ok(answer)) => {
                links.answered(peer, sent_at.elapsed());
                delivered = Some(newest);
                pause = BACKOFF.0;
                let answer = v1::CosignatureAnswer::decode(&answer[..]).unwrap_or_default();
                links.set_keys(peer, answer.keys);
                // An invalid response, or one without a time, says nothing about the clocks.
                if answer.clock_ms != 0 {
                    cosigner
                        .clocks
                        .compare(peer, answer.clock_ms, sent_at + sent_at.elapsed() / 2);
                }
                let Some(theirs) = answer.mine else { continue };
                links.heights.heard(peer, theirs.height);
                if let Err(error) = cosigner.certifier.receive(peer, &theirs) {
                    return stop(&failed, &error);
                }
            }
            failed => {
                let late = matches!(failed, Err(_) | Ok(Err(NetworkError::TimedOut { .. })));
                let refusal = match failed {
                    Ok(Err(NetworkError::Rejected { detail, .. })) => Some(detail),
                    _ => None,
                };
                links.silent(peer, late.then(|| sent_at.elapsed()), refusal);
                tokio::time::sleep(pause).await;
                pause = (pause * 2).min(BACKOFF.1);
            }
        }
    }
}

/// Renews this member's newest cosignature while there is no newer one, until the node stops taking part.
pub(crate) async fn renew(cosigner: Arc<Cosigner>, every: Duration, failed: StopSignal) {
    loop {
        tokio::time::sleep(every).await;
        if failed.cause().is_some() {
            return;
        }
        let renewed = cosigner
            .certifier
            .adopt_learned_change()
            .and_then(|()| cosigner.renew(every));
        if let Err(error) = renewed.and_then(|()| cosigner.certifier.keep_renewed()) {
            stop(&failed, &error);
            return;
        }
    }
}

/// Stops the node after a cosigning error.
pub(crate) fn stop(failed: &StopSignal, error: &CosignError) {
    tracing::error!(%error, "cosigning failed; this node stops");
    failed.stop(StopCause::of(error, error.cause()), error);
}
