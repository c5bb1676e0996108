//! Causes of failures for which a caller may know a remedy in its own terms.
//!
//! A message of this crate says what is wrong. Whether the remedy is a flag, a setting or a button,
//! only the program knows that the message is shown in.

use std::path::PathBuf;

use cairn_ledger::hash::Hash;
pub use cairn_writes::Intent;

/// Why something failed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Cause {
    /// The settings name no node.
    NoNode,
    /// The certificate of the CA to trust cannot be read.
    NoAuthority,
    /// The client certificate cannot be read, or the node wants one.
    NoClientCertificate,
    /// The client certificate's key cannot be read.
    NoClientKey,
    /// The node's TLS certificate is not trusted.
    Untrusted,
    /// The node's TLS certificate is for other names, or expired, or the node does not accept the client's. The
    /// message says what to do.
    BadCertificate,
    /// The node is contacted over TLS, but does not use it.
    NoTls,
    /// The node uses TLS, but is contacted without it.
    OnlyTls,
    /// The node serves another ledger than the pinned one.
    OtherLedger,
    /// The outcome of a write is unknown. These entries were sent, and may be recorded.
    Undecided(Vec<Hash>),
    /// The newest certificate is too old to say what holds now. It is from this time, in milliseconds since 1970.
    OldAnswer(u64),
    /// No node could show that its state has every certified write. A local read does not need that.
    NotLinearizable,
    /// Too few institutions' indexes respond, and much of the log is unread.
    TooFewIndexes,
    /// The node's answer is wrong or incomplete.
    WrongAnswer,
    /// There is no such lottery.
    NoLottery,
    /// It follows from the state of this lottery.
    StateOf(Hash),
    /// Members signed two different logs.
    TwoLogs,
    /// The draft is of another kind than those that this step accepts.
    OtherKind,
    /// The key file is for another purpose than this one.
    OtherPurpose(&'static str),
    /// The node does not show the entry's body to the public.
    Withheld,
    /// No node has the entry's body any more.
    Erased,
    /// An approval is missing, for which this draft was written.
    Awaited(PathBuf),
    /// The document was recorded before, by the entry at this leaf.
    RecordedAt(u64),
    /// A list is not valid in its encoding, and another encoding can be specified.
    Encoding,
    /// It is not clear whether these lines of a list name people.
    Doubtful(Vec<u64>),
    /// A person has to decide how a workbook is read. These are the topics, such as `sheet` or `hidden-rows`.
    Questions(Vec<&'static str>),
    /// The list gives tiers by numbers whose meaning is not clear.
    TierNumbers,
    /// The lottery has several tiers, and no column of the list is named for them.
    NoTierColumn,
    /// The token with the key is not plugged in, or does not answer.
    NoToken,
    /// The token's PIN is wrong.
    WrongPin,
    /// The token is locked after too many wrong PINs.
    PinLocked,
    /// The file is a form, which has to become a draft first.
    Form(PathBuf),
    /// The step would have an irreversible effect that the caller has not asked for. Nothing was signed.
    NeedsIntent(Intent),
    /// These names of a register are not at the versions that the writer expected.
    Conflict(Vec<String>),
    /// The author's drafts with these ids still wait for approval, and have to be withdrawn first.
    WaitingDrafts(Vec<Hash>),
    /// The step did what it could, and the message says what is left.
    Incomplete,
}
