//! Sends this node's newest certified state to a member that repairs its own.
//!
//! The state is the view at the time of the request. Holding it keeps old values in the database, so each member gets
//! one, for a limited time, and loses it when an erasure has to be finished.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use bytes::Bytes;
use cairn_proto::v1;
use cairn_storage::{Limit, View};
use prost::Message as _;
use tokio::sync::Notify;
use tokio::time::{Instant, sleep, sleep_until};

use super::messages::{MAX_PART_BYTES, MAX_PART_RECORDS, Offer, Part, Request, patience, time_for};
use crate::cosign::KnownEpochs;
use crate::damage::DataError;
use crate::ledger_state::LedgerState;
use crate::locked;
use crate::raft::erasure_guard::ErasureGuard;
use crate::threads::{Io, run_blocking};
use crate::types::{Payload, Position, from_bytes, to_bytes};

/// For all receivers together. The rest of the disk and of the link is for the ledger.
const BYTES_PER_SECOND: u32 = 32 << 20;
/// Even an empty request counts as so many bytes.
const MIN_COST: usize = 64 << 10;
const CHECK_INTERVAL: Duration = Duration::from_millis(500);
/// The most changes of members in an offer. Each has at most 15 kB.
const MAX_CHANGES: usize = 256;
const ERASING: &str = "it has to remove erased bodies first";

/// A state that is being sent to one member.
struct Transfer {
    view: Arc<View>,
    /// The view has no body of the pending erasures up to this height.
    compacted: u64,
    began: Instant,
    last_request: Instant,
    deadline: Instant,
}

/// Answers the requests of members that repair their state.
pub(crate) struct Sender {
    ledger: Arc<LedgerState>,
    epochs: Arc<KnownEpochs>,
    guard: Arc<ErasureGuard>,
    io: Io,
    transfers: Mutex<BTreeMap<u64, Transfer>>,
    opened: Notify,
    /// When the rate allows the next answer.
    next_answer: Mutex<Instant>,
}

impl Sender {
    pub(crate) fn new(
        ledger: Arc<LedgerState>,
        epochs: Arc<KnownEpochs>,
        guard: Arc<ErasureGuard>,
        io: Io,
    ) -> Sender {
        Sender {
            ledger,
            epochs,
            guard,
            io,
            transfers: Mutex::default(),
            opened: Notify::new(),
            next_answer: Mutex::new(Instant::now()),
        }
    }

    /// Answers a request. The caller has checked that `to` is a member.
    pub(crate) async fn handle(&self, to: u64, request: &[u8]) -> Result<Bytes, String> {
        let answer = match from_bytes(request).map_err(text)? {
            Request::Open { known_epoch } => {
                self.pace(MIN_COST).await;
                to_bytes(&self.open(to, known_epoch)?)
            }
            Request::Read {
                height,
                from,
                bytes,
            } => {
                let bytes = (bytes as usize).min(MAX_PART_BYTES);
                self.pace(bytes.max(MIN_COST)).await;
                let part = self.read(to, height, from.0, bytes).await?;
                // One record may be longer than what was asked for.
                self.pace(part.records.0.len().saturating_sub(bytes)).await;
                to_bytes(&part)
            }
        };
        answer.map_err(text)
    }

    /// Waits until the rate allows so many more bytes.
    async fn pace(&self, bytes: usize) {
        let turn = {
            let next = &mut *locked(&self.next_answer);
            let turn = Instant::now().max(*next);
            *next = turn + Duration::from_secs(bytes as u64) / BYTES_PER_SECOND;
            turn
        };
        sleep_until(turn).await;
    }

    fn open(&self, to: u64, known_epoch: u64) -> Result<Offer, String> {
        // Read before the view, which is then at least as clean.
        let compacted = self.guard.snapshots.erasures.compacted();
        self.guard.check_state(to, compacted).map_err(|_| ERASING)?;
        let view = self.ledger.view().ok_or("it has no certified state yet")?;
        let position = view.snapshot().applied().map_err(text)?.unwrap_or_default();
        let position: Position = from_bytes(&position).map_err(text)?;
        let epochs = self.epochs.get();
        let changes = epochs.changes_after(known_epoch).iter().take(MAX_CHANGES);
        let changes = v1::EpochsResponse {
            epoch_changes: changes.cloned().collect(),
        };
        let bytes = self.ledger.store.disk().approximate_bytes().map_err(text)?;
        let offer = Offer {
            certificate: Payload(view.checkpoint().to_proto().encode_to_vec().into()),
            epoch_changes: Payload(changes.encode_to_vec().into()),
            membership: position.membership,
            bytes,
        };
        let transfer = Transfer {
            view,
            compacted,
            began: Instant::now(),
            last_request: Instant::now(),
            deadline: Instant::now() + time_for(bytes),
        };
        locked(&self.transfers).insert(to, transfer);
        self.opened.notify_one();
        Ok(offer)
    }

    async fn read(&self, to: u64, height: u64, from: Bytes, bytes: usize) -> Result<Part, String> {
        let view = {
            let transfers = &mut *locked(&self.transfers);
            let transfer = transfers.get_mut(&to);
            let transfer = transfer.filter(|transfer| transfer.view.height() == height);
            let transfer = transfer.ok_or("it has aborted the transfer")?;
            let checked = self.guard.check_state(to, transfer.compacted);
            checked.map_err(|_| ERASING)?;
            transfer.last_request = Instant::now();
            transfer.view.clone()
        };
        let disk = self.ledger.store.disk();
        let read = move || {
            let limit = Limit {
                pairs: MAX_PART_RECORDS,
                bytes,
            };
            let pairs = view.snapshot().disk().scan(&[], &from, limit)?;
            let last = pairs.last().map_or(&from, |(key, _)| key);
            let bytes_done = disk.approximate_bytes_between(&[], last);
            let records = pairs
                .into_iter()
                .map(|(key, value)| v1::StateRecord { key, value });
            let records = records.flat_map(|record| record.encode_length_delimited_to_vec());
            Ok::<_, DataError>(Part {
                records: Payload(records.collect()),
                bytes_done,
            })
        };
        // The error would show this node's paths.
        let part = run_blocking(self.io, read).await.map_err(|error| {
            tracing::warn!(to, %error, "the state could not be read for a member");
            "it cannot read its own state"
        })?;
        if part.records.0.is_empty() {
            tracing::info!(
                to,
                height,
                "the state was sent to a member that is repairing its own state"
            );
            locked(&self.transfers).remove(&to);
        }
        Ok(part)
    }

    /// Releases the states that may not be sent any more.
    pub(crate) async fn run(self: Arc<Self>) {
        loop {
            if locked(&self.transfers).is_empty() {
                self.opened.notified().await;
            }
            sleep(CHECK_INTERVAL).await;
            locked(&self.transfers).retain(|to, transfer| {
                let patience = patience(transfer.last_request - transfer.began);
                Instant::now() < transfer.deadline.min(transfer.last_request + patience)
                    && self.guard.check_state(*to, transfer.compacted).is_ok()
            });
        }
    }
}

fn text(error: impl ToString) -> String {
    error.to_string()
}
