//! Steps that may help after a failure.
//!
//! The message of a failure says what is wrong, and mentions no flag and no command. A front end that offers one of
//! these steps says how to take it. Unlike a [cause](crate::cause), a remedy does not change the failure's key.

use std::path::PathBuf;

use cairn_ledger::apps::lottery::rows::RowName;
use cairn_ledger::hash::Hash;

/// A step that may help.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Remedy {
    /// Look the author up among all authors.
    ListAuthors,
    /// Look at the present members.
    ListMembers,
    /// Read the entry at this leaf.
    ReadEntry(u64),
    /// Search the entries, which shows their authors.
    ListEntries,
    /// Find out whose approval a draft lacks.
    CheckDraft,
    /// The members change to a later edition.
    UpgradeEdition,
    /// Do not specify a CA certificate.
    OmitAuthority,
    /// Specify the version that a value replaces.
    SpecifyVersion,
    /// Specify the list that was put last.
    SpecifyPreviousList,
    /// Specify the columns with the names and the values.
    ChooseColumns,
    /// Make a column a part of the value.
    AddValueColumn,
    /// Put the values as restricted ones.
    RestrictValues,
    /// Skip these lines, which look like titles, totals or headers.
    SkipLines(Vec<u64>),
    /// Confirm this line, which looks like a total or a note, but has a value.
    ConfirmLine(u64),
    /// Read the omitted names one by one.
    ReadEachName,
    /// The members register the key as an author.
    RegisterAuthor,
    /// Create a new key for an author.
    CreateAuthorKey,
    /// Specify which of the keys on a card is meant.
    ChooseRole,
    /// Rotate an author's key.
    RotateAuthor {
        /// The card with the new key.
        card: PathBuf,
        /// The author's id, in hex.
        author: String,
    },
    /// Create the card of a member or an author.
    CreateCard,
    /// Use the card to add an author, or to rotate its key.
    UseAuthorCard,
    /// Use the card to add a member.
    AddMember,
    /// Create new keys for the member with this card.
    RekeyMember(PathBuf),
    /// Activate the prepared change of members.
    ActivateChange,
    /// Specify how many members have to sign.
    SpecifyThreshold,
    /// Confirm that these keys of a genesis, in hex, are your own.
    AcceptKeys(Vec<String>),
    /// Specify the files of the health codes that were issued before.
    SpecifyEarlierIssues,
    /// Specify which test results in a list count.
    ChooseResults,
    /// Correct the lines whose names differ, or confirm their identities.
    ConfirmNames,
    /// Give an order that may ease restrictions.
    PermitEasing,
    /// Give gates a change of members, as a code to scan or in a trust file.
    TeachGates,
    /// Give gates a new trust file.
    ExportTrustFile,
    /// Create a station's journal.
    BeginJournal,
    /// Submit a journal with the authority's key.
    AddAuthorityKey,
    /// List the records of a journal that had no effect.
    ListOpenRecords,
    /// Specify the column with the numbers of tickets.
    SpecifyTicketColumn,
    /// Specify the column with the holder keys.
    SpecifyHolderKeyColumn,
    /// The notary removes rows from a roster.
    RemoveRows {
        /// The lottery.
        lottery: Hash,
        /// The numbers of the rows. `None` if they are too many to list.
        numbers: Option<Vec<u64>>,
    },
    /// The missing contributors of this lottery contribute, or the members void the attempt.
    ContributeOrVoid(Hash),
    /// The notary records an objection against this row, which begins its hearing.
    ObjectToRow(RowName),
    /// The members void the attempt of this lottery.
    VoidAttempt(Hash),
    /// Open the lottery with the step that asks about its hazards.
    OpenWithoutForm,
    /// Void the attempt with the step that asks about its hazards.
    VoidWithoutForm,
    /// Export the public record of a lottery.
    ExportLottery,
}
