//! What changes while a gate runs: its trust file, its policy, and the changes of members that it scans.

use super::super::change::{PREFIX, Part};
use super::scanned::{Conflict, Scan, Seen, base};
use super::{Gate, GatePolicy};
use crate::verify::health_codes::trust::{Trust, TrustedLedger};

impl Gate {
    /// The trust file in use.
    pub fn trust(&self) -> &Trust {
        &self.trust
    }

    /// Uses another policy from now on.
    pub fn set_policy(&mut self, policy: GatePolicy) {
        self.policy = policy;
    }

    /// Uses another trust file from now on. For each ledger of which it has another checkpoint, it replaces
    /// the scanned changes. Returns those that it shows to be false.
    pub fn renew(&mut self, trust: Trust) -> Vec<Conflict> {
        let older = std::mem::replace(&mut self.trust, trust);
        let seen = std::mem::take(&mut self.seen);
        let mut known: Vec<_> = older.ledgers().iter().zip(seen).collect();
        let mut conflicts = Vec::new();
        for newer in self.trust.ledgers() {
            let mut ids = known.iter().map(|(old, _)| old.chain().id);
            let at = ids.position(|id| id == newer.chain().id);
            self.seen.push(match at.map(|at| known.swap_remove(at)) {
                None => Seen::new(newer),
                Some((old, seen)) if base(old) == base(newer) => seen,
                Some((_, seen)) => {
                    let (seen, conflict) = seen.renewed(newer, self.policy.clock_tolerance_ms);
                    conflicts.extend(conflict);
                    seen
                }
            });
        }
        conflicts
    }

    /// Takes a scanned part of a change of members. None if `text` is something else, such as a pass.
    pub fn scan(&mut self, text: &str) -> Option<Scan> {
        if !text.starts_with(PREFIX) {
            return None;
        }
        let Some(part) = Part::from_text(text) else {
            return Some(Scan::Damaged);
        };
        Some(match self.ledger_of(&part.chain_tag) {
            Ok(at) => self.seen[at].scan(&self.trust.ledgers()[at], &part),
            Err(_) => Scan::OtherLedger,
        })
    }

    /// The alarms that last until a new trust file comes: one for each ledger whose scanned changes conflict.
    pub fn conflicts(&self) -> Vec<Conflict> {
        self.seen.iter().filter_map(Seen::conflict).collect()
    }

    /// The newest epoch that was learnt by scanning, for each ledger of the trust file.
    pub fn scanned_epochs(&self) -> Vec<Option<u64>> {
        self.seen.iter().map(Seen::newest_epoch).collect()
    }

    /// What was scanned, as a text to store beside the trust file.
    pub fn scanned(&self) -> String {
        let ledgers = self.trust.ledgers().iter().zip(&self.seen);
        let lines = ledgers.flat_map(|(trusted, seen)| seen.lines(trusted));
        lines.map(|line| line + "\n").collect()
    }

    /// Replaces what was scanned by a text of [`Gate::scanned`], and verifies it again. What is damaged,
    /// or was scanned under another trust file, is left out.
    pub fn restore(&mut self, scanned: &str) {
        for (trusted, seen) in self.trust.ledgers().iter().zip(&mut self.seen) {
            seen.restore(trusted, parts_of(trusted, scanned));
        }
    }
}

fn parts_of(trusted: &TrustedLedger, scanned: &str) -> impl Iterator<Item = Part> {
    let (base, tag) = (base(trusted), trusted.tag());
    let lines = scanned.lines().skip_while(move |line| *line != base);
    let parts = lines.filter_map(Part::from_text);
    parts.filter(move |part| part.chain_tag == tag)
}
