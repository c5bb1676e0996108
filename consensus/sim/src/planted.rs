//! Planted bugs: known bugs of real systems, which the invariants must detect.
//!
//! A planted bug changes the node's disks, network or clock. The node has no code for it. It counts
//! as caught only if the same seed passes without it.
//!
//! Bugs have numbers (`hunt`), to which scenarios and invariants refer. Some numbers are missing here. 22
//! and 23 need backups and two versions of the program. 24 to 27 are about rules and signatures,
//! and are tested in `ledger`. A part of 21, who may connect, is tested with real nodes
//! (`a_fifth_member_comes_in_and_certifies_and_one_that_left_is_not_heard`).

/// The kind of bug.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum Planted {
    #[default]
    Nothing,
    /// Syncs of the Raft disk report success and do nothing.
    SyncLies,
    /// Votes are not synced before they are sent.
    VoteNotSynced,
    /// The sign guard is not synced before a cosignature is sent.
    GuardNotSynced,
    /// A failed sync is repeated and seems to succeed.
    FailedSyncRetried,
    /// Writes to a full disk are dropped without an error.
    FullDiskDropsWrites,
    /// A block's writes and Raft's position are written in two batches.
    BlockInTwoBatches,
    /// After a start, the height is that of an earlier block, and the rest is unchanged.
    TipGoesBack,
    /// A received state is copied into the old one, key by key.
    InstallInPlace,
    /// Damaged data are treated as absent.
    DamageReadsAsAbsent,
    /// The database has no tail marker, so lost synced writes are not noticed.
    NoTailMarker,
    /// Gaps in unsynced data are treated as damage.
    GapsReadAsDamage,
    /// Lost appends count as acknowledged.
    StaleAcknowledgements,
    /// Lost vote requests count as granted.
    VotesMadeUp,
    /// Half of the members are enough for a certificate.
    HalfCertifies,
    /// The clocks of enough members for a certificate jump together.
    ClocksAgreeOnAWrongTime,
    /// Proofs of equivocation are not stored.
    EvidenceDropped,
    /// A leader commits entries of earlier terms as soon as a majority has them.
    EarlierTermsCounted,
    /// The commit index that travels with an append is that of its own last entry.
    CommitTravelsTooEarly,
    /// Snapshots are sent with the initial members.
    CopyKeepsOldMembers,
    /// Raft's position in the state contains the initial members.
    MembersForgotten,
    /// Requests of members that left are answered.
    LeaverIsHeard,
    /// Checksums of the Raft log are ignored.
    LogChecksumsIgnored,
    /// Entries that were recorded some blocks ago may be recorded again.
    DedupeForgets,
    /// A node claims that its state is the latest one at the time of its own clock.
    FreshByTheClock,
    /// The verifier skips membership changes.
    LinksSkipped,
    /// The verifier skips the path to the root.
    PathSkipped,
    /// The verifier skips the certificate.
    CertificateSkipped,
    /// Blocks of the old state can still be read after an install.
    OldBlocksStay,
    /// Blocks are checkpoints only if the leader requests it.
    NoForcedCheckpoint,
    /// The transport does not authenticate the sender.
    NamesUnchecked,
    /// A node that lost its disk votes as soon as the others have answered it.
    ReturnsTooEarly,
    /// Answers to the rollback check lack what the member has signed.
    WitnessesForget,
    /// Compactions remove nothing from the files.
    NoCompaction,
}
