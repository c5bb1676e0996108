//! Passes entries that stay out of the blocks to the other members, and forwards those that they pass on.
//!
//! Each member checks an entry itself, when it receives it and again before it forwards it. An entry
//! that has an outcome, or that a block would leave out, is no longer watched. Changes of members are
//! never passed on: only the leader knows whether enough nodes run for them (`member_check`).
//!
//! A request is a sequence of entries, each after its length as a varint. It uses the append lane,
//! because the control lane is too narrow for entries, and the forward lane has no kinds of requests.

use std::collections::HashSet;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use cairn_ledger::data::admission;
use prost::Message as _;
use tokio::time::Instant;

use super::member_check::has_one_sender;
use super::submit::Submitter;
use crate::leadership::omission::tell_followers;
use crate::network::Lane;
use crate::peers::log_throttle::ProblemKind;
use crate::peers::request_kind::RequestKind;
use crate::pending::entry::PendingEntry;
use crate::pending::overdue::{MAX_OVERDUE_BYTES, MAX_OVERDUE_ENTRIES, select};
use crate::pending::queue::ENTRY_OVERHEAD;

/// An entry is overdue once this time has counted against leaders (`pending::waiting_time`). Usually,
/// it is in a block within milliseconds.
const OVERDUE_AFTER: Duration = Duration::from_secs(2);
/// The interval at which overdue entries are passed on and forwarded.
const INTERVAL: Duration = Duration::from_secs(1);
/// The longest request.
const MAX_REQUEST_BYTES: usize = MAX_OVERDUE_BYTES + MAX_OVERDUE_ENTRIES * ENTRY_OVERHEAD;

impl Submitter {
    /// Passes on and forwards overdue entries, until this node stops.
    pub(crate) async fn follow_overdue(self: Arc<Self>) {
        let (overdue, me) = (&self.tracker.overdue, self.presence.me);
        let mut next = Instant::now() + INTERVAL;
        while self.stopped.borrow().is_none() {
            tokio::time::sleep_until(next).await;
            next = Instant::now() + INTERVAL;
            let cutoff = self.tracker.waiting_time.cutoff(OVERDUE_AFTER, None);
            let mut own = cutoff.map_or_else(Vec::new, |at| self.tracker.submitted_before(at));
            own.retain(|entry| !has_one_sender(entry));
            overdue.replace(me, select(&own));
            let (this, watched) = (self.clone(), overdue.all());
            if watched.is_empty() {
                continue;
            }
            let check = move || this.remove_inadmissible(&watched);
            if self.run_blocking(check).await.is_err() {
                return;
            }
            self.pass_on(&overdue.of(me));
            // Only blocks show what the leader did, so its answer is not needed.
            let _ = tokio::time::timeout(INTERVAL, self.send_to_leader(&overdue.all())).await;
        }
    }

    /// Stops waiting for those of `entries` that no block has to record any more.
    fn remove_inadmissible(&self, entries: &[Arc<PendingEntry>]) {
        let mut removed = HashSet::new();
        for entry in entries {
            if self.recheck(entry) != Ok(true) {
                self.tracker
                    .dropped(&entry.admitted.id, &entry.admitted.signed_hash());
                removed.insert(entry.admitted.signed_hash());
            }
        }
        self.tracker.overdue.remove(&removed);
    }

    fn pass_on(&self, entries: &[Arc<PendingEntry>]) {
        let (Some(oldest), Some(leader)) = (entries.first(), self.leadership.borrow().leader)
        else {
            return;
        };
        if (self.log_throttle.record(leader, ProblemKind::Overdue)).is_some() {
            tracing::warn!(
                leader,
                entries = entries.len(),
                oldest = %oldest.admitted.id,
                "entries are still not in a block: forwarding them to the other members"
            );
        }
        let encoded = entries
            .iter()
            .map(|it| it.admitted.signed.encode_length_delimited_to_vec());
        let request = RequestKind::Overdue.frame(&encoded.collect::<Vec<_>>().concat());
        tell_followers(
            &self.presence,
            &self.certifier,
            leader,
            Lane::Append,
            &request,
        );
    }

    /// Handles the overdue entries that member `from` passes on.
    pub(crate) async fn passed_on(
        self: &Arc<Self>,
        from: u64,
        request: Bytes,
    ) -> Result<Bytes, String> {
        if !self.tracker.overdue.may_receive(from) {
            return Err("this member has exceeded the rate limit for overdue entries".to_owned());
        }
        let this = self.clone();
        let entries = self.run_blocking(move || this.admit_overdue(request)).await;
        let entries = entries.map_err(|error| error.to_string())?;
        let entries = entries.inspect_err(|error| self.log_inadmissible(from, error))?;
        self.tracker.overdue.replace(from, entries);
        Ok(Bytes::new())
    }

    /// The entries of a request that a block has to record. `Err`: no honest member sends it.
    fn admit_overdue(&self, mut request: Bytes) -> Result<Vec<Arc<PendingEntry>>, String> {
        if request.len() > MAX_REQUEST_BYTES {
            return Err(format!(
                "more than {MAX_REQUEST_BYTES} bytes of overdue entries"
            ));
        }
        let mut encoded = Vec::new();
        while !request.is_empty() {
            if encoded.len() == MAX_OVERDUE_ENTRIES {
                return Err(format!("more than {MAX_OVERDUE_ENTRIES} overdue entries"));
            }
            let length = prost::decode_length_delimiter(&mut request).ok();
            let length = length.filter(|length| *length <= request.len());
            encoded.push(request.split_to(length.ok_or("an overdue entry is incomplete")?));
        }
        let mut entries = Vec::new();
        for bytes in encoded {
            let admitted = admission::decode(&bytes)
                .and_then(|it| admission::admit_in(self.edition(), &self.chain, it));
            let admitted = admitted.map_err(|error| error.to_string())?;
            if let Ok(Some(entry)) = self.precheck(admitted, false)
                && !has_one_sender(&entry)
            {
                entries.push(Arc::new(entry));
            }
        }
        Ok(entries)
    }
}
