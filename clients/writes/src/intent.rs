//! The choices that override a refusal.

use cairn_ledger::apps::kv;

/// An irreversible effect that a step has only if the caller asks for it.
///
/// A step that would publish, erase, ease a restriction or undo someone's change does not warn. It fails before
/// anything is signed, unless the caller has stated that intent.
///
/// Each front end matches on all intents, and says how its user states each: the CLI with a flag, the desk with a
/// control, and Python and JavaScript with an argument.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Intent {
    /// Creating a name that looks like an existing one.
    Confusable,
    /// Creating a restricted name that contains personal data.
    Guessable,
    /// Putting a restricted value on a ledger that can never erase it.
    Unerasable,
    /// Reading the values of an author whose key is revoked.
    RevokedAuthor,
    /// Erasing latest values, open appeals, or the lists of orders in force.
    EraseInUse,
    /// Linking to a name without a value. On a valid licence, a mistyped name would prove that there is none.
    AbsentName,
    /// Replacing values with rows that do not say what they replace.
    Overwrite,
    /// Sending values again that the approver has refused.
    Resend,
    /// Removing a member before the others have all of its certificates.
    LeaveCertificates,
    /// Signing a restart that drops certified blocks which a member's node still has.
    LeaveNewer,
    /// Filing an appeal that blocks or replaces other appeals for the same code and order. Before edition 8, the rules
    /// accept such an appeal from a party to the order.
    DisplaceAppeals,
    /// Issuing codes to holders without checking whether the authority has issued codes to them before.
    SecondCodes,
    /// Ending or replacing a recognition or a rejection that the authority's mandate does not cover, which the rules
    /// accept before edition 8. Also rejecting an order before edition 7, where the mandate's limits do not apply.
    ExceedMandate,
    /// Removing another city's ledger from a trust file, or replacing it by a history that contradicts it.
    ReplaceLedgers,
    /// Applicants have less than a day to correct the list, to object or to redeem a prize.
    ShortPeriods,
    /// Winners choose units, and the rules do not list them.
    WithoutUnits,
    /// Two names in the list of units probably mean one flat.
    SimilarUnits,
    /// The list has fewer units than there are prizes.
    FewerUnits,
    /// Winners have to redeem their prizes, and the rules do not say where.
    WithoutContact,
    /// A column is published unmasked, although it has personal numbers that its heading does not suggest.
    UnmaskedNumbers,
    /// The registrar creates holder keys, and can therefore redeem the prizes.
    WithHolderKeys,
    /// Without the absentees, too few institutions contribute to a closed lottery.
    TooFewContributors,
}

impl Intent {
    /// The cause key of the refusal.
    pub fn key(self) -> &'static str {
        match self {
            Intent::Confusable => "NAME_CONFUSABLE",
            Intent::Guessable => kv::guessable::NAME_GUESSABLE,
            Intent::Unerasable => kv::LEDGER_CANNOT_ERASE,
            Intent::RevokedAuthor => "AUTHOR_REVOKED",
            Intent::EraseInUse => "BODIES_IN_USE",
            Intent::AbsentName => "NAME_ABSENT",
            Intent::Overwrite => "VERSION_CONFLICT",
            Intent::Resend => "DRAFT_REFUSED",
            Intent::LeaveCertificates => "CERTIFICATES_NOT_COMPARED",
            Intent::LeaveNewer => "DROPS_BLOCKS",
            Intent::DisplaceAppeals => "DISPLACES_APPEALS",
            Intent::SecondCodes => "SECOND_CODES",
            Intent::ExceedMandate => "EXCEEDS_MANDATE",
            Intent::ReplaceLedgers => "REPLACES_LEDGERS",
            Intent::ShortPeriods => "SHORT_PERIODS",
            Intent::WithoutUnits => "WITHOUT_UNITS",
            Intent::SimilarUnits => "SIMILAR_UNITS",
            Intent::FewerUnits => "FEWER_UNITS",
            Intent::WithoutContact => "WITHOUT_CONTACT",
            Intent::UnmaskedNumbers => "UNMASKED_NUMBERS",
            Intent::WithHolderKeys => "HOLDER_KEYS_MISSING",
            Intent::TooFewContributors => "TOO_FEW_CONTRIBUTORS",
        }
    }

    /// The intent that overrides the refusal of a put with this reason.
    pub fn of_put(reason: &str) -> Option<Intent> {
        let all = [Intent::Confusable, Intent::Guessable, Intent::Unerasable];
        all.into_iter().find(|intent| intent.key() == reason)
    }
}
