//! The editions of the rules, and a name for each thing that one of them changed.
//!
//! Code never compares an edition with a number: it asks a constant of this module. A [`Feature`]
//! depends on the edition of a block. A [`LotteryFeature`] depends on the edition with which a lottery
//! was opened, whatever edition its later blocks have.
//!
//! Kinds, fields and enum values have their editions in `proto/cairn/v1/schema.toml`, and
//! [`crate::encoding::canonical`] rejects them in earlier blocks. They need a name here only if other code asks
//! for them. [`crate::governance::upgrade`] says how members change to the next edition.
//!
//! To add an edition, raise `NEWEST` and add a section below. Released editions are never changed or
//! removed: every stored block is replayed, and every stored proof is verified, by the rules of its own edition.

use cairn_proto::v1;

/// The newest edition that this program knows.
pub(crate) const NEWEST: u32 = 11;

// Edition 2

/// The texts of evidence may not contain control characters or invisible ones.
pub(crate) const VISIBLE_EVIDENCE_TEXTS: Feature = Feature::since(2);

// Edition 3.

/// A lottery can name a contact.
pub const LOTTERY_CONTACTS: Feature = Feature::since(3);
/// The state of a new lottery records the edition, which the lottery then keeps.
pub(crate) const RECORDED_LOTTERY_EDITION: Feature = Feature::since(3);
/// A lottery can have the identity rules `document` and `name`.
pub(crate) const DOCUMENT_AND_NAME_IDENTITIES: Feature = Feature::since(3);
/// An attempt that can only be voided takes no more dice, contributions, results and promotions.
pub(crate) const TAINT_STOPS_ATTEMPT: LotteryFeature = LotteryFeature::since(3);
/// The state in brief says whether the attempt can only be voided, and whether another can follow.
pub(crate) const TAINT_IN_BRIEF: LotteryFeature = LotteryFeature::since(3);
/// Open objections stay open in the next attempt, and struck rows stay struck.
pub const OBJECTIONS_OUTLIVE_VOID: LotteryFeature = LotteryFeature::since(3);

// Edition 4. Its new kinds and fields also bring consecutive rounds, digits that applicants call, an
// order of choice, and test draws.

/// The rules of a lottery can say which number its first applicant has.
pub const FIRST_NUMBER: Feature = Feature::since(4);
/// The state has what a notice period and corrections of the roster need: the time of the freeze, and
/// the rows whose ranking somebody could compute before a void.
pub(crate) const NOTICE_PERIODS: LotteryFeature = LotteryFeature::since(4);
/// The state in brief has the freeze, the corrections, the digits and the period for contributions.
pub(crate) const NOTICE_IN_BRIEF: LotteryFeature = LotteryFeature::since(4);
/// Choices of units, absences and renunciations can be recorded.
pub(crate) const UNIT_CHOICES: LotteryFeature = LotteryFeature::since(4);

// Edition 5

/// A change of members can be prepared, so that new nodes catch up before they count.
pub const PREPARED_MEMBERS: Feature = Feature::since(5);
/// Entries can have [`crate::runtime::idempotency`] keys.
pub(crate) const IDEMPOTENCY_KEYS: Feature = Feature::since(5);
/// The new addresses in a change of members must be valid.
pub(crate) const CHECKED_ADDRESSES: Feature = Feature::since(5);
/// An idle leader makes the blocks that the rules ask for, such as the one that shows the close of
/// contributions.
pub const BLOCKS_ON_DEMAND: Feature = Feature::since(5);
/// The states of orders and appeals contain no health code, and blocks rewrite those that do
/// ([`crate::apps::health_codes::code::rewrite`]).
pub const NO_CODES_IN_MAP: Feature = Feature::since(5);
/// The body of an appeal can be erased.
pub(crate) const ERASABLE_APPEALS: Feature = Feature::since(5);
/// The rules of a lottery can list its units.
pub const UNIT_LISTS: Feature = Feature::since(5);
/// The map lists each organiser's uncertified draws, also those of earlier editions.
pub(crate) const UNCERTIFIED_DRAWS: Feature = Feature::since(5);
/// The state names the institutions that have a part in the seed, and says whether one of them can have
/// computed a ranking. Contributors count by institution, not by key, and the closed profile needs two.
pub(crate) const NAMED_INSTITUTIONS: LotteryFeature = LotteryFeature::since(5);
/// The state in brief has the voids, and says whether there are dice.
pub(crate) const VOIDS_IN_BRIEF: LotteryFeature = LotteryFeature::since(5);
/// A prize keeps all its choices, and a unit is taken away only after a hearing.
pub(crate) const CHOICE_HISTORY: LotteryFeature = LotteryFeature::since(5);
/// The state counts the entries with choices and promotions. So each of them changes the state, and a
/// record can be shown to be complete.
pub const COUNTED_ENTRIES: LotteryFeature = LotteryFeature::since(5);
/// Certificates confirm when periods begin.
pub(crate) const CONFIRMED_PERIODS: LotteryFeature = LotteryFeature::since(5);

// Edition 6. It has no new kind of entry. Before it, nodes refuse at admission what its rules reject.

/// An order takes effect only under the mandate with which it was recorded.
pub const ORDERS_END_WITH_MANDATE: Feature = Feature::since(6);
/// An order makes a code's status milder only if its mandate allows that.
pub const EASING_NEEDS_MANDATE: Feature = Feature::since(6);
/// Check-ins only make a code's status milder.
pub(crate) const CHECK_INS_ONLY_EASE: Feature = Feature::since(6);
/// The entries of a lottery's record must be public.
pub(crate) const PUBLIC_LOTTERY_RECORDS: Feature = Feature::since(6);
/// No change of members, and no new author, brings back a key that a member has replaced.
pub(crate) const NO_FORMER_KEYS: Feature = Feature::since(6);
/// The map lists each organiser's running lotteries, also those of earlier editions.
pub(crate) const RUNNING_DRAWS: Feature = Feature::since(6);
/// The state counts the organiser's other lotteries that ran at the same time.
pub const CONCURRENT_DRAWS: LotteryFeature = LotteryFeature::since(6);

// Edition 7. Its new fields renew codes, end the rejection of an order, and erase by height. Before it, nodes admit
// what its rules for codes forbid, and blocks note that for the monitor.

/// An erasure can name a kind and a height.
pub const ERASURE_OF_KINDS: Feature = Feature::since(7);
/// The map's list of running lotteries keeps those that were voided for good after their result could be computed,
/// also those of earlier editions.
pub(crate) const EXPOSED_DRAWS: Feature = Feature::since(7);
/// So the state counts such lotteries from before its opening.
pub(crate) const NAMED_EXPOSED_DRAWS: LotteryFeature = LotteryFeature::since(7);
/// Codes can be renewed, so an order may not ease what a code would show after its present end.
pub const RENEWALS: Feature = Feature::since(7);
/// A release by check-ins keeps a lapse that leads to a milder status.
pub const RELEASES_KEEP_LAPSES: Feature = Feature::since(7);
/// Recognitions and rejections of orders need a mandate that covers them, and its approval. They are in the
/// authority's log, and a rejection can end.
pub const RECOGNITION_ACTS: Feature = Feature::since(7);
/// An open appeal that an authority has filed does not keep another office from filing one.
pub(crate) const UNBLOCKED_APPEALS: Feature = Feature::since(7);

// Edition 8. Before it, nodes admit what its rules for codes forbid, and blocks note that for the monitor.

/// Authors can put values under names ([`crate::apps::kv`]).
pub(crate) const NAMED_VALUES: Feature = Feature::since(8);
/// Check-ins also count for a code that has expired, so that it can be released and then renewed.
pub const CHECK_INS_AFTER_EXPIRY: Feature = Feature::since(8);
/// Neither an authority nor the order's approver can block or displace an appeal with one of its own.
pub const PROTECTED_APPEALS: Feature = Feature::since(8);
/// Only a mandate that could have made a rejection or a recognition can end or replace it.
pub const ENDS_NEED_MANDATE: Feature = Feature::since(8);

// Edition 9

/// Granters that the genesis names as its members' offices follow the members ([`crate::apps::health_codes::code::granters`]).
pub const MEMBERS_GRANT: Feature = Feature::since(9);

// Edition 10. Its new fields also give authors an approver, and erase single values of a transaction.

/// An entry can write several names atomically ([`crate::data::transaction`]).
pub const TRANSACTIONS: Feature = Feature::since(10);

// Edition 11

/// Every member's node tells the others the height that it has signed. So a node can confirm that a read of a register
/// or a document sees every certified write.
pub const LINEARIZABLE_READS: Feature = Feature::since(11);
/// The signatures of entries follow the cofactored equation, so nodes verify them in batches.
pub(crate) const COFACTORED_SIGNATURES: Feature = Feature::since(11);
/// A transaction can delete names, and require the versions of names that it does not write.
pub const DELETIONS: Feature = Feature::since(11);
/// The map lists each author's entries, and counts each author's names ([`crate::runtime::author_log`]).
pub const AUTHOR_LOGS: Feature = Feature::since(11);

/// The edition of a block, as rules see it. It cannot be compared, so a rule has to name a feature.
#[derive(Debug, Clone, Copy)]
pub struct Edition(u32);

impl Edition {
    /// The edition whose rules a lottery follows. A state that records none was opened in an earlier
    /// edition than the first that does. Those do not differ for lotteries, so this is the last of them.
    pub fn of_lottery(lottery: &v1::LotteryState) -> Edition {
        let unrecorded = RECORDED_LOTTERY_EDITION.first_edition() - 1;
        Edition(lottery.rules_version.max(unrecorded))
    }

    /// The `rules_version` that stands for it in messages.
    pub const fn number(self) -> u32 {
        self.0
    }
}

impl From<u32> for Edition {
    fn from(rules_version: u32) -> Edition {
        Edition(rules_version)
    }
}

/// A change of the rules that applies to all blocks from some edition on.
#[derive(Debug, Clone, Copy)]
pub struct Feature(u32);

impl Feature {
    /// What the rules have had from the first edition on.
    pub(crate) const ORIGINAL: Feature = Feature::since(1);

    const fn since(edition: u32) -> Feature {
        assert!(edition <= NEWEST, "raise NEWEST for a new edition");
        Feature(edition)
    }

    /// Whether blocks of this edition have it.
    pub fn is_in(self, edition: impl Into<Edition>) -> bool {
        edition.into().0 >= self.0
    }

    /// The number of the edition that introduced it, for messages.
    pub const fn first_edition(self) -> u32 {
        self.0
    }
}

/// A change of the rules that applies to the lotteries that are opened from some edition on.
#[derive(Debug, Clone, Copy)]
pub struct LotteryFeature(Feature);

impl LotteryFeature {
    const fn since(edition: u32) -> LotteryFeature {
        LotteryFeature(Feature::since(edition))
    }

    /// Whether this lottery has it.
    pub fn applies_to(self, lottery: &v1::LotteryState) -> bool {
        self.0.is_in(Edition::of_lottery(lottery))
    }

    /// Whether a lottery that is opened in a block of this edition has it. If not, no lottery has it yet.
    pub(crate) fn is_in_new_lotteries(self, edition: Edition) -> bool {
        self.0.is_in(edition)
    }
}

#[cfg(test)]
mod tests {
    use cairn_proto::schema::Described as _;

    use super::*;

    #[test]
    fn a_feature_that_stands_for_a_field_has_the_edition_of_that_field() {
        for (feature, name) in [
            (FIRST_NUMBER, "first_number"),
            (UNIT_LISTS, "units"),
            (NAMED_VALUES, "name_hash"),
            (TRANSACTIONS, "writes"),
        ] {
            let bodies = [
                v1::LotteryOpen::schema(),
                v1::NamedValue::schema(),
                v1::Transaction::schema(),
            ];
            let mut fields = bodies.iter().flat_map(|body| body.fields);
            let since = fields.find(|it| it.name == name).map(|it| it.since);
            assert_eq!(since, Some(feature.first_edition()), "{name}");
        }
    }

    #[test]
    fn a_lottery_whose_state_records_no_edition_follows_edition_2() {
        for (rules_version, edition) in [(0, 2), (3, 3), (5, 5)] {
            let lottery = v1::LotteryState {
                rules_version,
                ..Default::default()
            };
            assert_eq!(Edition::of_lottery(&lottery).number(), edition);
        }
    }
}
