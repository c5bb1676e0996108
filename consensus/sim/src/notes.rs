//! The notes of a simulation: injected faults, marks that were hit, and violations.
//!
//! A mark is a rare situation that a campaign must have reached; otherwise it did not test what it
//! should. Marks are detected from outside, in messages, disks and status, so nodes contain no code
//! for them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use crate::invariants::Violation;
use crate::mechanisms::{Mechanisms, Pair};

/// Rare situations that a campaign must reach.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Mark {
    ElectedDuringInstall,
    CrashBetweenGuardAndSend,
    CrashBeforeThePointerMoved,
    CrashAfterThePointerMoved,
    LeaderChangeWithEntriesInFlight,
    LogTruncatedOnAFollower,
    CertificateFromAProposal,
    JointConfigurationInterrupted,
    FullDiskOnLeader,
    ClockAheadLeaderUnheard,
    MemberBehindThePurge,
    FailedSyncStoppedANode,
    DamageStoppedANode,
    EvidenceKept,
    EntryHeldBackByTheLeader,
    CopyAcrossAnEpoch,
    CheckpointForced,
    ConflictingCopyRejected,
    LiarLed,
    LiarAskedForPromises,
    LiarsCopyRejected,
    DeceivedMemberStopped,
    LogTornByPowerLoss,
    StartedAboveItsCertificate,
    RecoveredFromALostDisk,
    OmittingLeaderDeposed,
    OldCopyStopped,
    RemovalFinished,
    TransferContinued,
    RepairedWhileTakingPart,
    RepairedAfterAStop,
    RepairedBeforeTheStart,
    LogRepaired,
    KeysSwitched,
    CompactionReadDamage,
    TwoStatesDamaged,
    CodesIssued,
    ValuePut,
    TransactionRecorded,
    TransactionApproved,
    TransactionConflicted,
    ValueErasedByPosition,
    ValuesErasedByKind,
}

impl Mark {
    pub const ALL: [Mark; 43] = [
        Mark::ElectedDuringInstall,
        Mark::CrashBetweenGuardAndSend,
        Mark::CrashBeforeThePointerMoved,
        Mark::CrashAfterThePointerMoved,
        Mark::LeaderChangeWithEntriesInFlight,
        Mark::LogTruncatedOnAFollower,
        Mark::CertificateFromAProposal,
        Mark::JointConfigurationInterrupted,
        Mark::FullDiskOnLeader,
        Mark::ClockAheadLeaderUnheard,
        Mark::MemberBehindThePurge,
        Mark::FailedSyncStoppedANode,
        Mark::DamageStoppedANode,
        Mark::EvidenceKept,
        Mark::EntryHeldBackByTheLeader,
        Mark::CopyAcrossAnEpoch,
        Mark::CheckpointForced,
        Mark::ConflictingCopyRejected,
        Mark::LiarLed,
        Mark::LiarAskedForPromises,
        Mark::LiarsCopyRejected,
        Mark::DeceivedMemberStopped,
        Mark::LogTornByPowerLoss,
        Mark::StartedAboveItsCertificate,
        Mark::RecoveredFromALostDisk,
        Mark::OmittingLeaderDeposed,
        Mark::OldCopyStopped,
        Mark::RemovalFinished,
        Mark::TransferContinued,
        Mark::RepairedWhileTakingPart,
        Mark::RepairedAfterAStop,
        Mark::RepairedBeforeTheStart,
        Mark::LogRepaired,
        Mark::KeysSwitched,
        Mark::CompactionReadDamage,
        Mark::TwoStatesDamaged,
        Mark::CodesIssued,
        Mark::ValuePut,
        Mark::TransactionRecorded,
        Mark::TransactionApproved,
        Mark::TransactionConflicted,
        Mark::ValueErasedByPosition,
        Mark::ValuesErasedByKind,
    ];

    pub fn name(self) -> &'static str {
        match self {
            Mark::ElectedDuringInstall => "elected during a snapshot install",
            Mark::CrashBetweenGuardAndSend => "crash between sign guard write and send",
            Mark::CrashBeforeThePointerMoved => "crash during an install, before the pointer moved",
            Mark::CrashAfterThePointerMoved => "crash during an install, after the pointer moved",
            Mark::LeaderChangeWithEntriesInFlight => "leader change with entries in flight",
            Mark::LogTruncatedOnAFollower => "log truncated on a follower",
            Mark::CertificateFromAProposal => "certificate from a proposal adopted",
            Mark::JointConfigurationInterrupted => "joint configuration interrupted by a crash",
            Mark::FullDiskOnLeader => "full disk on the leader",
            Mark::ClockAheadLeaderUnheard => "leader with a clock ahead unheard",
            Mark::MemberBehindThePurge => "member behind the purge",
            Mark::FailedSyncStoppedANode => "failed sync stopped a node",
            Mark::DamageStoppedANode => "damaged record stopped a node",
            Mark::EvidenceKept => "evidence of two cosignatures kept",
            Mark::EntryHeldBackByTheLeader => "entry held back by the leader",
            Mark::CopyAcrossAnEpoch => "copy across a change of members",
            Mark::ConflictingCopyRejected => "copy rejected that contradicts what was signed",
            Mark::LiarLed => "lying member followed as the leader",
            Mark::LiarAskedForPromises => "lying member asked what somebody promised",
            Mark::LiarsCopyRejected => "lying member's copy rejected",
            Mark::DeceivedMemberStopped => "member that believed a false leader's commit stopped",
            Mark::CheckpointForced => "checkpoint forced that no leader asked for",
            Mark::LogTornByPowerLoss => "log torn in its middle by power loss",
            Mark::StartedAboveItsCertificate => {
                "node served reads below uncertified blocks after a start"
            }
            Mark::RecoveredFromALostDisk => "member recovered from a lost disk",
            Mark::OmittingLeaderDeposed => "leader that left an entry out deposed",
            Mark::OldCopyStopped => "node on an old copy stopped",
            Mark::RemovalFinished => "files searched after a removal of erased bodies",
            Mark::RepairedWhileTakingPart => "state repaired by a node that takes part",
            Mark::RepairedAfterAStop => "state repaired by a node that has stopped",
            Mark::RepairedBeforeTheStart => "state repaired by a node that cannot start",
            Mark::CompactionReadDamage => "compaction read damage first",
            Mark::TwoStatesDamaged => "states of two members damaged at once",
            Mark::CodesIssued => "health codes issued",
            Mark::ValuePut => "value put into a register",
            Mark::TransactionRecorded => "transaction accepted",
            Mark::TransactionApproved => "transaction with an approval accepted",
            Mark::TransactionConflicted => "transaction rejected for a conflict",
            Mark::ValueErasedByPosition => "value erased by its position",
            Mark::ValuesErasedByKind => "values erased by their kind",
            Mark::LogRepaired => "Raft log repaired",
            Mark::KeysSwitched => "node switched to its next keys by itself",
            Mark::TransferContinued => "interrupted transfer kept what it had received",
        }
    }
}

#[derive(Debug, Default)]
struct Noted {
    faults: BTreeMap<&'static str, u64>,
    marks: BTreeMap<Mark, u64>,
    pairs: BTreeSet<Pair>,
    longest_calm: Duration,
    violations: Vec<Violation>,
}

/// The notes of one simulation. Clones share them.
#[derive(Debug, Clone, Default)]
pub struct Notes(Arc<Mutex<Noted>>);

impl Notes {
    fn noted(&self) -> MutexGuard<'_, Noted> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Notes an injected fault.
    pub fn fault(&self, what: &'static str) {
        *self.noted().faults.entry(what).or_default() += 1;
    }

    pub fn mark(&self, mark: Mark) {
        *self.noted().marks.entry(mark).or_default() += 1;
    }

    /// Notes that these mechanisms are active together.
    pub fn active(&self, mechanisms: Mechanisms) {
        self.noted().pairs.extend(mechanisms.pairs());
    }

    pub fn pairs(&self) -> BTreeSet<Pair> {
        self.noted().pairs.clone()
    }

    /// Notes the time from the end of the faults until every node had a new certificate.
    pub fn calm_took(&self, took: Duration) {
        let longest = &mut self.noted().longest_calm;
        *longest = took.max(*longest);
    }

    pub fn longest_calm(&self) -> Duration {
        self.noted().longest_calm
    }

    pub fn violation(&self, invariant: &'static str, what: String) {
        // The first violations show the cause.
        const MOST: usize = 16;
        let violations = &mut self.noted().violations;
        if violations.len() < MOST {
            violations.push(Violation::of(invariant, what));
        }
    }

    pub fn faults(&self) -> BTreeMap<&'static str, u64> {
        self.noted().faults.clone()
    }

    pub fn marks(&self) -> BTreeMap<Mark, u64> {
        self.noted().marks.clone()
    }

    /// Returns the first violation as an error.
    pub fn check(&self) -> Result<(), Violation> {
        match self.noted().violations.first() {
            Some(violation) => Err(violation.clone()),
            None => Ok(()),
        }
    }
}
