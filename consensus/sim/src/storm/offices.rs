//! What offices submit in a storm: health codes, erasures, and changes of members, keys and edition. Nobody waits for the outcome.

use std::time::Duration;

use cairn_consensus::Core;
use cairn_ledger::apps::health_codes::code::DAY_MS;
use cairn_ledger::chain::NEWEST_RULES;
use cairn_ledger::data::admission::Admitted;
use cairn_ledger::encoding::canonical;
use cairn_ledger::governance::members;
use cairn_proto::v1::{self, EntryKind};
use prost::Message;
use tokio::time::Instant;

use super::Storm;
use super::registers::erasure_mark;
use crate::fixture::{GRANTERS, Ledger};
use crate::mechanisms::Mechanism;
use crate::notes::Mark;

const SIZES: std::ops::RangeInclusive<usize> = 3..=6;

/// The mark that an entry with this status hits.
fn mark_of(entry: &Admitted, status: &v1::EntryStatus) -> Option<Mark> {
    let kind = entry.envelope.kind();
    if kind == EntryKind::Transaction && status.reason() == v1::RejectReason::VersionConflict {
        return Some(Mark::TransactionConflicted);
    }
    if status.height == 0 || status.reason != 0 {
        return None;
    }
    let is_approved = entry.signed.signatures.len() > 1;
    match kind {
        EntryKind::CodeIssue => Some(Mark::CodesIssued),
        EntryKind::NamedValue => Some(Mark::ValuePut),
        EntryKind::Transaction if is_approved => Some(Mark::TransactionApproved),
        EntryKind::Transaction => Some(Mark::TransactionRecorded),
        EntryKind::BodyErasure => erasure_mark(&canonical::decode(entry.body()).ok()?),
        _ => None,
    }
}

impl Storm {
    pub(super) fn submit(&mut self, core: Core, entry: Admitted) {
        let (trace, wait_for) = (self.world.trace.clone(), v1::WaitFor::Committed);
        let notes = self.world.notes.clone();
        self.commands.spawn(async move {
            let answer = core.submit(vec![entry.clone()], wait_for).await;
            let status = core
                .wait(&entry.id, wait_for, Instant::now() + Duration::from_secs(3))
                .await;
            if let Some(mark) = status
                .as_ref()
                .ok()
                .and_then(|status| mark_of(&entry, status))
            {
                notes.mark(mark);
            }
            let status = status.map(|it| (it.state(), it.reason(), it.height));
            trace.event(format_args!(
                "submitted {:?}: {answer:?} {status:?}",
                entry.envelope.kind()
            ));
        });
    }

    fn signed(&self, kind: EntryKind, body: &impl Message, offices: &[u64]) -> Admitted {
        self.world
            .ledger
            .signed_by_members(kind, canonical::encode(body), offices, self.rng.next())
    }

    pub(super) fn offices(&self) -> Vec<u64> {
        self.members.members.iter().map(Ledger::office_of).collect()
    }

    pub(super) fn issue_codes(&mut self) -> Option<()> {
        let (_, core) = self.any_running()?;
        let entry = self
            .world
            .ledger
            .codes(self.rng.next(), self.rng.between(1, 40));
        self.submit(core, entry);
        Some(())
    }

    pub(super) fn erase(&mut self, how: Mechanism) -> Option<()> {
        let (_, core) = self.any_running()?;
        let is_of_values = self.mechanisms.has(Mechanism::Register) && self.rng.per_mille(500);
        let mut body = v1::BodyErasure::default();
        if how == Mechanism::ErasureOfKind {
            body.set_kind(if is_of_values {
                EntryKind::NamedValue
            } else {
                EntryKind::Evidence
            });
            body.through_height = core
                .status()
                .applied_height
                .checked_sub(self.rng.between(0, 20))?;
            body.before_ms = self.world.now_ms() + 2 * DAY_MS;
        } else if is_of_values {
            body = self.erasure_of_values(&core)?;
        } else {
            let acknowledged = self.oracle.acknowledged().into_iter();
            let left = acknowledged.filter(|it| {
                it.height > self.erased_through && self.world.ledger.is_secret(it.by.1)
            });
            let chosen: Vec<_> = left.filter(|_| self.rng.per_mille(700)).collect();
            self.erased_through = chosen.iter().map(|it| it.height).max()?;
            let mut ids: Vec<_> = chosen.iter().map(|it| it.id.0).collect();
            ids.sort_unstable();
            body.entry_ids = ids.concat().into();
        }
        body.legal_basis = "a law".to_owned();
        let entry = self.signed(EntryKind::BodyErasure, &body, &GRANTERS);
        self.erasures.push((how, entry.id));
        self.submit(core, entry);
        Some(())
    }

    pub(super) fn change_edition(&mut self) -> Option<()> {
        let (_, core) = self.any_running()?;
        let status = core.status();
        let body = v1::RulesChange {
            rules_version: Some(status.rules.rules_version + 1).filter(|it| *it <= NEWEST_RULES)?,
            from_height: status.applied_height + self.rng.between(3, 30),
        };
        self.submit(
            core,
            self.signed(EntryKind::RulesChange, &body, &self.offices()),
        );
        Some(())
    }

    /// The prepared change, as any running node has it.
    pub(super) fn prepared(&self) -> Option<v1::MemberSet> {
        let running = self.world.running().into_iter();
        let (_, core) = running.max_by_key(|(_, core)| core.status().applied_height)?;
        let prepared = members::last_prepared(&core.applied_state().ok()?).ok()?;
        prepared.filter(|it| it.epoch == self.members.epoch + 1)
    }

    /// The next members: without the one that `leaves`, and with a new one if one `joins`.
    fn next_members(&self, leaves: Option<u64>, joins: bool) -> v1::MemberSet {
        let mut next = self.members.clone();
        next.epoch += 1;
        next.members.retain(|it| Some(it.raft_id) != leaves);
        next.members
            .extend(joins.then(|| self.world.ledger.newcomer(self.rng.next() >> 8)));
        let (count, policy) = (
            u32::try_from(next.members.len()).unwrap(),
            next.policy.as_mut().unwrap(),
        );
        policy.threshold = 1 + if policy.detect_only {
            count / 2
        } else {
            count.div_ceil(2)
        };
        next
    }

    pub(super) fn change_members(&mut self) -> Option<()> {
        if let Some(prepared) = self.prepared() {
            // One office is enough for an activation.
            return self.propose(prepared, &[*self.rng.pick(&self.offices())?]);
        }
        // The first member may be the only notary.
        let leaves = self
            .rng
            .pick(&self.members.members[1..])
            .filter(|_| self.rng.per_mille(500));
        let next = self.next_members(
            leaves.map(|it| it.raft_id),
            leaves.is_none() || self.rng.per_mille(500),
        );
        SIZES.contains(&next.members.len()).then_some(())?;
        if self.rng.per_mille(400) {
            return self.propose(next, &self.offices());
        }
        let body = v1::MembershipPreparation {
            next_members: Some(next),
            withdraw: false,
        };
        self.submit(
            self.any_running()?.1,
            self.signed(EntryKind::MembershipPreparation, &body, &self.offices()),
        );
        Some(())
    }

    pub(super) fn change_keys(&mut self) -> Option<()> {
        let (id, mut next) = (self.any_node(), self.next_members(None, false));
        let member = next.members.iter_mut().find(|it| it.raft_id == id)?;
        let new = self.world.ledger.newcomer(self.rng.next() >> 8);
        (member.cosign_key, member.peer_id) = (new.cosign_key, new.peer_id);
        self.propose(next, &self.offices())
    }

    pub(super) fn replace(&mut self, id: u64) -> Option<()> {
        self.propose(self.next_members(Some(id), true), &self.offices())
    }

    fn propose(&mut self, next: v1::MemberSet, offices: &[u64]) -> Option<()> {
        let (_, core) = self.any_running()?;
        self.proposed.push(next.clone());
        // Once the leader can know of a loss, it has to refuse what the ledger would not survive.
        if self
            .unnoticed_loss()
            .is_some_and(|id| !self.survives_loss_of(id))
        {
            self.proposed.pop();
            return None;
        }
        self.world.network.observer.members_change();
        self.world
            .network
            .observer
            .members_may_shrink_to(*SIZES.start() as u64);
        let body = v1::MembershipChange {
            next_members: Some(next),
        };
        self.submit(
            core,
            self.signed(EntryKind::MembershipChange, &body, offices),
        );
        Some(())
    }
}
