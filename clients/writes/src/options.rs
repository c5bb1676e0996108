//! What the caller of a put asks for, apart from the values.

/// How the values of a call depend on each other.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Mode {
    /// Each value has its own outcome. A value that the name already has is not written, even with `if_version`.
    #[default]
    List,
    /// One value. With `if_version`, the call succeeds only if its own entry writes the next version.
    Single,
    /// Like [`Mode::Single`], for several values, of which all are written or none. Needs edition 10.
    Transaction,
}

/// How far a call goes.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Goal {
    /// Records the values. Fails with `APPROVAL_MISSING` if the author has an approver.
    #[default]
    Record,
    /// Signs the entries as drafts, and submits nothing.
    Draft,
    /// Signs drafts if the author has an approver, and otherwise records the values.
    RecordOrDraft,
    /// Only predicts the outcomes. The rows keep the latest values.
    Plan,
}

/// The options of a [`PutCall`](crate::PutCall).
#[derive(Debug, Clone, Default)]
pub struct Options {
    /// How the values depend on each other.
    pub mode: Mode,
    /// How far the call goes.
    pub goal: Goal,
    /// Identifies the request. A repetition reports the entries that earlier calls with this key have recorded.
    pub idempotency_key: Option<String>,
    /// Creates a name even if it looks like an existing name.
    pub allow_confusable: bool,
    /// Creates a restricted name even if it contains an identity number, a mobile number or an email address.
    pub allow_guessable: bool,
    /// Writes restricted values even if the ledger has no granters, and so can never erase them.
    pub allow_unerasable: bool,
    /// Submits a transaction without reading the register, if every value is public and has `if_version`. That saves
    /// a round trip, but the ledger then records a conflict as a rejected entry.
    pub may_skip_read: bool,
}
