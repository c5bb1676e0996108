//! What a verified proof does not show.

use std::fmt;

use cairn_proto::v1::EntryKind;

use super::ValueStatus;
use crate::apps::health_codes::code;
use crate::apps::lottery::caveat::Caveat;
use crate::apps::lottery::facts::{ApplicantFacts, LotteryFacts};
use crate::verify::{VerifiedName, VerifiedValue};

/// Something that a reader might take a proof to show. It is displayed as a clause that continues
/// "it does not prove".
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum NotShown {
    /// That what was recorded is true.
    Truth,
    /// That the times of blocks are right.
    LedgerTime,
    /// That every submitted entry was recorded.
    Omissions,
    /// What happened after the proof was made.
    LaterChanges,
    /// What an entry says whose body is missing.
    Body,
    /// The names and values of a transaction, which are not in its body.
    TransactionValues,
    /// Who holds a health code.
    Holder,
    /// Whose row it is, if it was not opened.
    RowOwner,
    /// What a restricted value under a name is, if it is withheld or erased.
    Value,
    /// The versions under a name before those in the proof.
    EarlierVersions,
    /// That the value in an entry is still the latest one of its name.
    LaterVersions,
    /// When a health code was renewed, and whether it had expired before.
    Renewals,
    /// Something about a lottery.
    Lottery(Caveat),
}

impl NotShown {
    /// The name for programs.
    pub fn key(self) -> &'static str {
        match self {
            NotShown::Truth => "truth",
            NotShown::LedgerTime => "ledger-time",
            NotShown::Omissions => "omissions",
            NotShown::LaterChanges => "later-changes",
            NotShown::Body => "body",
            NotShown::TransactionValues => "transaction-values",
            NotShown::Holder => "holder",
            NotShown::RowOwner => "row-owner",
            NotShown::Value => "value",
            NotShown::EarlierVersions => "earlier-versions",
            NotShown::LaterVersions => "later-versions",
            NotShown::Renewals => "renewals",
            NotShown::Lottery(caveat) => caveat.key(),
        }
    }
}

impl fmt::Display for NotShown {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            NotShown::Truth => {
                "that recorded statements are true, only that they were recorded in this form, and by \
                 when"
            }
            NotShown::LedgerTime => {
                "that a ledger time is right: the leader sets it, and it may be behind"
            }
            NotShown::Omissions => {
                "that no submitted entry was left out: check the status of your own entries"
            }
            NotShown::LaterChanges => "changes after the time in latest as of",
            NotShown::Body => "the content of the body, which is not in this file",
            NotShown::TransactionValues => "the names and values of this transaction: the proof of a name shows them",
            NotShown::Holder => "whose code it is",
            NotShown::RowOwner => "whose row it is",
            NotShown::Value => "the values that are withheld or erased",
            NotShown::EarlierVersions => "the values of earlier versions",
            NotShown::LaterVersions => {
                "that this value still holds: a later version, such as a revocation, may have replaced it"
            }
            NotShown::Renewals => {
                "that the code was valid throughout a state: it may have expired, and have been renewed later"
            }
            NotShown::Lottery(caveat) => return fmt::Display::fmt(caveat, f),
        })
    }
}

/// What no certificate shows, and so no proof.
pub fn of_checkpoint() -> Vec<NotShown> {
    vec![
        NotShown::Truth,
        NotShown::LedgerTime,
        NotShown::Omissions,
        NotShown::LaterChanges,
    ]
}

/// What the receipt of an entry of this kind does not show.
pub fn of_receipt(kind: EntryKind, has_body: bool) -> Vec<NotShown> {
    let later = ValueStatus::of(kind, 0, None).map(|_| NotShown::LaterVersions);
    let body = (!has_body).then_some(NotShown::Body);
    let values = (kind == EntryKind::Transaction).then_some(NotShown::TransactionValues);
    let others = and(body.into_iter().chain(values));
    later.into_iter().chain(others).collect()
}

/// What the proof of a value does not show. For a lottery's state, use [`of_lottery`].
pub fn of_value(value: &VerifiedValue) -> Vec<NotShown> {
    let is_code = value.namespace == code::NAMESPACE && value.value.is_some();
    and(is_code.then_some(NotShown::Holder))
}

/// What the proof of a health code with its earlier states does not show.
pub fn of_code_history() -> Vec<NotShown> {
    and([NotShown::Holder, NotShown::Renewals])
}

/// What the proof of the values under a name does not show.
pub fn of_name(name: &VerifiedName) -> Vec<NotShown> {
    let lacks_value = name
        .versions
        .iter()
        .any(|version| version.content.is_withheld() || version.content.erased_by().is_some());
    let earlier = (!name.has_all_versions()).then_some(NotShown::EarlierVersions);
    and(lacks_value
        .then_some(NotShown::Value)
        .into_iter()
        .chain(earlier))
}

/// What the proof of a lottery's state does not show.
pub fn of_lottery(facts: &LotteryFacts) -> Vec<NotShown> {
    and(facts.caveats.iter().copied().map(NotShown::Lottery))
}

/// What an applicant's proof does not show.
pub fn of_applicant(facts: &ApplicantFacts, is_opened: bool) -> Vec<NotShown> {
    let caveats = facts.caveats.iter().copied().map(NotShown::Lottery);
    and(caveats.chain((!is_opened).then_some(NotShown::RowOwner)))
}

/// What no certificate shows, and `more`, each once.
fn and(more: impl IntoIterator<Item = NotShown>) -> Vec<NotShown> {
    let mut all = of_checkpoint();
    for one in more {
        if all.iter().all(|known| known.key() != one.key()) {
            all.push(one);
        }
    }
    all
}
