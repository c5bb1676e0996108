//! Whether a newer state of a ledger continues the one in a trust file, and the evidence if it does not.

use bytes::Bytes;
use cairn_proto::v1;

use super::{FILE_LABEL, Trust, TrustedLedger, UpdateError};
use crate::chain;
use crate::data::log::{self, ProofError, TreeId};
use crate::encoding::file;
use crate::verify::rollback;

/// In evidence, the label of the state that contradicts the trust file.
const OTHER_LABEL: &str = "CAIRN OTHER HISTORY";

/// Why the present trust file stays.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Refusal {
    /// The newer state is of no use, and shows no misbehaviour.
    #[error(transparent)]
    Unusable(#[from] UpdateError),
    /// Keys that were replaced since can sign a restart, so a person has to decide.
    #[error(
        "a disaster recovery went back to block {from}, and the trust file here has block {height}, which was dropped. If \
         the institutions confirm that recovery, put the new file in its place by hand"
    )]
    Restarted {
        /// The last block that is still valid.
        from: u64,
        /// The block of the present file.
        height: u64,
        /// What the headers alone show.
        error: Box<UpdateError>,
    },
    /// With the present file, the gate still recognises passes of the other history.
    #[error("{alarm}")]
    Conflict {
        /// What was found.
        alarm: Box<Alarm>,
        /// What the headers alone show.
        error: Box<UpdateError>,
    },
    /// The caller has not asked for it.
    #[error("no node has proven that its log extends that of the trust file")]
    NoConsistencyProof,
}

impl Refusal {
    /// Whether the two states are of different histories.
    pub fn is_fork(&self) -> bool {
        match self {
            Refusal::Restarted { .. } | Refusal::Conflict { .. } => true,
            Refusal::Unusable(error) => matches!(error, UpdateError::Fork { .. }),
            Refusal::NoConsistencyProof => false,
        }
    }
}

/// Members have certified two histories.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{finding}")]
pub struct Alarm {
    finding: String,
    /// The present trust file, without its supplement.
    known: Bytes,
    /// What contradicts it, as text.
    other: Bytes,
}

impl Alarm {
    /// The text of a file of evidence, with this alarm. Further attempts to renew the same trust file add nothing.
    pub fn added_to(&self, evidence: &[u8]) -> Vec<u8> {
        if evidence
            .windows(self.known.len())
            .any(|it| it == self.known)
        {
            return evidence.to_vec();
        }
        [
            evidence,
            self.finding.as_bytes(),
            b"\n",
            &self.known,
            &self.other,
        ]
        .concat()
    }

    fn new(finding: String, present: &Trust, other: Bytes) -> Alarm {
        let known = file::write(FILE_LABEL, &present.file);
        Alarm {
            finding,
            known,
            other,
        }
    }

    fn of_other_history(finding: String, present: &Trust, found: &TrustedLedger) -> Alarm {
        let other = file::write(OTHER_LABEL, &found.to_proto());
        Alarm::new(finding, present, other)
    }

    pub(super) fn of_rewritten_log(present: &Trust, found: &TrustedLedger) -> Alarm {
        let finding = format!(
            "a rollback: the log of the certified block {} lacks entries that were certified with block {}",
            found.height(),
            present.own().height()
        );
        Alarm::of_other_history(finding, present, found)
    }
}

/// Checks that the certificates of `found` may be of one history with `known`, which is a ledger of `present`.
pub(super) fn check(
    present: &Trust,
    known: &TrustedLedger,
    found: &TrustedLedger,
) -> Result<(), Refusal> {
    if known.chain.id != found.chain.id {
        let (found, own) = (found.chain.id, known.chain.id);
        return Err(UpdateError::OtherLedger { found, own }.into());
    }
    let fork = fork(known, found);
    if let Some(error) = fork.clone() {
        if let Some(from) = restart_that_drops(known, found) {
            let height = known.height();
            return Err(Refusal::Restarted {
                from,
                height,
                error: error.into(),
            });
        }
        // A file or a node that is left over from before a restart accuses nobody.
        if restart_that_drops(found, known).is_some() {
            return Err(error.into());
        }
    }
    let alarm = rolled_back(present, known, found).or_else(|| {
        let finding = fork.as_ref()?.to_string();
        Some(Alarm::of_other_history(finding, present, found))
    });
    let (found, own) = (found.height(), known.height());
    alarm.map_or(Ok(()), |alarm| {
        Err(Refusal::Conflict {
            alarm: Box::new(alarm),
            error: fork.unwrap_or(UpdateError::Older { found, own }).into(),
        })
    })
}

/// The alarm if `found` was cosigned after a higher block of its epoch, which may be the one that ended it.
fn rolled_back(present: &Trust, known: &TrustedLedger, found: &TrustedLedger) -> Option<Alarm> {
    let proven = rollback::below(&found.newest, known.certificates())?;
    let evidence = proven.write_file(&known.chain, known.epochs.changes_after(0));
    Some(Alarm::new(proven.to_string(), present, evidence))
}

/// The block from which `later` was restarted, if that has dropped the newest one of `earlier`.
fn restart_that_drops(earlier: &TrustedLedger, later: &TrustedLedger) -> Option<u64> {
    let abandoned = later.epochs.abandons(&earlier.epochs).map(|(_, from)| from);
    let from = abandoned.or(later.epochs.restarted_from(earlier.newest.header().epoch));
    from.filter(|from| *from < earlier.height())
}

/// The first two blocks that no history has both of.
fn fork(known: &TrustedLedger, found: &TrustedLedger) -> Option<UpdateError> {
    let chain_id = known.chain.id;
    let both = known.epochs.newest().epoch.min(found.epochs.newest().epoch);
    let members = |ledger: &TrustedLedger, epoch| ledger.epochs.set(epoch).map(chain::members_hash);
    let differing = (1..=both).find(|epoch| members(known, *epoch) != members(found, *epoch));
    let (known, found) = match differing {
        Some(epoch) => (
            known.end_of(epoch - 1)?.position,
            found.end_of(epoch - 1)?.position,
        ),
        None => {
            let mut pairs = known.pins().flat_map(|a| found.pins().map(move |b| (a, b)));
            pairs.find(|(a, b)| a.contradicts(b))?
        }
    };
    Some(UpdateError::Fork {
        chain_id,
        found: found.height,
        known: known.height,
    })
}

/// Whether the logs have the same size, and other entries.
pub(super) fn logs_differ(known: &TrustedLedger, found: &TrustedLedger) -> bool {
    let (old, new) = (known.newest.header(), found.newest.header());
    old.tree_size == new.tree_size && old.log_root != new.log_root
}

/// The request whose answer proves that the longer log of `found` extends that of `known`, or that it does not.
pub(super) fn consistency_request(
    known: &TrustedLedger,
    found: &TrustedLedger,
) -> Option<v1::GetConsistencyProofRequest> {
    let size = known.newest.header().tree_size;
    let new_size = found.newest.header().tree_size;
    let old_size = size - u64::from(hides_old_root(size));
    (0 < size && size < new_size).then_some(v1::GetConsistencyProofRequest { old_size, new_size })
}

/// A consistency proof from a power of two omits the old root, so that another history looks like any false proof.
/// The proof from one leaf less begins with the parts of that root.
fn hides_old_root(size: u64) -> bool {
    size > 2 && size.is_power_of_two()
}

/// What the answer to [`consistency_request`] proves. So one node cannot raise an alarm by a false proof.
pub(super) fn extends(
    known: &TrustedLedger,
    found: &TrustedLedger,
    proof: &v1::ConsistencyProof,
) -> Result<bool, ProofError> {
    let (old, new, tree) = (&known.newest, &found.newest, TreeId::LEDGER.hash());
    let (size, new_size) = (old.header().tree_size, new.header().tree_size);
    let verify = |root, path| tree.verify_consistency(size, &root, new_size, new.log_root(), path);
    let path = log::read_path(&proof.path)?;
    if hides_old_root(size) {
        let parts = path.split_at_checked(size.ilog2() as usize + 1);
        let Some(([second_last, last, before @ ..], rest)) = parts else {
            return Err(ProofError::TooShort { len: path.len() });
        };
        let pair = tree.node(second_last, last);
        let root = (before.iter()).fold(pair, |right, left| tree.node(left, &right));
        return verify(root, rest).map(|()| root == *old.log_root());
    }
    match verify(*old.log_root(), &path) {
        Err(ProofError::WrongOldRoot { computed, .. }) => verify(computed, &path).map(|()| false),
        verified => verified.map(|()| true),
    }
}
