//! The scenario that must catch each planted bug, and the search for a seed that does.

use std::time::Duration;

use cairn_ledger::chain::NEWEST_RULES;

use crate::mechanisms::Mechanism;
use crate::planted::Planted;
use crate::scenarios::{self, Scenario};
use crate::world::Setup;

/// A planted bug with the scenario that must detect it.
pub struct Bug {
    pub planted: Planted,
    /// The number of the bug.
    pub number: u32,
    pub what: &'static str,
    pub scenario: Scenario,
    pub setup: Setup,
    /// The number of seeds within which it must be caught.
    pub budget: u64,
}

const fn setup(planted: Planted) -> Setup {
    Setup {
        planted,
        ..Setup::FOUR
    }
}

/// All planted bugs.
pub fn table() -> Vec<Bug> {
    let bug = |planted, number, what, scenario, budget| Bug {
        planted,
        number,
        what,
        scenario,
        setup: setup(planted),
        budget,
    };
    let mut table = vec![
        bug(
            Planted::VoteNotSynced,
            1,
            "a vote is answered before it is durable",
            Scenario::Storm,
            5,
        ),
        bug(
            Planted::SyncLies,
            2,
            "an acknowledgement before fsync",
            Scenario::Storm,
            30,
        ),
        bug(
            Planted::StaleAcknowledgements,
            3,
            "commit without a real quorum",
            Scenario::Storm,
            10,
        ),
        bug(
            Planted::CommitTravelsTooEarly,
            3,
            "an append commits its own entries",
            Scenario::Storm,
            10,
        ),
        bug(
            Planted::VotesMadeUp,
            3,
            "elected without a quorum",
            Scenario::Storm,
            10,
        ),
        bug(
            Planted::EarlierTermsCounted,
            4,
            "an entry of an earlier term is counted",
            Scenario::Storm,
            30,
        ),
        bug(
            Planted::CopyKeepsOldMembers,
            5,
            "a copy that keeps an old member set",
            Scenario::Newcomer,
            10,
        ),
        bug(
            Planted::OldBlocksStay,
            6,
            "a conflicting copy is taken",
            Scenario::ConflictingCopy,
            10,
        ),
        bug(
            Planted::LogChecksumsIgnored,
            7,
            "a read error becomes a malformed append",
            Scenario::LogDamage,
            10,
        ),
        bug(
            Planted::BlockInTwoBatches,
            8,
            "applied index and state written apart",
            Scenario::Storm,
            30,
        ),
        bug(
            Planted::InstallInPlace,
            9,
            "an install that is not atomic",
            Scenario::Interrupted,
            30,
        ),
        bug(
            Planted::TipGoesBack,
            10,
            "the height goes down after a crash",
            Scenario::Storm,
            10,
        ),
        bug(
            Planted::DedupeForgets,
            11,
            "a retry gets a second place",
            Scenario::Storm,
            10,
        ),
        bug(
            Planted::FreshByTheClock,
            12,
            "a cut off node answers as fresh",
            Scenario::Storm,
            10,
        ),
        bug(
            Planted::NoTailMarker,
            13,
            "synced records lost in silence",
            Scenario::LostTail,
            5,
        ),
        bug(
            Planted::DamageReadsAsAbsent,
            14,
            "damage reads as not found",
            Scenario::Damage,
            10,
        ),
        bug(
            Planted::FullDiskDropsWrites,
            15,
            "a full disk drops writes",
            Scenario::Storm,
            30,
        ),
        bug(
            Planted::FailedSyncRetried,
            16,
            "a failed fsync is retried",
            Scenario::Storm,
            30,
        ),
        bug(
            Planted::GuardNotSynced,
            17,
            "a cosignature leaves before its guard",
            Scenario::Storm,
            5,
        ),
        bug(
            Planted::EvidenceDropped,
            18,
            "evidence is not kept",
            Scenario::TwoCosignatures,
            10,
        ),
        bug(
            Planted::LinksSkipped,
            19,
            "a verifier skips links",
            Scenario::Newcomer,
            5,
        ),
        bug(
            Planted::PathSkipped,
            19,
            "a verifier accepts an empty proof",
            Scenario::Newcomer,
            5,
        ),
        bug(
            Planted::CertificateSkipped,
            19,
            "a verifier trusts what stands beside",
            Scenario::Newcomer,
            5,
        ),
        bug(
            Planted::ClocksAgreeOnAWrongTime,
            20,
            "freshness overstated",
            Scenario::WrongTime,
            5,
        ),
        bug(
            Planted::MembersForgotten,
            21,
            "a crash forgets a change of members",
            Scenario::Members,
            20,
        ),
        bug(
            Planted::LeaverIsHeard,
            21,
            "a removed member campaigns and is heard",
            Scenario::Members,
            40,
        ),
        bug(
            Planted::NoForcedCheckpoint,
            28,
            "a leader that never flags a checkpoint",
            Scenario::NeverFlags,
            5,
        ),
        bug(
            Planted::GapsReadAsDamage,
            37,
            "a torn log does not open",
            Scenario::Storm,
            30,
        ),
        bug(
            Planted::NamesUnchecked,
            30,
            "a member speaks for others",
            Scenario::LyingMember,
            10,
        ),
    ];
    table.push(Bug {
        planted: Planted::HalfCertifies,
        number: 18,
        what: "two conflicting certificates",
        scenario: Scenario::TwoFacedLeader,
        setup: Setup {
            threshold: Some(2),
            ..setup(Planted::HalfCertifies)
        },
        budget: 10,
    });
    table.push(Bug {
        planted: Planted::ReturnsTooEarly,
        number: 17,
        what: "a node votes before it has recovered",
        scenario: Scenario::LostDisk,
        setup: Setup {
            members: 3,
            ..setup(Planted::ReturnsTooEarly)
        },
        budget: 10,
    });
    for (planted, number, what, mechanism) in [
        (
            Planted::WitnessesForget,
            17,
            "an old copy passes the rollback check",
            Mechanism::OldCopy,
        ),
        (
            Planted::NoCompaction,
            50,
            "erased bodies stay in the files",
            Mechanism::ErasureOfKind,
        ),
    ] {
        let mut bug = bug(planted, number, what, Scenario::Storm, 10);
        bug.setup.erasures = Some(NEWEST_RULES);
        bug.setup.mechanisms = [Mechanism::Kill, mechanism].into_iter().collect();
        table.push(bug);
    }
    table
}

/// How a planted bug was caught.
pub struct BugDetection {
    pub by: String,
    /// The number of seeds that were needed.
    pub seeds: u64,
    pub hours: Duration,
    /// The result of the same seed without the bug. It must be a success.
    pub without: Result<(), String>,
}

/// Runs seeds until the bug is caught. `None`: it never was.
pub fn hunt(bug: &Bug) -> Option<BugDetection> {
    let mut hours = Duration::ZERO;
    for seed in 0..bug.budget {
        let run = scenarios::run(seed, bug.setup, bug.scenario);
        hours += run.simulated;
        if let Err(violation) = run.outcome {
            // The unsafe policy of two cosignatures is a part of the bug.
            let setup = Setup {
                planted: Planted::Nothing,
                threshold: None,
                ..bug.setup
            };
            let without = scenarios::run(seed, setup, bug.scenario).outcome;
            return Some(BugDetection {
                by: violation.to_string(),
                seeds: seed + 1,
                hours,
                without: without
                    .map(|_| ())
                    .map_err(|violation| violation.to_string()),
            });
        }
    }
    None
}
