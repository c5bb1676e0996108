//! Makes a gate's next trust file from its present one. Exports, updates, renewals, the page and the packages all
//! end in [`NextTrust::finish`], and only fetch what it asks for.
//!
//! Whatever the present file knew and the next one lacks is a [`Notice`]. A history that contradicts the present
//! file is an [`Alarm`], with evidence for the caller to keep.

use std::collections::BTreeSet;

use cairn_proto::v1;

use super::history::{self, Alarm, Refusal};
use super::map_key::MapKey;
use super::notice::Notice;
use super::{MAX_LIFETIME_MS, Trust, TrustError, TrustedLedger, UpdateError, statements};
use crate::chain::Chain;
use crate::data::checkpoint::CertifiedCheckpoint;
use crate::data::log::ProofError;
use crate::hash::Hash;

/// Where the newer state comes from.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Source {
    /// Nodes, asked by whoever looks after the gate. That person chooses the lifetime, and accepts a restart.
    Export {
        /// For how long after its checkpoint the file lasts.
        lifetime_ms: u64,
    },
    /// Nodes, asked by the gate itself.
    Renewal,
    /// A file that anybody may have brought.
    File {
        /// Its end, which nobody has signed.
        not_after_ms: u64,
    },
}

/// What is collected for the next trust file.
#[derive(Debug, Clone)]
pub struct NextTrust {
    present: Option<Trust>,
    source: Source,
    own: TrustedLedger,
    /// None keeps those of the present file.
    others: Option<Vec<TrustedLedger>>,
    proofs: Vec<v1::MapReceipt>,
    named: BTreeSet<MapKey>,
    /// What a search has found: keys, and the subjects of entries without a body. None if no index has answered.
    found: Option<BTreeSet<Result<MapKey, Hash>>>,
    /// Whether the log is proven to extend that of the present file, or proven not to.
    extends: Option<bool>,
}

/// The next trust file.
#[derive(Debug, Clone)]
pub struct Renewed {
    /// The file.
    pub trust: Trust,
    /// What whoever looks after the gate has to be told.
    pub notices: Vec<Notice>,
    /// The members have replaced entries that the present file covered. The file follows them all the same, because
    /// the gate would otherwise close when it ends.
    pub alarm: Option<Alarm>,
}

/// A proof is under other members than the checkpoint.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("the members have just changed; try again")]
pub struct MembersChanged;

impl NextTrust {
    /// Begins with a node's newest checkpoint. `changes` begin at the genesis, and may go beyond it.
    pub fn from_nodes(
        present: Option<Trust>,
        source: Source,
        chain: &Chain,
        changes: &[v1::EpochChange],
        newest: &CertifiedCheckpoint,
    ) -> Result<NextTrust, TrustError> {
        let epochs = usize::try_from(newest.header().epoch).unwrap_or(usize::MAX);
        let own = v1::TrustedLedger {
            genesis: chain.bytes.clone(),
            epoch_changes: changes.iter().take(epochs).cloned().collect(),
            checkpoint: Some(newest.to_proto()),
        };
        Ok(NextTrust {
            present,
            source,
            own: TrustedLedger::read(0, &own)?,
            others: None,
            proofs: Vec::new(),
            named: BTreeSet::new(),
            found: None,
            extends: None,
        })
    }

    /// Takes the ledgers and proofs of a file that was brought. The recognitions that it names count as unnamed,
    /// because anybody could otherwise make the gate follow another region.
    pub fn from_file(present: Trust, newer: &Trust) -> NextTrust {
        let not_after_ms = newer.not_after_ms();
        NextTrust {
            present: Some(present),
            source: Source::File { not_after_ms },
            own: newer.own().clone(),
            others: Some(newer.ledgers[1..].to_vec()),
            proofs: newer.proofs().cloned().collect(),
            named: BTreeSet::new(),
            found: None,
            extends: None,
        }
    }

    /// Sets the other ledgers of an export.
    pub fn set_others(&mut self, others: Vec<TrustedLedger>) {
        self.others = Some(others);
    }

    /// Notes that an export has named this key. Gates without a region in their policy follow a named recognition.
    pub fn name(&mut self, key: MapKey) {
        self.named.insert(key);
    }

    /// Takes verified entries that a search for `STATEMENT_KINDS` has found.
    pub fn add_found(&mut self, entries: &[v1::Entry]) {
        let entries = entries.iter().filter_map(|it| it.entry.as_ref());
        let found = self.found.get_or_insert_default();
        found.extend(entries.filter_map(MapKey::written_by));
    }

    /// The keys that have to be proven.
    pub fn keys(&self) -> BTreeSet<MapKey> {
        let known = self.present.iter().flat_map(Trust::proofs).map(MapKey::of);
        let new = self.found.iter().flatten().flatten().chain(&self.named);
        known.chain(new.cloned()).collect()
    }

    /// Takes a node's verified proof of a key. A proof counts only if it is no older than the file, so an older
    /// one, as a replica may give, sets the file's checkpoint back.
    pub fn add_proof(&mut self, mut receipt: v1::MapReceipt) -> Result<(), MembersChanged> {
        let checkpoint = receipt.checkpoint.clone().unwrap_or_default();
        let certified = self.own.epochs.certify(&checkpoint).ok();
        let certified = certified.filter(|it| it.header().epoch == self.own.newest.header().epoch);
        let certified = certified.ok_or(MembersChanged)?;
        if certified.header().height < self.own.height() {
            (self.own.newest, self.extends) = (certified, None);
        }
        // The file has these once for all proofs.
        receipt.epoch_changes.clear();
        self.proofs.push(receipt);
        Ok(())
    }

    /// The consistency proof that a node still has to give. Ask for it after the last proof of a key.
    pub fn consistency_request(&self) -> Option<v1::GetConsistencyProofRequest> {
        let present = self.present.as_ref()?;
        if self.extends.is_some() {
            return None;
        }
        history::check(present, present.own(), &self.own).ok()?;
        history::consistency_request(present.own(), &self.own)
    }

    /// Takes the answer. An error only shows that this node has proven nothing.
    pub fn add_consistency(&mut self, proof: &v1::ConsistencyProof) -> Result<(), ProofError> {
        if let Some(present) = &self.present {
            self.extends = Some(history::extends(present.own(), &self.own, proof)?);
        }
        Ok(())
    }

    /// The next file, or why the present one has to stay.
    pub fn finish(&self) -> Result<Renewed, Refusal> {
        // A file is brought to gates that have no network.
        if !matches!(self.source, Source::File { .. }) && self.consistency_request().is_some() {
            return Err(Refusal::NoConsistencyProof);
        }
        let (present, mut notices) = (self.present.as_ref(), self.gaps_of_search());
        let (own, alarm) = match present {
            Some(present) => self.own_after(present, &mut notices)?,
            None => (self.own.clone(), None),
        };
        let others = self.other_ledgers(&mut notices)?;
        let (not_after_ms, lifetime_ms) = self.end(&own, &mut notices);
        let merge = statements::Merge {
            present,
            own: &own,
            others: &others,
            named: &self.named,
        };
        let proofs = merge.with(&self.proofs, &mut notices);
        let ledgers = std::iter::once(&own).chain(&others);
        let file = v1::TrustFile {
            ledgers: ledgers.map(TrustedLedger::to_proto).collect(),
            not_after_ms,
            rejections: proofs.rejections,
            recognitions: proofs.named_recognitions,
        };
        let is_implied = not_after_ms.checked_sub(lifetime_ms) == Some(own.as_of_ms());
        let supplement = v1::TrustSupplement {
            recognitions: proofs.other_recognitions,
            lifetime_ms: if is_implied { 0 } else { lifetime_ms },
        };
        Ok(Renewed {
            trust: Trust::supplemented(file, supplement).map_err(UpdateError::from)?,
            notices,
            alarm,
        })
    }

    /// For callers that store no evidence: after any alarm, the present file stays, because it is the evidence.
    pub fn finish_without_evidence(&self) -> Result<Renewed, Refusal> {
        let mut next = self.finish()?;
        let Some((alarm, present)) = next.alarm.take().zip(self.present.as_ref()) else {
            return Ok(next);
        };
        let error = UpdateError::Fork {
            chain_id: self.own.chain.id,
            found: self.own.height(),
            known: present.own().height(),
        };
        let (alarm, error) = (alarm.into(), error.into());
        Err(Refusal::Conflict { alarm, error })
    }

    fn is_export(&self) -> bool {
        matches!(self.source, Source::Export { .. })
    }

    fn gaps_of_search(&self) -> Vec<Notice> {
        // A gate that renews its file from replicas would say so every ten minutes.
        if !self.is_export() {
            return Vec::new();
        }
        let Some(found) = &self.found else {
            return vec![Notice::NotSearched];
        };
        // A key that was only found may be that of another region with the same subject.
        let keys = &self.named;
        let withheld = found.iter().filter_map(|it| it.as_ref().err());
        let unknown = withheld.filter(|subject| !keys.iter().any(|key| key.is_about(&subject.0)));
        unknown.copied().map(Notice::Restricted).collect()
    }

    fn own_after(
        &self,
        present: &Trust,
        notices: &mut Vec<Notice>,
    ) -> Result<(TrustedLedger, Option<Alarm>), Refusal> {
        let known = present.own();
        match history::check(present, known, &self.own) {
            Err(Refusal::Restarted { from, height, .. }) if self.is_export() => {
                notices.push(Notice::Restarted { from, height });
                return Ok((self.own.clone(), None));
            }
            checked => checked?,
        }
        let (found, own) = (self.own.height(), known.height());
        if found < own && self.is_export() {
            notices.push(Notice::NodesBehind { found, own });
        } else if found < own {
            return Err(UpdateError::Older { found, own }.into());
        }
        let is_rewritten = self.extends == Some(false) || history::logs_differ(known, &self.own);
        let alarm = is_rewritten.then(|| Alarm::of_rewritten_log(present, &self.own));
        Ok((later(known, &self.own)?, alarm))
    }

    /// The ledgers behind the own one, by chain id.
    fn other_ledgers(&self, notices: &mut Vec<Notice>) -> Result<Vec<TrustedLedger>, Refusal> {
        let mut all = self.others.clone().unwrap_or_default();
        let is_chosen = self.is_export() && self.others.is_some();
        if let Some(present) = &self.present {
            for known in &present.ledgers[1..] {
                let chain_id = known.chain.id;
                match all.iter_mut().find(|it| it.chain.id == chain_id) {
                    None if is_chosen => notices.push(Notice::LedgerRemoved(chain_id)),
                    None => all.push(known.clone()),
                    Some(found) => match history::check(present, known, found) {
                        Ok(()) => *found = later(known, found)?,
                        Err(_) if is_chosen => notices.push(Notice::LedgerReplaced(chain_id)),
                        // No alarm, because anybody can add a ledger of their own, and fork it.
                        Err(Refusal::Conflict { error, .. }) => return Err((*error).into()),
                        Err(refusal) => return Err(refusal),
                    },
                }
            }
        }
        all.sort_by_key(|ledger| ledger.chain.id);
        Ok(all)
    }

    /// When the next file ends, and the lifetime that it passes on.
    fn end(&self, own: &TrustedLedger, notices: &mut Vec<Notice>) -> (u64, u64) {
        let after = |lifetime_ms: u64| own.as_of_ms().saturating_add(lifetime_ms);
        let present = self.present.as_ref();
        let lifetime_ms = present.map_or(0, Trust::lifetime_ms);
        let end_ms = match self.source {
            Source::Export { lifetime_ms } => return (after(lifetime_ms), lifetime_ms),
            Source::Renewal => after(lifetime_ms),
            Source::File { not_after_ms } if not_after_ms > after(lifetime_ms) => {
                notices.push(Notice::LifetimeKept(lifetime_ms));
                after(lifetime_ms)
            }
            Source::File { not_after_ms } => not_after_ms,
        };
        let end_ms = end_ms.max(present.map_or(0, Trust::not_after_ms));
        (end_ms.min(after(MAX_LIFETIME_MS)), lifetime_ms)
    }
}

/// The later of two states of one history.
fn later(known: &TrustedLedger, found: &TrustedLedger) -> Result<TrustedLedger, UpdateError> {
    if (found.height(), found.as_of_ms()) < (known.height(), known.as_of_ms()) {
        return Ok(known.clone());
    }
    // Ended epochs keep their certificates: the keys of former members could make new ones with a later time.
    let mut ledger = found.to_proto();
    let first_seen = known.epochs.changes_after(0);
    for (change, first) in ledger.epoch_changes.iter_mut().zip(first_seen) {
        change.clone_from(first);
    }
    Ok(TrustedLedger::read(0, &ledger)?)
}
