//! The nodes as clients reach them: the calls of the API, over links that delay requests and lose responses.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use cairn_consensus::{Core, NotAdmitted, SubmitOutcome, SubmitRejected};
use cairn_ledger::encoding::canonical;
use cairn_proto::v1::{self, WaitFor};
use cairn_sim::rng::Rng;
use cairn_sim::world::World;
use cairn_storage::View;
use tokio::time::{Instant, sleep, sleep_until, timeout_at};

use super::Bug;

/// The longest delay of a request or a response.
const MAX_DELAY_MS: u64 = 3;
/// Of 1,000 responses to submissions, so many are lost.
const LOST_PER_MILLE: u64 = 100;
/// A node responds this long before the client's deadline.
const RESPONSE_MARGIN: Duration = Duration::from_millis(50);

/// What a client gets from `SubmitEntry`.
#[derive(Debug)]
pub enum Submitted {
    /// The call has succeeded, or has failed with a rejection that is final.
    Decided(v1::EntryStatus),
    /// The call has failed with a final refusal.
    Refused(SubmitRejected),
    /// The call has failed with a temporary error, or without a response.
    Undecided,
    /// The node is down, so nothing was sent.
    NotSent,
}

pub struct Nodes {
    pub world: Arc<World>,
    pub bug: Option<Bug>,
    rng: Rng,
    /// How often each node has crashed. A crash ends the calls in progress.
    crashes: Mutex<BTreeMap<u64, u64>>,
}

impl Nodes {
    pub fn new(world: Arc<World>, bug: Option<Bug>) -> Nodes {
        Nodes {
            rng: world.rng.fork(),
            world,
            bug,
            crashes: Mutex::default(),
        }
    }

    pub async fn crash(&self, ids: &[u64]) {
        for id in ids {
            *self.crashes.lock().unwrap().entry(*id).or_default() += 1;
        }
        self.world.crash(ids, self.rng.per_mille(500)).await;
    }

    /// The view from which a node serves a read. `None`: the read has failed.
    pub async fn view(
        &self,
        id: u64,
        is_linearizable: bool,
        deadline: Instant,
    ) -> Option<Arc<View>> {
        let read = async |core: Core| {
            if is_linearizable {
                core.read_barrier().await.ok()?;
            }
            core.view()
        };
        self.call(id, deadline, read).await?
    }

    /// `SubmitEntry`, which waits for the certificate.
    pub async fn submit(&self, id: u64, entry: &v1::SignedEntry, deadline: Instant) -> Submitted {
        if self.world.core(id).is_none() {
            return Submitted::NotSent;
        }
        let submit = async |core: Core| self.serve(&core, entry, deadline - RESPONSE_MARGIN).await;
        let response = self.call(id, deadline, submit).await;
        if self.rng.per_mille(LOST_PER_MILLE) {
            sleep_until(deadline).await;
            return Submitted::Undecided;
        }
        response.unwrap_or(Submitted::Undecided)
    }

    async fn serve(&self, core: &Core, entry: &v1::SignedEntry, deadline: Instant) -> Submitted {
        let keys = entry
            .signatures
            .iter()
            .map(|signature| &signature.public_key[..]);
        if self.bug == Some(Bug::RecordedEntryRefused)
            && core.unknown_signer(keys).unwrap().is_some()
        {
            return Submitted::Refused(SubmitRejected::SignerUnknown);
        }
        let entry = match core.admit(&canonical::encode(entry)) {
            Ok(entry) => entry,
            Err(NotAdmitted::SignerUnknown(_)) => {
                return Submitted::Refused(SubmitRejected::SignerUnknown);
            }
            Err(NotAdmitted::State(_)) => return Submitted::Undecided,
            Err(error) => panic!("a client's entry is not admitted: {error}"),
        };
        match core
            .submit_and_wait(&entry, WaitFor::Certified, deadline)
            .await
        {
            Ok(SubmitOutcome::Reached(report)) => Submitted::Decided(report.status),
            Ok(SubmitOutcome::NotReached(report))
                if self.bug == Some(Bug::OkBeforeAwaitedState) && report.status.reason == 0 =>
            {
                Submitted::Decided(report.status)
            }
            Ok(SubmitOutcome::Refused(rejected)) => Submitted::Refused(rejected),
            Ok(_) | Err(_) => Submitted::Undecided,
        }
    }

    /// `None`: the node is down, has crashed during the call, or has not responded in time.
    async fn call<T>(
        &self,
        id: u64,
        deadline: Instant,
        serve: impl AsyncFnOnce(Core) -> T,
    ) -> Option<T> {
        let crashes = || self.crashes.lock().unwrap().get(&id).copied();
        let delay = || sleep(Duration::from_millis(self.rng.between(0, MAX_DELAY_MS)));
        let call = async {
            delay().await;
            let before = crashes();
            let response = serve(self.world.core(id)?).await;
            delay().await;
            (crashes() == before).then_some(response)
        };
        timeout_at(deadline, call).await.ok()?
    }
}
