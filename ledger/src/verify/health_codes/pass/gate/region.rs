//! Whose recognitions and rejections a gate follows: those of its own region, and no others.
//!
//! The policy or the trust file can name that region. Otherwise the gate infers the region, but only for
//! recognitions: a rejection admits somebody whom an order stops, which must not rest on a guess.

use std::collections::BTreeSet;

use super::{Gate, GatePolicy, Proven};
use crate::chain::chain_tag;
use crate::hash::Hash;
use crate::verify::health_codes::pass::rejection::Rejection;
use crate::verify::health_codes::trust::ProvenRecognition;

impl GatePolicy {
    /// The regions whose rejections of orders the gate follows.
    pub(super) fn followed_rejections(&self) -> &[String] {
        self.list_or_region(&self.rejections_of)
    }

    fn list_or_region<'a>(&'a self, list: &'a [String]) -> &'a [String] {
        if list.is_empty() {
            self.region.as_slice()
        } else {
            list
        }
    }

    /// The regions in which the gate can be, judging by the other keys. Empty: any region.
    fn possible_regions(&self) -> BTreeSet<&String> {
        let accepted = BTreeSet::from_iter(&self.regions);
        let followed = BTreeSet::from_iter(&self.rejections_of);
        if accepted.is_disjoint(&followed) {
            &accepted | &followed
        } else {
            &accepted & &followed
        }
    }
}

impl Gate {
    /// Checks that the gate's region recognises the code of another ledger.
    pub(super) fn check_recognition(&self, proven: &Proven, now_ms: u64) -> Result<(), Rejection> {
        let chain_id = proven.chain_id;
        let named = of_ledger(self.trust.recognitions(), chain_id);
        let mut all = of_ledger(self.trust.other_recognitions(), chain_id);
        all.extend(&named);

        let regions = self.policy.list_or_region(&self.policy.recognitions_of);
        if !regions.is_empty() {
            all.retain(|known| regions.contains(&known.recognition.region));
            if all.is_empty() {
                let regions = regions.to_vec();
                return Err(Rejection::NotRecognised { chain_id, regions });
            }
            return self.check_any(&all, proven, now_ms);
        }
        if !named.is_empty() {
            return self.check_any(&named, proven, now_ms);
        }

        let possible = self.policy.possible_regions();
        all.retain(|known| possible.is_empty() || possible.contains(&known.recognition.region));
        match all[..] {
            // Whichever region the gate is in, that region has recorded nothing, so the policy alone decides.
            [] => Ok(()),
            [only] => match self.check_any(&all, proven, now_ms) {
                Err(Rejection::RecognitionEnded { .. }) if possible.len() != 1 => {
                    let region = only.recognition.region.clone();
                    Err(Rejection::InferredRecognitionEnded { chain_id, region })
                }
                checked => checked,
            },
            _ => {
                let candidates = all.iter().map(|known| known.recognition.region.clone());
                Err(Rejection::RegionNeeded {
                    chain_id,
                    candidates: candidates.collect(),
                })
            }
        }
    }

    /// Checks that one of these recognitions is in force, and covers the code.
    fn check_any(
        &self,
        recognitions: &[&ProvenRecognition],
        proven: &Proven,
        now_ms: u64,
    ) -> Result<(), Rejection> {
        let chain_id = proven.chain_id;
        // A status that is not accepted has a reason of its own.
        let accepted = proven
            .effective
            .filter(|status| self.policy.accept.contains(status));
        let mut why = None;
        for known in recognitions {
            let given = &known.recognition;
            let until_ms = known.ended_ms.unwrap_or(given.not_after_ms);
            if known.ended_ms.is_some() || self.is_over(until_ms, now_ms) {
                why = why.or(Some(Rejection::RecognitionEnded { chain_id, until_ms }));
            } else if !given.regions.contains(&proven.state.region) {
                why = Some(Rejection::Region(proven.state.region.clone()));
            } else if accepted.is_some_and(|status| !given.statuses.contains(&status.into())) {
                why = Some(Rejection::OtherLedger(chain_tag(&chain_id)));
            } else {
                return Ok(());
            }
        }
        Err(why.unwrap_or(Rejection::OtherLedger(chain_tag(&chain_id))))
    }
}

fn of_ledger(recognitions: &[ProvenRecognition], chain_id: Hash) -> Vec<&ProvenRecognition> {
    let is_about = |known: &&ProvenRecognition| known.recognition.genesis_hash == chain_id.0[..];
    recognitions.iter().filter(is_about).collect()
}
